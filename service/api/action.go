// Actions and their handlers.

package api

import (
	"context"
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strings"
)

// Model describes the API of one AWS service. Clients select it by version or by target.
type Model struct {
	Name      string
	Version   string
	Namespace string    // of its XML
	Target    string    // "" if its clients send only forms
	EC2       bool      // its responses have EC2's envelope
	Invalid   Fault     // its error for a malformed request
	Actions   []*Action // by name
}

// Find returns the action with a name, or nil.
func (m *Model) Find(name string) *Action {
	at, found := slices.BinarySearchFunc(m.Actions, name, func(a *Action, name string) int { return strings.Compare(a.Name, name) })
	if !found {
		return nil
	}
	return m.Actions[at]
}

// Action is one operation of an API.
type Action struct {
	Name   string
	Absent bool         // it has no handler, and no input and output types
	In     reflect.Type // a structure, as are all inputs and outputs
	Out    reflect.Type
	paging *Paging      // nil if the action is not paginated
	full   reflect.Type // see NewFilledAction
}

// NewAction returns an action with the given input and output types.
func NewAction[In, Out any](name string) *Action {
	a := &Action{Name: name, In: reflect.TypeFor[In](), Out: reflect.TypeFor[Out]()}
	a.paging = pagingOf(a)
	return a
}

// AbsentAction returns an action that is known only by name.
func AbsentAction(name string) *Action {
	return &Action{Name: name, Absent: true, In: reflect.TypeFor[struct{}](), Out: reflect.TypeFor[struct{}]()}
}

// read decodes a form into an input.
func (a *Action) read(form url.Values) (any, error) {
	in := reflect.New(a.In).Interface()
	if a.Absent { // regardless of its parameters
		return in, nil
	}
	return in, decodeForm(form, in)
}

// Paging describes the action's pagination, or returns nil.
func (a *Action) Paging() *Paging { return a.paging }

// Table maps the names of actions to their handlers.
type Table map[string]Handler

// Handler implements an action.
type Handler struct {
	in, out reflect.Type
	call    func(ctx context.Context, in any) (any, error)
}

// Handle returns a handler for f. An error that is not an *[Error] is reported as an internal failure.
func Handle[In, Out any](f func(context.Context, *In) (*Out, error)) Handler {
	return Handler{reflect.TypeFor[In](), reflect.TypeFor[Out](), func(ctx context.Context, in any) (any, error) {
		out, err := f(ctx, in.(*In))
		if err == nil && out == nil {
			out = new(Out)
		}
		return out, err
	}}
}

// check panics if a handler does not match its action, which is a programming error.
func (t Table) check(m *Model) {
	for name, h := range t {
		a := m.Find(name)
		switch {
		case a == nil:
			panic(fmt.Sprintf("api: a handler is registered for %s, which is not an action of %s", name, m.Name))
		case !h.fits(a):
			panic(fmt.Sprintf("api: the handler of %s takes %v and returns %v, not %v and %v", name, h.in, h.out, a.In, a.Out))
		}
	}
}
