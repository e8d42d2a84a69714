/* --gdb: a server for gdb's remote protocol. The runner that stands at the journey's position
 * (debug/travel.h) answers the packets, so nothing else runs meanwhile. Private to sim/programs/.
 */
#ifndef OCTO_SIM_PROGRAMS_GDB_GDB_H
#define OCTO_SIM_PROGRAMS_GDB_GDB_H

#include "sim/programs/debug/debug.h"

/* gdb_prepare precedes all runners. False: it has printed why there can be no session. */
bool gdb_prepare(const struct inspection *inspection) OCTO_MUST_USE;

/* gdb_session opens gdb on a process of a computer, and returns when gdb has ended. */
enum inspected gdb_session(const struct mark *stop, uint32_t computer);

#endif
