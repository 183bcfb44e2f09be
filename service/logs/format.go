// Package logs writes lines of servers' logs as ElastiCache delivers them.
package logs

import (
	"encoding/json"
	"fmt"
	"strings"
	"time"
)

// Source is the node that a line is from.
type Source struct {
	Cluster, Node string
	Primary       bool
}

// Slow is an entry of the slow log. Command is redacted.
type Slow struct {
	ID, At, Duration      int64 // Duration in µs
	Command, Client, Name string
}

// Line writes an entry, with its newline.
func (e *Slow) Line(s Source, asJSON bool) []byte {
	if !asJSON {
		return fmt.Appendf(nil, "%s,%s,%d,%d,%s,%s,%s\n", s.Cluster, s.Node, e.At, e.Duration, e.Command, e.Client, e.Name)
	}
	return object(struct {
		Cluster  string `json:"CacheClusterId"`
		Node     string `json:"CacheNodeId"`
		ID       int64  `json:"Id"`
		At       int64  `json:"Timestamp"`
		Duration int64  `json:"Duration (us)"`
		Command  string
		Client   string `json:"ClientAddress"`
		Name     string `json:"ClientName"`
	}{s.Cluster, s.Node, e.ID, e.At, e.Duration, e.Command, e.Client, e.Name})
}

// Redacted shows a command without its keys and values, as "SET ... (2 more arguments)".
func Redacted(words []string) string {
	if len(words) < 2 {
		return strings.ToUpper(strings.Join(words, " "))
	}
	return fmt.Sprintf("%s ... (%d more arguments)", strings.ToUpper(words[0]), len(words)-1)
}

// level is one of the servers' log, with Redis's name and mark.
type level struct{ ours, name, mark string }

var levels = []level{{"TRACE", "DEBUG", "."}, {"DEBUG", "VERBOSE", "-"}, {"INFO", "NOTICE", "*"}, {"WARN", "WARNING", "#"}, {"ERROR", "WARNING", "#"}}

const (
	ourTime   = "2006-01-02T15:04:05.000Z0700"
	theirTime = "02 Jan 2006 15:04:05.000 MST"
)

// Line translates a line of a server's log, without its newline. An unparsable line, such as the continuation of a
// message, becomes a warning with the time now.
func Line(text string, s Source, asJSON bool, now time.Time) []byte {
	at, l, message := now, levels[3], text
	if stamp, rest, ok := strings.Cut(text, " "); ok {
		if t, err := time.Parse(ourTime, stamp); err == nil {
			at = t
			word, rest, _ := strings.Cut(strings.TrimSpace(rest), " ")
			for _, known := range levels {
				if word == "["+known.ours+"]" {
					l, message = known, strings.TrimSpace(rest)
				}
			}
		}
	}
	message = strings.TrimPrefix(strings.TrimPrefix(message, "redis: "), "redis.")
	role, when := "S", at.UTC().Format(theirTime)
	if s.Primary {
		role = "M"
	}
	if !asJSON {
		return fmt.Appendf(nil, "%s/%s:%s %s %s %s\n", s.Cluster, s.Node, role, when, l.mark, message)
	}
	return object(struct {
		Cluster string `json:"CacheClusterId"`
		Node    string `json:"CacheNodeId"`
		Level   string `json:"LogLevel"`
		Role    string
		Time    string
		Message string
	}{s.Cluster, s.Node, l.name, role, when, message})
}

func object(of any) []byte {
	text, _ := json.Marshal(of) // strings and numbers always encode
	return append(text, '\n')
}
