// A primary that has lost its data gets it back from the replicas that it had. Without that it would be back before anybody noticed, and its replicas would throw away what they have.

package redis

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

// replicasFile lists the replicas in the data directory, one address a line, while there are any. The port follows the name: a server that begins without data must not take
// that of another one.
const (
	replicasFile      = "replicas"
	earlyReplicasFile = "replicas.list" // of versions that had one for the directory
)

// How long a server without data waits for its replicas, and for an answer of each.
const (
	restoreTime = 10 * time.Second
	restoreLook = time.Second
)

// note keeps the list of replicas up to date. One that has gone stays until another one comes.
func (r *replicas) note() {
	var names []string
	for _, l := range r.online() {
		if l.wish.port != 0 {
			names = append(names, l.name())
		}
	}
	slices.Sort(names)
	text := strings.Join(names, "\n")
	if _, _, follows := r.e.follower.primary(); text == "" || text == r.noted || follows {
		return
	}
	r.noted = text
	name := r.e.data.OwnFile(replicasFile)
	f, err := r.e.data.Files.Open(name+".new", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o644)
	if err == nil {
		_, err = f.Write([]byte(text + "\n"))
		err = errors.Join(err, f.Close())
	}
	if err == nil {
		err = r.e.data.Files.Rename(name+".new", name)
	}
	if err != nil {
		r.e.log.Warn("Cannot write the replica list. If this server restarts without its data, it cannot recover the data from its replicas", "error", err)
	}
}

// forget removes the list.
func (r *replicas) forget() {
	r.noted = ""
	if err := r.e.data.Files.Remove(r.e.data.OwnFile(replicasFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.e.log.Warn("Cannot remove the replica list", "error", err)
	}
}

// adopt takes over the list that an early version has left.
func (r *replicas) adopt() {
	own, early := r.e.data.OwnFile(replicasFile), r.e.data.DataFile(earlyReplicasFile)
	if _, err := r.e.data.Files.Stat(own); !errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err := r.e.data.Files.Rename(early, own); err != nil && !errors.Is(err, fs.ErrNotExist) {
		r.e.log.Warn("Cannot migrate the replica list of an earlier version", "error", err)
	}
}

// had are the replicas that the server had when it ended.
func (r *replicas) had() (names []string) {
	r.adopt()
	f, err := r.e.data.Files.Open(r.e.data.OwnFile(replicasFile), os.O_RDONLY, 0)
	if err != nil {
		return nil
	}
	defer f.Close()
	b := make([]byte, 64<<10)
	n, _ := f.ReadAt(b, 0)
	return strings.Fields(string(b[:n]))
}

// restore gets the data back if there is none, and nothing on the disk says that there should be none. Nobody is served meanwhile.
func (e *Engine) restore() {
	if e.origin.known() || e.anyKeys() || e.settings.Bool("replica-accept-empty") {
		return
	}
	names := e.replicas.had()
	if len(names) == 0 {
		return
	}
	e.log.Warn("This server has no data but had replicas when it stopped: recovering the data from them", "replicas", strings.Join(names, " "), "for at most", restoreTime.String())
	for end := time.Now().Add(restoreTime); len(names) > 0 && time.Now().Before(end) && !e.data.Closing(); time.Sleep(restoreLook / 4) {
		name := e.furthest(names)
		if name == "" {
			continue
		}
		err := e.restoreFrom(name)
		if err == nil {
			e.log.Info("Data recovered from a replica", "from", name, "offset", e.changelog.End())
			return
		}
		e.log.Warn("Cannot recover the data from a replica", "replica", name, "error", err)
		if errors.Is(err, psync.ErrLater) { // redis-server gives none while it has no primary itself
			names = slices.DeleteFunc(names, func(n string) bool { return n == name })
		}
	}
	e.log.Error("No replica returned the data: this server starts empty, and replicas that sync from it will be emptied too")
	e.replicas.forget() // the next start need not wait again
}

// furthest is the replica that has most of the stream, "" if none answers.
func (e *Engine) furthest(names []string) (best string) {
	most := uint64(0)
	for _, name := range names {
		l := e.linkTo(name)
		ctx, cancel := context.WithTimeout(context.Background(), restoreLook)
		conn, err := l.connect(ctx)
		cancel()
		if err != nil {
			continue
		}
		c := psync.New(conn, func() time.Duration { return restoreLook })
		if at, err := c.Offset(&psync.Hello{User: e.settings.Get("masteruser"), Password: e.settings.Get("masterauth"), Alternate: e.settings.Get("masterauth-alternate")}); err == nil && at > most {
			best, most = name, at
		}
		_ = c.Close()
	}
	return best
}

func (e *Engine) linkTo(name string) *link {
	host, digits, _ := net.SplitHostPort(name)
	port, _ := strconv.Atoi(digits)
	return &link{e: e, host: host, port: port, restore: true}
}

// restoreFrom follows a replica until all its data is here, and is the primary again, of a history that the others know.
func (e *Engine) restoreFrom(name string) error {
	l, done := e.linkTo(name), make(chan error, 1)
	l.outcome = func(err error) { done <- err }
	if err := e.follower.follow(l, true); err != nil {
		return err
	}
	defer func() {
		if err := e.follower.promote(); err != nil {
			e.log.Error("Cannot restore this server's primary role", "error", err)
		}
	}()
	return <-done
}
