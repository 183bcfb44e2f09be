// quiet: the Raft library's logger, whose output is of little use to operators.

package member

import (
	"io"
	"log"

	"github.com/hashicorp/go-hclog"
)

// quiet logs Raft's repeated messages about unresponsive members at the debug level. The member itself logs what
// matters.
type quiet struct{ hclog.Logger }

func (q quiet) Info(text string, args ...any)  { q.Debug(text, args...) }
func (q quiet) Warn(text string, args ...any)  { q.Debug(text, args...) }
func (q quiet) Error(text string, args ...any) { q.Debug(text, args...) }

func (q quiet) With(args ...any) hclog.Logger       { return quiet{q.Logger.With(args...)} }
func (q quiet) Named(name string) hclog.Logger      { return quiet{q.Logger.Named(name)} }
func (q quiet) ResetNamed(name string) hclog.Logger { return quiet{q.Logger.ResetNamed(name)} }
func (q quiet) StandardLogger(*hclog.StandardLoggerOptions) *log.Logger {
	return log.New(io.Discard, "", 0)
}
