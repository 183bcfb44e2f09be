//go:build linux

// Listeners: the sockets of one host for other regions.

package peers

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
)

// streamPeer names a connection from another region.
const streamPeer = "peer"

// maxConnections limits those of one listener. Each shard of a secondary region needs one.
const maxConnections = 4096

// Listeners are open until Close.
type Listeners struct {
	log     hclog.Logger
	peer    net.Listener // nil if this host does not listen for peers
	ctx     context.Context
	stop    context.CancelFunc
	deliver func(stream string, conn net.Conn)
	running sync.WaitGroup
}

// Listen opens the listener for peers, unless address is empty. It accepts nothing before Start.
func Listen(address string, log hclog.Logger) (_ *Listeners, err error) {
	l := &Listeners{log: log}
	if address != "" {
		if l.peer, err = net.Listen("tcp", address); err != nil {
			return nil, fmt.Errorf("cannot listen for paired regions: %w", err)
		}
	}
	l.ctx, l.stop = context.WithCancel(context.Background())
	return l, nil
}

// Start passes each connection to deliver, which takes it to Mesh.Serve on the leader and returns when it has ended.
func (l *Listeners) Start(deliver func(stream string, conn net.Conn)) {
	if l.deliver = deliver; l.peer != nil {
		l.start(func() { l.accept(l.peer, streamPeer) })
	}
}

// Close closes the listeners and their connections, and waits for deliver to return.
func (l *Listeners) Close() {
	l.stop()
	if l.peer != nil {
		l.peer.Close()
	}
	l.running.Wait()
}

func (l *Listeners) start(f func()) {
	l.running.Add(1)
	engine.Go("link between regions", l.log, func() {
		defer l.running.Done()
		f()
	})
}

func (l *Listeners) accept(from net.Listener, stream string) {
	slots := make(chan struct{}, maxConnections)
	for {
		conn, err := from.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // probably out of file descriptors
			time.Sleep(time.Second / 10)
			continue
		}
		select {
		case slots <- struct{}{}:
			l.start(func() {
				defer func() { <-slots }()
				defer context.AfterFunc(l.ctx, func() { conn.Close() })()
				l.deliver(stream, conn)
			})
		default:
			conn.Close()
		}
	}
}
