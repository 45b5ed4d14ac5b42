// Fetches the latest run of each scheduled job, and shows one line per job.

let jobs = null;   // The entries of /jobs. null: not received yet.
let jobsCame = 0;  // When `jobs` arrived.

async function readJobs() {
  const next = await ask("/jobs").catch(() => null);
  if (next) [jobs, jobsCame] = [next.jobs, Date.now()];
}

const jobLooks = { failed: "bad", missed: "bad", interrupted: "bad" };

/// The job's three cells, each as the arguments of cell().
function cellsOfJob(job, isFresh) {
  const at = (time) => when(timeOf(time), clockShort);
  const result = (isFresh ? "" : "last known state: ") + job.state +
    (job.attempts > 0 ? ` on ${short(nameOf(job))}` : "") +
    (job.exit_code > 0 ? ` (exit code ${job.exit_code})` : "");
  const details = [job.started ? `started at ${at(job.started)}` : `invoked at ${at(job.invoked)}`,
                   job.exit_code >= 0 && `took ${rough(job.lasted_ms)}`,
                   job.attempts > 1 && `attempt ${job.attempts}`];
  const success = `last success: ${job.last_success ? at(job.last_success) : "none"}`;
  return [["service", job.name, `every ${rough(job.period_ms)}`],
          [isFresh ? jobLooks[job.state] ?? "" : "dim", result, details.filter(Boolean).join(", ")],
          job.skipped ? ["warn", `a later run was skipped at ${at(job.skipped)}`, success]
            : ["dim", success]];
}

/// Jobs that need attention come first, because a long list is collapsed.
function drawJobs(hasGoose) {
  const isFresh = hasGoose && Date.now() - jobsCame < answerLasts;
  const rank = (it) => jobLooks[it.state] ? 0 : it.skipped ? 1 : 2;
  const rows = [...jobs ?? []].sort((a, b) => rank(a) - rank(b) || byName(a.name, b.name))
    .map((it) => cellsOfJob(it, isFresh));
  $("jobs").hidden = rows.length === 0;
  const lane = (cells) => make("li", { className: "lane" }, cells.map((it) => cell(...it)));
  show("runs", rows, () => firstOf("more-jobs", rows.map(lane), servicesShown,
                                   (part) => make("ul", { className: "lanes" }, part)));
}
