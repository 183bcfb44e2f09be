// The auxiliary records of families: state that belongs to no key, in snapshots and in the memory file.

package snapshot

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/pack"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/scriptstore"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// auxRecord is a family's state at one moment.
type auxRecord struct {
	module    rdb.ModuleType
	afterKeys bool
	write     func(*rdb.Writer)

	fields func(afterKeys bool, put func(name, value string)) // replaces all of the above
}

// captureAux returns the records of the families that have something to save.
func (mgr *Manager) captureAux() (records []auxRecord) {
	for aux := range mgr.table.EachRecord {
		if aux.Libraries {
			continue
		}
		if aux.SaveFields != nil {
			if fields := aux.SaveFields(mgr.shared); fields != nil {
				records = append(records, auxRecord{fields: fields})
			}
		} else if write, version := aux.Save(mgr.shared); write != nil {
			records = append(records, auxRecord{module: rdb.ModuleType{Name: aux.Module, Version: version}, afterKeys: aux.AfterKeys, write: write})
		}
	}
	return records
}

// writeAux writes the records that precede the keys, or those that follow them.
func writeAux(w *rdb.FileWriter, records []auxRecord, afterKeys bool) {
	for _, r := range records {
		if r.fields != nil {
			r.fields(afterKeys, w.Aux)
		} else if r.afterKeys == afterKeys {
			w.BeginModuleAux(r.module, afterKeys)
			r.write(&w.Writer)
			w.EndModule()
		}
	}
}

// AuxLoader collects the records of one file. Nothing changes before Install, so a failed load has no effect.
type AuxLoader struct {
	table    *command.Table
	server   *command.Server // nil if the file is only checked
	installs []func(*core.Tx)
	readers  []func(name, value string) error // of plain fields; nil until the file has had one
}

func (mgr *Manager) AuxLoader() *AuxLoader { return &AuxLoader{table: mgr.table, server: mgr.shared} }

// Read is the ModuleAux of an rdb.FileReader.
func (l *AuxLoader) Read(f *rdb.Reader) error {
	for aux := range l.table.EachRecord {
		if aux.Load == nil || aux.Module != f.Module.Name {
			continue
		}
		install, err := aux.Load(l.server, f)
		if err == nil {
			err = f.Finish()
		}
		if err == nil {
			l.installs = append(l.installs, install)
		}
		return err
	}
	return rdb.ErrUnsupported
}

// ReadField is the Aux of an rdb.FileReader.
func (l *AuxLoader) ReadField(name, value string) error {
	if !rdb.IsFamilyAux(name) {
		return nil
	}
	if l.readers == nil {
		for aux := range l.table.EachRecord {
			if aux.LoadFields != nil {
				read, install := aux.LoadFields(l.server)
				l.readers, l.installs = append(l.readers, read), append(l.installs, install)
			}
		}
	}
	for _, read := range l.readers {
		if err := read(name, value); err != nil {
			return err
		}
	}
	return nil
}

// addLibraries makes Install replace the function libraries.
func (l *AuxLoader) addLibraries(functions *scriptstore.Functions, set *scriptstore.LibrarySet) {
	l.installs = append(l.installs, func(*core.Tx) {
		_ = functions.Change(func(*scriptstore.LibrarySet) (*scriptstore.LibrarySet, error) { return set, nil })
	})
}

// Install applies the records. tx holds the store exclusively.
func (l *AuxLoader) Install(tx *core.Tx) {
	for _, install := range l.installs {
		install(tx)
	}
}

// EnterAndInstall is Install for a caller that does not hold the store.
func (l *AuxLoader) EnterAndInstall() {
	if len(l.installs) == 0 {
		return
	}
	tx := l.server.Store.NewTx()
	tx.Enter()
	defer tx.Leave()
	tx.Exclusive(func() { l.Install(tx) })
}

// ClearAux drops the families' state along with the dataset. tx holds the store exclusively.
func (mgr *Manager) ClearAux(tx *core.Tx) {
	for aux := range mgr.table.EachRecord {
		aux.Clear(mgr.shared, tx)
	}
}

// auxMark begins the records in the memo of a memory file: an RDB file without keys, in base64.
const auxMark = "\r\n#AUX:"

// AuxMemo is the part of the memo that holds the records. It is empty if there are none.
func (mgr *Manager) AuxMemo() []byte {
	records := mgr.captureAux()
	if len(records) == 0 {
		return nil
	}
	var w rdb.FileWriter
	w.Header(rdb.Version)
	writeAux(&w, records, false)
	writeAux(&w, records, true)
	w.End()
	file := binary.LittleEndian.AppendUint64(w.Out, pack.CRC64(0, w.Out))
	return base64.StdEncoding.AppendEncode([]byte(auxMark), file)
}

// CutMemo reads the records at the end of a memo, and returns what precedes them.
func (l *AuxLoader) CutMemo(memo []byte) (rest []byte, err error) {
	at := bytes.LastIndex(memo, []byte(auxMark))
	if at < 0 {
		return memo, nil
	}
	file, invalid := base64.StdEncoding.AppendDecode(nil, memo[at+len(auxMark):])
	if invalid == nil { // otherwise the mark is in the source of a function, and the binary footer of the libraries follows
		_, err = rdb.Checker{ModuleAux: l.Read, FamilyAux: l.ReadField}.Check(bytes.NewReader(file))
		memo = memo[:at]
	}
	return memo, err
}
