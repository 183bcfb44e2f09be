// The files of a log group: listing, expiring and deleting them.

package logs

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// NameOf returns the name of the log group that a name or an ARN identifies.
func NameOf(identifier string) string {
	identifier = strings.TrimSuffix(identifier, ":*")
	return identifier[strings.LastIndexByte(identifier, ':')+1:]
}

// GroupDir returns the directory of a log group, which cannot be outside root.
func GroupDir(root, name string) string { return filepath.Join(root, filepath.Join("/", name)) }

// streamsIn lists the streams in a group's directory: elasticache/ENGINE/CLUSTER/NODE/LOG. Deeper files belong to other
// groups, as those of /aws/elasticache/shop lie below the directory of /aws.
func streamsIn(dir string) (list []string, err error) {
	const depth = 4
	err = filepath.WalkDir(filepath.Join(dir, "elasticache"), func(path string, d fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		} else if err != nil {
			return err
		}
		switch name := filepath.ToSlash(path[len(dir)+1:]); {
		case strings.Count(name, "/") < depth:
		case d.IsDir():
			return fs.SkipDir
		case d.Type().IsRegular() && !strings.HasSuffix(name, expiringSuffix):
			list = append(list, name)
		}
		return nil
	})
	return list, err
}

// Delete removes the streams in a group's directory, and reports whether there were any.
func Delete(dir string) (found bool, err error) {
	list, err := streamsIn(dir)
	for _, name := range list {
		err = errors.Join(err, os.Remove(filepath.Join(dir, name)))
	}
	return len(list) > 0, err
}

const (
	// expiredHeader begins the first line of a stream whose oldest events have been removed. The line ends with their
	// size, which keeps the IDs of events and the tokens of readers valid.
	expiredHeader  = "# expired bytes: "
	expiringSuffix = ".expiring"
)

// readExpired consumes the header of a stream, if it has one, and returns the size of the expired events.
func readExpired(in *bufio.Reader) int64 {
	if start, _ := in.Peek(len(expiredHeader)); string(start) != expiredHeader {
		return 0
	}
	line, _ := in.ReadString('\n') // the next read reports an error again
	size, _ := strconv.ParseInt(strings.TrimSpace(line[len(expiredHeader):]), 10, 64)
	return size
}

// Expire removes the events before a time from the streams in a group's directory. Nothing may append to them meanwhile.
func Expire(dir string, before time.Time) error {
	list, err := streamsIn(dir)
	for _, name := range list {
		expired := int64(0)
		failed := scanEvents(dir, name, func(e *Event, _, to int64) bool {
			if e.At >= before.UnixMilli() {
				return false
			}
			if e.At > 0 { // a line without a time goes only with a later one that has expired
				expired = to
			}
			return true
		})
		if failed == nil && expired > 0 {
			failed = dropUpTo(filepath.Join(dir, name), expired)
		}
		err = errors.Join(err, failed)
	}
	return err
}

// dropUpTo atomically replaces a stream with its part from an offset on.
func dropUpTo(path string, offset int64) error {
	old, err := os.Open(path)
	if err != nil {
		return err
	}
	defer old.Close()
	in := bufio.NewReader(old)
	if _, err := io.CopyN(io.Discard, in, offset-readExpired(in)); err != nil {
		return err
	}
	next, err := os.OpenFile(path+expiringSuffix, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o640)
	if err != nil {
		return err
	}
	defer os.Remove(next.Name()) // fails after the rename
	_, err = io.Copy(next, io.MultiReader(strings.NewReader(fmt.Sprintf("%s%d\n", expiredHeader, offset)), in))
	if err := errors.Join(err, next.Sync(), next.Close()); err != nil {
		return err
	}
	return os.Rename(next.Name(), path)
}
