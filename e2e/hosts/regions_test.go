//go:build linux && campaign

// A global datastore between a service of three hosts and a single-host one, while hosts are lost.

package hosts

import (
	"encoding/xml"
	"fmt"
	"slices"
	"testing"
	"time"
)

// trust pairs h with the service of another host, of which it is given only that host's address.
func (h *host) trust(other *host) {
	h.Helper()
	var own struct {
		Name        string `xml:"DescribePairedRegionsResult>RegionName"`
		Fingerprint string `xml:"DescribePairedRegionsResult>Fingerprint"`
	}
	text, err := other.Ask("DescribePairedRegions")
	if err == nil {
		err = xml.Unmarshal(text, &own)
	}
	if err != nil {
		h.Fatal(err)
	}
	h.Must("PairRegion", "RegionName="+own.Name, "Fingerprint="+own.Fingerprint, "Addresses.member.1="+other.Address+":4568")
}

func TestGlobalDatastoreLosesHosts(t *testing.T) {
	const id = "ldgnf-shop"
	hosts := newHosts(t, "a b c", "--peer-listen=:4568")
	eu := newHost(t, hosts[0].plug, "a", []string{"--region=eu-west-1", "--peer-listen=:4568"})
	eu.zone = "eu-west-1a"
	eu.start()
	eu.trust(hosts[0])
	hosts[1].trust(eu)
	hosts[1].Must("CreateReplicationGroup", "ReplicationGroupId=shop", "ReplicationGroupDescription=primary", "CacheNodeType=cache.t4g.micro", "NumCacheClusters=3", "AutomaticFailoverEnabled=true")
	west := hosts[1].Available("shop").Shards[0].Primary
	hosts[1].Must("CreateGlobalReplicationGroup", "GlobalReplicationGroupIdSuffix=shop", "PrimaryReplicationGroupId=shop")
	hosts[1].DatastoreReady(id, "us-east-1", 1)
	eu.Must("CreateReplicationGroup", "ReplicationGroupId=shop", "ReplicationGroupDescription=secondary", "GlobalReplicationGroupId="+id, "NumCacheClusters=2")
	east := eu.Available("shop").Shards[0].Primary

	for round, primary := range []string{"us-east-1", "us-east-1", "eu-west-1", "eu-west-1"} {
		if round == 2 {
			eu.Must("FailoverGlobalReplicationGroup", "GlobalReplicationGroupId="+id, "PrimaryRegion=eu-west-1", "PrimaryReplicationGroupId=shop")
		}
		eu.DatastoreReady(id, primary, 2)
		lost := leading(t, hosts)
		if round%2 == 1 {
			lost, _ = on(t, hosts, lost.Available("shop").Primary().ID)
		}
		other, begun := hosts[slices.IndexFunc(hosts, func(h *host) bool { return h != lost })], time.Now()
		lost.Unplug()
		lost.vanish()
		if value := fmt.Sprint(round); primary == "us-east-1" {
			other.write(west, "round", value)
			eu.reads(east, "round", value)
		} else {
			eu.write(east, "round", value)
			other.reads(west, "round", value)
		}
		t.Logf("round %d: a write was replicated %v after the loss of host %d", round, time.Since(begun).Round(time.Millisecond), lost.Number)
		lost.Plug()
		lost.start()
		lost.Available("shop")
	}
}
