//go:build linux

// The choice of a handler for a Redis command. Its row in the engine's table says where it runs.

package gateway

import "github.com/cachesrv/cachesrv/engine/redis"

// handler either produces the reply to a valid request or returns an error.
type handler func(s *redisSession, args [][]byte) error

// override replaces what follows from a row, for a command that involves the gateway's own state: connections, the
// topology that clients see, scripts and cursors. All fields are optional.
type override struct {
	connection handler // manages the connection, and is never throttled
	cache      handler // answers for the whole cache
	inMulti    handler // between MULTI and EXEC
	prepare    handler // runs before any of them, and produces no reply
}

// overrides has the commands that the gateway implements itself. Any other needs no entry.
var overrides = map[string]override{
	"auth":            {connection: cmdAUTH},
	"hello":           {connection: cmdHELLO},
	"ping":            {connection: cmdPING},
	"quit":            {connection: cmdQUIT, inMulti: cmdQUIT},
	"reset":           {connection: cmdRESET, inMulti: cmdRESET},
	"select":          {connection: acknowledge},
	"asking":          {connection: acknowledge},
	"readonly":        {connection: cmdREADONLY},
	"readwrite":       {connection: cmdREADWRITE},
	"client|capa":     {connection: acknowledge},
	"client|id":       {connection: cmdCLIENTID},
	"client|getname":  {connection: cmdCLIENTGETNAME},
	"client|setname":  {connection: cmdCLIENTSETNAME},
	"client|setinfo":  {connection: cmdCLIENTSETINFO},
	"client|info":     {connection: cmdCLIENTINFO},
	"client|tracking": {connection: cmdCLIENTTRACKING},
	"client|caching":  {connection: cmdCLIENTCACHING},

	"cluster|slots":     {connection: cmdCLUSTERSLOTS},
	"cluster|shards":    {connection: cmdCLUSTERSHARDS},
	"cluster|nodes":     {connection: cmdCLUSTERNODES},
	"cluster|info":      {connection: cmdCLUSTERINFO},
	"cluster|myid":      {connection: cmdCLUSTERMYID},
	"cluster|myshardid": {connection: cmdCLUSTERMYSHARDID},
	"cluster|keyslot":   {connection: cmdCLUSTERKEYSLOT},
	"role":              {connection: cmdROLE},

	"multi":   {connection: cmdMULTI, inMulti: refuse(errNestedMulti)},
	"exec":    {connection: refuse(errExecAlone), inMulti: cmdEXEC},
	"discard": {connection: refuse(errDiscardAlone), inMulti: cmdDISCARD},
	"watch":   {cache: cmdWATCH, inMulti: refuse(errWatchInMulti)},
	"unwatch": {connection: cmdUNWATCH, inMulti: enqueue},

	"subscribe":    {cache: subscribeTo(toChannel)},
	"psubscribe":   {cache: subscribeTo(toPattern)},
	"ssubscribe":   {cache: subscribeTo(toShardChannel)},
	"unsubscribe":  {connection: unsubscribeFrom(toChannel)},
	"punsubscribe": {connection: unsubscribeFrom(toPattern)},
	"sunsubscribe": {connection: unsubscribeFrom(toShardChannel)},

	"eval":             {prepare: keepScript},
	"eval_ro":          {prepare: keepScript},
	"evalsha":          {prepare: resolveDigestAs("EVAL")},
	"evalsha_ro":       {prepare: resolveDigestAs("EVAL_RO")},
	"script|load":      {cache: cmdSCRIPTLOAD},
	"script|flush":     {cache: cmdSCRIPTFLUSH},
	"function|load":    {cache: cmdFUNCTIONChange},
	"function|delete":  {cache: cmdFUNCTIONChange},
	"function|flush":   {cache: cmdFUNCTIONChange},
	"function|restore": {cache: cmdFUNCTIONChange},

	"scan":           {cache: cmdSCAN},
	"info":           {cache: cmdINFO},
	"cachesrv|state": {cache: cmdSTATE},
}

// dispatch handles a valid request.
func (s *redisSession) dispatch(args [][]byte) error {
	own := overrides[s.route.Name]
	if s.needs = (scriptProgress{}); own.prepare != nil {
		if err := own.prepare(s, args); err != nil {
			return err
		}
	}
	switch {
	case s.multi == nil:
	case own.inMulti != nil:
		return own.inMulti(s, args)
	case forwardable(s.route):
		return enqueue(s, args)
	default:
		return unsupported(s.route.Name, "in a transaction ")
	}
	if own.connection != nil {
		return own.connection(s, args)
	}
	run := own.cache
	if run == nil {
		run = handlerOf(s.route)
	}
	if run == nil {
		return unsupported(s.route.Name, "")
	}
	if !s.c.Admit() {
		return errThrottled
	}
	return run(s, args)
}

// handlerOf returns the handler that follows from a row, or nil if the command has no answer for the whole cache.
func handlerOf(r redis.Route) handler {
	switch {
	case forwardable(r):
		return forward
	case r.Runs == redis.AllShards:
		return forwardToAll
	case r.Runs == redis.Coordinator:
		return forwardAlone
	}
	return nil
}

// forwardable reports whether one node's reply is right for the whole cache, also within a transaction.
func forwardable(r redis.Route) bool {
	return r.Runs != redis.ThisServer && (r.Slot >= 0 || r.Portable)
}

func acknowledge(s *redisSession, _ [][]byte) error { return s.answer(replyOK) }

func refuse(err error) handler { return func(*redisSession, [][]byte) error { return err } }
