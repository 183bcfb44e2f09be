// The package's nouns and locks.

// Package index holds the secondary indexes of documents and evaluates queries on them. It knows neither commands nor
// the store: callers extract the fields of a key and Put them.
//
// An Index has an immutable Document for each key, and for each field a structure that maps values to document IDs: a
// dictionary of words or tags, a tree of numbers, or a vector index. A Plan is a query that has been checked against a
// Definition. It runs in two phases:
//
//  1. Under the read lock, it selects a superset of the matching documents from those structures (candidates.go,
//     nearest.go). It releases the lock between small pieces of work, so that a long query does not stall writers.
//  2. Without a lock, it verifies and scores each candidate by its Document alone (match.go, score.go). Documents that
//     were replaced during the first phase are always verified.
//
// Index.mu guards the structures, and Index.keysMu the table of keys. They are taken in that order, after any lock of
// the store. Callers serialize the changes of one key.
package index
