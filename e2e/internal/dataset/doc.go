// Package dataset has samples of every registered data type and state, and verifies them after they have moved.
//
// A Dataset is created in one Cache, which a writer keeps changing while a test moves the data, and is then checked in
// another. The rows of the table come from the server's registry (CACHESRV STATE TYPES and LIST), and their data from
// the families' testdata/samples.txt. The columns are the tests of e2e/crossing, and the crossing tests of e2e/service.
//
// Keys that start with "transient:" may appear and disappear in the background, and are not compared.
package dataset
