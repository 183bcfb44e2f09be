// DEBUG SLOTMOVE-STOP: moves of slots stop at one of their steps, so that tests can kill a node exactly there.

package clusternode

import "sync"

// breakpoint stops nothing as long as it is the zero value.
type breakpoint struct {
	mu      sync.Mutex // guards what follows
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

// halt waits if moves stop at a state.
func (s *breakpoint) halt(state string, stopping <-chan struct{}) {
	s.mu.Lock()
	at, goOn := s.state, s.changed
	s.mu.Unlock()
	if at != state || at == "" {
		return
	}
	select {
	case <-goOn:
	case <-stopping:
	}
}
