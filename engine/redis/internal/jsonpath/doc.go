// Package documentation: paths into JSON documents.

// Package jsonpath parses paths and evaluates them against jsondoc values. It knows no commands.
//
// The dialect is that of Redis 8.8, which predates RFC 9535. Where Redis reports a syntax error, the parser also
// accepts Valkey's additions (more characters in unquoted names, JSON escapes, exponents and negative slice steps) and
// the rest of RFC 9535 (functions, negation, a slice step of 0, tabs and line breaks).
//
// A Path is a list of steps (path.go), each of which applies its selectors to the values that the previous step has
// selected. A Query evaluates a path (query.go), within a work limit that depends only on the document's content, so
// that a replica reaches the same result as its primary.
package jsonpath
