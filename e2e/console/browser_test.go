//go:build linux

// A browser without a window: one for all tests, steered by the DevTools protocol.

package console

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/net/websocket"

	"github.com/cachesrv/cachesrv/e2e/harness"
)

// browser is one page of chromium.
type browser struct {
	testing.TB
	conn    *websocket.Conn
	last    atomic.Int64
	session string
	arrived bool            // a new page has replaced the one that leave started on
	loaded  bool            // and it has finished loading
	asked   []string        // what the page has asked by confirm; the answer is always yes
	wrong   []string        // what the page's own log complains about
	sent    map[string]bool // the forms that pages have shown, and whether they have been sent
}

// message is what goes over the socket, in both directions.
type message struct {
	ID      int64           `json:"id,omitempty"`
	Session string          `json:"sessionId,omitempty"`
	Method  string          `json:"method,omitempty"`
	Params  any             `json:"params,omitempty"`
	Result  json.RawMessage `json:"result,omitempty"`
	Error   *struct {
		Message string `json:"message"`
	} `json:"error,omitempty"`
}

// browse starts Chromium, which ends with the test. It is the headless shell, because the full browser spends most of
// its CPU time on its own user interface, even without a window.
func browse(t testing.TB) *browser {
	t.Helper()
	args := []string{"--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update", "--disable-sync",
		"--disable-extensions", "--hide-scrollbars", "--remote-debugging-port=0", "--remote-allow-origins=*",
		"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1, EXCLUDE localhost", // it must not call its maker's services
		// These start processes or do work for every page, and the tests need none of them.
		"--disable-features=BackForwardCache,RenderDocument,SpareRendererForSitePerProcess,AutofillServerCommunication,OptimizationHints,PaintHolding,Translate",
		"--single-process", "--no-zygote"}
	if os.Getenv("PICTURES") == "" { // pages are laid out, but painted only on request
		args = append(args, "--enable-begin-frame-control", "--run-all-compositor-stages-before-draw")
	}
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox") // it does not start as root otherwise
	}
	dir, err := os.MkdirTemp("", "cachesrv-browser-")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(harness.Need(t, "chromium-headless-shell"), append(args, "--user-data-dir="+dir)...)
	cmd.Env = append(os.Environ(), "TZ=UTC", "LANG=C.UTF-8")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // the command is a script, and the browser its child
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		late := time.AfterFunc(10*time.Second, func() { syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }) // in case Browser.close, below, has no effect
		cmd.Wait()
		late.Stop()
		harness.Eventually(t, harness.Patience, "the browser's files are gone", func() (bool, string) {
			err := os.RemoveAll(dir) // its other processes end somewhat later
			return err == nil, fmt.Sprint(err)
		})
	})
	var at string
	harness.Eventually(t, harness.Patience, "chromium says where it listens", func() (bool, string) {
		text, err := os.ReadFile(filepath.Join(dir, "DevToolsActivePort"))
		port, path, found := strings.Cut(strings.TrimSpace(string(text)), "\n")
		at = "127.0.0.1:" + port + path
		return err == nil && found, fmt.Sprint(err)
	})
	conn, err := websocket.Dial("ws://"+at, "", "http://127.0.0.1")
	if err != nil {
		t.Fatal(err)
	}
	conn.MaxPayloadBytes = 64 << 20
	b := &browser{TB: t, conn: conn, sent: map[string]bool{}}
	t.Cleanup(func() {
		b.session = ""
		if err := b.try("Browser.close", nil, nil); err != nil {
			t.Log("the browser does not want to end:", err)
		}
		conn.Close()
	})
	var target struct{ TargetID, SessionID string }
	b.call("Target.createTarget", map[string]any{"url": "about:blank"}, &target)
	b.call("Target.attachToTarget", map[string]any{"targetId": target.TargetID, "flatten": true}, &target)
	b.session = target.SessionID
	for _, domain := range []string{"Page", "Runtime", "Log"} {
		b.call(domain+".enable", nil, nil)
	}
	b.call("Page.addScriptToEvaluateOnNewDocument", map[string]any{"source": manualIntervals}, nil)
	return b
}

// manualIntervals stops the periodic refresh of pages, which could replace a button between two steps of a test.
const manualIntervals = "window.intervals = []; window.setInterval = run => intervals.push(run)"

// refresh runs the page's periodic refresh once, and waits for it.
func (b *browser) refresh() {
	b.Helper()
	b.eval("Promise.all(intervals.map(run => run()))")
}

// call runs a method and reads its result into to.
func (b *browser) call(method string, params, to any) {
	b.Helper()
	if err := b.try(method, params, to); err != nil {
		b.Fatalf("%s: %v", method, err)
	}
}

func (b *browser) try(method string, params, to any) error {
	id := b.last.Add(1)
	if err := b.conn.SetDeadline(time.Now().Add(harness.Patience)); err != nil {
		return err
	}
	if err := websocket.JSON.Send(b.conn, message{ID: id, Session: b.session, Method: method, Params: params}); err != nil {
		return err
	}
	for {
		var m message
		if err := websocket.JSON.Receive(b.conn, &m); err != nil {
			return err
		}
		if m.ID == id {
			if m.Error != nil {
				return errors.New(m.Error.Message)
			}
			if to == nil {
				return nil
			}
			return json.Unmarshal(m.Result, to)
		}
		if err := b.event(m); err != nil {
			return err
		}
	}
}

// event is what the browser tells by itself.
func (b *browser) event(m message) error {
	text, err := json.Marshal(m.Params)
	if err != nil {
		return err
	}
	switch m.Method {
	case "Page.frameNavigated":
		b.arrived = !strings.Contains(string(text), `"about:blank"`) // the events of the first, empty page may come late
	case "Page.loadEventFired":
		b.loaded = b.arrived
	case "Page.javascriptDialogOpening":
		b.asked = append(b.asked, string(text))
		return websocket.JSON.Send(b.conn, message{ID: b.last.Add(1), Session: b.session, Method: "Page.handleJavaScriptDialog", Params: map[string]any{"accept": true}})
	case "Runtime.exceptionThrown", "Log.entryAdded":
		if !strings.Contains(string(text), `"source":"recommendation"`) { // such as hints for password managers
			b.wrong = append(b.wrong, string(text))
		}
	}
	return nil
}

// eval gives the value of an expression in the page as text. A promise is waited for.
func (b *browser) eval(expression string) string {
	b.Helper()
	got, err := b.tryEval(expression)
	if err != nil {
		b.Fatalf("%s: %v", expression, err)
	}
	return got
}

func (b *browser) tryEval(expression string) (string, error) {
	var got struct {
		Result           struct{ Value any }
		ExceptionDetails *struct {
			Text      string
			Exception struct{ Description string }
		}
	}
	if err := b.try("Runtime.evaluate", map[string]any{"expression": expression, "returnByValue": true, "awaitPromise": true, "userGesture": true}, &got); err != nil {
		return "", err
	}
	if e := got.ExceptionDetails; e != nil {
		return "", errors.New(e.Text + " " + e.Exception.Description)
	}
	if text, is := got.Result.Value.(string); is {
		return text, nil
	}
	return fmt.Sprint(got.Result.Value), nil
}

// open goes to an address and waits for the page.
func (b *browser) open(url string) {
	b.Helper()
	b.leave(func() { b.call("Page.navigate", map[string]any{"url": url}, nil) })
}

// leave does what brings another page, and waits until that is there.
func (b *browser) leave(by func()) {
	b.Helper()
	b.arrived, b.loaded = false, false
	for by(); !b.loaded; { // the deadline of the last call limits the wait
		var m message
		err := websocket.JSON.Receive(b.conn, &m)
		if err == nil {
			err = b.event(m)
		}
		if err != nil {
			b.Fatal("no page has loaded:", err)
		}
	}
	b.inspect()
}

// until waits for an expression to be true in the current page. The page polls, which costs less than asking it.
func (b *browser) until(expression string) {
	b.Helper()
	b.eval("(async () => { while (!(" + expression + ")) await new Promise(next => setTimeout(next, 40)) })()")
}

// text is what a reader sees.
func (b *browser) text() string {
	b.Helper()
	return b.eval("document.body.innerText")
}

// fill types into a field, and press clicks on what a selector finds, which brings another page.
func (b *browser) fill(selector, value string) {
	b.Helper()
	b.eval(fmt.Sprintf("{ const f = document.querySelector(%q); f.value = %q; f.dispatchEvent(new Event('input', {bubbles: true})) }", selector, value))
}

func (b *browser) press(selector string) {
	b.Helper()
	if form := b.eval(fmt.Sprintf("(e => e.form ? %s(e) : '')(document.querySelector(%q))", formKind, selector)); form != "" {
		b.sent[form] = true
	}
	// The click follows the reply, which a navigation could otherwise cancel.
	b.leave(func() {
		b.eval(fmt.Sprintf("(e => setTimeout(() => e.click()))(document.querySelector(%q))", selector))
	})
}

// size sets the window and whether its user likes it dark.
func (b *browser) size(width, height int, dark bool) {
	b.Helper()
	scheme := "light"
	if dark {
		scheme = "dark"
	}
	b.call("Emulation.setDeviceMetricsOverride", map[string]any{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600}, nil)
	b.call("Emulation.setEmulatedMedia", map[string]any{"features": []map[string]string{{"name": "prefers-color-scheme", "value": scheme}}}, nil)
}

// picture writes what the window shows to a file.
func (b *browser) picture(path string, whole bool) {
	b.Helper()
	var shot struct{ Data string }
	b.call("Page.captureScreenshot", map[string]any{"format": "png", "captureBeyondViewport": whole}, &shot)
	data, err := base64.StdEncoding.DecodeString(shot.Data)
	if err == nil {
		err = os.WriteFile(path, data, 0o644)
	}
	if err != nil {
		b.Fatal(err)
	}
}
