//go:build linux

// The steps that only the primary region takes.

package global

import (
	"slices"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

// lead makes the next edit that the reports or the state of the primary group c call for.
func lead(s *state.State, g *records.GlobalDatastore, c *records.Cache) error {
	if shards := ShardsOf(c); !slices.Equal(shards, g.Shards) || c.WantsToken() != g.AuthToken {
		return Edit(s, g, func(d Draft) { d.Shards, d.AuthToken = shards, c.WantsToken() })
	}
	if g.Failover != nil {
		return advanceFailover(s, g)
	}
	switch resharding := c.Unbalanced || c.LosesShards(); {
	case resharding && g.Resharding == nil: // a crash has separated the two records, or a forced failover has inherited it
		return Edit(s, g, func(d Draft) { d.Resharding = &records.GlobalResharding{} })
	case !resharding && g.Resharding != nil && idle(c):
		return Edit(s, g, func(d Draft) {
			d.Resharding = nil
			d.Eventf("Resharding of global datastore %s has ended with %d node groups", d.ID, len(d.Shards))
		})
	}
	for _, m := range g.Members {
		if !m.Associated && reportOf(s, g, m.Token).Settled {
			return Edit(s, g, func(d Draft) {
				if d.MemberWith(m.Token).Associated = true; m.Token != d.Primary {
					d.Eventf("%s is in sync with global datastore %s", Name(&m), d.ID)
				}
			})
		}
	}
	return nil
}

// mayApplySpec orders a modification so that a secondary never has less memory than the primary: the secondaries grow
// first, and shrink last. Changes that leave the memory alone, such as a new version, also reach them first.
func mayApplySpec(s *state.State, g *records.GlobalDatastore, c *records.Cache) bool {
	if !g.Leads() {
		return !shrinks(s, g, c) || reportOf(s, g, g.Primary).Applied
	}
	return shrinks(s, g, c) || !slices.ContainsFunc(g.Secondaries(), func(m records.GlobalMember) bool { return !reportOf(s, g, m.Token).Prepared })
}
