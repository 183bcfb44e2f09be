// Package vector finds the nearest neighbours of a vector, exactly (FLAT) or in an HNSW graph. It knows no commands.
//
// A Graph stores vectors in numbered slots, and lives wholly in an arena, so that it can be the body of a key. An Index
// adds a table from labels to slots, for owners that keep none.
//
// Deletion is routine in a cache, so it leaves nothing behind. Links always exist in both directions, which lets a node
// be unlinked and its neighbours be joined without a search. Slots are dense: the last node moves into a freed slot.
// Redis's file format for vector sets requires bidirectional links too.
//
// A graph is a function of the calls that built it. Levels come from the caller's hash, ties are broken by slot, and
// distances have the same bits on every CPU. A loaded graph therefore evolves exactly like the one that was saved.
//
// Nothing here locks. Any number of goroutines may read a graph, or one may change it.
package vector
