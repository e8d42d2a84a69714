/* Lines on standard error: time, level, what, key=value ... Private to shim/.
 *
 *     2026-12-17T22:19:30.123Z warning peer-down node=2
 *
 * Text from outside goes through octo_log_quote. No key, password or value is ever logged. */
#ifndef OCTO_SHIM_SYSTEM_LOG_H
#define OCTO_SHIM_SYSTEM_LOG_H

#include "server/server.h"

/* octo_log writes a line unless its level is above the one that is set. `what` is a literal; of the
 * same one at most 10 lines go out in 10 seconds: the next one says how many were left out
 * (left-out=N). It never waits: when nobody reads standard error, lines are lost. */
void octo_log(enum octo_shim_level level, const char *what, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* octo_log_level sets what is logged; OCTO_SHIM_INFO at first. octo_logged: whether level is. */
void octo_log_level(enum octo_shim_level level);
bool octo_logged(enum octo_shim_level level);

/* octo_log_json has lines written as JSON objects: time, level, event, and what the words say. */
void octo_log_json(bool json);

#endif
