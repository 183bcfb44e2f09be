// The tab of a cache that shows how to connect to it.

package console

import (
	"fmt"
	"net"
	"strings"
)

// The environment variables from which snippets and commands read credentials, so that pages need not show them.
const (
	passwordVariable = "CACHE_PASSWORD"
	userVariable     = "CACHE_USER"
)

func (v *visit) connect(c *cache) (sections []section, err error) {
	if v.generated != "" {
		sections = append(sections, section{
			ID: "password", Title: "Save the password now", About: "The console cannot show it again.",
			Snippets: []snippet{{"Password", "export " + passwordVariable + "=" + v.generated}},
		})
	}
	part := section{ID: "connect", Live: 2, About: "The endpoints appear here when the cache is ready."}
	if len(c.Endpoints) > 0 {
		part.About, part.Facts, part.Snippets = "", append(c.endpointFacts(), fact{"Access", c.access()}), c.snippets()
	}
	return append(sections, part), nil
}

func (c *cache) snippets() (list []snippet) {
	if c.TLS {
		list = append(list, snippet{"CA certificate (run on a host of the service, and copy the file to the client)", "sudo cachesrv service ca > ca.crt"})
	}
	if !c.persistent() {
		return append(list, c.memcachedSnippets()...)
	}
	host, port, _ := net.SplitHostPort(c.Endpoints[0].At) // at has joined them
	shell, class, arguments := []string{"redis-cli", "-h", host, "-p", port}, "Redis", []string{fmt.Sprintf("host=%q, port=%s", host, port)}
	if c.sharded() {
		shell, class = append(shell, "-c"), "RedisCluster"
	}
	if c.TLS {
		shell, arguments = append(shell, "--tls --cacert ca.crt"), append(arguments, `ssl=True, ssl_ca_certs="ca.crt"`)
	}
	if len(c.UserGroups) > 0 {
		shell, arguments = append(shell, `--user "$`+userVariable+`"`), append(arguments, `username=os.environ["`+userVariable+`"]`)
	}
	imports := "import redis"
	if c.Password || len(c.UserGroups) > 0 {
		shell[0], imports = `REDISCLI_AUTH="$`+passwordVariable+`" redis-cli`, "import os, redis"
		arguments = append(arguments, `password=os.environ["`+passwordVariable+`"]`)
	}
	return append(list,
		snippet{"Shell", strings.Join(shell, " ") + " ping"},
		snippet{"Python (redis-py)", fmt.Sprintf("%s\n\ncache = redis.%s(\n    %s)\nprint(cache.ping())", imports, class, strings.Join(arguments, ",\n    "))})
}

// memcachedSnippets list all nodes, because few clients support auto discovery.
func (c *cache) memcachedSnippets() []snippet {
	var nodes []string
	for _, m := range c.members {
		nodes = append(nodes, fmt.Sprintf("%q", m.at))
	}
	imports, arguments := "", "["+strings.Join(nodes, ", ")+"]"
	const tls, use = ",\n    tls_context=ssl.create_default_context(cafile=\"ca.crt\")", "\nprint(cache.get(\"greeting\"))"
	if c.Password { // which needs TLS and the binary protocol
		login := ",\n    username=\"default\", password=os.environ[\"" + passwordVariable + "\"]"
		return []snippet{{"Python (python-binary-memcached)", "import os, ssl, bmemcached\n\ncache = bmemcached.DistributedClient(\n    " + arguments + login + tls + ")" + use}}
	}
	if c.TLS {
		imports, arguments = "import ssl\n", arguments+tls
	}
	return []snippet{{"Python (pymemcache)", imports + "from pymemcache import HashClient\n\ncache = HashClient(\n    " + arguments + ")" + use}}
}
