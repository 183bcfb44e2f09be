// Check: reads a whole file and believes nothing.

package rdb

import (
	"errors"
	"fmt"
	"io"
	"time"
)

// Summary is what a file holds.
type Summary struct {
	Version       int
	Bytes         int64
	Keys          [Module + 1]int64 // by type
	Expiring      int64
	Expired       int64 // of those, by now
	Databases     int
	Highest       int // number of the highest one with a key
	Libraries     int
	ModuleRecords int
	Aux           [][2]string
	MoreBehind    bool     // bytes follow the end
	Odd           int      // keys that a start leaves out or puts right: see FileReader.Odd
	OddOnes       []string // what is wrong with the first of them
}

// Total is the number of keys.
func (s *Summary) Total() (n int64) {
	for _, k := range s.Keys {
		n += k
	}
	return n
}

// Check reads a file to its checksum and every value in it in full. The summary is of what was read before an error, which is as a
// FileReader's. progress, if not nil, is told every now and then how many bytes were read.
func Check(r io.Reader, progress func(at int64)) (Summary, error) {
	return Checker{Progress: progress}.Check(r)
}

// Checker is a Check that looks at more.
type Checker struct {
	Progress func(at int64)
	Library  func(source string) error // an error ends the check
	Twice    bool                      // a key that comes twice is an error, as for a start; it costs some 40 bytes a key

	Extensions Extensions            // see Decoder
	ModuleAux  func(f *Reader) error // see FileReader; the records that it takes are not counted

	FamilyAux func(name, value string) error // gets the fields of IsFamilyAux, which the summary leaves out; may be nil
}

// ErrTwice is what a start says of a key that the file has had before.
var ErrTwice = errors.New("duplicate key")

// Check is explained at the function.
func (k Checker) Check(r io.Reader) (s Summary, err error) {
	f := FileReader{From: r, ModuleAux: k.ModuleAux}
	f.Odd = func(key, what string) {
		if s.Odd++; s.Odd <= mostAux {
			s.OddOnes = append(s.OddOnes, fmt.Sprintf("key %.200q: %s", key, what))
		}
	}
	f.Aux = func(name, value string) error {
		if IsFamilyAux(name) {
			if k.FamilyAux == nil {
				return nil
			}
			return k.FamilyAux(name, value)
		}
		if len(s.Aux) < mostAux {
			s.Aux = append(s.Aux, [2]string{name, value})
		}
		return nil
	}
	f.Library = func(source string) error {
		s.Libraries++
		if k.Library == nil {
			return nil
		}
		return k.Library(source)
	}
	f.Module = func(string) error { s.ModuleRecords++; return nil }
	d := Decoder{Extensions: k.Extensions}
	databases := map[int]*seen{}
	for err == nil {
		var c *Chunk
		c, err = f.Next()
		s.Version, s.Bytes, s.Databases = f.Version, f.At(), len(databases)
		if err == io.EOF {
			n, _ := io.ReadFull(f.Rest(), make([]byte, 1))
			s.MoreBehind = n > 0
			return s, nil
		}
		if err == nil {
			err = k.count(&s, c, &d, databases)
			c.Done()
		}
		if k.Progress != nil {
			k.Progress(f.At())
		}
	}
	return s, err
}

// mostAux bounds what is kept of a file that says too much of itself.
const mostAux = 64

func (k Checker) count(s *Summary, c *Chunk, d *Decoder, databases map[int]*seen) error {
	defer d.Close()
	now := time.Now().UnixMilli()
	var rec Record
	for {
		ok, err := c.Next(d, &rec)
		if !ok {
			return err
		}
		s.Keys[d.Type()]++
		s.Highest = max(s.Highest, rec.DB)
		names := databases[rec.DB]
		if names == nil {
			names = new(seen)
			names.reset()
			databases[rec.DB] = names
		}
		if k.Twice && !names.add(rec.Key) {
			return &Damage{At: rec.At, What: ErrTwice.Error(), Key: string(rec.Key)}
		}
		if rec.ExpireAt != 0 {
			s.Expiring++
			if rec.ExpireAt <= now {
				s.Expired++
			}
		}
	}
}
