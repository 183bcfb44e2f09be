//go:build linux

// Behind: the note that a replica may lack writes because a host was stopped.

package machine

import (
	"encoding/json"
	"errors"
	"io/fs"

	"github.com/cachesrv/cachesrv/service/internal/datadir"
)

// Behind is the content of datadir.BehindFile. A stopping host writes it, and the replica's host removes it. It is a
// file, not a record, because hosts also stop without a quorum.
//
// It has the last position of a primary whose host has stopped. It is the zero value if the replica's own host has
// stopped, while the primary went on.
type Behind struct {
	ReplID string `json:",omitempty"`
	Offset int64  `json:",omitempty"`
}

// ReadBehind returns the note of a node, or nil if it has none.
func ReadBehind(on Machine, node string) (*Behind, error) {
	text, err := on.Read(node, datadir.BehindFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	b := &Behind{}
	if err == nil && json.Unmarshal(text, b) != nil {
		*b = Behind{} // damaged, so the position is unknown
	}
	return b, err
}

// Reached reports whether a replica is known to have the primary's last write.
func (b Behind) Reached(replica *Info) bool {
	return b.Offset > 0 && replica.ReplID == b.ReplID && replica.Offset >= b.Offset
}

// Obsolete reports whether the server has caught up, or has a new role or history.
func (b Behind) Obsolete(server *Info) bool {
	return !server.Loading && !server.Replica || server.InSync && server.ReplID != b.ReplID || b.Reached(server)
}
