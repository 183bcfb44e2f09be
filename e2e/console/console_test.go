//go:build linux

// Every page and every form of a server's console, as a person uses them.

package console

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// open starts a server with a console and gives the console's address.
func open(t testing.TB, start func(testing.TB, ...string) *harness.Server, args ...string) (*harness.Server, string) {
	t.Helper()
	port := strconv.Itoa(harness.FreePort(t))
	s := start(t, append([]string{"--http-port=" + port, "--http-bind=127.0.0.1", "--http-console=yes"}, args...)...)
	return s, "http://127.0.0.1:" + port + "/console/"
}

// sees fails unless the page shows all of these.
func (b *browser) sees(texts ...string) {
	b.Helper()
	page := b.text()
	for _, text := range texts {
		if !strings.Contains(page, text) {
			b.Errorf("%s does not show %q:\n%s", b.eval("location.href"), text, page)
		}
	}
}

// clean fails if a page has had errors of its own: a script that does not work, a style or a script that the policy forbids.
func (b *browser) clean() {
	b.Helper()
	for _, text := range b.wrong {
		b.Error("the browser complains:", text)
	}
	b.wrong = nil
}

const evil = `"><script>document.title='owned'</script><img src=x onerror="document.title='owned'">`

func TestConsole(t *testing.T) {
	b := browse(t)
	if at, dir := os.Getenv("CONSOLE"), os.Getenv("PICTURES"); at != "" && dir != "" {
		photograph(b, at, dir)
		return
	}
	_, charted := open(t, harness.Redis, "--maxmemory=64mb") // it records points while the other parts run
	parts, passed := []struct {
		name string
		run  func(*browser)
	}{{"redis", testRedis}, {"memcached", testMemcached}, {"login", testLogin}, {"service", testService}, {"charts", func(b *browser) { testCharts(b, charted) }}}, 0
	for _, part := range parts {
		t.Run(part.name, func(t *testing.T) {
			b.TB = t
			if part.run(b); !t.Failed() {
				passed++
			}
		})
	}
	if b.TB = t; passed == len(parts) { // -run may have selected only some
		b.sentAll()
	}
}

func testRedis(b *browser) {
	s, at := open(b, harness.Redis, "--maxmemory=64mb", "--slowlog-log-slower-than=0", "--save=")
	c := s.Dial(b)
	for _, words := range [][]string{
		{"set", "user:1:name", "ann"}, {"set", "user:2:name", "bob"}, {"set", "page:" + evil, evil}, {"set", "bin:\x00\xff\"'", "\x00\x01"}, {"hset", "user:1:cart", "apples", "3", evil, evil},
		{"rpush", "queue", "first", "second"}, {"sadd", "tags", "red"}, {"zadd", "board", "17", "ann"}, {"xadd", "events", "1-1", "kind", "login"}, {"client", "setname", "the-test"},
		{"json.set", "doc", "$", `{"name":` + strconv.Quote(evil) + `}`}, {"json.set", "bulk", "$", `{"blob":"` + strings.Repeat("x", 600<<10) + `"}`},
		{"ts.add", "heat", "86400000", "21.5", "labels", "room", "attic"},
		{"armset", "seats", "7", evil, "18446744073709551614", "last"},
		{"vadd", "songs", "values", "2", "1", "0", evil, "setattr", `{"year":1999}`},
		{"bf.add", "seen", "a"}, {"topk.reserve", "trending", "3"}, {"topk.incrby", "trending", evil, "42"}, {"tdigest.create", "latency"}, {"tdigest.add", "latency", "12.5", "80"},
	} {
		if r := c.Do(words...); r.IsError() {
			b.Fatal(words, r)
		}
	}

	b.open(strings.TrimSuffix(at, "console/")) // leads to the console
	b.sees("Overview", "Memory", "Hit rate", "Evictions and expirations", "Latency", "primary", "Version\ncachesrv ")
	b.press("main form button")
	b.sees("BGSAVE", "Background saving started")
	b.open(at + "?span=day")
	b.sees("Last hour", "No data yet") // the first point of the day needs four minutes

	b.open(at + "keys")
	b.sees("user:", "queue", `bin:\x00\xff"'`, "page:"+evil)
	b.fill("[name=prefix]", "user:1")
	b.press("main form button")
	b.sees("user:1:name", "user:1:cart", "hash")
	if strings.Contains(b.text(), "user:2") {
		b.Error("a key with another prefix is shown")
	}
	for key, texts := range map[string][]string{
		"user:1:cart": {"apples", "3", evil}, "page:" + evil: {evil}, "bin:\x00\xff\"'": {`\x00\x01`}, "queue": {"first", "second"}, "tags": {"red"}, "board": {"ann", "17"}, "events": {"1-1", "kind: login"}, "nosuch": {"There is no such key"},
		"doc": {"object", `"name": ` + strconv.Quote(evil)}, "bulk": {`$["blob"]`, "string", "Only the first part"},
		"heat":  {"Time series", "1970-01-02 00:00:00.000", "21.5", "attic"},
		"seats": {"array", evil, "18446744073709551614", "last"},
		"songs": {"Vector set", "int8", evil, "1999"},
		"seen":  {"Bloom filter", "Number of items inserted"}, "trending": {"Top-K", evil, "42"}, "latency": {"t-digest", "0.999", "12.5"},
	} {
		b.open(at + "key?key=" + url.QueryEscape(key))
		b.sees(texts...)
	}
	if title := b.eval("document.title"); strings.Contains(title, "owned") {
		b.Error("what users stored has run as a script")
	}
	b.open(at + "key?key=" + url.QueryEscape("bin:\x00\xff\"'"))
	b.fill("[name=seconds]", "4000")
	b.press("[value=expire]")
	b.sees("expires in 1 h 6 min")
	if ttl, err := strconv.Atoi(c.Do("ttl", "bin:\x00\xff\"'").Str); err != nil || ttl < 3000 || ttl > 4000 {
		b.Errorf("expiry of the key: %d %v", ttl, err)
	}
	b.press("[value=remove]")
	b.sees("Key deleted", "There is no such key")
	if len(b.asked) != 1 || c.Do("exists", "bin:\x00\xff\"'").Str != "0" {
		b.Errorf("asked %q; the key is there: %v", b.asked, c.Do("exists", "bin:\x00\xff\"'"))
	}

	c.Do("del", "songs", "heat", "seats", "seen", "trending", "latency") // the list of the largest keys has ten places
	b.open(at + "top")
	b.sees("Memory by prefix", "Largest keys", "Hot keys", "Memory by type", "user:1:name", evil)

	c.Do("rpush", "queue", "first", "second") // anew: the console's own requests, more of them the longer it takes, push others out of the log
	c.Do("object", "encoding", "board")
	c.Do("eval", "return 1", "1", "tags")
	b.open(at + "slow")
	b.sees("queue\trpush queue first second", "board\tobject encoding board", "tags\teval return 1 1 tags", "the-test")
	c.Do("config", "set", "slowlog-log-slower-than", "-1")
	b.press("main form button")
	b.sees("The log is empty", "No slow commands logged")
	c.Do("config", "set", "commandlog-reply-larger-than", "2000")
	c.Do("set", "large", strings.Repeat("x", 3000))
	c.Do("get", "large")
	b.press("main a[href*='large-reply']")
	b.sees("2.94 KB", "get large")
	b.press("main form button")
	b.sees("The log is empty", "No large replies logged")

	b.open(at + "settings")
	b.sees("Persistence", "lazyfree-lazy-expire no effect", "socket-mark-id not supported")
	b.search("policy", "maxmemory-policy", "lazyfree-lazy-expire")
	b.sees("Memory", "noeviction")
	b.press("td a[href*='maxmemory-policy']")
	b.fill("[name=value]", "allkeys-lru")
	b.press("main form button")
	b.sees("Setting applied")
	if got := c.Do("config", "get", "maxmemory-policy").Strings(); len(got) != 2 || got[1] != "allkeys-lru" {
		b.Errorf("the setting is %q", got)
	}
	b.open(at + "setting?name=maxmemory")
	b.fill("[name=value]", "much")
	b.press("main form button")
	b.sees("argument must be a memory value")
	b.wrong = nil // of the refusal's status

	b.open(at + "line")
	b.until("document.getElementById('line').form && true")
	b.fill("#line", "hget")
	b.until("document.getElementById('hint').innerText.includes('HGETALL key')")
	b.fill("#line", "multi\nset a \"x y\"\nget a\nexec")
	b.press("main form button")
	b.sees("OK", "QUEUED", `2) "x y"`)
	b.fill("#line", "nosuch")
	b.press("main form button")
	b.sees("(error) ERR unknown command")
	b.open(at + "commands")
	b.sees("CLIENT KILL", "ZADD")

	b.open(at + "clients")
	b.sees("the-test", "127.0.0.1:")
	if strings.Contains(b.text(), "client list") {
		b.Error("the page's own connection is listed")
	}
	b.send("the-test: Close", "Connection closed")
	c.ExpectClosed()
	b.clean()
}

// testCharts: a chart has a time axis, and shows the values under the pointer.
func testCharts(b *browser, at string) {
	b.size(1280, 800, false)
	b.open(at)
	if !harness.Poll(harness.Patience, time.Second, func() bool { // a chart needs two points
		b.refresh()
		return b.eval("!!document.querySelector('.plot text')") == "true"
	}) {
		b.Fatal("no chart has a time axis:\n", b.text())
	}
	b.sees("Hit rate\n\nNo data yet")
	center := strings.Fields(b.eval("(r => `${r.x + r.width / 2} ${r.y + r.height / 2}`)(document.querySelector('.plot').getBoundingClientRect())"))
	b.call("Input.dispatchMouseEvent", map[string]any{"type": "mouseMoved", "x": json.Number(center[0]), "y": json.Number(center[1])}, nil)
	b.until(`/\d\d:\d\d:\d\d.*used [\d.]+ .?B.*limit 64 MB/s.test(document.querySelector('.tip')?.textContent)`)
	b.clean()
}

func testMemcached(b *browser) {
	s, at := open(b, harness.Memcached)
	c := s.Dial(b)
	c.Ask("set user:1 7 0 "+strconv.Itoa(len(evil))+"\r\n"+evil+"\r\n", "STORED\r\n")
	c.Ask("set other 0 9999 2\r\nhi\r\n", "STORED\r\n")
	b.open(at)
	b.sees("Evictions and expirations", "Hit rate", "Memory")
	b.open(at + "keys?prefix=user")
	b.sees("user:1")
	b.press("tbody a")
	b.sees(evil, "7")
	b.fill("[name=seconds]", "4000")
	b.press("[value=expire]")
	b.sees("expires in 1 h 6 min")
	b.press("[value=remove]")
	b.sees("Key deleted")
	c.Ask("get user:1\r\n", "END\r\n")
	b.open(at + "top")
	b.sees("Memory by prefix", "Largest keys", "other")
	b.open(at + "clients")
	b.sees("conn_read", "tcp:127.0.0.1")
	if text := b.text(); strings.Contains(text, "conn_listening") || strings.Contains(text, "conn_parse_cmd") {
		b.Error("a listener or the page's own connection is listed:", text)
	}
	b.open(at + "settings")
	b.sees("item_size_max", "1048576", "Memory", "growth_factor no effect")
	b.open(at + "line")
	b.fill("#line", "set a 0 0 5\nhello\nget a")
	b.press("main form button")
	b.sees("STORED", "VALUE a 0 5", "hello")
	b.fill("#line", "set a 0 0 50\nhello")
	b.press("main form button")
	b.sees("the command is incomplete")
	b.clean()
}

// testLogin: what the page does is done as the user who has logged in.
func testLogin(b *browser) {
	s, at := open(b, harness.Redis, "--requirepass=secret")
	c := s.Dial(b)
	c.Do("auth", "secret")
	if r := c.Do("acl", "setuser", "reader", "on", ">word", "~user:*", "+@read", "+@connection", "+acl|whoami"); r.IsError() {
		b.Fatal(r)
	}
	b.open(at + "keys")
	b.sees("Log in")
	b.fill("[name=name]", "reader")
	b.fill("[name=password]", "wrong")
	b.press("main form button")
	b.sees("Wrong user name or password")
	b.fill("[name=password]", "word")
	b.press("main form button")
	b.sees("Overview", "reader")
	b.open(at + "line")
	b.fill("#line", "acl whoami\nset user:1 x\nget other")
	b.press("main form button")
	b.sees(`"reader"`, "NOPERM User reader has no permissions to run the 'set' command", "No permissions to access a key")
	b.press(".out button")
	b.sees("Log in to")
	b.wrong = nil // of the status of pages that want a login
}

// TestGuards: who does not get in, without a browser's good manners.
func TestGuards(t *testing.T) {
	_, at := open(t, harness.Redis)
	ask := func(method, path, host string, headers ...string) (int, http.Header, string) {
		r, err := http.NewRequest(method, at+path, strings.NewReader("line=flushall"))
		if err != nil {
			t.Fatal(err)
		}
		r.Host = host
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
		client := http.Client{Timeout: harness.Patience, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
		answer, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		defer answer.Body.Close()
		body, err := io.ReadAll(answer.Body)
		if err != nil {
			t.Fatal(err)
		}
		return answer.StatusCode, answer.Header, string(body)
	}
	for name, test := range map[string]struct {
		method, path, host string
		headers            []string
		want               int
	}{
		"this machine":                    {"GET", "keys", "localhost:9121", nil, 200},
		"a name that leads here":          {"GET", "keys", "evil.example:9121", nil, 401},
		"by way of a proxy":               {"GET", "keys", "localhost:9121", []string{"X-Forwarded-For", "192.0.2.1"}, 401},
		"another site's form":             {"POST", "line", "localhost:9121", []string{"Sec-Fetch-Site", "cross-site"}, 403},
		"another site's form, plain":      {"POST", "line", "localhost:9121", []string{"Origin", "http://evil.example"}, 403},
		"our form":                        {"POST", "line", "localhost:9121", []string{"Origin", "http://localhost:9121"}, 200},
		"a login without a password":      {"POST", "login", "evil.example", nil, 401},
		"a page that is not there":        {"GET", "nosuch", "localhost", nil, 404},
		"a form's page that is not there": {"PUT", "keys", "localhost", nil, 404},
	} {
		status, headers, body := ask(test.method, test.path, test.host, test.headers...)
		if status != test.want {
			t.Errorf("%s: %d, want %d\n%.500s", name, status, test.want, body)
		}
		if status != 403 && !strings.Contains(headers.Get("Content-Security-Policy"), "default-src 'none'") {
			t.Errorf("%s: no policy: %v", name, headers)
		}
	}

	port := strconv.Itoa(harness.FreePort(t))
	harness.Redis(t, "--http-port="+port, "--http-bind=127.0.0.1")
	at = "http://127.0.0.1:" + port + "/console/"
	if status, _, _ := ask("GET", "", "localhost"); status != 404 {
		t.Errorf("a console that nobody has asked for: %d", status)
	}
}

// TestMemcachedLogin: users of either file log in, also where the network speaks only the binary protocol.
func TestMemcachedLogin(t *testing.T) {
	users := filepath.Join(t.TempDir(), "users")
	if err := os.WriteFile(users, []byte("ann:word\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"--auth-file=" + users}, {"--enable-sasl=yes", "--sasl-password-file=" + users}} {
		port, web := harness.FreePort(t), strconv.Itoa(harness.FreePort(t))
		at := "http://127.0.0.1:" + web + "/console/"
		harness.Start(t, "memcached", harness.Bin(t), port, append([]string{"--engine=memcached", "--port=" + strconv.Itoa(port), "--http-port=" + web, "--http-bind=127.0.0.1", "--http-console=yes"}, args...)...)
		harness.Eventually(t, harness.Patience, "the server serves", func() (bool, string) {
			answer, err := http.Get("http://127.0.0.1:" + web + "/readyz")
			if err != nil {
				return false, err.Error()
			}
			answer.Body.Close()
			return answer.StatusCode == 200, answer.Status
		})
		jar, err := cookiejar.New(nil)
		if err != nil {
			t.Fatal(err)
		}
		browser := http.Client{Jar: jar, Timeout: harness.Patience}
		ask := func(path string, form url.Values) (int, string) {
			answer, err := browser.Get(at + path)
			if form != nil {
				answer, err = browser.PostForm(at+path, form)
			}
			if err != nil {
				t.Fatal(err)
			}
			defer answer.Body.Close()
			body, err := io.ReadAll(answer.Body)
			if err != nil {
				t.Fatal(err)
			}
			return answer.StatusCode, string(body)
		}
		if status, _ := ask("keys", nil); status != 401 {
			t.Errorf("%s: keys without a login: %d", args[0], status)
		}
		if status, _ := ask("login", url.Values{"name": {"ann"}, "password": {"wrong"}}); status != 401 {
			t.Errorf("%s: a wrong password: %d", args[0], status)
		}
		if status, page := ask("login", url.Values{"name": {"ann"}, "password": {"word"}}); status != 200 || !strings.Contains(page, "Hit rate") {
			t.Errorf("%s: the right password: %d\n%s", args[0], status, page)
		}
		if status, page := ask("line", url.Values{"line": {"set a 0 0 2\r\nhi\r\nget a"}}); status != 200 || !strings.Contains(page, "VALUE a 0 2") {
			t.Errorf("%s: a command: %d\n%s", args[0], status, page)
		}
	}
}

// TestPageSizes: a page stays small, whatever the server holds.
func TestPageSizes(t *testing.T) {
	s, at := open(t, harness.Redis)
	c := s.Dial(t)
	for range 10 {
		c.Do("eval", "for i = 1, 2000 do redis.call('set', 'key:' .. string.rep('x', 200) .. math.random(1e9), i) end", "0")
	}
	c.Do("eval", "for i = 1, 5000 do redis.call('rpush', 'list', string.rep('<', 1000)) end", "0")
	for _, path := range []string{"", "keys", "key?key=list", "clients", "slow", "settings", "line", "commands"} {
		began := time.Now()
		answer, err := http.Get(at + path)
		if err != nil {
			t.Fatal(err)
		}
		n, err := io.Copy(io.Discard, answer.Body)
		answer.Body.Close()
		t.Logf("/%s: %d bytes in %s", path, n, time.Since(began))
		if err != nil || answer.StatusCode != 200 || n > 150_000 {
			t.Errorf("/%s: status %d, %d bytes, %v", path, answer.StatusCode, n, err)
		}
	}
}
