// The monthly cost of a plan, at the operator's prices.

package estimate

import (
	"fmt"

	"github.com/cachesrv/cachesrv/service/nodetype"
)

// Cost is for an average month.
type Cost struct {
	Currency string         `json:"currency,omitempty"`
	Total    float64        `json:"total"`
	Nodes    float64        `json:"nodes"`
	Backups  float64        `json:"backups"`
	Reserved []ReservedCost `json:"reserved,omitempty"`
}

// ReservedCost is the total if all nodes are reserved with one offering.
type ReservedCost struct {
	Years int     `json:"years"`
	Type  string  `json:"offering_type"`
	Total float64 `json:"total"`
}

// Cost prices the nodes and a number of snapshots. It takes a snapshot to be as large as the data in memory, which is
// an upper bound.
func (p Plan) Cost(prices *nodetype.Prices, engine string, snapshots int) (*Cost, error) {
	hourly, known := prices.Rate(p.Type.Name, engine)
	if !known {
		return nil, fmt.Errorf("no price for %s with %s, which this cache needs", p.Type.Name, engine)
	}
	perGB, known := prices.Rate(nodetype.BackupItem, engine)
	if !known && snapshots > 0 {
		return nil, fmt.Errorf("no price for the item %s", nodetype.BackupItem)
	}
	nodes := float64(p.Nodes)
	c := &Cost{Currency: prices.Currency, Nodes: nodes * hourly * nodetype.HoursPerMonth, Backups: float64(snapshots) * float64(p.Data) / (1 << 30) * perGB}
	c.Total = c.Nodes + c.Backups
	for _, o := range prices.Offerings {
		if o.NodeType == p.Type.Name && o.Engine == engine {
			c.Reserved = append(c.Reserved, ReservedCost{o.Years, o.Type(), nodes*o.Monthly() + c.Backups})
		}
	}
	return c, nil
}
