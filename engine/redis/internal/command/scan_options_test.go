// Tests of scan cursors.

package command

import (
	"fmt"
	"testing"
)

func TestScanCursor(t *testing.T) {
	for in, want := range map[string]string{"": "0", "0": "0", "+5": "5", "-1": "18446744073709551615", "18446744073709551615": "18446744073709551615", "007": "7"} {
		if n, ok := ScanCursor([]byte(in)); !ok || fmt.Sprint(n) != want {
			t.Errorf("%q: %d %v", in, n, ok)
		}
	}
}
