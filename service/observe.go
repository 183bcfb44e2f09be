//go:build linux

// Readings of all nodes for their metrics, every minute, over connections of their own: those of the keepers are the keepers'.

package service

import (
	"io"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/metrics"
)

// openMetrics opens what was measured, and the alarms.
func (s *Service) openMetrics(dir, alarms string) (err error) {
	if s.metrics, err = metrics.Open(dir); err != nil {
		return err
	}
	tell := func(kind, id, text string) { s.report(kind, id, "%s", text) }
	if s.alarms, err = metrics.OpenAlarms(alarms, s.answers(), tell); err != nil {
		s.log.Error("cannot load the alarms: starting without them", "error", err) // the caches matter more
	}
	s.alarms.Topics = s
	return nil
}

func (s *Service) answers() *metrics.Answers {
	return &metrics.Answers{Store: s.metrics, Now: time.Now, Region: s.options.Region}
}

// Latest gives a glance at each cache.
func (s *Service) Latest() map[string]metrics.Glance { return s.metrics.Latest(time.Now()) }

// MetricActions are what the service can do of CloudWatch's API.
func (s *Service) MetricActions() api.Table {
	table := s.answers().Actions()
	maps.Copy(table, s.alarms.Actions())
	return table
}

// observer belongs to the goroutine that observes.
type observer struct {
	s        *Service
	links    map[string]*link // by node
	recorder *metrics.Recorder
}

// observe reads the figures of all nodes at each full minute, and does what follows from them.
func (s *Service) observe() {
	o, sizes := &observer{s, map[string]*link{}, metrics.NewRecorder(s.metrics)}, &scaler{s: s}
	defer func() {
		for _, l := range o.links {
			l.conn.Close()
		}
	}()
	for {
		now := time.Now()
		if err := o.recorder.Record(now, o.readings()); err != nil {
			s.log.Warn("cannot record metrics", "error", err)
		}
		if err := s.alarms.Evaluate(now); err != nil {
			s.log.Warn("cannot record alarm states", "error", err)
		}
		sizes.scale(now)
		next := time.NewTimer(time.Until(now.Truncate(time.Minute).Add(time.Minute)))
		select {
		case <-next.C:
		case <-s.ctx.Done():
			next.Stop()
			return
		}
	}
}

// asked is a node, and what became of asking it.
type asked struct {
	cache *cache
	node  *node
	link  *link
	metrics.Reading
}

// readings asks all servers at once, so that those that hang do not hold up the others. One that does not answer in time is left out.
func (o *observer) readings() (list []metrics.Reading) {
	o.s.mu.Lock()
	caches := o.s.caches()
	o.s.mu.Unlock()
	var nodes []*asked
	for _, c := range caches {
		for _, sh := range c.Shards {
			for _, n := range sh.Nodes {
				if c.memcached() && n.ID != sh.Primary {
					continue // a standby has the number of its primary
				}
				nodes = append(nodes, &asked{c, n, o.links[n.ID], metrics.Reading{Node: observed(c, sh, n)}})
				delete(o.links, n.ID)
			}
		}
	}
	for _, l := range o.links { // of nodes that are gone
		l.conn.Close()
	}
	clear(o.links)
	var all sync.WaitGroup
	for _, a := range nodes {
		all.Add(1)
		engine.Go("metrics of "+a.node.ID, o.s.log, func() {
			defer all.Done()
			if err := a.read(o.s.machineOf(a.node.Host)); err != nil {
				o.s.log.Debug("cannot read a node's metrics", "node", a.node.ID, "error", err)
			}
		})
	}
	all.Wait()
	addLags(nodes)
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
			figures, err := o.s.machineOf(host).figures()
			if err != nil { // its nodes have all other metrics
				o.s.log.Debug("cannot read a host's metrics", "host", host, "error", err)
			}
			machines[host] = figures
		}
		maps.Copy(a.Figures, machines[host])
		list = append(list, a.Reading)
		if o.recorder.Families == nil && !a.cache.memcached() {
			o.recorder.Families = a.link.families()
		}
	}
	return list
}

// addLags gives each replica the lag that its primary reports. Whatever a failed read has left is dropped first.
func addLags(nodes []*asked) {
	byID := map[string]*asked{}
	for _, a := range nodes {
		if byID[a.node.ID] = a; a.link == nil {
			a.Figures = nil
		}
	}
	for _, a := range nodes {
		sh, _ := a.cache.find(a.node.ID)
		for _, other := range sh.Nodes { // the record may not know of a failover yet
			if primary := byID[other.ID]; primary != nil && primary != a {
				a.AddLag(primary.Reading, a.node.Address)
			}
		}
	}
}

func observed(c *cache, sh *shard, n *node) metrics.Node {
	switch {
	case c.memcached():
		return metrics.Node{Cluster: c.ID, Number: sh.ID, Memcached: true}
	case c.Group:
		return metrics.Node{Cluster: n.ID, Number: "0001", Group: c.ID}
	}
	return metrics.Node{Cluster: n.ID, Number: "0001"}
}

// read asks over the connection that there is, or over a new one. After an error there is none.
func (a *asked) read(on machine) (err error) {
	if a.link != nil {
		if err := a.ask(); err == nil {
			return nil
		}
		a.link.conn.Close() // the server may have been started anew
	}
	if a.link, err = dialServer(on, a.node.ID); err != nil {
		a.link = nil
		return err
	}
	if !a.cache.memcached() {
		_, err = a.link.do(lookPatience, "AUTH", serviceUser, a.cache.Secret)
	}
	if err == nil {
		err = a.ask()
	}
	if err != nil {
		a.link.conn.Close()
		a.link = nil
	}
	return err
}

func (a *asked) ask() error {
	if a.cache.SASLPassword != "" {
		lines, err := a.link.statsWithSASL(lookPatience, a.cache.Secret)
		a.Figures = metrics.StatsFigures(lines)
		return err
	}
	if a.cache.memcached() {
		lines, err := a.link.stats(lookPatience)
		a.Figures = metrics.StatsFigures(lines)
		return err
	}
	text, err := a.link.do(lookPatience, "INFO", "all")
	a.Figures = metrics.InfoFigures(text)
	return err
}

// families gives nil if the server does not tell all.
func (l *link) families() metrics.Families {
	families := metrics.Families{}
	for _, category := range metrics.Categories {
		reply, err := l.reply(lookPatience, "ACL", "CAT", category)
		list, is := reply.([]any)
		if err != nil || !is {
			return nil // the next reading finds out whether the link still works
		}
		names := make([]string, len(list))
		for i := range list {
			names[i], _ = list[i].(string)
		}
		families[category] = names
	}
	return families
}

// stats gives what memcached's command of that name does.
func (l *link) stats(patience time.Duration) (lines []string, err error) {
	if err := l.conn.SetDeadline(time.Now().Add(patience)); err != nil {
		return nil, err
	}
	if _, err := io.WriteString(l.conn, "stats\r\n"); err != nil {
		return nil, err
	}
	for {
		line, err := l.line()
		switch {
		case err != nil:
			return nil, err
		case line == "END":
			return lines, nil
		case !strings.HasPrefix(line, "STAT "):
			return nil, replyError(line)
		}
		lines = append(lines, line)
	}
}
