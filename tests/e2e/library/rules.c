#define _GNU_SOURCE 1  // NOLINT(bugprone-reserved-identifier)
#include "rules.h"

#include <poll.h>
#include <time.h>

// Gives the library clocks that a test can advance, and a timer that does not kill the process.
static int64_t ahead[CLOCK_BOOTTIME + 1];
static int64_t timer_end;
static int pause_ms;

static int fake_clock_gettime(clockid_t clock, struct timespec* time) {
  clock_gettime(clock, time);
  time->tv_sec += __atomic_load_n(&ahead[clock], __ATOMIC_SEQ_CST);
  return 0;
}
static int fake_timer_settime(timer_t timer, int flags, const struct itimerspec* when, void* old) {
  (void)timer, (void)flags, (void)old;
  __atomic_store_n(&timer_end, when->it_value.tv_sec, __ATOMIC_SEQ_CST);
  return 0;
}
static int observed_poll(struct pollfd* ends, nfds_t count, int timeout_ms) {
  // Only an election's thread polls three descriptors.
  if (count == 3) __atomic_store_n(&pause_ms, timeout_ms, __ATOMIC_SEQ_CST);
  return poll(ends, count, timeout_ms);
}
#define poll observed_poll
#define clock_gettime fake_clock_gettime
#define timer_settime fake_timer_settime
#include "duckduckgoose.c"  // NOLINT(bugprone-suspicious-include)

// Advance CLOCK_MONOTONIC first, so that no other thread overestimates the time spent suspended.
void clocks_pass(int64_t hardware, int64_t corrected, int64_t suspended) {
  __atomic_add_fetch(&ahead[CLOCK_MONOTONIC], corrected, __ATOMIC_SEQ_CST);
  __atomic_add_fetch(&ahead[CLOCK_BOOTTIME], corrected + suspended, __ATOMIC_SEQ_CST);
  __atomic_add_fetch(&ahead[CLOCK_MONOTONIC_RAW], hardware, __ATOMIC_SEQ_CST);
}
int64_t timer_left(void) {
  struct timespec boot;
  clock_gettime(CLOCK_BOOTTIME, &boot);
  return __atomic_load_n(&timer_end, __ATOMIC_SEQ_CST) - boot.tv_sec;
}
int thread_pause_ms(void) { return __atomic_load_n(&pause_ms, __ATOMIC_SEQ_CST); }

struct rules* rules_for(const char* name, int64_t stop) {
  struct rules* const r = calloc(1, sizeof *r);
  if (r == NULL) abort();
  snprintf(r->name, sizeof r->name, "%s", name);
  r->priority = 100;
  r->stop = stop;
  r->wants = 1;
  return r;
}
void rules_free(struct rules* r) { free(r); }
void rules_set_delay(struct rules* r, int64_t delay) { set_delay(r, delay); }

void rules_hello(const struct rules* r, char line[4096]) { write_hello(r, line); }
void rules_greet(struct rules* r, const char* line) { read_hello(r, line); }
void rules_ask(struct rules* r, int64_t now, char line[4096]) { write_ask(r, now, line); }
void rules_read(struct rules* r, int64_t now, const char* line, int hangs) {
  read_message(r, now, line);
  if (r->until != 0 && !r->begun && !hangs) fetch_turn(r);
}
void rules_lapse(struct rules* r, int64_t now) { lapse(r, now); }
void rules_stopped(struct rules* r) { end_turn(r); }
int64_t rules_until(const struct rules* r) { return r->until; }
int64_t rules_good_until(const struct rules* r) { return good_until(r); }
int64_t rules_over_at(const struct rules* r) { return over_at(r); }
int64_t rules_ask_at(const struct rules* r) { return r->ask_at; }
uint64_t rules_token(const struct rules* r) { return r->token; }
const char* rules_why(const struct rules* r) { return r->why; }
const char* rules_goose(const struct rules* r) { return r->goose; }

void rules_hear(const char* line) {
  ddg_election* const e = calloc(1, sizeof *e);
  if (e == NULL) abort();
  e->socket_fd = -1;
  handle_message(e, 0, line);
  free(e);
}
