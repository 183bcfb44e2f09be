// Tests of snapshots that are sent to clients.

package redis

import (
	"bytes"
	"errors"
	"io"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

// received loads what a client got.
func received(t *testing.T, from *rig, file []byte) {
	t.Helper()
	to := newRig(t, core.Options{})
	if err := to.e.loadSnapshot(bytes.NewReader(file), 0); err != nil {
		t.Fatal(err)
	}
	same(t, from, to)
}

// head is the line in front of a snapshot. Empty ones come before it while the server has other work.
func (w *wire) head() (line string) {
	w.t.Helper()
	for line = w.line(); line == "\n"; line = w.line() {
	}
	return line
}

func TestASnapshotBetweenMarks(t *testing.T) {
	r := newRig(t, core.Options{})
	manyValues(t, r, 21)
	w := dial(t, r.listen())
	w.expect("+OK\r\n", "replconf", "capa", "eof")
	w.expect("+OK\r\n", "replconf", "rdb-only", "1")
	w.Write([]byte(request("sync")))
	head := w.head()
	if !strings.HasPrefix(head, "$EOF:") || len(head) != 47 {
		t.Fatalf("%q", head)
	}
	all, err := io.ReadAll(w.r) // who wants nothing more is hung up on
	mark := head[5:45]
	if err != nil || !bytes.HasSuffix(all, []byte(mark)) {
		t.Fatalf("%d bytes without the mark at their end, %v", len(all), err)
	}
	received(t, r, all[:len(all)-40])
}

func TestASnapshotOfKnownLength(t *testing.T) {
	r := newRig(t, core.Options{})
	manyValues(t, r, 22)
	r.setting("rdb-version", "12") // there are fields that expire
	w := dial(t, r.listen())
	if !r.e.data.Begin(persistence.RewriteJob) {
		t.Fatal("a job is at work")
	}
	io.WriteString(w, "SYNC\r\n")
	if b, err := w.r.ReadByte(); err != nil || b != '\n' {
		t.Fatalf("%q, %v, want a sign of life", b, err)
	}
	r.e.data.Finish()
	head := w.head()
	n, err := strconv.Atoi(strings.Trim(head, "$\r\n"))
	if err != nil {
		t.Fatalf("%q", head)
	}
	file := make([]byte, n)
	if _, err := io.ReadFull(w.r, file); err != nil {
		t.Fatal(err)
	}
	received(t, r, file)
	io.WriteString(w, "PING\r\n") // the stream is all that it gets from now on
	r.client().want("+OK\r\n", "set", "new", "v")
	set, got := request("set", "new", "v"), ""
	for !strings.HasSuffix(got, set) {
		got += readLines(t, w.r, 1)
	}
	if strings.ReplaceAll(got, request("PING"), "") != request("SELECT", "0")+set { // a PING may come at any time
		t.Fatalf("behind the data: %q", got)
	}
	eventually(t, "the file is gone", func() bool { r.alone(r.e.data.DataFile("dump.rdb")); return r.e.data.Working() == persistence.NoJob })
}

// TestReplicasThatAnswerAtOnce get the stream, though each says only once that it has found the end of the snapshot.
func TestReplicasThatAnswerAtOnce(t *testing.T) {
	r := newRig(t, core.Options{})
	const n = 20
	r.setting("repl-diskless-sync-delay", "600")
	r.setting("repl-diskless-sync-max-replicas", strconv.Itoa(n))
	address, set := r.listen(), request("set", "new", "v")
	loaded, got := make(chan bool), make(chan string)
	for i := range n {
		w := dial(t, address)
		w.expect("+OK\r\n", "replconf", "listening-port", strconv.Itoa(i+1), "capa", "eof")
		go func() {
			w.Write([]byte(request("sync")))
			head := ""
			for err := error(nil); err == nil && !strings.HasPrefix(head, "$EOF:"); {
				head, err = w.r.ReadString('\n')
			}
			mark := strings.TrimPrefix(strings.TrimSpace(head), "$EOF:")
			for file, b := "", make([]byte, 4096); !strings.HasSuffix(file, mark); {
				n, err := w.r.Read(b)
				if err != nil {
					break
				}
				file += string(b[:n])
			}
			w.Write([]byte(request("replconf", "ack", "0")))
			loaded <- true
			stream := ""
			for err := error(nil); err == nil && !strings.HasSuffix(stream, set); {
				var line string
				line, err = w.r.ReadString('\n')
				stream += line
			}
			got <- stream
		}()
	}
	for range n {
		<-loaded
	}
	r.client().want("+OK\r\n", "set", "new", "v")
	for range n {
		if stream := <-got; !strings.HasSuffix(stream, set) {
			t.Errorf("a replica got %q", stream)
		}
	}
}

// TestASnapshotThatCannotBegin ends the connection, as the replica would wait for ever otherwise.
func TestASnapshotThatCannotBegin(t *testing.T) {
	r := newRig(t, core.Options{})
	w := dial(t, r.listen())
	r.loseDirectory()
	io.WriteString(w, "SYNC\r\n")
	if got, _ := io.ReadAll(w.r); strings.Trim(string(got), "\n") != "" {
		t.Errorf("%q", got)
	}
	eventually(t, "nobody is served any more", func() bool { return r.e.data.Working() == persistence.NoJob })
}

// TestWhatOthersSeeOfACopy: INFO calls it a save, as the original does, and tools wait for its end; BGSAVE calls it another job.
func TestWhatOthersSeeOfACopy(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	r.setting("rdbcompression", "no")
	for i := range 300 {
		c.do("set", "k"+strconv.Itoa(i), strings.Repeat("x", 100_000)) // more than sockets hold, and nobody takes it
	}
	w := dial(t, r.listen())
	w.expect("+OK\r\n", "replconf", "capa", "eof")
	w.Write([]byte(request("sync")))
	eventually(t, "it is at work", func() bool { return r.e.data.Working() == persistence.SendJob })
	if r.info("rdb_bgsave_in_progress") != "1" || r.info("rdb_current_bgsave_time_sec") == "-1" {
		t.Error("INFO does not tell of it")
	}
	c.want("-ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in order to schedule a BGSAVE whenever possible.\r\n", "bgsave")
	w.Close()
	eventually(t, "it is over", func() bool { return r.info("rdb_bgsave_in_progress") == "0" })
	c.want("+Background saving started\r\n", "bgsave")
}

// TestAClientThatTakesNothing is given up, and the next snapshot is not kept waiting.
func TestAClientThatTakesNothing(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	r.setting("rdbcompression", "no")
	r.setting("repl-timeout", "1")
	for i := range 300 {
		c.do("set", "k"+strconv.Itoa(i), strings.Repeat("x", 100_000))
	}
	w := dial(t, r.listen())
	w.expect("+OK\r\n", "replconf", "capa", "eof")
	w.Write([]byte(request("sync")))
	eventually(t, "something has waited, and was given up", func() bool { return r.e.snapshots.Stats.LastPeak.Load() > 0 && r.e.data.Working() == persistence.NoJob })
	if _, err := io.ReadAll(w.r); errors.Is(err, os.ErrDeadlineExceeded) {
		t.Error("the client keeps its connection")
	}
}

// TestASnapshotOfFunctions is what redis-cli --functions-rdb asks for.
func TestASnapshotOfFunctions(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	const source = "#!lua name=l\nredis.register_function('f', function() return 1 end)"
	c.want("$1\r\nl\r\n", "function", "load", source)
	c.want("+OK\r\n", "set", "k", "v")
	address := r.listen()
	for filter, libraries := range map[string]int{"functions": 1, "": 0} {
		w := dial(t, address)
		w.expect("+OK\r\n", "replconf", "rdb-only", "1")
		w.expect("-ERR Unsupported rdb-filter-only option: keys\r\n", "replconf", "rdb-filter-only", "keys")
		w.expect("+OK\r\n", "replconf", "rdb-filter-only", filter)
		w.send("sync")
		head := w.head()
		n, err := strconv.Atoi(strings.Trim(head, "$\r\n"))
		if err != nil {
			t.Fatalf("%q", head)
		}
		file := make([]byte, n)
		if _, err := io.ReadFull(w.r, file); err != nil {
			t.Fatal(err)
		}
		to := newRig(t, core.Options{})
		if err := to.e.loadSnapshot(bytes.NewReader(file), 0); err != nil {
			t.Fatal(err)
		}
		if got := len(to.e.scripts.functions.Load().Libs); got != libraries || to.store.Len(0) != 0 {
			t.Errorf("%q: %d libraries, %d keys", filter, got, to.store.Len(0))
		}
	}
}
