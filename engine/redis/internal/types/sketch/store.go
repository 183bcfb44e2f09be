// Creating and resizing values within the memory limit, and what else the families' commands share.

package sketch

import (
	"errors"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// Module is the Redis module that has all of these types.
var Module = command.Module{Name: "bf", Version: 80800}

// Errors of both kinds of filter.
const (
	ErrNotFound     command.ReplyError = "ERR not found"
	ErrExists       command.ReplyError = "ERR item exists"
	ErrFilterMemory command.ReplyError = "ERR Insufficient memory to create filter"
	ErrUnknownWord  command.ReplyError = "Unknown argument received"
)

// ErrVersion reports a serialized value of an unknown version.
var ErrVersion = errors.New("unsupported encoding version")

// MaxChunk is the most that SCANDUMP returns at once.
const MaxChunk = 16 << 20

// Room checks that a value can grow from old to size bytes. If the command has changed nothing yet, the caller must
// return the error, so that the dispatcher can evict and run the command again.
func Room(c *command.Context, old, size int) error {
	growth, limit := int64(size-old), c.Server.Store.MaxMemory()
	if err := c.QuotaRoom(growth); err != nil {
		return err
	}
	switch {
	case growth <= 0 || c.Tx.Fits(growth):
		return nil
	case int64(size) > limit:
		return command.ErrOOM
	case c.Dirty == 0:
		return c.Room(growth)
	case c.Server.Store.Evicts() && growth <= limit/8: // the next write evicts for it
		return nil
	}
	return command.ErrOOM
}

// Allocate creates key k, which is absent, with a value of zeroes, and returns the value for writing.
func Allocate(c *command.Context, k core.Key, id core.Type, size int) ([]byte, error) {
	if err := c.Tx.Put(c.DB, k, core.Value{Type: id}); err != nil {
		return nil, command.StoreError(err)
	}
	b, err := c.Tx.Resize(c.DB, k, size, 0)
	if err != nil {
		c.Tx.Delete(c.DB, k)
	}
	return b, command.StoreError(err)
}

// Create is Room and Allocate for the command's first key. It counts as a change.
func Create(c *command.Context, id core.Type, size int) ([]byte, error) {
	if err := Room(c, 0, size); err != nil {
		return nil, err
	}
	b, err := Allocate(c, c.Keys[0], id, size)
	if err == nil {
		c.Changed(1)
	}
	return b, err
}

// Resize changes the length of value, that of the command's first key. New bytes are zero. The old slice is invalid
// afterwards, unless there is an error: then it is returned unchanged. See Room for how to handle the error.
func Resize(c *command.Context, value []byte, size int) ([]byte, error) {
	if err := Room(c, len(value), size); err != nil {
		return value, err
	}
	b, err := c.Tx.Resize(c.DB, c.Keys[0], size, 0)
	if err != nil {
		return value, command.StoreError(err)
	}
	return b, nil
}

// Read returns the value of the n-th key. The error is missing if there is no such key.
func Read(c *command.Context, n int, id core.Type, missing error) ([]byte, error) {
	it, err := c.ReadType(n, id)
	switch {
	case err != nil:
		return nil, err
	case !it.Ok():
		return nil, missing
	}
	return it.Value(), nil
}

// Edit returns the value of the first key for writing. If there is no such key, it returns nil and missing, which may
// be nil too.
func Edit(c *command.Context, id core.Type, missing error) ([]byte, error) {
	it, err := c.FindType(0, id)
	switch {
	case err != nil:
		return nil, err
	case !it.Ok():
		return nil, missing
	}
	return c.Tx.Patch(c.DB, c.Keys[0], it), nil
}

// Absent returns exists if the first key has the type, and ErrWrongType if it has another.
func Absent(c *command.Context, id core.Type, exists error) error {
	it, err := c.FindType(0, id)
	if err == nil && it.Ok() {
		return exists
	}
	return err
}

// Changed reports a change of the first key, with an event of the module class.
func Changed(c *command.Context, event string) {
	c.Changed(1)
	c.Event(command.ClassModule, event, c.Keys[0])
}

// Between parses an integer and reports whether it is one from low to high.
func Between(arg []byte, low, high int64) (uint64, bool) {
	n, ok := resp.ParseInt(arg)
	return uint64(n), ok && n >= low && n <= high
}

// Index returns the position of the first argument that is word, given in lower case, or -1.
func Index(args [][]byte, word string) int {
	for i, arg := range args {
		if command.EqualFold(arg, word) {
			return i
		}
	}
	return -1
}

// Letter returns the i-th byte of an option in lower case, or zero. Redis recognizes some options by their first
// letters alone, and replicates them as the client spelled them.
func Letter(arg []byte, i int) byte {
	if i >= len(arg) {
		return 0
	}
	return arg[i] | 0x20
}

// Word formats a number as an argument of a replicated command.
func Word(n uint64) []byte { return strconv.AppendUint(nil, n, 10) }

// Field replies with a name and a number, as part of a map.
func Field(c *command.Context, name string, n uint64) {
	c.Status(name)
	c.Integer(int64(n))
}
