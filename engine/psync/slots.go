// The target's side of the slot migration protocol.

package psync

// FetchSlots requests the slots of a migration from its source, which then streams them as commands.
func (c *Conn) FetchSlots(h *Hello, move string) error {
	if err := c.login(h); err != nil {
		return err
	}
	if err := c.send("CLUSTER", "SYNCSLOTS", "GIVE", move); err != nil {
		return err
	}
	text, err := c.line()
	if err == nil && text[0] != '+' {
		err = refusal("CLUSTER SYNCSLOTS", text)
	}
	return err
}

// AnswerSlots acknowledges that everything before the source's REPLCONF GETACK has been applied.
func (c *Conn) AnswerSlots(move, question string) error {
	return c.send("CLUSTER", "SYNCSLOTS", "ACK", move, question)
}
