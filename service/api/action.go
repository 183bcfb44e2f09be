// Actions, and the functions that answer them.

package api

import (
	"context"
	"fmt"
	"net/url"
	"reflect"
	"slices"
	"strings"
)

// Model is the API of one of Amazon's services. Clients say by its version or its target which one they mean.
type Model struct {
	Name      string
	Version   string
	Namespace string    // of its XML
	Target    string    // "" if its clients send nothing but forms
	Invalid   Fault     // what it calls a request that is wrong in itself
	Actions   []*Action // by name
}

// Find gives the action of a name, nil if there is none.
func (m *Model) Find(name string) *Action {
	at, found := slices.BinarySearchFunc(m.Actions, name, func(a *Action, name string) int { return strings.Compare(a.Name, name) })
	if !found {
		return nil
	}
	return m.Actions[at]
}

// Action is one thing that callers can ask for.
type Action struct {
	Name   string
	Absent bool         // nobody answers it, so what it takes and gives is not told
	In     reflect.Type // a structure, as are all inputs and outputs
	Out    reflect.Type
	paging *Paging // nil: everything comes at once
}

// NewAction makes an action of the types of its input and output.
func NewAction[In, Out any](name string) *Action {
	a := &Action{Name: name, In: reflect.TypeFor[In](), Out: reflect.TypeFor[Out]()}
	a.paging = pagingOf(a)
	return a
}

// AbsentAction makes one that is known by its name alone.
func AbsentAction(name string) *Action {
	return &Action{Name: name, Absent: true, In: reflect.TypeFor[struct{}](), Out: reflect.TypeFor[struct{}]()}
}

// read makes an input of a form.
func (a *Action) read(form url.Values) (any, error) {
	in := reflect.New(a.In).Interface()
	if a.Absent { // whatever it says
		return in, nil
	}
	return in, decodeForm(form, in)
}

// Paging says how the action gives its answer in pages, nil if it does not.
func (a *Action) Paging() *Paging { return a.paging }

// Table says who answers which action.
type Table map[string]Handler

// Handler is a function that answers an action.
type Handler struct {
	in, out reflect.Type
	call    func(ctx context.Context, in any) (any, error)
}

// Handle makes a handler of a function. Its error is an *[Error], or the fault of the service.
func Handle[In, Out any](f func(context.Context, *In) (*Out, error)) Handler {
	return Handler{reflect.TypeFor[In](), reflect.TypeFor[Out](), func(ctx context.Context, in any) (any, error) {
		out, err := f(ctx, in.(*In))
		if err == nil && out == nil {
			out = new(Out)
		}
		return out, err
	}}
}

// check panics for a row that cannot work: it is a mistake in the program.
func (t Table) check(m *Model) {
	for name, h := range t {
		a := m.Find(name)
		switch {
		case a == nil:
			panic(fmt.Sprintf("api: a handler is registered for %s, which is not an action of %s", name, m.Name))
		case h.in != a.In || h.out != a.Out:
			panic(fmt.Sprintf("api: the handler of %s takes %v and returns %v, not %v and %v", name, h.in, h.out, a.In, a.Out))
		}
	}
}
