// Adoption: a shard takes the cluster's definitions (command.Adopted) before it gets slots, by any route.
//
// It fetches them from the shard that the slots come from, and applies the differences as journaled commands, so that its
// replicas, its AOF and other regions get them ahead of the keys. definitions_plan.go decides what changes.

package clusternode

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/cluster"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
)

// adopter is what a node keeps between adoptions.
type adopter struct {
	turn chan struct{} // a semaphore that guards the fields below; held across calls to other shards, outside of the store

	bases map[string]digests // by shard: see adoption.base
	jobs  []*MigrationJob    // imports that have adopted definitions; some may have ended
}

// adoptStep is the stage of a transfer of slots at which definitions are adopted.
type adoptStep uint8

const (
	beforeKeys     adoptStep = iota // a conflict refuses the transfer
	afterKeys                       // a conflict is logged: a client is changing the definition shard by shard
	beforeHandover                  // the same, for the last time
)

// adopt takes the definitions of a shard. j is nil unless an atomic migration is the reason. The caller is outside of the
// store.
func (n *Node) adopt(from *cluster.Shard, step adoptStep, j *MigrationJob) error {
	a := &n.adopter
	select {
	case a.turn <- struct{}{}:
		defer func() { <-a.turn }()
	case <-n.data.Stopping():
		return engine.ErrStopped
	}
	r := n.Routes.Load()
	if !r.IsPrimary || n.repl.Global.ReadOnly() || n.takingOver.Load() { // its definitions come with its primary's stream
		return nil
	}
	slotless := r.Shard.Empty()
	a.jobs = slices.DeleteFunc(a.jobs, (*MigrationJob).over)
	idle := r.served(r.Shard) == core.Slots{} && len(r.Marks) == 0 && len(a.jobs) == 0
	if idle {
		clear(a.bases)
	} else if step == beforeKeys && !slotless {
		delete(a.bases, from.ID)
	}

	caches := slotless || step == afterKeys // not for each slot of a key-by-key migration
	if j != nil {
		caches = step != beforeHandover // not while clients wait
	}
	own := n.listDefinitions(caches)
	theirs, err := n.fetchDefinitions(from, own.Definitions, caches)
	if err != nil {
		return fmt.Errorf("%w from shard %s: %w", errFetchDefinitions, from.ID, err)
	}
	n.warm(own.Definitions, theirs.Definitions)
	ignored := func(d definition) bool { return d.cached() || !slices.Contains(theirs.States, d.State) }
	both := adoption{own: slices.DeleteFunc(own.Definitions, ignored), theirs: slices.DeleteFunc(theirs.Definitions, ignored),
		idle: idle, base: a.bases[from.ID], dropped: func(d *definition) bool { return n.shared.Dropped.Has(d.State, d.DB, d.Name) }}
	if err := n.carryOut(&both, step, slotless); err != nil {
		return err
	}

	if step == beforeHandover && !slotless {
		delete(a.bases, from.ID)
	} else if slotless || both.base != nil {
		a.bases[from.ID] = digestsOf(both.theirs)
	}
	if j != nil && step == beforeKeys {
		a.jobs = append(a.jobs, j)
	}
	return nil
}

var errFetchDefinitions = errors.New("cannot fetch the definitions")

// warm adds the cached entries that this node lacks.
func (n *Node) warm(own, theirs []definition) {
	has := digestsOf(own)
	for _, d := range theirs {
		aux := n.table.AuxNamed(d.State)
		if _, known := has[d.key()]; known || aux == nil || aux.Warm == nil {
			continue
		}
		if err := aux.Warm(n.shared, d.Entry); err != nil {
			n.log.Warn("Cannot cache an entry of another shard", "entry", d.String(), "error", err)
		}
	}
}

// carryOut plans an adoption, reports what it leaves out or discards, and applies it.
func (n *Node) carryOut(a *adoption, step adoptStep, slotless bool) error {
	p := a.plan()
	if len(p.conflicts) > 0 && step == beforeKeys {
		return fmt.Errorf("the source and the target have different definitions of %s: give both the same, or remove it from one", describe(p.conflicts))
	}
	if len(p.conflicts) > 0 {
		n.log.Warn("This shard keeps definitions that differ from those of the shard whose slots it gets", "definitions", describe(p.conflicts))
	}
	if len(p.skipped) > 0 && step == beforeKeys {
		n.log.Warn("The shard whose slots this one gets has definitions that were removed here; they stay removed", "definitions", describe(p.skipped))
	}
	if len(p.create)+len(p.remove) == 0 {
		return nil
	}
	if n.host.Stopping() || n.repl.Primary.Failover.InProgress() || n.repl.Replica.Following.Load() {
		return ErrTargetLeaving
	}
	if lost := slices.Concat(p.replace, p.remove); len(lost) > 0 && a.idle {
		if err := n.saveDiscarded(lost); err != nil {
			return err
		}
	}
	gone := p.remove
	if slotless { // no client notices the gap, and some definitions cannot be replaced in place
		lost := digestsOf(slices.Concat(p.replace, p.remove))
		gone = slices.DeleteFunc(slices.Clone(a.own), func(d definition) bool { return lost[d.key()] == "" })
	}
	n.log.Info("Adopting the definitions of the cluster", "created", len(p.create), "removed", len(p.remove))
	return n.applyDefinitions(gone, p.create, a.own)
}

// saveDiscarded saves a snapshot before a shard without slots gives up definitions, as a replica does before a full sync.
func (n *Node) saveDiscarded(lost []definition) (err error) {
	file := "none, because " + replication.DiscardedCopies + " is 0"
	if keep := int(n.settings.Int(replication.DiscardedCopies)); keep > 0 {
		if file, err = n.repl.SaveDiscarded(keep); err != nil {
			return fmt.Errorf("the target has definitions that the cluster lacks (%s), and cannot save a copy of them: %w", describe(lost), err)
		}
	}
	n.log.Warn("This shard had no slots, and replaces its definitions by those of the cluster. The saved copy has the discarded ones", "discarded", describe(lost), "file", file)
	return nil
}

// applyDefinitions removes and creates definitions. A removal may take others along, as an index does its aliases; those
// of before are then restored.
func (n *Node) applyDefinitions(remove, create, before []definition) error {
	var records []byte
	for _, d := range slices.Backward(remove) {
		records = changelog.AppendCommand(records, d.Removal())
	}
	if err := n.applyRecords(records); err != nil {
		return err
	}
	if len(remove) > 0 {
		replaced, left := digestsOf(slices.Concat(remove, create)), digestsOf(n.listDefinitions(false).Definitions)
		create = slices.Concat(create, slices.DeleteFunc(slices.Clone(before), func(d definition) bool { return replaced[d.key()] != "" || left[d.key()] != "" }))
	}
	records = nil
	for aux := range n.table.EachAux {
		for _, d := range create {
			if d.State == aux.Name {
				records = changelog.AppendCommand(records, d.Creation())
			}
		}
	}
	if err := n.applyRecords(records); err != nil {
		return err
	}
	now := digestsOf(n.listDefinitions(false).Definitions) // replayed commands may skip what they cannot apply
	if missing := slices.DeleteFunc(create, func(d definition) bool { return now[d.key()] != "" }); len(missing) > 0 {
		return fmt.Errorf("the target cannot create %s: see its log", describe(missing))
	}
	return nil
}

func (n *Node) applyRecords(records []byte) error {
	to := n.host.NewImportApplier(nil)
	if _, err := to.Feed(records, 0); err != nil {
		return err
	}
	if failed := to.Outcome().Failed; failed.N > 0 {
		return fmt.Errorf("the target cannot apply a definition: %s", failed.First)
	}
	return nil
}

// describe names the first few of some definitions.
func describe(list []definition) string {
	const most = 10
	text := list[0].String()
	for _, d := range list[1:min(len(list), most)] {
		text += ", " + d.String()
	}
	if len(list) > most {
		text += " and " + strconv.Itoa(len(list)-most) + " more"
	}
	return text
}

// adoptFromAny takes the definitions of the first shard with slots that responds, beginning with preferred, which may be
// nil. If all of them are down, this shard goes on with its own: an operator is assigning their slots.
func (n *Node) adoptFromAny(preferred *cluster.Shard, step adoptStep) (err error) {
	r := n.Routes.Load()
	others := slices.DeleteFunc(slices.Clone(r.state.Shards), func(sh *cluster.Shard) bool { return preferred != nil && sh.ID == preferred.ID })
	for _, sh := range append([]*cluster.Shard{preferred}, others...) {
		if sh == nil || sh.Empty() || sh.Lead() == nil || sh.Leads(n.self()) || r.state.IsDown(sh.Lead().ID) {
			continue
		}
		if err = n.adopt(sh, step, nil); !errors.Is(err, errFetchDefinitions) {
			return err
		}
	}
	return err
}

// adoptForImport precedes SETSLOT IMPORTING.
func (n *Node) adoptForImport(peer string) error {
	r := n.Routes.Load()
	from, _ := r.state.Find(peer)
	if r.Shard == nil || from == nil || from == r.Shard {
		return nil // the change is refused
	}
	if err := n.awaitSync(peer); err != nil {
		return err
	}
	if r.Shard.Empty() {
		return n.adoptFromAny(from, beforeKeys)
	}
	if from.Empty() || r.state.IsDown(peer) {
		return nil
	}
	err := n.adopt(from, beforeKeys, nil)
	if errors.Is(err, errFetchDefinitions) { // this shard has the cluster's, unless a client has left it out
		n.log.Warn("Importing a slot without comparing the definitions with those of its source", "error", err)
		return nil
	}
	return err
}

// adoptForSlot precedes the assignment of a slot to this shard other than by an atomic migration.
func (n *Node) adoptForSlot(slot int) error {
	r := n.Routes.Load()
	if r.Shard == nil || !r.Shard.Empty() {
		return nil
	}
	if err := n.adoptFromAny(r.ShardOf(slot), beforeHandover); err != nil {
		return err
	}
	return n.secureDefinitions(slot)
}

// prepareOwner has a shard adopt the definitions before SETSLOT NODE, which any node may receive, gives it a slot.
func (n *Node) prepareOwner(to *cluster.Shard, slot int) error {
	switch {
	case !to.Empty() || to.Lead() == nil || n.state().IsDown(to.Lead().ID):
		return nil
	case to.Leads(n.self()):
		return n.adoptForSlot(slot)
	}
	_, _, err := n.callDefinitions(to, adoptAction, command.Number(slot))
	return err
}

// adoptAfterJoin adds the definitions that a node lacks which has brought slots into a cluster.
func (n *Node) adoptAfterJoin() {
	err := n.until(func(r *Routes) bool {
		return n.data.Closing() || len(r.state.Shards) > 1 && r.Shard != nil && r.Shard.Group.Primary != "" && n.repl.Replica.Leads()
	})
	if r := n.Routes.Load(); err == nil && !n.data.Closing() && r.Shard != nil && !r.Shard.Empty() {
		err = n.adoptFromAny(nil, afterKeys)
	}
	if err != nil {
		n.log.Warn("This node has joined with slots, and may lack definitions of the cluster", "error", err)
	}
}

// adopt takes the source's definitions for an import.
func (j *MigrationJob) adopt(step adoptStep) error {
	n := j.Owner.node
	if !n.On {
		return nil
	}
	from, _ := n.state().Find(j.Source)
	if from == nil {
		return replication.ErrSuperseded
	}
	return n.adopt(from, step, j)
}

// definitionsForOldTarget returns a function that yields the records of the definitions, for a target that does not
// fetch them. For any other it yields nothing.
func (j *MigrationJob) definitionsForOldTarget() (records func() []byte, err error) {
	n, serves := j.Owner.node, false
	if n.On {
		to, _ := n.state().Find(j.Target)
		if to == nil {
			return nil, replication.ErrSuperseded
		}
		if _, old, err := n.callDefinitions(to, probeAction); !old {
			return func() []byte { return nil }, err
		}
		serves = !to.Empty()
	}
	return func() (out []byte) {
		for _, d := range n.listDefinitions(false).Definitions {
			// Such a target expects the private records. The others could replace what its clients use.
			if words := d.Creation(); !serves || command.IsPrivate(words) {
				out = changelog.AppendCommand(out, words)
			}
		}
		return out
	}, nil
}
