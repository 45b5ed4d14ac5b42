/* Waits for a name such as "mail". One program of a cluster has a name at a time. C99, Linux.
 *
 * Times are milliseconds. Threads may call all functions at the same time, except ddg_leave(). Only
 * ddg_wait() waits: end it by ddg_wake(), not by pthread_cancel(). The library never calls the
 * program.
 *
 * A child of fork() never gets a turn from an election of its parent. It may join by itself. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct ddg_election ddg_election;

/* Zero means the usual value. */
typedef struct ddg_options {
  /* "4002": the node of this machine with that port. Usually it is DUCK_PORT, or else 4001.
   * "/a/b.sock": the node that listens there. "memory": a test without a node. */
  const char* where;
  /* 1 to 255, usually 100. A free name goes to the program with the highest one. */
  int priority;
  /* How long the program may need to stop when the name moves. Usually 8000. */
  int stop_ms;
  /* 1: the kernel does not kill this process when its time is over. */
  int no_kill;
  /* 1: this program never starts others, so the next one may begin as soon as it is dead. */
  int alone;
  /* Must be zero. */
  intptr_t reserved[4];
} ddg_options;

/* Wants the name from now on, so call it when the program is ready to work. It returns at once,
 * also if no node runs yet. `options` may be NULL. If `name` is NULL, it is DUCK_NAME. The program
 * that has set DUCK_NAME may set DUCK_LINE, too: its own socket for this name.
 *
 * A name has 1 to 64 letters, digits, '.', '_' and '-', and begins with a letter or a digit. "Mail"
 * is another name than "mail".
 *
 * NULL: see errno. EINVAL: a wrong name or option, and ddg_why(NULL, ...) in this thread says
 * which. ENOMEM, EMFILE, EAGAIN: the system gives no memory, file, timer or thread. */
ddg_election* ddg_join(const char* name, const ddg_options* options);

/* Waits for the next turn: the time for which this program has the name.
 *
 * 1: it begins now, and *token is higher than in all turns before, on all machines. 0: timeout_ms
 * is over (-1 never is), ddg_wake() was called, or this program has a turn already. Each turn is
 * returned once. If the program does not fetch it within stop_ms, another one gets the name.
 *
 * A timeout of 0 does not wait for the node, so right after ddg_join() even a free name gives 0. In
 * a child of fork(), -1 gives 0 at once. */
int ddg_wait(ddg_election* election, int timeout_ms, uint64_t* token);

/* 1: the work may go on. 0: finish it, and call ddg_stopped(). A 0 never becomes a 1 again. Ask as
 * often as you like: it costs 0.1 us, and no system call. */
int ddg_goes_on(ddg_election* election, uint64_t token);

/* How long the program may still act if nothing prolongs its time: a good timeout for requests.
 * 0: it must not act any more. */
int ddg_left_ms(ddg_election* election, uint64_t token);

/* All work of this turn has ended, also that of child processes. Another program may begin at once.
 * An old token changes nothing. */
void ddg_stopped(ddg_election* election, uint64_t token);

/* For event loops: readable when something has changed, until the next ddg_wait(). Do not read it
 * or close it. */
int ddg_fd(ddg_election* election);

/* Ends the ddg_wait() that is under way, or else the next one. A signal handler may call it, but no
 * other function. */
void ddg_wake(ddg_election* election);

/* These two copy a text with a zero at its end, and return its full length, which is below 4096.
 *
 * ddg_why(): why there is no turn, or why it ends, for people. It is empty only while a turn goes
 * on. It sets errno to EACCES if the node refuses this program, for example because of its user.
 *
 * ddg_goose(): the node whose machine has the name, such as "b:4001". Empty: not known. */
size_t ddg_why(ddg_election* election, char* text, size_t size);
size_t ddg_goose(ddg_election* election, char* text, size_t size);

/* Gives up the name for good, and frees everything. All work must have ended, and no other call may
 * be under way. NULL does nothing. */
void ddg_leave(ddg_election* election);

/* For tests, with `where` "memory": the elections of this process get the name in turn. There is no
 * node, and nobody is killed.
 *
 * ddg_memory_move(): another one is to get the name. ddg_memory_lose(): the time is over now. */
void ddg_memory_move(const char* name);
void ddg_memory_lose(const char* name);

#ifdef __cplusplus
}
#endif
