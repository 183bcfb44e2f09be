//go:build linux

// remoteHost: another host of the service, as keepers use it. That host's agent does what is asked.

package hosts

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
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
)

// request is what an agent is asked to do with a node's server.
type request struct {
	Op        string `json:"Do"` // a word of agent.orders
	Node      string
	PID       int           `json:",omitempty"`
	Args      []string      `json:",omitempty"`
	Timeout   time.Duration `json:"Patience,omitempty"`
	Addresses []string      `json:",omitempty"`
	Path      string        `json:",omitempty"` // in the service's directory
}

// response is the answer.
type response struct {
	Error string             `json:",omitempty"`
	PID   int                `json:",omitempty"`
	Is    bool               `json:",omitempty"`
	How   string             `json:",omitempty"`
	Has   []string           `json:",omitempty"`
	Files []machine.FileInfo `json:",omitempty"`

	Metrics map[string]float64 `json:"Figures,omitempty"`
}

// errNoMore says that a file has nothing behind the part that is known of it.
var errNoMore = errors.New("the file has no further data")

const rpcTimeout = 3 * time.Second // for what a host does at once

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
		t := time.NewTicker(heartbeatPeriod)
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
func (o *remoteHost) do(what request, limit time.Duration) (*response, error) {
	ctx, cancel := context.WithTimeout(o.ctx, limit)
	defer cancel()
	if limit > rpcTimeout {
		ctx, cancel = o.h.untilLost(ctx, o.lost)
		defer cancel()
	}
	text, err := json.Marshal(what)
	if err != nil {
		return nil, err
	}
	resp, err := o.request(ctx, http.MethodPost, "/order", bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", machine.ErrUnreachable, err)
	}
	defer resp.Body.Close()
	out := &response{}
	if err := json.NewDecoder(resp.Body).Decode(out); err != nil {
		return nil, fmt.Errorf("%w: %w", machine.ErrUnreachable, err)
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
	resp, err := o.h.rpc.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode/100 == 2 {
		return resp, nil
	}
	defer resp.Body.Close()
	switch resp.StatusCode {
	case http.StatusNotFound:
		return nil, fs.ErrNotExist
	case http.StatusRequestedRangeNotSatisfiable:
		return nil, errNoMore
	}
	text, _ := io.ReadAll(io.LimitReader(resp.Body, 1000))
	return nil, fmt.Errorf("%s: %s", resp.Status, bytes.TrimSpace(text))
}

func (o *remoteHost) Find(node string) (*machine.Server, error) {
	out, err := o.do(request{Op: "find", Node: node}, 4*rpcTimeout) // a process that has just begun has to say who it is
	if err != nil || out.PID == 0 {
		return nil, err
	}
	return o.watch(node, out.PID), nil
}

func (o *remoteHost) Launch(node string, args ...string) (*machine.Server, error) {
	out, err := o.do(request{Op: "launch", Node: node, Args: args}, rpcTimeout)
	if err != nil {
		return nil, err
	}
	return o.watch(node, out.PID), nil
}

func (o *remoteHost) Outdated(p *machine.Server) bool {
	out, err := o.do(request{Op: "outdated", PID: p.PID}, rpcTimeout)
	return err == nil && out.Is
}

func (o *remoteHost) Dial(node string) (net.Conn, error) {
	return o.h.member.Stream(o.id, streamNode+node, time.Second)
}

func (o *remoteHost) Control(node string) (machine.SocketControl, []string, error) {
	out, err := o.do(request{Op: "desk", Node: node}, rpcTimeout)
	if err != nil {
		return nil, nil, err
	}
	return remoteControl{o, node}, out.Has, nil
}

// remoteControl is a server's desk on another host.
type remoteControl struct {
	on   *remoteHost
	node string
}

func (d remoteControl) Listen(address string) error {
	_, err := d.on.do(request{Op: "listen", Node: d.node, Addresses: []string{address}}, rpcTimeout)
	return err
}

func (d remoteControl) Leave(address string) error {
	_, err := d.on.do(request{Op: "leave", Node: d.node, Addresses: []string{address}}, rpcTimeout)
	return err
}

func (d remoteControl) Close() {}

func (o *remoteHost) CloseEndpoints(addresses []string) {
	_, _ = o.do(request{Op: "free", Addresses: addresses}, rpcTimeout) // that host does it by itself when it sees the record go
}

func (o *remoteHost) StagingDir(node string) string { return filepath.Join(o.work, node) }

// Deliver sends all files that were written, and removes them here. The settings go last: a host that has them has all of them.
func (o *remoteHost) Deliver(node string) error {
	dir := o.StagingDir(node)
	var files []string
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() && path != filepath.Join(dir, datadir.SettingsFile) {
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
	for _, path := range append(files, filepath.Join(dir, datadir.SettingsFile)) {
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
	resp, err := o.request(ctx, http.MethodPut, filePath("nodes", node, name), f)
	if err == nil {
		resp.Body.Close()
	}
	return err
}

func filePath(names ...string) string {
	return (&url.URL{Path: "/files/" + strings.Join(names, "/")}).EscapedPath()
}

func (o *remoteHost) Read(node, name string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(o.ctx, rpcTimeout)
	defer cancel()
	resp, err := o.request(ctx, http.MethodGet, filePath("nodes", node, name), nil)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return io.ReadAll(io.LimitReader(resp.Body, 16<<20))
}

func (o *remoteHost) Fetch(node, name, to string) error {
	return o.copy(filepath.Join("nodes", node, name), to)
}

// copy brings any file of that host's service.
func (o *remoteHost) copy(path, to string) error {
	resp, err := o.get(path)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return datadir.WriteFrom(resp.Body, resp.ContentLength, to)
}

// get begins to read a file of that host's service. The transfer ends with an error when the host is lost, or is silent for a while.
func (o *remoteHost) get(path string, header ...string) (*http.Response, error) {
	ctx, stop := o.h.untilLost(o.ctx, o.lost)
	late := time.AfterFunc(transferIdleTimeout, stop)
	resp, err := o.request(ctx, http.MethodGet, filePath(path), nil, header...)
	late.Stop()
	if err != nil {
		stop()
		return nil, err
	}
	resp.Body = &incoming{watched{resp.Body, stop}, late}
	return resp, nil
}

const transferIdleTimeout = 10 * time.Second // with a transfer from which nothing comes

// incoming is a file on its way from another host. It ends when nothing comes for a while.
type incoming struct {
	watched
	late *time.Timer
}

func (t *incoming) Read(b []byte) (int, error) {
	t.late.Reset(transferIdleTimeout)
	defer t.late.Stop()
	return t.watched.Read(b)
}

func (o *remoteHost) List(path string) ([]machine.FileInfo, error) {
	out, err := o.do(request{Op: "list", Path: path}, rpcTimeout)
	if err != nil {
		return nil, err
	}
	return out.Files, nil
}

func (o *remoteHost) Metrics() (map[string]float64, error) {
	out, err := o.do(request{Op: "figures"}, rpcTimeout)
	if err != nil {
		return nil, err
	}
	return out.Metrics, nil
}

func (o *remoteHost) Nodes() ([]string, error) {
	out, err := o.do(request{Op: "nodes"}, rpcTimeout)
	if err != nil {
		return nil, err
	}
	return out.Has, nil
}

func (o *remoteHost) Quarantine(node string) error {
	_, err := o.do(request{Op: "lose", Node: node}, time.Minute)
	return err
}

func (o *remoteHost) Remove(node string) error {
	_, err := o.do(request{Op: "drop", Node: node}, time.Minute)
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
func (o *remoteHost) watch(node string, pid int) *machine.Server {
	p := &remoteProcess{on: o, node: node, pid: pid, ended: make(chan struct{})}
	engine.Go("process of "+node, o.h.log, func() {
		for wait := time.Duration(0); o.ctx.Err() == nil; {
			out, err := o.do(request{Op: "await", Node: node, PID: pid, Timeout: maxAwait}, maxAwait+rpcTimeout)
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
	return &machine.Server{PID: pid, Handle: p}
}

const maxAwait = time.Minute // after which is asked anew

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

func (p *remoteProcess) Kill() { p.end(0) }

func (p *remoteProcess) Stop(timeout time.Duration) { p.end(timeout) }

// end returns when the process is gone, or its host does not answer.
func (p *remoteProcess) end(timeout time.Duration) {
	if _, err := p.on.do(request{Op: "stop", Node: p.node, PID: p.pid, Timeout: timeout}, timeout+4*rpcTimeout); err != nil {
		p.on.h.log.Warn("cannot stop a server on another host", "node", p.node, "error", err)
		return
	}
	select {
	case <-p.ended:
	case <-time.After(rpcTimeout):
	case <-p.on.ctx.Done():
	}
}

func (p *remoteProcess) Shutdown() bool {
	_, err := p.on.do(request{Op: "shutdown", Node: p.node, PID: p.pid}, rpcTimeout)
	if err != nil && !errors.Is(err, machine.ErrUnreachable) { // the agent is of a version without this order
		p.Stop(time.Minute)
	}
	return err == nil
}

func (p *remoteProcess) Reload() {
	if _, err := p.on.do(request{Op: "reload", Node: p.node, PID: p.pid}, rpcTimeout); err != nil {
		p.on.h.log.Warn("cannot reload the settings of a server on another host", "node", p.node, "error", err)
	}
}

func (o *remoteHost) ReadAt(node, name string, from int64, limit int) (text []byte, size int64, err error) {
	ctx, cancel := context.WithTimeout(o.ctx, rpcTimeout)
	defer cancel()
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+o.id+filePath("nodes", node, name), nil)
	if err != nil {
		return nil, 0, err
	}
	r.Header.Set("Range", fmt.Sprintf("bytes=%d-%d", from, from+int64(limit)-1))
	resp, err := o.h.rpc.RoundTrip(r)
	if err != nil {
		return nil, 0, err
	}
	defer resp.Body.Close()
	_, whole, _ := strings.Cut(resp.Header.Get("Content-Range"), "/")
	size, _ = strconv.ParseInt(whole, 10, 64)
	switch resp.StatusCode {
	case http.StatusPartialContent:
		text, err = io.ReadAll(io.LimitReader(resp.Body, int64(limit)))
	case http.StatusRequestedRangeNotSatisfiable: // nothing is new
	case http.StatusNotFound:
		err = os.ErrNotExist
	default:
		err = errors.New(resp.Status)
	}
	return text, size, err
}
