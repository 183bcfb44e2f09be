// Package state combines the records with the resources that actions, controllers and background tasks share.
//
// A function that checks records and then changes them must be called in a transaction; see State.Begin. Events and
// goroutines that are requested in a transaction take effect only if it commits.
package state
