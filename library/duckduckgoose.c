// See duckduckgoose.h for the API, and section 12 of docs/protocol.md for the protocol.
//
// Each election has a thread that talks to the node, and one more thread watches the program's
// descendants. All functions and threads share one lock, which is held for only microseconds at a
// time.
#define _GNU_SOURCE 1  // NOLINT(bugprone-reserved-identifier)
#include "duckduckgoose.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/random.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { message_max = 4096, cluster_max = 32, problem_max = 200, delay_ms_max = 300000 };
enum { path_count_max = 5, path_max = 108 };
enum { wakes_wait = 1, wakes_sleep = 2 };
// Times are in microseconds, on the clock of now_us().
#define MS INT64_C(1000)
#define NEVER INT64_MAX

static int64_t sooner(int64_t a, int64_t b) { return a < b ? a : b; }

// ---- JSON.

// Finds the value of a top-level key. Returns NULL if the key is missing.
static const char* value_of(const char* json, const char* key) {
  int depth = 0;
  for (const char* at = json; *at != '\0'; ++at) {
    if (*at == '{' || *at == '[') ++depth;
    if (*at == '}' || *at == ']') --depth;
    if (*at != '"') continue;
    const char* const text = ++at;
    for (; *at != '"'; ++at) {
      if (*at == '\\') ++at;
      if (*at == '\0') return NULL;
    }
    const char* const colon = at + 1 + strspn(at + 1, " ");
    const size_t size = (size_t)(at - text);
    if (depth == 1 && *colon == ':' && size == strlen(key) && memcmp(text, key, size) == 0) {
      return colon + 1 + strspn(colon + 1, " ");
    }
  }
  return NULL;
}

static int64_t number_in(const char* json, const char* key) {
  const char* const value = value_of(json, key);
  return value == NULL ? 0 : strtoll(value, NULL, 10);
}

static int is_true(const char* json, const char* key) {
  const char* const value = value_of(json, key);
  return value != NULL && *value == 't';
}

// Copies the string value of `key`, which always fits because it is shorter than the message that
// contains it. Returns 0 if there is no such value.
static int copy_text(const char* json, const char* key, char* text) {
  const char* at = value_of(json, key);
  if (at == NULL || *at != '"') return 0;
  for (++at; *at != '"'; ++at) {
    const int is_escaped = *at == '\\';
    if (is_escaped) ++at;
    if (*at == '\0') return 0;
    // The node escapes only these three characters and control characters. The rest is UTF-8.
    const int is_control = is_escaped && strchr("\"\\/", *at) == NULL;
    *text++ = (char)(is_control ? '?' : *at);
    if (is_control && *at == 'u') at += strnlen(at + 1, 4);  // \u001b
  }
  *text = '\0';
  return 1;
}

// The size of the UTF-8 character at `text`, or 0 if it is malformed (RFC 3629, section 4).
static size_t character_size(const char* text) {
  const unsigned char* const at = (const unsigned char*)text;
  if (at[0] < 0x80) return 1;
  if (at[0] < 0xc2 || at[0] > 0xf4) return 0;
  const size_t size = at[0] < 0xe0 ? 2 : at[0] < 0xf0 ? 3 : 4;
  for (size_t i = 1; i < size; ++i) {
    if ((at[i] & 0xc0) != 0x80) return 0;
  }
  const int lowest = at[0] == 0xe0 ? 0xa0 : at[0] == 0xf0 ? 0x90 : 0x80;
  const int highest = at[0] == 0xed ? 0x9f : at[0] == 0xf4 ? 0x8f : 0xbf;
  return at[1] >= lowest && at[1] <= highest ? size : 0;
}

// Converts up to `limit` bytes of any text to the content of a JSON string, which can be twice as
// long. The node would disconnect a program that sent invalid JSON or UTF-8.
static void escape(const char* text, size_t limit, char* json) {
  for (size_t done = 0; text[done] != '\0' && done < limit;) {
    const char* const at = text + done;
    const size_t size = character_size(at);
    done += size != 0 ? size : 1;
    if (done > limit) break;
    if (size == 0) {
      *json++ = '?';
    } else if ((unsigned char)*at < ' ' || *at == '\x7f') {
      *json++ = ' ';
    } else {
      if (*at == '"' || *at == '\\') *json++ = '\\';
      memcpy(json, at, size);
      json += size;
    }
  }
  *json = '\0';
}

// ---- The rules: a state machine without I/O. Times and messages go in, and messages come out.

// What the program has reported with ddg_report_problem().
struct problem {
  char text[2 * problem_max + 1];  // Escaped for JSON. Empty if there is no problem.
  int count;                       // How many reports the node has yet to count.
  uint64_t crashed;                // The unsent token of ddg_report_crash(), or 0.
  int is_unsent;                   // A change has yet to be sent to the node.
  int64_t quiet_until;             // Changes before this time are combined into one message.
};

struct rules {
  char name[65];
  uint64_t run_id[2];  // Random.
  int priority;
  int alone;
  int stays;
  int64_t stop;      // How long the program gets to fetch a turn, and to end it.
  int64_t delay;     // The takeover delay that the program has asked for.
  int has_delays;    // The node supports takeover delays.
  int has_problems;  // The node accepts `problem` messages.
  int wants;
  int begun;                      // The program has fetched its turn.
  int must_notify;                // The program must be notified of a change.
  uint64_t number;                // The number of the last request.
  int64_t asked_at;               // When that request was sent.
  int64_t ask_at;                 // When to send the next request.
  uint64_t token;                 // The token of the last turn, or 0 if there was none.
  uint64_t fetched;               // The token of the last turn that the program has fetched.
  int64_t until;                  // When the lease expires, or 0 if there is no turn.
  int64_t reserve;                // Without a renewal, the work must stop this long before `until`.
  int64_t overtime;               // How long after `until` this turn's work can take to finish.
  int64_t deadline;               // When the program must have fetched the turn, or ended it.
  char cluster[cluster_max + 1];  // The cluster that issued the token.
  char goose[message_max];
  char why[message_max];
  struct problem problem;
};

// The goose's clock can be 1% fast, and ours 1% slow.
static int64_t minus_drift(int64_t time) { return time * 99 / 101 - MS; }

// A planned move must leave the work as much time as a lapse does.
static void set_delay(struct rules* r, int64_t delay) {
  r->delay = delay;
  if (r->stop < delay) r->stop = delay;
}

// Whether the work is running on after its lease, so that it must block the service (rule N12).
static int is_in_overtime(const struct rules* r, int64_t now) {
  return r->overtime != 0 && now >= r->until;
}

// Writes the first message. `run_id` lets the node recognise this election after a reconnect.
static void write_hello(const struct rules* r, char* message) {
  char delay[40] = "";
  if (r->delay != 0) snprintf(delay, sizeof delay, ",\"delay_us\":%" PRId64, r->delay);
  snprintf(message, message_max,
           "{\"type\":\"runner\",\"protocol\":[1,1],\"version\":\"library\",\"run\":\"%016" PRIx64
           "%016" PRIx64 "\",\"name\":\"%s\",\"priority\":%d%s%s%s}\n",
           r->run_id[0], r->run_id[1], r->name, r->priority, r->alone ? ",\"alone\":true" : "",
           r->stays ? ",\"stays\":true" : "", delay);
}

// Handles the node's first message. A node without `delays` never tells the goose about ours.
static void read_hello(struct rules* r, const char* message) {
  r->has_delays = is_true(message, "delays");
  if (!r->has_delays) r->overtime = 0;
  r->has_problems = is_true(message, "problems");
  // The node forgets a problem when the connection closes.
  r->problem.is_unsent =
      r->problem.text[0] != '\0' || r->problem.count != 0 || r->problem.crashed != 0;
  r->problem.quiet_until = 0;
  if (r->until == 0) r->why[0] = '\0';
  r->ask_at = 0;
}

// Writes a request, which must be sent immediately, and schedules the next one.
static void write_ask(struct rules* r, int64_t now, char* message) {
  const int blocks = is_in_overtime(r, now);
  const char* const state = blocks ? "over" : r->until != 0 ? "runs" : r->wants ? "waits" : "over";
  const int64_t left = r->until > now ? r->until - now : 0;
  char token[100] = "";
  char turn[100] = "";
  if (r->token != 0 && !blocks) {  // With "over", a token would confirm the stop.
    snprintf(token, sizeof token, ",\"token\":%" PRIu64 ",\"cluster_id\":\"%s\"", r->token,
             r->cluster);
  }
  if (blocks) {
    strcpy(turn, ",\"blocks\":true");
  } else if (r->until != 0) {
    snprintf(turn, sizeof turn, ",\"left_us\":%" PRId64 ",\"stop_us\":%" PRId64, left, r->stop);
  }
  snprintf(message, message_max, "{\"type\":\"ask\",\"number\":%" PRIu64 ",\"is\":\"%s\"%s%s}\n",
           ++r->number, state, token, turn);
  r->asked_at = now;
  // The node notifies a waiting program of a grant, so polling only tracks the current holder.
  const int64_t pause = r->until == 0 || blocks ? 2000 * MS : left / 8;
  r->ask_at = r->until != 0 || r->wants ? now + (pause > 10 * MS ? pause : 10 * MS) : NEVER;
}

// `text` is the result of escape().
static void set_problem(struct rules* r, const char* text) {
  struct problem* const problem = &r->problem;
  if (text[0] == '\0' && problem->text[0] == '\0') return;
  strcpy(problem->text, text);
  if (text[0] != '\0' && r->has_problems && problem->count < INT_MAX) ++problem->count;
  problem->is_unsent = 1;
}

// When to send the next `problem` message.
static int64_t reports_at(const struct rules* r) {
  return r->has_problems && r->problem.is_unsent ? r->problem.quiet_until : NEVER;
}

static void begin_turn(struct rules* r, int64_t now, uint64_t token, int64_t until) {
  r->token = token;
  r->until = until;
  r->overtime = r->has_delays && minus_drift(r->delay) > 0 ? minus_drift(r->delay) : 0;
  r->deadline = now + r->stop;
  r->must_notify = 1;
}

static void fetch_turn(struct rules* r) {
  r->begun = 1;
  r->fetched = r->token;
  r->deadline = NEVER;
  r->why[0] = '\0';
}

// Called when all of the turn's work has stopped, or never started.
static void end_turn(struct rules* r) {
  r->until = 0;
  r->overtime = 0;
  r->begun = 0;
  r->ask_at = 0;
  set_problem(r, "");
  r->problem.quiet_until = 0;  // The problem must be cleared before the stop is confirmed.
}

// The time until which the work can continue.
static int64_t good_until(const struct rules* r) {
  return r->begun && r->deadline == NEVER ? r->until - r->reserve : 0;
}

// The hard deadline, after which the program must not act.
static int64_t over_at(const struct rules* r) {
  return r->begun ? sooner(r->until + r->overtime, r->deadline) : 0;
}

static void must_end(struct rules* r, int64_t now, const char* why) {
  if (r->begun && r->deadline != NEVER) return;
  strcpy(r->why, why);
  if (r->begun) {
    r->deadline = now + r->stop;
    r->must_notify = 1;
  } else {
    end_turn(r);
  }
}

// Applies expired deadlines. Call it first, so that a late response cannot revive a turn.
static void lapse(struct rules* r, int64_t now) {
  if (r->until == 0) return;
  // If the program has missed its turn, the next ddg_wait() requests the service again.
  if (!r->begun && now >= r->deadline) r->wants = 0;
  if (!r->wants) must_end(r, now, "this program did not call ddg_wait() in time");
  if (r->until != 0 && now >= r->until - r->reserve) must_end(r, now, "the lease was not renewed");
  // A program that has outlived its deadline (no_kill) gets no more renewals, but can still block.
  if (r->begun && now >= over_at(r) && !is_in_overtime(r, now)) {
    r->ask_at = r->overtime != 0 ? r->until : NEVER;
  }
}

// When to call lapse() next.
static int64_t lapses_at(const struct rules* r) {
  if (r->until == 0 || (r->begun && r->deadline != NEVER)) return NEVER;
  return sooner(r->deadline, r->until - r->reserve);
}

// Handles any message from the node after its hello.
static void read_message(struct rules* r, int64_t now, const char* message) {
  char text[message_max] = "";
  copy_text(message, "type", text);
  if (strcmp(text, "call") == 0) r->ask_at = 0;
  if (strcmp(text, "answer") != 0 || number_in(message, "number") != (int64_t)r->number) return;
  if (r->until == 0) copy_text(message, "why", r->why);
  text[0] = '\0';  // A reason without a `goose` means that the service has no known holder.
  const int is_told = copy_text(message, "goose", text) || value_of(message, "why") != NULL;
  if (is_told && strcmp(text, r->goose) != 0) {
    strcpy(r->goose, text);
    r->must_notify = 1;
  }
  if (r->until != 0 && is_true(message, "superseded")) {
    r->until = sooner(r->until, now + r->reserve);
    must_end(r, now, "");
    // This reason and deadline apply even if the turn was already ending (rule N16).
    strcpy(r->why, "another machine has already taken over");
    r->deadline = sooner(r->deadline, now + r->reserve);
  }
  const uint64_t token = (uint64_t)number_in(message, "token");
  if (token == 0 || !copy_text(message, "cluster_id", text) || strlen(text) > cluster_max) return;
  const int64_t lasts = number_in(message, "lasts_us");
  const int64_t until = r->asked_at + minus_drift(lasts);
  // A different cluster has its own sequence of tokens, which can be lower.
  const int is_new = token > r->token || strcmp(text, r->cluster) != 0;
  if (r->until == 0 && r->wants && is_new) {
    strcpy(r->cluster, text);
    r->reserve = number_in(message, "promise_us") / 4;
    r->ask_at = r->asked_at + lasts / 8;
    begin_turn(r, now, token, until);
  }
  if (r->until == 0 || token != r->token || r->asked_at >= r->until) return;
  if (until > r->until) r->until = until;
  if (is_true(message, "end")) must_end(r, now, "the service is moving to another machine");
}

// ---- Ties, which make the kernel kill this process's descendants when it dies.
//
// A tie is a pair of sockets. When either end closes, the kernel sends SIGKILL to the owner of the
// other end, so nothing needs to run after this process has died.
//
// This code runs in a thread with a descriptor table of its own. Ties therefore cost the program no
// descriptors, and no forked child inherits them. It makes raw system calls, because stdio and the
// sanitizers assume that a descriptor is the same file in every thread.

struct tie {
  pid_t process;
  int fds[2];  // -1: there were no descriptors left.
};

struct ties {
  struct tie* all;
  size_t count;
  size_t capacity;
  int has_own_table;  // Without it, which takes Linux 5.9, a tie gets no sockets.
  int64_t since;      // A process that has started before this clock tick is spared.
};

// A process with its own session is meant to outlive its parent.
static int is_in_our_session(pid_t process) { return getsid(process) == getsid(0); }

static void add_tie(struct ties* ties, pid_t process) {
  if (ties->count == ties->capacity) {
    struct tie* const more = realloc(ties->all, (2 * ties->capacity + 8) * sizeof *more);
    if (more == NULL) return;
    ties->all = more;
    ties->capacity = 2 * ties->capacity + 8;
  }
  struct tie tie = {process, {-1, -1}};
  if (!ties->has_own_table || syscall(SYS_socketpair, AF_UNIX, SOCK_STREAM, 0, tie.fds) != 0) {
    tie.fds[0] = tie.fds[1] = -1;
  }
  for (int i = 0; i < 2 && tie.fds[i] >= 0; ++i) {
    syscall(SYS_fcntl, tie.fds[i], F_SETSIG, SIGKILL);
    syscall(SYS_fcntl, tie.fds[i], F_SETOWN, process);
    syscall(SYS_fcntl, tie.fds[i], F_SETFL, O_ASYNC);
  }
  ties->all[ties->count++] = tie;
}

// The clock tick in which a process has started, given its `stat` file. 0: unknown.
static int64_t start_in(long stat) {
  enum { spaces_before_start = 20 };  // Counted from the end of the name; see proc_pid_stat(5).
  char text[1024] = "";
  const char* at = syscall(SYS_read, stat, text, sizeof text - 1) > 0 ? strrchr(text, ')') : NULL;
  for (int i = 0; i < spaces_before_start && at != NULL; ++i) at = strchr(at + 1, ' ');
  return at == NULL ? 0 : strtoll(at, NULL, 10);
}

// A tie is added while all of a scan's files are open, so it leaves room for the next scan.
static void tie_unless_spared(struct ties* ties, pid_t process) {
  for (size_t i = 0; i < ties->count; ++i) {
    if (ties->all[i].process == process) return;
  }
  if (!is_in_our_session(process)) return;
  char path[32];
  snprintf(path, sizeof path, "/proc/%d/stat", (int)process);
  const long stat = syscall(SYS_openat, AT_FDCWD, path, O_RDONLY | O_CLOEXEC);
  if (start_in(stat) >= ties->since) add_tie(ties, process);
  if (stat >= 0) syscall(SYS_close, stat);
}

// Removes a tie without harming its process.
static void remove_tie(struct ties* ties, size_t index) {
  const int* const fds = ties->all[index].fds;
  for (int i = 0; i < 2 && fds[i] >= 0; ++i) syscall(SYS_fcntl, fds[i], F_SETOWN, 0);
  for (int i = 0; i < 2 && fds[i] >= 0; ++i) syscall(SYS_close, fds[i]);
  ties->all[index] = ties->all[--ties->count];
}

static void release_ties(struct ties* ties) {
  while (ties->count != 0) remove_tie(ties, 0);
}

// Whether the process has exited, or has started its own session. Only sockets can prove that a PID
// has not been reused, so a descendant without them must be found again.
static int is_stale(const struct tie* tie) {
  if (tie->fds[0] < 0 || !is_in_our_session(tie->process)) return 1;
  return syscall(SYS_fcntl, tie->fds[0], F_GETOWN) != tie->process;
}

static void tie_children_of_thread(struct ties* ties, long threads, const char* id) {
  char text[4096];
  snprintf(text, sizeof text, "%.10s/children", id);
  const long file = syscall(SYS_openat, threads, text, O_RDONLY | O_CLOEXEC);
  if (file < 0) return;
  pid_t child = 0;
  for (long size = 0; (size = syscall(SYS_read, file, text, sizeof text)) > 0;) {
    for (long i = 0; i < size; ++i) {  // A space follows every number.
      if (text[i] == ' ') tie_unless_spared(ties, child);
      child = text[i] == ' ' ? 0 : 10 * child + (text[i] - '0');
    }
  }
  syscall(SYS_close, file);
}

static void tie_children(struct ties* ties, pid_t parent) {
  enum { length_offset = 16, name_offset = 19 };  // In a linux_dirent64; see getdents(2).
  char entries[4096] __attribute__((aligned(8)));
  snprintf(entries, sizeof entries, "/proc/%d/task", (int)parent);
  const long threads = syscall(SYS_openat, AT_FDCWD, entries, O_RDONLY | O_CLOEXEC);
  if (threads < 0) return;
  for (long size = 0; (size = syscall(SYS_getdents64, threads, entries, sizeof entries)) > 0;) {
    unsigned short length = 0;
    for (const char* entry = entries; entry < entries + size; entry += length) {
      memcpy(&length, entry + length_offset, sizeof length);
      const char* const id = entry + name_offset;
      if (*id != '.') tie_children_of_thread(ties, threads, id);
    }
  }
  syscall(SYS_close, threads);
}

// Whether there are children, and /proc shows them with the PIDs of this process's namespace.
static int has_visible_children(void) {
  siginfo_t ignored;
  char self[16] = "";
  return waitid(P_ALL, 0, &ignored, WEXITED | WNOHANG | WNOWAIT) == 0 &&
         readlink("/proc/self", self, sizeof self - 1) > 0 && strtol(self, NULL, 10) == getpid();
}

// Updates the ties. Each descendant gets the signal `number`, unless that is 0, before its children
// are listed.
static void tie_descendants(struct ties* ties, int number) {
  for (size_t i = ties->count; i-- > 0;) {
    if (is_stale(&ties->all[i])) remove_tie(ties, i);
  }
  if (has_visible_children()) tie_children(ties, getpid());
  for (size_t i = 0; i < ties->count; ++i) {  // The list grows meanwhile.
    if (number != 0) kill(ties->all[i].process, number);
    tie_children(ties, ties->all[i].process);
  }
}

// Stops each descendant first, because the new child of a killed process could not be found.
static void kill_descendants(struct ties* ties) {
  tie_descendants(ties, SIGSTOP);
  for (size_t i = 0; i < ties->count; ++i) kill(ties->all[i].process, SIGKILL);
}

// ---- An election: the rules, the connection to the node, and the kill timer.

struct ddg_election {
  struct rules rules;
  char paths[path_count_max][path_max];  // The sockets on which the node might be listening.
  int next_path;                         // The index of the next path to try.
  int socket_fd;                         // The socket to the node, or -1 if not connected.
  int is_greeted;                        // The node's hello has arrived.
  int trouble;                           // The errno of ddg_why(), or 0 if there is none.
  char refusal[message_max];             // The reason for EACCES, which a lapse must not replace.
  char runner[65];                       // The service of this program's runner, if it is another.
  int64_t retry_at;                      // When to try the next path if no hello has arrived.
  int64_t pause;                         // The backoff between connection attempts.
  char input[message_max + 1];           // Received bytes that are not yet a whole message.
  size_t input_size;
  int change_fd;  // The eventfd of ddg_fd().
  int thread_fd;  // An eventfd that wakes the election's thread.
  int sleep_fd;   // An eventfd of which each sleep polls a duplicate. -1: not yet needed.
  pthread_t thread;
  timer_t timer;  // Kills this process.
  int kills;
  int explains_kill;
  uint64_t explained;  // The token of the last turn for which explain_kill() was called.
  int is_inherited;    // This process was forked from the one that joined.
  int wakes;  // The calls that have yet to see the last ddg_wake(): wakes_wait, wakes_sleep.
  int is_closed;
  int defers_sigterm;
  // ddg_goes_on() reads these two fields without the lock. On a 32-bit machine, the reads are
  // atomic only if the fields are aligned.
  uint64_t token __attribute__((aligned(8)));
  int64_t good_until;
  ddg_election* next;  // In `elections`.
};

// The thread that ties this process's descendants to it while an election that kills has a turn.
struct watcher {
  pthread_t thread;
  pthread_cond_t change;  // Signals a request, and the end of each round.
  uint64_t requested;     // The number of the last request for a round.
  uint64_t served;        // The last request that a complete round has followed.
  int64_t kills_at;       // The result of soonest_kill() in the last round.
  int waiting;            // The number of threads in await_round().
  int must_exit;
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static ddg_election* elections;  // All open elections that this process has joined.
static pid_t joined_process;     // A child of vfork() or clone() has not run in_child().
static int is_exiting;
static struct watcher* watcher;  // NULL: no election kills.
static uint64_t memory_token;
static const ddg_options default_options;
static __thread const char* join_error;  // Why the last ddg_join() rejected its arguments.

static void lock(void) { pthread_mutex_lock(&mutex); }
static void unlock(void) { pthread_mutex_unlock(&mutex); }

static int is_in_memory(const ddg_election* e) { return e->paths[0][0] == '\0'; }

static int64_t time_of(clockid_t clock) {
  struct timespec now;
  clock_gettime(clock, &now);
  return (int64_t)now.tv_sec * 1000 * MS + now.tv_nsec / 1000;
}

// The same clock as the node's (docs/internals/decisions.md, "One clock"): raw hardware time plus
// the time spent in suspend. chrony slews all other clocks by up to 8%.
//
// The time spent in suspend is CLOCK_BOOTTIME minus CLOCK_MONOTONIC. A stall between the two reads
// can only make that difference too small, so the largest value seen is the right one.
static int64_t now_us(void) {
  static int64_t longest = INT64_MIN;
  const int64_t boot = time_of(CLOCK_BOOTTIME);
  const int64_t seen = boot - time_of(CLOCK_MONOTONIC);
  int64_t known = __atomic_load_n(&longest, __ATOMIC_SEQ_CST);
  while (known < seen) known = __sync_val_compare_and_swap(&longest, known, seen);
  return time_of(CLOCK_MONOTONIC_RAW) + known;
}

// Arms the timer that kills this process. 0 disarms it.
//
// No kernel timer uses the clock of now_us(), and CLOCK_BOOTTIME can run up to 10% slow
// (adjtimex(2), ADJ_TICK). The timer is therefore set to 9/10 of the remaining time, so that it is
// never late, even if the process is stopped. The election's thread re-arms it before it fires.
static void set_timer(const ddg_election* e, int64_t at) {
  const int64_t boot = time_of(CLOCK_BOOTTIME);  // read first, so a delay makes the timer early
  const int64_t end = at == 0 ? 0 : boot + (at - sooner(at, now_us())) * 9 / 10;
  const struct itimerspec when = {{0, 0}, {end / (1000 * MS), end % (1000 * MS) * 1000}};
  timer_settime(e->timer, TIMER_ABSTIME, &when, NULL);
}

// The kernel ignores a SIGKILL sent to PID 1 from inside its container, so exit from a handler.
static void end_process(int number) {
  (void)number;
  _exit(128 + SIGKILL);
}

// When this election's turn is so nearly over that the watcher kills the program's descendants.
static int64_t kills_at(const ddg_election* e) {
  const struct rules* const r = &e->rules;
  return e->kills && r->begun ? over_at(r) - sooner(r->reserve / 10, r->stop / 20) : NEVER;
}

static uint64_t request_round(struct watcher* w) {
  pthread_cond_broadcast(&w->change);
  return ++w->requested;
}

// Brings the ties up to date, and releases the lock meanwhile. The watcher waits for nothing but
// the lock, so this takes at most two scans.
static void await_round(void) {
  struct watcher* const w = watcher;
  const uint64_t round = request_round(w);
  ++w->waiting;
  while (w->served < round) pthread_cond_wait(&w->change, &mutex);
  --w->waiting;
  if (w->must_exit) request_round(w);
}

// Ends every sleep in progress. Nobody reads the eventfd, so no sleeper can miss the event, even if
// another turn has begun by the time it runs. Later sleeps get a new eventfd.
static void interrupt_sleeps(ddg_election* e) {
  if (e->sleep_fd < 0) return;
  eventfd_write(e->sleep_fd, 1);
  close(e->sleep_fd);
  e->sleep_fd = -1;
}

// Clears the given `wakes`, and returns whether any of them was pending.
static int take_wakes(ddg_election* e, int wakes) {
  const int pending = __atomic_fetch_and(&e->wakes, ~wakes, __ATOMIC_SEQ_CST);
  if (pending & wakes_sleep) interrupt_sleeps(e);
  return (pending & wakes) != 0;
}

static void grant_in_memory(const char* name);

// Publishes changes to the program, the kill timer and ddg_goes_on(). Call it before every unlock.
static void publish_state(ddg_election* e) {
  struct rules* const r = &e->rules;
  if (is_in_memory(e)) grant_in_memory(r->name);
  // The token is written first and read last, so that a reader never pairs an old turn's token with
  // a new turn's deadline.
  __atomic_store_n(&e->token, r->token, __ATOMIC_SEQ_CST);
  __atomic_store_n(&e->good_until, good_until(r), __ATOMIC_SEQ_CST);
  if (e->kills) set_timer(e, over_at(r));
  if (kills_at(e) != NEVER && kills_at(e) < watcher->kills_at) request_round(watcher);
  if (good_until(r) == 0 || __atomic_load_n(&e->wakes, __ATOMIC_SEQ_CST) & wakes_sleep) {
    interrupt_sleeps(e);
  }
  if (r->must_notify) eventfd_write(e->change_fd, 1);
  r->must_notify = 0;
}

// Grants an in-memory service to the next waiting election, unless the service is held.
static void grant_in_memory(const char* name) {
  const int64_t now = now_us();
  ddg_election* next = NULL;
  for (ddg_election* e = elections; e != NULL; e = e->next) {
    if (!is_in_memory(e) || strcmp(e->rules.name, name) != 0) continue;
    if (e->rules.until > now) return;
    const int waits = e->rules.until == 0 && e->rules.wants;
    if (waits && (next == NULL || e->rules.token <= next->rules.token)) next = e;
  }
  if (next == NULL) return;
  begin_turn(&next->rules, now, ++memory_token, NEVER);
  publish_state(next);
}

// ---- SIGTERM; see ddg_defer_sigterm().

static pid_t sigterm_deferrer;  // This process while an election defers SIGTERM, and otherwise 0.
static int has_sigterm;
static int sigterm_fd = -1;  // Becomes readable on SIGTERM. A handler can use it at any time.

static int is_sigterm_handler(void (*handler)(int)) {
  struct sigaction current;
  return sigaction(SIGTERM, NULL, &current) == 0 && current.sa_handler == handler;
}

static int is_sigterm_deferred(void) {
  return __atomic_load_n(&sigterm_deferrer, __ATOMIC_SEQ_CST) == getpid();
}

static void on_sigterm(int number);

static void stop_deferring_sigterm(void) {
  __atomic_store_n(&sigterm_deferrer, 0, __ATOMIC_SEQ_CST);
  if (is_sigterm_handler(on_sigterm)) signal(SIGTERM, SIG_DFL);
}

// The kernel would discard the signal for PID 1, which would then live on without its work.
static void deliver_sigterm(void) {
  if (getpid() == 1 && is_sigterm_handler(SIG_DFL)) _exit(128 + SIGTERM);
  kill(getpid(), SIGTERM);
}

static void on_sigterm(int number) {
  const int error = errno;
  // A later handler might call its predecessor, without meaning to terminate the process.
  const int is_meant = is_sigterm_handler(on_sigterm) || is_sigterm_handler(SIG_DFL);
  if (is_meant && is_sigterm_deferred()) {
    __atomic_store_n(&has_sigterm, 1, __ATOMIC_SEQ_CST);
    eventfd_write(sigterm_fd, 1);
  }
  // Ask again, because the last election can have left without seeing `has_sigterm`.
  if (is_meant && !is_sigterm_deferred()) {
    signal(number, SIG_DFL);
    deliver_sigterm();
  }
  errno = error;
}

static int is_terminating(const ddg_election* e) {
  return e->defers_sigterm && __atomic_load_n(&has_sigterm, __ATOMIC_SEQ_CST);
}

// Whether SIGTERM must still wait for this election. If it kills, the watcher limits that wait.
static int holds_sigterm_back(const ddg_election* e, int64_t now) {
  const struct rules* const r = &e->rules;
  if (!is_terminating(e) || r->wants) return e->defers_sigterm;
  return r->begun ? e->kills || now < over_at(r) : e->is_greeted && r->ask_at != NEVER;
}

// Restores the default action once no election needs the deferral, and delivers a deferred signal.
static void settle_sigterm(int64_t now) {
  if (!is_sigterm_deferred()) return;
  for (const ddg_election* e = elections; e != NULL; e = e->next) {
    if (holds_sigterm_back(e, now)) return;
  }
  // The ties of a turn that has only just ended must be gone before the process dies.
  if (watcher != NULL && __atomic_load_n(&has_sigterm, __ATOMIC_SEQ_CST)) await_round();
  stop_deferring_sigterm();
  if (!__atomic_exchange_n(&has_sigterm, 0, __ATOMIC_SEQ_CST)) return;
  deliver_sigterm();
  // The program might have installed a handler since, and live on. It must then compete again.
  eventfd_t ignored = 0;
  eventfd_read(sigterm_fd, &ignored);
  for (ddg_election* e = elections; e != NULL; e = e->next) {
    if (e->defers_sigterm) eventfd_write(e->change_fd, 1);
    e->defers_sigterm = 0;
  }
}

// ---- The watcher's thread.

// The earliest kills_at() of all elections. NEVER: none that kills has a turn.
static int64_t soonest_kill(void) {
  int64_t soonest = NEVER;
  for (const ddg_election* e = elections; e != NULL; e = e->next) {
    soonest = sooner(soonest, kills_at(e));
  }
  return soonest;
}

// Does the timer's job a moment early, because a large process closes its ties late. The lock stays
// held, so that a task whose command has just been killed cannot end its turn and carry on.
static void kill_program(struct ties* ties, int is_terminated) {
  kill_descendants(ties);
  if (is_terminated) stop_deferring_sigterm();
  if (is_terminated && is_sigterm_handler(SIG_DFL)) deliver_sigterm();
  kill(getpid(), SIGKILL);
  end_process(SIGKILL);
}

// Without a turn, there is nothing to look for until the next request.
static void await_request(struct watcher* w, int64_t pause) {
  const int64_t end = time_of(CLOCK_MONOTONIC) + pause;
  const struct timespec limit = {end / (1000 * MS), end % (1000 * MS) * 1000};
  if (w->kills_at == NEVER) {
    pthread_cond_wait(&w->change, &mutex);
  } else {
    pthread_cond_timedwait(&w->change, &mutex, &limit);
  }
}

// Waits for the next clock tick, and returns it. Every process that exists by then has an earlier
// start time. A list of them could miss one, if the thread that has started it is just exiting.
static int64_t await_tick(void) {
  const int64_t length = 1000 * MS / sysconf(_SC_CLK_TCK);
  const int64_t tick = time_of(CLOCK_BOOTTIME) / length + 1;
  while (time_of(CLOCK_BOOTTIME) < tick * length) poll(NULL, 0, 1);
  return tick;
}

static void* run_watcher(void* argument) {
  enum { close_range_number = 436, close_range_unshare = 2 };  // Older headers lack both.
  struct watcher* const w = argument;
  struct ties ties = {0};
  ties.has_own_table = syscall(close_range_number, 0, UINT_MAX, close_range_unshare) == 0;
  // Spare a proxy or a logger, for example, that a start script has launched before its `exec`.
  if (has_visible_children()) ties.since = await_tick();
  int64_t pause = 0;
  lock();
  while (!w->must_exit || w->waiting != 0) {
    const uint64_t round = w->requested;
    const int has_turn = soonest_kill() != NEVER;
    unlock();
    if (!has_turn) release_ties(&ties);
    if (has_turn) tie_descendants(&ties, 0);
    lock();
    w->kills_at = soonest_kill();
    const int64_t left = w->kills_at - now_us();
    const int is_terminated = __atomic_load_n(&has_sigterm, __ATOMIC_SEQ_CST);
    if (left <= 0 && (ties.count != 0 || is_terminated)) kill_program(&ties, is_terminated);
    w->served = round;
    pthread_cond_broadcast(&w->change);
    // Look more often at the start of a turn, when the work usually starts its commands.
    pause = has_turn ? sooner(2 * pause + MS, 100 * MS) : 0;
    const int is_asked = w->requested != round || (w->must_exit && w->waiting == 0);
    if (!is_asked) await_request(w, sooner(pause, left > MS ? left : MS));
  }
  unlock();
  release_ties(&ties);
  free(ties.all);
  return NULL;
}

// ---- The election's thread.

static void disconnect(ddg_election* e, int64_t retry_at) {
  if (e->socket_fd >= 0) close(e->socket_fd);
  e->socket_fd = -1;
  e->is_greeted = 0;
  e->input_size = 0;
  e->retry_at = retry_at;
}

// The node might have restarted. A holder retries quickly, to reconnect before its lease expires.
static void try_later(ddg_election* e, int64_t now) {
  disconnect(e, now + (e->rules.until != 0 ? 10 * MS : e->pause));
  if (e->pause < 1000 * MS) e->pause *= 2;
}

// A message this short is sent in full unless the node has stopped reading.
static int send_message(const ddg_election* e, const char* message) {
  const size_t size = strlen(message);
  return send(e->socket_fd, message, size, MSG_NOSIGNAL) == (ssize_t)size;
}

static void send_problem(ddg_election* e, int64_t now) {
  struct problem* const problem = &e->rules.problem;
  char message[message_max];
  char crashed[40] = "";
  if (problem->crashed != 0)
    snprintf(crashed, sizeof crashed, ",\"crashed\":%" PRIu64, problem->crashed);
  snprintf(message, sizeof message, "{\"type\":\"problem\",\"text\":\"%s\",\"count\":%d%s}\n",
           problem->text, problem->count, crashed);
  if (send_message(e, message)) {
    problem->count = problem->is_unsent = 0;
    problem->crashed = 0;
    problem->quiet_until = now + 250 * MS;
  } else {
    try_later(e, now);
  }
}

static void set_trouble(ddg_election* e, int trouble) {
  if (trouble != e->trouble) e->rules.must_notify = 1;
  e->trouble = trouble;
}

// Never suggest simply starting a node. Each replica's node would then create a cluster of its own,
// and every replica would lead.
static void explain_missing_node(ddg_election* e) {
  char paths[path_count_max * (path_max + sizeof " or ")] = "";
  for (int i = 0; i < path_count_max && e->paths[i][0] != '\0'; ++i) {
    const size_t size = strlen(paths);
    snprintf(paths + size, sizeof paths - size, "%s%s", i == 0 ? "" : " or ", e->paths[i]);
  }
  if (e->runner[0] == '\0') {
    snprintf(e->rules.why, message_max,
             "no node is listening on %s; this program needs a local node in the same cluster as "
             "the other replicas, or a sidecar with --library-socket",
             paths);
  } else {
    snprintf(e->rules.why, message_max,
             "this program joined service %s, but its runner is for service %s, and no node is "
             "listening on %s; join the name that the runner has in --name",
             e->rules.name, e->runner, paths);
  }
}

static void dial(ddg_election* e, int64_t now) {
  char hello[message_max];
  write_hello(&e->rules, hello);
  disconnect(e, now + 2000 * MS);
  while (e->next_path < path_count_max && e->paths[e->next_path][0] != '\0') {
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    strcpy(at.sun_path, e->paths[e->next_path++]);
    e->socket_fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    const struct sockaddr* const any = (const struct sockaddr*)&at;
    if (e->socket_fd >= 0 && connect(e->socket_fd, any, sizeof at) == 0 && send_message(e, hello)) {
      return;
    }
    disconnect(e, e->retry_at);
  }
  e->next_path = 0;
  // A node that is only starting or restarting is listening before the backoff reaches its limit.
  set_trouble(e, e->rules.until == 0 && e->pause >= 1000 * MS ? ENOENT : 0);
  try_later(e, now);
  if (e->rules.until == 0) explain_missing_node(e);
}

static void handle_message(ddg_election* e, int64_t now, const char* message) {
  char type[message_max] = "";
  copy_text(message, "type", type);
  if (strcmp(type, "node") != 0) {
    if (e->is_greeted) read_message(&e->rules, now, message);
    return;
  }
  e->next_path = 0;
  const char* const versions = value_of(message, "protocol");
  const int is_known = versions != NULL && *versions == '[' && strtol(versions + 1, NULL, 10) <= 1;
  if (!is_known) strcpy(e->refusal, "the duckduckgoose library is too old for the local node");
  if (!is_known || copy_text(message, "refused", e->refusal)) {
    e->trouble = EACCES;
    e->rules.must_notify = 1;
    disconnect(e, now + 5000 * MS);
    return;
  }
  read_hello(&e->rules, message);
  set_trouble(e, e->rules.delay != 0 && !e->rules.has_delays ? ENOTSUP : 0);
  e->is_greeted = 1;
  e->pause = 50 * MS;
}

static void receive_messages(ddg_election* e, int64_t now) {
  const ssize_t size =
      recv(e->socket_fd, e->input + e->input_size, sizeof e->input - e->input_size, 0);
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
  e->input_size += size > 0 ? (size_t)size : 0;
  size_t done = 0;
  char* end = NULL;
  while (e->socket_fd >= 0 && (end = memchr(e->input + done, '\n', e->input_size - done)) != NULL) {
    *end = '\0';
    handle_message(e, now, e->input + done);
    done = (size_t)(end + 1 - e->input);
  }
  if (e->socket_fd < 0) return;
  e->input_size -= done;
  memmove(e->input, e->input + done, e->input_size);
  if (size <= 0 || e->input_size == sizeof e->input) try_later(e, now);
}

// When to call explain_kill(): early enough for this thread to be scheduled before the kill, but so
// late that the program is unlikely to stop in time.
static int64_t explains_at(const ddg_election* e) {
  const struct rules* const r = &e->rules;
  const int is_ending = r->begun && r->deadline != NEVER;
  if (!e->kills || !e->explains_kill || !is_ending || e->explained == r->token) return NEVER;
  return over_at(r) - sooner(r->reserve, r->stop) / 5;
}

// The timer is already armed, so the kill does not depend on this write. The program might still
// stop in time, so the write neither holds the lock nor waits for a full pipe.
static void explain_kill(ddg_election* e) {
  char text[512];
  snprintf(text, sizeof text,
           "duckduckgoose: about to kill process %d: its work for service %s has not stopped, and "
           "%.100s; takeover_delay is %g s%s\n",
           (int)getpid(), e->rules.name, e->rules.why, (double)e->rules.delay / (1000 * MS),
           e->rules.has_delays ? ", and must be a tenth more than the longest piece of work"
                               : ", but does not apply under `run --warm`");
  e->explained = e->rules.token;
  unlock();
  struct pollfd output = {STDERR_FILENO, POLLOUT, 0};
  if (poll(&output, 1, 0) > 0) (void)!write(STDERR_FILENO, text, strlen(text));
  lock();
}

static void* run_thread(void* election) {
  ddg_election* const e = election;
  struct rules* const r = &e->rules;
  lock();
  while (1) {
    int64_t now = now_us();
    lapse(r, now);
    const int terminates = is_terminating(e);
    if (terminates && r->wants) {
      r->wants = 0;
      r->ask_at = 0;
      must_end(r, now, "the process has received SIGTERM");
    }
    if (!e->is_greeted && now >= e->retry_at) dial(e, now);
    if (e->is_greeted && now >= reports_at(r)) send_problem(e, now);
    if (e->is_greeted && now >= r->ask_at) {
      char ask[message_max];
      write_ask(r, now, ask);
      if (!send_message(e, ask)) try_later(e, now);
    }
    publish_state(e);
    if (e->is_closed) break;
    if (terminates) settle_sigterm(now);
    if (now >= explains_at(e)) explain_kill(e);
    int64_t next = sooner(lapses_at(r), e->is_greeted ? r->ask_at : e->retry_at);
    next = sooner(next, explains_at(e));
    if (e->is_greeted) next = sooner(next, reports_at(r));
    // Re-arm the timer halfway to the deadline; otherwise it would kill the process too early.
    const int64_t over = sooner(r->until + r->overtime, r->deadline);
    if (e->kills && over > now) next = sooner(next, (now + over) / 2);
    if (terminates && over > now) next = sooner(next, over);
    struct pollfd fds[] = {{e->thread_fd, POLLIN, 0},
                           {e->socket_fd, POLLIN, 0},
                           {e->defers_sigterm && !terminates ? sigterm_fd : -1, POLLIN, 0}};
    unlock();
    const int64_t pause = next > now ? (next - now) / MS + 1 : 0;
    poll(fds, 3, next == NEVER ? -1 : (int)sooner(pause, INT_MAX));
    lock();
    now = now_us();
    lapse(r, now);
    eventfd_t ignored = 0;
    if (fds[0].revents != 0) eventfd_read(e->thread_fd, &ignored);
    if (fds[1].revents != 0) receive_messages(e, now);
  }
  unlock();
  return NULL;
}

// ---- The public API.

// A forked child inherits no threads or timers, so it has no turn. It closes the connections,
// because otherwise the node would believe that the parent is still waiting even after the parent
// has died.
static void in_child(void) {
  for (ddg_election* e = elections; e != NULL; e = e->next) {
    disconnect(e, NEVER);
    end_turn(&e->rules);
    strcpy(e->rules.why, "this election belongs to the parent process; join again after fork()");
    e->good_until = e->kills = e->trouble = 0;
    e->is_inherited = 1;
    // Put a new eventfd behind ddg_fd(), so that the child cannot consume the parent's wake-ups.
    close(e->thread_fd);
    if (e->sleep_fd >= 0) close(e->sleep_fd);
    e->sleep_fd = -1;
    e->thread_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    dup3(e->thread_fd, e->change_fd, O_CLOEXEC);
  }
  elections = NULL;
  watcher = NULL;
  is_exiting = has_sigterm = 0;
  stop_deferring_sigterm();
  if (sigterm_fd >= 0) close(sigterm_fd);
  sigterm_fd = -1;
  unlock();
}
static void watch_forks(void) { pthread_atfork(lock, unlock, in_child); }

// Declines every turn that the program has not fetched, because the node would take the exit for a
// death. If a turn is in progress, this also ties the processes that have only just been started.
__attribute__((destructor)) static void at_exit(void) {
  // A signal handler can call exit() while its thread holds the lock.
  const struct timespec limit = {time(NULL) + 2, 0};
  if (__atomic_load_n(&joined_process, __ATOMIC_SEQ_CST) != getpid()) return;
  if (pthread_mutex_timedlock(&mutex, &limit) != 0) return;
  is_exiting = 1;
  for (ddg_election* e = elections; e != NULL; e = e->next) {
    if (e->rules.begun) continue;
    char ask[message_max];
    e->rules.wants = 0;
    end_turn(&e->rules);
    if (!e->is_greeted) continue;
    write_ask(&e->rules, now_us(), ask);
    send_message(e, ask);
  }
  if (soonest_kill() != NEVER) await_round();
  unlock();
}

static int is_name(const char* name) {
  static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  const size_t size = strspn(name, letters);
  return size > 0 && size <= 64 && name[size] == '\0' && strchr("._-", name[0]) == NULL;
}

// Lists the socket paths on which the node might be listening. Returns 0 if `where` is invalid.
static int find_paths(ddg_election* e, const char* where) {
  static const struct {
    const char *variable, *before, *after;
  } directories[] = {{"XDG_RUNTIME_DIR", "/duckduckgoose/", ".sock"},
                     {"DUCK_DATA", "", "/runners.sock"},
                     {"XDG_STATE_HOME", "/duckduckgoose/", "/runners.sock"},
                     {"HOME", "/.local/state/duckduckgoose/", "/runners.sock"}};
  const char* const runner_name = getenv("DUCK_NAME");
  if (where != NULL && strcmp(where, "memory") == 0) return 1;
  const char* const runner_path = where == NULL && runner_name != NULL ? getenv("DUCK_LINE") : NULL;
  if (runner_path != NULL && strcmp(runner_name, e->rules.name) == 0) where = runner_path;
  if (runner_path != NULL && where == NULL) {
    snprintf(e->runner, sizeof e->runner, "%s", runner_name);
  }
  if (where == NULL) where = getenv("DUCK_PORT");
  if (where == NULL) where = "4001";
  if (*where == '/') return (size_t)snprintf(e->paths[0], path_max, "%s", where) < path_max;
  const long number = strspn(where, "0123456789") == strlen(where) ? strtol(where, NULL, 10) : 0;
  if (number < 1 || number > 65535) return 0;
  snprintf(e->paths[0], path_max, "/run/duckduckgoose/%s.sock", where);
  for (int i = 0, count = 1; i < 4; ++i) {
    const char* const directory = getenv(directories[i].variable);
    if (directory == NULL || *directory != '/') continue;
    const char* const port = *directories[i].before == '\0' ? "" : where;
    const int size = snprintf(e->paths[count], path_max, "%s%s%s%s", directory,
                              directories[i].before, port, directories[i].after);
    if (size >= path_max) e->paths[count][0] = '\0';  // too long for a socket
    if (size < path_max) ++count;
  }
  return 1;
}

// Validates and stores the name and options. Returns an error message, or NULL on success.
static const char* configure(ddg_election* e, const char* name, const ddg_options* options) {
  if (name == NULL) return "no service name was given, and DUCK_NAME is not set";
  if (!is_name(name)) {
    return "a service name must be 1 to 64 letters, digits or ._- and start with a letter or digit";
  }
  if (options->priority < 0 || options->priority > 255) return "priority must be between 1 and 255";
  if (options->stop_ms < 0) return "the stop time must not be negative";
  if (options->takeover_delay_ms < 0 || options->takeover_delay_ms > delay_ms_max) {
    return "the takeover delay must be between 0 and 5 minutes";
  }
  if (memcmp(options->reserved, default_options.reserved, sizeof default_options.reserved) != 0) {
    return "reserved is not 0";
  }
  strcpy(e->rules.name, name);
  e->rules.priority = options->priority != 0 ? options->priority : 100;
  e->rules.alone = options->alone;
  e->rules.stays = options->stays != 0;
  e->rules.stop = (options->stop_ms != 0 ? options->stop_ms : 8000) * MS;
  set_delay(&e->rules, options->takeover_delay_ms * MS);
  e->explains_kill = options->explain_kill != 0;
  if (find_paths(e, options->where)) return NULL;
  return "`where` (or DUCK_PORT) must be the local node's port without a host, such as 4001, "
         "or the absolute path of its socket (at most 107 bytes)";
}

// Creates the timer that kills this process. Returns 0 on failure.
static int make_timer(ddg_election* e) {
  struct sigevent event = {.sigev_notify = SIGEV_SIGNAL, .sigev_signo = SIGKILL};
  if (getpid() == 1) {
    const struct sigaction end = {.sa_handler = end_process};
    event.sigev_signo = SIGRTMAX;
    sigaction(SIGRTMAX, &end, NULL);
  }
  e->kills = timer_create(CLOCK_BOOTTIME, &event, &e->timer) == 0;
  return e->kills;
}

// Starts a thread with all signals blocked except the kill timer's, so that the program's own
// threads receive them.
static int start_thread(pthread_t* thread, void* (*run)(void*), void* argument) {
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  if (getpid() == 1) sigdelset(&all, SIGRTMAX);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  const int error = pthread_create(thread, NULL, run, argument);
  pthread_sigmask(SIG_SETMASK, &before, NULL);
  return error == 0;
}

// Returns 0 on failure.
static int start_watcher(void) {
  struct watcher* const w = calloc(1, sizeof *w);
  if (w == NULL) return 0;
  pthread_condattr_t attributes;
  pthread_condattr_init(&attributes);
  pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
  pthread_cond_init(&w->change, &attributes);
  if (!start_thread(&w->thread, run_watcher, w)) {
    free(w);
    return 0;
  }
  watcher = w;
  return 1;
}

// Removes an election from the list, and ends whatever no other election needs.
static void unlist(ddg_election* e) {
  lock();
  ddg_election** at = &elections;
  while (*at != e) at = &(*at)->next;
  *at = e->next;
  disconnect(e, NEVER);
  if (e->kills) timer_delete(e->timer);
  e->kills = 0;
  settle_sigterm(now_us());
  const ddg_election* killer = elections;
  while (killer != NULL && !killer->kills) killer = killer->next;
  struct watcher* const w = killer == NULL ? watcher : NULL;
  if (w != NULL) {
    watcher = NULL;
    w->must_exit = 1;
    request_round(w);
  }
  unlock();
  if (w == NULL) return;
  pthread_join(w->thread, NULL);
  pthread_cond_destroy(&w->change);
  free(w);
}

static void release(ddg_election* e) {
  if (e->change_fd >= 0) close(e->change_fd);
  if (e->thread_fd >= 0) close(e->thread_fd);
  if (e->sleep_fd >= 0) close(e->sleep_fd);
  free(e);
}

ddg_election* ddg_join(const char* name, const ddg_options* options) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  if (options == NULL) options = &default_options;
  pthread_once(&once, watch_forks);
  ddg_election* const e = calloc(1, sizeof *e);
  if (e == NULL) return NULL;
  struct rules* const r = &e->rules;
  e->socket_fd = e->change_fd = e->thread_fd = e->sleep_fd = -1;
  int error = EINVAL;
  join_error = configure(e, name != NULL ? name : getenv("DUCK_NAME"), options);
  if (join_error != NULL) goto failed;
  if (getrandom(r->run_id, sizeof r->run_id, GRND_NONBLOCK) < 0) r->run_id[0] = (uint64_t)getpid();
  e->pause = 50 * MS;
  e->retry_at = NEVER;
  e->change_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  e->thread_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  error = errno;
  if (e->change_fd < 0 || e->thread_fd < 0) goto failed;
  error = EAGAIN;
  if (!options->no_kill && !is_in_memory(e) && !make_timer(e)) goto failed;
  lock();
  e->next = elections;
  elections = e;
  __atomic_store_n(&joined_process, getpid(), __ATOMIC_SEQ_CST);
  const int is_watched = !e->kills || watcher != NULL || start_watcher();
  if (watcher != NULL && watcher->served == 0) await_round();  // It decides whom to spare.
  if (!is_in_memory(e)) dial(e, now_us());  // so that ddg_why() can report a missing node
  const int is_started = r->wants = is_watched && start_thread(&e->thread, run_thread, e);
  publish_state(e);
  unlock();
  if (is_started) return e;
  unlist(e);
failed:
  release(e);
  errno = error;
  return NULL;
}

// begin() and end() enclose a critical section.
static void begin(ddg_election* e) {
  lock();
  lapse(&e->rules, now_us());
}
static void end(ddg_election* e) {
  publish_state(e);
  unlock();
}

// Blocks until `fd` is readable, a signal arrives, or the time is `until`.
static void await_readable(int fd, int64_t until) {
  struct pollfd change = {fd, POLLIN, 0};
  const int64_t left = until - now_us();
  poll(&change, 1, until == NEVER ? -1 : left > 0 ? (int)sooner(left / MS + 1, INT_MAX) : 0);
}

int ddg_wait(ddg_election* e, int timeout_ms, uint64_t* token) {
  struct rules* const r = &e->rules;
  const int64_t until = timeout_ms < 0 ? NEVER : now_us() + timeout_ms * MS;
  if (e->is_inherited && until == NEVER) return 0;  // it would block indefinitely
  while (1) {
    begin(e);
    eventfd_t ignored = 0;
    eventfd_read(e->change_fd, &ignored);  // clear before checking, so that no wake-up is lost
    const int is_woken = take_wakes(e, wakes_wait | wakes_sleep);
    const int begins = r->until != 0 && !r->begun && !is_woken;
    if (begins) {
      fetch_turn(r);
      *token = r->token;
    } else if ((r->until != 0 && !r->begun) || e->is_closed) {
      r->must_notify = 1;  // for the next call
    }
    if (!r->wants && !e->is_closed && !is_exiting && !is_terminating(e)) {
      r->wants = 1;
      r->ask_at = 0;
      eventfd_write(e->thread_fd, 1);
    }
    const int is_over = r->begun || is_woken || e->is_closed || now_us() >= until;
    end(e);
    if (is_over) return begins;
    await_readable(e->change_fd, until);
  }
}

int ddg_goes_on(ddg_election* e, uint64_t token) {
  const int64_t until = __atomic_load_n(&e->good_until, __ATOMIC_SEQ_CST);
  const int is_present = __atomic_load_n(&e->token, __ATOMIC_SEQ_CST) == token;
  if (!is_present || until == 0) return 0;
  if (now_us() < until) return 1;
  // Unless the lease was just renewed, lapse() ends the turn, so a late response cannot revive it.
  begin(e);
  const int goes_on = e->rules.token == token && good_until(&e->rules) != 0;
  end(e);
  return goes_on;
}

int ddg_sleep_fd(ddg_election* e, uint64_t token) {
  begin(e);
  const int goes_on = e->rules.token == token && good_until(&e->rules) != 0;
  if (goes_on && e->sleep_fd < 0) e->sleep_fd = eventfd(0, EFD_CLOEXEC);
  int fd = goes_on ? e->sleep_fd : eventfd(1, EFD_CLOEXEC);
  if (goes_on && fd >= 0) fd = fcntl(fd, F_DUPFD_CLOEXEC, 0);
  const int error = errno;
  end(e);
  errno = error;
  return fd;
}

int ddg_sleep(ddg_election* e, uint64_t token, int64_t timeout_ms) {
  const int is_endless = timeout_ms < 0 || timeout_ms > NEVER / 2 / MS;
  const int64_t until = is_endless ? NEVER : now_us() + timeout_ms * MS;
  struct pollfd cut = {-1, POLLIN, 0};
  int is_over = timeout_ms == 0;
  while (!is_over) {
    if (cut.fd < 0) cut.fd = ddg_sleep_fd(e, token);
    // A process that has run out of descriptors must still notice the end of its turn.
    await_readable(cut.fd, cut.fd < 0 ? sooner(until, now_us() + 10 * MS) : until);
    is_over = poll(&cut, 1, 0) > 0 || now_us() >= until || !ddg_goes_on(e, token) ||
              __atomic_load_n(&e->wakes, __ATOMIC_SEQ_CST) & wakes_sleep;
  }
  if (cut.fd >= 0) close(cut.fd);
  // One wake-up shortens only one pause, or else a periodic task would run in a tight loop.
  begin(e);
  if (e->rules.token == token) take_wakes(e, wakes_sleep);
  end(e);
  return ddg_goes_on(e, token);
}

int ddg_left_ms(ddg_election* e, uint64_t token) {
  begin(e);
  const int64_t limit = sooner(over_at(&e->rules), kills_at(e));
  const int64_t left = e->rules.token == token ? limit - now_us() : 0;
  end(e);
  return left > 0 ? (int)sooner(left / MS, INT_MAX) : 0;
}

void ddg_report_problem(ddg_election* e, uint64_t token, const char* text) {
  struct rules* const r = &e->rules;
  char escaped[sizeof r->problem.text];
  escape(text != NULL ? text : "", problem_max, escaped);
  // Unlike begin() and end(), this makes no system call under the lock. A tight loop of reports
  // could otherwise keep the election's thread from renewing the lease.
  lock();
  const int64_t before = reports_at(r);
  if (r->begun && r->token == token) set_problem(r, escaped);
  const int is_sooner = reports_at(r) < before;
  unlock();
  if (is_sooner) eventfd_write(e->thread_fd, 1);
}

// The program has not fetched any later turn, but one might have been granted already.
void ddg_report_crash(ddg_election* e, uint64_t token) {
  struct rules* const r = &e->rules;
  begin(e);
  if (token != 0 && token == r->fetched && !e->is_inherited) {
    r->problem.crashed = token;
    r->problem.is_unsent = 1;
    r->problem.quiet_until = 0;
    eventfd_write(e->thread_fd, 1);
  }
  end(e);
}

// After the last turn, waits until the ties are gone, because the program might exit right away.
static void finish_turn(ddg_election* e) {
  const int was_tying = kills_at(e) != NEVER;
  end_turn(&e->rules);
  publish_state(e);
  eventfd_write(e->thread_fd, 1);
  if (was_tying && soonest_kill() == NEVER) await_round();
}

void ddg_stopped(ddg_election* e, uint64_t token) {
  begin(e);
  if (e->rules.begun && e->rules.token == token) finish_turn(e);
  end(e);
}

void ddg_defer_sigterm(ddg_election* e) {
  const struct sigaction defer = {.sa_handler = on_sigterm, .sa_flags = SA_RESTART};
  lock();
  const int is_free = is_sigterm_handler(SIG_DFL) || is_sigterm_handler(on_sigterm);
  if (is_free && sigterm_fd < 0) sigterm_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  if (is_free && sigterm_fd >= 0 && !e->is_closed && !e->is_inherited) {
    e->defers_sigterm = 1;
    __atomic_store_n(&sigterm_deferrer, getpid(), __ATOMIC_SEQ_CST);
    sigaction(SIGTERM, &defer, NULL);
    eventfd_write(e->thread_fd, 1);
  }
  unlock();
}

int ddg_fd(ddg_election* e) { return e->change_fd; }

void ddg_wake(ddg_election* e) {
  const int error = errno;
  __atomic_store_n(&e->wakes, wakes_wait | wakes_sleep, __ATOMIC_SEQ_CST);
  eventfd_write(e->change_fd, 1);
  eventfd_write(e->thread_fd, 1);  // The thread ends the sleeps, because that needs the lock.
  errno = error;
}

size_t ddg_why(ddg_election* e, char* text, size_t size) {
  if (e == NULL) return (size_t)snprintf(text, size, "%s", join_error != NULL ? join_error : "");
  const char* why = "still acquiring the service; wait again with a non-zero timeout";
  begin(e);
  if (e->rules.begun || e->rules.why[0] != '\0') why = e->rules.why;
  if (e->trouble == EACCES) why = e->refusal;
  const char* const warning = e->trouble == ENOTSUP && *why != '\0'
                                  ? " (the takeover delay does not apply under `run --warm`)"
                                  : "";
  const int length = snprintf(text, size, "%.4000s%s", why, warning);
  if (e->trouble != 0) errno = e->trouble;
  end(e);
  return (size_t)length;
}

size_t ddg_goose(ddg_election* e, char* text, size_t size) {
  begin(e);
  const int length = snprintf(text, size, "%s", e->is_inherited ? "" : e->rules.goose);
  end(e);
  return (size_t)length;
}

void ddg_close(ddg_election* e) {
  begin(e);
  const int has_thread = !e->is_closed && !e->is_inherited;
  e->is_closed = e->rules.must_notify = 1;
  e->rules.wants = 0;
  finish_turn(e);
  end(e);
  if (!has_thread) return;
  pthread_join(e->thread, NULL);
  unlist(e);
}

void ddg_leave(ddg_election* e) {
  if (e == NULL) return;
  ddg_close(e);
  release(e);
}

static ddg_election* holder_of(const char* name) {
  for (ddg_election* e = elections; e != NULL; e = e->next) {
    if (is_in_memory(e) && strcmp(e->rules.name, name) == 0 && e->rules.until > now_us()) return e;
  }
  return NULL;
}

void ddg_memory_move(const char* name) {
  lock();
  ddg_election* const holder = holder_of(name);
  if (holder != NULL) must_end(&holder->rules, now_us(), "another program is taking over");
  if (holder != NULL) publish_state(holder);
  unlock();
}

void ddg_memory_lose(const char* name) {
  lock();
  ddg_election* const holder = holder_of(name);
  if (holder != NULL) {
    holder->rules.until = now_us();
    lapse(&holder->rules, holder->rules.until);
    publish_state(holder);
  }
  unlock();
}
