// Union: the registers of several strings taken together, unpacked.

package hll

import "encoding/binary"

// Union holds for every register the greatest value seen. The zero value is ready; 16 KB, meant for the stack.
type Union struct {
	regs [Registers]uint8
}

// Merge takes the registers of b in. After ErrCorrupt the union is of no use.
func (u *Union) Merge(b []byte) error {
	if Dense(b) {
		u.mergeDense(b[headBytes:])
		return nil
	}
	r := runsOf(b)
	for r.next() {
		if r.value == 0 {
			continue
		}
		for i := r.first; i < r.first+r.run; i++ {
			u.regs[i] = max(u.regs[i], r.value)
		}
	}
	if !r.complete() {
		return ErrCorrupt
	}
	return nil
}

// mergeDense handles eight registers at once, as the bytes of a word.
func (u *Union) mergeDense(packed []byte) {
	const tops = 0x8080808080808080
	for i := 0; i < Registers; i += 8 {
		w, to := eight(packed, i/8*6), u.regs[i:i+8:i+8]
		w = w&0xffffff | w<<8&0x00ffffff00000000
		w = w&0x00000fff00000fff | w<<4&0x0fff00000fff0000
		w = w&0x003f003f003f003f | w<<2&0x3f003f003f003f00
		have := binary.LittleEndian.Uint64(to)
		greater := ((w | tops) - have) & tops // of the bytes in which w is at least have
		binary.LittleEndian.PutUint64(to, have^(have^w)&(greater-greater>>7))
	}
}

// Count estimates how many distinct elements all of them have seen.
func (u *Union) Count() uint64 {
	var h histogram
	h.plain(&u.regs)
	return h.estimate()
}

// Into raises the registers of b to those of the union, as Add does one by one, and forgets the cardinality. What a dense b held is in the union
// afterwards.
func (u *Union) Into(b []byte, limit int) (out []byte, err error) {
	from := start
	for i := 0; i < Registers && !Dense(b); i++ { // until it becomes dense
		if u.regs[i] == 0 {
			continue
		}
		if b, _, err = setSparse(b, i, u.regs[i], limit, &from); err != nil {
			return b, err
		}
	}
	if Dense(b) {
		u.mergeDense(b[headBytes:])
		u.pack(b[headBytes:])
	}
	Forget(b)
	return b, nil
}

// pack writes all registers in the dense form.
func (u *Union) pack(packed []byte) {
	for i := 0; i < Registers; i += 8 {
		w, to := binary.LittleEndian.Uint64(u.regs[i:]), packed[i/8*6:][:6:6]
		w = w&0x003f003f003f003f | w>>2&0x0fc00fc00fc00fc0
		w = w&0x00000fff00000fff | w>>4&0x00fff00000fff000
		w = w&0xffffff | w>>8&0xffffff000000
		binary.LittleEndian.PutUint32(to, uint32(w))
		binary.LittleEndian.PutUint16(to[4:], uint16(w>>32))
	}
}
