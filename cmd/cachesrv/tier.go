// Data tiering: from the settings to the store's disk tier.

package main

import (
	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
)

// openTier gives a new store its disk tier, if the settings ask for one.
func openTier(s *config.Settings, store *core.Store, log hclog.Logger) error {
	dir := absolutePath(s.Get("tier-dir"))
	if dir == "" {
		return nil
	}
	err := store.OpenTier(core.TierOptions{
		Dir:      dir,
		Size:     s.Int("tier-size"),
		MinValue: int(s.Int("tier-min-value-size")),
		Encrypt:  s.Engine() == config.Redis && (s.Get("encryption-key-file") != "" || s.Get("encryption-key-command") != ""),
		Stress:   s.Bool("tier-stress"),
		OnError:  func(err error) { log.Error("Disk tier error", "error", err) },
	})
	switch {
	case err == nil:
		log.Info("Data tiering is enabled", "tier-dir", dir, "tier-size", s.Int("tier-size"))
		if store.TierHealth().Undersized {
			log.Warn("The file system of tier-dir has no room for tier-size. The tier is limited to the free space",
				"tier-size", s.Int("tier-size"), "limit", store.TierStats().Size)
		}
	case s.TierIsOptional():
		log.Error("Data tiering is disabled: values that do not fit into memory are evicted", "error", err)
	default:
		return &config.Error{Where: s.Source("tier-dir"), Setting: "tier-dir", Err: err}
	}
	return nil
}
