// The reference of all settings, written from the table.

package config

import (
	"cmp"
	_ "embed"
	"fmt"
	"strings"
)

// referenceTop is the part of the page that is written by hand.
//
//go:embed reference.md
var referenceTop string

// Reference is docs/configuration.md.
func Reference() string {
	var b strings.Builder
	b.WriteString(referenceTop)
	for _, s := range Subjects {
		section(&b, s.Title, strings.ToUpper(s.Doc[:1])+s.Doc[1:]+".",
			func(r *Row) bool { return r.Subject == s.Name && r.State == Works && !r.Directive })
	}
	section(&b, "Settings without effect",
		"These settings are accepted and reported because configuration files and tools set them. They do not change the server's behavior.",
		func(r *Row) bool { return r.State == Moot })
	section(&b, "Settings that are not supported",
		"These settings keep their default. Another value in a file or flag causes a warning at startup, and CONFIG SET rejects it.",
		func(r *Row) bool { return r.State == NotYet && !r.Directive })
	section(&b, "Other lines of redis.conf", "",
		func(r *Row) bool { return r.Directive })
	return b.String()
}

func section(b *strings.Builder, title, text string, in func(*Row) bool) {
	fmt.Fprintf(b, "\n## %s\n\n", title)
	if text != "" {
		fmt.Fprintf(b, "%s\n\n", text)
	}
	b.WriteString("| setting | default | values | engine | |\n|---|---|---|---|---|\n")
	for _, r := range all.rows {
		if !in(r) {
			continue
		}
		fmt.Fprintf(b, "| %s | %s | %s | %s | %s |\n", names(r), defaults(r), r.Kind.describe(), r.Engines, remarks(r))
	}
}

func names(r *Row) string {
	text := "`" + r.Name + "`"
	if r.Alias != "" {
		text += ", `" + r.Alias + "`"
	}
	if r.Memcached != "" {
		text += "<br>memcached `" + r.Memcached + "`"
	}
	return text
}

func defaults(r *Row) string {
	show := func(e Engines) string {
		if r.DefaultFor(e) == "" {
			return "empty"
		}
		return "`" + r.DefaultFor(e) + "`"
	}
	switch {
	case r.Directive:
		return ""
	case r.Engines == Both && show(Redis) != show(Memcached):
		return show(Redis) + "<br>memcached " + show(Memcached)
	case r.Engines == Memcached:
		return show(Memcached)
	}
	return show(Redis)
}

func remarks(r *Row) string {
	var marks []string
	switch {
	case r.Changeable() && r.ByOrder:
		marks = append(marks, "*live by CONFIG SET*")
	case r.Changeable():
		marks = append(marks, "*live*")
	}
	if r.Secret {
		marks = append(marks, "*secret*")
	}
	if r.Protected {
		marks = append(marks, "*protected*")
	}
	return strings.Join(append(marks, strings.ReplaceAll(r.Doc, "|", "\\|")), " ")
}

// MemcachedUsage is the help of a binary called as memcached, from its flags and the rows they set.
func MemcachedUsage() string {
	var b strings.Builder
	fmt.Fprintf(&b, "memcached %s\n", MemcachedVersion)
	for _, f := range memFlags {
		name := "-" + string(f.short)
		if f.long != "" {
			name += ", --" + f.long
		}
		if f.arg {
			name += "=<arg>"
		}
		fmt.Fprintf(&b, "%-30s %s\n", name, flagHelp(f))
	}
	b.WriteString("\nSub-options of -o, separated by commas:")
	for i, o := range subOptions {
		if i%4 == 0 {
			b.WriteString("\n  ")
		}
		fmt.Fprintf(&b, "%-24s", o.name)
	}
	b.WriteString("\n")
	return b.String()
}

func flagHelp(f memFlag) string {
	switch f.short {
	case 'v':
		return "verbose logging; -vv also logs commands and replies, -vvv everything"
	case 'h':
		return "this help"
	case 'V':
		return "print the version"
	case 'i':
		return "print the license"
	case 'o':
		return "extended options, see below"
	case 'm':
		return "memory for items in megabytes (default: 64)"
	case 'M':
		return "return an error instead of evicting when memory is full"
	}
	for _, r := range all.rows {
		if strings.HasPrefix(r.Memcached, "-"+string(f.short)) {
			if def := cmp.Or(memcachedDefaults[r.Name], r.DefaultFor(Memcached)); def != "" && f.arg {
				return r.sentence() + " (default: " + def + ")"
			}
			return r.sentence()
		}
	}
	return ""
}
