// docs/commands-memcached.md is made from the table. To renew it: go test ./engine/memcached -run Docs -update

package memcached

import (
	_ "embed"
	"flag"
	"fmt"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

var update = flag.Bool("update", false, "write docs/commands-memcached.md")

const docsHead = `# Memcached commands

The Memcached engine implements the text, meta and binary protocols of memcached 1.6.18, with the flags and options
added up to 1.6.45. "Version" below means an item's CAS value. This page is generated; do not edit it.

## Text and meta protocols

`

// docsTail is the hand-written end of the page.
//
//go:embed testdata/differences.md
var docsTail string

// inCell keeps a line of a table whole, also where code has the sign between cells.
func inCell(text string) string { return strings.ReplaceAll(text, "|", "\\|") }

func commandsDoc() string {
	var b strings.Builder
	b.WriteString(docsHead + "| Command | Description |\n|---|---|\n")
	var rows func(list []command)
	rows = func(list []command) {
		for i := range list {
			c := &list[i]
			b.WriteString("| `" + inCell(c.syntax) + "` | " + inCell(c.about) + " |\n")
			rows(c.subs)
		}
	}
	for _, family := range families {
		rows(family)
	}
	b.WriteString(binaryDoc())
	b.WriteString(docsTail)
	return b.String()
}

// binaryDoc lists the opcodes.
func binaryDoc() string {
	var b strings.Builder
	b.WriteString("\n## Binary protocol\n\nQuiet opcodes respond only on failure, except quiet gets, which respond on a hit.\n\n| Opcode | Name | Extras | Key | Value |\n|---|---|---|---|---|\n")
	for _, op := range binaryOps() {
		name, ext, key, value := op.name, "", "", ""
		if op.quiet {
			name += ", quiet"
		}
		if op.ext > 0 {
			ext = fmt.Sprintf("%d bytes", op.ext)
		}
		if op.has(opNoExt) {
			ext += " or none"
		}
		switch {
		case op.has(opKey):
			key = "yes"
		case op.has(opName) && op.has(opBeforeAuth):
			key = "mechanism"
		case op.has(opName):
			key = "name"
		case op.has(opAnyName):
			key = "report or none"
		}
		if op.has(opValue) {
			value = "yes"
		}
		fmt.Fprintf(&b, "| 0x%02x | %s | %s | %s | %s |\n", op.code, name, ext, key, value)
	}
	return b.String()
}

func TestDocs(t *testing.T) {
	harness.Page(t, "commands-memcached.md", commandsDoc(), *update)
}
