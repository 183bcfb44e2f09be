// maxmemory: a size, or a share of the memory that there is.

package config

import (
	"errors"
	"os"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/config/cgroup"
)

// shareKind is a size in bytes that may be written as a percentage. The value is the bytes: clients that ask for it expect them.
type shareKind struct {
	memKind
	whole func() int64 // 100 %; 0: not known
}

// memoryHere is the memory of the container, or of the machine.
func memoryHere() int64 { return cgroup.Available(os.DirFS("/")) }

var (
	errShare   = errors.New("a percentage must be a whole number from 1% to 100%")
	errUnknown = errors.New("cannot use a percentage because this system does not report its total memory: specify a size")
)

func (k shareKind) parse(text string) (string, int64, error) {
	share, found := strings.CutSuffix(text, "%")
	if !found {
		return k.memKind.parse(text)
	}
	n, ok := wholeNumber(share)
	if !ok || n < 1 || n > 100 {
		return "", 0, errShare
	}
	whole := k.whole()
	if whole == 0 {
		return "", 0, errUnknown
	}
	return k.memKind.parse(strconv.FormatInt(whole/100*n, 10))
}

func (k shareKind) describe() string { return "size (100mb) or percent (75%)" }
