// Settings that came with Valkey.

package config

import (
	"errors"
	"math"
	"strings"
	"unicode"
)

func valkeyRows() []Row {
	const i64 = math.MaxInt64
	return []Row{
		works("commandlog-request-larger-than", Int(-1, i64), "1048576", "Request size in bytes above which a command is recorded in `COMMANDLOG`; -1: disabled."),
		works("commandlog-large-request-max-len", Int(0, i64), "128", "Maximum number of large requests in `COMMANDLOG`."),
		works("commandlog-reply-larger-than", Int(-1, i64), "1048576", "Reply size in bytes above which a command is recorded in `COMMANDLOG`; -1: disabled."),
		works("commandlog-large-reply-max-len", Int(0, i64), "128", "Maximum number of large replies in `COMMANDLOG`."),
		works("availability-zone", Text("name", oneLine), "", "Availability zone of this server. Groups and clusters spread their Raft voters over zones. `HELLO` and `INFO` report it, so that clients can read from a nearby server.").both(),
		works("import-mode", Bool(), "no", "Enable while a tool imports data from another server: expired keys are not removed, but only clients that have sent `CLIENT IMPORT-SOURCE ON` can see them."),
		works("unixsocketgroup", Text("name or number", nil), "", "Group that owns the unix socket; empty: the group of the process.").fixed(),
	}
}

// oneLine refuses line breaks, which would add lines to INFO.
func oneLine(text string) error {
	if strings.ContainsFunc(text, unicode.IsControl) {
		return errors.New("control characters are not allowed")
	}
	return nil
}
