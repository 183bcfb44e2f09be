// The list of hosts.

package console

import (
	"fmt"

	"github.com/cachesrv/cachesrv/service/api"
)

func (v *visit) hosts() (*screen, error) {
	out, err := ask[api.DescribeHostsOutput](v, "", "DescribeHosts")
	if err != nil {
		return nil, err
	}
	t := &table{Columns: []string{"Host", "State", "Zone", "Memory", "Nodes"}}
	for _, h := range out.Hosts {
		memory := ""
		if h.MemoryMB != nil {
			memory = fmt.Sprintf("%d of %d MB free", orZero(h.MemoryLeftMB), *h.MemoryMB)
		}
		var nodes []string
		for _, n := range h.CacheNodes {
			nodes = append(nodes, n.CacheClusterId+" ("+n.CurrentRole+")")
		}
		state := status(h.Status)
		if h.DrainStatus != "" {
			state.Text += ", " + h.DrainStatus
		}
		t.add(text(h.Address), state, text(h.AvailabilityZone), text(memory), listed(nodes))
	}
	return &screen{Title: "Hosts", Search: true, Sections: []section{{Table: t, Live: 5}}}, nil
}
