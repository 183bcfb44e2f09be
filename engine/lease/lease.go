// Package lease reads and writes the file that says until when a host's servers may accept writes. The service renews
// it, and servers read it on demand, so renewal does not wake them.
package lease

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"time"
)

// Write sets the lease's expiry, on the clock of Now.
func Write(path string, until time.Duration) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	text := append(binary.BigEndian.AppendUint64(nil, uint64(until)), boot()...)
	_, err = f.WriteAt(append(text, text...), 0) // two copies let a reader detect a torn read
	return errors.Join(err, f.Close())
}

// Read returns the lease's remaining time, or 0 if it has expired or is missing. The clock restarts at boot, so a lease
// from an earlier boot is invalid.
func Read(path string) time.Duration {
	for range 3 {
		text, err := os.ReadFile(path)
		half := len(text) / 2
		if err != nil || half < 8 {
			return 0
		}
		if bytes.Equal(text[:half], text[half:]) {
			if !bytes.Equal(text[8:half], boot()) {
				return 0
			}
			return max(0, time.Duration(binary.BigEndian.Uint64(text))-Now())
		}
	}
	return 0
}
