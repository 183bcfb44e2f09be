//go:build linux

// Region and Identity: the services that this one is paired with, and the key by which they recognize it.

package records

import "time"

const (
	tableRegions  = "regions"
	tableIdentity = "identity"
)

// IdentityID is the ID of the only record in the table of identities.
const IdentityID = "self"

// Region is another service that this one is paired with.
type Region struct {
	Name        string
	Fingerprint string   // of its public key
	Addresses   []string // host:port of its listeners for peers
	// The operator gave the addresses, so those that the region announces are ignored.
	FixedAddresses bool `json:",omitempty"`
	Paired         time.Time
}

// Identity exists once a host of the service has listened for peers. It is independent of the certificate authority.
type Identity struct {
	Seed   []byte // of an Ed25519 private key
	Region string `json:",omitempty"` // the name of this service at its last pairing
}

// Regions are the paired services by name.
func (v View) Regions() Table[Region] {
	return newTable(v, tableRegions, func(t *tables) *map[string]*Region { return &t.regions })
}

// Identities has at most the record IdentityID.
func (v View) Identities() Table[Identity] {
	return newTable(v, tableIdentity, func(t *tables) *map[string]*Identity { return &t.identities })
}
