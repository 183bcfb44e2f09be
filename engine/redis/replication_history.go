// What outlives a restart: where the data lies in the history that it belongs to. Snapshots say so of themselves, as those of redis-server do.

package redis

import (
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/changelog"
)

// origin is where loaded data lies in the stream of changes; the zero value is data that says nothing of that. It belongs to who loads at the start.
type origin struct {
	id     string
	offset uint64
	db     int // of the stream there, -1 if it says so itself

	foreign bool // it was a replica's

	was []changelog.Stretch // the histories before that
}

// told reads what a snapshot says of itself.
func (o *origin) told(name, value string) error {
	switch name {
	case "redis-ver", "valkey-ver": // another file begins
		*o = origin{db: -1}
	case "repl-id":
		o.id = value
	case "repl-offset":
		o.offset, _ = strconv.ParseUint(value, 10, 63)
	case "repl-role":
		o.foreign = value == "replica"
	case "repl-was":
		o.was = parseStretches(value)
	case "repl-stream-db":
		o.db, _ = strconv.Atoi(value)
	}
	return nil
}

func (o *origin) known() bool { return len(o.id) == 40 }

// stretches and parseStretches are the text for the histories before: an id and its end, one behind the other.
func stretches(was []changelog.Stretch) string {
	var words []string
	for _, s := range was {
		words = append(words, s.ID, strconv.FormatUint(s.End, 10))
	}
	return strings.Join(words, " ")
}

func parseStretches(text string) (was []changelog.Stretch) {
	for words := strings.Fields(text); len(words) > 1; words = words[2:] {
		end, err := strconv.ParseUint(words[1], 10, 63)
		if err != nil {
			return was
		}
		was = append(was, changelog.Stretch{ID: words[0], End: end})
	}
	return was
}

// originNow is where the data lies at this moment; known is false if nobody can tell. The store is held exclusively, and the follower's step.
func (e *Engine) originNow() (o origin) {
	if e.changelog.known() {
		h := e.changelog.History()
		o.id, o.foreign, o.was = h.ID, h.Foreign, h.Was
		o.offset, o.db = e.changelog.Position()
	}
	return o
}

// resumeHistory has the change log go on where the loaded data lies. A primary begins a new history there: replicas may have seen changes that were lost with its end.
func (e *Engine) resumeHistory() {
	o := &e.origin
	if !o.known() {
		return
	}
	if err := e.changelog.Adopt(changelog.History{ID: o.id, Foreign: o.foreign, Was: o.was}, o.offset, o.db); err != nil {
		e.log.Warn("Cannot resume the replication history", "error", err)
		*o = origin{}
		return
	}
	if !e.startsAsReplica() {
		e.changelog.Promote()
		if len(e.replicas.had()) > 0 {
			e.expectReplicas()
		}
	}
}

// startRole makes the server what it is to be, once the data is loaded.
func (e *Engine) startRole() error {
	e.follower.findDiscarded()
	if !e.startsAsReplica() {
		e.restore()
		return nil
	}
	return e.followAtStart()
}

// startsAsReplica tells whether the data may be another server's.
func (e *Engine) startsAsReplica() bool {
	return e.settings.Get("replicaof") != "" || e.group.on
}

// followAtStart begins to follow the primary that the settings name, or the server's group, once the data is loaded.
func (e *Engine) followAtStart() error {
	if e.group.on {
		e.markRestored(e.origin.known()) // that of a former primary has gone to its replicas
		return e.joinGroup()
	}
	from := e.primaryIn("replicaof")
	if from == nil {
		return nil
	}
	e.markRestored(e.origin.foreign)
	return e.follower.follow(from, false)
}

// primaryIn gives the server that a setting names, nil if that is empty.
func (e *Engine) primaryIn(setting string) *link {
	host, text, ok := strings.Cut(e.settings.Get(setting), " ")
	if !ok {
		return nil
	}
	port, _ := strconv.Atoi(text) // the setting has been checked
	return &link{host: host, port: port}
}

// markRestored takes note of where the data that a replica starts with comes from. elsewhere: others have it too, so it need not be kept when it is replaced.
func (e *Engine) markRestored(elsewhere bool) {
	f := e.follower
	f.mu.Lock()
	defer f.mu.Unlock()
	f.restored = e.origin.known()
	f.precious = !elsewhere && e.anyKeys()
}

func (e *Engine) anyKeys() bool { return e.store.Items() > 0 }
