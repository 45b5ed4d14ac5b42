"use strict";
// Helpers for DOM elements, times and machine names.

const $ = (id) => document.getElementById(id);

/// This node's base URL. A reverse proxy can serve it under a path such as https://ops/goose/, with
/// or without the trailing slash.
const home = location.origin + location.pathname.replace(/\/$/, "");
for (const it of document.querySelectorAll("footer a")) it.href = home + it.textContent;

/// Creates an element. Strings become text nodes, so "<script>" in a name or a reason is harmless.
function make(tag, properties = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(properties)) {
    if (name in element) element[name] = value;
    else element.setAttribute(name, value);
  }
  element.append(...children.flat().filter((it) => it || it === 0));
  return element;
}

/// How far the browser's clock is ahead of the node's, in milliseconds.
let ahead = 0;
const timeOf = (text) => Date.parse(text) + ahead;

const second = 1000, minute = 60 * second, hour = 60 * minute, day = 24 * hour;

/// "3 ms", "1.2 s", "12 min", "3 h 5 min", "2 days 4 h"
function rough(ms) {
  ms = Math.max(0, ms);
  if (ms < second) return `${Math.round(ms)} ms`;
  if (ms < 10 * second) return `${(Math.floor(ms / 100) / 10).toFixed(1)} s`;
  if (ms < minute) return `${Math.floor(ms / second)} s`;
  const two = (big, small, name, smaller) => {
    const rest = Math.floor((ms % big) / small);
    return `${Math.floor(ms / big)} ${name}${rest ? ` ${rest} ${smaller}` : ""}`;
  };
  if (ms < hour) return `${Math.floor(ms / minute)} min`;
  if (ms < day) return two(hour, minute, "h", "min");
  return two(day, hour, ms < 2 * day ? "day" : "days", "h");
}

const clock = new Intl.DateTimeFormat("en-GB", { timeStyle: "medium" });
const clockShort = new Intl.DateTimeFormat("en-GB", { timeStyle: "short" });
const date = new Intl.DateTimeFormat("en-GB", { weekday: "short", day: "numeric", month: "short" });

/// "today", "yesterday", "Mon 21 Dec"
function dayOf(time) {
  const midnight = new Date().setHours(0, 0, 0, 0);
  if (time >= midnight) return "today";
  // A daylight saving change makes a day 23 or 25 hours long.
  const before = new Date(midnight - 12 * hour).setHours(0, 0, 0, 0);
  return time >= before ? "yesterday" : date.format(time);
}

/// "05:45", "05:45 yesterday", "05:45 on Mon 21 Dec"
function when(time, as = clock) {
  const name = dayOf(time);
  return as.format(time) + ({ today: "", yesterday: " yesterday" }[name] ?? ` on ${name}`);
}

/// The time elapsed since `time`. tick() updates it without triggering screen readers.
function since(time) {
  const element = make("time", { ariaLive: "off" }, rough(Date.now() - time));
  element.dataset.at = time;
  return element;
}

function tick() {
  for (const it of document.querySelectorAll("[data-at]")) {
    const text = rough(Date.now() - it.dataset.at);
    if (it.textContent !== text) it.textContent = text;
  }
}

/// Makes the children of `parent` look like `wanted`. It keeps the nodes that it can, because the
/// focus, the text selection and an expanded section would be lost with them.
function update(parent, wanted) {
  const ids = new Set(wanted.map((it) => it.id));
  for (const it of [...parent.children]) if (it.id && !ids.has(it.id)) it.remove();
  let old = parent.firstChild;
  for (const next of wanted) {
    if (old?.nodeName !== next.nodeName || old.id !== next.id) {
      parent.insertBefore(next, old);
      continue;
    }
    if (old instanceof Text) {
      if (old.data !== next.data) old.data = next.data;
    } else {
      for (const name of new Set([...old.getAttributeNames(), ...next.getAttributeNames()])) {
        const value = next.getAttribute(name);
        if (name === "open" || value === old.getAttribute(name)) continue;
        // The CSP header forbids setting a style as an attribute.
        if (name === "style") old.style.cssText = value;
        else if (value === null) old.removeAttribute(name);
        else old.setAttribute(name, value);
      }
      old.onclick = next.onclick;
      old.onfocus = next.onfocus;
      update(old, [...next.childNodes]);
    }
    old = old.nextSibling;
  }
  while (parent.childNodes.length > wanted.length) parent.lastChild.remove();
}

/// Redraws an element, but only if `facts` have changed. An element that has moved gets its focus
/// back by ID.
const shown = new Map();
function show(id, facts, draw = () => facts) {
  const key = JSON.stringify(facts);
  if (shown.get(id) === key) return;
  shown.set(id, key);
  const focus = document.activeElement;
  update($(id), [...make("div", {}, [draw()].flat().filter(Boolean)).childNodes]);
  if (!focus.isConnected) $(focus.id)?.focus({ preventScroll: true });
}

/// The first `most` of `items`, with the rest collapsed below them.
const firstOf = (id, items, most, wrap) => [
  items.length > 0 && wrap(items.slice(0, most)),
  items.length > most && make("details", { id },
    make("summary", { id: `${id}-title` }, `${items.length - most} more`),
    wrap(items.slice(most)))];

/// The suffix that all addresses share, such as ".example.net:4001". People omit it when they talk
/// about their machines, and so does this page.
let ending = "";
function commonEnd(addresses) {
  const [first] = addresses;
  const port = /:\d+$/.exec(first ?? "")?.[0];
  if (!port || first.startsWith("localhost:")) return "";
  const areIn = (end) => addresses.every((it) => it.endsWith(end));
  // An IP address has no domain suffix to strip.
  const isName = /[a-z][^.:\]]*:\d+$/i.test(first);
  const ends = isName ? [...first.matchAll(/\./g)].map((it) => first.slice(it.index)) : [];
  return [...ends, port].find(areIn) ?? "";
}
const short = (text) => ending ? text.replaceAll(ending, "") : text;
const nameOf = (goose) => goose.address ?? goose.id;
const byName = new Intl.Collator("en", { numeric: true }).compare;
const listed = (names) => names.length < 2 ? names.join("")
  : names.length > 4 ? `${names.slice(0, 3).join(", ")} and ${names.length - 3} more`
  : `${names.slice(0, -1).join(", ")} and ${names.at(-1)}`;
/// `verb` is "is", "has" or "was". Returns the form that agrees with a subject of `count` things.
const agree = (verb, count) => count === 1 ? verb : { is: "are", has: "have", was: "were" }[verb];
/// A node without a secret does not support TLS, although a reverse proxy in front of it might.
const urlOf = (address) => `${state.secure ? location.protocol : "http:"}//${address}/`;
const linkTo = (address, text = short(address)) => make("a", { href: urlOf(address) }, text);

/// An operator's reason for a handover or for disabling a service.
const inQuotes = (reason) => reason && `\u201c${reason}\u201d`;

/// Quotes a word for the shell.
const quoted = (word) => /^[\w.:%-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;

/// Avoids navigator.clipboard, which is available only to pages served over TLS or from localhost.
function copy({ target: button }) {
  const range = document.createRange();
  range.selectNodeContents(button.previousSibling);
  const selection = getSelection();
  selection.removeAllRanges();
  selection.addRange(range);
  button.textContent = document.execCommand("copy") ? "Copied" : "Selected";
  setTimeout(() => { button.textContent = "Copy"; }, 1500);
}

const copyable = (what, command) => [make("code", {}, command), make("button",
  { className: "copy", type: "button", ariaLabel: `Copy: ${what}`, onclick: copy }, "Copy")];

/// Renders a list of tasks and their commands: [[what, command], ...]
const commands = (list) => make("dl", { className: "commands" }, list.filter(Boolean).flatMap(
  ([what, command]) => [make("dt", {}, what), make("dd", {}, copyable(what, command))]));
