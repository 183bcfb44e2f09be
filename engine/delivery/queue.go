// Package delivery brings lines of logs to where the operator wants them: a file, syslog or a web address. Who writes a line never waits for it.
//
// This file is the queue between the two. It is bounded: while a place takes no lines, newer ones are lost and counted.
package delivery

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/stat"
)

const (
	queueBytes = 4 << 20
	batchBytes = 512 << 10
	gather     = 100 * time.Millisecond // lines that come together are sent together
	firstPause = 200 * time.Millisecond // after a failure, then twice as long with each
	lastPause  = 30 * time.Second
	lastWords  = 2 * time.Second // for what is left when the server ends
)

// Of all queues since the start.
var delivered, lost atomic.Int64

// Delivered and Lost are the lines that have arrived, and that had to be given up.
func Delivered() int64 { return delivered.Load() }
func Lost() int64      { return lost.Load() }

// Rows are the same as statistics of an engine.
func Rows[F any]() []stat.Row[F] {
	return []stat.Row[F]{
		stat.Counter("log_lines_delivered", "Log lines delivered to the log-delivery and slowlog-delivery destinations.", "log_lines_delivered_total", func(F) any { return Delivered() }),
		stat.Counter("log_lines_lost", "Log lines dropped because they could not be delivered.", "log_lines_lost_total", func(F) any { return Lost() }),
	}
}

// line is one with its newline.
type line struct {
	level hclog.Level
	text  []byte
}

// place takes lines; done says how many of them it has.
type place interface {
	send(ctx context.Context, lines []line) (done int, err error)
}

// Queue is what lines wait in. Its methods may be called from any goroutine, with any lock held.
type Queue struct {
	to   place
	name string // for the log
	wake chan struct{}
	stop chan struct{}
	over chan struct{} // closed when the last attempt was made
	once sync.Once

	ctx    context.Context // of attempts to send
	cancel context.CancelFunc

	mu      sync.Mutex // guards the rest; a leaf
	lines   []line
	bytes   int
	started bool
}

// New makes the queue for a destination as the settings have it; nil for an empty one, which takes lines too and forgets them. json: the lines are objects.
func New(destination string, json bool) (*Queue, error) {
	if destination == "" {
		return nil, nil
	}
	to, name, err := open(destination, json)
	if err != nil {
		return nil, err
	}
	return newQueue(to, name), nil
}

// Syslog makes the queue for this machine's syslog, with the program's name and the facility that messages get there.
func Syslog(ident, facility string) *Queue {
	return newQueue(ownSyslog(ident, facility), "syslog")
}

func newQueue(to place, name string) *Queue {
	q := &Queue{to: to, name: name, wake: make(chan struct{}, 1), stop: make(chan struct{}), over: make(chan struct{})}
	q.ctx, q.cancel = context.WithCancel(context.Background())
	return q
}

// Add takes a copy of a line.
func (q *Queue) Add(level hclog.Level, text []byte) {
	if q == nil || len(text) == 0 {
		return
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.bytes+len(text) > queueBytes {
		lost.Add(1)
		return
	}
	own := make([]byte, 0, len(text)+1)
	if own = append(own, text...); own[len(own)-1] != '\n' {
		own = append(own, '\n')
	}
	q.lines = append(q.lines, line{level, own})
	q.bytes += len(own)
	select {
	case q.wake <- struct{}{}:
	default: // it is awake
	}
}

// Start begins to send. Lines of before are not lost.
func (q *Queue) Start(log hclog.Logger) {
	if q == nil {
		return
	}
	q.mu.Lock()
	q.started = true
	q.mu.Unlock()
	engine.Go("log delivery", log, func() { q.run(log) })
}

// Close ends it, after a last attempt to send what is there. A file that does not answer, such as a pipe that nobody reads, is left: its goroutine ends with the process.
func (q *Queue) Close() {
	if q == nil {
		return
	}
	q.once.Do(func() { close(q.stop) })
	q.mu.Lock()
	started := q.started
	q.mu.Unlock()
	if started {
		defer time.AfterFunc(lastWords/2, q.cancel).Stop()
		select {
		case <-q.over:
		case <-time.After(2 * lastWords):
		}
	}
}

// batch gives the lines to be sent next. They stay in the queue.
func (q *Queue) batch() []line {
	q.mu.Lock()
	defer q.mu.Unlock()
	n, bytes := 0, 0
	for n < len(q.lines) && (n == 0 || bytes+len(q.lines[n].text) <= batchBytes) {
		bytes += len(q.lines[n].text)
		n++
	}
	return q.lines[:n:n]
}

// drop removes the first n lines.
func (q *Queue) drop(n int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, l := range q.lines[:n] {
		q.bytes -= len(l.text)
	}
	if q.lines = q.lines[n:]; len(q.lines) == 0 {
		q.lines = nil
	}
}

func (q *Queue) run(log hclog.Logger) {
	defer close(q.over)
	defer q.cancel()
	pause := time.Duration(0)
	for on := true; on; {
		select {
		case <-q.stop:
			on = false
		case <-q.wake:
			on = q.wait(gather)
		}
		for lines := q.batch(); on && len(lines) > 0; lines = q.batch() {
			err := q.send(q.ctx, lines)
			if err == nil {
				if pause > 0 {
					log.Info("log delivery resumed", "to", q.name, "lost so far", Lost())
				}
				pause = 0
				continue
			}
			if pause == 0 {
				log.Warn("log delivery failed; lines are buffered and will be dropped if the buffer fills", "to", q.name, "error", err)
			}
			pause = min(max(2*pause, firstPause), lastPause)
			on = q.wait(pause)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), lastWords/2)
	defer cancel()
	for lines := q.batch(); len(lines) > 0 && q.send(ctx, lines) == nil; {
		lines = q.batch()
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	lost.Add(int64(len(q.lines)))
	q.lines = nil
}

// wait lets some time pass; false: the queue is being closed.
func (q *Queue) wait(d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-q.stop:
		return false
	case <-timer.C:
		return true
	}
}

// send tries once. What the place has, or refuses for good, leaves the queue.
func (q *Queue) send(ctx context.Context, lines []line) error {
	done, err := q.to.send(ctx, lines)
	delivered.Add(int64(done))
	if refused := (*refusedError)(nil); errors.As(err, &refused) {
		lost.Add(int64(len(lines) - done))
		done = len(lines)
	}
	q.drop(done)
	return err
}

// refusedError is a place's final word about some lines.
type refusedError struct{ reason string }

func (e *refusedError) Error() string { return "refused: " + e.reason }
