//go:build !linux

// Other systems give SO_REUSEADDR other meanings, so nothing is proven there and a failover waits for the lease.

package engine

func vacant(string) bool { return false }
