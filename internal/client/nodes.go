// A cluster's topology as CLUSTER NODES reports it.

package client

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/core"
)

// Node is one line of CLUSTER NODES.
type Node struct {
	ID, Address string
	Name        string // the address with the host name that the node announces
	Control     string // its port for other nodes
	Self        bool   // the node that was queried
	Primary     bool
	PrimaryID   string // of a replica: its primary's ID
	Down        bool
	Slots       []int
}

// Nodes fetches a node's view of its cluster over a new connection.
func (o Options) Nodes(ctx context.Context, address string) ([]*Node, error) {
	l, err := o.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	defer l.Close()
	return l.Nodes()
}

// Nodes returns the node's view of its cluster. A single node may not know its own address, so the dialed one is used.
func (l *Conn) Nodes() ([]*Node, error) {
	text, err := l.Text("CLUSTER", "NODES")
	if err != nil {
		return nil, err
	}
	list, err := readNodes(text)
	for _, n := range list {
		if host, port, _ := net.SplitHostPort(n.Address); host == "" && port != "" {
			asked, _, _ := net.SplitHostPort(l.Address)
			n.Address = net.JoinHostPort(asked, port)
		}
	}
	return list, err
}

// readNodes parses CLUSTER NODES.
func readNodes(text string) (nodes []*Node, err error) {
	for line := range strings.Lines(text) {
		words := strings.Fields(line)
		if len(words) < 8 {
			return nil, fmt.Errorf("a node describes the cluster as %q", line)
		}
		at, more, _ := strings.Cut(words[1], "@")
		control, more, _ := strings.Cut(more, ",")
		host, port := at, ""
		if i := strings.LastIndexByte(at, ':'); i >= 0 { // an IPv6 address has no brackets here
			host, port = at[:i], at[i+1:]
		}
		n := &Node{ID: words[0], Address: net.JoinHostPort(host, port), Control: control, PrimaryID: words[3],
			Self: strings.Contains(words[2], "myself"), Primary: strings.Contains(words[2], "master"), Down: slices.Contains(strings.Split(words[2], ","), "fail")}
		if name, _, _ := strings.Cut(more, ","); name != "" {
			n.Name = net.JoinHostPort(name, port)
		}
		if strings.Contains(words[2], "noaddr") { // another node has taken its address
			n.Address = n.ID[:min(8, len(n.ID))]
		}
		for _, word := range words[8:] {
			var first, last int
			if strings.HasPrefix(word, "[") {
				continue
			}
			if _, err := fmt.Sscanf(word, "%d-%d", &first, &last); err != nil {
				if _, err := fmt.Sscan(word, &first); err != nil {
					return nil, fmt.Errorf("a node describes the cluster as %q", line)
				}
				last = first
			}
			if first < 0 || last >= core.SlotCount {
				return nil, fmt.Errorf("a node describes the cluster as %q", line)
			}
			for slot := first; slot <= last; slot++ {
				n.Slots = append(n.Slots, slot)
			}
		}
		nodes = append(nodes, n)
	}
	return nodes, nil
}
