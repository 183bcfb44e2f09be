//go:build linux

// The service branches on the properties of a kind, not on the fields of a record that determine the kind.

package records

import (
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// The ways to depend on the kind itself.
const (
	readsCluster    = "reads Cache.Cluster"
	testsServerless = "compares Cache.Serverless with nil"
	usesServerless  = "uses Cache.Serverless"
	readsKey        = "reads Key.Serverless"
	comparesKinds   = "compares kinds"
)

// allowedIn has the patterns of the files in service/internal that may do so.
var allowedIn = map[string][]string{
	// cluster_enable.go changes the kind.
	readsCluster:    {"records/kind.go", "records/mode.go", "controller/cluster_enable.go"},
	testsServerless: {"records/key.go"},
	usesServerless:  {"*/serverless*.go", "controller/driver_serverless.go", "controller/gateway.go", "actions/vpc.go"},
	// These choose a table, the guard of that table, and the resource type in a login token.
	readsKey: {"records/key.go", "records/kind.go", "records/table.go", "state/state.go", "controller/logins.go"},
}

func TestNoBranchesOnTheKind(t *testing.T) {
	src := sources{token.NewFileSet(), map[string]*types.Package{}, map[string][]*ast.File{},
		&types.Info{Uses: map[*ast.Ident]types.Object{}, Types: map[ast.Expr]types.TypeAndValue{}}}
	dirs, err := os.ReadDir("..")
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range dirs {
		if _, err := src.Import(internalPath + dir.Name()); err != nil {
			t.Fatal(err)
		}
	}
	used := map[string]bool{}
	for _, files := range src.files {
		for _, f := range files {
			src.findKindUses(f, func(pos token.Pos, use string) {
				at := src.fset.Position(pos)
				name := strings.TrimPrefix(at.Filename, "../")
				i := slices.IndexFunc(allowedIn[use], func(pattern string) bool { ok, _ := path.Match(pattern, name); return ok })
				if i < 0 {
					t.Errorf("%s:%d %s: use a property of Kind, or a method of the controller's driver", name, at.Line, use)
					return
				}
				used[use+allowedIn[use][i]] = true
			})
		}
	}
	for use, patterns := range allowedIn { // which also shows that the search finds something
		for _, pattern := range patterns {
			if !used[use+pattern] {
				t.Errorf("%s no longer %s: remove it from allowedIn", pattern, use)
			}
		}
	}
}

const internalPath = "github.com/cachesrv/cachesrv/service/internal/"

// sources type-checks the packages in service/internal. It skips all others, which keeps it fast.
type sources struct {
	fset     *token.FileSet
	packages map[string]*types.Package
	files    map[string][]*ast.File
	info     *types.Info
}

func (src sources) Import(importPath string) (*types.Package, error) {
	if p := src.packages[importPath]; p != nil {
		return p, nil
	}
	dir, ok := strings.CutPrefix(importPath, internalPath)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	listed, err := build.ImportDir(filepath.Join("..", dir), 0)
	if err != nil {
		return nil, err
	}
	for _, name := range listed.GoFiles {
		f, err := parser.ParseFile(src.fset, filepath.Join("..", dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		src.files[dir] = append(src.files[dir], f)
	}
	config := types.Config{Importer: src, Error: func(error) {}} // the skipped packages cause errors
	src.packages[importPath], _ = config.Check(importPath, src.fset, src.files[dir], src.info)
	return src.packages[importPath], nil
}

// isField reports whether e selects a field of a struct in this package.
func (src sources) isField(e ast.Expr, of, name string) bool {
	sel, ok := ast.Unparen(e).(*ast.SelectorExpr)
	if !ok || sel.Sel.Name != name {
		return false
	}
	p := src.packages[internalPath+"records"]
	field, _, _ := types.LookupFieldOrMethod(p.Scope().Lookup(of).Type(), true, p, name)
	return src.info.Uses[sel.Sel] == field
}

func (src sources) isKind(e ast.Expr) bool {
	return fmt.Sprint(src.info.TypeOf(e)) == "*"+internalPath+"records.Kind"
}

func (src sources) findKindUses(f *ast.File, found func(pos token.Pos, use string)) {
	skip := map[ast.Expr]bool{}
	for n := range ast.Preorder(f) {
		switch n := n.(type) {
		case *ast.AssignStmt:
			for _, e := range n.Lhs {
				skip[e] = src.isField(e, "Cache", "Cluster")
			}
		case *ast.SwitchStmt:
			if n.Tag != nil && src.isKind(n.Tag) {
				found(n.Pos(), comparesKinds)
			}
		case *ast.BinaryExpr:
			if src.isKind(n.X) {
				found(n.Pos(), comparesKinds)
			} else if src.isField(n.X, "Cache", "Serverless") {
				skip[n.X] = true
				found(n.Pos(), testsServerless)
			}
		case *ast.SelectorExpr:
			switch {
			case skip[n]:
			case src.isField(n, "Cache", "Cluster"):
				found(n.Pos(), readsCluster)
			case src.isField(n, "Cache", "Serverless"):
				found(n.Pos(), usesServerless)
			case src.isField(n, "Key", "Serverless"):
				found(n.Pos(), readsKey)
			}
		}
	}
}
