// The package's nouns and locks.

// Package index holds the secondary indexes of documents and evaluates queries on them. It knows neither commands nor
// the store: callers extract the fields of a key and Put them.
//
// Each write of a key gives its document a new DocID, so IDs are in the order of writes. A key also has a slot, which
// stays the same while the key is indexed, and is reused afterwards. An Index consists of:
//
//   - dictionaries of terms (words, stems, tags), each with its postings: compressed blocks of IDs and positions;
//   - trees of sorted pairs: from IDs to slots, and for each numeric or geographic field from values to IDs;
//   - columns, by slot: the documents themselves, their numbers, and the texts of sortable fields;
//   - a vector index for each vector field, labelled by slot.
//
// Blocks, trees, numeric columns and vectors are in an arena. A removed document leaves all of them at once, so counts
// are exact and there is no garbage to collect.
//
// A Plan is a query that has been checked against a Definition. Matches runs it: it looks up the terms, builds a tree
// of iterators (open.go, iterators.go), and returns the matching documents in the order of their IDs, or the best of
// them (top.go). It holds the read lock for one slice of work at a time, and continues from its position.
//
// Index.mu guards the structures, and keyTable.mu the table of keys. They are taken in that order, after any lock of
// the store. Callers serialize the changes of one key.
package index
