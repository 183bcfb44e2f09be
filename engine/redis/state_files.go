// The registry of state for the tools that do without CACHESRV STATE: restoring into other shards, and reading a server that
// lacks or refuses it.

package redis

import (
	"bytes"
	"cmp"
	"errors"
	"io"
	"strconv"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// StateKind describes one kind of state that is not a key's value, as CACHESRV STATE LIST does.
type StateKind struct {
	Name     string
	Scope    string // cluster, key or shard
	Phase    string // before-keys, after-keys, or "" if it is not copied
	Compared bool
	Probe    []string // lists the state on a server without CACHESRV STATE; may be empty
}

// StateEntry is one element of a state, as CACHESRV STATE EXPORT returns it.
type StateEntry struct {
	State          string
	DB             int
	Name, Digest   string
	Create, Remove []string
}

// StateKinds returns the registered states, each after those that it depends on.
func StateKinds() (kinds []StateKind) {
	for aux := range command.NewTable(families()).EachAux {
		kinds = append(kinds, StateKind{Name: aux.Name, Scope: string(aux.Scope), Phase: string(aux.Copy), Compared: aux.Digest != nil, Probe: aux.Probe})
	}
	return kinds
}

// statesInUse names the states that have entries, except caches, or is "none". It tells a user who may not run CACHESRV STATE
// whether a copy misses anything.
func (e *Engine) statesInUse() string {
	var names []string
	for aux := range e.shared.Table.EachAux {
		used := aux.Scope != command.PerKey && aux.NewShard != command.Warmed && len(aux.Entries(&e.shared)) > 0
		for db := 0; aux.Scope == command.PerKey && db < e.store.Databases() && !used; db++ {
			used = aux.InUse(&e.shared, db)
		}
		if used {
			names = append(names, aux.Name)
		}
	}
	return cmp.Or(strings.Join(names, ","), "none")
}

// NewDealer is rdb.NewDealer for files that keep all registered state: that of a key goes with the key.
func NewDealer(to []io.Writer, place func(*rdb.Record) (int, error)) *rdb.Dealer {
	d := rdb.NewDealer(to, place)
	d.Fields = snapshot.FieldPlaces(command.NewTable(families()))
	return d
}

var errFirstKey = errors.New("the first key")

// ReadState returns the state in an RDB file, except that of single keys. Unless whole is set, it stops at the first key, and
// then lacks only the work in progress that is saved after the keys.
func ReadState(file io.Reader, whole bool) ([]StateEntry, error) {
	var keyless bytes.Buffer
	d := NewDealer([]io.Writer{&keyless}, func(*rdb.Record) (int, error) {
		if whole {
			return rdb.Nowhere, nil
		}
		return 0, errFirstKey
	})
	if err := d.Deal(file); err != nil && !errors.Is(err, errFirstKey) {
		return nil, err
	}
	if err := d.Close(); err != nil {
		return nil, err
	}
	const databases = 4096 // more than the server that wrote the file is likely to have
	store, err := core.Open(core.Options{Shards: 4, Databases: databases, NoActiveSweep: true})
	if err != nil {
		return nil, err
	}
	defer store.Close()
	settings := config.Defaults(config.Redis)
	settings.Note("databases", strconv.Itoa(databases))
	e, err := New(store, settings, hclog.NewNullLogger())
	if err != nil {
		return nil, err
	}
	defer e.Close()
	e.shared.Background = noBackgroundWrites{e.shared.Background}
	if _, err := e.snapshots.NewLoader(persistence.Loading{}).Load(&keyless); err != nil {
		return nil, err
	}
	return e.stateEntries(), nil
}

// noBackgroundWrites keeps work in progress from being done, so that it can be listed.
type noBackgroundWrites struct{ command.Background }

func (noBackgroundWrites) RunWrites(*command.Context, func() error) error {
	return errors.ErrUnsupported
}

func (e *Engine) stateEntries() (list []StateEntry) {
	texts := func(words [][]byte) (out []string) {
		for _, word := range words {
			out = append(out, string(word))
		}
		return out
	}
	for aux := range e.table.EachAux {
		if aux.Scope == command.PerKey {
			continue
		}
		for _, entry := range aux.Entries(&e.shared) {
			one := StateEntry{State: aux.Name, DB: entry.DB, Name: entry.Name, Create: texts(entry.Create), Remove: texts(entry.Remove)}
			if aux.Digest != nil {
				one.Digest = aux.Digest(entry)
			}
			list = append(list, one)
		}
	}
	return list
}
