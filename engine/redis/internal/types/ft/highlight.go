// HIGHLIGHT and SUMMARIZE: marking the words of a query in the text of results.

package ft

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
)

// marking holds both options. An empty list of fields means all text fields.
type marking struct {
	highlight, summarize        bool
	highlighted, summarized     []string
	openTag, closeTag, ellipsis string
	fragments, fragmentWords    int
}

const (
	bytesPerWord = 6   // estimates the context around a fragment's matches
	maxMark      = 256 // bytes of a tag or separator, which are repeated for each match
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

// apply returns the marked text of a property.
func (m *marking) apply(def *index.Definition, plan *index.Plan, name, s string) string {
	field := slices.IndexFunc(def.Fields, func(f index.Field) bool { return f.Type == index.Text && (f.Name == name || f.Identifier == name) })
	highlight := m.highlight && (len(m.highlighted) == 0 || slices.Contains(m.highlighted, name))
	summarize := m.summarize && (len(m.summarized) == 0 || slices.Contains(m.summarized, name))
	if field < 0 || !highlight && !summarize {
		return s
	}
	var fragments []fragment
	position := 0
	for t := range def.Language.Tokens(s) {
		if position++; !plan.Highlights(t.Word) {
			continue
		}
		if n := len(fragments); n == 0 || summarize && position-fragments[n-1].first >= m.fragmentWords {
			fragments = append(fragments, fragment{first: position})
		}
		f := &fragments[len(fragments)-1]
		f.words, f.last = append(f.words, t), position
	}
	var out strings.Builder
	switch {
	case len(fragments) == 0 && summarize:
		return s[:endOfWord(s, m.fragmentWords*bytesPerWord)]
	case len(fragments) == 0:
		return s
	case !summarize:
		m.write(&out, s, 0, len(s), fragments[0].words, true)
		return out.String()
	}
	slices.SortStableFunc(fragments, func(a, b fragment) int { return cmp.Compare(len(b.words), len(a.words)) })
	for _, f := range fragments[:min(m.fragments, len(fragments))] {
		start, end := m.extent(s, f)
		m.write(&out, s, start, end, f.words, highlight)
		out.WriteString(m.ellipsis)
	}
	return out.String()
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
