/* The functions of oracle.h, and the order in which the properties are checked. */
#include "oracle/oracle_state.h"

static bool holds(const struct octo_oracles *oracles)
{
    return oracles->verdict.property == OCTO_PROPERTY_NONE;
}

const struct octo_verdict *octo_oracles_verdict(const struct octo_oracles *oracles)
{
    return &oracles->verdict;
}

octo_index octo_oracles_committed(const struct octo_oracles *oracles)
{
    return oracles->committed_count;
}

uint64_t octo_oracles_cases(const struct octo_oracles *oracles, enum octo_property property)
{
    return oracles->cases[property];
}

octo_term octo_oracles_led(const struct octo_oracles *oracles, octo_node_id node)
{
    for (uint32_t i = oracles->terms.count; i-- > 0;) {
        if (oracles->terms.items[i].leader == node)
            return oracles->terms.items[i].term;
    }
    return 0;
}

/* ---- Creation -------------------------------------------------------------------------------- */

static bool node_create(struct octo_oracles *oracles, octo_node_id id)
{
    struct oracle_node *node = &oracles->nodes[id];

    node->id = id;
    node->name = id;
    return oracle_table_init(oracles, &node->log.slots, sizeof(struct oracle_slot),
                             oracles->config.index_max) &&
           oracle_reads_init(oracles, node) && oracle_image_init(oracles, node);
}

void octo_oracles_limits(struct octo_oracles *oracles, const struct octo_limits *limits)
{
    oracles->limits = *limits;
}

struct octo_oracles *octo_oracles_create(struct octo_arena *arena,
                                         const struct octo_oracles_config *config)
{
    struct octo_oracles *oracles = octo_arena_alloc(arena, sizeof *oracles);

    octo_assert(config->node_count >= 1);
    octo_assert(config->node_count <= OCTO_NODES_MAX);
    octo_assert((config->unjudged & ~OCTO_PROPERTIES_OPTIONAL) == 0);
    if (oracles == NULL)
        return NULL;
    memset(oracles, 0, sizeof *oracles);
    oracles->arena = arena;
    oracles->config = *config;
    oracles->limits = (struct octo_limits){
        .sessions_max = config->sessions_max,
        .result_bytes_max = config->result_bytes_max,
        .machine_memory_bytes = config->machine_memory_bytes,
        .session_idle_ns = OCTO_NEVER,
    };
    octo_oracles_members(oracles, config->node_count);
    if (config->index_max == 0)
        oracles->config.index_max = config->log_entries_max;
    const uint32_t index_max = oracles->config.index_max;
    oracles->chains = oracle_chains_create(arena);
    if (oracles->chains == NULL || !oracle_table_init(oracles, &oracles->scratch.merged.log.slots,
                                                      sizeof(struct oracle_slot), index_max))
        return NULL;
    if (!oracle_table_init(oracles, &oracles->positions, sizeof(struct oracle_position),
                           index_max) ||
        !oracle_table_init(oracles, &oracles->committed, sizeof(struct oracle_committed),
                           index_max) ||
        !oracle_table_init(oracles, &oracles->operations, sizeof(struct oracle_operation),
                           config->operations_max))
        return NULL;
    for (octo_node_id id = 1; id <= config->node_count; id++) {
        if (!node_create(oracles, id))
            return NULL;
    }
    return oracles;
}

/* ---- One step -------------------------------------------------------------------------------- */

/* The results of the first pass over a step's effects. */
struct findings {
    octo_index log_from;                /* the log changed from here on; 0: it did not */
    const struct octo_trace *ready;     /* NULL: none */
    const struct octo_trace *installed; /* the node has installed a snapshot; NULL: none */
    octo_term abandoned;                /* the term that it reports it no longer leads; 0: none */
    bool reads;                         /* READ effects */
    bool leases;                        /* a LEASE_REQUEST */
    bool closer;                        /* some effect needs the second pass */
};

static uint8_t send_type(const struct octo_effect *effect)
{
    return effect->send.size > ORACLE_MESSAGE_FIELDS ? effect->send.bytes[ORACLE_MESSAGE_TYPE]
                                                     : (uint8_t)OCTO_MESSAGE_NONE;
}

static bool send_is_promise(const struct octo_effect *effect)
{
    const uint8_t type = send_type(effect);

    return type == OCTO_MESSAGE_PRE_VOTE_RESPONSE || type == OCTO_MESSAGE_VOTE_REQUEST ||
           type == OCTO_MESSAGE_VOTE_RESPONSE || type == OCTO_MESSAGE_APPEND_RESPONSE ||
           type == OCTO_MESSAGE_SNAPSHOT_RESPONSE || type == OCTO_MESSAGE_CONFIRM_RESPONSE ||
           type == OCTO_MESSAGE_TRANSFER_VOTE_REQUEST;
}

static void trace_find(struct findings *found, struct oracle_step *step,
                       const struct octo_trace *trace)
{
    switch ((enum octo_trace_kind)trace->kind) {
    case OCTO_TRACE_READY:
        found->ready = trace;
        break;
    case OCTO_TRACE_APPEND:
    case OCTO_TRACE_TRUNCATE:
        if (found->log_from == 0 || trace->words[0] < found->log_from)
            found->log_from = trace->words[0];
        break;
    case OCTO_TRACE_APPLY:
    case OCTO_TRACE_DURABLE:
    case OCTO_TRACE_SNAPSHOT_SAVED:
    case OCTO_TRACE_SNAPSHOT_FAILED:
        found->closer = true;
        break;
    case OCTO_TRACE_SNAPSHOT_INSTALLED:
        found->installed = trace;
        found->closer = true;
        break;
    case OCTO_TRACE_REFUSE:
        step->refused = trace->words[0];
        break;
    case OCTO_TRACE_DISK_ERROR:
        oracle_repair_failed(step->node, trace);
        break;
    case OCTO_TRACE_NONE:
    case OCTO_TRACE_ROLE:
    case OCTO_TRACE_TERM:
    case OCTO_TRACE_VOTE_SAVED:
    case OCTO_TRACE_VOTE_RECEIVED:
    case OCTO_TRACE_COMMIT:
    case OCTO_TRACE_HALT:
    case OCTO_TRACE_RECOVERING:
    case OCTO_TRACE_RECOVERED:
    case OCTO_TRACE_SEGMENT:
    case OCTO_TRACE_NO_SPACE:
    case OCTO_TRACE_COMPACT:
    case OCTO_TRACE_SNAPSHOT_BEGUN:
    case OCTO_TRACE_CONFIRMED:
    case OCTO_TRACE_LIMITS:
    case OCTO_TRACE_SLOW_APPLY:
    case OCTO_TRACE_APPLY_CRASHED:
    case OCTO_TRACE_APPLY_SAVED:
    case OCTO_TRACE_APPLY_RETRY:
    case OCTO_TRACE_APPLY_FAILED:
    case OCTO_TRACE_COMPACT_FAILED:
    case OCTO_TRACE_SLOW_COMPACT:
    case OCTO_TRACE_ROLLED_BACK:
    case OCTO_TRACE_COMMIT_CONFLICT:
    case OCTO_TRACE_MEMBERS:
    case OCTO_TRACE_COUNT:
        break;
    }
}

static struct findings effects_look(struct oracle_step *step)
{
    const struct octo_effects *effects = step->seen->effects;
    struct findings found = {.log_from = 0};

    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *effect = &effects->items[i];
        if (effect->kind == OCTO_EFFECT_DISK) /* the most common kind */
            continue;
        if (effect->kind == OCTO_EFFECT_TRACE)
            trace_find(&found, step, &effect->trace);
        else if (effect->kind == OCTO_EFFECT_SEND &&
                 send_type(effect) == OCTO_MESSAGE_LEASE_REQUEST)
            found.leases = true;
        else if (effect->kind == OCTO_EFFECT_SEND)
            found.closer = found.closer || send_is_promise(effect);
        else if (effect->kind == OCTO_EFFECT_REPLY)
            found.closer = found.closer || oracle_reply_says(effect->reply.status);
        else if (effect->kind == OCTO_EFFECT_READ)
            found.reads = true;
        else if (effect->kind == OCTO_EFFECT_ABANDONED)
            found.abandoned = effect->abandoned.term;
    }
    return found;
}

static void trace_look_closer(struct octo_oracles *oracles, const struct oracle_step *step,
                              const struct octo_trace *trace)
{
    oracles->cases[OCTO_PROPERTY_STATE_MACHINE_SAFETY] += trace->kind == OCTO_TRACE_APPLY;
    oracles->cases[OCTO_PROPERTY_DURABLE_ACK] += trace->kind == OCTO_TRACE_DURABLE;
    if (trace->kind == OCTO_TRACE_APPLY)
        oracle_apply(oracles, step, trace);
    else if (trace->kind == OCTO_TRACE_APPLY_FAILED)
        step->node->applied--;
    else if (trace->kind == OCTO_TRACE_DURABLE)
        oracle_durable(oracles, step, trace->words[0]);
    else if (trace->kind == OCTO_TRACE_SNAPSHOT_SAVED)
        oracle_snapshot_saved(oracles, step, trace);
    else if (trace->kind == OCTO_TRACE_SNAPSHOT_INSTALLED)
        oracle_snapshot_installed(oracles, step, trace);
    else if (trace->kind == OCTO_TRACE_SNAPSHOT_FAILED)
        oracle_snapshot_failed(oracles, step, trace);
}

static void reply_look(struct octo_oracles *oracles, const struct oracle_step *step,
                       const struct octo_effect *effect)
{
    oracles->cases[OCTO_PROPERTY_REPLIES]++;
    if (effect->reply.status == OCTO_ERR_OK)
        oracle_reply(oracles, step, effect->reply.client, effect->reply.sequence);
    if (!oracles->stopped)
        oracle_replied(oracles, step, effect);
}

__attribute__((noinline)) static void effects_look_closer(struct octo_oracles *oracles,
                                                          const struct oracle_step *step)
{
    const struct octo_effects *effects = step->seen->effects;

    for (uint32_t i = 0; i < effects->count && !oracles->stopped; i++) {
        const struct octo_effect *effect = &effects->items[i];
        if (effect->kind == OCTO_EFFECT_TRACE)
            trace_look_closer(oracles, step, &effect->trace);
        else if (effect->kind == OCTO_EFFECT_SEND && send_is_promise(effect))
            oracle_send(oracles, step, effect);
        else if (effect->kind == OCTO_EFFECT_REPLY && oracle_reply_says(effect->reply.status))
            reply_look(oracles, step, effect);
    }
}

/* The node's process has ended, but its promises remain. */
static void node_stop(struct oracle_node *node)
{
    node->ready = false;
    node->leading = false;
    node->led = 0;
    node->role = OCTO_ROLE_STARTING;
    node->heard = 0;
    node->log_clock.term = 0;
    node->carries_time = false;
    node->leaving.term = 0;
    node->lease.term = 0;
    node->yields = 0;
    node->term = 0;
    node->voted = 0;
    node->commit = 0;
    node->applied = 0;
    node->verified_term = 0;
    node->floor_term = 0;
    node->floor_index = 0;
    node->asked_count = 0;
    oracle_log_restart(&node->log, &(struct oracle_point){.index = 0});
}

/* A changed log may no longer hold the entries that the node acknowledged. Only a leader may order
 * that, which leader.c and durable_ack.c check. */
static void promise_shorten(struct octo_oracles *oracles, struct oracle_node *node, octo_index from)
{
    if (node->acked >= from && !oracle_log_has(&node->log, node->acked, node->acked_chain))
        oracle_promise_move(oracles, node, from - 1);
}

/* The whole log is read anew, but the promises about it remain. */
__attribute__((noinline)) static void node_ready(struct octo_oracles *oracles,
                                                 const struct oracle_step *step,
                                                 const struct octo_trace *ready)
{
    struct oracle_node *node = step->node;

    node->ready = true;
    oracle_log_base(oracles, step, true);
    if (!oracles->stopped)
        oracle_snapshot_restored(oracles, step);
    if (!oracles->stopped)
        oracle_log_read(oracles, step, node->log.base.index + 1);
    if (!oracles->stopped)
        oracle_promises_remembered(oracles, step, ready);
    if (!oracles->stopped)
        oracle_predicted(oracles, step, ready);
}

static void log_follow(struct octo_oracles *oracles, const struct oracle_step *step,
                       const struct findings *found)
{
    struct oracle_node *node = step->node;
    octo_index from = found->log_from;

    if (found->ready != NULL) {
        node_ready(oracles, step, found->ready);
        return;
    }
    const octo_index replaced = oracle_log_base(oracles, step, false);
    if (oracles->stopped)
        return;
    /* The snapshot at the log's base is durable. One that a leader sent is acknowledged later. */
    if (node->acked < node->log.base.index && step->view.durable >= node->log.base.index)
        oracle_promise_move(oracles, node, node->log.base.index);
    if (replaced != 0) {
        oracle_log_read(oracles, step, replaced);
        if (!oracles->stopped)
            promise_shorten(oracles, node, replaced);
        return;
    }
    if (from == 0 && step->view.last != node->log.last) /* a change without a trace record */
        from = octo_min_u64(step->view.last, node->log.last) + 1;
    if (from == 0)
        return;
    from = octo_max_u64(octo_min_u64(from, node->log.last + 1), node->log.base.index + 1);
    oracles->cases[OCTO_PROPERTY_LEADER_APPEND_ONLY] += node->leading;
    oracles->cases[OCTO_PROPERTY_LOG_MATCHING]++;
    oracle_log_changes(oracles, step, from);
    if (oracles->stopped)
        return;
    oracle_log_read(oracles, step, from);
    if (!oracles->stopped)
        promise_shorten(oracles, node, from);
}

static void role_follow(struct octo_oracles *oracles, const struct oracle_step *step)
{
    struct oracle_node *node = step->node;
    const bool leads = step->view.role == OCTO_ROLE_LEADER;

    if (step->view.term < node->term) {
        oracle_break(oracles, OCTO_PROPERTY_VOTE_ONCE,
                     SAY_NODE " goes back from term %" PRIu64 " to term %" PRIu64, node->id,
                     node->term, step->view.term);
        return;
    }
    if (leads && (!node->leading || node->term != step->view.term)) {
        node->led = step->view.term;
        oracles->cases[OCTO_PROPERTY_ELECTION_SAFETY]++;
        oracles->cases[OCTO_PROPERTY_LEADER_COMPLETENESS]++;
        oracle_elected(oracles, step);
        if (!oracles->stopped)
            oracle_leader_complete(oracles, step);
    }
}

/* Records what a received message allows the node to do. */
static void message_follow(struct octo_oracles *oracles, const struct oracle_step *step)
{
    const struct oracle_node *node = step->node;
    const uint8_t *bytes = step->seen->input->message.bytes;
    const uint32_t size = step->seen->input->message.size;

    if (size > ORACLE_MESSAGE_FIELDS)
        oracle_lead_message(oracles, step, bytes);
    if (size >= ORACLE_REQUEST_BYTES && bytes[ORACLE_MESSAGE_TYPE] == OCTO_MESSAGE_APPEND_REQUEST)
        oracle_verify(step);
    if (size < ORACLE_VOTE_BYTES || bytes[ORACLE_MESSAGE_TYPE] != OCTO_MESSAGE_VOTE_REQUEST)
        return;
    const bool decided = node->term != step->view.term || node->voted != step->view.vote;
    if (decided && step->view.vote != 0 &&
        step->view.vote == octo_oracles_node(oracles, octo_get_u32(bytes + ORACLE_MESSAGE_FROM)))
        oracle_voter_decides(oracles, step, bytes);
}

static void node_follow(struct octo_oracles *oracles, const struct oracle_step *step,
                        const struct findings *found)
{
    struct oracle_node *node = step->node;

    log_follow(oracles, step, found);
    if (!oracles->stopped)
        oracle_watermark_follow(oracles, step);
    if (oracles->stopped)
        return;
    if (found->installed != NULL) /* the leader of this term sent it */
        oracle_verified(node, step->view.term, found->installed->words[0]);
    if (step->seen->input->kind == OCTO_EVENT_MESSAGE)
        message_follow(oracles, step);
    if (step->seen->input->kind == OCTO_EVENT_RECEIVING)
        oracle_lead_receiving(oracles, step);
    role_follow(oracles, step);
    if (oracles->stopped)
        return;
    oracle_commit(oracles, step, found->ready != NULL);
    if (!oracles->stopped)
        oracle_lead_ends(oracles, step, found->abandoned);
    if (!oracles->stopped)
        oracle_lead_follow(oracles, step);
    node->term = step->view.term;
    node->voted = step->view.vote;
    node->leading = step->view.role == OCTO_ROLE_LEADER;
    if (node->leading)
        oracle_time_runs(oracles, step);
    else if (oracles->carry_time)
        oracle_time_told(oracles, step);
}

bool octo_oracles_step(struct octo_oracles *oracles, const struct octo_observation *observation,
                       const struct octo_images *images)
{
    octo_assert(observation->node_id >= 1);
    octo_assert(observation->node_id <= oracles->config.node_count);
    struct oracle_step step; /* not zeroed, because its view is filled below */
    step.seen = observation;
    step.images = images;
    step.node = &oracles->nodes[observation->node_id];
    step.refused = 0;

    if (oracles->stopped)
        return holds(oracles);
    oracles->event = observation->event;
    oracles->committed_before = oracles->committed_count;
    if (observation->input->kind == OCTO_EVENT_BOOT)
        node_stop(step.node);
    oracle_time_seen(oracles, &step);
    const struct findings found = effects_look(&step);
    octo_node_look(observation->node, &step.view);
    if (oracles->renamed) {
        step.view.vote = octo_oracles_node(oracles, step.view.vote);
        step.view.leader = octo_oracles_node(oracles, step.view.leader);
    }
    if (found.leases || oracles->leases || oracles->lease_drift_ppm != 0) {
        oracles->leases = true;
        oracle_lease_follow(oracles, &step);
    }
    if (step.node->ready || found.ready != NULL)
        node_follow(oracles, &step, &found);
    if (found.closer && !oracles->stopped)
        effects_look_closer(oracles, &step);
    if (step.node->ready && !oracles->stopped)
        oracle_applied(oracles, &step);
    if (step.node->ready && oracles->members.count != 0 && !oracles->stopped)
        oracle_members_followed(oracles, &step);
    if ((found.reads || observation->input->kind == OCTO_EVENT_READ) && !oracles->stopped)
        oracle_reads(oracles, &step);
    return holds(oracles);
}

/* ---- Disks and crashes ----------------------------------------------------------------------- */

void octo_oracles_durable(struct octo_oracles *oracles, octo_node_id node, struct octo_file file,
                          uint64_t offset, uint64_t length, const struct octo_images *images)
{
    octo_assert(node >= 1);
    octo_assert(node <= oracles->config.node_count);
    oracle_image_changed(&oracles->nodes[node], file, offset, length, images);
}

#if defined(__SANITIZE_ADDRESS__)
#define THOROUGH true
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define THOROUGH true
#endif
#endif
#if !defined(THOROUGH)
#define THOROUGH false
#endif

bool oracle_thorough(const struct octo_oracles *oracles, octo_node_id id)
{
    return THOROUGH || id == 1 + oracles->event % oracles->config.node_count;
}

/* Checks the durable image of a node. If `whole`, the image is first read in full. */
static void image_judge(struct octo_oracles *oracles, struct oracle_node *node, bool whole,
                        const struct octo_images *images)
{
    if (node->wiped) /* a replacement disk, to which no promise applies */
        return;
    oracle_image_refresh(oracles, node, images);
    if (!oracles->stopped && whole) {
        oracle_image_compare(oracles, node, images);
        node->image.decoded = node->image.log_copies[0].accepted;
    }
    node->image.ballot_dirty = true;
    oracle_image_ballot(oracles, node, images);
    if (!oracles->stopped)
        oracle_promises_kept(oracles, node, images);
}

/* After a crash, the image is read in full only if it has doubled since the last full read. Many
 * crashes then cost no more than one long log. */
static bool image_grown(const struct oracle_node *node)
{
    return THOROUGH || node->image.log_copies[0].accepted >= 2 * node->image.decoded;
}

bool octo_oracles_crash(struct octo_oracles *oracles, octo_node_id node, uint64_t event,
                        bool power_loss, bool lies, const struct octo_images *images)
{
    octo_assert(node >= 1);
    octo_assert(node <= oracles->config.node_count);
    struct oracle_node *own = &oracles->nodes[node];

    if (oracles->stopped)
        return holds(oracles);
    oracles->event = event;
    own->lied = own->lied || lies;
    node_stop(own);
    image_judge(oracles, own, image_grown(own), images);
    if (lies)
        own->predicted.valid = false;
    else if (!oracles->stopped)
        oracle_predict(oracles, own, power_loss, images);
    oracle_repair_expect(own);
    return holds(oracles);
}

/* ---- The end --------------------------------------------------------------------------------- */

bool octo_oracles_finish(struct octo_oracles *oracles, uint64_t event,
                         const struct octo_node *const *nodes, const struct octo_images *images)
{
    uint64_t digest = 0;

    if (oracles->stopped)
        return holds(oracles);
    oracles->event = event;
    for (octo_node_id id = 1; id <= oracles->config.node_count && !oracles->stopped; id++)
        image_judge(oracles, &oracles->nodes[id], oracle_thorough(oracles, id), images);
    if (oracles->stopped)
        return holds(oracles);
    const bool replayed = oracle_replay(oracles, *oracles->arena, &digest);
    oracles->cases[OCTO_PROPERTY_CONFIG_SAFETY] = oracles->members.count;
    if (replayed && !oracles->stopped && !oracles->verdict.undecided) {
        oracles->cases[OCTO_PROPERTY_NO_LOST_WRITE] = oracles->operation_count;
        oracles->cases[OCTO_PROPERTY_EXACTLY_ONCE] = oracles->operation_count;
        oracles->cases[OCTO_PROPERTY_LINEARIZABLE] = oracles->operation_count;
    }
    if (!oracles->stopped)
        oracle_convergence(oracles, nodes, replayed ? &digest : NULL);
    return holds(oracles);
}
