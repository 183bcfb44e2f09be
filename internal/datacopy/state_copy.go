// stateCopy: moves and compares all state that is not a key's value, for copy and cluster import. The source's registry says
// which kinds there are.

package datacopy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// stateID identifies an entry.
type stateID struct {
	state string
	db    int
	name  string
}

func idOf(e redis.StateEntry) stateID { return stateID{e.State, e.DB, e.Name} }

// stateCopy belongs to one goroutine.
type stateCopy struct {
	from, to  *endpoint
	existing  Existing
	allowLoss bool
	progress  Progress

	copied []redis.StateEntry // by the last call of copyDefinitions
	counts map[string]int     // the entries of each state that the source has
	lost   map[string]string  // for each state, the first reason why it is incomplete
	told   map[string]bool
}

func (s *stateCopy) lose(state, format string, args ...any) {
	if s.lost == nil {
		s.lost, s.told = map[string]string{}, map[string]bool{}
	}
	if _, known := s.lost[state]; !known {
		s.lost[state] = fmt.Sprintf(format, args...)
	}
}

// verdict returns an error that names the lost state, or reports that if the loss is allowed.
func (s *stateCopy) verdict() error {
	var lines []string
	for _, state := range slices.Sorted(maps.Keys(s.lost)) {
		if lines = append(lines, state+": "+s.lost[state]); s.allowLoss && !s.told[state] {
			s.told[state] = true
			s.progress.report(Warning, "Warning: not copied in full: %s", lines[len(lines)-1])
		}
	}
	if len(lines) == 0 || s.allowLoss {
		return nil
	}
	return fmt.Errorf("not all state can be copied; --allow-loss accepts that\n  %s", strings.Join(lines, "\n  "))
}

// report reports what has been compared besides keys and functions.
func (s *stateCopy) report() {
	var parts []string
	for _, kind := range s.kinds() {
		if _, lost := s.lost[kind.Name]; kind.Compared && !lost && kind.Name != functionsState && s.counts[kind.Name] > 0 {
			parts = append(parts, fmt.Sprintf("%s (%d)", kind.Name, s.counts[kind.Name]))
		}
	}
	if len(parts) > 0 {
		s.progress.report(Compared, "The target also has the source's %s.", strings.Join(parts, ", "))
	}
}

// kinds returns the states of all nodes of the source, which may run different releases.
func (s *stateCopy) kinds() (kinds []redis.StateKind) {
	for _, l := range s.from.nodes {
		for _, kind := range s.from.states[l].kinds {
			if !slices.ContainsFunc(kinds, func(k redis.StateKind) bool { return k.Name == kind.Name }) {
				kinds = append(kinds, kind)
			}
		}
	}
	return kinds
}

func (s *stateCopy) count(state string, n int) {
	if s.counts == nil {
		s.counts = map[string]int{}
	}
	s.counts[state] += n
}

// readSource returns the union of the source's entries, each after those that it depends on.
func (s *stateCopy) readSource(ctx context.Context, final bool) ([]redis.StateEntry, error) {
	byState, digests := map[string][]redis.StateEntry{}, map[stateID]string{}
	for _, l := range s.from.nodes {
		n := s.from.states[l]
		shown, err := n.read(ctx, func(k redis.StateKind) bool { return final || k.Scope != scopeShard }, final)
		if err != nil {
			return nil, err
		}
		if shown.unsure {
			s.lose("any state", "%s refuses CACHESRV STATE, so it may have state that was not found: %v", l.Address, n.denied)
		}
		for state, why := range shown.hidden {
			s.lose(state, "the source does not show them: %v", why)
		}
		for _, e := range shown.entries {
			if digest, seen := digests[idOf(e)]; !seen {
				digests[idOf(e)], byState[e.State] = e.Digest, append(byState[e.State], e)
			} else if digest != e.Digest {
				s.lose(e.State, "%.100q differs between the shards of the source", e.Name)
			}
		}
	}
	var entries []redis.StateEntry
	for _, kind := range s.kinds() {
		entries = append(entries, byState[kind.Name]...)
	}
	return entries, nil
}

// busy reports whether a node with a registry has work in progress, which changes its keys.
func (s *stateCopy) busy(ctx context.Context) (bool, error) {
	for _, n := range s.from.states {
		if !n.registry {
			continue
		}
		if shown, err := n.read(ctx, func(k redis.StateKind) bool { return k.Scope == scopeShard }, true); err != nil || len(shown.entries) > 0 {
			return true, err
		}
	}
	return false, nil
}

// uncopied returns the entries that no command can create.
func uncopied(entries []redis.StateEntry) []redis.StateEntry {
	return slices.DeleteFunc(slices.Clone(entries), func(e redis.StateEntry) bool { return len(e.Create) > 0 })
}

// begin copies the state that precedes the keys, and fails if a loss is certain by then.
func (s *stateCopy) begin(ctx context.Context) error {
	entries, err := s.readSource(ctx, false)
	if err == nil {
		err = s.checkTarget(ctx, entries)
	}
	if err == nil {
		err = s.verdict()
	}
	if err == nil {
		err = s.copyDefinitions(ctx, entries, false)
	}
	if err != nil {
		return err
	}
	return s.verdict()
}

// checkTarget finds the states whose commands the target lacks, before anything is written.
func (s *stateCopy) checkTarget(ctx context.Context, entries []redis.StateEntry) error {
	n := s.to.states[s.to.nodes[0]]
	if !n.foreign {
		return nil
	}
	sample, err := s.sampleKeyStates(ctx)
	if err != nil {
		return err
	}
	checked := map[string]bool{}
	for _, e := range slices.Concat(entries, sample) {
		if checked[e.State] || len(e.Create) == 0 {
			continue
		}
		checked[e.State] = true
		reply, _, err := n.Try("COMMAND", "INFO", e.Create[0]) // after a refusal, the command itself will tell
		if err != nil {
			return err
		}
		if list := replyList(reply); len(list) == 1 && list[0] == nil {
			s.lose(e.State, "the target has no command %s", e.Create[0])
		}
	}
	return nil
}

var errSampled = errors.New("a key with state has been found")

// sampleKeyStates returns the state of some keys of the source, if any key has state.
func (s *stateCopy) sampleKeyStates(ctx context.Context) (sample []redis.StateEntry, err error) {
	used, err := s.from.keyspace()
	for _, db := range used.Databases() {
		if err != nil {
			break
		}
		err = s.from.scanKeyStates(ctx, db, func(names []string) error {
			states, err := s.from.keyStates(db, names)
			if sample = slices.Concat(states...); len(sample) > 0 {
				return errSampled
			}
			return err
		})
	}
	if errors.Is(err, errSampled) {
		return sample, nil
	}
	return nil, err
}

// finish copies and compares the final entries of the source. The keys are in place.
func (s *stateCopy) finish(ctx context.Context, entries []redis.StateEntry) error {
	for _, e := range entries {
		s.count(e.State, 1)
	}
	for _, e := range uncopied(entries) {
		s.lose(e.State, "the source still has some for %.100q, and they cannot be copied", e.Name)
	}
	for _, n := range s.from.states {
		if n.keysErr != nil {
			s.lose("the state of keys", "the source does not show it: %v", n.keysErr)
		}
	}
	if err := s.copyDefinitions(ctx, entries, true); err != nil {
		return err
	}
	return s.verdict()
}

// copyDefinitions gives every node of the target the entries whose phase has come, and removes those that it has copied
// before and that the source no longer has.
func (s *stateCopy) copyDefinitions(ctx context.Context, entries []redis.StateEntry, final bool) error {
	plan := statePlan{stateCopy: s, final: final, kinds: map[string]redis.StateKind{}, earlier: map[stateID]string{}}
	for _, kind := range s.kinds() {
		plan.kinds[kind.Name] = kind
	}
	plan.entries = slices.DeleteFunc(slices.Clone(entries), func(e redis.StateEntry) bool {
		return len(e.Create) == 0 || !final && plan.kinds[e.State].Scope == scopeShard
	})
	current := map[stateID]bool{}
	for _, e := range plan.entries {
		current[idOf(e)] = true
	}
	for _, e := range slices.Backward(s.copied) {
		if plan.earlier[idOf(e)] = e.Digest; !current[idOf(e)] && len(e.Remove) > 0 && s.existing != Keep {
			plan.dropped = append(plan.dropped, e)
		}
	}
	for _, l := range s.to.nodes {
		if err := plan.apply(ctx, s.to.states[l]); err != nil {
			return err
		}
	}
	s.copied = slices.DeleteFunc(plan.entries, func(e redis.StateEntry) bool { return !plan.due(e) || plan.kept[idOf(e)] })
	return nil
}

// statePlan is one call of copyDefinitions.
type statePlan struct {
	*stateCopy
	final   bool
	kinds   map[string]redis.StateKind
	entries []redis.StateEntry
	earlier map[stateID]string // the digests of the entries that were copied before
	dropped []redis.StateEntry // those of them that the source no longer has, dependents first
	kept    map[stateID]bool   // the target has its own entry of that name
}

func (p *statePlan) due(e redis.StateEntry) bool {
	return p.final || p.kinds[e.State].Phase == beforeKeys
}

// present returns the digests of a node's entries. A state that the node does not show cannot be verified, and so is lost.
func (p *statePlan) present(ctx context.Context, n *stateNode) (map[stateID]string, error) {
	shown, err := n.read(ctx, func(k redis.StateKind) bool {
		return k.Compared && countOf(p.entries, k.Name)+countOf(p.dropped, k.Name) > 0
	}, false)
	for state, why := range shown.hidden {
		p.lose(state, "the target does not show them: %v", why)
	}
	digests := map[stateID]string{}
	for _, e := range shown.entries {
		digests[idOf(e)] = e.Digest
	}
	return digests, err
}

// apply sends commands to a node until it has all entries. It first tries to replace an entry in place, then removes and
// creates it, and then creates the entries that went with it.
func (p *statePlan) apply(ctx context.Context, n *stateNode) error {
	const inPlace, anew, last = 0, 1, 3
	refused := map[stateID]bool{}
	for round := inPlace; ; round++ {
		present, err := p.present(ctx, n)
		if err != nil {
			return err
		}
		missing, err := p.missing(present, round == inPlace)
		if err != nil {
			return err
		}
		missing = slices.DeleteFunc(missing, func(e redis.StateEntry) bool { return refused[idOf(e)] })
		stale := slices.DeleteFunc(slices.Clone(p.dropped), func(e redis.StateEntry) bool { return present[idOf(e)] != e.Digest })
		if round == last || len(missing)+len(stale) == 0 {
			for _, e := range append(missing, stale...) {
				p.lose(e.State, "%.100q differs on %s", e.Name, n.Address)
			}
			return nil
		}
		for _, e := range stale {
			if _, err := p.run(n, e, e.Remove); err != nil {
				return err
			}
		}
		for _, e := range missing {
			if _, exists := present[idOf(e)]; exists && round == anew && len(e.Remove) > 0 {
				if _, err := p.run(n, e, e.Remove); err != nil {
					return err
				}
			}
			if refused[idOf(e)], err = p.run(n, e, e.Create); err != nil {
				return err
			}
		}
	}
}

// missing returns the entries to create. Those that cannot be compared are created once, in the first round.
func (p *statePlan) missing(present map[stateID]string, first bool) (list []redis.StateEntry, err error) {
	for _, e := range p.entries {
		digest, exists := present[idOf(e)]
		earlier, ours := p.earlier[idOf(e)]
		own := first && exists && digest != e.Digest && (!ours || earlier != digest)
		switch {
		case !p.kinds[e.State].Compared:
			if first && !ours && p.due(e) {
				list = append(list, e)
			}
		case own && p.existing == Refuse:
			return nil, fmt.Errorf("%s: the target has a different %.100q: choose --existing=keep or --existing=replace", e.State, e.Name)
		case own && p.existing == Keep:
			if p.kept == nil {
				p.kept = map[stateID]bool{}
			}
			p.kept[idOf(e)] = true
		case p.due(e) && digest != e.Digest && (!exists || !p.kept[idOf(e)]):
			list = append(list, e)
		}
	}
	return list, nil
}

// run sends a command of an entry. A refusal is a loss.
func (p *statePlan) run(n *stateNode, e redis.StateEntry, words []string) (refused bool, err error) {
	_, refusal, err := n.TryIn(e.DB, words...)
	if refusal != nil {
		p.lose(e.State, "the target has rejected %.100q: %v", e.Name, refusal)
	}
	return refusal != nil, err
}

// copyKeyStates adds entries to their keys on the target.
func (s *stateCopy) copyKeyStates(db int, entries []redis.StateEntry) error {
	var keys []string
	var requests [][]string
	for _, e := range entries {
		if len(e.Create) == 0 {
			s.lose(e.State, "%s has some, and they cannot be copied", copyKey{db, e.Name})
			continue
		}
		keys, requests = append(keys, e.Name), append(requests, e.Create)
	}
	entries = slices.DeleteFunc(slices.Clone(entries), func(e redis.StateEntry) bool { return len(e.Create) == 0 })
	replies, err := s.to.exchangeFor(db, keys, requests)
	for i, reply := range replies {
		if refused, is := reply.(resp.Refusal); is && !strings.Contains(string(refused), "no such key") { // it may have expired
			s.lose(entries[i].State, "the target has rejected those of %s: %v", copyKey{db, keys[i]}, refused)
		}
	}
	return err
}

// keyDifference returns the name of a state in which a key differs, or "". A state that is known to be lost does not count.
func (s *stateCopy) keyDifference(name string, source, target []redis.StateEntry) string {
	if s.from.states[s.from.owner(name)].keysErr != nil {
		return ""
	}
	hidden := s.to.states[s.to.owner(name)].keysErr
	for _, e := range slices.Concat(source, target) {
		if hidden != nil {
			s.lose(e.State, "the target does not show them: %v", hidden)
		}
		same := func(other redis.StateEntry) bool { return sameKeyState(e, other) }
		if _, lost := s.lost[e.State]; !lost && (!slices.ContainsFunc(source, same) || !slices.ContainsFunc(target, same)) {
			return e.State
		}
	}
	return ""
}

// sameKeyState compares the arguments of two entries, in any order, if one of them has no digest.
func sameKeyState(a, b redis.StateEntry) bool {
	if a.State != b.State || a.Digest != "" && b.Digest != "" {
		return a.State == b.State && a.Digest == b.Digest
	}
	return slices.Equal(slices.Sorted(slices.Values(a.Create)), slices.Sorted(slices.Values(b.Create)))
}

// copyAllKeyStates copies and compares the state of all keys of a database. The target has the keys, and nothing writes to them.
func (s *stateCopy) copyAllKeyStates(ctx context.Context, db int) error {
	return s.from.scanKeyStates(ctx, db, func(names []string) error { return s.copyAndCompare(db, names) })
}

func (s *stateCopy) copyAndCompare(db int, names []string) error {
	source, err := s.from.keyStates(db, names)
	entries := slices.Concat(source...)
	if err != nil || len(entries) == 0 {
		return err
	}
	if err := s.copyKeyStates(db, entries); err != nil {
		return err
	}
	target, err := s.to.keyStates(db, names)
	if err != nil {
		return err
	}
	for i, name := range names {
		for _, e := range source[i] {
			s.count(e.State, 1)
		}
		state := s.keyDifference(name, source[i], target[i])
		if state == "" {
			continue
		}
		ttl, err := s.from.exchange(db, [][]string{{"PTTL", name}})
		if err != nil {
			return err
		}
		if left, _ := ttl[0].(int64); left == -1 || left > ttlSlack.Milliseconds() { // otherwise it may have expired on the target
			return errors.Join(errDiffer, fmt.Errorf("%s has other %s", copyKey{db, name}, state))
		}
	}
	return nil
}
