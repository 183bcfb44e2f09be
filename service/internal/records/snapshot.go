//go:build linux

// The records of snapshots and of other sources of initial data.

package records

import (
	"os"
	"path/filepath"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/datadir"
)

// Export is where a copy of a snapshot goes.
type Export struct {
	Bucket string
	Name   string // what its files are called, before the number of the shard
}

func (e *Export) File(shard string) string { return e.Name + "-" + shard + ".rdb" }

// PointInTime is a group as it was.
type PointInTime struct {
	Of string
	At time.Time
}

// DataOf is where that of a shard does; "": it begins empty.
func (c *Cache) DataOf(sh *Shard) string {
	if c.StagedData == "" || !c.Cluster {
		return c.StagedData
	}
	return filepath.Join(c.StagedData, sh.ID)
}

// IsComplete tells whether a directory has the files of all shards, and not those of an earlier snapshot of this name.
func (r *Snapshot) IsComplete(dir string) bool {
	for shard, size := range r.Sizes {
		path := filepath.Join(dir, shard+".rdb")
		info, err := os.Stat(path)
		if err != nil || info.Size() != size || r.Ends[shard] != "" && r.Ends[shard] != datadir.EndOfFile(path) {
			return false
		}
	}
	return datadir.Exists(dir)
}

const (
	SourceManual    = "manual"
	SourceAutomated = "automated"
)

type Snapshot struct {
	Name    string
	Status  string // creating, available or failed
	Source  string // manual or automated
	Created time.Time
	Of      *Cache // as it was
	Sizes   map[string]int64
	Ends    map[string]string `json:",omitempty"` // the last bytes of each file, which have its checksum
	Final   bool              `json:",omitempty"` // made by the keeper before it ends the cache
	Export  *Export           `json:",omitempty"` // a copy outside of the service that is being made
	CopyOf  string            `json:",omitempty"` // the snapshot whose data it is still to get
	Tags    map[string]string `json:",omitempty"`
}

const SnapshotFailed = "failed"

func (r *Snapshot) SetTags(tags map[string]string) { r.Tags = tags }

// CopySource is the cache that a new one has its strings from.
type CopySource struct {
	Group  bool
	ID     string
	Copied bool `json:",omitempty"`
}
