// The FT.SUG commands.

package suggestions

import (
	"bytes"
	"math"
	"slices"
	"unicode/utf8"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// Limits of Redis, which would drop longer strings when it loads a dictionary.
const (
	maxTextBytes   = 512
	maxTextRunes   = 255
	maxPrefixRunes = 99
)

const (
	defaultMost     = 5
	trimFactor      = 10 // TRIM drops the completions that are so much worse than the best
	completionBytes = 64 // in a search, with the room that it grows by
)

// dictionaryOf returns an empty dictionary for an item that does not exist.
func dictionaryOf(c *command.Context, it core.Item) dictionary {
	if !it.Ok() {
		return empty(c.Tx.Arena())
	}
	return open(c.Tx.Arena(), it.Value())
}

// textOf ends a string at its first zero byte, as Redis does.
func textOf(arg []byte) []byte {
	text, _, _ := bytes.Cut(arg, []byte{0})
	return text
}

// put creates a key that owns a dictionary. It frees the dictionary if it fails.
func put(c *command.Context, k core.Key, d *dictionary) error {
	var root [rootBytes]byte
	d.Encode(root[:])
	err := c.Tx.Put(c.DB, k, core.Value{Type: id, Owns: true, Bytes: root[:]})
	if err != nil {
		d.free()
	}
	return err
}

// FT.SUGADD key string score [INCR] [PAYLOAD payload]
func cmdSUGADD(c *command.Context) error {
	increments, payload, err := parseAddOptions(c.Args[4:])
	if err != nil {
		return err
	}
	it, err := c.FindType(0, id)
	if err != nil {
		return err
	}
	given, err := command.Float(&c.Args[3], errScore)
	if err != nil {
		return err
	}
	d, text, score := dictionaryOf(c, it), textOf(c.Args[2]), float32(given)
	tooLong := len(text) > maxTextBytes || utf8.RuneCount(text) > maxTextRunes
	if tooLong && !c.Tx.Replays() {
		return errLongText
	}
	if !tooLong && len(text) > 0 && score != 0 { // Redis ignores the others
		old := d.find(text)
		if old != 0 {
			_, oldScore, oldPayload := d.entry(old).parts()
			if increments {
				score += oldScore
			}
			if len(payload) == 0 {
				payload = oldPayload
			}
		}
		if math.IsNaN(float64(score)) {
			return errScore
		}
		if err := store(c, it, &d, old, newEntry(text, score, payload)); err != nil {
			return command.StoreError(err)
		}
		c.Changed(1)
		c.Event(command.ClassModule, "ft.sugadd", c.Keys[0])
	}
	c.Integer(int64(d.tree.Len()))
	return nil
}

func parseAddOptions(args [][]byte) (increments bool, payload []byte, err error) {
	for ; len(args) > 0; args = args[1:] {
		switch {
		case command.EqualFold(args[0], "incr"):
			increments = true
		case !command.EqualFold(args[0], "payload"):
			return false, nil, command.Errorf("Unknown argument `%s`", command.CString(args[0], 64))
		case len(args) == 1:
			return false, nil, errPayload
		default:
			payload, args = args[1], args[1:]
		}
	}
	return increments, payload, nil
}

// store sets an entry in the dictionary of the command's key, which need not exist.
func store(c *command.Context, it core.Item, d *dictionary, old arena.Ref, e entry) error {
	if it.Ok() {
		edit := c.Tx.Edit(c.DB, c.Keys[0], it)
		defer edit.Done()
		defer d.Encode(edit.Root)
	}
	switch {
	case !d.set(old, e):
		return core.ErrNoMemory
	case it.Ok():
		return nil
	}
	return put(c, c.Keys[0], d)
}

// FT.SUGDEL key string
func cmdSUGDEL(c *command.Context) error {
	it, err := c.FindType(0, id)
	if err != nil {
		return err
	}
	d := dictionaryOf(c, it)
	m := d.find(textOf(c.Args[2]))
	if m != 0 {
		edit := c.Tx.Edit(c.DB, c.Keys[0], it)
		d.remove(m)
		d.Encode(edit.Root)
		if edit.Done(); d.tree.Len() == 0 {
			c.Tx.Delete(c.DB, c.Keys[0])
		}
		c.Changed(1)
		c.Shrunk(command.ClassModule, "ft.sugdel", c.Keys[0])
	}
	c.Flag(m != 0)
	return nil
}

// FT.SUGLEN key
func cmdSUGLEN(c *command.Context) error {
	it, err := c.ReadType(0, id)
	if err == nil {
		d := dictionaryOf(c, it)
		c.Integer(int64(d.tree.Len()))
	}
	return err
}

// lookup is a parsed FT.SUGGET.
type lookup struct {
	search
	scores, payloads, trims bool
}

func (l *lookup) parse(args [][]byte) error {
	prefix := textOf(args[0])
	if utf8.RuneCount(prefix) > maxPrefixRunes {
		return errLongPrefix
	}
	l.prefix, l.length, l.most = appendFolded(nil, prefix), len(prefix), defaultMost
	for args = args[1:]; len(args) > 0; args = args[1:] {
		switch option := args[0]; {
		case command.EqualFold(option, "fuzzy"):
			l.fuzzy = true
		case command.EqualFold(option, "withscores"):
			l.scores = true
		case command.EqualFold(option, "withpayloads"):
			l.payloads = true
		case command.EqualFold(option, "trim"):
			l.trims = true
		case command.EqualFold(option, "optimize"): // has no effect in Redis either
		case !command.EqualFold(option, "max"):
			return command.Errorf("Unrecognized argument: %s", command.CString(option, 64))
		case len(args) == 1:
			return errMax
		default:
			n, err := command.Integer(args[1])
			if err != nil || n < 1 {
				return errMax
			}
			l.most, args = int(min(n, math.MaxInt32)), args[1:]
		}
	}
	return nil
}

// FT.SUGGET key prefix [FUZZY] [WITHSCORES] [WITHPAYLOADS] [TRIM] [MAX count]
func cmdSUGGET(c *command.Context) error {
	var l lookup
	if err := l.parse(c.Args[2:]); err != nil {
		return err
	}
	it, err := c.ReadType(0, id)
	if err != nil {
		return err
	}
	d := dictionaryOf(c, it)
	if err := c.Reserve(completionBytes * int64(min(l.most, d.tree.Len()))); err != nil {
		return err
	}
	best := l.run(&d)
	if l.trims && len(best) > 0 && best[0].score > 0 {
		least := float64(best[0].score) / trimFactor
		best = slices.DeleteFunc(best, func(one completion) bool { return float64(one.score) < least })
	}
	c.Array(len(best) * (1 + command.FlagOf(l.scores) + command.FlagOf(l.payloads)))
	for _, one := range best {
		if err := l.reply(c, one); err != nil {
			return err
		}
	}
	return nil
}

func (l *lookup) reply(c *command.Context, one completion) error {
	text, _, payload := one.entry.parts()
	if err := c.Value(text); err != nil {
		return err
	}
	if l.scores {
		c.Double(float64(one.score))
	}
	if l.payloads && len(payload) > 0 {
		return c.Value(payload)
	}
	if l.payloads {
		c.Null()
	}
	return nil
}
