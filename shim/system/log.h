/* Lines on standard error: time, level, what, key=value ... Private to shim/.
 *
 *     2026-12-17T22:19:30.123Z warning peer-down node=2
 *
 * Text from outside goes through octo_log_quote. No key, password or value is ever logged. */
#ifndef OCTO_SHIM_SYSTEM_LOG_H
#define OCTO_SHIM_SYSTEM_LOG_H

#include "server/server.h"

/* octo_log writes a line unless its level is above the configured one. `what` must be a literal. At
 * most 10 lines with the same `what` are written in 10 seconds, and the next one says how many were
 * suppressed (left-out=N). It never blocks, so lines are lost if standard error is not read. */
void octo_log(enum octo_shim_level level, const char *what, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* octo_log_level sets the log level, which is OCTO_SHIM_INFO at first. octo_logged returns true if
 * `level` is logged. */
void octo_log_level(enum octo_shim_level level);
bool octo_logged(enum octo_shim_level level);

/* octo_log_json switches to JSON objects, with the members time, level, event, and one for each
 * key=value. */
void octo_log_json(bool json);

#endif
