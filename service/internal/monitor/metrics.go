//go:build linux

// Collecting the metrics of all nodes every minute, over connections that are separate from the controllers'.

package monitor

import (
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/metrics"
)

// collector is used only by the goroutine of CollectMetrics.
type collector struct {
	s        *state.State
	links    map[string]*machine.Conn // by node
	recorder *metrics.Recorder
	begun    time.Time
	totals   map[string]*totals // by the name of a serverless cache
}

// CollectMetrics reads the metrics of all nodes at each full minute, evaluates the alarms, and calls then.
func CollectMetrics(s *state.State, then func(now time.Time)) {
	o := &collector{s: s, links: map[string]*machine.Conn{}, recorder: metrics.NewRecorder(s.Metrics), begun: time.Now()}
	defer func() {
		for _, l := range o.links {
			l.Socket.Close()
		}
	}()
	for {
		now := time.Now()
		if err := o.recorder.Record(now, o.readings()); err != nil {
			s.Log.Warn("cannot record metrics", "error", err)
		}
		if err := s.Alarms.Evaluate(now); err != nil {
			s.Log.Warn("cannot record alarm states", "error", err)
		}
		then(now)
		next := time.NewTimer(time.Until(now.Truncate(time.Minute).Add(time.Minute)))
		select {
		case <-next.C:
		case <-s.Ctx.Done():
			next.Stop()
			return
		}
	}
}

// sample is the outcome of polling one node.
type sample struct {
	cache *records.Cache
	node  *records.Node
	link  *machine.Conn
	metrics.Reading
}

// readings polls all servers concurrently, and omits those that do not respond in time.
func (o *collector) readings() (list []metrics.Reading) {
	caches := o.s.Caches()
	var nodes []*sample
	for _, c := range caches {
		for _, n := range c.Gateways() {
			nodes = append(nodes, &sample{cache: c, node: n, link: o.links[n.ID]})
			delete(o.links, n.ID)
		}
		for _, sh := range c.Shards {
			for _, n := range sh.Nodes {
				if c.Kind().Partitioned && n.ID != sh.Primary {
					continue // a standby has the same node number as its primary
				}
				nodes = append(nodes, &sample{c, n, o.links[n.ID], metrics.Reading{Node: MetricNode(c, sh, n)}})
				delete(o.links, n.ID)
			}
		}
	}
	for _, l := range o.links { // of removed nodes
		l.Socket.Close()
	}
	clear(o.links)
	var all sync.WaitGroup
	for _, a := range nodes {
		all.Add(1)
		engine.Go("metrics of "+a.node.ID, o.s.Log, func() {
			defer all.Done()
			if err := a.read(o.s.MachineOf(a.node.Host)); err != nil {
				o.s.Log.Debug("cannot read a node's metrics", "node", a.node.ID, "error", err)
			}
		})
	}
	all.Wait()
	nodes, serverless := o.takeServerless(nodes)
	list = o.serverlessReadings(caches, serverless, time.Now())
	addLags(nodes)
	addGlobalLags(nodes)
	machines := map[string]map[string]float64{}
	for _, a := range nodes {
		if a.link == nil {
			if a.Figures != nil {
				list = append(list, a.Reading)
			}
			continue
		}
		o.links[a.node.ID] = a.link
		host := a.node.Host
		if _, known := machines[host]; !known {
			figures, err := o.s.MachineOf(host).Metrics()
			if err != nil { // its nodes still get their other metrics
				o.s.Log.Debug("cannot read a host's metrics", "host", host, "error", err)
			}
			machines[host] = figures
		}
		maps.Copy(a.Figures, machines[host])
		if len(o.s.IAMUsers(a.cache)) == 0 {
			maps.DeleteFunc(a.Figures, func(name string, _ float64) bool { return strings.HasPrefix(name, "iam_") })
		}
		list = append(list, a.Reading)
		if o.recorder.Families == nil {
			o.recorder.Families = machine.ProtocolOf(a.cache).Families(a.link)
		}
	}
	return list
}

// addLags gives each replica the lag that its primary reports. Whatever a failed read has left is dropped first.
func addLags(nodes []*sample) {
	byID := map[string]*sample{}
	for _, a := range nodes {
		if byID[a.node.ID] = a; a.link == nil {
			a.Figures = nil
		}
	}
	for _, a := range nodes {
		sh, _ := a.cache.Find(a.node.ID)
		for _, other := range sh.Nodes { // the record may not know of a failover yet
			if primary := byID[other.ID]; primary != nil && primary != a {
				a.AddLag(primary.Reading, a.node.Address)
			}
		}
	}
}

// addGlobalLags gives the primaries of a secondary member the lag of its worst shard.
func addGlobalLags(nodes []*sample) {
	const reported = "global_lag_ms"
	worst := map[*records.Cache]time.Duration{}
	for _, a := range nodes {
		if sh, _ := a.cache.Find(a.node.ID); a.cache.Membership.Secondary() && len(sh.Staying()) > 0 {
			lag := time.Duration(a.Figures[reported]) * time.Millisecond
			worst[a.cache] = max(worst[a.cache], sh.Upstream.Lag(lag))
		}
	}
	for _, a := range nodes {
		if _, is := a.Figures[reported]; is && a.cache.Membership.Secondary() {
			a.Figures[metrics.GlobalLag] = worst[a.cache].Seconds()
		}
	}
}

func MetricNode(c *records.Cache, sh *records.Shard, n *records.Node) metrics.Node {
	switch {
	case c.Kind().Partitioned:
		return metrics.Node{Cluster: c.ID, Number: sh.ID, Memcached: c.Kind().Protocol == records.ProtocolMemcached}
	case c.Group:
		return metrics.Node{Cluster: n.ID, Number: "0001", Group: c.ID}
	}
	return metrics.Node{Cluster: n.ID, Number: "0001"}
}

// read polls over the existing connection, or a new one. After an error, a has no connection.
func (a *sample) read(on machine.Machine) (err error) {
	if a.link != nil {
		if err := a.ask(); err == nil {
			return nil
		}
		a.link.Socket.Close() // the server may have restarted
	}
	if a.link, err = machine.Connect(on, a.cache, a.node.ID, machine.PollTimeout); err != nil {
		return err
	}
	if err = a.ask(); err != nil {
		a.link.Socket.Close()
		a.link = nil
	}
	return err
}

func (a *sample) ask() (err error) {
	a.Figures, err = machine.ProtocolOf(a.cache).Metrics(a.link, a.cache)
	return err
}
