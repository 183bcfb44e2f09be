// DEBUG: for tests of this server and of clients. Off unless enable-debug-command allows it.

package redis

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/glob"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func debugCommands() []*command.Row {
	return []*command.Row{{Name: "debug", Arity: -2, Flags: command.Admin | command.NoScript | command.Loading | command.Stale | command.Guarded | command.OwnSubs | command.Restricted, Run: server(cmdDEBUG),
		Group: "server", Since: "1.0.0", Cost: "Depends on the subcommand.", Sum: "Commands for testing."}}
}

// debugSub is one subcommand. They are not rows: DEBUG is not documented by COMMAND.
type debugSub struct {
	name  string
	arity int // as a row's, DEBUG itself included
	run   func(*client) error
	help  []string
}

func debugSubs() []debugSub {
	return []debugSub{
		{"change-repl-id", 2, debugOK, []string{"CHANGE-REPL-ID", "    No effect; accepted for compatibility."}},
		{"demote", 2, debugDEMOTE, []string{"DEMOTE", "    Move all values to the disk tier that can move, and return how many are there."}},
		{"digest", 2, debugDIGEST, []string{"DIGEST", "    Return a digest of all data."}},
		{"digest-value", -2, debugDIGESTVALUE, []string{"DIGEST-VALUE <key> [<key> ...]", "    Return a digest of each given key's value."}},
		{"error", 3, debugERROR, []string{"ERROR <text>", "    Reply with <text> as an error."}},
		{"htstats", 3, debugHTSTATS, []string{"HTSTATS <db>", "    Return the size of a database's hash table."}},
		{"htstats-key", 3, debugHTSTATSKEY, []string{"HTSTATS-KEY <key>", "    Return the size of a value's hash table."}},
		{"jmap", 2, debugJMAP, []string{"JMAP", "    Return the store's memory usage."}},
		{"listpack", 3, debugLISTPACK, []string{"LISTPACK <key>", "    Write the bytes of a packed value to the log."}},
		{"loadaof", 2, debugLOADAOF, []string{"LOADAOF", "    Flush the append-only file, discard the data and reload it from the file."}},
		{"log", 3, debugLOG, []string{"LOG <text>", "    Write <text> to the log."}},
		{"object", -3, debugOBJECT, []string{"OBJECT <key>", "    Return low-level information about the value at <key>."}},
		{"populate", -3, debugPOPULATE, []string{"POPULATE <count> [<prefix>] [<size>]", "    Create <count> keys named <prefix>:<n>, unless they exist."}},
		{"protocol", 3, debugPROTOCOL, []string{"PROTOCOL <type>", "    Reply with a value of a type: string, integer, double, bignum, null, array, set,", "    map, attrib, push, verbatim, true, false."}},
		{"quicklist", -3, debugQUICKLIST, []string{"QUICKLIST <key> [0|1]", "    Write the size of a long list to the log."}},
		{"quicklist-packed-threshold", 3, debugPACKED, []string{"QUICKLIST-PACKED-THRESHOLD <size>", "    No effect: elements of any length use the same encoding."}},
		{"reload", -2, debugRELOAD, []string{"RELOAD [option ...]", "    Save the snapshot and load it again. Options:", "    * MERGE: keys from the file replace existing keys.",
			"    * NOFLUSH: keep existing data; duplicate keys are an error without MERGE.", "    * NOSAVE: load the existing file without saving first."}},
		{"set-active-expire", 3, debugEXPIRE, []string{"SET-ACTIVE-EXPIRE <0|1>", "    Enable or disable active expiration; when disabled, keys expire only on access."}},
		{"sleep", 3, debugSLEEP, []string{"SLEEP <seconds>", "    Block this connection; other connections are not affected."}},
		{"slotmove-stop", 3, debugSLOTMOVESTOP, []string{"SLOTMOVE-STOP <state>", "    Pause slot migrations at a state shown by CLUSTER GETSLOTMIGRATIONS, until the next call."}},
		{"stringmatch-len", 4, debugMATCH, []string{"STRINGMATCH-LEN <count> <pattern>", "    Match <pattern> against a name of <count> bytes."}},
		{"structsize", 2, debugSTRUCTSIZE, []string{"STRUCTSIZE", "    Return the sizes of internal structures."}},
	}
}

// DEBUG subcommand [arg …]
func cmdDEBUG(c *client) error {
	word := c.Args[1]
	if command.EqualFold(word, "help") && len(c.Args) == 2 {
		var lines []string
		for _, s := range debugSubs() {
			lines = append(lines, s.help...)
		}
		lines = append([]string{"DEBUG <subcommand> [<arg> [value] [opt] ...]. Subcommands are:"}, lines...)
		c.Statuses(append(lines, "HELP", "    Prints this help."))
		return nil
	}
	for _, s := range debugSubs() {
		if command.EqualFold(word, s.name) && (s.arity == len(c.Args) || s.arity < 0 && len(c.Args) >= -s.arity) {
			if c.e.alert.Load()&command.AlertLoading != 0 && slices.Contains([]string{"loadaof", "populate", "reload"}, s.name) { // the file may have the same keys
				return errLoading
			}
			return s.run(c)
		}
	}
	return command.Errorf("ERR unknown subcommand or wrong number of arguments for '%s'. Try DEBUG HELP.", command.CString(word, 128))
}

func debugOK(c *client) error {
	c.OK()
	return nil
}

func debugERROR(c *client) error {
	c.ErrorReply(command.CString(c.Args[2], len(c.Args[2])))
	return nil
}

func debugLOG(c *client) error {
	c.e.log.Warn("DEBUG LOG: " + string(c.Args[2]))
	c.OK()
	return nil
}

func debugEXPIRE(c *client) error {
	n, _ := strconv.Atoi(string(c.Args[2]))
	c.e.store.SetActiveExpire(n != 0)
	c.OK()
	return nil
}

// debugSLEEP waits without the store, so that nobody but this connection waits with it.
func debugSLEEP(c *client) error {
	seconds, _ := strconv.ParseFloat(string(c.Args[2]), 64)
	if math.IsNaN(seconds) || seconds < 0 {
		seconds = 0
	}
	sleep := func() { time.Sleep(time.Duration(min(seconds, 1e6) * float64(time.Second))) }
	if !c.Tx.Outside(sleep) {
		sleep()
	}
	c.OK()
	return nil
}

func debugHTSTATS(c *client) error {
	n, ok := resp.ParseInt(c.Args[2])
	if !ok {
		return command.ErrNotInt
	}
	if n < 0 || n >= int64(c.e.store.Databases()) {
		return command.ReplyError("ERR Out of range database")
	}
	c.Verbatim(fmt.Sprintf("[Dictionary HT]\nnumber of elements: %d\nshards: %d\n[Expires HT]\nnumber of elements: %d\n",
		c.e.store.Len(int(n)), c.e.store.Shards(), c.e.store.Expiring(int(n))))
	return nil
}

func debugJMAP(c *client) error {
	c.Verbatim(c.e.memoryMap())
	return nil
}

func debugSTRUCTSIZE(c *client) error {
	c.Status(fmt.Sprintf("bits:%d client:%d counters:%d", strconv.IntSize, clientBytes, len(c.e.table.Rows)*40))
	return nil
}

// debugMATCH costs at most count times the pattern's length.
func debugMATCH(c *client) error {
	n, ok := resp.ParseInt(c.Args[2])
	if !ok || n < 0 || n > 1<<20 {
		return command.ErrNotInt
	}
	c.Flag(glob.Match(c.Args[3], bytes.Repeat([]byte("a"), int(n))))
	return nil
}

func debugPOPULATE(c *client) error {
	count, ok := resp.ParseInt(c.Args[2])
	if !ok || count < 0 {
		return command.ErrPositive
	}
	prefix := "key"
	if len(c.Args) > 3 {
		prefix = string(c.Args[3])
	}
	size := int64(0)
	if len(c.Args) > 4 {
		if size, ok = resp.ParseInt(c.Args[4]); !ok || size < 0 || size > c.e.shared.MaxBulk.Int() {
			return command.ErrPositive
		}
	}
	if len(c.Args) > 5 {
		return command.ErrSyntax
	}
	var name, value []byte
	for i := range count {
		name = append(append(name[:0], prefix...), ':')
		name = strconv.AppendInt(name, i, 10)
		value = append(value[:0], "value:"...)
		value = strconv.AppendInt(value, i, 10)
		if size > 0 {
			for int64(len(value)) < size {
				value = append(value, 0)
			}
			value = value[:size]
		}
		if err := c.Tx.MakeRoom(len(name) + len(value) + 32); err != nil {
			return command.ErrOOM
		}
		k := c.e.store.Key(name)
		c.Tx.Lock1(k)
		var err error
		if !c.Tx.Peek(c.DB, k).Ok() {
			if err = c.Tx.Put(c.DB, k, core.Value{Bytes: value}); err == nil {
				c.Changed(1)
				if c.Tx.Journalling() {
					c.Tell([]byte("SET"), name, value)
				}
			}
		}
		c.Tx.Unlock()
		if err != nil {
			return command.StoreError(err)
		}
	}
	c.OK()
	return nil
}

func debugPROTOCOL(c *client) error {
	switch kind := c.Args[2]; {
	case command.EqualFold(kind, "string"):
		c.BulkString("Hello World")
	case command.EqualFold(kind, "integer"):
		c.Integer(12345)
	case command.EqualFold(kind, "double"):
		c.Double(3.141)
	case command.EqualFold(kind, "null"):
		c.Null()
	case command.EqualFold(kind, "array"):
		c.Array(3)
		c.counting(3)
	case command.EqualFold(kind, "set"):
		c.Set(3)
		c.counting(3)
	case command.EqualFold(kind, "map"):
		c.Mapping(3)
		for i := range 3 {
			c.Integer(int64(i))
			c.truth(i == 1)
		}
	case command.EqualFold(kind, "attrib"):
		if c.V3 {
			c.W.Out = append(c.W.Out, "|1\r\n$14\r\nkey-popularity\r\n*2\r\n$7\r\nkey:123\r\n:90\r\n"...)
		}
		c.BulkString("Some real reply following the attribute")
	case command.EqualFold(kind, "push"):
		if !c.V3 {
			return command.ReplyError("ERR RESP2 is not supported by this command")
		}
		c.W.Out = append(c.W.Out, ">2\r\n$16\r\nserver-cpu-usage\r\n:42\r\n"...)
	case command.EqualFold(kind, "verbatim"):
		c.Verbatim("This is a verbatim\nstring")
	case command.EqualFold(kind, "true"):
		c.truth(true)
	case command.EqualFold(kind, "false"):
		c.truth(false)
	case command.EqualFold(kind, "bignum") && c.V3:
		c.W.Out = append(c.W.Out, "(1234567999999999999999999999999999999\r\n"...)
	case command.EqualFold(kind, "bignum"):
		c.BulkString("1234567999999999999999999999999999999")
	default:
		return command.ReplyError("ERR Wrong protocol type name. Please use one of the following: string|integer|double|bignum|null|array|set|map|attrib|push|verbatim|true|false")
	}
	return nil
}

func (c *client) truth(v bool) { c.W.Out = resp.AppendBool(c.W.Out, c.V3, v) }

// counting replies the numbers from 0.
func (c *client) counting(n int) {
	for i := range n {
		c.Integer(int64(i))
	}
}

func debugSLOTMOVESTOP(c *client) error {
	c.e.cluster.Migrations.Breakpoint.Set(string(c.Args[2]))
	c.OK()
	return nil
}
