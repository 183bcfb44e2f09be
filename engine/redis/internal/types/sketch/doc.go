// What the package is: the parts that the probabilistic data types share.

// Package sketch holds what Bloom filters, Cuckoo filters, Count-Min Sketch, Top-K and t-digest have in common: hash
// functions, portable arithmetic, the size limit, and the steps that their commands repeat.
//
// Each of these types is one flat byte string, the value of its item, so the store moves, copies and frees it as it
// does a string. The data structures are views of those bytes and never allocate them: they report the size that they
// need, and the command resizes the value.
package sketch
