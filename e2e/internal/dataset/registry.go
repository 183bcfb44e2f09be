// The rows of the table: the server's registry of types and states, and its own view of a state's entries.

package dataset

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// Mechanism is a field of a state's descriptor. A state must survive a way if its descriptor affirms every mechanism
// that the way uses.
type Mechanism string

// The mechanisms.
const (
	Saved      Mechanism = "saved"
	Replicated Mechanism = "replicated"
	NewShard   Mechanism = "new-shard"
	Copied     Mechanism = "copied"

	compared Mechanism = "compared"
)

// state is an element of CACHESRV STATE LIST.
type state struct{ harness.Reply }

func (s state) field(name string) string {
	value, _ := s.Get(name)
	return value.Str
}

func (s state) name() string { return s.field("name") }

// inProgress reports whether the state is background work, whose entries come and go.
func (s state) inProgress() bool { return s.field("scope") == "shard" }

// has reports whether the descriptor affirms all of the mechanisms.
func (s state) has(t testing.TB, mechanisms ...Mechanism) bool {
	t.Helper()
	return !slices.ContainsFunc(mechanisms, func(m Mechanism) bool {
		value := s.field(string(m))
		if value != "yes" && !strings.HasPrefix(value, "no: ") {
			t.Fatalf("the descriptor of %s has %q for %s", s.name(), value, m)
		}
		return value != "yes"
	})
}

// entries returns the digests of a state's entries on one node, without those of transient keys.
func (s state) entries(t testing.TB, c *client, addr string) map[string]string {
	t.Helper()
	digests := map[string]string{}
	for cursor := "0"; ; {
		page := c.must(t, addr, "CACHESRV", "STATE", "EXPORT", s.name(), cursor, "COUNT", "1000")
		for _, e := range page.Elems[1].Elems {
			if name := e.Elems[1].Str; s.field("scope") != "key" || !strings.HasPrefix(name, transient) {
				digests[fmt.Sprintf("%q in database %s", name, e.Elems[0].Str)] = e.Elems[2].Str
			}
		}
		if cursor = page.Elems[0].Str; cursor == "0" {
			return digests
		}
	}
}

// views returns sets of entries that must each be complete: one for each primary if all shards have the state, and
// otherwise one for the whole cache.
func (s state) views(t testing.TB, c *client) map[string]map[string]string {
	t.Helper()
	views := map[string]map[string]string{}
	for _, addr := range c.primaries(t) {
		where := "the cache"
		if s.field("scope") == "cluster" {
			where = addr
		}
		if views[where] == nil {
			views[where] = map[string]string{}
		}
		for name, digest := range s.entries(t, c, addr) {
			views[where][name] = digest
		}
	}
	return views
}

// Lasting returns the names of the registered states that a mechanism carries, apart from work in progress.
func Lasting(t testing.TB, cache Cache, m Mechanism) (names []string) {
	t.Helper()
	c := newClient(t.Context(), cache)
	for _, r := range c.must(t, c.at, "CACHESRV", "STATE", "LIST").Elems {
		if s := (state{r}); s.has(t, m) && !s.inProgress() {
			names = append(names, s.name())
		}
	}
	return names
}
