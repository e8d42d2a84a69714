/* --pack, for the simulator and the minimizer. Private to sim/. */
#ifndef OCTO_SIM_MAIN_RUN_PACK_H
#define OCTO_SIM_MAIN_RUN_PACK_H

#include "sim/min/min.h"

/* sim_pack_begin opens the file, and starts logging the inputs of runs. sim_pack_end writes the
 * bundle of a plan whose run has this trace hash, and lists the private files on `listing`. If they
 * return false, they have complained as the program `name`, and have dropped the output. */
bool sim_pack_begin(const char *name, const struct octo_sim_options *options, const char *path,
                    struct save *output) OCTO_MUST_USE;
bool sim_pack_end(const char *name, const struct octo_plan *plan, uint64_t hash, bool with_secrets,
                  struct save *output, FILE *listing) OCTO_MUST_USE;

#endif
