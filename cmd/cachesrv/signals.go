// Signals: INT and TERM stop, and USR1 under the memcached engine, an INT after that at once; HUP reads the configuration again.

package main

import (
	"os"
	"os/signal"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
)

// catchSignals begins to collect them. It comes before anything can tell others that the server is there: whoever waits for
// the pid file or the log may send one at once.
func catchSignals(engine config.Engines) chan os.Signal {
	c := make(chan os.Signal, 8)
	signal.Notify(c, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	if engine == config.Memcached {
		signal.Notify(c, sigUser) // the original keeps its memory file at this one only; here every end in order does
	}
	return c
}

// watchSignals acts on them until done is closed. stop is called at the first INT or TERM, in a goroutine, since it may have much to save; an INT after
// that ends the process, unless stop has said false, that the server goes on. A TERM again does not, as in the originals: timeout(1) sends two in a
// row, to the process and to its group, and the data would not be saved. But if the disk has not answered for hopeless, a TERM later than soon after the first does.
// One signal's work comes after another's, and a panic in it is logged: the next signal is still heard.
func watchSignals(c chan os.Signal, s *config.Settings, log hclog.Logger, out *logWriter, stop func(signal string) bool, silent func() (time.Duration, string), systemd *supervisor, done <-chan struct{}) {
	defer signal.Stop(c)
	if s.Bool("config-watch") && s.File() != "" {
		engine.Go("configuration file", log, func() { watchFile(s.File(), c, done) })
	}
	var asked atomic.Bool
	var first time.Time
	act := func(got os.Signal) {
		switch {
		case got == syscall.SIGHUP:
			defer systemd.reloading()()
			reload(s, log, out)
		case asked.CompareAndSwap(false, true):
			first = time.Now()
			engine.Go("stop", log, func() {
				stopping := false // also after a panic
				defer func() { asked.Store(stopping) }()
				stopping = stop(signalName(got))
			})
		default:
			stopAgain(got, log, time.Since(first), silent)
		}
	}
	for {
		select {
		case <-done:
			return
		case got := <-c:
			ended := make(chan struct{})
			engine.Go("signal", log, func() {
				defer close(ended)
				act(got)
			})
			<-ended
		}
	}
}

// stopAgain handles a signal to stop while the server is stopping already. later is the time since the first one.
func stopAgain(got os.Signal, log hclog.Logger, later time.Duration, silent func() (time.Duration, string)) {
	silence, call := silent()
	switch {
	case silence > hopeless && later > soon:
		log.Warn(signalName(got)+" received again and the disk is not responding: exiting immediately", "call", call, "for", silence.Round(time.Second).String())
		os.Exit(1)
	case got == syscall.SIGINT:
		log.Warn("SIGINT received during shutdown: exiting immediately")
		os.Exit(1)
	}
	log.Warn(signalName(got) + " received again: shutdown is already in progress; SIGINT (Ctrl-C) exits immediately without saving")
}

const (
	hopeless = 5 * time.Second
	soon     = time.Second
)

func signalName(s os.Signal) string {
	switch s {
	case syscall.SIGINT:
		return "SIGINT"
	case sigUser:
		return "SIGUSR1"
	}
	return "SIGTERM"
}

// reload applies what may change now and says what may not. The log file is opened anew, for those who rotate it.
func reload(s *config.Settings, log hclog.Logger, out *logWriter) {
	if err := out.reopen(); err != nil {
		log.Warn("cannot reopen the log file", "error", err)
	}
	changed, restart, err := s.Reload()
	if err != nil {
		log.Error("configuration not reloaded; no settings were changed", "error", err)
		return
	}
	for _, name := range changed {
		v := s.Value(name)
		log.Info("setting changed", "setting", name, "value", v.Row().Show(v.Text()))
	}
	if len(restart) > 0 {
		log.Warn("changed settings require a restart to take effect", "settings", strings.Join(restart, " "))
	}
	log.Info("configuration reloaded", "changed", len(changed))
}
