// Help texts, generated from the table of actions.

package awscli

import (
	"bytes"
	"fmt"
	"io"
	"reflect"
	"strings"

	"github.com/cachesrv/cachesrv/service/api"
)

func (c *command) printHelp(out io.Writer) error {
	b := &bytes.Buffer{}
	if c.action == nil {
		fmt.Fprintf(b, "cachesrv aws accepts the AWS CLI's commands for ElastiCache and related services. It calls the local service (%s)\nunless --endpoint-url is set.\n\nusage: %s\n", DefaultEndpoint, usageLine)
		for _, s := range services {
			if c.service != nil && c.service != s {
				continue
			}
			fmt.Fprintf(b, "\nsubcommands of %s:\n", s.name)
			for _, verb := range s.verbs() {
				fmt.Fprintf(b, "  %s\n", verb)
			}
			for _, name := range waiterNames() {
				if s == elasticache {
					fmt.Fprintf(b, "  wait %s\n", name)
				}
			}
		}
	} else {
		fmt.Fprintf(b, "usage: cachesrv aws %s %s\n\noptions:\n", c.service.name, optionName(c.action.Name))
		for _, m := range api.MembersOf(c.action.In) {
			fmt.Fprintf(b, "  --%s%s\n", optionName(m.Name), describe(m))
		}
		if c.service == elasticache {
			b.WriteString("  --no-wait  return without waiting for the operation to finish\n")
		}
	}
	b.WriteString("\nglobal options:\n")
	for _, g := range generals {
		value := ""
		if g.set != nil {
			value = " <value>"
		}
		fmt.Fprintf(b, "  --%s%s\n", g.name, value)
	}
	_, err := out.Write(b.Bytes())
	return err
}

// describe returns the syntax of an option's value.
func describe(m api.Member) string {
	t := m.Type
	if t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
		t = t.Elem()
	}
	text := " <value>"
	switch {
	case isSwitch(m):
		text = " | --no-" + optionName(m.Name)
	case t.Kind() == reflect.Map:
		text = " name=value,..."
	case isPart(t):
		var parts []string
		for _, part := range api.MembersOf(t) {
			parts = append(parts, part.Name+"=")
		}
		text = " " + strings.Join(parts, ",")
	case len(m.Enum) > 0:
		text = " " + strings.Join(m.Enum, "|")
	case t.Kind() == reflect.Int || t.Kind() == reflect.Int64:
		text = " <number>"
	}
	if m.Item != "" {
		text += " ..."
	}
	if m.Required {
		text += "  (required)"
	}
	return text
}
