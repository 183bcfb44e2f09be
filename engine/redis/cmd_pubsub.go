// The pub/sub commands: subscribing, publishing, and asking who is subscribed.

package redis

import (
	"github.com/puzpuzpuz/xsync/v3"

	"github.com/cachesrv/cachesrv/engine/redis/glob"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

func pubsubCommands() []*command.Row {
	const listen = command.PubSub | command.NoScript | command.Loading | command.Stale | command.Free | command.Listener
	const ask = command.PubSub | command.Loading | command.Stale | command.Free
	shards := []command.KeySpec{{Access: command.NotKey, First: 1, Last: -1, Step: 1}}
	return []*command.Row{
		{Name: "publish", Arity: 3, Flags: ask | command.Fast | command.MayReplicate, Runs: command.AnyNode, Channels: command.OneChannel, Run: server(cmdPUBLISH),
			Group: "pubsub", Since: "2.0.0", Syntax: "channel message", Cost: "O(N+M), N being the number of the channel's subscribers, M that of all patterns",
			Sum: "Sends a message to the subscribers of a channel."},
		{Name: "spublish", Arity: 3, Flags: ask | command.Fast | command.MayReplicate, Keys: command.OneKey(command.NotKey), Channels: command.OneChannel, Run: server(cmdSPUBLISH),
			Group: "pubsub", Since: "7.0.0", Syntax: "shardchannel message", Cost: "O(N), N being the number of subscribers",
			Sum: "Sends a message to the subscribers of a shard channel."},
		{Name: "subscribe", Arity: -2, Flags: listen, Channels: command.AllChannels, Run: server(cmdSUBSCRIBE),
			Group: "pubsub", Since: "2.0.0", Syntax: "channel...", Cost: "O(N), N being the number of channels", Sum: "Subscribes to channels."},
		{Name: "psubscribe", Arity: -2, Flags: listen, Channels: command.ChannelPatterns, Run: server(cmdPSUBSCRIBE),
			Group: "pubsub", Since: "2.0.0", Syntax: "pattern:{pattern:pattern}...", Cost: "O(N), N being the number of patterns", Sum: "Subscribes to all channels whose names match patterns."},
		{Name: "ssubscribe", Arity: -2, Flags: listen, Runs: command.ThisServer, Keys: shards, Channels: command.AllChannels, Run: server(cmdSSUBSCRIBE),
			Group: "pubsub", Since: "7.0.0", Syntax: "shardchannel...", Cost: "O(N), N being the number of channels", Sum: "Subscribes to shard channels."},
		{Name: "unsubscribe", Arity: -1, Flags: listen, Run: server(cmdUNSUBSCRIBE),
			Group: "pubsub", Since: "2.0.0", Syntax: "[channel...]", Cost: "O(N), N being the number of channels", Sum: "Ends subscriptions to channels."},
		{Name: "punsubscribe", Arity: -1, Flags: listen, Run: server(cmdPUNSUBSCRIBE),
			Group: "pubsub", Since: "2.0.0", Syntax: "[pattern:pattern...]", Cost: "O(N), N being the number of patterns", Sum: "Ends subscriptions to patterns."},
		{Name: "sunsubscribe", Arity: -1, Flags: listen, Runs: command.ThisServer, Keys: shards, Run: server(cmdSUNSUBSCRIBE),
			Group: "pubsub", Since: "7.0.0", Syntax: "[shardchannel...]", Cost: "O(N), N being the number of channels", Sum: "Ends subscriptions to shard channels."},
		{Name: "pubsub", Arity: -2, Group: "pubsub", Since: "2.8.0", Sum: "Commands that inspect Pub/Sub subscriptions.", Cost: "Depends on the subcommand.", Subs: []*command.Row{
			{Name: "channels", Arity: -2, Flags: ask, Runs: command.Coordinator, Run: server(cmdPUBSUBCHANNELS), Since: "2.8.0", Syntax: "[pattern:pattern]",
				Cost: "O(N), N being the number of channels with subscribers", Sum: "Lists the channels that have subscribers."},
			{Name: "numpat", Arity: 2, Flags: ask, Runs: command.Coordinator, Run: server(cmdPUBSUBNUMPAT), Since: "2.8.0", Cost: "O(1)", Sum: "Counts the patterns that have subscribers."},
			{Name: "numsub", Arity: -2, Flags: ask, Runs: command.Coordinator, Run: server(cmdPUBSUBNUMSUB), Since: "2.8.0", Syntax: "[channel...]",
				Cost: "O(N), N being the number of channels named", Sum: "Counts the subscribers of channels."},
			{Name: "shardchannels", Arity: -2, Flags: ask | command.NoPolicyTips, Runs: command.AllShards, Merge: command.Concatenate, Run: server(cmdPUBSUBSHARDCHANNELS), Since: "7.0.0", Syntax: "[pattern:pattern]",
				Cost: "O(N), N being the number of shard channels with subscribers", Sum: "Lists the shard channels that have subscribers."},
			{Name: "shardnumsub", Arity: -2, Flags: ask | command.NoPolicyTips, Runs: command.AllShards, Merge: command.Sum, Run: server(cmdPUBSUBSHARDNUMSUB), Since: "7.0.0", Syntax: "[shardchannel...]",
				Cost: "O(N), N being the number of channels named", Sum: "Counts the subscribers of shard channels."},
			{Name: "help", Arity: 2, Flags: command.Loading | command.Stale | command.Free, Run: server(cmdPUBSUBHELP), Since: "6.2.0", Cost: "O(1)", Sum: "Lists the subcommands."},
		}},
	}
}

// PUBLISH channel message
func cmdPUBLISH(c *client) error {
	if err := c.passOn(); err != nil {
		return err
	}
	n := 0
	if c.DenyBlocking { // others' locks are held: the message goes out with the events of what was done before it
		n = c.e.registry.reach(c.Args[1], false)
		c.e.shared.Events.AddMessage(c.Args[1], c.Args[2], false)
	} else {
		n = c.e.registry.Publish(c.Args[1], c.Args[2])
	}
	if c.e.cluster.On {
		c.e.cluster.Broadcast(clusternode.CastAll, c.Args[1], c.Args[2])
	}
	c.Integer(int64(n))
	return nil
}

// SPUBLISH shardchannel message
func cmdSPUBLISH(c *client) error {
	if err := c.passOn(); err != nil {
		return err
	}
	n := 0
	if c.DenyBlocking {
		n = c.e.registry.reach(c.Args[1], true)
		c.e.shared.Events.AddMessage(c.Args[1], c.Args[2], true)
	} else {
		n = c.e.registry.PublishShard(c.Args[1], c.Args[2])
		if c.counts {
			c.spread += n * wireBytes([]byte("smessage"), c.Args[1], c.Args[2])
		}
	}
	if c.e.cluster.On {
		c.e.cluster.Broadcast(clusternode.CastShard, c.Args[1], c.Args[2])
	}
	c.Integer(int64(n))
	return nil
}

// passOn brings a message to the subscribers of replicas, by the stream of changes. It is none: no reply waits for it, and where only the append-only file follows nobody
// needs it.
func (c *client) passOn() error {
	e := c.e
	switch {
	case e.cluster.On || !e.repl.Primary.Active.Load() || e.repl.Group.Unleased(e.alert.Load()):
	case c.script != nil || c.multi != nil && c.multi.Running:
		c.Journal(c.Args)
	case !c.entered:
		return errHeld // only who is in the store knows whose the stream is
	case c.Tx.Journalling():
		e.repl.Changes.Message(c.DB, c.byOwnName(c.Args))
	}
	return nil
}

// SUBSCRIBE channel [channel …]
func cmdSUBSCRIBE(c *client) error { return c.subscribeTo(toChannels) }

// PSUBSCRIBE pattern [pattern …]
func cmdPSUBSCRIBE(c *client) error { return c.subscribeTo(toPatterns) }

// SSUBSCRIBE shardchannel [shardchannel …]
func cmdSSUBSCRIBE(c *client) error { return c.subscribeTo(toShards) }

func (c *client) subscribeTo(k kind) error {
	for _, name := range c.Args[1:] {
		c.subscribe(k, name)
	}
	return nil
}

// UNSUBSCRIBE [channel …]
func cmdUNSUBSCRIBE(c *client) error { return c.unsubscribeFrom(toChannels) }

// PUNSUBSCRIBE [pattern …]
func cmdPUNSUBSCRIBE(c *client) error { return c.unsubscribeFrom(toPatterns) }

// SUNSUBSCRIBE [shardchannel …]
func cmdSUNSUBSCRIBE(c *client) error { return c.unsubscribeFrom(toShards) }

func (c *client) unsubscribeFrom(k kind) error {
	if len(c.Args) == 1 {
		c.unsubscribeAll(k)
		return nil
	}
	for _, name := range c.Args[1:] {
		c.unsubscribe(k, name)
	}
	return nil
}

// PUBSUB CHANNELS [pattern]
func cmdPUBSUBCHANNELS(c *client) error { return c.listChannels(c.e.registry.channels) }

// PUBSUB SHARDCHANNELS [pattern]
func cmdPUBSUBSHARDCHANNELS(c *client) error { return c.listChannels(c.e.registry.shards) }

func (c *client) listChannels(m *xsync.MapOf[string, *channel]) error {
	if len(c.Args) > 3 {
		return command.ErrSubcommand(&c.Context)
	}
	mark, n := c.OpenArray(), 0
	m.Range(func(name string, _ *channel) bool {
		if len(c.Args) < 3 || glob.Match(c.Args[2], []byte(name)) {
			c.BulkString(name)
			n++
		}
		return true
	})
	c.CloseArray(mark, n)
	return nil
}

// PUBSUB NUMPAT
func cmdPUBSUBNUMPAT(c *client) error {
	c.Integer(int64(c.e.registry.patterns.size.Load()))
	return nil
}

// PUBSUB NUMSUB [channel …]
func cmdPUBSUBNUMSUB(c *client) error { return c.countSubscribers(c.e.registry.channels) }

// PUBSUB SHARDNUMSUB [shardchannel …]
func cmdPUBSUBSHARDNUMSUB(c *client) error { return c.countSubscribers(c.e.registry.shards) }

func (c *client) countSubscribers(m *xsync.MapOf[string, *channel]) error {
	c.Array(2 * len(c.Args[2:]))
	for _, name := range c.Args[2:] {
		c.Bulk(name)
		c.Integer(int64(c.e.registry.subscribers(m, name)))
	}
	return nil
}

// PUBSUB HELP
func cmdPUBSUBHELP(c *client) error {
	c.Help(
		"CHANNELS [<pattern>]",
		"    Lists the channels that have subscribers and match the pattern (default: all).",
		"NUMPAT",
		"    Counts the patterns that have subscribers.",
		"NUMSUB [<channel> ...]",
		"    Counts the subscribers of the channels, not those of patterns (default: of none).",
		"SHARDCHANNELS [<pattern>]",
		"    Lists the shard channels that have subscribers and match the pattern (default: all).",
		"SHARDNUMSUB [<shardchannel> ...]",
		"    Counts the subscribers of the shard channels.",
	)
	return nil
}
