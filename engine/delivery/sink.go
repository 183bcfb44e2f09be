// Sinks: the destinations of log lines.

package delivery

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
)

// open parses a destination: a path, syslog, syslog://host, http:// or https://. name is the destination without its
// password.
func open(destination string, json bool) (to sink, name string, err error) {
	if destination == "syslog" {
		return localSyslog("cachesrv", "user"), destination, nil
	}
	if !strings.Contains(destination, "://") {
		return file(destination), destination, nil
	}
	u, err := url.Parse(destination)
	if err != nil || u.Host == "" {
		return nil, "", fmt.Errorf("%q is not a valid address", config.RedactURL(destination))
	}
	switch u.Scheme {
	case "http", "https":
		return newWeb(u, json), config.RedactURL(destination), nil
	case "syslog":
		port := u.Port()
		if port == "" {
			port = "514"
		}
		return &syslog{network: "udp", address: net.JoinHostPort(u.Hostname(), port), ident: "cachesrv", facility: facilities["user"]}, destination, nil
	}
	return nil, "", fmt.Errorf("%q: want a path, syslog, syslog://host, http:// or https://", config.RedactURL(destination))
}

// file appends to a file. It is reopened for each batch, so it may be rotated at any time.
type file string

func (path file) send(_ context.Context, lines []line) (done int, err error) {
	f, err := os.OpenFile(string(path), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o640)
	if err != nil {
		return 0, err
	}
	info, err := f.Stat()
	if err == nil {
		if _, err = f.Write(join(lines)); err != nil && info.Mode().IsRegular() {
			_ = f.Truncate(info.Size()) // removes a partial line; the batch is retried
		}
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return 0, err
	}
	return len(lines), nil
}

func join(lines []line) []byte {
	var b []byte
	for _, l := range lines {
		b = append(b, l.text...)
	}
	return b
}

// web posts batches of lines. It connects only to its configured address: it follows no redirects and ignores proxy
// variables.
type web struct {
	address string
	kind    string
	client  *http.Client
}

func newWeb(u *url.URL, json bool) *web {
	w := &web{address: u.String(), kind: "text/plain; charset=utf-8"}
	if json {
		w.kind = "application/x-ndjson"
	}
	w.client = &http.Client{
		Timeout:       10 * time.Second,
		Transport:     &http.Transport{MaxIdleConns: 1, IdleConnTimeout: time.Minute},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return w
}

func (w *web) send(ctx context.Context, lines []line) (done int, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, w.address, bytes.NewReader(join(lines)))
	if err != nil {
		return 0, err
	}
	r.Header.Set("Content-Type", w.kind)
	response, err := w.client.Do(r)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	_, _ = io.CopyN(io.Discard, response.Body, 64<<10) // drained so that the connection can be reused
	switch code := response.StatusCode; {
	case code/100 == 2:
		return len(lines), nil
	case code/100 == 4 && code != http.StatusRequestTimeout && code != http.StatusTooManyRequests:
		return 0, &refusedError{response.Status}
	}
	return 0, errors.New(response.Status)
}

// syslog sends each line as a message: in RFC 3164 format to the local logger, and in RFC 5424 format over the network.
type syslog struct {
	network, address string
	ident            string // the program's name in the messages
	facility         int
	conn             net.Conn
}

const maxSyslogBytes = 8 << 10

func localSyslog(ident, facility string) *syslog {
	return &syslog{network: "unixgram", address: "/dev/log", ident: ident, facility: facilities[facility]}
}

// facilities maps the values of syslog-facility to syslog's codes.
var facilities = map[string]int{"user": 1, "local0": 16, "local1": 17, "local2": 18, "local3": 19, "local4": 20, "local5": 21, "local6": 22, "local7": 23}

// severity converts a log level to a syslog severity.
func severity(l hclog.Level) int {
	switch {
	case l >= hclog.Error:
		return 3
	case l == hclog.Warn:
		return 4
	case l == hclog.Info:
		return 6
	}
	return 7
}

func (s *syslog) send(ctx context.Context, lines []line) (done int, err error) {
	if s.conn == nil {
		dialer := net.Dialer{Timeout: 10 * time.Second}
		if s.conn, err = dialer.DialContext(ctx, s.network, s.address); err != nil {
			s.conn = nil
			return 0, err
		}
	}
	host, _ := os.Hostname()
	for _, l := range lines {
		if err = s.conn.SetWriteDeadline(time.Now().Add(time.Second)); err == nil {
			_, err = s.conn.Write(s.message(l, host, time.Now()))
		}
		if err != nil {
			_ = s.conn.Close()
			s.conn = nil
			return done, err
		}
		done++
	}
	return done, nil
}

func (s *syslog) message(l line, host string, now time.Time) []byte {
	text := bytes.TrimRight(l.text, "\n")
	text = text[:min(len(text), maxSyslogBytes)]
	priority, pid := strconv.Itoa(s.facility<<3|severity(l.level)), strconv.Itoa(os.Getpid())
	if s.network == "udp" {
		if host == "" {
			host = "-"
		}
		return append([]byte("<"+priority+">1 "+now.Format("2006-01-02T15:04:05.000000Z07:00")+" "+host+" "+s.ident+" "+pid+" - - "), text...)
	}
	return append([]byte("<"+priority+">"+now.Format(time.Stamp)+" "+s.ident+"["+pid+"]: "), text...)
}
