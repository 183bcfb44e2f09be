// Package transfer copies strings from redis to memcached and back.
//
// A source is surveyed first: that counts what can move, and what stays behind for which reason. A copy ends when the target has had all that the source has; what clients change
// there meanwhile goes the same way. The source is only read.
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

// Dial makes a connection to a server, which is logged in.
type Dial func() (net.Conn, error)

// Source is where strings come from.
type Source interface {
	Survey(ctx context.Context) (*Findings, error)
	// Copy replaces all that the target has.
	Copy(ctx context.Context, to Dial) error
}

// Findings are what a survey has counted.
type Findings struct {
	Keys  int64 // that move
	Bytes int64 // of their names and values
	Left  []Left
}

// Left are keys for which there is the same reason to stay behind.
type Left struct {
	Reason  string
	Keys    int64
	Example string
}

var (
	// ErrFull says that the target has begun to evict.
	ErrFull = errors.New("the data does not fit into the new cache")
	// ErrFlushed says that the source was emptied during the copy, which has to begin anew.
	ErrFlushed = errors.New("the source was flushed during the copy")
)

const (
	patience  = 30 * time.Second // for an answer
	mostBytes = 4 << 20          // of values under way
	quiet     = 100 * time.Millisecond
	mostAgain = 5 // rounds of looking for changes after everything is there: clients may never pause
)

func (f *Findings) leave(reason, key string, keys int64) {
	i := slices.IndexFunc(f.Left, func(l Left) bool { return l.Reason == reason })
	if i < 0 {
		f.Left = append(f.Left, Left{Reason: reason, Example: key})
		i = len(f.Left) - 1
	}
	f.Left[i].Keys += keys
}

// String tells it in a sentence.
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
