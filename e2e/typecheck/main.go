// Command typecheck checks the module from source, which takes seconds where compiling it again would take minutes.
//
// Usage:
//
//	typecheck api ROOT COMMIT       fails on incompatible changes to importable packages since COMMIT
//	typecheck platforms ROOT TAGS   fails on code that is invalid on a platform, and on files that no platform builds
//
// ROOT is the module's directory, and TAGS lists its build tags, separated by commas.
package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
)

func main() {
	debug.SetGCPercent(400) // most of the heap is syntax trees, which stay in use until the end
	problems, err := run(os.Args[1:])
	for _, p := range problems {
		fmt.Println(p)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "typecheck:", err)
		os.Exit(2)
	}
	if len(problems) > 0 {
		fmt.Fprintf(os.Stderr, "typecheck %s: %d problems\n", os.Args[1], len(problems))
		os.Exit(1)
	}
}

func run(args []string) (problems []string, err error) {
	if len(args) != 3 || args[0] != "api" && args[0] != "platforms" {
		return nil, errors.New("usage: typecheck api ROOT COMMIT | typecheck platforms ROOT TAGS")
	}
	root, err := filepath.Abs(args[1])
	if err != nil {
		return nil, err
	}
	if args[0] == "api" {
		problems, err = changesSince(root, args[2])
	} else {
		problems, err = checkPlatforms(root, platforms(args[2]))
	}
	for i, p := range problems {
		problems[i] = strings.ReplaceAll(p, root+string(filepath.Separator), "")
	}
	return problems, err
}
