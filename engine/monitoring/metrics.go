// Metrics: samples in Prometheus's form.

package monitoring

import (
	"net/http"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/cachesrv/cachesrv/engine/stat"
)

// collector reads the subject's numbers anew for every scrape.
type collector struct {
	of     Subject
	server *Server
}

func (s *Server) metrics(of Subject) http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(&collector{of, s})
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{
		ErrorLog:            s.log.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Error}),
		ErrorHandling:       promhttp.ContinueOnError, // one bad metric does not take the others away
		MaxRequestsInFlight: 4,
		DisableCompression:  true, // it would cost more than the few kilobytes do
	})
}

// Describe names nothing in advance: which metrics there are depends on what the server does.
func (c *collector) Describe(chan<- *prometheus.Desc) {}

func (c *collector) Collect(to chan<- prometheus.Metric) {
	c.server.read(func() { c.collect(to) })
}

func (c *collector) collect(to chan<- prometheus.Metric) {
	help := map[string]string{} // of the first sample of a name: all must have the same
	c.of.Samples(func(s stat.Sample) {
		if known, seen := help[s.Name]; seen {
			s.Help = known
		}
		help[s.Name] = s.Help
		names, values := make([]string, len(s.Labels)), make([]string, len(s.Labels))
		for i, l := range s.Labels {
			names[i], values[i] = l.Name, l.Value
		}
		m, err := metricOf(prometheus.NewDesc(c.of.Name+"_"+s.Name, s.Help, names, nil), &s, values)
		if err != nil {
			c.server.log.Error("cannot export a metric", "name", s.Name, "error", err)
			return
		}
		to <- m
	})
}

func metricOf(d *prometheus.Desc, s *stat.Sample, labels []string) (prometheus.Metric, error) {
	switch s.Kind {
	case stat.KindHistogram:
		upTo, n := map[float64]uint64{}, uint64(0)
		for i, bound := range s.Histogram.Bounds {
			n += s.Histogram.Counts[i]
			upTo[bound] = n
		}
		return prometheus.NewConstHistogram(d, s.Histogram.Count(), s.Histogram.Sum, upTo, labels...)
	case stat.KindCounter:
		return prometheus.NewConstMetric(d, prometheus.CounterValue, s.Value, labels...)
	}
	return prometheus.NewConstMetric(d, prometheus.GaugeValue, s.Value, labels...)
}
