//go:build linux

// machine: where a node's server runs, and all that its keeper does there.

package service

import (
	"net"
	"time"
)

// machine is this host, or another one of the service. Its methods may be called from several goroutines.
type machine interface {
	// find gives the server of a node that runs already; nil: none does.
	find(node string) (*server, error)
	// launch starts one in the node's directory, with the settings that lie there.
	launch(node string, args ...string) (*server, error)
	// outdated tells whether a server runs another program than the one that is installed now.
	outdated(p *server) bool
	// dial connects to a node's server as only the service can.
	dial(node string) (net.Conn, error)
	// desk is where the server is handed addresses to listen at. It tells those that it has.
	desk(node string) (d desk, has []string, err error)
	// free closes the addresses of endpoints, which nobody is to listen at any more.
	free(addresses []string)

	// stagingDir is a directory of this host in which the files of a node are written, and deliver brings them to where its server looks.
	stagingDir(node string) string
	deliver(node string) error
	// read gives a small file of a node, and fetch copies a large one.
	read(node, name string) ([]byte, error)
	fetch(node, name, to string) error
	// part gives up to so many bytes of a file from an offset on, and how long that is.
	part(node, name string, from int64, most int) (text []byte, size int64, err error)
	// figures are what it says of its processors and memory, as metrics want them.
	figures() (map[string]float64, error)
	// nodes are all that have a directory there.
	nodes() ([]string, error)
	// lose ends the server of a node that no cache has on this host, and moves its data aside.
	lose(node string) error
	// drop ends the server of a node that is gone, and deletes its data.
	drop(node string) error
}

// server is a process, which may be another host's.
type server struct {
	PID int
	handle
}

// handle is what process.Process can do.
type handle interface {
	Alive() bool
	Ended() <-chan struct{} // closed when the process is gone, for certain
	How() string
	Kill()
	Stop(patience time.Duration)
	Shutdown() bool // asks for an orderly exit without waiting; false: the request may not have arrived
	Reload()
}

// Alive tells that the process was there a moment ago. There may be none.
func (p *server) Alive() bool { return p != nil && p.handle.Alive() }

type desk interface {
	Listen(address string) error
	Leave(address string) error
	Close()
}
