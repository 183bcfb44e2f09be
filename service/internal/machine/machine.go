//go:build linux

// machine: where a node's server runs, and all that its keeper does there.

package machine

import (
	"errors"
	"net"
	"time"
)

// Machine is this host, or another one of the service. Its methods may be called from several goroutines.
type Machine interface {
	// Find gives the server of a node that runs already; nil: none does.
	Find(node string) (*Server, error)
	// Launch starts one in the node's directory, with the settings that lie there.
	Launch(node string, args ...string) (*Server, error)
	// Outdated tells whether a server runs another program than the one that is installed now.
	Outdated(p *Server) bool
	// Dial connects to a node's server as only the service can.
	Dial(node string) (net.Conn, error)
	// Control is where the server is handed addresses to listen at. It tells those that it has.
	Control(node string) (d SocketControl, has []string, err error)
	// CloseEndpoints closes the addresses of endpoints, which nobody is to listen at any more.
	CloseEndpoints(addresses []string)

	// StagingDir is a directory of this host in which the files of a node are written, and deliver brings them to where its server looks.
	StagingDir(node string) string
	Deliver(node string) error
	// Read gives a small file of a node, and fetch copies a large one.
	Read(node, name string) ([]byte, error)
	Fetch(node, name, to string) error
	// ReadAt gives up to so many bytes of a file from an offset on, and how long that is.
	ReadAt(node, name string, from int64, limit int) (text []byte, size int64, err error)
	// List returns the files below a path in the service's directory.
	List(path string) ([]FileInfo, error)
	// Metrics are what it says of its processors and memory, as metrics want them.
	Metrics() (map[string]float64, error)
	// Nodes are all that have a directory there.
	Nodes() ([]string, error)
	// Quarantine ends the server of a node that no cache has on this host, and moves its data aside.
	Quarantine(node string) error
	// Remove ends the server of a node that is gone, and deletes its data.
	Remove(node string) error
}

// Server is a process, which may be another host's.
type Server struct {
	PID int
	Handle
}

// Handle is what process.Process can do.
type Handle interface {
	Alive() bool
	Ended() <-chan struct{} // closed when the process is gone, for certain
	How() string
	Kill()
	Stop(timeout time.Duration)
	Shutdown() bool // asks for an orderly exit without waiting; false: the request may not have arrived
	Reload()
}

// Alive tells that the process was there a moment ago. There may be none.
func (p *Server) Alive() bool { return p != nil && p.Handle.Alive() }

type SocketControl interface {
	Listen(address string) error
	Leave(address string) error
	Close()
}

// FileInfo is one in a directory that was asked for.
type FileInfo struct {
	Name string // below it
	Size int64
	Time time.Time
}

// ErrUnreachable says that a host may have done what it was asked, or not.
var ErrUnreachable = errors.New("another host does not respond")
