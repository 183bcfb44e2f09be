// Passing listening sockets between processes.

// Package sockets lets a controller choose which server listens on an address, without the address ever being closed.
//
// The controller owns the listening sockets. Each server runs a Desk, a unix socket in a private directory. Through a
// Client, the controller passes the server a named socket, revokes it, or lists the server's sockets, which is how a
// restarted controller recovers them without disturbing clients. Each message is one packet of words, with the file
// descriptors as ancillary data.
package sockets
