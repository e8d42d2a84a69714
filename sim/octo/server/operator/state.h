/* This is the operator's state, and what its files know of each other.
 *
 *     operator.c     decides when something happens, and when the operator is at rest
 *     procedures.c   turns a procedure of docs/kernel/running.md into a list of steps
 *     steps.c        repeats each step until it has succeeded
 *     mistakes.c     sends commands beside the procedure, at a bad moment or in a bad form
 *     founders.c     starts two new nodes without --joins, before they are added
 *     stray.c        forgets --joins, and corrects that
 *     exits.c        decides what becomes of a node that systemd does not restart
 *     strict_steps.c replaces failed nodes and takes a backup in the strict phase
 *     machines.c     knows which machine is which member, and edits the machines' settings
 *     requests.c     carries a command to a server, and its answer back
 *     results.c      follows a command through the kernel
 *     answers.c      judges the answers to commands
 *     stops.c        judges orderly stops
 *     status.c       judges the answers to "status"
 *     readiness.c    judges the claims that a node is ready, or can be stopped
 *     silence.c      asks `can-stop` while a member is silent
 *     links.c        asks a node that alone connects the voters to go, and judges such answers
 *     moves.c        gives members other addresses, and corrects wrong ones
 *     reloads.c      reloads settings, and rotates the keys of members
 *     rollout.c      rolls out a new release of the state machine, and judges its version
 *     peers.c        judges the servers' peer tables
 *
 * A "machine" is a host of the world, and keeps its node ID as long as its data. Sets of machines
 * have bit n set for machine n. An "absent" member is a learner that was added but has no machine.
 */
#ifndef OCTO_SIM_OCTO_SERVER_OPERATOR_STATE_H
#define OCTO_SIM_OCTO_SERVER_OPERATOR_STATE_H

#include "sim/faults/exempt.h"
#include "sim/octo/replicas.h"
#include "sim/octo/server/cluster.h"
#include "sim/octo/server/host/rollback.h"

#define OPERATOR_POLL_NS     (20 * OCTO_MS) /* The operator looks this often while it waits. */
#define OPERATOR_STEPS_MAX   (6u * OCTO_SIM_NODES_MAX + 28u)
#define OPERATOR_ALIAS_BYTES 24u
#define OPERATOR_LINE_BYTES  320u /* This is more than a server accepts. */

/* These are the details of OPERATOR decisions. */
enum operator_decision {
    DECIDE_PROCEDURE = 0, /* A procedure begins in this window. */
    DECIDE_QUERY = 1,     /* The operator asks for a status or a snapshot in this window. */
    DECIDE_MISTAKE = 2,   /* It makes a mistake in this window, or with this command. */
    DECIDE_FAULTLESS = 3, /* A run without faults has an operator. */
    DECIDE_INIT = 4,   /* A new disk is initialized by the command, and not by its first process. */
    DECIDE_BACKUP = 5, /* A node is backed up before it restarts. */
    DECIDE_CAREFUL = 6,        /* A rolling restart asks whether each node can be stopped. */
    DECIDE_STAYS_DOWN = 7,     /* A node that has to be replaced is not started again. */
    DECIDE_SILENCE = 12,       /* The operator of this run asks beside silent members. */
    DECIDE_SILENCE_ASKS = 13,  /* It does so in this election timeout. */
    DECIDE_MOVES = 14,         /* The restart in this window is that of a member that moves. */
    DECIDE_MOVES_AGAIN = 15,   /* That member, or another one, then takes the vacated address. */
    DECIDE_OLD_COMPUTER = 16,  /* The member's old computer boots again. */
    DECIDE_WRONG_ADDRESS = 17, /* Most voters are then moved to addresses that nobody has. */
    DECIDE_RESTORES_MOVE = 18, /* The cluster is then restored with the same cluster-id. */
    DECIDE_FIRST_MOVE = 19,    /* No procedure has begun in this window, so a move does. */
    DECIDE_MOVES_OFTEN = 20,   /* The member then moves more often than the log can record. */
    DECIDE_MOVES_ON = 21,      /* A member whose address was corrected then moves again. */
    DECIDE_UNRECORDED = 22,    /* Another member then gets an address through the settings alone. */
    DECIDE_RELOADS = 23,       /* The operator of this run reloads settings, and rotates keys. */
    DECIDE_RELOAD = 24,        /* A member reloads its settings in this window. */
    DECIDE_ROTATES = 25,       /* A rotation begins in this window. */
    DECIDE_BRIDGE = 30,        /* A voter that alone connects the others is asked to go. */
    DECIDE_LOST_FILES = 31,    /* A command finds the files of a stopped node damaged or gone. */
    DECIDE_FOUNDERS = 40,      /* Two spare machines are started as founders in this window. */
};

/* ---- Commands -------------------------------------------------------------------------------- */

enum verb {
    VERB_MALFORMED = 1,
    VERB_STATUS,
    VERB_SNAPSHOT,
    VERB_STOP,
    VERB_UPGRADE,
    VERB_CAN_STOP,
    VERB_DIAL,
    VERB_TRANSFER,
    VERB_CAMPAIGN,
    VERB_ADD,
    VERB_PROMOTE,
    VERB_DEMOTE,
    VERB_REMOVE,
    VERB_MOVE,
};

/* A new member has the addresses and the key with these numbers; see cluster_node. */
struct newcomer {
    uint8_t address_of, key_of;
    bool without_client_address;
};

struct command {
    enum verb verb;
    octo_node_id machine;     /* The command goes to this machine. */
    octo_node_id id;          /* DIAL, TRANSFER and the changes of a member have this argument. */
    struct newcomer newcomer; /* DIAL and MOVE use only its address. */
    const char *text; /* This is the line of MALFORMED, in which "@" stands for a public key. */
    bool force;
    bool aside;    /* This CAN_STOP goes beside the procedure. */
    bool forward;  /* A follower has to pass the command on to the leader. */
    bool of_step;  /* The current step of the procedure waits for the answer. */
    bool inspects; /* This status is asked of a cluster at rest. */
    bool unsafe;   /* The resulting voters lack a running majority. */
    /* If this is not 0, the operator hangs up after so many steps of the machine's kernel. */
    uint32_t patience;
    enum socket_ending ending;
};

struct answer {
    bool ok;
    bool busy;          /* The error says that too many requests wait at the leader. */
    bool ready;         /* The status says that the node is ready. */
    enum octo_err code; /* This is OK if an error has no code. */
    octo_node_id leader;
    uint64_t value; /* This is the new ID, the snapshot's index, or the applied index. */
    /* This much was committed when the command was sent, so it includes all acknowledged writes. */
    octo_index committed;
};

/* A request is a command in flight. Its memory is never reused, because a server may still write to
 * a connection that the operator has closed. */
struct request {
    struct request *next;  /* This is the next older one at the same machine. */
    struct socket *socket; /* This is NULL once the request has ended. */
    struct command command;
    char line[OPERATOR_LINE_BYTES];
    octo_time_ns sent;
    octo_time_ns disk_full_until; /* The disk was full at that time, and stays so until this one. */
    octo_time_ns owed;            /* From this time on, the answer depends on no other node. */
    uint32_t down; /* These machines have been down at each step of the kernel that has it. */
    bool connected;
    bool may_close; /* The server has a reason to close the connection without an answer. */

    bool settled; /* Its answer has a definite outcome, so no kernel may receive it any more. */
    /* An equal command was forwarded earlier, and may still arrive. It is unknown which of the two
     * a kernel receives, so neither is followed there. */
    bool shadowed;
    struct request *next_forwarded;

    /* The kernel of this machine has received the command as an event, unless it is 0. */
    octo_node_id executor;
    uint32_t incarnation;
    bool decided; /* That kernel has given its result as an effect. */
    uint64_t token;
    octo_term term; /* This is the kernel's term when it received the command. */
    enum octo_err status;
    octo_node_id leader;
    octo_index index;
    bool deposed;  /* The node was not the leader at some time after it received the command. */
    bool appended; /* The node appended the change as the leader, before it gave its result. */

    /* For CAN_STOP, the node knew this much to be committed. These machines have since had a
     * leader, a sound disk and those entries. */
    octo_index commit;
    uint32_t fit;
    bool links_sound; /* This is links_sound at the time of sending. */

    uint32_t answer_bytes, received_bytes; /* These count what was written and what has arrived. */
    struct answer answer;
};

/* ---- Procedures ------------------------------------------------------------------------------ */

/* The table lists the steps as (name, text). Most of them concern one machine. */
#define OPERATOR_STEPS(S)                                                                          \
    S(ADD, "add") /* add a learner, initialize it with --joins, and start it */                    \
    S(PROMOTE, "promote")                                                                          \
    S(DEMOTE, "demote")                                                                            \
    S(MOVE, "move")             /* change its address in the log, and then in its own settings */  \
    S(MOVE_AGAIN, "move again") /* choose the vacated address for its next move */                 \
    S(MOVE_ON, "move on")       /* choose an unused address for its next move */                   \
    S(READDRESS, "change the address in all settings")                                             \
    S(AWAIT_WARNING, "await the warning of the unrecorded address")                                \
    S(MOVE_WRONGLY, "move wrongly")                                                                \
    S(MOVE_BACK, "move back") /* take the stopped machine to the vacated address */                \
    S(REACH, "reach")         /* wait until a member is ready whose address in the log is wrong */ \
    S(CORRECT, "correct the addresses")                                                            \
    S(OLD_BOOTS, "boot the old computer")                                                          \
    S(OLD_ENDS, "await that the old computer is unused")                                           \
    S(REKEY, "rotate the key") /* write a new key into all settings, and reload the others */      \
    S(AWAIT_REJECTION, "await that the old key is rejected")                                       \
    S(REMOVE, "remove")                                                                            \
    S(REMOVE_UNSAFELY, "remove unsafely") /* try to remove a voter that the majority needs */      \
    S(FILL, "fill")                       /* add absent members until the cluster refuses one */   \
    S(USE_UP_IDS, "use up IDs")           /* add and remove them until IDs exceed the slots */     \
    S(CLEAR, "clear")                     /* remove all absent members */                          \
    S(TRANSFER, "transfer")               /* make the machine lead; with 0, any follower */        \
    S(HAND_OVER, "hand over")             /* send "transfer" to the machine once */                \
    S(CAMPAIGN, "campaign")                                                                        \
    S(CAN_STOP, "can stop") /* ask the machine until it agrees */                                  \
    S(STOP, "stop")         /* send SIGTERM, and keep the machine down */                          \
    S(STOP_ALL, "stop all")                                                                        \
    S(STOP_COMMAND, "stop by command") /* and start it again */                                    \
    S(KILL, "kill")                                                                                \
    S(RENEW, "renew")   /* give it an empty disk, as the next newcomer */                          \
    S(RELIST, "relist") /* write the members into its settings */                                  \
    S(START, "start")                                                                              \
    S(START_ALL, "start all")                                                                      \
    S(CATCH_UP, "catch up") /* ask for the status until the node is ready */                       \
    S(PAUSE, "pause")                                                                              \
    S(BACKUP, "backup")                                                                            \
    S(RECOVER, "recover") /* make a backup from the disks of the survivors */                      \
    S(RESTORE, "restore")                                                                          \
    S(INSTALL_NEXT, "install the next release")                                                    \
    S(INSTALL_PREVIOUS, "install the previous release")                                            \
    S(AWAIT_RISE, "await the rise")  /* until a leader appends it, or for a while */               \
    S(TRY_UPGRADE, "try to upgrade") /* send "upgrade" once */                                     \
    S(UPGRADE, "upgrade")                                                                          \
    S(COPY, "copy the directory")                                                                  \
    S(ROLL_BACK, "roll back") /* start the machine on that copy, or initialize it again */         \
    S(AWAIT_HALT, "await the halt")                                                                \
    S(AWAIT_REFUSAL, "await the refusal") /* of a machine that takes itself for a founder */       \
    S(UNFOUND, "make it spare again")

enum step_kind {
#define STEP_ENUM(name, text) STEP_##name,
    OPERATOR_STEPS(STEP_ENUM)
#undef STEP_ENUM
        STEP_COUNT,
};

struct step {
    enum step_kind kind;
    octo_node_id machine;
};

struct procedure {
    enum octo_fault kind;
    uint64_t window; /* The procedure began in this window, which keys its decisions. */
    uint64_t bits;   /* All of its choices derive from these. */
    struct step steps[OPERATOR_STEPS_MAX];
    uint32_t step_count, step;
    struct newcomer newcomer; /* This is for STEP_ADD and STEP_MOVE. */
    octo_node_id moving;      /* This machine has yet to start with its new address or key. */
    uint8_t vacated;          /* The first machine that moves had this address. */
    enum { RESTORE_ANEW = 0, RESTORE_STALE, RESTORE_RELISTED } restore; /* See operator.h. */
    bool only_moves;         /* It has no steps unless a member moves. */
    bool direct;             /* The leader may have moved but not restarted, so no one forwards. */
    bool dials;              /* STEP_CORRECT may have no leader. */
    uint32_t corrected;      /* That step has moved these machines, */
    octo_node_id correcting; /* and its latest command was the move of this one. */
    uint32_t survivors;      /* This is for STEP_RECOVER. */
    uint32_t held;           /* The procedure keeps these machines down. */
    bool careful;            /* It has the step CAN_STOP. */
    uint32_t commands;       /* This counts the commands so far. */

    /* The rest describes the current step. */
    octo_time_ns began, resumes;
    uint32_t tries, failures; /* These count its commands, and the latest that failed in a row. */
    uint64_t reached;         /* In the strict phase, the nodes have applied this much in all. */
    bool waits, answered;
    struct answer answer;
};

/* This is what the operator has observed of a machine's process. */
struct process_watch {
    octo_time_ns opened; /* It last opened its directory at this time. */
    /* When the process began, the leader of this term had this commit index. */
    bool began_known;
    octo_term began_term;
    octo_index began_commit;
    struct request *requests;
    uint32_t abandoned; /* The operator has recently hung up on this many connections. */
    octo_time_ns abandoned_at;
    uint32_t stops_abandoned; /* The operator has hung up on so many "stop" commands. */
    /* A shutdown has begun at the first time, and has been due since the second. Both are
     * OCTO_NEVER until then. */
    octo_time_ns stopping_since, stop_promised;
    octo_time_ns removed_at; /* It has yet to hear of its removal at this time, unless it is 0. */
    octo_time_ns stopping_clock; /* The machine's clock showed this at the first time. */
    /* While it stops, its kernel leads, is handing over, or has given the result of that. */
    bool leads, hands_over, handed_over;
    octo_time_ns hand_over_clock; /* It may ask for the next hand-over at this time, or later. */
    octo_node_id suspect;         /* The peer table has been wrong about this node since a time. */
    octo_time_ns suspect_since;
    uint32_t unrecorded; /* It has warned that the log lacks the listed address of these slots. */
};

/* This machine was initialized without --joins, unless it is 0. */
struct stray {
    octo_node_id machine;
    bool halted;
};

struct link_watch {
    struct timer timer; /* It has no function unless the operator reacts to partitions. */
    /* A directed link between two machines was last cut at this time. */
    octo_time_ns cut_at[OCTO_SIM_NODES_MAX + 1][OCTO_SIM_NODES_MAX + 1];
};

struct operator_state {
    struct link_watch links;
    struct stray stray;
    bool founded_again; /* See DECIDE_FOUNDERS. The two machines had these settings before. */
    struct machine_settings spare_settings[2];
    struct timer window_timer, work_timer, silence_timer;
    struct procedure procedure;
    struct backups *backups; /* This is NULL until the first command of backups.h. */
    struct process_watch processes[OCTO_SIM_NODES_MAX + 1];
    /* These requests are forwarded or shadowed. They are open, or may still reach a kernel. */
    struct request *forwarded;
    bool has_forwarded;
    struct request *poll;        /* This is the latest CAN_STOP, or NULL once that has ended. */
    struct octo_members members; /* This is the committed membership; see operator_members. */
    octo_index members_as_of;
    uint32_t may_vote;     /* The outcome of these machines' promotion is unknown. */
    uint32_t absent_count; /* This counts the absent members that were invented. */
    /* A machine's peer address has this second spelling, which only settings use. */
    char aliases[OCTO_SIM_NODES_MAX + 1][OPERATOR_ALIAS_BYTES];
    uint32_t use_aliases; /* The settings of these machines have used an alias. */
    uint32_t moved;       /* These machines have begun to move, */
    uint32_t moves;       /* and this counts their moves. */
    uint32_t astray;      /* The log may have a wrong address for these machines. */
    uint32_t returned;    /* These have had an address for the second time. */
    uint32_t wandered;    /* The log may have lost some replaced addresses of these. */
    bool reloads;         /* See DECIDE_RELOADS. */
    uint32_t rotated;     /* These machines have got another key, */
    uint32_t rotations;   /* and this counts those keys. */
    /* Bit n is set if the machine's node has had the key with that number, which a log may keep. */
    uint32_t former_keys[OCTO_SIM_NODES_MAX + 1];
    bool stale_restored;  /* A restore has kept settings with a replaced address. */
    bool active;          /* Some of the operator's kinds are on. */
    bool faults_on;       /* Some other kinds are on. */
    bool tidy;            /* This is the latest result of machines_tidy. */
    uint32_t inspected;   /* The status of these machines has shown that they are at rest. */
    char inspection[128]; /* This says what was wrong with the latest other status. */
};

static inline struct operator_state *operator_of(const struct octo_world *world)
{
    return replicas_of(world)->operator_state;
}

static inline struct octo_oracles *operator_oracles(const struct octo_world *world)
{
    return replicas_of(world)->oracles;
}

/* operator_judges returns false if the scenario has disabled a property. A snapshot on request is
 * complete only if reads are linearizable. */
static inline bool operator_judges(const struct octo_world *world, enum octo_property property)
{
    return (world->options.tuning.unjudged >> property & 1) == 0;
}

/* operator_bits derives independent bits for one choice from the bits of a decision. */
static inline uint64_t operator_bits(uint64_t bits, uint32_t choice)
{
    return octo_mix(bits ^ octo_mix(choice + 1));
}

static inline bool procedure_runs(const struct procedure *procedure)
{
    return procedure->step < procedure->step_count;
}

static inline bool verb_changes_members(enum verb verb)
{
    return verb >= VERB_ADD;
}

static inline bool verb_reaches_kernel(enum verb verb)
{
    return verb >= VERB_TRANSFER;
}

/* ---- operator.c ------------------------------------------------------------------------------ */

/* operator_wake makes the operator continue its work at `time`, or earlier. */
void operator_wake(struct octo_world *world, octo_time_ns time);

/* operator_on_duty returns true while the operator may begin something. */
bool operator_on_duty(const struct octo_world *world);

/* operator_exempt returns true if a fault may have disturbed the members or a machine, at a time or
 * later. It counts a case of CHECK_ADMIN_TIME. */
bool operator_exempt(struct octo_world *world, octo_node_id machine, octo_time_ns since);

/* ---- procedures.c, steps.c, mistakes.c ------------------------------------------------------- */

/* procedure_plan lists the steps of procedure->kind. It lists none if the cluster does not allow
 * the procedure. */
void procedure_plan(struct octo_world *world, struct procedure *procedure);

/* procedure_begin begins a procedure, if the cluster allows it. */
void procedure_begin(struct octo_world *world, enum octo_fault kind, uint64_t window,
                     uint64_t bits);

/* procedure_repair begins the procedure that removes the absent members, and replaces the nodes of
 * a set of machines with new ones on the same machines. repair_plan lists its steps. */
void procedure_repair(struct octo_world *world, uint32_t failed, uint64_t bits);
void repair_plan(struct octo_world *world, struct procedure *procedure, uint32_t failed);

/* procedure_continue runs the procedure until it has to wait. procedure_answered gives it the
 * answer to its command, which is not `ok` if none came. */
void procedure_continue(struct octo_world *world);
void procedure_answered(struct octo_world *world, const struct answer *answer);

/* procedure_step_text names the current step. */
const char *procedure_step_text(const struct procedure *procedure);

/* mistake_decide may make a mistake. `command` is the procedure's command that is about to be sent,
 * or NULL at the start of a window. */
void mistake_decide(struct octo_world *world, uint64_t window, uint64_t number,
                    struct command *command);

/* stray_decide may spoil the settings that machine_join has just written. stray_corrected returns
 * true once no machine is initialized wrongly. */
void stray_decide(struct octo_world *world, octo_node_id machine, uint64_t bits);
bool stray_corrected(struct octo_world *world);

/* founders_decide may begin the procedure that starts two spare machines as founders. founder_undo
 * makes one of them, which is down, spare again. */
void founders_decide(struct octo_world *world, uint64_t window);
void founder_undo(struct octo_world *world, octo_node_id machine);

/* stray_halting returns true if the machine is initialized wrongly and its server has noticed. The
 * server exits in its next turn. The kernel's own view does not show this halt. */
bool stray_halting(const struct octo_world *world, octo_node_id machine);

/* ---- rollout.c ------------------------------------------------------------------------------- */

/* rollout_configure decides whether the world has an upgrade, and rollout_create installs the
 * previous release. rollout_due returns true if the procedure should begin now. */
void rollout_configure(struct octo_world *world);
void rollout_create(struct octo_world *world);
bool rollout_due(const struct octo_world *world);

/* rollout_reversible returns true if the next release can run as the previous version. */
bool rollout_reversible(const struct octo_world *world);

/* rollout_install selects the release for a machine's next process. */
void rollout_install(struct octo_world *world, octo_node_id machine, bool next);

/* rollout_possible returns true if every member runs the next release, and will be able to say so.
 */
bool rollout_possible(const struct octo_world *world);

/* These judge a kernel's step, the answer to "upgrade", and the version at the end of a run. */
void rollout_stepped(struct octo_world *world, octo_node_id machine,
                     const struct octo_effects *effects);
void rollout_judge(struct octo_world *world, const struct request *request);
bool rollout_at_rest(const struct octo_world *world);

/* ---- machines.c ------------------------------------------------------------------------------ */

/* operator_members returns the committed membership, which is valid until the next call. */
const struct octo_members *operator_members(const struct octo_world *world);

/* machine_kernel returns the machine's running or halted kernel, or NULL. */
const struct octo_node *machine_kernel(const struct octo_world *world, octo_node_id machine);

uint32_t machines_members(const struct octo_world *world);
uint32_t machines_voters(const struct octo_world *world);
uint32_t machines_spare(const struct octo_world *world);
/* machines_pick returns one machine of a set, or 0 if the set is empty. */
octo_node_id machines_pick(uint32_t machines, uint64_t bits);

/* machines_survive returns true if the cluster stays within the fault budget when the voters
 * `leaving` go, the voters `joining` come, and the machines `down` are stopped. */
bool machines_survive(struct octo_world *world, uint32_t leaving, uint32_t joining, uint32_t down);

/* machine_overdue returns true if more than `allowed` has passed on a machine's clock since a
 * virtual time, which may be OCTO_NEVER. A pause or a runaway clock starts the count again. */
bool machine_overdue(const struct octo_world *world, octo_node_id machine, octo_time_ns since,
                     octo_time_ns allowed);

/* machine_stop sends SIGTERM to a machine's process, and keeps the machine down. */
void machine_stop(struct octo_world *world, octo_node_id machine);

/* machine_list writes the machine itself, the machines `others` and the members with a rotated key
 * into the `nodes` of its settings. machine_address returns the peer address that a machine has to
 * use for another one. */
void machine_list(struct octo_world *world, octo_node_id machine, uint32_t others);
const char *machine_address(struct octo_world *world, octo_node_id machine, octo_node_id other);

/* machine_renew makes a machine spare, with an empty disk. It must be down, and no member. */
void machine_renew(struct octo_world *world, octo_node_id machine);

/* machine_join gives a spare machine its ID and its settings, and starts it. */
void machine_join(struct octo_world *world, octo_node_id machine, octo_node_id id,
                  const struct newcomer *newcomer, uint64_t bits);

/* machines_tidy stops the machines that were removed, starts those that are members, and updates
 * settings that name no reachable member. It returns true if there was nothing to do. */
bool machines_tidy(struct octo_world *world);

/* newcomer_absent invents a member that will have no machine. */
struct newcomer newcomer_absent(struct octo_world *world);

/* newcomer_find returns the member that has the newcomer's addresses and key, or 0.
 * newcomer_conflict returns a member that has its peer address or its key, or 0. If address_of is
 * 0, it compares only the key. */
octo_node_id newcomer_find(struct octo_world *world, const struct newcomer *newcomer,
                           const struct octo_members *members);
octo_node_id newcomer_conflict(struct octo_world *world, const struct newcomer *newcomer,
                               const struct octo_members *members);

/* newcomer_of describes a machine, and member_is returns true if a member's metadata has that
 * machine's key and peer address, or the one to which it is moving, or any if it is astray.
 * member_has_key compares only the key, which may be a former one. member_is_at compares the
 * metadata with the peer address of a newcomer. */
struct newcomer newcomer_of(struct octo_world *world, octo_node_id machine);
bool member_is(struct octo_world *world, const struct octo_member *member, octo_node_id machine);
bool member_is_at(struct octo_world *world, const struct octo_member *member,
                  const struct newcomer *newcomer);
bool member_has_key(struct octo_world *world, const struct octo_member *member,
                    octo_node_id machine);

/* member_absent returns an absent member of the committed membership, or 0. */
octo_node_id member_absent(const struct octo_world *world);

/* ---- requests.c, results.c ------------------------------------------------------------------- */

extern const struct cluster_observer requests_observer;

/* request_send sends a command. It returns false if the machine runs no process, or if the command
 * could not be told from another one that is in flight. */
bool request_send(struct octo_world *world, const struct command *command);
void request_hang_up(struct octo_world *world, struct request *request);

/* results_ambiguous returns true if a kernel's event for a command could also stem from an open
 * request. results_expect announces a new request. results_asked observes a kernel before its step,
 * and results_stepped after it. */
bool results_ambiguous(const struct octo_world *world, const struct command *command);
void results_expect(struct octo_world *world, struct request *request);
void results_asked(struct octo_world *world, octo_node_id machine, const struct octo_event *event);
void results_stepped(struct octo_world *world, octo_node_id machine, const struct octo_event *event,
                     const struct octo_effects *effects);

/* ---- answers.c, status.c, peers.c ------------------------------------------------------------ */

/* request_fail records a violation of "administration" about a request. request_suspect reports
 * that it has not ended as `admin-result` predicts. */
void request_suspect(struct octo_world *world, const struct request *request, const char *what);
__attribute__((format(printf, 3, 4))) void request_fail(struct octo_world *world,
                                                        const struct request *request,
                                                        const char *format, ...);

/* change_shown returns true if a membership has the change that a command asks for. */
bool change_shown(struct octo_world *world, const struct command *command,
                  const struct octo_members *members);

/* answer_number returns the number that follows "key": in a JSON text, or `missing`. */
int64_t answer_number(const char *text, const char *key, int64_t missing);

/* answer_judge fills request->answer from the text that the server is writing, and judges it. */
void answer_judge(struct octo_world *world, struct request *request, const char *text);
void status_judge(struct octo_world *world, struct request *request, const char *text);
/* metrics_judge compares that answer with the metrics. The node has a kernel, with this report. */
void metrics_judge(struct octo_world *world, const struct request *request, const char *status,
                   const struct octo_node_report *report);

/* deadlines_judge judges how long the open requests and the shutdowns have taken. It returns false
 * if there are none. */
bool deadlines_judge(struct octo_world *world);

/* peers_judge judges a peer table that is up to date. peers_poll judges all tables, which may be a
 * moment behind their kernels. It returns true if one of them needs another look. */
void peers_judge(struct octo_world *world, octo_node_id machine);
bool peers_poll(struct octo_world *world);

/* ---- readiness.c ----------------------------------------------------------------------------- */

/* readiness_opened observes the effect OPEN. readiness_judge probes a machine as /ready does. */
void readiness_opened(struct octo_world *world, octo_node_id machine);
void readiness_judge(struct octo_world *world, octo_node_id machine);

/* can_stop_expect announces such a request. can_stop_stepped observes a step of any kernel while
 * there is a `poll`, and can_stop_judge judges the answer. */
void can_stop_expect(struct octo_world *world, struct request *request);
void can_stop_stepped(struct octo_world *world, octo_node_id machine);
void can_stop_judge(struct octo_world *world, struct request *request);

/* ---- silence.c ------------------------------------------------------------------------------- */

void silence_create(struct octo_world *world);

/* ---- links.c --------------------------------------------------------------------------------- */

void links_create(struct octo_world *world);
/* links_polled returns true if a server may poll the voters for this command. links_sound returns
 * true if only a fault could make that poll miss a link. */
bool links_polled(const struct octo_world *world, const struct command *command);
bool links_sound(const struct octo_world *world, const struct command *command);
/* links_change_judge is called when a leader has appended a change, links_judge for any answer. */
void links_change_judge(struct octo_world *world, const struct request *request);
void links_judge(struct octo_world *world, const struct request *request, const char *text);

/* ---- stops.c --------------------------------------------------------------------------------- */

/* stop_expect requires that the machine's process begins to stop by a time. removal_expect does so
 * for a node whose removal is committed, if it must hear of that. */
void stop_expect(struct octo_world *world, octo_node_id machine, octo_time_ns time);
void removal_expect(struct octo_world *world, octo_node_id id);

/* stop_began observes the effect STOPPING. hand_over_follow observes the kernel's later steps. */
void stop_began(struct octo_world *world, octo_node_id machine);
void hand_over_follow(struct octo_world *world, octo_node_id machine,
                      const struct octo_event *event, const struct octo_effects *effects,
                      bool leads);

/* stop_deadline_judge returns true while a stop is due or in progress. exit_judge judges the end of
 * a process that was not killed. */
bool stop_deadline_judge(struct octo_world *world, octo_node_id machine);
void exit_judge(struct octo_world *world, octo_node_id machine,
                const struct octo_server_effect *exit);

#endif
