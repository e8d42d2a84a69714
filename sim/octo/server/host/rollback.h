/* A node starts on an older copy of its directory, or on one that was initialized again.
 *
 * Such a node breaks the assumptions of Raft, and Octo promises only to halt it where the leader
 * can witness the loss. The node therefore hears nobody but that leader, and only while the leader
 * is a witness. The oracles count its disk as lost, and do not see its steps.
 *
 * Some of these directories are not those that the peers knew: `init` has numbered a new one, or it
 * is left from another restore. The server must then keep the peers' messages from its kernel.
 *
 * A spare machine that takes itself for a founder is hidden from the oracles in the same way. Its
 * kernel must get no pre-vote while a member refuses its handshakes.
 */
#ifndef OCTO_SIM_OCTO_SERVER_HOST_ROLLBACK_H
#define OCTO_SIM_OCTO_SERVER_HOST_ROLLBACK_H

#include "sim/world/world.h"

struct rollback {
    bool active;
    bool booted;          /* The node has been ready on the older directory. */
    bool running;         /* Its present kernel has finished its boot. */
    octo_node_id witness; /* This machine leads `term`. */
    octo_term term;
    octo_index last;    /* The log of the older directory ends here at most. */
    enum octo_err halt; /* A process has exited with this reason. */

    uint32_t refusers;       /* These machines knew another directory of the node. */
    bool leftover;           /* The directory knows other ones of all members, and never halts. */
    octo_time_ns since;      /* The machine has got the directory at this time. */
    octo_node_id founder;    /* A false founder lists this machine as node 1, */
    octo_time_ns refusal_at; /* which has last refused the present process at this time, or 0. */

    /* The process of this incarnation has heard that a peer knew another directory of it. Its
     * kernel has since had so many timer events, each of which is followed by a chance to halt. */
    uint32_t disowned_in, timers;
};

/* rollback_copy copies the directory of a running machine. With `initialized`, the machine is to
 * get a new directory instead. The function returns false if the node is not suitable. */
bool rollback_copy(struct octo_world *world, octo_node_id machine, bool initialized);

/* rollback_begin puts that directory on the machine, which is down, if the leader would witness it.
 * Otherwise it returns false. rollback_cancel only discards the copy. */
bool rollback_begin(struct octo_world *world, octo_node_id machine, bool initialized);
void rollback_cancel(struct octo_world *world);

/* rollback_halt returns the reason once a process of the machine has halted and exited. Until then,
 * rollback_witnessed says whether that is still due. If it is not, rollback_abandon wipes the disk
 * of the machine, which must be down. */
enum octo_err rollback_halt(const struct octo_world *world, octo_node_id machine);
bool rollback_witnessed(const struct octo_world *world, octo_node_id machine);
void rollback_abandon(struct octo_world *world, octo_node_id machine);

/* rollback_found prepares a spare machine that is to start as a founder beside the member
 * `founder`. rollback_logged follows the log of a machine for which rollback_active returns true.
 */
void rollback_found(struct octo_world *world, octo_node_id machine, octo_node_id founder);
void rollback_logged(struct octo_world *world, octo_node_id machine, const char *fields);

/* rollback_tried returns true once a node that is not to halt has had time to meet its peers. */
bool rollback_tried(const struct octo_world *world, octo_node_id machine);

/* rollback_active returns true if the machine has a rolled-back directory. rollback_kernel_step
 * then takes the place of replica_kernel_step. */
bool rollback_active(const struct octo_world *world, octo_node_id machine);
void rollback_kernel_step(struct octo_world *world, octo_node_id machine, struct octo_node *node,
                          const struct octo_event *event, struct octo_effects *effects);

#endif
