// Package tenants has the commands that keep the users of a shared cache apart: memory quotas by key prefix, and rate
// and size limits by user. Their definitions belong to the dataset: they are saved and replicated with it.
package tenants

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// maxDefinitions bounds the quotas, and the users with limits: every change rebuilds their table while clients wait.
const maxDefinitions = 10_000

// Family has the state and its persistence. The rows are subcommands of CACHESRV.
func Family() command.Family {
	record := &command.Record{SaveFields: saveFields, LoadFields: loadFields, Clear: func(s *command.Server, tx *core.Tx) {
		s.Quotas.Define(tx, nil)
		LimitsOf(s).define(nil)
	}}
	describe := func(name, sub string) *command.Aux {
		return &command.Aux{
			Name: name, Scope: command.EveryShard, Entries: func(s *command.Server) []command.Entry { return entries(s, sub) },
			Record:   record,
			Journal:  []string{"cachesrv|" + sub},
			NewShard: command.Adopted,
			Copy:     command.AfterKeys,
			Digest:   command.DigestOfCreate,
		}
	}
	return command.Family{
		Start: func(s *command.Server) (command.State, error) {
			s.Quotas.Start(s.Store, s.Settings, s.Log)
			return &state{server: s, limits: Limits{masterUser: s.Settings.Value("masteruser").Text}}, nil
		},
		Aux: []*command.Aux{describe(quotasState, "quota"), describe(limitsState, "limit")},
	}
}

const (
	quotasState = "quotas"
	limitsState = "limits"
)

const rowFlags = command.Write | command.NoData | command.Admin | command.Managed | command.NoScript | command.Callable

var allShards = []string{"request_policy:all_shards", "response_policy:special"}

// QuotaRow returns the row of CACHESRV QUOTA.
func QuotaRow() *command.Row {
	return &command.Row{Name: "quota", Arity: -3, Flags: rowFlags, Tips: allShards, Run: cmdQUOTA, Since: "7.2.0", Cost: "O(N) in the number of quotas",
		Syntax: `action:<SET | DEL | LIST> [name:string] ["PREFIX" prefix:string] ["MAXMEMORY" bytes:int] ["MAXKEYS" keys:int] ["POLICY" policy:string]`,
		Sum:    "Sets, deletes or lists memory quotas by key prefix."}
}

// LimitRow returns the row of CACHESRV LIMIT.
func LimitRow() *command.Row {
	return &command.Row{Name: "limit", Arity: -3, Flags: rowFlags, Tips: allShards, Run: cmdLIMIT, Since: "7.2.0", Cost: "O(N) in the number of users with limits",
		Syntax: `action:<SET | DEL | LIST> [user:string] ["COMMANDS" commands:int] ["BYTES" bytes:int] ["CONNECTIONS" connections:int] ["VALUE-SIZE" size:int]`,
		Sum:    "Sets, deletes or lists the rate and size limits of users."}
}

type state struct {
	server *command.Server
	limits Limits
}

func (s *state) Close() { s.server.Quotas.Close() }

// LimitsOf returns the limits of an engine whose families have started.
func LimitsOf(s *command.Server) *Limits { return &command.StateOf[*state](s).limits }

// onAllShards runs the current command on the other shards of a cluster, and change here. change runs with the store
// held exclusively, which orders it and its record with other changes and with snapshots.
func onAllShards(c *command.Context, change func() error) error {
	_, err := c.Broadcast(command.ShardCall{Words: currentRecord(c)}, func() (err error) {
		held := c.Host.RunAlone(func() { err = change() })
		return cmp.Or(held, err)
	})
	return err
}

// currentRecord returns the current command in the form that other servers ignore.
func currentRecord(c *command.Context) [][]byte { return command.Private(c.Cmd.Name, c.Args[2:]...) }

// changed journals the current command.
func changed(c *command.Context) {
	c.Changed(1)
	c.Tell(currentRecord(c)...)
}

func texts(args [][]byte) []string {
	words := make([]string, len(args))
	for i, a := range args {
		words[i] = string(a)
	}
	return words
}

// definition is the subcommand that has made one, and its arguments after SET.
type definition struct {
	sub   string
	words []string
}

func definitions(s *command.Server) (list []definition) {
	for _, q := range s.Quotas.Defined() {
		list = append(list, definition{"quota", q.Words()})
	}
	for _, l := range LimitsOf(s).defined() {
		list = append(list, definition{"limit", l.words()})
	}
	return list
}

// entries returns the definitions that one subcommand has made.
func entries(s *command.Server, sub string) (list []command.Entry) {
	name := command.Words("CACHESRV", strings.ToUpper(sub))
	for _, d := range definitions(s) {
		if d.sub != sub {
			continue
		}
		set, del := command.Words(append([]string{"SET"}, d.words...)...), command.Words("DEL", d.words[0])
		list = append(list, command.Entry{Name: d.words[0],
			Create: slices.Concat(name, set), CreateRecord: command.Private(sub, set...),
			Remove: slices.Concat(name, del), RemoveRecord: command.Private(sub, del...)})
	}
	return list
}

// saveFields writes a field for each definition, with its words quoted as in Go.
func saveFields(s *command.Server) func(bool, func(name, value string)) {
	list := definitions(s)
	if len(list) == 0 {
		return nil
	}
	return func(afterKeys bool, put func(name, value string)) {
		if afterKeys {
			return
		}
		for _, d := range list {
			var value []byte
			for _, word := range d.words {
				value = strconv.AppendQuote(value, word)
			}
			put(rdb.StateAux+d.sub+":"+d.words[0], string(value))
		}
	}
}

func unquote(value string) (words []string, err error) {
	for value != "" || len(words) == 0 {
		quoted, err := strconv.QuotedPrefix(value)
		if err != nil {
			return nil, err
		}
		word, err := strconv.Unquote(quoted)
		if err != nil {
			return nil, err
		}
		words, value = append(words, word), value[len(quoted):]
	}
	return words, nil
}

func loadFields(s *command.Server) (read func(name, value string) error, install func(*core.Tx)) {
	var quotas []config.Quota
	var limits []limit
	read = func(name, value string) error {
		isQuota := strings.HasPrefix(name, rdb.StateAux+"quota:")
		if !isQuota && !strings.HasPrefix(name, rdb.StateAux+"limit:") {
			return nil
		}
		words, err := unquote(value)
		if err == nil && isQuota {
			var list []config.Quota
			list, err = config.ParseQuotas(words)
			quotas = append(quotas, list...)
		} else if err == nil {
			var l limit
			l, err = parseLimit(words)
			limits = append(limits, l)
		}
		if err != nil {
			return fmt.Errorf("field %.200q: %w", name, err)
		}
		return nil
	}
	return read, func(tx *core.Tx) {
		if len(quotas) > 0 {
			s.Quotas.Define(tx, quotas)
		}
		if len(limits) > 0 {
			LimitsOf(s).define(limits)
		}
	}
}
