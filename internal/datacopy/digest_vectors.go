// Comparing vector sets by their elements. The order, IDs and links in a payload depend on the server that wrote it.

package datacopy

import "github.com/cachesrv/cachesrv/engine/redis/rdb"

var vectorSetType = rdb.ModuleType{Name: "vectorset", Version: 0}

// vectorSet adds the parameters of a set, and each element's name, attributes, vector and length.
func (d *valueDigest) vectorSet(f *rdb.Reader) error {
	const hasProjection, hasAttributes, q8 = 1, 2, 1
	d.add('d', f.Uint())
	elements, config, flags := f.Uint(), f.Uint(), f.Uint()
	d.add('q', config)
	if flags&hasProjection != 0 {
		d.add('m', f.Uint(), f.Bytes())
	}
	var name, attributes []byte
	for ; elements > 0 && f.Err() == nil; elements-- {
		if name = append(name[:0], f.Bytes()...); flags&hasAttributes != 0 {
			attributes = append(attributes[:0], f.Bytes()...)
		}
		vector, length := f.Bytes(), uint64(0)
		for n := f.Uint(); n > 0 && f.Err() == nil; n-- { // the length follows the links
			length = f.Uint()
		}
		if byte(config) != q8 { // the upper half is the scale of Q8, and otherwise arbitrary in Redis's payloads
			length = uint64(uint32(length))
		}
		d.add('v', length, name, attributes, vector)
	}
	return f.Finish()
}
