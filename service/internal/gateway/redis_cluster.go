//go:build linux

// The cluster that clients see: one shard, with the endpoint as its primary and the reader endpoint as its replica.

package gateway

import (
	"crypto/sha1"
	"encoding/hex"
	"fmt"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// publicNode is an endpoint in the role of a node.
type publicNode struct {
	id, host string
	port     int
}

// publicID derives an ID that stays the same when the gateway is replaced.
func publicID(name string) string {
	sum := sha1.Sum([]byte(name))
	return hex.EncodeToString(sum[:])
}

// publicNodes returns the primary, and the replica if there is a reader endpoint.
func (s *activeSettings) publicNodes() (nodes []publicNode) {
	for _, endpoint := range []string{s.Endpoint, s.ReaderEndpoint} {
		if host, port := splitAddress(endpoint); port != 0 {
			nodes = append(nodes, publicNode{publicID(endpoint), host, port})
		}
	}
	return nodes
}

// endpoint returns the endpoint that the client has connected to.
func (s *redisSession) endpoint() string {
	settings := s.c.g.settings.Load()
	if s.c.reader && settings.ReaderEndpoint != "" {
		return settings.ReaderEndpoint
	}
	return settings.Endpoint
}

func (s *redisSession) publicNodes() []publicNode { return s.c.g.settings.Load().publicNodes() }

// CLUSTER SLOTS
func cmdCLUSTERSLOTS(s *redisSession, _ [][]byte) error {
	nodes := s.publicNodes()
	b := appendAllSlots(resp.AppendArray(resp.AppendArray(nil, 1), 2+len(nodes)))
	for _, n := range nodes {
		b = resp.AppendInt(resp.AppendBulkString(resp.AppendArray(b, 4), n.host), int64(n.port))
		b = resp.AppendMap(resp.AppendBulkString(b, n.id), s.v3, 0)
	}
	return s.answer(b)
}

// CLUSTER SHARDS
func cmdCLUSTERSHARDS(s *redisSession, _ [][]byte) error {
	return s.answer(appendShards(nil, s.v3, s.publicNodes()))
}

// CLUSTER NODES
func cmdCLUSTERNODES(s *redisSession, _ [][]byte) error {
	return s.answer(resp.AppendVerbatim(nil, s.v3, "txt", describeNodes(s.publicNodes(), publicID(s.endpoint()))))
}

// CLUSTER INFO
func cmdCLUSTERINFO(s *redisSession, _ [][]byte) error {
	return s.answer(resp.AppendVerbatim(nil, s.v3, "txt", fmt.Sprintf("cluster_state:ok\r\ncluster_slots_assigned:%[1]d\r\ncluster_slots_ok:%[1]d\r\n"+
		"cluster_slots_pfail:0\r\ncluster_slots_fail:0\r\ncluster_known_nodes:%d\r\ncluster_size:1\r\ncluster_current_epoch:1\r\ncluster_my_epoch:1\r\n",
		core.SlotCount, len(s.publicNodes()))))
}

// CLUSTER MYID
func cmdCLUSTERMYID(s *redisSession, _ [][]byte) error {
	return s.answer(resp.AppendBulkString(nil, publicID(s.endpoint())))
}

// CLUSTER MYSHARDID
func cmdCLUSTERMYSHARDID(s *redisSession, _ [][]byte) error {
	return s.answer(resp.AppendBulkString(nil, publicID(s.publicNodes()[0].id)))
}

// CLUSTER KEYSLOT key
func cmdCLUSTERKEYSLOT(s *redisSession, args [][]byte) error {
	return s.answer(resp.AppendInt(nil, int64(core.Slot(args[2]))))
}

// ROLE
func cmdROLE(s *redisSession, _ [][]byte) error {
	primary := s.publicNodes()[0]
	if publicID(s.endpoint()) == primary.id {
		return s.answer(resp.AppendArray(resp.AppendInt(resp.AppendBulkString(resp.AppendArray(nil, 3), "master"), 0), 0))
	}
	b := resp.AppendBulkString(resp.AppendBulkString(resp.AppendArray(nil, 5), "slave"), primary.host)
	return s.answer(resp.AppendInt(resp.AppendBulkString(resp.AppendInt(b, int64(primary.port)), "connected"), 0))
}

func appendAllSlots(b []byte) []byte { return resp.AppendInt(resp.AppendInt(b, 0), core.SlotCount-1) }

func appendShards(b []byte, v3 bool, nodes []publicNode) []byte {
	b = resp.AppendMap(resp.AppendArray(b, 1), v3, 2)
	b = appendAllSlots(resp.AppendArray(resp.AppendBulkString(b, "slots"), 2))
	b = resp.AppendArray(resp.AppendBulkString(b, "nodes"), len(nodes))
	role := "master"
	for _, n := range nodes {
		b = resp.AppendMap(b, v3, 8)
		for _, word := range []string{"id", n.id, "ip", n.host, "endpoint", n.host, "role", role, "health", "online"} {
			b = resp.AppendBulkString(b, word)
		}
		b = resp.AppendInt(resp.AppendBulkString(b, "port"), int64(n.port))
		b = resp.AppendInt(resp.AppendBulkString(b, "tls-port"), int64(n.port))
		b = resp.AppendInt(resp.AppendBulkString(b, "replication-offset"), 0)
		role = "replica"
	}
	return b
}

func describeNodes(nodes []publicNode, self string) (text string) {
	for i, n := range nodes {
		flags, primary, slots := "master", "-", fmt.Sprintf(" 0-%d", core.SlotCount-1)
		if i > 0 {
			flags, primary, slots = "slave", nodes[0].id, ""
		}
		if n.id == self {
			flags = "myself," + flags
		}
		text += fmt.Sprintf("%s %s:%d@0 %s %s 0 0 1 connected%s\n", n.id, n.host, n.port, flags, primary, slots)
	}
	return text
}
