// The credentials with which the members of a group and the nodes of a cluster authenticate each other.

package clusternode

import (
	"fmt"

	"github.com/cachesrv/cachesrv/engine/group/member"
)

// keys builds the keys of a cluster node's control port.
func (n *Node) keys(o *member.Options) (*member.Keys, error) {
	s := n.settings
	keys, err := o.LiveKeys(s, n.repl.Certificates(), clusterSecret)
	if err != nil && !s.Bool("tls-cluster") {
		err = fmt.Errorf("%w. masterauth also serves as the secret, if it is the same on all nodes", err)
	}
	return keys, err
}

// clusterSecret is the member.SecretRule of clusters. A node that knows the data password is also allowed to join. If
// the data is open to all clients, a secret would protect nothing.
func clusterSecret(get func(name string) string) (secret string, open bool) {
	if secret = get("group-secret"); secret != "" || get("tls-cluster") == "yes" {
		return secret, false
	}
	return get("masterauth"), get("requirepass") == "" && get("protected-mode") == "no"
}
