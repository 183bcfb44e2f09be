// Package datadir names and manipulates the files in the service's directory.
package datadir
