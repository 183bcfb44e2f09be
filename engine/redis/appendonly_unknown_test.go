package redis

import (
	"strings"
	"testing"
)

// TestUnknownCommandIsNoDamage: truncating an intact log would lose everything behind the command.
func TestUnknownCommandIsNoDamage(t *testing.T) {
	l := mustStart(t, t.TempDir())
	l.stop()
	add(t, only(t, l.dir, "*.incr.aof"), request("SELECT", "0")+request("MODULE.SET", "k", "v")+request("SET", "later", "v"))
	_, err := startLogged(t, l.dir)
	if err == nil {
		t.Fatal("the server has started")
	}
	text := strings.ReplaceAll(err.Error(), l.dir, "")
	if !strings.Contains(text, "MODULE.SET") || !strings.Contains(text, "Do not truncate") || strings.Contains(text, "damage") || strings.Contains(text, "--fix") {
		t.Error(text)
	}
}
