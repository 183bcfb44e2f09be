// FileCheck: the verdict of a server's start on data files, for who has no server.

package redis

import (
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/scriptstore"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

// FileCheck judges snapshots and logs as the start of a server does. It keeps the libraries of functions that it has met: make one for each set of files that belong together.
type FileCheck struct {
	e    *Engine
	libs *scriptstore.LibrarySet
}

// NewFileCheck makes one.
func NewFileCheck() *FileCheck {
	return &FileCheck{e: &Engine{table: command.NewTable(families())}, libs: scriptstore.NoLibraries}
}

// Command tells why a record of a log is no command that can be run.
func (c *FileCheck) Command(words [][]byte) error { return c.e.table.Known(words) }

// Snapshots checks snapshots.
func (c *FileCheck) Snapshots() rdb.Checker {
	records := snapshot.NewAuxChecker(c.e.table)
	return rdb.Checker{Twice: true, Library: c.library, Extensions: c.e.table.Types.Check, ModuleAux: records.Read}
}

func (c *FileCheck) library(source string) error {
	lib, err := script.NewState(script.ForFunctions, scriptVersion).Load(source, c.e.keyPositions, nil, script.Limits{Memory: scriptMemory})
	if err == nil {
		c.libs, err = c.libs.With(lib, false)
	}
	return err
}
