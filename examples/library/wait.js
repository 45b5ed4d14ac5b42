// Waits for a name without the library: node wait.js NAME. docs/protocol.md, section 12, describes
// the line to the node of this machine, and 11.3 the rules N1 to N9.
const net = require("net");

const name = process.argv[2] || "mail";
const port = process.env.DUCK_PORT || 4001;
const paths = [process.env.DUCK_LINE, `/run/duckduckgoose/${port}.sock`,
  `${process.env.XDG_RUNTIME_DIR}/duckduckgoose/${port}.sock`,
  `${process.env.DUCK_DATA}/runners.sock`].filter(Boolean);
const run = require("crypto").randomBytes(16).toString("hex");

const now = () => Number(process.hrtime.bigint() / 1000n); // Microseconds.
let line = null; // To the node.
let number = 0; // That of the last question ...
let askedAt = 0; // ... and its time.
let last = {}; // The token of the last turn, and its cluster.
let until = 0; // The name is ours until then. 0: it is not.
let timer = null;

function say(words) {
  if (line) line.write(JSON.stringify(words) + "\n");
}

function ask() {
  clearTimeout(timer);
  askedAt = now();
  const turn = until ? { is: "runs", left_us: Math.max(0, until - askedAt) } : { is: "waits" };
  say({ type: "ask", number: ++number, ...turn, ...last });
  if (until) timer = setTimeout(goOn, Math.max(10, (until - askedAt) / 8000));
}

// If this loop hangs, nothing ends the work in time. The library has a timer of the kernel.
function goOn() {
  if (now() >= until) process.exit(1); // Another machine may have the name now.
  ask();
}

// All that the work has started must have ended before the node hears of it.
function end() {
  work.end();
  until = 0;
  ask();
}

function hear(said) {
  if (said.type === "node" && said.refused) return console.error(said.refused);
  if (said.type === "node" || said.type === "call") return ask();
  if (said.type !== "answer" || said.number !== number || !said.token) return;
  // The clock of the goose may be 1 % fast, and this one 1 % slow (N2). Node.js counts by
  // CLOCK_MONOTONIC, which a program such as chrony may slow down by another 10 %.
  const lasts = askedAt + Math.floor(said.lasts_us * 99 / 101 * 0.9) - 1000;
  const isNew = said.cluster_id !== last.cluster_id || said.token > last.token;
  if (!until && isNew && now() < lasts) {
    last = { token: said.token, cluster_id: said.cluster_id };
    until = lasts;
    work.begin(said.token);
    ask();
  } else if (said.token === last.token && askedAt < until) {
    until = Math.max(until, lasts);
    if (said.end) end();
  }
}

function connect(index = 0) {
  let text = "";
  const socket = net.connect(paths[index], () => {
    line = socket;
    say({ type: "runner", protocol: [1, 1], version: "wait.js", run, name, priority: 100 });
  });
  socket.on("data", (bytes) => {
    const lines = (text + bytes).split("\n");
    text = lines.pop();
    for (const it of lines) hear(JSON.parse(it));
  });
  socket.on("error", () => {}); // "close" comes, too.
  socket.on("close", () => {
    const next = line === socket ? 0 : (index + 1) % paths.length;
    line = null;
    setTimeout(connect, 20, next);
  });
}

// The work of this program.
const work = {
  begin(token) { console.log(`begins with token ${token}`); },
  end() { console.log("ends"); },
};
connect();
