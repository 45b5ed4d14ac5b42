// Joins the election for a service without the library: node wait.js NAME. In docs/protocol.md,
// section 12 describes the connection to the local node, and section 11.3 has the rules N1 to N9.
const net = require("net");

const name = process.argv[2] || "mail";
const port = process.env.DUCK_PORT || 4001;
// `run --warm` provides a socket, but only for the service whose lease it holds.
const { DUCK_DATA, DUCK_LINE, DUCK_NAME, XDG_RUNTIME_DIR } = process.env;
const paths = DUCK_LINE && DUCK_NAME === name ? [DUCK_LINE] : [`/run/duckduckgoose/${port}.sock`,
  XDG_RUNTIME_DIR && `${XDG_RUNTIME_DIR}/duckduckgoose/${port}.sock`,
  DUCK_DATA && `${DUCK_DATA}/runners.sock`].filter(Boolean);
const hint = DUCK_LINE && DUCK_NAME !== name ? `this program's runner is for service ${DUCK_NAME}`
  : "this program needs a local node in the same cluster as the other replicas";
const run = require("crypto").randomBytes(16).toString("hex");

const now = () => Number(process.hrtime.bigint() / 1000n); // Microseconds.
let line = null; // The connection to the node.
let number = 0; // The number of the last request.
let askedAt = 0; // When that request was sent.
let last = {}; // The fencing token and cluster id of the last turn.
let until = 0; // When our lease expires, or 0 without a lease.
let timer = null;
let failures = 0; // Consecutive attempts to connect that have failed.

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

// If the event loop hangs, nothing stops the work in time. The library uses a kernel timer instead.
function goOn() {
  if (now() >= until) process.exit(1); // Another machine might have taken over.
  ask();
}

// Everything that the work started must have stopped before we tell the node.
function end() {
  work.end();
  until = 0;
  ask();
}

function hear(said) {
  if (said.type === "node" && said.refused) return console.error(said.refused);
  if (said.type === "node" || said.type === "call") return ask();
  if (said.type !== "answer" || said.number !== number || !said.token) return;
  // The clock of the goose (the leader) can be 1% fast, and ours 1% slow (N2). Node.js uses
  // CLOCK_MONOTONIC, which a time daemon such as chrony can slow down by another 10%.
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
  socket.on("error", () => {}); // A "close" event always follows.
  socket.on("close", () => {
    const next = line === socket ? 0 : (index + 1) % paths.length;
    failures = line === socket ? 0 : failures + 1;
    if (failures === 75) {
      const tried = paths.join(" or ");
      console.error(`cannot request service ${name}: no node is listening on ${tried}; ${hint}`);
    }
    line = null;
    setTimeout(connect, 20, next);
  });
}

// Put your program's work here.
const work = {
  begin(token) { console.log(`starting with token ${token}`); },
  end() { console.log("stopped"); },
};
connect();
