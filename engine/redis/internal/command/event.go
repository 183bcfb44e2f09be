// event: telling who observes a key that it has changed, and whoever listens to keyspace events what happened to it.

package command

import (
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/evict"
)

// Class is what kind of keyspace event something is, and (keyspace, keyevent) in which of two ways it is told. Sets of them are what
// notify-keyspace-events asks for.
type Class uint32

const (
	ClassGeneric Class = 1 << iota // in the order of the setting's number
	ClassString
	ClassList
	ClassSet
	ClassHash
	ClassSorted
	classExpired
	classEvicted
	ClassStream
	ClassModule
	classNew
	classKeyspace // told by the key
	classKeyevent // told by the event
	classMiss
	classOverwritten
	classTypeChanged
	ClassArray
	classSubkeyspace      // with the fields, by the key
	classSubkeyevent      // by the event
	classSubkeyspaceItem  // by key and field
	classSubkeyspaceEvent // by event and key

	SubkeyChannels = classSubkeyspace | classSubkeyevent | classSubkeyspaceItem | classSubkeyspaceEvent
)

// Event tells that a key has changed and how. Every handler calls it for each key that it changes, under the key's lock, once the change is
// made. Where nobody wants to know, it costs a few branches.
func (c *Context) Event(of Class, name string, k core.Key) { c.EventIn(c.DB, of, name, k) }

func (c *Context) EventIn(db int, of Class, name string, k core.Key) {
	c.Tx.Announce(db, k)
	// SET and RESTORE have given the new value its idle time, and SET's may have expired already.
	if evict.ByModification(c.Server.Store.Policy()) && name != "set" && name != "restore" {
		c.Tx.SetIdle(db, k, 0)
	}
	if c.pending.active {
		c.noticePending(db, of, name, k)
		return
	}
	c.noticeIn(db, of, name, k)
}

// Notice is a keyspace event without a change that observers would care for, or the second event of one change.
func (c *Context) Notice(of Class, name string, k core.Key) { c.noticeIn(c.DB, of, name, k) }

func (c *Context) noticeIn(db int, of Class, name string, k core.Key) {
	if c.Server.Events.Wants(of) && !c.Unheard {
		c.Server.Events.Add(db, name, k.Name)
	}
}

// Shrunk is event for a change that may have taken the last element: then the key is gone, too.
func (c *Context) Shrunk(of Class, name string, k core.Key) {
	c.Event(of, name, k)
	if c.Server.Events.Wants(ClassGeneric) && !c.Tx.Peek(c.DB, k).Ok() {
		c.Notice(ClassGeneric, "del", k)
	}
}

// Renewing tells, before a value is put in the place of another one, that this will count as a new key. What really is new, the store tells.
func (c *Context) Renewing(db int, k core.Key) {
	c.Overwriting(db, k)
	if c.Server.Events.Wants(classNew) && c.Tx.Peek(db, k).Ok() {
		c.noticeIn(db, classNew, "new", k)
	}
}

// Events are the keyspace events that wait to be delivered. They are added under the locks of their keys, which makes their order, and
// delivered outside of all locks by whoever comes first.
type Events struct {
	On      atomic.Uint32 // classes that are told; none while nobody could hear it
	Waiting atomic.Bool   // something was added
	to      Publisher
	store   *core.Store

	delivery sync.Mutex // held while delivering, so that the order is kept; taken before mu
	mu       sync.Mutex // guards what follows; below the shards' mutexes
	List     []happening
	text     []byte // keys, one behind the other
	Spare    batch
	asked    Class // what is configured
}

// Publisher is the pub/sub registry that events are delivered to.
type Publisher interface {
	Publish(channel, payload []byte) (receivers int)
	PublishShard(channel, payload []byte) (receivers int)
	Subscriptions() int64
}

// Init connects the events with their source and their subscribers, before the first client is served.
func (ev *Events) Init(store *core.Store, to Publisher) { ev.store, ev.to = store, to }

// happening is one event, or without a name one message that was published under locks. size bytes of text are its key or channel, and more
// behind them the message.
type happening struct {
	name       string
	of         Class // in which ways it is told
	db         int32
	shard      bool
	size, more int
}

// batch is what one delivery has taken.
type batch struct {
	List []happening
	Text []byte
}

// Buffers that grew beyond these are not kept.
const (
	KeepEvents    = 1024
	keepEventText = 64 << 10
)

// Wants tells whether events of a class are told.
func (ev *Events) Wants(of Class) bool { return Class(ev.On.Load())&of != 0 }

// Add queues an event. The shard of the key is locked.
func (ev *Events) Add(db int, name string, key []byte) {
	ev.mu.Lock()
	ev.List = append(ev.List, happening{name: name, of: Class(ev.On.Load()), db: int32(db), size: len(key)})
	ev.text = append(ev.text, key...)
	ev.mu.Unlock()
	ev.Waiting.Store(true)
}

// AddMessage queues a message behind the events of what was done before it.
func (ev *Events) AddMessage(channel, payload []byte, shard bool) {
	ev.mu.Lock()
	ev.List = append(ev.List, happening{shard: shard, size: len(channel), more: len(payload)})
	ev.text = append(append(ev.text, channel...), payload...)
	ev.mu.Unlock()
	ev.Waiting.Store(true)
}

// Ask sets what is told: the number of notify-keyspace-events.
func (ev *Events) Ask(what Class) {
	ev.mu.Lock()
	ev.asked = what
	ev.mu.Unlock()
	ev.Settle(ev.to.Subscriptions)
}

// Settle works out what is told from now on: nothing while nobody is subscribed to anything.
func (ev *Events) Settle(subscriptions func() int64) {
	ev.mu.Lock()
	defer ev.mu.Unlock()
	on := ev.asked
	if subscriptions() == 0 || on&(classKeyspace|classKeyevent|SubkeyChannels) == 0 {
		on = 0
	}
	ev.On.Store(uint32(on))
	ev.store.TellNew(on&classNew != 0)
}

// Deliver publishes what waits. When it returns, all that was added before by the caller has been published. Nothing may be locked.
func (ev *Events) Deliver() {
	if !ev.Waiting.Load() {
		return
	}
	ev.delivery.Lock()
	defer ev.delivery.Unlock()
	ev.Waiting.Store(false)
	ev.mu.Lock()
	b := batch{ev.List, ev.text}
	ev.List, ev.text = ev.Spare.List[:0], ev.Spare.Text[:0]
	ev.mu.Unlock()
	at := 0
	var channel []byte
	for i := range b.List {
		h := &b.List[i]
		key, message := b.Text[at:at+h.size], b.Text[at+h.size:at+h.size+h.more]
		at += h.size + h.more
		switch {
		case h.name != "":
			channel = ev.tell(channel[:0], h, key)
		case h.shard:
			ev.to.PublishShard(key, message)
		default:
			ev.to.Publish(key, message)
		}
	}
	if cap(b.List) > KeepEvents || cap(b.Text) > keepEventText {
		b = batch{}
	}
	clear(b.List)
	ev.Spare = b
}

// tell publishes one event on its channels, and returns the scratch that their names were made in.
func (ev *Events) tell(channel []byte, h *happening, key []byte) []byte {
	if h.of&classKeyspace != 0 {
		channel = strconv.AppendInt(append(channel[:0], "__keyspace@"...), int64(h.db), 10)
		channel = append(append(channel, "__:"...), key...)
		end := len(channel)
		channel = append(channel, h.name...)
		ev.to.Publish(channel[:end], channel[end:])
	}
	if h.of&classKeyevent != 0 {
		channel = strconv.AppendInt(append(channel[:0], "__keyevent@"...), int64(h.db), 10)
		channel = append(append(channel, "__:"...), h.name...)
		ev.to.Publish(channel, key)
	}
	return channel
}

// Removed, Added and Quiet are what the store tells (core.Listener).
func (ev *Events) Removed(db int, it core.Item, why core.RemoveReason) {
	of, event := classExpired, "expired"
	if why == core.Evicted {
		of, event = classEvicted, "evicted"
	}
	if ev.Wants(of) {
		ev.Add(db, event, it.Name())
	}
}

func (ev *Events) Added(db int, name []byte) {
	if ev.Wants(classNew) {
		ev.Add(db, "new", name)
	}
}

func (ev *Events) Quiet() { ev.Deliver() }
