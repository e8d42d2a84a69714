/* What drives the programs, and what its operations reach. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_CLIENTS_CLIENTS_H
#define OCTO_SIM_PROGRAMS_CLIENTS_CLIENTS_H

#include "sim/programs/clients/deliveries.h"
#include "sim/programs/clients/driver.h"
#include "sim/results/observations.h"
#include "sim/programs/clients/store.h"

#define COMPLAINT_BYTES 224u

struct client_side {
    uint32_t count;       /* of the clients' computers */
    struct driver driver; /* with `workload` */
    struct store_run store;
    struct deliveries deliveries;
    char last_error[COMPLAINT_BYTES]; /* of an operation, as service_complaint returns it */
    octo_time_ns last_error_at;
};

/* ---- participation.c: which clients and nodes take part -------------------------------------- */

/* An operation of a computer has succeeded at `node`, which is 0 if it is not known. Or it has not,
 * and `error` is one clean line that says why, or "". */
void service_succeeded(struct octo_world *world, uint32_t computer, octo_node_id node);
void service_failed(struct octo_world *world, uint32_t computer, const char *error);
/* service_received is the observer's `received`. service_heard returns the node from which a
 * computer has last got data, or 0 if that was not after the event `since`. */
void service_received(struct octo_world *world, uint32_t computer, uint32_t sender);
octo_node_id service_heard(const struct octo_world *world, uint32_t computer, uint64_t since);
/* These are the observer's `refused` and `unwatched`. */
void service_refused(struct octo_world *world, const char *what, const char *program);
void service_unwatched(struct octo_world *world, const char *program);
/* service_complaint returns a clause for the end of a reason, "; the last error, of c1 ...", or
 * "". */
const char *service_complaint(const struct octo_world *world, char text[COMPLAINT_BYTES]);
/* service_fault_missed says whether the scenario asks for a kind that has not occurred. */
bool service_fault_missed(const struct octo_world *world, enum octo_fault fault);
void service_observe(const struct octo_world *world, struct observations *out);

#endif
