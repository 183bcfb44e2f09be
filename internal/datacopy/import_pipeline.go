// pipeline: a connection that sends commands to a node without waiting for their replies.

package datacopy

import (
	"bufio"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
	"github.com/cachesrv/cachesrv/internal/client"
)

// maxInFlight is the maximum number of commands that await a reply.
const maxInFlight = 4096

type pipeline struct {
	link *client.Conn
	db   int // of the last command
	out  *bufio.Writer
	busy chan string  // describes every unanswered command, oldest first
	sent int64        // commands
	done atomic.Int64 // of them, those that have succeeded

	once   sync.Once
	broken chan struct{} // closed at the first error reply
	err    error         // that reply; set before broken is closed
}

var errPipelineClosed = errors.New("the connection was closed")

func newPipeline(l *client.Conn, run func(name string, f func())) *pipeline {
	o := &pipeline{link: l, out: bufio.NewWriterSize(l.Socket, 64<<10), busy: make(chan string, maxInFlight), broken: make(chan struct{})}
	l.Timeout = 0
	_ = l.Socket.SetDeadline(time.Time{})
	run("replies of "+l.Address, o.read)
	return o
}

// read consumes replies until the connection closes.
func (o *pipeline) read() {
	for {
		reply, err := o.link.Receive()
		if err != nil {
			o.fail(fmt.Errorf("%s: %w", o.link.Address, err))
			return
		}
		select {
		case what := <-o.busy:
			if refusal := firstRefusal(reply); refusal != "" {
				o.fail(fmt.Errorf("%s: %s: %s", o.link.Address, what, strings.TrimPrefix(string(refusal), "ERR ")))
				return
			}
			o.done.Add(1)
		default:
			o.fail(resp.ErrStrange)
			return
		}
	}
}

// firstRefusal finds an error in a reply, also among the results of a transaction.
func firstRefusal(reply any) resp.Refusal {
	list, _ := reply.([]any)
	for _, one := range list {
		if refusal, is := one.(resp.Refusal); is {
			return refusal
		}
	}
	refusal, _ := reply.(resp.Refusal)
	return refusal
}

func (o *pipeline) fail(err error) {
	o.once.Do(func() {
		o.err = err
		close(o.broken)
	})
}

// sendTo is send in a given database.
func (o *pipeline) sendTo(db int, command []byte, what string) error {
	if db != o.db {
		o.db = db
		if err := o.send(changelog.AppendSelect(nil, db), "SELECT"); err != nil {
			return err
		}
	}
	return o.send(command, what)
}

// send writes a command, which gets one reply.
func (o *pipeline) send(command []byte, what string) error {
	o.sent++
	select {
	case o.busy <- what:
	default:
		if err := o.out.Flush(); err != nil {
			return err
		}
		select {
		case o.busy <- what:
		case <-o.broken:
			return o.err
		}
	}
	_, err := o.out.Write(command)
	return err
}

// settle waits for all outstanding replies.
func (o *pipeline) settle() error {
	if err := o.out.Flush(); err != nil {
		return err
	}
	for o.done.Load() < o.sent {
		select {
		case <-o.broken:
			return o.err
		case <-time.After(time.Millisecond):
		}
	}
	return nil
}

func (o *pipeline) close() {
	o.fail(errPipelineClosed)
	o.link.Close()
}
