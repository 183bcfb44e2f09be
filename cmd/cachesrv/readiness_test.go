package main

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/hashicorp/go-hclog"
)

func TestLogReadiness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reasons := []string{"loading", "loading", "loading", "", "brief", "", "", "stalled", "stalled", "stalled", "", "stalled", "disk", "disk", "", "", ""}
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		var out strings.Builder
		logReadiness(ctx, func() (reason string) {
			if reason, reasons = reasons[0], reasons[1:]; len(reasons) == 0 {
				cancel()
			}
			return reason
		}, hclog.New(&hclog.LoggerOptions{Output: &out, DisableTime: true}))
		const want = "[WARN]  This server is not ready: reason=stalled\n[WARN]  This server is not ready: reason=disk\n[INFO]  This server is ready again\n"
		if out.String() != want {
			t.Errorf("logged:\n%swant:\n%s", &out, want)
		}
	})
}
