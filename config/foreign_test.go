// Configuration files of other servers and versions start this one.

package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// Lines as they stand in the files that each server is delivered with, where this one has no such setting, or knows it by another name.
func TestLinesOfOtherServers(t *testing.T) {
	for server, text := range map[string]string{
		"redis 2.8":  "list-max-ziplist-entries 512\nlist-max-ziplist-value 64\n",
		"redis 6.2":  "lua-replicate-commands yes\ngopher-enabled no\n",
		"redis 8":    "hide-user-data-from-log yes\nrepl-rdb-channel no\nloadmodule ./redisearch.so\nsearch-workers 4\nbf-error-rate 0.01\n",
		"valkey 8":   "hide-user-data-from-log yes\ndual-channel-replication-enabled no\n",
		"valkey 9":   "rdb-version-check strict\nlog-format legacy\ncluster-databases 1\ncluster-config-save-behavior sync\ntls-auto-reload-interval 60\ncommandlog-execution-slower-than 5\ncommandlog-reply-larger-than 1048576\nloglevel nothing\n",
		"KeyDB":      "server-threads 2\nreplica-weighting-factor 2\nactive-client-balancing yes\n",
		"KeyDB args": "replica-weighting-factor 2\nreplica-weighting-factor 3\n",
	} {
		for _, strict := range []bool{false, true} {
			s, err := (&Plan{Engine: Redis, Strict: strict, File: write(t, "c.conf", text+"timeout 5\n")}).Load()
			if err != nil || s.Int("timeout") != 5 {
				t.Errorf("%s: %v", server, err)
				continue
			}
			n := 0
			for _, w := range s.Warnings() {
				if strings.Contains(w, "settings of other servers or versions") {
					n++
				}
			}
			if n != 1 {
				t.Errorf("%s: %d warnings in %q", server, n, s.Warnings())
			}
			switch server {
			case "valkey 9":
				if s.Int("slowlog-log-slower-than") != 5 || s.Get("loglevel") != "nothing" {
					t.Errorf("%s: slowlog-log-slower-than %d", server, s.Int("slowlog-log-slower-than"))
				}
			case "KeyDB":
				if s.Int("threads") != 2 {
					t.Errorf("%s: threads %d", server, s.Int("threads"))
				}
			}
		}
	}
	for _, text := range []string{"hide-user-data-from-logs yes\n", "search-workers 4\n", "max.memory 1gb\n"} {
		if _, err := (&Plan{File: write(t, "c.conf", text)}).Load(); err == nil || !strings.Contains(err.Error(), "c.conf:1: ") {
			t.Errorf("%q: %v", text, err)
		}
	}
	if _, err := (&Plan{Engine: Memcached, File: write(t, "c.conf", "hide-user-data-from-log yes\n")}).Load(); err == nil {
		t.Error("taken for memcached")
	}
}

func TestForeignNamesAreNobodysElse(t *testing.T) {
	for i, name := range foreign {
		if Find(name) != nil || slices.Contains(foreign[:i], name) {
			t.Errorf("%s is a setting, or here twice", name)
		}
	}
}

// CONFIG REWRITE leaves such lines alone.
func TestRewriteKeepsForeignLines(t *testing.T) {
	path := write(t, "c.conf", "\ufeffport 7000\r\nhide-user-data-from-log yes\nprimaryauth x\n")
	s, err := (&Plan{Engine: Redis, Strict: true, File: path}).Load()
	if err != nil {
		t.Fatal(err)
	}
	if err := s.Set("timeout", "5"); err != nil {
		t.Fatal(err)
	}
	if err := s.Rewrite(); err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(path)
	if want := "port 7000\r\nhide-user-data-from-log yes\nprimaryauth x\n" + rewriteMark + "\ntimeout 5\n"; err != nil || string(text) != want {
		t.Errorf("%q, %v", text, err)
	}
}

// Start scripts name files with --include, which counts where it stands and is read again with the rest.
func TestIncludeOption(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"main.conf": "port 7000\ntimeout 1\nmaxclients 11\n", "a.conf": "timeout 2\nmaxclients 22\nsave 900 1\n", "b.conf": "include " + dir + "/c.conf\n", "c.conf": "hz 50\n", "bad.conf": "port x\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	load := func(args ...string) (*Settings, error) {
		for i := range args {
			args[i] = strings.ReplaceAll(args[i], "DIR", dir)
		}
		call, err := RedisServerArgs(args, nil, nil)
		if err != nil {
			return nil, err
		}
		return call.Plan.Load()
	}
	s, err := load("DIR/main.conf", "--maxclients", "5", "--include", "DIR/a.conf", "--Include", "DIR/b.conf", "--timeout", "3")
	if err != nil || s.Int("port") != 7000 || s.Int("timeout") != 3 || s.Int("maxclients") != 22 || s.Int("hz") != 50 {
		t.Fatalf("%v", err)
	}
	if err := os.WriteFile(filepath.Join(dir, "a.conf"), []byte("maxclients 33\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.Reload(); err != nil || s.Int("maxclients") != 33 {
		t.Errorf("read again: %v, maxclients %d", err, s.Int("maxclients"))
	}
	for arg, want := range map[string]string{"DIR/none.conf": "No such file", "DIR/bad.conf": "bad.conf:1: port: "} {
		if _, err := load("--include", arg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", arg, err)
		}
	}
}
