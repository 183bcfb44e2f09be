//go:build linux

// Service: wires the records, the controllers, the background tasks and the API together.

package service

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/engine/redis/backup"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/actions"
	"github.com/cachesrv/cachesrv/service/internal/audit"
	"github.com/cachesrv/cachesrv/service/internal/backups"
	"github.com/cachesrv/cachesrv/service/internal/controller"
	"github.com/cachesrv/cachesrv/service/internal/datadir"
	"github.com/cachesrv/cachesrv/service/internal/ec2"
	"github.com/cachesrv/cachesrv/service/internal/global"
	"github.com/cachesrv/cachesrv/service/internal/machine"
	"github.com/cachesrv/cachesrv/service/internal/monitor"
	"github.com/cachesrv/cachesrv/service/internal/peers"
	"github.com/cachesrv/cachesrv/service/internal/records"
	"github.com/cachesrv/cachesrv/service/internal/state"
	"github.com/cachesrv/cachesrv/service/internal/sts"
	"github.com/cachesrv/cachesrv/service/internal/tagging"
	"github.com/cachesrv/cachesrv/service/internal/zone"
	"github.com/cachesrv/cachesrv/service/metrics"
)

// Options are the flags of `cachesrv service`.
type Options struct {
	Dir       string         // absolute
	Program   string         // the cachesrv binary that nodes run
	Region    string         // appears in ARNs and zone names
	URL       string         // the API's URL as others reach it
	Addresses string         // the range of endpoint addresses, such as 127.10.0.0/16
	Memory    int64          // what all caches on this host may use together; 0 if unknown
	Buckets   backup.Account // the S3-compatible store; there is none without an Endpoint
	Log       hclog.Logger

	Advertise        string // the name or address at which every endpoint is served on a port of its own
	Ports            string // the range of those ports; empty for DefaultPorts
	Domain           string // the DNS zone in which endpoints have names
	DNS              string // the listen address for that zone
	IssueCertificate bool   // this host uses TLSConfig, so the CA must exist
	PeerListen       string // the listen address for paired regions; empty for none

	ReplaceAfter time.Duration // how long a host may be unreachable before its nodes are rebuilt elsewhere
	// DeferModifications makes changes without ApplyImmediately wait for the cache's maintenance window.
	DeferModifications bool
	// ServerlessShardSize is the average size in bytes above which a serverless cache gets more shards; 0 for 8 GiB.
	ServerlessShardSize int64
}

// DefaultPorts is the default of Options.Ports.
const DefaultPorts = state.DefaultPorts

// SigningPath is the URL path of the certificate with which subscribers verify messages.
const SigningPath = state.SigningPath

// Service is open until Close. The nodes keep running after that.
type Service struct {
	state   *state.State
	manager *controller.Manager
	lock    io.Closer // of the directory; nil if Hosts holds it
	audit   *audit.Log
	regions *peers.Listeners // nil if Hosts holds them
	zone    *zone.Server     // nil without a domain, or if Hosts serves it
}

// Open loads the records and adopts the running nodes. Only one service may use a directory.
func Open(o Options) (*Service, error) {
	normal, err := state.Options(o).Normalize()
	if err != nil {
		return nil, err
	}
	o = Options(normal)
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return nil, err
	}
	lock, err := datadir.Lock(o.Dir)
	if err != nil {
		return nil, err
	}
	regions, err := peers.Listen(o.PeerListen, o.Log)
	if err != nil {
		lock.Close()
		return nil, err
	}
	var names *zone.Server
	if o.Domain != "" {
		if names, err = zone.Listen(o.DNS, o.Domain, func() bool { return true }, o.Log); err != nil {
			regions.Close()
			lock.Close()
			return nil, err
		}
	}
	s, err := start(o, machine.NewLocal(o.Dir, o.Program, o.Log), nil)
	if err != nil {
		names.Close()
		regions.Close()
		lock.Close()
		return nil, err
	}
	s.regions = regions
	regions.Start(s.state.Mesh.Serve)
	s.state.Start("upstream addresses", func() { regions.Follow(s.state.Ctx, s.state.View) })
	if s.lock, s.zone = lock, names; names != nil {
		self := map[string]*records.Host{"": {Advertise: o.Advertise}}
		s.state.Start("DNS zone", func() { s.state.Follow(func() { names.Update("", self, s.state.Caches()) }) })
	}
	return s, nil
}

// start opens the service in a locked directory. fleet is nil for a single host.
func start(o Options, local *machine.Local, fleet state.Fleet) (*Service, error) {
	s, err := state.Open(state.Options(o), local, fleet)
	if err != nil {
		return nil, err
	}
	_ = s.PublishEndpoints() // before the first request; WatchEndpoints retries and logs a failure
	if err := global.Repair(s); err != nil {
		s.Close()
		return nil, err
	}
	manager := controller.StartManager(s)
	s.Start("access keys", manager.WatchAccessKeys)
	s.Start("endpoints", s.WatchEndpoints)
	backups.Resume(s)
	s.Start("snapshot schedule", func() { backups.RunSchedule(s) })
	s.Start("metrics", func() { monitor.CollectMetrics(s, actions.NewScaler(s).Scale) })
	s.Start("maintenance windows", func() { actions.RunMaintenance(s) })
	s.Start("log delivery", func() { monitor.DeliverLogs(s) })
	s.Start("certificate authority", s.WatchAuthority)
	s.Start("notifications", s.PublishNotifications)
	actions.StartGlobal(s)
	s.Mesh.Prepare() // before the first request
	s.Start("regions", s.Mesh.Run)
	return &Service{state: s, manager: manager, audit: &audit.Log{Dir: filepath.Join(o.Dir, datadir.AuditDir, s.HostID()), Fallback: o.Log}}, nil
}

// Close stops the service and waits for its goroutines. The nodes keep running.
func (s *Service) Close() {
	s.zone.Close()
	s.state.Close()
	if s.lock != nil {
		s.regions.Close()
		s.lock.Close()
	}
}

// Actions returns the supported actions of ElastiCache. Package api answers the others.
func (s *Service) Actions() api.Table { return actions.ElastiCache(s.state) }

// MetricActions returns the supported actions of CloudWatch.
func (s *Service) MetricActions() api.Table { return actions.CloudWatch(s.state) }

// LogActions returns the supported actions of CloudWatch Logs.
func (s *Service) LogActions() api.Table { return actions.Logs(s.state) }

// ScalingActions returns the supported actions of Application Auto Scaling.
func (s *Service) ScalingActions() api.Table { return actions.AutoScaling(s.state) }

// TopicActions returns the supported actions of SNS.
func (s *Service) TopicActions() api.Table { return actions.SNS(s.state) }

// Audit appends an entry to the audit log.
func (s *Service) Audit(e api.AuditEntry) { s.audit.Append(e) }

// AddRelatedAPIs adds the supported actions of EC2, STS and the tagging API to a server, and returns it.
func (s *Service) AddRelatedAPIs(to *api.Server) *api.Server {
	return to.Add(ec2.Model, actions.EC2(s.state)).Add(sts.Model, actions.STS()).Add(tagging.Model, actions.Tagging(s.state))
}

// Unreachable returns a warning if a remote caller cannot reach some of the endpoints, and otherwise "".
func (s *Service) Unreachable(endpoints []api.Endpoint) string {
	return s.state.LoopbackWarning(endpoints)
}

// Latest returns the most recent key metrics of each cache.
func (s *Service) Latest() map[string]metrics.Glance { return s.state.Metrics.Latest(time.Now()) }

// HasTopic reports whether a topic exists.
func (s *Service) HasTopic(arn string) bool { return s.state.HasTopic(arn) }

// Publish sends a message to all subscribers of a topic.
func (s *Service) Publish(arn, subject, text string) error {
	return s.state.Publish(arn, subject, text)
}

// ServeSigning responds with the public certificate at SigningPath.
func (s *Service) ServeSigning(w http.ResponseWriter, r *http.Request) { s.state.ServeSigning(w, r) }
