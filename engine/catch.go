// Catch: turns a panic into an error, for work whose outcome a caller relies on.

package engine

import (
	"errors"
	"fmt"

	"github.com/hashicorp/go-hclog"
)

// ErrPanic is wrapped by the error of work that has panicked.
var ErrPanic = errors.New("internal error (the log has the stack of the panic)")

// Catch runs f and returns its error. A panic is logged and counted as in Go, and returned as an ErrPanic. Go alone is
// not enough where a caller waits for a result: it would wait forever, or take the zero value for success.
func Catch(name string, log hclog.Logger, f func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			caught(log, name, r)
			err = fmt.Errorf("%w in %s: %v", ErrPanic, name, r)
		}
	}()
	return f()
}
