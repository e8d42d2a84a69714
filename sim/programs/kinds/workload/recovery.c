#include "sim/programs/kinds/workload/driver.h"
#include "sim/workload/clients.h"

#include <inttypes.h>

#define PAUSE_MAX_NS    (8 * OCTO_SECOND)
#define BACKLOG_NS      (600 * OCTO_SECOND) /* Reads that gain extend a stage by this much at most. */
#define GAINS_LEAST     2u                  /* Fewer are no sign of a backlog. */
#define STANDBY_WAIT_NS OCTO_SECOND /* The other nodes have mostly read a write back by then. */
/* Compaction, or a dequeue without an answer, may take a new value before it is read. */
#define ROUNDS_MAX      3u

#define READ_LACKS "a final read lacks some writes"

static struct recovery *recovery_of(const struct octo_world *world)
{
    return &driver_of(world)->recovery;
}

static struct generator *generator_of(const struct octo_world *world)
{
    return &driver_of(world)->generator;
}

static bool asks_local(const struct recovery *recovery)
{
    return recovery->stage == STAGE_SAMPLE || recovery->stage == STAGE_COMPARE;
}

static octo_time_ns stage_end(const struct octo_world *world)
{
    const struct recovery *const recovery = recovery_of(world);
    const bool extends = !run_of(world)->programs->recovery_is_stated && !recovery->dropped;
    const octo_time_ns gained =
        octo_min_u64(extends ? recovery->gained_at : 0, recovery->since + BACKLOG_NS);

    return octo_max_u64(octo_max_u64(recovery->since, gained),
                        run_of(world)->judgement->rescued_at) +
           recovery_time(world);
}

static bool backlog_shrinks(const struct octo_world *world)
{
    const struct recovery *const recovery = recovery_of(world);

    return recovery->gains >= GAINS_LEAST && !recovery->dropped &&
           world->now <=
               recovery->gained_at + octo_min_u64(recovery_time(world) / 2, 2 * PAUSE_MAX_NS);
}

void recovery_taken(struct octo_world *world)
{
    if (!recovery_of(world)->is_excused)
        return;
    recovery_of(world)->is_excused = false;
    if (!timers_excuse(world, READ_LACKS) && world->now >= stage_end(world) &&
        operations_judge(world))
        (void)operations_refuse(
            world,
            "a backlog is still shrinking when the time to recover ends, after %" PRIu64
            " s; lower the rate with 'load', or give more 'recovery'",
            (world->now - recovery_of(world)->since) / (uint64_t)OCTO_SECOND);
}

/* Nodes are counted in the stages whose operations are the workload's probe. A stated number needs
 * no earlier reads, so it is that of the readers even if the load only writes or only reads. */
static bool counts_nodes(const struct octo_world *world)
{
    const struct recovery *const recovery = recovery_of(world);
    const bool counts_writers =
        generator_probes_write(generator_of(world)) &&
        (!census_is_stated(world) || recovery->reads.kind == GENERATED_QUEUE ||
         recovery->reads.kind == GENERATED_LOCK);

    if (!generator_writes(generator_of(world)))
        return liveness_is_on(world) && run_of(world)->programs->min_serving != 0;
    return liveness_is_on(world) && counts_writers == (recovery->stage == STAGE_WRITE);
}

static bool enough_serve(const struct octo_world *world, uint32_t nodes)
{
    return nodes != 0 &&
           (!counts_nodes(world) || host_count(nodes) >= census_required(world, nodes));
}

/* ---- Attempts -------------------------------------------------------------------------------- */

/* Every node that has been read has to get the new write. Any other is asked only if necessary. */
static bool is_wanted(const struct octo_world *world, octo_node_id id)
{
    const struct recovery *const recovery = recovery_of(world);

    if (recovery->nodes[id].ended)
        return false;
    return recovery->stage == STAGE_READ || asks_local(recovery) ||
           (recovery->stage == STAGE_READ_BACK && (recovery->read >> id & 1) != 0) ||
           !enough_serve(world, recovery->complete);
}

/* Writes are made one at a time, so that they cannot conflict. */
octo_node_id recovery_target(const struct octo_world *world, octo_node_id own, uint32_t taken)
{
    const struct recovery *const recovery = recovery_of(world);
    const bool serial = recovery->stage == STAGE_WRITE;
    const uint32_t others = taken & ~(1u << own);
    octo_node_id best = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct recovery_node *const node = &recovery->nodes[id];
        if (serial && node->busy)
            return 0;
        if (node->busy || !is_wanted(world, id) || (!serial && (others >> id & 1) != 0))
            continue;
        if (!serial && id == own && node->due <= world->now)
            return id;
        best = best == 0 || node->due < recovery->nodes[best].due ? id : best;
    }
    return (others >> best & 1) != 0 ? 0 : best;
}

bool recovery_goes_on(const struct octo_world *world)
{
    bool wanted = recovery_of(world)->stage == STAGE_RELEASE;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        wanted |= is_wanted(world, id);
    return wanted && world->now < stage_end(world);
}

/* A bank is right to refuse an overdraft. So an account that may lack the amount is passed over,
 * unless all may. */
static struct generated_op write_choose(const struct octo_world *world)
{
    const int64_t *const low = recovery_of(world)->reads.bank.low;

    for (uint32_t passed = 0;; passed++) {
        const struct generated_op op = generator_write(generator_of(world));
        if (op.function != FUNCTION_TRANSFER || passed == GENERATED_ACCOUNTS ||
            GENERATED_BALANCE + low[op.from] >= op.parts[0].value)
            return op;
    }
}

struct generated_op recovery_next(struct octo_world *world, octo_node_id id)
{
    struct recovery *const recovery = recovery_of(world);
    struct recovery_node *const node = &recovery->nodes[id];

    octo_assert(!node->busy);
    if (node->repeats)
        node->position = 0;
    node->repeats = false;
    node->busy = true;
    if (asks_local(recovery)) {
        struct generated_op local = generated_op_of(FUNCTION_LOCAL, 0, 0);
        local.node = id;
        return local;
    }
    struct generated_op op = recovery->stage == STAGE_WRITE
                                 ? write_choose(world)
                                 : final_reads_next(&recovery->reads, node->position);
    if (op.function == FUNCTION_CAS && !node->has_read)
        op = generated_op_of(FUNCTION_READ, 0, 0);
    op.expected = node->expected;
    op.node = id;
    return op;
}

static struct final_step write_take(struct recovery *recovery, const struct generated_op *op,
                                    const struct answer *answer)
{
    struct recovery_node *const node = &recovery->nodes[op->node];

    final_reads_note(&recovery->reads, op, answer);
    node->has_read = answer->type == ANSWER_OK && op->function == FUNCTION_READ;
    node->expected = node->has_read && answer->count > 0 ? answer->numbers[0] : 0;
    if (answer->type != ANSWER_OK)
        return (struct final_step){.progress = FINAL_FAILED};
    return (struct final_step){.progress = node->has_read ? FINAL_CONTINUES : FINAL_COMPLETE};
}

/* What other nodes have answered so far lacked the element that this one has revealed. */
static void others_repeat(struct octo_world *world, octo_node_id id)
{
    struct recovery *const recovery = recovery_of(world);

    for (uint32_t rest = recovery->answered & ~(1u << id); rest != 0; rest &= rest - 1) {
        struct recovery_node *const node = &recovery->nodes[nodes_nth(rest, 0)];
        node->repeats = true;
        node->ended = false;
    }
}

bool recovery_take(struct octo_world *world, const struct generated_op *op, octo_time_ns began,
                   struct answer *answer)
{
    struct recovery *const recovery = recovery_of(world);
    struct recovery_node *const node = &recovery->nodes[op->node];
    const bool last = began >= stage_end(world);
    const bool defers = last && (timers_are_pending(world) || backlog_shrinks(world));

    if (asks_local(recovery)) {
        *node = (struct recovery_node){.ended = true};
        comparison_take(world, &recovery->comparison, op->node, answer);
        return false;
    }
    recovery->reads.excused = deliveries_excuses(world);
    const struct final_step step =
        recovery->stage == STAGE_WRITE
            ? write_take(recovery, op, answer)
            : final_reads_take(&recovery->reads, &node->position, op, answer, last && !defers);
    recovery->dropped |= step.drops;
    if (step.gains && node->has_lacked) {
        recovery->gains++;
        recovery->gained_at = world->now;
    }
    node->has_lacked |= step.progress == FINAL_LACKS;
    if (defers && step.progress == FINAL_LACKS)
        recovery->is_excused = true;
    if (step.reveals)
        others_repeat(world, op->node);
    node->busy = false;
    if (step.progress != FINAL_FAILED)
        node->lacking = step.progress == FINAL_LACKS
                            ? (uint32_t)run_of(world)->judgement->history.event_count + 1
                            : 0;
    recovery->answered |= (uint32_t)(answer->type == ANSWER_OK) << op->node;
    recovery->complete |= (uint32_t)(step.progress == FINAL_COMPLETE) << op->node;
    node->ended = step.progress == FINAL_COMPLETE && !node->repeats;
    if (last && step.progress == FINAL_FAILED) {
        /* The server may only have closed a connection that was idle in the pause. */
        node->ended = node->retried || answer->type != ANSWER_INFO;
        node->retried = true;
    }
    if (step.progress == FINAL_CONTINUES)
        node->setbacks = 0;
    else
        node->due = octo_min_u64(world->now + adapter_backoff(&node->setbacks, PAUSE_MAX_NS),
                                 stage_end(world));
    return step.binds;
}

/* ---- Stages ---------------------------------------------------------------------------------- */

static void stage_begin(struct octo_world *world, enum recovery_stage stage)
{
    static const char *const texts[] = {[STAGE_READ] = "the final reads begin",
                                        [STAGE_WRITE] = "a new write begins",
                                        [STAGE_READ_BACK] = "the new write is read back"};
    struct recovery *const recovery = recovery_of(world);
    const uint32_t serving = programs_serving(&world->options) & roles_in_service(world);

    text_request(world, 0, stage == STAGE_READ ? "final" : "recover", "%s", texts[stage]);
    if (stage == STAGE_READ) {
        verdict_final_note(world);
        survivals_release(world);
    }
    recovery->stage = stage;
    recovery->since = world->now;
    recovery->answered = recovery->replied = recovery->gains = 0;
    /* The final reads of a lock have acquired it already. */
    recovery->complete = recovery->reads.kind == GENERATED_LOCK ? recovery->read : 0;
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        struct recovery_node *const node = &recovery->nodes[id];
        *node = (struct recovery_node){
            .position = recovery->reads.kind == GENERATED_LOG ? node->position : 0,
            .ended = ((serving & ~recovery->complete) >> id & 1) == 0};
        if (stage == STAGE_WRITE && id != run_of(world)->census->writer)
            node->due = world->now;
        if (stage == STAGE_READ_BACK && (recovery->read >> id & 1) == 0)
            node->due = octo_min_u64(world->now + STANDBY_WAIT_NS, stage_end(world));
    }
    if (stage == STAGE_WRITE) {
        recovery->rounds++;
        final_reads_expect(&recovery->reads,
                           GENERATED_VALUE_LIMIT + generator_of(world)->probes + 1);
    }
    driver_wake(world);
}

/* Begins a stage in which the nodes of a set are asked once, at the time `due`. */
static void round_begin(struct octo_world *world, enum recovery_stage stage, uint32_t nodes,
                        octo_time_ns due)
{
    struct recovery *const recovery = recovery_of(world);

    if (recovery->stage != stage)
        recovery->since = world->now;
    recovery->stage = stage;
    recovery->round_since = due;
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        recovery->nodes[id] = (struct recovery_node){.due = due, .ended = (nodes >> id & 1) == 0};
    driver_wake(world);
}

void recovery_begin(struct octo_world *world)
{
    if (ready_again_is_due(world))
        round_begin(world, STAGE_RELEASE, 0, 0);
    else
        stage_begin(world, STAGE_READ);
}

/* A node's last answer stands if its later attempts have failed. But a deposed primary may answer
 * from its old state before it becomes a standby, for at least half of the stage. */
static void last_answers_bind(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    struct recovery *const recovery = &driver_of(world)->recovery;
    const octo_time_ns middle = recovery->since + recovery_time(world) / 2;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const uint32_t lacking = recovery->nodes[id].lacking;
        const uint32_t others = recovery->complete & ~(1u << id);
        if (lacking == 0 || !recovery->nodes[id].ended)
            continue;
        recovery->answered &= ~(1u << id);
        if (run->judgement->history.events[lacking - 1].time < middle &&
            host_count(others) >= census_required(world, others))
            observations_add(&run->reached, OBSERVED_EXCUSE,
                             "stale answers of nodes that became standbys", 1);
        else
            operations_mark(world, lacking - 1, ":final");
    }
}

/* Counts a case of liveness, and returns `holds`. If that is false without an excuse, this writes
 * why. */
static bool demand(struct octo_world *world, bool holds, const char *failure,
                   char why[OCTO_WHY_BYTES])
{
    const struct recovery *const recovery = recovery_of(world);

    if (!liveness_is_on(world) || (!holds && census_excuses_stall(world, recovery->read != 0)))
        return holds;
    check_judged(world, PROGRAMS_CHECKED_PROGRESS, 1);
    if (!holds)
        (void)snprintf(why, OCTO_WHY_BYTES,
                       "%.200s; %" PRIu64
                       " ms have passed%s, and %u of %u operations succeeded before",
                       failure, (world->now - recovery->since) / (uint64_t)OCTO_MS,
                       run_of(world)->judgement->restarted_at != 0 ? " after the last restart" : "",
                       world->clients->acked, world->clients->begun);
    return holds;
}

static bool nodes_demand(struct octo_world *world, uint32_t nodes, char why[OCTO_WHY_BYTES])
{
    char failure[OCTO_WHY_BYTES];

    if (!counts_nodes(world) || demand(world, census_suffices(world, nodes, failure), failure, why))
        return true;
    if (why[0] != '\0' && !timers_are_pending(world))
        demand_note(world, DEMAND_MIN_SERVING);
    return false;
}

/* Each of these three returns whether another stage follows. */
static bool reads_judge(struct octo_world *world, char why[OCTO_WHY_BYTES])
{
    const struct programs_run *const run = run_of(world);
    struct recovery *const recovery = recovery_of(world);

    recovery->read = recovery->complete;
    if (!demand(world, recovery->read != 0,
                run->census->recovered_at == 0 ? "no operation succeeds after healing"
                                               : "no node completes the final reads",
                why)) {
        if (why[0] != '\0' || !liveness_is_on(world))
            operations_gap_set(world, HISTORY_LACKS_FINAL_READS);
        return false;
    }
    const bool writes =
        generator_writes(generator_of(world)) && (liveness_is_on(world) || !run->census->wrote);
    return (writes || counts_nodes(world)) && !operations_show_anomaly(world) &&
           nodes_demand(world, recovery->answered, why) && writes;
}

/* If no write has ever succeeded, the faults are not to blame: the run is vacuous. */
static bool write_judge(struct octo_world *world, char why[OCTO_WHY_BYTES])
{
    const struct recovery *const recovery = recovery_of(world);

    return run_of(world)->census->wrote &&
           demand(world, recovery->complete != 0, "no write succeeds after healing", why) &&
           nodes_demand(world, recovery->complete, why) && recovery->reads.kind != GENERATED_LOCK;
}

static bool read_back_judge(struct octo_world *world, char why[OCTO_WHY_BYTES])
{
    const struct recovery *const recovery = recovery_of(world);

    if (!recovery->reads.read_back && recovery->answered != 0 && recovery->rounds < ROUNDS_MAX)
        return !operations_show_anomaly(world);
    if (demand(world, recovery->reads.read_back, "a write after healing is not read back", why))
        (void)nodes_demand(world, recovery->answered, why);
    return false;
}

static bool some_lack(const struct octo_world *world)
{
    bool lack = false;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        lack |= recovery_of(world)->nodes[id].lacking != 0 && recovery_of(world)->nodes[id].ended;
    return lack;
}

/* Clients hear only from the nodes that serve. Any data of another node counts as a reply. */
static uint32_t nodes_silent(const struct octo_world *world)
{
    const struct delivery_client *const senders = run_of(world)->judgement->deliveries.computers;
    uint32_t sending = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        sending |= (uint32_t)(senders[id].delivered_at > recovery_of(world)->since) << id;
    return ~(recovery_of(world)->replied | (sending & ~programs_serving(&world->options)));
}

static bool compares(const struct octo_world *world)
{
    return run_of(world)->programs->compares &&
           (world->options.tuning.unjudged >> OCTO_PROPERTY_CONVERGENCE & 1) == 0;
}

/* Returns true if it has begun that stage. */
static bool sample_begin(struct octo_world *world)
{
    const uint32_t nodes = compares(world) ? comparison_sample(world) : 0;

    if (nodes != 0) {
        text_request(world, 0, "recover", "the replicas show their state before a new write");
        round_begin(world, STAGE_SAMPLE, nodes, world->now);
    }
    return nodes != 0;
}

/* Returns true if another of the three stages that read and write has begun. */
static bool operations_advance(struct octo_world *world, char why[OCTO_WHY_BYTES])
{
    struct recovery *const recovery = recovery_of(world);

    if (some_lack(world) && timers_excuse(world, READ_LACKS)) {
        stage_begin(world, recovery->stage);
        return true;
    }
    if (recovery->stage == STAGE_READ && recovery->complete == 0 && !some_lack(world) &&
        last_restart_rescues(world, nodes_silent(world))) {
        round_begin(world, STAGE_RESTART, 0, 0);
        return true;
    }
    last_answers_bind(world);
    const bool continues = (recovery->stage == STAGE_READ    ? reads_judge
                            : recovery->stage == STAGE_WRITE ? write_judge
                                                             : read_back_judge)(world, why);
    if (why[0] != '\0' && timers_await(world, 0)) {
        operations_gap_set(world, HISTORY_WHOLE);
        stage_begin(world, recovery->stage);
        return true;
    }
    if (continues && recovery->stage == STAGE_READ && sample_begin(world))
        return true;
    if (continues)
        stage_begin(world, recovery->stage == STAGE_WRITE ? STAGE_READ_BACK : STAGE_WRITE);
    else if (generator_writes(generator_of(world)) && !run_of(world)->census->wrote)
        operations_gap_set(world, HISTORY_LACKS_WRITES);
    return continues;
}

/* ---- The comparison and the last restart ----------------------------------------------------- */

/* Each of these three returns true if it has begun a stage or a round. */
static bool restart_begin(struct octo_world *world)
{
    if (world->over || !last_restart_next(world))
        return false;
    round_begin(world, STAGE_RESTART, 0, 0);
    return true;
}

static bool compare_begin(struct octo_world *world)
{
    struct recovery *const recovery = recovery_of(world);

    if (!compares(world))
        return false;
    text_request(world, 0, "recover", "the replicas are compared");
    comparison_begin(world, &recovery->comparison, recovery->read,
                     final_reads_show_data(&recovery->reads));
    recovery->round_count = 0;
    round_begin(world, STAGE_COMPARE, recovery->comparison.open, world->now);
    return true;
}

static bool compare_advance(struct octo_world *world)
{
    struct recovery *const recovery = recovery_of(world);
    struct comparison *const comparison = &recovery->comparison;
    const bool is_last = recovery->round_since >= stage_end(world);

    comparison_round_end(world, comparison, is_last);
    if (comparison->open == 0)
        return false;
    if (is_last && !timers_excuse(world, "the replicas are not seen to agree")) {
        comparison_judge(world, comparison, recovery->since);
        return false;
    }
    round_begin(world, STAGE_COMPARE, comparison->open,
                octo_min_u64(world->now + adapter_backoff(&recovery->round_count, PAUSE_MAX_NS),
                             stage_end(world)));
    return true;
}

/* Only what has been written stays known. */
static void reads_repeat(struct octo_world *world)
{
    struct recovery *const recovery = recovery_of(world);
    struct final_reads *const reads = &recovery->reads;

    recovery->rounds = recovery->read = 0;
    recovery->dropped = reads->read_back = false;
    reads->fresh = 0;
    reads->drained = 0;
    memset(reads->bank.former, 0, sizeof reads->bank.former);
    for (size_t i = 0; i < reads->count; i++)
        reads->elements[i].nodes = 0;
    comparison_free(&recovery->comparison);
    recovery_begin(world);
}

/* A run that has failed or lacks its evidence needs no further stage. */
static bool asks_for_more(struct octo_world *world, const char *why)
{
    const struct programs_run *const run = run_of(world);

    return (run->programs->compares || run->programs->restarts_last) && why[0] == '\0' &&
           recovery_of(world)->read != 0 && run->judgement->gap == HISTORY_WHOLE &&
           !operations_show_anomaly(world) && !operations_lack_order(world) && !world->over;
}

bool recovery_advance(struct octo_world *world, char why[OCTO_WHY_BYTES])
{
    why[0] = '\0';
    switch (recovery_of(world)->stage) {
    case STAGE_RELEASE:
        phase_begin(world, PHASE_READY);
        driver_replace(world, 0, "");
        round_begin(world, STAGE_READY, 0, 0);
        return true;
    case STAGE_READY:
        stage_begin(world, STAGE_READ);
        return true;
    case STAGE_SAMPLE:
        stage_begin(world, STAGE_WRITE);
        return true;
    case STAGE_COMPARE:
        return compare_advance(world) || restart_begin(world);
    case STAGE_RESTART:
        if (last_restart_is_over(world))
            reads_repeat(world);
        return true;
    case STAGE_READ:
    case STAGE_WRITE:
    case STAGE_READ_BACK:
        break;
    }
    return operations_advance(world, why) ||
           (asks_for_more(world, why) && (compare_begin(world) || restart_begin(world)));
}
