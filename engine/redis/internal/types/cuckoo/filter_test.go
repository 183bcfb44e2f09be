// Tests of the filter against a multiset, without a store.

package cuckoo

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
)

// resized returns f with the tables that p describes.
func resized(t *testing.T, f filter, p params) filter {
	size, err := p.size()
	if err != nil {
		t.Fatal(err)
	}
	f = append(f, make([]byte, size-len(f))...)
	p.write(f)
	return f
}

func TestAgainstMultiset(t *testing.T) {
	for _, p := range []params{newParams(64, 2, 20, 1), newParams(30, 3, 5, 3), newParams(16, 1, 1, 2), newParams(128, 4, 50, 0)} {
		r := rand.New(rand.NewPCG(p.buckets, p.expansion))
		f, most := resized(t, nil, p), 0
		var items []probe
		for step := range 1500 {
			if step < 700 && r.IntN(4) > 0 || len(items) == 0 {
				item, before := probeOf([]byte(strconv.Itoa(r.IntN(5000)))), slices.Clone(f)
				if !f.insert(item) {
					if !bytes.Equal(f, before) {
						t.Fatalf("%+v: a failed insertion changed the filter", p)
					}
					grown := f.params()
					if grown.tables++; p.expansion == 0 {
						continue
					}
					if f = resized(t, f, grown); !f.insert(item) {
						t.Fatalf("%+v: no room in a new table", p)
					}
				}
				items = append(items, item)
			} else {
				i := r.IntN(len(items))
				if !f.remove(items[i]) {
					t.Fatalf("%+v: step %d cannot delete an item", p, step)
				}
				f, items = f[:f.used()], slices.Delete(items, i, i+1)
			}
			most = max(most, f.tables())
			if used := len(f) - headerSize - bytes.Count(f[headerSize:], []byte{0}); used != len(items) || f.items() != uint64(used) {
				t.Fatalf("%+v: step %d has %d fingerprints and counts %d for %d items", p, step, used, f.items(), len(items))
			}
			if step%100 == 0 && slices.ContainsFunc(items, func(item probe) bool { return !f.contains(item) || f.count(item) == 0 }) {
				t.Fatalf("%+v: step %d has lost an item", p, step)
			}
		}
		if f.compact(true); f.tables() != 1 || p.expansion > 0 && most == 1 {
			t.Errorf("%+v: %d tables at most, %d in the end", p, most, f.tables())
		}
	}
}

func TestInvalidParams(t *testing.T) {
	for name, change := range map[string]func(p *params){
		"no buckets":    func(p *params) { p.buckets = 0 },
		"odd buckets":   func(p *params) { p.buckets = 3 },
		"huge buckets":  func(p *params) { p.buckets = 1 << 63 },
		"bucket size":   func(p *params) { p.bucketSize = 256 },
		"no iterations": func(p *params) { p.maxKicks = 0 },
		"odd expansion": func(p *params) { p.expansion = 3 },
		"no tables":     func(p *params) { p.tables = 0 },
		"fixed, grown":  func(p *params) { p.tables, p.expansion = 2, 0 },
		"overflow":      func(p *params) { p.tables, p.expansion = 9, 32768 },
	} {
		p := newParams(64, 2, 20, 1)
		change(&p)
		if _, err := p.size(); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}
