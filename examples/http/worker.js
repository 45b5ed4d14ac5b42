// A web application that serves on every replica, and sends mail from one replica at a time.
// Needs Linux, Node.js 18 or later, and a sidecar: see docs/applications.md.
//
//   node worker.js
"use strict";

const { createHash } = require("node:crypto");
const http = require("node:http");
const net = require("node:net");
const { setTimeout: sleep } = require("node:timers/promises");

const env = process.env;
const PORT = env.PORT ?? 8080;
const STATUS_URL = env.STATUS_URL ?? "http://127.0.0.1:4001/names/mail/status";
const MAIL_URL = env.MAIL_URL ?? `http://127.0.0.1:${PORT}/`; // A stand-in for your mail API.
// The longest piece of work. It must be the same on all replicas.
const WORK_MS = Math.ceil(env.WORK_MS ?? 5000);
const HOLD_MS = Number(env.HOLD_MS ?? 500); // Enough for the sidecar to respond.
const PERIOD_MS = Number(env.PERIOD_MS ?? 1000); // The pause between two pieces.
const POLL_MS = Math.min(PERIOD_MS, 1000);
const DRAIN_MS = 5000;

// Every process beside the leader's sidecar would get the hold, such as each worker of a cluster,
// or the old and the new process in a reload. Only the one that has this lock asks. The lock is an
// abstract socket, so the kernel releases it when the process exits.
let lock;
function takeLock() {
  const path = `\0${createHash("sha256").update(STATUS_URL).digest("hex")}`;
  return new Promise((resolve, reject) => {
    const server = net.createServer((connection) => connection.destroy()).unref();
    server.on("error", (error) => (error.code === "EADDRINUSE" ? resolve(false) : reject(error)));
    server.listen({ path, exclusive: true }, () => {
      lock = server;
      lastToken = undefined; // Another process might have been working with the same token.
      resolve(true);
    });
  });
}

// askToWork() returns a fencing token and a deadline that is at least WORK_MS away, or null if this
// replica must not begin any work. No other replica works until performance.now() reaches the
// deadline. The factors 1.25 and 0.9 allow for clock drift: see docs/internals/safety.md.
let lastToken, readyAt;
async function askToWork() {
  try {
    if (!lock?.listening && !(await takeLock())) return null;
    const askedAt = performance.now(); // The hold counts from before the request.
    const signal = AbortSignal.timeout(HOLD_MS);
    const response = await fetch(`${STATUS_URL}?hold=${HOLD_MS}&work=${WORK_MS}`, { signal });
    if (!response.ok) throw new Error(await response.text());
    const { token, held_for_ms } = await response.json();
    if (!held_for_ms) return null; // This replica is not the leader.
    if (token !== lastToken) {
      lastToken = token;
      readyAt = performance.now() + 1.25 * WORK_MS;
      console.log(`waiting ${1.25 * WORK_MS} ms for the previous leader's work to finish`);
    }
    const deadline = askedAt + 0.9 * held_for_ms + WORK_MS;
    if (askedAt >= readyAt && deadline - performance.now() >= WORK_MS) return { token, deadline };
  } catch (error) {
    warn(error);
  }
  return null;
}

// Calls `work` periodically while this replica is the leader. Once `stop` is aborted, it finishes
// the call in progress and returns.
async function whileLeader(work, stop) {
  while (!stop.aborted) {
    const permit = await askToWork();
    try {
      if (permit && !stop.aborted) {
        const signal = AbortSignal.timeout(Math.floor(permit.deadline - performance.now()));
        await work(permit.token, signal, permit.deadline);
      }
    } catch (error) {
      warn(error);
    }
    await sleep(permit ? PERIOD_MS : POLL_MS, null, { signal: stop }).catch(() => {});
  }
  lock?.close();
}

// One piece of work, which must end by the deadline. The signal cannot fire during synchronous
// code, so such code must compare performance.now() with the deadline instead. The fencing token
// lets the receiver reject a request that arrives late.
async function sendOneMail(token, signal, deadline) {
  const headers = { "Fencing-Token": token };
  const response = await fetch(MAIL_URL, { method: "POST", headers, signal });
  await response.text();
  if (!response.ok) throw new Error(`the mail API returned ${response.status}`);
  console.log(`sent mail with token ${token}`);
}

// Logs at most one line every 10 s, because the loop keeps failing while the sidecar is down.
let quietUntil = 0;
function warn(error) {
  if (performance.now() < quietUntil) return;
  quietUntil = performance.now() + 10_000;
  console.error(`cannot send mail: ${(error.cause ?? error).message}`);
}

// /healthz says nothing about the election, so a replica keeps serving without its sidecar.
let isDraining = false;
const server = http.createServer((request, response) => {
  if (request.url === "/healthz") response.writeHead(isDraining ? 503 : 200).end();
  else response.end("Hello from every replica\n");
});
server.listen(PORT);

const stop = new AbortController();
// Keep the handlers installed, because npm forwards a second SIGTERM. PM2 sends SIGINT instead.
for (const signal of ["SIGTERM", "SIGINT"]) process.on(signal, () => stop.abort());

// Fail /healthz only after the work has finished, because the sidecar then hands over, which would
// cut a batch short. Keep serving until load balancers have noticed too.
whileLeader(sendOneMail, stop.signal).then(() => {
  isDraining = true;
  setTimeout(() => server.close(), DRAIN_MS);
});
