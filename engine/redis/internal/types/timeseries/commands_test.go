// Tests of the commands. The expected numbers are those of Redis 8.8.

package timeseries_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/engine/redis/internal/types/typetest"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

var framing = regexp.MustCompile(`(?m)^([*$]\d+\r\n|[:+])`)

// run executes lines of the form "command", which must succeed, or "command => the reply's values".
func run(t *testing.T, script string) {
	t.Helper()
	c := typetest.New(t)
	for line := range strings.Lines(strings.TrimSpace(script)) {
		request, want, checked := strings.Cut(line, "=>")
		reply := c.Do(strings.Fields(request)...)
		got := strings.Join(strings.Fields(framing.ReplaceAllString(reply, "")), " ")
		if checked && got != strings.TrimSpace(want) || !checked && strings.Contains("\n"+reply, "\n-") {
			t.Errorf("%s: got %s", strings.TrimSpace(line), got)
		}
	}
}

func TestAggregation(t *testing.T) {
	run(t, `
		TS.CREATE a
		TS.MADD a 13 2 a 17 6 a 25 10 a 58 -1 a 75 4
		TS.RANGE a 0 19 AGGREGATION min,max,sum,avg,count,first,last,range,std.p,var.s 10 => 10 2 6 8 4 2 2 6 4 2 8
		TS.REVRANGE a 0 19 AGGREGATION first,last 10 => 10 6 2
		TS.RANGE a 20 59 AGGREGATION last,sum,min 10 EMPTY => 20 10 10 10 30 10 0 NaN 40 10 0 NaN 50 -1 -1 -1
		TS.RANGE a - 60 ALIGN 15 AGGREGATION sum 20 => 0 2 15 16 55 -1
		TS.RANGE a 14 19 AGGREGATION twa 20 => 0 5.3
		TS.RANGE a 14 20 AGGREGATION twa 10 => 10 5.625
		TS.RANGE a 18 24 AGGREGATION twa 10 EMPTY => 10 7 20 8.5
		TS.REVRANGE a 18 24 AGGREGATION twa 10 EMPTY => 20 8.5 10 7
		TS.RANGE a 13 17 AGGREGATION twa 10 => 10 4
		TS.REVRANGE a 13 17 AGGREGATION twa 10 => 10 4
		TS.RANGE a 76 100 AGGREGATION twa 10 EMPTY =>
		TS.REVRANGE a - + FILTER_BY_VALUE 0 6 COUNT 2 => 75 4 17 6
		TS.RANGE a - + FILTER_BY_TS 58 13 14 => 13 2 58 -1
		TS.ADD a 9223372036854775807 1
		TS.REVRANGE a - + COUNT 2 AGGREGATION count 1 EMPTY => 9223372036854775807 1 9223372036854775806 0`)
}

func TestAggregationSkipsNaNAndSurvivesOverflow(t *testing.T) {
	run(t, `
		TS.CREATE a
		TS.MADD a 5 nan a 8 -1 a 11 11 a 12 nan a 13 3 a 21 1e308 a 22 1e308
		TS.RANGE a 0 19 AGGREGATION min,max,sum,avg 10 => 0 -1 -1 -1 -1 10 3 11 14 7
		TS.RANGE a 20 + AGGREGATION avg,sum 10 => 20 1E308 Infinity
		TS.RANGE a - + COUNT 1 AGGREGATION twa 7 EMPTY => 0 NaN`)
}

func TestRetentionAndDuplicates(t *testing.T) {
	run(t, `
		TS.CREATE a RETENTION 10 DUPLICATE_POLICY sum CHUNK_SIZE 48
		TS.MADD a 1 1 a 20 2 a 15 3 a 20 4
		TS.ADD a 9 1 => -ERR TSDB: Timestamp is older than retention
		TS.ADD a 15 1 ON_DUPLICATE min
		TS.RANGE a - + => 15 1 20 6
		TS.DEL a 16 30 => 1
		TS.GET a => 15 1`)
}

func TestRulesFollowTheirSource(t *testing.T) {
	run(t, `
		TS.CREATE a
		TS.CREATE b
		TS.CREATERULE a b AGGREGATION sum 10
		TS.MADD a 11 1 a 15 2 a 25 4 a 31 8 a 35 16 a 42 32
		TS.RANGE b - + LATEST => 10 3 20 4 30 24 40 32
		TS.ADD a 27 100
		TS.RANGE b - + => 10 3 20 104 30 24
		TS.DEL a 12 33
		TS.RANGE b - + => 10 1 30 16
		TS.DEL a 40 50
		TS.RANGE b - + => 10 1
		RENAME a source
		RENAME b dest
		COPY source twin
		TS.ADD twin 90 1
		TS.GET dest => 10 1
		MULTI
		TS.ADD source 50 1
		EXEC
		TS.GET dest => 30 16
		EVAL return(redis.call('ts.add',KEYS[1],60,1)) 1 source => 60
		TS.GET dest => 50 1
		DEL dest
		TS.CREATE dest
		TS.ADD source 70 1
		TS.GET dest =>`)
}

func TestLabelIndexFollowsTheKeys(t *testing.T) {
	run(t, `
		TS.ADD a 1 1 LABELS room hall floor 1
		TS.QUERYINDEX room=hall => a
		TS.ADD b 1 2 LABELS room hall
		TS.ADD a 2 5
		TS.QUERYINDEX room=hall floor= => b
		TS.MRANGE - + FILTER room=hall GROUPBY room REDUCE sum => room=hall 1 3 2 5
		RENAME a c
		TS.ALTER b LABELS room attic
		TS.MGET FILTER room=(hall,attic) => b 1 2 c 2 5
		SET c text
		TS.QUERYINDEX room=hall =>
		SWAPDB 0 1
		TS.QUERYINDEX room=attic =>
		SELECT 1
		TS.QUERYINDEX room=attic => b
		ACL SETUSER u on nopass +@timeseries ~x*
		AUTH u any
		TS.QUERYINDEX room=attic =>
		TS.MGET FILTER room=attic => -NOPERM TSDB: current user doesn't have read permission to one or more keys that match the specified filter`)
}

func TestRestoreRefusesAChunkThatClaimsMoreThanItsData(t *testing.T) {
	c := typetest.New(t)
	c.Want(":7\r\n", "TS.ADD", "a", "7", "1", "CHUNK_SIZE", "48")
	_, dump, _ := strings.Cut(strings.TrimSuffix(c.Do("DUMP", "a"), "\r\n"), "\r\n")
	kind, value, err := rdb.Unframe([]byte(dump))
	if err != nil {
		t.Fatal(err)
	}
	c.Want("+OK\r\n", "RESTORE", "b", "0", string(rdb.Payload(kind, value)))
	value[strings.LastIndex(string(value), "\x02\x30\x02\x01")+1] = 56 // the chunk's size, before its count
	if got := c.Do("RESTORE", "c", "0", string(rdb.Payload(kind, value))); !strings.HasPrefix(got, "-ERR Bad data format") {
		t.Errorf("got %q", got)
	}
}
