// Engine: what all clients of the Redis personality share.

package redis

import (
	"crypto/rand"
	"encoding/hex"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/puzpuzpuz/xsync/v3"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/delivery"
	"github.com/cachesrv/cachesrv/engine/insight"
	"github.com/cachesrv/cachesrv/engine/redis/acl"
	"github.com/cachesrv/cachesrv/engine/redis/internal/clusternode"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/iam"
	"github.com/cachesrv/cachesrv/engine/redis/internal/migrate"
	"github.com/cachesrv/cachesrv/engine/redis/internal/replication"
	"github.com/cachesrv/cachesrv/engine/redis/internal/snapshot"
	"github.com/cachesrv/cachesrv/engine/redis/internal/tenants"
	"github.com/cachesrv/cachesrv/engine/redis/latency"
	"github.com/cachesrv/cachesrv/engine/redis/persistence"
)

// Version is the version of Redis whose commands and replies this engine follows.
const Version = command.Version

// Engine is the Redis personality over one store. Its methods may be called from any goroutine.
type Engine struct {
	engine.Defaults // it needs no SetCertificates: new ones come by CONFIG SET and SIGHUP

	store    *core.Store
	settings *config.Settings
	log      hclog.Logger
	table    *command.Table
	started  time.Time
	runID    string
	server   atomic.Pointer[engine.Server]
	shared   command.Server // what the families see

	limits     *tenants.Limits
	users      *acl.Book
	logins     *iam.Logins
	denials    acl.Log
	penalties  acl.Penalties
	loginDelay *config.Value // auth-delay-max
	delayLocal bool          // also for logins from this machine: tests
	aclMax     *config.Value // acllog-max-len

	// Settings that every request reads.
	tracking *config.Value

	certUser       *config.Value // tls-auth-clients-user
	clientMemory   *config.Value // maxmemory-clients
	evictLooked    atomic.Int64  // on clock: when all clients were last looked at
	evictedClients atomic.Int64

	registry  registry
	alert     atomic.Uint32 // reasons to look twice at every request
	monitors  monitors
	pause     pause
	trackers  trackers
	slow      slowlog
	sizes     sizes
	hotKeys   hotKeys
	latency   latency.Monitor
	shares    atomic.Pointer[[]float64] // latency-tracking-info-percentiles, as parts of 1
	rates     rates
	attacks   throttle
	perWorker [shards]atomic.Pointer[counters]

	watching, watchedKeys atomic.Int64 // clients with watched keys, and those keys

	transactions sync.Pool // of *transaction
	agents       sync.Pool // of *agent
	scripts      *scripting

	insight    *insight.Insight
	data       persistence.Engine
	snapshots  snapshot.Manager
	stopping   stopping
	repl       replication.Manager
	ackWaits   ackWaits
	cluster    clusternode.Node
	migrations migrate.Pool
	oomScore   oomScore

	aofFailure, saveFailure failure

	// What loops change lies behind what every request of every loop reads.
	timed   atomic.Int64 // of those that wait, with a timeout
	blocked atomic.Int64 // clients that wait

	errorKinds     *xsync.MapOf[string, *xsync.Counter]
	errorsTotal    atomic.Int64
	protocolErrors atomic.Int64
}

func newCounter() *xsync.Counter { return xsync.NewCounter() }

// New makes the engine. It follows the settings as they change.
func New(store *core.Store, settings *config.Settings, log hclog.Logger) (*Engine, error) {
	return newEngine(store, settings, log, familiesFor(settings))
}

func newEngine(store *core.Store, settings *config.Settings, log hclog.Logger, families []command.Family) (*Engine, error) {
	id := make([]byte, 20)
	if _, err := rand.Read(id); err != nil {
		return nil, err
	}
	e := &Engine{
		store: store, settings: settings, log: log,
		table:        command.NewTable(families),
		started:      time.Now(),
		runID:        hex.EncodeToString(id),
		tracking:     settings.Value("latency-tracking"),
		certUser:     settings.Value("tls-auth-clients-user"),
		clientMemory: settings.Value("maxmemory-clients"),
		errorKinds:   xsync.NewMapOf[string, *xsync.Counter](),
	}
	if err := e.table.Types.Define(store); err != nil {
		return nil, err
	}
	e.shared.Init(store, settings, log, e.table)
	e.shared.Background = host{e}
	e.scripts = newScripting(e)
	e.shared.Engine = host{e}
	e.snapshots.Init(host{e}, &e.shared, &e.data, &e.scripts.functions)
	e.repl.Init(host{e}, &e.shared, &e.data, &e.snapshots, &e.alert, e.started)
	e.data.Init(persistenceHost{e}, store, settings, log, e.repl.Changes.Log)
	e.repl.Changes.SetFiles(e.data.Files)
	e.cluster.Init(host{e}, &e.shared, &e.data, &e.snapshots, &e.repl, &e.alert, e.started)
	e.migrations.Init(&e.data, e.cluster.On)
	if err := e.repl.Start(); err != nil {
		return nil, err
	}
	e.oomScore.init(e)
	e.transactions.New = func() any { return new(transaction) }
	e.agents.New = func() any { return new(agent) }
	store.OnLost(e.lost)
	e.shared.Events.Init(store, &e.registry)
	e.registry.init(&e.shared.Events)
	store.SetListener(&e.shared.Events)
	e.trackers.init(e)
	e.insight = insight.New(store, e.lookups)
	e.slow.after = settings.Value("slowlog-log-slower-than")
	e.slow.max = settings.Value("slowlog-max-len")
	e.slow.json = settings.Get("log-format") == "json"
	var err error
	if e.slow.out, err = delivery.New(settings.Get("slowlog-delivery"), e.slow.json); err != nil {
		return nil, err
	}
	countSlots := func(string) { e.cluster.Stats.Count(e.cluster.On && settings.Bool("cluster-slot-stats-enabled")) }
	countSlots("")
	settings.OnChange("cluster-slot-stats-enabled", countSlots)
	settings.OnChange("slowlog-max-len", func(string) { e.slow.trim() })
	e.sizes.follow(e)
	e.pause.early = store.Warm().Restored // the store's workers begin before Load
	settings.OnChange("import-mode", func(string) { e.setImporting() })
	e.setImporting()
	settings.OnChange("maxmemory-clients", func(string) { e.evictClients(e.clientsLimit(), nil) })
	e.latency.Threshold = settings.Value("latency-monitor-threshold")
	e.latency.Follow(store)
	settings.OnChange("latency-monitor-threshold", func(string) { e.latency.Follow(store) })
	e.setShares(settings.Get("latency-tracking-info-percentiles"))
	settings.OnChange("latency-tracking-info-percentiles", e.setShares)
	for _, name := range []string{"client-output-buffer-limit", "client-query-buffer-limit"} {
		settings.OnChange(name, func(string) { e.limitClients() })
	}
	notify := settings.Value("notify-keyspace-events")
	e.shared.Events.Ask(command.Class(notify.Int()))
	settings.OnChange("notify-keyspace-events", func(string) { e.shared.Events.Ask(command.Class(notify.Int())) })
	e.users = acl.NewBook(forRules(e.table))
	e.logins = iam.New(e.users, e.log)
	if err := e.openUsers(); err != nil {
		return e, err
	}
	if err := e.shared.Start(e.table.Families); err != nil {
		return e, err
	}
	e.limits = tenants.LimitsOf(&e.shared)
	e.watchConditions()
	return e, nil
}

// SetFiles says where the data is kept; without it that is the machine's file system. Call it before anything is loaded.
func (e *Engine) SetFiles(files vfs.FS) {
	e.data.SetFiles(files)
	e.repl.Changes.SetFiles(e.data.Files)
}

// Attach gives the engine the server that runs it. Call it before Listen.
func (e *Engine) Attach(s *engine.Server) {
	e.server.Store(s)
	s.SetWorkingMemory(&e.shared.Working)
	e.limitClients()
	e.insight.Start(e.log)
	e.slow.out.Start(e.log)
}

// Name is the personality's name.
func (e *Engine) Name() string { return "redis" }

// Open makes the session of a new connection.
func (e *Engine) Open(conn *engine.Conn) engine.Session {
	c := &client{}
	c.init(e, conn)
	c.awaitsTier()
	c.logOut()
	c.recognize()
	return c
}

// Refusal is what a refused connection is told.
func (e *Engine) Refusal(reason engine.Refusal) []byte {
	switch reason {
	case engine.TooManyClients:
		return []byte("-ERR max number of clients reached\r\n")
	case engine.ProtectedMode:
		return []byte(protectedText)
	}
	return nil
}

// protectedText says why a remote client is refused and what its owner can do. Clients look for its first words.
const protectedText = "-DENIED Redis is running in protected mode because protected mode is enabled and no password is set for the default user. In this mode connections are only accepted from the loopback interface. If you want to connect from external computers to Redis you may adopt one of the following solutions: 1) Just disable protected mode sending the command 'CONFIG SET protected-mode no' from the loopback interface by connecting to Redis from the same host the server is running, however MAKE SURE Redis is not publicly accessible from internet if you do so. Use CONFIG REWRITE to make this change permanent. 2) Alternatively you can just disable the protected mode by editing the Redis configuration file, and setting the protected mode option to 'no', and then restarting the server. 3) If you started the server manually just for testing, restart it with the '--protected-mode no' option. 4) Setup a an authentication password for the default user. NOTE: You only need to do one of the above things in order for the server to start accepting connections from the outside.\r\n"

// guard applies enable-debug-command, or enable-module-command to the subcommands of MODULE.
func (c *client) guard(cmd *command.Row) error {
	setting, refusal := "enable-debug-command", errDebugOff
	if cmd.Parent != nil {
		setting, refusal = "enable-module-command", errModuleOff
	}
	if c.allows(setting) {
		return nil
	}
	return refusal
}

// allows reads a setting that is no, yes, or local for clients of this machine.
func (c *client) allows(setting string) bool {
	switch c.e.settings.Get(setting) {
	case "yes":
		return true
	case "local":
		return c.local()
	}
	return false
}

// local reports a client of this machine.
func (c *client) local() bool {
	if c.conn.Unix() {
		return true
	}
	tcp, ok := c.conn.Remote().(*net.TCPAddr)
	return ok && tcp.IP.IsLoopback()
}

// clock is the time since the engine was made, from the monotonic clock: about 25 ns a reading.
func (e *Engine) clock() time.Duration { return time.Since(e.started) }

// throttle lets one of many events through per period.
type throttle struct{ last atomic.Int64 }

func (t *throttle) due(period time.Duration) bool {
	now := time.Now().UnixNano()
	last := t.last.Load()
	return now-last >= int64(period) && t.last.CompareAndSwap(last, now)
}

func upper(s string) string { return strings.ToUpper(s) }
