// Dataset: creating the samples, and recording what they read like before they move.

package dataset

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

const (
	typeFamilies, otherFamilies = "engine/redis/internal/types/*", "engine/redis/internal/*"

	transient     = "transient:"
	ballastPrefix = transient + "ballast:"
	ballastSize   = 16 << 10
)

// Options describe a way in which data moves.
type Options struct {
	Uses    []Mechanism       // none: every state must survive
	Refused map[string]string // states that the source must refuse to create, each with a part of the error
	Ballast int               // bytes of further strings, to exceed the memory of a cache with a tier

	// SameConnection makes the checks use the connection that has created the samples, so it must stay open.
	SameConnection bool
}

// Dataset is the data of all rows. Its methods belong to the test's goroutine.
type Dataset struct {
	t *testing.T
	Options

	// TTLDrift is how much expiration times may change, for a way that sends the remaining TTL.
	TTLDrift time.Duration

	scratch *client // a server of its own, which has the registry and computes digests
	creator *client // has created the samples
	writer  *writer

	states   []state           // those that must survive
	sections []harness.Samples // likewise
	ballast  int               // keys

	// What the source had.
	keys    map[string]keyFacts
	replies map[string]string            // of the check and state lines
	entries map[string]map[string]string // by state

	failures map[string][]string // of the running check, by row
}

// keyFacts is everything about one key.
type keyFacts struct {
	kind, digest, tags string
	expires            int64
}

// New creates the samples in a cache, and starts the writer. It fails unless every registered type and state has one.
func New(t *testing.T, source Cache, o Options) *Dataset {
	t.Helper()
	scratch := harness.Redis(t, "--save=", "--enable-debug-command=yes")
	d := &Dataset{t: t, Options: o, scratch: newClient(t.Context(), Cache{Addrs: []string{scratch.Addr}})}
	c := newClient(t.Context(), source)
	d.creator = c

	types, others := readSamples(t, typeFamilies), readSamples(t, otherFamilies)
	registry := d.registry(slices.Concat(types, others))
	d.create(c, types, registry)
	d.decorate(c)
	d.create(c, others, registry)
	d.writer = newWriter(t, c)
	d.addBallast(c, o.Ballast)
	d.record(c)
	d.Resume(source)
	return d
}

// reader returns the client for a check.
func (d *Dataset) reader(cache Cache) *client {
	if d.SameConnection {
		return d.creator
	}
	return newClient(d.t.Context(), cache)
}

func readSamples(t testing.TB, packages string) []harness.Samples {
	t.Helper()
	sections, err := harness.ReadSamples(packages)
	if err != nil {
		t.Fatal(err)
	}
	return sections
}

// registry returns the registered states by name, and selects those that must survive.
func (d *Dataset) registry(sections []harness.Samples) map[string]state {
	d.t.Helper()
	registry := map[string]state{}
	for _, r := range d.scratch.must(d.t, d.scratch.at, "CACHESRV", "STATE", "LIST").Elems {
		s := state{r}
		registry[s.name()] = s
		if !slices.ContainsFunc(sections, func(section harness.Samples) bool { return section.State == s.name() }) {
			d.t.Fatalf("state %s has no section in its family's testdata/samples.txt", s.name())
		}
		if s.has(d.t, d.Uses...) && d.Refused[s.name()] == "" {
			d.states = append(d.states, s)
		}
	}
	return registry
}

// create runs the writes of sample sections. A state that need not survive is created too, because it must do no harm.
// The exception is work in progress: a way that cannot take it waits for it, or refuses.
func (d *Dataset) create(c *client, sections []harness.Samples, registry map[string]state) {
	d.t.Helper()
	for _, section := range sections {
		s, registered := registry[section.State]
		switch {
		case section.State != "" && !registered:
			d.t.Fatalf("the samples of %s have a section for %s, which is not registered", section.Family, section.State)
		case d.Refused[section.State] != "":
			d.wantRefusal(c, section)
			continue
		case !registered || s.has(d.t, d.Uses...):
			d.sections = append(d.sections, section)
		case s.inProgress():
			continue
		}
		createSection(d.t, c, section)
	}
}

func createSection(t testing.TB, c *client, section harness.Samples) {
	t.Helper()
	for _, words := range section.Broadcasts {
		for _, addr := range c.primaries(t) {
			c.must(t, addr, words...)
		}
	}
	// A redirected command is overtaken by later ones, so a pipeline has only one kind.
	for writes := section.Writes; len(writes) > 0; {
		n := 1
		for n < len(writes) && writes[n][0] == writes[0][0] {
			n++
		}
		c.mustAll(t, writes[:n])
		writes = writes[n:]
	}
}

func (d *Dataset) wantRefusal(c *client, section harness.Samples) {
	d.t.Helper()
	want, replies := d.Refused[section.State], c.all(d.t, slices.Concat(section.Broadcasts, section.Writes))
	if !slices.ContainsFunc(replies, func(r harness.Reply) bool { return r.IsError() && strings.Contains(r.Str, want) }) {
		d.t.Errorf("the samples of %s were not refused with %q", section.State, want)
	}
}

// decorate tags the keys of all types, and gives every other one a TTL.
func (d *Dataset) decorate(c *client) {
	d.t.Helper()
	var commands [][]string
	for i, key := range c.keys(d.t, "*") {
		commands = append(commands, []string{"CACHESRV", "TAG", key, "sample", "of " + key})
		if i%2 == 0 {
			commands = append(commands, []string{"PEXPIREAT", key, "4100000000000"})
		}
	}
	c.mustAll(d.t, commands)
}

// record reads everything from the source, and requires that it covers the registry.
func (d *Dataset) record(c *client) {
	d.t.Helper()
	d.keys, d.replies, d.entries = d.readKeys(c), map[string]string{}, map[string]map[string]string{}
	missing := d.scratch.must(d.t, d.scratch.at, "CACHESRV", "STATE", "TYPES").Strings()
	for _, facts := range d.keys {
		missing = slices.DeleteFunc(missing, func(name string) bool { return name == facts.kind })
	}
	if len(missing) > 0 {
		d.t.Fatalf("the types %q have no sample in their families' testdata/samples.txt", missing)
	}
	for _, section := range d.sections {
		reads := slices.Concat(section.Checks, section.States)
		for i, r := range c.mustAll(d.t, reads) {
			d.replies[harness.Command(reads[i]...)] = r.Raw
		}
	}
	for _, s := range d.states {
		if c.Managed || s.inProgress() {
			continue
		}
		for where, entries := range s.views(d.t, c) {
			if len(entries) == 0 {
				d.t.Fatalf("the samples of %s have created no entry in %s", s.name(), where)
			}
			d.entries[s.name()] = entries
		}
	}
}

// readKeys describes all keys but the transient ones. The digests are of the DUMP payloads, restored in the scratch
// server: the payloads of equal values can differ, and clients of the service may not use DEBUG.
func (d *Dataset) readKeys(c *client) map[string]keyFacts {
	d.t.Helper()
	keys := map[string]keyFacts{}
	for _, key := range c.keys(d.t, "*") {
		if strings.HasPrefix(key, transient) {
			continue
		}
		if _, twice := keys[key]; twice {
			d.t.Errorf("key %s is on two shards", key)
		}
		r := c.mustAll(d.t, [][]string{{"TYPE", key}, {"PEXPIRETIME", key}, {"CACHESRV", "TAGS", key}, {"DUMP", key}})
		if r[3].Null {
			d.t.Errorf("key %s is on a shard that does not serve it", key)
			continue
		}
		digest := d.scratch.mustAll(d.t, [][]string{{"RESTORE", key, "0", r[3].Str}, {"DEBUG", "DIGEST-VALUE", key}, {"DEL", key}})[1]
		expires, _ := strconv.ParseInt(r[1].Str, 10, 64)
		keys[key] = keyFacts{kind: r[0].Str, expires: expires, tags: tagsOf(r[2]), digest: digest.Raw}
	}
	return keys
}

func tagsOf(r harness.Reply) string {
	return fmt.Sprintf("%q", slices.Sorted(slices.Values(r.Strings())))
}

func ballastKey(i int) string { return ballastPrefix + strconv.Itoa(i) }

func ballastValue(i int) string { return strings.Repeat(fmt.Sprintf("%8d", i), ballastSize/8) }

func (d *Dataset) addBallast(c *client, bytes int) {
	d.t.Helper()
	var commands [][]string
	for range bytes / ballastSize {
		commands = append(commands, []string{"SET", ballastKey(d.ballast), ballastValue(d.ballast)})
		d.ballast++
	}
	c.mustAll(d.t, commands)
}

// Grow adds so many bytes of ballast.
func (d *Dataset) Grow(cache Cache, bytes int) {
	d.t.Helper()
	d.addBallast(newClient(d.t.Context(), cache), bytes)
}

// Shrink deletes the ballast.
func (d *Dataset) Shrink(cache Cache) {
	d.t.Helper()
	var commands [][]string
	for ; d.ballast > 0; d.ballast-- {
		commands = append(commands, []string{"DEL", ballastKey(d.ballast - 1)})
	}
	newClient(d.t.Context(), cache).mustAll(d.t, commands)
}

// Demote moves all values of a cache with a tier to disk, and requires that most keys are cold then. In the service only
// the ballast can push values there, which must have happened on some shard.
func (d *Dataset) Demote(cache Cache) {
	d.t.Helper()
	if !cache.Tiered {
		return
	}
	c, cold, all := newClient(d.t.Context(), cache), 0, 0
	for _, addr := range c.primaries(d.t) {
		if !cache.Managed {
			c.must(d.t, addr, "DEBUG", "DEMOTE")
		}
		var items int
		_, field, _ := strings.Cut(c.must(d.t, addr, "INFO", "memory").Str, "\ntier_items:")
		if _, err := fmt.Sscan(field, &items); err != nil {
			d.t.Fatalf("%s has no tier: %v", addr, err)
		}
		keys, _ := strconv.Atoi(c.must(d.t, addr, "DBSIZE").Str)
		cold, all = cold+items, all+keys
	}
	if cold == 0 || !cache.Managed && cold < all/2 {
		d.t.Errorf("only %d of %d keys are cold", cold, all)
	}
}

// CreateState creates the samples of one state alone.
func CreateState(t *testing.T, cache Cache, name string) {
	t.Helper()
	sections := slices.Concat(readSamples(t, typeFamilies), readSamples(t, otherFamilies))
	i := slices.IndexFunc(sections, func(s harness.Samples) bool { return s.State == name })
	if i < 0 {
		t.Fatalf("state %s has no section in its family's testdata/samples.txt", name)
	}
	createSection(t, newClient(t.Context(), cache), sections[i])
}

// IsBallast reports whether a key belongs to the ballast.
func IsBallast(key string) bool { return strings.HasPrefix(key, ballastPrefix) }
