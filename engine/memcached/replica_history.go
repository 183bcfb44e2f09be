// The replication history that a primary reports to a replica before PSYNC.

package memcached

import (
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/psync"
)

// logPosition returns a log's history with the offset that belongs to it. The id is empty while a full sync is incomplete.
func logPosition(log *changelog.Log) (changelog.History, uint64) {
	for {
		h, end := log.History(), log.End()
		if log.History().ID == h.ID {
			return h, end
		}
	}
}

// lineage is a history as a list: the current id with the current offset, then the earlier ids with the offsets at
// which they were left. It is empty if the primary is too old to report it.
type lineage []changelog.Stretch

const (
	lineageReply  = "+HISTORY" // followed by pairs of id and offset
	maxLineageLen = 16 << 10
)

func lineageOf(log *changelog.Log) lineage {
	h, end := logPosition(log)
	return append(lineage{{ID: h.ID, End: end}}, h.Was...)
}

// reply is the response to REPLCONF history, without its line ending.
func (l lineage) reply() string {
	b := []byte(lineageReply)
	for _, s := range l {
		b = fmt.Appendf(b, " %s %d", s.ID, s.End)
	}
	return string(b)
}

func parseLineage(line string) (lineage, error) {
	words := strings.Fields(line)
	switch {
	case line == "+OK": // older primaries accept every REPLCONF
		return nil, nil
	case strings.HasPrefix(line, "-"):
		return nil, &psync.Refused{Step: "REPLCONF history", Text: line[1:]}
	case len(words) < 3 || len(words)%2 == 0 || words[0] != lineageReply:
		return nil, fmt.Errorf("invalid response to REPLCONF history: %.60q", line)
	}
	var l lineage
	for pair := range slices.Chunk(words[1:], 2) {
		end, err := strconv.ParseUint(pair[1], 10, 63)
		if err != nil {
			return nil, fmt.Errorf("invalid offset in the response to REPLCONF history: %w", err)
		}
		l = append(l, changelog.Stretch{ID: pair[0], End: end})
	}
	return l, nil
}

// askLineage sends REPLCONF history. conn buffers its reads.
func askLineage(conn io.ReadWriter) (lineage, error) {
	if _, err := conn.Write(changelog.AppendText(nil, "REPLCONF", "history", "?")); err != nil {
		return nil, err
	}
	var line []byte
	for b := make([]byte, 1); len(line) < maxLineageLen; line = append(line, b[0]) {
		if _, err := io.ReadFull(conn, b); err != nil {
			return nil, err
		}
		if b[0] == '\n' {
			return parseLineage(strings.TrimSuffix(string(line), "\r"))
		}
	}
	return nil, fmt.Errorf("the response to REPLCONF history is longer than %d bytes", maxLineageLen)
}

// contains reports whether the history includes everything up to a position.
func (l lineage) contains(at changelog.Stretch) bool {
	return slices.ContainsFunc(l, func(s changelog.Stretch) bool { return s.ID == at.ID && at.End <= s.End })
}

// at returns the lineage as of the response to PSYNC, which names a position. The earlier ids are kept only if the
// primary's id has not changed in between.
func (l lineage) at(id string, offset uint64) lineage {
	now := lineage{{ID: id, End: offset}}
	if len(l) > 0 && l[0].ID == id {
		return append(now, l[1:]...)
	}
	return now
}

// fork is an offset at which the stream continues under another id.
type fork struct {
	at uint64
	id string
}

// noFork is beyond every offset.
const noFork = math.MaxUint64

// forksAfter lists the forks that lie ahead of a replica at a position, nearest first. The replica takes each id only
// when it reaches that offset, so its history stays comparable with those of replicas that have not reconnected yet.
func (l lineage) forksAfter(at changelog.Stretch) (forks []fork) {
	i := slices.IndexFunc(l, func(s changelog.Stretch) bool { return s.ID == at.ID })
	if i < 0 {
		return []fork{{at.End, l[0].ID}}
	}
	for ; i > 0; i-- {
		forks = append(forks, fork{l[i].End, l[i-1].ID})
	}
	return forks
}
