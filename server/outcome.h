/* This header defines the outcomes of a request. The names call an outcome a "fate". */
#ifndef OCTO_SERVER_OUTCOME_H
#define OCTO_SERVER_OUTCOME_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

/* DONE and FORGOTTEN mean that the request took effect. UNKNOWN means that the outcome is
 * indeterminate. After any other outcome, the request has had no effect and never will. */
#define OCTO_FATES(F)                                                   \
    F(DONE, "done")                                                     \
    F(FORGOTTEN, "done, but its result is no longer known")             \
    F(UNKNOWN, "it is not known whether it took effect, or still will") \
    F(NO_LEADER, "no leader was found in time")                         \
    F(BUSY, "too much waits at the leader")                             \
    F(SESSIONS_FULL, "no room for another session")                     \
    F(TOO_LARGE, "longer than the cluster takes")                       \
    F(NO_SPACE, "the leader's disk is full")                            \
    F(NOT_READY, "this node starts, stops or has halted")

enum octo_fate {
    OCTO_FATE_NONE = 0,
#define OCTO_FATE_ENUM(name, text) OCTO_FATE_##name,
    OCTO_FATES(OCTO_FATE_ENUM)
#undef OCTO_FATE_ENUM
};

#define OCTO_FATE_COUNT (OCTO_FATE_NOT_READY + 1u)

/* octo_fate_text returns the text from the table and never NULL. octo_fate_word returns a one-word
 * name, such as "done" or "no-leader". Both strings are static. */
const char *octo_fate_text(enum octo_fate fate);
const char *octo_fate_word(enum octo_fate fate);

OCTO_C_END

#endif
