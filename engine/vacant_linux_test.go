package engine

import (
	"net"
	"strconv"
	"testing"
)

func TestOnlyALocalAddressWithoutAListenerIsVacant(t *testing.T) {
	for _, bind := range []string{"127.0.0.1:0", ":0"} {
		l, err := net.Listen("tcp", bind)
		if err != nil {
			t.Fatal(err)
		}
		port := strconv.Itoa(l.Addr().(*net.TCPAddr).Port)
		if vacant("127.0.0.1:" + port) {
			t.Errorf("vacant while a listener is bound to %s", bind)
		}
		l.Close()
		if !vacant("127.0.0.1:" + port) {
			t.Errorf("not vacant after the listener on %s was closed", bind)
		}
		if vacant("192.0.2.1:" + port) { // nothing is sent: the address is only compared with the host's own
			t.Error("an address of another host is vacant")
		}
	}
}
