// COMMANDLOG: the slow log, and those of large requests and replies.

package redis

import "github.com/cachesrv/cachesrv/config"

// sizes are the logs of commands that were large.
type sizes struct{ requests, replies slowlog }

// follow takes the settings. While a threshold is so low that the dispatcher does not notice a command by itself, an alert has it look at each.
func (s *sizes) follow(e *Engine) {
	s.requests.after, s.requests.max = e.settings.Value("commandlog-request-larger-than"), e.settings.Value("commandlog-large-request-max-len")
	s.replies.after, s.replies.max = e.settings.Value("commandlog-reply-larger-than"), e.settings.Value("commandlog-large-reply-max-len")
	e.settings.OnChange("commandlog-large-request-max-len", func(string) { s.requests.trim() })
	e.settings.OnChange("commandlog-large-reply-max-len", func(string) { s.replies.trim() })
	low := func(v *config.Value) bool { return v.Int() >= 0 && v.Int() <= runReply }
	judge := func(string) {
		if low(s.requests.after) || low(s.replies.after) {
			e.alert.Or(alertSizes)
		} else {
			e.alert.And(^alertSizes)
		}
	}
	judge("")
	e.settings.OnChange("commandlog-request-larger-than", judge)
	e.settings.OnChange("commandlog-reply-larger-than", judge)
}

// note keeps the client's request if it, or its reply, had enough bytes.
func (s *sizes) note(c *client, cmd *command, request, reply int) {
	if cmd.flags&quiet != 0 {
		return
	}
	if from := s.requests.after.Int(); from >= 0 && int64(request) >= from {
		s.requests.keep(c, int64(request), nil)
	}
	if from := s.replies.after.Int(); from >= 0 && int64(reply) >= from {
		s.replies.keep(c, int64(reply), nil)
	}
}

func commandlogCommands() []*command {
	const all, of = "request_policy:all_nodes", "type:<SLOW | LARGE-REQUEST | LARGE-REPLY>"
	return []*command{{name: "commandlog", arity: -2, group: "server", since: "8.1.0", cost: "Depends on the subcommand.", sum: "Commands for the logs of slow commands, large requests and large replies; as in Valkey.", subs: []*command{
		{name: "get", arity: 4, flags: admin | loading | stale | free, tips: []string{all, "nondeterministic_output"}, run: cmdCOMMANDLOGGET,
			since: "8.1.0", syntax: "count:int " + of, cost: "O(N), N being the number of entries returned", sum: "Shows the latest entries of a log."},
		{name: "len", arity: 3, flags: admin | loading | stale | free, tips: []string{all, "response_policy:agg_sum", "nondeterministic_output"}, run: cmdCOMMANDLOGLEN,
			since: "8.1.0", syntax: of, cost: "O(1)", sum: "Returns the number of entries in a log."},
		{name: "reset", arity: 3, flags: admin | loading | stale | free, tips: []string{all, "response_policy:all_succeeded"}, run: cmdCOMMANDLOGRESET,
			since: "8.1.0", syntax: of, cost: "O(N), N being the number of entries", sum: "Empties a log."},
		{name: "help", arity: 2, flags: loading | stale | free, run: cmdCOMMANDLOGHELP, since: "8.1.0", cost: "O(1)", sum: "Lists the subcommands."},
	}}}
}

// logNamed finds the log of a type.
func (e *Engine) logNamed(word []byte) (*slowlog, error) {
	switch {
	case equalFold(word, "slow"):
		return &e.slow, nil
	case equalFold(word, "large-request"):
		return &e.sizes.requests, nil
	case equalFold(word, "large-reply"):
		return &e.sizes.replies, nil
	}
	return nil, replyError("ERR type should be one of the following: slow, large-request, large-reply")
}

// COMMANDLOG GET count type
func cmdCOMMANDLOGGET(c *client) error {
	count, err := entryCount(c.args[2])
	if err != nil {
		return err
	}
	log, err := c.e.logNamed(c.args[3])
	if err != nil {
		return err
	}
	log.reply(c, count)
	return nil
}

// COMMANDLOG LEN type
func cmdCOMMANDLOGLEN(c *client) error {
	log, err := c.e.logNamed(c.args[2])
	if err != nil {
		return err
	}
	c.integer(int64(log.length()))
	return nil
}

// COMMANDLOG RESET type
func cmdCOMMANDLOGRESET(c *client) error {
	log, err := c.e.logNamed(c.args[2])
	if err != nil {
		return err
	}
	log.reset()
	c.ok()
	return nil
}

// COMMANDLOG HELP
func cmdCOMMANDLOGHELP(c *client) error {
	c.help(
		"GET <count> <type>", "    Return the latest <count> entries (-1 for all) of a log: ID, Unix time,",
		"    microseconds (slow) or bytes (large-request, large-reply), arguments,", "    address and name of the client.",
		"LEN <type>", "    Number of entries.",
		"RESET <type>", "    Clear the log.")
	return nil
}
