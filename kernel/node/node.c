/* One node, composed of the durable log, consensus, sessions and the state machine.
 *
 * Every step has the same order: handle one event, release the promises that became durable,
 * commit, apply, answer reads, send, flush.
 *
 * Three of a batch's four disk completions concern only the log. They skip the rest of the step if
 * the previous step left no work and its deadline has not come. Work that can wait for any step,
 * such as beginning a snapshot or reporting a status, then waits for the end of the batch. With
 * config.gathers this shortcut is unnecessary, because the TIMER of each event-loop iteration does
 * all the work at once. */
#include "kernel/node/state.h"
#include "kernel/wire/wire.h"

/* The most effects that the log emits in one step: its disk operations and their traces. */
#define WAL_ITEMS 48u

/* The node's own effects: REFUSE, READY, HALT, the HALT effect, one reply to a request, one to an
 * earlier transfer request, three for a membership change, four for a crash, SLOW_APPLY,
 * SLOW_COMPACT and COMPACT_FAILED. */
#define NODE_ITEMS 16u

/* ---- Memory and limits ----------------------------------------------------------------------- */

static size_t node_struct_bytes(void)
{
    return octo_align_up(sizeof(struct octo_node), 64);
}

size_t octo_node_bytes(const struct octo_config *config)
{
    return node_struct_bytes() + octo_wal_bytes(config) + octo_raft_bytes(config) +
           octo_snapshots_bytes(config) + octo_sessions_bytes(config) +
           octo_node_reads_bytes(config) + octo_node_proposals_bytes(config) +
           octo_align_up(octo_config_memory(config), 64);
}

static void limits(const struct octo_config *config, uint64_t *items, uint64_t *bytes)
{
    /* Each applied command is traced, and answered or traced as failed; one retry may be answered
     * in addition. */
    *items = WAL_ITEMS + NODE_ITEMS + 2 * (uint64_t)config->apply_max;
    *bytes = ((uint64_t)config->apply_max + 1) * config->result_bytes_max;
    octo_raft_limits(config, items, bytes);
    octo_snapshots_limits(config, items);
    octo_node_reads_limits(config, items);
}

void octo_effects_limits(const struct octo_config *config, uint32_t *items, uint32_t *bytes)
{
    uint64_t items_needed;
    uint64_t bytes_needed;

    limits(config, &items_needed, &bytes_needed);
    octo_assert(items_needed <= UINT32_MAX); /* octo_node_init refuses such a configuration */
    octo_assert(bytes_needed <= UINT32_MAX);
    *items = (uint32_t)items_needed;
    *bytes = (uint32_t)bytes_needed;
}

enum octo_err octo_node_init(void *block, size_t size, const struct octo_config *config,
                             struct octo_node **node)
{
    struct octo_arena arena;
    uint64_t items;
    uint64_t bytes;

    if (octo_config_check(config) != OCTO_ERR_OK)
        return OCTO_ERR_RANGE;
    limits(config, &items, &bytes);
    if (items > UINT32_MAX || bytes > UINT32_MAX)
        return OCTO_ERR_RANGE;
    if (size < octo_node_bytes(config))
        return OCTO_ERR_FULL;

    octo_arena_init(&arena, block, size);
    struct octo_node *made = octo_arena_alloc(&arena, node_struct_bytes());
    octo_assert(made != NULL);
    memset(made, 0, sizeof *made);
    made->config = *config;
    made->limits = octo_limits_of(config);
    made->next_op = 1;
    made->wal = octo_wal_init(&made->config, &arena);
    made->sessions = octo_sessions_init(&made->config, &arena);
    made->machine_memory = octo_arena_alloc(&arena, octo_config_memory(config));
    octo_assert(made->machine_memory != NULL);
    const struct octo_snapshot_content content = {
        .machine = &made->machine,
        .machine_memory = made->machine_memory,
        .sessions = made->sessions,
        .applied = &made->applied,
        .limits = &made->limits,
        .wanted = &made->wanted,
        .members = &made->members,
        .version = &made->version,
    };
    made->snapshots = octo_snapshots_init(&made->config, &content, &arena);
    octo_raft_init(&made->raft, &made->config, made->wal, made->snapshots, &arena);
    octo_node_reads_init(made, &arena);
    octo_node_proposals_init(made, &arena);
    octo_assert(arena.used == octo_node_bytes(config));
    *node = made;
    return OCTO_ERR_OK;
}

void octo_node_destroy(struct octo_node *node, const struct octo_machine *machine)
{
    octo_snapshots_state_destroy(node->snapshots, machine);
}

/* Ends a step: emits the disk operations that are due, and sets the next deadline. */
static void node_disk(struct octo_node *node, struct octo_step *step)
{
    (void)octo_snapshots_take_directory(node->snapshots, step);
    octo_wal_flush(node->wal, step);
    octo_snapshots_drive(node->snapshots, step);
    if (node->applied < node->raft.commit && !octo_snapshots_holds(node->snapshots))
        octo_step_deadline(step, octo_node_apply_at(node));
}

/* ---- Events ---------------------------------------------------------------------------------- */

static bool addressed(const struct octo_node *node, const struct octo_message *message)
{
    const uint32_t slot = octo_slot(message->from);

    return message->to == node->config.node_id && slot != node->raft.slot &&
           slot <= octo_config_slots(&node->config);
}

static void node_message(struct octo_node *node, struct octo_step *step,
                         const struct octo_event *event)
{
    struct octo_message message;

    if (node->raft.role == OCTO_ROLE_STARTING)
        return; /* as if it had been lost */
    enum octo_err err = octo_message_decode(event->message.bytes, event->message.size,
                                            node->config.cluster_id, &message);
    if (err == OCTO_ERR_OK && !addressed(node, &message))
        err = OCTO_ERR_IDENTITY;
    if (err == OCTO_ERR_OK)
        err = octo_raft_message(&node->raft, step, &message);
    if (err != OCTO_ERR_OK) { /* K5 */
        octo_step_probe(step, OCTO_MARK_MESSAGE_REFUSED);
        octo_node_refuse(step, err, OCTO_EVENT_MESSAGE);
    }
}

static void node_event(struct octo_node *node, struct octo_step *step,
                       const struct octo_event *event)
{
    switch (event->kind) {
    case OCTO_EVENT_BOOT:
        node->booted = true;
        node->seed = event->boot.seed;
        if (event->boot.commit != NULL)
            node->recalled = *event->boot.commit;
        octo_node_crash_boot(node, event->boot.applying);
        node->raft.fatal = node->recalled.halt;
        if (node->raft.fatal == OCTO_ERR_OK)
            octo_wal_boot(node->wal, step, event->boot.format);
        break;
    case OCTO_EVENT_TIMER:
        if (node->raft.role != OCTO_ROLE_STARTING)
            octo_raft_timer(&node->raft, step);
        break;
    case OCTO_EVENT_MESSAGE:
        node_message(node, step, event);
        break;
    case OCTO_EVENT_DISK:
        if (!octo_wal_completion(node->wal, step, event))
            (void)octo_snapshots_completion(node->snapshots, step, event);
        break;
    case OCTO_EVENT_REQUEST:
        octo_node_request(node, step, event);
        break;
    case OCTO_EVENT_READ:
        octo_snapshots_busy(node->snapshots, step->now);
        octo_node_read(node, step, event);
        break;
    case OCTO_EVENT_SESSION:
        octo_node_session(node, step, event);
        break;
    case OCTO_EVENT_SNAPSHOT:
        node->snapshot_asked = node->applied;
        break;
    case OCTO_EVENT_TRANSFER:
        octo_node_transfer(node, step, event);
        break;
    case OCTO_EVENT_CAMPAIGN:
        octo_node_campaign(node, step, event);
        break;
    case OCTO_EVENT_MEMBERS:
        octo_node_change(node, step, event);
        break;
    case OCTO_EVENT_DIVERGED:
        node->raft.fatal = OCTO_ERR_DIVERGED;
        break;
    case OCTO_EVENT_UPGRADE:
        octo_node_upgrade(node, step);
        break;
    case OCTO_EVENT_RECEIVING:
        octo_raft_receiving(&node->raft, step, event->receiving.from);
        break;
    }
}

/* ---- The step -------------------------------------------------------------------------------- */

static void node_halt(struct octo_node *node, struct octo_step *step, enum octo_err reason)
{
    octo_raft_halt(&node->raft, step);
    octo_node_reads_follow(node, step);
    octo_node_lead_follow(node, step);
    if (node->crash.index != 0 && node->applied >= node->crash.index)
        octo_node_crash_follow(node, step); /* The next process must not blame that entry. */
    octo_step_trace(step, OCTO_TRACE_HALT, (uint64_t) - (int64_t)reason, 0, 0, 0);
    node->unfit = reason == OCTO_ERR_ROOM_SESSIONS || reason == OCTO_ERR_ROOM_RESULTS ||
                  reason == OCTO_ERR_ROOM_MEMORY;
    octo_step_halt(step, reason);
    step->effects->deadline = OCTO_NEVER;
}

/* The log is recovered and durable. The state machine holds the snapshot's state, if there is one,
 * and reapplies the log as far as a leader reports it committed. */
static void node_start(struct octo_node *node, struct octo_step *step)
{
    const struct octo_log *log = octo_wal_log(node->wal);

    node->applied = octo_snapshots_newest(node->snapshots)->position.index;
    octo_node_time_set(node, step, octo_snapshots_newest(node->snapshots)->position.time);
    octo_step_trace(step, OCTO_TRACE_READY, octo_wal_term(node->wal), octo_wal_vote(node->wal),
                    log->last, octo_log_sequence(log, log->last));
    octo_raft_start(&node->raft, step, node->seed, &node->members, &node->applied);
    octo_assert(node->raft.commit >= node->applied);
    octo_raft_commit_recall(&node->raft, &node->recalled);
    octo_node_crash_start(node, step);
}

/* Halts the node if its state machine has reported a local failure (K9). */
static bool machine_failed(struct octo_node *node, struct octo_step *step)
{
    if (node->machine.failure == OCTO_ERR_OK)
        return false;
    node_halt(node, step, OCTO_ERR_APPLY);
    return true;
}

/* Returns whether the log is usable, and starts or halts the node if that has just changed. */
static bool node_running(struct octo_node *node, struct octo_step *step)
{
    if (node->raft.fatal != OCTO_ERR_OK) {
        node_halt(node, step, node->raft.fatal);
        return false;
    }
    if (octo_snapshots_stage(node->snapshots) == OCTO_SNAPSHOTS_FAILED) {
        node_halt(node, step, octo_snapshots_reason(node->snapshots));
        return false;
    }
    if (machine_failed(node, step))
        return false;
    switch (octo_wal_stage(node->wal)) {
    case OCTO_WAL_READY:
        break;
    case OCTO_WAL_FAILED:
        node->wanted = *octo_wal_limits(node->wal);
        node_halt(node, step, octo_wal_reason(node->wal));
        return false;
    case OCTO_WAL_WAITING:
        octo_node_snapshot_boot(node, step);
        node_disk(node, step);
        return false;
    case OCTO_WAL_IDLE:
    case OCTO_WAL_OPENING:
    case OCTO_WAL_RECOVERING:
        node_disk(node, step);
        return false;
    }
    if (node->raft.role != OCTO_ROLE_STARTING)
        return true;
    node_start(node, step);
    return true;
}

static struct octo_step step_begin(struct octo_node *node, const struct octo_event *event,
                                   struct octo_effects *effects)
{
    effects->count = 0;
    effects->bytes_used = 0;
    effects->unused_bytes = 0;
    effects->deadline = OCTO_NEVER;
    octo_assert(event->now >= node->now);
    node->now = event->now;
    return (struct octo_step){
        .config = &node->config,
        .effects = effects,
        .now = event->now,
        .wall = octo_min_u64(event->wall, OCTO_FORMAT_NUMBER_MAX / 2),
        .probes = node->probes,
        .next_op = &node->next_op,
        .directory = &node->directory,
    };
}

void octo_node_step(struct octo_node *node, const struct octo_event *event,
                    struct octo_effects *effects)
{
    struct octo_step step = step_begin(node, event, effects);
    const octo_time_ns deadline = node->deadline;

    node->deadline = 0;
    if (node->raft.role == OCTO_ROLE_HALTED)
        return;
    octo_assert((event->kind == OCTO_EVENT_BOOT) != node->booted);
    /* a chunk never outlives its event */
    octo_assert(octo_snapshots_chunk(node->snapshots) == NULL);
    /* The rest of the work for a command waits for the iteration's TIMER, which batches it. */
    if (event->kind == OCTO_EVENT_REQUEST && node->config.gathers &&
        node->raft.role != OCTO_ROLE_STARTING) {
        octo_node_request(node, &step, event);
        octo_step_deadline(&step, step.now);
        return;
    }
    node_event(node, &step, event);
    /* The same holds for a write or sync that ends no batch. */
    if (step.halfway && node->config.gathers && node->raft.role != OCTO_ROLE_STARTING) {
        octo_step_deadline(&step, step.now);
        return;
    }
    if (step.now < deadline && octo_wal_flush_halfway(node->wal, &step)) {
        octo_step_deadline(&step, deadline);
        node->deadline = deadline;
        return;
    }
    if (!node_running(node, &step))
        return;
    if (!node->config.gathers || (event->kind == OCTO_EVENT_TIMER && step.now > node->work.began))
        node->work = (struct octo_apply_work){.began = step.now};
    octo_node_snapshot_follow(node, &step);
    octo_raft_advance(&node->raft, &step);
    const enum octo_err err =
        node->applied < node->raft.commit ? octo_node_apply(node, &step) : OCTO_ERR_OK;
    if (err != OCTO_ERR_OK) {
        node_halt(node, &step, err);
        return;
    }
    if (node->config.versions)
        octo_node_versions_consider(node, &step);
    if (node->crash.index != 0)
        octo_node_crash_follow(node, &step);
    octo_node_limits_consider(node, &step);
    octo_node_members_consider(node, &step);
    octo_node_time_tick(node, &step);
    octo_node_snapshot_consider(node, &step);
    if (machine_failed(node, &step))
        return;
    octo_node_reads_follow(node, &step);
    octo_node_lead_follow(node, &step);
    /* A snapshot chunk points into the event, so it is sent in this step or never. */
    if (node->config.gathers && event->kind != OCTO_EVENT_TIMER &&
        octo_snapshots_chunk(node->snapshots) == NULL) {
        octo_step_deadline(&step, step.now);
    } else {
        octo_raft_send(&node->raft, &step);
        node_disk(node, &step);
        if (node->config.release_bytes != 0)
            octo_node_release(node, &step);
        node->deadline = node->config.gathers || step.unfinished ? 0 : effects->deadline;
    }
    octo_raft_check(&node->raft);
}

/* ---- The declared view ----------------------------------------------------------------------- */

const char *octo_role_text(enum octo_role role)
{
    switch (role) {
    case OCTO_ROLE_STARTING:
        return "starting";
    case OCTO_ROLE_FOLLOWER:
        return "follower";
    case OCTO_ROLE_PRE_CANDIDATE:
        return "pre-candidate";
    case OCTO_ROLE_CANDIDATE:
        return "candidate";
    case OCTO_ROLE_LEADER:
        return "leader";
    case OCTO_ROLE_HALTED:
        return "halted";
    }
    return "unknown";
}

__attribute__((noinline)) static void watermark_look(const struct octo_wal *wal,
                                                     struct octo_node_view *view)
{
    struct octo_position watermark;

    if (octo_wal_watermark(wal, &watermark)) {
        view->floor_term = watermark.term;
        view->floor_index = watermark.index;
    }
}

/* Assigns field by field: the simulator calls this after every step, and gcc 12 would first load a
 * whole compound literal into registers. */
void octo_node_look(const struct octo_node *node, struct octo_node_view *view)
{
    const struct octo_wal *wal = node->wal;
    const struct octo_log *log = octo_wal_log(wal);

    if (node->raft.role == OCTO_ROLE_STARTING) { /* recovery is incomplete */
        *view = (struct octo_node_view){.role = OCTO_ROLE_STARTING};
        return;
    }
    view->role = node->raft.role;
    view->term = octo_wal_term(wal);
    view->vote = octo_wal_vote(wal);
    view->leader = node->raft.leader;
    view->base = log->base.index;
    view->base_term = log->base.term;
    view->base_chain = log->base.chain;
    view->last = octo_wal_last(wal);
    view->durable = octo_wal_durable(wal);
    view->commit = node->raft.commit;
    view->applied = node->applied;
    view->snapshot = octo_snapshots_newest(node->snapshots)->position.index;
    view->floor_term = 0;
    view->floor_index = 0;
    view->time = node->machine.time;
    view->due = node->machine.due;
    view->clock = octo_raft_time(&node->raft, node->now);
    if (octo_wal_has_lost(wal))
        watermark_look(wal, view);
}

bool octo_node_entry(const struct octo_node *node, octo_index index, struct octo_entry *entry)
{
    if (node->raft.role == OCTO_ROLE_STARTING || index > octo_wal_last(node->wal))
        return false;
    return octo_log_entry(octo_wal_log(node->wal), index, entry);
}

uint64_t octo_node_digest(const struct octo_node *node, const struct octo_machine *machine)
{
    if (!octo_node_readable(node))
        return 0;
    return machine->digest(&node->machine);
}

void octo_node_limits(const struct octo_node *node, struct octo_limits *limits)
{
    *limits = node->unfit ? node->wanted : *octo_sessions_limits(node->sessions);
}

void octo_node_members(const struct octo_node *node, struct octo_members *members)
{
    if (node->raft.role == OCTO_ROLE_STARTING)
        octo_members_first(members, 0);
    else
        *members = node->raft.members;
}

const uint32_t *octo_node_marks(const struct octo_node *node)
{
    return node->probes;
}

void octo_node_check(const struct octo_node *node)
{
    octo_wal_deep_check(node->wal);
    if (node->raft.role == OCTO_ROLE_STARTING)
        octo_snapshots_check(node->snapshots);
    if (node->raft.role == OCTO_ROLE_STARTING || node->raft.role == OCTO_ROLE_HALTED)
        return;
    octo_raft_state_check(&node->raft, node->now);
    if (node->directory.user == OCTO_DIRECTORY_LOG)
        octo_wal_directory_check(node->wal, node->now);
    octo_snapshots_check(node->snapshots);
    octo_sessions_check(node->sessions);
    octo_assert(node->applied <= node->raft.commit);
    octo_node_reads_check(node);

    const struct octo_log *log = octo_wal_log(node->wal);
    octo_term term = log->base.term;
    uint64_t chain = log->base.chain;
    for (octo_index index = log->base.index + 1; index <= log->last; index++) {
        struct octo_entry entry;
        const bool found = octo_log_entry(log, index, &entry);
        octo_assert(found);
        octo_assert(entry.term >= term);
        octo_assert(entry.chain == octo_entry_chain(chain, &entry));
        term = entry.term;
        chain = entry.chain;
    }
}
