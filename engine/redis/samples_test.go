// The sample commands that each family keeps in testdata/samples.txt. docs/contributing.md describes the format.

package redis

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
)

// samples are the parsed lines of sample files.
type samples struct {
	writes  [][]string // create the keys
	checks  [][]string // read keys
	states  [][]string // read state that belongs to no key
	changes []string   // in the form of the table changes
}

// familySamples reads the files of all data types.
var familySamples = sync.OnceValue(func() (s samples) {
	sections, err := harness.ReadSamples("engine/redis/internal/types/*")
	if err != nil {
		panic(err)
	}
	s.add(sections)
	return s
})

// parse adds the lines of one file.
func (s *samples) parse(text string) error {
	sections, err := harness.ParseSamples("test", text)
	s.add(sections)
	return err
}

func (s *samples) add(sections []harness.Samples) {
	for _, section := range sections {
		s.writes = slices.Concat(s.writes, section.Broadcasts, section.Writes)
		s.checks = append(s.checks, section.Checks...)
		s.states = append(s.states, section.States...)
		s.changes = append(s.changes, section.Changes...)
	}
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
