// Timelines of which machine was the goose and where each service ran. Outages are red.

/// Shorter gaps do not count as outages, because a handover takes milliseconds.
const gapShown = 500;
const ranges = [["10 min", 10 * minute], ["1 h", hour], ["6 h", 6 * hour], ["1 day", day],
                ["3 days", 3 * day], ["1 week", 7 * day], ["4 weeks", 28 * day]];
let range = null;   // Selected by the user. null: all known history, up to 3 days.
let barNames = [];  // The machines that are named on the services' bars.
const picked = {};  // For each timeline, the key of the selected tenure or gap.

/// Why a tenure began, by `cause_code`, as a phrase that follows "after". `last` is the machine of
/// the previous tenure. For any other code, the page quotes the node's own message.
const reasons = new Map(Object.entries({
  handover: (last) => `${last} handed over`,
  removed: (last) => `${last} left the cluster`,
  proof_of_death: (last) => `the node on ${last} died`,
  promise_ran_out: (last) => `${last} stopped responding`,
  lost_majority: (last) => `${last} lost its quorum`,
  newer_term: (last) => `${last} stepped down for a new election`,
  unguarded: (last) => `${last} lost its keeper (watchdog process)`,
  unhealthy: (last) => `${last} failed its health check`,
  command_failed: (last) => `a command, hook or virtual IP failed on ${last}`,
  lease_ran_low: (last) => `${last} failed to renew its lease in time`,
  silent: (last) => `${last} stopped responding`,
  cordoned: (last) => `${last} was cordoned`,
  moved: (last) => `an operator requested a handover from ${last}`,
}));
/// Like `reasons`, for codes that involve no previous machine. Empty: no reason is shown.
const plainReasons = new Map(Object.entries({
  founded: "the cluster was created", recovered: "the cluster was recovered",
  enabled: "being enabled", free: "", earlier: "",
}));

/// A machine's address might have changed since its tenure.
const atItsPlace = (goose) =>
  ({ ...goose, address: members.find((it) => it.id === goose.id)?.address ?? goose.address });

/// The `reason` and `cause` for a tenure's span. The history can be incomplete, so the reason
/// refers to the tenure `before` only if the node's message mentions that tenure's machine.
function causesOf({ goose, cause, cause_code: code }, before) {
  const isBlamed = before && before.goose.id !== goose.id && cause?.includes(nameOf(before.goose));
  const reason = plainReasons.get(code)
    ?? (isBlamed ? reasons.get(code)?.(nameOf(atItsPlace(before.goose))) : undefined);
  return { reason, cause };
}

/// The end of a sentence about a span: why it began, and any reason that an operator gave.
function explained({ reason, cause, because, quorum_lost, cause_code: code }) {
  const why = reason ? ` after ${reason}` : reason === undefined && cause ? `: ${cause}` : "";
  // Without a `reason`, the node's message is quoted, and that mentions the quorum itself.
  const isUnsaid = quorum_lost && reason !== undefined && code !== "lost_majority";
  return `${short(why)}.${isUnsaid ? " The cluster had lost its quorum." : ""}` +
    (because ? ` Reason: ${inQuotes(because)}.` : "");
}

/// The tenures and gaps, oldest first. `history` is a /history response.
function past(history, state) {
  const spans = [];
  let next = null;  // The start of the gap that follows this tenure.
  for (const [i, it] of history.tenures.entries()) {
    const from = timeOf(it.from);
    const isNow = next === null && state.goose && it.token === state.token;
    const end = isNow ? null
      : it.until ? timeOf(it.until) : next ?? from + (it.lasted_ms ?? 0);
    if (next === null && !isNow && !state.goose) {
      const from = state.since ? timeOf(state.since) : end;
      spans.push({ key: "gap-now", from, to: null, gap: true, cause: state.cause });
    }
    const causes = causesOf(it, history.tenures[i + 1]);
    spans.push({ ...it, ...causes, goose: atItsPlace(it.goose), key: `t${it.token}`, from,
                 to: end });
    const gap = it.gap_ms ?? 0;
    next = from - gap;
    if (gap >= gapShown && it !== history.tenures.at(-1)) {
      spans.push({ ...causes, key: `g${it.token}`, from: next, to: from, gap: true,
                   isGuess: it.about?.includes("gap_ms") });
    }
  }
  return spans.reverse();
}

/// The periods in which a service was disabled, oldest first. /names is more recent than /history,
/// and shows the reason to every reader.
function disabledPeriods({ name, disabled }) {
  const closed = (history.disabled ?? [])
    .filter((it) => it.name === name && it.from !== disabled?.since)
    .map((it) => ({ from: timeOf(it.from), because: it.because,
                    to: it.until ? timeOf(it.until) : listing.came || null }));
  const open = disabled && { from: timeOf(disabled.since), to: null, because: disabled.because };
  return [...closed, open].filter(Boolean).sort((a, b) => a.from - b.from);
}

/// The parts of a gap in which the service was not disabled. Only those are downtime.
function downtimeIn(gap, periods) {
  const parts = [];
  let { from } = gap;
  for (const it of periods) {
    if (it.from >= (gap.to ?? Infinity) || (it.to ?? Infinity) <= from) continue;
    // The cause of the gap explains how it ended, so it does not apply to this part.
    parts.push({ from, to: it.from, gap: true });
    from = it.to ?? Infinity;
  }
  return [...parts, { ...gap, from }]
    .filter((it) => it.to === null ? it.from < Infinity : it.to - it.from >= gapShown);
}

/// Like past(), but for one service. A gap with a `goose` means that the service was failing on
/// that machine.
function pastOf(service) {
  const { name, token, goose, phase } = service;
  const kept = history.names?.find((it) => it.name === name)?.tenures ?? [];
  const tenures = kept.map((it, i) => ({ ...it, ...causesOf(it, kept[i + 1]),
                                         goose: atItsPlace(it.goose), from: timeOf(it.from) }));
  // The history lags behind the list, and a non-voter might have no history at all.
  if (service.from && !kept.some((it) => it.token >= token)) {
    tenures.unshift({ goose, token, from: service.from });
  }
  const spans = [];
  const add = (key, span) => spans.push({ ...span, service: name, key: `${name}-${key}` });
  const periods = disabledPeriods(service);
  const isOver = ["down", "doubted", "gone", "disabled", "unconfirmed"].includes(phase);
  let next = null;  // The start of the gap that follows this tenure.
  for (const [i, { outages = [], ...it }] of tenures.entries()) {
    // If the end was not observed, assume that it coincided with the loss of the last goose, or
    // with the arrival of the last service list.
    const unseen = service.disabled ? timeOf(service.disabled.since)
      : phase === "down" || !services ? timeOf(state.since) : service.ended ?? listing.came;
    const to = i === 0 && !isOver ? null
      : it.until ? timeOf(it.until) : next ?? Math.max(it.from, unseen || 0);
    if (i === 0 && (phase === "down" || (isOver && service.disabled))) {
      const gap = { from: to, to: null, gap: true, cause: service.cause };
      for (const [n, part] of downtimeIn(gap, periods).entries()) add(`now${n}`, part);
    }
    for (const { from, until, why, slow_stop } of [...outages].reverse()) {
      add(`o${from}`, { from: timeOf(from), to: until ? timeOf(until) : to, gap: true,
                        goose: it.goose, cause: why, slow_stop });
    }
    const before = tenures[i + 1];
    next = it.from - (it.gap_ms ?? 0);
    const wasEnabled = it.cause_code === "enabled";
    if (wasEnabled) {
      // A node that was down at the time recorded the end of the period late, or missed the period.
      const period = periods.findLast((one) => one.from < it.from && (one.to ?? Infinity) > next);
      if (period) period.to = Math.min(period.to ?? Infinity, it.from);
      else if (it.gap_ms) periods.push({ from: next, to: it.from });
    }
    const { reason, cause, quorum_lost } = it;
    const gaps = downtimeIn({ from: next, to: it.from, gap: true, reason, cause, quorum_lost,
                              isGuess: it.about?.includes("gap_ms") }, periods);
    const last = gaps.find((gap) => gap.to === it.from);
    add(`t${it.token}`, { ...it, to, gap_ms: last && last.to - last.from,
                          isMove: !wasEnabled && before && before.goose.id !== it.goose.id });
    for (const [n, gap] of gaps.entries()) add(`g${it.token}-${n}`, gap);
  }
  for (const [n, it] of periods.entries()) add(`d${n}`, { ...it, isDisabled: true });
  return spans.reverse().sort((a, b) => a.from - b.from);
}

function describe(span) {
  const { service, gap, from, to } = span;
  const length = to === null ? since(from) : rough(to - from);
  const times = to === null ? `since ${when(from)}`
    : `${dayOf(from) === dayOf(to) ? clock.format(from) : when(from)} to ${when(to)}`;
  const machine = span.goose && short(nameOf(span.goose));
  const status = !service ? "the goose" : span.isDisabled ? "disabled"
    : !machine ? "down" : `${span.slow_stop ? "stopping " : gap ? "failing " : ""}on ${machine}`;
  const subject = service ?? machine;
  const look = { className: gap ? "bad" : "" };
  // The node's message adds details that have no field of their own, such as who voted.
  const details = !service && span.reason && short(` Details: ${span.cause}.`);
  return [make("b", subject ? {} : look, subject ?? "No goose"),
          make("span", look, subject && ` ${to === null ? "has been" : "was"} ${status}`),
          span.isGuess ? " for up to " : " for ", length, ` (${times})${explained(span)}`,
          make("span", { className: "dim" }, details)];
}

/// Shows the cause of the tenure or gap that is selected in timeline `id`. The default is the most
/// recent outage.
function drawPicked(id, inside) {
  const span = inside.find((it) => it.key === picked[id])
    ?? inside.filter((it) => it.gap).sort((a, b) => a.from - b.from).at(-1);
  const reachable = span ?? inside.at(-1);  // with the Tab key
  for (const it of $(id).querySelectorAll(".span")) {
    it.ariaPressed = String(it.dataset.key === span?.key);
    it.tabIndex = it.dataset.key === reachable?.key ? 0 : -1;
  }
  $(id).onkeydown = (event) => moveByKeys(event, inside);
  // Redraw only if the text has changed, so that screen readers do not repeat it.
  const facts = span && [span.key, span.to, when(span.from), explained(span)];
  const hint = "Select a bar to see why " +
    (id === "timeline" ? "that machine became the goose." : "the service ran on that machine.");
  show(`${id}-picked`, facts ?? null, () =>
    span ? describe(span) : make("span", { className: "dim" }, hint));
}

/// The time window that the timelines show. `key` changes whenever a pixel's worth of time passes.
function viewOf(spans) {
  const now = Date.now();
  const known = now - spans.reduce((first, it) => Math.min(first, it.from), now);
  const length = range ?? Math.min(ranges.find(([, ms]) => ms >= known)?.[1] ?? Infinity, 3 * day);
  // There is nothing to show before the first tenure.
  const begin = Math.min(now - minute, now - Math.min(length, known));
  return { now, known, length, begin, key: [length, Math.floor(now / (length / 500))],
           has: (span) => (span.to ?? now) >= begin,
           percent: (time) => 100 * Math.min(1, Math.max(0, (time - begin) / (now - begin))) };
}

/// Draws the range buttons next to the `title` of the first timeline.
function drawRanges({ length, known }, title) {
  if (title.nextElementSibling !== $("ranges")) title.after($("ranges"));
  // Omit ranges that would show almost none of the history, or that are longer than necessary.
  const useful = ranges.filter(([, ms], i) => ms === length
    || (100 * ms >= known && (i === 0 || ranges[i - 1][1] < known)));
  show("ranges", [length, useful.length], () => useful.length > 1 && useful.map(([name, ms]) => {
    const button = make("button", { id: `range-${ms}`, type: "button" }, name);
    button.ariaPressed = String(ms === length);
    button.onclick = () => { range = ms; draw(); };
    return button;
  }));
}

/// Up to `most` axis ticks at round times, each as [time, text].
function ticks(from, to, most) {
  const steps = [minute, 2 * minute, 5 * minute, 10 * minute, 30 * minute, hour, 3 * hour, 6 * hour,
                 12 * hour, day, 2 * day, 7 * day];
  const step = steps.find((it) => (to - from) / it <= most) ?? 7 * day;
  const found = [];
  for (let time = new Date(from).setHours(0, 0, 0, 0); time < to; time += step) {
    // A daylight saving change makes a day 23 or 25 hours long.
    if (step >= day) time = new Date(time + 2 * hour).setHours(0, 0, 0, 0);
    const isMidnight = new Date(time).getHours() === 0 && new Date(time).getMinutes() === 0;
    if (time > from) found.push([time, isMidnight ? date.format(time) : clockShort.format(time)]);
  }
  return found;
}

/// A machine's name for a bar. A narrow bar cuts the beginning that the name shares with similar
/// names, so that the part that tells them apart stays visible.
function labelOf(name) {
  const alike = barNames.filter((it) => it !== name && it.startsWith(name.slice(0, 3)));
  let shared = 0;
  while (shared < name.length && alike.every((it) => it[shared] === name[shared])) ++shared;
  return [make("span", {}, name.slice(0, shared)), name.slice(shared)];
}

/// The bar for one of the spans `inside` timeline `id`.
function barOf(id, inside, { now, percent }, span) {
  const look = span.gap ? "gap" : span.isDisabled ? "tenure off"
    : span.to === null ? "tenure now" : "tenure";
  const width = percent(span.to ?? now) - percent(span.from);
  const button = make("button", { id: `span-${span.key}`, type: "button" },
                      span.service && !span.gap && width > 4
                        && labelOf(span.isDisabled ? "disabled" : short(nameOf(span.goose))));
  button.className = `span ${look}`;
  button.dataset.key = span.key;
  button.ariaLabel = describe(span).map((it) => it.textContent ?? it).join("");
  button.onclick = button.onfocus = () => { picked[id] = span.key; drawPicked(id, inside); };
  button.style.left = `${percent(span.from)}%`;
  button.style.width = `${width}%`;
  return button;
}

const trackOf = (id, inside, view, belongs) => make("div", { className: "track" },
  inside.filter(belongs).map((it) => barOf(id, inside, view, it)));

/// The background of the lanes: the time axis, and any `bars` that apply to every lane.
function plotOf({ begin, now, percent }, bars = []) {
  const plot = make("div", { className: "plot" });
  const isNarrow = innerWidth < (document.body.matches(".services") ? 1100 : 720);
  for (const [time, text] of ticks(begin, now, isNarrow ? 4 : 8)) {
    const isDate = text.length > "00:00".length;
    if (percent(time) > (isDate ? 92 : 97)) continue;  // The label would not fit.
    const line = make("div", { className: "tick", ariaHidden: "true" }, make("span", {}, text));
    line.style.left = `${percent(time)}%`;
    plot.append(line);
  }
  plot.append(...bars);
  return plot;
}

/// The arrow keys move between tenures and gaps.
function moveByKeys(event, inside) {
  const at = inside.findIndex((it) => `span-${it.key}` === event.target.id);
  const to = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: inside.length - 1 }[event.key];
  if (at < 0 || to === undefined || !inside[to]) return;
  event.preventDefault();
  $(`span-${inside[to].key}`).focus();
}
