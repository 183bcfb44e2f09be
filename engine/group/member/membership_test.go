package member

import (
	"testing"
	"time"
)

func TestLeasedSince(t *testing.T) {
	var s Membership
	before := time.Now()
	if s.LeasedSince(before) {
		t.Error("a server that has never had a lease")
	}
	s.Grant(before.Add(time.Hour))
	if !s.LeasedSince(time.Now()) {
		t.Error("a valid lease is not reported")
	}
	s.Grant(time.Time{})
	s.Grant(time.Time{})
	if !s.LeasedSince(before) {
		t.Error("a lease that was revoked meanwhile is not reported")
	}
	if s.LeasedSince(time.Now().Add(time.Millisecond)) {
		t.Error("a lease counts beyond its revocation")
	}
}
