// The headline of a cluster with services: whether all of them run, and which does not and why.

const findingsShown = 5;

/// The headline about these judged services: [look, sentence].
function verdictOf(all) {
  const enabled = all.filter((it) => !it.disabled), disabled = all.filter((it) => it.disabled);
  const pending = disabled.filter((it) => it.phase !== "disabled");
  const [look, sentence] = enabled.length > 0 ? verdictOfEnabled(enabled, disabled.length > 0)
    : ["good"];
  if (disabled.length === 0 || look === "bad") return [look, sentence];
  if (pending.length > 0) {
    return [["bad", "warn"].find((worst) => pending.some((it) => it.look === worst)) ?? look,
            pending.length > 1 ? `${pending.length} disabled services might still be running`
              : `${pending[0].name} ${pending[0].words}`];
  }
  const note = disabled.length === 1 ? `${disabled[0].name} is disabled`
    : `${disabled.length} ${sentence ? "" : "services "}are disabled`;
  return [look, sentence ? `${sentence}; ${note}` : note];
}

/// `hasMore`: there are also disabled services, so the sentence must not say "all".
function verdictOfEnabled(all, hasMore) {
  const down = all.filter((it) => !["running", "unknown"].includes(it.phase));
  const risky = all.filter((it) => it.findings.length > 0);
  const look = down.some((it) => it.look === "bad") ? "bad" : risky.length > 0 ? "warn" : "good";
  if (down.length === 1) {
    const [{ name, phase, words }] = down;
    return [look, `${name} ${phase === "nowhere" ? words : `is ${phase}`}`];
  }
  if (down.length === all.length) return [look, "No service runs"];
  if (down.length > 0) return [look, `${down.length} of ${all.length} services do not run`];
  // An older release does not tell if its service runs.
  const verb = all.some((it) => it.phase === "unknown") ? "have a machine" : "run";
  const well = all.length === 1 ? `${all[0].name} ${all[0].words}`
    : `${hasMore ? all.length : all.length === 2 ? "Both" : `All ${all.length}`} services ${verb}`;
  const who = risky.length === all.length ? "" : `${risky.length} `;
  return [look, look === "good" ? well
    : `${well}, but ${who}${risky.length > 1 ? "are" : "is"} at risk`];
}

/// Services with the same finding share a line, because one dead machine may concern sixty.
function drawFindings(all) {
  const lines = new Map();
  // The first finding of each service comes before the second one of any.
  for (const [name, finding] of [0, 1, 2, 3].flatMap((i) =>
    all.filter((it) => it.findings[i]).map((it) => [it.name, it.findings[i]]))) {
    lines.set(`${finding}`, [finding, [...lines.get(`${finding}`)?.[1] ?? [], name]]);
  }
  const line = ([[look, words, why], names]) => make("li", {},
    make("b", { className: look }, listed(names)), " ",
    names[1] ? words.replace(/^is/, "are").replace(/^has/, "have") : words,
    why && `: ${short(why)}`, ".");
  show("findings", [...lines], () => firstOf("rest", [...lines.values()].map(line), findingsShown,
                                             "more", (part) => make("ul", {}, part)));
}
