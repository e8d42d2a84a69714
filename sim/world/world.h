/* A world from the inside. Private to sim/; the door is sim/sim.h.
 *
 * One block: this struct first, then an arena that everything else comes from. Raw pointers into
 * the block are allowed (a world stays at its address during a run); pointers out of it are not,
 * but to constants of the program: the machine, releases, and what disks and oracles call.
 *
 * Files: world.c (create, step, run, save), queue.c (events in time order), plan.c,
 * plan_text.c, attempts.c (how often a key was asked), network.c (messages, cuts of links),
 * streams.c (messages through a real transport), shipping.c (bulk data), host.c
 * (nodes: boot, step, crash, pause, clocks), host_effects.c (what a step asked for, the disk's
 * chances), drawing.c (swarm: what is on, how much), schedule.c (crash, partition and pause
 * windows), shapes.c (what a partition cuts), tuning.c (what a scenario sets), ledger.c (which
 * damage is within the budget), damage.c (what befalls whole disks), clients.c and packets.c
 * (sessions, retries, history, what travels), stage.c (what breaks for good), lull.c (a pause half
 * way), steps.c (what happens at named times), finish.c (quiet tail, liveness), vacuous.c,
 * guard.c (a user's machine, watched), own.c and models.c (by what its own tests say), asking.c
 * (and asked as they do), record.c (trace hash), sum.c (its checksum), text.c (trace text, dump),
 * result.c, names.c, panic.c (a broken assert becomes a verdict).
 */
#ifndef OCTO_SIM_WORLD_WORLD_H
#define OCTO_SIM_WORLD_WORLD_H

#include <setjmp.h>

#include "sim/decision.h"
#include "sim/plan/values.h"
#include "sim/world/queue.h"
#include "sim/sim.h"

#define WALL_START_NS (1767225600 * OCTO_SECOND) /* of wall clocks: 2026 */

/* ---- The drawing: what this seed turned on ----------------------------------------------------
 */

/* All rates in parts per million. Filled once at creation by drawing.c from DRAWING decisions. */
struct octo_drawing {
    bool on[OCTO_FAULT_COUNT];
    octo_time_ns latency_base_ns, latency_jitter_ns; /* per link base; jitter is 0 .. this */
    uint32_t loss_ppm, duplicate_ppm, delay_ppm, corrupt_ppm;
    octo_time_ns delay_ns;                /* largest extra delay of a delayed message */
    uint32_t disk_ppm[OCTO_CHANCE_COUNT]; /* of the disk's questions that have a rate */
    uint32_t disk_stall_ppm;
    octo_time_ns disk_latency_ns, disk_jitter_ns, disk_stall_ns;
    octo_time_ns turn_ns;   /* hosts of nodes that gather bring their TIMER so much later */
    uint32_t sector_bytes;  /* of the nodes' configuration; 0: as it is */
    uint32_t damage_ppm;    /* per window: full, slow, rotting, wiped or swapped disks */
    octo_time_ns damage_ns; /* largest length of a full or slow disk's window */
    uint32_t crash_at_io_ppm;
    uint32_t crash_elected_ppm;   /* a new leader loses power within a few milliseconds */
    uint32_t crash_truncated_ppm; /* likewise who replaces entries of its log */
    octo_time_ns window_ns;       /* fault windows: one decision per kind and window */
    uint32_t crash_ppm, partition_ppm, pause_ppm; /* per window */
    octo_time_ns down_ns, cut_ns, pause_ns;       /* largest lengths */
    uint32_t outlast_ppm; /* of crashes: the node stays down until the next term has begun */
    octo_time_ns clock_offset_ns;
    uint32_t clock_drift_ppm;
    bool clockless;        /* the hosts have no wall clocks */
    uint32_t client_count; /* concurrent sessions */
    octo_time_ns think_ns, timeout_ns, give_up_ns;
    octo_time_ns burst_ns;     /* all clients wake together at its multiples; 0: a steady stream */
    uint32_t burst_operations; /* of each client before it sleeps until the next multiple */
    uint32_t client_crash_ppm, client_duplicate_ppm;
    uint32_t read_ppm;  /* reads that go without a log entry, of all */
    uint32_t calls_ppm; /* of commands: as Redis's clients ask */
    uint32_t open_ppm;  /* sessions that the cluster opens, of all; the others open themselves */
    uint32_t snapshot_asks_ppm; /* a node is asked for a snapshot, at so many requests */
    struct octo_limits limits;  /* in force before the first entry */
    octo_time_ns room_from_ns;  /* nodes that start later have room for all of config; 0: all do */
    uint64_t room_apart;        /* how much room each of them has until then, where they differ */
    octo_time_ns
        faults_end_ns;    /* faults stop here at the latest; earlier when all operations ended */
    octo_time_ns heal_ns; /* how long the quiet tail may take */
    octo_time_ns faults_from_ns, faults_to_ns; /* faults strike in between only */
    uint64_t bandwidth_bytes; /* a second, of each link between nodes; 0: no limit */
    uint32_t crash_count;     /* nodes that a scheduled crash strikes at once */
    struct octo_workload workload;
    octo_time_ns lead_asked_ns[2]; /* how often for a transfer, for a campaign; 0: never */
    uint32_t voters;               /* at first, where members change; else 0 */
    octo_node_id ids[OCTO_SIM_NODES_MAX + 1]; /* by number: octo_oracles_id */
    bool successors;                          /* some are not the numbers */
    uint32_t near_reads_ppm;                  /* clients that read at a node of their own */
    octo_node_id victim;                      /* OCTO_SIM_TARGET_SAME: whom; else 0 */
};

/* ---- Hosts ------------------------------------------------------------------------------------
 */

struct octo_host_node {
    /* 256 bytes in all: a host is found by a shift. */
    alignas(64) const struct octo_release *release; /* of this incarnation: the way to `node` */
    struct octo_node *node;
    struct octo_simdisk *disk;
    void *block;
    size_t block_bytes;
    uint32_t incarnation; /* 0 before the first boot */
    bool up, paused, formatted;
    bool halted; /* HALT came; until a later incarnation is READY */
    bool
        ailed; /* its disk has failed, lied or been full; what a power loss does is no such thing */
    uint32_t crashes;
    octo_term outlasts;        /* it stays down while nobody leads a later term than this one */
    octo_time_ns outlasts_to;  /* or until then; 0: it does not wait for that */
    bool ready_seen;           /* READY came in this incarnation */
    uint64_t lies_before;      /* that its disk was given until this incarnation began */
    octo_time_ns paused_until; /* events for a paused node are put off to here, in order */
    octo_time_ns clock_offset_ns;
    int32_t clock_drift_ppm;
    octo_node_id id;
    int64_t clock_away_ppm;        /* on top of that since clock_away_since: it runs away */
    octo_time_ns clock_away_since; /* virtual */
    int64_t clock_steps_ns;        /* its wall clock was set by so much, in all */
    octo_time_ns clock_window_end; /* virtual: of the window in which that was last thought of */
    uint64_t clock_rate;           /* what it counts in a million, and 2^64 / clock_rate */
    uint64_t clock_rate_inverse;
    octo_time_ns clock_plain_until; /* virtual: before it, one product by that rate is the time */
    octo_time_ns booted_at;         /* virtual */
    octo_time_ns disk_until;        /* by then all that its disk was asked for has returned */
    bool roomy;                     /* it was started with all the room that it ever gets */
    octo_time_ns turn_ends;         /* virtual: what was gathered since it began goes then */
    octo_time_ns deadline;          /* armed TIMER, virtual; OCTO_NEVER if none */
    octo_time_ns wanted;            /* when the node wants its TIMER: never before `deadline` */
    uint64_t timer_generation;
    struct octo_world *world;
    struct octo_disk_host disk_host; /* its context is this */
};

/* ---- The schedule: what the present window decided, and what has to be undone (schedule.c) ------
 */

/* How often faults with a rate could have struck, counted when they stop (finish.c). */
struct octo_chances {
    uint64_t messages, reads, writes, syncs, sectors;
};

struct octo_schedule {
    struct octo_chances chances;
    uint32_t window;                                 /* number of the present one, from 1 */
    uint64_t crash, partition, pause, damage;        /* its decisions' bits */
    uint64_t format[OCTO_SIM_NODES_MAX + 1];         /* downtime after a crash in formatting */
    uint8_t crash_kind, partition_kind, damage_kind; /* enum octo_fault: what the bits chose */
    uint8_t striking; /* enum octo_decision: the family whose strike is under way; NONE: none is */
    bool timed;       /* that strike is given by timed lines of the plan */
    bool injected;    /* it has had an effect */
    uint64_t double_rot[4]; /* time, node, segment and sector of the latest one (damage.c) */
    uint32_t lived[OCTO_SIM_NODES_MAX + 1]; /* windows that began with the node ready, with a log */
    uint8_t partition_shape; /* enum octo_fault of the active one, which a plan may have chosen */
    bool partition_active, partition_cut; /* cut is false while a flapping one is healed */
    uint32_t partition_window;            /* the window that began the active one */
    octo_time_ns partition_until;
    octo_time_ns flap_ns, flap_at;
    uint16_t links[OCTO_SIM_NODES_MAX + 1]; /* bit b of links[a]: the active one cuts a -> b */
    uint32_t turn;                          /* crashes under OCTO_SIM_TARGET_TURN so far */
    octo_node_id leader;                    /* the last one seen; stands in while there is none */
};

/* ---- The ledger: which damage the protocol promises to survive (ledger.c)
 * ------------------------
 */

/* Lies are told within a budget. Of what a node has twice (the log's topics), one copy at a time
 * may be a lie: while one topic holds any, the other is spared. Of what it has once, or of both
 * copies, only on *impaired* nodes, a minority that is drawn at the beginning. */
struct octo_ledger {
    uint32_t impaired;                       /* bit id */
    uint32_t out;                            /* bit id: wiped or swapped; its promises are void */
    uint32_t astray[OCTO_SIM_NODES_MAX + 1]; /* segment whose read went astray last, + 1 */
    /* Without a budget: segments, by their numbers modulo 64, that were misread in each topic. */
    struct octo_misreads {
        uint32_t incarnation;
        uint64_t once[2], twice[2];
    } misreads[OCTO_NODES_MAX + 1];
    uint32_t astray_incarnation[OCTO_SIM_NODES_MAX + 1];
    octo_time_ns full_until[OCTO_SIM_NODES_MAX + 1];
    octo_time_ns slow_until[OCTO_SIM_NODES_MAX + 1];
};

/* ---- The stage: one thing breaks for good, beside a majority that nothing ails (stage.c) --------
 */

struct octo_stage {
    bool drawn, begun;
    bool ragged; /* some links of those who break are cut as well */
    enum octo_fault fault;
    uint64_t bits;         /* who breaks, and how many operations are kept */
    uint32_t kept;         /* operations that begin in the stage, or after it */
    uint32_t ended_before; /* operations */
    uint32_t core, struck; /* bit id */
    octo_time_ns began;
    octo_time_ns sound_since, bound; /* as the oracles were told */
    bool overdue; /* an operation has waited for longer, and that is not judged: the stage ends */
};

/* ---- The lull: half way faults pause, and the cluster is judged as in the end (lull.c) ----------
 */

struct octo_lull {
    bool drawn, on, over;
    uint32_t operations; /* that begin before it */
    octo_time_ns began;
};

/* What the cluster had before it when the lull or the quiet tail began; and how far nodes have come
 * that were behind when clients had nothing left to ask (finish.c). */
struct octo_catching_up {
    octo_time_ns disks_until; /* by then all that disks had been asked for has returned */
    uint64_t unreadable;      /* sectors that boots had given up */

    octo_index to;    /* what was committed then; 0: clients still ask */
    uint64_t reached; /* by all nodes together */
    octo_time_ns at;  /* when the last of it was */
};

/* ---- Steps: what a scenario does at named times (steps.c) ---------------------------------------
 */

struct octo_steps {
    uint32_t left;                          /* that have not begun, or not ended */
    octo_time_ns missed;                    /* when one was due that found nobody */
    uint16_t whom[OCTO_SIM_STEPS_MAX];      /* bit id; 0: it has ended */
    uint16_t from[OCTO_SIM_STEPS_MAX];      /* likewise; bit 0: clients */
    uint16_t ailing[OCTO_SIM_ACTION_COUNT]; /* bit id: what lasts now, by action */
    uint16_t cuts[OCTO_SIM_NODES_MAX + 1];  /* bit b of cuts[a]: a -> b */
};

struct octo_network;    /* network.c */
struct octo_streams;    /* streams.c */
struct octo_shipping;   /* shipping.c */
struct octo_world_rpc;  /* rpc.c */
struct octo_clients;    /* clients.c */
struct octo_world_plan; /* plan.c */
struct guard;           /* guard.c */

struct octo_world {
    struct octo_arena arena; /* over the whole block, this struct included */
    struct octo_sim_options options;
    struct octo_drawing drawing;
    const struct octo_machine *machine;
    struct octo_config config; /* of every node, but for node_id */
    octo_time_ns now;
    uint64_t events; /* octo_node_step calls so far */
    uint64_t hash;
    uint64_t calls, text_calls; /* of a user's callbacks so far: trap.h */
    bool over, quiet;
    octo_time_ns strikes_to; /* the drawing's faults_to_ns; 0 while the world is healed */
    octo_time_ns quiet_since;
    struct octo_host_node hosts[OCTO_SIM_NODES_MAX + 1]; /* [0] unused */
    struct octo_effects effects; /* buffers in the arena, shared by all steps */
    uint8_t *scratch;            /* for disk reads */
    uint32_t scratch_bytes;
    struct octo_queue *queue;
    struct octo_network *network;
    struct octo_streams *streams;   /* NULL: messages travel by themselves */
    struct octo_shipping *shipping; /* NULL: nobody ships */
    struct octo_world_rpc *rpc;     /* NULL: nodes ask each other nothing */
    struct octo_clients *clients;
    struct octo_schedule schedule;
    struct octo_ledger ledger;
    struct octo_stage stage;
    struct octo_lull lull;
    struct octo_catching_up catching_up;
    struct octo_steps steps;
    uint32_t outdated;     /* bit id: the node is of the first release, and not upgraded yet */
    octo_time_ns churn_ns; /* from one change of members to the next */
    struct octo_attempts *attempts;
    struct octo_world_plan *plan; /* NULL: the seed alone */
    bool seeded; /* and nobody notes what is asked: every value is octo_base_seeded of the seed */
    struct octo_oracles *oracles;
    struct octo_images images; /* their way to the disks */
    uint64_t faults[OCTO_FAULT_COUNT];
    uint64_t marks[OCTO_MARK_COUNT]; /* of incarnations that have ended */
    uint32_t elections, crashes, restarts;
    uint32_t lead_asks; /* for a transfer or a campaign */
    uint64_t deliveries;
    uint64_t excuses[OCTO_EXCUSE_COUNT];
    uint64_t items, items_max; /* taken from the queue so far; a run that needs more does not end */
    uint64_t items_seconds;    /* of virtual time, that items_max was raised for */
    uint64_t share_ns[OCTO_SHARE_COUNT];
    uint64_t share_since_ns; /* wall clock: when share_current began; only with options.timing */
    enum octo_sim_share share_current;
    struct guard *guard;       /* NULL: the built-in machine, which goes without */
    struct plan_bytes culprit; /* the command at which the state machine failed, if any */
};

/* Nothing ails anybody, and the cluster has to come to rest: in a lull, and in the end. */
static inline bool world_rests(const struct octo_world *world)
{
    return world->quiet || world->lull.on;
}

/* What had struck is over. */
static inline bool world_healed(const struct octo_world *world)
{
    return world_rests(world) || world->stage.begun;
}

/* For whoever has changed what world_healed says. */
static inline void world_calm_follow(struct octo_world *world)
{
    world->strikes_to = world_healed(world) ? 0 : world->drawing.faults_to_ns;
}

/* No fault strikes now: it is too early, too late, a lull, the stage or the quiet tail. What has
 * struck goes on. */
static inline bool world_calm(const struct octo_world *world)
{
    return world->now >= world->strikes_to || world->now < world->drawing.faults_from_ns;
}

/* ---- Calls between the files ------------------------------------------------------------------
 */

/* plan.c. world_decide: the value of a decision: the plan's, else the base's. world_chance: whether
 * something strikes that has a rate, or is due; *bits then say how. world_planned: what the plan
 * says about the strike of a window; if it is SILENT, *bits are the seed's, and
 * world_planned_record is told what came of it. plan_enter: the world runs from now on, recorded or
 * not.
 *
 * plan_struck: the strike that is under way hits a node (0: none in particular). For the comments
 * of a recording. */
enum plan_answer {
    PLAN_SILENT,  /* the seed decides */
    PLAN_NOTHING, /* no strike */
    PLAN_STRIKES, /* *fault does */
};
void plan_enter(struct octo_world *world);
uint64_t world_decide(struct octo_world *world, const struct octo_key *key);
bool world_chance_planned(struct octo_world *world, const struct octo_key *key, uint32_t ppm,
                          bool forced, uint64_t *bits);
/* world_chance_stem is world_chance for whoever has the key's stem, of the world's seed. */
static inline bool world_chance_stem(struct octo_world *world, const struct octo_key *key,
                                     const struct octo_key_stem *stem, uint32_t ppm, uint64_t *bits)
{
    /* Nearly always the seed decides, and nothing strikes. */
    if (world->plan == NULL) {
        *bits = octo_stem_seeded(stem, key->purpose, key->detail);
        if (!octo_strikes(*bits, ppm))
            return false;
    }
    const struct octo_key copy = *key; /* so the caller's can stay in registers */
    return world_chance_planned(world, &copy, ppm, false, bits);
}
static inline bool world_chance(struct octo_world *world, const struct octo_key *key, uint32_t ppm,
                                bool forced, uint64_t *bits)
{
    const struct octo_key_stem stem = octo_stem_of(world->options.seed, key);
    if (!forced)
        return world_chance_stem(world, key, &stem, ppm, bits);
    const struct octo_key copy = *key;
    return world_chance_planned(world, &copy, ppm, true, bits);
}
enum plan_answer world_planned(struct octo_world *world, const struct octo_key *key, uint64_t *bits,
                               uint8_t *fault);
void world_planned_record(const struct octo_world *world, const struct octo_key *key, uint64_t bits,
                          uint8_t fault);
void plan_struck(const struct octo_world *world, octo_node_id id);

/* world_value returns a parameter of the latest decision: the value that the plan's line gives for
 * it, or else `drawn`, which the caller derived from the decision's bits. A recording notes the
 * value. world_value_in also refuses a given value outside least .. most, as plan_value_refused
 * does: it marks the plan as stale and returns `drawn`. plan_resume makes an earlier decision the
 * latest again; its purpose must occur only once in a run. */
uint64_t plan_value(enum plan_value name, uint64_t drawn);
uint64_t plan_value_refused(struct octo_world *world, enum plan_value name, uint64_t drawn);
void plan_resume(struct octo_world *world, const struct octo_key *key);
static inline uint64_t world_value(const struct octo_world *world, enum plan_value name,
                                   uint64_t drawn)
{
    return world->seeded ? drawn : plan_value(name, drawn);
}
static inline int64_t world_value_in(struct octo_world *world, enum plan_value name, int64_t drawn,
                                     int64_t least, int64_t most)
{
    const int64_t value = (int64_t)world_value(world, name, (uint64_t)drawn);

    if (value == drawn || (value >= least && value <= most))
        return value;
    return (int64_t)plan_value_refused(world, name, (uint64_t)drawn);
}

/* plan_injected is called just before the schedule injects a fault, with its timed line. */
void plan_injected(struct octo_world *world, const struct octo_plan_line *line);

/* plan_calm: nothing happens but what the plan says, and nothing is forced or missed.
 * plan_quiet_ns, plan_stage_ns: when its quiet tail and its stage begin. plan_wants: it is stale if
 * the mark is not hit. */
struct octo_plan;
bool plan_install(struct octo_world *world, const struct octo_plan *plan) OCTO_MUST_USE;
bool plan_calm(const struct octo_world *world);
bool plan_wants(const struct octo_world *world, enum octo_mark mark);
octo_time_ns plan_quiet_ns(const struct octo_world *world);
octo_time_ns plan_stage_ns(const struct octo_world *world);

/* attempts.c: how many times this key (its attempt left out) was asked before; counts this one. */
uint32_t world_attempt(struct octo_world *world, const struct octo_key *key);
/* world_attempt_often is the same, and quicker where a few keys are asked over and over. */
uint32_t world_attempt_often(struct octo_world *world, const struct octo_key *key);
/* attempts_create begins with room for about so many keys. */
struct octo_attempts *attempts_create(struct octo_arena *arena, uint64_t keys) OCTO_MUST_USE;

/* host.c. host_start: a boot event of a new incarnation; counts a restart. host_stop: a crash; it
 * records POWER_LOSS or KILL, and CRASH_IN_RECOVERY, and counts; START is the caller's to schedule.
 * host_pause records PAUSE and schedules RESUME. A node that is down stays as it is. */
bool host_create(struct octo_world *world, octo_node_id id) OCTO_MUST_USE; /* false: arena full */
void host_start(struct octo_world *world, octo_node_id id);
void host_stop(struct octo_world *world, octo_node_id id, bool power_loss);
void host_pause(struct octo_world *world, octo_node_id id, octo_time_ns until);
void host_resume(struct octo_world *world, octo_node_id id);
bool host_is_paused(const struct octo_world *world, octo_node_id id); /* now */
/* An impaired node that stays out and has said why: its directory is gone or another's, or its vote
 * unreadable. It is waited for in vain; a majority does not need it. */
bool host_excused(const struct octo_world *world, octo_node_id id);
octo_time_ns host_late(const struct octo_world *world); /* when the last pause's work comes */
void host_timer(struct octo_world *world, const struct octo_item *item); /* OCTO_ITEM_TIMER */
void host_disk(struct octo_world *world, const struct octo_item *item);  /* OCTO_ITEM_DISK */
struct octo_images host_images(struct octo_world *world);                /* for world->images */

/* host_lies counts what made, or may have made, sectors of its disk lie. */
uint64_t host_lies(const struct octo_host_node *host);
void host_node_step(struct octo_host_node *host, struct octo_event *event); /* sets now */
static inline void host_step(struct octo_world *world, octo_node_id id, struct octo_event *event)
{
    host_node_step(&world->hosts[id], event);
}
octo_time_ns host_clock(const struct octo_world *world, octo_node_id id);
/* The virtual time at which the node's clock shows `deadline`: rounded up, and at most a nanosecond
 * or two off. */
octo_time_ns host_clock_reaches(struct octo_world *world, octo_node_id id, octo_time_ns deadline);
/* From now on the node's clock gains so much; 0: it goes as it did before. It never goes back. */
void host_clock_away(struct octo_world *world, octo_node_id id, int64_t ppm);
/* host_nodes: those that are up, as octo_nodes_say takes them. */
void host_nodes(const struct octo_world *world, const struct octo_node *nodes[OCTO_SIM_NODES_MAX]);
octo_node_id host_leader(
    const struct octo_world *world); /* leader of the highest term that is up */

/* drawing.c. Reads options, fills drawing; asks DRAWING decisions only. */
void drawing_make(struct octo_world *world);

/* drawing_unjudged: properties that the nodes' configuration does not promise, as bits. */
uint32_t drawing_unjudged(const struct octo_world *world);

/* tuning.c. drawing_has_rate: whether the kind strikes at a rate of its own, which a tuning may
 * set. drawing_rates_off: a kind that is off has none. tuning_apply: what a scenario sets goes over
 * what was drawn. tuning_ok: whether every value is within its limits. */
bool drawing_has_rate(enum octo_fault fault);
void drawing_rates_off(struct octo_drawing *drawing);
void tuning_apply(struct octo_world *world);
bool tuning_ok(const struct octo_sim_tuning *tuning);
bool tuning_has(const struct octo_sim_tuning *tuning, enum octo_tune tune);

/* tuning_targets: some drawn faults strike this one. */
bool tuning_targets(const struct octo_sim_tuning *tuning, enum octo_sim_target target);
/* tuning_idle is a key that is set although nothing is on that it could be of; NULL: none. */
const char *tuning_idle(const struct octo_sim_options *options, const bool on[OCTO_FAULT_COUNT]);
/* world_required: how often the fault has to strike at least, being on. */
uint64_t world_required(const struct octo_world *world, enum octo_fault fault);

/* schedule.c: OCTO_ITEM_SCHEDULE; schedule_begin sets the first windows going. */
void schedule_begin(struct octo_world *world);
void schedule_item(struct octo_world *world, uint32_t window, uint64_t token);
/* schedule_whom is whom the target names now, drawn among several; 0: nobody. Not for DRAWN, nor
 * for the TURN of crashes, which wait for each other. */
octo_node_id schedule_whom(const struct octo_world *world, enum octo_sim_target target,
                           uint64_t bits);
/* schedule_disk_spared: what is drawn of disks is to strike others now. */
bool schedule_disk_spared(const struct octo_world *world, octo_node_id id);
/* Faults stop. schedule_heal: all links open, and the nodes of the set resume or start. */
void schedule_end(struct octo_world *world);
void schedule_heal(struct octo_world *world, uint32_t nodes);
/* the first scheduled kind that is on and has not struck yet; OCTO_FAULT_COUNT if none */
enum octo_fault schedule_missing(const struct octo_world *world);

/* crashes.c. schedule_cycles_over: every node has crashed as often as the options ask.
 * schedule_crash: the node crashes, and starts again after `down`. crash_drawn does so as a fault
 * of the schedule, with a downtime that crash_down derives from the bits. crash_outlasts: START,
 * `item`, comes too early, and is put off. */
bool schedule_cycles_over(const struct octo_world *world);
void schedule_crash(struct octo_world *world, octo_node_id id, bool power_loss, octo_time_ns down);
void crash_drawn(struct octo_world *world, octo_node_id id, bool power_loss, uint64_t bits);
octo_time_ns crash_down(const struct octo_world *world, uint64_t bits);
bool crash_outlasts(struct octo_world *world, const struct octo_item *item);

/* ledger.c */
void ledger_draw(struct octo_world *world);
void ledger_tell(struct octo_world *world); /* to the oracles */
bool ledger_impaired(const struct octo_world *world, octo_node_id id);

/* ledger_allows: whether the node's copy of this file may become a lie now. ledger_allows_read: and
 * whether a read of it may go astray. */
bool ledger_allows(const struct octo_world *world, octo_node_id id, struct octo_file file);
bool ledger_allows_double(const struct octo_world *world, octo_node_id id);
bool ledger_allows_read(struct octo_world *world, octo_node_id id, struct octo_file file);

/* damage.c: a disk fills, slows down, rots, is wiped or swapped: what and whom, the bits say. */
void damage_strike(struct octo_world *world, enum octo_fault kind, uint64_t bits);
/* damage_inject injects the fault of a timed line, if the fault budget allows it. */
void damage_inject(struct octo_world *world, const struct octo_plan_line *line);

/* damage_read_back may rot a sector in the range of a READ that a ready node is about to submit. */
void damage_read_back(struct octo_world *world, octo_node_id id, const struct octo_disk_op *op);

/* Whether rot, a wipe or a swap had whom to strike: nodes (impaired ones, for all but simple rot)
 * that were ready with a log often enough before faults ended, which at the highest rates of
 * failing disks not all are. True for every other kind. */
bool damage_possible(const struct octo_world *world, enum octo_fault kind);

/* shapes.c: which links a partition's shape cuts. bits draw the members; leader is 0 if there is
 * none to be had; links as in struct octo_schedule. At least one link is cut. `alone`: who is on
 * one side by itself, of the shapes that have one; 0: as drawn. */
void shape_links(const struct octo_world *world, enum octo_fault shape, uint64_t bits,
                 octo_node_id leader, octo_node_id alone, uint16_t links[OCTO_SIM_NODES_MAX + 1]);

/* lull.c. lull_draw: whether there is one, after the stage's. lull_due: it is time; lull_begin, and
 * lull_end when the cluster has come to rest. lull_ahead: operations wait for it, or for its end.
 */
void lull_draw(struct octo_world *world);
bool lull_due(const struct octo_world *world);
void lull_begin(struct octo_world *world);
void lull_end(struct octo_world *world);
static inline bool lull_ahead(const struct octo_world *world)
{
    return world->lull.drawn && !world->lull.over && !world->quiet && !world->stage.begun;
}

/* stage.c. stage_draw: whether there is one. stage_begin: now. stage_strikes: this is what ails the
 * node. stage_late, stage_crawl: how much longer what it says, and what its disk does, takes.
 * stage_judge: nobody has waited for too long. stage_has: a stage may break so. stage_vacuous:
 * there was to be one, and nothing that was asked has ended in it. */
void stage_draw(struct octo_world *world);
void stage_begin(struct octo_world *world);
static inline bool stage_strikes(const struct octo_world *world, octo_node_id id,
                                 enum octo_fault fault)
{
    return world->stage.fault == fault && (world->stage.struck & 1u << id) != 0 && !world->quiet;
}
octo_time_ns stage_late(const struct octo_world *world, octo_node_id id);
octo_time_ns stage_crawl(const struct octo_world *world, octo_node_id id, uint64_t bits);
void stage_judge(struct octo_world *world);
bool stage_has(enum octo_fault fault);
bool stage_vacuous(const struct octo_world *world);

/* steps.c. steps_ail: a step's doing is what ails the node now (STOP: it is to stay down).
 * steps_cut: the links that steps have cut are, whatever else has opened them. steps_heal: what
 * lasts ends, for the nodes of the set. steps_end_ns: when the last one begins or ends. */
void steps_begin(struct octo_world *world);
void steps_item(struct octo_world *world, uint32_t number, uint64_t ends);
static inline bool steps_ail(const struct octo_world *world, octo_node_id id,
                             enum octo_sim_action action)
{
    return (world->steps.ailing[action] >> id & 1) != 0;
}
void steps_cut(struct octo_world *world);
void steps_heal(struct octo_world *world, uint32_t nodes);
octo_time_ns steps_end_ns(const struct octo_sim_tuning *tuning);
bool steps_ok(const struct octo_sim_tuning *tuning);

/* clients.c */
bool clients_create(struct octo_world *world);
void clients_begin(struct octo_world *world);
void clients_item(struct octo_world *world, uint32_t number, uint64_t generation);
void clients_request_arrives(struct octo_world *world, uint32_t slot);
void clients_reply(struct octo_world *world, octo_node_id from, const struct octo_effect *effect);
void clients_reply_arrives(struct octo_world *world, uint32_t slot);
/* The key of a request or a reply that is on its way. */
const struct octo_key *clients_packet_key(const struct octo_world *world, uint32_t slot);
/* Executes a SESSION effect of a node. */
void clients_session(struct octo_world *world, octo_node_id from, const struct octo_effect *effect);
/* Executes a READ effect and an ABANDONED effect of a node. clients_forgotten: the node's process
 * is gone, and with it what it had taken. */
void clients_read(struct octo_world *world, octo_node_id from, const struct octo_effect *effect);
void clients_abandoned(struct octo_world *world, octo_node_id from);
/* clients_read_command: what the read of that id asks, which a node has taken; until the next
 * command is made. */
struct octo_buffer clients_read_command(const struct octo_world *world, uint64_t id);
void clients_forgotten(struct octo_world *world, octo_node_id node);
/* How many reads should have gone without a log entry, and how many such were answered. */
uint64_t clients_reads(const struct octo_world *world, uint32_t *answered);
bool clients_done(const struct octo_world *world); /* every operation acked, failed or given up */
uint32_t clients_ended(const struct octo_world *world); /* how many operations have */
/* How many operations may begin by now: a stage keeps some. clients_go_on: it does not any more.
 * clients_waiting: when the client asked that has waited longest; OCTO_NEVER: nobody waits. */
uint32_t clients_allowed(const struct octo_world *world);
void clients_go_on(struct octo_world *world);
octo_time_ns clients_waiting(const struct octo_world *world);
octo_time_ns clients_progress(const struct octo_world *world); /* when the last one did */
octo_time_ns clients_slowest(const struct octo_world *world);  /* the longest that one has taken */
uint32_t clients_begun_loud(const struct octo_world *world); /* operations, before the quiet tail */
/* From this operation on a client's fault that is on and never struck is forced. */
uint32_t clients_force_from(const struct octo_world *world);
uint64_t clients_packets(const struct octo_world *world); /* requests and replies sent so far */
void clients_count(const struct octo_world *world, uint32_t *acked, uint32_t *failed,
                   uint32_t *unknown);

/* symptom.c: the members of octo_sim_result with these names. */
uint64_t world_culprit(const struct octo_world *world);
uint64_t world_symptom(const struct octo_world *world);

/* result.c: the marks of every incarnation so far. */
void world_marks(const struct octo_world *world, uint64_t marks[OCTO_MARK_COUNT]);

/* churn.c. churn_draw, churn_on: whether members change. churn_voters: so many nodes vote at first.
 * churn_begin sets the changes going, churn_item is one of them. churn_outside: the node is no
 * member now. */
void churn_draw(struct octo_world *world);
bool churn_on(const struct octo_world *world);
uint32_t churn_voters(const struct octo_world *world);
void churn_begin(struct octo_world *world);
/* churn_number has the effects name nodes by their numbers, as all of the world does. */
void churn_number(struct octo_effects *effects);
void churn_item(struct octo_world *world, uint64_t turn);
bool churn_outside(const struct octo_world *world, octo_node_id id);

/* upgrade.c. upgrade_release is what a node is started with now. upgrade_possible: each of these
 * (bit id) has been ready once, so that there is a directory to be upgraded. */
void upgrade_begin(struct octo_world *world);
const struct octo_release *upgrade_release(const struct octo_world *world, octo_node_id id);
bool upgrade_possible(const struct octo_world *world, uint32_t nodes);

/* room.c. room_draw: which sessions the cluster opens, and how much room nodes begin with.
 * room_begin sets the restarts going that give them more, room_item is one of them. room_config is
 * what a node is started with now. room_rises: nodes are about to have more. room_halted judges a
 * halt for want of room; false: it was
 * for something else. */
void room_draw(struct octo_world *world);
void room_begin(struct octo_world *world);
void room_item(struct octo_world *world, octo_node_id id);
bool room_rises(const struct octo_world *world);
struct octo_config room_config(const struct octo_world *world, octo_node_id id);
bool room_halted(struct octo_world *world, octo_node_id id, enum octo_err reason);

/* leadership.c: OCTO_ITEM_LEAD. leadership_follower_reads: this client reads at a node of its own,
 * whoever leads. */
void leadership_draw(struct octo_world *world);
void leadership_begin(struct octo_world *world);
void leadership_item(struct octo_world *world, uint32_t number, uint64_t what);
bool leadership_follower_reads(const struct octo_world *world, uint32_t client);

/* finish.c: OCTO_ITEM_FINISH, looked at every few virtual ms of the quiet tail. */
void finish_look(struct octo_world *world);
void finish_calm_begins(struct octo_world *world); /* a lull, or the quiet tail */

/* finish_stuck ends a run that does not end by itself, and says why. finish_endless ends one that
 * takes too long: stuck, unless operations end and it is their clients who ask that often. */
void finish_stuck(struct octo_world *world, const char *why);
void finish_endless(struct octo_world *world);

/* host_effects.c: executes world->effects of a step of its node. host_disk_host is the disk's way
 * to chance and to the oracles. host_crash is host_stop with the fault's name given, host_end is
 * host_stop without any fault. */
void host_execute(struct octo_world *world, struct octo_host_node *host);
struct octo_disk_host host_disk_host(struct octo_host_node *host);
void host_crash(struct octo_world *world, octo_node_id id, bool power_loss, enum octo_fault fault);
void host_end(struct octo_world *world, octo_node_id id, bool power_loss);

/* record.c: the trace hash and the trace text. record_fault counts the fault in world->faults too.
 */
void record_event(struct octo_world *world, const struct octo_host_node *host,
                  const struct octo_event *event, const struct octo_effects *effects);
__attribute__((cold)) void record_fault(struct octo_world *world, enum octo_fault fault,
                                        octo_node_id a, octo_node_id b, uint64_t detail);
void record_answer(struct octo_world *world, const uint8_t *answer, uint32_t size);

/* text.c: lines for the watcher; text_watched is cheap. */
bool text_watched(const struct octo_world *world);
void text_event(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                const struct octo_effects *effects);
void text_fault(struct octo_world *world, enum octo_fault fault, octo_node_id a, octo_node_id b,
                uint64_t detail);
void text_calm(const struct octo_world *world);
/* text_request: of what nodes ask each other. */
__attribute__((format(printf, 4, 5))) void text_request(const struct octo_world *world,
                                                        octo_node_id id, const char *what,
                                                        const char *format, ...);
/* text_answer: what a node answers to a read of a machine of one's own. */
void text_answer(const struct octo_world *world, octo_node_id id, uint64_t read,
                 const struct octo_buffer *command, const struct octo_buffer *answer);
/* text_broken: what node id's step had done when it broke off. */
void text_broken(struct octo_world *world, octo_node_id id);

/* world_share charges wall time from now on to `share`, and returns what it went to before. */
__attribute__((cold)) enum octo_sim_share world_share_slow(struct octo_world *world,
                                                           enum octo_sim_share share);
static inline enum octo_sim_share world_share(struct octo_world *world, enum octo_sim_share share)
{
    return world->options.timing ? world_share_slow(world, share) : share;
}

/* panic.c: while armed, a broken assert jumps to `jump`; panic_text is then its expression and
 * place. */
void panic_arm(jmp_buf *jump); /* NULL disarms */
const char *panic_text(void);

#endif
