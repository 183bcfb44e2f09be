// Pieces: a large value as several commands, for slot migration.

package command

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

const (
	pieceBytes = 16 << 10 // how long a piece gets, unless one element is longer
	pieceWords = 1024
)

// Pieces writes a value as commands that each add a part of it. A collection sets Name and adds its elements as words;
// any other value writes whole commands.
type Pieces struct {
	Name string // of the command that Add collects words for
	Key  []byte

	out   *rdb.Writer
	words []byte // of the command being collected, after the key
	n     int    // how many these are
	after []byte // commands that belong after it
	head  []byte // scratch
}

// WritePieces writes the commands that recreate an item, without its TTL. It reports false, and writes nothing, if the
// item's type is not migrated in pieces.
func (c *Context) WritePieces(w *rdb.Writer, it core.Item) bool {
	t := c.Server.Types.Of(it.Type())
	if t.Pieces == nil {
		return false
	}
	p := Pieces{Key: it.Name(), out: w}
	t.Pieces(c, &p, it)
	p.flush()
	return true
}

// Add adds a word to the command being collected.
func (p *Pieces) Add(e pack.Elem) {
	p.words = changelog.AppendCount(p.words, '$', e.Len())
	p.words = append(e.Append(p.words), "\r\n"...)
	p.n++
}

// After queues a command that is written after the one being collected.
func (p *Pieces) After(words ...[]byte) { p.after = changelog.AppendCommand(p.after, words) }

// Command writes a whole command, after what has been collected. Its keys must be Key alone.
func (p *Pieces) Command(words ...[]byte) {
	p.After(words...)
	p.flush()
}

// FlushIfFull ends a piece that is long enough. Call it between elements.
func (p *Pieces) FlushIfFull() {
	if len(p.words) >= pieceBytes || p.n >= pieceWords || len(p.after) >= pieceBytes {
		p.flush()
	}
}

func (p *Pieces) flush() {
	if p.n > 0 {
		p.head = changelog.AppendCount(p.head[:0], '*', 2+p.n)
		p.head = changelog.AppendWord(changelog.AppendWord(p.head, []byte(p.Name)), p.Key)
		p.out.Raw(p.head)
		p.out.Raw(p.words)
	}
	p.out.Raw(p.after)
	p.words, p.n, p.after = p.words[:0], 0, p.after[:0]
}
