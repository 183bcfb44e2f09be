// Package documentation: the binary form of JSON documents.

// Package jsondoc parses, stores, modifies and prints JSON documents. It knows no commands.
//
// A Parser turns text into a packed Value: one run of bytes in which every container starts with its length, so that a
// reader can skip it (value.go). A Doc is a stored document. Up to maxPacked bytes, it is a packed value inside its
// item. A longer string gets an arena block of its own. A longer container is paged: its entries are spread over small
// blocks, the pages, which a directory lists (directory.go). An object with many members also has a hash index from
// names to positions (index.go). A lookup therefore costs a binary search and a scan of one page, and an edit rewrites
// one page (edit.go).
//
// Packed containers never contain references, so only the top-level entries of a page can own blocks (body.go).
//
// Nothing here locks: a document is guarded by its item's shard. A Value read from a Doc aliases the arena and is
// valid until the next edit. An edit that returns an error has changed nothing, except for Merge and Remove. Recursion is bounded
// by MaxDepth, which the parser and every edit enforce.
package jsondoc
