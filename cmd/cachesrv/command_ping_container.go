// A container's health check needs no address: it reads the arguments of the server, which is process 1.

package main

import (
	"bytes"
	"os"
	"strings"

	"github.com/cachesrv/cachesrv/config"
)

// pingPlan returns the source of ping's settings: its own flags, else those of the container's server, else the
// environment.
func pingPlan(own *config.Plan) *config.Plan {
	if len(own.Flags) > 0 {
		return own
	}
	cmdline, _ := os.ReadFile("/proc/1/cmdline")
	if server := planOfServer(strings.Split(strings.TrimSuffix(string(cmdline), "\x00"), "\x00")); server != nil {
		return server
	}
	return own
}

// planOfServer parses a process's arguments as the server would. It returns nil if the process is not a cachesrv
// server.
func planOfServer(args []string) *config.Plan {
	for ; len(args) > 0; args = args[1:] { // skips an init process and its arguments
		var call *config.Invocation
		var err error
		switch args = calledAs(args); programName(args) {
		case "cachesrv":
			root := rootCommand()
			if root.ParseFlags(config.JoinSwitches(args[1:])) != nil {
				return nil
			}
			return planOf(root)
		case "redis-server":
			call, err = config.RedisServerArgs(args[1:], bytes.NewReader(nil), os.Environ())
		case "memcached":
			call, err = config.MemcachedArgs(args[0], args[1:], os.Environ())
		default:
			continue
		}
		if err != nil {
			return nil
		}
		return call.Plan
	}
	return nil
}
