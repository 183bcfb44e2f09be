// Records: their addresses, their format and their verification.

package coldlog

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
)

// Addr is the location of a record. Len is the length of its value, and never 0.
type Addr struct{ Segment, Offset, Len uint32 }

// AddrBytes is the length of an encoded Addr.
const AddrBytes = 12

// Encode writes the address to the first AddrBytes of b.
func (a Addr) Encode(b []byte) {
	binary.LittleEndian.PutUint32(b, a.Segment)
	binary.LittleEndian.PutUint32(b[4:], a.Offset)
	binary.LittleEndian.PutUint32(b[8:], a.Len)
}

// DecodeAddr reverses Encode.
func DecodeAddr(b []byte) Addr {
	return Addr{binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[4:]), binary.LittleEndian.Uint32(b[8:])}
}

// Owner tells compaction where to look for a record's key.
type Owner struct {
	Hash  uint64
	Space uint32
}

// A record, little endian:
//
//	 0  CRC-32C of the rest, seeded with the address, so that a record in the wrong place fails too
//	 4  length of the value
//	 8  Owner.Hash
//	16  Owner.Space
//	20  the value; with encryption its ciphertext and the tag of AES-256-GCM, whose nonce is the address
const headerBytes = 20

// ErrDamaged reports a record that is not what was written.
var ErrDamaged = errors.New("checksum mismatch")

func (l *Log) recordBytes(value int) int {
	if l.aead != nil {
		value += l.aead.Overhead()
	}
	return headerBytes + value
}

func checksum(a Addr, record []byte) uint32 {
	const odd = 0x9e3779b1 // spreads segment numbers over the offsets
	return crc32.Update(a.Segment*odd+a.Offset, crc32.MakeTable(crc32.Castagnoli), record[4:])
}

// encode fills record, which has the length of recordBytes.
func (l *Log) encode(record []byte, a Addr, o Owner, value []byte) {
	binary.LittleEndian.PutUint32(record[4:], a.Len)
	binary.LittleEndian.PutUint64(record[8:], o.Hash)
	binary.LittleEndian.PutUint32(record[16:], o.Space)
	if l.aead == nil {
		copy(record[headerBytes:], value)
	} else {
		var nonce [AddrBytes]byte
		a.Encode(nonce[:])
		l.aead.Seal(record[headerBytes:headerBytes], nonce[:], value, record[4:headerBytes])
	}
	binary.LittleEndian.PutUint32(record, checksum(a, record))
}

// decodeHeader returns the unverified header of a record.
func decodeHeader(record []byte) (valueLen uint32, o Owner) {
	return binary.LittleEndian.Uint32(record[4:]), Owner{binary.LittleEndian.Uint64(record[8:]), binary.LittleEndian.Uint32(record[16:])}
}

// decode verifies a record, decrypts it in place, and returns its value.
func (l *Log) decode(record []byte, a Addr, hash uint64) ([]byte, error) {
	n, o := decodeHeader(record)
	value := record[headerBytes:]
	intact := n == a.Len && o.Hash == hash && binary.LittleEndian.Uint32(record) == checksum(a, record)
	if intact && l.aead != nil {
		var nonce [AddrBytes]byte
		var err error
		a.Encode(nonce[:])
		value, err = l.aead.Open(value[:0], nonce[:], value, record[4:headerBytes])
		intact = err == nil
	}
	if !intact {
		l.counters.damaged.Add(1)
		return nil, ErrDamaged
	}
	return value, nil
}
