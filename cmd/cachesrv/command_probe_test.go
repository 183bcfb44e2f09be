package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestProbe(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/readyz" {
			http.Error(w, "loading", http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	probe := func(path string) error {
		c := probeCommand()
		c.SetOut(io.Discard)
		c.SetErr(io.Discard)
		c.SetArgs([]string{server.URL + path})
		return c.Execute()
	}
	if err := probe("/healthz"); err != nil {
		t.Error(err)
	}
	if err := probe("/readyz"); err == nil || !strings.Contains(err.Error(), "503 Service Unavailable: loading") {
		t.Errorf("a server that is not ready: %v", err)
	}
	server.Close()
	if probe("/healthz") == nil {
		t.Error("a stopped server passes")
	}
}
