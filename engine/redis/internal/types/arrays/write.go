// Commands that change an array.

package arrays

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// writer is the array under a command's key, which need not exist. Call begin before changing it, and finish after.
type writer struct {
	tree
	item core.Item
	edit core.Edit
}

func openWriter(c *command.Context) (writer, error) {
	it, err := c.FindType(0, id)
	if err != nil {
		return writer{}, err
	}
	return writer{tree: treeOf(c, it), item: it}, nil
}

// treeOf returns an empty tree for an item that does not exist.
func treeOf(c *command.Context, it core.Item) tree {
	if !it.Ok() {
		return tree{arena: c.Tx.Arena()}
	}
	return openTree(c.Tx.Arena(), it.Value())
}

func (w *writer) begin(c *command.Context) {
	if w.item.Ok() {
		w.edit = c.Tx.Edit(c.DB, c.Keys[0], w.item)
	}
}

// finish stores the array, or deletes it if it is empty, and reports the changes. It can fail only for a new key.
func (w *writer) finish(c *command.Context, changes int) error {
	switch {
	case w.item.Ok():
		w.Encode(w.edit.Root)
		if w.edit.Done(); w.count == 0 {
			c.Tx.Delete(c.DB, c.Keys[0])
		}
	case w.count > 0:
		if err := put(c, c.Keys[0], &w.tree); err != nil {
			return command.StoreError(err)
		}
	}
	if changes > 0 {
		c.Changed(changes)
		c.Shrunk(command.ClassArray, c.Cmd.Name, c.Keys[0])
	}
	return nil
}

// finishSetting is finish for a command that has set done of its values, which take step arguments each from first on.
// If the arena was too full for the rest, only these are replicated.
func (w *writer) finishSetting(c *command.Context, first, step, done int) error {
	if err := w.finish(c, done); err != nil {
		return err
	}
	if end := first + step*done; end < len(c.Args) {
		c.Record(c.Args[:end]...)
		return command.ErrNoMemory
	}
	return nil
}

// put creates a key that owns a tree. It frees the tree if it fails.
func put(c *command.Context, k core.Key, t *tree) error {
	var root [rootBytes]byte
	t.Encode(root[:])
	err := c.Tx.Put(c.DB, k, core.Value{Type: id, Owns: true, Bytes: root[:]})
	if err != nil {
		t.freeAll()
	}
	return err
}

// setRun sets consecutive elements, and returns how many the arena had room for.
func (t *tree) setRun(start uint64, values [][]byte) (done int) {
	for done < len(values) && t.set(start+uint64(done), values[done]) {
		done++
	}
	return done
}

// ARSET key index value [value ...]
func cmdARSET(c *command.Context) error {
	start, err := parseIndex(c.Args[2])
	if err != nil {
		return err
	}
	values := c.Args[3:]
	if uint64(len(values)-1) > maxIndex-start {
		return errIndexOverflow
	}
	w, err := openWriter(c)
	if err != nil {
		return err
	}
	w.begin(c)
	before := w.count
	done := w.setRun(start, values)
	replyUnsigned(c, w.count-before)
	return w.finishSetting(c, 3, 1, done)
}

// ARMSET key index value [index value ...]
func cmdARMSET(c *command.Context) error {
	pairs := c.Args[2:]
	if len(pairs)%2 != 0 {
		return command.ErrArity(c.Cmd)
	}
	if err := checkIndexes(pairs, 2); err != nil {
		return err
	}
	w, err := openWriter(c)
	if err != nil {
		return err
	}
	w.begin(c)
	before, done := w.count, 0
	for ; len(pairs) > 0 && w.set(checkedIndex(pairs[0]), pairs[1]); pairs = pairs[2:] {
		done++
	}
	replyUnsigned(c, w.count-before)
	return w.finishSetting(c, 2, 2, done)
}

// ARINSERT key value [value ...]
func cmdARINSERT(c *command.Context) error {
	w, err := openWriter(c)
	if err != nil {
		return err
	}
	values := c.Args[2:]
	if uint64(len(values)) > maxIndex+1-w.cursor {
		return errInsertOverflow
	}
	w.begin(c)
	done := w.setRun(w.cursor, values)
	w.cursor += uint64(done)
	replyUnsigned(c, w.cursor-1)
	return w.finishSetting(c, 2, 1, done)
}

// ARRING key size value [value ...]
func cmdARRING(c *command.Context) error {
	n, ok := resp.ParseInt(c.Args[2])
	if !ok {
		return errSize
	} else if n <= 0 {
		return errSizeRange
	}
	w, err := openWriter(c)
	if err != nil {
		return err
	}
	size, values, old := uint64(n), c.Args[3:], w.tree
	// The ring shrinks, or it grows after it has wrapped around.
	resized := w.length > size || w.length < size && w.cursor > 0 && w.cursor < w.length
	if resized {
		if w.tree, err = newestOf(c, &old, size); err != nil {
			return err
		}
	}
	w.begin(c)
	done := 0
	for ; done < len(values) && w.set(w.cursor%size, values[done]); done++ {
		w.cursor = w.cursor%size + 1
	}
	if resized {
		if done == 0 { // nothing is replicated, so nothing may change
			w.tree, old = old, w.tree
		}
		old.freeAll()
	}
	replyUnsigned(c, w.cursor-1)
	return w.finishSetting(c, 3, 1, done)
}

// newestOf copies up to limit of a ring's newest elements to a new array, the oldest first. It stops at a gap.
func newestOf(c *command.Context, ring *tree, limit uint64) (tree, error) {
	newest := (ring.cursor - 1) % ring.length
	if ring.cursor == 0 {
		newest = ring.length - 1
	}
	limit = min(limit, ring.length)
	var kept uint64
	var need int64
	count := func(from uint64) (n uint64) {
		for index, value := range ring.scan(from, 0) {
			if kept == limit || index != from-n {
				break
			}
			n, kept, need = n+1, kept+1, need+maxBytes(value)
		}
		return n
	}
	recent, wrapped := count(newest), uint64(0)
	if recent > newest {
		wrapped = count(ring.length - 1)
	}
	if err := c.Room(need); err != nil {
		return tree{}, err
	}
	b := builder{tree: tree{arena: ring.arena, cursor: kept}}
	for _, run := range [2]struct{ last, n uint64 }{{ring.length - 1, wrapped}, {newest, recent}} {
		if run.n > 0 {
			for _, value := range ring.scan(run.last+1-run.n, run.last) {
				b.add(b.tree.length, value)
			}
		}
	}
	t, ok := b.finish()
	if !ok {
		return tree{}, command.ErrNoMemory
	}
	return t, nil
}

// ARSEEK key index
func cmdARSEEK(c *command.Context) error {
	cursor, err := parseUnsigned(c.Args[2])
	if err != nil {
		return err
	}
	w, err := openWriter(c)
	if err != nil {
		return err
	}
	if c.Flag(w.item.Ok()); !w.item.Ok() {
		return nil
	}
	w.begin(c)
	w.cursor = cursor
	return w.finish(c, 1)
}

// ARDEL key index [index ...]
func cmdARDEL(c *command.Context) error { return deleteRanges(c, 1) }

// ARDELRANGE key start end [start end ...]
func cmdARDELRANGE(c *command.Context) error {
	if len(c.Args)%2 != 0 {
		return command.ErrArity(c.Cmd)
	}
	return deleteRanges(c, 2)
}

// deleteRanges deletes ranges that take step arguments each.
func deleteRanges(c *command.Context, step int) error {
	if err := checkIndexes(c.Args[2:], 1); err != nil {
		return err
	}
	w, err := openWriter(c)
	if err != nil {
		return err
	}
	w.begin(c)
	before := w.count
	for args := c.Args[2:]; len(args) > 0; args = args[step:] {
		from, to := checkedIndex(args[0]), checkedIndex(args[step-1])
		w.remove(min(from, to), max(from, to))
	}
	replyUnsigned(c, before-w.count)
	return w.finish(c, int(before-w.count))
}
