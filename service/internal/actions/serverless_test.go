//go:build linux

// The actions of serverless caches, through the command line.

package actions

import (
	"testing"

	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/state/statetest"
)

// settleServerless does what the controller would.
func settleServerless(t *testing.T, s *state.State, name string) {
	t.Helper()
	statetest.Must[*records.Cache](t)(changeServerless(s, name, func(c *records.Cache) error {
		c.Status, c.Serverless.Modifying = records.StatusAvailable, false
		return nil
	}))
}

const (
	createShopServerless = "elasticache create-serverless-cache --serverless-cache-name Shop "
	modifyShopServerless = "elasticache modify-serverless-cache --serverless-cache-name shop "
)

func TestInvalidServerlessCaches(t *testing.T) {
	s := statetest.New(t)
	s.Options.Memory = 4 << 30
	aws := serve(t, s)
	for flags, code := range map[string]string{
		"--engine mysql": "InvalidParameterValue",
		"--engine redis --major-engine-version 6":                                       "InvalidParameterValue",
		"--engine redis --daily-snapshot-time 3:00":                                     "InvalidParameterValue",
		"--engine redis --snapshot-retention-limit 36":                                  "InvalidParameterValue",
		"--engine redis --security-group-ids sg-1":                                      "InvalidParameterValue",
		"--engine redis --user-group-id staff":                                          "UserGroupNotFound",
		"--engine memcached --user-group-id staff":                                      "InvalidParameterCombination",
		"--engine redis --cache-usage-limits ECPUPerSecond={Maximum=999}":               "InvalidParameterValue",
		"--engine redis --cache-usage-limits DataStorage={Maximum=-1,Unit=GB}":          "InvalidParameterValue",
		"--engine redis --cache-usage-limits DataStorage={Minimum=2,Unit=GB}":           "InsufficientCacheClusterCapacity",
		"--engine redis --cache-usage-limits ECPUPerSecond={Minimum=2000,Maximum=1000}": "InvalidParameterCombination",
	} {
		aws.want(createShopServerless+flags, "("+code+")")
	}
	aws.want("elasticache describe-serverless-caches", "")
	aws.want("elasticache describe-serverless-caches --serverless-cache-name shop", "(ServerlessCacheNotFoundFault)")
	aws.want(modifyShopServerless, "(ServerlessCacheNotFoundFault)")
}

func TestServerlessActions(t *testing.T) {
	s := statetest.New(t)
	s.Options.Memory = 4 << 30
	aws := serve(t, s)
	aws.aws("elasticache create-user-group --user-group-id staff --engine redis --user-ids default")
	aws.want(createShopServerless+"--engine redis --user-group-id staff --tags Key=team,Value=web --daily-snapshot-time 23:30 "+
		"--query ServerlessCache.[Status,MajorEngineVersion,Endpoint.Address,Endpoint.Port,ReaderEndpoint.Address,ReaderEndpoint.Port,DailySnapshotTime]",
		"creating 7 127.99.0.1 6379 127.99.0.1 6380 23:30")
	aws.want(createShopServerless+"--engine redis", "(ServerlessCacheAlreadyExistsFault)")
	aws.want(modifyShopServerless+"--description x", "(InvalidServerlessCacheStateFault)")
	aws.want("elasticache describe-user-groups --query UserGroups[0].ServerlessCaches", "shop")
	aws.want("elasticache delete-user-group --user-group-id staff", "(InvalidUserGroupState)")
	aws.want("elasticache add-tags-to-resource --resource-name "+s.ARN("serverlesscache", "shop")+" --tags Key=a,Value=b --query TagList[].Key", "a team")
	if tags := tagsByARN(s)[s.ARN("serverlesscache", "shop")]; len(tags) != 2 {
		t.Errorf("the tagging API has %v", tags)
	}

	settleServerless(t, s, "shop")
	aws.want(modifyShopServerless+"--engine memcached", "(InvalidParameterCombination)")
	aws.want(modifyShopServerless+"--cache-usage-limits DataStorage={Minimum=2,Unit=GB}", "(InsufficientCacheClusterCapacity)")
	aws.want(modifyShopServerless+"--cache-usage-limits DataStorage={Maximum=1,Unit=GB}", "(InvalidServerlessCacheStateFault)") // no node reports its size
	aws.want(modifyShopServerless+"--engine valkey --major-engine-version 8 --remove-user-group --cache-usage-limits DataStorage={Minimum=1,Unit=GB} "+
		"--query ServerlessCache.[Status,Engine,FullEngineVersion,CacheUsageLimits.DataStorage.Minimum]", "modifying valkey 8.2 1")
	if free := FreeMemory(s); free != 4<<30-2*records.NodeMemory(1<<30)-records.GatewayMemory {
		t.Errorf("%d bytes are free", free)
	}
	settleServerless(t, s, "shop")
	aws.want(modifyShopServerless+"--major-engine-version 7", "(InvalidParameterCombination)")
	aws.want("elasticache delete-user-group --user-group-id staff --query Status", "deleting")

	aws.want("elasticache create-serverless-cache --serverless-cache-name items --engine memcached --query ServerlessCache.[Engine,MajorEngineVersion,ReaderEndpoint.Port]", "memcached 1.6 11212")
	aws.want("elasticache describe-serverless-caches --max-results 1 --query ServerlessCaches[].ServerlessCacheName", "items")
	aws.want("elasticache delete-serverless-cache --serverless-cache-name shop --query ServerlessCache.Status", "deleting")
	aws.want("elasticache delete-serverless-cache --serverless-cache-name shop", "(InvalidServerlessCacheStateFault)")
}

func TestNodeBasedActionsDoNotSeeServerlessCaches(t *testing.T) {
	s := statetest.New(t)
	aws := serve(t, s)
	aws.aws(createShopServerless + "--engine valkey")
	settleServerless(t, s, "shop")
	before := s.ServerlessCaches().Rows["shop"]
	node := before.Shards[0].Primary
	for line, want := range map[string]string{
		"describe-replication-groups":                                                     "",
		"describe-cache-clusters":                                                         "",
		"delete-replication-group --replication-group-id shop":                            "(ReplicationGroupNotFoundFault)",
		"test-failover --replication-group-id shop --node-group-id 0001":                  "(ReplicationGroupNotFoundFault)",
		"create-snapshot --snapshot-name s --replication-group-id shop":                   "(ReplicationGroupNotFoundFault)",
		"delete-cache-cluster --cache-cluster-id " + node:                                 "(CacheClusterNotFound)",
		"reboot-cache-cluster --cache-node-ids-to-reboot 0001 --cache-cluster-id " + node: "(CacheClusterNotFound)",
	} {
		aws.want("elasticache "+line, want)
	}
	aws.want("elasticache create-replication-group --replication-group-id shop --cache-node-type cache.t4g.micro --query ReplicationGroup.MemberClusters", "shop-001")
	if s.ServerlessCaches().Rows["shop"] != before {
		t.Error("the record has changed")
	}
}

func TestServerlessEndpointsArePublished(t *testing.T) {
	s := statetest.New(t)
	s.Options.Advertise, s.Options.Domain = "192.0.2.1", "cache.example"
	serve(t, s).want(createShopServerless+"--engine redis --query ServerlessCache.[Endpoint.Address,ReaderEndpoint.Address]", "shop.serverless.cache.example shop.serverless.cache.example")
	c := s.ServerlessCaches().Rows["shop"]
	if ports := c.Public.Ports; len(ports) != 2 || ports[c.Serverless.Gateway.Address] == 0 || ports[c.ReaderAddress()] == 0 {
		t.Errorf("only the two endpoints should have ports: %v", ports)
	}
}

func TestServerlessNeedsCurrentHosts(t *testing.T) {
	s, _ := statetest.WithHosts(t, statetest.TwoZones)
	if err := s.RecordHost("2", records.Host{Address: "2"}); err != nil {
		t.Fatal(err)
	}
	serve(t, s).want(createShopServerless+"--engine redis", "(InvalidParameterCombination)")
}
