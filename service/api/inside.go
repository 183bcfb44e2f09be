// Calls from inside the program, as the console makes them.

package api

import (
	"context"
	"net/url"
	"strings"
)

// Do has an action answer as if a caller had sent these members in a form, with the same checks. The version says which API is meant, "" being ElastiCache's. The output is a pointer
// to the action's structure, with all entries of a long list. Who may call is for the caller to say.
func (s *Server) Do(ctx context.Context, version, action string, members url.Values) (any, error) {
	of, a, err := s.inside(version, action)
	if err != nil {
		return nil, err
	}
	in, err := a.read(members)
	if err != nil {
		return nil, err
	}
	return s.call(ctx, of, a, in)
}

// Call is Do with an input that has been made already.
func (s *Server) Call(ctx context.Context, version, action string, in any) (any, error) {
	of, a, err := s.inside(version, action)
	if err != nil {
		return nil, err
	}
	return s.call(ctx, of, a, in)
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

// Members are those of a form that an action knows.
func (s *Server) Members(version, action string, form url.Values) url.Values {
	_, a, err := s.inside(version, action)
	if err != nil {
		return form // Do will say so
	}
	known := url.Values{}
	for name, values := range form {
		word, _, _ := strings.Cut(name, ".")
		if _, is := a.In.FieldByName(word); is {
			known[name] = values
		}
	}
	return known
}
