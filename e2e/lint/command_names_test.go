// A command's row is its only description, so no other code may decide by a command's name.

package lint

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	modulePath  = "github.com/cachesrv/cachesrv/"
	commandPath = "engine/redis/internal/command"
)

// nameUsers are the functions that may look at a name, as "file function".
var nameUsers = []string{
	commandPath + "/row.go Sub",                           // finds a row
	commandPath + "/table.go Rename",                      // indexes the rows
	commandPath + "/table.go adopt",                       // finds duplicates
	commandPath + "/feature.go ModuleFeature",             // a command without a row has only its name
	commandPath + "/placement.go completePlacement",       // the default for HELP
	"engine/redis/command_names.go CommandNames",          // indexes the rows
	"service/internal/gateway/redis_commands.go dispatch", // finds the gateway's own implementation
	"engine/memcached/table.go newTable",                  // finds duplicates
	"service/internal/gateway/memcache/session.go handle", // finds the gateway's row
}

// nameFields are the fields that hold a command's name.
var nameFields = []string{
	commandPath + ".Row.Name", commandPath + ".Row.Full", "engine/redis/internal/relay.Route.Name",
	"engine/memcached.command.name", "engine/memcached.binaryOp.name", "engine/memcached.binaryOp.like",
	"engine/memcached.Request.Name", "service/internal/gateway/memcache.request.Name", "service/internal/gateway/memcache.operation.Name",
}

func TestNoComparisonOfCommandNames(t *testing.T) {
	fset, packages := sources(t)
	checker := newNameChecker(fset, packages)
	var found []string
	for dir, files := range packages {
		if !seesRows(dir) {
			continue
		}
		for _, f := range files {
			checker.findUses(dir, f.ast, func(function string, pos token.Pos) {
				user := filepath.ToSlash(f.path) + " " + function
				if found = append(found, user); !slices.Contains(nameUsers, user) {
					t.Errorf("%s:%d decides by a command's name: give the row a flag or a field", f.path, fset.Position(pos).Line)
				}
			})
		}
	}
	for _, user := range nameUsers {
		if !slices.Contains(found, user) {
			t.Errorf("%s no longer looks at a name: remove it from nameUsers", user)
		}
	}
}

func TestNameComparisonsAreFound(t *testing.T) {
	for statement, want := range map[string]bool{
		`_ = r.Name == "get"`:                true,
		`_ = "config|get" != r.Parent.Full`:  true,
		`switch r.Full {}`:                   true,
		`_ = map[string]int{}[r.Name]`:       true,
		`_ = slices.Contains(nil, r.Full)`:   true,
		`_ = strings.HasPrefix(r.Name, "a")`: true,
		`_ = stateless(r.Full)`:              true,
		`_ = r.Name == ""`:                   false,
		`_ = r.Group == "string"`:            false,
		`_ = "no " + r.Full`:                 false,
	} {
		fset, found := token.NewFileSet(), false
		tree, err := parser.ParseFile(fset, "", `package command
			type Row struct { Name, Full, Group string; Parent *Row }
			func stateless(string) bool
			func f(r *Row) { `+statement+` }`, 0)
		if err != nil {
			t.Fatal(err)
		}
		dir := filepath.FromSlash(commandPath)
		newNameChecker(fset, map[string][]file{dir: {{ast: tree}}}).findUses(dir, tree, func(string, token.Pos) { found = true })
		if found != want {
			t.Errorf("%s: found %v", statement, found)
		}
	}
}

// seesRows reports whether a package can get hold of a row or a route.
func seesRows(dir string) bool {
	dir = filepath.ToSlash(dir)
	return strings.HasPrefix(dir, "engine/redis") || dir == "engine/memcached" || strings.HasPrefix(dir, "service/internal/gateway")
}

// nameChecker type-checks the packages that see rows. It skips all others, which keeps it fast.
type nameChecker struct {
	fset    *token.FileSet
	sources map[string][]file
	checked map[string]*types.Package
	info    *types.Info
}

func newNameChecker(fset *token.FileSet, sources map[string][]file) nameChecker {
	return nameChecker{fset, sources, map[string]*types.Package{},
		&types.Info{Selections: map[*ast.SelectorExpr]*types.Selection{}, Types: map[ast.Expr]types.TypeAndValue{}}}
}

// Import implements types.Importer.
func (c nameChecker) Import(path string) (*types.Package, error) {
	if dir, ok := strings.CutPrefix(path, modulePath); ok && seesRows(dir) {
		return c.check(filepath.FromSlash(dir)), nil
	}
	return nil, errors.ErrUnsupported
}

func (c nameChecker) check(dir string) *types.Package {
	if c.checked[dir] == nil {
		var trees []*ast.File
		for _, f := range c.sources[dir] {
			trees = append(trees, f.ast)
		}
		config := types.Config{Importer: c, Error: func(error) {}} // the skipped packages cause errors
		c.checked[dir], _ = config.Check(modulePath+filepath.ToSlash(dir), c.fset, trees, c.info)
	}
	return c.checked[dir]
}

// findUses reports where a file of a package compares a name with a constant, switches on it, uses it as an index, or
// passes it to a predicate.
func (c nameChecker) findUses(dir string, tree *ast.File, report func(function string, pos token.Pos)) {
	c.check(dir)
	for _, decl := range tree.Decls {
		function := ""
		if f, ok := decl.(*ast.FuncDecl); ok {
			function = f.Name.Name
		}
		ast.Inspect(decl, func(n ast.Node) bool {
			if c.decides(n) {
				report(function, n.Pos())
			}
			return true
		})
	}
}

func (c nameChecker) decides(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.BinaryExpr:
		return (n.Op == token.EQL || n.Op == token.NEQ) && (c.isName(n.X) && c.isWord(n.Y) || c.isWord(n.X) && c.isName(n.Y))
	case *ast.SwitchStmt:
		return c.isName(n.Tag)
	case *ast.IndexExpr:
		return c.isName(n.Index)
	case *ast.CallExpr:
		return slices.ContainsFunc(n.Args, c.isName) && c.isPredicate(n)
	}
	return false
}

// isName reports whether e is the name of a row or a route.
func (c nameChecker) isName(e ast.Expr) bool {
	selector, ok := e.(*ast.SelectorExpr)
	if !ok || c.info.Selections[selector] == nil {
		return false
	}
	owner := c.info.Selections[selector].Recv()
	if pointer, ok := owner.(*types.Pointer); ok {
		owner = pointer.Elem()
	}
	return slices.Contains(nameFields, strings.TrimPrefix(types.Unalias(owner).String(), modulePath)+"."+selector.Sel.Name)
}

// isWord reports whether e is a constant other than the empty string.
func (c nameChecker) isWord(e ast.Expr) bool {
	value := c.info.Types[e].Value
	return value != nil && value.String() != `""`
}

func (c nameChecker) isPredicate(call *ast.CallExpr) bool {
	name := types.ExprString(call.Fun) // the standard library has no types here
	return c.info.TypeOf(call) == types.Typ[types.Bool] || slices.ContainsFunc(
		[]string{"slices.Contains", "slices.Index", "strings.Contains", "strings.Cut", "strings.EqualFold", "strings.Has"},
		func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}
