// DEBUG SLOTMOVE-STOP: pauses slot migrations in a given state, so that tests can kill a node at exactly that point.

package clusternode

import "sync"

// breakpoint pauses migrations in one state. The zero value pauses nothing.
type breakpoint struct {
	mu      sync.Mutex // guards the fields below
	state   string
	changed chan struct{} // closed when another state is set
}

func (s *breakpoint) Set(state string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed != nil {
		close(s.changed)
	}
	s.state, s.changed = state, make(chan struct{})
}

// halt blocks while the breakpoint is set to state.
func (s *breakpoint) halt(state string, stopping <-chan struct{}) {
	s.mu.Lock()
	at, resume := s.state, s.changed
	s.mu.Unlock()
	if at != state || at == "" {
		return
	}
	select {
	case <-resume:
	case <-stopping:
	}
}
