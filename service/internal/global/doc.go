// Package global coordinates the regions of a global datastore, which are separate services without a common quorum.
//
// Each member region stores a copy of one document (records.GlobalDocument). Only the primary region edits it. The
// regions exchange their copies all the time, together with a report on their own group, and the higher version wins.
// Each region derives the desired state of its group from its copy, in the transaction that stores it. So an operation
// is a sequence of edits, each of which waits for reports on the version before; there are no commands that could be
// lost, repeated or reordered, and a new leader continues from the records.
//
//   - document.go edits and stores a copy.
//   - exchange.go sends and merges copies, and resolves conflicts after a partition.
//   - coordinator.go runs one goroutine per datastore, which reconciles the local group and reports on it.
//   - primary.go has the steps of the primary region; failover.go those of failovers.
//   - link.go translates between the document and the record of the local group.
//   - status.go derives the status that the API reports.
package global
