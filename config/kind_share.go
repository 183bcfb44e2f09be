// maxmemory: a size, or a percentage of the available memory.

package config

import (
	"errors"
	"os"
	"strconv"
	"strings"

	"github.com/cachesrv/cachesrv/config/cgroup"
)

// shareKind is a size that may be written as a percentage. Its value is in bytes, as clients expect.
type shareKind struct {
	memKind
	whole func() int64 // the size of 100%; 0 if unknown
}

// memoryHere returns the memory of the container, or of the machine.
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
