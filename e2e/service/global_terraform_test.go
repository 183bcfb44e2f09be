// Terraform manages a global datastore, with one provider for each region.

//go:build terraform

package service

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
)

func TestTerraformGlobalDatastore(t *testing.T) {
	config, err := os.ReadFile("testdata/global/main.tf")
	if err != nil {
		t.Fatal(err)
	}
	for _, sharded := range []bool{false, true} {
		t.Run(fmt.Sprint("sharded=", sharded), func(t *testing.T) {
			t.Parallel()
			us, eu := newRegion(t, "us-east-1"), newRegion(t, "eu-west-1")
			us.pair(eu)
			f := us.terraform(strings.ReplaceAll(string(config), "127.0.0.1:14566", eu.At))
			mode := fmt.Sprint("-var=sharded=", sharded)
			for _, more := range []string{"-var=more=false", "-var=more=true"} {
				f.apply(mode, more)
				_, endpoints := f.run("output", "-json")
				var clients []redis.UniversalClient
				for _, at := range regexp.MustCompile(`127\.[0-9.]+:6379`).FindAllString(endpoints, -1) {
					c := redis.NewUniversalClient(&redis.UniversalOptions{Addrs: []string{at}, IsClusterMode: sharded})
					t.Cleanup(func() { _ = c.Close() })
					clients = append(clients, c)
				}
				if len(clients) != 2 {
					t.Fatalf("the outputs are %s", endpoints)
				}
				us.fill(clients[0], 20, more)
				eu.keeps(clients[1], 20, more)
			}
			if text, err := eu.Ask("DescribeCacheClusters"); !strings.Contains(string(text), "cache.t4g.small") || !strings.Contains(string(text), "<EngineVersion>7.1") {
				t.Errorf("the secondary was not modified: %v: %s", err, text)
			}
			f.run("destroy", "-auto-approve", mode, "-var=more=true")
			if len(us.servers())+len(eu.servers()) > 0 {
				t.Errorf("after destroy there are %v and %v", us.servers(), eu.servers())
			}
		})
	}
}
