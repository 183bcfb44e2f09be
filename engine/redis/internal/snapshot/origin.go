// Origin: the position of a dataset in its replication history, as snapshots and the memory file record it.

package snapshot

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/changelog"
)

// Origin is the replication position of loaded data; the zero value means unknown. It is owned by the goroutine that
// loads the data at startup.
type Origin struct {
	ID     string
	Offset uint64
	DB     int // the stream's selected database; -1 if the stream selects one itself

	Foreign bool // the data was saved by a replica

	Was []changelog.Stretch // the previous histories
}

// ReadAux reads one auxiliary field of a snapshot.
func (o *Origin) ReadAux(name, value string) error {
	switch name {
	case "redis-ver", "valkey-ver": // another file begins
		*o = Origin{DB: -1}
	case "repl-id":
		o.ID = value
	case "repl-offset":
		o.Offset, _ = strconv.ParseUint(value, 10, 63)
	case "repl-role":
		o.Foreign = value == "replica"
	case "repl-was":
		o.Was = parseHistories(value)
	case "repl-stream-db":
		o.DB, _ = strconv.Atoi(value)
	}
	return nil
}

func (o *Origin) Known() bool { return len(o.ID) == 40 }

// formatHistories encodes the previous histories as space-separated pairs of ID and end offset. parseHistories decodes
// them.
func formatHistories(was []changelog.Stretch) string {
	var words []string
	for _, s := range was {
		words = append(words, s.ID, strconv.FormatUint(s.End, 10))
	}
	return strings.Join(words, " ")
}

func parseHistories(text string) (was []changelog.Stretch) {
	for words := strings.Fields(text); len(words) > 1; words = words[2:] {
		end, err := strconv.ParseUint(words[1], 10, 63)
		if err != nil {
			return was
		}
		was = append(was, changelog.Stretch{ID: words[0], End: end})
	}
	return was
}

// noteMark begins the origin's note in a memo.
const noteMark = "\r\n#AT:"

// Note encodes the origin for a memo; "" if it is unknown.
func (o Origin) Note() string {
	if !o.Known() {
		return ""
	}
	return fmt.Sprintf("%s%s %d %d %t %s", noteMark, o.ID, o.Offset, o.DB, o.Foreign, formatHistories(o.Was))
}

// CutNote parses and removes the note at the end of a memo.
func CutNote(memo []byte) (rest []byte, o Origin) {
	at := bytes.LastIndex(memo, []byte(noteMark))
	if at < 0 {
		return memo, o
	}
	text := string(memo[at+len(noteMark):])
	if n, err := fmt.Sscanf(text, "%40s %d %d %t", &o.ID, &o.Offset, &o.DB, &o.Foreign); n < 4 || err != nil || !o.Known() {
		return memo, Origin{}
	}
	o.Was = parseHistories(strings.Join(strings.Fields(text)[4:], " "))
	return memo[:at], o
}
