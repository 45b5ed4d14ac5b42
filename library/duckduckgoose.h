/* Leader election for a service such as "mail". Only one program in a cluster holds a service at a
 * time. Requires C99 and Linux.
 *
 * If a turn must end and the program does not call ddg_stopped() in time, the kernel kills the
 * whole process, so that its work cannot overlap with the next program's. See `stop_ms`,
 * `takeover_delay_ms` and `no_kill`.
 *
 * If the process is killed, crashes or exits during a turn, its descendants are killed too, except
 * those that it started before it joined, and those with a session of their own (setsid()).
 *
 * Times are in milliseconds. All functions except ddg_leave() are thread-safe. Only ddg_wait() and
 * ddg_sleep() block: interrupt them with ddg_wake(), not with pthread_cancel(). The library has no
 * callbacks, and prints nothing unless `explain_kill` is set.
 *
 * A forked child never gets a turn from its parent's election, but it can call ddg_join()
 * itself. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct ddg_election ddg_election;

/* Zero selects the default. */
typedef struct ddg_options {
  /* "4002": the local node with that port. The default is DUCK_PORT, or else 4001.
   * "/a/b.sock": the node listening on that socket. "memory": no node, for tests. */
  const char* where;
  /* 1 to 255, default 100. A free service goes to the program with the highest priority. */
  int priority;
  /* How long the program gets to stop when the service moves. The default is 8000. */
  int stop_ms;
  /* 1: the kernel kills neither this process when its time runs out, nor its descendants. */
  int no_kill;
  /* 1: this program starts no other processes, so a successor can start as soon as it has died. */
  int alone;
  /* Lets the program finish a piece of work even if its lease expires. Use the longest piece plus a
   * tenth, and the same value in every replica. The maximum is 300000. A failover takes this much
   * longer, and stop_ms is raised to at least this value. See also ENOTSUP under ddg_why(). */
  intptr_t takeover_delay_ms;
  /* 1: just before the kernel kills this process, print the reason on standard error. */
  intptr_t explain_kill;
  /* 1: this program wants the service for as long as it runs, unlike a script that takes a lock.
   * The cluster then reports its deaths, and the service if no such program is left for a minute.
   */
  intptr_t stays;
  /* Must be zero. */
  intptr_t reserved[1];
} ddg_options;

/* Starts competing for the service `name`, so call it once the program is ready to work. Returns
 * immediately, even if no node is running yet. `options` can be NULL. If `name` is NULL, DUCK_NAME
 * is used. The process that sets DUCK_NAME can also set DUCK_LINE to the socket that it provides
 * for that service.
 *
 * A name consists of 1 to 64 letters, digits, '.', '_' and '-', and starts with a letter or digit.
 * Names are case-sensitive.
 *
 * On failure, returns NULL and sets errno. EINVAL: invalid name or option; call ddg_why(NULL, ...)
 * in the same thread for details. ENOMEM, EMFILE, EAGAIN: out of memory, file descriptors, timers
 * or threads. */
ddg_election* ddg_join(const char* name, const ddg_options* options);

/* If SIGTERM has its default action, makes the signal end this election's turn first, as a handover
 * does. The process dies of the signal once it has no such turn, or when stop_ms has elapsed. PID 1
 * exits with code 143 instead. A handler that the program installs later replaces all of this. */
void ddg_defer_sigterm(ddg_election* election);

/* Waits for the next turn: a period during which this program holds the service.
 *
 * Returns 1 when the turn starts; *token is then higher than in all earlier turns on any machine.
 * Returns 0 if timeout_ms has elapsed (-1 means no timeout), ddg_wake() was called, or this program
 * already has a turn. Each turn is returned once. If the program does not fetch it within stop_ms,
 * the service goes to another program.
 *
 * A timeout of 0 does not wait for the node, so right after ddg_join() it returns 0 even if the
 * service is free. In a forked child, a timeout of -1 returns 0 immediately. */
int ddg_wait(ddg_election* election, int timeout_ms, uint64_t* token);

/* 1: the work can continue. 0: finish it and call ddg_stopped(). Once the result is 0, it stays 0
 * for that token. Call this function as often as you like: it takes 0.1 us and makes no system
 * call. */
int ddg_goes_on(ddg_election* election, uint64_t token);

/* Pauses between two pieces of work, and then returns the result of ddg_goes_on(). Only the end of
 * the turn and ddg_wake() cut the pause short. A negative timeout_ms means no timeout. */
int ddg_sleep(ddg_election* election, uint64_t token, int64_t timeout_ms);

/* The same pause for event loops. Returns a new descriptor that becomes readable when ddg_sleep()
 * would be cut short, or -1 with errno set. Do not read from it. After the pause, close it and call
 * ddg_sleep() with a timeout of 0. */
int ddg_sleep_fd(ddg_election* election, uint64_t token);

/* How much longer the program is allowed to act if its lease is not renewed, including the takeover
 * delay. This is a good timeout for requests. 0: the program must no longer act. */
int ddg_left_ms(ddg_election* election, uint64_t token);

/* Tells the operator that this turn's work is failing, with a clause such as "the mail server is
 * unreachable". The problem appears in the status and the metrics until the turn ends, another text
 * replaces it, or NULL or "" clears it. Each report counts as one failure. It never ends the turn.
 *
 * Anyone can read the status, so keep secrets out of the text. Only its first 200 bytes are used,
 * and control characters and invalid UTF-8 are replaced. The report is ignored if the token is
 * stale, and under `run --warm`. */
void ddg_report_problem(ddg_election* election, uint64_t token, const char* text);

/* Tells the operator that an error has ended the latest turn, which counts like a crash during that
 * turn. Call it just before or after ddg_stopped(). A stale token is ignored. */
void ddg_report_crash(ddg_election* election, uint64_t token);

/* Reports that all of this turn's work has stopped, including that of child processes. Another
 * program can then start immediately. A stale token is ignored. */
void ddg_stopped(ddg_election* election, uint64_t token);

/* A descriptor for event loops. It becomes readable on any change, and stays readable until the
 * next ddg_wait(). Do not read from it or close it. */
int ddg_fd(ddg_election* election);

/* Interrupts the ddg_wait() in progress, or else the next one. It also interrupts every ddg_sleep()
 * in progress, or else the next one before that ddg_wait(). A sleep leaves the wake-up pending for
 * ddg_wait(). This is the only function that is safe to call from a signal handler. */
void ddg_wake(ddg_election* election);

/* Both functions copy a NUL-terminated string and return its full length, which is below 4096.
 *
 * ddg_why(): a human-readable reason why there is no turn, or why it is ending. It is empty only
 * while the work can continue. Sets errno to EACCES if the node rejects this program, for example
 * because of the user it runs as, and to ENOENT if no node has been reachable for 1.5 s.
 * ENOTSUP means that the program gets turns, but no takeover delay after its lease, because it runs
 * under `run --warm`.
 *
 * ddg_goose(): the node whose machine holds the service, such as "b:4001". With an external
 * store, it is the machine's name. Empty: unknown. */
size_t ddg_why(ddg_election* election, char* text, size_t size);
size_t ddg_goose(ddg_election* election, char* text, size_t size);

/* Gives up the service permanently, and makes every ddg_wait() return 0. All work must have
 * stopped. Other threads can keep using the election until ddg_leave(). */
void ddg_close(ddg_election* election);

/* Closes and frees the election. No other call can be in progress. Does nothing for NULL.
 *
 * exit() declines a turn that the program has not fetched, but _exit() does not. Call this function
 * first, or the node can take the exit for a crash. */
void ddg_leave(ddg_election* election);

/* For tests with `where` set to "memory", in which this process's elections take turns holding the
 * service. There is no node, and nothing is killed.
 *
 * ddg_memory_move() asks the holder to hand over. ddg_memory_lose() expires its lease now, and
 * skips any takeover delay. */
void ddg_memory_move(const char* name);
void ddg_memory_lose(const char* name);

#ifdef __cplusplus
}
#endif
