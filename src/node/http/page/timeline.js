// The last days: who was the goose, and where each service was. Outages are red.

/// A gap that is shorter than this is no outage: a handover takes milliseconds.
const gapShown = 500;
const ranges = [["10 min", 10 * minute], ["1 h", hour], ["6 h", 6 * hour], ["1 day", day],
                ["3 days", 3 * day], ["1 week", 7 * day], ["4 weeks", 28 * day]];
let range = null;   // Chosen by the reader. null: all that is known, up to 3 days.
const picked = {};  // For each timeline, the key of the tenure or gap that the reader has chosen.

/// The machine may have another address now than in its tenure.
function atItsPlace({ goose, cause }) {
  const address = members.find((it) => it.id === goose.id)?.address;
  if (!address || !goose.address) return {};
  return { goose: { ...goose, address }, cause: cause.replaceAll(goose.address, address) };
}

/// The tenures and gaps, the oldest first. `history` is an answer of /history.
function past(history, state) {
  const spans = [];
  let next = null;  // The beginning of the gap after this tenure.
  for (const it of history.tenures) {
    const from = timeOf(it.from);
    const isNow = next === null && state.goose && it.token === state.token;
    const end = isNow ? null
      : it.until ? timeOf(it.until) : next ?? from + (it.lasted_ms ?? 0);
    if (next === null && !isNow && !state.goose) {
      const from = state.since ? timeOf(state.since) : end;
      spans.push({ key: "gap-now", from, to: null, gap: true, cause: state.cause });
    }
    spans.push({ ...it, ...atItsPlace(it), key: `t${it.token}`, from, to: end });
    const gap = it.gap_ms ?? 0;
    next = from - gap;
    if (gap >= gapShown && it !== history.tenures.at(-1)) {
      spans.push({ key: `g${it.token}`, from: next, to: from, gap: true, cause: it.cause,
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

/// The same for one service. A gap with a `goose` is a time in which the service failed there.
function pastOf(service) {
  const { name, token, goose, phase } = service;
  const kept = history.names?.find((it) => it.name === name)?.tenures ?? [];
  const tenures = kept.map((it) => ({ ...it, ...atItsPlace(it), from: timeOf(it.from) }));
  // The history comes later than the list, and a node that does not vote may have none.
  if (service.from && !kept.some((it) => it.token >= token)) {
    tenures.unshift({ goose, token, from: service.from });
  }
  const spans = [];
  const add = (key, span) => spans.push({ ...span, service: name, key: `${name}-${key}` });
  const periods = disabledPeriods(service);
  const isOver = ["nowhere", "doubted", "disabled", "unconfirmed"].includes(phase);
  let next = null;  // The beginning of the gap after this tenure.
  for (const [i, { outages = [], ...it }] of tenures.entries()) {
    // If nobody has seen the end, it came with the end of the last goose, or of the last list.
    const unseen = service.disabled ? timeOf(service.disabled.since)
      : phase === "nowhere" || !services ? timeOf(state.since) : listing.came;
    const to = i === 0 && !isOver ? null
      : it.until ? timeOf(it.until) : next ?? Math.max(it.from, unseen || 0);
    if (i === 0 && (phase === "nowhere" || (isOver && service.disabled))) {
      const gap = { from: to, to: null, gap: true, cause: service.findings[0]?.[2] };
      for (const [n, part] of downtimeIn(gap, periods).entries()) add(`now${n}`, part);
    }
    for (const { from, until, why } of [...outages].reverse()) {
      add(`o${from}`, { from: timeOf(from), to: until ? timeOf(until) : to, gap: true,
                        goose: it.goose, cause: why });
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
    const gaps = downtimeIn({ from: next, to: it.from, gap: true, cause: !wasEnabled && it.cause,
                              isGuess: it.about?.includes("gap_ms") }, periods);
    const last = gaps.find((gap) => gap.to === it.from);
    add(`t${it.token}`, { ...it, to, gap_ms: last && last.to - last.from,
                          isMove: !wasEnabled && before && before.goose.id !== it.goose.id });
    for (const [n, gap] of gaps.entries()) add(`g${it.token}-${n}`, gap);
  }
  for (const [n, it] of periods.entries()) add(`d${n}`, { ...it, isDisabled: true });
  return spans.reverse().sort((a, b) => a.from - b.from);
}

const becauseOf = (span) => span.cause ? `, because ${causeOf(span)}.`
  : span.because ? `: ${inQuotes(span.because)}.` : ".";

function describe(span) {
  const length = span.to === null ? since(span.from) : rough(span.to - span.from);
  const isOneDay = span.to !== null && dayOf(span.from) === dayOf(span.to);
  const times = span.to === null ? `since ${when(span.from)}`
    : `${when(span.from)} to ${isOneDay ? clock.format(span.to) : when(span.to)}`;
  const { service, gap } = span;
  const machine = span.goose && short(nameOf(span.goose));
  const was = span.to === null ? "has been" : "was";
  const what = !service ? gap ? "" : ` ${was} the goose`
    : span.isDisabled ? ` ${was} disabled`
      : ` ${was} ${gap && machine ? "failing " : ""}on ${machine ?? "no machine"}`;
  const look = { className: gap ? "bad" : "" };
  return [make("b", service ? {} : look, service ?? machine ?? "No goose"),
          make("span", look, what),
          span.isGuess ? " for up to " : " for ", length, `, ${times}${becauseOf(span)}`];
}

/// Shows the cause of the tenure or gap that the reader has chosen in the timeline `id`. In the
/// beginning that is the last outage.
function drawPicked(id, inside) {
  const span = inside.find((it) => it.key === picked[id])
    ?? inside.filter((it) => it.gap).sort((a, b) => a.from - b.from).at(-1);
  const reachable = span ?? inside.at(-1);  // by the key Tab
  for (const it of $(id).querySelectorAll(".span")) {
    it.ariaPressed = String(it.dataset.key === span?.key);
    it.tabIndex = it.dataset.key === reachable?.key ? 0 : -1;
  }
  $(id).onkeydown = (event) => moveByKeys(event, inside);
  // Only a new text is said again by a screen reader.
  const facts = [span?.key, span?.to, span?.cause, span?.because];
  const hint = "Touch a bar, and read here why that machine " +
    (id === "timeline" ? "was the goose." : "had the service.");
  show(`${id}-picked`, facts, () =>
    span ? describe(span) : make("span", { className: "dim" }, hint));
}

/// The time that the timelines show. `key` changes when a pixel's worth of time is over.
function viewOf(spans) {
  const now = Date.now();
  const known = now - spans.reduce((first, it) => Math.min(first, it.from), now);
  const length = range ?? Math.min(ranges.find(([, ms]) => ms >= known)?.[1] ?? Infinity, 3 * day);
  // Before the first tenure there is nothing to see.
  const begin = Math.min(now - minute, now - Math.min(length, known));
  return { now, known, length, begin, key: [length, Math.floor(now / (length / 500))],
           has: (span) => (span.to ?? now) >= begin,
           percent: (time) => 100 * Math.min(1, Math.max(0, (time - begin) / (now - begin))) };
}

/// The buttons stand beside the `title` of the first timeline.
function drawRanges({ length, known }, title) {
  if (title.nextElementSibling !== $("ranges")) title.after($("ranges"));
  // Not those in which nearly nothing happened, and none that is longer than necessary.
  const useful = ranges.filter(([, ms], i) => ms === length
    || (100 * ms >= known && (i === 0 || ranges[i - 1][1] < known)));
  show("ranges", [length, useful.length], () => useful.length > 1 && useful.map(([name, ms]) => {
    const button = make("button", { id: `range-${ms}`, type: "button" }, name);
    button.ariaPressed = String(ms === length);
    button.onclick = () => { range = ms; draw(); };
    return button;
  }));
}

/// Round times, at most `most`: [time, text]
function ticks(from, to, most) {
  const steps = [minute, 2 * minute, 5 * minute, 10 * minute, 30 * minute, hour, 3 * hour, 6 * hour,
                 12 * hour, day, 2 * day, 7 * day];
  const step = steps.find((it) => (to - from) / it <= most) ?? 7 * day;
  const found = [];
  for (let time = new Date(from).setHours(0, 0, 0, 0); time < to; time += step) {
    // A day of summer time has 23 or 25 hours.
    if (step >= day) time = new Date(time + 2 * hour).setHours(0, 0, 0, 0);
    const isMidnight = new Date(time).getHours() === 0 && new Date(time).getMinutes() === 0;
    if (time > from) found.push([time, isMidnight ? date.format(time) : clockShort.format(time)]);
  }
  return found;
}

/// One of the spans `inside` the timeline `id`.
function barOf(id, inside, { now, percent }, span) {
  const look = span.gap ? "gap" : span.isDisabled ? "tenure off"
    : span.to === null ? "tenure now" : "tenure";
  const width = percent(span.to ?? now) - percent(span.from);
  const button = make("button", { id: `span-${span.key}`, type: "button" },
                      span.service && !span.gap && width > 4
                        && (span.isDisabled ? "disabled" : short(nameOf(span.goose))));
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

/// The part behind all lanes: the times, and `bars` that concern all lanes.
function plotOf({ begin, now, percent }, bars = []) {
  const plot = make("div", { className: "plot" });
  const isNarrow = innerWidth < (document.body.matches(".services") ? 1100 : 720);
  for (const [time, text] of ticks(begin, now, isNarrow ? 4 : 8)) {
    if (percent(time) > 97) continue;  // Its text would have no room.
    const line = make("div", { className: "tick", ariaHidden: "true" }, make("span", {}, text));
    line.style.left = `${percent(time)}%`;
    plot.append(line);
  }
  plot.append(...bars);
  return plot;
}

/// The arrow keys go from one tenure or gap to the next.
function moveByKeys(event, inside) {
  const at = inside.findIndex((it) => `span-${it.key}` === event.target.id);
  const to = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: inside.length - 1 }[event.key];
  if (at < 0 || to === undefined || !inside[to]) return;
  event.preventDefault();
  $(`span-${inside[to].key}`).focus();
}
