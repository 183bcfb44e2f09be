// Recovery of a primary's lost data from its former replicas. Otherwise a primary that restarts empty before its
// failure is detected would make its replicas discard their data.

package replication

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/engine/psync"
)

// ReplicasFile lists the replicas in the data directory, one address per line, while there are any. The port is
// appended to the name, so that a server that starts empty does not recover another server's data.
const (
	ReplicasFile      = "replicas"
	earlyReplicasFile = "replicas.list" // earlier versions had one list per directory
)

// historyPrefix starts the list's last line, which has the replication ID. Another server may have a replica's address
// by the time the list is read. Lists of earlier releases lack the line.
const historyPrefix = "replid="

// How long an empty server waits for its replicas in total, and for each reply.
const (
	recoveryTimeout      = 10 * time.Second
	recoveryProbeTimeout = time.Second
)

// saveList updates the replica list. The last replica to disconnect stays listed until another one connects.
func (r *Primary) saveList() {
	var names []string
	for _, l := range r.Online() {
		if l.Handshake.Port != 0 {
			names = append(names, l.name())
		}
	}
	slices.Sort(names)
	text := strings.Join(names, "\n") + "\n" + historyPrefix + r.mgr.Changes.History().ID
	if _, _, follows := r.mgr.Replica.PrimaryAddr(); len(names) == 0 || text == r.savedList || follows {
		return
	}
	r.savedList = text
	name := r.mgr.data.OwnFile(ReplicasFile)
	f, err := r.mgr.data.Files.Open(name+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err == nil {
		_, err = f.Write([]byte(text + "\n"))
		err = errors.Join(err, f.Close())
	}
	if err == nil {
		err = r.mgr.data.Files.Rename(name+".new", name)
	}
	if err != nil {
		r.mgr.log.Warn("Cannot write the replica list. If this server restarts without its data, it cannot recover the data from its replicas", "error", err)
	}
}

// removeList deletes the replica list.
func (r *Primary) removeList() {
	r.savedList = ""
	if err := r.mgr.data.Files.Remove(r.mgr.data.OwnFile(ReplicasFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.mgr.log.Warn("Cannot remove the replica list", "error", err)
	}
}

// migrateList adopts the list left by an earlier version.
func (r *Primary) migrateList() {
	own, early := r.mgr.data.OwnFile(ReplicasFile), r.mgr.data.DataFile(earlyReplicasFile)
	if _, err := r.mgr.data.Files.Stat(own); !errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err := r.mgr.data.Files.Rename(early, own); err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.mgr.log.Warn("Cannot migrate the replica list of an earlier version", "error", err)
	}
}

// Former returns the replicas that the server had when it stopped.
func (r *Primary) Former() (names []string) {
	names, _ = r.readList()
	return names
}

// readList returns the listed replicas and the replication ID of their data, which is empty if it is unknown.
func (r *Primary) readList() (names []string, id string) {
	r.migrateList()
	f, err := r.mgr.data.Files.Open(r.mgr.data.OwnFile(ReplicasFile), os.O_RDONLY, 0)
	if err != nil {
		return nil, ""
	}
	defer f.Close()
	b := make([]byte, 64<<10)
	n, _ := f.ReadAt(b, 0)
	addresses, id, _ := strings.Cut(string(b[:n]), historyPrefix)
	return strings.Fields(addresses), strings.TrimSpace(id)
}

// recoverFromReplicas recovers the data if the server is empty and nothing on disk shows that it should be. Clients are
// not served meanwhile.
func (mgr *Manager) recoverFromReplicas() {
	if mgr.Origin.Known() || mgr.HasKeys() || mgr.settings.Bool("replica-accept-empty") {
		return
	}
	names, id := mgr.Primary.readList()
	if len(names) == 0 {
		return
	}
	mgr.log.Warn("This server has no data but had replicas when it stopped: recovering the data from them", "replicas", strings.Join(names, " "), "for at most", recoveryTimeout.String())
	for end := time.Now().Add(recoveryTimeout); len(names) > 0 && time.Now().Before(end) && !mgr.data.Closing(); time.Sleep(recoveryProbeTimeout / 4) {
		name := mgr.mostAdvanced(names, id)
		if name == "" {
			continue
		}
		err := mgr.recoverFrom(name)
		if err == nil {
			mgr.log.Info("Data recovered from a replica", "from", name, "offset", mgr.Changes.End())
			return
		}
		mgr.log.Warn("Cannot recover the data from a replica", "replica", name, "error", err)
		if errors.Is(err, psync.ErrLater) { // redis-server refuses to sync while its own link is down
			names = slices.DeleteFunc(names, func(n string) bool { return n == name })
		}
	}
	mgr.log.Error("No replica returned the data: this server starts empty, and replicas that sync from it will be emptied too")
	mgr.Primary.removeList() // the next start need not wait again
}

// mostAdvanced returns the replica with the highest offset in a replication history, or "" if none responds.
func (mgr *Manager) mostAdvanced(names []string, id string) (best string) {
	most := uint64(0)
	for _, name := range names {
		l := mgr.linkTo(name)
		ctx, cancel := context.WithTimeout(context.Background(), recoveryProbeTimeout)
		conn, err := l.connect(ctx)
		cancel()
		if err != nil {
			continue
		}
		c := psync.New(conn, func() time.Duration { return recoveryProbeTimeout })
		if at, err := c.Offset(&psync.Hello{ID: id, User: mgr.settings.Get("masteruser"), Password: mgr.settings.Get("masterauth"), Alternate: mgr.settings.Get("masterauth-alternate")}); err == nil && at > most {
			best, most = name, at
		}
		_ = c.Close()
	}
	return best
}

func (mgr *Manager) linkTo(name string) *primaryLink {
	host, digits, _ := net.SplitHostPort(name)
	port, _ := strconv.Atoi(digits)
	return &primaryLink{mgr: mgr, host: host, port: port, restore: true}
}

// recoverFrom performs a full sync from a replica, then promotes this server with a history that the other replicas
// know.
func (mgr *Manager) recoverFrom(name string) error {
	l, done := mgr.linkTo(name), make(chan error, 1)
	l.outcome = func(err error) { done <- err }
	if err := mgr.Replica.follow(l, true); err != nil {
		return err
	}
	defer func() {
		if err := mgr.Replica.Promote(); err != nil {
			mgr.log.Error("Cannot restore this server's primary role", "error", err)
		}
	}()
	return <-done
}
