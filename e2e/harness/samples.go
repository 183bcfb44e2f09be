// The sample commands that each family keeps in testdata/samples.txt. docs/contributing.md describes the format.

package harness

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Samples are the lines of one section of a sample file.
type Samples struct {
	Family string // the name of the file's package
	State  string // the registered state that the section is for; empty for the lines before the first section

	Writes     [][]string // create the data
	Broadcasts [][]string // create the state that a client has to send to each primary
	Checks     [][]string // read keys
	States     [][]string // read state that belongs to no key
	Steps      []Step     // use the data after it has moved
	Changes    []string   // writes to the key a or b, after the commands that prepare them
}

// Step is an after, expect or await line.
type Step struct {
	Kind    string
	Want    string // a part of the reply; empty for after
	Command []string
}

// ShardTags returns one hash tag for each sixteenth of the slots, so that every shard of a small cluster serves some.
func ShardTags() []string {
	return strings.Fields("{ma} {qp} {dj} {wz} {lg} {pv} {uh} {iy} {ly} {ph} {uv} {yc} {rz} {qn} {dt} {ha}")
}

// ReadSamples parses the sample files of the packages that match a pattern, which is relative to the module's root.
func ReadSamples(packages string) (all []Samples, err error) {
	paths, err := filepath.Glob(filepath.Join(Root(), packages, "testdata", "samples.txt"))
	if err != nil {
		return nil, err
	}
	for _, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		sections, err := ParseSamples(filepath.Base(filepath.Dir(filepath.Dir(path))), string(text))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		all = append(all, sections...)
	}
	return all, nil
}

// ParseSamples returns the sections of one file.
func ParseSamples(family, text string) ([]Samples, error) {
	sections := []Samples{{Family: family}}
	for line := range strings.Lines(text) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		if state, ok := strings.CutPrefix(line, "for "); ok {
			sections = append(sections, Samples{Family: family, State: state})
		} else if err := sections[len(sections)-1].parse(line); err != nil {
			return nil, fmt.Errorf("%s: %w", line, err)
		}
	}
	for _, s := range sections {
		if (s.State != "" || len(sections) == 1) && !s.verifies() {
			return nil, fmt.Errorf("no check, state, expect or await line for %s", strings.TrimSpace(family+" "+s.State))
		}
	}
	return sections, nil
}

func (s *Samples) verifies() bool {
	return len(s.Checks)+len(s.States) > 0 || slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Want != "" })
}

func (s *Samples) parse(line string) error {
	if script, ok := strings.CutPrefix(line, "change "); ok {
		s.Changes = append(s.Changes, script)
		return nil
	}
	words, err := sampleWords(line)
	if err != nil {
		return err
	}
	kind, rest := words[0], words[1:]
	if len(rest) < 2 && (kind == "repeat" || kind == "expect" || kind == "await") {
		return errors.New("no command")
	}
	switch kind {
	case "check":
		s.Checks = append(s.Checks, expandSample(rest, 0)...)
	case "state":
		s.States = append(s.States, expandSample(rest, 0)...)
	case "each":
		s.Broadcasts = append(s.Broadcasts, expandSample(rest, 0)...)
	case "after":
		s.addSteps(kind, "", rest)
	case "expect", "await":
		s.addSteps(kind, rest[0], rest[1:])
	case "repeat":
		n, err := strconv.Atoi(rest[0])
		if err != nil {
			return err
		}
		for i := range n {
			s.Writes = append(s.Writes, expandSample(rest[1:], i)...)
		}
	default:
		s.Writes = append(s.Writes, expandSample(words, 0)...)
	}
	return nil
}

func (s *Samples) addSteps(kind, want string, words []string) {
	for _, command := range expandSample(words, 0) {
		s.Steps = append(s.Steps, Step{kind, want, command})
	}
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

// expandSample replaces {i} with i, {text} with 1,000 letters that depend on i, and {huge} with 400,000. A command that
// has {shard} becomes one for each of ShardTags.
func expandSample(words []string, i int) (commands [][]string) {
	tags := []string{""}
	if slices.ContainsFunc(words, func(w string) bool { return strings.Contains(w, "{shard}") }) {
		tags = ShardTags()
	}
	for _, tag := range tags {
		command := slices.Clone(words)
		for j, w := range command {
			if strings.Contains(w, "{text}") {
				w = strings.ReplaceAll(w, "{text}", letters(1000, i))
			}
			if strings.Contains(w, "{huge}") {
				w = strings.ReplaceAll(w, "{huge}", letters(400_000, i))
			}
			command[j] = strings.ReplaceAll(strings.ReplaceAll(w, "{i}", strconv.Itoa(i)), "{shard}", tag)
		}
		commands = append(commands, command)
	}
	return commands
}

func letters(n, seed int) string {
	text, rnd := make([]byte, n), rand.New(rand.NewPCG(uint64(seed), 0))
	for k := range text {
		text[k] = 'a' + byte(rnd.IntN(26))
	}
	return string(text)
}
