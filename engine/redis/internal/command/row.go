// command: one row of the command table, and the flags and categories it is made of.

package command

import (
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/script"
	"github.com/cachesrv/cachesrv/engine/redis/syntax"
)

// Row is a row of the command table: everything that is known about a command. The dispatcher obeys it, and COMMAND, the
// ACL categories, statistics and the documentation are derived from it. A subcommand is a row of the same type.
type Row struct {
	Name     string // lower case, "get"; of a subcommand only its own word
	Arity    int    // words with the name; negative: at least that many
	Flags    Flags
	Cats     Category // those that do not follow from the flags
	Keys     []KeySpec
	Channels ChannelUse // which arguments are channels that the user needs a right to
	Tips     []string
	Group    string
	Since    string
	Syntax   string // the arguments in the notation of package syntax
	Sum      string
	Cost     string // complexity
	Past     []Change
	Gone     Deprecation
	Subs     []*Row
	Run      func(*Context) error
	Grows    func(args [][]byte) int                                    // how long a write may make the string that is its first key, beyond its arguments
	Replaces Replacer                                                   // what a write replaces of a key that it does not overwrite by its key spec
	Ready    func(c *Context, b *Waiter, k core.Key, it core.Item) bool // of a blocking one: the item of this key would end the wait
	Late     func(c *Context) []byte                                    // of a blocking command: its reply on timeout, where that depends on the request
	Declares Declaration                                                // of a script or function
	Roams    func(args [][]byte) bool                                   // it will look at keys that the request does not name: every shard is locked

	// For clusters and gateways; see Placement.
	Runs        Placement
	Merge       Merge  // of the replies of all shards
	Unmergeable string // an option with which they cannot be merged
	SlotAt      int    // position of the number of the slot that it changes, if it names no keys
	StandsFor   string // the command in whose place a gateway sends it, and whose permission it then needs

	DBs     []DBSpec                             // the databases that it uses, if they do not follow from its keys and category
	Values  func(args [][]byte) core.ValueAccess // how it gets cold values, if that does not follow from its flags
	Needs   Feature                              // what a replica must have to understand it
	MayNeed Feature                              // what it must have in addition for some options

	// Set when the table is built.
	Full   string // "config|get"
	Called string // what clients call it, "" if they cannot
	Parent *Row
	Module string // of its family, if that has one
	ID     int    // index into the statistics
	Single int    // position of the only key, 0 if there is not exactly one
	ArgDoc []syntax.Argument
}

// Change is one entry of a command's history; Deprecation names since when a command should not be used, and what instead.
type Change struct{ Version, What string }
type Deprecation struct{ Since, Instead string }

// Flags are what the dispatcher has to know.
type Flags uint64

const (
	Write Flags = 1 << iota
	ReadOnly
	DenyOOM // refused while memory is over the limit and nothing can be evicted
	Admin
	PubSub
	NoScript
	Blocking
	Loading // allowed while data is being loaded
	Stale
	Fast
	NoAuth // allowed before AUTH
	NoMulti
	AllowBusy
	Asking // may act on a slot that is being moved here
	NoAsyncLoading
	SkipMonitor // monitors are shown it by its handler, before it runs

	// Without a name in COMMAND's reply:
	Free         // needs no data: gets through while the store is held exclusively
	Guarded      // only with enable-debug-command, or enable-module-command
	Quiet        // not in the slow log
	Brief        // as cheap as a fast one, though Redis does not call it so
	Touches      // counts as use of its keys even for a client that asked for NO-TOUCH
	MayReplicate // a pause of writes holds it back like one
	Immediate    // run, not queued, while a transaction is collected
	OwnSubs      // the handler looks at its subcommands itself (DEBUG)
	Listener     // allowed to a subscriber that speaks the old protocol, in which nothing tells messages from replies
	System       // documented as one that servers send each other
	Keyless      // waits also for its keys to go away
	OwnLocks     // locks its keys itself
	SomeKeys     // may come without keys, though it has key specs
	Applied      // recorded and replayed like a write, because later records depend on it
	MustApply    // replaying stops if it fails, because later records depend on its result
	DenyUnsaved  // refused like a write while data cannot be saved (MISCONF)
	Linked       // calls LockLinked
	Callable     // may be run by Engine.Call, for a family or another shard
	NoData       // a write that changes only the server's rules, which @write must not grant
	HeaderOnly   // never looks at the value of an existing key, so that is not read from disk
	Restricted   // refused to the clients of a managed cache, as Admin commands are by default
	Managed      // an Admin command that they may use
	Idempotent   // a write that a gateway may repeat after an error
	NoPolicyTips // COMMAND does not report its Placement and Merge, because Redis does not
	Patterns     // its options BY and GET are patterns of key names
	Selects      // changes the client's database
	AllDBs       // needs the right to every database
	WholeDB      // empties or replaces a database
	Restores     // creates its key from a payload, which is its third argument
	Migrates     // sends its keys to another node, so it runs on either end of a slot's migration
	Accompanies  // MIGRATE sends it after a key, with state that belongs to the key
	Heartbeat    // is part of every replication stream, though it changes nothing
	OpensMulti   // starts a transaction
	RunsMulti    // runs the queued commands
	KeepsCaching // CLIENT CACHING applies to the command after it
	NoHotKeys    // HOTKEYS does not count it
	Standalone   // a command of cluster mode that a server without it answers too, if cluster-nodes is set
	ChoosesReads // says whether the connection reads from replicas
	ChecksKeys   // a search that checks the right to each key that it returns, counts or deletes
	Profiles     // a search that measures its clauses
	Unlimited    // a user's rate limit never refuses it, because other nodes check this one with it
	Accrues      // a write without DenyOOM that adds bookkeeping to its keys, so a quota that is far exceeded refuses it

	// inherited are the flags that a command passes on to its subcommands.
	inherited = Restricted | KeepsCaching | NoHotKeys
)

var FlagNames = []struct {
	Flag Flags
	Name string
}{
	{Write, "write"}, {ReadOnly, "readonly"}, {DenyOOM, "denyoom"}, {Admin, "admin"}, {PubSub, "pubsub"}, {NoScript, "noscript"}, {Blocking, "blocking"},
	{Loading, "loading"}, {Stale, "stale"}, {Fast, "fast"}, {NoAuth, "no_auth"}, {NoMulti, "no_multi"},
	{AllowBusy, "allow_busy"}, {Asking, "asking"}, {NoAsyncLoading, "no_async_loading"}, {SkipMonitor, "skip_monitor"}, {Quiet, "skip_slowlog"}, {SomeKeys, "no_mandatory_keys"},
}

// Category is a set of ACL categories.
type Category uint64

const (
	CatKeyspace Category = 1 << iota
	catRead
	catWrite
	CatSet
	CatSortedSet
	CatList
	CatHash
	CatString
	CatBitmap
	CatHyperLogLog
	CatGeo
	CatStream
	CatAdmin
	catFast
	catSlow
	catBlocking
	CatDangerous
	CatConnection
	CatTransaction
	CatScripting
	catPubSub
)

// CatName is one category and its name.
type CatName struct {
	Cat  Category
	Name string
}

// CatNames has the built-in categories, in the order in which COMMAND lists them.
var CatNames = []CatName{
	{CatKeyspace, "keyspace"}, {catRead, "read"}, {catWrite, "write"}, {CatSet, "set"}, {CatSortedSet, "sortedset"}, {CatList, "list"},
	{CatHash, "hash"}, {CatString, "string"}, {CatBitmap, "bitmap"}, {CatHyperLogLog, "hyperloglog"}, {CatGeo, "geo"}, {CatStream, "stream"}, {catPubSub, "pubsub"},
	{CatAdmin, "admin"}, {catFast, "fast"}, {catSlow, "slow"}, {catBlocking, "blocking"}, {CatDangerous, "dangerous"}, {CatConnection, "connection"},
	{CatTransaction, "transaction"}, {CatScripting, "scripting"},
}

// Categories are the row's own and those that follow from its flags.
func (cmd *Row) Categories() Category {
	c := cmd.Cats
	if cmd.Flags&(Write|NoData) == Write {
		c |= catWrite
	}
	if cmd.Flags&ReadOnly != 0 && c&CatScripting == 0 {
		c |= catRead
	}
	if cmd.Flags&Admin != 0 {
		c |= CatAdmin | CatDangerous
	}
	if cmd.Flags&PubSub != 0 {
		c |= catPubSub
	}
	if cmd.Flags&Blocking != 0 {
		c |= catBlocking
	}
	if cmd.Flags&Fast != 0 {
		c |= catFast
	} else {
		c |= catSlow
	}
	return c
}

// Offered tells whether clients can call the command.
func (cmd *Row) Offered() bool {
	return cmd.Called != "" && (cmd.Parent == nil || cmd.Parent.Called != "")
}

// IsRestricted reports whether a managed cache refuses the command to its clients.
func (cmd *Row) IsRestricted() bool {
	return cmd.Flags&Restricted != 0 || cmd.Flags&(Admin|Managed) == Admin
}

// Sub finds a subcommand by its word, nil if there is none.
func (cmd *Row) Sub(word []byte) *Row {
	for _, s := range cmd.Subs {
		if EqualFold(word, s.Name) {
			return s
		}
	}
	return nil
}

// ArityOK checks a number of words, the command's own included.
func (cmd *Row) ArityOK(n int) bool {
	if cmd.Arity >= 0 {
		return n == cmd.Arity
	}
	return n >= -cmd.Arity
}

// ChannelUse says whether a command's arguments are channels or patterns. Unsubscribing needs no right.
type ChannelUse uint8

const (
	NoChannels ChannelUse = iota
	OneChannel
	AllChannels
	ChannelPatterns
)

// Declaration finds the flags that a script or function declares; false if it declares none, or is not there.
type Declaration func(c *Context, args [][]byte) (flags script.Flags, ok bool)
