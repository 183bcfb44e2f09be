// Settings for the HTTP endpoints, and for exporting metrics and logs.

package config

import (
	"errors"
	"net/url"
	"strings"
)

func monitoringRows() []Row {
	return []Row{
		{Name: "http-port", Kind: Int(0, 65535), Default: "0", Engines: Both,
			Doc: "Port for `/metrics` (Prometheus), `/healthz` and `/readyz` over HTTP; 0: none. See [monitoring](monitoring.md)."},
		{Name: "http-bind", Kind: Words("addresses", checkBind), Default: "", Engines: Both,
			Doc: "Listen addresses for `http-port`, in the format of `bind`; empty: the same as `bind`."},
		{Name: "http-tls-cert-file", Kind: Text("path", nil), Engines: Both,
			Doc: "Certificate chain in PEM format. If it is set, `http-port` serves HTTPS only. The file is reloaded when it changes."},
		{Name: "http-tls-key-file", Kind: Text("path", nil), Engines: Both,
			Doc: "Private key of `http-tls-cert-file`; empty: that file contains it."},
		{Name: "http-console", Kind: Bool(), Default: "no", Engines: Both,
			Doc: "Serve the web console at `/console/` on `http-port`: metrics, keys, clients, settings and a command line. Remote users log in with the server's credentials. See [monitoring](monitoring.md#the-console)."},
		{Name: "metrics-prefixes", Kind: Int(0, 1000), Default: "20", Engines: Both, Live: true,
			Doc: "Number of key prefixes whose key counts and bytes are exported as metrics. The largest are listed and the rest are summed; 0: none. These prefixes are visible to anyone who can read the metrics."},
		{Name: "otlp-endpoint", Kind: Text("address", checkWeb), Engines: Both,
			Doc: "OpenTelemetry collector that receives all metrics (OTLP over HTTP), such as `http://collector:4318`; empty: none. The default path is `/v1/metrics`."},
		{Name: "otlp-interval", Kind: Int(1, 3600), Default: "60", Engines: Both,
			Doc: "Seconds between exports to the collector."},
		{Name: "otlp-headers", Kind: Text("name=value,name=value", checkHeaders), Engines: Both, Secret: true,
			Doc: "HTTP headers for the collector, such as a token."},
		{Name: "log-delivery", Kind: Text("path, syslog or address", checkDelivery), Engines: Both,
			Doc: "Additional log destination besides `logfile`: a file, the local `syslog`, a remote `syslog://host` (UDP, RFC 5424), or an `http://` or `https://` URL to which lines are posted. Delivery is asynchronous. While the destination is unavailable, up to 4 MB are buffered; further lines are dropped and counted."},
		{Name: "slowlog-delivery", Kind: Text("path, syslog or address", checkDelivery), Engines: Redis,
			Doc: "Destination for slow log entries, in the format of `log-delivery`. With `log-format json` they have the fields of ElastiCache's slow log."},
	}
}

// checkDelivery requires a path, syslog, or a URL with a supported scheme.
func checkDelivery(to string) error {
	if !strings.Contains(to, "://") {
		return nil
	}
	if u, err := url.Parse(to); err == nil && u.Host != "" && (u.Scheme == "syslog" || isWeb(u)) {
		return nil
	}
	return errors.New("must be a path, syslog, syslog://host, http://host/path or https://host/path")
}

func isWeb(u *url.URL) bool { return u.Scheme == "http" || u.Scheme == "https" }

func checkWeb(address string) error {
	if u, err := url.Parse(address); address != "" && (err != nil || u.Host == "" || !isWeb(u)) {
		return errors.New("must be http://host:port or https://host:port")
	}
	return nil
}

func checkHeaders(text string) error {
	_, err := Headers(text)
	return err
}

// Headers parses a value of otlp-headers. Special characters are percent-encoded, as in OpenTelemetry's environment
// variables.
func Headers(text string) (list [][2]string, err error) {
	for _, pair := range strings.Split(text, ",") {
		name, value, found := strings.Cut(pair, "=")
		if name = strings.TrimSpace(name); name == "" && !found {
			continue
		}
		value, err := url.PathUnescape(strings.TrimSpace(value))
		if !found || err != nil || !isToken(name) || strings.ContainsFunc(value, func(r rune) bool { return r < ' ' || r == 0x7f }) {
			return nil, errors.New("want name=value,name=value")
		}
		list = append(list, [2]string{name, value})
	}
	return list, nil
}

// isToken reports whether a text is a valid header name.
func isToken(name string) bool {
	return name != "" && !strings.ContainsFunc(name, func(r rune) bool { return r <= ' ' || r >= 0x7f || strings.ContainsRune(`"(),/:;<=>?@[\]{}`, r) })
}
