// DUMP and RESTORE: a value as bytes that another server can take.

package generic

import (
	"math"
	"slices"
	"strconv"
	"sync"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

func dumpCommands() []*command.Row {
	restore := func(name, group, since string, more command.Flags, sum string) *command.Row {
		return &command.Row{Name: name, Arity: -4, Flags: command.Write | command.DenyOOM | command.HeaderOnly | command.Restores | more, Cats: command.CatKeyspace | command.CatDangerous, Keys: command.OneKey(command.OW | command.Updates),
			Run: cmdRESTORE, Grows: restoreGrows, Group: group, Since: since, Sum: sum,
			Syntax: `key:key0 ttl:int serialized-value [REPLACE]^3.0.0 [ABSTTL]^5.0.0 ["IDLETIME" seconds:int]^5.0.0 ["FREQ" frequency:int]^5.0.0`,
			Cost:   "O(N), N being the size of the payload; O(N*log(N)) for sorted sets",
			Past:   []command.Change{{Version: "3.0.0", What: "`REPLACE`."}, {Version: "5.0.0", What: "`ABSTTL`."}, {Version: "5.0.0", What: "`IDLETIME` and `FREQ`."}}}
	}
	return []*command.Row{
		{Name: "dump", Arity: 2, Flags: command.ReadOnly, Cats: command.CatKeyspace, Keys: command.OneKey(command.RO | command.Reads), Run: cmdDUMP, Tips: []string{"nondeterministic_output"},
			Group: "generic", Since: "2.6.0", Syntax: "key:key0", Cost: "O(N), N being the size of the value",
			Sum: "Serializes a value for RESTORE."},
		restore("restore", "generic", "2.6.0", 0, "Creates a key from a serialized value."),
		restore("restore-asking", "server", "3.0.0", command.Asking|command.System, "The RESTORE that cluster nodes use to move keys.").RunsOn(command.ThisServer),
	}
}

// Decoders hold scratch space that is worth keeping, and much of it.
var decoders = sync.Pool{New: func() any { return new(rdb.Decoder) }}

// DUMP key
func cmdDUMP(c *command.Context) error {
	it := c.Read(0)
	if !it.Ok() {
		c.Null()
		return nil
	}
	if err := c.Reserve(2 * it.Bytes()); err != nil { // the payload grows in scratch space
		return err
	}
	if err := c.ReserveReply(it.Bytes()); err != nil {
		return err
	}
	w := command.Writers.Get().(*rdb.Writer)
	w.Out = slices.Grow(c.W.Scratch[:0], int(it.Bytes())) // growing in steps would leave four times as much garbage
	c.W.Scratch = nil                                     // the values' own need
	c.WritePayload(w, it)
	c.Bulk(w.Out)
	c.KeepScratch(w.Out)
	w.Out = nil
	command.Writers.Put(w)
	return nil
}

// restoreOptions are the options of RESTORE.
type restoreOptions struct {
	replace, absolute bool
	idle, freq        int64 // -1: not given
}

func (o *restoreOptions) parse(args [][]byte) error {
	o.idle, o.freq = -1, -1
	s := command.Scanner{Args: args}
	for s.More() {
		switch {
		case s.Word("replace"):
			o.replace = true
		case s.Word("absttl"):
			o.absolute = true
		case o.freq == -1 && len(s.Args) > 1 && command.EqualFold(s.Args[0], "idletime"):
			v, _ := s.Option("idletime")
			if o.idle = s.Integer(v, command.ErrNotInt); s.Err == nil && o.idle < 0 {
				s.Fail(errIdleTime)
			}
		case o.idle == -1 && len(s.Args) > 1 && command.EqualFold(s.Args[0], "freq"):
			v, _ := s.Option("freq")
			if o.freq = s.Integer(v, command.ErrNotInt); s.Err == nil && (o.freq < 0 || o.freq > math.MaxUint8) {
				s.Fail(errFreq)
			}
		default:
			s.Fail(command.ErrSyntax)
		}
	}
	return s.Err
}

// RESTORE key ttl serialized-value [REPLACE] [ABSTTL] [IDLETIME seconds] [FREQ frequency]
func cmdRESTORE(c *command.Context) error {
	var o restoreOptions
	if err := o.parse(c.Args[4:]); err != nil {
		return err
	}
	if c.Cmd.Flags&command.Asking != 0 {
		defer c.AsMigration()()
	}
	k := c.Keys[0]
	old := c.Tx.Find(c.DB, k).Ok()
	if old && !o.replace {
		return errBusyKey
	}
	ttl, ok := resp.ParseInt(c.Args[2])
	if !ok {
		return command.ErrNotInt
	}
	if ttl < 0 {
		return errTTL
	}
	kind, value, err := rdb.Unframe(c.Args[3])
	if err != nil {
		return command.ErrPayload
	}
	if err := c.Reserve(int64(len(value))); err != nil {
		return err
	}
	d := decoders.Get().(*rdb.Decoder)
	if kind.Type() == rdb.Module {
		d.Extensions = c.Server.Types.Check
	}
	defer func() {
		d.Extensions = nil
		d.Close()
		decoders.Put(d)
	}()
	if n, err := d.Open(kind, value); err != nil || n != len(value) {
		if module, ok := rdb.ModuleOf(c.Args[3][:1+len(value)]); ok && !c.Server.Types.Loads(module.Name) {
			return command.Errorf("%v: key '%s' has a value of the module type %s, which is not supported", command.ErrBadData, command.CString(k.Name, 128), module.Name)
		}
		return command.ErrBadData
	}
	at := ttl
	if ttl > 0 && !o.absolute {
		if at = c.Tx.Now() + ttl; at < ttl {
			at = 1 // beyond the end of time, which the original takes for long ago
		}
	}
	if at > 0 && c.Tx.Due(at) {
		restoreNothing(c, old)
		return nil
	}
	if err := c.StoreValue(d, at, len(c.Args[3])); err != nil {
		return err
	}
	switch {
	case o.idle >= 0:
		c.Tx.SetIdle(c.DB, k, o.idle)
	case o.freq >= 0:
		c.Tx.SetFrequency(c.DB, k, int(o.freq))
	}
	c.Changed(1)
	c.Event(command.ClassGeneric, "restore", k)
	if newer := rdb.VersionOf(c.Args[3]) > rdb.Version; (newer || at > 0 && !o.absolute) && c.Tx.Journalling() {
		recordRestore(c, at, newer)
	}
	c.OK()
	return nil
}

// restoreNothing is a RESTORE of what has expired: all it may do is remove what was there.
func restoreNothing(c *command.Context, old bool) {
	if old {
		c.DeleteFirst()
	}
	c.OK()
}

// recordRestore gives the journal the command with an absolute expiry. A payload of a newer server is written anew: whoever replays the journal may not read it.
func recordRestore(c *command.Context, at int64, newer bool) {
	words := append([][]byte(nil), c.Args...)
	words[2] = strconv.AppendInt(nil, at, 10)
	if newer {
		words[3] = c.PayloadOf(c.Tx.Find(c.DB, c.Keys[0]))
	}
	c.Record(append(words, []byte("ABSTTL"))...)
}

// restoreGrows is how much longer the value is than its payload: LZF may hold 88 times its length.
func restoreGrows(args [][]byte) int {
	if len(args) < 4 || len(args[3]) == 0 {
		return 0
	}
	return max(0, rdb.Unpacked(rdb.KindOf(args[3]), args[3][1:])-len(args[3]))
}
