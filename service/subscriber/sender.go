// Sender: tries to bring messages to their subscribers.

package subscriber

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
)

// patience is how long one attempt may take.
const patience = 15 * time.Second

// waitingMost bounds how many messages there are on their way. What comes beyond is refused.
const waitingMost = 1000

// Sender sends each message in a goroutine of its own, so that nobody waits for another's address.
type Sender struct {
	Signer  func() (*Signer, error)
	Allowed func() (*Allowed, error) // asked before each attempt: what is no longer allowed is no longer sent
	Log     hclog.Logger
	Pauses  []time.Duration // between attempts; there is one more of these

	mu      sync.Mutex // guards what follows
	waiting int
	closed  bool
	stop    context.CancelFunc
	ctx     context.Context
	all     sync.WaitGroup
}

// DefaultPauses make four attempts within three minutes.
var DefaultPauses = []time.Duration{5 * time.Second, 30 * time.Second, 2 * time.Minute}

// refusedError is an answer that another attempt would only get again.
type refusedError struct{ error }

var errTooMany = errors.New("too many messages are queued")

// Send begins to bring a message to an endpoint. What becomes of it is in the log.
func (s *Sender) Send(to Endpoint, m Message) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx == nil {
		s.ctx, s.stop = context.WithCancel(context.Background())
	}
	if s.closed || s.waiting == waitingMost {
		return errTooMany
	}
	s.waiting++
	s.all.Add(1)
	engine.Go("message to a subscriber", s.Log, func() {
		defer s.all.Done()
		s.bring(to, &m)
		s.mu.Lock()
		s.waiting--
		s.mu.Unlock()
	})
	return nil
}

func (s *Sender) bring(to Endpoint, m *Message) {
	for attempt := 0; ; attempt++ {
		err := s.try(to, m)
		var refused *refusedError
		switch {
		case err == nil:
			s.Log.Debug("delivered a message to a subscriber", "to", to.Address, "id", m.ID, "attempts", attempt+1)
			return
		case errors.As(err, &refused) || attempt == len(s.Pauses):
			s.Log.Warn("cannot deliver a message to a subscriber", "to", to.Address, "topic", m.Topic, "subject", m.Subject, "attempts", attempt+1, "error", err)
			return
		}
		pause := time.NewTimer(s.Pauses[attempt])
		select {
		case <-pause.C:
		case <-s.ctx.Done():
			pause.Stop()
			s.Log.Warn("the service is stopping with a message undelivered", "to", to.Address, "topic", m.Topic, "subject", m.Subject, "error", err)
			return
		}
	}
}

func (s *Sender) try(to Endpoint, m *Message) error {
	allowed, err := s.Allowed()
	if err != nil {
		return err
	}
	if err := allowed.Check(to); err != nil {
		return &refusedError{err}
	}
	ctx, cancel := context.WithTimeout(s.ctx, patience)
	defer cancel()
	signer, err := s.Signer()
	if err != nil {
		return err
	}
	body, err := m.body(signer)
	if err != nil {
		return err
	}
	if to.Protocol == "http" || to.Protocol == "https" {
		return post(ctx, to, m, body)
	}
	return allowed.post(ctx, to, m, body)
}

// Close ends all attempts, and returns when none is left.
func (s *Sender) Close() {
	s.mu.Lock()
	s.closed = true
	if s.stop != nil {
		s.stop()
	}
	s.mu.Unlock()
	s.all.Wait()
}
