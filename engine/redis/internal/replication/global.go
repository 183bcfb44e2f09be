// Global: this server's part in a global datastore, which replicates each shard from one region to others.
//
// All regions share one replication stream, with the same IDs and offsets. The local primary of a region that does not
// accept writes is a head: internally a replica, whose link leads to the primary region (secondary) or nowhere (fenced).
// Its clients, its replicas and its group see a primary that refuses writes, so local failovers work as in any region.

package replication

import (
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
)

// The values of global-role.
const (
	roleNone      = "none"
	rolePrimary   = "primary"
	roleFenced    = "fenced"
	roleSecondary = "secondary"
)

// globalConfig is one reading of the settings. It is immutable.
type globalConfig struct {
	role           string
	region         string
	epoch          int64
	upstream       string // "host port"
	user, password string
	secondaries    string // separated by spaces
}

// globalSettings are the settings of globalConfig.
var globalSettings = []string{"global-role", "global-region", "global-epoch", "global-upstream", "global-user", "global-auth", "global-secondaries"}

// readGlobalConfig reads the role first, because a reload sets it last.
func readGlobalConfig(s *config.Settings) *globalConfig {
	return &globalConfig{role: s.Get("global-role"), region: s.Get("global-region"), epoch: s.Int("global-epoch"), upstream: s.Get("global-upstream"),
		user: s.Get("global-user"), password: s.Get("global-auth"), secondaries: s.Get("global-secondaries")}
}

func (c *globalConfig) member() bool      { return c.role != roleNone }
func (c *globalConfig) readOnly() bool    { return c.role == roleFenced || c.role == roleSecondary }
func (c *globalConfig) servesLinks() bool { return c.role == rolePrimary || c.role == roleFenced }

// Global applies the global-* settings. Its methods may be called from any goroutine.
type Global struct {
	mgr     *Manager
	config  atomic.Pointer[globalConfig] // stored under Replica.changing, before the role changes
	applied atomic.Pointer[globalConfig] // the same after the role has changed
	started atomic.Bool                  // the data is loaded, and the server has its first role
	lag     upstreamLag

	savedCopy atomic.Pointer[string] // the file that was last saved before a full sync from the primary region
	suspended bool                   // a head is handing over, so its stream must not grow; guarded by Replica.changing

	mu      sync.Mutex            // guards serving; a leaf
	serving map[string]core.Slots // by secondary region: the slots that this shard may serve there
}

func (g *Global) init(mgr *Manager) {
	g.mgr = mgr
	first := readGlobalConfig(mgr.settings)
	g.config.Store(first)
	g.applied.Store(first)
}

// followSettings subscribes to changes. They are applied in the background, because a role change waits for the store.
func (g *Global) followSettings() {
	for _, name := range globalSettings {
		g.mgr.settings.OnChange(name, func(string) { g.mgr.data.Start("global role", g.reconfigure) })
	}
}

// ReadOnly reports whether this server's region refuses writes.
func (g *Global) ReadOnly() bool { return g.config.Load().readOnly() }

// Member reports whether this server is in a global datastore.
func (g *Global) Member() bool { return g.config.Load().member() }

// start is called once the server has its first role. It applies what has changed while the data was loading.
func (g *Global) start() {
	if g.config.Load().member() {
		g.mgr.removeSpooled()
		g.mgr.ExpectReplicas()
	}
	g.started.Store(true)
	g.reconfigure()
}

// reconfigure brings the server's role in line with the settings.
func (g *Global) reconfigure() {
	if !g.started.Load() {
		return
	}
	mgr, f := g.mgr, g.mgr.Replica
	f.changing.Lock()
	defer f.changing.Unlock()
	was, now := g.config.Load(), readGlobalConfig(mgr.settings)
	if *now == *was {
		return
	}
	if now.member() { // every node records the stream, because it may have to serve another region after a failover
		mgr.ExpectReplicas()
	}
	if now.role != was.role {
		mgr.log.Info("The role of this server's region has changed", "was", was.role, "is", now.role, "epoch", now.epoch)
		g.lag.reset(mgr.clock())
	}
	g.config.Store(now)
	if !now.servesLinks() {
		g.dropLinks("this region is no longer the primary")
	}
	if f.Leads() {
		if err := f.lead(); err != nil {
			mgr.log.Error("Cannot apply global-role", "error", err)
			return
		}
	}
	g.applied.Store(now)
	if m := mgr.Group.Present(); m != nil && mgr.clustered() {
		m.TellAgain() // which keys are hidden or removed depends on the role
	}
}

// suspend stops or resumes the link of a head, so that a replica can catch up with it and take over.
func (g *Global) suspend(on bool) {
	f := g.mgr.Replica
	f.changing.Lock()
	defer f.changing.Unlock()
	if g.suspended = on; !f.head.Load() {
		return
	}
	if err := f.lead(); err != nil {
		g.mgr.log.Warn("Cannot resume replication from the primary region", "error", err)
	}
}

// Leads reports whether this server is the primary of its region: it accepts writes, or is a head.
func (f *Replica) Leads() bool { return !f.Following.Load() || f.head.Load() }

// IsHead reports whether this server is the primary of a region that refuses writes.
func (f *Replica) IsHead() bool { return f.head.Load() }

// becomeHead makes the server a head, or restarts the link of one. When it returns, running writes have finished, and
// neither expiry nor eviction changes the data. changing is held.
func (f *Replica) becomeHead() error {
	mgr, g := f.mgr, &f.mgr.Global
	f.disconnect()
	if !f.head.Swap(true) {
		g.lag.reset(mgr.clock())
	}
	if !f.Following.Load() {
		f.Demote()
		mgr.host.RoleChanged()
	}
	f.mu.Lock()
	f.link = nil
	f.mu.Unlock()
	mgr.settings.Note("replicaof", "")

	c := g.config.Load()
	l := linkFromSetting(c.upstream)
	if l == nil || c.role != roleSecondary || g.suspended {
		return nil
	}
	l.upstream = c
	return f.startLink(l, false)
}

// secondaryRegions returns the regions that replicate from this one.
func (c *globalConfig) secondaryRegions() []string {
	if !c.servesLinks() {
		return nil
	}
	return strings.Fields(c.secondaries)
}
