//go:build linux

// remoteHost: another host of the service, as keepers use it. That host's agent does what is asked.

package service

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine"
)

// order is what an agent is asked to do with a node's server.
type order struct {
	Do        string // a word of agent.orders
	Node      string
	PID       int           `json:",omitempty"`
	Args      []string      `json:",omitempty"`
	Patience  time.Duration `json:",omitempty"`
	Addresses []string      `json:",omitempty"`
	Path      string        `json:",omitempty"` // in the service's directory
}

// outcome is the answer.
type outcome struct {
	Error string   `json:",omitempty"`
	PID   int      `json:",omitempty"`
	Is    bool     `json:",omitempty"`
	How   string   `json:",omitempty"`
	Has   []string `json:",omitempty"`
	Files []file   `json:",omitempty"`

	Figures map[string]float64 `json:",omitempty"`
}

// file is one in a directory that was asked for.
type file struct {
	Name string // below it
	Size int64
	Time time.Time
}

// errNoAnswer says that a host may have done what it was asked, or not.
var errNoAnswer = errors.New("another host does not respond")

// errNoMore says that a file has nothing behind the part that is known of it.
var errNoMore = errors.New("the file has no further data")

const orderPatience = 3 * time.Second // for what a host does at once

// remoteHost belongs to one service, and ends with it.
type remoteHost struct {
	h    *Hosts
	ctx  context.Context
	id   string      // of the host
	work string      // where files for it are written
	lost func() bool // tells that it is not heard of any more; nil: nobody knows
}

// untilLost gives a context that also ends when a host is lost; lost may be nil. A transfer to a lost host would otherwise wait for a quarter of an hour.
func (h *Hosts) untilLost(parent context.Context, lost func() bool) (context.Context, context.CancelFunc) {
	ctx, stop := context.WithCancel(parent)
	if lost == nil {
		return ctx, stop
	}
	engine.Go("watch over what is on its way to a host", h.log, func() {
		t := time.NewTicker(renewPeriod)
		defer t.Stop()
		for ctx.Err() == nil && !lost() {
			select {
			case <-t.C:
			case <-ctx.Done():
			}
		}
		stop()
	})
	return ctx, stop
}

// do has the agent do something that takes no longer than most. A lost host is not waited for: the keeper that asks may have to replace a primary there.
func (o *remoteHost) do(what order, most time.Duration) (*outcome, error) {
	ctx, cancel := context.WithTimeout(o.ctx, most)
	defer cancel()
	if most > orderPatience {
		ctx, cancel = o.h.untilLost(ctx, o.lost)
		defer cancel()
	}
	text, err := json.Marshal(what)
	if err != nil {
		return nil, err
	}
	answer, err := o.request(ctx, http.MethodPost, "/order", bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errNoAnswer, err)
	}
	defer answer.Body.Close()
	out := &outcome{}
	if err := json.NewDecoder(answer.Body).Decode(out); err != nil {
		return nil, fmt.Errorf("%w: %w", errNoAnswer, err)
	}
	if out.Error != "" {
		return out, errors.New(out.Error)
	}
	return out, nil
}

// request gives an answer whose status is good. Its body is the caller's to close. A header is a name and a value.
func (o *remoteHost) request(ctx context.Context, method, path string, body io.Reader, header ...string) (*http.Response, error) {
	r, err := http.NewRequestWithContext(ctx, method, "http://"+o.id+path, body)
	if err != nil {
		return nil, err
	}
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	answer, err := o.h.orders.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode/100 == 2 {
		return answer, nil
	}
	defer answer.Body.Close()
	switch answer.StatusCode {
	case http.StatusNotFound:
		return nil, fs.ErrNotExist
	case http.StatusRequestedRangeNotSatisfiable:
		return nil, errNoMore
	}
	text, _ := io.ReadAll(io.LimitReader(answer.Body, 1000))
	return nil, fmt.Errorf("%s: %s", answer.Status, bytes.TrimSpace(text))
}

func (o *remoteHost) find(node string) (*server, error) {
	out, err := o.do(order{Do: "find", Node: node}, 4*orderPatience) // a process that has just begun has to say who it is
	if err != nil || out.PID == 0 {
		return nil, err
	}
	return o.watch(node, out.PID), nil
}

func (o *remoteHost) launch(node string, args ...string) (*server, error) {
	out, err := o.do(order{Do: "launch", Node: node, Args: args}, orderPatience)
	if err != nil {
		return nil, err
	}
	return o.watch(node, out.PID), nil
}

func (o *remoteHost) outdated(p *server) bool {
	out, err := o.do(order{Do: "outdated", PID: p.PID}, orderPatience)
	return err == nil && out.Is
}

func (o *remoteHost) dial(node string) (net.Conn, error) {
	return o.h.member.Stream(o.id, streamNode+node, time.Second)
}

func (o *remoteHost) desk(node string) (desk, []string, error) {
	out, err := o.do(order{Do: "desk", Node: node}, orderPatience)
	if err != nil {
		return nil, nil, err
	}
	return remoteDesk{o, node}, out.Has, nil
}

// remoteDesk is a server's desk on another host.
type remoteDesk struct {
	on   *remoteHost
	node string
}

func (d remoteDesk) Listen(address string) error {
	_, err := d.on.do(order{Do: "listen", Node: d.node, Addresses: []string{address}}, orderPatience)
	return err
}

func (d remoteDesk) Leave(address string) error {
	_, err := d.on.do(order{Do: "leave", Node: d.node, Addresses: []string{address}}, orderPatience)
	return err
}

func (d remoteDesk) Close() {}

func (o *remoteHost) free(addresses []string) {
	_, _ = o.do(order{Do: "free", Addresses: addresses}, orderPatience) // that host does it by itself when it sees the record go
}

func (o *remoteHost) stagingDir(node string) string { return filepath.Join(o.work, node) }

// deliver sends all files that were written, and removes them here. The settings go last: a host that has them has all of them.
func (o *remoteHost) deliver(node string) error {
	dir := o.stagingDir(node)
	var files []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() && path != filepath.Join(dir, settingsFile) {
			files = append(files, path)
		}
		return err
	})
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, path := range append(files, filepath.Join(dir, settingsFile)) {
		name, err := filepath.Rel(dir, path)
		if err == nil {
			err = o.send(path, node, name)
		}
		if err != nil {
			return fmt.Errorf("cannot deliver %s to its host: %w", path, err)
		}
	}
	return os.RemoveAll(dir)
}

func (o *remoteHost) send(path, node, name string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	ctx, stop := o.h.untilLost(o.ctx, o.lost)
	defer stop()
	answer, err := o.request(ctx, http.MethodPut, filePath("nodes", node, name), f)
	if err == nil {
		answer.Body.Close()
	}
	return err
}

func filePath(names ...string) string {
	return (&url.URL{Path: "/files/" + strings.Join(names, "/")}).EscapedPath()
}

func (o *remoteHost) read(node, name string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(o.ctx, orderPatience)
	defer cancel()
	answer, err := o.request(ctx, http.MethodGet, filePath("nodes", node, name), nil)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	return io.ReadAll(io.LimitReader(answer.Body, 16<<20))
}

func (o *remoteHost) fetch(node, name, to string) error {
	return o.copy(filepath.Join("nodes", node, name), to)
}

// copy brings any file of that host's service.
func (o *remoteHost) copy(path, to string) error {
	answer, err := o.get(path)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	return writeFrom(answer.Body, answer.ContentLength, to)
}

// get begins to read a file of that host's service. The transfer ends with an error when the host is lost, or is silent for a while.
func (o *remoteHost) get(path string, header ...string) (*http.Response, error) {
	ctx, stop := o.h.untilLost(o.ctx, o.lost)
	late := time.AfterFunc(stillPatience, stop)
	answer, err := o.request(ctx, http.MethodGet, filePath(path), nil, header...)
	late.Stop()
	if err != nil {
		stop()
		return nil, err
	}
	answer.Body = &incoming{watched{answer.Body, stop}, late}
	return answer, nil
}

const stillPatience = 10 * time.Second // with a transfer from which nothing comes

// incoming is a file on its way from another host. It ends when nothing comes for a while.
type incoming struct {
	watched
	late *time.Timer
}

func (t *incoming) Read(b []byte) (int, error) {
	t.late.Reset(stillPatience)
	defer t.late.Stop()
	return t.watched.Read(b)
}

func (o *remoteHost) list(path string) ([]file, error) {
	out, err := o.do(order{Do: "list", Path: path}, orderPatience)
	if err != nil {
		return nil, err
	}
	return out.Files, nil
}

func (o *remoteHost) figures() (map[string]float64, error) {
	out, err := o.do(order{Do: "figures"}, orderPatience)
	if err != nil {
		return nil, err
	}
	return out.Figures, nil
}

func (o *remoteHost) nodes() ([]string, error) {
	out, err := o.do(order{Do: "nodes"}, orderPatience)
	if err != nil {
		return nil, err
	}
	return out.Has, nil
}

func (o *remoteHost) lose(node string) error {
	_, err := o.do(order{Do: "lose", Node: node}, time.Minute)
	return err
}

func (o *remoteHost) drop(node string) error {
	_, err := o.do(order{Do: "drop", Node: node}, time.Minute)
	return err
}

// remoteProcess is a server's process on another host.
type remoteProcess struct {
	on    *remoteHost
	node  string
	pid   int
	ended chan struct{}
	how   string // read after ended
}

// watch has the end of a process known here as soon as its host knows.
func (o *remoteHost) watch(node string, pid int) *server {
	p := &remoteProcess{on: o, node: node, pid: pid, ended: make(chan struct{})}
	engine.Go("process of "+node, o.h.log, func() {
		for wait := time.Duration(0); o.ctx.Err() == nil; {
			out, err := o.do(order{Do: "await", Node: node, PID: pid, Patience: awaitMost}, awaitMost+orderPatience)
			if err == nil && out.Is {
				p.how = out.How
				close(p.ended)
				return
			}
			if err == nil {
				wait = 0
				continue
			}
			wait = min(2*wait+100*time.Millisecond, 5*time.Second)
			select {
			case <-time.After(wait):
			case <-o.ctx.Done():
			}
		}
	})
	return &server{pid, p}
}

const awaitMost = time.Minute // after which is asked anew

func (p *remoteProcess) Ended() <-chan struct{} { return p.ended }

func (p *remoteProcess) Alive() bool {
	select {
	case <-p.ended:
		return false
	default:
		return true
	}
}

func (p *remoteProcess) How() string {
	<-p.ended
	return p.how
}

func (p *remoteProcess) Kill()                       { p.end(0) }
func (p *remoteProcess) Stop(patience time.Duration) { p.end(patience) }

// end returns when the process is gone, or its host does not answer.
func (p *remoteProcess) end(patience time.Duration) {
	if _, err := p.on.do(order{Do: "stop", Node: p.node, PID: p.pid, Patience: patience}, patience+4*orderPatience); err != nil {
		p.on.h.log.Warn("cannot stop a server on another host", "node", p.node, "error", err)
		return
	}
	select {
	case <-p.ended:
	case <-time.After(orderPatience):
	case <-p.on.ctx.Done():
	}
}

func (p *remoteProcess) Shutdown() bool {
	_, err := p.on.do(order{Do: "shutdown", Node: p.node, PID: p.pid}, orderPatience)
	if err != nil && !errors.Is(err, errNoAnswer) { // the agent is of a version without this order
		p.Stop(time.Minute)
	}
	return err == nil
}

func (p *remoteProcess) Reload() {
	if _, err := p.on.do(order{Do: "reload", Node: p.node, PID: p.pid}, orderPatience); err != nil {
		p.on.h.log.Warn("cannot reload the settings of a server on another host", "node", p.node, "error", err)
	}
}

func (o *remoteHost) part(node, name string, from int64, most int) (text []byte, size int64, err error) {
	ctx, cancel := context.WithTimeout(o.ctx, orderPatience)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+o.id+filePath("nodes", node, name), nil)
	if err != nil {
		return nil, 0, err
	}
	r.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", from, from+int64(most)-1))
	answer, err := o.h.orders.RoundTrip(r)
	if err != nil {
		return nil, 0, err
	}
	defer answer.Body.Close()
	_, whole, _ := strings.Cut(answer.Header.Get("Content-Range"), "/")
	size, _ = strconv.ParseInt(whole, 10, 64)
	switch answer.StatusCode {
	case http.StatusPartialContent:
		text, err = io.ReadAll(io.LimitReader(answer.Body, int64(most)))
	case http.StatusRequestedRangeNotSatisfiable: // nothing is new
	case http.StatusNotFound:
		err = os.ErrNotExist
	default:
		err = errors.New(answer.Status)
	}
	return text, size, err
}
