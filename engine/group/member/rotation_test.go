// Rotation of the secret in a running group.

package member

import (
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/e2e/harness"
)

// A member is down while the others get a new secret. It comes back with the old one, which stays valid until it has
// the new one too.
func TestRotationWaitsForEveryMember(t *testing.T) {
	r := newRig(t)
	settings := make([]*config.Settings, 3)
	for i := range settings {
		o := r.options(i > 0)
		o.Keys, settings[i] = liveKeys(t, "*", "group-secret", "a")
		r.add(o)
	}
	r.until("all vote", func() bool { return r.members[0].Voters() == 3 && len(r.members[0].State().Members) == 3 })
	late := r.members[2].o
	r.end(2)
	set(t, settings[0], "group-secret", "b")
	set(t, settings[1], "group-secret", "b")

	m := r.members[0]
	waits := func(why string) {
		t.Helper()
		pass := &rotation{m: m, ring: m.o.Keys.ring, store: raft.NewInmemStore()}
		r.until("the rotation waits for the member that "+why, func() bool {
			pass.retire(must(pass.ring.current()))
			if m.PreviousSecrets() != 1 {
				t.Fatal("the previous secret was retired although a member " + why)
			}
			return pass.waitingFor != "" && pass.waitingFor != r.members[1].id
		})
	}
	waits("is down")
	late.Keys, settings[2] = liveKeys(t, "*", "group-secret", "a")
	back := r.add(late)
	r.until("it is back", func() bool { return back.InTouch() && m.State().Find(back.id).Boot == back.boot })
	waits("has the old secret")

	set(t, settings[2], "group-secret", "b")
	r.until("the rotation ends", func() bool {
		return m.PreviousSecrets()+r.members[1].PreviousSecrets()+back.PreviousSecrets() == 0
	})
	stranger := &Member{o: m.o, listener: m.listener}
	stranger.o.Keys = must(SecretKeys("g", "a"))
	if _, _, err := stranger.dial("", control(&m.o.Member), false, harness.Patience); !IsAuthError(err) {
		t.Errorf("the old secret after the rotation: %v", err)
	}
}

func TestKeysSurviveARestart(t *testing.T) {
	store := raft.NewInmemStore()
	run := func(pairs ...string) *Keys {
		keys, _ := liveKeys(t, "*", pairs...)
		r := &rotation{m: &Member{log: hclog.NewNullLogger()}, ring: keys.ring, store: store}
		if err := r.restore(); err != nil || r.save() == nil {
			t.Fatal(err)
		}
		return keys
	}
	old := must(SecretKeys("g", "a"))
	run("group-secret", "a")
	expectHandshakes(t, "after a restart with another secret", run("group-secret", "b"), old, true)
	expectHandshakes(t, "after a second one", run("group-secret", "c"), old, true)
	expectHandshakes(t, "without grace", run("group-secret", "c", "group-secret-grace", "no"), old, false)
	if text, _ := store.Get([]byte(storedKeys)); len(text) > 0 {
		t.Errorf("keys are stored without grace: %s", text)
	}
}
