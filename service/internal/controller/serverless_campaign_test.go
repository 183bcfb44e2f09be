//go:build linux && campaign

// The life of a serverless cache, once for each step after which the service can crash.

package controller

import "testing"

func TestServerlessLifecycleWithEachCrash(t *testing.T) {
	withRestarts(t, (*world).serverlessLifecycle, "Serverless cache shop created", "Serverless cache shop is preparing for more shards", "Serverless cache shop deleted")
}
