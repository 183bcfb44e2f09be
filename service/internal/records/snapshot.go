//go:build linux

// The records of snapshots and of other sources of initial data.

package records

import (
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/datadir"
)

// Export is the destination of an exported snapshot.
type Export struct {
	Bucket string
	Name   string // the prefix of its file names
}

func (e *Export) File(shard string) string { return e.Name + "-" + shard + ".rdb" }

// PointInTime identifies the data of a group at an earlier time.
type PointInTime struct {
	Of string
	At time.Time
}

// DataOf returns the directory with a shard's staged data, or "" if there is none.
func (c *Cache) DataOf(sh *Shard) string {
	if c.StagedData == "" || !c.Kind().Slotted {
		return c.StagedData
	}
	return filepath.Join(c.StagedData, sh.ID)
}

// IsComplete reports whether dir has the files of all shards, and not those of an earlier snapshot with the same name.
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
	Of      *Cache // the cache at the time of the snapshot
	Sizes   map[string]int64
	Memory  int64             `json:",omitempty"` // what the primaries used when it was saved; 0 if unknown
	Ends    map[string]string `json:",omitempty"` // the last bytes of each file, which contain its checksum
	Final   bool              `json:",omitempty"` // created by the controller before it deletes the cache
	Export  *Export           `json:",omitempty"` // the export in progress
	CopyOf  string            `json:",omitempty"` // the source of a copy in progress
	Tags    map[string]string `json:",omitempty"`
}

// serverlessSnapshotPrefix gives the snapshots of serverless caches their own namespace in the table of snapshots, so
// that they are stored and mirrored like all others. The names that callers choose cannot contain a dot.
const serverlessSnapshotPrefix = "serverless."

// ServerlessSnapshotName returns the Name of the serverless cache snapshot with a name in the API.
func ServerlessSnapshotName(name string) string { return serverlessSnapshotPrefix + name }

// SnapshotAPIName returns the name that callers know for the Name of any snapshot.
func SnapshotAPIName(name string) string { return strings.TrimPrefix(name, serverlessSnapshotPrefix) }

// APIName returns the name that callers know.
func (r *Snapshot) APIName() string { return SnapshotAPIName(r.Name) }

// Serverless reports whether the snapshot is of a serverless cache.
func (r *Snapshot) Serverless() bool { return strings.HasPrefix(r.Name, serverlessSnapshotPrefix) }

// Size returns the size of all its files.
func (r *Snapshot) Size() (total int64) {
	for _, size := range r.Sizes {
		total += size
	}
	return total
}

const SnapshotFailed = "failed"

func (r *Snapshot) SetTags(tags map[string]string) { r.Tags = tags }

// CopySource is the cache whose strings are copied into a new one.
type CopySource struct {
	Group  bool
	ID     string
	Copied bool `json:",omitempty"`
}
