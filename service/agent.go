//go:build linux

// agent: does on this host what the service asks, which another host runs.

package service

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

	"github.com/cachesrv/cachesrv/core/vfs"
)

// agent serves only hosts of the same service.
type agent struct {
	here *localHost

	mu      sync.Mutex // guards what follows
	servers map[string]*server
	desks   map[string]desk
}

func newAgent(h *localHost) *agent {
	return &agent{here: h, servers: map[string]*server{}, desks: map[string]desk{}}
}

func (a *agent) routes() http.Handler {
	m := http.NewServeMux()
	m.HandleFunc("POST /order", a.order)
	m.HandleFunc("GET /files/{path...}", a.read)
	m.HandleFunc("PUT /files/{path...}", a.write)
	return m
}

func (a *agent) order(w http.ResponseWriter, r *http.Request) {
	var o order
	if err := json.NewDecoder(r.Body).Decode(&o); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	out := &outcome{}
	if err := a.obey(r.Context(), &o, out); err != nil {
		out.Error = err.Error()
	}
	_ = json.NewEncoder(w).Encode(out) // who has left asks again
}

// checkNodeName refuses names that lead out of the directory of nodes.
func checkNodeName(node string) error {
	if node == "" || node == "." || node == ".." || filepath.Base(node) != node {
		return fmt.Errorf("invalid node name %q", node)
	}
	return nil
}

// path is where a file of the service's directory lies.
func (a *agent) path(name string) (string, error) {
	if !filepath.IsLocal(name) {
		return "", fmt.Errorf("invalid file name %q", name)
	}
	return filepath.Join(a.here.dir, name), nil
}

// list gives the files below a directory of the service's, which may not be there.
func (a *agent) list(name string) (list []file, err error) {
	dir, err := a.path(name)
	if err != nil {
		return nil, err
	}
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // by now
		}
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		info, err := d.Info()
		if err == nil {
			rel, _ := filepath.Rel(dir, path) // it is below
			list = append(list, file{rel, info.Size(), info.ModTime()})
		}
		return nil
	})
	return list, err
}

func (a *agent) obey(ctx context.Context, o *order, out *outcome) error {
	switch o.Do {
	case "free", "outdated", "list", "nodes", "figures":
		return a.obeyAsHost(o, out)
	}
	if err := checkNodeName(o.Node); err != nil {
		return err
	}
	switch o.Do {
	case "await", "stop", "shutdown", "reload":
		return a.obeyFor(ctx, o, out)
	}
	return a.obeyAt(o, out)
}

// obeyAsHost does what concerns no single node.
func (a *agent) obeyAsHost(o *order, out *outcome) (err error) {
	switch o.Do {
	case "free":
		a.here.free(o.Addresses)
	case "outdated":
		out.Is = a.here.outdated(&server{PID: o.PID})
	case "list":
		out.Files, err = a.list(o.Path)
	case "nodes":
		out.Has, err = a.here.nodes()
	case "figures":
		out.Figures, err = a.here.figures()
	}
	return err
}

// obeyAt does something with a node, whether its server runs or not.
func (a *agent) obeyAt(o *order, out *outcome) error {
	switch o.Do {
	case "find":
		p, err := a.find(o.Node)
		if p.Alive() {
			out.PID = p.PID
		}
		return err
	case "launch":
		if err := os.MkdirAll(a.here.nodeDir(o.Node), 0o700); err != nil {
			return err
		}
		p, err := a.here.launch(o.Node, o.Args...)
		if err != nil {
			return err
		}
		a.keep(o.Node, p)
		out.PID = p.PID
		return nil
	case "lose":
		defer a.forget(o.Node)
		return a.here.lose(o.Node)
	case "drop":
		defer a.forget(o.Node)
		return a.here.drop(o.Node)
	case "desk", "listen", "leave":
		return a.atDesk(o, out)
	}
	return fmt.Errorf("unknown request %q: another host runs a newer version", o.Do)
}

// obeyFor does something with a certain process, if that is still the node's server.
func (a *agent) obeyFor(ctx context.Context, o *order, out *outcome) error {
	p, err := a.find(o.Node)
	if err != nil {
		return err
	}
	if p == nil || p.PID != o.PID {
		out.Is, out.How = true, "ended"
		return nil
	}
	switch o.Do {
	case "await":
		select {
		case <-p.Ended():
			out.Is, out.How = true, p.How()
		case <-time.After(min(o.Patience, awaitMost)):
		case <-ctx.Done():
		}
	case "stop":
		if o.Patience == 0 {
			p.Kill()
		} else {
			p.Stop(min(o.Patience, time.Minute))
		}
	case "shutdown":
		p.Shutdown()
	case "reload":
		p.Reload()
	}
	return nil
}

// find gives the server of a node, which is the last one that was there if it has ended: who asks wants to know how.
func (a *agent) find(node string) (*server, error) {
	a.mu.Lock()
	p := a.servers[node]
	a.mu.Unlock()
	if p.Alive() {
		return p, nil
	}
	found, err := a.here.find(node)
	if found == nil || err != nil {
		return p, err
	}
	a.keep(node, found)
	return found, nil
}

func (a *agent) keep(node string, p *server) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.servers[node] = p
	a.closeDesk(node) // of the process before
}

// forget gives up what is kept of a node that has left this host.
func (a *agent) forget(node string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.closeDesk(node)
	delete(a.servers, node)
}

// closeDesk is called with a.mu held.
func (a *agent) closeDesk(node string) {
	if d := a.desks[node]; d != nil {
		d.Close()
		delete(a.desks, node)
	}
}

// atDesk hands sockets to a server. After an error the desk is looked for anew.
func (a *agent) atDesk(o *order, out *outcome) (err error) {
	a.mu.Lock()
	if o.Do == "desk" {
		a.closeDesk(o.Node)
	}
	d := a.desks[o.Node]
	a.mu.Unlock()
	if d == nil {
		if d, out.Has, err = a.here.desk(o.Node); err != nil {
			return err
		}
		a.mu.Lock()
		a.closeDesk(o.Node) // which another order may have opened meanwhile
		a.desks[o.Node] = d
		a.mu.Unlock()
	}
	for _, address := range o.Addresses {
		if o.Do == "listen" {
			err = errors.Join(err, d.Listen(address))
		} else {
			err = errors.Join(err, d.Leave(address))
		}
	}
	return err
}

func (a *agent) read(w http.ResponseWriter, r *http.Request) {
	path, err := a.path(r.PathValue("path"))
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
	if r.Header.Get("If-Range") != "" { // the caller has a beginning, and wants the rest if the file still begins like that
		var from int64
		if _, err := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-", &from); err == nil {
			if sum, err := sumOf(io.LimitReader(f, from)); err == nil {
				w.Header().Set("ETag", sum)
			}
		}
	}
	http.ServeContent(w, r, "", time.Time{}, f)
}

// sumOf is an ETag for the beginning of a file.
func sumOf(text io.Reader) (string, error) {
	h := sha256.New()
	_, err := io.Copy(h, text)
	return fmt.Sprintf("%q", hex.EncodeToString(h.Sum(nil))), err
}

func (a *agent) write(w http.ResponseWriter, r *http.Request) {
	path, err := a.path(r.PathValue("path"))
	if err == nil {
		err = writeFrom(r.Body, r.ContentLength, path)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// writeFrom replaces a file by what comes, if all of it does. A size below zero is not known.
func writeFrom(from io.Reader, size int64, path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), ".coming-*")
	if err != nil {
		return err
	}
	defer os.Remove(f.Name())
	n, err := io.Copy(f, from)
	if err == nil && size >= 0 && n != size {
		err = io.ErrUnexpectedEOF
	}
	if err == nil {
		err = f.Sync()
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	if err := os.Rename(f.Name(), path); err != nil {
		return err
	}
	return vfs.OS.SyncDir(filepath.Dir(path))
}
