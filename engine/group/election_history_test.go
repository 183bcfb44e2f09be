package group

import "testing"

// A replica that has discarded its data for a full sync is still listed as in sync for a few seconds.
func TestAReplicaThatLostItsHistoryIsNotInSync(t *testing.T) {
	sync := func(c *Claim) { c.Sync = true }
	for _, c := range []struct {
		name   string
		claims []Claim
		want   string // "": the election is blocked
	}{
		{"a complete copy wins", []Claim{at("a", "", 0), at("b", "h", 10)}, "b"},
		{"sync mode waits for the primary", []Claim{at("a", "", 0, sync)}, ""},
		{"also with an older copy", []Claim{at("a", "", 0, sync), at("b", "h", 10, sync)}, ""},
	} {
		s := &State{Term: 3, Level: Level, Primary: "p", Members: []Member{
			{ID: "p", Boot: "p", Port: 1, Synced: 3}, {ID: "a", Port: 2, Synced: 3, InStep: true}, {ID: "b", Port: 3, Synced: 3},
		}}
		out, _ := decide(s, &Sighting{Boot: "p"}, c.claims...)
		if c.want == "" && out.Blocked == "" || c.want != "" && (out.Change == nil || out.Change.ID != c.want) {
			t.Errorf("%s: %+v, %+v", c.name, out, out.Change)
		}
	}
}
