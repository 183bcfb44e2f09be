//go:build linux

// Machine: what a controller needs from the host of a node.

package machine

import (
	"errors"
	"net"
	"time"
)

// Machine is a local or remote host. It is safe for concurrent use.
type Machine interface {
	// Find returns the running server of a node, or nil.
	Find(node string) (*Server, error)
	// Launch starts a server with the settings in the node's directory.
	Launch(node string, args ...string) (*Server, error)
	// Outdated reports whether a server runs another binary than the installed one, unless that is known to be older.
	Outdated(p *Server) bool
	// Dial connects to the Unix socket of a node's server.
	Dial(node string) (net.Conn, error)
	// Control connects to the socket through which a server is given listeners, and returns the addresses that it has.
	Control(node string) (d SocketControl, has []string, err error)
	// CloseEndpoints closes the listening sockets of endpoints that no longer exist.
	CloseEndpoints(addresses []string)

	// StagingDir returns the local directory in which a node's files are written. Deliver moves them to its host.
	StagingDir(node string) string
	Deliver(node string) error
	// Read returns a small file of a node, and Fetch copies a large one.
	Read(node, name string) ([]byte, error)
	Fetch(node, name, to string) error
	// ReadAt returns up to limit bytes of a node's file from an offset, and the size of the file.
	ReadAt(node, name string, from int64, limit int) (text []byte, size int64, err error)
	// List returns the files below a path in the service's directory.
	List(path string) ([]FileInfo, error)
	// Metrics returns the host's CPU and memory counters.
	Metrics() (map[string]float64, error)
	// Nodes returns the nodes that have a directory on the host.
	Nodes() ([]string, error)
	// Quarantine stops the server of an orphaned node and moves its data to lost/.
	Quarantine(node string) error
	// Remove stops the server of a node and deletes its data.
	Remove(node string) error
}

// Server is a local or remote process.
type Server struct {
	PID int
	Handle
}

// Handle has the methods of process.Process that controllers use.
type Handle interface {
	Alive() bool
	Ended() <-chan struct{} // closed when the process has certainly exited
	How() string
	Kill()
	Stop(timeout time.Duration)
	Shutdown() bool // requests a clean exit without waiting; false if the request may have been lost
	Reload()
}

// Alive reports whether the process is running, as far as is known. p may be nil.
func (p *Server) Alive() bool { return p != nil && p.Handle.Alive() }

type SocketControl interface {
	Listen(address string) error
	Leave(address string) error
	Close()
}

// FileInfo describes a file in the result of List.
type FileInfo struct {
	Name string // relative to the listed path
	Size int64
	Time time.Time
}

// ErrUnreachable means that a request to a host may or may not have been executed.
var ErrUnreachable = errors.New("another host does not respond")
