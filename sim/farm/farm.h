/* This is the public interface of the farm, which runs many simulations on all cores and stores
 * each result as a row in a database.
 *
 *     job (scenarios, seeds, shard) -> workers (one process per core) -> SQLite -> report
 */
#ifndef OCTO_FARM_FARM_H
#define OCTO_FARM_FARM_H

#include "kernel/kernel.h"

OCTO_C_BEGIN

/* octo_farm_main runs the program octo-farm for your state machine. It parses argv, performs the
 * runs or writes a report, and returns the exit status:
 * - 0: all properties held, or --known lists every failure.
 * - 1: a property was violated.
 * - 2: the usage or the input was invalid.
 * - 3: the farm itself failed.
 * - 4: more checks were undecided than the limit allows. */
int octo_farm_main(int argc, char **argv, const struct octo_machine *machine);

/* octo_farm_use adds the subcommand `farm` to a program that uses octo_sim_main. The subcommand
 * runs octo_farm_main, and the commands that it prints to reproduce a run name that program. A
 * program that is linked with the flags of the package octo-farm has the subcommand without this
 * call. Others make the call before octo_sim_main. */
void octo_farm_use(void);

OCTO_C_END

#endif
