// The server of one process: store, engine and listeners wired to the settings, from the first byte to the last.

package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime/debug"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/config/cgroup"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/vfs"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/certs"
)

// process is what a server gets from the program around it.
type process struct {
	style   style
	out     *logWriter
	signals chan os.Signal
	greet   func() // called when it is known that there will be a server
	ready   func() // called once every address is open
}

// serve runs until a signal or a client stops it. An error means that nothing was served.
func serve(s *config.Settings, log hclog.Logger, p process) error {
	systemd := openSupervisor(s, log)
	defer systemd.close()
	vfs.OnLack(func(l vfs.Lack) { log.Warn(l.Missing, "error", l.Err) })
	store, err := openStore(s, log)
	if err != nil {
		return err
	}
	personality, err := openEngine(s, store, log)
	if err != nil {
		store.Close()
		return err
	}
	clean := false
	defer func() { closeEngine(s, store, personality, clean, log) }()
	store.Begin()
	server, err := engine.NewServer(store, personality, serverOptions(s, log))
	if err != nil {
		return err
	}
	personality.Attach(server)
	applyChanges(s, store, server)
	fixAddress(s)
	var keeper *certs.Keeper
	if s.Engine() == config.Redis {
		keeper, err = openTLS(s, log, server)
	} else if keeper, err = openSSL(s, log); err == nil && s.Bool("enable-ssl") {
		personality.SetCertificates(keeper)
		if s.Get("sockets-from") != "" { // addresses that come from there are like those of bind
			server.Encrypt(keeper.Config, false)
		}
	}
	if err == nil {
		err = listen(s, server, keeper)
	}
	if err != nil {
		_ = server.Shutdown(canceled())
		return err
	}
	desk, err := openDesk(s, server, log)
	if err != nil {
		_ = server.Shutdown(canceled())
		return err
	}
	defer desk.Close()
	monitor, err := openMonitoring(s, server, personality, log)
	if err != nil {
		_ = server.Shutdown(canceled())
		return err
	}
	defer monitor.Close()
	p.greet()
	if err := writePorts(absolutePath(s.Get("port-file")), server.Addresses()); err != nil {
		log.Warn("cannot write the port file", "path", s.Get("port-file"), "error", config.Cause(err))
	}
	if s.Engine() == config.Memcached && s.Int("udp-port") != 0 && s.Bool("enable-ssl") {
		log.Warn("TLS does not apply to UDP: any client that reaches the UDP port can read and write in plaintext")
	}
	if udpIsLocal(s) {
		log.Warn("UDP listens on loopback addresses only: add others with bind (-l)")
	}
	watching, unwatch := context.WithCancel(context.Background())
	defer unwatch()
	watchMemory(watching, s, log)
	if !s.Bool("cluster-enabled") && s.Get("group") == "" {
		ended := make(chan struct{})
		engine.Go("readiness", log, func() {
			defer close(ended)
			logReadiness(watching, notReady(personality), log)
		})
		defer func() { // it reads the store, which is closed next
			unwatch()
			<-ended
		}()
	}
	log.Info("Server initialized")
	err = runServer(s, server, personality, log, p, systemd)
	clean = err == nil
	return err
}

// heapGrowth is GOGC for Memcached. Its Go heap holds little but buffers for long values. With Go's default of 100 their garbage would take some MB, much
// of what a server with -m 64 needs beside its items.
const heapGrowth = 50

// runServer serves and ends: on a signal or a client's wish the server drains for shutdown-timeout.
func runServer(s *config.Settings, server *engine.Server, personality engine.Engine, log hclog.Logger, p process, systemd *supervisor) error {
	served, loaded := make(chan error, 1), make(chan error, 1)
	done := make(chan struct{})
	defer close(done)
	silent := personality.Unanswered
	stop := func(signal string) bool {
		defer systemd.during("Saving the data", silent)()
		if err := personality.PrepareStop(signal); err != nil {
			systemd.tell("STATUS=Serving; the data could not be saved")
			return false
		}
		server.AskStop("received " + signal)
		return true
	}
	started := systemd.during("Loading the data", silent)
	defer started()
	personality.Load(func(err error) { loaded <- err })
	if err := awaitBriefly(loaded, patience(s)); err != nil { // while whoever started it in the background still listens
		_ = server.Shutdown(canceled())
		return cannotLoad(err, log)
	}
	engine.Go("serve", log, func() { served <- server.Serve() })
	systemd.watch(server.Answers)
	engine.Go("signals", log, func() { watchSignals(p.signals, s, log, p.out, stop, silent, systemd, done) })
	for _, a := range server.Addresses() {
		log.Debug("open", "address", a.String())
	}
	p.ready()
	if s.Engine() == config.Memcached && os.Getenv("GOGC") == "" {
		debug.SetGCPercent(heapGrowth)
	}
	releaseStartMemory()

	for waiting := true; waiting; {
		select {
		case err := <-served:
			return err
		case err := <-loaded:
			if err != nil {
				_ = server.Shutdown(canceled())
				<-served
				return cannotLoad(err, log)
			}
			for _, a := range server.Addresses() {
				log.Info(p.style.ready(a.Kind()), "address", a.String())
			}
			started()
			systemd.ready()
		case <-server.StopAsked():
			waiting = false
		}
	}
	systemd.tell("STOPPING=1")
	systemd.during("Stopping", silent) // for the rest of the process's life: the caller still closes the store
	wait := time.Duration(s.Int("shutdown-timeout")) * time.Second
	log.Info("stopping: no new connections, waiting for running commands", "why", server.StopReason(), "at most", wait.String())
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	if err := server.Shutdown(ctx); err != nil && !errors.Is(err, context.DeadlineExceeded) {
		log.Warn("stopped with an error", "error", err)
	}
	<-served
	log.Info(fmt.Sprintf("%s is now ready to exit, bye bye...", s.Get("engine")))
	return nil
}

// loadError is data that cannot be loaded.
type loadError struct{ err error }

func (e *loadError) Error() string { return fmt.Sprintf("the data cannot be loaded: %v", e.err) }

func (e *loadError) Unwrap() error { return e.err }

// cannotLoad says so in the log, in redis's words, and gives the error of the start. That may be a setting's, which has nothing to do with the data.
func cannotLoad(err error, log hclog.Logger) error {
	var setting *config.Error
	if errors.As(err, &setting) {
		return err
	}
	log.Error(loadWords(err))
	return &loadError{err}
}

func loadWords(err error) string { return fmt.Sprintf("Fatal error loading the DB: %v. Exiting.", err) }

// awaitBriefly gives a load that takes no time at all (there is nothing, or little) the time to end before the first client is answered: a new server
// does not begin with -LOADING. Clients that connect meanwhile wait in the kernel's queue. The error is that of a load that has failed by then.
func awaitBriefly(loaded chan error, patience time.Duration) error {
	brief := time.NewTimer(patience)
	defer brief.Stop()
	select {
	case err := <-loaded:
		loaded <- err // whose place in the channel is free now
		return err
	case <-brief.C:
		return nil
	}
}

// patience is for awaitBriefly. Where there is next to nothing to load, only a busy machine makes it take long, and that passes.
func patience(s *config.Settings) time.Duration {
	size := int64(0)
	for _, name := range []string{"dbfilename", "appenddirname"} {
		_ = filepath.WalkDir(filepath.Join(absolutePath(s.Get("dir")), s.Get(name)), func(_ string, d fs.DirEntry, err error) error {
			if err == nil {
				if file, err := d.Info(); err == nil {
					size += file.Size()
				}
			}
			return nil
		})
	}
	if size > 1<<20 {
		return 500 * time.Millisecond
	}
	return 5 * time.Second
}

// samples leaves the number of candidates to the policy unless it was set to something else than redis's default: the adaptive
// policies want 16 (2 points of hit ratio), the LRU and LFU ones 5.
func samples(setting int64) int {
	if setting == 5 {
		return 0
	}
	return int(setting)
}

func openStore(s *config.Settings, log hclog.Logger) (*core.Store, error) {
	databases, bySlot := int(s.Int("databases")), s.Bool("keys-by-slot") || s.Engine() == config.Redis && s.Bool("cluster-enabled")
	if bySlot {
		databases = int(s.Int("cluster-databases"))
	}
	store, err := core.Open(core.Options{
		Databases:     databases,
		Slots:         bySlot,
		MaxMemory:     s.Int("maxmemory"),
		Policy:        s.Get("maxmemory-policy"),
		Samples:       samples(s.Int("maxmemory-samples")),
		NoActiveSweep: !s.Bool("active-expire"),
		Spawn:         func(name string, f func()) { engine.Go(name, log, f) },
		File:          absolutePath(s.Get("memory-file")),
		Identity:      identity(s),
		Container:     cgroup.Memory(os.DirFS("/")),
		Later:         true,
	})
	if err != nil && s.Get("memory-file") != "" {
		return nil, &config.Error{Where: s.Source("memory-file"), Setting: "memory-file", Err: err}
	}
	if err != nil {
		return nil, fmt.Errorf("the store cannot be opened: %w", err)
	}
	if err := openTier(s, store, log); err != nil {
		store.Close()
		return nil, err
	}
	reportStart(s, store, log)
	store.SetLFU(int(s.Int("lfu-log-factor")), int(s.Int("lfu-decay-time")))
	if s.Bool("large-pages") {
		if err := store.HugePages(); err != nil {
			log.Warn("large-pages (-L) could not be enabled", "error", err)
		}
	}
	return store, nil
}

func serverOptions(s *config.Settings, log hclog.Logger) engine.Options {
	return engine.Options{
		Threads:       int(s.Int("threads")),
		MaxClients:    int(s.Int("maxclients")),
		Backlog:       int(s.Int("tcp-backlog")),
		KeepAlive:     seconds(s, "tcp-keepalive"),
		IdleTimeout:   seconds(s, "timeout"),
		FirstDeadline: seconds(s, "first-command-timeout"),
		Protected:     s.Bool("protected-mode"),
		Allowed:       config.Networks(s.Get("allow-from")),
		Log:           log,
	}
}

func seconds(s *config.Settings, name string) time.Duration {
	return time.Duration(s.Int(name)) * time.Second
}

// applyChanges keeps store and server at the live settings. The engines watch their own.
func applyChanges(s *config.Settings, store *core.Store, server *engine.Server) {
	number := func(name string, apply func(int64)) {
		s.OnChange(name, func(string) { apply(s.Int(name)) })
	}
	number("maxmemory", store.SetMaxMemory)
	number("tier-size", store.SetTierSize)
	number("maxmemory-samples", func(n int64) { store.SetSamples(samples(n)) })
	number("active-expire", func(n int64) { store.SetActiveExpire(n != 0) })
	s.OnChange("maxmemory-policy", func(name string) { _ = store.SetPolicy(name) })
	for _, name := range []string{"lfu-log-factor", "lfu-decay-time"} {
		number(name, func(int64) { store.SetLFU(int(s.Int("lfu-log-factor")), int(s.Int("lfu-decay-time"))) })
	}
	number("maxclients", func(n int64) { server.SetMaxClients(int(n)) })
	number("timeout", func(int64) { server.SetIdleTimeout(seconds(s, "timeout")) })
	number("tcp-keepalive", func(int64) { server.SetKeepAlive(seconds(s, "tcp-keepalive")) })
	number("protected-mode", func(n int64) { server.SetProtected(n != 0) })
	s.OnChange("allow-from", func(list string) { server.SetAllowed(config.Networks(list)) })
}

func canceled() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}
