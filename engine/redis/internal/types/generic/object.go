// OBJECT: how a value is kept.

package generic

import (
	"math"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/evict"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func objectCommands() []*command.Row {
	sub := func(name string, more command.Flags, since, sum string, run func(*command.Context) error) *command.Row {
		return &command.Row{Name: name, Arity: 3, Flags: command.ReadOnly | more, Cats: command.CatKeyspace, Keys: command.KeyAt(2, command.RO), Run: run,
			Tips: []string{"nondeterministic_output"}, Since: since, Syntax: "key:key0", Cost: "O(1)", Sum: sum}
	}
	return []*command.Row{
		{Name: "object", Arity: -2, Group: "generic", Since: "2.2.3", Cost: "Depends on the subcommand.", Sum: "Commands that inspect how a value is stored.", Subs: []*command.Row{
			sub("encoding", 0, "2.2.3", "Returns the encoding of a value.", cmdOBJECTENCODING),
			sub("freq", command.HeaderOnly, "4.0.0", "Returns a key's access frequency on a logarithmic scale.", cmdOBJECTFREQ),
			sub("idletime", command.HeaderOnly, "2.2.3", "Returns a key's idle time in seconds.", cmdOBJECTIDLETIME),
			sub("refcount", 0, "2.2.3", "Returns the reference count of a value.", cmdOBJECTREFCOUNT),
			{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Cats: command.CatKeyspace, Since: "6.2.0", Cost: "O(1)", Sum: "Lists the subcommands.", Run: cmdOBJECTHELP},
		}},
	}
}

// embedded is the longest text that Redis keeps in one block with its header.
const embedded = 44

// Encoding names the encoding of a value: for a string the one that Redis would have chosen.
func Encoding(c *command.Context, it core.Item) string {
	if it.Type() != core.String {
		return c.Server.Types.Of(it.Type()).Encodings[it.Enc()]
	}
	v := it.Value()
	if it.Enc() == core.EncPlain {
		if _, ok := resp.ParseInt(v); ok {
			return "int"
		}
	}
	if it.Enc() == core.EncRaw || len(v) > embedded {
		return "raw"
	}
	return "embstr"
}

// OBJECT ENCODING key
func cmdOBJECTENCODING(c *command.Context) error {
	if it := c.Inspect(0); it.Ok() {
		c.BulkString(Encoding(c, it))
	} else {
		c.Null()
	}
	return nil
}

// sharedInts is how many small numbers Redis keeps once for all keys that hold them.
const sharedInts = 10000

// Refcount is what Redis would report: small numbers are shared for ever, unless every key needs its own access clock.
func Refcount(c *command.Context, it core.Item) int64 {
	policy := c.Server.Store.PolicyKind()
	own := c.Server.Store.MaxMemory() > 0 && (policy == evict.LRU || policy == evict.LFU)
	if it.Type() != core.String {
		return 1
	}
	if n, ok := resp.ParseInt(it.Value()); ok && n >= 0 && n < sharedInts && it.Enc() == core.EncPlain && !own {
		return math.MaxInt32
	}
	return 1
}

// OBJECT REFCOUNT key
func cmdOBJECTREFCOUNT(c *command.Context) error {
	if it := c.Inspect(0); it.Ok() {
		c.Integer(Refcount(c, it))
	} else {
		c.Null()
	}
	return nil
}

// OBJECT IDLETIME key
func cmdOBJECTIDLETIME(c *command.Context) error {
	it := c.Inspect(0)
	if !it.Ok() {
		c.Null()
		return nil
	}
	n, ok := c.Server.Store.IdleSeconds(it)
	if !ok {
		return errIsLFU
	}
	c.Integer(n)
	return nil
}

// OBJECT FREQ key
func cmdOBJECTFREQ(c *command.Context) error {
	it := c.Inspect(0)
	if !it.Ok() {
		c.Null()
		return nil
	}
	n, ok := c.Server.Store.Frequency(it)
	if !ok {
		return errNotLFU
	}
	c.Integer(int64(n))
	return nil
}

// OBJECT HELP
func cmdOBJECTHELP(c *command.Context) error {
	c.Help(
		"ENCODING <key>", "    Return the encoding of the value at <key>.",
		"FREQ <key>", "    Access frequency of <key> on a logarithmic scale; needs an LFU policy.",
		"IDLETIME <key>", "    Seconds since <key> was last used; needs a policy other than LFU.",
		"REFCOUNT <key>", "    Number of references to the value at <key>.")
	return nil
}
