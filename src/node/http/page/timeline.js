// The last days: in the lane of each machine the times when it was the goose, and red where there
// was none.

/// A gap that is shorter than this is no outage: a handover takes milliseconds.
const gapShown = 500;
const ranges = [["10 min", 10 * minute], ["1 h", hour], ["6 h", 6 * hour], ["1 day", day],
                ["3 days", 3 * day], ["1 week", 7 * day], ["4 weeks", 28 * day]];
let range = null;   // Chosen by the reader. null: all that is known, up to 3 days.
let picked = null;  // The key of the tenure or gap that the reader has chosen.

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

function describe(span) {
  const length = span.to === null ? since(span.from) : rough(span.to - span.from);
  const isOneDay = span.to !== null && dayOf(span.from) === dayOf(span.to);
  const times = span.to === null ? `since ${when(span.from)}`
    : `${when(span.from)} to ${isOneDay ? clock.format(span.to) : when(span.to)}`;
  if (span.gap) {
    return [make("b", { className: "bad" }, "No goose"), span.isGuess ? " for up to " : " for ",
            length, `, ${times}, because ${causeOf(span)}.`];
  }
  return [make("b", {}, short(nameOf(span.goose))), span.to === null ? " has been" : " was",
          " the goose for ", length, `, ${times}, because ${causeOf(span)}.`];
}

/// Shows the cause of the tenure or gap that the reader has chosen. In the beginning that is the
/// last outage.
function drawPicked(inside) {
  const span = inside.find((it) => it.key === picked) ?? inside.findLast((it) => it.gap);
  const reachable = span ?? inside.at(-1);  // by the key Tab
  for (const it of document.querySelectorAll(".span")) {
    it.ariaPressed = String(it.dataset.key === span?.key);
    it.tabIndex = it.dataset.key === reachable?.key ? 0 : -1;
  }
  // Only a new text is said again by a screen reader.
  const facts = [span?.key, span?.to, span?.cause, span?.because];
  const hint = "Touch a bar, and read here why that machine was the goose.";
  show("picked", facts, () => span ? describe(span) : make("span", { className: "dim" }, hint));
}

function drawRanges(length, known, redraw) {
  // Not those in which nearly nothing happened, and none that is longer than necessary.
  const useful = ranges.filter(([, ms], i) => ms === length
    || (100 * ms >= known && (i === 0 || ranges[i - 1][1] < known)));
  show("ranges", [length, useful.length], () => useful.length > 1 && useful.map(([name, ms]) => {
    const button = make("button", { id: `range-${ms}`, type: "button" }, name);
    button.ariaPressed = String(ms === length);
    button.onclick = () => { range = ms; redraw(); };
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

/// The picture without the names of the machines. Returns the part behind all lanes, and a function
/// that makes the track of one machine.
function drawTime(inside, begin, now) {
  const length = now - begin;
  const percent = (time) => 100 * Math.min(1, Math.max(0, (time - begin) / length));
  const place = (element, from, to) => {
    element.style.left = `${percent(from)}%`;
    element.style.width = `${percent(to ?? now) - percent(from)}%`;
    return element;
  };
  const buttonOf = (span) => {
    const look = span.gap ? "gap" : span.to === null ? "tenure now" : "tenure";
    const button = make("button", { id: `span-${span.key}`, type: "button" });
    button.className = `span ${look}`;
    button.dataset.key = span.key;
    button.ariaLabel = describe(span).map((it) => it.textContent ?? it).join("");
    button.onclick = button.onfocus = () => { picked = span.key; drawPicked(inside); };
    return place(button, span.from, span.to);
  };
  const plot = make("div", { className: "plot" });
  for (const [time, text] of ticks(begin, now, innerWidth < 720 ? 4 : 8)) {
    if (percent(time) > 97) continue;  // Its text would have no room.
    const line = make("div", { className: "tick", ariaHidden: "true" }, make("span", {}, text));
    line.style.left = `${percent(time)}%`;
    plot.append(line);
  }
  plot.append(...inside.filter((it) => it.gap).map(buttonOf));
  const trackOf = (name) => make("div", { className: "track" },
    ...inside.filter((it) => !it.gap && nameOf(it.goose) === name).map(buttonOf));
  return [plot, trackOf];
}

/// The arrow keys go from one tenure or gap to the next.
function moveByKeys(event, inside) {
  const at = inside.findIndex((it) => `span-${it.key}` === event.target.id);
  const to = { ArrowLeft: at - 1, ArrowRight: at + 1, Home: 0, End: inside.length - 1 }[event.key];
  if (at < 0 || to === undefined || !inside[to]) return;
  event.preventDefault();
  $(`span-${inside[to].key}`).focus();
}
