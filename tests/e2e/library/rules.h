/* The rules of library/duckduckgoose.c, which are static there. Times are microseconds. */
#pragma once
#include <stdint.h>
#ifdef __cplusplus
extern "C" {
#endif

/* A program that fetches each turn at once, unless it `hangs`. */
struct rules* rules_for(const char* name, int64_t stop);
void rules_free(struct rules*);
void rules_ask(struct rules*, int64_t now, char line[4096]);
void rules_read(struct rules*, int64_t now, const char* line, int hangs);
void rules_lapse(struct rules*, int64_t now);
void rules_stopped(struct rules*);
int64_t rules_until(const struct rules*); /* 0: there is no turn. */
int64_t rules_good_until(const struct rules*);
int64_t rules_over_at(const struct rules*);
uint64_t rules_token(const struct rules*);
const char* rules_why(const struct rules*);
void rules_hear(const char* line); /* as the first line of a node */

/* These two count seconds. The clocks of the library jump: the one of the hardware, those that
 * chrony corrects, and the one that also counts a suspension. */
void clocks_pass(int64_t hardware, int64_t corrected, int64_t suspended);
int64_t timer_left(void); /* until the kill, by CLOCK_BOOTTIME */

#ifdef __cplusplus
}
#endif
