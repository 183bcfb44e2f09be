// The names of earlier releases still work.

package simdisk

import (
	"errors"
	"os"
	"testing"
	"time"
)

func TestDeprecatedClockAndOff(t *testing.T) {
	d, now := New(), time.Unix(1000, 0)
	d.SetClock(func() time.Time { return now })
	if _, err := d.Open("/f", os.O_CREATE|os.O_WRONLY, 0o600); err != nil {
		t.Fatal(err)
	}
	if info, err := d.Stat("/f"); err != nil || !info.ModTime().Equal(now) {
		t.Errorf("%v, %v; want a file modified at %v", info, err, now)
	}
	d.Off()
	if _, err := d.Stat("/f"); !errors.Is(err, ErrPowerOff) {
		t.Errorf("after Off: %v", err)
	}
}
