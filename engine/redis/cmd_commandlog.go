// COMMANDLOG: the slow log and the logs of large requests and large replies.

package redis

import (
	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// sizes holds the logs of large requests and large replies.
type sizes struct{ requests, replies slowlog }

// follow applies the settings. While a threshold is too low for the dispatcher's fast path to detect, an alert makes it
// check every command.
func (s *sizes) follow(e *Engine) {
	s.requests.after, s.requests.max = e.settings.Value("commandlog-request-larger-than"), e.settings.Value("commandlog-large-request-max-len")
	s.replies.after, s.replies.max = e.settings.Value("commandlog-reply-larger-than"), e.settings.Value("commandlog-large-reply-max-len")
	e.settings.OnChange("commandlog-large-request-max-len", func(string) { s.requests.trim() })
	e.settings.OnChange("commandlog-large-reply-max-len", func(string) { s.replies.trim() })
	low := func(v *config.Value) bool { return v.Int() >= 0 && v.Int() <= runReply }
	judge := func(string) {
		if low(s.requests.after) || low(s.replies.after) {
			e.alert.Or(command.AlertSizes)
		} else {
			e.alert.And(^command.AlertSizes)
		}
	}
	judge("")
	e.settings.OnChange("commandlog-request-larger-than", judge)
	e.settings.OnChange("commandlog-reply-larger-than", judge)
}

// note logs the client's request if it or its reply exceeds the size threshold.
func (s *sizes) note(c *client, cmd *command.Row, request, reply int) {
	if cmd.Flags&command.Quiet != 0 {
		return
	}
	if from := s.requests.after.Int(); from >= 0 && int64(request) >= from {
		s.requests.keep(c, int64(request), nil)
	}
	if from := s.replies.after.Int(); from >= 0 && int64(reply) >= from {
		s.replies.keep(c, int64(reply), nil)
	}
}

func commandlogCommands() []*command.Row {
	const all, of = "request_policy:all_nodes", "type:<SLOW | LARGE-REQUEST | LARGE-REPLY>"
	return []*command.Row{{Name: "commandlog", Arity: -2, Group: "server", Since: "8.1.0", Cost: "Depends on the subcommand.", Sum: "Commands for the logs of slow commands, large requests and large replies; as in Valkey.", Subs: []*command.Row{
		{Name: "get", Arity: 4, Flags: command.Admin | command.Managed | command.Loading | command.Stale | command.Free, Tips: []string{all, "nondeterministic_output"}, Run: server(cmdCOMMANDLOGGET),
			Since: "8.1.0", Syntax: "count:int " + of, Cost: "O(N), N being the number of entries returned", Sum: "Shows the latest entries of a log."},
		{Name: "len", Arity: 3, Flags: command.Admin | command.Managed | command.Loading | command.Stale | command.Free, Tips: []string{all, "response_policy:agg_sum", "nondeterministic_output"}, Run: server(cmdCOMMANDLOGLEN),
			Since: "8.1.0", Syntax: of, Cost: "O(1)", Sum: "Returns the number of entries in a log."},
		{Name: "reset", Arity: 3, Flags: command.Admin | command.Managed | command.Loading | command.Stale | command.Free, Tips: []string{all, "response_policy:all_succeeded"}, Run: server(cmdCOMMANDLOGRESET),
			Since: "8.1.0", Syntax: of, Cost: "O(N), N being the number of entries", Sum: "Empties a log."},
		{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Run: server(cmdCOMMANDLOGHELP), Since: "8.1.0", Cost: "O(1)", Sum: "Lists the subcommands."},
	}}}
}

// logNamed finds the log of a type.
func (e *Engine) logNamed(word []byte) (*slowlog, error) {
	switch {
	case command.EqualFold(word, "slow"):
		return &e.slow, nil
	case command.EqualFold(word, "large-request"):
		return &e.sizes.requests, nil
	case command.EqualFold(word, "large-reply"):
		return &e.sizes.replies, nil
	}
	return nil, command.ReplyError("ERR type should be one of the following: slow, large-request, large-reply")
}

// COMMANDLOG GET count type
func cmdCOMMANDLOGGET(c *client) error {
	count, err := entryCount(c.Args[2])
	if err != nil {
		return err
	}
	log, err := c.e.logNamed(c.Args[3])
	if err != nil {
		return err
	}
	log.reply(c, count)
	return nil
}

// COMMANDLOG LEN type
func cmdCOMMANDLOGLEN(c *client) error {
	log, err := c.e.logNamed(c.Args[2])
	if err != nil {
		return err
	}
	c.Integer(int64(log.length()))
	return nil
}

// COMMANDLOG RESET type
func cmdCOMMANDLOGRESET(c *client) error {
	log, err := c.e.logNamed(c.Args[2])
	if err != nil {
		return err
	}
	log.reset()
	c.OK()
	return nil
}

// COMMANDLOG HELP
func cmdCOMMANDLOGHELP(c *client) error {
	c.Help(
		"GET <count> <type>", "    Return the latest <count> entries (-1 for all) of a log: ID, Unix time,",
		"    microseconds (slow) or bytes (large-request, large-reply), arguments,", "    address and name of the client.",
		"LEN <type>", "    Number of entries.",
		"RESET <type>", "    Clear the log.")
	return nil
}
