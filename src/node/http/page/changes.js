// The History section: the timelines as sentences, newest first.

const changesShown = 8, changesMost = 100;
const together = 2 * second;  // Services with the same event in this window share a line.

/// What the span's service or machine did. Falsy: the line for the next tenure covers this event.
function deedOf(span) {
  if (span.isDisabled) return "disabled";
  if (span.gap && !span.goose) return span.service && span.to === null && "went down";
  if (!span.service) return "became the goose";
  if (span.slow_stop) return `slow to stop on ${short(nameOf(span.goose))}`;
  const verb = span.gap ? "failed on" : span.isMove ? "moved to" : "started on";
  return `${verb} ${short(nameOf(span.goose))}`;
}

/// The list of changes. Each has the `names` of the affected services, or none for a new goose.
function changesOf(spans) {
  const changes = [];
  for (const it of [...spans].sort((a, b) => b.from - a.from)) {
    const deed = deedOf(it);
    if (!deed) continue;
    const key = JSON.stringify([deed, explained(it), it.gap && it.to === null]);
    const same = it.service && changes.find((change) => change.key === key
      && change.from - it.from < together && !change.names.includes(it.service));
    const ms = it.gap ? it.to && it.to - it.from : it.gap_ms ?? 0;
    if (same) {
      same.names.push(it.service);
      same.isGuess ||= rough(same.ms) !== rough(ms);
      same.ms &&= Math.max(same.ms, ms);
    } else if (changes.length === changesMost) {
      break;
    } else {
      changes.push({ ...it, key, to: 0, deed, ms, names: [it.service],
                     isGuess: it.about?.includes("gap_ms") });
    }
  }
  return changes;
}

function wordsOf(change) {
  const { service, gap, ms, deed, names } = change;
  const length = `${change.isGuess ? "up to " : ""}${rough(ms)}`;
  const red = (text) => make("span", { className: "bad" }, text);
  const subject = make("b", {}, service ? listed(names.sort(byName)) : short(nameOf(change.goose)));
  if (change.slow_stop) {
    return [subject, red(` ${agree("was", names.length)} ${deed}${ms ? ` (${length})` : ""}`), "."];
  }
  if (gap) return [subject, red(` ${deed}${ms ? ` for ${length}` : ""}`), explained(change)];
  return [subject, change.isDisabled && ` ${agree("was", names.length)}`, ` ${deed}`,
          explained(change),
          ms >= gapShown && red(` ${service ? "Downtime:" : "No goose for"} ${length}.`)];
}

function drawChanges(spans) {
  const changes = changesOf(spans);
  $("past").hidden = changes.length === 0;
  show("changes", [changes, dayOf(Date.now() - day)], () => {
    const rows = changes.map((it, i) => {
      const isNewDay = i === 0 || dayOf(it.from) !== dayOf(changes[i - 1].from);
      return make("tr", { className: isNewDay ? "day" : "" },
                  make("td", {}, dayOf(it.from)), make("td", {}, clock.format(it.from)),
                  make("td", {}, wordsOf(it)));
    });
    return firstOf("earlier", rows, changesShown,
                   (part) => make("table", {}, make("tbody", {}, part)));
  });
}
