//go:build linux && campaign

// The host of a memcached is lost, and its standby on another one has all items.

package hosts

import (
	"bufio"
	"encoding/xml"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// item sends a request of memcached's and gives the first line of the answer, "" if there is none.
func (h *host) item(at endpoint, request string) string {
	conn, err := h.Dial(h.Context(), "tcp", at.String())
	if err != nil {
		return ""
	}
	return ask(conn, request)
}

func ask(conn net.Conn, request string) string {
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(time.Second))
	fmt.Fprint(conn, request)
	line, _ := bufio.NewReader(conn).ReadString('\n')
	return strings.TrimSpace(line)
}

func TestLostMemcached(t *testing.T) {
	hosts := newHosts(t, "a b c")
	hosts[0].Must("CreateCacheCluster", "CacheClusterId=pages", "Engine=memcached", "CacheNodeType=cache.t4g.micro", "WarmStandbyEnabled=true")
	var at endpoint
	harness.Eventually(t, harness.Patience, "the cluster is available", func() (bool, string) {
		text, err := hosts[1].Ask("DescribeCacheClusters", "CacheClusterId=pages", "ShowCacheNodeInfo=true")
		var out struct {
			Status string   `xml:"DescribeCacheClustersResult>CacheClusters>CacheCluster>CacheClusterStatus"`
			At     endpoint `xml:"DescribeCacheClustersResult>CacheClusters>CacheCluster>CacheNodes>CacheNode>Endpoint"`
		}
		if err == nil {
			err = xml.Unmarshal(text, &out)
		}
		at = out.At
		return err == nil && out.Status == "available", fmt.Sprint(out, err)
	})
	harness.Eventually(t, harness.Patience, "the item is stored", func() (bool, string) {
		got := hosts[2].item(at, "set a 0 0 1\r\n1\r\n")
		return got == "STORED", got
	})
	lost, left := on(t, hosts, "pages.0001")
	other, _ := on(t, hosts, "pages.0001.1")
	if other == lost {
		t.Error("a node and its standby are on one host")
	}
	harness.Copied(t, other.dir, "pages.0001.1", "a")
	begin := time.Now()
	lost.Unplug()
	for _, h := range left {
		harness.Eventually(t, harness.Patience, "the item is there", func() (bool, string) {
			got := h.item(at, "get a\r\n")
			return got == "VALUE a 0 1", got
		})
	}
	t.Logf("the standby answered %s after the cable was pulled", time.Since(begin).Round(time.Millisecond))
	if got := lost.item(at, "set a 0 0 1\r\n2\r\n"); got == "STORED" {
		t.Error("the lost primary takes writes")
	}
	lost.Plug()
	harness.Eventually(t, harness.Patience, "the host that is back has the item", func() (bool, string) {
		got := lost.item(at, "get a\r\n")
		return got == "VALUE a 0 1", got
	})
}
