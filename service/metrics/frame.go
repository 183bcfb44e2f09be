// The format of a day's file: frames with checksums, so that reading can resume after damage.

package metrics

import (
	"encoding/binary"
	"encoding/json"
	"hash/crc32"
	"math"
	"slices"
	"time"
)

// A frame is a mark, the length of its content in two bytes, the content, and the CRC-32 of that.
const (
	frameMark  = 0xC5
	frameExtra = 7
	frameMost  = 8 << 10
)

// The first byte of a frame's content.
const (
	kindHeading = 'H' // JSON: what the rows that follow are about
	kindRow     = 'R' // the minute of the day, and a number for each metric of the heading
)

// heading identifies the node and the metrics of the rows that follow.
type heading struct {
	Node    Node
	Metrics []string
}

func appendFrame(b []byte, content []byte) []byte {
	b = append(b, frameMark)
	b = binary.LittleEndian.AppendUint16(b, uint16(len(content)))
	b = append(b, content...)
	return binary.LittleEndian.AppendUint32(b, crc32.ChecksumIEEE(content))
}

// none stands for a metric without a value, as the hit rate of a minute without look-ups.
var none = math.NaN()

// appendValue writes hundredths: most metrics are zero or small, and take one or two bytes.
func appendValue(b []byte, v float64) []byte {
	if !(v >= 0 && v < 1<<56) {
		return append(b, 0)
	}
	return binary.AppendUvarint(b, uint64(math.Round(v*100))+1)
}

func rowContent(minute int, values []float64) []byte {
	b := binary.AppendUvarint([]byte{kindRow}, uint64(minute))
	for _, v := range values {
		b = appendValue(b, v)
	}
	return b
}

// frames calls f with the content of each whole frame.
func frames(b []byte, f func(content []byte)) {
	for len(b) >= frameExtra {
		if b[0] == frameMark {
			n := int(binary.LittleEndian.Uint16(b[1:]))
			if n > 0 && n <= frameMost && n+frameExtra <= len(b) && crc32.ChecksumIEEE(b[3:3+n]) == binary.LittleEndian.Uint32(b[3+n:]) {
				f(b[3 : 3+n])
				b = b[n+frameExtra:]
				continue
			}
		}
		b = b[1:]
	}
}

// readHeading returns nil for an invalid heading.
func readHeading(content []byte) *heading {
	h := &heading{}
	if content[0] != kindHeading || json.Unmarshal(content[1:], h) != nil {
		return nil
	}
	return h
}

// scan calls f with the values of metrics in a day's file. which is the index of a metric in the list.
func scan(b []byte, day time.Time, metrics []string, f func(which int, minute time.Time, v float64)) {
	var columns []int // the metric that each has, -1 for others; it ends with the last that matters
	frames(b, func(content []byte) {
		if h := readHeading(content); h != nil {
			columns = columns[:0]
			last := 0
			for i, name := range h.Metrics {
				which := slices.Index(metrics, name)
				if columns = append(columns, which); which >= 0 {
					last = i + 1
				}
			}
			columns = columns[:last]
			return
		}
		if content[0] != kindRow || len(columns) == 0 {
			return
		}
		minute, n := binary.Uvarint(content[1:])
		if n <= 0 || minute >= 24*60 {
			return
		}
		content = content[1+n:]
		at := day.Add(time.Duration(minute) * time.Minute)
		for _, which := range columns {
			v, n := binary.Uvarint(content)
			if n <= 0 {
				return
			}
			if content = content[n:]; v > 0 && which >= 0 {
				f(which, at, float64(v-1)/100)
			}
		}
	})
}
