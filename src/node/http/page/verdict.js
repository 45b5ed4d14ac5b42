// The headline for a cluster with services, and the list of their problems.

const findingsShown = 5;

/// The headline for a list of judged() services: [look, sentence].
function verdictOf(all) {
  const enabled = all.filter((it) => !it.disabled), disabled = all.filter((it) => it.disabled);
  const pending = disabled.filter((it) => it.phase !== "disabled");
  const [look, sentence] = enabled.length > 0 ? verdictOfEnabled(enabled, disabled.length > 0)
    : ["good"];
  if (disabled.length === 0 || look === "bad") return [look, sentence];
  if (pending.length > 0) {
    return [["bad", "warn"].find((worst) => pending.some((it) => it.look === worst)) ?? look,
            pending.length > 1 ? `${pending.length} disabled services might still be running`
              : `${pending[0].name} is ${pending[0].status}`];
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
  if (down.length === 1) return [look, `${down[0].name} is ${down[0].phase}`];
  if (down.length === all.length) return [look, "No services are running"];
  if (down.length > 0) return [look, `${down.length} of ${all.length} services are not running`];
  // A client such as wait.js does not report whether its service is running.
  const status = all.some((it) => it.phase === "unknown") ? "assigned to a machine" : "running";
  const count = hasMore ? all.length : all.length === 2 ? "Both" : `All ${all.length}`;
  const well = all.length === 1 ? `${all[0].name} is ${all[0].status}`
    : `${count} services are ${status}`;
  const who = risky.length < all.length ? `${risky.length} ${agree("is", risky.length)} ` : "";
  return [look, look === "good" ? well : `${well}, but ${who}at risk`];
}

/// Services with the same finding share a line, because one dead machine can affect sixty services.
function drawFindings(all) {
  const lines = new Map();
  // List every service's first finding before any second findings.
  for (const [name, finding] of [0, 1, 2, 3].flatMap((i) =>
    all.filter((it) => it.findings[i]).map((it) => [it.name, it.findings[i]]))) {
    lines.set(`${finding}`, [finding, [...lines.get(`${finding}`)?.[1] ?? [], name]]);
  }
  const line = ([[look, verb, rest, why], names]) => make("li", {},
    make("b", { className: look }, listed(names)), ` ${agree(verb, names.length)} ${rest}`,
    why && `: ${short(why)}`, ".");
  show("findings", [...lines], () => firstOf("rest", [...lines.values()].map(line), findingsShown,
                                             (part) => make("ul", {}, part)));
}
