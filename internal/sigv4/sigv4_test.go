package sigv4

import (
	"net/url"
	"testing"
)

func TestCanonicalQuery(t *testing.T) {
	got := CanonicalQuery(url.Values{"Id.10": {"x"}, "Id.1": {"b c", "a/"}, "Id": {""}, "Id-a": {"~"}})
	if want := "Id=&Id-a=~&Id.1=a%2F&Id.1=b%20c&Id.10=x"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
