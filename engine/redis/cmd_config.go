// CONFIG: the settings, seen and changed by a client. What they are and mean is config's business.

package redis

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine/redis/glob"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func configCommands() []*command.Row {
	const f = command.Admin | command.NoScript | command.Loading | command.Stale | command.Free
	return []*command.Row{{Name: "config", Arity: -2, Flags: command.Restricted, Group: "server", Since: "2.0.0", Cost: "Depends on the subcommand.", Sum: "Commands for the settings.", Subs: []*command.Row{
		{Name: "get", Arity: -3, Flags: f, Since: "2.0.0", Syntax: "parameter:{parameter}...", Cost: "O(N), N being the number of patterns", Run: server(cmdCONFIGGET),
			Past: []command.Change{{Version: "7.0.0", What: "Several patterns."}}, Sum: "Shows the settings whose names match a pattern."},
		{Name: "resetstat", Arity: 2, Flags: f, Since: "2.0.0", Cost: "O(1)", Sum: "Resets the statistics.", Run: server(cmdCONFIGRESETSTAT)},
		{Name: "rewrite", Arity: 2, Flags: f, Since: "2.8.0", Cost: "O(1)", Sum: "Writes the settings into the configuration file.", Run: server(cmdCONFIGREWRITE)},
		{Name: "set", Arity: -4, Flags: f, Since: "2.0.0", Syntax: "parameter_value:{parameter value}...", Cost: "O(N), N being the number of settings", Run: server(cmdCONFIGSET),
			Tips: []string{"request_policy:all_nodes", "response_policy:all_succeeded"},
			Past: []command.Change{{Version: "7.0.0", What: "Several settings."}}, Sum: "Changes settings atomically."},
		{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Since: "5.0.0", Cost: "O(1)", Sum: "Lists the subcommands.", Run: server(cmdCONFIGHELP)},
	}}}
}

// CONFIG GET parameter [parameter …]
func cmdCONFIGGET(c *client) error {
	type pair struct{ name, value string }
	var found []pair
	c.e.settings.Each(func(name string, v *config.Value) bool {
		for _, pattern := range c.Args[2:] {
			if !glob.MatchFold(pattern, []byte(name)) {
				continue
			}
			if len(pattern) == len(name) { // a plain name comes back as the client spelled it
				name = string(pattern)
			}
			text := v.Text()
			if v.Row().Name == "maxclients" {
				text = strconv.FormatInt(c.e.maxClients(), 10)
			}
			found = append(found, pair{name, text})
			break
		}
		return true
	})
	c.Mapping(len(found))
	for _, p := range found {
		c.BulkString(p.name)
		c.BulkString(p.value)
	}
	return nil
}

// CONFIG SET parameter value [parameter value …]
func cmdCONFIGSET(c *client) error {
	if len(c.Args)%2 != 0 {
		return command.ErrSyntax
	}
	pairs := make([]config.Pair, 0, len(c.Args)/2-1)
	for i := 2; i < len(c.Args); i += 2 {
		pairs = append(pairs, config.Pair{Name: string(c.Args[i]), Text: string(c.Args[i+1])})
		if row := settingRow(pairs[len(pairs)-1].Name); row == nil || row.Secret {
			c.redact(i + 1) // a misspelled name may stand before a secret
		}
	}
	protected := c.allows("enable-protected-configs")
	err := checkNames(pairs, protected)
	if err == nil && c.e.data.Progress.On() && slices.ContainsFunc(pairs, func(p config.Pair) bool { return strings.EqualFold(p.Name, "dir") }) {
		return errLoading // from there
	}
	if err == nil {
		err = c.e.settings.SetMany(pairs, protected)
	}
	var set *config.SetError
	switch {
	case err == nil:
		if c.e.cluster.On && c.multi == nil && slices.ContainsFunc(pairs, func(p config.Pair) bool { return strings.HasPrefix(strings.ToLower(p.Name), "cluster-announce-") }) {
			c.outside(c.e.cluster.AwaitAnnouncement)
		}
		c.OK()
		return nil
	case errors.Is(err, config.ErrUnknown) && errors.As(err, &set):
		return command.Errorf("ERR Unknown option or number of arguments for CONFIG SET - '%s'", command.CString([]byte(set.Name), len(set.Name)))
	case errors.As(err, &set):
		return command.Errorf("ERR CONFIG SET failed (possibly related to argument '%s') - %v", strings.ToLower(set.Name), set.Err)
	}
	return command.Errorf("ERR CONFIG SET failed - %v", err)
}

// settingRow finds a setting of this engine that CONFIG may name.
func settingRow(name string) *config.Row {
	row := config.Find(strings.ToLower(name))
	if row == nil || row.Directive || row.Engines&config.Redis == 0 {
		return nil
	}
	return row
}

// checkNames looks at all names before the first value is looked at, as the real server does.
func checkNames(pairs []config.Pair, protected bool) error {
	for i, p := range pairs {
		row := settingRow(p.Name)
		var err error
		switch {
		case row == nil:
			err = config.ErrUnknown
		case !row.Live:
			err = config.ErrImmutable
		case row.Protected && !protected:
			err = config.ErrProtected
		}
		for _, earlier := range pairs[:i] {
			if err == nil && settingRow(earlier.Name) == row {
				err = config.ErrDuplicate
			}
		}
		if err != nil {
			return &config.SetError{Index: i, Name: p.Name, Err: err}
		}
	}
	return nil
}

// CONFIG RESETSTAT
func cmdCONFIGRESETSTAT(c *client) error {
	c.e.resetStats()
	c.OK()
	return nil
}

// CONFIG REWRITE
func cmdCONFIGREWRITE(c *client) error {
	switch err := c.e.settings.Rewrite(); {
	case errors.Is(err, config.ErrNoFile):
		return errNoRewrite
	case err != nil:
		c.e.log.Warn("CONFIG REWRITE failed", "error", err)
		return command.Errorf("ERR Rewriting config file: %v", err)
	}
	c.e.log.Info("CONFIG REWRITE done")
	c.OK()
	return nil
}

// CONFIG HELP
func cmdCONFIGHELP(c *client) error {
	c.Help(
		"GET <pattern>", "    Return the settings that match any of the patterns, with their values.",
		"SET <directive> <value>", "    Change one or more settings atomically.",
		"RESETSTAT", "    Reset the statistics reported by INFO.",
		"REWRITE", "    Write the current settings to the configuration file.")
	return nil
}
