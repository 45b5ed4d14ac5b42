/* Exposes the static lease logic of library/duckduckgoose.c. Times are in microseconds. */
#pragma once
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif

/* Models a program that accepts each turn immediately, unless `hangs` is set. */
struct rules* rules_for(const char* name, int64_t stop);
void rules_free(struct rules*);
void rules_set_delay(struct rules*, int64_t delay);
void rules_hello(const struct rules*, char line[4096]);
void rules_greet(struct rules*, const char* line); /* Handles the node's first message. */
void rules_ask(struct rules*, int64_t now, char line[4096]);
void rules_read(struct rules*, int64_t now, const char* line, int hangs);
void rules_lapse(struct rules*, int64_t now);
void rules_stopped(struct rules*);
int64_t rules_until(const struct rules*); /* 0 if there is no turn. */
int64_t rules_good_until(const struct rules*);
int64_t rules_over_at(const struct rules*);
int64_t rules_ask_at(const struct rules*);
uint64_t rules_token(const struct rules*);
const char* rules_why(const struct rules*);
const char* rules_goose(const struct rules*);
void rules_hear(const char* line); /* Parses `line` as a node's first message. */

/* These two functions use seconds. clocks_pass() advances the library's clocks: the hardware clock,
 * the clocks that chrony adjusts, and the clock that also counts time spent suspended. */
void clocks_pass(int64_t hardware, int64_t corrected, int64_t suspended);
int64_t timer_left(void); /* Time until the kill timer fires, on CLOCK_BOOTTIME. */

int thread_pause_ms(void); /* The timeout with which an election's thread last went to sleep. */

#ifdef __cplusplus
}
#endif
