// Signing and sending requests, and following pagination.

package awscli

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/config/bom"
	"github.com/cachesrv/cachesrv/service/api"
)

// DefaultEndpoint is the service on this machine.
const DefaultEndpoint = "http://127.0.0.1:4566"

// maxAnswer limits the size of a response.
const maxAnswer = 64 << 20

type client struct {
	http     *http.Client
	endpoint string
	region   string
	signing  string  // the service's name in signatures
	key      api.Key // without an ID requests are not signed
	warning  string  // the latest one from the service
}

// newClient takes the endpoint from the option, then from the AWS CLI's environment variables, and defaults to the
// local service.
func newClient(cmd *command, getenv func(string) string) (*client, error) {
	c := &client{
		endpoint: cmp.Or(cmd.endpoint, getenv(cmd.service.variable()), getenv("AWS_ENDPOINT_URL"), DefaultEndpoint),
		signing:  cmd.service.signing,
		region:   cmp.Or(cmd.region, getenv("AWS_REGION"), getenv("AWS_DEFAULT_REGION"), "us-east-1"),
	}
	at, err := url.Parse(c.endpoint)
	if err != nil || at.Host == "" || at.Scheme != "http" && at.Scheme != "https" {
		return nil, fmt.Errorf("Invalid endpoint: %s", config.RedactURL(c.endpoint)) //nolint:staticcheck // the original's words
	}
	if !cmd.noSign {
		if c.key, err = FindKey(cmd.profile, getenv); err != nil {
			return nil, err
		}
	}
	secure := &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: cmd.noVerify}
	if bundle := cmp.Or(cmd.authority, getenv("AWS_CA_BUNDLE")); bundle != "" && (cmd.authority != "" || at.Scheme == "https") {
		text, err := bom.ReadFile(bundle)
		if err != nil {
			return nil, err
		}
		secure.RootCAs = x509.NewCertPool()
		if !secure.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s contains no certificate", bundle)
		}
	}
	c.http = &http.Client{
		Timeout:   cmd.timeout,
		Transport: &http.Transport{TLSClientConfig: secure, Proxy: http.ProxyFromEnvironment, IdleConnTimeout: time.Minute},
		// Never leave the configured endpoint.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return c, nil
}

// call sends one request.
func (c *client) call(ctx context.Context, a *api.Action, form url.Values) (*answer, error) {
	body := form.Encode()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.endpoint, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded; charset=utf-8")
	if c.key.ID != "" {
		api.Sign(r, []byte(body), c.key, c.region, c.signing, time.Now())
	}
	response, err := c.http.Do(r)
	if err != nil {
		err = errors.Unwrap(err) // without the method and the address, which the next line has
		if c.endpoint == DefaultEndpoint {
			return nil, fmt.Errorf("Could not connect to the endpoint URL: %q: %w\nIs the service running? Start it with: cachesrv service", c.endpoint, err) //nolint:staticcheck // the original's words
		}
		return nil, fmt.Errorf("Could not connect to the endpoint URL: %q: %w", c.endpoint, err) //nolint:staticcheck // as above
	}
	defer response.Body.Close()
	c.warning = cmp.Or(response.Header.Get(api.WarningHeader), c.warning)
	text, err := io.ReadAll(io.LimitReader(response.Body, maxAnswer))
	if err != nil {
		return nil, err
	}
	return readAnswer(a, response.StatusCode, text)
}

// token is a position in a paginated list: a page's marker, and an offset within that page.
type token struct {
	marker *string
	amount int
}

const amountKey = "boto_truncate_amount"

// encode returns the same token as the AWS CLI, which uses the action's name for the marker.
func (t token) encode(name string) string {
	marker, _ := json.Marshal(t.marker) // a string always encodes
	text := fmt.Sprintf(`{"%s": %s`, name, marker)
	if t.amount > 0 {
		text += fmt.Sprintf(`, "%s": %d`, amountKey, t.amount)
	}
	return base64.StdEncoding.EncodeToString([]byte(text + "}"))
}

func parseToken(text, name string) (t token, err error) {
	inner, err := base64.StdEncoding.DecodeString(text)
	if err != nil {
		return t, err
	}
	var members map[string]json.RawMessage
	if err := json.Unmarshal(inner, &members); err != nil {
		return t, err
	}
	if amount, is := members[amountKey]; is {
		err = json.Unmarshal(amount, &t.amount)
	}
	return t, errors.Join(err, json.Unmarshal(members[name], &t.marker))
}

// pages requests all pages and merges their lists like the AWS CLI, truncating the first list to the requested number
// of items.
func (c *client) pages(ctx context.Context, cmd *command, form url.Values, p *api.Paging, lists []string) (*answer, error) {
	var from token
	if cmd.start != "" {
		var err error
		if from, err = parseToken(cmd.start, p.Marker); err != nil {
			return nil, usage("Bad starting token: %s", cmd.start)
		}
	}
	if cmd.pageSize > 0 && p.Limit != "" {
		form.Set(p.Limit, strconv.Itoa(cmd.pageSize))
	}
	whole, result := newAnswer(), map[string]any{}
	for _, name := range lists {
		result[name] = []any{}
	}
	next := ""
	for {
		if from.marker != nil {
			form.Set(p.Marker, *from.marker)
		}
		page, err := c.call(ctx, cmd.action, form)
		if err != nil {
			return nil, err
		}
		whole.adopt(page)
		inner := page.value.(map[string]any)
		if p.Inner != "" {
			inner, _ = inner[p.Inner].(map[string]any)
		}
		for _, name := range lists {
			if entries, _ := inner[name].([]any); name != p.List {
				result[name] = append(result[name].([]any), entries...)
			}
		}
		list, entries := result[p.List].([]any), inner[p.List]
		rest, _ := entries.([]any)
		rest = rest[min(from.amount, len(rest)):]
		if room := cmd.maxItems - len(list); cmd.maxItems > 0 && room < len(rest) {
			from.amount += room
			result[p.List], next = append(list, rest[:room]...), from.encode(p.Marker)
			break
		}
		result[p.List] = append(list, rest...)
		marker, more := inner[p.Marker].(string)
		if !more || marker == "" {
			break
		}
		from = token{marker: &marker}
	}
	names := slices.Clone(lists)
	if p.Inner != "" {
		result, names = map[string]any{p.Inner: result}, []string{p.Inner}
	}
	if next != "" {
		result["NextToken"], names = next, append(names, "NextToken")
	}
	whole.setOrder(result, names)
	whole.value = result
	return whole, nil
}
