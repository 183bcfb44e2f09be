// The former name of the counter of failed logins.

package acl

import "github.com/cachesrv/cachesrv/engine/internal/penalty"

// Penalties counts failed logins by address.
type Penalties = penalty.Penalties
