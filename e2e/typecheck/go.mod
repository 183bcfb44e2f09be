// A module of its own, so that its version of golang.org/x/exp does not change the server's dependencies.
module github.com/cachesrv/cachesrv/e2e/typecheck

go 1.26.0

require golang.org/x/exp v0.0.0-20261211212107-2c960c75c82f

require golang.org/x/tools v0.54.0 // indirect
