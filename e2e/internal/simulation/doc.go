// Package simulation runs whole groups and clusters in one process under virtual time, and checks the invariants of
// docs/failover.md. It consists of tests only.
//
// The servers are the real ones, hashicorp/raft and TLS included. Only the network, the disks and the wall clocks are
// simulated (engine.System, member.Disk, vfs.FS), and testing/synctest supplies the monotonic clock.
//
// A seed determines a schedule: a topology, and phases of faults while one client per server writes. The order in which
// goroutines run is the Go scheduler's, so a seed repeats the schedule but not always its outcome.
//
//	CACHESRV_SEED=17 CACHESRV_SCHEDULES=1 CACHESRV_LOG=1 go test -v ./e2e/internal/simulation
//
// A paused process neither sends nor receives, but its timers run. Tests in e2e/group pause real processes.
package simulation
