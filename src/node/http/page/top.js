// The sentence on top: who is the goose, since when, why, and what the cluster survives. A verdict
// about the services comes before it.

const isCut = (state, member) => member.id !== state.id && !member.connected;

/// A word of `undone` as the option of a node: "a command", "--vip 10.0.0.5".
const optionOf = (work) => work === "command" ? "a command"
  : `--${work.replace("=", " ").replace("_", "-")}`;

const failures = (number) => `${number || "no"} failure${number > 1 ? "s" : ""}`;

/// The failures that the cluster survives, the worst first: [look, sentence].
function survival(state) {
  const lines = [];
  const { voters, voters_connected: reached, tolerates } = state;
  if (voters === undefined) return lines;
  const cut = state.members.filter((it) => it.voter && isCut(state, it)).map((it) => it.address);
  const missing = cut.length ? `${listed(cut)} ${cut.length > 1 ? "are" : "is"} cut off. ` : "";
  if (2 * reached <= voters) {
    lines.push(["bad", `${missing}${state.address} reaches ${reached} of ${voters} voters, which ` +
                       "is no majority."]);
  } else if (voters === 1) {
    lines.push(["warn", "This cluster survives no failure, because no other machine votes. With " +
                        "three machines it survives 1."]);
  } else {
    const begin = missing ? `${missing}Now this` : "This";
    lines.push([tolerates === 0 ? "bad" : missing ? "warn" : "good",
                `${begin} cluster survives ${failures(tolerates)}.`]);
  }
  const fatal = state.fatal_host;
  if (fatal && voters > 1) {
    lines.push(["warn", `${fatal.host} has ${fatal.votes} of ${voters} votes: if this host ` +
                        "fails, there is no goose."]);
  }
  if (state.undone && state.goose) {
    lines.push(["bad", "Nobody does the work: the goose runs without " +
                       `${listed(state.undone.map(optionOf))}.`]);
  }
  if (state.vip_trouble) lines.push(["bad", `${state.vip_trouble}.`]);
  if (!state.healthy) lines.push(["bad", `${state.address} is not healthy.`]);
  if (state.draining) lines.push(["warn", `${state.address} is about to stop.`]);
  return lines;
}

/// Why there is this goose, or none, as the second half of a sentence that has named the goose.
function causeOf(it) {
  let cause = it.service ? it.cause : it.cause.replaceAll("this node", state.address);
  if (it.goose && !it.service) {
    const name = nameOf(it.goose);
    if (cause.endsWith(` to ${name}`)) cause = cause.slice(0, -` to ${name}`.length);
    if (cause.startsWith(`${name} `)) cause = `it${cause.slice(name.length)}`;
  }
  return short(cause) + (it.because ? `: \u201c${it.because}\u201d` : "");
}

/// `isBehind`: another node knew a newer goose than this one. `isLost`: no node answers any more.
/// `verdict` is the headline about the services, if there is one.
function drawTop(state, came, { isBehind, isLost }, tenure, verdict) {
  const goose = state.goose && !isBehind && !isLost ? nameOf(state.goose) : null;
  // A node that is cut off cannot know if the others have a goose.
  const isAlone = 2 * state.voters_connected <= state.voters;
  const nobody = isLost ? "No machine answers this browser"
    : isBehind || isAlone ? `${short(state.address)} knows no goose` : "There is no goose";
  const isGoose = () => [make("b", { title: goose }, short(goose)), " is the goose"];
  show("goose", [goose, nobody, verdict], () => verdict?.[1] ?? (goose ? isGoose() : nobody));
  document.body.dataset.look = verdict?.[0] ?? "";
  const begin = state.since && timeOf(state.since);
  const because = tenure?.token === state.token && goose ? tenure.because : undefined;
  show("why", [begin, state.cause, isBehind, isLost, because, verdict && goose], () => {
    if (isBehind) return "because it has not heard of the newest one yet.";
    if (isLost) {
      const last = state.goose ? `${nameOf(state.goose)} was the goose` : "there was no goose";
      return [short(`${state.address} said that ${last}, `), since(came),
              " ago. This page goes on trying."];
    }
    return [verdict && [...isGoose(), " "],
            begin && ["since ", when(begin, clockShort), ", for ", since(begin)],
            state.cause && `, because ${causeOf({ ...state, because })}.`].flat();
  });
  // The cause says already which voters are missing.
  const lines = isLost ? [] : survival(state).slice(state.cause_code === "no_majority" ? 1 : 0);
  if (!goose && !isLost && document.body.matches(".services")) {
    lines.push(["bad", "No service runs without a goose."]);
  }
  show("survival", lines, () =>
    lines.map(([look, text]) => make("li", { className: look }, short(text))));
  document.body.classList.toggle("no-goose", !goose);
  const title = verdict?.[1]
    ?? (goose ? `${short(goose)} is the goose` : isLost ? "No answer" : "No goose");
  // A hidden page asks for nothing, so its tab must not go on saying that all services run.
  const isAsleep = verdict && document.hidden;
  document.title = isAsleep ? `Cluster ${state.cluster}` : `${title} - ${state.cluster}`;
  const isWell = verdict ? verdict[0] === "good" : goose;
  const colour = isAsleep ? "%23989a9a" : isWell ? "%23e07b1a" : "%23c8322b";
  $("icon").href = "data:image/svg+xml,<svg xmlns='http://www.w3.org/2000/svg' " +
    `viewBox='0 0 16 16'><circle cx='8' cy='8' r='7' fill='${colour}'/></svg>`;
}
