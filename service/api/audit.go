// Changes: they are refused for read-only access keys, and reported to the audit log.

package api

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
)

// AuditEntry is one stage of a change. A change that is executed has two entries with the same ID, so that it leaves a
// trace even if the service crashes meanwhile.
type AuditEntry struct {
	Time       time.Time         `json:"time"`
	ID         string            `json:"id"`
	Key        string            `json:"key,omitempty"`
	From       string            `json:"from,omitempty"`
	Via        string            `json:"via,omitempty"`
	Action     string            `json:"action"`
	Parameters map[string]string `json:"parameters,omitempty"`
	Result     string            `json:"result"`            // "started", "succeeded", "failed" or "denied"
	Error      string            `json:"error,omitempty"`   // only the code: a message may quote a secret
	Omitted    int               `json:"omitted,omitempty"` // denials of the key since its previous entry that were not logged
}

// isChange reports whether an action may change something. Only the verbs that AWS reserves for reading are exempt, so
// a new action counts as a change.
func isChange(action string) bool {
	return !slices.ContainsFunc([]string{"Describe", "List", "Get", "Filter"}, func(verb string) bool {
		rest, is := strings.CutPrefix(action, verb)
		return is && rest != "" && unicode.IsUpper(rune(rest[0]))
	})
}

// ReadOnly reports whether an access key may only read.
func (s *Server) ReadOnly(key string) bool {
	_, is := s.options.ReadOnlyKeys[key]
	return is
}

// Guard runs a change that is not an action of an API, with the same permission check and audit entries.
func (s *Server) Guard(ctx context.Context, name string, parameters url.Values, run func() error) error {
	logged := auditParameters{}
	for member := range parameters {
		logged.addText(member, member, parameters.Get(member), false)
	}
	return s.change(ctx, name, logged, run)
}

func (s *Server) change(ctx context.Context, action string, parameters auditParameters, run func() error) error {
	entry, caller := AuditEntry{ID: NewID(), Action: action, Parameters: parameters}, CallerOf(ctx)
	if caller != nil {
		entry.Key, entry.From, entry.Via = caller.Key, caller.Address, caller.Via
	}
	record := func(result string) {
		if s.options.Audit != nil {
			entry.Time, entry.Result = time.Now().UTC(), result
			s.options.Audit(entry)
		}
	}
	// An unidentified caller might have a read-only key.
	if s.ReadOnly(entry.Key) || caller == nil && len(s.options.ReadOnlyKeys) > 0 {
		record("denied")
		return accessDenied.New("The access key %q is read-only, and %s is a change.", entry.Key, action)
	}
	record("started")
	err := run()
	if err == nil {
		record("succeeded")
		return nil
	}
	entry.Error = internalFailure.Code
	if refusal := (*Error)(nil); errors.As(err, &refusal) {
		entry.Error = refusal.Code
	}
	record("failed")
	return err
}

// auditParameters are the members of an input by their paths, such as Tags.1.Key.
type auditParameters map[string]string

const (
	maxAuditParameters = 200
	maxAuditText       = 256
	redacted           = "(redacted)"
)

// add adds a value at a path. m is the member that it belongs to. The depth is bounded by the API's types.
func (p auditParameters) add(path string, m Member, v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer:
		p.add(path, m, v.Elem())
	case reflect.Slice:
		if v.Type().Elem().Kind() == reflect.Uint8 { // a blob
			p.put(path, redacted)
			return
		}
		for i := range v.Len() {
			p.add(path+"."+strconv.Itoa(i+1), m, v.Index(i))
		}
	case reflect.Struct:
		if at, is := v.Interface().(time.Time); is {
			p.put(path, at.UTC().Format(time.RFC3339))
			return
		}
		for i, member := range MembersOf(v.Type()) {
			if field := v.Field(i); !field.IsZero() {
				p.add(strings.TrimPrefix(path+"."+member.Name, "."), member, field)
			}
		}
	case reflect.String:
		p.addText(path, m.Name, v.String(), slices.Contains(m.Enum, v.String()))
	case reflect.Bool, reflect.Int, reflect.Int32, reflect.Int64, reflect.Float64:
		p.put(path, fmt.Sprint(v.Interface()))
	default:
		p.put(path, redacted)
	}
}

// addText keeps a text only if the name of its member shows that it is no secret, so a new member is redacted.
func (p auditParameters) addText(path, member, text string, enumerated bool) {
	member = strings.ToLower(member)
	public := slices.ContainsFunc([]string{"id", "ids", "name", "names", "arn", "arns", "engine", "version", "nodetype", "zone", "zones", "window", "networks", "cidrip", "toadd", "toremove", "fingerprint", "addresses", "region"},
		func(suffix string) bool { return strings.HasSuffix(member, suffix) })
	secret := slices.ContainsFunc([]string{"token", "password", "secret"}, func(word string) bool { return strings.Contains(member, word) })
	if !enumerated && (!public || secret) {
		text = redacted
	}
	p.put(path, text[:min(len(text), maxAuditText)])
}

func (p auditParameters) put(path, text string) {
	if len(p) >= maxAuditParameters {
		path, text = "...", "(truncated)"
	}
	p[path] = text
}
