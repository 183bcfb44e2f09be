//go:build linux

// remoteHost: implements machine.Machine with requests to another host's agent.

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

// request is an RPC to an agent.
type request struct {
	Op        string `json:"Do"` // see agent.execute
	Node      string
	PID       int           `json:",omitempty"`
	Args      []string      `json:",omitempty"`
	Timeout   time.Duration `json:"Patience,omitempty"`
	Addresses []string      `json:",omitempty"`
	Path      string        `json:",omitempty"` // in the service's directory
}

// response is the result of a request.
type response struct {
	Error string             `json:",omitempty"`
	PID   int                `json:",omitempty"`
	Is    bool               `json:",omitempty"`
	How   string             `json:",omitempty"`
	Has   []string           `json:",omitempty"`
	Files []machine.FileInfo `json:",omitempty"`

	Metrics map[string]float64 `json:"Figures,omitempty"`
}

// errNoMore means that a file has no data beyond the requested offset.
var errNoMore = errors.New("the file has no further data")

const rpcTimeout = 3 * time.Second // for requests that complete immediately

// remoteHost belongs to one term, whose end cancels its requests.
type remoteHost struct {
	h    *Hosts
	ctx  context.Context
	id   string      // of the host
	work string      // the staging directory for its files
	lost func() bool // reports whether the host is lost; may be nil
}

// untilLost returns a context that is also canceled when lost, which may be nil, returns true. TCP alone would take
// about 15 minutes to give up.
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

// do sends a request with a time limit. It gives up when the host is lost, because the calling controller may have to
// fail over from there.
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

// request returns a response with a 2xx status, whose body the caller must close. header alternates names and values.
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
	out, err := o.do(request{Op: "find", Node: node}, 4*rpcTimeout) // a starting process has to write its PID file first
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

// remoteControl is the control socket of a server on another host.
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
	_, _ = o.do(request{Op: "free", Addresses: addresses}, rpcTimeout) // the host also closes them when the record is removed
}

func (o *remoteHost) StagingDir(node string) string { return filepath.Join(o.work, node) }

// Deliver sends the staged files and removes them here. The settings are sent last, so a node that has them has all its
// files.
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

// copy fetches a file from the remote service's directory.
func (o *remoteHost) copy(path, to string) error {
	resp, err := o.get(path)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	return datadir.WriteFrom(resp.Body, resp.ContentLength, to)
}

// get starts reading a file from the remote service's directory. The transfer fails if the host is lost or the stream
// is idle for too long.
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

const transferIdleTimeout = 10 * time.Second // for a transfer without any data

// incoming is the body of a download with an idle timeout.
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

// watch long-polls the remote host for the exit of a process.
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

const maxAwait = time.Minute // the duration of one long poll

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

// end returns when the process has exited or its host does not respond.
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
	if err != nil && !errors.Is(err, machine.ErrUnreachable) { // the agent of an earlier release lacks this request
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
