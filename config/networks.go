// Networks: the address ranges of allow-from.

package config

import (
	"fmt"
	"net/netip"
	"strings"
)

// maxNetworks bounds a list, because every connection is checked against all entries.
const maxNetworks = 1000

// ParseNetwork reads a network such as 10.1.0.0/16, or a single address.
func ParseNetwork(word string) (netip.Prefix, error) {
	if !strings.Contains(word, "/") {
		if at, err := netip.ParseAddr(word); err == nil && at.Zone() == "" {
			at = at.Unmap()
			return netip.PrefixFrom(at, at.BitLen()), nil
		}
	} else if p, err := netip.ParsePrefix(word); err == nil {
		if p.Addr().Is4In6() && p.Bits() >= 96 { // an IPv4-mapped IPv6 prefix
			p = netip.PrefixFrom(p.Addr().Unmap(), p.Bits()-96)
		}
		if p.Masked() != p {
			return p, fmt.Errorf("%q has host bits set after the first %d: the network is %s", word, p.Bits(), p.Masked())
		}
		return p, nil
	}
	return netip.Prefix{}, fmt.Errorf("%q is not an IP address or a network such as 10.1.0.0/16 or fd00::/8", word)
}

func checkNetworks(list []string) error {
	if len(list) > maxNetworks {
		return fmt.Errorf("at most %d networks are allowed, not %d", maxNetworks, len(list))
	}
	for _, word := range list {
		if _, err := ParseNetwork(word); err != nil {
			return err
		}
	}
	return nil
}

// Networks reads a value of allow-from.
func Networks(value string) (list []netip.Prefix) {
	for word := range strings.FieldsSeq(value) {
		if p, err := ParseNetwork(word); err == nil { // the setting has checked them
			list = append(list, p)
		}
	}
	return list
}
