// Package transfer copies strings between Redis and Memcached.
//
// A survey first counts the keys that can be copied, and those that cannot, by reason. A copy ends when the target has
// caught up with the source, including concurrent changes. The source is only read.
package transfer

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"
)

// Dial returns an authenticated connection to a server.
type Dial func() (net.Conn, error)

// Source is where strings come from.
type Source interface {
	Survey(ctx context.Context) (*Findings, error)
	// Copy replaces the target's data.
	Copy(ctx context.Context, to Dial) error
}

// Findings are what a survey has counted.
type Findings struct {
	Keys  int64 // that can be copied
	Bytes int64 // of their names and values
	Left  []Left
}

// Left counts the keys that cannot be copied for one reason.
type Left struct {
	Reason  string
	Keys    int64
	Example string
}

var (
	// ErrFull says that the target has begun to evict.
	ErrFull = errors.New("the data does not fit into the new cache")
	// ErrFlushed means that the source was flushed during the copy, which must start over.
	ErrFlushed = errors.New("the source was flushed during the copy")
)

const (
	timeout          = 30 * time.Second // for a reply
	maxBytes         = 4 << 20          // of values in flight
	quiet            = 100 * time.Millisecond
	maxCatchUpRounds = 5 // catch-up rounds after the initial copy: clients may never pause
)

func (f *Findings) leave(reason, key string, keys int64) {
	i := slices.IndexFunc(f.Left, func(l Left) bool { return l.Reason == reason })
	if i < 0 {
		f.Left = append(f.Left, Left{Reason: reason, Example: key})
		i = len(f.Left) - 1
	}
	f.Left[i].Keys += keys
}

// String summarizes the findings in a sentence.
func (f *Findings) String() string {
	if len(f.Left) == 0 {
		return fmt.Sprintf("keys that can be copied: all %d", f.Keys)
	}
	var parts []string
	for _, l := range f.Left {
		text := fmt.Sprintf("%d (%s", l.Keys, l.Reason)
		if l.Example != "" {
			text += fmt.Sprintf(", such as %.60q", l.Example)
		}
		parts = append(parts, text+")")
	}
	return fmt.Sprintf("keys that can be copied: %d; keys that cannot: %s", f.Keys, strings.Join(parts, ", "))
}

// open connects until ctx ends.
func open(ctx context.Context, dial Dial) (net.Conn, func(), error) {
	conn, err := dial()
	if err != nil {
		return nil, nil, err
	}
	stop := context.AfterFunc(ctx, func() { conn.Close() })
	return conn, func() { stop(); conn.Close() }, nil
}
