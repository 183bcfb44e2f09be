// In a cluster, MIGRATE deletes its keys only once the target's replicas have them.

package migrate

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// waitStep is how often the number of replicas is read again: the target drops a stalled one from its in-sync set.
const waitStep = 100 * time.Millisecond

func errUnreplicated(why any) error {
	return command.Errorf("NOREPLICAS the keys stay on this node, because %v", why)
}

// neededReplicas returns how many of the target's replicas must acknowledge the keys.
func (c client) neededReplicas(o *migrateOptions) (int, error) {
	if c.Server.Shards == nil || o.copy {
		return 0, nil
	}
	n, err := c.Server.Shards.TargetReplicas(c.Keys[0].Slot(), o.to.Host, o.to.Port)
	if err != nil {
		return 0, errUnreplicated(err)
	}
	return n, nil
}

// prepareWait fails if the keys cannot be replicated on the target now. Otherwise it sets o.waitInCluster.
func (c client) prepareWait(o *migrateOptions) error {
	_, err := c.neededReplicas(o)
	if err == nil && c.Server.Shards != nil {
		o.waitInCluster = c.Server.Shards.TargetWait(c.Keys[0].Slot(), o.to.Host, o.to.Port)
	}
	return err
}

// secure waits for the target's replicas. If they do not get the keys that it has taken, those are withdrawn and no longer
// count as taken. answered is as for sendKeys, before and after.
func (c client) secure(m *migration, o *migrateOptions, there []int, taken []bool, answered bool) (bool, error) {
	if n, err := c.neededReplicas(o); n == 0 && err == nil || !slices.Contains(taken, true) {
		return answered, nil
	}
	if !answered {
		clear(taken)
		return false, nil
	}
	answered, err := c.awaitReplicas(m, o)
	if err != nil {
		answered = answered && c.withdraw(m, there, taken)
		clear(taken)
	}
	return answered, err
}

// awaitReplicas uses WAIT, which targets of all releases have.
func (c client) awaitReplicas(m *migration, o *migrateOptions) (answered bool, err error) {
	step := max(min(waitStep, m.timeout/2).Milliseconds(), 1)
	for end := time.Now().Add(min(m.timeout, command.ReplicaPause)); ; {
		needed, err := c.neededReplicas(o)
		if err != nil {
			return true, err
		}
		if m.begin([]byte("WAIT"), command.Number(needed), command.Number(step)); m.to.Flush() != nil {
			return false, errMigrateWrite
		}
		reply, err := m.answer()
		if err != nil {
			return false, errMigrateRead
		}
		switch acked, err := strconv.Atoi(strings.TrimPrefix(reply, ":")); {
		case strings.HasPrefix(reply, "-NOPERM"):
			if err := o.waitInCluster(); err != nil {
				return true, errUnreplicated(err)
			}
			return true, nil
		case err != nil:
			return true, errUnreplicated("the target refuses WAIT: " + reply[1:])
		case acked >= needed:
			return true, nil
		case time.Now().After(end):
			return true, errUnreplicated("a replica of the target has not acknowledged them in time")
		}
	}
}

// withdraw deletes the target's copies, which would reappear if a client deleted the keys here. Unlike a DEL, restoring a
// value that has expired causes no key event.
func (c client) withdraw(m *migration, there []int, taken []bool) (answered bool) {
	var w rdb.Writer
	sent := 0
	for n, i := range there {
		if n < len(taken) && taken[n] {
			w.Out = w.Out[:0]
			c.WritePayload(&w, c.Tx.Find(c.DB, c.Keys[i]))
			m.begin([]byte("RESTORE-ASKING"), c.Keys[i].Name, []byte("1"), w.Out, []byte("REPLACE"), []byte("ABSTTL"))
			sent++
		}
	}
	_, err := m.refusals(sent)
	return err == nil
}
