// The sub-command service: ElastiCache's API, running caches on this machine.

package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/spf13/cobra"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/config/cgroup"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/service"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/api/autoscaling"
	"github.com/cachesrv/cachesrv/service/api/cloudwatch"
	"github.com/cachesrv/cachesrv/service/api/sns"
	"github.com/cachesrv/cachesrv/service/console"
	"github.com/cachesrv/cachesrv/service/logs"
)

func serviceCommand() *cobra.Command {
	var o service.Options
	var at service.HostOptions
	var listen apiFlags
	var stopCaches bool
	var shardSize string
	var buckets accountFlags
	c := &cobra.Command{
		Use:   "service",
		Short: "Run a self-hosted service with the ElastiCache API",
		Long: `Run a self-hosted service with the ElastiCache API.

The service creates and manages replicated caches. Point ElastiCache tools and SDKs at its endpoint, as in
aws --endpoint-url http://127.0.0.1:4566; cachesrv aws uses it by default. Caches are separate processes: they keep running when the service
stops, and it adopts them again when it starts.`,
		Example: `  cachesrv service --dir=/var/lib/cachesrv
  cachesrv service --advertise=cache1.example             # other machines can use the caches
  cachesrv service --host=10.0.0.1                        # other hosts can join
  cachesrv service --join=10.0.0.1 --zone=us-east-1b      # join from another host
  cachesrv service stop --dir=/var/lib/cachesrv`,
		Args: noArguments,
		RunE: func(*cobra.Command, []string) error {
			o.Log = serviceLog()
			size, ok := config.ParseMemory(shardSize)
			if o.ServerlessShardSize = size; !ok || size < 32<<20 {
				return fmt.Errorf("--serverless-shard-size: %q is not a size of at least 32mb", shardSize)
			}
			if buckets.Endpoint != "" { // the environment's may be this service
				var err error
				if o.Buckets, err = buckets.whole(); err != nil {
					return err
				}
			}
			if err := runService(o, at, listen); err != nil || !stopCaches {
				return err
			}
			return stopServiceCaches(o.Dir)
		},
	}
	flags := c.Flags()
	listen.add(flags)
	flags.StringVar(&o.Advertise, "advertise", "", "name or address at which other machines reach this one; every endpoint gets a port of its own, on all interfaces")
	flags.StringVar(&o.Ports, "advertise-ports", service.DefaultPorts, "range of ports for --advertise")
	flags.StringVar(&o.Domain, "domain", "", "DNS zone in which endpoints get names, such as cache.example")
	flags.StringVar(&o.DNS, "dns-listen", ":4553", "listen address of the DNS server for --domain")
	flags.BoolVar(&stopCaches, "stop-caches", false, "shut down the caches cleanly when the service stops, as is needed in a container")
	flags.StringVar(&o.Region, "region", "us-east-1", "region used in resource names and availability zones")
	flags.StringVar(&o.PeerListen, "peer-listen", "", "listen address for the services of paired regions, such as :4568")
	flags.StringVar(&o.Addresses, "addresses", "127.10.0.0/16", "range of local addresses from which cache endpoints are allocated")
	flags.StringVar(&o.Dir, "dir", "/var/lib/cachesrv/service", "data directory of the service and all its caches")
	buckets.add(c) // where snapshots can go to, and come from
	flags.StringVar(&at.Address, "host", "", "address at which other hosts of the service reach this one; the default port is 4567")
	flags.StringSliceVar(&at.Join, "join", nil, "one or more hosts of an existing service to join")
	flags.StringVar(&at.Zone, "zone", "", "availability zone of this host, such as us-east-1a (the default)")
	flags.DurationVar(&o.ReplaceAfter, "replace-after", 5*time.Minute, "how long a host may be unreachable before its replicas are recreated on other hosts")
	flags.BoolVar(&o.DeferModifications, "defer-modifications", false, "let modifications without ApplyImmediately wait for the maintenance window, as in ElastiCache")
	flags.StringVar(&shardSize, "serverless-shard-size", "8gb", "average size of its shards above which a serverless cache gets more")
	stop := &cobra.Command{
		Use:   "stop",
		Short: "Shut down all caches cleanly after the service has stopped; its next start restarts them",
		Args:  noArguments,
		RunE:  func(*cobra.Command, []string) error { return stopServiceCaches(o.Dir) },
	}
	stop.Flags().StringVar(&o.Dir, "dir", "/var/lib/cachesrv/service", "data directory of the service")
	c.AddCommand(stop, serviceAllowCommand(), serviceHostsCommand(), serviceCostsCommand(), serviceRecoverCommand(), serviceCACommand(), serviceCertificateCommand())
	c.AddCommand(servicePairCommand(), serviceRegionsCommand(), serviceUnpairCommand())
	c.AddCommand(serviceTokenCommand(), serviceDrainCommand(), serviceUndrainCommand())
	return c
}

func stopServiceCaches(dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	ended, err := service.StopCaches(dir, serviceLog())
	if err == nil {
		fmt.Printf("%d servers stopped\n", ended)
	}
	return err
}

func serviceLog() hclog.Logger {
	return hclog.New(&hclog.LoggerOptions{Name: "service", Output: os.Stderr, Level: hclog.Info})
}

// runService serves the API until a signal comes.
func runService(o service.Options, at service.HostOptions, listen apiFlags) error {
	var err error
	if o.Dir, err = filepath.Abs(o.Dir); err != nil {
		return err
	}
	if o.Program, err = os.Executable(); err != nil {
		return err
	}
	o.Memory = cgroup.Available(os.DirFS("/"))
	o.IssueCertificate = listen.https != "" && listen.cert == ""
	listeners, err := listen.open(o)
	if err != nil {
		return err
	}
	for _, l := range listeners {
		defer l.Close()
	}
	l := listeners[0]
	o.URL = "http://" + l.Addr().String()
	routes, end, err := openService(o, at)
	if err != nil {
		return err
	}
	defer awaitEnd(end, time.Minute, o.Log)
	h := &http.Server{Handler: routes, ReadHeaderTimeout: 10 * time.Second, ErrorLog: o.Log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Warn})}
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	served := make(chan error, len(listeners))
	for _, l := range listeners {
		engine.Go("API", o.Log, func() { served <- h.Serve(l) })
	}
	for _, secure := range listeners[1:] {
		o.Log.Info("the API and the console are served over HTTPS", "address", secure.Addr().String())
	}
	o.Log.Info("ready: the API is served", "address", "http://"+l.Addr().String(), "console", "http://"+l.Addr().String()+console.Base+"/", "dir", o.Dir)
	if socket := os.Getenv(notifySocket); socket != "" {
		(&supervisor{socket: socket, log: o.Log}).ready()
	}
	select {
	case err = <-served:
	case <-signals:
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = h.Shutdown(ctx)
		o.Log.Info("stopping the service; its caches keep running")
	}
	if errors.Is(err, http.ErrServerClosed) {
		err = nil
	}
	return err
}

// awaitEnd calls end, but does not wait for it for ever: a server that was killed stays as long as its disk does not answer, and so does who waits for it.
func awaitEnd(end func(), most time.Duration, log hclog.Logger) {
	ended := make(chan struct{})
	engine.Go("end of the service", log, func() {
		defer close(ended)
		end()
	})
	select {
	case <-ended:
	case <-time.After(most):
		log.Error("stopping the service without waiting for responses from its servers", "waited", most.String())
	}
}

// openService opens a service on this host alone, or this host's part in one that has several. end closes it.
func openService(o service.Options, at service.HostOptions) (routes http.Handler, end func(), err error) {
	if _, err := service.Keys(o.Dir); err != nil { // later mistakes in the file are only logged
		return nil, nil, err
	}
	routesFor := func(s *service.Service, full, readOnly map[string]string) http.Handler {
		keys := map[string]string{} // all that can log in
		maps.Copy(keys, full)
		maps.Copy(keys, readOnly)
		access := api.Options{Keys: full, ReadOnlyKeys: readOnly, Audit: s.Audit, Unreachable: s.Unreachable, Log: o.Log}
		routes, answers := http.NewServeMux(), api.NewServer(s.Actions(), access).
			Add(cloudwatch.Model, s.MetricActions()).Add(autoscaling.Model, s.ScalingActions()).Add(sns.Model, s.TopicActions()).Add(logs.Model, s.LogActions())
		s.AddRelatedAPIs(answers)
		routes.HandleFunc("GET "+service.SigningPath, s.ServeSigning)
		routes.Handle("/", answers)
		routes.Handle(console.Base+"/", console.New(answers, s.Latest, keys, o.Log).WithNodes(consoleNodes(s)))
		return routes
	}
	serve := func(s *service.Service) http.Handler {
		return s.WithKeys(func(full, readOnly map[string]string) http.Handler { return routesFor(s, full, readOnly) })
	}
	if at.Address == "" && len(at.Join) == 0 && !service.HasHosts(o.Dir) {
		s, err := service.Open(o)
		if err != nil {
			return nil, nil, err
		}
		return serve(s), s.Close, nil
	}
	h, err := service.OpenHosts(o, at, serve)
	if err != nil {
		return nil, nil, err
	}
	return h, h.Close, nil
}
