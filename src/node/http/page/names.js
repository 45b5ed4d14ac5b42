// The names of the cluster. Each is on one machine at a time. Without names this is hidden.

const namesEvery = 2000;       // A page without names asks ten times less often.
let names = [];                // As /names has them,
let namesCame = 0;             // and when they came.
let namesAsked = -Infinity;

/// Why no machine surely has the name, as `duckduckgoose status` says it. Empty: one has it.
function troubleOf(name) {
  if (name.cause) return name.cause;
  if (name.free_in_ms === undefined) return name.goose ? "" : "goes to a machine that waits";
  const why = name.goose ? `${short(nameOf(name.goose))} is silent`
    : "no machine has claimed it yet";
  return `${why}; free in ${rough(name.free_in_ms)}`;
}

const machineOf = (goose) => goose.address ? linkTo(goose.address) : goose.id;

function nameRow(name) {
  const trouble = troubleOf(name);
  const waiting = name.waiting.map((it) => short(nameOf(it))).sort(byName);
  const spare = waiting.length === 0 ? ["warn", "no other machine waits for it"]
    : ["dim", `${listed(waiting)} ${waiting.length > 1 ? "wait" : "waits"} for it`];
  const length = name.since_ms === undefined ? ""
    : [name.longer && "over ", since(namesCame - name.since_ms)];
  return make("tr", {},
    make("td", {}, make("b", {}, name.name)),
    make("td", trouble ? { className: "bad" } : {}, trouble || machineOf(name.goose)),
    make("td", {}, !trouble && length),
    make("td", { className: spare[0] }, spare[1]));
}

function drawNames() {
  $("names").hidden = names.length === 0;
  const facts = names.map(({ since_ms, goose, ...rest }) => [goose && nameOf(goose), rest]);
  const titles = ["Name", "Is on", "For", "If that machine fails"];
  show("names-table", [facts, ending], () => names.length > 0 && make("table", {},
    make("thead", {}, make("tr", {}, ...titles.map((it) => make("th", {}, it)))),
    make("tbody", {}, ...names.map(nameRow))));
}

/// Only the goose knows the names. Without one the last ones stay for a moment.
async function readNames() {
  const pause = names.length > 0 ? namesEvery : 10 * namesEvery;
  if (!state.goose || Date.now() - namesAsked < pause) return;
  namesAsked = Date.now();
  const next = await ask("/names").catch(() => null);
  if (next) names = next.names;
  else if (Date.now() - namesCame > 10 * namesEvery) names = [];
  if (next) namesCame = Date.now();
  drawNames();
}
