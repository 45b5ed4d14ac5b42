// duckduckgoose.h has the contracts, and docs/protocol.md, section 12, the line to the node.
//
// Each election has a thread, which speaks to the node. All functions and threads share one lock,
// and hold it for microseconds only.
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
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

enum { line_max = 4096, cluster_max = 32, places_max = 5, path_max = 108 };
// Times are microseconds of now_us().
#define MS INT64_C(1000)
#define NEVER INT64_MAX

static int64_t sooner(int64_t a, int64_t b) { return a < b ? a : b; }

// ---- Lines of JSON.

// The value of a key. NULL: the object does not have it.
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

// Copies a text, which is always shorter than its line. 0: there is none.
static int copy_text(const char* json, const char* key, char* text) {
  const char* at = value_of(json, key);
  if (at == NULL || *at != '"') return 0;
  for (++at; *at != '"'; ++at) {
    const int is_escaped = *at == '\\';
    if (is_escaped) ++at;
    if (*at == '\0') return 0;
    // The node escapes only these three and control characters. All others are UTF-8.
    const int is_control = is_escaped && strchr("\"\\/", *at) == NULL;
    *text++ = (char)(is_control ? '?' : *at);
    if (is_control && *at == 'u') at += strnlen(at + 1, 4);  // \u001b
  }
  *text = '\0';
  return 1;
}

// ---- The rules: what a program knows of its name. They are told times and lines, and write lines.

struct rules {
  char name[65];
  uint64_t mark[2];
  int priority;
  int alone;
  int64_t stop;      // So long the program may need to fetch a turn, and to end it.
  int wants;         // The program wants the name.
  int begun;         // The program has fetched its turn.
  int has_news;      // Something has changed for the program.
  uint64_t number;   // That of the last question ...
  int64_t asked_at;  // ... and its time.
  int64_t ask_at;    // When to ask next.
  uint64_t token;    // Of the last turn. 0: there was none.
  int64_t until;     // The name is the program's own until then. 0: it has no turn.
  int64_t reserve;   // If nothing prolongs the turn, its work has to end so long before `until`.
  int64_t last;      // The program must have fetched the turn by then, or have ended it.
  char cluster[cluster_max + 1];  // The one that gave the token.
  char goose[line_max];
  char why[line_max];
};

// The first line. By its mark the node knows this election again when the line has broken.
static void write_hello(const struct rules* r, char* line) {
  snprintf(line, line_max,
           "{\"type\":\"runner\",\"protocol\":[1,1],\"version\":\"library\",\"run\":\"%016" PRIx64
           "%016" PRIx64 "\",\"name\":\"%s\",\"priority\":%d%s}\n",
           r->mark[0], r->mark[1], r->name, r->priority, r->alone ? ",\"alone\":true" : "");
}

// The question that leaves now.
static void write_ask(struct rules* r, int64_t now, char* line) {
  const char* const is = r->until != 0 ? "runs" : r->wants ? "waits" : "over";
  const int64_t left = r->until > now ? r->until - now : 0;
  char last[100] = "";
  char turn[100] = "";
  if (r->token != 0) {
    snprintf(last, sizeof last, ",\"token\":%" PRIu64 ",\"cluster_id\":\"%s\"", r->token,
             r->cluster);
  }
  if (r->until != 0) {
    snprintf(turn, sizeof turn, ",\"left_us\":%" PRId64 ",\"stop_us\":%" PRId64, left, r->stop);
  }
  snprintf(line, line_max, "{\"type\":\"ask\",\"number\":%" PRIu64 ",\"is\":\"%s\"%s%s}\n",
           ++r->number, is, last, turn);
  r->asked_at = now;
  // A program that waits is called when the name comes. It asks only to know where the name is.
  const int64_t pause = r->until == 0 ? 2000 * MS : left / 8;
  r->ask_at = r->until != 0 || r->wants ? now + (pause > 10 * MS ? pause : 10 * MS) : NEVER;
}

static void begin_turn(struct rules* r, int64_t now, uint64_t token, int64_t until) {
  r->token = token;
  r->until = until;
  r->last = now + r->stop;
  r->has_news = 1;
}

static void fetch_turn(struct rules* r) {
  r->begun = 1;
  r->last = NEVER;
  r->why[0] = '\0';
}

// All work of the turn has ended, or never began.
static void end_turn(struct rules* r) {
  r->until = 0;
  r->begun = 0;
  r->ask_at = 0;
}

// The work may go on until then.
static int64_t good_until(const struct rules* r) {
  return r->begun && r->last == NEVER ? r->until - r->reserve : 0;
}

// The program may act until then.
static int64_t over_at(const struct rules* r) { return r->begun ? sooner(r->until, r->last) : 0; }

static void must_end(struct rules* r, int64_t now, const char* why) {
  if (r->begun && r->last != NEVER) return;
  strcpy(r->why, why);
  if (r->begun) {
    r->last = now + r->stop;
    r->has_news = 1;
  } else {
    end_turn(r);
  }
}

// Ends what time has ended, before anything else is looked at. So a late answer revives nothing.
static void lapse(struct rules* r, int64_t now) {
  if (r->until == 0) return;
  if (!r->begun && now >= r->last) r->wants = 0;  // The next ddg_wait() wants it again.
  if (!r->wants) must_end(r, now, "this program did not call ddg_wait() in time");
  if (r->until != 0 && now >= r->until - r->reserve) must_end(r, now, "the lease was not renewed");
  if (r->begun && now >= over_at(r)) r->ask_at = NEVER;
}

// When to call lapse() next.
static int64_t lapses_at(const struct rules* r) {
  if (r->until == 0 || (r->begun && r->last != NEVER)) return NEVER;
  return sooner(r->last, r->until - r->reserve);
}

// Takes in a line of the node.
static void read_line(struct rules* r, int64_t now, const char* line) {
  char text[line_max] = "";
  copy_text(line, "type", text);
  if (strcmp(text, "call") == 0) r->ask_at = 0;
  if (strcmp(text, "answer") != 0 || number_in(line, "number") != (int64_t)r->number) return;
  if (r->until == 0) copy_text(line, "why", r->why);
  if (copy_text(line, "goose", text) && strcmp(text, r->goose) != 0) {
    strcpy(r->goose, text);
    r->has_news = 1;
  }
  const uint64_t token = (uint64_t)number_in(line, "token");
  if (token == 0 || !copy_text(line, "cluster_id", text) || strlen(text) > cluster_max) return;
  // The clock of the goose may be 1 % fast, and that of this machine 1 % slow.
  const int64_t lasts = number_in(line, "lasts_us");
  const int64_t until = r->asked_at + lasts * 99 / 101 - MS;
  // Another cluster has tokens of its own, which may be lower.
  const int is_new = token > r->token || strcmp(text, r->cluster) != 0;
  if (r->until == 0 && r->wants && is_new) {
    strcpy(r->cluster, text);
    r->reserve = number_in(line, "promise_us") / 4;
    r->ask_at = r->asked_at + lasts / 8;
    begin_turn(r, now, token, until);
  }
  if (r->until == 0 || token != r->token || r->asked_at >= r->until) return;
  if (until > r->until) r->until = until;
  if (is_true(line, "end")) must_end(r, now, "the service is moving to another machine");
}

// ---- An election: the rules, their line to the node, and their timer.

struct ddg_election {
  struct rules rules;
  char places[places_max][path_max];  // The sockets at which the node may listen.
  int place;                          // The next one to try.
  int line;                           // To the node. -1: there is none.
  int is_greeted;                     // The node has said its first line.
  int is_refused;                     // That line was a refusal, and `why` has the reason.
  int64_t retry_at;                   // Without that line by then, the next place is tried.
  int64_t pause;                      // Between two tries.
  char heard[line_max + 1];
  size_t heard_size;
  int changed;  // For ddg_fd().
  int poked;    // Wakes the thread.
  pthread_t thread;
  timer_t timer;  // Kills this process.
  int kills;
  int is_inherited;  // This process is a child of the one that has joined.
  int is_woken;
  int leaves;
  // ddg_goes_on() reads these two without the lock. A machine of 32 bits reads them in one piece
  // only if they are aligned.
  uint64_t token __attribute__((aligned(8)));
  int64_t good_until;
  ddg_election* next;  // In `elections`.
};

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static ddg_election* elections;  // All that this process has joined.
static uint64_t memory_token;
static const ddg_options usual;
static __thread const char* join_error;  // The rule that the last ddg_join() has broken.

static void lock(void) { pthread_mutex_lock(&mutex); }
static void unlock(void) { pthread_mutex_unlock(&mutex); }

static int is_in_memory(const ddg_election* e) { return e->places[0][0] == '\0'; }

static int64_t time_of(clockid_t clock) {
  struct timespec now;
  clock_gettime(clock, &now);
  return (int64_t)now.tv_sec * 1000 * MS + now.tv_nsec / 1000;
}

// The clock of the node (docs/decisions.md, "One clock"): the time of the hardware, plus the time
// for which the machine was suspended. chrony changes the speed of all other clocks by up to 8 %.
//
// CLOCK_BOOTTIME is ahead of CLOCK_MONOTONIC by the time of the suspensions. A thread that stands
// still between the two readings sees less, and never more, so the longest time is the right one.
static int64_t now_us(void) {
  static int64_t longest = INT64_MIN;
  const int64_t boot = time_of(CLOCK_BOOTTIME);
  const int64_t seen = boot - time_of(CLOCK_MONOTONIC);
  int64_t known = __atomic_load_n(&longest, __ATOMIC_SEQ_CST);
  while (known < seen) known = __sync_val_compare_and_swap(&longest, known, seen);
  return time_of(CLOCK_MONOTONIC_RAW) + known;
}

// Sets the timer that kills this process. 0 stops it.
//
// No timer has the clock of now_us(), and the kernel lets CLOCK_BOOTTIME run up to 10 % slow
// (adjtimex(2), ADJ_TICK). So the timer gets 9/10 of the time that is left, and is never late, even
// if the process is stopped. The thread of the election sets it again before that.
static void set_timer(const ddg_election* e, int64_t at) {
  const int64_t boot = time_of(CLOCK_BOOTTIME);  // first: a delay then makes the timer early
  const int64_t end = at == 0 ? 0 : boot + (at - sooner(at, now_us())) * 9 / 10;
  const struct itimerspec when = {{0, 0}, {end / (1000 * MS), end % (1000 * MS) * 1000}};
  timer_settime(e->timer, TIMER_ABSTIME, &when, NULL);
}

// In the first process of a container the kernel ignores a SIGKILL that comes from inside.
static void end_process(int number) {
  (void)number;
  _exit(128 + SIGKILL);
}

static void give(const char* name);

// Tells the program, the kernel and ddg_goes_on() what has changed. Call it before each unlock.
static void settle(ddg_election* e) {
  struct rules* const r = &e->rules;
  if (is_in_memory(e)) give(r->name);
  // The first of these is written first, and read last. So nobody takes the time of a new turn for
  // that of an old one.
  __atomic_store_n(&e->token, r->token, __ATOMIC_SEQ_CST);
  __atomic_store_n(&e->good_until, good_until(r), __ATOMIC_SEQ_CST);
  if (e->kills) set_timer(e, over_at(r));
  if (r->has_news) eventfd_write(e->changed, 1);
  r->has_news = 0;
}

// Gives a name without a node to the next election in turn, if none has it.
static void give(const char* name) {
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
  settle(next);
}

// ---- The thread of an election.

static void hang_up(ddg_election* e, int64_t retry_at) {
  if (e->line >= 0) close(e->line);
  e->line = -1;
  e->is_greeted = 0;
  e->heard_size = 0;
  e->retry_at = retry_at;
}

// The node may have restarted. A program that has the name must find it before its time is over.
static void try_later(ddg_election* e, int64_t now) {
  hang_up(e, now + (e->rules.until != 0 ? 10 * MS : e->pause));
  if (e->pause < 1000 * MS) e->pause *= 2;
}

// The kernel takes such a short text whole, or the node does not read.
static int say(const ddg_election* e, const char* line) {
  const size_t size = strlen(line);
  return send(e->line, line, size, MSG_NOSIGNAL) == (ssize_t)size;
}

static void dial(ddg_election* e, int64_t now) {
  char hello[line_max];
  write_hello(&e->rules, hello);
  hang_up(e, now + 2000 * MS);
  while (e->place < places_max && e->places[e->place][0] != '\0') {
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    strcpy(at.sun_path, e->places[e->place++]);
    e->line = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    const struct sockaddr* const any = (const struct sockaddr*)&at;
    if (e->line >= 0 && connect(e->line, any, sizeof at) == 0 && say(e, hello)) return;
    hang_up(e, e->retry_at);
  }
  e->place = e->is_refused = 0;
  try_later(e, now);
  if (e->rules.until == 0) {
    snprintf(e->rules.why, line_max, "no node is listening on %s; start one with `duckduckgoose`",
             e->places[0]);
  }
}

static void hear(ddg_election* e, int64_t now, const char* line) {
  char type[line_max] = "";
  copy_text(line, "type", type);
  if (strcmp(type, "node") != 0) {
    if (e->is_greeted) read_line(&e->rules, now, line);
    return;
  }
  e->place = 0;
  const char* const versions = value_of(line, "protocol");
  const int is_known = versions != NULL && *versions == '[' && strtol(versions + 1, NULL, 10) <= 1;
  if (!is_known) strcpy(e->rules.why, "the duckduckgoose library is too old for the local node");
  e->is_refused = !is_known || copy_text(line, "refused", e->rules.why);
  if (e->is_refused) {
    e->rules.has_news = 1;
    hang_up(e, now + 5000 * MS);
    return;
  }
  if (e->rules.until == 0) e->rules.why[0] = '\0';
  e->is_greeted = 1;
  e->pause = 50 * MS;
  e->rules.ask_at = 0;
}

static void read_lines(ddg_election* e, int64_t now) {
  const ssize_t size = recv(e->line, e->heard + e->heard_size, sizeof e->heard - e->heard_size, 0);
  if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
  e->heard_size += size > 0 ? (size_t)size : 0;
  size_t done = 0;
  char* end = NULL;
  while (e->line >= 0 && (end = memchr(e->heard + done, '\n', e->heard_size - done)) != NULL) {
    *end = '\0';
    hear(e, now, e->heard + done);
    done = (size_t)(end + 1 - e->heard);
  }
  if (e->line < 0) return;
  e->heard_size -= done;
  memmove(e->heard, e->heard + done, e->heard_size);
  if (size <= 0 || e->heard_size == sizeof e->heard) try_later(e, now);
}

static void* speak(void* election) {
  ddg_election* const e = election;
  struct rules* const r = &e->rules;
  lock();
  while (1) {
    int64_t now = now_us();
    lapse(r, now);
    if (!e->is_greeted && now >= e->retry_at) dial(e, now);
    if (e->is_greeted && now >= r->ask_at) {
      char ask[line_max];
      write_ask(r, now, ask);
      if (!say(e, ask)) try_later(e, now);
    }
    settle(e);
    if (e->leaves) break;
    int64_t next = sooner(lapses_at(r), e->is_greeted ? r->ask_at : e->retry_at);
    // set_timer() must run again when half of the time is over, or else the timer kills early.
    const int64_t over = sooner(r->until, r->last);
    if (e->kills && over > now) next = sooner(next, (now + over) / 2);
    struct pollfd ends[] = {{e->poked, POLLIN, 0}, {e->line, POLLIN, 0}};
    unlock();
    const int64_t pause = next > now ? (next - now) / MS + 1 : 0;
    poll(ends, 2, next == NEVER ? -1 : (int)sooner(pause, INT_MAX));
    lock();
    now = now_us();
    lapse(r, now);
    eventfd_t pokes = 0;
    if (ends[0].revents != 0) eventfd_read(e->poked, &pokes);
    if (ends[1].revents != 0) read_lines(e, now);
  }
  unlock();
  return NULL;
}

// ---- The functions of the header.

// A child of fork() has no threads and no timers of its parent, and so no turn. The child closes
// the lines, because the node would take an open one for a sign that a dead parent still waits.
static void in_child(void) {
  for (ddg_election* e = elections; e != NULL; e = e->next) {
    hang_up(e, NEVER);
    end_turn(&e->rules);
    strcpy(e->rules.why, "this election belongs to the parent process; join again after fork()");
    e->good_until = e->kills = 0;
    e->is_inherited = 1;
    // ddg_fd() keeps its number, but gets a new file: the child must not read the parent's news.
    close(e->poked);
    e->poked = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
    dup3(e->poked, e->changed, O_CLOEXEC);
  }
  elections = NULL;
  unlock();
}
static void watch_forks(void) { pthread_atfork(lock, unlock, in_child); }

static int is_name(const char* name) {
  static const char letters[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-";
  const size_t size = strspn(name, letters);
  return size > 0 && size <= 64 && name[size] == '\0' && strchr("._-", name[0]) == NULL;
}

// Writes down where the node may listen. 0: `where` is wrong.
static int find_places(ddg_election* e, const char* where) {
  static const struct {
    const char *variable, *before, *after;
  } folders[] = {{"XDG_RUNTIME_DIR", "/duckduckgoose/", ".sock"},
                 {"DUCK_DATA", "", "/runners.sock"},
                 {"XDG_STATE_HOME", "/duckduckgoose/", "/runners.sock"},
                 {"HOME", "/.local/state/duckduckgoose/", "/runners.sock"}};
  const char* const its = getenv("DUCK_NAME");
  if (where != NULL && strcmp(where, "memory") == 0) return 1;
  if (where == NULL && its != NULL && strcmp(its, e->rules.name) == 0) where = getenv("DUCK_LINE");
  if (where == NULL) where = getenv("DUCK_PORT");
  if (where == NULL) where = "4001";
  if (*where == '/') return (size_t)snprintf(e->places[0], path_max, "%s", where) < path_max;
  const long number = strspn(where, "0123456789") == strlen(where) ? strtol(where, NULL, 10) : 0;
  if (number < 1 || number > 65535) return 0;
  snprintf(e->places[0], path_max, "/run/duckduckgoose/%s.sock", where);
  for (int i = 0, count = 1; i < 4; ++i) {
    const char* const folder = getenv(folders[i].variable);
    if (folder == NULL || *folder != '/') continue;
    const char* const port = *folders[i].before == '\0' ? "" : where;
    const int size = snprintf(e->places[count], path_max, "%s%s%s%s", folder, folders[i].before,
                              port, folders[i].after);
    if (size >= path_max) e->places[count][0] = '\0';  // too long for a socket
    if (size < path_max) ++count;
  }
  return 1;
}

// Takes over the name and the options. Returns the rule that they break. NULL: they are right.
static const char* configure(ddg_election* e, const char* name, const ddg_options* its) {
  if (name == NULL) return "no service name was given, and DUCK_NAME is not set";
  if (!is_name(name)) {
    return "a service name must be 1 to 64 letters, digits or ._- and start with a letter or digit";
  }
  if (its->priority < 0 || its->priority > 255) return "priority must be between 1 and 255";
  if (its->stop_ms < 0) return "the stop time must not be negative";
  if (memcmp(its->reserved, usual.reserved, sizeof usual.reserved) != 0) return "reserved is not 0";
  strcpy(e->rules.name, name);
  e->rules.priority = its->priority != 0 ? its->priority : 100;
  e->rules.alone = its->alone;
  e->rules.stop = (its->stop_ms != 0 ? its->stop_ms : 8000) * MS;
  if (find_places(e, its->where)) return NULL;
  return "`where` (or DUCK_PORT) must be the local node's port without a host, such as 4001, "
         "or the absolute path of its socket (at most 107 bytes)";
}

// The timer that kills this process. 0: the system gives none.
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

// Signals are for the threads of the program, except for the one that ends it.
static int start_thread(ddg_election* e) {
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  if (getpid() == 1) sigdelset(&all, SIGRTMAX);
  pthread_sigmask(SIG_SETMASK, &all, &before);
  const int error = pthread_create(&e->thread, NULL, speak, e);
  pthread_sigmask(SIG_SETMASK, &before, NULL);
  return error == 0;
}

static void release(ddg_election* e) {
  lock();
  ddg_election** at = &elections;
  while (*at != NULL && *at != e) at = &(*at)->next;
  if (*at == e) *at = e->next;
  hang_up(e, NEVER);
  unlock();
  if (e->kills) timer_delete(e->timer);
  if (e->changed >= 0) close(e->changed);
  if (e->poked >= 0) close(e->poked);
  free(e);
}

ddg_election* ddg_join(const char* name, const ddg_options* options) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  const ddg_options* const its = options != NULL ? options : &usual;
  pthread_once(&once, watch_forks);
  ddg_election* const e = calloc(1, sizeof *e);
  if (e == NULL) return NULL;
  struct rules* const r = &e->rules;
  e->line = e->changed = e->poked = -1;
  int error = EINVAL;
  join_error = configure(e, name != NULL ? name : getenv("DUCK_NAME"), its);
  if (join_error != NULL) goto failed;
  if (getrandom(r->mark, sizeof r->mark, GRND_NONBLOCK) < 0) r->mark[0] = (uint64_t)getpid();
  e->pause = 50 * MS;
  e->retry_at = NEVER;
  e->changed = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  e->poked = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
  error = errno;
  if (e->changed < 0 || e->poked < 0) goto failed;
  error = EAGAIN;
  if (!its->no_kill && !is_in_memory(e) && !make_timer(e)) goto failed;
  lock();
  e->next = elections;
  elections = e;
  if (!is_in_memory(e)) dial(e, now_us());  // so ddg_why() knows at once if no node runs
  const int is_started = r->wants = start_thread(e);
  settle(e);
  unlock();
  if (is_started) return e;
failed:
  release(e);
  errno = error;
  return NULL;
}

// Between these two nothing changes but by the caller.
static void begin(ddg_election* e) {
  lock();
  lapse(&e->rules, now_us());
}
static void end(ddg_election* e) {
  settle(e);
  unlock();
}

int ddg_wait(ddg_election* e, int timeout_ms, uint64_t* token) {
  struct rules* const r = &e->rules;
  const int64_t until = timeout_ms < 0 ? NEVER : now_us() + timeout_ms * MS;
  if (e->is_inherited && until == NEVER) return 0;  // no turn would ever end the wait
  while (1) {
    begin(e);
    eventfd_t ignored = 0;
    eventfd_read(e->changed, &ignored);  // before it looks, so that it misses nothing
    const int is_woken = __atomic_exchange_n(&e->is_woken, 0, __ATOMIC_SEQ_CST);
    const int begins = r->until != 0 && !r->begun && !is_woken;
    if (begins) {
      fetch_turn(r);
      *token = r->token;
    } else if (r->until != 0 && !r->begun) {
      r->has_news = 1;  // for the next call
    }
    if (!r->wants) {
      r->wants = 1;
      r->ask_at = 0;
      eventfd_write(e->poked, 1);
    }
    const int is_over = r->begun || is_woken || now_us() >= until;
    end(e);
    if (is_over) return begins;
    struct pollfd change = {e->changed, POLLIN, 0};
    const int64_t left = until - now_us();
    poll(&change, 1, until == NEVER ? -1 : left > 0 ? (int)sooner(left / MS + 1, INT_MAX) : 0);
  }
}

int ddg_goes_on(ddg_election* e, uint64_t token) {
  const int64_t until = __atomic_load_n(&e->good_until, __ATOMIC_SEQ_CST);
  const int is_present = __atomic_load_n(&e->token, __ATOMIC_SEQ_CST) == token;
  if (!is_present || until == 0) return 0;
  if (now_us() < until) return 1;
  // Unless the node has prolonged the turn just now, lapse() ends it, so that no later answer does.
  begin(e);
  const int goes_on = e->rules.token == token && good_until(&e->rules) != 0;
  end(e);
  return goes_on;
}

int ddg_left_ms(ddg_election* e, uint64_t token) {
  begin(e);
  const int64_t left = e->rules.token == token ? over_at(&e->rules) - now_us() : 0;
  end(e);
  return left > 0 ? (int)sooner(left / MS, INT_MAX) : 0;
}

void ddg_stopped(ddg_election* e, uint64_t token) {
  begin(e);
  if (e->rules.begun && e->rules.token == token) {
    end_turn(&e->rules);
    eventfd_write(e->poked, 1);
  }
  end(e);
}

int ddg_fd(ddg_election* e) { return e->changed; }

void ddg_wake(ddg_election* e) {
  const int error = errno;
  __atomic_store_n(&e->is_woken, 1, __ATOMIC_SEQ_CST);
  eventfd_write(e->changed, 1);
  errno = error;
}

size_t ddg_why(ddg_election* e, char* text, size_t size) {
  if (e == NULL) return (size_t)snprintf(text, size, "%s", join_error != NULL ? join_error : "");
  const char* why = "still acquiring the service; wait again with a non-zero timeout";
  begin(e);
  if (e->rules.begun || e->rules.why[0] != '\0') why = e->rules.why;
  const int length = snprintf(text, size, "%s", why);
  if (e->is_refused) errno = EACCES;
  end(e);
  return (size_t)length;
}

size_t ddg_goose(ddg_election* e, char* text, size_t size) {
  begin(e);
  const int length = snprintf(text, size, "%s", e->is_inherited ? "" : e->rules.goose);
  end(e);
  return (size_t)length;
}

void ddg_leave(ddg_election* e) {
  if (e == NULL) return;
  begin(e);
  e->rules.wants = 0;
  end_turn(&e->rules);
  e->leaves = 1;
  eventfd_write(e->poked, 1);
  end(e);
  if (!e->is_inherited) pthread_join(e->thread, NULL);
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
  if (holder != NULL) settle(holder);
  unlock();
}

void ddg_memory_lose(const char* name) {
  lock();
  ddg_election* const holder = holder_of(name);
  if (holder != NULL) {
    holder->rules.until = now_us();
    lapse(&holder->rules, holder->rules.until);
    settle(holder);
  }
  unlock();
}
