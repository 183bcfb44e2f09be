// The script cache: scripts by digest, and their compiled code by text.

package scriptstore

import (
	"slices"
	"sync"
	"sync/atomic"
	"unsafe"

	"github.com/puzpuzpuz/xsync/v3"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

// Clients that generate script texts must not fill the memory. Scripts that came with EVAL are evicted beyond a count or
// a size. Those of SCRIPT LOAD stay until SCRIPT FLUSH, but only as text: their code is evicted, and compiled again on use.
const (
	MaxEvalScripts = 500
	maxEvalBytes   = 32 << 20 // of texts
	MaxLoadedCode  = 8 << 20  // see codeBytes; the code of maxEvalScripts scripts is kept whatever its size
)

// CacheEntryBytes is what a cached script takes besides its text and code.
const CacheEntryBytes = 176

// codeBytes estimates the compiled size of n scripts whose texts have the given total length.
func codeBytes(n, texts int) int { return n<<10 + 2*texts }

// Cache is shared by all loops. Lookups take no lock; mu guards changes.
type Cache struct {
	bySHA  *xsync.MapOf[string, *Entry]
	byText *xsync.MapOf[string, *Entry] // only those that have code
	keys   script.KeyPositions
	charge func(bytes int64) // counts memory against maxmemory

	mu        sync.Mutex
	evaluated scriptQueue // scripts that came with EVAL alone
	loaded    scriptQueue // scripts of SCRIPT LOAD that have code
	all       int         // bytes of all texts
	Evicted   atomic.Int64
}

type Entry struct {
	SHA, Source string
	Flags       script.Flags
	pinned      bool                          // by SCRIPT LOAD; under mu
	used        atomic.Bool                   // since eviction last passed over it
	Code        atomic.Pointer[script.Script] // nil once evicted
}

func (sc *Entry) markUsed() {
	if !sc.used.Load() {
		sc.used.Store(true)
	}
}

// scriptQueue is an eviction order, oldest first.
type scriptQueue struct {
	list  []*Entry
	bytes int // of their texts
}

func (q *scriptQueue) push(sc *Entry) {
	q.list = append(q.list, sc)
	q.bytes += len(sc.Source)
}

func (q *scriptQueue) remove(sc *Entry) {
	if i := slices.Index(q.list, sc); i >= 0 {
		q.list = slices.Delete(q.list, i, i+1)
		q.bytes -= len(sc.Source)
	}
}

// popVictim removes the oldest script other than newest. One that was used since the last pass gets a second chance.
func (q *scriptQueue) popVictim(newest *Entry) *Entry {
	for {
		old := q.list[0]
		q.list[0], q.list = nil, q.list[1:]
		if old != newest && !old.used.Swap(false) {
			q.bytes -= len(old.Source)
			return old
		}
		q.list = append(q.list, old)
	}
}

func NewCache(keys script.KeyPositions, charge func(int64)) *Cache {
	return &Cache{
		bySHA: xsync.NewMapOf[string, *Entry](), byText: xsync.NewMapOf[string, *Entry](), keys: keys, charge: charge,
	}
}

// Text finds or compiles a script. The text is copied if it is new.
func (s *Cache) Text(text []byte, pin bool) (*script.Script, error) {
	if sc, ok := s.byText.Load(unsafe.String(unsafe.SliceData(text), len(text))); ok {
		if code := sc.Code.Load(); code != nil {
			sc.markUsed()
			if pin {
				return s.add(code, true), nil
			}
			return code, nil
		}
	}
	code, err := script.Compile(string(text), s.keys)
	if err != nil {
		return nil, command.ReplyError(err.Error())
	}
	return s.add(code, pin), nil
}

// Find looks a digest up, in any case.
func (s *Cache) Find(sha []byte) *Entry {
	if len(sha) != 40 {
		return nil
	}
	var room [40]byte
	for i, c := range sha {
		if c >= 'A' && c <= 'Z' {
			c |= 0x20
		}
		room[i] = c
	}
	sc, ok := s.bySHA.Load(unsafe.String(&room[0], 40))
	if !ok {
		return nil
	}
	sc.markUsed()
	return sc
}

// Compiled returns the code of a script that find has returned, compiling it again if it was evicted.
func (s *Cache) Compiled(sc *Entry) (*script.Script, error) {
	if code := sc.Code.Load(); code != nil {
		return code, nil
	}
	code, err := script.Compile(sc.Source, s.keys)
	if err != nil {
		return nil, command.ReplyError(err.Error())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if now, _ := s.bySHA.Load(sc.SHA); now != sc { // flushed or evicted meanwhile
		return code, nil
	}
	return s.keepCode(sc, code), nil
}

// add caches a compiled script, and returns the code that the cache holds for its text.
func (s *Cache) add(code *script.Script, pin bool) *script.Script {
	s.mu.Lock()
	defer s.mu.Unlock()
	sc, ok := s.bySHA.Load(code.SHA)
	switch {
	case !ok:
		sc = &Entry{SHA: code.SHA, Source: code.Source, Flags: code.Flags, pinned: pin}
		s.bySHA.Store(sc.SHA, sc)
		s.all += len(sc.Source)
		s.charge(int64(len(sc.Source) + CacheEntryBytes))
	case sc.Source != code.Source: // a SHA-1 collision: the digest keeps its first meaning
		return code
	case pin && !sc.pinned:
		sc.pinned = true
		s.evaluated.remove(sc)
		s.enqueue(sc)
	}
	return s.keepCode(sc, code)
}

// keepCode gives a cached script its code, unless it has some. mu is held.
func (s *Cache) keepCode(sc *Entry, code *script.Script) *script.Script {
	if kept := sc.Code.Load(); kept != nil {
		return kept
	}
	sc.Code.Store(code)
	s.byText.Store(sc.Source, sc)
	s.enqueue(sc)
	return code
}

// enqueue puts a script that has code into its queue, and evicts what no longer fits. mu is held.
func (s *Cache) enqueue(sc *Entry) {
	if q := &s.loaded; sc.pinned {
		for q.push(sc); len(q.list) > MaxEvalScripts && codeBytes(len(q.list), q.bytes) > MaxLoadedCode; {
			s.dropCode(q.popVictim(sc))
		}
		return
	}
	q := &s.evaluated
	for q.push(sc); len(q.list) > MaxEvalScripts || q.bytes > maxEvalBytes && len(q.list) > 1; {
		s.drop(q.popVictim(sc))
		s.Evicted.Add(1)
	}
}

func (s *Cache) dropCode(sc *Entry) {
	if sc.Code.Swap(nil) != nil {
		s.byText.Delete(sc.Source)
	}
}

func (s *Cache) drop(sc *Entry) {
	s.dropCode(sc)
	s.bySHA.Delete(sc.SHA)
	s.all -= len(sc.Source)
	s.charge(-int64(len(sc.Source) + CacheEntryBytes))
}

// Flush forgets all scripts.
func (s *Cache) Flush() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.bySHA.Range(func(_ string, sc *Entry) bool {
		s.drop(sc)
		return true
	})
	s.evaluated, s.loaded = scriptQueue{}, scriptQueue{}
}

// Each visits all scripts. pinned is true for those of SCRIPT LOAD. f must not use the cache.
func (s *Cache) Each(f func(sc *Entry, pinned bool)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.bySHA.Range(func(_ string, sc *Entry) bool {
		f(sc, sc.pinned)
		return true
	})
}

// Sums are the number of scripts and the bytes of their texts.
func (s *Cache) Sums() (n, bytes int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.bySHA.Size(), s.all
}

// CodeSize estimates the bytes of all compiled code.
func (s *Cache) CodeSize() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return codeBytes(len(s.evaluated.list)+len(s.loaded.list), s.evaluated.bytes+s.loaded.bytes)
}
