// Tests of the test client.

package typetest

import "testing"

func TestClientRunsCommandsByItsClock(t *testing.T) {
	c := New(t)
	c.Want("+OK\r\n", "SET", "k", "v", "PX", "10")
	c.Want("$1\r\nv\r\n", "GET", "k")
	c.Now.Add(11)
	c.Want("$-1\r\n", "GET", "k")
}
