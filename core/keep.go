// Keeping: the end of a store whose content stays in its memory file, for the next process.

package core

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"math"
	"math/bits"
	"os"
	"path/filepath"
	"time"

	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/core/evict"
	"github.com/cachesrv/cachesrv/core/ledger"
	"github.com/cachesrv/cachesrv/core/table"
	"github.com/cachesrv/cachesrv/core/vfs"
)

// A memory file holds the arena's pages, and beside it FILE.meta what else the next process needs: a ledger. That one is there only between
// a clean end and the next start. What makes it trustworthy:
//   - it is written last, under another name, and renamed when the pages and itself are on the disk;
//   - the next start removes it before anything is changed, so a process that dies leaves a file that nobody believes;
//   - it holds the checksums of all pages in use, compared before the first request: a file that was changed, cut or mixed up with another is
//     refused as a whole. They run at some GB/s per processor, while without them one flipped bit could lead a lookup in circles.
const (
	metaSuffix = ".meta"
	tmpSuffix  = ".meta.new"

	// keptFormat is the version of everything in both files that layout figures do not show: items, tables, wheels, the structures of
	// big values, the words of the ledger. Whoever changes one of them raises it. What is of an older one down to oldestKept can still be read.
	keptFormat = 6
	oldestKept = 2 // its tables have fewer lengths

	// The ledger has a bit for each defined type that was stored: in a word of its own from this format on, and before it
	// in the format word, from bit typesShift on. The items of those formats are valid as they are: they have no gap,
	// and no high bits in their types.
	typesWordFormat = 6
	typesShift      = 32

	markLen   = 16 // drawn at every end, in page 0 and in the ledger: they belong together
	maxMemo   = 256 << 20
	quietWait = time.Second
)

// ErrNotQuiet says that somebody is still at work in a store that should be kept.
var ErrNotQuiet = errors.New("core: the store is still in use")

// memoryFile is what a store has of its file while it lives.
type memoryFile struct {
	fs   vfs.FS
	name string
	f    *os.File // a mapping needs a descriptor, which vfs does not give
	lock io.Closer
	id   string // Options.Identity
	warm Warm
}

func (m *memoryFile) close() {
	m.f.Close()
	m.lock.Close()
}

// Keep is Close for a store with a memory file whose content shall be there at the next start; memo is what the engine wants to find again. It
// first ends what is being freed in the background. After an error the next start will be an empty one.
func (s *Store) Keep(memo []byte) (err error) {
	if s.file == nil {
		s.Close()
		return nil
	}
	s.closing.Do(func() {
		s.hurry.Store(true)
		close(s.stop)
		quiet := s.quiet()
		if err = ErrNotQuiet; quiet {
			err = s.keep(memo)
		}
		if err != nil {
			err = fmt.Errorf("core: cannot preserve the memory file: %w", err)
		}
		if quiet {
			s.mem.Close()
			s.file.close()
		}
	})
	return err
}

func (s *Store) keep(memo []byte) error {
	if s.walk != nil || len(memo) > maxMemo {
		return ErrNotQuiet
	}
	s.settle()
	var mark [markLen]byte
	if _, err := rand.Read(mark[:]); err != nil {
		return err
	}
	copy(s.mem.Mark(), mark[:])
	if err := s.mem.Sync(); err != nil {
		return err
	}
	return s.file.write(func(w *ledger.Writer) {
		s.saveHead(w, mark[:])
		s.mem.Save(w, s.each)
		s.saveSpaces(w)
		s.savePolicy(w)
		w.Section("memo")
		w.Bytes(memo)
		if d, dates := s.evictor.current().Policy.(evict.Dater); dates {
			w.Section(datesName)
			d.SaveDates(w)
		}
	})
}

// write makes the ledger, so that its name is there only when all of it is on the disk.
func (m *memoryFile) write(words func(w *ledger.Writer)) error {
	f, err := m.fs.Open(m.name+tmpSuffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	w := ledger.NewWriter(f)
	words(w)
	err = w.Close()
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err == nil {
		err = m.fs.Rename(m.name+tmpSuffix, m.name+metaSuffix)
	}
	if err != nil {
		_ = m.fs.Remove(m.name + tmpSuffix)
		return err
	}
	return m.fs.SyncDir(filepath.Dir(m.name))
}

// settle ends what only this process can end: what was read by whom, and parts that are due.
func (s *Store) settle() {
	for i := range s.shards {
		sh := &s.shards[i]
		if o := sh.observers; o != nil && o.tracked.made {
			for !o.tracked.FreeStep(freeStep) {
			}
			o.tracked = tracked{}
		}
		for _, ks := range sh.spaces {
			if ks == nil || ks.timers == nil {
				continue
			}
			for _, hash := range ks.owed {
				ks.wheel.add(s, hash, ks.wheel.now)
			}
			ks.owed = nil
			if ks.renewal != nil {
				s.renew(ks.timers, math.MaxInt)
			}
		}
	}
	s.tracking.bytes.Store(0)
}

func (s *Store) saveHead(w *ledger.Writer, mark []byte) {
	w.Section(keptName)
	w.Uint(keptFormat)
	w.Uint(s.types.used.Load())
	w.Bytes([]byte(s.file.id))
	w.Bytes(mark)
	w.Uint(uint64(len(s.shards)))
	w.Uint(uint64(s.databases))
	w.Uint(s.seed[0])
	w.Uint(s.seed[1])
	w.Uint(s.version.Load())
	w.Uint(uint64(s.sweeper.base))
	w.Uint(uint64(s.now()))
}

const (
	// keptName is the first word of every ledger of a store.
	keptName = "cachesrv memory"
	// datesName is the last section, which files of earlier versions have not.
	datesName = "dates"
)

func (s *Store) saveSpaces(w *ledger.Writer) {
	w.Section("databases")
	for db := range s.databases {
		w.Uint(uint64(db)) // where it comes in each shard's list below
	}
	for i := range s.shards {
		var saved *timers             // those that keyspaces share are saved with the first
		for db := range s.databases { // beside them there is nothing at the end
			for place := range s.perShard() {
				ks := s.spaceAt(&s.shards[i], db, place)
				w.Bool(ks != nil)
				if ks == nil {
					continue
				}
				ks.save(w)
				w.Bool(ks.timers != nil && ks.timers != saved)
				if ks.timers != nil && ks.timers != saved {
					saved = ks.timers
					saved.wheel.save(w)
				}
			}
		}
	}
}

func (s *Store) savePolicy(w *ledger.Writer) {
	w.Section("policy")
	w.Bytes([]byte(s.Policy()))
	if k, keeps := s.evictor.current().Policy.(evict.Keeper); keeps {
		k.Save(w)
	}
}

func (ks *keyspace) save(w *ledger.Writer) {
	var root [table.RootBytes]byte
	ks.tab.Encode(root[:])
	w.Bytes(root[:])
	w.Uint(uint64(ks.bytes))
	w.Uint(uint64(ks.owners))
	w.Uint(uint64(ks.timed))
	w.Uint(uint64(ks.count.expiring.Load()))
}

// save writes the heads of the slots that are not empty; their chunks lie in the arena.
func (w *wheel) save(out *ledger.Writer) {
	out.Uint(uint64(w.now))
	out.Uint(uint64(w.chunks))
	out.Uint(uint64(w.entries))
	out.Bool(w.lost)
	for level := range w.heads {
		out.Uint(w.filled[level])
		for _, ref := range w.heads[level] {
			out.Uint(uint64(ref))
		}
	}
}

// load reads a wheel; false: it cannot be one.
func (w *wheel) load(in *ledger.Reader, a *arena.Arena) bool {
	w.now = uint32(in.Uint(1<<32 - 1))
	w.chunks = int(in.Uint(uint64(a.Used()) / chunkBytes))
	w.entries = int(in.Uint(uint64(w.chunks) * chunkEntries))
	w.lost = in.Bool()
	for level := range w.heads {
		w.filled[level] = in.Uint(1<<64 - 1)
		for range bits.OnesCount64(w.filled[level]) {
			ref := arena.Ref(in.Uint(1 << arena.RefBits))
			if !a.Holds(ref, chunkBytes) {
				return false
			}
			w.heads[level] = append(w.heads[level], ref)
		}
	}
	return in.Err() == nil
}
