//go:build linux

// The table of supported commands.

package memcache

import "github.com/cachesrv/cachesrv/service/internal/gateway"

// command is a row of the table. The parser has already checked the arguments.
type command struct {
	kind   gateway.Kind
	local  bool                                    // it needs no node, and is neither charged nor throttled
	start  func(s *session, r *request)            // queues the operations
	finish func(s *session, o operation, r result) // writes the reply to one of them

	quits      bool // it closes the connection, and has no start
	touches    bool // a retrieval that sets the expiry
	cas        bool // a retrieval that returns CAS values, or a store that compares one
	overwrites bool // see request.overwrites
	decrements bool
}

// commands has the rows by memcached.Request.Name. Other commands of the Memcached engine are refused as unsupported.
var commands = map[string]*command{
	"get":  {kind: gateway.Read, start: startGet, finish: finishGet},
	"gets": {kind: gateway.Read, cas: true, start: startGet, finish: finishGet},
	"gat":  {kind: gateway.Write, touches: true, start: startGet, finish: finishGet},
	"gats": {kind: gateway.Write, touches: true, cas: true, start: startGet, finish: finishGet},

	"set":     {kind: gateway.Write, overwrites: true, start: startStore(modeSet), finish: finishStore},
	"add":     {kind: gateway.Write, start: startStore(modeAdd), finish: finishStore},
	"replace": {kind: gateway.Write, start: startStore(modeReplace), finish: finishStore},
	"append":  {kind: gateway.Write, start: startStore(modeAppend), finish: finishStore},
	"prepend": {kind: gateway.Write, start: startStore(modePrepend), finish: finishStore},
	"cas":     {kind: gateway.Write, cas: true, start: startStore(modeSet), finish: finishStore},

	"delete": {kind: gateway.Write, start: startDelete, finish: finishDelete},
	"touch":  {kind: gateway.Write, start: startTouch, finish: finishTouch},
	"incr":   {kind: gateway.Write, start: startCount, finish: finishCount},
	"decr":   {kind: gateway.Write, decrements: true, start: startCount, finish: finishCount},

	"mg": {kind: gateway.Read, start: startMetaGet, finish: finishMetaGet},
	"me": {kind: gateway.Read, start: startMetaDebug, finish: finishMetaDebug},
	"ms": {kind: gateway.Write, overwrites: true, start: startMetaSet, finish: finishMetaSet},
	"md": {kind: gateway.Write, start: startDelete, finish: finishMetaDelete},
	"ma": {kind: gateway.Write, start: startCount, finish: finishMetaCount},

	"flush_all": {start: flushAll},
	"stats":     {start: stats},

	"quit":       {local: true, quits: true},
	"mn":         {local: true, start: fixed("MN")},
	"version":    {local: true, start: fixed("VERSION " + version)},
	"verbosity":  {local: true, start: fixed("OK")},
	"config get": {local: true, start: configGet},
}

func fixed(line string) func(*session, *request) {
	return func(s *session, r *request) { s.reply(r, line) }
}
