// rotation: a member keeps the keys of its previous secrets, also across restarts, until every member has its current
// secret. A change of the secret therefore locks out no member, in whatever order the members get it.

package member

import (
	"crypto/ed25519"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/cachesrv/cachesrv/engine/group"
)

// storedKeys is the name of the keys in the member's stable store.
const storedKeys = "secret keys"

// rotation is the state of the goroutine that stores and retires keys.
type rotation struct {
	m     *Member
	ring  *keyring
	store raft.StableStore

	onDisk     string          // the stored keys, to skip writes that change nothing
	written    bool            // this member's store has been brought up to date once
	saveFailed bool            // the error has been logged
	set        *keySet         // the set that the next two fields refer to
	confirmed  map[string]bool // members that have its primary secret
	waitingFor string          // the member that the log names as lacking it
}

// startRotation restores the keys of earlier runs and starts the goroutine that maintains them. Open calls it before
// the member accepts or makes a connection.
func (m *Member) startRotation(store raft.StableStore) {
	if m.o.Keys.ring == nil {
		return
	}
	r := &rotation{m: m, ring: m.o.Keys.ring, store: store}
	if err := r.restore(); err != nil {
		m.log.Warn("Cannot read the stored keys of the group; only the configured secrets are accepted", "error", err)
	}
	r.save()
	m.start("secret rotation", func() {
		for m.rest(restTick); !m.closing(); m.rest(restTick) {
			if set := r.save(); set != nil && len(set.previous()) > 0 {
				r.retire(set)
			}
		}
	})
}

// PreviousSecrets returns how many secrets the member still accepts although they are no longer configured.
func (m *Member) PreviousSecrets() int {
	if m.o.Keys.ring == nil {
		return 0
	}
	set, err := m.o.Keys.ring.current()
	if err != nil {
		return 0
	}
	return len(set.previous())
}

func (r *rotation) restore() error {
	text, _ := r.store.Get([]byte(storedKeys)) // a missing entry is an error too, and stores differ in which
	if r.onDisk = string(text); len(text) == 0 {
		return nil
	}
	var keys []secretKey
	if err := json.Unmarshal(text, &keys); err != nil {
		return err
	}
	if slices.ContainsFunc(keys, func(k secretKey) bool { return len(k.Seed) != ed25519.SeedSize }) {
		return errors.New("a key has the wrong length")
	}
	return r.ring.restore(keys)
}

// save stores the current keys and returns them, or nil after an error. Until they are stored, other members keep
// their previous secrets: this one could still restart with an old configuration and none of the new keys.
func (r *rotation) save() *keySet {
	set, err := r.ring.current()
	if err == nil && (!set.stored || !r.written) { // the keys may be those of a member whose directory was removed
		if err = r.write(set); err == nil {
			set, err = r.ring.current()
		}
	}
	if err != nil && !r.saveFailed {
		r.m.log.Warn("Cannot store the keys of the group; a rotation of the secret cannot finish", "error", err)
	}
	if r.saveFailed = err != nil; r.saveFailed {
		return nil
	}
	return set
}

func (r *rotation) write(set *keySet) (err error) {
	var text []byte
	if set.from.grace {
		if text, err = json.Marshal(set.keys); err != nil {
			return err
		}
	}
	if string(text) != r.onDisk {
		if err := r.store.Set([]byte(storedKeys), text); err != nil {
			return err
		}
		r.onDisk = string(text)
	}
	r.written = true
	return r.ring.markStored(set)
}

// retire drops the previous keys once every other member has this member's primary secret in its settings. A key that
// the other member merely retains does not count, or two members could each drop the key that the other relies on.
func (r *rotation) retire(set *keySet) {
	m := r.m
	if set != r.set {
		r.set, r.confirmed, r.waitingFor = set, map[string]bool{}, ""
	}
	// The list of members is current only if it has this process in it and the Raft leader is in contact.
	members := m.Agreed().Members()
	if !m.InTouch() || !slices.ContainsFunc(members, func(o group.Member) bool { return o.ID == m.id && o.Boot == m.boot }) {
		return
	}
	for i := range members {
		o := &members[i]
		if o.ID == m.id || r.confirmed[o.ID] {
			continue
		}
		if err := r.confirm(o, set.public[0]); err != nil {
			if r.waitingFor != o.ID && !m.closing() {
				r.waitingFor = o.ID
				m.log.Warn("The previous secret stays valid until every member has the current one", "waiting for", o.ID, "address", o.Address(), "reason", err)
			}
			return
		}
		r.confirmed[o.ID] = true
	}
	switch done, err := r.ring.retire(set); {
	case err != nil:
		m.log.Error("Cannot retire the previous secret", "error", err)
	case done:
		r.save()
		m.log.Info("Every member has the current secret; the previous secret is refused from now on")
	}
}

var errNotRotated = errors.New("it is configured with another secret")

// confirm connects to a member and checks that it has settled on a key.
func (r *rotation) confirm(o *group.Member, key ed25519.PublicKey) error {
	address := control(o)
	if address == "" {
		return errors.New("its address is unknown")
	}
	conn, _, err := r.m.dial(o.ID, address, false, callTimeout)
	if err != nil {
		return err
	}
	defer conn.Close()
	wrapped, _ := conn.(trackedConn)
	secure, ok := wrapped.Conn.(*tls.Conn)
	if !ok {
		return fmt.Errorf("a connection of type %T has no certificates", conn)
	}
	if c := signedWith(key, secure.ConnectionState().PeerCertificates); c == nil || c.SerialNumber.Cmp(big.NewInt(serialSettled)) != 0 {
		return errNotRotated
	}
	return nil
}
