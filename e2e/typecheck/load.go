// Lists packages with the go command and type-checks them, dependencies included, without compiling anything.

package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// target is one build configuration.
type target struct {
	goos, goarch string
	tags         string
	patterns     []string
	tests        bool // also check test files
	declarations bool // skip function bodies
}

func (t target) String() string { return strings.TrimSpace(t.goos + "/" + t.goarch + " " + t.tags) }

// command returns a go command that runs in dir for this target.
func (t target) command(dir string, args ...string) *exec.Cmd {
	cmd := exec.Command("go", args...)
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "GOOS="+t.goos, "GOARCH="+t.goarch, "CGO_ENABLED=0")
	return cmd
}

// pkg has the fields of go list's output that are used here, and the result of type-checking.
type pkg struct {
	ImportPath, Name, Dir string
	ForTest               string // for a package that is recompiled for a test, the package under test
	GoFiles, SFiles       []string
	ImportMap             map[string]string
	Module                *module
	Error                 *struct{ Err string }

	types *types.Package
}

type module struct {
	Main      bool
	GoVersion string
}

func (p *pkg) inModule() bool { return p.Module != nil && p.Module.Main }

// path is the import path without the suffix of a test variant.
func (p *pkg) path() string {
	path, _, _ := strings.Cut(p.ImportPath, " ")
	return path
}

// loader keeps syntax trees between loads: most files are the same for every target.
type loader struct {
	positions *token.FileSet
	files     map[string]*ast.File
}

func newLoader() *loader { return &loader{token.NewFileSet(), map[string]*ast.File{}} }

// load returns the module's packages that the target's patterns match or depend on, and the errors in all packages.
func (l *loader) load(root string, t target) (matched []*pkg, problems []string, err error) {
	all, err := list(root, t)
	if err != nil {
		return nil, nil, err
	}
	report := func(err error) {
		if !slices.Contains(problems, err.Error()) { // a file is part of several test variants
			problems = append(problems, err.Error())
		}
	}
	done := map[string]*types.Package{"unsafe": types.Unsafe}
	for _, p := range all { // dependencies come first
		if p.Error != nil {
			report(fmt.Errorf("%s: %s", p.path(), p.Error.Err))
			continue
		}
		if p.ImportPath == "unsafe" || p.Name == "main" && strings.HasSuffix(p.ImportPath, ".test") {
			continue
		}
		// Bodies are skipped in dependencies, and in the variants that are recompiled for another package's test.
		own := p.inModule() && (p.ForTest == "" || p.ForTest == strings.TrimSuffix(p.path(), "_test"))
		config := types.Config{
			IgnoreFuncBodies: !own || t.declarations,
			Sizes:            types.SizesFor("gc", t.goarch),
			Importer:         importer{p, done},
			Error:            report,
		}
		if p.inModule() {
			config.GoVersion = "go" + p.Module.GoVersion
		}
		p.types, _ = config.Check(p.path(), l.positions, l.parse(p, report), nil) // report has received every error
		done[p.ImportPath] = p.types
		if own {
			matched = append(matched, p)
		}
	}
	return matched, problems, nil
}

func (l *loader) parse(p *pkg, report func(error)) (files []*ast.File) {
	for _, name := range p.GoFiles {
		name = filepath.Join(p.Dir, name)
		if l.files[name] == nil {
			// Comments are not kept, but the parser still takes the file's Go version from its build constraint.
			file, err := parser.ParseFile(l.positions, name, nil, parser.SkipObjectResolution)
			if err != nil {
				report(err)
				continue
			}
			l.files[name] = file
		}
		files = append(files, l.files[name])
	}
	return files
}

func list(root string, t target) (all []*pkg, err error) {
	args := []string{
		"list", "-e", "-deps", "-pgo=off", "-tags=" + t.tags, fmt.Sprint("-test=", t.tests),
		"-json=ImportPath,Name,Dir,ForTest,GoFiles,SFiles,ImportMap,Module,Error",
	}
	cmd := t.command(root, append(args, t.patterns...)...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go list for %v in %s: %w", t, root, err)
	}
	for d := json.NewDecoder(bytes.NewReader(out)); d.More(); {
		p := new(pkg)
		if err := d.Decode(p); err != nil {
			return nil, err
		}
		all = append(all, p)
	}
	return all, nil
}

// importer resolves the imports of one package among those that are already checked.
type importer struct {
	from *pkg
	done map[string]*types.Package
}

func (i importer) Import(path string) (*types.Package, error) {
	if mapped, ok := i.from.ImportMap[path]; ok {
		path = mapped
	}
	if p := i.done[path]; p != nil {
		return p, nil
	}
	return nil, fmt.Errorf("%s cannot be loaded", path)
}
