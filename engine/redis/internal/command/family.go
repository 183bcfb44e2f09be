// Family: the commands, data types and state of one package.

package command

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// Family is everything that a package of commands gives to the engine. Rows are filled in when a table is built, so
// each call of a package's Family function returns new ones. All fields but Commands are optional.
type Family struct {
	Commands []*Row
	Types    []*Type

	// Category names an ACL category that all its commands are in. It is listed after the built-in ones. Families may
	// share one.
	Category string
	// Module is what MODULE LIST and INFO report for the family. Families may share one.
	Module Module
	// Needs is the default of Row.Needs for its commands.
	Needs Feature

	// Start creates the family's state for one engine, before data is loaded and clients are served. After a warm
	// restart the store already holds keys. Handlers get the state with StateOf.
	Start func(s *Server) (State, error)
	// Flushed is called after FLUSHDB, or with a negative db after FLUSHALL. tx holds the store exclusively.
	Flushed func(s *Server, tx *core.Tx, db int)
	// Aux describes each kind of state that is not a key's value.
	Aux []*Aux
}

// Module is the name and version of a Redis module whose commands a family implements.
type Module struct {
	Name    string
	Version int // 80800 for 8.8.0
}

// Record is how snapshots, full syncs and the memory file keep state that is not a key's value: as a module's auxiliary
// record (Save and Load), as plain auxiliary fields (SaveFields and LoadFields), or as function libraries.
type Record struct {
	Module    string // the type name of the module record, if Save writes or Load reads one
	AfterKeys bool   // it stands after the keys, and is written without any lock; otherwise it must be small
	Libraries bool   // RDB files have an opcode for it, which package snapshot reads and writes

	// Save captures the state and returns a function that writes its fields, or nil if there is nothing to save. It
	// must be quick, since a snapshot calls it with the store held exclusively. It is also called without that lock,
	// for the snapshot after FLUSHALL, and after State.Close for the memory file.
	Save func(s *Server) (write func(w *rdb.Writer), version int)
	// Load validates a record and changes nothing; s is nil if a file is only being checked. It returns
	// rdb.ErrUnsupported to skip the record with a warning. install is called once all keys of the snapshot are in
	// place, with the store held exclusively by tx.
	Load func(s *Server, f *rdb.Reader) (install func(tx *core.Tx), err error)
	// SaveFields is an alternative to Save that uses plain auxiliary fields, which every server can skip. Their names
	// start with rdb.StateAux or rdb.DerivedAux. write is called before the keys and after them, under the conditions of
	// the two kinds of records.
	SaveFields func(s *Server) (write func(afterKeys bool, put func(name, value string)))
	// LoadFields begins a file that has such fields. read gets each of them, also those of other families; s and install
	// are as for Load.
	LoadFields func(s *Server) (read func(name, value string) error, install func(tx *core.Tx))
	// Clear drops the state before a full sync or a reload replaces the dataset. tx holds the store exclusively.
	Clear func(s *Server, tx *core.Tx)
}

func (r *Record) complete() bool {
	forms := FlagOf(r.Libraries) + FlagOf(r.Save != nil) + FlagOf(r.SaveFields != nil)
	return forms == 1 && r.Clear != nil && (r.SaveFields == nil) == (r.LoadFields == nil) && (r.Save == nil || r.Load != nil) &&
		(r.Load == nil || rdb.ModuleType{Name: r.Module}.Valid())
}
