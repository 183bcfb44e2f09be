// Members that know each other by the server's certificates, without a secret.

package group

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cachesrv/cachesrv/e2e/harness"
	"github.com/cachesrv/cachesrv/engine/testca"
)

func TestMembersWithCertificates(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	own, foreign := testca.New(t, "own"), testca.New(t, "foreign")
	authority := filepath.Join(dir, "authority.crt")
	own.WriteTo(authority)
	files := func(name string, ca *testca.CA) []string {
		cert, key := testca.Files(t, dir, name, ca.Issue(testca.Leaf{Name: name}))
		return []string{"--tls-cert-file=" + cert, "--tls-key-file=" + key, "--tls-ca-cert-file=" + authority}
	}
	g := newTrio(t, files("member", own)...)
	port := harness.FreeNodePort(t)
	stranger := harness.Start(t, "redis", harness.Bin(t), port, append(files("stranger", foreign), fmt.Sprint("--port=", port), "--group=orders", "--group-join="+g.members[0].Addr)...)
	stranger.AwaitOutput(t, "unknown certificate authority", harness.Patience)
	if got, err := ask(g.members[2], "SENTINEL", "REPLICAS", "orders"); err != nil || strings.Contains(fmt.Sprint(got), fmt.Sprint(port)) {
		t.Errorf("the group has a stranger: %v, %v", got, err)
	}
}
