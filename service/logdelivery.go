//go:build linux

// Log delivery: the slow log and the log of each redis, as files that stand for CloudWatch's log groups.

package service

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config/replacing"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/logs"
)

const (
	slowLog = "slow-log"

	logPace    = 2 * time.Second
	slowAtOnce = "128"
	logAtOnce  = 1 << 20 // bytes
)

// delivery is a log that a cache wants to have somewhere else.
type delivery struct {
	Log   string // slow-log or engine-log
	Group string // of CloudWatch's logs: a directory under logs
	JSON  bool
}

var logGroup = regexp.MustCompile(`^[A-Za-z0-9_./#-]{1,512}$`)

// setLogs changes what is delivered of a cache's logs.
func (s *Service) setLogs(c *cache, wanted []api.LogDeliveryConfigurationRequest) error {
	for _, w := range wanted {
		if c.memcached() {
			return api.InvalidParameterCombinationException.New("Log delivery is supported only for redis and valkey")
		}
		if w.LogType == "" {
			return api.InvalidParameterValueException.New("LogType is required: slow-log or engine-log")
		}
		d := delivery{Log: w.LogType, JSON: w.LogFormat == "json"}
		if value(w.Enabled, true) {
			if w.DestinationType != "cloudwatch-logs" {
				return api.InvalidParameterValueException.New("The only supported destination is cloudwatch-logs, whose log groups are directories in %s; %q is not supported", s.logDir(""), w.DestinationType)
			}
			if w.DestinationDetails != nil && w.DestinationDetails.CloudWatchLogsDetails != nil {
				d.Group = w.DestinationDetails.CloudWatchLogsDetails.LogGroup
			}
			if !logGroup.MatchString(d.Group) || slices.Contains(strings.Split(d.Group, "/"), "..") {
				return api.InvalidParameterValueException.New("%q is not a valid log group name", d.Group)
			}
		}
		c.Logs = slices.DeleteFunc(c.Logs, func(old delivery) bool { return old.Log == d.Log })
		if d.Group != "" {
			c.Logs = append(c.Logs, d)
		}
	}
	return nil
}

func (s *Service) logDir(group string) string { return filepath.Join(s.options.Dir, "logs", group) }

// logsAs is what callers see of it. s.mu is held.
func (s *Service) logsAs(c *cache) []api.LogDeliveryConfiguration {
	list := []api.LogDeliveryConfiguration{}
	for _, d := range c.Logs {
		out := api.LogDeliveryConfiguration{LogType: d.Log, DestinationType: "cloudwatch-logs", LogFormat: "text", Status: "active",
			DestinationDetails: &api.DestinationDetails{CloudWatchLogsDetails: &api.CloudWatchLogsDestinationDetails{LogGroup: d.Group}}}
		if d.JSON {
			out.LogFormat = "json"
		}
		if trouble := s.undelivered[placeOf(c)]; trouble != "" {
			out.Status, out.Message = "error", trouble
		}
		list = append(list, out)
	}
	return list
}

// LogActions are what the service can do of CloudWatch Logs' API: read what was delivered.
func (s *Service) LogActions() api.Table {
	r := &logs.Reader{Dir: s.logDir(""), ARN: func(group string) string {
		return strings.Join([]string{"arn:aws:logs", s.options.Region, account, "log-group", group}, ":")
	}, Groups: func() (list []string) {
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, c := range s.caches() {
			for _, d := range c.Logs {
				list = append(list, d.Group)
			}
		}
		slices.Sort(list)
		return slices.Compact(list)
	}}
	return r.Actions()
}

// deliverLogs looks for new lines every few seconds.
func (s *Service) deliverLogs() {
	tick := time.NewTicker(logPace)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-s.ctx.Done():
			return
		}
		s.mu.Lock()
		caches := s.caches()
		s.mu.Unlock()
		failed := map[place]string{}
		for _, c := range caches {
			if err := s.deliverOf(c); err != nil {
				failed[placeOf(c)] = err.Error()
			}
		}
		s.mu.Lock()
		for of, trouble := range failed {
			if trouble != s.undelivered[of] {
				s.log.Warn("cannot deliver logs: retrying", "cache", of.id, "error", trouble)
			}
		}
		s.undelivered = failed
		s.mu.Unlock()
	}
}

// deliverOf tries all nodes of a cache, and gives the last error.
func (s *Service) deliverOf(c *cache) (failed error) {
	if len(c.Logs) == 0 {
		return nil
	}
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if s.late(n.Host) { // asking would hold up the logs of all others
				failed = errNoAnswer
				continue
			}
			if err := s.deliverNode(c, n, logs.Source{Cluster: n.ID, Node: "0001", Primary: n.ID == sh.Primary}); err != nil {
				failed = err
			}
		}
	}
	return failed
}

// progress is how far a node's logs have been delivered.
type progress struct {
	Node   time.Time // when that was made: another one may have its name
	Offset int64     // in the log
	Server string    // the process whose slow log it was
	Slow   int64     // entries of it
}

func (s *Service) deliverNode(c *cache, n *node, from logs.Source) error {
	path, p := filepath.Join(s.options.Dir, "delivered", n.ID+recordSuffix), progress{}
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &p)
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if !p.Node.Equal(n.Created) {
		p = progress{Node: n.Created}
	}
	for _, d := range c.Logs {
		var lines []byte
		before := p
		if d.Log == slowLog {
			lines = s.slowLines(c, n, &p, from, d.JSON)
		} else if lines, err = s.engineLines(n, &p, from, d.JSON); err != nil {
			return err
		}
		if err := appendTo(filepath.Join(s.logDir(d.Group), "elasticache", c.Engine, from.Cluster, from.Node, d.Log), lines); err != nil {
			return err
		}
		if p == before {
			continue
		}
		now, err := json.Marshal(p)
		if err != nil {
			return err
		}
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			return err
		}
		if err := replacing.File(path, string(now), 0o600); err != nil {
			return err
		}
	}
	return nil
}

// appendTo opens the file each time, so that it may be renamed. Half a batch does not stay.
func appendTo(path string, lines []byte) error {
	if len(lines) == 0 {
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o640)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err == nil {
		if _, err = f.Write(lines); err != nil {
			_ = f.Truncate(info.Size())
		}
	}
	return errors.Join(err, f.Close())
}

// engineLines gives the whole lines behind the offset. A log that was begun anew is read from its start.
func (s *Service) engineLines(n *node, p *progress, from logs.Source, asJSON bool) (lines []byte, err error) {
	text, size, err := s.machineOf(n.Host).part(n.ID, "log", p.Offset, logAtOnce)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if size < p.Offset {
		p.Offset = 0
		return nil, nil
	}
	end := bytes.LastIndexByte(text, '\n') + 1
	if end == 0 && len(text) == logAtOnce {
		end = len(text) // a line without an end
	}
	p.Offset += int64(end)
	for line := range strings.Lines(string(text[:end])) {
		lines = append(lines, logs.Line(strings.TrimRight(line, "\n"), from, asJSON, time.Now())...)
	}
	return lines, nil
}

// slowLines gives the newest entries. A server that does not answer has none.
func (s *Service) slowLines(c *cache, n *node, p *progress, from logs.Source, asJSON bool) (lines []byte) {
	l, err := s.dialNode(c, n.ID, lookPatience)
	if err != nil {
		return nil
	}
	defer l.conn.Close()
	server, _ := s.machineOf(n.Host).read(n.ID, "pid")
	if p.Server != string(server) {
		p.Server, p.Slow = string(server), 0
	}
	reply, err := l.reply(lookPatience, "SLOWLOG", "GET", slowAtOnce)
	list, _ := reply.([]any)
	if err != nil {
		return nil
	}
	for _, one := range slices.Backward(list) { // the newest comes first
		e, ok := slowEntry(one)
		if !ok || e.ID < p.Slow {
			continue
		}
		p.Slow = e.ID + 1
		lines = append(lines, e.Line(from, asJSON)...)
	}
	return lines
}

func slowEntry(reply any) (e logs.Slow, ok bool) {
	list, _ := reply.([]any)
	if len(list) != 6 {
		return e, false
	}
	e.ID, _ = list[0].(int64)
	e.At, _ = list[1].(int64)
	e.Duration, _ = list[2].(int64)
	words, _ := list[3].([]any)
	var command []string
	for _, w := range words {
		word, _ := w.(string)
		command = append(command, word)
	}
	e.Command = logs.Redacted(command)
	e.Client, _ = list[4].(string)
	e.Name, _ = list[5].(string)
	return e, true
}
