//go:build linux

// The records that keep earlier releases from running a service with global datastores or serverless caches.

package records

// A guard is a record in the table of topics that is not a topic. Earlier releases fail to decode it, and refuse to start
// or to lead with an error that contains its ID.
const (
	// They would drop Cache.Membership, and make every secondary writable.
	globalGuard = "global-datastores-need-a-newer-release"
	// They would stop the nodes as orphans, and give their addresses and memory to other caches.
	serverlessGuard = "serverless-caches-need-a-newer-release"
)

var guardTexts = map[string]string{
	globalGuard:     "This service is a member of a global datastore.",
	serverlessGuard: "This service has serverless caches.",
}

// GuardAgainstEarlierReleases adds or removes the guard of global datastores.
func (v View) GuardAgainstEarlierReleases(on bool) error { return v.setGuard(globalGuard, on) }

// GuardServerlessCaches adds or removes the guard of serverless caches.
func (v View) GuardServerlessCaches(on bool) error { return v.setGuard(serverlessGuard, on) }

func (v View) setGuard(id string, on bool) error {
	t := newTable(v, tableTopics, func(t *tables) *map[string]*string { return &t.guard })
	switch present := t.Rows[id] != nil; {
	case on && !present:
		return t.Put(id, new(guardTexts[id]))
	case !on && present:
		return t.Remove(id)
	}
	return nil
}

// guardFilter hides the guards from the table of topics, and notes which exist.
type guardFilter struct {
	Backend
	guard *map[string]*string
}

func (f guardFilter) Load(table string) (map[string][]byte, error) {
	all, err := f.Backend.Load(table)
	*f.guard = map[string]*string{}
	for id, text := range guardTexts {
		if _, present := all[id]; present {
			(*f.guard)[id] = new(text)
			delete(all, id)
		}
	}
	return all, err
}
