// Session: the state of a gateway's connection to a node.

package relay

import (
	"errors"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// Session is part of a client. The zero value is that of an ordinary connection.
type Session struct {
	On      bool // the peer is a gateway
	Halted  bool
	Assumed bool // it has used CACHESRV ASSUME; unlike On, no restricted user can set this
}

// ErrStopping refuses the requests of a gateway while the server shuts down. They would otherwise wait until the
// connection closes, and the gateway could not know that they did not run.
var ErrStopping error = command.ReplyError("TRYAGAIN the server is shutting down")

// Resumes reports whether a request is RESUME, and if so ends the halt.
func (s *Session) Resumes(args [][]byte) bool {
	if !command.EqualFold(args[0], "resume") {
		return false
	}
	s.Halted = false
	return true
}

// Refuse appends a refusal to out, and halts the connection.
func (s *Session) Refuse(out []byte, reason string) []byte {
	s.Halted = true
	out = strconv.AppendInt(append(out, '!'), int64(len(reason)), 10)
	return append(append(append(out, "\r\n"...), reason...), "\r\n"...)
}

// Halts reports whether the rejection of a request halts the connection: if the request may succeed later or on another
// node, or if it is MULTI, whose commands must not run one by one.
func Halts(cmd *command.Row, err error) bool {
	switch code, _, _ := strings.Cut(err.Error(), " "); code {
	case "MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "READONLY", "MASTERDOWN", "LOADING":
		return true
	}
	return cmd != nil && cmd.Flags&command.OpensMulti != 0
}

// Redirected reports whether an admitted request has failed before it changed anything, because its keys are migrating.
// A write without keys may have reached some shards.
func Redirected(cmd *command.Row, err error) bool {
	var to command.Redirection
	return errors.As(err, &to) && Halts(cmd, err) && (cmd.HasKeys() || cmd.Flags&(command.RunsMulti|command.ReadOnly) != 0)
}

var errScriptSlot error = command.ReplyError("ERR Script attempted to access keys that do not hash to the slot of its declared keys")

// CheckScript returns an error for a command of a script whose result would depend on how the cache is sharded.
func CheckScript(cmd *command.Row, args [][]byte, declared []core.Key) error {
	slot, err := slotOf(cmd, args)
	switch {
	case err != nil || slot != NoSlot && (len(declared) == 0 || slot != core.Slot(declared[0].Name)):
		return errScriptSlot
	case slot == NoSlot && !cmd.HasKeys() && cmd.Runs != command.AnyNode, changesDatabase(cmd, args):
		return command.Errorf("ERR '%s' is not supported in the scripts of a serverless cache", cmd.Full)
	}
	return nil
}

// CheckedAs returns the row whose permission a request needs. A gateway sends a client's SCAN as CLUSTERSCAN once the
// cache is in cluster mode, which must not change who may use it.
func (s *Session) CheckedAs(t *command.Table, cmd *command.Row) *command.Row {
	if s.On && s.Assumed && cmd.StandsFor != "" {
		return t.Original(cmd.StandsFor)
	}
	return cmd
}
