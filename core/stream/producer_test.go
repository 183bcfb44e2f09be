// Producers in the plain model: lists of what each has sent lately.

package stream

import (
	"fmt"
	"hash/maphash"
	"slices"
	"testing"

	"github.com/cachesrv/cachesrv/core/racing"
)

type sent struct {
	name string
	id   ID
}

var seed = maphash.MakeSeed()

func testHash(name []byte) uint64 { return maphash.Bytes(seed, name) }

// usualWindow lets the steps below meet both of its ends.
var usualWindow = Window{Seconds: 2, Messages: 9}

// recent is what the model still remembers of a producer.
func (w *twin) recent(who string) []sent {
	return slices.DeleteFunc(slices.Clone(w.producers[who]), func(m sent) bool { return usualWindow.past(m.id.Ms, uint64(w.now)) })
}

// producerStep has a producer send a message, often one that it has sent before.
func (w *twin) producerStep() {
	s, who, name := &w.s, fmt.Sprint("p", w.r.IntN(6)), fmt.Sprint("message", w.r.IntN(20))
	w.now += w.r.Int64N(300)
	list := w.recent(who)
	i := slices.IndexFunc(list, func(m sent) bool { return m.name == name })
	id, ok := s.Find([]byte(who), []byte(name), w.now, usualWindow, testHash)
	w.check(ok == (i >= 0) && (!ok || id == list[i].id), "%s of %s: %v, %v; the model has %v", name, who, id, ok, list)
	if ok && w.r.IntN(4) > 0 { // else it is noted anew, as a replica may have to
		s.Again()
		return
	}
	if ok {
		list = slices.Delete(list, i, i+1)
	}
	m := Message{[]byte(name), ID{uint64(w.now), w.r.Uint64()}}
	switch {
	case !s.Remember([]byte(who), m, w.now, usualWindow, testHash):
		w.full++
	case w.r.IntN(10) == 0:
		s.Forget([]byte(who), m.Name, testHash)
		if len(list) >= int(usualWindow.Messages) {
			list = list[1:]
		}
	default:
		list = append(list, sent{name, m.ID})
	}
	w.producers[who] = list[max(0, len(list)-int(usualWindow.Messages)):]
}

func (w *twin) sameProducers() {
	w.t.Helper()
	found := 0
	for i := range w.s.Producers() {
		p := w.s.ProducerAt(i)
		got, want := p.Messages(w.now, usualWindow), w.recent(string(p.Name()))
		found += len(got)
		w.check(slices.EqualFunc(got, want, func(m Message, x sent) bool { return string(m.Name) == x.name && m.ID == x.id }), "%s has sent %v, not %v", p.Name(), got, want)
		w.check(len(want) == 0 || p.Len(w.now, usualWindow) >= len(want), "%s counts too few", p.Name())
	}
	for who := range w.producers {
		found -= len(w.recent(who))
	}
	w.check(found == 0, "%d messages too many", found)
}

// TestProducersThatStopAreForgotten: a stream has no more producers than are at work, however many come and go.
func TestProducersThatStopAreForgotten(t *testing.T) {
	racing.Alone(t)
	w := newTwin(t, 1<<30, 1)
	most := 0
	for i := range 20_000 {
		now := int64(i)
		w.check(w.s.Remember(fmt.Append(nil, "p", i), Message{[]byte("m"), ID{uint64(now), 0}}, now, usualWindow, testHash), "no room")
		most = max(most, w.s.Producers())
	}
	w.check(most < 8_000, "there were %d producers, and 2,000 of them at work", most)
	w.s.ForgetAll()
	w.check(w.s.Producers() == 0, "producers are left")
	w.owned()
	w.empty()
}
