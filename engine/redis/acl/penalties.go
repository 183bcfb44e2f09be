package acl

import "github.com/cachesrv/cachesrv/engine/internal/penalty"

// Penalties counts failed logins by address.
type Penalties = penalty.Penalties
