// aws_elasticache_serverless_cache, with Terraform itself.

//go:build terraform

package service

import (
	"context"
	"encoding/json"
	"os"
	"testing"
)

func TestTerraformServerless(t *testing.T) {
	s, ctx := newService(t), context.Background()
	config, err := os.ReadFile("testdata/serverless.tf")
	if err != nil {
		t.Fatal(err)
	}
	f := s.terraform(string(config))
	f.apply()
	_, text := f.run("output", "-json")
	var outputs struct{ Endpoint struct{ Value endpoint } }
	if err := json.Unmarshal([]byte(text), &outputs); err != nil {
		t.Fatal(err)
	}
	c := s.tlsClient(outputs.Endpoint.Value)
	s.succeeds(c.Set(ctx, "greeting", "hello", 0))
	f.apply("-var=more=true")
	s.succeeds(c.Get(ctx, "greeting"))
	f.run("destroy", "-auto-approve", "-var=more=true")
	if left := s.servers(); len(left) > 0 {
		t.Errorf("after destroy there are %v", left)
	}
}
