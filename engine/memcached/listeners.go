// Listeners that are restricted to one protocol, as with -l proto[ascii]:127.0.0.1.

package memcached

import (
	"net"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
)

// listener is an entry of bind that names a protocol.
type listener struct {
	ip     net.IP // nil for a wildcard address or a host name
	port   int
	speaks protocols
}

// newListeners parses bind. It skips invalid entries, which are reported when the sockets are opened.
func newListeners(conf *config.Settings) (list []listener) {
	for _, word := range strings.Fields(conf.Get("bind")) {
		protocol, word, err := config.CutProtocol(strings.TrimPrefix(word, "notls:"))
		if err != nil || protocol == "" {
			continue
		}
		l := listener{port: int(conf.Int("port")), speaks: speaks(protocol)}
		if _, rest, tagged := strings.Cut(word, "]:"); tagged && strings.HasPrefix(word, "tag[") {
			word = rest
		}
		word = strings.TrimPrefix(word, "-")
		if host, port, err := net.SplitHostPort(word); err == nil {
			word = host
			l.port, _ = strconv.Atoi(port)
		}
		if ip := net.ParseIP(strings.Trim(word, "[]")); ip != nil && !ip.IsUnspecified() {
			l.ip = ip
		}
		list = append(list, l)
	}
	return list
}

// speaks returns the protocols that a setting's value allows.
func speaks(protocol string) protocols {
	switch protocol {
	case "ascii":
		return speakText
	case "binary":
		return speakBinary
	}
	return speakText | speakBinary
}

// spokenBy returns the protocols that a connection may use, by its local address. A listener's protocol cannot bypass
// authentication. In-process connections use the text protocol, and its token authentication even if SASL is on.
func (e *Engine) spokenBy(c *engine.Conn) protocols {
	if c.Inside() {
		return speakText
	}
	if len(e.listeners) == 0 || e.auth.required {
		return e.auth.speaks
	}
	if at, ok := c.Local().(*net.TCPAddr); ok {
		for _, l := range e.listeners {
			if l.port == at.Port && (l.ip == nil || l.ip.Equal(at.IP)) {
				return l.speaks
			}
		}
	}
	return e.auth.speaks
}
