// A web application that serves on every replica, and sends mail from one replica at a time.
// Needs Node.js 18 or later, and a sidecar: see docs/applications.md.
//
//   node worker.js
"use strict";

const http = require("node:http");
const { setTimeout: sleep } = require("node:timers/promises");

const env = process.env;
const PORT = env.PORT ?? 8080;
const STATUS_URL = env.STATUS_URL ?? "http://127.0.0.1:4001/names/mail/status";
const MAIL_URL = env.MAIL_URL ?? `http://127.0.0.1:${PORT}/`; // A stand-in for your mail API.
const HOLD_MS = Number(env.HOLD_MS ?? 500); // Enough for one piece of work.
const PERIOD_MS = Number(env.PERIOD_MS ?? 1000); // The pause between two pieces.
const DRAIN_MS = 5000;

// Calls `work` periodically while this replica is the leader, until `stop` is aborted. No other
// replica works during a hold, so each call must end when its signal is aborted. A handover waits
// for the hold, so ask for no more than you need.
async function whileLeader(work, stop) {
  while (!stop.aborted) {
    try {
      const askedAt = performance.now(); // The hold counts from before the request.
      const signal = AbortSignal.timeout(HOLD_MS);
      const response = await fetch(`${STATUS_URL}?hold=${HOLD_MS}`, { signal });
      if (!response.ok) throw new Error(await response.text());
      const { token, held_for_ms } = await response.json(); // held_for_ms is 0 on other replicas.
      const leftMs = Math.floor(askedAt + held_for_ms - performance.now());
      if (leftMs > 0) await work(token, AbortSignal.timeout(leftMs));
    } catch (error) {
      warn(error);
    }
    await sleep(PERIOD_MS, null, { signal: stop }).catch(() => {});
  }
}

// One short piece of work. The fencing token lets the receiver reject a request that arrives late.
async function sendOneMail(token, signal) {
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
whileLeader(sendOneMail, stop.signal).then(() => server.close());

// Fail /healthz first, so that the sidecar hands over and load balancers stop sending requests.
process.once("SIGTERM", () => {
  isDraining = true;
  setTimeout(() => stop.abort(), DRAIN_MS);
});
