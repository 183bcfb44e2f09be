//go:build linux

// Encryption keys of snapshots and of the groups that are restored from them.

package actions

import (
	"path/filepath"
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

func TestKeyOfSnapshot(t *testing.T) {
	s := statetest.New(t)
	if err := s.Snapshots().Put("secret", &records.Snapshot{Name: "secret", Status: records.StatusAvailable, Of: &records.Cache{Shards: []*records.Shard{{}}, CacheSpec: records.CacheSpec{AtRest: true, Key: "arn:aws:kms:us-east-1:000000000000:key/mine"}}}); err != nil {
		t.Fatal(err)
	}
	for key, told := range map[string]string{"": "", "mine": "mine"} {
		c := &records.Cache{CacheSpec: records.CacheSpec{AtRest: true, Key: key}}
		if err := setSourceSnapshot(s, c, "secret", &details{}); err != nil {
			t.Fatal(err)
		}
		if got := renderGroup(s, c); got.KmsKeyId != told || !*got.AtRestEncryptionEnabled || s.KeyFile(c) != filepath.Join(s.Options.Dir, "keys/mine.key") {
			t.Errorf("who named %q is told %q, and the key is %s", key, got.KmsKeyId, s.KeyFile(c))
		}
	}
	for key, rewritten := range map[string]bool{"mine": false, "other": true} {
		c := &records.Cache{CacheSpec: records.CacheSpec{AtRest: true, Key: key}}
		if err := setSourceSnapshot(s, c, "secret", &details{}); err != nil || c.Rewrite != rewritten {
			t.Errorf("with the key %q the data is written anew: %v, %v", key, c.Rewrite, err)
		}
	}
}

// TestSnapshotWithAnotherKey: a request for a different key is rejected, not ignored.
func TestSnapshotWithAnotherKey(t *testing.T) {
	s := statetest.New(t)
	for _, test := range []struct {
		c    records.Cache
		key  string
		same bool
	}{{records.Cache{}, "", true}, {records.Cache{}, "mine", false}, {records.Cache{CacheSpec: records.CacheSpec{AtRest: true, Key: "mine"}}, "arn:aws:kms:us-east-1:000000000000:key/mine", true}, {records.Cache{CacheSpec: records.CacheSpec{AtRest: true, Key: "mine"}}, "other", false}} {
		if err := sameKey(s, &test.c, test.key); (err == nil) != test.same {
			t.Errorf("the key %q for a cache with %q: %v", test.key, test.c.Key, err)
		}
	}
}
