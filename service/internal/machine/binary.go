//go:build linux

// Memcached's binary protocol, as far as it is needed to read statistics after a SASL login.

package machine

import (
	"encoding/binary"
	"fmt"
	"io"
	"time"
)

// Constants of the binary protocol.
const (
	binaryHeader   = 24
	binaryRequest  = 0x80
	OpcodeStat     = 0x10
	OpcodeSASLAuth = 0x21
	maxBinaryBody  = 64 << 10 // far above any statistic
)

// statsWithSASL is stats for a server that speaks only the binary protocol.
func (l *Conn) statsWithSASL(timeout time.Duration, secret string) (lines []string, err error) {
	if err := l.Socket.SetDeadline(time.Now().Add(timeout)); err != nil {
		return nil, err
	}
	if err := l.SendFrame(OpcodeSASLAuth, "PLAIN", "\x00"+ServiceUser+"\x00"+secret); err != nil {
		return nil, err
	}
	if _, _, err := l.ReadFrame(); err != nil {
		return nil, err
	}
	if err := l.SendFrame(OpcodeStat, "", ""); err != nil {
		return nil, err
	}
	for {
		name, value, err := l.ReadFrame()
		if err != nil || name == "" {
			return lines, err
		}
		lines = append(lines, "STAT "+name+" "+value)
	}
}

func (l *Conn) SendFrame(opcode byte, key, value string) error {
	var frame [binaryHeader]byte
	frame[0], frame[1] = binaryRequest, opcode
	binary.BigEndian.PutUint16(frame[2:], uint16(len(key)))
	binary.BigEndian.PutUint32(frame[8:], uint32(len(key)+len(value)))
	_, err := l.Socket.Write(append(frame[:], key+value...))
	return err
}

// ReadFrame reads a response without extras. A status other than success is an error.
func (l *Conn) ReadFrame() (key, value string, err error) {
	var header [binaryHeader]byte
	if _, err := io.ReadFull(l.In, header[:]); err != nil {
		return "", "", err
	}
	keyLength, status, length := binary.BigEndian.Uint16(header[2:]), binary.BigEndian.Uint16(header[6:]), binary.BigEndian.Uint32(header[8:])
	if length > maxBinaryBody || uint32(keyLength) > length {
		return "", "", fmt.Errorf("malformed response: a key of %d bytes in a body of %d", keyLength, length)
	}
	body := make([]byte, length)
	if _, err := io.ReadFull(l.In, body); err != nil {
		return "", "", err
	}
	if status != 0 {
		return "", "", fmt.Errorf("status %#x: %s", status, body)
	}
	return string(body[:keyLength]), string(body[keyLength:]), nil
}
