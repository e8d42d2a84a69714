/* --init writes a first test into the current folder. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_INIT_H
#define OCTO_SIM_MAIN_INIT_H

#include "sim/main/arguments.h"
#include "sim/run/result.h"

#define SIM_INIT_KINDS "server, cluster, queue, store, client, compose, machine or engine"

/* sim_init writes all files and prints the next command, or it writes none and says why. */
enum sim_exit sim_init(const struct sim_program *program);

#endif
