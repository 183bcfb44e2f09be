//go:build linux

// Log delivery: the slow log and engine log of each Redis node are written to files that represent CloudWatch log
// groups.

package monitor

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config/replacing"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/logs"
)

const (
	slowLog = "slow-log"

	logPeriod      = 2 * time.Second
	expiryPeriod   = time.Hour
	slowLogBatch   = "128"
	engineLogBatch = 1 << 20 // bytes
)

// DeliverLogs polls for new log entries until the service stops.
func DeliverLogs(s *state.State) {
	tick := time.NewTicker(logPeriod)
	defer tick.Stop()
	expiry := time.NewTicker(expiryPeriod)
	defer expiry.Stop()
	for {
		select {
		case <-tick.C:
		case <-expiry.C:
			expireLogs(s)
		case <-s.Ctx.Done():
			return
		}
		caches := s.Caches()
		failed := map[records.Key]string{}
		for _, c := range caches {
			if err := deliverCacheLogs(s, c); err != nil {
				failed[records.KeyOf(c)] = err.Error()
			}
		}
		for of, trouble := range failed {
			if trouble != s.Observed.LogError(of) {
				s.Log.Warn("cannot deliver logs: retrying", "cache", of.Id, "error", trouble)
			}
		}
		s.Observed.SetLogErrors(failed)
	}
}

// expireLogs applies the retention of log groups. It runs in the goroutine that appends to their files.
func expireLogs(s *state.State) {
	for _, g := range s.LogGroups().All() {
		if g.Retention == 0 {
			continue
		}
		if err := logs.Expire(logs.GroupDir(s.LogDir(""), g.Name), time.Now().AddDate(0, 0, -g.Retention)); err != nil {
			s.Log.Warn("cannot remove expired log events", "group", g.Name, "error", err)
		}
	}
}

// deliverCacheLogs delivers the logs of all nodes of a cache, and returns the last error.
func deliverCacheLogs(s *state.State, c *records.Cache) (failed error) {
	if len(c.Logs) == 0 {
		return nil
	}
	for _, sh := range c.Shards {
		for _, n := range sh.Nodes {
			if s.HostLate(n.Host) { // a timeout would delay the logs of all other nodes
				failed = machine.ErrUnreachable
				continue
			}
			if err := deliverNode(s, c, n, logs.Source{Cluster: n.ID, Node: "0001", Primary: n.ID == sh.Primary}); err != nil {
				failed = err
			}
		}
	}
	return failed
}

// progress is how far a node's logs have been delivered.
type progress struct {
	Node   time.Time // the node's creation time, since names are reused
	Offset int64     // in the engine log
	Server string    // the process to which Slow refers
	Slow   int64     // the ID of the next slow log entry
}

func deliverNode(s *state.State, c *records.Cache, n *records.Node, from logs.Source) error {
	path, p := filepath.Join(s.Options.Dir, "delivered", n.ID+records.RecordSuffix), progress{}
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
			lines = slowLines(s, c, n, &p, from, d.JSON)
		} else if lines, err = engineLines(s, n, &p, from, d.JSON); err != nil {
			return err
		}
		if err := datadir.AppendTo(filepath.Join(s.LogDir(d.Group), "elasticache", c.Engine, from.Cluster, from.Node, d.Log), lines); err != nil {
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

// engineLines returns the complete lines after the offset. A log that has been truncated is read from its start.
func engineLines(s *state.State, n *records.Node, p *progress, from logs.Source, asJSON bool) (lines []byte, err error) {
	text, size, err := s.MachineOf(n.Host).ReadAt(n.ID, "log", p.Offset, engineLogBatch)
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
	if end == 0 && len(text) == engineLogBatch {
		end = len(text) // an overlong line
	}
	p.Offset += int64(end)
	for line := range strings.Lines(string(text[:end])) {
		lines = append(lines, logs.Line(strings.TrimRight(line, "\n"), from, asJSON, time.Now())...)
	}
	return lines, nil
}

// slowLines returns the new slow log entries, or none if the server does not respond.
func slowLines(s *state.State, c *records.Cache, n *records.Node, p *progress, from logs.Source, asJSON bool) (lines []byte) {
	l, err := s.DialNode(c, n.ID, machine.PollTimeout)
	if err != nil {
		return nil
	}
	defer l.Socket.Close()
	server, _ := s.MachineOf(n.Host).Read(n.ID, "pid")
	if p.Server != string(server) {
		p.Server, p.Slow = string(server), 0
	}
	reply, err := l.Reply(machine.PollTimeout, "SLOWLOG", "GET", slowLogBatch)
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
