// MONITOR: being shown every command.

package redis

import "github.com/cachesrv/cachesrv/engine/redis/internal/command"

func monitorCommands() []*command.Row {
	return []*command.Row{{Name: "monitor", Arity: -1, Flags: command.Admin | command.Managed | command.NoScript | command.Loading | command.Stale | command.Free, Group: "server", Since: "1.0.0", Run: server(cmdMONITOR),
		Syntax: `["USER" username] ["MATCH" pattern:pattern+...] ["COMMAND" command+...] ["DB" index:int] ["SLOWER" microseconds:int] ["SAMPLE" onein:int]`,
		Sum:    "Shows every command that the server runs, as it runs it, or those that pass a filter."}}
}

// MONITOR [USER username] [MATCH pattern]… [COMMAND command]… [DB index] [SLOWER microseconds] [SAMPLE one-in]
func cmdMONITOR(c *client) error {
	if c.DenyBlocking {
		return errMonitorDenied
	}
	if c.monitor {
		return nil // the real server does not answer a second time either
	}
	filter, err := c.readMonitorFilter(c.Args[1:])
	if err != nil {
		return err
	}
	c.e.addMonitor(c, filter)
	c.conn.SetIdleExempt(true)
	c.OK()
	return nil
}
