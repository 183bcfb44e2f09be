// Store: a directory for each node, with a file for each day.

package metrics

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// Kept is the retention of metrics.
const Kept = 15 * 24 * time.Hour

const dayForm = "20060102"

// Node is a server, by the dimensions of its metrics.
type Node struct {
	Cluster   string // CacheClusterId
	Number    string // CacheNodeId
	Group     string `json:",omitempty"` // ReplicationGroupId
	Memcached bool   `json:",omitempty"`
	// Serverless means that it stands for a whole serverless cache, whose name is Cluster.
	Serverless bool `json:",omitempty"`
}

func (n Node) dir() string {
	if n.Serverless {
		return n.Cluster + ".serverless"
	}
	return n.Cluster + "." + n.Number
}

// Store appends rows, and rereads files for each request, relying on the page cache.
type Store struct {
	dir string

	mu    sync.Mutex // guards the fields below
	nodes map[string]*nodeFiles
}

// nodeFiles is the index entry of a node's files.
type nodeFiles struct {
	heading heading
	day     string // of the file whose last heading that is; "": this process has not written any
	last    time.Time
	row     []float64 // the last that this process has written
}

// Open opens or creates a store. Unreadable files are treated as empty.
func Open(dir string) (*Store, error) {
	s := &Store{dir: dir, nodes: map[string]*nodeFiles{}}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	list, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	for _, d := range list {
		if n := s.find(d.Name()); n != nil {
			s.nodes[d.Name()] = n
		}
	}
	return s, nil
}

// find reads the newest file of a node that has a valid heading, or returns nil.
func (s *Store) find(dir string) *nodeFiles {
	days, err := os.ReadDir(filepath.Join(s.dir, dir))
	if err != nil {
		return nil
	}
	for _, f := range slices.Backward(days) {
		day, err := time.Parse(dayForm, f.Name())
		if err != nil {
			continue
		}
		n := &nodeFiles{}
		b, _ := os.ReadFile(filepath.Join(s.dir, dir, f.Name()))
		frames(b, func(content []byte) {
			if h := readHeading(content); h != nil && h.Node.dir() == dir {
				n.heading, n.last = *h, day.Add(24*time.Hour)
			}
		})
		if n.heading.Metrics != nil {
			return n
		}
	}
	return nil
}

// append adds the row of a minute.
func (s *Store) append(minute time.Time, h heading, values []float64) error {
	minute = minute.UTC()
	dir, day := h.Node.dir(), minute.Format(dayForm)
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.nodes[dir]
	if n == nil {
		n = &nodeFiles{}
		s.nodes[dir] = n
	}
	var b []byte
	if n.day != day || n.heading.Node != h.Node || !slices.Equal(n.heading.Metrics, h.Metrics) {
		text, err := json.Marshal(h)
		if err != nil {
			return err
		}
		b = appendFrame(b, append([]byte{kindHeading}, text...))
	}
	b = appendFrame(b, rowContent(minute.Hour()*60+minute.Minute(), values))
	n.heading, n.last, n.day, n.row = h, minute, "", values
	if err := os.MkdirAll(filepath.Join(s.dir, dir), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(s.dir, dir, day), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(b)
	if err = errors.Join(err, f.Close()); err == nil {
		n.day = day
	}
	return err
}

// list returns the nodes with metrics since a minute, sorted by name.
func (s *Store) list(since time.Time) (list []heading) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range s.nodes {
		if !n.last.Before(since) {
			list = append(list, n.heading)
		}
	}
	slices.SortFunc(list, func(a, b heading) int { return strings.Compare(a.Node.dir(), b.Node.dir()) })
	return list
}

// read calls f with a node's values in a half-open range of minutes. which is the index of a metric in the list.
func (s *Store) read(n Node, metrics []string, from, to time.Time, f func(which int, minute time.Time, v float64)) error {
	for day := from.UTC().Truncate(24 * time.Hour); day.Before(to); day = day.Add(24 * time.Hour) {
		b, err := os.ReadFile(filepath.Join(s.dir, n.dir(), day.Format(dayForm)))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		scan(b, day, metrics, func(which int, minute time.Time, v float64) {
			if !minute.Before(from) && minute.Before(to) {
				f(which, minute, v)
			}
		})
	}
	return nil
}

func (s *Store) expire(now time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	gone, err := Expire(s.dir, now)
	for _, node := range gone {
		delete(s.nodes, node)
	}
	return err
}

// Expire removes the files of days beyond the retention, and the directories that become empty.
func Expire(store string, now time.Time) (gone []string, failed error) {
	nodes, failed := os.ReadDir(store)
	for _, n := range nodes {
		dir := filepath.Join(store, n.Name())
		days, err := os.ReadDir(dir)
		if err != nil {
			failed = errors.Join(failed, err)
			continue
		}
		left := len(days)
		for _, f := range days {
			if day, err := time.Parse(dayForm, f.Name()); err == nil && now.Sub(day) > Kept+24*time.Hour {
				failed = errors.Join(failed, os.Remove(filepath.Join(dir, f.Name())))
				left--
			}
		}
		if left == 0 {
			failed = errors.Join(failed, os.Remove(dir))
			gone = append(gone, n.Name())
		}
	}
	return gone, failed
}

// Glance has the key metrics of a cache in the last minute, in percent. NaN means unknown.
type Glance struct{ Memory, HitRate float64 }

// Latest returns a Glance for each cache by its CloudWatch name, such as ReplicationGroupId/shop. It reads no files.
func (s *Store) Latest(now time.Time) map[string]Glance {
	type sums struct{ memory, hits, looks float64 }
	found := map[string]sums{}
	s.mu.Lock()
	for _, n := range s.nodes {
		if n.row == nil || now.Sub(n.last) > 3*time.Minute {
			continue
		}
		value := func(name string) float64 {
			if at := slices.Index(n.heading.Metrics, name); at >= 0 && n.row[at] >= 0 {
				return n.row[at]
			}
			return 0
		}
		of, hits, misses := dimensionCluster+"/"+n.heading.Node.Cluster, "CacheHits", "CacheMisses"
		if n.heading.Node.Group != "" {
			of = dimensionGroup + "/" + n.heading.Node.Group
		}
		if n.heading.Node.Serverless {
			of = dimensionServerless + "/" + n.heading.Node.Cluster
		}
		if n.heading.Node.Memcached {
			hits, misses = "GetHits", "GetMisses"
		}
		sum := found[of]
		found[of] = sums{max(sum.memory, value("DatabaseMemoryUsagePercentage")), sum.hits + value(hits), sum.looks + value(hits) + value(misses)}
	}
	s.mu.Unlock()
	all := map[string]Glance{}
	for of, sum := range found {
		if strings.HasPrefix(of, dimensionServerless+"/") { // it has no fixed size
			sum.memory = none
		}
		all[of] = Glance{sum.memory, percent(sum.hits, sum.looks)}
	}
	return all
}
