/* The meter enters the real CPU time and the stops of threads into the account of --cost
 * (sim/results/cost.h). It leaves no mark on a run, and does nothing without an account.
 * Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_METER_H
#define OCTO_SIM_PROGRAMS_LINUX_METER_H

#include <stdint.h>

struct cost_account;
struct process;
struct thread;

/* This ends the start of a command. If it never happens, all of its time counts as work. */
enum start_end { START_UNTIL_LISTEN = 1, START_UNTIL_INPUT, START_UNTIL_CONNECT };

/* meter_command precedes each start of a command. `owner` is as in linux_start_guest. It copies the
 * names, which are those of struct cost_names. */
void meter_command(struct cost_account *account, uint32_t owner, const char *name,
                   const char *detail, enum start_end end);

/* The first two surround the turn of a thread. meter_stop follows each tracer_run, and meter_exit
 * precedes tracer_kill. */
void meter_turn_begin(const struct thread *thread);
void meter_turn_end(void);
void meter_stop(const struct thread *thread);
void meter_exit(const struct process *process);

#endif
