/* Reports the process's state to a service manager, with the protocol of sd_notify(3). Private to
 * shim/. */
#ifndef OCTO_SHIM_SYSTEM_NOTIFY_H
#define OCTO_SHIM_SYSTEM_NOTIFY_H

#include <stdint.h>

/* octo_notify sends a state such as "READY=1", if NOTIFY_SOCKET is set. It never blocks. */
void octo_notify(const char *state);

/* octo_watchdog_ms returns the interval at which the process should send "WATCHDOG=1", or 0. */
uint64_t octo_watchdog_ms(void);

#endif
