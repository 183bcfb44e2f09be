// Package proxy accepts connections at the addresses of nodes on other hosts, and forwards them there.
package proxy
