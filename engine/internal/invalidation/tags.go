// Package invalidation holds what both engines need to delete keys by tag or by prefix: the index of tags, and the
// background scan for prefixes. The engines delete the keys and journal the changes.
package invalidation

import (
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/internal/quota"
)

const (
	MaxTags     = 128  // of one key
	MaxTagBytes = 1024 // of one tag
)

var (
	ErrTooManyTags = errors.New("a key can have at most 128 tags")
	ErrTagTooLong  = errors.New("a tag can have at most 1024 bytes")
)

// Heap bytes of a tagged key, of a tag in one stripe, and of a pair of them, besides the names.
const (
	entryBytes = 96
	tagBytes   = 96
	linkBytes  = 32
)

const stripes = 16

// Tags maps keys to their tags and back. It observes the store from the first tag on, so a key's tags follow it when it
// is renamed and are dropped when it is removed or overwritten.
//
// The tags of a key change only while its shard is locked, or the store is held exclusively.
type Tags struct {
	store  *core.Store
	quotas *quota.Manager
	count  func(bytes int64)
	untag  func(c core.Change) [][]byte

	mu     sync.Mutex // serializes replacements of spaces; a leaf
	spaces atomic.Pointer[View]

	capture atomic.Pointer[Capture] // of the running snapshot
	epoch   atomic.Uint64           // of the latest capture
}

// View maps database numbers to their tags. The map is immutable, so that a snapshot that holds it is not affected by
// later flushes and swaps.
type View map[int]*space

type space [stripes]stripe

type stripe struct {
	mu    sync.Mutex // guards the stripe and its entries and tags
	keys  map[string]*entry
	tags  map[string]*tag
	bytes int64
	peak  int // of len(keys)+len(tags) since the maps were made
}

type entry struct {
	name  string
	links []link
	epoch uint64 // see Capture
}

type link struct {
	tag *tag
	at  int // position in tag.members
}

type tag struct {
	name    string
	members []*entry
}

// NewTags returns an empty index. count gets the changes of its size. untag returns the journal record by which replicas
// learn that an overwrite has dropped a key's tags: they cannot tell, since some updates reach them as overwrites.
func NewTags(store *core.Store, quotas *quota.Manager, count func(bytes int64), untag func(c core.Change) [][]byte) *Tags {
	x := &Tags{store: store, quotas: quotas, count: count, untag: untag}
	quotas.AddSource(x.charge)
	return x
}

// charge is the Cost of a key's tags. It ignores that keys share the names of tags, so that a tenant's usage depends
// neither on other tenants nor on the order of writes.
func (x *Tags) charge(db int, k core.Key) int64 {
	s := x.View().lock(db, k)
	if s == nil {
		return 0
	}
	defer s.mu.Unlock()
	e := s.keys[string(k.Name)]
	if e == nil {
		return 0
	}
	n := entryBytes + len(e.name)
	for _, l := range e.links {
		n += tagBytes + linkBytes + len(l.tag.name)
	}
	return int64(n)
}

// View returns the current databases. It is nil until the first key is tagged.
func (x *Tags) View() View {
	if v := x.spaces.Load(); v != nil {
		return *v
	}
	return nil
}

func (x *Tags) edit(f func(View)) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.View() == nil {
		x.store.JoinObserver(x)
	}
	next := View{}
	maps.Copy(next, x.View())
	f(next)
	x.spaces.Store(&next)
}

// lock returns the locked stripe of a key, or nil if its database has no tags.
func (v View) lock(db int, k core.Key) *stripe {
	sp := v[db]
	if sp == nil {
		return nil
	}
	s := &sp[k.Hash%stripes]
	s.mu.Lock()
	return s
}

// Of returns the tags of a key.
func (v View) Of(db int, k core.Key) (tags [][]byte) {
	s := v.lock(db, k)
	if s == nil {
		return nil
	}
	defer s.mu.Unlock()
	return s.keys[string(k.Name)].tagNames()
}

func (e *entry) tagNames() (tags [][]byte) {
	if e != nil {
		for _, l := range e.links {
			tags = append(tags, []byte(l.tag.name))
		}
	}
	return tags
}

func (e *entry) has(name []byte) bool {
	return e != nil && slices.ContainsFunc(e.links, func(l link) bool { return l.tag.name == string(name) })
}

// Each visits all tagged keys. f must not use the index.
func (v View) Each(f func(db int, key []byte, tags [][]byte)) {
	for db, sp := range v {
		for i := range sp {
			s := &sp[i]
			s.mu.Lock()
			for name, e := range s.keys {
				f(db, []byte(name), e.tagNames())
			}
			s.mu.Unlock()
		}
	}
}

// Cost is an upper bound of the bytes that Add takes.
func Cost(key []byte, tags [][]byte) int64 {
	n := entryBytes + len(key)
	for _, t := range tags {
		n += tagBytes + linkBytes + len(t)
	}
	return int64(n)
}

// Add tags a key, which must exist, and returns how many of the tags are new. After an error nothing has changed.
func (x *Tags) Add(db int, k core.Key, tags [][]byte) (added int, err error) {
	if added, err = x.add(db, k, tags); added > 0 {
		x.quotas.Recharge(db, k)
	}
	return added, err
}

func (x *Tags) add(db int, k core.Key, tags [][]byte) (added int, err error) {
	if x.View()[db] == nil {
		x.edit(func(v View) {
			if v[db] == nil {
				v[db] = new(space)
			}
		})
	}
	s := x.View().lock(db, k)
	defer s.mu.Unlock()
	e := s.keys[string(k.Name)]
	if e == nil {
		e = &entry{name: string(k.Name), epoch: x.epoch.Load()}
	}
	var fresh [][]byte
	for _, t := range tags {
		switch {
		case len(t) > MaxTagBytes:
			return 0, ErrTagTooLong
		case e.has(t) || slices.ContainsFunc(fresh, func(f []byte) bool { return string(f) == string(t) }):
		case len(e.links)+len(fresh) == MaxTags:
			return 0, ErrTooManyTags
		default:
			fresh = append(fresh, t)
		}
	}
	before := s.bytes
	x.preserve(s, e)
	for _, t := range fresh {
		s.link(e, t)
	}
	x.count(s.bytes - before)
	return len(fresh), nil
}

func (s *stripe) link(e *entry, name []byte) {
	if s.keys == nil {
		s.keys, s.tags = map[string]*entry{}, map[string]*tag{}
	}
	if len(e.links) == 0 {
		s.keys[e.name] = e
		s.bytes += int64(entryBytes + len(e.name))
	}
	t := s.tags[string(name)]
	if t == nil {
		t = &tag{name: string(name)}
		s.tags[t.name] = t
		s.bytes += int64(tagBytes + len(name))
	}
	e.links, t.members = append(e.links, link{t, len(t.members)}), append(t.members, e)
	s.bytes += linkBytes
	s.peak = max(s.peak, len(s.keys)+len(s.tags))
}

// Drop removes the tags of a key and reports whether it had any.
func (x *Tags) Drop(db int, k core.Key) bool {
	had := x.drop(db, k)
	if had {
		x.quotas.Recharge(db, k)
	}
	return had
}

func (x *Tags) drop(db int, k core.Key) bool {
	s := x.View().lock(db, k)
	if s == nil {
		return false
	}
	defer s.mu.Unlock()
	e := s.keys[string(k.Name)]
	if e != nil {
		x.preserve(s, e)
		x.count(-s.remove(e))
		s.shrink()
	}
	return e != nil
}

// remove returns the bytes that it has freed.
func (s *stripe) remove(e *entry) int64 {
	freed := int64(entryBytes + len(e.name) + linkBytes*len(e.links))
	for _, l := range e.links {
		t, last := l.tag, len(l.tag.members)-1
		moved := t.members[last]
		moved.links[slices.IndexFunc(moved.links, func(m link) bool { return m.tag == t })].at = l.at
		t.members[l.at] = moved
		t.members[last] = nil
		switch t.members = t.members[:last]; {
		case last == 0:
			delete(s.tags, t.name)
			freed += int64(tagBytes + len(t.name))
		case last < cap(t.members)/4:
			t.members = slices.Clone(t.members)
		}
	}
	delete(s.keys, e.name)
	s.bytes -= freed
	return freed
}

// shrink rebuilds maps that are mostly empty, since Go's never release their slots.
func (s *stripe) shrink() {
	const worthwhile = 1024
	if n := len(s.keys) + len(s.tags); s.peak > worthwhile && n < s.peak/8 {
		s.keys, s.tags, s.peak = maps.Collect(maps.All(s.keys)), maps.Collect(maps.All(s.tags)), n
	}
}

// Invalidate calls remove for the keys that have one of the tags. remove locks the key, calls still to learn whether it
// is tagged even now, and deletes it if so. An error ends the invalidation.
func (x *Tags) Invalidate(db int, tags [][]byte, remove func(k core.Key, still func() bool) error) error {
	const rounds = 4 // a match that is gone may have been renamed
	var k core.Key
	var tag []byte
	missed := false
	still := func() bool {
		s := x.View().lock(db, k)
		if s == nil {
			return false
		}
		defer s.mu.Unlock()
		has := s.keys[string(k.Name)].has(tag)
		missed = missed || !has
		return has
	}
	for _, tag = range tags {
		for round := 0; round == 0 || missed && round < rounds; round++ {
			missed = false
			for _, e := range x.View().members(db, tag) {
				k = x.store.Key([]byte(e.name))
				if err := remove(k, still); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// members returns the keys of a tag. Only their names may be read without a lock.
func (v View) members(db int, name []byte) (list []*entry) {
	sp := v[db]
	for i := 0; sp != nil && i < stripes; i++ {
		s := &sp[i]
		s.mu.Lock()
		if t := s.tags[string(name)]; t != nil {
			list = append(list, t.members...)
		}
		s.mu.Unlock()
	}
	return list
}

// The methods of core.Observer.

func (*Tags) Observes(int, []byte) bool           { return true }
func (*Tags) BeforeChange(core.Change, core.Item) {}
func (*Tags) AcceptsColdItems()                   {}

func (x *Tags) AfterChange(c core.Change, now core.Item) {
	switch {
	case !now.Ok():
		x.Drop(c.DB, c.Key)
	case c.Effect&core.Renamed != 0:
		x.Drop(c.DB, c.Key)
		if tags := x.View().Of(c.FromDB, c.From); tags != nil {
			_, _ = x.Add(c.DB, c.Key, tags) // they were within the limits
		}
	case c.Overwrite && c.Cause == core.CauseWrite && x.Drop(c.DB, c.Key):
		c.Record(x.untag(c))
	}
}

func (x *Tags) Flushed(db int, slots *core.Slots) {
	sp := x.View()[db]
	if sp == nil {
		return
	}
	if slots == nil {
		x.edit(func(v View) { delete(v, db) })
	}
	for i := range sp {
		s := &sp[i]
		s.mu.Lock()
		if slots == nil {
			x.count(-s.bytes)
		} else {
			for name, e := range s.keys {
				if slots.Has(core.Slot([]byte(name))) {
					x.preserve(s, e)
					x.count(-s.remove(e))
				}
			}
			s.shrink()
		}
		s.mu.Unlock()
	}
}

func (x *Tags) Swapped(a, b int) {
	x.edit(func(v View) {
		v[a], v[b] = v[b], v[a]
		maps.DeleteFunc(v, func(_ int, sp *space) bool { return sp == nil })
	})
}
