// The first block of a series: its settings, labels, source and rules.

package series

import (
	"encoding/binary"
	"iter"
	"slices"
)

// Settings say how a series stores samples.
type Settings struct {
	Retention   int64 // milliseconds before the newest sample; 0 keeps all
	IgnoreTime  int64 // a sample this close to the last, in time and in value, is not stored
	IgnoreValue float64
	ChunkSize   int
	Policy      Policy
	Raw         bool
}

// The block has the settings, the length of the labels, the labels, and, if there are any links, the source and the
// rules.
const (
	labelsLenAt   = 32
	settingsBytes = 36
)

func (set *Settings) open(b []byte) {
	b = b[:settingsBytes]
	set.Retention, set.IgnoreTime, set.IgnoreValue = getInt(b), getInt(b[8:]), getFloat(b[16:])
	set.ChunkSize, set.Policy, set.Raw = int(le.Uint32(b[24:])), Policy(b[28]), b[29] != 0
}

// SetSettings changes the settings. Raw cannot change once there are samples.
func (s *Series) SetSettings(set Settings) {
	s.Settings = set
	b := s.Block(0)
	putInt(b, set.Retention)
	putInt(b[8:], set.IgnoreTime)
	putFloat(b[16:], set.IgnoreValue)
	le.PutUint32(b[24:], uint32(set.ChunkSize))
	b[28], b[29] = byte(set.Policy), flag(set.Raw)
}

func flag(v bool) byte {
	if v {
		return 1
	}
	return 0
}

func appendText(b, text []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(text))), text...)
}

func cutText(b []byte) (text, rest []byte) {
	n, at := binary.Uvarint(b)
	return b[at : at+int(n) : at+int(n)], b[at+int(n):]
}

// Labels are encoded pairs of name and value, in the order in which they were given. Names may repeat.
type Labels []byte

// With appends a label.
func (l Labels) With(name, value []byte) Labels { return appendText(appendText(l, name), value) }

// All iterates over names and values.
func (l Labels) All() iter.Seq2[[]byte, []byte] {
	return func(yield func(name, value []byte) bool) {
		for rest := []byte(l); len(rest) > 0; {
			var name, value []byte
			name, rest = cutText(rest)
			if value, rest = cutText(rest); !yield(name, value) {
				return
			}
		}
	}
}

// Len counts the labels.
func (l Labels) Len() (n int) {
	for range l.All() {
		n++
	}
	return n
}

// Labels returns the labels, which alias the arena.
func (s *Series) Labels() Labels {
	b := s.Block(0)
	return Labels(b[settingsBytes:][:le.Uint32(b[labelsLenAt:])])
}

// Linked reports whether the series names a source or has rules.
func (s *Series) Linked() bool { return len(s.Block(0)) > settingsBytes+len(s.Labels()) }

// FedBy reports whether the series names this source.
func (s *Series) FedBy(name []byte) bool {
	links := s.Block(0)[settingsBytes+len(s.Labels()):]
	if len(links) == 0 || links[0] == 0 {
		return false
	}
	source, _ := cutText(links[1:])
	return string(source) == string(name)
}

// Meta is the variable part of the first block. It does not alias the arena.
type Meta struct {
	Labels    Labels
	HasSource bool // a key's name may be empty
	Source    []byte
	Rules     []Rule
}

// Meta decodes a copy of the labels and links.
func (s *Series) Meta() (m Meta) {
	b, n := slices.Clone(s.Block(0)[settingsBytes:]), len(s.Labels())
	if m.Labels, b = b[:n:n], b[n:]; len(b) == 0 {
		return m
	}
	m.HasSource = b[0] != 0
	m.Source, b = cutText(b[1:])
	for len(b) > 0 {
		var r Rule
		r.Dest, b = cutText(b)
		r.open(b)
		m.Rules, b = append(m.Rules, r), b[RuleBytes:]
	}
	return m
}

// SetMeta replaces the labels and links.
func (s *Series) SetMeta(m Meta) error {
	var space [512]byte
	links := space[:0]
	if m.HasSource || len(m.Rules) > 0 {
		links = appendText(append(links, flag(m.HasSource)), m.Source)
		for i := range m.Rules {
			links = m.Rules[i].append(appendText(links, m.Rules[i].Dest))
		}
	}
	b, ok := s.Resize(0, settingsBytes+len(m.Labels)+len(links))
	if !ok {
		return ErrNoMemory
	}
	le.PutUint32(b[labelsLenAt:], uint32(len(m.Labels)))
	copy(b[settingsBytes+copy(b[settingsBytes:], m.Labels):], links)
	return nil
}
