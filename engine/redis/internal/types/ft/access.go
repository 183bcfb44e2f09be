// Access: the rights that a command needs on an index, and the lookups that enforce them.

package ft

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

// Access is what a command needs of the keys with an index's prefixes.
type Access uint8

const (
	ReadAll   Access = iota // definitions, statistics and terms reflect all documents
	ChangeAll               // reading and writing: a definition reveals values, and decides what others find
	SomeKeys                // the command checks each key that it returns, counts or deletes
)

// need derives the access from the command's row. A command without the flag ChecksKeys needs all keys.
func (r *request) need() Access {
	if r.Cmd.Flags&command.ChecksKeys != 0 {
		return SomeKeys
	}
	if r.Cmd.Flags&command.Write != 0 {
		return ChangeAll
	}
	return ReadAll
}

// permit fails unless the user may run the command on an index with the prefixes.
func (r *request) permit(prefixes []string) error {
	if r.Tx.Replays() || r.client().MayAccess(prefixes, r.need()) {
		return nil
	}
	return errNoAccess
}

// lookup returns this node's index of a name or alias, and missing if there is none. Handlers get every index from here,
// so that none can omit the check.
func (r *request) lookup(name string, missing error) (*entry, error) {
	e := r.catalog.Load().find(name)
	if e == nil {
		return nil, missing
	}
	if err := r.permit(e.def.Prefixes); err != nil {
		return nil, err
	}
	return e, nil
}

// find is lookup for the whole cluster: it fetches a definition that only other shards have.
func (r *request) find(name []byte, missing error) (*entry, error) {
	if r.catalog.Load().find(string(name)) == nil && r.coordinates() && !r.Tx.Alone() {
		if err := r.reconcile(string(name)); err != nil {
			return nil, err
		}
	}
	return r.lookup(string(name), missing)
}

// hidden reports whether a listing has to leave out an index or alias.
func (r *request) hidden(name string) bool {
	_, err := r.lookup(name, nil)
	return err != nil
}
