// Aux: the descriptor of state that is not a key's value.

package command

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/internal/replies"
)

// Aux describes one kind of state that is not a key's value, such as the indexes. For each way in which data moves it
// has either a mechanism or, in the Not field next to it, the reason why none applies. NewTable panics on a descriptor
// with neither or both.
type Aux struct {
	Name  string // lower case; names the state in CACHESRV STATE and between shards, so it never changes
	Scope AuxScope

	// Entries lists the state, unless its scope is PerKey. It is called with or without the store's lock.
	Entries func(s *Server) []Entry
	// OfKey returns the command that gives a locked key its state, or nil. InUse reports whether any key of a database
	// may have some. Both are for the scope PerKey.
	OfKey func(s *Server, db int, k core.Key) [][]byte
	InUse func(s *Server, db int) bool

	// Record keeps the state in snapshots, full syncs and the memory file. The states of a family may share one.
	Record   *Record
	NotSaved string
	// Field names the plain field of the Record that holds the entries, so that a restore into other shards can place it. The
	// scope EveryShard needs none if each entry has a field of its own. For PerKey, a value is FieldOf one Private record
	// whose arguments begin with the database and the key.
	Field string
	// Rewrite, which is optional, replaces the records of the Entries in an AOF that has no RDB preamble.
	Rewrite func(s *Server) [][][]byte

	// Journal has the full names of the commands whose records carry changes to replicas and the AOF.
	Journal       []string
	NotReplicated string

	// NewShard is how the state reaches a shard that gets slots.
	NewShard Transfer
	NotGiven string
	// FromOldShard, which is optional, lists the entries of a shard whose release has no registry, for the transfer Adopted.
	FromOldShard func(sh OldShard) ([]Entry, error)
	// Warm adds another shard's entry to this node's cache, for the transfer Warmed.
	Warm func(s *Server, e Entry) error
	// Deletes, which is optional, reports whether the state is about to delete a key. MIGRATE then does so in its place.
	Deletes func(s *Server, db int, key []byte) bool
	// Backlog returns the number of background writes that must reach the keys before the shard gives up its last slot,
	// for the transfer Drained. inUse is false if there are none and no change can cause one.
	Backlog func(s *Server) (writes int, inUse bool)

	// Copy is when a tool runs the commands that create the entries on another server.
	Copy      CopyPhase
	NotCopied string
	// Probe, which is optional, is the command that lists the state on servers without CACHESRV STATE. For the scope
	// PerKey, the key follows.
	Probe []string

	// Digest returns the same text for equal entries, on any server.
	Digest      func(e Entry) string
	NotCompared string
}

// AuxScope is what a state belongs to.
type AuxScope string

const (
	EveryShard AuxScope = "cluster" // all shards of a cluster have the same entries
	PerKey     AuxScope = "key"     // an entry belongs to a key, and has its name
	OneShard   AuxScope = "shard"   // work in progress
)

// Transfer is a way in which state reaches a shard that gets slots.
type Transfer uint8

const (
	Adopted  Transfer = iota + 1 // the shard fetches and journals the entries before it serves the slots
	Warmed                       // the same for a cache: Warm gets the entries, and a failure does not matter
	Streamed                     // the records of the entries precede each batch of keys
	WithKeys                     // each migrated key is followed by its entry
	Drained                      // the source turns the state into keys: see Backlog
)

// OldShard is the primary of a shard whose release has no registry.
type OldShard interface {
	// Call runs a Callable command. It returns errors.ErrUnsupported if the shard accepts none.
	Call(words ...string) (reply []byte, err error)
	// Request runs a command on the client port, as the user of replication.
	Request(words ...string) (replies.Value, error)
}

// CopyPhase orders a state relative to the keys of a copy.
type CopyPhase string

const (
	BeforeKeys CopyPhase = "before-keys"
	AfterKeys  CopyPhase = "after-keys" // it needs the keys, or would act on the writes that copy them
)

// Entry is one element of a state. DB and Name identify it.
type Entry struct {
	DB   int
	Name string

	// Create and Remove are what a client sends after SELECT. Create is idempotent, and Remove deletes no key.
	Create, Remove [][]byte
	// CreateRecord and RemoveRecord are their forms in the journal, if those differ.
	CreateRecord, RemoveRecord [][]byte
}

// Creation returns the journal record that creates the entry.
func (e *Entry) Creation() [][]byte {
	if e.CreateRecord != nil {
		return e.CreateRecord
	}
	return e.Create
}

// Removal returns the journal record that removes the entry.
func (e *Entry) Removal() [][]byte {
	if e.RemoveRecord != nil {
		return e.RemoveRecord
	}
	return e.Remove
}

// Words converts a command to its arguments.
func Words(texts ...string) [][]byte {
	words := make([][]byte, len(texts))
	for i, text := range texts {
		words[i] = []byte(text)
	}
	return words
}

// DigestOfCreate is the Digest of a state whose equal entries have equal Create commands.
func DigestOfCreate(e Entry) string {
	sum := sha256.Sum256(changelog.AppendCommand(nil, e.Create))
	return hex.EncodeToString(sum[:16])
}

// Commands recreates the state in an AOF that has no RDB preamble. State of the scope PerKey stands next to its keys
// instead. The store is held exclusively.
func (a *Aux) Commands(s *Server) (records [][][]byte) {
	switch {
	case a.Record == nil || a.Scope == PerKey:
		return nil
	case a.Rewrite != nil:
		return a.Rewrite(s)
	}
	for _, e := range a.Entries(s) {
		records = append(records, e.Creation())
	}
	return records
}

// Way is a descriptor's answer for one way in which data moves.
type Way struct {
	Name    string
	Applies bool
	Reason  string // why it does not
}

// Ways returns the answers that every descriptor must give.
func (a *Aux) Ways() []Way {
	return []Way{
		{"saved", a.Record != nil, a.NotSaved},
		{"replicated", len(a.Journal) > 0, a.NotReplicated},
		{"new-shard", a.NewShard != 0, a.NotGiven},
		{"copied", a.Copy != "", a.NotCopied},
		{"compared", a.Digest != nil, a.NotCompared},
	}
}

// problem returns why a descriptor cannot work, or "".
func (a *Aux) problem(t *Table) string {
	for _, way := range a.Ways() {
		if way.Applies == (way.Reason != "") {
			return fmt.Sprintf("for %q it needs either a mechanism or the reason why none applies", way.Name)
		}
	}
	for _, name := range a.Journal {
		if cmd := t.FindFull([]byte(name)); cmd == nil || cmd.Flags&(Write|Applied) == 0 {
			return "its Journal names " + name + ", which is not a recorded command"
		}
	}
	transfers := map[AuxScope][]Transfer{EveryShard: {Adopted, Warmed}, PerKey: {WithKeys}, OneShard: {Streamed, Drained}}[a.Scope]
	switch perKey := a.Scope == PerKey; {
	case a.Name == "" || a.Name != strings.ToLower(a.Name) || t.AuxNamed(a.Name) != a:
		return "it needs a unique name in lower case"
	case transfers == nil:
		return "it needs a Scope"
	case perKey != (a.Entries == nil) || perKey != (a.OfKey != nil) || perKey != (a.InUse != nil):
		return "it needs OfKey and InUse for the scope PerKey, and Entries for any other"
	case a.NewShard != 0 && !slices.Contains(transfers, a.NewShard):
		return "NewShard does not fit its Scope"
	case (a.NewShard == Warmed) != (a.Warm != nil) || (a.NewShard == Drained) != (a.Backlog != nil):
		return "Warm goes with the transfer Warmed, and Backlog with Drained"
	case a.NewShard == Adopted && (a.Digest == nil || a.Journal == nil):
		return "the transfer Adopted needs Digest and Journal"
	case a.Record != nil && a.Scope != EveryShard && a.Field == "":
		return "its Scope needs a Field"
	case a.Record != nil && !a.Record.complete():
		return "its Record is incomplete"
	case perKey && (a.Record != nil || a.NewShard != 0) && (a.Name != "tags" || a.Field != TagsField):
		return "snapshots and MIGRATE carry no state of a key but its tags; add it to both, and then to this check"
	}
	return ""
}

// checkAux panics on a descriptor that is incomplete: that is a mistake in the source.
func (t *Table) checkAux() {
	for aux := range t.EachAux {
		if problem := aux.problem(t); problem != "" {
			panic(fmt.Sprintf("redis: state %q: %s", aux.Name, problem))
		}
	}
}

// EachAux yields the registered states. A state follows those that it depends on.
func (t *Table) EachAux(yield func(*Aux) bool) {
	for i := range t.Families {
		for _, aux := range t.Families[i].Aux {
			if !yield(aux) {
				return
			}
		}
	}
}

// AuxNamed returns a registered state, or nil.
func (t *Table) AuxNamed(name string) *Aux {
	for aux := range t.EachAux {
		if aux.Name == name {
			return aux
		}
	}
	return nil
}

// EachRecord yields the records of the states, each once.
func (t *Table) EachRecord(yield func(*Record) bool) {
	var seen []*Record
	for aux := range t.EachAux {
		if aux.Record == nil || slices.Contains(seen, aux.Record) {
			continue
		}
		if seen = append(seen, aux.Record); !yield(aux.Record) {
			return
		}
	}
}
