// supervisor: the messages that a service of Type=notify sends to systemd.

package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
)

// Environment variables of systemd: its socket, the interval of the watchdog, and the process that has to report to it.
const (
	notifySocket = "NOTIFY_SOCKET"
	watchdogTime = "WATCHDOG_USEC"
	watchdogPID  = "WATCHDOG_PID"
)

// supervisor is nil if systemd does not wait for messages.
type supervisor struct {
	socket   string // a path, or @ and a name in the abstract namespace
	watchdog time.Duration
	log      hclog.Logger
	deaf     atomic.Bool     // the last message failed, which has been logged
	ctx      context.Context // of its goroutines
	end      context.CancelFunc
}

// supervised reports whether systemd expects notifications and the settings allow them.
func supervised(s *config.Settings) bool {
	mode := s.Get("supervised")
	return (mode == "systemd" || mode == "auto") && os.Getenv(notifySocket) != ""
}

// openSupervisor also removes the variables from the environment, so that programs which the server starts do not write to systemd.
func openSupervisor(s *config.Settings, log hclog.Logger) *supervisor {
	defer func() {
		for _, name := range []string{notifySocket, watchdogTime, watchdogPID} {
			os.Unsetenv(name)
		}
	}()
	switch mode := s.Get("supervised"); {
	case supervised(s):
	case mode == "systemd":
		log.Warn("supervised systemd has no effect: NOTIFY_SOCKET is not set (use Type=notify in the unit)")
		return nil
	case mode == "upstart":
		log.Warn("supervised upstart has no effect: that supervisor is not supported")
		return nil
	default:
		return nil
	}
	v := &supervisor{socket: os.Getenv(notifySocket), log: log}
	v.ctx, v.end = context.WithCancel(context.Background())
	if pid := os.Getenv(watchdogPID); pid == "" || pid == strconv.Itoa(os.Getpid()) {
		if us, err := strconv.ParseInt(os.Getenv(watchdogTime), 10, 64); err == nil && us > 0 {
			v.watchdog = time.Duration(us) * time.Microsecond
		}
	}
	return v
}

// tell sends assignments as sd_notify does, one per line. It opens a new socket for each message, since systemd may
// have restarted.
func (v *supervisor) tell(lines ...string) {
	if v == nil {
		return
	}
	c, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: v.socket, Net: "unixgram"})
	if err == nil {
		_, err = c.Write([]byte(strings.Join(lines, "\n")))
		c.Close()
	}
	if before := v.deaf.Swap(err != nil); err != nil && !before {
		v.log.Warn("cannot notify systemd", "message", lines[0], "error", err)
	}
}

// ready notifies systemd that startup is complete. It includes the process ID, in case a script started the server.
func (v *supervisor) ready() {
	v.tell("READY=1", "STATUS=Ready to accept connections", fmt.Sprint("MAINPID=", os.Getpid()))
}

const (
	moreTimeEach = 10 * time.Second
	moreTime     = 30 * time.Second
)

// during extends systemd's timeout while the server loads or saves, as long as the disk responds. The caller must call
// end.
func (v *supervisor) during(status string, silent func() (time.Duration, string)) (end func()) {
	if v == nil {
		return func() {}
	}
	ctx, end := context.WithCancel(v.ctx)
	more := fmt.Sprint("EXTEND_TIMEOUT_USEC=", moreTime.Microseconds())
	v.tell("STATUS="+status, more)
	engine.Go("supervisor", v.log, func() {
		every(ctx, moreTimeEach, func() {
			if unanswered, _ := silent(); unanswered < moreTime {
				v.tell(more)
			}
		})
	})
	return end
}

// watch reports to the watchdog as long as works is true.
func (v *supervisor) watch(works func(context.Context) bool) {
	if v == nil || v.watchdog == 0 {
		return
	}
	often := v.watchdog / 3
	engine.Go("watchdog", v.log, func() {
		every(v.ctx, often, func() {
			ctx, end := context.WithTimeout(v.ctx, often)
			defer end()
			if works(ctx) {
				v.tell("WATCHDOG=1")
			}
		})
	})
}

// reloading notifies systemd of a reload. The caller must call end.
func (v *supervisor) reloading() (end func()) {
	v.tell("RELOADING=1", fmt.Sprint("MONOTONIC_USEC=", monotonic().Microseconds()))
	return func() { v.tell("READY=1") }
}

// close ends the goroutines.
func (v *supervisor) close() {
	if v != nil {
		v.end()
	}
}

// every calls f once per interval until the context ends.
func every(ctx context.Context, interval time.Duration, f func()) {
	t := time.NewTicker(interval)
	defer t.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-t.C:
			f()
		}
	}
}
