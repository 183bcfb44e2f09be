// Package command is what the Redis engine and its families of commands have in common.
//
// A Row describes a command. A Type describes a data type. A Family is one package's rows and types; the engine lists
// the families in families.go and derives everything else from them.
//
// A handler gets a Context: the request, its locked keys, and the output buffer. It parses its arguments, accesses the
// data, and either writes one reply or returns an error. It takes no locks. Context is a concrete struct, so reading a
// key and writing a reply cost no interface call. The few things that depend on the state of the connection, such as
// blocking, go through Host. What all clients of an engine share is in Server.
//
// Byte ownership: Args alias the read buffer until the handler returns. Items alias the store until the key changes or
// the handler returns. Copy whatever must live longer.
package command
