// Server processes that outlive the service.

// Package process starts servers in their own sessions, and finds them again after the service restarts. Each server
// has a directory, and holds a lock on a file there from before its first instruction until it exits. So if the lock
// can be taken, no server is running.
package process
