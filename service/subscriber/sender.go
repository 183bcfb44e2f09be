// Sender: delivers messages with retries.

package subscriber

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine"
)

// timeout limits one attempt.
const timeout = 15 * time.Second

// maxPending limits the messages in flight. Further ones are rejected.
const maxPending = 1000

// Sender sends each message in its own goroutine, so that a slow endpoint delays no other.
type Sender struct {
	Signer  func() (*Signer, error)
	Allowed func() (*Allowed, error) // called before each attempt, so that a revoked endpoint is not contacted
	Log     hclog.Logger
	Pauses  []time.Duration // the delays between attempts

	mu      sync.Mutex // guards the fields below
	waiting int
	closed  bool
	stop    context.CancelFunc
	ctx     context.Context
	all     sync.WaitGroup
}

// DefaultPauses make four attempts within three minutes.
var DefaultPauses = []time.Duration{5 * time.Second, 30 * time.Second, 2 * time.Minute}

// refusedError is a permanent failure, which is not retried.
type refusedError struct{ error }

var errTooMany = errors.New("too many messages are queued")

// Send starts delivering a message to an endpoint. The outcome is logged.
func (s *Sender) Send(to Endpoint, m Message) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ctx == nil {
		s.ctx, s.stop = context.WithCancel(context.Background())
	}
	if s.closed || s.waiting == maxPending {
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
	ctx, cancel := context.WithTimeout(s.ctx, timeout)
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

// Close cancels all deliveries and waits for them.
func (s *Sender) Close() {
	s.mu.Lock()
	s.closed = true
	if s.stop != nil {
		s.stop()
	}
	s.mu.Unlock()
	s.all.Wait()
}
