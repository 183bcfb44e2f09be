// Package api implements the wire protocols of the ElastiCache API, version 2015-02-02, and of related AWS APIs.
//
// The model_*.go files are generated: a [Model] that lists an API's actions, and their input and output types. One
// decoder (form.go) and one encoder (xml.go) traverse these types by their tags (shape.go). wire.go converts the JSON
// and CBOR of newer clients to forms and back. A [Table] maps actions to handlers, and a [Server] serves one table per
// API. A request is authenticated (auth.go), decoded and handled, and its output is paginated (page.go) and encoded.
//
// A Server is stateless. Handlers are called concurrently.
package api
