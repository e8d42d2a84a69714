/* A world of whole servers, as its simulated clients and its operator see it.
 *
 * A world has the machines 1 .. options.node_count, which are world->hosts[]. Machine n has a disk,
 * a clock, settings and at most one server process.
 * The first cluster_founders machines begin the cluster. The others are spare.
 *
 * All handlers are constants of the program, and all contexts point into the world. A function of
 * this header never steps a server and never calls a handler before it returns, so every handler
 * may call every function.
 */
#ifndef OCTO_SIM_OCTO_SERVER_CLUSTER_H
#define OCTO_SIM_OCTO_SERVER_CLUSTER_H

#include "server/server.h"
#include "sim/world/socket.h"

/* ---- Connections ----------------------------------------------------------------------------- */

/* cluster_connect is sockets_connect for a port of a machine. The ADMIN port is local to it. */
struct socket *cluster_connect(struct octo_world *world, uint8_t actor, octo_node_id machine,
                               enum octo_port port, const struct socket_handler *handler,
                               void *context);

/* cluster_connection_context returns the context of the client's end of a server's connection, even
 * if the client has closed it. It returns NULL if the server has no such connection. */
void *cluster_connection_context(const struct octo_world *world, octo_node_id machine,
                                 octo_connection number);

/* ---- Library calls --------------------------------------------------------------------------- */

/* cluster_speaks_redis returns true if the servers are like octod, and false if they take calls.
 * cluster_listens returns true if they have CLIENT ports, which a user's service may have too. */
bool cluster_speaks_redis(const struct octo_world *world);
bool cluster_listens(const struct octo_world *world);

/* cluster_peer_port_open returns true while the process of a machine listens for peers. */
bool cluster_peer_port_open(const struct octo_world *world, octo_node_id id);

/* This receives the ANSWER, whose bytes are valid during the call. `answer` is NULL if the process
 * crashed first, which leaves the outcome unknown. */
typedef void call_handler(struct octo_world *world, void *context,
                          const struct octo_server_effect *answer);

/* cluster_call makes a call from a thread of the machine's process, with a copy of the command. It
 * returns false if no server has started there. Otherwise the handler is called exactly once. */
bool cluster_call(struct octo_world *world, octo_node_id id, enum octo_call_kind kind,
                  const uint8_t *command, uint32_t size, call_handler *handler, void *context);

/* cluster_call_context returns the context of the call in flight that has this token. */
void *cluster_call_context(const void *token);

/* ---- Machines -------------------------------------------------------------------------------- */

/* These are the configuration file, the key file and the identity file of a machine. A process
 * copies them when it starts, so they may be changed at any time. */
struct machine_settings {
    /* `options.nodes` points to `nodes`, of which `options.node_count` are in use. */
    struct octo_shim_options options;
    struct octo_shim_node nodes[OCTO_NODES_MAX];
    /* The machine has the addresses and the key pair with these numbers, which are at first its
     * own. A peer that dials an address reaches the process that listens there. */
    uint8_t address_of, key_of;
    uint32_t founders; /* The identity file records this. It is 0 for a node that joins. */
};

/* settings_tag returns what server_founders_tag would for a process with these settings. */
static inline uint8_t settings_tag(const struct machine_settings *settings)
{
    return (uint8_t)(0x80u | settings->founders);
}

struct machine_settings *cluster_settings(struct octo_world *world, octo_node_id machine);

/* cluster_defers_upgrade returns that option of a machine's settings. */
bool cluster_defers_upgrade(const struct octo_world *world, octo_node_id machine);
/* machines_may_lead returns the machines that are not set never to lead. All bare kernels may. */
uint32_t machines_may_lead(const struct octo_world *world);

/* cluster_node describes a node by the numbers (1 .. 255) of its addresses and its key pair. The
 * strings stay valid. */
struct octo_shim_node cluster_node(struct octo_world *world, octo_node_id id, uint8_t address_of,
                                   uint8_t key_of);

/* cluster_founders returns how many machines begin the cluster. Their processes start by
 * themselves, and their IDs are their numbers. A spare machine is disabled, has `joins` set and
 * lists the founders. It still needs an ID and an entry of its own. */
uint32_t cluster_founders(const struct octo_world *world);

/* The process of an enabled machine is started again after a crash or a stop. The fault schedule
 * does not start a disabled machine, and the end of a run does not wait for one.
 * cluster_start enables the machine and starts its process, unless one runs. cluster_stop disables
 * the machine and sends SIGTERM. cluster_kill disables it and sends SIGKILL. All three take effect
 * at the current virtual time, after the caller has returned. */
void cluster_start(struct octo_world *world, octo_node_id machine);
void cluster_stop(struct octo_world *world, octo_node_id machine);
void cluster_kill(struct octo_world *world, octo_node_id machine);
bool cluster_enabled(const struct octo_world *world, octo_node_id machine);

/* A reload has the password of the settings alone, or as one of two, as in a rotation. */
#define PASSWORD_OTHER "rotated"
enum passwords { PASSWORDS_ONE = 0, PASSWORDS_FIRST, PASSWORDS_SECOND, PASSWORDS_COUNT };

/* cluster_reload sends SIGHUP after a delay, if the machine's present process still runs then. The
 * process reads the `nodes` of the machine's settings at that time. */
void cluster_reload(struct octo_world *world, octo_node_id machine, enum passwords passwords,
                    octo_time_ns delay_ns);

/* cluster_failed returns true if the process of an enabled machine has exited with status 1, and
 * only cluster_start would start it again. */
bool cluster_failed(const struct octo_world *world, octo_node_id machine);

/* cluster_expect_stop reports that the process has accepted the command "stop", or has learned of
 * its removal. cluster_stop_requests counts these reports and the signals to the process. */
void cluster_expect_stop(struct octo_world *world, octo_node_id machine);
uint32_t cluster_stop_requests(const struct octo_world *world, octo_node_id machine);

/* cluster_server returns the server that runs on a machine, or NULL. It is for queries only. */
const struct octo_server *cluster_server(const struct octo_world *world, octo_node_id machine);

/* cluster_stopping returns true from the effect STOPPING until the process has ended. */
bool cluster_stopping(const struct octo_world *world, octo_node_id machine);

/* cluster_sizes returns the world's sizes. A machine may differ (host/varied.h). */
const struct octo_server_sizes *cluster_sizes(const struct octo_world *world);

/* ---- Observers ------------------------------------------------------------------------------- */

/* Each function may be NULL. */
struct cluster_observer {
    /* A kernel is about to make a step. */
    void (*kernel_steps)(struct octo_world *world, octo_node_id machine,
                         const struct octo_event *event);
    /* A kernel has made a step, and the oracles have judged it. The server has not yet seen the
     * effects. */
    void (*kernel_stepped)(struct octo_world *world, octo_node_id machine,
                           const struct octo_event *event, const struct octo_effects *effects);
    /* A server has emitted an effect, which is about to be executed. */
    void (*emitted)(struct octo_world *world, octo_node_id machine,
                    const struct octo_server_effect *effect);
    /* An allocation of the process is about to fail. */
    void (*allocation_failed)(struct octo_world *world, octo_node_id machine);
    /* A process has ended. `exit` is its effect EXIT, or NULL after a crash. */
    void (*process_ended)(struct octo_world *world, octo_node_id machine,
                          const struct octo_server_effect *exit);
};

/* cluster_observe adds one of at most four observers. */
void cluster_observe(struct octo_world *world, const struct cluster_observer *observer);

#endif
