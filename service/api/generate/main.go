// Command generate writes the Go types of an API from botocore's model. The model is not part of this repository, and
// only names, types and codes get into the output. The arguments are the path of service-2.json, the package's
// directory, and optionally the names of the actions to generate.
//
// For example: go run ./service/api/generate botocore/data/elasticache/2015-02-02/service-2.json service/api
//
// An additions.json in the package has the model's format and is merged into it. It defines this program's extensions,
// and names the actions that get no types or always return empty lists.
package main

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"go/format"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

func main() {
	if len(os.Args) < 3 {
		fmt.Fprintln(os.Stderr, "usage: go run ./service/api/generate service-2.json[.gz] package [action...]")
		os.Exit(2)
	}
	if err := generate(os.Args[1], os.Args[2], os.Args[3:]); err != nil {
		fmt.Fprintln(os.Stderr, "generate:", err)
		os.Exit(1)
	}
}

// generate reads the model at path and writes the package's model_*.go.
func generate(path, dir string, actions []string) error {
	m := &model{}
	for _, part := range []string{path, filepath.Join(dir, "additions.json")} {
		text, err := read(part)
		if part != path && errors.Is(err, fs.ErrNotExist) {
			break
		}
		if err == nil {
			err = json.Unmarshal(text, m)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", part, err)
		}
	}
	w := &writer{model: m, pkg: filepath.Base(dir), all: actions, own: map[string]bool{}}
	if len(actions) == 0 {
		w.all = m.Operations.sorted()
	}
	w.names = slices.DeleteFunc(slices.Clone(w.all), func(name string) bool { return slices.Contains(m.Absent, name) })
	files := map[string]string{
		"model_actions.go": w.actions(),
		"model_inputs.go":  w.inputs(),
		"model_outputs.go": w.outputs(),
		"model_shapes.go":  w.shapes(), // last: it writes what the others referred to
		"model_faults.go":  w.faults(),
	}
	for name, source := range files {
		pretty, err := format.Source([]byte(source))
		if err != nil {
			return fmt.Errorf("%s: %w\n%s", name, err, source)
		}
		if err := os.WriteFile(filepath.Join(dir, name), pretty, 0o644); err != nil {
			return err
		}
	}
	return nil
}

func read(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	if err != nil || !strings.HasSuffix(path, ".gz") {
		return text, err
	}
	z, err := gzip.NewReader(bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(z)
}
