// Settings of automatic failover.

package config

import (
	"errors"
	"fmt"
	"math"
	"net"
	"strconv"
	"strings"
	"unicode"
)

func groupRows() []Row {
	return []Row{
		works("group", Text("name", oneWord), "", "Name of this server's failover group. The members elect a primary and promote a replica when it fails. The group state is kept in the subdirectory `group-PORT` of `dir`. Members communicate on the control port: the client port plus 10000, or minus 10000 if the client port is 55536 or higher.").fixed().both(),
		works("group-join", Words("host:port ...", hostPorts), "", "Address and client port of one or more group members. A server that is not yet in a group joins them; if this is empty, it creates a new group.").fixed().both(),
		works("group-secret", Password(), "", "Shared secret that authenticates group members to each other. Without it they need certificates from the same CA (`tls-cert-file` and `tls-ca-cert-file`, memcached: `ssl-chain-cert` and `ssl-ca-cert`), unless `bind` is limited to loopback addresses. It can be changed at run time or by a rolling restart: see `group-secret-grace`.").hidden().both(),
		works("group-secret-alternate", Password(), "", "A second secret that this member accepts and presents beside `group-secret` (in a cluster without one: beside `masterauth`). Two members can connect if they share at least one secret. Use it to rotate the secret of members that do not keep `dir` across restarts.").hidden().both(),
		works("group-secret-grace", Bool(), "yes", "After a change of the secret, keep accepting the previous one until every member has the new one. For this the keys derived from the secrets are stored with the state of the group in `dir`. With no, only the configured secrets are accepted and no key is stored.").both(),
		works("requirepass-alternate", Password(), "", "A second password of the default user, accepted beside `requirepass` while clients and replicas move from one password to another. It has no effect without `requirepass`.").hidden(),
		works("masterauth-alternate", Password(), "", "A second password that a replica tries when its primary refuses `masterauth`, so that replication continues while servers are restarted with a new password.").hidden(),
		works("config-watch", Bool(), "no", "Reload the configuration, as SIGHUP does, within two seconds of a change of the configuration file. Included files are not watched. The Helm chart uses it to update `cluster-nodes` without a restart.").fixed().both(),
		works("replication-durability", Enum("async", "sync"), "async", "When the primary of a group acknowledges a write: immediately (async), or after every in-sync replica has it (sync), so that a failover loses no acknowledged write.").both(),
		works("failover-stall-timeout", Int(0, math.MaxInt64), "30000", "Milliseconds after which a primary hands over its role to a healthy replica if a script or command does not end, its disk does not respond, or it refuses writes because of disk errors. An unfinished script is aborted. 0: only on request. See [conditions](failover.md#conditions).").both(),
		works("lease-file", Text("path", nil), "", "File that holds the expiry time of this primary's write lease. A multi-host `cachesrv service` writes it.").both(),
		works("group-arbiter", Bool(), "no", "Run as an arbiter, which votes but holds no data, as `cachesrv arbiter` does.").fixed(),
	}
}

// oneWord refuses names with separators, which would be ambiguous in messages to clients.
func oneWord(name string) error {
	if strings.ContainsFunc(name, func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }) {
		return errors.New("the name must be a single word")
	}
	return nil
}

func hostPorts(list []string) error {
	for _, word := range list {
		host, port, err := net.SplitHostPort(word)
		if n, wrong := strconv.Atoi(port); err != nil || wrong != nil || host == "" || n < 1 || n > 65535 {
			return fmt.Errorf("%q is not in host:port format", word)
		}
	}
	return nil
}
