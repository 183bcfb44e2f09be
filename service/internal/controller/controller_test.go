//go:build linux

package controller

import (
	"testing"

	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/actions"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// TestReleaseClearsObservations: a controller's observations are cleared when it stops.
func TestReleaseClearsObservations(t *testing.T) {
	s := statetest.New(t)
	s.Observed.SetDown("solo", true)
	(&controller{s: s, members: map[string]*member{"solo": {id: "solo", down: true}}}).release()
	if s.Observed.Down("solo") {
		t.Error("the node counts as down for ever")
	}
}

// call performs an API action that must succeed.
func call(t *testing.T, s *state.State, action string, in any) any {
	t.Helper()
	out, err := api.NewServer(actions.ElastiCache(s), api.Options{}).Call(api.WithFullOutputs(t.Context()), "", action, in)
	if err != nil {
		t.Fatalf("%s: %v", action, err)
	}
	return out
}

// events returns the messages of all events, oldest first.
func events(s *state.State) (list []string) {
	for _, e := range s.Events.Those(func(*state.Event) bool { return true }) {
		list = append(list, e.Text)
	}
	return list
}
