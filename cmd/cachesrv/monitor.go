// Starting the HTTP endpoints and the OTLP exporter.

package main

import (
	"crypto/tls"
	"errors"
	"net"
	"os"
	"slices"
	"strconv"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/certs"
	"github.com/cachesrv/cachesrv/engine/monitoring"
)

// openMonitoring serves HTTP at http-port and http-bind, and exports metrics to otlp-endpoint. The caller closes it
// before the store.
func openMonitoring(s *config.Settings, server *engine.Server, personality engine.Engine, log hclog.Logger) (*monitoring.Server, error) {
	subject := monitoring.Subject{
		Console: openConsole(s, server, personality, log),
		Name:    personality.Name(),
		Samples: personality.Samples,
		Answers: server.Answers,
		Waits:   notReady(personality),
		Admits:  server.Admits,
	}
	m := monitoring.New(subject, log)
	if to := s.Get("otlp-endpoint"); to != "" {
		headers, _ := config.Headers(s.Get("otlp-headers")) // the setting has checked them
		err := m.Push(subject, monitoring.Collector{Address: to, Every: seconds(s, "otlp-interval"), Headers: headers, About: aboutServer(s)})
		if err != nil {
			m.Close()
			return nil, &config.Error{Where: s.Source("otlp-endpoint"), Setting: "otlp-endpoint", Err: err}
		}
	}
	port := s.Int("http-port")
	if port == 0 {
		return m, nil
	}
	setting := "bind"
	if s.Get("http-bind") != "" {
		setting = "http-bind"
	}
	list, err := httpAddresses(s.Get(setting), port)
	if err != nil {
		m.Close()
		return nil, &listenError{"tcp", s.Get(setting), setting, s.Source(setting), err}
	}
	secure, err := httpTLS(s, log)
	if err != nil {
		m.Close()
		return nil, err
	}
	for _, a := range list {
		if err := m.ListenTLS(a.network, a.hostPort, secure); err != nil && (!a.optional || !missingHere(err)) {
			m.Close()
			return nil, &listenError{"tcp", a.hostPort, "http-port", s.Source("http-port"), err}
		}
	}
	return m, nil
}

// httpTLS returns the TLS configuration of http-port, or nil for plain HTTP.
func httpTLS(s *config.Settings, log hclog.Logger) (secure *tls.Config, err error) {
	setting := "http-tls-cert-file"
	if cert, key := s.Get(setting), s.Get("http-tls-key-file"); cert != "" {
		secure, err = reloadingTLS(cert, key, log)
	} else if key != "" {
		setting, err = "http-tls-key-file", errors.New("it needs http-tls-cert-file")
	}
	if err != nil {
		return nil, &config.Error{Where: s.Source(setting), Setting: setting, Err: err}
	}
	return secure, nil
}

// reloadingTLS returns a server configuration that follows changes of the certificate's files.
func reloadingTLS(cert, key string, log hclog.Logger) (*tls.Config, error) {
	keeper := certs.NewKeeper(log.Named("https"))
	commit, err := keeper.Prepare(certs.Files{Cert: absolutePath(cert), Key: absolutePath(key)})
	if err != nil {
		return nil, err
	}
	commit()
	return &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return keeper.Config(), nil }}, nil
}

// aboutServer returns the OpenTelemetry resource attributes that identify this server.
func aboutServer(s *config.Settings) map[string]string {
	about := map[string]string{"service.name": "cachesrv", "service.version": config.Version}
	if host, err := os.Hostname(); err == nil {
		about["host.name"] = host
		about["service.instance.id"] = host + ":" + s.Get("port")
	}
	return about
}

// httpAddresses returns the distinct addresses in bind. It ignores their ports, which belong to the cache protocol.
func httpAddresses(bind string, port int64) (list []address, err error) {
	all, err := addresses(bind, port)
	for _, a := range all {
		host, _, err := net.SplitHostPort(a.hostPort)
		if err != nil {
			return nil, err
		}
		a.hostPort = net.JoinHostPort(host, strconv.FormatInt(port, 10))
		if !slices.ContainsFunc(list, func(b address) bool { return b.network == a.network && b.hostPort == a.hostPort }) {
			list = append(list, a)
		}
	}
	return list, err
}

// notReady returns the function by which both engines report why they are not ready.
func notReady(personality engine.Engine) func() string {
	return personality.(interface{ NotReady() string }).NotReady
}
