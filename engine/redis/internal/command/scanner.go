// scanner: reads the options behind a command's fixed arguments. The first error latches and is checked once.

package command

import "github.com/cachesrv/cachesrv/engine/redis/resp"

// Scanner walks over arguments. It is a value on the handler's stack.
type Scanner struct {
	Args [][]byte
	Err  error
}

// More reports that an argument is left and nothing went wrong.
func (s *Scanner) More() bool { return s.Err == nil && len(s.Args) > 0 }

// Word takes the next argument if it is name, given in lower case.
func (s *Scanner) Word(name string) bool {
	if !s.More() || !EqualFold(s.Args[0], name) {
		return false
	}
	s.Args = s.Args[1:]
	return true
}

// Option takes name and the value behind it. As in the real server, a name without a value is not that option.
func (s *Scanner) Option(name string) ([]byte, bool) {
	if len(s.Args) < 2 || s.Err != nil || !EqualFold(s.Args[0], name) {
		return nil, false
	}
	v := s.Args[1]
	s.Args = s.Args[2:]
	return v, true
}

// Take is option for a value that is kept at to.
func (s *Scanner) Take(name string, to *[]byte) bool {
	v, ok := s.Option(name)
	if ok {
		*to = v
	}
	return ok
}

// Fail latches err if none is latched yet.
func (s *Scanner) Fail(err error) {
	if s.Err == nil {
		s.Err = err
	}
}

// Integer reads b as an int64, or fails with err.
func (s *Scanner) Integer(b []byte, err error) int64 {
	n, ok := resp.ParseInt(b)
	if !ok {
		s.Fail(err)
	}
	return n
}

// ExOptions is the syntax of the options that set a TTL.
const ExOptions = `"EX" seconds:int | "PX" milliseconds:int | "EXAT" unix-time-seconds:time | "PXAT" unix-time-milliseconds:time | `

// EqualFold compares with a lower-case word, ASCII letters of any case.
func EqualFold(b []byte, word string) bool {
	if len(b) != len(word) {
		return false
	}
	for i := 0; i < len(word); i++ {
		c := b[i]
		if c >= 'A' && c <= 'Z' {
			c += 'a' - 'A'
		}
		if c != word[i] {
			return false
		}
	}
	return true
}

// FlushMode reads the words that say when the memory is to be free.
func (c *Context) FlushMode(words [][]byte) (sync bool, err error) {
	switch {
	case len(words) == 0:
		return !c.Server.Settings.Bool("lazyfree-lazy-user-flush"), nil
	case len(words) == 1 && EqualFold(words[0], "sync"):
		return true, nil
	case len(words) == 1 && EqualFold(words[0], "async"):
		return false, nil
	}
	return false, ErrSyntax
}
