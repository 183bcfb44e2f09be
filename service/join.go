//go:build linux

// How servers become a cluster, and new ones a part of it.

package service

import (
	"context"
	"errors"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"
)

// form makes a cluster of the servers, which have their slots first, so that all data that they begin with is in its place. Replicas that not every shard has join later. If it fails
// half way, they begin anew: nobody has been told of them.
func (k *keeper) form(c *cache) {
	each, there := mostReplicas+1, make([][]*node, len(c.Shards))
	for i, sh := range c.Shards {
		there[i] = k.there(sh)
		each = min(each, len(there[i]))
		words := []string{"CLUSTER", "ADDSLOTSRANGE"}
		for first, last := range slotRanges(sh.Slots) {
			words = append(words, strconv.Itoa(first), strconv.Itoa(last))
		}
		if err := k.members[sh.Primary].command(words...); err != nil && !strings.Contains(err.Error(), "already busy") { // it has them
			k.log.Debug("cannot assign slots to a server: retrying", "node", sh.Primary, "error", err)
			return
		}
	}
	words := []string{"create", "--replicas=" + strconv.Itoa(each-1)}
	for i := range each { // first all primaries, then a replica of each, and so on
		for _, nodes := range there {
			words = append(words, c.at(nodes[i].Address))
		}
	}
	k.runCluster(c, func(err error) {
		if err == nil {
			k.change(func(c *cache) {
				c.Formed = true
				for i, sh := range c.Shards {
					for _, n := range there[i][:each] {
						sh.node(n.ID).Joined = true
					}
				}
			})
			return
		}
		k.log.Error("the servers failed to form a cluster: starting over", "error", err)
		k.beginAnew()
	}, words...)
}

// halfWay tells that all servers have been up for a while without becoming a cluster that works: one was lost on the way, or before a replica had the data to take its place.
func (k *keeper) halfWay(c *cache) bool {
	whole := true
	for _, sh := range c.Shards {
		led := slices.ContainsFunc(sh.Nodes, func(n *node) bool { return k.members[n.ID].now.leads })
		whole = whole && led
		for _, n := range sh.Nodes {
			m := k.members[n.ID]
			if !m.away && !m.up() {
				k.halves = time.Time{}
				return false
			}
			whole = whole && (m.away || m.now.leads || n.Joined && led)
		}
	}
	switch {
	case whole:
		k.halves = time.Time{}
	case k.halves.IsZero():
		k.halves = time.Now()
	}
	return !whole && time.Since(k.halves) > 2*long
}

// beginAnew removes all servers of a cache that nobody has been told of. They are no cluster any more before the first one goes: who takes over in between makes another one of them.
func (k *keeper) beginAnew() {
	if k.change(func(c *cache) {
		c.Formed = false
		for _, sh := range c.Shards {
			sh.disband()
		}
	}) == nil {
		return
	}
	for _, m := range k.members {
		k.remove(m)
	}
}

// disband has all nodes of a shard join the cluster anew.
func (sh *shard) disband() {
	for _, n := range sh.Nodes {
		n.Joined = false
	}
}

// there gives the primary of a shard, and the replicas whose hosts are not silent.
func (k *keeper) there(sh *shard) []*node {
	list := []*node{sh.node(sh.Primary)}
	for _, n := range sh.Nodes {
		if n.ID != sh.Primary && !k.members[n.ID].away {
			list = append(list, n)
		}
	}
	return list
}

func (k *keeper) join(c *cache, sh *shard, n *node, known string) {
	words := []string{"add", known, c.at(n.Address)}
	if n.ID != sh.Primary {
		words = append(words, "--replica-of="+c.at(sh.node(sh.Primary).Address))
	}
	k.runCluster(c, func(err error) {
		if err != nil && k.s.ctx.Err() != nil {
			return // the next service goes on
		}
		if err != nil {
			k.log.Error("cannot add a node to the cluster: retrying", "node", n.ID, "error", err)
			view := k.view(c)
			if line := lineAt(view, c.at(n.Address)); !strings.Contains(line, "master") || leadsNothing(line) {
				if view != "" {
					k.startOver(sh, n)
				}
				return
			} // else it took over before its joining was on record, and may have the only data
		}
		k.changeNode(n.ID, func(n *node) { n.Joined = true })
	}, words...)
}

// startOver frees a node from what it has begun. It may have come half way, or have data of before its host was lost, which is removed if the node itself says that it serves no slots.
func (k *keeper) startOver(sh *shard, n *node) {
	m := k.members[n.ID]
	err := m.command("CLUSTER", "RESET")
	if err == nil || n.ID == sh.Primary {
		return
	}
	if own, _ := m.slots(); own == "" && m.link != nil {
		k.remove(m)
	}
}

// runCluster runs `cachesrv cluster` with words.
func (k *keeper) runCluster(c *cache, then func(err error), words ...string) {
	words = append([]string{"cluster", words[0], "--user=" + serviceUser}, words[1:]...)
	if c.TLS {
		words = append(words, "--tls", "--cacert="+k.s.ca.path())
	}
	k.beside("cluster "+words[1], func(ctx context.Context) error {
		run := exec.CommandContext(ctx, k.s.options.Program, words...)
		run.Env = []string{"REDISCLI_AUTH=" + c.Secret}
		out, err := run.CombinedOutput()
		if err != nil {
			err = errors.Join(err, errors.New(strings.TrimSpace(string(out))))
		}
		return err
	}, then)
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if slices.ContainsFunc(words, func(word string) bool { return word[strings.IndexByte(word, '=')+1:] == c.at(n.Address) }) {
				k.job.needs = append(k.job.needs, n.ID)
			}
		}
	}
}
