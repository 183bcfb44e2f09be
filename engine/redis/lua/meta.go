// Metatables, and the operators for everything that run does not do itself.

package lua

// event is something that a metatable can say how to do.
type event uint8

const (
	eventIndex event = iota
	eventNewIndex
	eventCall
	eventEq
	eventLT
	eventLE
	eventConcat
	eventLen
	eventNeg
	eventAdd // the arithmetic ones in the order of the operators
	eventSub
	eventMul
	eventDiv
	eventMod
	eventPow
)

var eventNames = func() (names [eventPow + 1]Value) {
	for e, name := range []string{"__index", "__newindex", "__call", "__eq", "__lt", "__le", "__concat", "__len", "__unm", "__add", "__sub", "__mul", "__div", "__mod", "__pow"} {
		names[e] = Constant(name)
	}
	return names
}()

// maxMetaLoop is how many tables __index and __newindex may lead through.
const maxMetaLoop = 100

// Metatable is the metatable of any value, nil for none.
func (t *Thread) Metatable(v Value) *Table {
	switch v.Kind() {
	case KindTable:
		return v.o.t.meta
	case KindString:
		return t.shared.stringMeta
	}
	return nil
}

// event is what a value's metatable has for an event.
func (t *Thread) event(v Value, e event) Value {
	m := t.Metatable(v)
	if m == nil {
		return Nil
	}
	return m.event(e)
}

// event reads a field of a metatable, and remembers for the frequent ones that it is not there.
func (t *Table) event(e event) Value {
	if e < 8 && t.lacks&(1<<e) != 0 {
		return Nil
	}
	v := t.getString(eventNames[e].o)
	if v.o == nil && e < 8 {
		t.lacks |= 1 << e
	}
	return v
}

// Index reads with metamethods.
func (t *Thread) Index(v, key Value) Value { return t.index(v, key, -1) }

func (t *Thread) index(v, key Value, register int) Value {
	for range maxMetaLoop {
		var handler Value
		if tab := v.Table(); tab != nil {
			if r := tab.Get(key); r.o != nil || tab.meta == nil {
				return r
			}
			if handler = tab.meta.event(eventIndex); handler.o == nil {
				return Nil
			}
		} else if handler = t.event(v, eventIndex); handler.o == nil {
			t.typeError("index", v, register)
		}
		if handler.Function() != nil {
			return t.Call1(handler, v, key)
		}
		v, register = handler, -1
	}
	t.Failf("loop in gettable")
	return Nil
}

// ReadonlyText is what is raised for a change of a read-only table.
const ReadonlyText = "Attempt to modify a readonly table"

// setIndex writes with metamethods.
func (t *Thread) setIndex(v, key, value Value, register int) {
	for range maxMetaLoop {
		var handler Value
		if tab := v.Table(); tab != nil {
			if tab.readonly {
				t.Failf("%s", ReadonlyText)
			}
			if tab.meta == nil || tab.Get(key).o != nil {
				t.RawSet(tab, key, value)
				return
			}
			if handler = tab.meta.event(eventNewIndex); handler.o == nil {
				t.RawSet(tab, key, value)
				return
			}
			t.RawSet(tab, key, Nil) // the original makes a place for the key before it looks for the handler; scripts see it in the order of the others
		} else if handler = t.event(v, eventNewIndex); handler.o == nil {
			t.typeError("index", v, register)
		}
		if handler.Function() != nil {
			t.Call(handler, 0, v, key, value)
			return
		}
		v, register = handler, -1
	}
	t.Failf("loop in settable")
}

// RawSet writes without metamethods, and refuses keys that there cannot be.
func (t *Thread) RawSet(tab *Table, key, value Value) {
	switch {
	case key.o == nil:
		t.Failf("table index is nil")
	case key.o == &numberObject && key.n != key.n:
		t.Failf("table index is NaN")
	}
	if len(tab.nodes) >= 1<<12 && tab.free == 0 {
		t.Room(len(tab.nodes) * 80) // it may be about to double
	}
	if len(tab.arr) >= 1<<12 && tab.free == 0 && key.o == &numberObject && key.n > float64(len(tab.arr)) && tab.find(key) == nil {
		t.Room(len(tab.arr) * 32) // likewise its array
	}
	tab.Set(key, value)
}

// arith does what is not between two numbers. ra and rb are the operands' places on the stack, or -1.
func (t *Thread) arith(op BinaryOp, a, b Value, ra, rb int) Value {
	x, okX := a.ToNumber()
	y, okY := b.ToNumber()
	if okX && okY {
		return Number(arithmetic(op, x, y))
	}
	e := eventAdd + event(op)
	handler := t.event(a, e)
	if handler.o == nil {
		handler = t.event(b, e)
	}
	if handler.o == nil {
		if okX {
			a, ra = b, rb
		}
		t.typeError("perform arithmetic on", a, ra)
	}
	return t.Call1(handler, a, b)
}

func (t *Thread) negate(v Value, register int) Value {
	if f, ok := v.ToNumber(); ok {
		return Number(-f)
	}
	handler := t.event(v, eventNeg)
	if handler.o == nil {
		t.typeError("perform arithmetic on", v, register)
	}
	return t.Call1(handler, v, v)
}

func (t *Thread) length(v Value, register int) Value {
	switch v.Kind() {
	case KindString:
		return Int(len(v.o.s))
	case KindTable:
		return Int(v.o.t.Len())
	}
	handler := t.event(v, eventLen)
	if handler.o == nil {
		t.typeError("get length of", v, register)
	}
	return t.Call1(handler, v)
}

// concat joins the registers from first to last, from the right as the language has it.
func (t *Thread) concat(first, last int) Value {
	right := t.stack[last]
	for i := last - 1; i >= first; {
		if !isTextual(t.stack[i]) || !isTextual(right) {
			left := t.stack[i]
			handler := t.event(left, eventConcat)
			if handler.o == nil {
				handler = t.event(right, eventConcat)
			}
			if handler.o == nil {
				register := i
				if isTextual(left) {
					left, register = right, i+1
				}
				t.typeError("concatenate", left, register)
			}
			right = t.Call1(handler, left, right)
			i--
			continue
		}
		from, size := i, 0
		for from > first && isTextual(t.stack[from-1]) {
			from--
		}
		for j := from; j <= i; j++ {
			if s, ok := t.stack[j].Text(); ok {
				size += len(s)
			} else {
				size += 24
			}
		}
		b := t.shared.scratch[:0]
		if s, ok := right.Text(); ok && size+len(s) > 1<<12 {
			t.Room(2 * (size + len(s))) // the buffer, and the string that is copied from it
			b = make([]byte, 0, size+len(s))
		}
		for j := from; j <= i; j++ {
			b = appendText(b, t.stack[j])
		}
		b = appendText(b, right)
		if cap(b) <= 1<<12 {
			t.shared.scratch = b
		}
		right = String(string(b))
		i = from - 1
	}
	return right
}

func isTextual(v Value) bool { k := v.Kind(); return k == KindString || k == KindNumber }

func appendText(b []byte, v Value) []byte {
	if v.o == &numberObject {
		return AppendNumber(b, v.n)
	}
	return append(b, v.o.s...)
}

// equal is the operator ==: two different tables may have the same __eq.
func (t *Thread) equal(a, b Value) bool {
	if a.Equal(b) {
		return true
	}
	x, y := a.Table(), b.Table()
	if x == nil || y == nil || x.meta == nil || y.meta == nil {
		return false
	}
	handler := x.meta.event(eventEq)
	if handler.o == nil || x.meta != y.meta && !y.meta.event(eventEq).Equal(handler) {
		return false
	}
	return t.Call1(handler, a, b).Truth()
}

// Less is the operator <.
func (t *Thread) Less(a, b Value) bool {
	if a.Kind() == b.Kind() {
		switch a.Kind() {
		case KindNumber:
			return a.n < b.n
		case KindString:
			return a.o.s < b.o.s
		}
		if v, ok := t.order(eventLT, a, b); ok {
			return v
		}
	}
	t.orderError(a, b)
	return false
}

func (t *Thread) lessEqual(a, b Value) bool {
	if a.Kind() == b.Kind() {
		switch a.Kind() {
		case KindNumber:
			return a.n <= b.n
		case KindString:
			return a.o.s <= b.o.s
		}
		if v, ok := t.order(eventLE, a, b); ok {
			return v
		}
		if v, ok := t.order(eventLT, b, a); ok {
			return !v
		}
	}
	t.orderError(a, b)
	return false
}

// order asks a metamethod that both values must have.
func (t *Thread) order(e event, a, b Value) (result, ok bool) {
	handler := t.event(a, e)
	if handler.o == nil || !handler.Equal(t.event(b, e)) {
		return false, false
	}
	return t.Call1(handler, a, b).Truth(), true
}
