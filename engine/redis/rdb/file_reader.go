// FileReader: an RDB file in chunks of whole records, so that several can work at it.

package rdb

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/cachesrv/cachesrv/core/pack"
)

// FileReader reads a file from its header to its checksum. What belongs to no key it tells by itself; keys come in chunks, which are
// taken apart elsewhere. A record is kept in one piece: its memory is some chunks, or three times the longest record that really is in the file.
// It belongs to one goroutine.
type FileReader struct {
	From      io.Reader
	Databases int  // how many there may be, 0: any number
	NoSum     bool // the checksum is not looked at

	// What belongs to no key; each may be nil. An error ends the reading.
	Aux     func(name, value string) error
	Library func(source string) error
	Sizes   func(db, keys, expiring uint64) error // as the file announces them, which nobody has checked
	Module  func(name string) error               // something that a module keeps beside keys; it is skipped

	// ModuleAux reads an auxiliary record of a module; f is valid during the call. If it is nil or returns
	// ErrUnsupported, the record goes to Module.
	ModuleAux func(f *Reader) error

	// Odd is told of a key that servers write by mistake and read again: without elements, which is left out, or a stream that miscounts, which is put right. Whoever takes a
	// chunk apart calls it. It may be nil.
	Odd func(key, what string)

	Version int    // of the file, known after the first Next
	writer  string // of the file, as far as it says

	buf       []byte // of what was read the part that was not given out
	at        int64  // of buf in the file
	db        int    // at the start of buf
	sum       uint64 // of what is before buf
	libraries int    // bytes of their texts
	ended     bool   // From has no more
	done      bool   // the end was read; buf is what follows it
	free      chan []byte
}

const (
	chunkBytes = 256 << 10 // of a chunk, unless one record is longer
	keepChunks = 16        // buffers kept to be used again
	firstRead  = 4 << 10   // as much as many a file has
)

// Next gives the next chunk; io.EOF: the file is whole, its end and checksum were read. Any other error is a *Damage, or comes from From
// or one of the functions.
func (f *FileReader) Next() (*Chunk, error) {
	if f.Version == 0 {
		if err := f.header(); err != nil {
			return nil, err
		}
	}
	if f.done {
		return nil, io.EOF
	}
	r, db := reader{b: f.buf}, f.db
	for !f.done && r.at < chunkBytes {
		before := r.at
		if err := f.record(&r); err != nil {
			return nil, err
		}
		if r.ok() {
			continue
		}
		if !r.short || f.ended {
			return nil, &Damage{At: f.at + int64(r.at), What: r.what}
		}
		if before > 0 {
			r.at = before
			break
		}
		if err := f.fill(); err != nil {
			return nil, err
		}
		r = reader{b: f.buf}
	}
	return f.cut(r.at, db), nil
}

// Rest is what follows the file, once Next has said io.EOF. At is the offset there.
func (f *FileReader) Rest() io.Reader { return io.MultiReader(bytes.NewReader(f.buf), f.From) }
func (f *FileReader) At() int64       { return f.at }

// cut gives out the first n bytes of what was read.
func (f *FileReader) cut(n, db int) *Chunk {
	c := &Chunk{at: f.at, r: reader{b: f.buf[:n]}, db: db, f: f}
	rest := f.buf[n:]
	if f.done {
		f.buf = bytes.Clone(rest)
	} else {
		f.buf = append(f.buffer(len(rest)), rest...)
	}
	f.sum = pack.CRC64(f.sum, c.r.b)
	f.at += int64(n)
	return c
}

// buffer gives an empty one with room for n bytes and more.
func (f *FileReader) buffer(n int) []byte {
	select {
	case b := <-f.free:
		if cap(b) >= max(chunkBytes, 2*n) {
			return b
		}
	default:
	}
	return make([]byte, 0, max(chunkBytes, 2*n))
}

// fill reads on, until the buffer is full; one that is, grows to twice its size.
func (f *FileReader) fill() error {
	if len(f.buf) == cap(f.buf) {
		f.buf = append(f.buffer(len(f.buf)), f.buf...)
	}
	n, err := io.ReadFull(f.From, f.buf[len(f.buf):cap(f.buf)])
	f.buf = f.buf[:len(f.buf)+n]
	if err == io.EOF || err == io.ErrUnexpectedEOF {
		f.ended, err = true, nil
	}
	return err
}

func (f *FileReader) header() error {
	f.free = make(chan []byte, keepChunks)
	f.buf = make([]byte, 0, firstRead)
	if err := f.fill(); err != nil {
		return err
	}
	if len(f.buf) < headerBytes || !Begins(f.buf) {
		return &Damage{What: "not an RDB file"}
	}
	name, least := magic, uint64(1)
	if f.buf[0] == magicValkey[0] {
		name, least = magicValkey, Valkey
	}
	digits := string(f.buf[len(name):headerBytes])
	version, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || version < least || version >= Valkey && name == magic {
		return &Damage{At: int64(len(name)), What: fmt.Sprintf("%s has an invalid version %q", name, digits)}
	}
	f.Version = int(version)
	f.pass(headerBytes)
	return nil
}

// pass takes n bytes off the front of what was read.
func (f *FileReader) pass(n int) {
	f.sum = pack.CRC64(f.sum, f.buf[:n])
	f.buf = f.buf[n:]
	f.at += int64(n)
}

// record moves r behind one record. What is not a key is told, once all of it is there.
func (f *FileReader) record(r *reader) error {
	var of Record
	op := of.prefix(r, f.Version)
	if op < opMeta {
		name := r.at
		if r.skipText(); r.ok() && kindIn(f.Version, op).Type() == None {
			key := reader{b: r.b, at: name}
			var scratch []byte
			return &Damage{At: f.at + int64(r.at), Key: string(key.text().view(&scratch)), What: f.unknown(op)}
		}
		r.skip(kindIn(f.Version, op))
		return nil
	}
	switch op {
	case opMeta: // prefix has taken that of Redis
		r.fail("unsupported slot import state: Valkey wrote the file during a slot migration")
	case opSlot:
		r.slot()
	case opEarlyLib:
		r.fail("function library in the obsolete format of a 7.0 release candidate")
	case opLibrary:
		return f.library(r)
	case opModule:
		return f.moduleAux(r)
	case opAux:
		return f.aux(r)
	case opResize:
		keys, expiring := r.length(), r.length()
		if r.ok() && f.Sizes != nil {
			return f.Sizes(uint64(f.db), keys, expiring)
		}
	case opDatabase:
		f.database(r)
	case opEnd:
		f.end(r)
	}
	return nil
}

func (f *FileReader) moduleAux(r *reader) error {
	from := r.at
	name := r.skipModule()
	if !r.ok() {
		return nil
	}
	if f.ModuleAux != nil {
		fields := Reader{Kind: KindModule2, r: reader{b: r.b[from:r.at]}, scratch: new([]byte)}
		fields.Module = moduleTypeOf(fields.r.length())
		fields.AfterKeys = fields.Uint() == auxAfterKeys
		err := f.ModuleAux(&fields)
		if err == nil {
			return nil
		}
		if !errors.Is(err, ErrUnsupported) {
			return &Damage{At: f.at + int64(from+fields.r.at), What: "invalid auxiliary data of the module type " + name + ": " + err.Error()}
		}
	}
	if f.Module == nil {
		return nil
	}
	return f.Module(name)
}

func (f *FileReader) aux(r *reader) error {
	name, value := r.text(), r.text()
	if !r.ok() {
		return nil
	}
	var first, second []byte
	key, text := string(name.view(&first)), string(value.view(&second))
	if len(text) < 64 && (key == "redis-ver" || key == "valkey-ver") {
		f.writer = key + " " + text
	}
	if f.Aux == nil {
		return nil
	}
	return f.Aux(key, text)
}

// unknown says what cannot be read, and by whom it was written.
func (f *FileReader) unknown(number byte) string {
	what := fmt.Sprintf("unknown value type %d in RDB version %d", number, f.Version)
	if f.writer != "" {
		what += " (" + f.writer + ")"
	}
	return what
}

func (f *FileReader) library(r *reader) error {
	t := r.text()
	if !r.ok() {
		return nil
	}
	if f.libraries += t.Len(); f.libraries > maxLibraries {
		r.fail("too much function library code")
		return nil
	}
	if f.Library == nil {
		return nil
	}
	var scratch []byte
	return f.Library(string(t.view(&scratch)))
}

func (f *FileReader) database(r *reader) {
	db, most := r.length(), uint64(mostDatabases)
	if f.Databases > 0 {
		most = uint64(f.Databases)
	}
	if r.ok() && db >= most {
		r.fail(fmt.Sprintf("the data has keys in database %d, but this server has %d databases (set databases, or cluster-databases in cluster mode)", db, most))
	}
	if r.ok() {
		f.db = int(db)
	}
}

const mostDatabases = 1 << 31

// end reads the checksum. The chunk that is being made ends before it.
func (f *FileReader) end(r *reader) {
	at := r.at
	if !r.ok() {
		return
	}
	if f.Version >= sumFrom {
		b := r.raw(sumBytes)
		if b == nil {
			return
		}
		want := binary.LittleEndian.Uint64(b)
		if want != 0 && !f.NoSum && pack.CRC64(f.sum, r.b[:at]) != want {
			r.at = at
			r.fail("file checksum mismatch")
			return
		}
	}
	f.done = true
}
