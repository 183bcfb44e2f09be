// The function store: the libraries that FUNCTION LOAD made, and their functions by name.

package scriptstore

import (
	"bytes"
	"hash/maphash"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

// Functions is read without a lock: whoever changes it makes a new librarySet.
type Functions struct {
	mu     sync.Mutex // of whoever changes it
	Set    atomic.Pointer[LibrarySet]
	Charge func(bytes int64) // counts memory against maxmemory
}

// LibrarySet is one state of all libraries. It is never changed.
type LibrarySet struct {
	Libs  []*script.Library // by name
	names functionNames
}

var NoLibraries = &LibrarySet{}

// functionNames finds functions by their names in lower case: they are called in any. It lies in parts, so that a change among thousands copies little.
type functionNames [256]map[string]*script.Function

var functionSeed = maphash.MakeSeed()

func (n *functionNames) find(name []byte) *script.Function {
	return n[maphash.Bytes(functionSeed, name)%uint64(len(n))][string(name)]
}

// set puts f in place of what has that name, or removes that if f is nil. The part is copied, since other sets may have it too.
func (n *functionNames) set(name string, f *script.Function) {
	name = strings.ToLower(name)
	part := &n[maphash.String(functionSeed, name)%uint64(len(n))]
	if *part = maps.Clone(*part); *part == nil {
		*part = map[string]*script.Function{}
	}
	if (*part)[name] = f; f == nil {
		delete(*part, name)
	}
}

func (s *Functions) Load() *LibrarySet {
	if set := s.Set.Load(); set != nil {
		return set
	}
	return NoLibraries
}

// Function finds a function, nil if there is none.
func (s *Functions) Function(name []byte) *script.Function { return s.Load().Function(name) }

func (l *LibrarySet) Function(name []byte) *script.Function {
	if f := l.names.find(name); f != nil {
		return f
	}
	return l.names.find(bytes.ToLower(name))
}

// Functions is how many there are.
func (l *LibrarySet) Functions() (n int) {
	for _, lib := range l.Libs {
		n += len(lib.Functions)
	}
	return n
}

func (l *LibrarySet) Library(name string) *script.Library {
	if i, found := l.place(name); found {
		return l.Libs[i]
	}
	return nil
}

// place is where a library of that name stands, or would stand.
func (l *LibrarySet) place(name string) (i int, found bool) {
	return slices.BinarySearchFunc(l.Libs, name, func(lib *script.Library, name string) int { return strings.Compare(lib.Name, name) })
}

// With is the set with one library more; replace allows it to take the place of one of the same name.
func (l *LibrarySet) With(lib *script.Library, replace bool) (*LibrarySet, error) {
	old := l.Library(lib.Name)
	if old != nil && !replace {
		return nil, command.Errorf("ERR Library '%s' already exists", lib.Name)
	}
	for _, f := range lib.Functions {
		if other := l.Function([]byte(f.Name)); other != nil && other.Library != old {
			return nil, command.Errorf("ERR Function %s already exists", f.Name)
		}
	}
	set := l.Without(old)
	i, _ := set.place(lib.Name)
	set.Libs = slices.Insert(set.Libs, i, lib)
	for _, f := range lib.Functions {
		set.names.set(f.Name, f)
	}
	return set, nil
}

// Without is a copy of the set without a library, which may be nil.
func (l *LibrarySet) Without(lib *script.Library) *LibrarySet {
	set := &LibrarySet{Libs: slices.Clone(l.Libs), names: l.names}
	if lib != nil {
		i, _ := l.place(lib.Name)
		set.Libs = slices.Delete(set.Libs, i, i+1)
		for _, f := range lib.Functions {
			set.names.set(f.Name, nil)
		}
	}
	return set
}

func (l *LibrarySet) Has(lib *script.Library) bool { return l.Library(lib.Name) == lib }

// bytes of the texts.
func (l *LibrarySet) bytes() (n int) {
	for _, lib := range l.Libs {
		n += len(lib.Source)
	}
	return n
}

// Size is what the libraries count against maxmemory.
func (l *LibrarySet) Size() int64 { return int64(l.bytes() + l.Functions()*functionBytes) }

// Change replaces the set by what f makes of it.
func (s *Functions) Change(f func(*LibrarySet) (*LibrarySet, error)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	set, err := f(s.Load())
	if err == nil {
		s.Charge(set.Size() - s.Load().Size())
		s.Set.Store(set)
	}
	return err
}

// Restore adds libraries to the set, all or none.
func (l *LibrarySet) Restore(libs []*script.Library, policy string) (*LibrarySet, error) {
	if policy == "flush" {
		l = NoLibraries
	}
	seen := map[string]bool{}
	for _, lib := range libs {
		if seen[lib.Name] {
			return nil, command.Errorf("ERR Library '%s' already exists", lib.Name)
		}
		seen[lib.Name] = true
		if policy != "replace" && l.Library(lib.Name) != nil { // without the quotes of FUNCTION LOAD
			return nil, command.Errorf("ERR Library %s already exists", lib.Name)
		}
		var err error
		if l, err = l.With(lib, policy == "replace"); err != nil {
			return nil, err
		}
	}
	return l, nil
}

// functionBytes is what a function counts against maxmemory besides its text.
const functionBytes = 1 << 10
