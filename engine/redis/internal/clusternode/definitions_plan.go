// The changes that give a shard the definitions of another, as a pure function of what both have.

package clusternode

import (
	"fmt"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// definition is an entry of a state that every shard has.
type definition struct {
	command.Entry
	State  string
	Digest string
}

type definitionKey struct {
	state string
	db    int
	name  string
}

func (d *definition) key() definitionKey { return definitionKey{d.State, d.DB, d.Name} }

func (d *definition) String() string {
	if d.DB != 0 {
		return fmt.Sprintf("%s %.128q of database %d", d.State, d.Name, d.DB)
	}
	return fmt.Sprintf("%s %.128q", d.State, d.Name)
}

// digests are the versions of some definitions. A missing one has the version "".
type digests map[definitionKey]string

func digestsOf(list []definition) digests {
	all := make(digests, len(list))
	for i := range list {
		all[list[i].key()] = list[i].Digest
	}
	return all
}

// adoption compares this shard's definitions with those of a shard that has slots.
type adoption struct {
	own, theirs []definition // in the order of the registry

	// idle means that this shard serves and imports no slot. No client depends on its definitions, and it may have missed
	// changes, so it takes exactly the other shard's.
	idle bool
	// base is what the other shard had when this one, without slots, began to import from it; otherwise nil. Clients send
	// some changes only to shards with slots, so those since then are repeated here.
	base digests
	// dropped reports whether a client has removed a definition from this shard.
	dropped func(d *definition) bool
}

// adoptionPlan lists definitions in the order of the registry.
type adoptionPlan struct {
	create    []definition // the other shard's
	remove    []definition // this shard's that the other lacks
	replace   []definition // this shard's that give way to one in create
	conflicts []definition // the other shard's that differ from one that stays
	skipped   []definition // the other shard's that stay dropped here
}

func (a *adoption) plan() (p adoptionPlan) {
	own, theirs := digestsOf(a.own), digestsOf(a.theirs)
	follows := func(k definitionKey) bool { return a.idle || a.base != nil && own[k] == a.base[k] }
	for _, d := range a.own {
		switch k := d.key(); {
		case theirs[k] == d.Digest || !follows(k):
		case theirs[k] == "":
			p.remove = append(p.remove, d)
		default:
			p.replace = append(p.replace, d)
		}
	}
	for _, d := range a.theirs {
		switch k := d.key(); {
		case own[k] == d.Digest:
		case follows(k), own[k] == "" && !a.dropped(&d):
			p.create = append(p.create, d)
		case own[k] == "":
			p.skipped = append(p.skipped, d)
		default:
			p.conflicts = append(p.conflicts, d)
		}
	}
	return p
}
