//go:build linux

package monitor

import (
	"bufio"
	"errors"
	"net"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/metrics"
)

func TestReplicasGetTheLagOfTheirOwnPrimary(t *testing.T) {
	c := &records.Cache{Shards: []*records.Shard{
		{Primary: "b", Nodes: []*records.Node{{ID: "a", Address: "127.10.0.1"}, {ID: "b", Address: "127.10.0.2"}}},
		{Primary: "c", Nodes: []*records.Node{{ID: "c", Address: "127.10.0.3"}, {ID: "d", Address: "127.10.0.4"}}},
	}}
	var nodes []*sample
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			nodes = append(nodes, &sample{cache: c, node: n, Reading: metrics.Reading{Figures: map[string]float64{}}})
		}
	}
	nodes[0].link = &machine.Conn{} // the only one that answered
	nodes[0].Figures = metrics.InfoFigures("role:master\r\nslave0:ip=127.10.0.2,port=6379,state=online,offset=1,lag=0,lag_ms=62000\r\n")
	addLags(nodes)
	if nodes[1].Figures["primary.lag_ms"] != 62000 || nodes[2].Figures != nil || nodes[3].Figures != nil {
		t.Errorf("%v, %v, %v", nodes[1].Figures, nodes[2].Figures, nodes[3].Figures)
	}
}

func TestPrimariesOfASecondaryGetTheLagOfTheWorstShard(t *testing.T) {
	c := &records.Cache{Membership: &records.Membership{Role: records.MemberSecondary}, Shards: []*records.Shard{
		{Primary: "a", Nodes: []*records.Node{{ID: "a"}, {ID: "b"}}}, {Primary: "c", Nodes: []*records.Node{{ID: "c"}}},
	}}
	var nodes []*sample
	for id, info := range map[string]string{"a": "global_lag_ms:40", "b": "role:slave", "c": "global_lag_ms:2500"} {
		_, n := c.Find(id)
		nodes = append(nodes, &sample{cache: c, node: n, Reading: metrics.Reading{Figures: metrics.InfoFigures(info)}})
	}
	addGlobalLags(nodes)
	for _, a := range nodes {
		if lag, has := a.Figures[metrics.GlobalLag]; has != (a.node.ID != "b") || has && lag != 2.5 {
			t.Errorf("%s: %v", a.node.ID, a.Figures)
		}
	}
}

// saslServer answers a login with a status, and the request for statistics that follows with two of them.
func saslServer(t *testing.T, status byte) *machine.Conn {
	ours, theirs := net.Pipe()
	t.Cleanup(func() { ours.Close() })
	go func() {
		defer theirs.Close()
		server := &machine.Conn{Socket: theirs, In: bufio.NewReader(theirs)}
		if key, value, err := server.ReadFrame(); err != nil || key != "PLAIN" || value != "\x00"+machine.ServiceUser+"\x00secret" {
			return
		}
		if _, err := theirs.Write(append([]byte{0x81, machine.OpcodeSASLAuth, 0, 0, 0, 0, 0, status}, make([]byte, 16)...)); err != nil {
			return
		}
		if _, _, err := server.ReadFrame(); err == nil { // the client reports what is missing
			_ = errors.Join(server.SendFrame(machine.OpcodeStat, "cmd_get", "5"), server.SendFrame(machine.OpcodeStat, "bytes", "7"), server.SendFrame(machine.OpcodeStat, "", ""))
		}
	}()
	return &machine.Conn{Socket: ours, In: bufio.NewReader(ours)}
}

func TestReadingOfAMemcachedWithSASL(t *testing.T) {
	a := &sample{cache: &records.Cache{CacheSpec: records.CacheSpec{Engine: records.EngineMemcached, Secret: "secret", SASLPassword: "token"}}, link: saslServer(t, 0)}
	if err := a.ask(); err != nil || a.Figures["cmd_get"] != 5 || a.Figures["bytes"] != 7 {
		t.Errorf("%v, %v", a.Figures, err)
	}
	if a.link = saslServer(t, 0x20); a.ask() == nil {
		t.Error("a refused login is no error")
	}
}
