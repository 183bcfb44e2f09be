// Compatibility with Go programs that use the types which an action had in an earlier release.

package api

import (
	"context"
	"reflect"
)

// NewFilledAction returns an action whose list was always empty in an earlier release. Out is the type that it had
// then, whose entries have no members. Full has the same members, and complete entries. A handler may return either.
func NewFilledAction[In, Out, Full any](name string) *Action {
	a := NewAction[In, Out](name)
	a.full = reflect.TypeFor[Full]()
	return a
}

// FullOut returns the type of the output as clients receive it. It differs from Out only for [NewFilledAction].
func (a *Action) FullOut() reflect.Type {
	if a.full != nil {
		return a.full
	}
	return a.Out
}

type fullOutputsKey struct{}

// WithFullOutputs returns a context in which Do and Call return an action's FullOut instead of its Out.
func WithFullOutputs(ctx context.Context) context.Context {
	return context.WithValue(ctx, fullOutputsKey{}, true)
}

// callInProcess performs an action, and returns the output as the type that the caller expects.
func (s *Server) callInProcess(ctx context.Context, of served, a *Action, in any) (any, error) {
	want := a.Out
	if full, _ := ctx.Value(fullOutputsKey{}).(bool); full {
		want, ctx = a.FullOut(), context.WithValue(ctx, fullOutputsKey{}, false) // the handler may make calls too
	}
	out, err := s.call(ctx, of, a, in)
	if err != nil || a.full == nil || reflect.TypeOf(out).Elem() == want {
		return out, err
	}
	from, to := reflect.ValueOf(out).Elem(), reflect.New(want)
	for i := range from.NumField() {
		if old, field := from.Field(i), to.Elem().Field(i); old.Kind() != reflect.Slice {
			field.Set(old)
		} else if !old.IsNil() { // the entries of one of the types have no members, so only their number is kept
			field.Set(reflect.MakeSlice(field.Type(), old.Len(), old.Len()))
		}
	}
	return to.Interface(), nil
}

// fits reports whether a handler can implement an action. One without types was written when the action was absent.
func (h Handler) fits(a *Action) bool {
	return h.in == a.In && (h.out == a.Out || h.out == a.FullOut()) || h.untyped() && a.paging == nil
}

func (h Handler) untyped() bool {
	return h.in == reflect.TypeFor[struct{}]() && h.out == h.in
}
