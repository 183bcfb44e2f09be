// Text formats that several packages share.

package command

import (
	"fmt"
	"net"
)

// Hundredths is a part in percent.
func Hundredths(part, whole int64) string {
	if whole <= 0 {
		return "0.00"
	}
	return fmt.Sprintf("%.2f", float64(part)*100/float64(whole))
}

// Addr writes an address as CLIENT LIST does: ip:port, [ip6]:port, or a unix socket's path and :0.
func Addr(a net.Addr) string {
	switch a := a.(type) {
	case nil:
		return "?:0"
	case *net.UnixAddr:
		return a.Name + ":0"
	default:
		return a.String()
	}
}
