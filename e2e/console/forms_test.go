//go:build linux

// Sending forms, and the checks that every page gets.

package console

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// formKind is JavaScript that identifies the form of a button by its actions and the button's text.
const formKind = `(button => [...button.form.querySelectorAll('[name=Action]')].map(a => a.value).join('+') + ' ' + button.textContent)`

// inspect records the forms of the current page, and checks what must hold for all pages.
func (b *browser) inspect() {
	b.Helper()
	var page struct{ Forms, Faults []string }
	text := b.eval(`JSON.stringify({
		forms: [...document.querySelectorAll('form button:not([type=button], [hidden])')].map(` + formKind + `),
		faults: [
			...[...document.querySelectorAll('button.danger:not([data-ask])')].map(b => b.textContent + ' does not ask for confirmation'),
			...[document.documentElement, ...innerWidth <= 640 ? document.querySelectorAll('.scroll:has(.stack)') : []].filter(e => e.scrollWidth > e.clientWidth).map(e => e.tagName + ' is wider than the window'),
			...document.title.includes('owned') ? ['stored text has run as a script'] : [],
		].map(fault => location.href + ': ' + fault),
	})`)
	if err := json.Unmarshal([]byte(text), &page); err != nil {
		b.Fatal(err)
	}
	for _, fault := range page.Faults {
		b.Error(fault)
	}
	for _, form := range page.Forms {
		if !b.sent[form] {
			b.sent[form] = false
		}
	}
}

// sentAll fails if a page has shown a form that no test has sent.
func (b *browser) sentAll() {
	b.Helper()
	for _, form := range slices.Sorted(maps.Keys(b.sent)) {
		if !b.sent[form] {
			b.Errorf("no test sends the form %q", form)
		}
	}
}

// mark gives the first button with a text the ID "marked". "shop-002: Promote" is one in a row that contains shop-002.
func (b *browser) mark(button string) {
	b.Helper()
	b.markElement("button", button)
}

func (b *browser) markElement(tag, name string) {
	b.Helper()
	row, text, inRow := strings.Cut(name, ": ")
	if !inRow {
		row, text = "", name
	}
	b.eval(fmt.Sprintf(`document.getElementById('marked')?.removeAttribute('id');
		[...document.querySelectorAll(%q)].find(b => b.textContent == %q && (b.closest('tr')?.textContent ?? '').includes(%q)).id = 'marked'`, tag, text, row))
}

// enter fills the fields of the marked button's form. A field is "name=value"; for a checkbox or radio button, the
// value selects the one to click.
func (b *browser) enter(fields ...string) {
	b.Helper()
	for _, field := range fields {
		name, value, _ := strings.Cut(field, "=")
		b.eval(fmt.Sprintf(`{
			const name = %q, value = %q, fields = [...document.getElementById('marked').form.elements].filter(f => f.name == name || f.type == 'checkbox' && f.name.startsWith(name + '.'));
			const f = fields.find(f => !['checkbox', 'radio'].includes(f.type) || f.value == value);
			if (!f?.checkVisibility()) throw new Error('no visible field ' + name);
			if (['checkbox', 'radio'].includes(f.type)) f.click();
			else { f.value = value; f.dispatchEvent(new Event('input', {bubbles: true})); }
			if (f.value != value) throw new Error(name + ' does not take ' + value);
		}`, name, value))
		b.until("!document.querySelector('[aria-busy=true]')")
	}
}

// send fills the form of a button, sends it, and expects a text on the next page.
func (b *browser) send(button, expected string, fields ...string) {
	b.Helper()
	b.mark(button)
	b.enter(fields...)
	if invalid := b.eval("document.getElementById('marked').form.querySelector(':is(input, select):invalid')?.name ?? ''"); invalid != "" {
		b.Fatalf("%s: the browser refuses the field %s", button, invalid)
	}
	b.press("#marked")
	if b.sees(expected); b.Failed() {
		b.FailNow()
	}
}

// follow clicks on the first link with a text.
func (b *browser) follow(link string) {
	b.Helper()
	b.markElement("main a", link)
	b.press("#marked")
}

// search types into the search box, and waits until one text is shown and another is not.
func (b *browser) search(words, found, gone string) {
	b.Helper()
	b.sees(gone)
	b.fill("[name=find]", words)
	b.until(fmt.Sprintf("(text => text.includes(%q) && !text.includes(%q))(document.querySelector('main').innerText)", found, gone))
}
