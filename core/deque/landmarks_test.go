// Landmarks under random changes, and that readers of the middle find them.

package deque

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/core/racing"
)

func TestLandmarksAgainstModel(t *testing.T) {
	racing.Alone(t)
	for _, l := range []Limits{{Fill: 4}, {Fill: 8, Depth: 1}} {
		rnd := rand.New(rand.NewPCG(7, uint64(l.Fill)))
		a := newArena(t, 1<<30)
		d := New(a, l)
		var all []string
		for i := range 12000 {
			all = append(all, fmt.Sprint("element ", i))
			d.PushBack(pack.Text([]byte(all[i])))
		}
		var root [RootBytes]byte
		d.Encode(root[:])
		found := 0
		for step := range 1500 {
			for range rnd.IntN(8) { // readers, with the root as the last change left it
				d := Open(a, root[:])
				i := rnd.IntN(len(all))
				if rnd.IntN(2) == 0 {
					i = len(all)/2 + rnd.IntN(100)
				}
				c := d.SeekFrom(root[:], i)
				if e, ok := c.Next(); !ok || !e.Equal([]byte(all[i])) {
					t.Fatalf("step %d: element %d is %q, not %q", step, i, e.Append(nil), all[i])
				}
				if i > 0 {
					c.Prev()
					if e, ok := c.Prev(); !ok || !e.Equal([]byte(all[i-1])) {
						t.Fatalf("step %d: before element %d is %q", step, i, e.Append(nil))
					}
				}
			}
			if binary.LittleEndian.Uint64(root[24:])>>markSpare > landmarkWalk {
				found++
			}
			d := Open(a, root[:])
			i, s := rnd.IntN(len(all)), fmt.Sprint("new ", step)
			switch rnd.IntN(7) {
			case 0:
				d.PushFront(pack.Text([]byte(s)))
				all = slices.Insert(all, 0, s)
			case 1:
				d.DropFront()
				all = all[1:]
			case 2:
				d.DeleteRange(i, 1)
				all = slices.Delete(all, i, i+1)
			case 3:
				if step%2 == 0 {
					s = fmt.Sprint("Element ", i)
				}
				_, same := d.SetFrom(root[:], i, pack.Text([]byte(s)))
				if all[i] = s; same {
					continue
				}
			case 4:
				c := d.Seek(i)
				c.Next()
				d.Insert(&c, false, pack.Text([]byte(s)))
				all = slices.Insert(all, i, s)
			case 5:
				continue // only readers for a while
			case 6:
				var moved uint64
				for next := uint64(1); next != 0; {
					next, _ = d.Compact(moved, 1000)
					moved = next
				}
			}
			d.Encode(root[:])
		}
		if found < 100 {
			t.Errorf("landmarks were left %d times", found)
		}
		d = Open(a, root[:])
		if err := d.Verify(); err != nil {
			t.Error(err)
		}
	}
}

// TestLandmarksShortenTheWay: from the fourth reader of the middle on, the way is as long as it is between two landmarks.
func TestLandmarksShortenTheWay(t *testing.T) {
	a := newArena(t, 1<<30)
	d := build(a, Limits{Fill: 4}, 40000)
	var root [RootBytes]byte
	d.Encode(root[:])
	for range landmarkWalk {
		d.SeekFrom(root[:], 20000)
	}
	m := landmarkSlot(d.head).Load()
	if m == nil || m.head != d.head || m.number != binary.LittleEndian.Uint64(root[24:])>>markSpare {
		t.Fatal("no landmarks")
	}
	for i, r := range m.refs {
		if i == 0 {
			continue
		}
		if way := m.first[i] - m.first[i-1]; way > 4*landmarkEach {
			t.Errorf("%d elements between landmarks", way)
		}
		if c := d.Seek(m.first[i]); c.ref != r {
			t.Errorf("landmark %d is not where its element is", i)
		}
	}
	d.Encode(root[:])
	if binary.LittleEndian.Uint64(root[24:])>>markSpare != 0 {
		t.Error("a change left the landmarks in force")
	}
}
