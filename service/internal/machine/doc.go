// Package machine gives access to the processes, files and sockets of the nodes on a host.
package machine
