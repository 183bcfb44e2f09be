// Messages between the nodes of a cluster: PUBLISH reaches subscribers of all nodes, SPUBLISH those of the slot's shard.

package redis

import (
	"encoding/binary"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
)

// A message to other nodes: what it is, the length of the channel's name, the name, the payload.
const (
	castAll   byte = 'p'
	castShard byte = 's'
	castHead       = 5
)

// spread hands a message to the other nodes that may have subscribers. It does not wait for them.
func (n *clusterNode) spread(kind byte, channel, payload []byte) {
	m, r := n.e.group.Present(), n.routes.Load()
	if m == nil || r.shard == nil {
		return
	}
	text := make([]byte, 0, castHead+len(channel)+len(payload))
	text = binary.BigEndian.AppendUint32(append(text, kind), uint32(len(channel)))
	text = append(append(text, channel...), payload...)
	if kind == castAll {
		m.Cast(text, r.state.Members())
		return
	}
	m.Cast(text, r.shard.Group.Members)
}

// hear hands a message of another node to this one's subscribers.
func (n *clusterNode) hear(text []byte) {
	if len(text) < castHead || uint64(len(text)-castHead) < uint64(binary.BigEndian.Uint32(text[1:])) {
		return
	}
	name := int(binary.BigEndian.Uint32(text[1:]))
	channel, payload := text[castHead:][:name], text[castHead+name:]
	switch text[0] {
	case castAll:
		n.e.registry.Publish(channel, payload)
	case castShard:
		n.e.registry.PublishShard(channel, payload)
	}
}

// leaveShardChannels ends subscriptions to channels of slots that this node's shard does not serve any more, and tells the subscribers.
func (e *Engine) leaveShardChannels(gone *core.Slots) {
	s := e.server.Load()
	if s == nil || e.registry.shards.Size() == 0 {
		return
	}
	s.Conns(func(conn *engine.Conn) bool {
		c, ok := conn.Session().(*client)
		if !ok || c.subscriptions()[toShards] == 0 {
			return true
		}
		conn.Post(func(w *engine.Worker) {
			var names []string
			c.everySubscription(func(k kind, name string) bool {
				if k == toShards && gone.Has(core.Slot([]byte(name))) {
					names = append(names, name)
				}
				return true
			})
			c.W = w
			for _, name := range names {
				c.unsubscribe(toShards, []byte(name))
			}
			c.W = nil
		})
		return true
	})
}
