// Settings of TLS.

package config

import "math"

func tlsRows() []Row {
	const i32 = math.MaxInt32
	path := Text("path", nil)
	works := func(name string, kind Kind, def, doc string) Row {
		return Row{Name: name, Kind: kind, Default: def, Engines: Redis, Live: true, Doc: doc}
	}
	return []Row{
		works("tls-port", Int(0, 65535), "0", "TLS port on the `bind` addresses; 0: disabled. If it is set, `port` may be 0."),
		works("port-tls", Enum("no", "optional", "yes"), "no", "Whether `port` uses TLS: `no`, `yes`, or `optional`, which accepts both. To enable TLS without downtime, change it from `no` to `optional`, and to `yes` once all clients use TLS; that closes the remaining plaintext connections."),
		works("tls-cert-file", path, "", "Server certificate in PEM format, followed by any intermediate certificates. Reloaded when the file changes, on SIGHUP, and when this setting is set."),
		works("tls-key-file", path, "", "Private key of the server certificate; empty if it is in the certificate file."),
		works("tls-key-file-pass", Text("password", nil), "", "Password of tls-key-file.").hidden(),
		works("tls-ca-cert-file", path, "", "CA certificates for verifying clients, in PEM format."),
		works("tls-ca-cert-dir", path, "", "Directory of CA certificates for verifying clients."),
		works("tls-auth-clients", Enum("no", "yes", "optional"), "yes", "Require client certificates: `yes`, `no`, or `optional`, which verifies a certificate only if one is presented."),
		works("tls-auth-clients-user", Enum("off", "CN"), "off", "Field of a verified client certificate that identifies the ACL user: `CN` or `off`. A name with control characters, or a certificate with several names, matches no user."),
		works("tls-protocols", Text("versions", nil), "", "TLS versions: a contiguous range of TLSv1, TLSv1.1, TLSv1.2 and TLSv1.3; empty: `TLSv1.2 TLSv1.3`."),
		works("tls-ciphers", Text("ciphers", nil), "", "TLS 1.2 ciphers, by their OpenSSL names; empty: all secure ciphers. Unknown names are rejected, and the server uses its own order of preference."),
		works("tls-ciphersuites", Text("ciphers", nil), "", "TLS 1.3 cipher suites. All three supported suites are always enabled: unknown names are rejected, and a shorter list causes a warning."),
		works("tls-session-caching", Bool(), "yes", "Allow TLS session resumption, using tickets; the server stores no sessions."),
		works("tls-session-cache-timeout", Int(0, i32), "300", "Seconds for which a TLS session can be resumed; 0: the lifetime of its ticket key, up to a week."),

		moot("tls-session-cache-size", Int(0, i32), "20480", "Size of Redis's TLS session cache. This server uses tickets, which clients store."),
		moot("tls-prefer-server-ciphers", Bool(), "no", "Use the server's cipher preference. This server always does."),
		moot("tls-dh-params-file", path, "", "Parameters for finite-field Diffie-Hellman, which this server does not offer."),
		works("tls-client-cert-file", path, "", "Client certificate presented to the primary; empty: tls-cert-file."),
		works("tls-client-key-file", path, "", "Private key of tls-client-cert-file."),
		works("tls-client-key-file-pass", Text("password", nil), "", "Password of tls-client-key-file.").hidden(),
		works("tls-replication", Bool(), "no", "Use TLS for replication. The primary's certificate must be signed by a CA in `tls-ca-cert-file` or `tls-ca-cert-dir` (memcached: `ssl-ca-cert`), or by one that the system trusts.").both(),
		works("tls-cluster", Bool(), "no", "Authenticate cluster nodes by certificates from a CA in `tls-ca-cert-file` or `tls-ca-cert-dir`, instead of by `masterauth`. The control port is encrypted in either case.").fixed(),
	}
}
