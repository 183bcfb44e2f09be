// Package records defines the service's stored records, and the transactions that change them.
//
// Records are immutable: a change stores a modified copy, so any goroutine may keep and read one. Their JSON keys are
// the storage format, which earlier releases have written. A field that is renamed keeps its key in a tag.
package records
