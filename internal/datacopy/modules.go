// Comparing module values and arrays. Servers serialize equal ones differently: JSON as text or CBOR, with other
// spellings of numbers, and sketches with pointers and unused fields.

package datacopy

import (
	"bytes"
	"encoding/binary"
	"math"

	"github.com/hashicorp/go-hclog"

	"github.com/cachesrv/cachesrv/config"
	"github.com/cachesrv/cachesrv/core"
	"github.com/cachesrv/cachesrv/engine"
	"github.com/cachesrv/cachesrv/engine/redis"
	"github.com/cachesrv/cachesrv/engine/redis/rdb"
	"github.com/cachesrv/cachesrv/engine/redis/resp"
)

// moduleComparer loads values into an engine of its own, without a network or files, which serializes equal values
// alike. The engine is started when it is first needed.
type moduleComparer struct {
	store   *core.Store
	engine  *redis.Engine
	session engine.Session
	worker  *engine.Worker
}

// same reports whether two payloads are of types that the engine knows, and hold the same value.
func (m *moduleComparer) same(a, b string) (bool, error) {
	if a == "" || b == "" || rdb.Kind(a[0]).Type() != rdb.Module || a[0] != b[0] {
		return false, nil
	}
	if err := m.start(); err != nil {
		return false, err
	}
	x := m.canonical(a)
	return x != nil && bytes.Equal(x, m.canonical(b)), nil
}

func (m *moduleComparer) start() (err error) {
	if m.engine != nil {
		return nil
	}
	if m.store, err = core.Open(core.Options{NoActiveSweep: true}); err != nil {
		return err
	}
	if m.engine, err = redis.New(m.store, config.Defaults(config.Redis), hclog.NewNullLogger()); err != nil {
		m.store.Close()
		return err
	}
	m.session, m.worker = m.engine.Open(&engine.Conn{ID: 1}), &engine.Worker{Tx: m.store.NewTx()}
	return nil
}

func (m *moduleComparer) close() {
	if m.engine != nil {
		m.engine.Close()
		m.store.Close()
	}
}

// canonical returns the reply of DUMP after a RESTORE, or nil if the payload is refused.
func (m *moduleComparer) canonical(payload string) []byte {
	if string(m.do("RESTORE", "value", "0", payload)) != "+OK\r\n" {
		return nil
	}
	defer m.do("DEL", "value")
	return m.do("DUMP", "value")
}

func (m *moduleComparer) do(words ...string) (reply []byte) {
	request := resp.AppendArray(nil, len(words))
	for _, w := range words {
		request = resp.AppendBulkString(request, w)
	}
	m.worker.Out = nil
	m.session.Feed(m.worker, request)
	return m.worker.Out
}

// moduleFields adds the fields of a module value in order. That works for any module, and does not depend on how its
// strings were compressed.
func (d *valueDigest) moduleFields(f *rdb.Reader) error {
	d.add('m', uint64(f.Module.Version), []byte(f.Module.Name))
	for f.Peek() != rdb.TagEnd {
		d.position++
		var number uint64
		tag := f.Peek()
		switch tag {
		case rdb.TagText:
			d.add('v', d.position, f.Bytes())
			continue
		case rdb.TagFloat:
			number = uint64(math.Float32bits(f.Float()))
		case rdb.TagDouble:
			number = math.Float64bits(f.Double())
		default:
			number = f.Uint()
		}
		d.add(byte(tag), d.position, binary.LittleEndian.AppendUint64(nil, number))
	}
	return f.Err()
}
