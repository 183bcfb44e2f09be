// HIGHLIGHT and SUMMARIZE: marking the words of a query in the text of results.

package ft

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/expr"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
)

// marking holds both options. An empty list of fields means all text fields.
type marking struct {
	highlight, summarize        bool
	highlighted, summarized     []string
	openTag, closeTag, ellipsis string
	fragments, fragmentWords    int

	known map[string]bool // whether the query searches for a word
}

const (
	bytesPerWord = 6   // estimates the context around a fragment's matches
	maxMark      = 256 // bytes of a tag or separator, which are repeated for each match

	maxKnownWords = 1 << 16
	maxKnownWord  = 64 // bytes
)

func (m *marking) active() bool { return m.highlight || m.summarize }

func parseMark(a *arguments) string {
	mark := a.text()
	if len(mark) > maxMark {
		a.invalid("at most 256 bytes")
	}
	return mark
}

// HIGHLIGHT [FIELDS count field …] [TAGS open close]
func (m *marking) parseHighlight(a *arguments) {
	m.highlight, m.openTag, m.closeTag = true, "<b>", "</b>"
	if a.take("FIELDS") {
		m.highlighted = a.list()
	}
	if a.take("TAGS") {
		m.openTag, m.closeTag = parseMark(a), parseMark(a)
	}
}

// SUMMARIZE [FIELDS count field …] [FRAGS count] [LEN words] [SEPARATOR text]
func (m *marking) parseSummarize(a *arguments) {
	m.summarize, m.fragments, m.fragmentWords, m.ellipsis = true, 3, 20, "... "
	for {
		switch {
		case a.take("FIELDS"):
			m.summarized = a.list()
		case a.take("FRAGS"):
			m.fragments = a.integer(1)
		case a.take("LEN"):
			m.fragmentWords = a.integer(1)
		case a.take("SEPARATOR"):
			m.ellipsis = parseMark(a)
		default:
			return
		}
	}
}

// fragment is a run of matching words that are close to each other.
type fragment struct {
	words       []text.Token
	first, last int // positions among all words
}

// mark marks the text of a result, and adds the change of its length to size. That costs words times clauses, so the
// caller is outside of the store.
func (s *search) mark(l *loader, m *match, size *int) error {
	for i, v := range m.Values {
		if v.Kind != expr.String {
			continue
		}
		marked, err := s.marks.apply(l.entry.def, &s.queryArguments, m.Names[i], v.Str, l.Server.MaxReply-*size)
		if err != nil {
			return err
		}
		m.Values[i].Str, *size = marked, *size+len(marked)-len(v.Str)
	}
	return nil
}

// searched reports whether the query searches for the word at a position. It fails once the query is overdue.
func (m *marking) searched(q *queryArguments, word string, position int) (bool, error) {
	is, known := m.known[word]
	if (!known || position%1024 == 0) && q.overdue() {
		return false, errTimeout
	}
	if known {
		return is, nil
	}
	if m.known == nil {
		m.known = map[string]bool{}
	}
	if is = q.plan.Highlights(word); len(m.known) < maxKnownWords && len(word) <= maxKnownWord {
		m.known[strings.Clone(word)] = is
	}
	return is, nil
}

// apply returns the marked text of a property. Tags and separators may add room bytes.
func (m *marking) apply(def *index.Definition, q *queryArguments, name, s string, room int) (string, error) {
	field := slices.IndexFunc(def.Fields, func(f index.Field) bool { return f.Type == index.Text && (f.Name == name || f.Identifier == name) })
	highlight := m.highlight && (len(m.highlighted) == 0 || slices.Contains(m.highlighted, name))
	summarize := m.summarize && (len(m.summarized) == 0 || slices.Contains(m.summarized, name))
	if field < 0 || !highlight && !summarize {
		return s, nil
	}
	var fragments []fragment
	position := 0
	for t := range def.Language.Tokens(s) {
		position++
		if is, err := m.searched(q, t.Word, position); err != nil {
			return "", err
		} else if !is {
			continue
		}
		if n := len(fragments); n == 0 || summarize && position-fragments[n-1].first >= m.fragmentWords {
			fragments = append(fragments, fragment{first: position})
		}
		f := &fragments[len(fragments)-1]
		f.words, f.last = append(f.words, t), position
	}
	if summarize {
		slices.SortStableFunc(fragments, func(a, b fragment) int { return cmp.Compare(len(b.words), len(a.words)) })
		fragments = fragments[:min(m.fragments, len(fragments))]
	}
	for _, f := range fragments {
		room -= command.FlagOf(summarize)*len(m.ellipsis) + command.FlagOf(highlight)*len(f.words)*(len(m.openTag)+len(m.closeTag))
		if room < 0 {
			return "", command.ErrReplyTooLong
		}
	}
	var out strings.Builder
	switch {
	case len(fragments) == 0 && summarize:
		return strings.Clone(s[:endOfWord(s, m.fragmentWords*bytesPerWord)]), nil // frees the rest
	case len(fragments) == 0:
		return s, nil
	case !summarize:
		m.write(&out, s, 0, len(s), fragments[0].words, true)
		return out.String(), nil
	}
	for _, f := range fragments {
		start, end := m.extent(s, f)
		m.write(&out, s, start, end, f.words, highlight)
		out.WriteString(m.ellipsis)
	}
	return out.String(), nil
}

func endOfWord(s string, at int) int {
	for at < len(s) && text.IsWordByte(s[at]) {
		at++
	}
	return min(at, len(s))
}

// extent returns a fragment's range with its context.
func (m *marking) extent(s string, f fragment) (start, end int) {
	context := max(m.fragmentWords-(f.last-f.first+1), 0) / 2 * bytesPerWord
	first, last := f.words[0].Start, f.words[len(f.words)-1].End
	if start = max(first-context, 0); start > 0 {
		start = min(endOfWord(s, start), first)
	}
	for start < first && !text.IsWordByte(s[start]) {
		start++
	}
	if end = endOfWord(s, last+context); end == len(s) { // like Redis, end after the last separator
		for end > last && text.IsWordByte(s[end-1]) {
			end--
		}
	}
	return start, end
}

func (m *marking) write(out *strings.Builder, s string, start, end int, words []text.Token, highlight bool) {
	if highlight {
		for _, t := range words {
			out.WriteString(s[start:t.Start] + m.openTag + s[t.Start:t.End] + m.closeTag)
			start = t.End
		}
	}
	out.WriteString(s[start:end])
}
