// Globals: what scripts and functions see, exactly what the real server shows them, and os.clock of newer ones.

package script

import (
	"math"
	"sync"

	"github.com/cachesrv/cachesrv/engine/redis/lua"
)

// Version is what redis.REDIS_VERSION and REDIS_VERSION_NUM say.
type Version struct {
	Text   string
	Number int
}

type funcs map[string]lua.GoFunction

// redisAlias is Valkey's name for the library redis: server.call is redis.call.
const redisAlias = "server"

// serverName is server.SERVER_NAME, which Valkey added. It is the name that HELLO reports.
const serverName = "redis"

// isGlobal reports a name that _G has in some State.
func isGlobal(name string) bool { _, ok := globalNames()[name]; return ok }

var globalNames = sync.OnceValue(func() map[string]bool {
	names := map[string]bool{}
	NewState(ForScripts, Version{}).globals.All(func(k, _ lua.Value) bool {
		names[k.String()] = true
		return true
	})
	return names
})

// libraries are the functions by library.
func (s *State) libraries() map[string]funcs {
	return map[string]funcs{
		"string": s.stringLib(), "table": s.tableLib(), "math": s.mathLib(), "bit": bitLib(), "struct": s.structLib(),
		"cjson": s.jsonLib(), "cmsgpack": s.packLib(), "coroutine": s.coroutineLib(), "os": osLib(), "redis": s.redisLib(),
	}
}

// openGlobals fills _G. Everything in it is read-only, so what one script does no other one sees.
func (s *State) openGlobals(v Version) {
	s.missing = readonly(map[string]lua.Value{"__index": lua.NewGoFunction(missingGlobal)})
	s.next, s.inext = lua.NewGoFunction(baseNext), lua.NewGoFunction(baseInext)
	g := lua.NewTable(0, 64)
	for name, f := range s.baseLib() {
		g.SetText(name, lua.NewGoFunction(f))
	}
	g.SetText("next", s.next)
	for name, functions := range s.libraries() {
		lib := s.constants(name, v)
		for fn, f := range functions {
			if name != "redis" || !s.lacks(fn) {
				lib[fn] = lua.NewGoFunction(f)
			}
		}
		if name == "coroutine" {
			lib["yield"] = lua.NewYield()
		}
		t := readonly(lib)
		g.SetText(name, t.Value())
		switch name {
		case "redis":
			s.library = t
			g.SetText(redisAlias, t.Value())
		case "string":
			s.thread.SetStringMeta(readonly(map[string]lua.Value{"__index": t.Value()}))
		}
	}
	g.SetText("_VERSION", str("Lua 5.1"))
	s.keys = lua.NewTable(0, 0)
	if s.kind == ForScripts {
		s.argv = lua.NewTable(0, 0)
		g.SetText(keysText, s.keys.Value())
		g.SetText(argvText, s.argv.Value())
		g.SetText("__redis__err__handler", lua.NewGoFunction(errHandler))
	}
	g.SetText("_G", g.Value())
	g.SetMeta(s.missing)
	g.SetReadonly(true)
	s.globals = g
}

// readonly makes a table that scripts cannot change.
func readonly(fields map[string]lua.Value) *lua.Table {
	t := lua.NewTable(0, len(fields))
	for name, v := range fields {
		t.SetText(name, v)
	}
	t.SetReadonly(true)
	return t
}

// lacks tells which functions of redis the State's kind does not have.
func (s *State) lacks(name string) bool {
	switch name {
	case "register_function":
		return true // only while a library is loaded
	case "breakpoint", "debug", "replicate_commands":
		return s.kind == ForFunctions
	}
	return false
}

// constants of a library.
func (s *State) constants(lib string, v Version) map[string]lua.Value {
	switch lib {
	case "math":
		return map[string]lua.Value{"pi": num(math.Pi), "huge": num(math.Inf(1))}
	case "cjson":
		s.null = lua.NewUserdata()
		s.arrayMeta = readonly(map[string]lua.Value{jsonArrayMark: lua.True})
		return map[string]lua.Value{"_NAME": str("cjson"), "_VERSION": str("2.1.0"), "null": s.null}
	case "cmsgpack":
		return map[string]lua.Value{
			"_NAME": str("cmsgpack"), "_VERSION": str("lua-cmsgpack 0.4.0"),
			"_COPYRIGHT": str("Copyright (C) 2012, Salvatore Sanfilippo"), "_DESCRIPTION": str("MessagePack C implementation for Lua"),
		}
	case "redis":
		return map[string]lua.Value{
			"LOG_DEBUG": num(0), "LOG_VERBOSE": num(1), "LOG_NOTICE": num(2), "LOG_WARNING": num(3),
			"REPL_NONE": num(0), "REPL_AOF": num(1), "REPL_SLAVE": num(2), "REPL_REPLICA": num(2), "REPL_ALL": num(3),
			"REDIS_VERSION": str(v.Text), "REDIS_VERSION_NUM": num(v.Number),
			"SERVER_NAME": str(serverName),
		}
	}
	return map[string]lua.Value{}
}

// missingGlobal is what reading a global that is not there does.
func missingGlobal(L *lua.Thread) int {
	name, ok := L.Arg(2).ToText()
	if !ok {
		name = L.Arg(2).Kind().String()
	}
	L.Errorf("Script attempted to access nonexistent global variable '%s'", name)
	return 0
}

// errHandler stands for a function that the original leaves visible.
func errHandler(L *lua.Thread) int {
	err := L.Arg(1)
	if t := err.Table(); t != nil {
		writable(L, t)
		return L.Return(err)
	}
	return L.Return(errorTable("ERR " + err.String()))
}
