// Where a script's commands have their keys, as far as its text tells.

package redis

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

// keyPositions is the script package's question about one command written in a script: words that are not written out are nil, and more tells
// that any number of words may follow. false: the keys may stand anywhere, or the command looks beyond them.
func (e *Engine) keyPositions(words []*string, more bool) (at []int, ok bool) {
	args := make([][]byte, len(words))
	for i, w := range words {
		if w != nil {
			args[i] = []byte(*w)
		}
	}
	cmd := e.table.Find(args[0])
	if cmd == nil {
		return nil, true // it will fail, and touch nothing
	}
	if len(cmd.Subs) > 0 {
		if len(words) < 2 || words[1] == nil || cmd.Flags&command.OwnSubs != 0 {
			return nil, false
		}
		if cmd = cmd.Sub(args[1]); cmd == nil {
			return nil, true
		}
	}
	switch {
	case cmd.Flags&command.NoScript != 0 || !more && !cmd.ArityOK(len(args)):
		return nil, true
	case cmd.Roams != nil || needsWholeStore(cmd, args):
		return nil, false
	case cmd.Flags&command.Linked != 0 && cmd.Module != "" && !e.cluster.On: // in a cluster, links stay within a slot
		return nil, false
	}
	for i := range cmd.Keys {
		switch s := &cmd.Keys[i]; {
		case s.Access&command.NotKey != 0:
		case s.Find != nil || s.Keyword != "":
			return nil, false
		case more && (s.Counted || s.Last < 0 || s.Limit > 0 || s.First+s.Last >= len(words)):
			return nil, false
		case s.Counted && (s.First >= len(words) || words[s.First] == nil):
			return nil, false
		}
	}
	for walk := cmd.WalkKeys(args); walk.Next(); {
		at = append(at, walk.Arg)
	}
	return at, true
}
