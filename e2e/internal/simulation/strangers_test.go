// Strangers: servers of other groups on the same network, which get the addresses of members and leave theirs to them.

package simulation

import (
	"strconv"
	"strings"
	"time"
)

// newStranger returns a node that shares the world's password, and its group's name or secret but not both.
func (w *world) newStranger(ip string, standalone bool) *node {
	n := &node{w: w, name: "stranger" + strconv.Itoa(len(w.strangers)), foreign: true, ip: ip, port: 7000, disk: newDisk(), settings: map[string]string{}}
	switch {
	case w.cluster:
	case standalone:
		n.settings = map[string]string{"group": "", "group-secret": "", "group-join": "", "replication-durability": "async"}
	default:
		n.settings = pick(w.rand, map[string]string{"group": "other", "group-join": ""}, map[string]string{"group-secret": "other", "group-join": ""})
	}
	w.strangers = append(w.strangers, n)
	return n
}

// startStranger starts a primary, and gives it data under the world's keys.
func (w *world) startStranger(n *node) {
	w.note("start %s at %s with %v", n, n.ip, n.settings)
	if n.start(); w.failed() {
		return
	}
	w.await(5, 10*time.Second, n.live().engine.NotReady)
	if w.cluster {
		w.must(n, "CLUSTER", "ADDSLOTSRANGE", "0", "16383")
	}
	w.await(5, 10*time.Second, func() string {
		s, err := w.connect(n)
		if err == nil {
			defer s.conn.Close()
			_, err = s.request(w.keys[0], w.newToken(foreignToken))
		}
		if err != nil {
			return n.name + " accepts no write: " + err.Error()
		}
		return ""
	})
}

// occupy starts a stranger at the address of a member that is down.
func (w *world) occupy(ip string) {
	if !w.occupied(ip) {
		w.startStranger(w.newStranger(ip, w.rand.IntN(3) == 0))
	}
}

// reuseAddress kills a member. Either a stranger gets its address, or it returns at the address of a stranger whose
// replica is still trying to connect there.
func (w *world) reuseAddress(n *node) undo {
	if w.oneHost {
		return w.kill(n)
	}
	if w.cluster || w.rand.IntN(3) > 0 {
		end := w.crash(n, w.rand.IntN(2) == 0)
		w.occupy(n.ip)
		return end
	}
	primary := w.newStranger(w.newIP(), false)
	w.startStranger(primary)
	replica := w.newStranger(w.newIP(), false)
	for _, name := range []string{"group", "group-secret"} {
		if p := primary.live(); p != nil {
			replica.settings[name] = p.settings.Get(name)
		}
	}
	replica.settings["group-join"] = primary.address()
	w.note("start %s as a replica of %s", replica, primary)
	if replica.start(); w.failed() {
		return nothing
	}
	w.await(5, 10*time.Second, replica.live().engine.NotReady)
	end := w.kill(n)
	primary.kill(false)
	w.move(n, primary.ip)
	return end
}

// dismissStrangers stops them all. Each must still have its own data, and none of the world's.
func (w *world) dismissStrangers() {
	for _, n := range w.strangers {
		p := n.live()
		if p == nil {
			continue
		}
		if data := strings.Join(w.contents(p), ""); len(data) != tokenSize || data[0] != foreignToken {
			w.violate(2, "the data of %s has been replaced with %q", n, data)
		}
		n.kill(false)
	}
}
