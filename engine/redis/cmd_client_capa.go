// CLIENT CAPA and IMPORT-SOURCE: the capabilities and the import role that Valkey clients declare.

package redis

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

// capaLetters are the letters of the capabilities in CLIENT LIST.
const capaLetters = "r"

// CLIENT CAPA capability [capability …]
func cmdCLIENTCAPA(c *client) error {
	for _, word := range c.Args[2:] { // clients may declare capabilities that the server does not know
		if command.EqualFold(word, "redirect") {
			c.setBit(bitRedirects, true)
		}
		if reader := command.EqualFold(word, "gateway-reader"); reader || command.EqualFold(word, "gateway") {
			c.gateway.On, c.route.ReadOnly = true, reader
		}
	}
	c.OK()
	return nil
}

// capa returns the client's capabilities as letters. It is safe to call from any goroutine.
func (c *client) capa() string {
	if c.hasBit(bitRedirects) {
		return capaLetters
	}
	return ""
}

// CLIENT IMPORT-SOURCE ON | OFF
func cmdCLIENTIMPORTSOURCE(c *client) error {
	if !c.e.settings.Bool("import-mode") {
		return command.ReplyError("ERR Server is not in import mode")
	}
	return c.turn(bitImporting)
}

func (e *Engine) importing() bool { return e.alert.Load()&command.AlertImport != 0 }

// setImporting applies import-mode, which suspends automatic expiry.
func (e *Engine) setImporting() {
	if e.settings.Bool("import-mode") {
		e.alert.Or(command.AlertImport)
	} else {
		e.alert.And(^command.AlertImport)
	}
	e.updateExpiry()
}
