// The command table: how a request's first word finds its row.

package command

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/syntax"
)

// Table finds rows by name: open addressing over a power of two, at most a quarter full.
type Table struct {
	slots []*Row
	All   []*Row          // in the order of families
	Rows  []*Row          // all and their subcommands, by id
	own   map[string]*Row // by their original names; nil until rename-command has changed one

	Multi, Exec *Row

	Families []Family
	Types    *Types
	Cats     []CatName // the built-in ACL categories, then those of the families
	Modules  []Module
}

// NewTable builds the table and panics on a row that contradicts itself: that is a mistake in the source.
func NewTable(families []Family) *Table {
	t := &Table{Families: families, Types: NewTypes(families), Cats: slices.Clone(CatNames)}
	for _, family := range families {
		t.addFamily(family)
	}
	size := 64
	for size < 4*len(t.All) {
		size *= 2
	}
	t.slots = make([]*Row, size)
	for _, cmd := range t.All {
		if t.Find([]byte(cmd.Name)) != nil {
			panic("redis: command " + cmd.Name + " has two rows")
		}
		t.adopt(cmd, nil)
		t.place(cmd)
	}
	t.Multi, t.Exec = t.Find([]byte("multi")), t.Find([]byte("exec"))
	t.checkAux()
	return t
}

// addFamily lists a family's rows, and gives them its category and module.
func (t *Table) addFamily(f Family) {
	t.All = append(t.All, f.Commands...)
	if f.Module.Name != "" && !slices.ContainsFunc(t.Modules, func(m Module) bool { return m.Name == f.Module.Name }) {
		t.Modules = append(t.Modules, f.Module)
	}
	cat := t.category(f.Category)
	for _, cmd := range f.Commands {
		for _, row := range append([]*Row{cmd}, cmd.Subs...) {
			row.Cats |= cat
			row.Module = f.Module.Name
			row.Needs = cmp.Or(row.Needs, f.Needs)
		}
	}
}

// category returns the bit of a category, and assigns the next free one to a new name. It is 0 for no name.
func (t *Table) category(name string) Category {
	if name == "" {
		return 0
	}
	i := slices.IndexFunc(t.Cats, func(c CatName) bool { return c.Name == name })
	if i < 0 {
		if i = len(t.Cats); i == 64 || name != strings.ToLower(name) {
			panic("redis: too many ACL categories, or one not in lower case: " + name)
		}
		t.Cats = append(t.Cats, CatName{Cat: 1 << i, Name: name})
	}
	return t.Cats[i].Cat
}

// place puts a row where find looks for what it is called.
func (t *Table) place(cmd *Row) {
	mask := uint32(len(t.slots) - 1)
	i := NameHash([]byte(cmd.Called)) & mask
	for t.slots[i] != nil {
		i = (i + 1) & mask
	}
	t.slots[i] = cmd
}

// Rename gives a command another name to be called by, or with an empty one none. Users' rules, statistics, documentation and error
// texts go on with its own. A table is renamed before it is used.
func (t *Table) Rename(name, called string) error {
	cmd := t.Find([]byte(name))
	if cmd == nil {
		return errors.New("No such command in rename-command") //nolint:staticcheck // redis-server's message
	}
	called = strings.ToLower(called)
	if called != "" && t.Find([]byte(called)) != nil {
		return errors.New("Target command name already exists") //nolint:staticcheck // redis-server's message
	}
	cmd.Called = called
	clear(t.slots)
	t.own = map[string]*Row{}
	for _, row := range t.All {
		t.own[row.Name] = row
		if row.Called != "" {
			t.place(row)
		}
	}
	return nil
}

// Offered are the commands that can be called.
func (t *Table) Offered() []*Row {
	return slices.DeleteFunc(slices.Clone(t.All), func(cmd *Row) bool { return cmd.Called == "" })
}

// adopt checks a row and fills in what follows from it.
func (t *Table) adopt(cmd, parent *Row) {
	cmd.Full, cmd.Called, cmd.Parent = cmd.Name, cmd.Name, parent
	if parent != nil {
		cmd.Full = parent.Name + "|" + cmd.Name
		cmd.Flags |= parent.Flags & inherited
		if cmd.Group == "" {
			cmd.Group = parent.Group
		}
	}
	switch {
	case cmd.Name != strings.ToLower(cmd.Name) || cmd.Name == "":
		panic("redis: command name not in lower case: " + cmd.Full)
	case cmd.Arity == 0 || cmd.Run == nil && len(cmd.Subs) == 0:
		panic("redis: command without arity or function: " + cmd.Full)
	case cmd.Flags&(Write|ReadOnly) == Write|ReadOnly || cmd.Flags&DenyOOM != 0 && cmd.Flags&Write == 0:
		panic("redis: flags contradict each other: " + cmd.Full)
	case cmd.Flags&Free != 0 && (cmd.Flags&(Write|ReadOnly) != 0 || cmd.HasKeys()):
		panic("redis: command without data that has keys: " + cmd.Full)
	case cmd.Since == "" || cmd.Sum == "" || cmd.Group == "":
		panic("redis: command without documentation: " + cmd.Full)
	}
	cmd.completePlacement()
	cmd.ID = len(t.Rows)
	t.Rows = append(t.Rows, cmd)
	if len(cmd.Keys) == 1 && cmd.Roams == nil && cmd.Keys[0].Last == 0 && !cmd.Keys[0].Movable() && cmd.HasKeys() {
		cmd.Single = cmd.Keys[0].First
		if need := max(cmd.Arity, -cmd.Arity); need <= cmd.Single {
			panic(fmt.Sprintf("redis: %s may come without its key", cmd.Full))
		}
	}
	cmd.ArgDoc = syntax.Parse(cmd.Full, cmd.Syntax)
	seen := map[string]bool{}
	for _, sub := range cmd.Subs {
		if seen[sub.Name] {
			panic("redis: subcommand " + sub.Name + " of " + cmd.Name + " has two rows")
		}
		seen[sub.Name] = true
		t.adopt(sub, cmd)
	}
}

// Find gives the row of a name in any case, nil if there is none.
func (t *Table) Find(name []byte) *Row {
	mask := uint32(len(t.slots) - 1)
	for i := NameHash(name) & mask; ; i = (i + 1) & mask {
		cmd := t.slots[i]
		if cmd == nil || EqualFold(name, cmd.Called) {
			return cmd
		}
	}
}

// FindOriginal is Find for a name that may also be the original one of a renamed command.
func (t *Table) FindOriginal(name []byte) *Row {
	cmd := t.Find(name)
	if cmd == nil && t.own != nil {
		cmd = t.own[strings.ToLower(string(name))]
	}
	return cmd
}

// Recorded finds the row of a command from the append-only file or a primary. These use the original name, whatever rename-command says. The error tells why it cannot be replayed.
func (t *Table) Recorded(words [][]byte) (*Row, error) {
	cmd := t.private(words)
	if cmd == nil {
		cmd = t.FindOriginal(words[0])
	}
	if cmd == nil {
		return nil, ErrUnknown(words)
	}
	if len(cmd.Subs) > 0 && len(words) > 1 {
		if sub := cmd.Sub(words[1]); sub != nil {
			cmd = sub
		} else if cmd.Flags&OwnSubs == 0 {
			return nil, ErrUnknownSub(cmd, words[1])
		}
	}
	switch {
	case !cmd.ArityOK(len(words)):
		return nil, ErrArity(cmd)
	case cmd.Flags&(Admin|System|Write) == Admin:
		return nil, Errorf("ERR '%s' is not valid in a log", cmd.Full)
	}
	return cmd, nil
}

// Known is nil if a recorded command can be replayed, else the reason why not.
func (t *Table) Known(words [][]byte) error {
	_, err := t.Recorded(words)
	return err
}

// FindFull finds "get", "config|get"; nil if there is none.
func (t *Table) FindFull(name []byte) *Row {
	for i, c := range name {
		if c == '|' {
			if cmd := t.Find(name[:i]); cmd != nil {
				return cmd.Sub(name[i+1:])
			}
			return nil
		}
	}
	return t.Find(name)
}

// NameHash is the same for both cases of a letter. Only names of the length of commands are hashed whole.
func NameHash(name []byte) uint32 {
	h := uint32(len(name)) * 0x9e3779b1
	if len(name) > 20 {
		name = name[:20]
	}
	for _, c := range name {
		h = (h ^ uint32(c|0x20)) * 0x01000193
	}
	return h ^ h>>15
}

// RenameAll applies the setting rename-commands. No command may take the original name of another one, because the
// append-only file and the replication stream use the original names.
func (t *Table) RenameAll(pairs string) error {
	for words := strings.Fields(strings.ToLower(pairs)); len(words) >= 2; words = words[2:] {
		name, called := words[0], words[1]
		if called == "blocked" {
			called = ""
		}
		if t.own[called] != nil {
			return fmt.Errorf("%s: %s is the name of another command", name, called)
		}
		if err := t.Rename(name, called); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// Original finds a command by its own name, also if it is renamed.
func (t *Table) Original(name string) *Row {
	if t.own != nil {
		return t.own[name]
	}
	return t.Find([]byte(name))
}
