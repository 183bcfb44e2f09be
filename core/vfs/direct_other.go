//go:build !linux

// Systems without direct I/O: the page cache is used.

package vfs

import (
	"io/fs"
	"os"
)

func openDirect(name string, flags int, perm fs.FileMode) (File, error) {
	f, err := os.OpenFile(name, flags, perm)
	if err != nil {
		return nil, err
	}
	return file{f}, nil
}

type kernelQueue struct{}

func newKernelQueue(*ReadQueue) *kernelQueue  { return nil }
func (*kernelQueue) submit(*ReadRequest) bool { return false }
func (*kernelQueue) close()                   {}
