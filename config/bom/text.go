// The reader for every text file that users write: settings, users, keys, certificates and tables.

package bom

import (
	"bytes"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"unicode/utf8"
)

// maxFile keeps a wrong path, such as a device or a snapshot, from filling the memory.
const maxFile = 64 << 20

// Text returns the content of a file without what editors add to it. It removes byte order marks at the start of any
// line, because concatenated files have one per part, and converts the line ends of a file that uses only carriage
// returns, whose first comment would otherwise cover all of it. UTF-16 is ErrUTF16. Other bytes are kept, since a
// password need not be UTF-8. The argument is not modified.
func Text(content []byte) ([]byte, error) {
	text, err := Strip(content)
	if err != nil {
		return nil, err
	}
	if bytes.IndexByte(text, '\n') < 0 {
		text = bytes.ReplaceAll(text, []byte("\r"), []byte("\n"))
	}
	if !bytes.Contains(text, mark) {
		return text, nil
	}
	clean := make([]byte, 0, len(text))
	for line := range bytes.Lines(text) {
		for bytes.HasPrefix(line, mark) {
			line = line[len(mark):]
		}
		clean = append(clean, line...)
	}
	return clean, nil
}

// ReadFile returns the Text of a file. Every error is an *fs.PathError.
func ReadFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	if err != nil {
		return nil, err
	}
	if len(content) > maxFile {
		return nil, &fs.PathError{Op: "read", Path: path, Err: fmt.Errorf("the file is larger than %d MB", maxFile>>20)}
	}
	text, err := Text(content)
	if err != nil {
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return text, nil
}

// ReadUTF8 is ReadFile for text that is passed on as Unicode, where bytes of another encoding would be replaced silently.
func ReadUTF8(path string) (string, error) {
	text, err := ReadFile(path)
	if err != nil {
		return "", err
	}
	number := 0
	for line := range bytes.Lines(text) {
		if number++; !utf8.Valid(line) {
			return "", fmt.Errorf("%s:%d: this is not UTF-8 (Windows-1252 or Latin-1?); save the file as UTF-8", path, number)
		}
	}
	return string(text), nil
}

// Line is one line of a table.
type Line struct {
	Number int    // from 1
	Text   string // without surrounding white space; never empty
}

// ReadLines returns the lines of a table that are neither blank nor comments, which start with #. A table has no
// quoting, so every carriage return ends a line.
func ReadLines(path string) ([]Line, error) {
	text, err := ReadFile(path)
	if err != nil {
		return nil, err
	}
	var lines []Line
	for i, line := range strings.Split(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(text)), "\n") {
		if line = strings.Trim(strings.TrimSpace(line), "\ufeff \t"); line != "" && line[0] != '#' {
			lines = append(lines, Line{i + 1, line})
		}
	}
	return lines, nil
}
