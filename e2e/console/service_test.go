//go:build linux

// The pages of the managed service: a cache from its making to its end.

package console

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

func testService(b *browser) {
	dir := b.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "node-types"), []byte("cache.t4g.micro 32mb\n"), 0o600); err != nil {
		b.Fatal(err)
	}
	port := harness.FreePort(b)
	at, addresses := "127.0.0.1:"+strconv.Itoa(port), fmt.Sprintf("127.%d.%d.0/24", 100+port%100, port/100%256) // others may run the same test
	cmd := exec.Command(harness.Bin(b), "service", "--dir="+dir, "--listen="+at, "--addresses="+addresses)
	var log strings.Builder
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		cmd.Process.Signal(syscall.SIGTERM)
		cmd.Wait()
		if out, err := exec.Command(harness.Bin(b), "service", "stop", "--dir="+dir).CombinedOutput(); err != nil {
			b.Errorf("%v: %s", err, out)
		}
		if b.Failed() {
			b.Log(log.String())
		}
	})
	page := "http://" + at + "/console/"
	harness.Eventually(b, harness.Patience, "the service answers", func() (bool, string) { // a browser would show a page of its own until then, and load ours when it likes
		r, err := http.Get(page)
		if err == nil {
			r.Body.Close()
		}
		return err == nil, fmt.Sprint(err)
	})
	b.open(page)
	b.sees("No caches.")
	shows := func(text string) {
		b.Helper()
		b.until("document.body.innerText.includes(" + strconv.Quote(text) + ")")
	} // by itself, without another visit

	b.press("main a[href$=create]")
	b.fill("[name=ReplicationGroupId]", "shop")
	b.fill("[name=ReplicationGroupDescription]", evil)
	b.press("main form button")
	b.sees("The cache is being created", "shop")
	shows("available")
	b.press("tbody a")
	b.sees("shop-001", "shop-002", "primary", "replica", evil)

	b.until("document.querySelectorAll('figure.chart').length == 8")
	b.fill("[name=MaxCapacity]", "3")
	b.press("form:has([value=PutScalingPolicy]) button")
	b.sees("Auto scaling enabled", "replicas: 1 to 3", "ElastiCacheReplicaEngineCPUUtilization near 60")
	b.press("form:has([value=DeregisterScalableTarget]) button")
	b.sees("Auto scaling disabled")

	b.open(page + "alarms")
	b.fill("[name=Name]", "oncall")
	b.press("form:has([value=CreateTopic]) button")
	b.fill("[name=Endpoint]", "https://elsewhere.example")
	b.press("form:has([value=Subscribe]) button")
	b.sees("sending to https://elsewhere.example is not allowed")
	b.fill("[name=AlarmName]", evil)
	b.fill("[name=Threshold]", "90")
	b.press("form:has([value=PutMetricAlarm]) button")
	b.sees("Alarm saved", evil, "DatabaseMemoryUsagePercentage above 90 for 5 min")
	b.press("button[name^=AlarmNames]")
	b.sees("Alarm deleted", "No alarms.")

	b.open(page + "cache?kind=group&id=shop")
	b.fill("[name=SnapshotName]", "before")
	b.press("form:has([name=SnapshotName]) button")
	b.sees("Backup started")
	harness.Eventually(b, harness.Patience, "the backup is there", func() (bool, string) {
		b.open(page + "backups")
		return strings.Contains(b.text(), "available"), b.text()
	})
	b.open(page + "cache?kind=group&id=shop")
	b.until("document.querySelector('#cache dd').innerText == 'available'") // a moment after the backup
	b.press("button[name=NodeGroupId]")
	b.sees("a replica replaces the primary")
	b.until("[...document.querySelectorAll('#cache tbody tr')].some(r => r.innerText.includes('shop-002') && r.innerText.includes('primary'))")
	b.until("document.querySelector('#cache dd').innerText == 'available'")
	b.until("document.querySelector('button[name=PrimaryClusterId][value=shop-001]') != null") // the former one is back
	b.press("button[name=PrimaryClusterId][value=shop-001]")
	b.sees("Modification started")
	b.until("[...document.querySelectorAll('#cache tbody tr')].some(r => r.innerText.includes('shop-001') && r.innerText.includes('primary'))")
	b.until("document.querySelector('#cache dd').innerText == 'available'")
	b.fill("[name=ClusterMode]", "compatible")
	b.press("form:has([name=ClusterMode]) button")
	harness.Eventually(b, harness.Patience, "the group is on its way to cluster mode", func() (bool, string) {
		b.open(page + "cache?kind=group&id=shop")
		modes := b.eval("[...document.querySelector('[name=ClusterMode]').options].map(o => o.text).join(' ')")
		return modes == "compatible enabled disabled" && b.eval("document.querySelector('#cache dd').innerText") == "available", modes
	})
	b.open(page + "events")
	b.sees("shop", "before")

	b.open(page + "cache?kind=group&id=shop")
	b.press("form:has([value=DeleteReplicationGroup]) button")
	b.sees("The cache is being deleted")
	shows("No caches.")
	b.wrong = nil // pages that were asked for before the service was there
}
