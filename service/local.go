//go:build linux

// localHost: this host, as keepers use it.

package service

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/sockets"
	"github.com/cachesrv/cachesrv/service/metrics"
	"github.com/cachesrv/cachesrv/service/process"
)

// localHost is this host.
type localHost struct {
	dir     string // of the service
	program string
	log     hclog.Logger
	sockets endpoints
}

func newLocalHost(o *Options) *localHost {
	return &localHost{dir: o.Dir, program: o.Program, log: o.Log, sockets: endpoints{log: o.Log, open: map[string]*os.File{}, refused: map[string]bool{}}}
}

func (h *localHost) nodeDir(node string) string { return filepath.Join(h.dir, "nodes", node) }

func serverOf(p *process.Process, err error) (*server, error) {
	if p == nil {
		return nil, err
	}
	return &server{p.PID, p}, err
}

func (h *localHost) find(node string) (*server, error) {
	return serverOf(process.Find(h.nodeDir(node), h.log))
}

func (h *localHost) launch(node string, args ...string) (*server, error) {
	dir := h.nodeDir(node)
	return serverOf(process.Start(dir, h.program, h.log, append([]string{"--config=" + filepath.Join(dir, settingsFile)}, args...)...))
}

func (h *localHost) outdated(p *server) bool {
	runs, err := os.Stat(fmt.Sprintf("/proc/%d/exe", p.PID))
	installed, none := os.Stat(h.program)
	return err == nil && none == nil && !os.SameFile(runs, installed)
}

func (h *localHost) dial(node string) (conn net.Conn, err error) {
	err = reach(h.nodeDir(node), serverSocket, func(path string) error {
		conn, err = net.DialTimeout("unix", path, time.Second)
		return err
	})
	return conn, err
}

func (h *localHost) desk(node string) (desk, []string, error) {
	d := &localDesk{h: h}
	err := reach(h.nodeDir(node), deskSocket, func(path string) (err error) {
		d.Client, err = sockets.Dial(path)
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	found, err := d.All()
	if err != nil {
		d.Close()
		return nil, nil, err
	}
	var has []string
	for address := range found {
		has = append(has, address)
	}
	h.sockets.add(found)
	return d, has, nil
}

func (h *localHost) free(addresses []string) { h.sockets.close(addresses) }

func (h *localHost) stagingDir(node string) string { return h.nodeDir(node) }

func (h *localHost) deliver(string) error { return nil }

func (h *localHost) read(node, name string) ([]byte, error) {
	return os.ReadFile(filepath.Join(h.nodeDir(node), name))
}

func (h *localHost) fetch(node, name, to string) error {
	_, err := linkFile(filepath.Join(h.nodeDir(node), name), to)
	return err
}

func (h *localHost) part(node, name string, from int64, most int) (text []byte, size int64, err error) {
	f, err := os.Open(filepath.Join(h.nodeDir(node), name))
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, 0, err
	}
	text, err = io.ReadAll(io.NewSectionReader(f, from, int64(most)))
	return text, info.Size(), err
}

func (h *localHost) figures() (map[string]float64, error) { return metrics.MachineFigures(), nil }

func (h *localHost) nodes() (list []string, err error) {
	all, err := os.ReadDir(h.nodeDir(""))
	for _, d := range all {
		list = append(list, d.Name())
	}
	return list, err
}

func (h *localHost) lose(node string) error {
	from, to := h.nodeDir(node), filepath.Join(h.dir, "lost", node+time.Now().UTC().Format("-20060102T150405"))
	h.log.Warn("the node is not assigned to this host: stopping its server and moving its data to lost/", "node", node, "to", to)
	if err := h.stop(node); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	return os.Rename(from, to)
}

func (h *localHost) drop(node string) error {
	if !exists(h.nodeDir(node)) {
		return nil
	}
	if err := h.stop(node); err != nil {
		return err
	}
	return os.RemoveAll(h.nodeDir(node))
}

func (h *localHost) stop(node string) error {
	p, err := h.find(node)
	if p != nil {
		h.log.Info("stopping a server that is not assigned to this host", "node", node, "pid", p.PID)
		p.Stop(stopPatience)
	}
	return err
}

// localDesk is a server's desk on this host.
type localDesk struct {
	*sockets.Client
	h *localHost
}

func (d *localDesk) Listen(address string) error {
	socket, err := d.h.sockets.at(address)
	if err != nil {
		return err
	}
	return d.Client.Listen(address, socket)
}

// endpoints are the listening sockets of endpoints on this host. A socket stays open as long as its cache is there: while no server accepts, clients wait instead of being refused.
type endpoints struct {
	log hclog.Logger

	mu      sync.Mutex // guards what follows
	open    map[string]*os.File
	refused map[string]bool // which has been logged
}

var errNotOpen = errors.New("cannot listen on the address: retrying")

// at gives the socket of an address. It is the endpoints' to close.
func (e *endpoints) at(address string) (*os.File, error) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if socket := e.open[address]; socket != nil {
		return socket, nil
	}
	l, err := net.Listen("tcp", address)
	if err == nil {
		defer l.Close()
		var socket *os.File
		if socket, err = l.(*net.TCPListener).File(); err == nil {
			e.open[address] = socket
			delete(e.refused, address)
			return socket, nil
		}
	}
	if !e.refused[address] {
		e.refused[address] = true
		e.log.Error("cannot open an endpoint: retrying", "address", address, "error", errors.Unwrap(err))
	}
	return nil, errNotOpen
}

// add takes over sockets that a server had.
func (e *endpoints) add(found map[string]*os.File) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for address, socket := range found {
		if e.open[address] != nil {
			socket.Close() // the same one, from another server
			continue
		}
		e.open[address] = socket
	}
}

func (e *endpoints) close(addresses []string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for _, address := range addresses {
		if socket := e.open[address]; socket != nil {
			socket.Close()
			delete(e.open, address)
		}
		delete(e.refused, address)
	}
}
