/* This observes the steps of kernels, whichever engine runs them. */
#include "kernel/kv/kv.h"
#include "sim/faults/exempt.h"
#include "sim/machine/guard.h"
#include "sim/octo/server/host/varied.h"
#include "sim/octo/storage.h"

#define CHECK_EVERY        512u /* After this many events a kernel checks all of its state. */
#define ELECTED_CRASH_NS   (10 * OCTO_MS)
#define TRUNCATED_CRASH_NS (4 * OCTO_MS)

/* ---- The life of a kernel -------------------------------------------------------------------- */

void replica_begin(struct octo_world *world, octo_node_id id, struct octo_node *node)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct replica *const replica = &replicas->nodes[id];

    octo_assert(!replica->booted);
    replica->node = node;
    replica->probes = octo_node_marks(node);
    replica->booted = true;
    replica->began = world->now;
    replica->asked_until = 0;
    replica->quorum.term = 0;
    replica->reads_waiting = 0;
    replica->lies_before = host_lies(&world->hosts[id]);
}

void replica_end(struct octo_world *world, octo_node_id id)
{
    struct octo_replicas *const replicas = replicas_of(world);
    struct replica *const replica = &replicas->nodes[id];

    if (replica->node == NULL)
        return;
    struct octo_node_view view;
    octo_node_look(replica->node, &view);
    if (view.role != OCTO_ROLE_HALTED)
        case_judged(world, CHECK_HALT);
    repairs_follow(world, id);
    const uint32_t *const probes = octo_node_marks(replica->node);
    for (uint32_t i = 0; i < OCTO_MARK_COUNT; i++)
        replicas->probes[i] += probes[i];
    replica->node = NULL;
}

void replica_reopen(struct octo_world *world, octo_node_id id)
{
    if (!replicas_of(world)->nodes[id].booted)
        return;
    replica_end(world, id);
    host_reopen(world, id);
}

/* ---- Traces and halts ------------------------------------------------------------------------ */

/* A new leader loses power before, or just after, its first entry has reached anybody: what the
 * episodes with several short-lived leaders begin with (figure 8). */
static void crash_elected(struct octo_world *world, octo_node_id id, octo_term term)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_CRASH,
        .detail = OCTO_CRASH_ELECTED,
        .actor = (uint8_t)id,
        .incarnation = world->hosts[id].incarnation,
        .identity = {term, 0},
    };
    crash_soon(world, &key, world->swarm.crash_elected_ppm, ELECTED_CRASH_NS);
}

/* A follower loses power while it writes entries in place of others: of those that replace and
 * those that are replaced the disk may then hold any mixture. */
static void crash_truncated(struct octo_world *world, octo_node_id id, octo_index from)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_CRASH,
        .detail = OCTO_CRASH_TRUNCATED,
        .actor = (uint8_t)id,
        .incarnation = world->hosts[id].incarnation,
        .identity = {from, 0},
    };
    crash_soon(world, &key, world->swarm.crash_truncated_ppm, TRUNCATED_CRASH_NS);
}

/* Judges the corruption that reads could see when the node began to start, and can see still. After
 * a kill, the page cache can hide a lost write from the scan of the log. If a later read of the
 * same boot reveals it, it is like rot after the scan, and the next boot has to repair it. */
__attribute__((noinline)) static void repairs_judge(struct octo_world *world, octo_node_id id)
{
    const struct octo_host_node *const host = &world->hosts[id];
    struct octo_simdisk_rot rot;

    if (host_lies(host) != replicas_of(world)->nodes[id].lies_before)
        return; /* whether a sector is one of the new lies is not known */
    for (uint32_t at = 0; !world->over && octo_simdisk_rotten(host->disk, &at, &rot);) {
        if (rot.revealed)
            continue;
        const struct octo_rotten rotten = {
            .file = rot.file, .sector = rot.sector, .bytes = rot.bytes};
        world->over = !octo_oracles_rotten(replicas_of(world)->oracles, id, world->events, &rotten,
                                           &replicas_of(world)->images);
    }
}

/* Damage explains no later halt once a node has started without any, and lacks no entries. */
static void intact_note(struct octo_world *world, octo_node_id id)
{
    struct replica *const replica = &replicas_of(world)->nodes[id];
    struct octo_node_view view;

    if (harmed(world, 1u << id, HARM_DAMAGE | HARM_DISK_LOST, replica->intact_since) &&
        (!replica_look(world, id, &view) || view.floor_index != 0 || !budget_unspent(world, id)))
        return;
    replica->intact_since = replica->began;
}

/* Within the fault budget, only a node whose disk counts as lost can have been rolled back. */
static void rollback_judge(struct octo_world *world, octo_node_id id,
                           const struct octo_trace *trace)
{
    const octo_node_id node =
        octo_oracles_node(replicas_of(world)->oracles, (octo_node_id)trace->words[0]);

    if (world->options.unbounded ||
        (trace->kind == OCTO_TRACE_ROLLED_BACK && (world->budget.out >> node & 1) != 0))
        return;
    world_break(world, OCTO_PROPERTY_LIVENESS, SAY_NODE " accuses " SAY_NODE " wrongly: %s", id,
                node, octo_trace_text((enum octo_trace_kind)trace->kind));
    world->over = true;
}

void replica_traced(struct octo_world *world, octo_node_id id, const struct octo_trace *trace)
{
    struct octo_host_node *const host = &world->hosts[id];
    if (trace->kind == OCTO_TRACE_READY) {
        host->ready_seen = true;
        host->formatted = true;
        host->halted = false;
        intact_note(world, id);
        repairs_judge(world, id);
    } else if (trace->kind == OCTO_TRACE_ROLE && trace->words[1] == OCTO_ROLE_LEADER) {
        const struct replica *replica = &replicas_of(world)->nodes[id];
        octo_node_check(replica->node); /* What is left of an earlier term shows only now. */
        world->elections++;
        replicas_of(world)->elections.elected = replicas_of(world)->nodes[id].elected = world->now;
        crash_elected(world, id, trace->words[2]);
    } else if (trace->kind == OCTO_TRACE_VOTE_RECEIVED) {
        struct verdict_elections *const elections = &replicas_of(world)->elections;
        elections->campaigned = world->now;
        if (trace->words[0] != id)
            *(trace->words[2] != 0 ? &elections->granted : &elections->refused) = world->now;
    } else if (trace->kind == OCTO_TRACE_CONFIRMED) {
        locks_confirmed(world, id, trace->words[0], trace->words[1]);
    } else if (trace->kind == OCTO_TRACE_TRUNCATE) {
        crash_truncated(world, id, trace->words[0]);
    } else if (trace->kind == OCTO_TRACE_ROLLED_BACK || trace->kind == OCTO_TRACE_COMMIT_CONFLICT) {
        rollback_judge(world, id, trace);
    }
}

/* Returns the harms that explain a halt for as long as their damage can be on the disk. */
static uint32_t stored_causes(const struct octo_world *world, enum octo_err reason)
{
    /* A log that has lost its truncation records may be too long for the node. */
    const bool loss = reason == OCTO_ERR_DAMAGED || reason == OCTO_ERR_VOTE_UNKNOWN ||
                      reason == OCTO_ERR_FULL || reason == OCTO_ERR_IO;

    return loss || world->options.unbounded ? HARM_DATA_LOST : HARM_DISK_LOST;
}

/* Returns the harms that explain a halt in the same incarnation. A kernel that is ready repeats
 * whatever fails (K8). But a sector that it has failed to read too often counts as damaged. */
static uint32_t passing_causes(const struct octo_world *world, octo_node_id id,
                               enum octo_err reason)
{
    const struct replica *const replica = &replicas_of(world)->nodes[id];
    const bool given_up = octo_node_marks(replica->node)[OCTO_MARK_SECTOR_UNREADABLE] != 0;

    if (reason == OCTO_ERR_APPLY)
        return HARM_STATE;
    if (reason == OCTO_ERR_IO && !world->hosts[id].ready_seen)
        return HARM_DISK_ERROR | HARM_DISK_FULL;
    return given_up && stored_causes(world, reason) == HARM_DATA_LOST ? HARM_DISK_ERROR : 0;
}

static bool halt_explained(const struct octo_world *world, octo_node_id id, enum octo_err reason)
{
    const struct replica *const replica = &replicas_of(world)->nodes[id];

    /* Without a fault budget, a majority may forget what it has acknowledged. */
    if (world->options.unbounded &&
        (reason == OCTO_ERR_ROLLED_BACK || reason == OCTO_ERR_COMMIT_CONFLICT))
        return true;
    return harmed(world, 1u << id, stored_causes(world, reason), replica->intact_since) ||
           harmed(world, 1u << id, passing_causes(world, id, reason), replica->began);
}

void replica_halted(struct octo_world *world, octo_node_id id, enum octo_err reason)
{
    if (halt_explained(world, id, reason) && damage_disputed(world, id, reason)) {
        case_judged(world, CHECK_HALT);
        world_break(world, OCTO_PROPERTY_LIVENESS,
                    ABOUT_DISK SAY_NODE " halts, although its disk would let it recover: %s", id,
                    octo_err_text(reason));
        world->over = true;
        return;
    }
    /* sim/octo/server/checks/digests.c judges a node whose state is said to differ, and the
     * operator judges the halts of an upgrade. */
    if ((reason == OCTO_ERR_DIVERGED && replicas_of(world)->server != NULL) ||
        space_halted(world, id, reason) ||
        (reason == OCTO_ERR_OLD_MACHINE && replicas_of(world)->rollout.on) ||
        halt_explained(world, id, reason)) {
        case_exempted(world, CHECK_HALT);
        return;
    }
    case_judged(world, CHECK_HALT);
    world_break(world, OCTO_PROPERTY_LIVENESS,
                ABOUT_DISK SAY_NODE " halts, although no fault of its disk explains that: %s", id,
                octo_err_text(reason));
    world->over = true;
}

/* ---- Steps ----------------------------------------------------------------------------------- */

/* The oracles look before the effects are executed: what a step promises must be durable by then.
 */
static void oracles_look(const struct octo_host_node *host, const struct octo_event *event,
                         const struct octo_effects *effects)
{
    struct octo_world *const world = host->world;
    struct octo_replicas *const replicas = replicas_of(world);
    const enum octo_sim_share share = world_share(world, OCTO_SHARE_ORACLES);
    const struct octo_observation observation = {
        .event = world->events,
        .time = world->now,
        .node_id = host->id,
        .incarnation = host->incarnation,
        .input = event,
        .effects = effects,
        .node = replicas->nodes[host->id].node,
    };
    if (!octo_oracles_step(replicas->oracles, &observation, &replicas->images))
        world->over = true;
    world_share(world, share);
}

/* A server needs its effects unchanged, so they are copied before they are renumbered. */
__attribute__((noinline)) static const struct octo_effects *renumber(
    struct octo_replicas *replicas, const struct octo_effects *effects)
{
    struct octo_effects *const copy = &replicas->effects;

    if (effects != copy) {
        octo_assert(effects->count <= copy->capacity);
        memcpy(copy->items, effects->items, effects->count * sizeof *copy->items);
        copy->count = effects->count;
        copy->deadline = effects->deadline;
    }
    effects_renumber(replicas->oracles, copy);
    return copy;
}

/* Returns the virtual time for the commands that a step has applied so far. */
static octo_time_ns apply_time(const struct octo_world *world, const struct octo_effects *effects)
{
    const octo_time_ns each = replicas_of(world)->apply_ns;
    octo_time_ns time = 0;

    for (uint32_t i = 0; each != 0 && effects != NULL && i < effects->count; i++) {
        const struct octo_effect *effect = &effects->items[i];
        const bool applies =
            effect->kind == OCTO_EFFECT_TRACE && effect->trace.kind == OCTO_TRACE_APPLY;
        time += applies && effect->trace.words[3] != 0 ? each : 0; /* Commands have a sequence. */
    }
    return time;
}

octo_time_ns replica_stopwatch(void *world)
{
    return apply_time(world, replicas_of(world)->stepping);
}

/* Retries hide a node that refuses a valid message, or that ignores a request. */
__attribute__((noinline)) static void refusal_judge(struct octo_world *world, octo_node_id id,
                                                    const struct octo_event *event,
                                                    const struct octo_effects *effects)
{
    struct octo_message message;
    struct octo_node_view view;

    if (event->kind != OCTO_EVENT_MESSAGE) {
        if (!replica_look(world, id, &view) || view.role == OCTO_ROLE_LEADER ||
            view.role == OCTO_ROLE_HALTED)
            return;
        world_break(world, OCTO_PROPERTY_LIVENESS, SAY_NODE " does not lead, and ignores a request",
                    id);
        world->over = true;
        return;
    }
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *effect = &effects->items[i];
        if (effect->kind != OCTO_EFFECT_TRACE || effect->trace.kind != OCTO_TRACE_REFUSE)
            continue;
        const enum octo_err err = (enum octo_err) - (int64_t)effect->trace.words[0];
        /* A fetch response may be from another log. Without a fault budget, nodes that have lost
         * data may contradict each other. */
        if (world->options.unbounded ||
            (err == OCTO_ERR_RANGE && varied_settings_too_low(world, id)) ||
            err == OCTO_ERR_IDENTITY || err == OCTO_ERR_OLD_MACHINE ||
            octo_message_decode(event->message.bytes, event->message.size,
                                replicas_of(world)->config.cluster_id, &message) != OCTO_ERR_OK ||
            message.type == OCTO_MESSAGE_FETCH_RESPONSE) {
            case_not_judged(world, CHECK_REFUSAL);
            return;
        }
        case_judged(world, CHECK_REFUSAL);
        world_break(world, OCTO_PROPERTY_LIVENESS,
                    SAY_NODE " refuses a " SAY_REWORDED("valid", "sound") " %s: %s", id,
                    octo_message_type_text(message.type), octo_err_text(err));
        world->over = true;
    }
}

static void wall_note(struct client_locks *locks, octo_time_ns lead)
{
    if (lead < locks->lead_least || locks->lead_least == 0)
        locks->lead_least = lead;
    locks->lead_most = octo_max_u64(locks->lead_most, lead);
}

static uint64_t store_check(const struct octo_machine_context *context)
{
    octo_kv_check(context);
    return 0;
}

/* A node shows the context of its state machine only to `digest`. */
static void invariants_check(const struct octo_world *world, const struct replica *replica)
{
    octo_node_check(replica->node);
    if (world->machine == &octo_machine_kv && world->guard == NULL)
        (void)octo_node_digest(replica->node, &(const struct octo_machine){.digest = store_check});
}

const struct octo_effects *replica_step(struct octo_host_node *host, const struct octo_event *event,
                                        struct octo_effects *effects)
{
    struct octo_world *const world = host->world;
    struct octo_replicas *const replicas = replicas_of(world);
    const struct replica *const replica = &replicas->nodes[host->id];
    const uint32_t refused = replica->probes[OCTO_MARK_MESSAGE_REFUSED];
    const uint32_t yields = replica->probes[OCTO_MARK_STEPPED_DOWN_DISK];
    const bool asked = event->kind == OCTO_EVENT_REQUEST || event->kind == OCTO_EVENT_SESSION ||
                       event->kind == OCTO_EVENT_READ;
    struct octo_node_view before;
    struct held_delivery held;

    if (event->kind == OCTO_EVENT_MESSAGE && feature_on(world, FEATURE_HELD_ANSWERS))
        event = held_answer_exchange(world, host->id, event, &held);
    if (asked)
        octo_node_look(replica->node, &before);
    world->events++;
    wall_note(&replicas->locks, event->wall - world->now);
    replicas->stepping = effects;
    const enum octo_sim_share share = world_share(world, OCTO_SHARE_KERNEL);
    guard_node(host->id);
    rules_step(world, host->id, event, effects);
    guard_node(0);
    world_share(world, share);
    replicas->stepping = NULL;
    const octo_time_ns took = apply_time(world, effects);
    if (took != 0)
        host_busy(world, host->id, took);

    const struct octo_effects *seen = replicas->successors ? renumber(replicas, effects) : effects;
    record_event(world, host, event, seen);
    oracles_look(host, event, seen);
    promises_look(world, host->id, event, seen);
    disk_rules_look(world, host->id, event, seen);
    if (replica->probes[OCTO_MARK_MESSAGE_REFUSED] != refused ||
        (seen->count == 0 &&
         (event->kind == OCTO_EVENT_REQUEST || event->kind == OCTO_EVENT_SESSION)))
        refusal_judge(world, host->id, event, seen);
    else if (event->kind == OCTO_EVENT_MESSAGE)
        case_judged(world, CHECK_REFUSAL);
    leaders_follow(world, host->id, event, seen,
                   replica->probes[OCTO_MARK_STEPPED_DOWN_DISK] != yields);
    quorum_follow(world, host->id, event, seen);
    if (asked || replica->reads_waiting != 0)
        full_follow(world, host->id, event, seen, asked ? &before : NULL);
    if (replicas->transfers != 0 || event->kind == OCTO_EVENT_DISK)
        transfers_look(world, host->id, event, seen);
    if (replicas->moments.count != 0)
        moments_look(world, host->id);
    if (world->events % CHECK_EVERY == 0)
        invariants_check(world, replica);
    return seen;
}

void replica_kernel_step(void *context, struct octo_node *node, struct octo_event *event,
                         struct octo_effects *effects)
{
    struct octo_host_node *const host = context;
    struct octo_world *const world = host->world;
    const octo_node_id guarded = guard_place()->node;

    if (host->up && event->kind == OCTO_EVENT_BOOT)
        replica_begin(world, host->id, node);
    /* The kernel has halted, or its process is finishing the step in which it lost power. */
    if (replicas_of(world)->nodes[host->id].node != node) {
        guard_node(0);
        octo_node_step(node, event, effects);
        guard_node(guarded);
        return;
    }
    const struct octo_effects *seen = replica_step(host, event, effects);
    for (uint32_t i = 0; i < seen->count && !world->over; i++) {
        const struct octo_effect *effect = &seen->items[i];
        if (effect->kind == OCTO_EFFECT_TRACE) {
            replica_traced(world, host->id, &effect->trace);
        } else if (effect->kind == OCTO_EFFECT_HALT) {
            replica_halted(world, host->id, effect->halt.reason);
            replica_end(world, host->id);
            host->halted = true;
            host->ready_seen = false;
        }
    }
    guard_node(guarded);
}
