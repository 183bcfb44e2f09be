// A family that uses every extension point, and what the engine derives from it.

//go:build linux

package redis

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/core/arena"
	"github.com/cachesrv/cachesrv/engine/redis/internal/command"
	"github.com/cachesrv/cachesrv/engine/redis/internal/tenants"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/generic"
	"github.com/cachesrv/cachesrv/engine/redis/internal/types/strs"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
)

// A jar is a module value: flat text, or with JAR.CHAIN a chain of blocks. A rack is an array of one string. Both
// numbers need the high bits of the item header; the low bits of a rack are those of a string.
const jarID, rackID core.Type = core.TypeLimit - 1, 16

var (
	jarFlat    = rdb.ModuleType{Name: "jar-plain", Version: 3}
	jarChained = rdb.ModuleType{Name: "jar-Chain", Version: 1023}
)

// chain is a stack of blocks. Each has the reference of the next, its own length, and text.
type chain struct {
	a     *arena.Arena
	bytes int64
	top   arena.Ref
}

const linkHead = 16

func openChain(a *arena.Arena, root []byte) chain {
	return chain{a, int64(binary.LittleEndian.Uint64(root)), arena.Ref(binary.LittleEndian.Uint64(root[8:]))}
}

func (ch *chain) Encode(root []byte) {
	binary.LittleEndian.PutUint64(root, uint64(ch.bytes))
	binary.LittleEndian.PutUint64(root[8:], uint64(ch.top))
}

func (ch *chain) Bytes() int64 { return ch.bytes }

func (ch *chain) link(r arena.Ref) (next arena.Ref, block []byte) {
	head := ch.a.Bytes(r, linkHead)
	return arena.Ref(binary.LittleEndian.Uint64(head)), ch.a.Bytes(r, int(binary.LittleEndian.Uint64(head[8:])))
}

func (ch *chain) push(text []byte) {
	n := linkHead + len(text)
	r := ch.a.Alloc(n, arena.Movable)
	block := ch.a.Bytes(r, n)
	binary.LittleEndian.PutUint64(block, uint64(ch.top))
	binary.LittleEndian.PutUint64(block[8:], uint64(n))
	copy(block[linkHead:], text)
	ch.top, ch.bytes = r, ch.bytes+int64(arena.SizeOf(n))
}

// texts are the oldest first, and alias the arena.
func (ch *chain) texts() (texts [][]byte) {
	for r := ch.top; r != 0; {
		next, block := ch.link(r)
		r, texts = next, append(texts, block[linkHead:])
	}
	slices.Reverse(texts)
	return texts
}

func (ch *chain) FreeStep(budget int) bool {
	for ; budget > 0 && ch.top != 0; budget-- {
		next, block := ch.link(ch.top)
		ch.a.Free(ch.top, len(block))
		ch.top, ch.bytes = next, ch.bytes-int64(arena.SizeOf(len(block)))
	}
	return ch.top == 0
}

func (ch *chain) Clone() (chain, bool) {
	twin := chain{a: ch.a}
	for _, text := range ch.texts() {
		twin.push(text)
	}
	return twin, true
}

// Compact moves all blocks at once.
func (ch *chain) Compact(uint64, int) (next uint64, moved int) {
	twin, _ := ch.Clone()
	ch.FreeStep(math.MaxInt)
	*ch = twin
	return 0, len(ch.texts())
}

func jarTexts(c *command.Context, it core.Item) [][]byte {
	if !it.Owns() {
		return [][]byte{it.Value()}
	}
	ch := openChain(c.Tx.Arena(), it.Value())
	return ch.texts()
}

func jarModule(it core.Item) rdb.ModuleType {
	if it.Owns() {
		return jarChained
	}
	return jarFlat
}

func pushJar(c *command.Context, k core.Key, text []byte) error {
	if !c.Tx.Find(c.DB, k).Ok() {
		if err := c.Tx.Put(c.DB, k, core.Value{Type: jarID, Enc: 1, Owns: true, Bytes: make([]byte, 16)}); err != nil {
			return err
		}
	}
	e := c.Tx.Edit(c.DB, k, c.Tx.Find(c.DB, k))
	ch := openChain(c.Tx.Arena(), e.Root)
	ch.push(text)
	ch.Encode(e.Root)
	e.Done()
	return nil
}

func jarType() *command.Type {
	return &command.Type{
		ID: jarID, Name: jarFlat.Name, Encodings: [4]string{"raw", "chain"}, Body: core.StructureOf(openChain),
		Modules: []string{jarFlat.Name, jarChained.Name},
		NameOf:  func(it core.Item) string { return jarModule(it).Name },
		Size:    func(*command.Context, core.Item) int64 { return 1 << 30 },
		Save: func(c *command.Context, w *rdb.Writer, it core.Item) {
			w.BeginModule(jarModule(it))
			for _, text := range jarTexts(c, it) {
				w.ModuleText(text)
			}
			w.EndModule()
		},
		Check: func(f *rdb.Reader) (size int64, err error) {
			if f.Module != jarFlat && f.Module != jarChained {
				return 0, errors.New("unsupported version")
			}
			for more := true; more; more = f.Module == jarChained && f.Peek() != rdb.TagEnd {
				size += int64(arena.SizeOf(linkHead + f.Text().Len()))
			}
			return size, f.Err()
		},
		Load: func(c *command.Context, d *rdb.Decoder, k core.Key) (err error) {
			f := d.Fields()
			if f.Module == jarFlat {
				return c.Tx.Put(c.DB, k, core.Value{Type: jarID, Bytes: f.Bytes()})
			}
			for err == nil && f.Peek() != rdb.TagEnd {
				err = pushJar(c, k, f.Bytes())
			}
			return err
		},
		Pieces: func(c *command.Context, p *command.Pieces, it core.Item) {
			name := "JAR.SET"
			if it.Owns() {
				name = "JAR.CHAIN"
			}
			for _, text := range jarTexts(c, it) {
				p.Command([]byte(name), p.Key, text)
			}
		},
	}
}

func rackType() *command.Type {
	read := func(f *rdb.Reader) []byte {
		if [4]uint64{f.RawLength(), f.RawLength(), f.RawLength(), f.RawLength()} != [4]uint64{1} {
			f.Fail("not one string at index 0")
		}
		return f.RawBytes()
	}
	return &command.Type{
		ID: rackID, Name: "rack", Encodings: [4]string{"raw"}, Kinds: []rdb.Kind{rdb.KindArray},
		Save: func(_ *command.Context, w *rdb.Writer, it core.Item) {
			w.Kind(rdb.KindArray)
			w.Raw([]byte{1, 0, 0, 0}) // the count, no last insertion, the index, the tag of a string
			w.Text(it.Value())
		},
		Check: func(f *rdb.Reader) (int64, error) { return int64(len(read(f))), f.Err() },
		Load: func(c *command.Context, d *rdb.Decoder, k core.Key) error {
			return c.Tx.Put(c.DB, k, core.Value{Type: rackID, Bytes: read(d.Fields())})
		},
	}
}

// labels is state that belongs to no key. Loading appends to it, so it shows if it was not cleared before.
type labels struct {
	mu     sync.Mutex
	text   string
	closed bool
}

func labelsOf(s *command.Server) *labels { return command.StateOf[*labels](s) }

func (l *labels) add(text string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text += text
	return l.text
}

func (l *labels) Close() { l.closed = true }

func labelsAux(afterKeys bool) *command.Aux {
	const appends = "JAR.LABEL is not idempotent"
	return &command.Aux{
		Name: "labels", Scope: command.EveryShard, Record: labelsRecord(afterKeys), Journal: []string{"jar.label"},
		NotGiven: appends, NotCopied: appends, Digest: command.DigestOfCreate,
		Entries: func(s *command.Server) []command.Entry {
			return []command.Entry{{Create: command.Words("JAR.LABEL", labelsOf(s).add(""))}}
		},
	}
}

func labelsRecord(afterKeys bool) *command.Record {
	return &command.Record{
		Module: "jar-label", AfterKeys: afterKeys,
		Save: func(s *command.Server) (func(*rdb.Writer), int) {
			text := labelsOf(s).add("")
			if text == "" {
				return nil, 0
			}
			return func(w *rdb.Writer) { w.ModuleText([]byte(text)) }, 1
		},
		Load: func(s *command.Server, f *rdb.Reader) (func(*core.Tx), error) {
			text := string(f.Bytes())
			return func(*core.Tx) { labelsOf(s).add(text) }, f.Err()
		},
		Clear: func(s *command.Server, _ *core.Tx) {
			l := labelsOf(s)
			l.mu.Lock()
			defer l.mu.Unlock()
			l.text = ""
		},
	}
}

func jarFamily(afterKeys bool) command.Family {
	row := func(name string, arity int, flags command.Flags, keys []command.KeySpec, run func(*command.Context) error) *command.Row {
		return &command.Row{Name: name, Arity: arity, Flags: flags, Keys: keys, Run: run, Group: "jar", Since: "1.0.0", Sum: "For tests."}
	}
	write := func(name string, keys []command.KeySpec, do func(*command.Context) error) *command.Row {
		return row(name, 2+len(keys), command.Write|command.DenyOOM, keys, func(c *command.Context) error {
			c.Changed(1)
			c.Bool(true)
			return do(c)
		})
	}
	put := func(id core.Type) func(*command.Context) error {
		return func(c *command.Context) error {
			return c.Tx.Put(c.DB, c.Keys[0], core.Value{Type: id, Bytes: c.Args[2]})
		}
	}
	key := command.OneKey(command.RW | command.Updates)
	return command.Family{
		Commands: []*command.Row{
			write("jar.set", key, put(jarID)),
			write("jar.rack", key, put(rackID)),
			write("jar.chain", key, func(c *command.Context) error { return pushJar(c, c.Keys[0], c.Args[2]) }),
			write("jar.label", nil, func(c *command.Context) error {
				labelsOf(c.Server).add(string(c.Args[1]))
				return nil
			}),
			row("jar.get", 2, command.ReadOnly, command.OneKey(command.RO|command.Reads), func(c *command.Context) error {
				c.Bulk(bytes.Join(jarTexts(c, c.Read(0)), []byte(",")))
				return nil
			}),
			row("jar.labels", 1, command.ReadOnly, nil, func(c *command.Context) error {
				c.BulkString(labelsOf(c.Server).add(""))
				return nil
			}),
		},
		Types:    []*command.Type{jarType(), rackType()},
		Category: "jar",
		Module:   command.Module{Name: "Jar", Version: 10203},
		Start:    func(*command.Server) (command.State, error) { return &labels{}, nil },
		Aux:      []*command.Aux{labelsAux(afterKeys)},
	}
}

// useFamilies gives the engines of a sequential test the server commands, strings and some more families.
func useFamilies(t *testing.T, more func() []command.Family) {
	t.Cleanup(func() { testFamilies = familiesFor })
	testFamilies = func(*config.Settings) []command.Family {
		return append([]command.Family{serverFamily(), tenants.Family(), generic.Family(), strs.Family()}, more()...)
	}
}

func useJars(t *testing.T, afterKeys bool) {
	useFamilies(t, func() []command.Family { return []command.Family{jarFamily(afterKeys)} })
}

const jarSamples = `
SET string text
SETRANGE wide 70000 text
JAR.SET flat 123
JAR.SET long {text}
JAR.RACK rack element
JAR.CHAIN short one
repeat 70 JAR.CHAIN large {text}
JAR.LABEL fragile
check JAR.GET flat
check JAR.GET long
check JAR.GET rack
check JAR.GET large
state JAR.LABELS`

func TestAddedTypesConform(t *testing.T) {
	var c conformance
	if err := c.parse(jarSamples); err != nil {
		t.Fatal(err)
	}
	useJars(t, false)
	c.run(t)
	useJars(t, true)
	t.Run("AuxAfterKeys", c.snapshot)
}

func TestAddedFamilyIsListed(t *testing.T) {
	useJars(t, false)
	r := newRig(t, core.Options{})
	f := r.client()
	f.want("*1\r\n*8\r\n"+bulk("name")+bulk("Jar")+bulk("ver")+":10203\r\n"+bulk("path")+bulk("")+bulk("args")+"*0\r\n", "MODULE", "LIST")
	f.want(bulk("# Modules\r\nmodule:name=Jar,ver=10203,api=1,filters=0,usedby=[],using=[],options=[]\r\n"), "INFO", "modules")
	names := list("jar.set", "jar.rack", "jar.chain", "jar.label", "jar.get", "jar.labels")
	f.want(names, "ACL", "CAT", "jar")
	f.want(names, "COMMAND", "LIST", "FILTERBY", "ACLCAT", "jar")
	f.want(names, "COMMAND", "LIST", "FILTERBY", "MODULE", "jar")
	if cats := f.must("ACL", "CAT"); !strings.HasSuffix(cats, bulk("scripting")+bulk("jar")) {
		t.Errorf("the category does not follow the built-in ones: %q", cats)
	}
	f.must("ACL", "SETUSER", "u", "on", "~*", "+@jar")
	f.want("+OK\r\n", "ACL", "DRYRUN", "u", "JAR.GET", "k")
	if f.do("ACL", "DRYRUN", "u", "GET", "k") == "+OK\r\n" {
		t.Error("the category allows GET")
	}
	f.want(":1\r\n", "JAR.CHAIN", "k", "v")
	f.want("+jar-Chain\r\n", "TYPE", "k")
	if usage := f.must("MEMORY", "USAGE", "k"); !strings.HasPrefix(usage, ":107374") {
		t.Errorf("MEMORY USAGE leaves out Size: %q", usage)
	}
	f.must("HELLO", "3")
	f.want("#t\r\n", "JAR.SET", "k", "v")
	if r.e.Close(); !labelsOf(&r.e.shared).closed {
		t.Error("the state was not closed")
	}
}

func TestRestoreValidatesAddedTypes(t *testing.T) {
	useJars(t, false)
	r := newRig(t, core.Options{Policy: "noeviction"})
	f := r.client()
	payload := func(m rdb.ModuleType, texts ...string) string {
		w := rdb.Writer{Compress: true}
		w.BeginModule(m)
		for _, text := range texts {
			w.ModuleText([]byte(text))
		}
		w.EndModule()
		w.Foot()
		return string(w.Out)
	}
	f.must("JAR.SET", "k", "old")
	for _, bad := range []string{payload(jarFlat), payload(jarFlat, "a", "b"), payload(rdb.ModuleType{Name: jarFlat.Name}, "a")} {
		f.want("-ERR Bad data format\r\n", "RESTORE", "k", "0", bad, "REPLACE")
	}
	f.want("-ERR Bad data format: key 'k' has a value of the module type unknown00, which is not supported\r\n",
		"RESTORE", "k", "0", payload(rdb.ModuleType{Name: "unknown00"}, "a"), "REPLACE")
	r.store.SetMaxMemory(r.store.Memory().Used + 100_000)
	f.want("-"+command.ErrOOM.Error()+"\r\n", "RESTORE", "k", "0", payload(jarFlat, strings.Repeat("x", 1<<20)), "REPLACE")
	f.want(bulk("old"), "JAR.GET", "k")
}

func TestAnEngineWithoutTheTypeRefusesItsData(t *testing.T) {
	useJars(t, false)
	o := core.Options{File: filepath.Join(t.TempDir(), "memory"), Identity: "redis"}
	r := warmRig(t, o, t.TempDir())
	r.client().must("JAR.CHAIN", "pickles", "v")
	file := r.snapshot()
	r.stop()

	useFamilies(t, func() []command.Family { return nil })
	err := newRig(t, core.Options{}).e.loadSnapshot(bytes.NewReader(file), int64(len(file)))
	if err == nil || !strings.Contains(err.Error(), `key "pickles": a value of the module type jar-Chain`) {
		t.Errorf("the snapshot: %v", err)
	}

	o.Shards, o.Later = 64, true
	store, err := core.Open(o)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	if _, err := newEngine(store, r.set, hclog.NewNullLogger(), testFamilies(r.set)); err == nil || !strings.Contains(err.Error(), "type number 63") {
		t.Errorf("the memory file: %v", err)
	}
}

func TestConflictingTypesAreRefused(t *testing.T) {
	for name, spoil := range map[string]func(*command.Type){
		"same number":      func(typ *command.Type) { typ.ID = jarID },
		"built-in number":  func(typ *command.Type) { typ.ID = core.List },
		"number too large": func(typ *command.Type) { typ.ID = core.TypeLimit },
		"same module":      func(typ *command.Type) { typ.Modules = []string{jarFlat.Name} },
		"short module":     func(typ *command.Type) { typ.Modules = []string{"short"} },
		"built-in kind":    func(typ *command.Type) { typ.Kinds = []rdb.Kind{rdb.KindHash} },
		"no format":        func(typ *command.Type) { typ.Kinds = nil },
		"no check":         func(typ *command.Type) { typ.Check = nil },
	} {
		f := jarFamily(false)
		spoil(f.Types[1])
		if !panics(func() { command.NewTable([]command.Family{f}) }) {
			t.Errorf("%s: accepted", name)
		}
	}
}
