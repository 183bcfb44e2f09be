// Tests of the table: lookup, and what building it refuses.

package redis

import (
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func TestTableFind(t *testing.T) {
	table := command.NewTable(families())
	for _, row := range table.All {
		for _, name := range []string{row.Name, strings.ToUpper(row.Name), strings.ToUpper(row.Name[:1]) + row.Name[1:]} {
			if table.Find([]byte(name)) != row {
				t.Errorf("%s not found", name)
			}
		}
		for _, sub := range row.Subs {
			if table.FindFull([]byte(sub.Full)) != sub || row.Sub([]byte(strings.ToUpper(sub.Name))) != sub {
				t.Errorf("%s not found", sub.Full)
			}
		}
	}
	for _, name := range []string{"", "ge", "gett", "g@t", "GE\x14", "config|", "config|nosuch", "nosuch|get", strings.Repeat("x", 100000)} {
		if table.FindFull([]byte(name)) != nil {
			t.Errorf("%.20q found", name)
		}
	}
}

func TestTableRefuses(t *testing.T) {
	good := func() command.Row {
		return command.Row{Name: "x", Arity: 2, Flags: command.ReadOnly, Keys: command.OneKey(command.RO), Group: "g", Since: "1", Sum: "s", Syntax: "key:key0", Run: server(cmdPING)}
	}
	for name, spoil := range map[string]func(*command.Row){
		"upper case":    func(c *command.Row) { c.Name = "X" },
		"no arity":      func(c *command.Row) { c.Arity = 0 },
		"no function":   func(c *command.Row) { c.Run = nil },
		"two kinds":     func(c *command.Row) { c.Flags = command.ReadOnly | command.Write },
		"oom on a read": func(c *command.Row) { c.Flags = command.ReadOnly | command.DenyOOM },
		"free with key": func(c *command.Row) { c.Flags = command.Free },
		"no summary":    func(c *command.Row) { c.Sum = "" },
		"key missing":   func(c *command.Row) { c.Keys = command.KeyAt(2, command.RO) },
		"bad syntax":    func(c *command.Row) { c.Syntax = "[key" },
		"same sub":      func(c *command.Row) { s := good(); s.Keys, s.Syntax = nil, ""; u := s; c.Subs = []*command.Row{&s, &u} },
	} {
		row := good()
		spoil(&row)
		if !panics(func() { command.NewTable([]command.Family{{Commands: []*command.Row{&row}}}) }) {
			t.Errorf("%s: taken", name)
		}
	}
	a, b := good(), good()
	if !panics(func() {
		command.NewTable([]command.Family{{Commands: []*command.Row{&a}}, {Commands: []*command.Row{&b}}})
	}) {
		t.Error("two rows of one name: taken")
	}
	c := good()
	if panics(func() { command.NewTable([]command.Family{{Commands: []*command.Row{&c}}}) }) {
		t.Error("a good row: refused")
	}
}

func panics(f func()) (yes bool) {
	defer func() { yes = recover() != nil }()
	f()
	return false
}
