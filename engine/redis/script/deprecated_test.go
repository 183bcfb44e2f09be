// The names of earlier releases still work.

package script

import "testing"

func TestDeprecatedParseLibrary(t *testing.T) {
	if lib, err := ParseLibrary("#!lua name=mine\nlocal x = 1"); err != nil || lib.Name != "mine" {
		t.Errorf("%+v, %v", lib, err)
	}
	if _, err := ParseLibrary("#!lua name=mine\nlocal ="); err == nil {
		t.Error("a syntax error was accepted")
	}
}
