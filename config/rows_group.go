// Settings of automatic failover.

package config

import (
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"unicode"
)

func groupRows() []Row {
	return []Row{
		works("group", Text("name", oneWord), "", "Name of the group of this server. The members of a group choose their primary, and a replica takes over when it fails. They keep the state of the group in `dir`, in `group-` and the port. They reach each other at a control port, 10000 above the port for clients, or 10000 below if that is 55536 or more.").fixed().both(),
		works("group-join", Words("host:port ...", hostPorts), "", "Address and client port of one or more members of the group. A server that is in no group yet joins them, or founds a group if this is empty.").fixed().both(),
		works("group-secret", Password(), "", "Secret by which members of the group know each other. Without it they need certificates of the same authority (`tls-cert-file` and `tls-ca-cert-file`, memcached: `ssl-chain-cert` and `ssl-ca-cert`), unless `bind` leaves the server to this machine. It can be changed at run time or by a rolling restart: see `group-secret-grace`.").hidden().both(),
		works("group-secret-alternate", Password(), "", "A second secret that this member accepts and presents beside `group-secret` (in a cluster without one: beside `masterauth`). Two members can connect if they share at least one secret. Use it to rotate the secret of members that do not keep `dir` across restarts.").hidden().both(),
		works("group-secret-grace", Bool(), "yes", "After a change of the secret, keep accepting the previous one until every member has the new one. For this the keys derived from the secrets are stored with the state of the group in `dir`. With no, only the configured secrets are accepted and no key is stored.").both(),
		works("requirepass-alternate", Password(), "", "A second password of the default user, accepted beside `requirepass` while clients and replicas move from one password to another. It has no effect without `requirepass`.").hidden(),
		works("masterauth-alternate", Password(), "", "A second password that a replica tries when its primary refuses `masterauth`, so that replication continues while servers are restarted with a new password.").hidden(),
		works("config-watch", Bool(), "no", "Reload the configuration, as SIGHUP does, within two seconds of a change of the configuration file. Included files are not watched. The Helm chart uses it to update `cluster-nodes` without a restart.").fixed().both(),
		works("replication-durability", Enum("async", "sync"), "async", "When the primary of a group answers a write: at once (async), or when every replica that could take over has it too (sync), so that a failover loses no acknowledged write.").both(),
		works("lease-file", Text("path", nil), "", "File that says until when this server may take writes as a primary. `cachesrv service` writes it if it has several hosts.").both(),
		works("group-arbiter", Bool(), "no", "Only vote in the group, and hold no data, as `cachesrv arbiter` does.").fixed(),
	}
}

// oneWord keeps names apart in the messages that clients are sent.
func oneWord(name string) error {
	if strings.ContainsFunc(name, func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }) {
		return errors.New("a name is one word")
	}
	return nil
}

func hostPorts(list []string) error {
	for _, word := range list {
		host, port, err := net.SplitHostPort(word)
		if n, wrong := strconv.Atoi(port); err != nil || wrong != nil || host == "" || n < 1 || n > 65535 {
			return fmt.Errorf("%q is no host:port", word)
		}
	}
	return nil
}
