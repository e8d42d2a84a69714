/* Records why a process is dying in a user's callback: a signal, exit(), an assertion, an
 * exception, a sanitizer, or the limit on a callback's CPU time. Private to sim/. */
#ifndef OCTO_SIM_RUN_ISOLATION_CRASH_CAUSE_H
#define OCTO_SIM_RUN_ISOLATION_CRASH_CAUSE_H

#include "sim/world/trap.h"

#define SIM_CRASH_CAUSE_FRAMES       48u
#define SIM_CRASH_CAUSE_DETAIL_BYTES 64u

enum sim_cause {
    SIM_CAUSE_SIGNAL = 1,
    SIM_CAUSE_STACK,
    SIM_CAUSE_ASSERT,    /* detail: the expression */
    SIM_CAUSE_EXCEPTION, /* detail: the mangled type */
    SIM_CAUSE_SANITIZER, /* detail: the kind of error, if it is known */
    SIM_CAUSE_EXIT,
    SIM_CAUSE_LOOP,
};

/* The dying process writes this, usually into memory that it shares with its parent. */
struct sim_crash_cause {
    volatile struct trap_call call;
    volatile uint64_t longest_ns; /* CPU time of the longest call that returned, within 20 ms */
    bool flushed;                 /* the process flushed its streams before it died */

    uint64_t serial; /* of the call that the following fields describe */
    enum sim_cause cause;
    int signal;
    char detail[SIM_CRASH_CAUSE_DETAIL_BYTES];
    void *frames[SIM_CRASH_CAUSE_FRAMES]; /* the stack, innermost first; unused ones are NULL */
};

/* A function that reports a death from a signal handler. */
typedef void sim_crash_cause_report(const struct sim_crash_cause *death);

/* sim_crash_cause_watch installs the signal handlers and has them write to *into, which must stay
 * valid until the next call. With `reporter`, a fatal signal is reported and then passed to the
 * previous handler, such as a sanitizer's. With NULL, the process exits as soon as the cause is
 * recorded. */
void sim_crash_cause_watch(struct sim_crash_cause *into, sim_crash_cause_report *reporter);

/* sim_crash_cause_limit limits each later callback to this much CPU time; 0 removes the limit.
 * Beyond it the process exits or, with `stop`, raises SIGTRAP for a debugger. It uses
 * ITIMER_VIRTUAL. */
void sim_crash_cause_limit(uint64_t limit_ns, bool stop);

/* sim_crash_cause_sanitized says whether the program is linked with a sanitizer. */
bool sim_crash_cause_sanitized(void);

/* sim_crash_cause_text describes a cause in a few words, such as "segmentation fault". It is
 * async-signal-safe. */
const char *sim_crash_cause_text(enum sim_cause cause, int signal);

#endif
