//go:build linux

// agent: executes the leader's requests on this host.

package hosts

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/machine"
)

// agent serves only hosts of the same service.
type agent struct {
	local *machine.Local

	mu       sync.Mutex // guards the fields below
	servers  map[string]*machine.Server
	controls map[string]machine.SocketControl
}

func newAgent(h *machine.Local) *agent {
	return &agent{local: h, servers: map[string]*machine.Server{}, controls: map[string]machine.SocketControl{}}
}

func (a *agent) routes() http.Handler {
	m := http.NewServeMux()
	m.HandleFunc("POST /order", a.serveRequest)
	m.HandleFunc("GET /files/{path...}", a.read)
	m.HandleFunc("PUT /files/{path...}", a.write)
	return m
}

func (a *agent) serveRequest(w http.ResponseWriter, r *http.Request) {
	var o request
	if err := json.NewDecoder(r.Body).Decode(&o); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	out := &response{}
	if err := a.execute(r.Context(), &o, out); err != nil {
		out.Error = err.Error()
	}
	_ = json.NewEncoder(w).Encode(out) // a caller that has disconnected retries
}

// checkNodeName rejects names that would escape the directory of nodes.
func checkNodeName(node string) error {
	if node == "" || node == "." || node == ".." || filepath.Base(node) != node {
		return fmt.Errorf("invalid node name %q", node)
	}
	return nil
}

func (a *agent) execute(ctx context.Context, o *request, out *response) error {
	switch o.Op {
	case "free", "outdated", "list", "nodes", "figures":
		return a.executeOnHost(o, out)
	}
	if err := checkNodeName(o.Node); err != nil {
		return err
	}
	switch o.Op {
	case "await", "stop", "shutdown", "reload":
		return a.executeOnProcess(ctx, o, out)
	}
	return a.executeOnNode(o, out)
}

// executeOnHost executes the requests that concern no particular node.
func (a *agent) executeOnHost(o *request, out *response) (err error) {
	switch o.Op {
	case "free":
		a.local.CloseEndpoints(o.Addresses)
	case "outdated":
		out.Is = a.local.Outdated(&machine.Server{PID: o.PID})
	case "list":
		out.Files, err = a.local.List(o.Path)
	case "nodes":
		out.Has, err = a.local.Nodes()
	case "figures":
		out.Metrics, err = a.local.Metrics()
	}
	return err
}

// executeOnNode executes the requests for a node, whether or not its server is running.
func (a *agent) executeOnNode(o *request, out *response) error {
	switch o.Op {
	case "find":
		p, err := a.find(o.Node)
		if p.Alive() {
			out.PID = p.PID
		}
		return err
	case "launch":
		if err := os.MkdirAll(a.local.NodeDir(o.Node), 0o700); err != nil {
			return err
		}
		p, err := a.local.Launch(o.Node, o.Args...)
		if err != nil {
			return err
		}
		a.track(o.Node, p)
		out.PID = p.PID
		return nil
	case "lose":
		defer a.forget(o.Node)
		return a.local.Quarantine(o.Node)
	case "drop":
		defer a.forget(o.Node)
		return a.local.Remove(o.Node)
	case "desk", "listen", "leave":
		return a.executeOnControl(o, out)
	}
	return fmt.Errorf("unknown request %q: another host runs a newer version", o.Op)
}

// executeOnProcess executes the requests for a process, if that is still the node's server.
func (a *agent) executeOnProcess(ctx context.Context, o *request, out *response) error {
	p, err := a.find(o.Node)
	if err != nil {
		return err
	}
	if p == nil || p.PID != o.PID {
		out.Is, out.How = true, "ended"
		return nil
	}
	switch o.Op {
	case "await":
		select {
		case <-p.Ended():
			out.Is, out.How = true, p.How()
		case <-time.After(min(o.Timeout, maxAwait)):
		case <-ctx.Done():
		}
	case "stop":
		if o.Timeout == 0 {
			p.Kill()
		} else {
			p.Stop(min(o.Timeout, time.Minute))
		}
	case "shutdown":
		p.Shutdown()
	case "reload":
		p.Reload()
	}
	return nil
}

// find returns the server of a node. If none is running, it returns the last one, whose exit reason the caller needs.
func (a *agent) find(node string) (*machine.Server, error) {
	a.mu.Lock()
	p := a.servers[node]
	a.mu.Unlock()
	if p.Alive() {
		return p, nil
	}
	found, err := a.local.Find(node)
	if found == nil || err != nil {
		return p, err
	}
	a.track(node, found)
	return found, nil
}

func (a *agent) track(node string, p *machine.Server) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.servers[node] = p
	a.closeControl(node) // of the previous process
}

// forget drops the state of a node that has left this host.
func (a *agent) forget(node string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closeControl(node)
	delete(a.servers, node)
}

// closeControl is called with a.mu held.
func (a *agent) closeControl(node string) {
	if d := a.controls[node]; d != nil {
		d.Close()
		delete(a.controls, node)
	}
}

// executeOnControl executes the requests for a server's control socket, connecting to it if necessary.
func (a *agent) executeOnControl(o *request, out *response) (err error) {
	a.mu.Lock()
	if o.Op == "desk" {
		a.closeControl(o.Node)
	}
	d := a.controls[o.Node]
	a.mu.Unlock()
	if d == nil {
		if d, out.Has, err = a.local.Control(o.Node); err != nil {
			return err
		}
		a.mu.Lock()
		a.closeControl(o.Node) // a concurrent request may have opened one
		a.controls[o.Node] = d
		a.mu.Unlock()
	}
	for _, address := range o.Addresses {
		if o.Op == "listen" {
			err = errors.Join(err, d.Listen(address))
		} else {
			err = errors.Join(err, d.Leave(address))
		}
	}
	return err
}

func (a *agent) read(w http.ResponseWriter, r *http.Request) {
	path, err := a.local.Path(r.PathValue("path"))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		http.Error(w, err.Error(), http.StatusNotFound)
		return
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	defer f.Close()
	if r.Header.Get("If-Range") != "" { // the caller has a prefix, and wants the rest if that still matches
		var from int64
		if _, err := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-", &from); err == nil {
			if sum, err := sumOf(io.LimitReader(f, from)); err == nil {
				w.Header().Set("ETag", sum)
			}
		}
	}
	http.ServeContent(w, r, "", time.Time{}, f)
}

// sumOf returns the ETag of a file's prefix.
func sumOf(text io.Reader) (string, error) {
	h := sha256.New()
	_, err := io.Copy(h, text)
	return fmt.Sprintf("%q", hex.EncodeToString(h.Sum(nil))), err
}

func (a *agent) write(w http.ResponseWriter, r *http.Request) {
	path, err := a.local.Path(r.PathValue("path"))
	if err == nil {
		err = datadir.WriteFrom(r.Body, r.ContentLength, path)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}
