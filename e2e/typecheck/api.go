// Compares the exported API of every importable package with that of a release.

package main

import (
	"fmt"
	"go/types"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
)

// changesSince returns the incompatible changes between a commit and the working tree.
func changesSince(root, commit string) ([]string, error) {
	dir, err := os.MkdirTemp("", "typecheck-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	archive := filepath.Join(dir, "release.tar")
	for _, words := range [][]string{{"git", "-C", root, "archive", "-o", archive, commit}, {"tar", "-C", dir, "-xf", archive}} {
		if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
			return nil, fmt.Errorf("extracting %s: %w: %s", commit, err, out)
		}
	}
	return incompatibleChanges(dir, root)
}

// incompatibleChanges compares two versions of a module, given their directories.
func incompatibleChanges(oldRoot, newRoot string) (changes []string, err error) {
	l := newLoader()
	before, err := l.importable(oldRoot)
	if err != nil {
		return nil, err
	}
	after, err := l.importable(newRoot)
	if err != nil {
		return nil, err
	}
	for _, path := range slices.Sorted(maps.Keys(before)) {
		if after[path] == nil {
			changes = append(changes, path+": package removed")
			continue
		}
		for _, c := range apidiff.Changes(before[path], after[path]).Changes {
			if !c.Compatible {
				changes = append(changes, path+": "+c.Message)
			}
		}
	}
	return changes, nil
}

// importable returns the packages that another module can import, by import path.
func (l *loader) importable(root string) (map[string]*types.Package, error) {
	all, problems, err := l.load(root, target{goos: "linux", goarch: "amd64", patterns: []string{"./..."}, declarations: true})
	if err != nil {
		return nil, err
	}
	if len(problems) > 0 {
		return nil, fmt.Errorf("%s does not type-check:\n%s", root, strings.Join(problems, "\n"))
	}
	found := map[string]*types.Package{}
	for _, p := range all {
		if p.Name != "main" && len(p.GoFiles) > 0 && !slices.Contains(strings.Split(p.ImportPath, "/"), "internal") {
			found[p.ImportPath] = p.types
		}
	}
	if len(found) == 0 {
		return nil, fmt.Errorf("%s has no importable packages", root)
	}
	return found, nil
}
