//go:build linux

// The record that keeps earlier releases from running a service with global datastores.

package records

// guardID is a record in the table of topics that is not a topic. Releases without global datastores fail to decode it,
// and refuse to start or to lead with an error that contains its ID. They would otherwise drop Cache.Membership and make
// every secondary writable.
const guardID = "global-datastores-need-a-newer-release"

const guardText = "This service is a member of a global datastore."

// GuardAgainstEarlierReleases adds or removes that record.
func (v View) GuardAgainstEarlierReleases(on bool) error {
	t := newTable(v, tableTopics, func(t *tables) *map[string]*string { return &t.guard })
	switch present := t.Rows[guardID] != nil; {
	case on && !present:
		return t.Put(guardID, new(guardText))
	case !on && present:
		return t.Remove(guardID)
	}
	return nil
}

// guardFilter hides the guard from the table of topics, and notes whether it exists.
type guardFilter struct {
	Backend
	guard *map[string]*string
}

func (f guardFilter) Load(table string) (map[string][]byte, error) {
	all, err := f.Backend.Load(table)
	if _, present := all[guardID]; present {
		*f.guard = map[string]*string{guardID: new(guardText)}
		delete(all, guardID)
	}
	return all, err
}
