// FT.SPELLCHECK.

package ft

import (
	"cmp"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/index"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/query"
	"github.com/cachesrv/cachesrv/engine/redis/internal/search/text"
)

const (
	maxSpellingDistance = 4
	correctionBytes     = 96 // without its text
)

// spellCheck is a parsed FT.SPELLCHECK.
type spellCheck struct {
	queryArguments
	distance           int
	included, excluded []dictionary // only on the coordinator
}

// spellings is the answer of one shard.
type spellings struct {
	Documents int64
	Words     []index.Spelling
}

// misspelling is a word that no document has, with its corrections in order.
type misspelling struct {
	word        string
	corrections []index.Term
}

func (r *request) parseSpellCheck(e *entry) (*spellCheck, error) {
	a := newArguments(r.Args[2:])
	s := &spellCheck{queryArguments: r.beginQuery(a, r.Args[2:]), distance: 1}
	for a.more() {
		switch option := a.option(); option {
		case "DISTANCE":
			if s.distance = a.integer(1); s.distance > maxSpellingDistance {
				a.invalid("a distance from 1 to " + strconv.Itoa(maxSpellingDistance))
			}
		case "TERMS":
			list := []*[]dictionary{&s.included, &s.excluded}[a.choice("INCLUDE", "EXCLUDE")]
			if name := a.text(); a.err == nil && !r.Internal {
				d, err := r.dictionary(name)
				if *list = append(*list, d); err != nil {
					a.fail(err)
				}
			}
		default:
			s.parseOption(a, option)
		}
	}
	if a.err != nil {
		return nil, a.err
	}
	return s, s.compile(e.def)
}

func (r *request) dictionary(name string) (dictionary, error) {
	d, exists := dictionariesOf(r.Server)[name]
	if err := r.permit([]string{name}); err != nil || exists {
		return d, err
	}
	return d, command.Errorf("Dict does not exist: %s", command.CString([]byte(name), 128))
}

// FT.SPELLCHECK index query [DISTANCE distance] [TERMS INCLUDE|EXCLUDE dictionary …] [option …]
func cmdSPELLCHECK(r *request) error {
	return r.runQuery(func(e *entry) error {
		s, err := r.parseSpellCheck(e)
		if err != nil {
			return err
		}
		parts, err := gather(r, e, "FT.SPELLCHECK", r.forwarded(&s.queryArguments), s.deadline,
			func() (spellings, error) { return r.spellShard(e, s) })
		if err != nil {
			return err
		}
		if r.Internal {
			return r.answer(parts[0])
		}
		var list []misspelling
		if r.outside(func() { list, err = s.correct(r, parts) }); err != nil {
			return err
		}
		var documents int64
		for _, part := range parts {
			documents += part.Documents
		}
		r.replyMisspellings(list, float64(max(documents, 1)))
		return nil
	})
}

func (r *request) spellShard(e *entry, s *spellCheck) (part spellings, err error) {
	if err := r.awaitScan(e, s.deadline); err != nil {
		return part, err
	}
	e.touch()
	s.renewDeadline()
	visible := index.Request{Now: r.Tx.Now(), Deadline: s.deadline, Visible: r.visibility(), Reserve: r.Reserve}
	r.outside(func() {
		if part.Words, err = e.index.Spellings(s.plan, s.distance, visible); err == nil {
			part.Documents, err = countDocuments(e, visible)
		}
	})
	if errors.Is(err, index.ErrTimeout) {
		err = errTimeout
	}
	return part, err
}

// countDocuments leaves out the keys of other users, and those of slots that a shard imports or has given away.
func countDocuments(e *entry, visible index.Request) (int64, error) {
	if visible.Visible == nil {
		return e.index.Stats().Documents, nil
	}
	all := queryArguments{text: "*", options: index.Options{Dialect: 2, Slop: -1}}
	if err := all.compile(e.def); err != nil {
		return 0, err
	}
	run := e.index.Match(all.plan, visible)
	defer run.Close()
	n, err := run.Count()
	return int64(n), err
}

// correct merges the answers of the shards with the dictionaries.
func (s *spellCheck) correct(r *request, parts []spellings) (list []misspelling, err error) {
	s.renewDeadline()
	if slices.ContainsFunc(parts, func(part spellings) bool { return len(part.Words) != len(parts[0].Words) }) {
		return nil, errDiffers
	}
	for i, first := range parts[0].Words {
		if slices.ContainsFunc(parts, func(part spellings) bool { return part.Words[i].Known }) ||
			slices.ContainsFunc(s.excluded, func(d dictionary) bool { return d.has(first.Word) }) {
			continue
		}
		documents := map[string]int{}
		if err := s.addIncluded(first.Word, documents); err != nil {
			return nil, err
		}
		for _, part := range parts {
			for _, t := range part.Words[i].Similar {
				documents[t.Text] += t.Documents
			}
		}
		one, size := misspelling{word: first.Word}, 0
		for word, n := range documents {
			one.corrections, size = append(one.corrections, index.Term{Text: word, Documents: n}), size+correctionBytes+len(word)
		}
		if err := r.Reserve(int64(size)); err != nil {
			return nil, err
		}
		slices.SortFunc(one.corrections, func(a, b index.Term) int {
			return cmp.Or(cmp.Compare(b.Documents, a.Documents), strings.Compare(a.Text, b.Text))
		})
		list = append(list, one)
	}
	return list, nil
}

// addIncluded adds the similar words of the included dictionaries, without documents.
func (s *spellCheck) addIncluded(word string, documents map[string]int) error {
	if len(word) > query.MaxPattern {
		return nil
	}
	fuzzy, visited := text.NewFuzzy(word, s.distance), 0
	for _, d := range s.included {
		d.words.Ascend(func(w spelled) bool {
			if fuzzy.Match(w.folded) {
				documents[w.text] = 0
			}
			visited++
			return visited%1024 != 0 || !s.overdue()
		})
		if s.overdue() {
			return errTimeout
		}
	}
	return nil
}

// replyMisspellings scores a correction by the share of the documents that have it.
func (r *request) replyMisspellings(list []misspelling, documents float64) {
	if r.V3 {
		r.Mapping(1)
		r.Status("results")
		r.Mapping(len(list))
	} else {
		r.Array(len(list))
	}
	for _, one := range list {
		if !r.V3 {
			r.Array(3)
			r.Status("TERM")
		}
		r.BulkString(one.word)
		r.Array(len(one.corrections))
		for _, t := range one.corrections {
			if r.Mapping(1); r.V3 {
				r.BulkString(t.Text)
			}
			if r.Double(float64(t.Documents) / documents); !r.V3 {
				r.BulkString(t.Text)
			}
		}
	}
}
