// Transaction: the requests that a client has queued since MULTI.

package command

type Queued struct {
	Cmd   *Row
	Words int
}

// Transaction is the part of a client's transaction that routing and role changes depend on.
type Transaction struct {
	Requests []Queued
	Words    [][]byte // of all requests, concatenated
	Running  bool     // EXEC is running the requests
	After    []func() // run when EXEC has released its locks
}
