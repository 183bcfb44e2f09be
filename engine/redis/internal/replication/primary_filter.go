// streamFilter: finds the commands in the replication stream that a replica does not understand.

package replication

import (
	"encoding/binary"

	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// streamFilter reads the stream in pieces of any size, starting between two commands. It keeps only a few bytes of each
// word, so a large command costs no memory.
type streamFilter struct {
	foreign bool // the replica is Redis or Valkey

	table   *command.Table
	allowed command.Feature
	missing command.Feature // the first required feature that is not allowed

	mark   byte  // '*' or '$' within the line that gives a count
	number int64 // that count
	left   int64 // remaining bytes of the current word, including its CRLF
	skip   int64 // how many of them precede those that are kept
	index  int   // of the current word in its command

	name, word shortWord
	head       shortWord       // the start of a RESTORE payload, whose end is in word
	flags      command.Flags   // of the command
	options    command.Feature // what the word may require as an option of XADD, XTRIM or BF.INSERT
	operand    bool            // it is the value of one
	inMulti    bool            // the command is part of a transaction
}

// shortWord is the start of a word, in upper case unless it is binary.
type shortWord struct {
	bytes [16]byte
	n     int
}

func (w *shortWord) text() []byte { return w.bytes[:w.n] }

// command is the name of the command that scan has stopped at.
func (s *streamFilter) command() string { return string(s.name.text()) }

// scan reads the next piece. It returns the first feature that is needed and not allowed, no later than in the piece
// that completes the command; from then on it always returns that.
func (s *streamFilter) scan(b []byte) command.Feature {
	for len(b) > 0 && s.missing == 0 {
		if s.left == 0 {
			s.header(b[0])
			b = b[1:]
			continue
		}
		n := min(s.left, int64(len(b)))
		body := min(n, s.left-2)
		if s.skip < body {
			s.word.n += copy(s.word.bytes[s.word.n:], b[s.skip:body])
		}
		if body > 0 && s.inPayload() {
			s.head.n += copy(s.head.bytes[s.head.n:], b[:body])
		}
		s.skip, s.left, b = max(s.skip-n, 0), s.left-n, b[n:]
		if s.left == 0 {
			s.missing = s.needed() &^ s.allowed
			s.index++
		}
	}
	return s.missing
}

// header reads one byte outside of a word.
func (s *streamFilter) header(c byte) {
	switch {
	case c == '*' || c == '$':
		s.mark, s.number = c, 0
	case c >= '0' && c <= '9':
		s.number = min(s.number*10+int64(c-'0'), command.RecordedBulk)
	case c == '\n' && s.mark == '*':
		s.mark, s.index = 0, 0
	case c == '\n' && s.mark == '$':
		s.mark, s.left, s.skip, s.word.n = 0, s.number+2, 0, 0
		if s.inPayload() {
			s.skip, s.head.n = max(s.number-rdb.FootBytes, 0), 0
		}
	}
}

func (s *streamFilter) inPayload() bool { return s.index == 3 && s.flags&command.Restores != 0 }

// needed returns the feature that the word just completed requires, or 0.
func (s *streamFilter) needed() command.Feature {
	word := s.word.text()
	if s.inPayload() {
		if len(word) < rdb.FootBytes {
			return 0
		}
		if module, ok := rdb.ModuleOf(s.head.text()); ok && moduleFeature(module.Name)&^s.allowed != 0 {
			return moduleFeature(module.Name)
		}
		if rdb.Kind(s.head.bytes[0]) == rdb.KindArray { // its version is that of the array, not a further requirement
			return command.FeatureArrays
		}
		return payloadFeature(int(binary.LittleEndian.Uint16(word)))
	}
	if s.index > 0 && s.options == 0 {
		return 0
	}
	for i, c := range word {
		if c >= 'a' && c <= 'z' {
			word[i] = c - 'a' + 'A'
		}
	}
	switch s.index {
	case 0:
		return s.begin(word)
	case 1: // the key
		return 0
	}
	if s.options&command.FeatureRedisBloom != 0 {
		return s.bloomOption(word)
	}
	return s.option(word)
}

// bloomOption reads a word of BF.INSERT, which is replicated only if it creates a filter. Its options show the format.
func (s *streamFilter) bloomOption(word []byte) command.Feature {
	switch string(word) {
	case "SEED", "TIGHTENING":
		s.options = 0
		return command.FeatureValkeyBloom
	case "ITEMS":
		s.options = 0
		return command.FeatureRedisBloom
	}
	return 0
}

// begin looks a command up, and returns the feature that it requires. A replica may skip an FT.* command, which changes
// no keys, but an unknown command in a transaction makes it discard the other writes too.
func (s *streamFilter) begin(name []byte) (f command.Feature) {
	s.name, s.flags, s.options, s.operand = s.word, 0, 0, false
	if cmd := s.table.FindOriginal(name); cmd != nil {
		f, s.flags, s.options = cmd.Needs, cmd.Flags, cmd.MayNeed
	} else {
		f = s.table.ModuleFeature(name)
	}
	if s.flags&(command.OpensMulti|command.RunsMulti) != 0 {
		s.inMulti = s.flags&command.OpensMulti != 0
	}
	if !s.inMulti {
		f &^= command.FeatureSearch
	}
	if !s.inMulti && s.foreign {
		f &^= command.FeatureWordLists
	}
	return f
}

// option reads a word of XADD or XTRIM that may be an option.
func (s *streamFilter) option(word []byte) command.Feature {
	switch string(word) {
	case "IDMP", "IDMPAUTO":
		s.options = 0
		return command.FeatureProducers
	case "KEEPREF", "DELREF", "ACKED":
		return command.FeatureRedis8
	case "MAXLEN", "MINID", "LIMIT", "=", "~":
		s.operand = true
	case "NOMKSTREAM":
	default: // unless it is an operand, the ID; fields follow
		if !s.operand {
			s.options = 0
		}
		s.operand = false
	}
	return 0
}

// moduleFeature returns the feature that a value of a module type requires.
func moduleFeature(name string) command.Feature {
	switch name {
	case "TSDB-TYPE":
		return command.FeatureTimeSeries
	case "ReJSON-RL":
		return command.FeatureJSON
	case "array":
		return command.FeatureArrays
	case "MBbloom--":
		return command.FeatureRedisBloom
	case "bloomfltr":
		return command.FeatureValkeyBloom
	case "trietype0":
		return command.FeatureSuggestions
	case "vectorset":
		return command.FeatureVectorSets
	case "MBbloomCF", "CMSk-TYPE", "TopK-TYPE", "TDIS-TYPE":
		return command.FeatureSketches
	}
	return 0
}

// provenBy returns the features that a replica has if it can load a value of a type.
func provenBy(name string) command.Feature {
	f := moduleFeature(name)
	if f&(command.FeatureRedisBloom|command.FeatureValkeyBloom) != 0 {
		f |= command.FeatureBloom
	}
	return f
}

func payloadFeature(version int) command.Feature {
	switch {
	case version >= rdb.Valkey:
		return command.FeatureValkey9
	case version >= nackVersion:
		return command.FeatureNack
	case version == producersVersion:
		return command.FeatureProducers
	case version == rdb.Newest:
		return command.FeaturePayload12
	case version > rdb.Version:
		return command.FeaturePayload11
	}
	return 0
}
