// The operations that sets and sorted sets share.

package command

// Operation is what is done with several inputs.
type Operation uint8

const (
	Unite Operation = iota
	Intersect
	Subtract
	CountCommon
)
