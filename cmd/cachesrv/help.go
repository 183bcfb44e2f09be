// Help: the most common settings, and how to list the others.

package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cachesrv/cachesrv/config"
)

// helpWidth is the maximum length of a help line.
const helpWidth = 110

// settingsAbout is a group of settings under one heading.
type settingsAbout struct {
	about string
	names []string
}

// first are the settings that most servers are started with.
var first = []settingsAbout{
	{"Protocol and addresses", []string{"engine", "bind", "port", "unixsocket"}},
	{"Memory", []string{"maxmemory", "maxmemory-policy"}},
	{"Clients", []string{"requirepass", "aclfile", "maxclients"}},
	{"Persistence", []string{"dir", "save", "appendonly"}},
	{"TLS", []string{"tls-port", "tls-cert-file", "tls-key-file"}},
	{"Process", []string{"daemonize", "logfile", "http-port"}},
}

// firstOf lists the common settings of commands that accept all settings but start no server.
var firstOf = map[string][]settingsAbout{
	"arbiter": {
		{"Group", []string{"group", "group-join", "group-secret"}},
		{"Addresses and clients", []string{"bind", "requirepass"}},
		{"Process", []string{"dir", "daemonize", "logfile"}},
	},
	"ping": {
		{"Server address", []string{"engine", "bind", "port", "unixsocket", "tls-port"}},
		{"Authentication", []string{"requirepass"}},
	},
}

// flagHelp lists a command's flags. For a command that accepts all settings, it lists the common ones by subject.
func flagHelp(c *cobra.Command) string {
	if c.Flags().Lookup("maxmemory") == nil {
		return c.LocalFlags().FlagUsagesWrapped(120)
	}
	own := pflag.NewFlagSet("", pflag.ContinueOnError)
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if config.Find(f.Name) == nil {
			own.AddFlag(f)
		}
	})
	var b strings.Builder
	b.WriteString(own.FlagUsagesWrapped(120))
	b.WriteString("\nCommon settings:\n")
	groups := firstOf[c.Name()]
	if groups == nil {
		groups = first
	}
	for _, group := range groups {
		fmt.Fprintf(&b, "  %s\n", group.about)
		for _, name := range group.names {
			fmt.Fprintf(&b, "      --%-18s %s\n", name, inLines(config.Find(name).Brief(), 27))
		}
	}
	b.WriteString("\nAll settings, by subject and engine:\n")
	b.WriteString("  cachesrv config list                      all subjects\n")
	b.WriteString("  cachesrv config list tls                  the settings of one subject\n")
	b.WriteString("  cachesrv config list --engine=memcached   the settings of one engine\n")
	return b.String()
}

// helpText wraps a command's description. Indented lists and examples are left unchanged.
func helpText(text string) string {
	paragraphs := strings.Split(strings.TrimSpace(text), "\n\n")
	for i, p := range paragraphs {
		if !strings.Contains("\n"+p, "\n ") {
			paragraphs[i] = inLines(p, 0)
		}
	}
	return strings.Join(paragraphs, "\n\n")
}

// inLines wraps a text that starts in column indent, and indents its further lines equally.
func inLines(text string, indent int) string {
	var b strings.Builder
	at := indent
	for _, word := range strings.Fields(text) {
		long := utf8.RuneCountInString(word)
		switch {
		case at == indent:
		case at+1+long > helpWidth:
			b.WriteString("\n" + strings.Repeat(" ", indent))
			at = indent
		default:
			b.WriteByte(' ')
			at++
		}
		b.WriteString(word)
		at += long
	}
	return b.String()
}

func configList() *cobra.Command {
	engine := ""
	c := &cobra.Command{
		Use:     "list [SUBJECT | SETTING]",
		Short:   "List the settings by subject, or explain one",
		Example: "  cachesrv config list\n  cachesrv config list memory --engine=memcached\n  cachesrv config list maxmemory-policy",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			engines, known := map[string]config.Engines{"": config.Both, "redis": config.Redis, "memcached": config.Memcached}[engine]
			if !known {
				return fmt.Errorf("--engine=%s: must be redis or memcached", engine)
			}
			only := ""
			if len(args) > 0 {
				only = args[0]
			}
			if r := config.Find(only); r != nil {
				return explain(c.OutOrStdout(), r)
			}
			return listSettings(c.OutOrStdout(), only, engines)
		},
	}
	c.Flags().StringVar(&engine, "engine", "", "list only the settings of this engine: redis or memcached")
	return c
}

// listSettings prints the settings that have an effect, for one subject or all.
func listSettings(out io.Writer, only string, engines config.Engines) error {
	w := tabwriter.NewWriter(out, 0, 8, 2, ' ', 0)
	var names []string
	for _, s := range config.Subjects {
		names = append(names, s.Name)
		if only != "" && only != s.Name {
			continue
		}
		fmt.Fprintf(w, "%s: %s\n", s.Name, s.Doc)
		for _, r := range config.Rows() {
			if r.Subject == s.Name && r.State == config.Works && !r.Directive && r.Engines&engines != 0 {
				fmt.Fprintf(w, "  %s\t%s\n", r.Name, r.Brief())
			}
		}
		fmt.Fprintln(w)
	}
	if only != "" && !slices.Contains(names, only) {
		return fmt.Errorf("%s is not a setting or a subject; subjects are %s", only, strings.Join(names, ", "))
	}
	return w.Flush()
}

// explain prints a setting's full description.
func explain(out io.Writer, r *config.Row) error {
	_, err := fmt.Fprintf(out, "%s\n\n%s\n\nengine: %s\n", r.Name, r.Usage(), r.Engines)
	for _, more := range [][2]string{{"older name", r.Alias}, {"memcached", r.Memcached}, {"environment", r.Env()}} {
		if more[1] != "" && err == nil {
			_, err = fmt.Fprintf(out, "%s: %s\n", more[0], more[1])
		}
	}
	return err
}
