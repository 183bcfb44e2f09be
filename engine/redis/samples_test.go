// The sample commands that each family keeps in testdata/samples.txt. docs/contributing.md describes the format.

package redis

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// samples are the parsed lines of sample files.
type samples struct {
	writes  [][]string // create the keys
	checks  [][]string // read keys
	states  [][]string // read state that belongs to no key
	changes []string   // in the form of the table changes
}

// familySamples reads the files of all families.
var familySamples = sync.OnceValue(func() samples {
	paths, err := filepath.Glob("internal/types/*/testdata/samples.txt")
	if err != nil {
		panic(err)
	}
	var s samples
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err == nil {
			err = s.parse(string(text))
		}
		if err != nil {
			panic(fmt.Errorf("%s: %w", path, err))
		}
	}
	return s
})

// parse adds the lines of one file.
func (s *samples) parse(text string) error {
	checks := len(s.checks) + len(s.states)
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		if script, ok := strings.CutPrefix(line, "change "); ok {
			s.changes = append(s.changes, script)
			continue
		}
		words, err := sampleWords(line)
		if err != nil {
			return fmt.Errorf("%s: %w", line, err)
		}
		switch words[0] {
		case "check":
			s.checks = append(s.checks, words[1:])
		case "state":
			s.states = append(s.states, words[1:])
		case "repeat":
			n, err := strconv.Atoi(words[1])
			if err != nil {
				return fmt.Errorf("%s: %w", line, err)
			}
			for i := range n {
				s.writes = append(s.writes, expandSample(words[2:], i))
			}
		default:
			s.writes = append(s.writes, expandSample(words, 0))
		}
	}
	if len(s.checks)+len(s.states) == checks {
		return errors.New("no check line")
	}
	return nil
}

// sampleWords splits a line at spaces. A word may be a Go string literal.
func sampleWords(line string) (words []string, err error) {
	for ; line != ""; line = strings.TrimLeft(line, " ") {
		word, rest, _ := strings.Cut(line, " ")
		if line[0] == '"' || line[0] == '`' {
			if word, err = strconv.QuotedPrefix(line); err != nil {
				return nil, err
			}
			rest = line[len(word):]
			if word, err = strconv.Unquote(word); err != nil {
				return nil, err
			}
		}
		words, line = append(words, word), rest
	}
	return words, nil
}

// expandSample replaces {i} with i, and {text} with 1,000 letters that depend on i.
func expandSample(words []string, i int) []string {
	words = slices.Clone(words)
	for j, w := range words {
		if strings.Contains(w, "{text}") {
			text, rnd := make([]byte, 1000), rand.New(rand.NewPCG(uint64(i), 0))
			for k := range text {
				text[k] = 'a' + byte(rnd.IntN(26))
			}
			w = strings.ReplaceAll(w, "{text}", string(text))
		}
		words[j] = strings.ReplaceAll(w, "{i}", strconv.Itoa(i))
	}
	return words
}

// withFamilyChanges adds the families' change lines, each under the name of its last command.
func withFamilyChanges(changes map[string]string) map[string]string {
	table := command.NewTable(families())
	for _, script := range familySamples().changes {
		requests := strings.Split(script, "; ")
		cmd, err := table.Recorded(words(strings.Fields(requests[len(requests)-1])))
		if err != nil {
			panic(fmt.Errorf("%s: %w", script, err))
		}
		changes[cmd.Full] = script
	}
	return changes
}
