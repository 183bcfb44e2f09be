// In-process calls, as the console makes them.

package api

import (
	"context"
	"net/url"
	"slices"
	"strings"
)

// Do performs an action with the members of a form, with the same validation as a request. version selects the API, and
// "" is ElastiCache. It returns a pointer to the output structure, without pagination. Authentication is up to the
// caller.
func (s *Server) Do(ctx context.Context, version, action string, members url.Values) (any, error) {
	of, a, err := s.inside(version, action)
	if err != nil {
		return nil, err
	}
	in, err := a.read(members)
	if err != nil {
		return nil, err
	}
	return s.callInProcess(ctx, of, a, in)
}

// Call is like Do, with a decoded input.
func (s *Server) Call(ctx context.Context, version, action string, in any) (any, error) {
	of, a, err := s.inside(version, action)
	if err != nil {
		return nil, err
	}
	return s.callInProcess(ctx, of, a, in)
}

func (s *Server) inside(version, action string) (served, *Action, error) {
	of, err := s.find(version, action)
	if err != nil {
		return of, nil, err
	}
	a := of.model.Find(action)
	if a == nil {
		err = invalidAction.New("%s does not support the action %q.", of.model.Name, action)
	}
	return of, a, err
}

// Members returns the fields of a form that an action accepts.
func (s *Server) Members(version, action string, form url.Values) url.Values {
	_, a, err := s.inside(version, action)
	if err != nil {
		return form // Do reports the error
	}
	known := url.Values{}
	for name, values := range form {
		word, _, _ := strings.Cut(name, ".")
		if slices.ContainsFunc(MembersOf(a.In), func(m Member) bool { return m.Parameter == word }) {
			known[name] = values
		}
	}
	return known
}
