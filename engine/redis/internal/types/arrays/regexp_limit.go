// The time limit of ARGREP's regular expressions, whose cost is the size of the text times that of the program.

package arrays

import (
	"io"
	"regexp"
	"time"
)

const (
	regexpTime = 5 * time.Second

	// stepsPerCheck is the most bytes times instructions between two readings of the clock: some milliseconds.
	stepsPerCheck = 1 << 20
)

// matcher runs the regular expressions of one command until its deadline.
type matcher struct {
	now      func() time.Time
	deadline time.Time // zero until the first reading of the clock, which most commands never need
	expired  bool      // results are meaningless from then on
	steps    int64     // since the last reading
	scratch  []byte

	rest []byte // of the text that ReadRune yields
	size int64  // of the program that reads it
}

// match runs a program of size instructions.
func (m *matcher) match(re *regexp.Regexp, size int, text []byte) bool {
	steps := int64(size) * int64(len(text)+1)
	if steps <= 16*stepsPerCheck { // Match is faster, but cannot be interrupted
		return m.spend(steps) && re.Match(asRunes(text, &m.scratch))
	}
	m.rest, m.size = text, int64(size)
	return re.MatchReader(m)
}

// spend counts work, and reports whether there is time for it.
func (m *matcher) spend(steps int64) bool {
	if m.steps += steps; m.steps >= stepsPerCheck {
		now := m.now()
		if m.deadline.IsZero() {
			m.deadline = now.Add(regexpTime)
		}
		m.steps, m.expired = 0, now.After(m.deadline)
	}
	return !m.expired
}

// ReadRune implements io.RuneReader. The text ends early at the deadline.
func (m *matcher) ReadRune() (r rune, size int, err error) {
	if len(m.rest) == 0 || !m.spend(m.size) {
		return 0, 0, io.EOF
	}
	r, m.rest = runeOf(m.rest[0]), m.rest[1:]
	return r, 1, nil
}
