// Package delivery sends log lines to a file, syslog or an HTTP endpoint, without ever blocking the writer.
//
// This file holds the bounded queue in between. While it is full, new lines are dropped and counted.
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
	queueBytes   = 4 << 20
	batchBytes   = 512 << 10
	batchDelay   = 100 * time.Millisecond // collects lines into a batch
	minBackoff   = 200 * time.Millisecond // the backoff after a failure, doubled with each further one
	maxBackoff   = 30 * time.Second
	drainTimeout = 2 * time.Second // for the lines that are queued at shutdown
)

// Totals of all queues since the process started.
var delivered, lost atomic.Int64

// Delivered and Lost return the number of lines that were sent, and that were dropped.
func Delivered() int64 { return delivered.Load() }
func Lost() int64      { return lost.Load() }

// Rows returns those counters as rows of an engine's statistics.
func Rows[F any]() []stat.Row[F] {
	return []stat.Row[F]{
		stat.Counter("log_lines_delivered", "Log lines delivered to the log-delivery and slowlog-delivery destinations.", "log_lines_delivered_total", func(F) any { return Delivered() }),
		stat.Counter("log_lines_lost", "Log lines dropped because they could not be delivered.", "log_lines_lost_total", func(F) any { return Lost() }),
	}
}

// line is a log line, including its newline.
type line struct {
	level hclog.Level
	text  []byte
}

// sink is a destination. done is the number of lines that it has accepted.
type sink interface {
	send(ctx context.Context, lines []line) (done int, err error)
}

// Queue buffers lines for one destination. Its methods may be called from any goroutine, with any lock held.
type Queue struct {
	to      sink
	name    string // for the log
	wake    chan struct{}
	stop    chan struct{}
	stopped chan struct{} // closed after the last attempt to send
	once    sync.Once

	ctx    context.Context // cancels a send in progress
	cancel context.CancelFunc

	mu      sync.Mutex // guards the rest; a leaf lock
	lines   []line
	bytes   int
	started bool
}

// New returns the queue for a destination setting. For an empty one it returns nil, which is a valid Queue that
// discards lines. json means that the lines are JSON objects.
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

// Syslog returns a queue for the local syslog, with a program name and a facility.
func Syslog(ident, facility string) *Queue {
	return newQueue(localSyslog(ident, facility), "syslog")
}

func newQueue(to sink, name string) *Queue {
	q := &Queue{to: to, name: name, wake: make(chan struct{}, 1), stop: make(chan struct{}), stopped: make(chan struct{})}
	q.ctx, q.cancel = context.WithCancel(context.Background())
	return q
}

// Add queues a copy of a line.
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
	default: // a wakeup is already pending
	}
}

// Start begins delivery, including that of lines queued earlier.
func (q *Queue) Start(log hclog.Logger) {
	if q == nil {
		return
	}
	q.mu.Lock()
	q.started = true
	q.mu.Unlock()
	engine.Go("log delivery", log, func() { q.run(log) })
}

// Close stops delivery after a last attempt to send the queued lines. It abandons a write that blocks, for example on a
// pipe without a reader; that goroutine ends with the process.
func (q *Queue) Close() {
	if q == nil {
		return
	}
	q.once.Do(func() { close(q.stop) })
	q.mu.Lock()
	started := q.started
	q.mu.Unlock()
	if started {
		defer time.AfterFunc(drainTimeout/2, q.cancel).Stop()
		select {
		case <-q.stopped:
		case <-time.After(2 * drainTimeout):
		}
	}
}

// batch returns the next lines to send, without removing them.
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
	defer close(q.stopped)
	defer q.cancel()
	pause := time.Duration(0)
	for on := true; on; {
		select {
		case <-q.stop:
			on = false
		case <-q.wake:
			on = q.wait(batchDelay)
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
			pause = min(max(2*pause, minBackoff), maxBackoff)
			on = q.wait(pause)
		}
	}
	ctx, cancel := context.WithTimeout(context.Background(), drainTimeout/2)
	defer cancel()
	for lines := q.batch(); len(lines) > 0 && q.send(ctx, lines) == nil; {
		lines = q.batch()
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	lost.Add(int64(len(q.lines)))
	q.lines = nil
}

// wait sleeps for d. It returns false if the queue is closed meanwhile.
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

// send makes one attempt, and removes the lines that the sink accepted or permanently rejected.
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

// refusedError is a permanent rejection, which is not retried.
type refusedError struct{ reason string }

func (e *refusedError) Error() string { return "refused: " + e.reason }
