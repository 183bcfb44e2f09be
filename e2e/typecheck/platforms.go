// Type-checks and assembles the module for other platforms and build tags, so that no file goes unchecked.

package main

import (
	"fmt"
	"go/ast"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// platforms returns targets that together include every file. The end-to-end tests run on Linux only.
func platforms(tags string) []target {
	all := []string{"./..."}
	product := []string{"./cmd/...", "./config/...", "./core/...", "./engine/...", "./service/..."}
	return []target{
		{goos: "linux", goarch: "arm64", patterns: all, tests: true, tags: tags},
		{goos: "linux", goarch: "amd64", patterns: product, tests: true},
		{goos: "darwin", goarch: "arm64", patterns: product, tests: true, tags: "race"},
		{goos: "windows", goarch: "amd64", patterns: product, tests: true},
		{goos: "freebsd", goarch: "amd64", patterns: []string{"./core/..."}},
		{goos: "linux", goarch: "ppc64le", patterns: []string{"./core/...", "./engine/redis/internal/vector/..."}}, // an architecture without assembly
	}
}

// checkPlatforms returns the errors of every target, and the files that none of them includes.
func checkPlatforms(root string, targets []target) (problems []string, err error) {
	l := newLoader()
	checked := map[string]bool{}
	for _, t := range targets {
		packages, found, err := l.load(root, t)
		if err != nil {
			return problems, err
		}
		for _, p := range packages {
			for _, name := range slices.Concat(p.GoFiles, p.SFiles) {
				checked[filepath.Join(p.Dir, name)] = true
			}
			if p.ForTest == "" {
				found = append(found, l.checkAssembly(p, t)...)
			}
		}
		for _, problem := range found {
			problems = append(problems, fmt.Sprintf("%s (%v)", problem, t))
		}
	}
	err = filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if entry.IsDir() && path != root && outsideModule(path) {
			return filepath.SkipDir
		}
		if ext := filepath.Ext(path); (ext == ".go" || ext == ".s") && !checked[path] {
			problems = append(problems, path+": no target includes this file; add its tag to the Taskfile, or its platform to typecheck")
		}
		return nil
	})
	return problems, err
}

// outsideModule reports whether a directory holds no packages of the module.
func outsideModule(dir string) bool {
	name := filepath.Base(dir)
	_, err := os.Stat(filepath.Join(dir, "go.mod"))
	return err == nil || name == "testdata" || name == "node_modules" || name[0] == '.' || name[0] == '_'
}

// checkAssembly does what the type checker leaves to the build: it runs the assembler, and requires an implementation
// of every function that is declared without a body.
func (l *loader) checkAssembly(p *pkg, t target) (problems []string) {
	var source []byte
	for _, name := range p.SFiles {
		text, err := assemble(p, name, t)
		if err != nil {
			problems = append(problems, err.Error())
		}
		source = append(source, text...)
	}
	for _, name := range p.GoFiles {
		name = filepath.Join(p.Dir, name)
		if l.files[name] == nil { // its syntax error is already reported
			continue
		}
		for _, d := range l.files[name].Decls {
			f, ok := d.(*ast.FuncDecl)
			if !ok || f.Body != nil || strings.Contains(string(source), "·"+f.Name.Name+"(SB)") {
				continue
			}
			if text, err := os.ReadFile(name); err != nil || !strings.Contains(string(text), "//go:linkname "+f.Name.Name+" ") {
				problems = append(problems, fmt.Sprintf("%v: missing function body", l.positions.Position(f.Pos())))
			}
		}
	}
	return problems
}

// assemble runs the assembler on one file, and returns the file's text.
func assemble(p *pkg, name string, t target) ([]byte, error) {
	goroot, err := t.command(p.Dir, "env", "GOROOT").Output()
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "typecheck-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	name = filepath.Join(p.Dir, name)
	include := filepath.Join(strings.TrimSpace(string(goroot)), "pkg", "include")
	out, err := t.command(p.Dir, "tool", "asm", "-p", p.ImportPath, "-I", include, "-o", filepath.Join(dir, "asm.o"), name).CombinedOutput()
	if err != nil {
		return nil, fmt.Errorf("%s: %w: %s", name, err, out)
	}
	return os.ReadFile(name)
}
