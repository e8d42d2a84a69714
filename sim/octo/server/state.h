/* The state of the server engine, and the calls between its files.
 *
 *     engine.c     the engine's table, and the check that the servers are at rest
 *     settings.c   what a seed selects: sizes, options, addresses and keys
 *     trace.c      the trace hash and the trace text
 *     host/        what the shim does for a real server: processes, connections, memory
 *     clients/     Redis clients, library calls, overloads, intruders, clones and old computers
 *     checks/      what a server promises its host, its peers and its clients
 *     operator/    the procedures of the manual
 *     backups/     init, backup, restore and recover
 */
#ifndef OCTO_SIM_OCTO_SERVER_STATE_H
#define OCTO_SIM_OCTO_SERVER_STATE_H

#include "sim/octo/message_list.h"
#include "sim/octo/replicas.h"
#include "sim/octo/server/host/datagrams.h"
#include "sim/octo/server/host/directory.h"
#include "sim/octo/server/host/heap.h"
#include "sim/octo/server/clients/overload.h"
#include "sim/octo/server/host/rollback.h"
#include "sim/octo/server/host/varied.h"
#include "vfs/pool/pool.h"

#define OBSERVERS_MAX              4u
/* The other details of SERVER decisions are in settings.c. */
#define SERVER_DETAIL_INTRUDER     64u
#define SERVER_DETAIL_LOG_ERASED   65u
#define SERVER_DETAIL_DIRECTORY    104u
#define SERVER_DETAIL_LATER        105u
#define SERVER_DETAIL_DISPLACED    106u
#define SERVER_DETAIL_RENUMBERED   107u
#define SERVER_DETAIL_HAS_KEY      108u
#define SERVER_DETAIL_CLONES       72u
#define SERVER_DETAIL_CLONE        73u
#define SERVER_DETAIL_TCP_ONLY     80u
#define SERVER_DETAIL_SMALL_MTU    81u
#define SERVER_DETAIL_DATAGRAM     98u /* This is the type of message in the keys of datagrams. */
#define SERVER_DETAIL_DIGESTS      112u
#define SERVER_DETAIL_CORRUPTED    113u
#define SERVER_DETAIL_APPLY_CRASH  114u
#define SERVER_DETAIL_APPLY_FAILS  115u
#define SERVER_DETAIL_APPLY_FAILED 116u
#define SERVER_DETAIL_SAVE_FAILS   117u
#define SERVER_DETAIL_SAVE_FAILED  118u
#define SERVER_DETAIL_SETTINGS     120u
#define PEER_PORT                  7000u

#define BULK_SILENCES 4u /* A connection for snapshots has this many times the idle timeout. */

/* This is a connection of a process, from ADOPT, LOOK_UP or CONNECT until CLOSE or CLOSED. */
struct connection {
    struct machine *machine;
    octo_connection number;
    struct socket *socket; /* This is NULL during a look-up. */
    struct timer timer;    /* This ends a look-up or a slow write. */
    uint8_t address;       /* A look-up finds this address, or none if it is 0. */
    bool stale;            /* The look-up finds an obsolete address first. */
    const uint8_t *bytes;  /* These belong to the write in flight. */
    uint32_t size;
    uint32_t written; /* The system has taken this many of them. */
    bool owed;        /* The server has begun a request of this client, and not written since. */
    bool abandoned;   /* Its other end had closed it when a stall of the process ended. */
    bool blocked;     /* The write waits for space in the buffers. */
    bool listed;      /* The connection is in the list `writes`. */
    /* The connection is breaking, and the system takes no more bytes until this time. */
    octo_time_ns stuck_until;
    struct connection *next;
};

struct call {
    struct call *next;
    call_handler *handler;
    void *context;
    enum octo_call_kind kind;
    uint32_t size;
    bool delivered;
    uint8_t bytes[]; /* These are the headroom and the command. */
};

struct monitor {
    struct octo_endpoint *endpoint;
    /* These are the streams that the transport dials, by slot and by their first lane. */
    struct dialed {
        octo_stream stream;
        octo_time_ns paid_until;
        octo_time_ns closed_at; /* This virtual time is 0 if a new attempt is not due. */
    } dialed[OCTO_NODES_MAX + 1][OCTO_LANE_COUNT];
    uint64_t unwritten; /* Bit n is set if stream n was given a message since its last WRITE. */
    /* In a trace, the kernel's latest step had this event and these effects. */
    uint64_t event;
    const struct octo_effects *effects;
};

/* The times are on the machine's clock. */
struct contract {
    enum octo_err halt;       /* The latest kernel that halted did so for this reason. */
    octo_time_ns halted_at;   /* This is the time of that halt, or of a later OPEN. */
    octo_time_ns restartable; /* A restart has been possible since this time, or it is 0. */
    octo_time_ns stop_by;     /* The shutdown may be cut short at this time. */
    bool listen_pending;      /* The server has emitted LISTEN, and had no TURN since the result. */
    bool eventful;            /* Something rare has happened since the last wait. */
    bool hurried;             /* The server got a SIGTERM during its shutdown. */
    octo_node_id leader;      /* The latest effect LEADER named this node. */
    octo_index applied;       /* The latest effect APPLIED named this entry. */
    uint32_t wakes;           /* This counts the times that the process has stopped waiting. */
    uint32_t idle_turns;      /* This many TURNs in a row had no effect and did not wait. */

    /* The server's reports have to agree with these (operator/metrics.c). */
    octo_time_ns began, halt_logged_at; /* The second is on the wall clock. */
    bool halt_logged;
    uint32_t clients_adopted, clients_refused;
    uint32_t answers[OCTO_FATE_COUNT];
    uint32_t iterations;
};

/* All of this is zeroed when a process starts. */
struct process {
    struct octo_server *server; /* This is NULL while no process runs. */
    struct machine_settings settings;
    uint32_t ports;          /* Bit n is set while the process listens at port n. */
    bool stopping;           /* The server has emitted STOPPING. */
    uint32_t stop_requests;  /* This counts the signals and commands that asked it to stop. */
    uint64_t identity_read;  /* This is the ID of the latest read of the identity file. */
    uint8_t listen_address;  /* The latest LISTEN named the address with this number. */
    bool unreadable;         /* Such reads fail until the directory is opened again. */
    bool open_failed;        /* The latest attempt to open the directory fails. */
    bool turn_due;           /* An event was delivered since the last TURN. */
    uint32_t disk_busy;      /* This many disk operations are in flight. */
    octo_time_ns now, wall;  /* The latest step had these times. */
    octo_time_ns deadline;   /* The last TURN returned this, on the machine's clock. */
    octo_time_ns stalled_at; /* It last ran again after a request timeout then, on that clock. */
    uint64_t effects;        /* This counts the effects so far, except for LOG. */
    struct socket *accepted; /* This is set during the step of an ACCEPTED, until ADOPT. */
    struct connection *writes, **writes_end; /* These await their WRITTEN. */
    struct call *calls;
    struct octo_server_effect exit; /* Its kind is 0 until the server emits EXIT. */

    struct directory_state directory;
    struct contract contract;
    uint64_t log_owed;     /* This sums up the lines that the present step has yet to log. */
    const char *log_event; /* This event has last changed that sum. */
    struct monitor monitor;
    struct octo_quic_endpoint *quic;
    octo_time_ns quic_paid_until[OCTO_NODES_MAX + 1]; /* See monitor_dial_paid. */
};

struct apply_crash {
    struct octo_apply_record record;   /* This stands for the file `applying`. */
    octo_index target;                 /* The process dies in the first entry from here on, */
    uint32_t left;                     /* and so do this many in all. */
    octo_index dying;                  /* It has died in this entry during the present step, */
    struct octo_apply_record at_death; /* when the record held this. */

    /* `times` processes of the node `owner` died in the entry at `index`, if that is not 0. */
    uint64_t owner, times;
    octo_index index;
    /* The kernel has traced APPLY_CRASHED, APPLY_RETRY and SNAPSHOT_FAILED. */
    bool named, announced, failed;
};

/* The local failures that the state machine of a kernel will report. */
struct apply_failure {
    octo_index target; /* apply fails in its first call from this entry on, unless it is 0. */
    /* compact fails in its call with this number, and freeze or snapshot in theirs; 0: never. */
    uint32_t compact_call, snapshot_call;
    uint64_t bits;      /* These select what a failed `snapshot` returns. */
    const char *failed; /* This function has failed, and the kernel has not halted yet. */
    bool intact;        /* That has left the state as it was. */
    const struct octo_machine *real;
    struct octo_machine failing; /* This replaces the real one in a step. */
};

struct corruption {
    octo_node_id machine; /* This is 0 until a state has been corrupted. */
    uint32_t samples;     /* Its present process has computed this many wrong digests. */
    uint32_t outvoted;    /* A majority has outvoted it in this many rounds in a row. */
    uint32_t version;     /* That process had this version of the state machine. */
    bool lasts;           /* No other process has started on the machine since. */
    bool strict;          /* The strict phase has corrupted it, */
    octo_time_ns stop_by; /* and it has to stop by this time. */
    struct compared {
        octo_index index;  /* The machine has computed its latest digest for this entry, */
        octo_time_ns at;   /* at this time. */
        uint32_t digests;  /* The machine has computed this many. */
        bool diverged;     /* A server on it has halted as diverged. */
        uint32_t stops;    /* Its processes have exited for that reason this often, */
        uint64_t halt_key; /* the last of them with this identity and version. */
    } machines[OCTO_SIM_NODES_MAX + 1];
};

enum order { ORDER_NONE = 0, ORDER_START, ORDER_STOP, ORDER_KILL };

struct machine {
    struct octo_world *world;
    struct octo_host_node *host;
    octo_node_id id;
    struct machine_settings settings;
    struct octo_server_sizes sizes; /* Its latest process has these. */
    bool takes_back;                /* Its next process gets the world's settings. */
    uint32_t capacity;              /* Machines with equal limits have the same number here. */
    octo_time_ns edited_at,
        demoted_at; /* Its settings were last drawn, and its priority last fell. */
    struct heap heap;
    struct process process;
    struct rollback rollback;
    struct path_limit {
        octo_time_ns until;
        uint32_t bytes;
    } paths[OCTO_SIM_NODES_MAX + 1]; /* These limit the datagrams to each machine. */
    struct apply_crash crash;
    struct apply_failure failure;
    struct connection **connections; /* The index is the number of a connection. */
    uint32_t connection_capacity;
    enum order order;     /* The operator's latest order takes effect when `ordered` fires. */
    bool impatient;       /* A second SIGTERM follows that of a fault. */
    bool failed;          /* Its process has exited for good. The host is `held` for that reason. */
    octo_time_ns down_ns; /* Whoever has stopped the process starts it again after this time. */
    octo_time_ns disk_since; /* The operator last emptied the directory at this time. */
    struct timer ordered, terminated, opened, listened, called, displaced, reloaded;
    enum passwords passwords; /* The next reload has these. */
};

struct server_engine {
    struct octo_server_sizes sizes;
    const struct octo_transport *transport; /* This is Noise, or `plain`. */
    struct octo_transport plain;
    struct curve *curve;             /* NULL without Noise */
    struct octo_transport monitored; /* The servers use this, which passes on to `transport`. */
    struct octo_quic quic;           /* Likewise, this passes on to octo_sim_quic. */
    struct flow *flows;
    struct clone *clone;               /* This is NULL in a run without clones. */
    struct old_computer *old_computer; /* This is NULL until one has booted. */
    bool redis, listens;
    bool directory_faults;   /* The run has the faults of host/directory.h. */
    bool names;              /* The addresses of peers are host names. */
    bool obsolete_addresses; /* Each name has an obsolete address before the right one. */
    bool name_server_lost;   /* Each look-up takes look_up_failover_ns, even after healing. */
    uint32_t lanes;          /* The programs that embed the servers use these lanes. */
    uint32_t peer_buffer_bytes, client_buffer_bytes;
    octo_time_ns turn_ns; /* A TURN follows the first event of an iteration after this time. */
    uint32_t split_ppm;   /* This share of the writes arrives in several parts. */
    uint32_t partial_ppm; /* The system takes this share of the writes partly or late. */
    bool half_sent;       /* Connections get stuck in the middle of a write, and then break. */
    struct octo_shim_options options; /* All machines begin with these. */

    struct block_pool pool;
    struct heap_store heaps;
    /* No ready server with the same limits has had a smaller heap (strict/idle.c). */
    uint64_t idle_bytes[VARIED_CAPACITIES];
    struct corruption corruption;
    struct overload overload;
    struct server_clients *clients; /* See clients/state.h. */
    struct machine *stepping;       /* This machine's server is in a step. */
    struct addresses *addresses[UINT8_MAX + 1];
    const struct cluster_observer *observers[OBSERVERS_MAX];
    uint32_t observer_count;
    struct machine machines[OCTO_SIM_NODES_MAX + 1]; /* Index 0 is unused. */
};

static inline struct server_engine *servers_of(const struct octo_world *world)
{
    return replicas_of(world)->server;
}

static inline struct machine *machine_of(const struct octo_world *world, octo_node_id id)
{
    return &servers_of(world)->machines[id];
}

/* OBSERVERS_NOTIFY calls a member of every observer that has it. */
#define OBSERVERS_NOTIFY(world, member, ...)                            \
    do {                                                                \
        const struct server_engine *const observed = servers_of(world); \
        for (uint32_t nth = 0; nth < observed->observer_count; nth++) { \
            if (observed->observers[nth]->member != NULL)               \
                observed->observers[nth]->member((world), __VA_ARGS__); \
        }                                                               \
    } while (0)

/* BREACH ends the run with a violation by a machine's server. */
#define BREACH(machine, property, ...)                                        \
    do {                                                                      \
        world_break((machine)->world, OCTO_PROPERTY_##property, __VA_ARGS__); \
        (machine)->world->over = true;                                        \
    } while (0)

static inline struct connection *connection_find(const struct machine *machine,
                                                 octo_connection number)
{
    return number < machine->connection_capacity ? machine->connections[number] : NULL;
}

/* machine_defers returns true if the process is paused. The timer then fires again afterwards. */
static inline bool machine_defers(const struct machine *machine, struct timer *timer)
{
    if (!host_is_paused(machine->world, machine->id))
        return false;
    timer_set(machine->world, timer, machine->host->paused_until);
    return true;
}

/* These faults pretend that the state machine has a bug, which would mislead the author of one. A
 * user's state machine therefore meets them only in a scenario that turns them on. */
static inline bool machine_fault_on(const struct octo_world *world, enum octo_fault fault)
{
    return world->swarm.on[fault] && (world->machine == &octo_machine_kv ||
                                      world->options.tuning.kinds[fault] == OCTO_SIM_KIND_ON);
}

/* ---- host/apply_failure.c -------------------------------------------------------------------- */

/* These come before and after the step of a kernel. */
void apply_failure_arm(struct machine *machine, const struct octo_event *event,
                       struct octo_effects *effects);
void apply_failure_stepped(struct machine *machine, const struct octo_event *event,
                           struct octo_effects *effects);

/* ---- settings.c ------------------------------------------------------------------------------ */

/* settings_draw completes the swarm configuration. settings_create configures the machines. */
void settings_draw(struct octo_world *world);
void settings_create(struct octo_world *world);
void settings_secret(const struct octo_world *world, uint8_t key_of,
                     uint8_t secret[OCTO_SHIM_KEY_BYTES]);

/* address_number returns the number of a peer's address, or 0 if the world has no such address.
 * address_numeric writes the numeric form of an address. Nothing listens at an obsolete one. */
uint8_t address_number(const struct octo_address *address);
void address_numeric(uint8_t number, bool obsolete, struct octo_address *address);

/* ---- supervisor.c ---------------------------------------------------------------------------- */

void supervisor_create(struct machine *machine);
/* These are `start` and `stop` of the engine. */
void supervisor_start(struct octo_world *world, octo_node_id id);
void supervisor_stop(struct octo_world *world, octo_node_id id, bool power_loss);
/* supervisor_exited ends a process whose server has emitted EXIT, or could not be created. */
void supervisor_exited(struct machine *machine);

/* machine_at returns the machine that has an address, or 0. */
octo_node_id machine_at(const struct octo_world *world, uint8_t address);
/* machine_listens returns true if a process listens where this connection arrives. */
bool machine_listens(const struct octo_world *world, const struct socket *socket);

/* ---- process.c ------------------------------------------------------------------------------- */

void process_create(struct machine *machine);
void process_begin(struct machine *machine);
void process_end(struct machine *machine, bool power_loss);

/* process_step steps the server, and returns false if the process or the run has ended.
 * process_deliver does the same for an event from outside, and then continues the loop. */
bool process_step(struct machine *machine, struct octo_server_event *event);
void process_deliver(struct machine *machine, struct octo_server_event *event);
/* process_continue completes writes, and makes sure that a TURN follows. */
void process_continue(struct machine *machine);

/* These are `timer` and `disk_done` of the engine. */
void process_timer(struct octo_host_node *host);
void process_disk_done(struct octo_host_node *host, struct octo_event *completion);

/* ---- connection.c ---------------------------------------------------------------------------- */

/* connections_half_send decides on `half_sent`, once the rates of the faults are drawn. */
bool connections_half_send(struct octo_world *world);
/* connection_execute executes the effects ADOPT .. CLOSE. */
void connection_execute(struct machine *machine, const struct octo_server_effect *effect);
/* If the first name server is down, the resolver asks the second one after this time. It is longer
 * than a connection may take. */
octo_time_ns look_up_failover_ns(const struct octo_world *world);
void connection_accept(struct octo_world *world, struct socket *socket);
/* connections_write delivers the pending events WRITTEN. It returns false if the process
 * or the run has ended. */
bool connections_write(struct machine *machine);
void connections_end(struct machine *machine, bool power_loss);

/* ---- contract.c ------------------------------------------------------------------------------ */

void contract_kernel_stepped(struct machine *machine, const struct octo_event *event,
                             const struct octo_effects *effects);
void contract_emitted(struct machine *machine, const struct octo_server_effect *effect);
void contract_turned(struct machine *machine, bool idle);
/* contract_waited may step the server, and returns false if the process or the run has ended. */
bool contract_waited(struct machine *machine);
void contract_exited(struct machine *machine);
void contract_freed(struct machine *machine, size_t leaked_bytes);
bool contract_at_rest(const struct octo_world *world, char *why, size_t size);

/* ---- log.c ----------------------------------------------------------------------------------- */

/* These follow a step of the kernel, an effect LOG, and a step of the server. */
void log_kernel_stepped(struct machine *machine, const struct octo_node *node,
                        const struct octo_effects *effects);
void log_judge(struct machine *machine, const struct octo_server_effect *effect);
void log_stepped(struct machine *machine);

/* ---- monitor.c, intruder.c ------------------------------------------------------------------- */

void monitor_create(struct octo_world *world);
/* These report that a stream is new, that a connection has begun a write, and that it has closed.
 */
void monitor_opened(struct octo_world *world, struct stream *stream);
void monitor_written(struct machine *machine, octo_connection number);
void monitor_closed(struct machine *machine, octo_connection number);
/* These judge the messages of a lane, an attempt to connect, and a refusal, of either transport. */
void monitor_sent(struct machine *machine, struct message_list *list, uint32_t slot,
                  const uint8_t *bytes, uint32_t size);
/* monitor_stream_left follows the end of a process's socket. */
void monitor_stream_left(const struct octo_world *world, const struct stream *stream);
void monitor_arrived(struct machine *machine, struct message_list *list,
                     const struct octo_transport_event *event);
void monitor_dial_paid(struct machine *machine, octo_time_ns *paid_until, octo_time_ns now);
void monitor_refused(struct machine *machine, const struct octo_transport_event *event,
                     const struct socket *socket);
/* monitor_waits reports that the process has no work left. */
void monitor_waits(struct machine *machine);
/* monitor_lane executes the effects LANE_STATE and LANE_MESSAGE. */
void monitor_lane(struct machine *machine, const struct octo_server_effect *effect);
/* monitor_connected returns true if one server can send to another in every lane. */
bool monitor_connected(const struct machine *from, const struct machine *to);

void intruder_create(struct octo_world *world);
/* clone_judge_close judges that a server closes a connection for messages without a reason. */
void clone_create(struct octo_world *world);
void clone_judge_close(struct machine *machine, const struct socket *socket);

/* ---- digests.c, apply_crash.c ---------------------------------------------------------------- */

enum octo_digest_check digests_draw(struct octo_world *world);
void digests_process_begins(struct machine *machine);
/* digests_compute is the `kernel_digest` of a server, with the machine as its context. */
uint64_t digests_compute(void *context, const struct octo_node *node);
/* digests_logged judges a log line. digests_exited returns true after a stop as diverged.
 */
void digests_logged(struct machine *machine, const char *event, const char *fields);
bool digests_exited(struct machine *machine);

/* stalls_step precedes a server's step, whose clock shows `now`. stalls_hung_up is the server's
 * `hung_up`, with the machine as its context. */
void stalls_step(struct machine *machine, octo_time_ns now);
bool stalls_hung_up(void *context, octo_connection number);
void stalls_attempted(struct machine *machine, const struct octo_server_attempt *attempt);

/* apply_crash_stopwatch is part of a server's `stopwatch`, with the machine as its context.
 * apply_crash_stepped judges a step of the kernel, and may end the process. */
octo_time_ns apply_crash_stopwatch(void *context);
void apply_crash_stepped(struct machine *machine, const struct octo_node *node,
                         const struct octo_effects *effects);

/* ---- trace.c --------------------------------------------------------------------------------- */

void trace_server_event(const struct machine *machine, const struct octo_server_event *event);
void trace_server_effect(const struct machine *machine, const struct octo_server_effect *effect);

/* ---- checks/directories.c -------------------------------------------------------------------- */

/* directories_recorded returns true if a machine durably knows a directory of the other's node. */
bool directories_recorded(const struct octo_world *world, octo_node_id machine, octo_node_id other);
/* directories_renumber gives a stopped machine other numbers for the directories of all members. */
void directories_renumber(struct octo_world *world, octo_node_id machine, uint64_t bits);
/* directories_at_rest returns true if each member has stored the directories of all voters. */
bool directories_at_rest(const struct octo_world *world, char *why, size_t size);

#endif
