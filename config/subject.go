// The subjects by which the reference and `cachesrv config list` group settings.

package config

import "strings"

// Subject is a group of settings.
type Subject struct{ Name, Title, Doc string }

// Subjects lists all subjects, the most commonly needed first.
var Subjects = []Subject{
	{"server", "Server", "addresses, connections, process, logging"},
	{"memory", "Memory", "the memory limit, eviction, expiry"},
	{"redis", "Redis", "passwords, client limits, keyspace notifications, slow log"},
	{"memcached", "Memcached", "settings specific to Memcached"},
	{"persistence", "Persistence", "snapshots and the append-only file"},
	{"backup", "Backup", "scheduled backups"},
	{"replication", "Replication", "primaries and replicas"},
	{"group", "Automatic failover", "groups with automatic failover"},
	{"cluster", "Cluster", "sharding across servers"},
	{"tls", "TLS", "certificates and ciphers"},
	{"encryption", "Encryption", "encryption at rest"},
	{"monitoring", "Monitoring", "metrics, health checks, console, log delivery"},
	{"data", "Data", "size limits of compact encodings, defaults of filters and of search"},
	{"others", "Others", "signals, lazy freeing, syslog"},
}

// about sets the subject of a family's rows, except for rows whose names place them in another.
func about(subject string, rows []Row) []Row {
	for i := range rows {
		r := &rows[i]
		r.Subject = subject
		switch {
		case strings.HasPrefix(r.Name, "backup-"):
			r.Subject = "backup"
		case strings.HasPrefix(r.Name, "ssl-"), r.Name == "enable-ssl":
			r.Subject = "tls"
		case subject == "persistence" && (strings.HasPrefix(r.Name, "repl") || strings.HasPrefix(r.Name, "master") || strings.HasPrefix(r.Name, "min-replicas")):
			r.Subject = "replication"
		}
	}
	return rows
}

// Brief returns a setting's description in one sentence, with its default.
func (r *Row) Brief() string { return r.sentence() + defaultNote(r) }

// sentence returns the first sentence of a setting's description.
func (r *Row) sentence() string {
	first, _, _ := strings.Cut(r.Doc, ". ")
	return strings.TrimSuffix(strings.ReplaceAll(first, "`", ""), ".")
}
