package redis

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine/redis/script"
)

func TestFunctionsAreFoundInAnyCase(t *testing.T) {
	c := newRig(t, core.Options{}).client()
	c.want(bulk("a"), "function", "load", "#!lua name=a\nredis.register_function('Greet', function() return 'hello' end)")
	for _, name := range []string{"Greet", "greet", "GREET"} {
		c.want(bulk("hello"), "fcall", name, "0")
	}
	c.want("-ERR Function greet already exists\r\n", "function", "load", "#!lua name=b\nredis.register_function('greet', function() end)")
	c.want(bulk("b"), "function", "load", "#!lua name=\"b\"\nredis.register_function('other', function() end)")
	c.want("-ERR Invalid library metadata\r\n", "function", "load", "#!lua name=\"b\nredis.register_function('third', function() end)")
	c.want("-ERR Engine '' not found\r\n", "function", "load", "#! name=c\nredis.register_function('third', function() end)")
	c.want("-ERR Library 'b' already exists\r\n", "function", "load", "#!lua name=b\nredis.register_function('third', function() end)")
	_, dump, _ := strings.Cut(strings.TrimSuffix(c.do("function", "dump"), "\r\n"), "\r\n")
	c.want("-ERR Library a already exists\r\n", "function", "restore", dump)
	if got := c.do("function", "load", "#!lua name=c\nwhile true do end"); !strings.HasPrefix(got, "-ERR Error registering functions: ERR FUNCTION LOAD timeout") {
		t.Errorf("a library that never ends: %q", got)
	}
	c.want("-ERR unknown subcommand or wrong number of arguments for 'flush'. Try FUNCTION HELP.\r\n", "function", "flush", "sync", "x")
}

// TestScriptsOfAReplica: a script is rejected by its declared flags before it runs, with the same error as any other
// command.
func TestScriptsOfAReplica(t *testing.T) {
	const (
		readOnly = "-READONLY You can't write against a read only replica.\r\n"
		down     = "-MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.\r\n"
	)
	r := newRig(t, core.Options{})
	c := r.client()
	r.becomeReplica()
	c.want(readOnly, "eval", "#!lua\nreturn 1", "0")
	c.want(readOnly, "eval_ro", "#!lua\nreturn 1", "0")
	c.want(":1\r\n", "eval", "return 1", "0")
	r.setting("replica-serve-stale-data", "no")
	c.want(readOnly, "eval", "#!lua\nreturn 1", "0")
	c.want(down, "eval", "return 1", "0")
	c.want(down, "eval", "#!lua flags=no-writes\nreturn 1", "0")
	const stale = "#!lua flags=no-writes,allow-stale\nreturn redis.pcall(ARGV[1], 'k')"
	c.want(bulk("k"), "eval", stale, "0", "echo")
	c.want("-ERR Can not execute the command on a stale replica\r\n", "eval", stale, "0", "get")
}

// TestManyLibraries: functions are found, replaced and deleted among hundreds, and an interpreter retains few
// unreachable ones.
func TestManyLibraries(t *testing.T) {
	r := newRig(t, core.Options{})
	c := r.client()
	library := func(i, answer int) string {
		return fmt.Sprintf("#!lua name=lib%d\nredis.register_function('F%d', function() return %d end)", i, i, answer)
	}
	const many = 300
	for round := range 3 {
		for i := range many {
			c.want(bulk(fmt.Sprint("lib", i)), "function", "load", "replace", library(i, i+round))
		}
		for i := range many {
			c.want(fmt.Sprintf(":%d\r\n", i+round), "fcall", fmt.Sprint("f", i), "0")
		}
	}
	c.want("+OK\r\n", "function", "delete", "lib7")
	c.want("-ERR Function not found\r\n", "fcall", "f7", "0")
	c.want(":10\r\n", "fcall", "f8", "0")
	if set := r.e.scripts.functions.Load(); set.Functions() != many-1 {
		t.Errorf("%d functions", set.Functions())
	}
	run := r.e.scripts.runner(script.ForFunctions, 0)
	defer r.e.scripts.giveBack(run)
	known := 0
	run.state.Forget(0, func(*script.Library) bool { known++; return true })
	if known == 0 || known > many*5/4+1 {
		t.Errorf("an interpreter has %d libraries of %d", known, many)
	}
}
