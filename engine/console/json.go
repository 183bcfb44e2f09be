// The key browser's view of a JSON document.

package console

import (
	"bytes"
	"encoding/json"
	"strconv"

	"github.com/cachesrv/cachesrv/engine/console/page"
)

const (
	jsonType = "ReJSON-RL"

	// maxDocumentRead is the memory of the largest document that is read in full. Its text, at most six times as long,
	// fits into a reply.
	maxDocumentRead = 512 << 10
	// maxNamesRead is the most members of a larger object whose names are read. They can only be read all at once.
	maxNamesRead = 10_000
)

// readJSON shows a document as indented text. Of a large one, it lists only the first top-level entries.
func (s *redisServer) readJSON(it item) (item, error) {
	key := it.Name
	about, err := s.all([][]string{{"JSON.TYPE", key}, {"JSON.DEBUG", "MEMORY", key}, {"JSON.OBJLEN", key, "$"}, {"JSON.ARRLEN", key, "$"}})
	if err != nil {
		return it, err
	}
	for _, one := range about {
		if err := errorOf(one); err != nil {
			return it, err
		}
	}
	kind, entries := about[0].Text, 0
	it.Facts = [][2]string{{"Type", it.Type}, {"JSON type", kind}}
	for _, length := range about[2:] {
		if len(length.List) == 1 && !length.List[0].Null {
			entries, _ = strconv.Atoi(length.List[0].Text)
			it.Facts = append(it.Facts, [2]string{"Entries", page.Count(float64(entries))})
		}
	}
	it.Facts = append(it.Facts, [2]string{"Memory", it.Size}, [2]string{"Expires in", it.Expires})
	if size, _ := strconv.Atoi(about[1].Text); size > maxDocumentRead {
		it.More = true
		it.Parts, err = s.outlineJSON(key, kind, entries)
		return it, err
	}
	text, err := s.do("JSON.GET", key)
	if err != nil {
		return it, err
	}
	var indented bytes.Buffer
	if err := json.Indent(&indented, []byte(text.Text), "", "  "); err != nil {
		return it, err
	}
	it.More = indented.Len() > bytesShown
	for line := range bytes.Lines(indented.Bytes()[:min(indented.Len(), bytesShown)]) {
		it.Text += quote(string(bytes.TrimSuffix(line, []byte("\n")))) + "\n"
	}
	return it, nil
}

// outlineJSON lists the type and memory of a document's first top-level entries.
func (s *redisServer) outlineJSON(key, kind string, entries int) (t table, err error) {
	t.Columns = []string{"@Path", "JSON type", "#Memory"}
	var paths []string
	switch {
	case kind == "array":
		for i := range min(entries, partsShown) {
			paths = append(paths, "$["+strconv.Itoa(i)+"]")
		}
	case kind == "object" && entries <= maxNamesRead:
		names, err := s.do("JSON.OBJKEYS", key)
		if err != nil {
			return t, err
		}
		for _, name := range names.List[:min(len(names.List), partsShown)] {
			quoted, err := json.Marshal(name.Text)
			if err != nil {
				return t, err
			}
			paths = append(paths, "$["+string(quoted)+"]")
		}
	default:
		paths = []string{"$"}
	}
	var commands [][]string
	for _, path := range paths {
		commands = append(commands, []string{"JSON.TYPE", key, path}, []string{"JSON.DEBUG", "MEMORY", key, path})
	}
	about, err := s.all(commands)
	if err != nil {
		return t, err
	}
	for i, path := range paths {
		if kinds, sizes := about[2*i].List, about[2*i+1].List; len(kinds) == 1 && len(sizes) == 1 {
			size, _ := strconv.ParseFloat(sizes[0].Text, 64)
			t.add(quote(short(path)), kinds[0].Text, page.Bytes(size))
		}
	}
	return t, nil
}
