// Settings of encryption at rest.

package config

func encryptionRows() []Row {
	return []Row{
		{Name: "encryption-key-file", Kind: Text("path", nil), Engines: Redis,
			Doc: "Encrypt all data files with data keys that are wrapped by the key in this file (32 bytes: raw, hexadecimal or base64). `cachesrv keys create` generates a key, and `cachesrv keys encrypt` converts existing files. If the key is lost, the data cannot be recovered."},
		{Name: "encryption-key-command", Kind: Text("command", nil), Engines: Redis,
			Doc: "Alternative to encryption-key-file for a key held by a key management service: a program and its arguments. It is run with `wrap` appended to wrap a key (base64 on standard input, any format on standard output), and with `unwrap` to reverse that."},
	}
}
