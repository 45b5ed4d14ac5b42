// "What happened": the timelines as words, the newest first.

const changesShown = 8, changesMost = 100;
const together = 10 * second;  // Services that do the same within this time share a line.

/// The news in a span of a service: [verb and machine, cause]. Nothing: the next tenure tells it.
function deedOf(span) {
  if (span.isDisabled) return ["disabled"];
  if (span.gap && !span.goose) return span.to === null && ["stopped running", span.cause];
  const machine = short(nameOf(span.goose));
  if (span.gap) return [`failed on ${machine}`, span.cause];
  // Nobody needs a reason for the very first start.
  return [`${span.isMove ? "moved to" : "started on"} ${machine}`,
          (span.cause_code !== "free" || span.gap_ms) && span.cause];
}

/// The changes, each with the `names` of its services, or none for a new goose.
function changesOf(spans) {
  const changes = [];
  for (const it of [...spans].sort((a, b) => b.from - a.from)) {
    const deed = it.service ? deedOf(it) : !it.gap && ["became the goose", it.cause];
    if (!deed) continue;
    const key = JSON.stringify([deed, it.because, it.gap && it.to === null]);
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
      changes.push({ ...it, key, to: 0, deed: deed[0], cause: deed[1], ms, names: [it.service],
                     isGuess: it.about?.includes("gap_ms") });
    }
  }
  return changes;
}

function wordsOf(change) {
  const { service, gap, ms, deed } = change;
  const length = `${change.isGuess ? "up to " : ""}${rough(ms)}`;
  const outage = gap ? ` ${deed}${ms ? ` for ${length}` : ""}`
    : ms >= gapShown && ` after ${length} ${service ? "on no machine" : "without one"}`;
  return [make("b", {}, service ? listed(change.names.sort(byName)) : short(nameOf(change.goose))),
          change.isDisabled && (change.names.length > 1 ? " were" : " was"),
          !gap && ` ${deed}`, outage && make("span", { className: "bad" }, outage),
          becauseOf(change)];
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
    return firstOf("earlier", rows, changesShown, "earlier changes",
                   (part) => make("table", {}, make("tbody", {}, part)));
  });
}
