// Enhancements of the pages: refreshing, search, confirmation, chart values and command help. Pages work without them.
"use strict";

// In a narrow window, the menu and the tabs scroll to their current entry.
function centerCurrent() {
	for (const current of document.querySelectorAll("nav [aria-current]")) {
		const nav = current.parentElement;
		nav.scrollLeft = current.offsetLeft - nav.offsetLeft - (nav.clientWidth - current.offsetWidth) / 2;
	}
}
centerCurrent();
matchMedia("(max-width: 640px)").addEventListener("change", centerCurrent);

// After a form has been sent, reloading must not send it again.
if (document.body.dataset.url) history.replaceState(null, "", document.body.dataset.url);

// load returns the page at an address, or null if the server is unreachable or refuses.
async function load(url) {
	try {
		const response = await fetch(url, { redirect: "error" });
		return response.ok ? new DOMParser().parseFromString(await response.text(), "text/html") : null;
	} catch {
		return null;
	}
}

// refresh replaces an element with the one of the same ID in another page.
function refresh(id, page) {
	const old = document.getElementById(id), fresh = page?.getElementById(id);
	if (old && fresh && !old.isEqualNode(fresh)) old.replaceWith(fresh);
}

// Parts with data-live are reloaded every so many seconds, unless they are hidden or in use. data-at is their address,
// if that is not the page's.
for (const part of document.querySelectorAll("[data-live]")) {
	const inUse = () => {
		const now = document.getElementById(part.id);
		return !now || now.contains(document.activeElement) || String(getSelection()) || now.querySelector(".tip");
	};
	setInterval(async () => {
		if (document.hidden || inUse()) return;
		const from = location.href, page = await load(part.dataset.at ?? from);
		if (from !== location.href || inUse()) return; // a search or the user has changed it meanwhile
		refresh(part.id, page);
		refresh("heading", page);
	}, 1000 * part.dataset.live);
}

// A search form with data-search updates the parts with data-found while the user types.
for (const form of document.querySelectorAll("form[data-search]")) {
	let timer;
	form.addEventListener("input", () => {
		clearTimeout(timer);
		timer = setTimeout(async () => {
			history.replaceState(null, "", "?" + new URLSearchParams(new FormData(form)));
			const from = location.href, page = await load(from);
			if (from === location.href) for (const part of document.querySelectorAll("[data-found]")) refresh(part.id, page);
		}, 150);
	});
}

// A form with data-preview asks the server which fields apply and what they offer. Typed text is never sent back into
// the form, and passwords are not sent at all.
for (const form of document.querySelectorAll("form[data-preview]")) {
	let timer, latest = 0;
	form.querySelector("[value=preview]").hidden = true;
	form.addEventListener("input", () => {
		const turn = ++latest;
		form.ariaBusy = "true";
		clearTimeout(timer);
		timer = setTimeout(async () => {
			const query = new URLSearchParams(new FormData(form));
			for (const secret of form.querySelectorAll("[type=password]")) query.delete(secret.name);
			const page = await load(form.action + "?" + query);
			if (turn !== latest) return;
			form.ariaBusy = "false";
			for (const field of form.querySelectorAll(".field[id]")) {
				const fresh = page?.getElementById(field.id);
				if (!fresh) continue;
				field.hidden = fresh.hidden;
				for (const input of field.querySelectorAll("input:invalid")) if (field.hidden) input.value = ""; // it would block the form
				const select = field.querySelector("select"), offered = fresh.querySelector("select");
				if (!select) continue;
				const value = offered.value; // moving the options changes which one is selected
				if (select.textContent !== offered.textContent) select.replaceChildren(...offered.children);
				select.value = value;
			}
			refresh(form.dataset.preview, page);
		}, 100);
	});
}

// Buttons with data-ask need a confirmation.
document.addEventListener("submit", (event) => {
	const ask = event.submitter?.dataset.ask;
	if (ask && !confirm(ask)) event.preventDefault();
});

// Buttons with data-copy copy their snippet. The clipboard needs HTTPS or localhost; elsewhere the text is selected.
document.addEventListener("click", async (event) => {
	const button = event.target.closest("[data-copy]"), text = button?.closest(".snippet").querySelector("pre");
	if (!text) return;
	try {
		await navigator.clipboard.writeText(text.textContent);
		button.textContent = "Copied";
		setTimeout(() => { button.textContent = "Copy"; }, 1500);
	} catch {
		getSelection().selectAllChildren(text);
	}
});

// A chart shows the time and the values under the pointer.
function element(name, className, ...children) {
	const e = Object.assign(document.createElement(name), { className });
	e.append(...children);
	return e;
}

function showValues(event) {
	for (const old of document.querySelectorAll(".tip, .cursor")) old.remove();
	const plot = event.target.closest?.(".plot");
	if (!plot) return;
	const lines = [...plot.querySelectorAll("[data-values]")].map((path) => ({ name: path.dataset.name, values: path.dataset.values.split("|") }));
	const outer = plot.getBoundingClientRect(), left = outer.left + parseFloat(getComputedStyle(plot).paddingLeft), width = outer.right - left;
	const last = lines[0].values.length - 1, at = Math.round(Math.min(Math.max((event.clientX - left) / width, 0), 1) * last), share = at / (last || 1);
	const from = Number(plot.dataset.from), time = new Date(from + share * (plot.dataset.to - from));
	const seconds = plot.dataset.to - from < 60_000 * last ? "2-digit" : undefined;
	const when = time.toLocaleString("en-US", { timeZone: "UTC", month: "short", day: "numeric", hour: "2-digit", minute: "2-digit", second: seconds, hourCycle: "h23" });
	const tip = element("div", "tip", element("p", "soft", when), ...lines.map((line, i) =>
		element("p", "", element("i", "key k" + i), line.name + " ", element("b", "", line.values[at] || "no data"))));
	const cursor = element("div", "cursor"), x = left - outer.left + share * width;
	cursor.style.left = x + "px";
	if (share < 0.5) tip.style.left = x + 8 + "px";
	else tip.style.right = outer.width - x + 8 + "px";
	plot.append(cursor, tip);
}
document.addEventListener("pointermove", showValues);
document.addEventListener("pointerdown", showValues);
document.documentElement.addEventListener("mouseleave", showValues);

// The command line: Enter runs, the arrow keys recall earlier lines, Tab completes, and the syntax is shown below.
const line = document.getElementById("line");
if (line) {
	const past = JSON.parse(sessionStorage.getItem("past") || "[]"), hint = document.getElementById("hint");
	let at = past.length, commands = [];
	const matches = () => {
		const typed = line.value.trimStart().toLowerCase(), word = typed.split(/\s/)[0];
		if (!word) return [];
		const begin = commands.filter((c) => c.name.startsWith(typed.trimEnd()) || (typed + " ").startsWith(c.name + " "));
		return begin.length ? begin : commands.filter((c) => c.name.split(" ")[0] === word);
	};
	const help = () => {
		hint.replaceChildren(...matches().sort((a, b) => a.name.length - b.name.length).slice(0, 6).map((c) => {
			const p = document.createElement("p"), name = document.createElement("b");
			name.textContent = c.shown;
			p.append(name, " " + c.syntax + " – " + c.about);
			return p;
		}));
	};
	const show = (text) => { line.value = text; line.setSelectionRange(text.length, text.length); help(); };
	fetch(hint.dataset.commands).then((answer) => answer.text()).then((text) => {
		for (const row of new DOMParser().parseFromString(text, "text/html").querySelectorAll("#commands tbody tr")) {
			const [name, syntax, about] = [...row.cells].map((cell) => cell.textContent);
			commands.push({ name: name.toLowerCase(), shown: name, syntax, about });
		}
		help();
	}).catch(() => { });
	line.addEventListener("input", help);
	line.addEventListener("keydown", (event) => {
		const single = !line.value.includes("\n");
		if (event.key === "Enter" && !event.shiftKey && !event.isComposing) {
			event.preventDefault();
			line.form.requestSubmit();
		} else if (event.key === "Tab" && !event.shiftKey && single) {
			const typed = line.value.toLowerCase(), next = matches().find((c) => c.name.startsWith(typed) && c.name !== typed);
			if (!typed || !next) return; // the key goes on to the next field, as always
			event.preventDefault();
			show(next.shown + " ");
		} else if ((event.key === "ArrowUp" && at > 0 || event.key === "ArrowDown" && at < past.length) && single) {
			event.preventDefault();
			at += event.key === "ArrowUp" ? -1 : 1;
			show(past[at] ?? "");
		}
	});
	line.form.addEventListener("submit", () => {
		if (line.value.trim() && past.at(-1) !== line.value && !/auth|pass|setuser/i.test(line.value)) past.push(line.value); // no secrets
		sessionStorage.setItem("past", JSON.stringify(past.slice(-100)));
	});
	line.focus();
}
