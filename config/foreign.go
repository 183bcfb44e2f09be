// Settings of other servers and versions, so that their stock configuration files load.

package config

import (
	"fmt"
	"slices"
	"strings"
)

// synonyms maps other servers' names to our settings.
var synonyms = map[string]string{
	"primaryauth": "masterauth", "primaryuser": "masteruser",
	"commandlog-execution-slower-than": "slowlog-log-slower-than", "commandlog-slow-execution-max-len": "slowlog-max-len",
	"server-threads": "threads",
}

func withSynonyms(t *table) *table {
	for other, name := range synonyms {
		if _, twice := t.index[other]; twice {
			panic("config: " + other + " is the name of a row")
		}
		at, known := t.index[name]
		if !known {
			panic("config: no setting is named " + name)
		}
		t.index[other] = at
		t.rows[at].synonym = other
	}
	return t
}

// foreign lists the settings that are ignored, one server or version per line.
var foreign = strings.Fields(`
	list-max-ziplist-entries list-max-ziplist-value lua-replicate-commands gopher-enabled vm-enabled vm-swap-file vm-max-memory vm-page-size vm-pages vm-max-threads glueoutputbuf
	hide-user-data-from-log repl-rdb-channel replica-full-sync-buffer-limit max-new-connections-per-cycle max-new-tls-connections-per-cycle cluster-compatibility-sample-ratio lookahead lazyexpire-nested-arbitrary-keys aof-load-corrupt-tail-max-size key-memory-histograms slowlog-entry-max-argc
	cluster-config-save-behavior hash-seed tls-auto-reload-interval cluster-blacklist-ttl cluster-manual-failover-timeout cluster-slot-migration-log-max-len slot-migration-max-failover-repl-bytes extended-redis-compatibility log-timestamp-format lua-enable-insecure-api lua-enable-deprecated-api prefetch-batch-max-size events-per-io-thread min-io-threads-avoid-copy-reply min-string-size-avoid-copy-reply min-string-size-avoid-copy-reply-threaded rdb-version-check active-defrag-cycle-us mptcp repl-mptcp rdma-port rdma-bind rdma-rx-size rdma-completion-vector
	active-client-balancing active-replica allow-rdb-resize-op allow-write-during-load db-s3-object delete-on-evict enable-async-commands enable-async-rehash enable-keydb-fastsync enable-motd enable-pro flash-disable-key-cache force-backlog-disk-reserve force-eviction-percent is-flash-enabled max-snapshot-slip maxclients-reserved maxstorage min-clients-per-thread multi-master multi-master-no-forward multithread-load-enabled overload-protect-percent prefetch-enabled repl-backlog-disk-reserve replica-quorum replica-weighting-factor scratch-file-path semi-ordered-set-bucket-size server-thread-affinity soft-shutdown storage-cache-mode storage-flush-period storage-provider storage-provider-options testmode time-thread-priority tls-rotation use-fork
	cluster-ping-interval enable-debug-assert loading-process-events-interval-bytes loading-process-events-interval-keys use-exit-on-panic watchdog-period`)

// ofModule reports whether a setting belongs to a module.
func ofModule(name string) bool {
	for _, module := range []string{"search-", "ts-", "bf-", "cf-"} {
		if strings.HasPrefix(name, module) {
			return true
		}
	}
	return strings.Contains(name, ".")
}

// passOver records a setting of another server as ignored. It returns false for an unknown setting.
func (s *Settings) passOver(a Assignment) bool {
	if s.engine != Redis || !slices.Contains(foreign, a.Name) && !ofModule(a.Name) {
		return false
	}
	s.passed = append(s.passed, a)
	return true
}

// checkPassed reports all ignored settings in one warning. A module's setting counts as misspelled if no module is
// requested.
func (s *Settings) checkPassed(strict bool) error {
	if len(s.passed) == 0 {
		return nil
	}
	var names []string
	for _, a := range s.passed {
		if !slices.Contains(foreign, a.Name) && !s.modules {
			return &Error{a.Where, a.Name, unknown(a.Name, strict)}
		}
		if !slices.Contains(names, a.Name) {
			names = append(names, a.Name)
		}
	}
	s.warn = append(s.warn, fmt.Sprintf("settings of other servers or versions are accepted but ignored: %s (%s)", strings.Join(names, ", "), s.passed[0].Where))
	return nil
}
