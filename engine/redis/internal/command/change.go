// What a handler reports about its changes, and the memory that it asks for.

package command

// Changed counts changes of the data; the dispatcher then hands the command to the journal.
func (c *Context) Changed(n int) { c.Dirty += n }

// Record replaces what the journal gets for this command. Build the words only if c.Tx.Journalling.
func (c *Context) Record(words ...[]byte) { c.Replaced = words }

// Limited tells whether there is a limit at all, for bounds that cost something.
func (c *Context) Limited() bool { return c.Server.Store.MaxMemory() > 0 || c.Server.Quotas.On() }

// Tell hands the journal one of several commands that stand for this one. Call it without words where a change is not
// for the journal.
func (c *Context) Tell(words ...[]byte) {
	c.Told = true
	if len(words) > 0 {
		c.Host.Journal(words)
	}
}

// Room asks for n bytes, an upper bound of what the command is about to store beyond its own arguments. Call it before
// anything is changed, and return its error: the dispatcher then evicts and runs the command again.
func (c *Context) Room(n int64) error {
	if err := c.QuotaRoom(n); err != nil {
		return err
	}
	if c.Tx.Fits(n) {
		return nil
	}
	return c.Host.NeedRoom(n) // all of it: the result is built while the value that it replaces still exists
}
