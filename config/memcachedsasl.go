// Where memcached -S finds its users when the environment names no password file: in the database of Cyrus SASL.

package config

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

const (
	saslConfVariable = "SASL_CONF_PATH"
	saslConfPlaces   = "/etc/sasl:/etc/sasl2:/usr/lib/sasl2"
	defaultSASLDB    = "/etc/sasldb2"
)

// findSASLDatabase sets sasl-database as the SASL library would find it.
func (m *memArgs) findSASLDatabase(environ []string) error {
	if m.asked != Start || m.last("enable-sasl") == "" || m.last("sasl-password-file") != "" {
		return nil
	}
	places := saslConfPlaces
	for _, e := range environ {
		switch name, value, _ := strings.Cut(e, "="); {
		case value == "":
		case name == saslConfVariable:
			places = value
		case name == "CACHESRV_SASL_PASSWORD_FILE", name == "CACHESRV_SASL_DATABASE":
			return nil
		}
	}
	file, options, err := readSASLConf(places)
	if err != nil {
		return refuse(ExitUsage, "Error initializing sasl: %v", err)
	}
	for option, supported := range map[string]string{"pwcheck_method": "auxprop", "auxprop_plugin": "sasldb"} {
		if value := options[option]; value != "" && !strings.Contains(value, supported) {
			return refuse(ExitUsage, "Error initializing sasl: %s: %s: %s is not supported; write user:password lines into a file and name it in %s",
				file, option, value, passwordVariable)
		}
	}
	path := options["sasldb_path"]
	if path == "" {
		path = defaultSASLDB
	}
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		m.notes = append(m.notes, "no client can log in yet: "+path+" does not exist, and "+passwordVariable+" names no password file")
	}
	m.flag = "-S"
	m.set("sasl-database", path)
	return nil
}

// readSASLConf reads the "option: value" lines of the first memcached.conf in a colon-separated list of directories or files.
func readSASLConf(places string) (file string, options map[string]string, err error) {
	for _, file := range filepath.SplitList(places) {
		info, err := os.Stat(file)
		if err == nil && info.IsDir() {
			file = filepath.Join(file, "memcached.conf")
			_, err = os.Stat(file)
		}
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		text, err := readWhole(file)
		if err != nil {
			return "", nil, err
		}
		options = map[string]string{}
		for line := range strings.Lines(text) {
			if name, value, ok := strings.Cut(line, ":"); ok {
				options[strings.ToLower(strings.TrimSpace(name))] = strings.TrimSpace(value)
			}
		}
		return file, options, nil
	}
	return "", nil, nil
}
