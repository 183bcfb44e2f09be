// The user database of Cyrus SASL, as saslpasswd2 writes it: a Berkeley DB hash file.

package memcached

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"sync"
)

// saslDatabase follows the file, as the SASL library does by opening it for every login.
type saslDatabase struct {
	path string

	mu   sync.Mutex  // guards the rest
	read fs.FileInfo // of the file that list was read from
	list *users
}

// users returns the current users, nil if the file does not exist. With an error it returns the last ones it could read.
func (d *saslDatabase) users() (*users, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	info, err := os.Stat(d.path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		d.read, d.list = nil, nil
		return nil, nil
	case err == nil && d.read != nil && os.SameFile(info, d.read) && info.ModTime().Equal(d.read.ModTime()) && info.Size() == d.read.Size():
		return d.list, nil
	}
	data, err := readSmall(d.path)
	if err != nil {
		return d.list, &UsersError{Path: d.path, SASL: true, Err: err}
	}
	defer clear(data)
	host, _ := os.Hostname() // without it, users log in as name@realm only
	list, err := parseSASLDatabase(data, host)
	if err != nil {
		return d.list, &UsersError{Path: d.path, SASL: true, Read: true, Err: err}
	}
	d.read, d.list = info, list
	return list, nil
}

// The layout of a Berkeley DB hash file. Numbers are in the byte order of the machine that wrote it.
const (
	bdbHashMagic = 0x061561
	bdbMagicAt   = 12 // in the first page
	bdbPageSize  = 20
	bdbEncrypted = 24
	bdbChecksums = 26

	bdbItemCount = 20 // in every other page
	bdbPageType  = 25
	bdbOffsets   = 26

	bdbUnsortedHashPage = 2
	bdbHashPage         = 13
	bdbInlineItem       = 1
)

var errSASLFormat = errors.New("not a Berkeley DB hash file of saslpasswd2; for other formats write user:password lines into a file and name it in MEMCACHED_SASL_PWDB or sasl-password-file")

// parseSASLDatabase reads the records "name NUL realm NUL userPassword". A user logs in as name@realm, and also as name if
// the realm is this host, which is what saslpasswd2 takes by default.
func parseSASLDatabase(data []byte, host string) (*users, error) {
	if len(data) < 512 || data[bdbEncrypted] != 0 || data[bdbChecksums] != 0 {
		return nil, errSASLFormat
	}
	var order binary.ByteOrder = binary.LittleEndian
	if order.Uint32(data[bdbMagicAt:]) != bdbHashMagic {
		order = binary.BigEndian
	}
	size := int(order.Uint32(data[bdbPageSize:]))
	if order.Uint32(data[bdbMagicAt:]) != bdbHashMagic || size < 512 || size > 64<<10 || len(data)%size != 0 {
		return nil, errSASLFormat
	}
	u := newUsers()
	for at := size; at < len(data); at += size {
		items, ok := hashPageItems(data[at:at+size], order)
		if !ok {
			return nil, fmt.Errorf("page %d is damaged, or has an entry that is too long", at/size)
		}
		for ; len(items) >= 2; items = items[2:] {
			key, password := strings.Split(string(items[0]), "\x00"), items[1]
			if len(key) != 3 || key[2] != "userPassword" || key[0] == "" || len(password) == 0 {
				continue
			}
			u.add([]byte(key[0]+"@"+key[1]), password)
			if host != "" && (key[1] == host || strings.HasPrefix(key[1], host+".")) {
				u.add([]byte(key[0]), password)
			}
		}
	}
	return u, nil
}

// hashPageItems returns the keys and values of a page in turn; they alias it. Items lie back to back from the page's end.
func hashPageItems(page []byte, order binary.ByteOrder) (items [][]byte, ok bool) {
	if kind := page[bdbPageType]; kind != bdbHashPage && kind != bdbUnsortedHashPage {
		return nil, true
	}
	count := int(order.Uint16(page[bdbItemCount:]))
	first, end := bdbOffsets+2*count, len(page)
	if count%2 != 0 || first > end {
		return nil, false
	}
	for i := range count {
		start := int(order.Uint16(page[bdbOffsets+2*i:]))
		if start < first || start >= end {
			return nil, false
		}
		item, inline := bytes.CutPrefix(page[start:end], []byte{bdbInlineItem})
		if !inline {
			return nil, false
		}
		items, end = append(items, item), start
	}
	return items, true
}
