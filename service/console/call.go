// Calling the API's read-only actions.

package console

import (
	"context"
	"errors"
	"time"

	"github.com/cachesrv/cachesrv/service/api"
)

// errorMessage returns an error's message without its code.
func errorMessage(err error) string {
	var e *api.Error
	if errors.As(err, &e) {
		return e.Message
	}
	return err.Error()
}

// describeTimeout limits how long a page waits for a cache that is being created. The page refreshes soon anyway.
const describeTimeout = 50 * time.Millisecond

// ask performs a read-only action. An empty version selects ElastiCache.
func ask[Out any](v *visit, version, action string, members ...string) (*Out, error) {
	ctx, cancel := context.WithTimeout(v.r.Context(), describeTimeout)
	defer cancel()
	return outputOf[Out](v.api.Do(ctx, version, action, valuesOf(members)))
}

// call is like ask, with a decoded input.
func call[Out any](v *visit, version, action string, in any) (*Out, error) {
	return outputOf[Out](v.api.Call(v.r.Context(), version, action, in))
}

func outputOf[Out any](out any, err error) (*Out, error) {
	if err != nil {
		return nil, err
	}
	return out.(*Out), nil
}

// orZero returns the value of an optional member.
func orZero[T any](p *T) (value T) {
	if p != nil {
		value = *p
	}
	return value
}
