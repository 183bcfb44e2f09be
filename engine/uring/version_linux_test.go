package uring

import "testing"

func TestKernelsThatLosePartialSendsAreRefused(t *testing.T) {
	for release, safe := range map[string]bool{
		"5.15.0-91-generic": false, "5.18.0": false, "5.19.0-50-generic": false, "5.19.17": false, "6.0.0-6-amd64": false,
		"6.0.2-arch1-1": false, "6.0": false, "": false, "unknown": false,
		"6.0.3": true, "6.0.12-300.fc37.x86_64": true, "6.1.0-18-amd64": true, "6.1-rc1": true, "6.12.9+bpo-amd64": true, "10.0.0": true,
	} {
		if err := checkRelease(release); (err == nil) != safe {
			t.Errorf("%q: %v, want safe = %v", release, err, safe)
		}
	}
}
