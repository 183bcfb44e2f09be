//go:build linux

// The Redis commands without keys whose answer is combined from all shards.

package gateway

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/changelog"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// gather runs a command on every primary, after all earlier requests, and parses the replies.
func (s *redisSession) gather(args [][]byte) ([]Reply, error) {
	s.run()
	raw, err := s.c.broadcast(args)
	replies := make([]Reply, len(raw))
	for i := 0; i < len(raw) && err == nil; i++ {
		if replies[i], err = ParseReply(raw[i]); err != nil {
			err = replyError("ERR " + err.Error())
		}
	}
	return replies, err
}

func isError(r Reply) bool { return r.Type == '-' }

// forwardToAll runs a request on every primary, and merges the replies as its row says.
func forwardToAll(s *redisSession, args [][]byte) error {
	option := s.route.Unmergeable
	if option != "" && slices.ContainsFunc(args, func(word []byte) bool { return strings.EqualFold(string(word), option) }) {
		return unsupported(s.route.Name, "with "+option+" ")
	}
	s.run()
	replies, err := s.c.broadcast(args)
	if err != nil {
		return err
	}
	return s.answer(s.route.Merge.Apply(replies))
}

// SCRIPT LOAD script. One node checks the client's permission and the script.
func cmdSCRIPTLOAD(s *redisSession, args [][]byte) error {
	reply, _ := s.roundTrip(call{replies: 1, repeatable: true}, changelog.AppendCommand(nil, args))
	if errorOf(reply) == nil {
		if _, err := s.c.g.addScript(string(args[2]), fromLoad); err != nil {
			return err
		}
	}
	return s.answer(reply)
}

// SCRIPT FLUSH [ASYNC | SYNC]
func cmdSCRIPTFLUSH(s *redisSession, args [][]byte) error {
	s.run()
	if _, err := s.c.Broadcast(args...); err != nil {
		return err
	}
	s.c.g.flushScripts()
	return s.answer(replyOK)
}

// FUNCTION LOAD | DELETE | FLUSH | RESTORE. They are not idempotent, so they run on one shard, whose libraries are then
// copied to the others.
func cmdFUNCTIONChange(s *redisSession, args [][]byte) error {
	s.run() // it may block on the client, so not under the lock
	s.c.g.functionsMu.Lock()
	defer s.c.g.functionsMu.Unlock()
	s.c.g.refresh()
	reply, served := s.roundTrip(callOf(s.route), changelog.AppendCommand(nil, args))
	if errorOf(reply) == nil {
		if err := s.c.copyFunctions(served.node); err != nil {
			return err
		}
	}
	return s.answer(reply)
}

// INFO [section ...]
func cmdINFO(s *redisSession, args [][]byte) error {
	replies, err := s.gather([][]byte{args[0], []byte("server"), []byte("memory"), []byte("stats"), []byte("keyspace")})
	if err != nil {
		return err
	}
	var shards []map[string]string
	for _, r := range replies {
		if isError(r) {
			return s.answer(r.Raw)
		}
		shards = append(shards, infoFields(r.Text))
	}
	wanted := strings.Fields(strings.ToLower(strings.Join(texts(args[1:]), " ")))
	all := len(wanted) == 0 || slices.ContainsFunc(wanted, func(name string) bool { return name == "all" || name == "default" || name == "everything" })
	var sections []string
	for _, section := range s.infoSections(shards) {
		if all || slices.Contains(wanted, strings.ToLower(section[0])) {
			sections = append(sections, "# "+section[0]+"\r\n"+section[1])
		}
	}
	return s.answer(resp.AppendVerbatim(nil, s.v3, "txt", strings.Join(sections, "\r\n")))
}

// infoSections returns the title and text of each section. Only the listed fields of the nodes appear, so none can
// reveal an address or a path.
func (s *redisSession) infoSections(shards []map[string]string) [][2]string {
	first := func(names ...string) (text string) {
		for _, name := range names {
			if value, ok := shards[0][name]; ok {
				text += name + ":" + value + "\r\n"
			}
		}
		return text
	}
	sum := func(names ...string) (text string) {
		for _, name := range names {
			total := int64(0)
			for _, fields := range shards {
				n, _ := strconv.ParseInt(fields[name], 10, 64)
				total += n
			}
			text += fmt.Sprintf("%s:%d\r\n", name, total)
		}
		return text
	}
	stats, role := s.c.Stats(), "master"
	if s.c.reader {
		role = "slave"
	}
	_, port := splitAddress(s.endpoint())
	return [][2]string{
		{"Server", first("redis_version", "server_name", "valkey_version", "cachesrv_version", "arch_bits") +
			fmt.Sprintf("redis_mode:cluster\r\nrun_id:%s\r\ntcp_port:%d\r\nuptime_in_seconds:%d\r\n", publicID(s.endpoint()), port, int64(stats.Uptime.Seconds()))},
		{"Clients", stats.clientFields()},
		{"Memory", sum("used_memory", "used_memory_dataset")},
		{"Persistence", "loading:0\r\n"},
		{"Stats", stats.statsFields() + sum("keyspace_hits", "keyspace_misses", "expired_keys", "evicted_keys")},
		{"Replication", "role:" + role + "\r\n"},
		{"Cluster", "cluster_enabled:1\r\n"},
		{"Keyspace", keyspaceLine(shards)},
	}
}

func keyspaceLine(shards []map[string]string) string {
	var keys, expires int64
	var ttl float64
	for _, fields := range shards {
		var k, e, average int64
		if _, err := fmt.Sscanf(fields["db0"], "keys=%d,expires=%d,avg_ttl=%d", &k, &e, &average); err == nil {
			keys, expires, ttl = keys+k, expires+e, ttl+float64(e)*float64(average)
		}
	}
	if keys == 0 {
		return ""
	}
	return fmt.Sprintf("db0:keys=%d,expires=%d,avg_ttl=%.0f\r\n", keys, expires, ttl/float64(max(expires, 1)))
}
