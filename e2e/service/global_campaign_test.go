// Global datastores under load and during outages, with and without cluster mode, at a round trip of 100 ms.

//go:build campaign

package service

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/xml"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// member is the group shop of a region, with a client.
type member struct {
	*region
	redis.UniversalClient
}

// datastore has its primary in us and a secondary in eu. Every shard has a replica in each region.
type datastore struct {
	*testing.T
	sharded bool
	us, eu  member
	link    *link
}

func inBothModes(t *testing.T, f func(d *datastore)) {
	t.Run("one-shard", func(t *testing.T) { f(newDatastore(t, false)) })
	t.Run("cluster-mode", func(t *testing.T) { f(newDatastore(t, true)) })
}

func newDatastore(t *testing.T, sharded bool) *datastore {
	us, eu := newRegion(t, "us-east-1"), newRegion(t, "eu-west-1")
	d := &datastore{T: t, sharded: sharded, link: connect(us, eu)}
	shape := []string{"NumCacheClusters=2"}
	if sharded {
		shape = []string{"NumNodeGroups=2", "ReplicasPerNodeGroup=1"}
	}
	us.Must("CreateReplicationGroup", append(shape, "ReplicationGroupId=shop", "ReplicationGroupDescription=primary", "CacheNodeType=cache.t4g.micro", "AutomaticFailoverEnabled=true")...)
	us.createDatastore()
	d.us = d.connectTo(us, us.Available("shop"))
	us.fill(d.us, 100, "initial")
	d.eu = d.connectTo(eu, eu.join())
	d.ready(d.us, d.us, d.eu)
	eu.keeps(d.eu, 100, "initial")
	return d
}

// connectTo returns a client that does not retry, so that it reports every refusal.
func (d *datastore) connectTo(r *region, g *group) member {
	if !d.sharded {
		return member{r, r.client(g.Shards[0].Primary)}
	}
	c := redis.NewClusterClient(&redis.ClusterOptions{Addrs: []string{g.Front.String()}, ReadTimeout: harness.Patience, MaxRetries: -1, MaxRetryBackoff: 10 * time.Millisecond})
	d.Cleanup(func() { _ = c.Close() })
	return member{r, c}
}

// ready waits until all members agree on the primary.
func (d *datastore) ready(primary member, all ...member) {
	d.Helper()
	for _, m := range all {
		m.DatastoreReady(datastoreID, primary.name, len(all))
		m.Available("shop")
	}
}

// fullSyncs returns how many the nodes of some members have served.
func (d *datastore) fullSyncs(members ...member) (n int) {
	d.Helper()
	for _, m := range members {
		for _, sh := range m.Available("shop").Shards {
			for _, node := range sh.Members {
				text, err := m.client(node.Endpoint).Info(context.Background(), "stats").Result()
				found := regexp.MustCompile(`sync_full:(\d+)`).FindStringSubmatch(text)
				if found == nil {
					d.Fatalf("INFO of %s: %v", node.ID, err)
				}
				count, _ := strconv.Atoi(found[1])
				n += count
			}
		}
	}
	return n
}

// sets is the number of keys over which a writer spreads its values, so that they reach all shards.
const sets = 16

// writer adds values to sets in the first region that accepts them, and records the longest time without success.
type writer struct {
	*harness.Writer
	prefix string
	pause  time.Duration // read it after Stop
}

func (d *datastore) startWriter(prefix string, regions ...member) *writer {
	w, last, n := &writer{prefix: prefix}, time.Now(), 0
	w.Writer = harness.StartWriter(d, func(value string) (err error) {
		n++
		for range regions {
			if err = regions[0].SAdd(context.Background(), fmt.Sprint(prefix, n%sets), value).Err(); err == nil {
				w.pause, last = max(w.pause, time.Since(last)), time.Now()
				return nil
			}
			regions = append(regions[1:], regions[0])
		}
		return err
	})
	w.Await(d)
	return w
}

func (w *writer) stored(m member) (values []string, err error) {
	for i := range sets {
		some, err := m.SMembers(context.Background(), fmt.Sprint(w.prefix, i)).Result()
		if err != nil {
			return nil, err
		}
		values = append(values, some...)
	}
	slices.Sort(values)
	return values, nil
}

// check stops the writer, and expects all acknowledged values in the primary region, and the same values in the others.
func (d *datastore) check(w *writer, primary member, secondaries ...member) {
	d.Helper()
	w.Await(d)
	w.Stop()
	var want []string
	harness.Eventually(d, harness.Patience, "the primary region is readable", func() (bool, string) {
		var err error
		want, err = w.stored(primary)
		return err == nil, fmt.Sprint(err)
	})
	w.Check(d, want)
	for _, m := range secondaries {
		harness.Eventually(d, harness.Patience, m.name+" has the data of "+primary.name, func() (bool, string) {
			got, err := w.stored(m)
			return slices.Equal(got, want), fmt.Sprintf("%d of %d values, %v", len(got), len(want), err)
		})
	}
}

// lagMetric returns the largest value of GlobalDatastoreReplicationLag since a time, once it has been published.
func (m member) lagMetric(from time.Time) time.Duration {
	m.Helper()
	var out struct {
		Maxima []float64 `xml:"GetMetricStatisticsResult>Datapoints>member>Maximum"`
	}
	harness.Eventually(m.T, twoMinutes, "the lag is published", func() (bool, string) {
		text, err := m.Ask("GetMetricStatistics", cloudWatch, "Namespace=AWS/ElastiCache", "MetricName=GlobalDatastoreReplicationLag",
			"Dimensions.member.1.Name=ReplicationGroupId", "Dimensions.member.1.Value=shop", "Period=60", "Statistics.member.1=Maximum",
			"StartTime="+from.UTC().Format(time.RFC3339), "EndTime="+from.Add(time.Hour).UTC().Format(time.RFC3339))
		return err == nil && xml.Unmarshal(text, &out) == nil && len(out.Maxima) > 0, fmt.Sprint(err)
	})
	return time.Duration(slices.Max(out.Maxima) * float64(time.Second))
}

// duration returns the value of an environment variable such as 1h.
func duration(t *testing.T, name, otherwise string) time.Duration {
	d, err := time.ParseDuration(cmp.Or(os.Getenv(name), otherwise))
	if err != nil {
		t.Fatal(name, err)
	}
	return d
}

// load writes 20,000 values of 100 bytes a second, in batches that end with their number. It returns when each was sent.
func (d *datastore) load(length time.Duration) (sent []time.Time) {
	const period, batch = 10 * time.Millisecond, 200
	value, begun := strings.Repeat("x", 100), time.Now()
	for n := 0; n < int(length/period); n++ {
		time.Sleep(time.Until(begun.Add(time.Duration(n) * period)))
		p := d.us.Pipeline()
		for i := range batch - 1 {
			p.Set(context.Background(), "load"+strconv.Itoa((n*batch+i)%100_000), value, 0)
		}
		p.Set(context.Background(), "batch", n, 0)
		sent = append(sent, time.Now())
		if _, err := p.Exec(context.Background()); err != nil {
			d.Fatal(err)
		}
	}
	if rate := float64(len(sent)*batch) / time.Since(begun).Seconds(); rate < 19_500 {
		d.Errorf("the load has reached only %.0f writes a second", rate)
	}
	return sent
}

func TestGlobalLag(t *testing.T) {
	inBothModes(t, func(d *datastore) {
		var (
			mu   sync.Mutex
			seen []time.Time // when each batch was first read in the secondary
		)
		reader := harness.StartWriter(d, func(string) error {
			n, err := d.eu.Get(context.Background(), "batch").Int()
			mu.Lock()
			defer mu.Unlock()
			for err == nil && len(seen) <= n {
				seen = append(seen, time.Now())
			}
			return err
		})
		begun := time.Now()
		sent := d.load(duration(d.T, "CACHESRV_LOAD", "2m"))
		harness.Eventually(d, harness.Patience, "the last batch arrives", func() (bool, string) {
			mu.Lock()
			defer mu.Unlock()
			return len(seen) == len(sent), fmt.Sprint(len(seen))
		})
		reader.Stop()
		lags := make([]time.Duration, len(sent))
		for i := range sent {
			lags[i] = seen[i].Sub(sent[i]).Round(time.Millisecond)
		}
		slices.Sort(lags)
		median, p99, worst, metric := lags[len(lags)/2], lags[len(lags)*99/100], lags[len(lags)-1], d.eu.lagMetric(begun)
		d.Logf("lag: median %v, p99 %v, maximum %v; the metric's maximum is %v", median, p99, worst, metric)
		if p99 >= 300*time.Millisecond {
			d.Errorf("the p99 of the lag is %v", p99)
		}
		if metric < roundTrip/2 || metric > worst+3*roundTrip {
			d.Errorf("the metric reports %v, but the client has measured %v to %v", metric, lags[0], worst)
		}
	})
}

func TestGlobalPlannedFailover(t *testing.T) {
	inBothModes(t, func(d *datastore) {
		syncs, from, to := d.fullSyncs(d.us, d.eu), d.us, d.eu
		for round := range 4 {
			w := d.startWriter(fmt.Sprint("round", round, ":"), from, to)
			[]member{from, to}[round/2].Must("FailoverGlobalReplicationGroup", to.promotion()...)
			d.ready(to, from, to)
			d.check(w, to, from)
			if d.Logf("to %s: %v without a writer", to.name, w.pause.Round(time.Millisecond)); w.pause >= 5*time.Second {
				d.Error("that is too long")
			}
			from, to = to, from
		}
		if now := d.fullSyncs(d.us, d.eu); now != syncs {
			d.Errorf("the failovers have caused %d full syncs", now-syncs)
		}
	})
}

// events returns the events of a region as XML.
func (r *region) events() string {
	r.Helper()
	text, err := r.Ask("DescribeEvents")
	if err != nil {
		r.Fatal(err)
	}
	return string(text)
}

// force promotes a member as soon as its service allows that.
func (m member) force() {
	m.Helper()
	begun := time.Now()
	harness.Eventually(m.T, harness.Patience, "the failover is forced", func() (bool, string) {
		_, err := m.Ask("FailoverGlobalReplicationGroup", m.promotion()...)
		return err == nil, fmt.Sprint(err)
	})
	m.fill(m, 100, "forced")
	m.Logf("%s accepts writes %s after the cut", m.name, since(begun))
}

func TestGlobalForcedFailover(t *testing.T) {
	inBothModes(t, func(d *datastore) {
		d.link.cut.Store(true)
		if err := d.us.Set(context.Background(), "orphan", "never-replicated", 0).Err(); err != nil {
			d.Fatal(err)
		}
		stale := d.startWriter("stale:", d.us)
		d.eu.force()
		w := d.startWriter("new:", d.eu)
		d.link.cut.Store(false)
		d.ready(d.eu, d.eu, d.us)
		stale.Stop()
		if err := d.us.Set(context.Background(), "late", "write", 0).Err(); err == nil || !strings.HasPrefix(err.Error(), "READONLY") {
			d.Errorf("a write in the old primary region: %v", err)
		}
		d.check(w, d.eu, d.us)
		d.us.keeps(d.us, 100, "forced")
		for _, m := range []member{d.us, d.eu} {
			if values, err := stale.stored(m); err != nil || len(values) > 0 || m.Exists(context.Background(), "orphan").Val() != 0 {
				d.Errorf("%s has %d writes of the old primary region: %v", m.name, len(values), err)
			}
		}
		harness.Eventually(d, harness.Patience, "an event names a copy with the unreplicated write", func() (bool, string) {
			events := d.us.events()
			for _, name := range regexp.MustCompile(`[\w.-]+\.rdb`).FindAllString(events, -1) {
				paths, _ := filepath.Glob(filepath.Join(d.us.dir, "nodes", "*", name))
				for _, path := range paths {
					if data, _ := os.ReadFile(path); strings.Contains(string(data), "never-replicated") {
						return true, ""
					}
				}
			}
			return false, events
		})
	})
}

// The writes of the outage exceed the replication backlog in memory. CACHESRV_OUTAGE sets its length.
func TestGlobalOutage(t *testing.T) {
	inBothModes(t, func(d *datastore) {
		w, syncs := d.startWriter("w:", d.us), d.fullSyncs(d.us, d.eu)
		d.link.cut.Store(true)
		cut, value := time.Now(), strings.Repeat("x", 10<<10)
		for n := range 10_000 {
			if err := d.us.Set(context.Background(), fmt.Sprint("bulk", n%100), value, 0).Err(); err != nil {
				d.Fatal(err)
			}
		}
		time.Sleep(time.Until(cut.Add(duration(d.T, "CACHESRV_OUTAGE", "2m"))))
		if metric, outage := d.eu.lagMetric(cut), time.Since(cut); metric < outage-70*time.Second || metric > outage+time.Second {
			d.Errorf("after an outage of %v the metric reports a lag of %v", outage, metric)
		}
		d.link.cut.Store(false)
		healed := time.Now()
		d.check(w, d.us, d.eu)
		d.Logf("caught up with 100 MB %s after an outage of %v", since(healed), healed.Sub(cut).Round(time.Second))
		d.ready(d.us, d.us, d.eu)
		if now := d.fullSyncs(d.us, d.eu); now != syncs {
			d.Errorf("the outage has caused %d full syncs", now-syncs)
		}
	})
}

// Restarts of the services and switchovers within a region interrupt the tunnels.
func TestGlobalLocalFailures(t *testing.T) {
	inBothModes(t, func(d *datastore) {
		w, syncs := d.startWriter("w:", d.us), d.fullSyncs(d.us, d.eu)
		for _, m := range []member{d.us, d.eu} {
			m.kill()
			w.Await(d)
			m.start()
			g := m.Available("shop")
			replica := g.Shards[0].Members[slices.IndexFunc(g.Shards[0].Members, func(n harness.Member) bool { return n.Role != "primary" })]
			m.Must("ModifyReplicationGroup", "ReplicationGroupId=shop", "PrimaryClusterId="+replica.ID, "ApplyImmediately=true")
			if now := m.Available("shop").Primary().ID; now != replica.ID {
				d.Errorf("the primary in %s is %s, want %s", m.name, now, replica.ID)
			}
			d.ready(d.us, d.us, d.eu)
		}
		d.check(w, d.us, d.eu)
		if now := d.fullSyncs(d.us, d.eu); now != syncs {
			d.Errorf("%d full syncs", now-syncs)
		}
		d.us.failover("shop")
		d.eu.failover("shop")
		d.check(d.startWriter("later:", d.us), d.us, d.eu)
	})
}

// The regions have different certificate authorities, and the secondary inherits the token.
func TestGlobalEncryption(t *testing.T) {
	const token = "a-token-of-some-length"
	us, eu := newRegion(t, "us-east-1"), newRegion(t, "eu-west-1")
	connect(us, eu)
	create(us.service, "shop", "2", "TransitEncryptionEnabled=true", "AtRestEncryptionEnabled=true", "AuthToken="+token)
	us.createDatastore()
	eu.join()
	secure := func(r *region) member {
		authority, err := os.ReadFile(filepath.Join(r.dir, "ca.crt"))
		roots := x509.NewCertPool()
		if err != nil || !roots.AppendCertsFromPEM(authority) {
			t.Fatal("cannot read the CA:", err)
		}
		at := r.Available("shop").Shards[0].Primary
		c := redis.NewClient(&redis.Options{Addr: at.String(), Password: token, TLSConfig: &tls.Config{RootCAs: roots, ServerName: at.Address}, MaxRetries: -1})
		t.Cleanup(func() { _ = c.Close() })
		return member{r, c}
	}
	d := &datastore{T: t, us: secure(us), eu: secure(eu)}
	d.ready(d.us, d.us, d.eu)
	w := d.startWriter("w:", d.us, d.eu)
	us.Must("FailoverGlobalReplicationGroup", eu.promotion()...)
	d.ready(d.eu, d.us, d.eu)
	d.check(w, d.eu, d.us)
}

func TestGlobalThreeRegions(t *testing.T) {
	inBothModes(t, func(d *datastore) {
		r := newRegion(d.T, "ap-south-1")
		connect(d.us.region, r)
		toEU := connect(d.eu.region, r)
		ap := d.connectTo(r, r.join())
		d.ready(d.us, d.us, d.eu, ap)

		w := d.startWriter("planned:", d.us, d.eu)
		ap.Must("FailoverGlobalReplicationGroup", d.eu.promotion()...)
		d.ready(d.eu, d.us, d.eu, ap)
		d.check(w, d.eu, d.us, ap)

		// The primary region is lost for good.
		d.link.cut.Store(true)
		toEU.cut.Store(true)
		ap.force()
		d.check(d.startWriter("forced:", ap), ap, d.us)
		ap.disassociate(d.eu.region)
		d.ready(ap, ap, d.us)
		ap.command(true, "", "unpair", d.eu.name)
		d.us.command(true, "", "unpair", d.eu.name)
		d.check(d.startWriter("last:", ap), ap, d.us)
	})
}

func TestGlobalResharding(t *testing.T) {
	d := newDatastore(t, true)
	reshard := func(at, primary, secondary member, shards int, action string, more ...string) {
		t.Helper()
		begun, w := time.Now(), d.startWriter(action, primary)
		at.Must(action, append(more, "GlobalReplicationGroupId="+datastoreID, "ApplyImmediately=true", fmt.Sprint("NodeGroupCount=", shards))...)
		d.ready(primary, primary, secondary)
		t.Logf("%s took %s", action, since(begun))
		d.check(w, primary, secondary)
		secondary.keeps(secondary, 100, "initial")
		slots := func(m member) (list []string) {
			for _, sh := range m.Available("shop").Shards {
				list = append(list, sh.Slots)
			}
			return list
		}
		if a, b := slots(primary), slots(secondary); len(a) != shards || !slices.Equal(a, b) || slices.Contains(a, "") {
			t.Errorf("the regions have the slots %q and %q", a, b)
		}
	}
	reshard(d.us, d.us, d.eu, 3, "IncreaseNodeGroupsInGlobalReplicationGroup")
	d.us.Must("FailoverGlobalReplicationGroup", d.eu.promotion()...)
	d.ready(d.eu, d.us, d.eu)
	reshard(d.us, d.eu, d.us, 2, "DecreaseNodeGroupsInGlobalReplicationGroup", "GlobalNodeGroupsToRemove.GlobalNodeGroupId.1="+datastoreID+"-0001")
}
