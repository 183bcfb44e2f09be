// OTLP: the same samples, sent to a collector.

package monitoring

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/stat"
)

// Collector is where metrics are sent by OTLP over HTTP, as JSON.
type Collector struct {
	Address string            // without a path, /v1/metrics is meant
	Every   time.Duration     //
	Headers [][2]string       // of each request: names and values
	About   map[string]string // what tells this server from others: attributes of the resource
}

const pushTime = 10 * time.Second

// Push begins to send samples until Close. Nobody but the collector's address is called: redirects and proxies of the environment are not followed.
func (s *Server) Push(of Subject, to Collector) error {
	u, err := url.Parse(to.Address)
	if err != nil || u.Host == "" || u.Scheme != "http" && u.Scheme != "https" {
		return fmt.Errorf("%q is not a valid collector address: want http://host:4318", config.RedactURL(to.Address))
	}
	if u.Path == "" || u.Path == "/" {
		u.Path = "/v1/metrics"
	}
	p := &pusher{server: s, of: of, to: to, url: u.String(), encoder: newEncoder(of.Name, to.About, time.Now())}
	p.client = &http.Client{
		Timeout:       pushTime,
		Transport:     &http.Transport{MaxIdleConns: 1, IdleConnTimeout: 2 * max(to.Every, time.Second)},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	s.log.Info("Exporting metrics over OTLP", "address", config.RedactURL(u.String()), "every", to.Every.String())
	engine.Go("otlp", s.log, p.run)
	return nil
}

type pusher struct {
	server  *Server
	of      Subject
	to      Collector
	url     string
	client  *http.Client
	encoder *encoder
	failing bool
}

func (p *pusher) run() {
	tick := time.NewTicker(p.to.Every)
	defer tick.Stop()
	for {
		select {
		case <-p.server.ending.Done():
			return
		case <-tick.C:
		}
		err := p.push(p.server.ending)
		switch {
		case err != nil && !p.failing && p.server.ending.Err() == nil:
			p.server.log.Warn("cannot export metrics to the OTLP collector", "error", err)
		case err == nil && p.failing:
			p.server.log.Info("metrics export to the OTLP collector resumed")
		}
		p.failing = err != nil
	}
}

// push sends all samples as they are now. What does not arrive is not sent again: the next ones say as much.
func (p *pusher) push(ctx context.Context) error {
	var samples []stat.Sample
	if !p.server.read(func() { p.of.Samples(func(s stat.Sample) { samples = append(samples, s) }) }) {
		return nil
	}
	body, err := json.Marshal(p.encoder.message(samples, time.Now()))
	if err != nil {
		return err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, p.url, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	for _, h := range p.to.Headers {
		r.Header.Set(h[0], h[1])
	}
	answer, err := p.client.Do(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	text, _ := io.ReadAll(io.LimitReader(answer.Body, 64<<10))
	if answer.StatusCode/100 != 2 {
		return errors.New(answer.Status)
	}
	return rejected(text)
}

// rejected reads a collector's answer, which may say that it has taken a part only.
func rejected(answer []byte) error {
	var a struct {
		PartialSuccess struct {
			Rejected json.RawMessage `json:"rejectedDataPoints"`
			Message  string          `json:"errorMessage"`
		} `json:"partialSuccess"`
	}
	_ = json.Unmarshal(answer, &a) // some answer nothing, or in words
	if n := strings.Trim(string(a.PartialSuccess.Rejected), `"`); n != "" && n != "0" && n != "null" {
		return fmt.Errorf("%s data points were rejected: %s", n, a.PartialSuccess.Message)
	}
	return nil
}
