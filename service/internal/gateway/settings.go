//go:build linux

// Settings: the gateway's settings file, as the controller writes it and the gateway reads it.

package gateway

import (
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/cachesrv/cachesrv/config"
)

// The values of Settings.Protocol.
const (
	ProtocolRedis     = "redis"
	ProtocolMemcached = "memcached"
)

const defaultMaxClients = 65000

// Settings configure a gateway. A reload applies all but the first four.
type Settings struct {
	Protocol      string // "" means ProtocolRedis
	AdminSocket   string
	ControlSocket string // receives the listening sockets; see package sockets
	LogFile       string // "" means standard error

	CertFile, KeyFile string
	AllowFrom         string // networks, separated by spaces; "" allows all
	MaxClients        int    // 0 means 65,000
	ECPUPerSecond     int    // 0 means no limit

	Endpoint, ReaderEndpoint string   // host:port, as clients are given them
	ReaderListeners          []string // ip:port or :port of the sockets whose clients read from replicas

	Nodes         []Node
	Primaries     []string // the addresses that win if two nodes claim a slot
	User, Secret  string   // an unrestricted user of the nodes
	CAFile        string   // if set, TCP connections to nodes use TLS
	SourceAddress string   // of TCP connections to nodes
}

// Node says how to reach a node.
type Node struct {
	Address string // host:port, by which the other nodes know it
	Socket  string // if set, the Unix socket to use instead
}

func (s *Settings) texts() map[string]*string {
	return map[string]*string{
		"protocol": &s.Protocol, "unixsocket": &s.AdminSocket, "sockets-from": &s.ControlSocket, "logfile": &s.LogFile,
		"tls-cert-file": &s.CertFile, "tls-key-file": &s.KeyFile, "tls-ca-cert-file": &s.CAFile, "allow-from": &s.AllowFrom,
		"endpoint": &s.Endpoint, "reader-endpoint": &s.ReaderEndpoint, "masteruser": &s.User, "masterauth": &s.Secret,
		"bind-source-addr": &s.SourceAddress,
	}
}

// Map returns the content of the settings file. Nodes are separated by newlines, because paths may contain spaces.
func (s Settings) Map() map[string]string {
	var nodes []string
	for _, n := range s.Nodes {
		nodes = append(nodes, strings.TrimSuffix(n.Address+"="+n.Socket, "="))
	}
	all := map[string]string{
		"maxclients": strconv.Itoa(s.MaxClients), "ecpu-per-second": strconv.Itoa(s.ECPUPerSecond), "nodes": strings.Join(nodes, "\n"),
		"primaries": strings.Join(s.Primaries, " "), "reader-listeners": strings.Join(s.ReaderListeners, " "),
	}
	for name, value := range s.texts() {
		all[name] = *value
	}
	maps.DeleteFunc(all, func(_, value string) bool { return value == "" })
	return all
}

// readSettings reads a settings file. It ignores unknown names, which a later release may have written.
func readSettings(path string) (s Settings, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return s, err
	}
	var all map[string]string
	if err := yaml.Unmarshal(text, &all); err != nil {
		return s, fmt.Errorf("%s: %w", path, err)
	}
	for name, value := range s.texts() {
		*value = all[name]
	}
	for name, value := range map[string]*int{"maxclients": &s.MaxClients, "ecpu-per-second": &s.ECPUPerSecond} {
		if all[name] == "" {
			continue
		}
		if *value, err = strconv.Atoi(all[name]); err != nil || *value < 0 {
			return s, fmt.Errorf("%s: %s must be a number that is not negative", path, name)
		}
	}
	for line := range strings.Lines(all["nodes"]) {
		address, socket, _ := strings.Cut(strings.TrimSpace(line), "=")
		s.Nodes = append(s.Nodes, Node{address, socket})
	}
	s.Primaries, s.ReaderListeners = strings.Fields(all["primaries"]), strings.Fields(all["reader-listeners"])
	return s, nil
}

// check validates the settings, and returns the networks of AllowFrom.
func (s *Settings) check() (networks []netip.Prefix, err error) {
	if s.CertFile == "" {
		return nil, errors.New("tls-cert-file is missing")
	}
	addresses := []string{s.Endpoint}
	if s.ReaderEndpoint != "" {
		addresses = append(addresses, s.ReaderEndpoint)
	}
	for _, n := range s.Nodes {
		addresses = append(addresses, n.Address)
	}
	for _, address := range addresses {
		if _, port := splitAddress(address); port == 0 {
			return nil, fmt.Errorf("the endpoint or node %q is not host:port", address)
		}
	}
	if s.SourceAddress != "" && net.ParseIP(s.SourceAddress) == nil {
		return nil, fmt.Errorf("bind-source-addr: %q is not an IP address", s.SourceAddress)
	}
	for word := range strings.FieldsSeq(s.AllowFrom) {
		network, err := config.ParseNetwork(word)
		if err != nil {
			return nil, fmt.Errorf("allow-from: %w", err)
		}
		networks = append(networks, network)
	}
	return networks, nil
}

// splitAddress returns the port 0 for an invalid address.
func splitAddress(address string) (host string, port int) {
	host, digits, _ := net.SplitHostPort(address)
	n, err := strconv.ParseUint(digits, 10, 16)
	if err != nil {
		return host, 0
	}
	return host, int(n)
}
