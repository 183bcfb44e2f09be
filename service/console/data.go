// The key browser, slow log and command line of a cache's nodes, which the console of a single server provides.

package console

import (
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	server "github.com/cachesrv/cachesrv/engine/console"
	"github.com/cachesrv/cachesrv/engine/console/page"
)

// dataPattern is the route of the pages. anyNode in place of a node's name selects the first primary.
const (
	dataPattern = "data/{kind}/{id}/{node}/{page}"
	anyNode     = "primary"
)

// dataPages are the paths of the tabs by their names.
var dataPages = map[string]string{"Keys": "keys", "Slow log": "slow", "Command line": "line"}

func (c *cache) dataPath(node string) string {
	return link("data/" + c.Kind + "/" + url.PathEscape(c.ID) + "/" + url.PathEscape(node))
}

// dataTabs returns the tabs that lead to a node. A read-only access key has none, because it must not read cached data.
func (v *visit) dataTabs(c *cache, node string) (tabs []page.Tab) {
	if v.nodes.Dial == nil || v.api.ReadOnly(v.by) {
		return nil
	}
	for _, name := range []string{"Keys", "Slow log", "Command line"} {
		if name != "Slow log" || c.Engine != memcached {
			tabs = append(tabs, page.Tab{Name: name, URL: c.dataPath(node) + "/" + dataPages[name]})
		}
	}
	return tabs
}

func (v *visit) data() error {
	if v.api.ReadOnly(v.by) {
		v.problem = "A read-only access key cannot access the data of caches."
		v.show("problem", page.View{Title: "Request failed", Status: http.StatusForbidden})
		return nil
	}
	c, err := v.describe(v.r.PathValue("kind"), v.r.PathValue("id"))
	if err != nil {
		return err
	}
	node := v.r.PathValue("node")
	i := slices.IndexFunc(c.members, func(m member) bool { return m.name == node || node == anyNode && m.role != "replica" })
	if i < 0 || v.nodes.Dial == nil {
		return errNoPage
	}
	m, engine := c.members[i], "redis"
	if c.Engine == memcached {
		engine = memcached
	}
	v.embedded.Serve(v.w, v.r, v.r.PathValue("page"), &server.Remote{
		Engine: engine, Base: c.dataPath(node), Realm: strings.Join([]string{v.by, c.Kind, c.ID}, " "), Cluster: c.sharded(),
		HasPassword: c.Password || len(c.UserGroups) > 0, Commands: v.nodes.Commands[engine],
		Dial:  func() (net.Conn, error) { return v.nodes.Dial(m.clusterID, m.nodeID) },
		Frame: func(view *page.View) { v.frameData(view, c, node, m) },
		Change: func(name string, commands []string, run func() error) error {
			parameters := url.Values{"CacheClusterId": {m.clusterID}, "CacheNodeId": {m.nodeID}}
			if len(commands) > 0 {
				parameters.Set("CommandNames", strings.Join(commands, " "))
			}
			return v.api.Guard(v.r.Context(), name, parameters, run)
		},
	})
	return nil
}

// frameData puts a page of the node m below the cache's heading. node is its name in the path.
func (v *visit) frameData(view *page.View, c *cache, node string, m member) {
	tab := view.Here
	view.Title, view.Here, view.Heading = c.ID, "Caches", v.heading(c, tab, node)
	view.Of, view.User, view.Menu = "cachesrv", v.by, v.menu
	if len(c.members) == 1 || tab == "" {
		return
	}
	for _, other := range c.members {
		name := other.name
		if other.role == "primary" {
			name += " (primary)"
		}
		view.Heading.Parts = append(view.Heading.Parts, page.Tab{Name: name, URL: c.dataPath(other.name) + "/" + dataPages[tab], Current: other == m})
	}
}
