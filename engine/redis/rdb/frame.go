// The frame of a DUMP payload: the kind, the value, two bytes of version, eight of checksum.

package rdb

import (
	"encoding/binary"
	"errors"

	"github.com/cachesrv/cachesrv/core/pack"
)

// Version is what is written unless the kind of a value needs a newer one. Up to Newest all that Redis writes is read, of what is newer the kinds that are known. From
// Valkey on versions are those of Valkey 9 and later, which count their own way.
const (
	Version = 10
	Newest  = 12
	Valkey  = 80
	last    = 999 // a file has no room for more
)

// FootBytes is how long what ends a payload is: two bytes of version and a checksum.
const FootBytes = 10

// ErrFrame says that a payload is cut, damaged, or of a version that is not known.
var ErrFrame = errors.New("rdb: wrong payload version or checksum")

// AppendFoot ends the payload that starts at start in b.
func AppendFoot(b []byte, start int) []byte {
	return FootOf(b, Kind(b[start]), pack.CRC64(0, b[start:]))
}

// Payload frames a value from a file for RESTORE.
func Payload(kind Kind, value []byte) []byte {
	number := kind
	if kind == KindHashValkey {
		number = valkeyHashTimed
	}
	b := append(make([]byte, 0, 1+len(value)+FootBytes), byte(number))
	b = append(b, value...)
	return FootOf(b, kind, pack.CRC64(0, b))
}

// KindOf is the kind that a payload claims to have, without checking it; 255 if it is too short to have one.
func KindOf(payload []byte) Kind {
	if len(payload) <= FootBytes {
		return 255
	}
	return kindIn(VersionOf(payload), payload[0])
}

// Foot ends the payload that Out is.
func (w *Writer) Foot() {
	kind := Kind(w.Out[0])
	if w.Valkey {
		kind = kindIn(Valkey, w.Out[0])
	}
	w.Out = FootOf(w.Out, kind, pack.CRC64(0, w.Out))
}

// FootOf appends the foot of a payload that was sent on in pieces: of a value of that kind, with the CRC64 sum.
func FootOf(b []byte, kind Kind, sum uint64) []byte {
	at := len(b)
	b = binary.LittleEndian.AppendUint16(b, uint16(max(Version, kind.Version())))
	return binary.LittleEndian.AppendUint64(b, pack.CRC64(sum, b[at:]))
}

// VersionOf is the version of a payload that Unframe, or Libraries, has taken.
func VersionOf(payload []byte) int {
	return int(binary.LittleEndian.Uint16(payload[len(payload)-FootBytes:]))
}

// Unframe takes the frame off a payload: value aliases it. A checksum of zero is wrong like any other: only files may do without.
func Unframe(payload []byte) (kind Kind, value []byte, err error) {
	n := len(payload) - FootBytes
	if n < 1 {
		return 0, nil, ErrFrame
	}
	version, sum := binary.LittleEndian.Uint16(payload[n:]), binary.LittleEndian.Uint64(payload[n+2:])
	if version > last || sum != pack.CRC64(0, payload[:n+2]) {
		return 0, nil, ErrFrame
	}
	return kindIn(int(version), payload[0]), payload[1:n:n], nil
}
