// pool: idle connections kept for reuse, since a TLS handshake costs more than a request.

package member

import (
	"io"
	"slices"
	"sync"
	"time"
)

// pool holds idle connections by destination. Its zero value is empty.
type pool[C io.Closer] struct {
	mu    sync.Mutex // guards what follows
	idle  map[string][]spare[C]
	sweep bool // closeIdle is scheduled
}

type spare[C io.Closer] struct {
	conn C
	used time.Time
}

// keepIdle is the idle timeout of a connection.
const keepIdle = 10 * time.Second

// take returns the most recently used connection, so that surplus ones time out; false if there is none.
func (p *pool[C]) take(to string) (conn C, has bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	list := p.idle[to]
	if len(list) == 0 {
		return conn, false
	}
	last := len(list) - 1
	conn, list[last] = list[last].conn, spare[C]{}
	p.idle[to] = list[:last]
	return conn, true
}

func (p *pool[C]) giveBack(to string, conn C) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.idle == nil {
		p.idle = map[string][]spare[C]{}
	}
	p.idle[to] = append(p.idle[to], spare[C]{conn, time.Now()})
	if !p.sweep {
		p.sweep = true
		time.AfterFunc(keepIdle, p.closeIdle)
	}
}

// closeIdle closes the connections that have timed out: a former leader needs none of its connections.
func (p *pool[C]) closeIdle() {
	var old []spare[C]
	p.mu.Lock()
	for to, list := range p.idle {
		n := 0
		for n < len(list) && time.Since(list[n].used) > keepIdle {
			n++
		}
		old = append(old, list[:n]...)
		if p.idle[to] = slices.Delete(list, 0, n); n == len(list) {
			delete(p.idle, to)
		}
	}
	if p.sweep = len(p.idle) > 0; p.sweep { // otherwise the next giveBack schedules it
		time.AfterFunc(keepIdle, p.closeIdle)
	}
	p.mu.Unlock()
	for _, s := range old {
		_ = s.conn.Close()
	}
}
