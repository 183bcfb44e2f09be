//go:build linux

// Reservation: the record of purchased reserved nodes.

package records

import (
	"time"

	"github.com/cachesrv/cachesrv/service/nodetype"
)

// Reservation keeps the prices of its purchase, whatever becomes of the price table.
type Reservation struct {
	ID       string
	Offering nodetype.Offering
	Count    int
	Memory   int64 // of one node
	Start    time.Time
	Tags     map[string]string `json:",omitempty"`
}

func (r *Reservation) SetTags(tags map[string]string) { r.Tags = tags }

// Active reports whether its term includes a time.
func (r *Reservation) Active(now time.Time) bool { return now.Before(r.Start.Add(r.Offering.Term())) }
