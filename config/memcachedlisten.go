// Parsing memcached's -l: its prefixes, and the addresses to open.

package config

import (
	"fmt"
	"slices"
	"strings"
)

// CutProtocol removes the prefix proto[name]: from an address, and returns the name as a value of the protocol setting,
// or "" without the prefix.
func CutProtocol(word string) (protocol, rest string, err error) {
	spec, found := strings.CutPrefix(word, "proto[")
	if !found {
		return "", word, nil
	}
	name, rest, closed := strings.Cut(spec, "]:")
	if !closed {
		return "", "", fmt.Errorf("Invalid protocol spec: \"[%s\"", spec) //nolint:staticcheck // the original's words
	}
	switch name {
	case "ascii", "binary":
		return name, rest, nil
	case "negotiating", "auto":
		return "auto", rest, nil
	}
	return "", "", fmt.Errorf("Invalid protocol spec: \"%s\", want ascii, binary or negotiating", name) //nolint:staticcheck // as above
}

// takeListen adds the addresses of a -l, which may be repeated and may be a list. It skips duplicates.
func takeListen(m *memArgs, arg string) error {
	list := strings.FieldsFunc(arg, func(r rune) bool { return r == ',' || r == ';' || r == ' ' })
	for i := range m.plan.Flags {
		if a := &m.plan.Flags[i]; a.Name == "bind" {
			before := strings.Fields(a.Words[0])
			more := slices.DeleteFunc(list, func(word string) bool { return slices.Contains(before, word) })
			a.Words[0] = strings.Join(append(before, more...), " ")
			return nil
		}
	}
	m.set("bind", strings.Join(list, " "))
	return nil
}

// ownPorts handles -p 0 when only addresses with explicit ports remain. memcached would run without any listener then.
func (m *memArgs) ownPorts() {
	if m.last("port") != "0" || m.last("unixsocket") != "" || atoi(m.last("udp-port")) != 0 {
		return
	}
	var own []string
	port := ""
	for _, word := range strings.Fields(m.last("bind")) {
		if p := ownPort(word); p != "" {
			own, port = append(own, word), p
		}
	}
	if port == "" {
		return
	}
	for i := range m.plan.Flags {
		switch a := &m.plan.Flags[i]; a.Name {
		case "bind":
			a.Words[0] = strings.Join(own, " ")
		case "port":
			a.Words[0] = port
		}
	}
}

// BindHosts returns the distinct hosts in a value of bind, without ports. A leading - marks an optional one.
func BindHosts(bind string) (hosts []string) {
	for _, word := range strings.Fields(bind) {
		port := ownPort(word)
		host := bareAddress(word)
		if port != "" {
			host = strings.TrimSuffix(host, ":"+port)
		}
		if host = strings.NewReplacer("[", "", "]", "").Replace(host); !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}

// bareAddress returns an entry of -l without its prefixes, which end in "]:" or "notls:"; "" if a prefix is
// unterminated.
func bareAddress(word string) string {
	word = strings.TrimPrefix(word, "notls:")
	for strings.HasPrefix(word, "proto[") || strings.HasPrefix(word, "tag[") {
		_, rest, closed := strings.Cut(word, "]:")
		if !closed {
			return ""
		}
		word = rest
	}
	return word
}

// ownPort returns the explicit port of an entry of -l, or "".
func ownPort(word string) string {
	word = bareAddress(word)
	if _, rest, bracketed := strings.Cut(word, "]"); bracketed {
		word = rest
	} else if strings.Count(word, ":") != 1 {
		return ""
	}
	_, port, _ := strings.Cut(word, ":")
	return port
}
