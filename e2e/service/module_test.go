// Third-party tools that call the APIs beside ElastiCache. They are not part of this repository: see the task campaign:modules.

//go:build terraform

package service

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// admitsTLS is admits for a cache that requires TLS, as the module's does by default.
func (s *service) admitsTLS(at endpoint, source string, want bool) {
	s.Helper()
	authority, err := os.ReadFile(filepath.Join(s.dir, "ca.crt"))
	roots := x509.NewCertPool()
	if err != nil || !roots.AppendCertsFromPEM(authority) {
		s.Fatalf("no CA certificate: %v", err)
	}
	dialer := &tls.Dialer{NetDialer: &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(source)}}, Config: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}}
	c := redis.NewClient(&redis.Options{Addr: at.String(), Protocol: 2, ReadTimeout: harness.Patience, MaxRetries: -1, Dialer: dialer.DialContext})
	defer c.Close()
	harness.Eventually(s, harness.Patience, fmt.Sprint("admitting ", source, " is ", want), func() (bool, string) {
		err := c.Ping(s.Context()).Err()
		return (err == nil) == want, fmt.Sprint(err)
	})
}

// TestModule applies terraform-aws-modules/elasticache with its defaults, and then with rules for its security group.
func TestModule(t *testing.T) {
	source := os.Getenv("ELASTICACHE_MODULE")
	if source == "" {
		t.Fatal("ELASTICACHE_MODULE must name a checkout of terraform-aws-modules/terraform-aws-elasticache")
	}
	s := newService(t)
	config, err := os.ReadFile("testdata/module/main.tf")
	if err != nil {
		t.Fatal(err)
	}
	f := s.terraform(strings.ReplaceAll(string(config), "terraform-aws-modules/elasticache/aws", source))
	f.apply()
	primary := s.Available("shop").Shards[0].Primary
	s.admitsTLS(primary, "127.77.1.1", false) // the module's security group has no rules by default
	f.apply(`-var=clients=127.77.1.0/24`)
	s.admitsTLS(primary, "127.77.1.1", true)
	s.admitsTLS(primary, "127.77.2.1", false)
	f.apply(`-var=clients=127.77.2.0/24`)
	s.admitsTLS(primary, "127.77.2.1", true)
	s.admitsTLS(primary, "127.77.1.1", false)
	f.run("destroy", "-auto-approve", `-var=clients=127.77.2.0/24`)
	for _, table := range []string{"nodes", "groups", "networks", "loggroups", "subnets"} {
		if left, err := os.ReadDir(filepath.Join(s.dir, table)); err != nil || len(left) > 0 {
			t.Errorf("after destroy, %s has %v: %v", table, left, err)
		}
	}
}

const exporterConfig = `apiVersion: v1alpha1
sts-region: us-east-1
discovery:
  exportedTagsOnMetrics: {AWS/ElastiCache: [team]}
  jobs:
    - type: AWS/ElastiCache
      regions: [us-east-1]
      period: 60
      length: 300
      metrics: [{name: CurrItems, statistics: [Maximum]}]
`

// TestExporter lets yet-another-cloudwatch-exporter discover a group and an untagged Memcached cluster.
func TestExporter(t *testing.T) {
	t.Parallel()
	s := newService(t)
	create(s, "shop", "1", "Tags.Tag.1.Key=team", "Tags.Tag.1.Value=web")
	s.Must("CreateCacheCluster", "CacheClusterId=items", "Engine=memcached", "CacheNodeType=cache.t4g.micro", "NumCacheNodes=1")
	s.set(s.Available("shop").Shards[0].Primary, "k", "v")
	config, listen := filepath.Join(t.TempDir(), "config.yml"), fmt.Sprintf("127.0.0.1:%d", harness.FreePort(t))
	if err := os.WriteFile(config, []byte(exporterConfig), 0o600); err != nil {
		t.Fatal(err)
	}
	exporter, log := exec.Command("yace", "--config.file="+config, "--listen-address="+listen, "--scraping-interval=10"), &harness.Output{}
	exporter.Env = []string{"AWS_ENDPOINT_URL=http://" + s.At, "AWS_ACCESS_KEY_ID=any", "AWS_SECRET_ACCESS_KEY=any", "AWS_EC2_METADATA_DISABLED=true"}
	exporter.Stdout, exporter.Stderr = log, log
	if err := exporter.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = exporter.Process.Kill()
		_ = exporter.Wait()
		t.Log(log)
	})
	group := regexp.MustCompile(`(?m)^aws_elasticache_curr_items_maximum\{.*account_id="000000000000".*dimension_CacheClusterId="shop-001".*tag_team="web"\} 1$`)
	cluster := regexp.MustCompile(`(?m)^aws_elasticache_curr_items_maximum\{.*dimension_CacheClusterId="items".*\} 0$`)
	harness.Eventually(t, 5*time.Minute, "the exporter has the metrics of both caches", func() (bool, string) {
		time.Sleep(time.Second) // the first data point takes up to two minutes
		response, err := http.Get("http://" + listen + "/metrics")
		if err != nil {
			return false, err.Error()
		}
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		return group.Match(text) && cluster.Match(text), fmt.Sprint(string(text), err)
	})
}
