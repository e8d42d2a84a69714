/* Runs in which far more clients write than the cluster can serve (overload.c), or in which they
 * only seem to (burst.c). */
#ifndef OCTO_SIM_OCTO_SERVER_CLIENTS_OVERLOAD_H
#define OCTO_SIM_OCTO_SERVER_CLIENTS_OVERLOAD_H

#include "server/server.h"
#include "sim/world/world.h"

struct overload {
    uint8_t limit, placement; /* These are enums of overload.c. */
    /* Each phase began at this time, and has had this many acknowledgements. */
    struct overload_phase {
        octo_time_ns began;
        uint32_t acked;
    } peak, flood;
    octo_time_ns flood_at; /* All clients write from this time on. It is 0 before. */
    uint32_t acked, unknown;
    bool judged;
    uint32_t served[UINT8_MAX]; /* Each client has had this many acknowledgements since flood_at. */
};

/* overload_configure completes the swarm configuration, before the servers' settings are drawn. */
void overload_configure(struct octo_world *world);
/* overload_timeout_ns returns the request timeout of such a run. */
octo_time_ns overload_timeout_ns(const struct octo_world *world);
/* overload_disturbed returns true if a scenario has added faults, so that nothing is promised. */
bool overload_disturbed(const struct octo_world *world);

/* overload_paces returns true if the following functions direct the clients. */
bool overload_paces(const struct octo_world *world);
/* overload_holds returns true if the client must not begin an operation yet. */
bool overload_holds(const struct octo_world *world, uint32_t number);
/* overload_target sets the machine of a client, unless that one is down. */
void overload_target(const struct octo_world *world, uint32_t number, octo_node_id *machine);
octo_time_ns overload_next_start(struct octo_world *world, uint32_t number, bool failed);
/* overload_ended counts an outcome, and judges the run once the last operation has begun. */
void overload_ended(struct octo_world *world, uint32_t number, enum octo_fate outcome);

/* With FEATURE_BURST, the functions above pass on to these. */
void burst_configure(struct octo_world *world);
bool burst_holds(const struct octo_world *world);
octo_time_ns burst_next_start(const struct octo_world *world);
void burst_ended(struct octo_world *world, uint32_t number, enum octo_fate outcome);

#endif
