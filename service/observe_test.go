//go:build linux

package service

import (
	"testing"

	"github.com/cachesrv/cachesrv/service/metrics"
)

func TestReplicasGetTheLagOfTheirOwnPrimary(t *testing.T) {
	c := &cache{Shards: []*shard{
		{Primary: "b", Nodes: []*node{{ID: "a", Address: "127.10.0.1"}, {ID: "b", Address: "127.10.0.2"}}},
		{Primary: "c", Nodes: []*node{{ID: "c", Address: "127.10.0.3"}, {ID: "d", Address: "127.10.0.4"}}},
	}}
	var nodes []*asked
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			nodes = append(nodes, &asked{cache: c, node: n, Reading: metrics.Reading{Figures: map[string]float64{}}})
		}
	}
	nodes[0].link = &link{} // the only one that answered
	nodes[0].Figures = metrics.InfoFigures("role:master\r\nslave0:ip=127.10.0.2,port=6379,state=online,offset=1,lag=0,lag_ms=62000\r\n")
	addLags(nodes)
	if nodes[1].Figures["primary.lag_ms"] != 62000 || nodes[2].Figures != nil || nodes[3].Figures != nil {
		t.Errorf("%v, %v, %v", nodes[1].Figures, nodes[2].Figures, nodes[3].Figures)
	}
}
