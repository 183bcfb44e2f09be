package memcached

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"testing"
)

// saslDatabaseFile builds a hash file with one page of items: keys and values in turn.
func saslDatabaseFile(order binary.ByteOrder, items ...string) []byte {
	const size = 512
	file := make([]byte, 2*size)
	order.PutUint32(file[bdbMagicAt:], bdbHashMagic)
	order.PutUint32(file[bdbPageSize:], size)
	page, end := file[size:], size
	page[bdbPageType] = bdbHashPage
	order.PutUint16(page[bdbItemCount:], uint16(len(items)))
	for i, item := range items {
		end -= 1 + len(item)
		copy(page[end:], "\x01"+item)
		order.PutUint16(page[bdbOffsets+2*i:], uint16(end))
	}
	return file
}

func TestSASLDatabaseRealms(t *testing.T) {
	for _, order := range []binary.ByteOrder{binary.LittleEndian, binary.BigEndian} {
		u, err := parseSASLDatabase(saslDatabaseFile(order,
			"app\x00here\x00userPassword", "one", "ops\x00elsewhere\x00userPassword", "two", "otp\x00here\x00cmusaslsecretOTP", "three"), "here")
		if err != nil {
			t.Fatal(err)
		}
		for login, want := range map[[2]string]bool{
			{"app", "one"}: true, {"app@here", "one"}: true, {"ops@elsewhere", "two"}: true,
			{"app", "two"}: false, {"ops", "two"}: false, {"otp", "three"}: false,
		} {
			if got := u.check([]byte(login[0]), []byte(login[1])); got != want {
				t.Errorf("%v, %q: %v", order, login, got)
			}
		}
	}
}

// TestSASLDatabaseIsFollowed: the server starts without the file and admits nobody; then logins follow the file.
func TestSASLDatabaseIsFollowed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "sasldb2")
	a := newRig(t, "CACHESRV_ENABLE_SASL=yes", "CACHESRV_SASL_DATABASE="+path).e.auth
	admits := func() bool { return a.check([]byte("app@realm"), []byte("one")) }
	if !a.required || admits() {
		t.Fatal("open without a database")
	}
	if err := os.WriteFile(path, saslDatabaseFile(binary.LittleEndian, "app\x00realm\x00userPassword", "one"), 0o600); err != nil || !admits() {
		t.Errorf("a new user is refused (%v)", err)
	}
	if err := os.WriteFile(path, []byte("another format"), 0o600); err != nil || a.reload() == nil || !admits() {
		t.Errorf("an unreadable file must be reported and change nothing (%v)", err)
	}
	if err := os.Remove(path); err != nil || admits() {
		t.Errorf("a removed user is admitted (%v)", err)
	}
}

func FuzzSASLDatabase(f *testing.F) {
	f.Add(saslDatabaseFile(binary.LittleEndian, "app\x00here\x00userPassword", "one"))
	f.Add(saslDatabaseFile(binary.BigEndian, "\x00\x00userPassword", ""))
	f.Fuzz(func(t *testing.T, file []byte) {
		if u, err := parseSASLDatabase(file, "here"); err == nil && (u.check([]byte("app"), nil) || u.check(nil, nil)) {
			t.Error("an empty password is admitted")
		}
	})
}
