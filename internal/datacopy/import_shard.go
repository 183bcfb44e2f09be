// importShard: copies one source primary's snapshot and replication stream to the target cluster.

package datacopy

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/psync"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/internal/client"
)

// importShard is owned by the goroutine of run. Other goroutines read only the atomic fields.
type importShard struct {
	c    *clusterImport
	ctx  context.Context // of run; its end closes all connections
	node *client.Node    // in the source cluster
	to   map[string]*pipeline

	keys   atomic.Int64  // copied
	total  atomic.Int64  // keys that the source reports
	offset atomic.Uint64 // the replication offset that the target has applied
	follow atomic.Bool   // the snapshot has been copied

	buf   []byte
	words [][]byte
	db    int              // of the stream
	group []importedChange // since MULTI
	multi bool
}

// importedChange is a command of the stream and its destination.
type importedChange struct {
	slot, db int
	command  []byte
	what     string // the command and its key, for errors
}

// describeChange names a command and its first key.
func describeChange(words [][]byte) string {
	key := min(1, len(words)-1)
	if len(words) > 2 && (bytes.EqualFold(words[0], []byte("XGROUP")) || bytes.EqualFold(words[0], []byte("BITOP"))) {
		key = 2
	}
	return fmt.Sprintf("%s of key %.200q", words[0], words[key])
}

func (s *importShard) run(ctx context.Context) error {
	s.ctx = ctx
	conn, err := s.c.From.Client.Connect(s.ctx, s.node.Address)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer func() {
		for _, o := range s.to {
			o.close()
		}
	}()
	link := psync.New(conn.Socket, func() time.Duration { return importTimeout })
	a, err := link.Greet(&psync.Hello{User: s.c.From.Client.User, Password: s.c.From.Client.Password})
	if err != nil {
		return err
	}
	done := make(chan struct{})
	defer close(done)
	s.c.start("signs of life to "+s.node.Address, func() { s.sendAcks(link, done) })
	if err := s.copy(link); err != nil {
		return err
	}
	s.offset.Store(a.Offset)
	s.follow.Store(true)
	return s.stream(link)
}

// sendAcks periodically acknowledges the replication offset to the source.
func (s *importShard) sendAcks(link *psync.Conn, done <-chan struct{}) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for {
		select {
		case <-done:
			return
		case <-tick.C:
		}
		sign := []byte("\n")
		if s.follow.Load() {
			sign = changelog.AppendText(nil, "REPLCONF", "ACK", strconv.FormatUint(s.offset.Load(), 10))
		}
		if _, err := link.Write(sign); err != nil {
			return
		}
	}
}

// copy sends all keys.
func (s *importShard) copy(link *psync.Conn) error {
	t, err := link.Transfer()
	if err != nil {
		return err
	}
	file := rdb.FileReader{From: t, Sizes: func(db, keys, _ uint64) error {
		s.total.Add(int64(keys))
		return nil
	}}
	d := rdb.Decoder{Extensions: rdb.WellFormed} // the target validates them
	defer d.Close()
	for {
		chunk, err := file.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return err
		}
		var rec rdb.Record
		for {
			ok, err := chunk.Next(&d, &rec)
			if err != nil {
				return err
			}
			if !ok {
				break
			}
			if err := s.restore(&rec); err != nil {
				return err
			}
		}
		chunk.Done()
	}
	if n, err := io.Copy(io.Discard, file.Rest()); err != nil || n > 0 {
		return errors.Join(err, fmt.Errorf("%d unexpected bytes after the end of the data", n))
	}
	return s.settle()
}

// restore sends a key.
func (s *importShard) restore(rec *rdb.Record) error {
	payload := rdb.Payload(rec.Kind, rec.Value)
	words := [][]byte{[]byte("RESTORE"), rec.Key, strconv.AppendInt(nil, rec.ExpireAt, 10), payload, []byte("REPLACE"), []byte("ABSTTL")}
	s.keys.Add(1)
	return s.send(importedChange{core.Slot(rec.Key), rec.DB, changelog.AppendCommand(nil, words), describeChange(words)})
}

// send sends a command to the node that serves its slot.
func (s *importShard) send(c importedChange) error {
	address := s.c.owners[c.slot]
	o := s.to[address]
	if o == nil {
		l, err := s.c.To.Client.Dial(s.ctx, address)
		if err != nil {
			return err
		}
		o = newPipeline(l, s.c.start)
		s.to[address] = o
	}
	return o.sendTo(c.db, c.command, c.what)
}

// settle waits until the target nodes have applied everything.
func (s *importShard) settle() error {
	for _, o := range s.to {
		if err := o.settle(); err != nil {
			return err
		}
	}
	return nil
}

// stream forwards changes until the connection closes.
func (s *importShard) stream(link *psync.Conn) error {
	read := make([]byte, 64<<10)
	for {
		n, err := link.Read(read)
		s.buf = append(s.buf, read[:n]...)
		if wrong := s.forward(); wrong != nil {
			return wrong
		}
		if err != nil {
			return err
		}
	}
}

// forward forwards the complete commands in the buffer.
func (s *importShard) forward() error {
	at := 0
	for at < len(s.buf) {
		if s.buf[at] == '\n' {
			at++
			continue
		}
		words, used, err := changelog.CutCommand(s.buf[at:], s.words[:0])
		if err != nil {
			return err
		}
		if used == 0 {
			break
		}
		s.words = words
		if err := s.command(s.buf[at:at+used], words); err != nil {
			return err
		}
		at += used
	}
	s.buf = s.buf[:copy(s.buf, s.buf[at:])]
	if err := s.settle(); err != nil {
		return err
	}
	s.offset.Add(uint64(at))
	return nil
}

// command forwards one command. A transaction is buffered until EXEC, and stays atomic if its keys are in one slot.
func (s *importShard) command(raw []byte, words [][]byte) error {
	switch strings.ToUpper(string(words[0])) {
	case "PING", "REPLCONF":
		return nil
	case "SELECT":
		db, err := strconv.Atoi(string(words[1]))
		s.db = db
		return err
	case "MULTI":
		s.multi, s.group = true, s.group[:0]
		return nil
	case "EXEC":
		s.multi = false
		return s.exec()
	}
	slot, err := s.c.transientErrors.Slot(words)
	if err != nil || slot < 0 {
		return err
	}
	if s.multi {
		s.group = append(s.group, importedChange{slot, s.db, bytes.Clone(raw), describeChange(words)})
		return nil
	}
	return s.send(importedChange{slot, s.db, raw, describeChange(words)})
}

func (s *importShard) exec() error {
	list := s.group
	if len(list) > 1 && !slices.ContainsFunc(list, func(c importedChange) bool { return c.slot != list[0].slot }) {
		first, last := list[0], list[len(list)-1]
		first.command, last.command = changelog.AppendText(nil, "MULTI"), changelog.AppendText(nil, "EXEC")
		last.what = "the transaction that ends with " + last.what
		list = slices.Concat([]importedChange{first}, list, []importedChange{last})
	}
	for _, c := range list {
		if err := s.send(c); err != nil {
			return err
		}
	}
	return nil
}
