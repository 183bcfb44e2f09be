// FileCheck: validates data files as server startup does, without a server.

package redis

import (
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/scriptstore"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

// FileCheck validates snapshots and append-only files as server startup does. It keeps the function libraries that it
// has seen, so use one for each set of files that belong together.
type FileCheck struct {
	e    *Engine
	libs *scriptstore.LibrarySet
}

// NewFileCheck returns a FileCheck without any libraries.
func NewFileCheck() *FileCheck {
	return &FileCheck{e: &Engine{table: command.NewTable(families())}, libs: scriptstore.NoLibraries}
}

// Command returns an error if a log record is not an executable command.
func (c *FileCheck) Command(words [][]byte) error { return c.e.table.Known(words) }

// Snapshots returns a checker for snapshots.
func (c *FileCheck) Snapshots() rdb.Checker {
	records := snapshot.NewAuxChecker(c.e.table)
	return rdb.Checker{Twice: true, Library: c.library, Extensions: c.e.table.Types.Check, ModuleAux: records.Read, FamilyAux: records.ReadField}
}

func (c *FileCheck) library(source string) error {
	lib, err := script.NewState(script.ForFunctions, scriptVersion).Load(source, c.e.keyPositions, nil, script.Limits{Memory: scriptMemory})
	if err == nil {
		c.libs, err = c.libs.With(lib, false)
	}
	return err
}
