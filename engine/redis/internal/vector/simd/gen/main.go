// Command gen writes the assembly of package simd. It is a module of its own, so that the server does not depend on
// avo. Run it with go generate in the parent directory.
package main

import (
	"log"
	"os"
)

// kernel describes one distance function, for any instruction set.
type kernel struct {
	name    string
	element int  // bytes: 4 float32, 2 float16, 1 int8
	l2      bool // squared differences instead of products
}

var kernels = []kernel{
	{"dotFloat32", 4, false},
	{"l2Float32", 4, true},
	{"dotFloat16", 2, false},
	{"l2Float16", 2, true},
	{"dotInt8", 1, false},
}

const (
	signature = "(query *byte, vectors **byte, count int, size int, out *float32)"
	lanes     = 64 // elements per iteration of the main loop
	cacheLine = 64
)

// tailBytes is the step of the loop that follows the main loop.
func (k kernel) tailBytes() int { return max(8*k.element, 16) }

func main() {
	generateX86()
	assembly, declarations := generateNEON()
	for name, text := range map[string]string{"../kernels_arm64.s": assembly, "../kernels_arm64.go": declarations} {
		if err := os.WriteFile(name, []byte(text), 0o644); err != nil {
			log.Fatal(err)
		}
	}
}
