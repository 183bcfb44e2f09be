// Hosts with networks of their own, where packets can be lost in one direction, in both, or on the way to some.

//go:build linux

package harness

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Here is the address of this process among the hosts.
const Here = "10.78.0.254"

// Switch makes one, which is what a test with hosts needs first of the system.
var Switch = strings.Fields("ip link add switch type bridge")

// Network is a switch with hosts. This process is on it too, and has to have a network of its own: see MainApart.
type Network struct {
	t     *testing.T
	hosts int
}

// NewNetwork begins one. There can be one at a time.
func NewNetwork(t *testing.T) *Network {
	t.Helper()
	NeedApart(t)
	sh(t, strings.Join(Switch, " "))
	t.Cleanup(func() { sh(t, "ip link del switch") })
	sh(t, "ip addr add "+Here+"/24 dev switch")
	sh(t, "ip link set switch up")
	return &Network{t: t}
}

// Hosts is a network with so many.
func Hosts(t *testing.T, n int) (all []*Host) {
	t.Helper()
	network := NewNetwork(t)
	for range n {
		all = append(all, network.Host())
	}
	return all
}

// Host is one, with an address that the others and this process reach.
type Host struct {
	Number  int // from 1
	Address string
	t       *testing.T
	holder  *exec.Cmd // keeps its network
	lost    []string  // where nothing arrives that it sends
}

// Host plugs in another one.
func (n *Network) Host() *Host {
	n.t.Helper()
	n.hosts++
	h := &Host{Number: n.hosts, Address: fmt.Sprintf("10.78.0.%d", n.hosts), t: n.t, holder: exec.Command("unshare", "--net", "sleep", "infinity")}
	if err := h.holder.Start(); err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() {
		_ = exec.Command("ip", "link", "del", h.port()).Run() // it may have gone with the network
		_ = h.holder.Process.Kill()
		_ = h.holder.Wait()
	})
	Eventually(n.t, Patience, "a network", func() (bool, string) {
		its, err := os.Readlink(h.network())
		return err == nil && its != ownNetwork, its
	})
	sh(n.t, fmt.Sprintf("ip link add %s type veth peer name eth0 netns %d", h.port(), h.holder.Process.Pid))
	h.Plug()
	for _, line := range []string{"ip link set lo up", "ip addr add " + h.Address + "/24 dev eth0", "ip link set eth0 up"} {
		h.Exec(line)
	}
	return h
}

// ownNetwork is that of this process. Its first thread may end in another one: see Dial.
var ownNetwork, _ = os.Readlink("/proc/self/ns/net")

func sh(t *testing.T, line string) {
	t.Helper()
	words := strings.Fields(line)
	if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", line, err, out)
	}
}

func (h *Host) port() string { return fmt.Sprintf("port%d", h.Number) }

func (h *Host) network() string { return fmt.Sprintf("/proc/%d/ns/net", h.holder.Process.Pid) }

// Exec runs a command on the host.
func (h *Host) Exec(line string) {
	h.t.Helper()
	sh(h.t, "nsenter --net="+h.network()+" "+line)
}

// Command is one that will run on the host.
func (h *Host) Command(words ...string) *exec.Cmd {
	return exec.Command("nsenter", append([]string{"--net=" + h.network()}, words...)...)
}

// StartIn is StartIn on this host.
func (h *Host) StartIn(dir, kind, bin string, port int, args ...string) *Server {
	h.t.Helper()
	s := StartIn(h.t, dir, kind, "nsenter", port, append([]string{"--net=" + h.network(), bin}, args...)...)
	s.Addr = net.JoinHostPort(h.Address, strconv.Itoa(port))
	return s
}

// Dial connects to an address as a program on this host does.
func (h *Host) Dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	there, err := os.Open(h.network())
	if err != nil {
		return nil, err
	}
	defer there.Close()
	done := make(chan struct{})
	go func() { // its thread ends with it, since it is in another network
		defer close(done)
		runtime.LockOSThread()
		if err = unix.Setns(int(there.Fd()), unix.CLONE_NEWNET); err != nil {
			return
		}
		at, bad := net.ResolveTCPAddr(network, address)
		if err = bad; err != nil {
			return
		}
		conn, err = (&net.Dialer{Timeout: 5 * time.Second, FallbackDelay: -1}).DialContext(ctx, network, at.String())
	}()
	<-done
	return conn, err
}

// Unplug pulls the host's cable. Its connections hear nothing of that.
func (h *Host) Unplug() {
	h.t.Helper()
	sh(h.t, "ip link set "+h.port()+" down")
}

// Plug puts the cable in again.
func (h *Host) Plug() {
	h.t.Helper()
	sh(h.t, "ip link set "+h.port()+" master switch up")
}

// Vanish ends all that runs on the host, as a power cut does.
func (h *Host) Vanish() {
	network, _ := os.Readlink(h.network())
	for range 3 { // one may be starting another
		list, _ := filepath.Glob("/proc/[0-9]*/ns/net")
		for _, path := range list {
			pid, _ := strconv.Atoi(strings.Split(path, "/")[2])
			if its, err := os.Readlink(path); err == nil && its == network && pid != h.holder.Process.Pid {
				_ = syscall.Kill(pid, syscall.SIGKILL)
			}
		}
	}
}

// nowhere is a station that no network has: a switch hands on what is for it, and nobody takes it.
const nowhere = "02:00:00:00:00:01"

// Lose has nothing arrive that this host sends to others, until Heal. nil is this process.
func (h *Host) Lose(to ...*Host) {
	h.t.Helper()
	for _, o := range to {
		at := Here
		if o != nil {
			at = o.Address
		}
		if o != h && !slices.Contains(h.lost, at) {
			h.Exec("ip neigh replace " + at + " lladdr " + nowhere + " dev eth0 nud permanent")
			h.lost = append(h.lost, at)
		}
	}
}

// Heal ends what Lose has done.
func (h *Host) Heal() {
	h.t.Helper()
	for _, at := range h.lost {
		h.Exec("ip neigh del " + at + " dev eth0")
	}
	h.lost = nil
}
