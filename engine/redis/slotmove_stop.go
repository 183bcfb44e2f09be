// DEBUG SLOTMOVE-STOP: moves of slots stop at one of their steps, so that tests can kill a node exactly there.

package redis

import "sync"

// moveStop stops nothing as long as it is the zero value.
type moveStop struct {
	mu    sync.Mutex // guards what follows
	state string
	goOn  chan struct{} // closed when another state is set
}

func (s *moveStop) set(state string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.goOn != nil {
		close(s.goOn)
	}
	s.state, s.goOn = state, make(chan struct{})
}

// halt waits if moves stop at a state.
func (s *moveStop) halt(state string, stopping <-chan struct{}) {
	s.mu.Lock()
	at, goOn := s.state, s.goOn
	s.mu.Unlock()
	if at != state || at == "" {
		return
	}
	select {
	case <-goOn:
	case <-stopping:
	}
}

func debugSLOTMOVESTOP(c *client) error {
	c.e.moves.stop.set(string(c.Args[2]))
	c.OK()
	return nil
}
