// The sub-command man: manual pages in roff, made from the commands and the table of settings.

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/cachesrv/cachesrv/config"
)

func manCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "man DIRECTORY",
		Short:   "Write the manual page of every command into a directory",
		Example: "  cachesrv man ~/.local/share/man/man1",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return fmt.Errorf("man takes the name of one directory, not %d", len(args))
			}
			return nil
		},
		RunE: func(c *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return err
			}
			return writeManual(c.Root(), args[0])
		},
	}
}

// writeManual writes the page of a command and those of its sub-commands.
func writeManual(c *cobra.Command, dir string) error {
	if err := os.WriteFile(filepath.Join(dir, pageName(c)+".1"), []byte(manualPage(c)), 0o644); err != nil {
		return err
	}
	for _, sub := range c.Commands() {
		if !sub.IsAvailableCommand() {
			continue
		}
		if err := writeManual(sub, dir); err != nil {
			return err
		}
	}
	return nil
}

func pageName(c *cobra.Command) string { return strings.ReplaceAll(c.CommandPath(), " ", "-") }

func manualPage(c *cobra.Command) string {
	var p page
	fmt.Fprintf(&p, ".TH %s 1 \"\" \"cachesrv %s\"\n", strings.ToUpper(pageName(c)), config.Version)
	p.section("NAME")
	p.text(pageName(c) + " - " + c.Short)
	p.section("SYNOPSIS")
	p.text(c.UseLine())
	if c.Long != "" {
		p.section("DESCRIPTION")
		p.text(c.Long)
	}
	if c.HasAvailableSubCommands() {
		p.section("COMMANDS")
		for _, sub := range c.Commands() {
			if sub.IsAvailableCommand() {
				p.item(sub.Name(), sub.Short+". See "+pageName(sub)+"(1).")
			}
		}
	}
	takesSettings := c.Flags().Lookup("maxmemory") != nil
	p.section("OPTIONS")
	c.LocalFlags().VisitAll(func(f *pflag.Flag) {
		if f.Hidden || takesSettings && config.Find(f.Name) != nil {
			return
		}
		name := "--" + f.Name
		if f.Shorthand != "" {
			name = "-" + f.Shorthand + ", " + name
		}
		kind, usage := pflag.UnquoteUsage(f)
		p.item(strings.TrimSpace(name+" "+kind), usage)
	})
	switch {
	case takesSettings && c.HasParent():
		p.paragraph()
		p.text("Every setting of cachesrv(1) is also accepted as an option.")
	case takesSettings:
		p.settings()
	}
	if c.Example != "" {
		p.section("EXAMPLES")
		p.verbatim(c.Example)
	}
	if c.HasParent() {
		p.section("SEE ALSO")
		p.text(pageName(c.Parent()) + "(1)")
	}
	return p.String()
}

// page is roff with the macros of man(7).
type page struct{ strings.Builder }

// roffText escapes text for roff: minus signs, and a period or quote that would start a macro.
func roffText(text string) string {
	text = strings.NewReplacer(`\`, `\e`, "-", `\-`).Replace(text)
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		if strings.HasPrefix(line, ".") || strings.HasPrefix(line, "'") {
			lines[i] = `\&` + line
		}
	}
	return strings.Join(lines, "\n")
}

func (p *page) section(title string) { fmt.Fprintf(p, ".SH %s\n", title) }

func (p *page) text(text string) {
	fmt.Fprintf(p, "%s\n", strings.ReplaceAll(roffText(strings.TrimSpace(text)), "\n\n", "\n.PP\n"))
}

func (p *page) paragraph() { p.WriteString(".PP\n") }

func (p *page) item(name, text string) {
	fmt.Fprintf(p, ".TP\n.B %s\n%s\n", roffText(name), roffText(text))
}

func (p *page) verbatim(text string) { fmt.Fprintf(p, ".nf\n%s\n.fi\n", roffText(text)) }

// settings lists the settings that have an effect, by subject.
func (p *page) settings() {
	for _, s := range config.Subjects {
		rows := slices.DeleteFunc(slices.Clone(config.Rows()), func(r *config.Row) bool {
			return r.Subject != s.Name || r.State != config.Works || r.Directive
		})
		if len(rows) == 0 {
			continue
		}
		fmt.Fprintf(p, ".SS Settings: %s\n", roffText(s.Doc))
		for _, r := range rows {
			about := r.Usage()
			if r.Engines != config.Both {
				about += " Only " + r.Engines.String() + "."
			}
			p.item("--"+r.Name, about)
		}
	}
}
