// Pub/sub between the nodes of a cluster: PUBLISH reaches subscribers on all nodes, SPUBLISH those on the slot's shard.

package clusternode

import "encoding/binary"

// A message to other nodes consists of its kind, the length of the channel name, the name and the payload.
const (
	CastAll   byte = 'p'
	CastShard byte = 's'
	castHead       = 5
)

// Broadcast sends a message to the other nodes that may have subscribers. It does not wait for them.
func (n *Node) Broadcast(kind byte, channel, payload []byte) {
	m, r := n.repl.Group.Present(), n.Routes.Load()
	if m == nil || r.Shard == nil {
		return
	}
	text := make([]byte, 0, castHead+len(channel)+len(payload))
	text = binary.BigEndian.AppendUint32(append(text, kind), uint32(len(channel)))
	text = append(append(text, channel...), payload...)
	if kind == CastAll {
		m.Cast(text, r.state.Members())
		return
	}
	m.Cast(text, r.Shard.Group.Members)
}

// receive delivers a message from another node to local subscribers.
func (n *Node) receive(text []byte) {
	if len(text) < castHead || uint64(len(text)-castHead) < uint64(binary.BigEndian.Uint32(text[1:])) {
		return
	}
	name := int(binary.BigEndian.Uint32(text[1:]))
	channel, payload := text[castHead:][:name], text[castHead+name:]
	switch text[0] {
	case CastAll:
		n.host.Publish(channel, payload)
	case CastShard:
		n.host.PublishShard(channel, payload)
	}
}
