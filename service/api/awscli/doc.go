// Package awscli implements `cachesrv aws`, which accepts the AWS CLI's commands for ElastiCache and related services
// (services.go) and prints the same output.
//
// A command line becomes a [command] (arguments.go), whose options come from the server's types. Their values are
// parsed as text, JSON, files or shorthand (value.go, shorthand.go) and sent as a form (request.go). The response
// becomes a tree (answer.go), which --query filters (query.go) and one of three printers writes (print.go, table.go).
//
// It differs from the AWS CLI in two ways: a command that starts an operation waits for it and reports progress
// (wait.go), and the default endpoint is the local service.
package awscli
