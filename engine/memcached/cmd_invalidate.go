// Invalidation by tag and by prefix: commands that the original does not have, and their replication.

package memcached

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/internal/invalidation"
	"github.com/cachesrv/cachesrv/engine/internal/worker"
)

var invalidationCommands = []command{
	{name: "tag", min: 3, key: 1, noreply: 3, run: cmdTAG, flags: flagGrows | flagTags | flagManaged,
		syntax: "tag <key> <tag>+ [noreply]", about: "Adds tags to the item."},
	{name: "invalidate", min: 2, noreply: 2, flags: flagData | flagAll | flagManaged, run: cmdINVALIDATE,
		syntax: "invalidate <tag>+ [noreply]", about: "Removes the items that have one of the tags, and returns their number."},
	{name: "invalidate_prefix", min: 2, max: 3, noreply: 2, flags: flagData | flagAll | flagManaged, run: cmdINVALIDATEPREFIX,
		syntax: "invalidate_prefix <prefix> [noreply]", about: "Removes the items whose keys have the prefix, in the background."},
}

// Records in the format of journal.go.
var (
	wordTag        = []byte("tag")         // <key> <tag>+
	wordUntag      = []byte("untag")       // <key>: the item was overwritten
	wordPrefix     = []byte("prefix")      // <prefix>: its invalidation has begun
	wordPrefixDone = []byte("prefix_done") // <prefix>
)

// invalidator holds the tags, and the prefixes that are being invalidated.
type invalidator struct {
	e        *Engine
	tags     *invalidation.Tags
	prefixes invalidation.Prefixes
	worker   *worker.Worker
	x        *call // belongs to the worker
}

func (v *invalidator) init(e *Engine) {
	v.e, v.worker = e, worker.New("invalidation by prefix", e.log, v.step)
	v.tags = invalidation.NewTags(e.store, &e.quotas, e.store.AddDerived, func(c core.Change) [][]byte {
		return [][]byte{wordUntag, bytes.Clone(c.Key.Name)}
	})
}

// operands returns the words of the request from a position on, without noreply.
func (x *call) operands(from int) [][]byte {
	if x.quiet {
		return x.args[from : len(x.args)-1]
	}
	return x.args[from:]
}

// overwrite stores a new value, which does not inherit the old one's tags.
func (x *call) overwrite(v core.Value) error {
	x.tx.Overwriting = true
	err := x.tx.Put(0, x.key, v)
	x.tx.Overwriting = false
	return err
}

func cmdTAG(x *call) string {
	if !x.tx.Peek(0, x.key).Ok() {
		return replyNotFound
	}
	if x.full {
		return replyNoMemory
	}
	added, err := x.e.invalidator.tags.Add(0, x.key, x.operands(2))
	if err != nil {
		return "CLIENT_ERROR " + err.Error()
	}
	if added > 0 && x.tx.Journalling() {
		x.record(append([][]byte{wordTag}, x.operands(1)...)...)
	}
	return "OK"
}

func cmdINVALIDATE(x *call) string {
	n := 0
	_ = x.e.invalidator.tags.Invalidate(0, x.operands(1), func(k core.Key, still func() bool) error { // which never fails
		x.tx.Lock1(k)
		defer x.tx.Unlock()
		if x.tx.Peek(0, k).Ok() && still() {
			x.drop(k)
			n++
		}
		return nil
	})
	return strconv.Itoa(n)
}

func cmdINVALIDATEPREFIX(x *call) string {
	v, prefix := &x.e.invalidator, x.args[1]
	if len(x.operands(1)) != 1 || len(prefix) > maxKey {
		return replyBadFormat
	}
	if err := v.prefixes.Start(0, prefix, true, func() { x.record(wordPrefix, prefix) }); err != nil {
		return "SERVER_ERROR " + err.Error()
	}
	v.worker.Wake()
	return "OK"
}

// step continues the invalidation by prefix, if this server may write.
func (v *invalidator) step() worker.Next {
	if len(v.prefixes.Jobs()) == 0 {
		v.prefixes.Rewind()
		return worker.Idle
	}
	if v.x == nil {
		v.x = &call{e: v.e, tally: &tally{}, tx: v.e.store.NewTx()}
	}
	x, g := v.x, &v.e.group
	x.tx.Enter()
	defer x.tx.Abandon()
	if g.pause.on.Load() || g.on && !g.serves() || g.expired() {
		v.prefixes.Rewind()
		return worker.Retry
	}
	if r := v.e.replica.Load(); !g.on && r.follows() {
		v.prefixes.Rewind()
		return worker.Retry
	}
	_ = v.prefixes.Step(v.e.store, x.tx, func(_ int, k core.Key) error { // which never fails
		x.tx.Lock1(k)
		defer x.tx.Unlock()
		x.drop(k)
		return nil
	}, func(j *invalidation.Job) { x.record(wordPrefixDone, j.Prefix) })
	return worker.Again
}

// apply applies one of the records above, of at least two words; false if it is another. tx locks nothing.
func (v *invalidator) apply(tx *core.Tx, words [][]byte) (known bool, err error) {
	switch string(words[0]) {
	case string(wordPrefix):
		err = v.prefixes.Start(0, words[1], false, func() {})
		v.worker.Wake()
	case string(wordPrefixDone):
		v.prefixes.End(0, words[1])
	case string(wordTag), string(wordUntag):
		k := v.e.store.Key(words[1])
		tx.SeeDue()
		tx.Lock1(k)
		defer tx.Unlock()
		if len(words) == 2 {
			v.tags.Drop(0, k)
		} else if tx.Peek(0, k).Ok() {
			_, err = v.tags.Add(0, k, words[2:])
		}
	default:
		return false, nil
	}
	if err != nil {
		err = fmt.Errorf("%w: %w", errUnknownRecord, err)
	}
	return true, err
}

func appendTags(out, key []byte, tags [][]byte) []byte {
	if len(tags) == 0 {
		return out
	}
	return changelog.AppendCommand(out, append([][]byte{wordTag, key}, tags...))
}

func (v *invalidator) appendPrefixes(out []byte) []byte {
	for _, j := range v.prefixes.Jobs() {
		out = changelog.AppendCommand(out, [][]byte{wordPrefix, j.Prefix})
	}
	return out
}

// invalidationMark precedes the records in the memo of a memory file, which are in base64.
const invalidationMark = "\r\n#TAGS:"

func (v *invalidator) appendMemo(memo []byte) []byte {
	records := v.appendPrefixes(nil)
	v.tags.View().Each(func(_ int, key []byte, tags [][]byte) { records = appendTags(records, key, tags) })
	if len(records) == 0 {
		return memo
	}
	return base64.StdEncoding.AppendEncode(append(memo, invalidationMark...), records)
}

// recall restores what appendMemo has kept, and returns the rest of the memo.
func (v *invalidator) recall(memo []byte) []byte {
	at := bytes.LastIndex(memo, []byte(invalidationMark))
	if at < 0 {
		return memo
	}
	records, err := base64.StdEncoding.AppendDecode(nil, memo[at+len(invalidationMark):])
	if err != nil { // the mark is a part of the list of nodes
		return memo
	}
	tx := v.e.store.NewTx()
	tx.Enter()
	defer tx.Leave()
	for len(records) > 0 {
		words, used, err := changelog.CutCommand(records, nil)
		if err == nil && (used == 0 || len(words) < 2) {
			err = errors.New("a record is incomplete")
		}
		if err == nil {
			_, err = v.apply(tx, words)
		}
		if err != nil {
			v.e.log.Warn("cannot restore all tags from the memory file", "error", err)
			break
		}
		records = records[used:]
	}
	return memo[:at]
}
