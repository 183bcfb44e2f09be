package memcached

import "testing"

func TestCommentInAuthFileIsNoUser(t *testing.T) {
	for _, parse := range []func([]byte) (*users, error){parseAuthFile, parsePasswordFile} {
		u, err := parse([]byte("\ufeff#former:secret\rshop:secret\r"))
		if err != nil || len(u.list) != 1 || !u.has([]byte("shop")) {
			t.Errorf("%v, %v", u, err)
		}
	}
}
