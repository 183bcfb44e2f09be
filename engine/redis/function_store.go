// The function store: the libraries that FUNCTION LOAD made, and their functions by name.

package redis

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

// functionStore is read without a lock: whoever changes it makes a new librarySet.
type functionStore struct {
	mu     sync.Mutex // of whoever changes it
	set    atomic.Pointer[librarySet]
	charge func(bytes int64) // counts memory against maxmemory
}

// librarySet is one state of all libraries. It is never changed.
type librarySet struct {
	libs  []*script.Library // by name
	names functionNames
}

var noLibraries = &librarySet{}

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

func (s *functionStore) load() *librarySet {
	if set := s.set.Load(); set != nil {
		return set
	}
	return noLibraries
}

// function finds a function, nil if there is none.
func (s *functionStore) function(name []byte) *script.Function { return s.load().function(name) }

func (l *librarySet) function(name []byte) *script.Function {
	if f := l.names.find(name); f != nil {
		return f
	}
	return l.names.find(bytes.ToLower(name))
}

// functions is how many there are.
func (l *librarySet) functions() (n int) {
	for _, lib := range l.libs {
		n += len(lib.Functions)
	}
	return n
}

func (l *librarySet) library(name string) *script.Library {
	if i, found := l.place(name); found {
		return l.libs[i]
	}
	return nil
}

// place is where a library of that name stands, or would stand.
func (l *librarySet) place(name string) (i int, found bool) {
	return slices.BinarySearchFunc(l.libs, name, func(lib *script.Library, name string) int { return strings.Compare(lib.Name, name) })
}

// with is the set with one library more; replace allows it to take the place of one of the same name.
func (l *librarySet) with(lib *script.Library, replace bool) (*librarySet, error) {
	old := l.library(lib.Name)
	if old != nil && !replace {
		return nil, command.Errorf("ERR Library '%s' already exists", lib.Name)
	}
	for _, f := range lib.Functions {
		if other := l.function([]byte(f.Name)); other != nil && other.Library != old {
			return nil, command.Errorf("ERR Function %s already exists", f.Name)
		}
	}
	set := l.without(old)
	i, _ := set.place(lib.Name)
	set.libs = slices.Insert(set.libs, i, lib)
	for _, f := range lib.Functions {
		set.names.set(f.Name, f)
	}
	return set, nil
}

// without is a copy of the set without a library, which may be nil.
func (l *librarySet) without(lib *script.Library) *librarySet {
	set := &librarySet{libs: slices.Clone(l.libs), names: l.names}
	if lib != nil {
		i, _ := l.place(lib.Name)
		set.libs = slices.Delete(set.libs, i, i+1)
		for _, f := range lib.Functions {
			set.names.set(f.Name, nil)
		}
	}
	return set
}

func (l *librarySet) has(lib *script.Library) bool { return l.library(lib.Name) == lib }

// bytes of the texts.
func (l *librarySet) bytes() (n int) {
	for _, lib := range l.libs {
		n += len(lib.Source)
	}
	return n
}

// size is what the libraries count against maxmemory.
func (l *librarySet) size() int64 { return int64(l.bytes() + l.functions()*functionBytes) }

// compile makes a library of a text. It runs the text, in an interpreter that has no host.
func (s *scripting) compile(source string) (*script.Library, error) {
	r := s.runner(script.ForFunctions, 0)
	defer s.giveBack(r)
	r.forget(s.functions.load())
	lib, err := r.state.Load(source, s.e.keyPositions, nil, script.Limits{Memory: scriptMemory})
	if err != nil {
		return nil, command.ReplyError(err.Error())
	}
	return lib, nil
}

// forget has the interpreter drop what it has of libraries that are gone, once that is more than a little: among thousands of libraries a look at all of them takes its time.
func (r *runner) forget(set *librarySet) {
	r.state.Forget(len(set.libs)+len(set.libs)/4, set.has)
}

// change replaces the set by what f makes of it.
func (s *functionStore) change(f func(*librarySet) (*librarySet, error)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	set, err := f(s.load())
	if err == nil {
		s.charge(set.size() - s.load().size())
		s.set.Store(set)
	}
	return err
}

// restore adds libraries to the set, all or none.
func (l *librarySet) restore(libs []*script.Library, policy string) (*librarySet, error) {
	if policy == "flush" {
		l = noLibraries
	}
	seen := map[string]bool{}
	for _, lib := range libs {
		if seen[lib.Name] {
			return nil, command.Errorf("ERR Library '%s' already exists", lib.Name)
		}
		seen[lib.Name] = true
		if policy != "replace" && l.library(lib.Name) != nil { // without the quotes of FUNCTION LOAD
			return nil, command.Errorf("ERR Library %s already exists", lib.Name)
		}
		var err error
		if l, err = l.with(lib, policy == "replace"); err != nil {
			return nil, err
		}
	}
	return l, nil
}
