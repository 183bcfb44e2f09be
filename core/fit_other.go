//go:build !linux

// Other systems have no memory files.

package core

import "os"

func inMemory(*os.File) bool { return false }
