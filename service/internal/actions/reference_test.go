//go:build linux

// The reference page of actions is current, and every parameter is either read or listed there as having no effect.

package actions

import (
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/service/api"
	"github.com/cachesrv/cachesrv/service/internal/state"
)

var update = flag.Bool("update", false, "write docs/service-actions.md")

// idle lists the parameters without effect as type.member, with the reason.
var idle = []struct{ member, about string }{
	{"ModifyReplicationGroupInput.NodeGroupId", "Deprecated in ElastiCache"},
	{"ModifyReplicationGroupInput.ApplyImmediately", "Unless the service runs with `--defer-modifications`, changes always apply immediately"},
	{"ModifyCacheClusterInput.ApplyImmediately", "Unless the service runs with `--defer-modifications`, changes always apply immediately"},
	{"CreateCacheClusterInput.Tags", "With `ReplicationGroupId`, the node inherits the tags of its group"},
}

// refusedWhole lists the structures that are rejected regardless of their members.
var refusedWhole = map[string]bool{"ModifyCacheClusterInput.ScaleConfig": true, "DestinationDetails.KinesisFirehoseDetails": true}

func TestReferenceIsCurrent(t *testing.T) {
	harness.Page(t, "service-actions.md", reference(t), *update)
}

const retired = "Not implemented: retired by AWS"

func reference(t *testing.T) string {
	table, server := ElastiCache((*state.State)(nil)), api.NewServer(nil, api.Options{})
	answers := map[string][]string{}
	for _, a := range api.ElastiCache.Actions {
		answer := "Supported"
		if _, ok := table[a.Name]; !ok {
			answer = "Returns an empty list"
			if _, err := server.Do(t.Context(), "", a.Name, nil); err != nil {
				answer = "Not implemented"
			}
			if strings.Contains(a.Name, "CacheSecurityGroup") && answer == "Not implemented" {
				answer = retired
			}
			if a.Absent != (answer != "Returns an empty list") {
				t.Errorf("%s: its types are of no use, or are missing", a.Name)
			}
		}
		answers[answer] = append(answers[answer], a.Name)
	}
	order := []string{"Supported", "Returns an empty list", retired, "Not implemented"}
	var b strings.Builder
	fmt.Fprintf(&b, "# Service actions\n\nThe [service](service.md) recognizes %d API actions. It supports %d, returns an empty list for %d that describe resources\n"+
		"it does not have, and fails %d with the error `NotImplemented`. This page is generated; do not edit it.\n",
		len(api.ElastiCache.Actions), len(answers[order[0]]), len(answers[order[1]]), len(answers[order[2]])+len(answers[order[3]]))
	b.WriteString("\nThe retired actions manage cache security groups, which existed only in EC2-Classic. AWS has shut that down.\nUse [security groups](service.md#security-groups) instead.\n")
	b.WriteString("\n| Action | Status |\n|---|---|\n")
	for _, answer := range order {
		for _, name := range answers[answer] {
			fmt.Fprintf(&b, "| %s | %s |\n", name, answer)
		}
	}
	b.WriteString("\n## Parameters without effect\n\nThese parameters are accepted and ignored. Any other parameter is either supported or rejected with an error that names it.\n\n| Action | Parameter | Reason |\n|---|---|---|\n")
	for _, p := range idle {
		action, member, _ := strings.Cut(p.member, "Input.")
		fmt.Fprintf(&b, "| %s | `%s` | %s |\n", action, member, p.about)
	}
	return b.String()
}

// TestEveryParameterIsRead: no parameter is silently ignored.
func TestEveryParameterIsRead(t *testing.T) {
	read := membersRead(t)
	for _, p := range idle {
		read[p.member] = true
	}
	seen := map[reflect.Type]bool{}
	var check func(of reflect.Type, paging *api.Paging)
	check = func(of reflect.Type, paging *api.Paging) {
		for of.Kind() == reflect.Pointer || of.Kind() == reflect.Slice {
			of = of.Elem()
		}
		if of.Kind() != reflect.Struct || of.PkgPath() != reflect.TypeFor[api.Tag]().PkgPath() || seen[of] {
			return
		}
		seen[of] = true
		for _, m := range api.MembersOf(of) {
			// Package api reads those.
			if refusedWhole[of.Name()+"."+m.Name] || paging != nil && (m.Name == paging.Marker || m.Name == paging.Limit) {
				continue
			}
			if input := strings.HasSuffix(of.Name(), "Input"); input && !read[of.Name()+"."+m.Name] || !input && !read["."+m.Name] {
				t.Errorf("%s.%s is passed over", of.Name(), m.Name)
			}
			check(m.Type, nil)
		}
	}
	table := ElastiCache((*state.State)(nil))
	for _, a := range api.ElastiCache.Actions {
		if _, ok := table[a.Name]; ok {
			check(a.In, a.Paging())
		}
	}
}

// membersRead returns the members that the handlers access: by type for inputs, and by name alone for nested
// structures.
func membersRead(t *testing.T) map[string]bool {
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	read, files := map[string]bool{}, token.NewFileSet()
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(files, name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Body == nil {
				continue
			}
			inputs := map[string]string{}
			for _, p := range f.Type.Params.List {
				if of, ok := p.Type.(*ast.StarExpr); ok {
					if of, ok := of.X.(*ast.SelectorExpr); ok && len(p.Names) > 0 {
						inputs[p.Names[0].Name] = of.Sel.Name
					}
				}
			}
			ast.Inspect(f.Body, func(n ast.Node) bool {
				if s, ok := n.(*ast.SelectorExpr); ok {
					read["."+s.Sel.Name] = true
					if x, ok := s.X.(*ast.Ident); ok {
						read[inputs[x.Name]+"."+s.Sel.Name] = true
					}
				}
				return true
			})
		}
	}
	return read
}
