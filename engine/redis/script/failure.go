// Failures: what a script's error becomes in the reply.

package script

import (
	"strconv"

	"github.com/cachesrv/cachesrv/engine/redis/lua"
)

// failure is an error with the place where it was raised.
type failure struct {
	text   string // with its code, "ERR x"
	source string
	line   int
}

func (f *failure) Error() string { return f.text }

// failureOf makes a failure of what a script has raised.
func (s *State) failureOf(err *lua.Error) *failure {
	s.blame(err)
	f := &failure{source: err.Source, line: err.Line}
	if t := err.Value.Table(); t != nil {
		var ok bool
		if f.text, ok = t.GetText("err").ToText(); !ok {
			f.text = "ERR unknown error"
		}
	} else {
		f.text = "ERR " + err.Value.String()
	}
	if s.quota.why != 0 {
		f.text = "ERR " + s.quota.reason()
	}
	return f
}

// blame sees to an error that is a mistake in this program: the first one of a state is logged with its stack, and the state is not used again.
func (s *State) blame(err *lua.Error) {
	if err.Panic == nil || s.broken {
		return
	}
	s.broken = true
	if s.host != nil {
		s.host.Log(3, "caught a panic: "+err.Value.String()+" "+err.Stack)
	}
}

// appendFailure is the error reply: the text, which script it was, and where.
func appendFailure(out []byte, f *failure, name string) []byte {
	text := f.text + " script: " + name
	if f.source != "" {
		text += ", on @" + f.source + ":" + strconv.Itoa(f.line) + "."
	}
	return appendErrorLine(out, text)
}

// appendErrorLine is an error reply of one line, whatever is in the text.
func appendErrorLine(out []byte, text string) []byte { return appendLine(append(out, '-'), text) }

// appendLine ends a status or error; line breaks in it become spaces.
func appendLine(out []byte, text string) []byte {
	for i := 0; i < len(text); i++ {
		c := text[i]
		if c == '\r' || c == '\n' {
			c = ' '
		}
		out = append(out, c)
	}
	return append(out, '\r', '\n')
}
