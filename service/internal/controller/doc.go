// Package controller reconciles the nodes of each cache with its record.
//
// The Manager runs one controller goroutine per cache. Reconcile observes the nodes (member.go), lets the driver of
// the cache's kind take the next steps (driver.go), and then syncs settings and endpoints. A decision is committed
// before a node is notified, so that a new controller can resume after any step.
package controller
