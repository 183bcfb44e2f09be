//go:build linux

// Every page and form of the service's console, on one service and in a phone's window.

package console

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// service is a browser that shows the console of a running service.
type service struct {
	*browser
	dir, at       string
	program       string // the service's own copy of the binary
	password      string // of the cache in use
	securityGroup string
}

const userPassword = "the-password-of-ann"

func testService(b *browser) {
	s := startService(b)
	b.size(360, 800, false)
	b.open(s.at)
	b.send("Log in", "No caches.", "key=ADMIN", "secret=admin-secret")
	for _, part := range []func(){
		s.users, s.parameters, s.networks, s.creation, s.data, s.security, s.alarms, s.logs, s.backups, s.serverless, s.memcached, s.nodes, s.updates,
		s.costs, s.readOnly, s.deletion, s.global,
	} {
		if part(); b.Failed() {
			return
		}
	}
	s.audited()
	// The browser also logs the status of the requests that the test expects to be refused.
	b.wrong = slices.DeleteFunc(b.wrong, regexp.MustCompile("responded with a status of 40[013]").MatchString)
	b.clean()
}

func startService(b *browser) *service {
	s := &service{browser: b, dir: b.TempDir()}
	for name, text := range map[string]string{
		"node-types":  "cache.t4g.micro 32mb\ncache.own.small 48mb\n",
		"access-keys": "ADMIN admin-secret\nREADER reader-secret read-only\n",
		"subscribers": "http://127.0.0.1:1/hook\n",
	} {
		if err := os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o600); err != nil {
			b.Fatal(err)
		}
	}
	port := harness.FreePort(b)
	at, addresses := "127.0.0.1:"+strconv.Itoa(port), fmt.Sprintf("127.%d.%d.0/24", 100+port%100, port/100%256) // others may run the same test
	s.program = filepath.Join(b.TempDir(), "cachesrv")
	harness.CopyBin(b, s.program)
	cmd := exec.Command(s.program, "service", "--dir="+s.dir, "--listen="+at, "--addresses="+addresses, fmt.Sprint("--peer-listen=127.0.0.1:", harness.FreePort(b)))
	var log strings.Builder
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		cmd.Process.Signal(syscall.SIGTERM)
		cmd.Wait()
		if out, err := exec.Command(harness.Bin(b), "service", "stop", "--dir="+s.dir).CombinedOutput(); err != nil {
			b.Errorf("%v: %s", err, out)
		}
		if b.Failed() {
			b.Log(log.String())
		}
	})
	s.at = "http://" + at + "/console/"
	harness.Eventually(b, harness.Patience, "the service responds", func() (bool, string) {
		r, err := http.Get(s.at)
		if err == nil {
			r.Body.Close()
		}
		return err == nil, fmt.Sprint(err)
	})
	return s
}

// shell runs a script with the credentials that the console's snippets expect, and returns its output.
func (s *service) shell(script string) string {
	s.Helper()
	cmd := exec.Command("sh", "-ec", `cachesrv() { "$BIN" "$@"; }`+"\n"+script)
	cmd.Dir = s.dir // which has ca.crt
	cmd.Env = append(harness.CleanEnv(), "BIN="+harness.Bin(s), "CACHE_USER=ann", "CACHE_PASSWORD="+s.password,
		"AWS_ACCESS_KEY_ID=ADMIN", "AWS_SECRET_ACCESS_KEY=admin-secret", "AWS_ENDPOINT_URL="+strings.TrimSuffix(s.at, "/console/"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.Fatalf("%s: %v\n%s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

// snippet returns the text to copy whose title starts with title.
func (s *service) snippet(title string) string {
	s.Helper()
	find := fmt.Sprintf("[...document.querySelectorAll('.snippet')].find(s => s.textContent.startsWith(%q))", title)
	return s.eval(find + ".querySelector('pre').textContent")
}

// runs checks the output of a snippet.
func (s *service) runs(title, want string) {
	s.Helper()
	script := s.snippet(title)
	if strings.HasPrefix(title, "Python") {
		script = harness.Python(s, "redis") + " <<'END'\n" + script + "\nEND"
	}
	if got := s.shell(script); got != want {
		s.Errorf("%s\nprints %q, want %q", script, got, want)
	}
}

// await waits until the HTML of a page matches a pattern, and shows no operation in progress and no failure.
func (s *service) await(path, pattern string) {
	s.Helper()
	wanted := regexp.MustCompile(pattern)
	s.poll(path, func(html []byte) bool { return wanted.Match(html) && !unsettled.Match(html) })
}

// poll loads a page until it is as wanted. It does not use the browser, which costs much more CPU time.
func (s *service) poll(path string, wanted func(html []byte) bool) {
	s.Helper()
	var cookies struct {
		Cookies []struct{ Name, Value string }
	}
	s.call("Storage.getCookies", nil, &cookies)
	request, err := http.NewRequest(http.MethodGet, s.at+path, nil)
	if err != nil {
		s.Fatal(err)
	}
	for _, c := range cookies.Cookies {
		request.AddCookie(&http.Cookie{Name: c.Name, Value: c.Value})
	}
	client, html := http.Client{Timeout: harness.Patience}, []byte(nil)
	if !harness.Poll(harness.Patience, 200*time.Millisecond, func() bool {
		response, err := client.Do(request)
		if err != nil {
			s.Fatal(err)
		}
		defer response.Body.Close()
		html, err = io.ReadAll(response.Body)
		return err == nil && wanted(html)
	}) {
		s.Fatalf("%s still shows:\n%s", path, html)
	}
}

var unsettled = regexp.MustCompile("pill (busy|bad)")

func cachePath(id string) string {
	if id == "pages" {
		return "cache?kind=cluster&id=pages"
	}
	return "cache?kind=group&id=" + id
}

// settled waits until a cache and its nodes are available.
func (s *service) settled(id string) {
	s.Helper()
	s.await(cachePath(id)+"&past=none", "pill good")
}

// tab opens a tab of a cache when it is available.
func (s *service) tab(id, tab string) {
	s.Helper()
	s.settled(id)
	s.open(s.at + cachePath(id) + "&tab=" + tab)
}

// asks sends a form like send, and expects that it asks for confirmation.
func (s *service) asks(button, expected string, fields ...string) {
	s.Helper()
	before := len(s.asked)
	if s.send(button, expected, fields...); len(s.asked) != before+1 {
		s.Errorf("%s did not ask for confirmation", button)
	}
}

// A daily backup or a maintenance window would make a cache refuse changes at an unforeseeable time.
const noDailyBackups = "SnapshotRetentionLimit=0"

// window returns an hour that begins after some time, in the layout of a maintenance or backup window.
func window(after time.Duration, layout string) string {
	from := time.Now().UTC().Add(after)
	return strings.ToLower(from.Format(layout) + "-" + from.Add(time.Hour).Format(layout))
}

const started = "Modification started"

func (s *service) users() {
	s.open(s.at + "users")
	s.send("Create user", "Invalid user", "UserId=ann", "UserName=ann", "Passwords.member.1=a-first-password", "AccessString=on +nosuch")
	if kept := s.eval("[...document.querySelector('form.card').querySelectorAll('[name=UserId], [type=password]')].map(f => f.value).join()"); kept != "ann," {
		s.Errorf("after a refusal the form has %q, want the ID without the password", kept)
	}
	s.send("Create user", "User created", "Passwords.member.1=a-first-password", "AccessString=on ~* +@all")
	s.search("ANN", "ann", "no password")
	s.follow("ann")
	s.send("Save permissions", "~ann:*", "AccessString=on ~ann:* +@all")
	s.asks("Replace passwords", "User modified", "Passwords.member.1="+userPassword)
	s.asks("Use IAM authentication", "cachesrv service token ann CACHE")
	s.asks("Use passwords", "Replace passwords", "Passwords.member.1="+userPassword)
	s.open(s.at + "users")
	s.send("Create IAM user", "User created", "UserId=job")
	s.search("iam", "job", "no password")
	s.open(s.at + "user-groups")
	s.send("Create user group", "User group created", "UserGroupId=team", "UserIds=default")
	s.follow("team")
	s.send("Add user", "~ann:*", "UserIdsToAdd.member.1=ann")
	s.asks("default: Remove", "User group modified")
}

func (s *service) parameters() {
	s.open(s.at + "parameter-groups")
	s.send("Create parameter group", evil, "CacheParameterGroupName=tuned", "CacheParameterGroupFamily=valkey8", "Description="+evil)
	s.follow("tuned")
	s.search("maxmemory-policy", "volatile-lru", "slowlog-max-len")
	s.follow("maxmemory-policy: Edit")
	s.send("Save parameter", "allkeys-lfu\nmodified", "ParameterNameValues.member.1.ParameterValue=allkeys-lfu")
	s.asks("maxmemory-policy: Reset", "Reset to the default")
	s.follow("slowlog-log-slower-than: Edit")
	s.send("Save parameter", "Parameter saved", "ParameterNameValues.member.1.ParameterValue=0")
}

func (s *service) networks() {
	s.open(s.at + "security-groups")
	s.send("Create security group", "admits no client", "GroupName=office", "GroupDescription=the office")
	s.follow("office")
	s.send("Add rule", "tcp 11211", "CidrIp=10.0.0.0/8", "_ports=11211-11211")
	s.send("Add rule", "Rule added", "CidrIp=127.0.0.0/8")
	s.asks("10.0.0.0/8: Revoke", "Rule revoked")
	s.securityGroup = s.eval("new URLSearchParams(location.search).get('id')")
}

// creation creates the cache shop with the defaults, which must be secure.
func (s *service) creation() {
	s.open(s.at)
	s.follow("Create a cache")
	s.sees("cache.own.small · 48 MB")
	s.mark("Create cache")
	s.enter("Name=shop", "Description="+evil, "CacheParameterGroupName=tuned", "SecurityGroupIds="+s.securityGroup, noDailyBackups)
	s.sees("64 MB", "--replication-group-id shop", "--multi-az-enabled", "--security-group-ids "+s.securityGroup, `--auth-token "$CACHE_PASSWORD"`)
	s.send("Create cache", "Save the password now")
	_, s.password, _ = strings.Cut(s.snippet("Password"), "=")
	s.settled("shop")
	s.refresh() // the snippets appear when the cache is ready
	s.runs("Shell", "PONG")
	s.runs("Python", "True")
	if got := s.shell(strings.Replace(s.snippet("Shell"), "REDISCLI_AUTH", "UNUSED", 1)); !strings.Contains(got, "NOAUTH") {
		s.Errorf("without the password: %s", got)
	}
	s.leave(func() { s.call("Page.reload", nil, nil) })
	if text := s.text(); strings.Contains(text, s.password) || strings.Contains(text, "already exists") {
		s.Errorf("reloading has shown the password or sent the form again:\n%s", text)
	}
	s.follow("Overview")
	s.sees("shop-001", "shop-002", "primary", "replica", "tuned", "TLS, password", "Hit rate", evil)
}

func (s *service) data() {
	s.follow("Command line")
	s.send("Connect", "Wrong user name or password", "password=wrong")
	s.send("Connect", "Connected as default", "password="+s.password)
	s.send("Run", "NOPERM", "line=set greeting the-secret-value\nconfig get dir")
	s.follow("Slow log")
	s.follow("set greeting: greeting")
	s.sees("the-secret-value")
	s.send("Set", "expires in 1 h 6 min", "seconds=4000")
	s.follow("Keys")
	s.follow("shop-002")
	s.await("data/group/shop/shop-002/keys", "greeting")
	s.open(s.at + "data/group/shop/primary/key?key=greeting")
	s.asks("Delete key", "There is no such key")
	s.send("Disconnect", "Log in to the cache")
}

func (s *service) security() {
	s.tab("shop", "security")
	s.sees("required", "office")
	s.asks("Use this user group", "user group team")
	s.password = userPassword
	s.tab("shop", "connect")
	s.runs("Shell", "PONG")
	s.tab("shop", "security")
	s.password = "another-long-password"
	s.asks("Set password", started, "AuthToken="+s.password)
	s.tab("shop", "security")
	s.asks("Accept TLS and plaintext", "preferred")
	s.tab("shop", "security")
	s.asks("Require TLS", "required")
	s.tab("shop", "security")
	s.asks("Save security groups", "Security groups\nnone", "SecurityGroupIds="+s.securityGroup)
	s.tab("shop", "connect")
	s.runs("Shell", "PONG")
}

func (s *service) alarms() {
	s.open(s.at + "alarms")
	s.send("Create topic", "Topic created", "Name=oncall")
	s.send("Subscribe", "sending to https://elsewhere.example is not allowed", "Endpoint=https://elsewhere.example")
	s.send("Subscribe", "Subscription created", "Protocol=http", "Endpoint=http://127.0.0.1:1/hook")
	s.asks("oncall: Unsubscribe", "Subscription removed")
	s.asks("oncall: Delete", "No topics.")
	s.send("Create alarm", "DatabaseMemoryUsagePercentage above 90 for 5 min", "AlarmName="+evil, "Threshold=90")
	s.sees("Alarm saved", evil)
	s.asks("above 90: Delete", "No alarms.")
}

func (s *service) backups() {
	s.tab("shop", "settings")
	s.asks("Save settings", started, "ReplicationGroupDescription=sessions", "MultiAZEnabled=false", "PreferredMaintenanceWindow="+window(6*time.Hour, "Mon:15:04"))
	s.tab("shop", "backups")
	s.asks("Save schedule", started, "SnapshotRetentionLimit=2", "SnapshotWindow="+window(12*time.Hour, "15:04"))
	s.settled("shop")
	s.send("Back up", "Backup started", "SnapshotName=before")
	s.await("backups", "Restore")
	s.settled("shop")
	// The API refuses this time, and quotes it as it has understood it.
	s.send("Restore", "Cannot restore shop to 2001-02-03T04:05:00Z", "_time=2001-02-03T04:05", "TargetReplicationGroupId=earlier")

	s.open(s.at + "backups")
	s.follow("before: Restore")
	s.mark("Create cache")
	s.enter("Name=sharded", "NumNodeGroups=2", "ReplicasPerNodeGroup=0", "Access=users", noDailyBackups)
	s.sees("--snapshot-name before", "--user-group-ids team", "--num-node-groups 2")
	s.send("Create cache", "The cache is being created")
	s.tab("sharded", "connect")
	s.password = userPassword
	s.runs("Shell", "PONG")
	s.tab("sharded", "scaling")
	s.asks("Reshard", started, "NodeGroupCount=1")
	s.tab("sharded", "settings")
	s.asks("Delete cache", "The cache is being deleted", "_confirm=sharded")
	s.open(s.at + "backups")
	s.asks("before: Delete", "Backup deleted")
}

func (s *service) nodes() {
	primary := func(node string) {
		s.Helper()
		s.await(cachePath("shop")+"&past=none", node+"<.*>primary<")
		s.tab("shop", "")
	}
	s.tab("shop", "")
	s.asks("shop-001: Test failover", "a replica replaces the primary")
	primary("shop-002")
	s.asks("shop-001: Promote", started)
	primary("shop-001")
	s.asks("shop-002: Reboot", "Reboot started")

	s.tab("shop", "scaling")
	s.asks("Change node type", started, "CacheNodeType=cache.own.small")
	s.tab("shop", "scaling")
	s.asks("Change replicas", started, "NewReplicaCount=2")
	s.send("Save auto scaling", "replicas: 1 to 3", "MaxCapacity=3")
	s.sees("ElastiCacheReplicaEngineCPUUtilization near 60")
	s.asks("Disable", "Auto scaling is off")
	s.settled("shop")
	s.asks("Change cluster mode", started)
	s.tab("shop", "")
	s.sees("compatible", "cache.own.small", "shop-003", "sessions", "Multi-AZ\ndisabled")
	s.follow("Events")
	s.search("failover api", "Test Failover API called", "Replication group shop created")
	s.open(s.at + "hosts")
	s.sees("shop-001 (primary)")
}

// memcached creates a cache with the command that the form shows.
func (s *service) memcached() {
	s.open(s.at + "create")
	s.mark("Create cache")
	s.enter("Engine=memcached", "Name=pages", "NumCacheNodes=2", "EngineVersion=1.6.17")
	s.shell(s.snippet("Equivalent command"))
	s.enter("TransitEncryptionEnabled=true")
	s.sees("every client that reaches this cache can read and change its data")
	s.tab("pages", "scaling")
	s.sees("cache.t4g.micro")
	s.asks("Change nodes", started, "NumCacheNodes=1")
	s.tab("pages", "")
	s.sees("memcached 1.6.17", "TLS, password")
	s.asks("0001: Reboot", "Reboot started")
	s.settled("pages")
	s.follow("Command line")
	s.send("Connect", "Connected as default", "password="+s.password)
	s.send("Run", "STORED\nCLIENT_ERROR this command is not allowed on a managed cache", "line=set page:1 0 0 2\nhi\ncache_memlimit 1")
	s.send("Run", "STAT internal_connections", "line=stats")
	s.follow("Keys")
	s.sees("page:1")
}

func (s *service) logs() {
	s.tab("shop", "logs")
	s.send("Deliver log", "engine-log")
	s.await("log-group?name=shop", "Time .UTC.")
	s.follow("engine-log: shop")
	s.sees("shop-001")
	s.asks("Set retention", "It is 7 days now", "retentionInDays=7")
	s.send("Keep all events", "It is unlimited now")
	s.tab("shop", "logs")
	s.asks("engine-log: Stop", "No logs are delivered")
	s.open(s.at + "logs")
	s.asks("shop: Delete", "Log group deleted")
}

func (s *service) updates() {
	harness.CopyBin(s, s.program+".new")
	if err := os.Rename(s.program+".new", s.program); err != nil {
		s.Fatal(err)
	}
	s.poll("updates", regexp.MustCompile("(?s)(not-applied<.*){2}").Match)
	s.open(s.at + "updates")
	s.asks("pages: Apply now", "has no warm standby")
	s.asks("pages: Stop", "Update stopped")
	s.asks("shop: Apply now", "Update started")
	s.await("updates", "3/3")
}

func (s *service) costs() {
	s.open(s.at + "costs")
	s.sees("prices.csv")
	s.shell(`printf 'item,price,term,upfront,currency\ncache.own.small,1,,,EUR\ncache.own.small,0.5,1,1200,EUR\n' > prices.csv`)
	s.open(s.at + "costs")
	s.sees("2,190.00 EUR", "The totals leave out what has no price", "cache.t4g.micro")
	s.asks("Reserve", "Nodes reserved", "ReservedCacheNodeId=first")
	s.sees("first", "1 × cache.own.small")
}

func (s *service) readOnly() {
	s.send("Log out", "Log in")
	s.send("Log in", "read-only", "key=READER", "secret=reader-secret")
	s.search("memcached", "pages", "shop")
	for _, request := range []string{
		"fetch('data/cluster/pages/primary/keys')",
		"fetch('users', {method: 'POST', body: new URLSearchParams({Action: 'DeleteUser', UserId: 'ann'})})",
	} {
		if got := s.eval(request + ".then(async r => r.ok + ' ' + (await r.text()).includes('read-only'))"); got != "false true" {
			s.Errorf("%s with a read-only key: %s", request, got)
		}
	}
	s.send("Log out", "Log in")
	s.send("Log in", "Caches", "key=ADMIN", "secret=admin-secret")
	s.open(s.at + "data/cluster/pages/primary/keys")
	s.sees("Log in to the cache")
}

func (s *service) deletion() {
	s.tab("pages", "scaling") // not earlier: the costs need a node type without a price
	s.asks("Change node type", started, "CacheNodeType=cache.own.small")
	s.await(cachePath("pages")+"&past=none", "<dt>Node type</dt><dd>cache.own.small")
	for _, id := range []string{"pages", "shop"} {
		s.tab(id, "settings")
		if id == "pages" {
			s.asks("Save settings", started, "EngineVersion=1.6.22")
			s.settled(id)
		}
		s.asks("Delete cache", "The cache is being deleted", "_confirm="+id)
	}
	s.await("", "No caches.")
	s.open(s.at + "user-groups")
	s.asks("team: Delete", "No user groups.")
	s.open(s.at + "users")
	s.asks("ann: Delete", "User deleted")
	s.open(s.at + "parameter-groups")
	s.asks("tuned: Delete", "Parameter group deleted")
	s.open(s.at + "security-groups")
	s.asks("office: Delete", "No security groups.")
}

// audited checks that the changes are in the audit log with their caller, and without secrets.
func (s *service) audited() {
	log := s.shell("cat audit/*")
	for _, want := range [][]string{
		{"CreateReplicationGroup", "ADMIN", "succeeded"}, {"DeleteKey", "ADMIN", "shop-001"}, {"RunCommands", "ADMIN", "SET CONFIG"}, {"DeleteUser", "READER", "denied"},
	} {
		found := false
		for line := range strings.Lines(log) {
			found = found || strings.Contains(line, `"console"`) && strings.Contains(line, want[0]) && strings.Contains(line, want[1]) && strings.Contains(line, want[2])
		}
		if !found {
			s.Errorf("the audit log lacks %q", want)
		}
	}
	if strings.Contains(log, userPassword) || strings.Contains(log, "the-secret-value") {
		s.Errorf("the audit log has a secret:\n%s", log)
	}
}
