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
		works("commandlog-request-larger-than", Int(-1, i64), "1048576", "Bytes from which a request enters `COMMANDLOG`; -1: none."),
		works("commandlog-large-request-max-len", Int(0, i64), "128", "Large requests that `COMMANDLOG` keeps."),
		works("commandlog-reply-larger-than", Int(-1, i64), "1048576", "Bytes from which a request enters `COMMANDLOG` for its reply; -1: none."),
		works("commandlog-large-reply-max-len", Int(0, i64), "128", "Requests with large replies that `COMMANDLOG` keeps."),
		works("availability-zone", Text("name", oneLine), "", "Availability zone of this server. Groups and clusters spread their Raft voters over zones. `HELLO` and `INFO` report it, so that clients can read from a nearby server.").both(),
		works("import-mode", Bool(), "no", "For the time in which a tool copies data here from another server: keys that are due stay, though only clients that have sent `CLIENT IMPORT-SOURCE ON` see them."),
		works("unixsocketgroup", Text("name or number", nil), "", "Group that the unix socket belongs to; empty: that of the process.").fixed(),
	}
}

// oneLine refuses what would become lines of its own in INFO.
func oneLine(text string) error {
	if strings.ContainsFunc(text, unicode.IsControl) {
		return errors.New("control characters are not allowed")
	}
	return nil
}
