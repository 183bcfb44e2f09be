// The names of earlier releases still work.

package engine

import "testing"

func TestDeprecatedLowly(t *testing.T) {
	result := make(chan bool)
	go func() {
		ran := false
		Lowly(func() { ran = true })
		result <- ran
	}()
	if !<-result {
		t.Error("Lowly returned without running the function")
	}
}
