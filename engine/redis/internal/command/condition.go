// The conditions that families report.

package command

import "github.com/cachesrv/cachesrv/engine/internal/condition"

// Reporter is a State that can keep the server from serving.
type Reporter interface {
	// Condition is a condition.Source.
	Condition() condition.Condition
}

// ConditionSources returns those of the families that have started.
func (s *Server) ConditionSources() (list []condition.Source) {
	for _, state := range s.states {
		if r, ok := state.(Reporter); ok {
			list = append(list, r.Condition)
		}
	}
	return list
}
