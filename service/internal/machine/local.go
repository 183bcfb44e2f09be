//go:build linux

// Local: implements Machine for this host.

package machine

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/sockets"
	"github.com/cachesrv/cachesrv/service/internal/access"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/metrics"
	"github.com/cachesrv/cachesrv/service/process"
)

// Local is this host.
type Local struct {
	dir     string // of the service
	Program string
	log     hclog.Logger
	Sockets endpoints
	Access  *access.File // this host's access keys

	olderLogged atomic.Int64 // the modification time of the last binary that was logged as older
}

// NewLocal returns this host. dir is the service's directory, and program the binary that nodes run.
func NewLocal(dir, program string, log hclog.Logger) *Local {
	return &Local{dir: dir, Program: program, log: log, Access: access.Open(dir, log), Sockets: endpoints{log: log, open: map[string]*os.File{}, refused: map[string]bool{}}}
}

func (h *Local) NodeDir(node string) string { return filepath.Join(h.dir, "nodes", node) }

func serverOf(p *process.Process, err error) (*Server, error) {
	if p == nil {
		return nil, err
	}
	return &Server{p.PID, p}, err
}

func (h *Local) Find(node string) (*Server, error) {
	return serverOf(process.Find(h.NodeDir(node), h.log))
}

func (h *Local) Launch(node string, args ...string) (*Server, error) {
	dir := h.NodeDir(node)
	return serverOf(process.Start(dir, h.Program, h.log, append([]string{"--config=" + filepath.Join(dir, datadir.SettingsFile)}, args...)...))
}

func (h *Local) Outdated(p *Server) bool {
	running := fmt.Sprintf("/proc/%d/exe", p.PID)
	runs, err := os.Stat(running)
	installed, none := os.Stat(h.Program)
	if err != nil || none != nil || os.SameFile(runs, installed) {
		return false
	}
	if !readBuild(h.Program).olderThan(readBuild(running)) {
		return true
	}
	// An older binary may be unable to read the node's files.
	if stamp := installed.ModTime().UnixNano(); h.olderLogged.Swap(stamp) != stamp {
		h.log.Warn("the installed binary is older than that of a running node, so it is not an update", "program", h.Program)
	}
	return false
}

func (h *Local) Dial(node string) (conn net.Conn, err error) {
	err = WithSocketPath(h.NodeDir(node), datadir.ServerSocket, func(path string) error {
		conn, err = net.DialTimeout("unix", path, time.Second)
		return err
	})
	return conn, err
}

func (h *Local) Control(node string) (SocketControl, []string, error) {
	d := &localControl{h: h}
	err := WithSocketPath(h.NodeDir(node), datadir.ControlSocket, func(path string) (err error) {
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
	h.Sockets.add(found)
	return d, has, nil
}

func (h *Local) CloseEndpoints(addresses []string) { h.Sockets.close(addresses) }

func (h *Local) StagingDir(node string) string { return h.NodeDir(node) }

func (h *Local) Deliver(string) error { return nil }

func (h *Local) Read(node, name string) ([]byte, error) {
	return os.ReadFile(filepath.Join(h.NodeDir(node), name))
}

func (h *Local) Fetch(node, name, to string) error {
	_, err := datadir.LinkFile(filepath.Join(h.NodeDir(node), name), to)
	return err
}

func (h *Local) ReadAt(node, name string, from int64, limit int) (text []byte, size int64, err error) {
	f, err := os.Open(filepath.Join(h.NodeDir(node), name))
	if err != nil {
		return nil, 0, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, 0, err
	}
	text, err = io.ReadAll(io.NewSectionReader(f, from, int64(limit)))
	return text, info.Size(), err
}

func (h *Local) Metrics() (map[string]float64, error) { return metrics.MachineFigures(), nil }

func (h *Local) Nodes() (list []string, err error) {
	all, err := os.ReadDir(h.NodeDir(""))
	for _, d := range all {
		list = append(list, d.Name())
	}
	return list, err
}

func (h *Local) Quarantine(node string) error {
	if !datadir.Exists(h.NodeDir(node)) {
		return nil
	}
	from, to := h.NodeDir(node), filepath.Join(h.dir, "lost", node+time.Now().UTC().Format("-20060102T150405"))
	h.log.Warn("the node is not assigned to this host: stopping its server and moving its data to lost/", "node", node, "to", to)
	if err := h.stop(node); err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o700); err != nil {
		return err
	}
	return os.Rename(from, to)
}

func (h *Local) Remove(node string) error {
	if !datadir.Exists(h.NodeDir(node)) {
		return nil
	}
	if err := h.stop(node); err != nil {
		return err
	}
	return os.RemoveAll(h.NodeDir(node))
}

func (h *Local) stop(node string) error {
	p, err := h.Find(node)
	if p != nil {
		h.log.Info("stopping a server that is not assigned to this host", "node", node, "pid", p.PID)
		p.Stop(stopTimeout)
	}
	return err
}

// localControl is the control socket of a local server.
type localControl struct {
	*sockets.Client
	h *Local
}

func (d *localControl) Listen(address string) error {
	socket, err := d.h.Sockets.Listen(address)
	if err != nil {
		return err
	}
	return d.Client.Listen(address, socket)
}

// endpoints holds the listening sockets of this host. A socket stays open as long as its cache exists, so that clients
// wait instead of being refused while no server accepts.
type endpoints struct {
	log hclog.Logger

	mu      sync.Mutex // guards the fields below
	open    map[string]*os.File
	refused map[string]bool // addresses whose failure has been logged
}

var ErrNotOpen = errors.New("cannot listen on the address: retrying")

// Listen returns the socket of an address, opening it if necessary. The caller must not close it.
func (e *endpoints) Listen(address string) (*os.File, error) {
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
	return nil, ErrNotOpen
}

// add adopts the sockets of a running server.
func (e *endpoints) add(found map[string]*os.File) {
	e.mu.Lock()
	defer e.mu.Unlock()
	for address, socket := range found {
		if e.open[address] != nil {
			socket.Close() // a duplicate from another server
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

// Path resolves a path within the service's directory.
func (h *Local) Path(name string) (string, error) {
	if !filepath.IsLocal(name) {
		return "", fmt.Errorf("invalid file name %q", name)
	}
	return filepath.Join(h.dir, name), nil
}

// List implements Machine. A missing directory has no files.
func (h *Local) List(name string) (list []FileInfo, err error) {
	dir, err := h.Path(name)
	if err != nil {
		return nil, err
	}
	err = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // removed meanwhile
		}
		if err != nil || !d.Type().IsRegular() {
			return err
		}
		info, err := d.Info()
		if err == nil {
			rel, _ := filepath.Rel(dir, path) // path is below dir
			list = append(list, FileInfo{rel, info.Size(), info.ModTime()})
		}
		return nil
	})
	return list, err
}

const stopTimeout = 30 * time.Second
