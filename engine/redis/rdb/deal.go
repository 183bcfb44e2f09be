// Dealer: the keys of whole files, dealt out to other files.

package rdb

import (
	"errors"
	"fmt"
	"io"
	"strings"
)

// Dealer writes files of which each has some keys of the files that it is given, as when data moves to another number of shards. Values are read in full and copied as they are;
// functions go to every file, and so does the first auxiliary record of each module that stands before the keys, and the first StateAux field of each name.
type Dealer struct {
	// Fields overrides that for the auxiliary fields of these names. Any other field is dropped.
	Fields map[string]FieldPlace

	place     func(*Record) (int, error)
	to        []*dealt
	version   int // of the files that it writes, once their headers are written
	expected  int // the highest version that Expect has seen
	libraries map[string]bool
	modules   map[string]bool    // whose auxiliary record has been written, and the names of such fields
	values    map[[2]string]bool // the names and values of the fields that have been written everywhere
}

// FieldPlace is where an auxiliary field goes. The zero value stands for the first file.
type FieldPlace struct {
	Everywhere bool                                               // each distinct value goes to every file
	KeyOf      func(value string) (db int, key []byte, err error) // it goes with this key; place gets a Record without a value
}

// Nowhere is the place of a key that goes to no file.
const Nowhere = -1

// dealt is one of the files.
type dealt struct {
	FileWriter
	out Summing
	err error
}

const dealtBytes = 64 << 10 // of each file in memory

// NewDealer has place say to which of the files a key goes.
func NewDealer(to []io.Writer, place func(*Record) (int, error)) *Dealer {
	d := &Dealer{place: place, libraries: map[string]bool{}, modules: map[string]bool{}, values: map[[2]string]bool{}}
	for _, w := range to {
		one := &dealt{out: Summing{To: w}}
		one.FullAt, one.Full = dealtBytes, one.full
		d.to = append(d.to, one)
	}
	return d
}

func (w *dealt) full(b []byte) []byte {
	if w.err == nil {
		_, w.err = w.out.Write(b)
	}
	return b[:0]
}

var errVersions = errors.New("the files have different RDB versions")

// Expect reads the header of a file that is to come. The shards of one cluster write different versions, depending on their values.
func (d *Dealer) Expect(from io.Reader) error {
	f := FileReader{From: from}
	err := f.header()
	d.expected = max(d.expected, f.Version)
	return err
}

// Deal takes a file. Its values are not written anew, so its version may not exceed both that of the first and those expected.
func (d *Dealer) Deal(from io.Reader) error {
	f := FileReader{From: from}
	f.Library = func(source string) error {
		err := d.begin(f.Version)
		if err == nil && !d.libraries[source] {
			d.libraries[source] = true
			for _, w := range d.to {
				w.Library(source)
			}
		}
		return err
	}
	f.ModuleAux = func(aux *Reader) error {
		err := d.begin(f.Version)
		if err == nil && !aux.AfterKeys && !d.modules[aux.Module.Name] { // a record after the keys describes the keys of one file
			d.modules[aux.Module.Name] = true
			for _, w := range d.to {
				w.Out = append(w.Out, opModule)
				w.Raw(aux.r.b)
			}
		}
		return err
	}
	f.Aux = func(name, value string) error {
		if place, known := d.Fields[name]; known {
			if err := d.begin(f.Version); err != nil {
				return err
			}
			return d.field(name, value, place)
		}
		if !strings.HasPrefix(name, StateAux) || d.modules[name] {
			return nil
		}
		err := d.begin(f.Version)
		if err == nil {
			d.modules[name] = true
			for _, w := range d.to {
				w.Aux(name, value)
			}
		}
		return err
	}
	values := Decoder{Extensions: WellFormed}
	defer values.Close()
	for {
		c, err := f.Next()
		if errors.Is(err, io.EOF) {
			return d.begin(f.Version)
		}
		if err == nil {
			err = d.begin(f.Version)
		}
		if err == nil {
			err = d.chunk(c, &values)
			c.Done()
		}
		if err != nil {
			return err
		}
	}
}

func (d *Dealer) field(name, value string, place FieldPlace) error {
	to := d.to[:1]
	switch {
	case place.KeyOf != nil:
		db, key, err := place.KeyOf(value)
		if err != nil {
			return &Damage{What: "invalid auxiliary field " + name + ": " + err.Error()}
		}
		at, err := d.place(&Record{DB: db, Key: key, Idle: -1, Freq: -1})
		if err != nil || at == Nowhere {
			return err
		}
		to = d.to[at : at+1]
	case place.Everywhere && d.values[[2]string{name, value}]:
		return nil
	case place.Everywhere:
		to, d.values[[2]string{name, value}] = d.to, true
	}
	for _, w := range to {
		if w.Aux(name, value); w.err != nil {
			return w.err
		}
	}
	return nil
}

// begin writes the headers, once the version is known.
func (d *Dealer) begin(version int) error {
	if d.version >= version {
		return nil
	}
	if d.version != 0 {
		return fmt.Errorf("%w: %d and %d", errVersions, d.version, version)
	}
	d.version = max(version, d.expected)
	for _, w := range d.to {
		w.Header(d.version)
	}
	return nil
}

func (d *Dealer) chunk(c *Chunk, values *Decoder) error {
	var rec Record
	for {
		ok, err := c.Next(values, &rec)
		if !ok {
			return err
		}
		at, err := d.place(&rec)
		if err != nil {
			return err
		}
		if at == Nowhere {
			continue
		}
		if rec.Kind != KindHashValkey && kindIn(d.version, byte(rec.Kind)) != rec.Kind {
			return fmt.Errorf("%w: version %d cannot hold key %.200q", errVersions, d.version, rec.Key)
		}
		w := d.to[at]
		if w.record(&rec); w.err != nil {
			return w.err
		}
	}
}

// record writes a key with its value as it stands.
func (w *dealt) record(rec *Record) {
	w.Database(rec.DB)
	if rec.ExpireAt != 0 {
		w.Expiry(rec.ExpireAt)
	}
	if rec.Idle >= 0 {
		w.Idle(rec.Idle)
	}
	if rec.Freq >= 0 {
		w.Freq(int(rec.Freq))
	}
	kind := rec.Kind
	if kind == KindHashValkey {
		kind = valkeyHashTimed
	}
	w.Out = append(w.Out, byte(kind))
	w.Text(rec.Key)
	w.Raw(rec.Value)
}

// Close ends the files, which are whole then.
func (d *Dealer) Close() error {
	if d.version == 0 {
		_ = d.begin(Version) // there was nothing
	}
	for _, w := range d.to {
		w.End()
		if w.full(w.Out); w.err != nil {
			return w.err
		}
		if err := w.out.Foot(true); err != nil {
			return err
		}
	}
	return nil
}
