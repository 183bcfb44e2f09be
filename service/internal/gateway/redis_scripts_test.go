//go:build linux

// Tests of the scripts that a connection has sent. TestGrowth takes them through failovers and migrations.

package gateway_test

import (
	"crypto/sha1"
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/gateway"
	"github.com/cachesrv/cachesrv/service/internal/gateway/gatewaytest"
)

func digestOf(body string) string { return fmt.Sprintf("%x", sha1.Sum([]byte(body))) }

func TestSentScriptsOutliveTheNodesCache(t *testing.T) {
	t.Parallel()
	cache := gatewaytest.Start(t, gateway.Redis())
	c, other := dial(t, cache), dial(t, cache)
	one, two, three := digestOf("return 1"), digestOf("return 2"), digestOf("return 3")
	c.talk(`EVAL "return 1" 1 a => 1
		EVAL_RO "return 2" 1 a => 2
		MULTI => OK
		EVAL "return 3" 1 a => QUEUED
		EXEC => [3]`)
	cache.Primary.Do(t, "SCRIPT", "FLUSH") // like a node that has never seen them
	c.talk(`EVALSHA ` + strings.ToUpper(one) + ` 1 a => 1
		MULTI => OK
		EVALSHA_RO ` + two + ` 1 a => QUEUED
		EVALSHA ` + three + ` 1 a => QUEUED
		EXEC => [2 3]`)

	write := "return redis.call('incr', KEYS[1])"
	c.talk(`EVAL "` + write + `" 1 n => 1
		EVALSHA_RO ` + digestOf(write) + ` 1 n => -ERR Write commands are not allowed...`)

	other.talk("SCRIPT FLUSH => OK")
	c.talk("EVALSHA " + one + " 1 a => -NOSCRIPT...")
}

func TestFrequentScriptIsNotSentAgain(t *testing.T) {
	t.Parallel()
	cache := gatewaytest.Start(t, gateway.Redis())
	c := dial(t, cache)
	body := "return 1 --" + strings.Repeat("x", 32<<10)
	c.talk(`EVAL "` + body + `" 1 a => 1`)
	c.talk(strings.Repeat("EVALSHA "+digestOf(body)+" 1 a => 1\n", 100))
	if stats := cache.Primary.Do(t, "INFO", "commandstats").(string); !strings.Contains(stats, "cmdstat_evalsha:calls=92,") {
		t.Errorf("want 92 of the 100 calls by digest: %s", stats)
	}
}

func TestSentScriptNeedsPermission(t *testing.T) {
	t.Parallel()
	cache := gatewaytest.Start(t, gateway.Redis())
	cache.Primary.Do(t, "ACL", "SETUSER", "default", "-eval", "-script")
	c := dial(t, cache)
	body := "return 1 --" + strings.Repeat("x", 32<<10)
	c.talk(`EVAL "` + body + `" 1 a => -NOPERM...`)
	c.talk(strings.Repeat("EVALSHA "+digestOf(body)+" 1 a => -NOPERM...\n", 20))
}

// TestEvictedScriptAbortsTransaction: beyond the limit, a transaction fails as a whole instead of running in part.
func TestEvictedScriptAbortsTransaction(t *testing.T) {
	t.Parallel()
	c := dial(t, gatewaytest.Start(t, gateway.Redis()))
	c.talk(`EVAL "return 'old'" 1 a => old` + "\n" + `EVAL "return 'used'" 1 a => used`)
	for round := range 11 {
		pipeline := "EVALSHA " + digestOf("return 'used'") + " 1 a => used\n"
		for i := round * 100; i < round*100+100; i++ {
			pipeline += fmt.Sprintf("EVAL \"return %d\" 1 a => %d\n", i, i)
		}
		c.talk(pipeline)
	}
	c.talk(`EVALSHA ` + digestOf("return 200") + ` 1 a => 200
		MULTI => OK
		EVALSHA ` + digestOf("return 'old'") + ` 1 a => -NOSCRIPT...
		INCR a => QUEUED
		EXEC => -EXECABORT...
		GET a => nil`)
}
