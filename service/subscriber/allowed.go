// Package subscriber delivers messages to webhooks, and by mail through a relay. It contacts only endpoints that the
// operator has allowed (this file).
//
// Deliveries are retried with backoff (sender.go), over HTTP (web.go) or SMTP (mail.go). The body has the format of SNS
// (message.go).
package subscriber

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/mail"
	"net/url"
	"path"
	"strings"

	"github.com/cachesrv/cachesrv/config/bom"
)

// Allowed is the operator's allow list of endpoints.
type Allowed struct {
	web  []*url.URL
	mail map[string]relay // by the address that the mail is for
}

// relay takes the mail for an address.
type relay struct {
	at   *url.URL // smtp://user:password@host:port, or smtps://
	from string
}

// Read reads the operator's file, which has one of these a line:
//
//	https://hooks.example.com/cachesrv
//	ops@example.com smtp://relay.example.com:25 cachesrv@example.com
//
// The first allows an address and all below it. The second allows to send mail to one address by a relay, from another
// address. Without the file no address is allowed.
func Read(file string) (*Allowed, error) {
	all := &Allowed{mail: map[string]relay{}}
	lines, err := bom.ReadLines(file)
	if errors.Is(err, fs.ErrNotExist) {
		return all, nil
	}
	if err != nil {
		return nil, err
	}
	for _, line := range lines {
		if err := all.add(strings.Fields(line.Text)); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, line.Number, err)
		}
	}
	return all, nil
}

// add parses the fields of a line. Its errors omit the addresses, which may contain a password.
func (a *Allowed) add(words []string) error {
	at, err := url.Parse(words[0])
	switch {
	case len(words) == 1 && err == nil && (at.Scheme == "http" || at.Scheme == "https") && at.Host != "" && at.User == nil && at.RawQuery == "":
		a.web = append(a.web, at)
		return nil
	case len(words) != 3 || !isMail(words[0]) || !isMail(words[2]):
		return errors.New("expected a URL; or an email address, a relay such as smtp://relay.example.com:25, and a sender address")
	}
	at, err = url.Parse(words[1])
	if err != nil || at.Scheme != "smtp" && at.Scheme != "smtps" || at.Hostname() == "" {
		return errors.New("a relay must have the form smtp://host:port or smtps://host:port")
	}
	a.mail[strings.ToLower(words[0])] = relay{at, words[2]}
	return nil
}

func isMail(text string) bool {
	a, err := mail.ParseAddress(text)
	return err == nil && a.Address == text
}

// Endpoint is the protocol and address of a subscriber.
type Endpoint struct{ Protocol, Address string }

// Check returns an error unless an endpoint is allowed.
func (a *Allowed) Check(e Endpoint) error {
	switch e.Protocol {
	case "http", "https":
		at, err := url.Parse(e.Address)
		if err != nil || at.Scheme != e.Protocol || at.Host == "" || at.User != nil {
			return fmt.Errorf("%q is not a URL that begins with %s://", e.Address, e.Protocol)
		}
		for _, allowed := range a.web {
			if allowed.Scheme == at.Scheme && hostOf(allowed) == hostOf(at) && below(at.Path, allowed.Path) {
				return nil
			}
		}
	case "email", "email-json":
		if _, is := a.mail[strings.ToLower(e.Address)]; is {
			return nil
		}
	default:
		return fmt.Errorf("the protocol must be http, https, email or email-json, not %q", e.Protocol)
	}
	return fmt.Errorf("sending to %s is not allowed: the operator must add it to the file subscribers in the service's directory", e.Address)
}

func hostOf(u *url.URL) string {
	port := u.Port()
	if port == "" {
		port = map[string]string{"http": "80", "https": "443"}[u.Scheme]
	}
	return net.JoinHostPort(strings.ToLower(u.Hostname()), port)
}

// below reports whether a path equals another one or is below it.
func below(at, top string) bool {
	at, top = path.Clean("/"+at), strings.TrimSuffix(path.Clean("/"+top), "/")
	return at == top || strings.HasPrefix(at, top+"/")
}
