// CSV as spreadsheets save it, in any locale.

package nodetype

import (
	"bytes"
	"encoding/binary"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// sheet is a table with a header.
type sheet struct {
	delimiter rune
	rows      []row
}

type row struct {
	line  int
	cells map[string]string // trimmed, by the column's name in lower case
}

// decodeText converts UTF-8, UTF-16 or Windows-1252 to UTF-8 without a byte order mark.
func decodeText(b []byte) (string, error) {
	var order binary.ByteOrder
	switch {
	case bytes.HasPrefix(b, []byte("PK\x03\x04")) || bytes.HasPrefix(b, []byte("\xd0\xcf\x11\xe0")):
		return "", errors.New("this is a workbook: save the sheet as CSV")
	case len(b) < 2:
	case b[0] == 0xff && b[1] == 0xfe || b[0] != 0 && b[1] == 0:
		order = binary.LittleEndian
	case b[0] == 0xfe && b[1] == 0xff || b[0] == 0 && b[1] != 0:
		order = binary.BigEndian
	}
	if order != nil {
		if len(b)%2 != 0 {
			return "", errors.New("the file is in UTF-16, but ends in the middle of a character")
		}
		units := make([]uint16, len(b)/2)
		for i := range units {
			units[i] = order.Uint16(b[2*i:])
		}
		return strings.TrimPrefix(string(utf16.Decode(units)), "\ufeff"), nil
	}
	if b = bytes.TrimPrefix(b, []byte("\ufeff")); utf8.Valid(b) {
		return string(b), nil
	}
	runes := make([]rune, len(b))
	for i, c := range b {
		if runes[i] = rune(c); c == 0x80 { // the other differences from Latin-1 can only be in notes
			runes[i] = '€'
		}
	}
	return string(runes), nil
}

// readSheet parses a file whose header has the required columns. The header determines the delimiter. Empty rows, rows
// that begin with #, and Excel's line "sep=;" are skipped.
func readSheet(b []byte, required ...string) (*sheet, error) {
	text, err := decodeText(b)
	if err != nil {
		return nil, err
	}
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)
	for _, delimiter := range ",;\t" {
		r := csv.NewReader(strings.NewReader(text))
		r.Comma, r.Comment, r.FieldsPerRecord, r.TrimLeadingSpace = delimiter, '#', -1, delimiter != '\t'
		header, err := nextRecord(r)
		if err == nil && strings.HasPrefix(header[0], "sep=") {
			header, err = nextRecord(r)
		}
		for i := range header {
			header[i] = strings.ToLower(header[i])
		}
		if err == nil && !slices.ContainsFunc(required, func(name string) bool { return !slices.Contains(header, name) }) {
			rows, err := readRows(r, header)
			return &sheet{delimiter, rows}, err
		}
	}
	return nil, fmt.Errorf("the first row must name the columns, among them %s, separated by commas, semicolons or tabs", strings.Join(required, " and "))
}

// nextRecord returns the trimmed cells of the next row that is neither empty nor a comment.
func nextRecord(r *csv.Reader) ([]string, error) {
	for {
		cells, err := r.Read()
		if err != nil {
			return nil, err
		}
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		if strings.Join(cells, "") != "" && !strings.HasPrefix(cells[0], "#") {
			return cells, nil
		}
	}
}

func readRows(r *csv.Reader, header []string) (rows []row, err error) {
	seen := map[string]bool{}
	for _, name := range header {
		if name != "" && seen[name] {
			return nil, fmt.Errorf("two columns are named %s", name)
		}
		seen[name] = true
	}
	for {
		cells, err := nextRecord(r)
		if errors.Is(err, io.EOF) {
			return rows, nil
		} else if err != nil {
			return nil, err
		}
		line, _ := r.FieldPos(0)
		one := row{line, map[string]string{}}
		for i, cell := range cells {
			if i < len(header) && header[i] != "" {
				one.cells[header[i]] = cell
			} else if cell != "" {
				return nil, fmt.Errorf("line %d: %q is in a column without a name; a value that contains the delimiter must be in quotes", line, cell)
			}
		}
		rows = append(rows, one)
	}
}

// decimalMark returns '.' or ',' if the amounts in some columns show which one the sheet uses, and otherwise 0. Only an
// amount such as 1,234 depends on it.
func (s *sheet) decimalMark(columns ...string) byte {
	marks := map[byte]bool{}
	for _, r := range s.rows {
		for _, column := range columns {
			if _, digits, ok := splitAmount(r.cells[column]); ok {
				mark, _ := markOf(digits)
				marks[mark] = true
			}
		}
	}
	switch {
	case marks['.'] && marks[',']:
		return 0
	case marks[',']:
		return ','
	case marks['.'] || s.delimiter == ',':
		return '.'
	}
	return 0
}

var (
	// amountText is a number with an optional currency symbol or code on one side. Spaces and apostrophes group digits.
	amountText = regexp.MustCompile(`^([A-Z]{0,3}\p{Sc}|[A-Z]{3})? ?([0-9.,](?:[0-9.,' ]*[0-9])?(?:[eE][-+]?[0-9]{1,2})?) ?([A-Z]{0,3}\p{Sc}|[A-Z]{3})?$`)
	ambiguous  = regexp.MustCompile(`^[1-9][0-9]{0,2}[.,][0-9]{3}$`)
	// wholePart has no separators, or groups of three digits, or of two before the last as in India.
	wholePart = regexp.MustCompile(`^([0-9]*|[1-9][0-9]{0,2}([.,' ][0-9]{2,3})*[.,' ][0-9]{3})$`)
	spaces    = strings.NewReplacer("\u00a0", " ", "\u202f", " ", "\u2009", " ", "’", "'")
)

func splitAmount(text string) (symbol, digits string, ok bool) {
	parts := amountText.FindStringSubmatch(spaces.Replace(text))
	if parts == nil || parts[1] != "" && parts[3] != "" {
		return "", "", false
	}
	return parts[1] + parts[3], parts[2], true
}

// markOf returns the decimal mark that a number implies, or 0. It is not sure of one that can be read in two ways.
func markOf(digits string) (mark byte, sure bool) {
	at := strings.LastIndexAny(digits, ".,")
	switch {
	case at < 0:
		return 0, true
	case ambiguous.MatchString(digits):
		return 0, false
	case strings.Count(digits, digits[at:at+1]) > 1: // it groups digits, so the other character is the mark
		return '.' + ',' - digits[at], true
	}
	return digits[at], true
}

// parseAmount parses a number that is not negative, and returns its currency if it has one.
func parseAmount(text string, sheetMark byte) (n float64, symbol string, err error) {
	wrong := fmt.Errorf("%q is not an amount such as 0.068 or 0,068", text)
	symbol, digits, ok := splitAmount(text)
	if !ok {
		return 0, "", wrong
	}
	mark, sure := markOf(digits)
	if !sure {
		if mark = sheetMark; mark == 0 {
			return 0, "", fmt.Errorf("%q is ambiguous: write it without a thousands separator, or with a fourth decimal place", text)
		}
	}
	digits, exponent, scaled := strings.Cut(strings.ToLower(digits), "e")
	whole, fraction, _ := strings.Cut(digits, string(rune(mark)))
	if !wholePart.MatchString(whole) {
		return 0, "", wrong
	}
	plain := strings.NewReplacer(".", "", ",", "", "'", "", " ", "").Replace(whole) + "." + fraction
	if scaled {
		plain += "e" + exponent
	}
	if n, err = strconv.ParseFloat(plain, 64); err != nil || n > 1e15 {
		return 0, "", wrong
	}
	return n, symbol, nil
}
