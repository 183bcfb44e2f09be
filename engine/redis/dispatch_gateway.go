// Requests from the gateway of a serverless cache; see package relay.

package redis

import (
	"github.com/cachesrv/cachesrv/engine/internal/penalty"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/relay"
)

// Route is what a gateway has to know about a request.
type Route = relay.Route

// The values of Route.Runs and Route.Merge that a gateway has to name.
const (
	ThisServer  = command.ThisServer
	AllShards   = command.AllShards
	Coordinator = command.Coordinator
	Concatenate = command.Concatenate
)

// LoginPenalties delays the logins from addresses whose earlier ones have failed.
type LoginPenalties = penalty.Penalties

// Route returns the route of a client's request. An error is the reply for the client.
func (p Passing) Route(args [][]byte) (Route, error) { return relay.RouteOf(p.t, args) }

// halted answers RESUME, and the requests between a refusal and RESUME. It reports whether the request was one of them.
func (c *client) halted() bool {
	if c.gateway.Resumes(c.Args) {
		if c.multi != nil {
			c.discard()
		}
		c.OK()
		return true
	}
	if c.gateway.Halted {
		c.W.Out = c.gateway.Refuse(c.W.Out, "HALTED")
	}
	return c.gateway.Halted
}
