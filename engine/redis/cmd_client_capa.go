// CLIENT CAPA and IMPORT-SOURCE: what clients of Valkey say that they can do, and are doing.

package redis

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

// capaLetters are what stands for each ability in CLIENT LIST.
const capaLetters = "r"

// CLIENT CAPA capability [capability …]
func cmdCLIENTCAPA(c *client) error {
	for _, word := range c.Args[2:] { // clients may know more than the server
		if command.EqualFold(word, "redirect") {
			c.redirects = true
			c.setBit(bitRedirects, true)
		}
	}
	c.OK()
	return nil
}

// capa is what the client has said, in letters. Any goroutine may ask.
func (c *client) capa() string {
	if c.public.bits.Load()&bitRedirects != 0 {
		return capaLetters
	}
	return ""
}

// CLIENT IMPORT-SOURCE ON | OFF
func cmdCLIENTIMPORTSOURCE(c *client) error {
	if !c.e.settings.Bool("import-mode") {
		return command.ReplyError("ERR Server is not in import mode")
	}
	return c.turn(&c.imports, bitImporting)
}

func (e *Engine) importing() bool { return e.alert.Load()&command.AlertImport != 0 }

// setImporting follows import-mode: while it is on nothing expires by itself.
func (e *Engine) setImporting() {
	if e.settings.Bool("import-mode") {
		e.alert.Or(command.AlertImport)
	} else {
		e.alert.And(^command.AlertImport)
	}
	e.updateExpiry()
}
