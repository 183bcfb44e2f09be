//go:build linux

// Transactions that only validate a change.

package state

import "errors"

var errRehearsed = errors.New("the change was only validated")

// Rehearse returns the error of f in a transaction that is discarded. The addresses that f allocates stay next in turn.
// s must not be in a transaction.
func (s *State) Rehearse(f func(s *State) error) (err error) {
	if ended := s.Update(func(s *State) error {
		last := s.Pool.last
		err = f(s)
		s.Pool.last = last
		clear(s.Pool.Offered)
		return errRehearsed
	}); !errors.Is(ended, errRehearsed) {
		return ended
	}
	return err
}
