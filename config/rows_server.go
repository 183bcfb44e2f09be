// Settings of the server itself: where it listens, how many clients it takes, its process, its log.

package config

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
)

func serverRows() []Row {
	return []Row{
		{Name: "engine", Kind: Enum("redis", "memcached"), Default: "redis", MemcachedDefault: "memcached", Engines: Both,
			Doc: "Protocol of the server: `redis` or `memcached`."},
		{Name: "bind", Kind: Words("addresses", checkBind), Default: "127.0.0.1 -::1", Engines: Both, Live: true, ByOrder: true, Memcached: "-l",
			Doc: "Space-separated addresses to listen on. `*` is all IPv4 addresses and `::*` all IPv6 addresses; a `-` prefix makes an address optional. An address may have its own port (`10.0.0.1:11212`, `[::1]:11212`). For memcached it may have the prefix `notls:`, or one that restricts the protocol (`proto[ascii]:`, `proto[binary]:`); a tag as in `tag[front]:10.0.0.1:11212` has no effect. When invoked as `redis-server` or `memcached`, the default is all addresses, as in those servers."},
		{Name: "port", Kind: portKind{Int(0, 65535)}, Default: "6379", MemcachedDefault: "11211", Engines: Both, Live: true, ByOrder: true, Memcached: "-p",
			Doc: "TCP port; 0 disables TCP. Memcached: -1 lets the system choose a free port. In a group or cluster, changing it or `bind` requires a restart."},
		{Name: "unixsocket", Kind: Text("path", checkSocketPath), Default: "", Engines: Both, Memcached: "-s",
			Doc: "Path of a unix socket to listen on."},
		{Name: "unixsocketperm", Kind: Octal(), Default: "0", MemcachedDefault: "700", Engines: Both, Memcached: "-a",
			Doc: "Permissions of the unix socket, in octal; 0: determined by the umask (memcached: no access)."},
		{Name: "sockets-from", Kind: Text("path", checkSocketPath), Default: "", Engines: Both,
			Doc: "Path of a unix socket over which another process, such as `cachesrv service`, passes listening sockets to this server and takes them back. Its directory must be inaccessible to other users."},
		{Name: "protected-mode", Kind: Bool(), Default: "yes", Engines: Both, Live: true,
			Doc: "Refuse remote clients while no password is set. When invoked as `memcached` the default is no, because Memcached has no protected mode."},
		{Name: "allow-from", Kind: Words("networks", checkNetworks), Default: "", Engines: Both, Live: true,
			Doc: "Space-separated networks and addresses from which clients may connect (`10.1.0.0/16 192.168.7.9 fd00::/8`); empty: all. Other clients are refused, including over UDP and on `http-port`, and are disconnected when the setting changes. Include this server's replicas. Unix sockets are not restricted."},
		{Name: "tcp-backlog", Kind: Int(0, math.MaxInt32), Default: "511", MemcachedDefault: "1024", Engines: Both, Memcached: "-b",
			Doc: "Length of the queue of connections waiting to be accepted."},
		{Name: "tcp-keepalive", Kind: Int(0, math.MaxInt32), Default: "300", Engines: Both, Live: true,
			Doc: "Idle seconds before TCP keepalive probes are sent; 0: disabled."},
		{Name: "maxclients", Kind: Int(1, math.MaxUint32), Default: "10000", MemcachedDefault: "1024", Engines: Both, Live: true, Memcached: "-c",
			Doc: "Maximum number of client connections; further ones are refused."},
		{Name: "timeout", Kind: Int(0, math.MaxInt32), Default: "0", Engines: Both, Live: true, Memcached: "-o idle_timeout",
			Doc: "Close a connection that was idle for this many seconds; 0: never."},
		{Name: "first-command-timeout", Kind: Int(0, math.MaxInt32), Default: "10", MemcachedDefault: "0", Engines: Both,
			Doc: "Close a connection that has not authenticated within this many seconds, if authentication is required, or whose first command stays incomplete for that long; 0: never. Idle pooled connections stay open."},
		{Name: "threads", Kind: Int(0, 128), Default: "0", Engines: Both, Memcached: "-t",
			Doc: "Maximum number of network threads; 0: the number of CPUs (or the container's CPU quota) minus one, but at least one. Only as many threads as the load requires are used."},
		{Name: "shutdown-timeout", Kind: Int(0, math.MaxInt32), Default: "10", Engines: Both, Live: true,
			Doc: "Seconds that a shutdown waits for running commands and unsent replies."},
		{Name: "loglevel", Kind: logLevels(), Default: "notice", Engines: Both, Live: true,
			Doc: "Log level, from most to least verbose: `debug`, `verbose`, `notice`, `warning`, `nothing`. `trace`, `info`, `warn` and `error` are also accepted."},
		{Name: "logfile", Kind: Text("path", nil), Default: "", Engines: Both,
			Doc: "File that the log is appended to; empty: standard output (standard error when invoked as `memcached`). If it is renamed, for example by logrotate, it is reopened within a second or on SIGHUP."},
		{Name: "log-format", Kind: logFormats(), Default: "text", Engines: Both,
			Doc: "Log format: text, or one JSON object per line."},
		{Name: "daemonize", Kind: Bool(), Default: "no", Engines: Both, Memcached: "-d",
			Doc: "Run in the background. The command returns once the server accepts connections, or reports why it cannot start."},
		{Name: "supervised", Kind: Enum("upstart", "systemd", "auto", "no"), Default: "no", Engines: Both,
			Doc: "Send readiness, status and watchdog notifications to systemd (`Type=notify`, `WatchdogSec`): always with `systemd`, and with `auto` if started by such a unit. `daemonize` is then ignored. `upstart` has no effect."},
		{Name: "pidfile", Kind: Text("path", nil), Default: "", Engines: Both, Memcached: "-P",
			Doc: "PID file, removed when the server stops. If it is empty and the server is daemonized, the Redis engine tries /var/run/redis.pid."},
		{Name: "dir", Kind: dirKind{}, Default: "", Engines: Both, Live: true, Protected: true,
			Doc: "Directory for data files and relative paths; empty: the working directory at startup."},
		{Name: "run-as", Kind: Text("user", nil), Default: "", Engines: Both, Memcached: "-u",
			Doc: "User to switch to when the server is started as root."},
		{Name: "core-dumps", Kind: Bool(), Default: "no", Engines: Both, Memcached: "-r",
			Doc: "Raise the core file size limit to the maximum allowed."},
	}
}

// levelKind takes the words of redis and those of hclog; the former are what is stored.
type levelKind struct{ enumKind }

func logLevels() Kind {
	return levelKind{enumKind{[]string{"debug", "verbose", "notice", "warning"}}}
}

func (k levelKind) parse(text string) (string, int64, error) {
	switch strings.ToLower(text) {
	case "trace":
		text = "debug"
	case "info":
		text = "notice"
	case "warn", "error":
		text = "warning"
	case "nothing": // of redis 7.2; the list of the others is 7.0's
		return "nothing", int64(len(k.list)), nil
	}
	return k.enumKind.parse(text)
}

// formatKind takes the words of valkey as well, both of which are lines of text.
type formatKind struct{ enumKind }

func logFormats() Kind { return formatKind{enumKind{[]string{"text", "json"}}} }

func (k formatKind) parse(text string) (string, int64, error) {
	if text == "legacy" || text == "logfmt" {
		text = "text"
	}
	return k.enumKind.parse(text)
}

// SocketPathMax is the longest path that the system takes for a unix socket.
const SocketPathMax = 107

func checkSocketPath(path string) error {
	if len(path) > SocketPathMax {
		return fmt.Errorf("unix socket path too long (%d), must be under %d", len(path), SocketPathMax+1)
	}
	return nil
}

func checkBind(list []string) error {
	if len(list) > 16 {
		return errors.New("Too many bind addresses specified.")
	}
	return nil
}

// HostOf gives the network and the host that a host of bind stands for.
func HostOf(host string) (network, at string) {
	switch host {
	case "*", "0.0.0.0": // Go would take the latter for IPv6 too
		return "tcp4", "0.0.0.0"
	case "::*", "::":
		return "tcp6", "::"
	}
	return "tcp", host
}

// portKind is a port, or -1 for any; whether any port is good is the engine's to say.
type portKind struct{ Kind }

func (k portKind) parse(text string) (string, int64, error) {
	if text == "-1" {
		return text, -1, nil
	}
	return k.Kind.parse(text)
}

// dirKind is a directory that is there; the value is its absolute path.
type dirKind struct{}

func (dirKind) parse(path string) (string, int64, error) {
	if path == "" {
		return "", 0, nil
	}
	info, err := os.Stat(path)
	if err != nil {
		return "", 0, Cause(err)
	}
	if !info.IsDir() {
		return "", 0, errors.New("Not a directory")
	}
	whole, err := filepath.Abs(path)
	if err != nil {
		return "", 0, Cause(err)
	}
	return whole, 0, nil
}

func (dirKind) words() bool      { return false }
func (dirKind) describe() string { return "directory" }

func checkFileName(name string) error {
	if strings.ContainsRune(name, '/') || name == "." || name == ".." {
		return errors.New("can't be a path, just a filename")
	}
	return nil
}
