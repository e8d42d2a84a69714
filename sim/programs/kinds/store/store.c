/* The workload `store` (docs/programs/storage.md). Its adapter is the command `node` of the only
 * node, and its operations count as those of the first client.
 *
 *     fill --> work --> write --> crash --> write --> kill --> done
 *
 * Only large seeds have a fill. Each start of the adapter is followed by reads of its keys, and
 * then the stage goes on. Only the operations of the fill and the work can overlap. */
#include "sim/programs/kinds/store/calls.h"
#include "sim/programs/kinds/store/rereads.h"
#include "sim/programs/kinds/store/warnings.h"
#include "sim/programs/verdict/losses.h"
#include "sim/workload/clients.h"
#include "sim/workload/generated/store_load.h"
#include "sim/world/disk.h"

#include <inttypes.h>

#define NODE                 STORE_NODE
#define SILENT_NS            (100 * OCTO_MS)
#define HUNG_NS              (2 * OCTO_SECOND) /* of silence after an error; that ends the faults */
#define OVERTIME_NS          (500 * OCTO_MS)   /* for the kinds that a scenario turns on */
#define PAUSE_MAX_NS         (8 * OCTO_SECOND)
#define REFUSALS_MAX         8u /* in a row, on a sound disk; that takes some seconds */
#define OPERATIONS_PER_FAULT 100u
#define FINAL_VALUE          (GENERATED_VALUE_LIMIT - 1000000) /* The last writes count from here. */
#define FAST_DISK_NS         (OCTO_MS / 10)

enum store_stage { STORE_WORK = 0, STORE_PUT, STORE_SYNC, STORE_CRASH, STORE_DONE };

struct store_run {
    struct store_load load;
    enum store_stage stage;
    uint32_t crashes;  /* by STORE_CRASH */
    octo_time_ns due;  /* of the next operation that the seed draws */
    octo_time_ns wake; /* of its latest item */

    char hang[OCTO_WHY_BYTES]; /* It is reported if the last reads show nothing worse; or "". */
    struct store_warnings warnings;
    struct store_rereads rereads;

    /* The present process */
    bool runs, has_answered;
    bool close_is_due;       /* The seed has drawn `reopen`, which waits for all answers. */
    bool closes;             /* Its input has ended. */
    bool is_troubled;        /* Its disk has failed or been full. */
    uint32_t refusals[2];    /* So many reads, and other operations, have not succeeded in a row. */
    octo_time_ns refused_at; /* the latest of those */
    octo_time_ns ready;      /* It pauses until then. */
    struct store_calls calls;
    octo_time_ns began; /* of its latest operation, or of its close */
    char garbled[43];   /* why a line like an answer that it has since printed is not JSON, or "" */
};

static struct store_run *store_of(const struct octo_world *world)
{
    return run_of(world)->kind_state;
}

static bool has_function(const struct octo_world *world, enum generated_function function)
{
    return (run_of(world)->programs->functions >> function & 1) != 0;
}

/* A run of a store lasts for some milliseconds of each operation, and has no network. A store that
 * does not claim to survive kills may well have no handler for SIGTERM. */
static void store_draw(struct octo_world *world)
{
    struct octo_swarm *const swarm = &world->swarm;
    const uint32_t length = store_load_length(&world->options);
    const bool is_large = store_load_is_large(&world->options);
    const bool terminates = programs_enable(&world->options, OCTO_FAULT_KILL);

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++) {
        if (world->options.tuning.kinds[kind] == OCTO_SIM_KIND_DRAWN &&
            (family_of(kind) == TARGET_PARTITION || kind == OCTO_FAULT_MAJORITY_CRASH ||
             (kind == OCTO_FAULT_TERMINATE && !terminates)))
            swarm->on[kind] = false;
    }
    swarm->window_ns = length * OCTO_MS;
    swarm->down_ns = swarm->pause_ns = 20 * OCTO_MS;
    swarm->damage_ns = swarm->window_ns / 2;
    swarm->crash_at_io_ppm = swarm->crash_at_io_ppm * 50 / (uint32_t)octo_max_u64(length, 50);
    /* Most errors are aimed, and those spare a fill. At a rate of 0, a plan could name none. */
    for (enum octo_disk_chance_kind kind = OCTO_CHANCE_WRITE_ERROR;
         kind <= OCTO_CHANCE_SYNC_ERROR && world->options.io_error_ppm == 0; kind++)
        swarm->disk_ppm[kind] = is_large ? swarm->disk_ppm[kind] > 0 : swarm->disk_ppm[kind] / 8;
    if (is_large) /* Its fill has to fit into `time`. */
        swarm->disk_latency_ns = swarm->disk_jitter_ns = FAST_DISK_NS;
}

static void store_create(struct octo_world *world)
{
    struct callers *const callers = &run_of(world)->clients->callers;

    adapter_create(world);
    if (store_load_is_calm(&world->options))
        *callers = (struct callers){.count = (uint32_t)run_of(world)->programs->concurrency};
    store_load_draw(&store_of(world)->load, world, callers->count);
}

/* ---- The state of the adapter ---- */

static bool owes_answer(const struct store_run *store)
{
    return store->runs && (store->calls.count > 0 || store->closes);
}

/* Returns since when the adapter owes its oldest answer. */
static octo_time_ns owed_since(const struct store_run *store)
{
    return store->calls.count > 0 ? store_calls_oldest(&store->calls)->began : store->began;
}

/* A slow store leaves a quarter of `time` for the faults. */
static bool fills(const struct octo_world *world)
{
    return store_load_fills(&store_of(world)->load) && !run_of(world)->clients->planned &&
           !run_of(world)->programs->is_trial && world->now < run_of(world)->time_ns / 4 * 3;
}

/* In three seeds of four, a store is spared until its first answer. Otherwise one defect in its
 * creation would end most runs. Each restart costs as much as many operations, and only work leads
 * to new states, so the faults are limited by the work so far. */
static struct node_status store_status(const struct octo_world *world, octo_node_id id)
{
    const struct store_run *const store = store_of(world);
    const bool opens = store->runs && !store->has_answered;
    const bool is_spared =
        fills(world) || (world->clients->acked == 0 && world->options.seed % 4 != 1);
    /* A restart would hide a hang. */
    const bool is_silent = owes_answer(store) && world->now > owed_since(store) + SILENT_NS;

    (void)id;
    return (struct node_status){.name = store->closes ? "the store does not close: its adapter"
                                        : opens       ? "the store does not open: its adapter"
                                                      : "the adapter",
                                .opens = opens,
                                .closes = store->closes,
                                .has_to_go_on = run_of(world)->programs->store_continues &&
                                                store->has_answered && !store->closes,
                                .stops_anyhow = true,
                                .is_spared = is_spared,
                                .obstacle = is_silent   ? "the store has not answered lately"
                                            : is_spared ? "the store is being created or filled"
                                                        : NULL,
                                .faults_limit = 1 + 2 * store->load.sequence / store->load.length +
                                                store->load.sequence / OPERATIONS_PER_FAULT};
}

static bool is_troubled(const struct octo_world *world)
{
    return store_of(world)->is_troubled |= linux_disk_failed(run_of(world)->model, NODE) ||
                                           host_disk_is_full(world, NODE) || is_rotten(world, NODE);
}

static bool is_stopping(const struct octo_world *world)
{
    return node_of(world, NODE)->state == NODE_STOPPING;
}

/* A store may refuse work after an error, until it is opened again. */
static bool may_refuse(const struct octo_world *world)
{
    return is_troubled(world) &&
           (!run_of(world)->programs->store_continues || !world->quiet || is_rotten(world, NODE));
}

static void liveness_break(struct octo_world *world, const char *why)
{
    if (!operations_judge(world))
        return;
    if (liveness_is_on(world))
        world_break(world, OCTO_PROPERTY_LIVENESS, "%s", why);
    else
        (void)operations_refuse(world, "the last reads cannot be made, because %s", why);
}

/* ---- Beginning operations ---- */

/* The seed's operations go on while the faults wait for something. */
static octo_time_ns work_due(const struct octo_world *world)
{
    const struct store_run *const store = store_of(world);
    const bool has_more = store->load.sequence < store->load.length ||
                          (!plan_calm(world) && world->now < world->swarm.faults_to_ns &&
                           store->load.sequence < PLAN_OPERATIONS_MAX);

    if (run_of(world)->programs->is_trial)
        return trial_due(world);
    if (run_of(world)->clients->planned)
        return op_lines_due(&run_of(world)->clients->lines, world, 0);
    return has_more && !world->quiet ? store->due : OCTO_NEVER;
}

/* Says whether the next operation of the work has to wait for an answer. */
static bool work_waits(const struct octo_world *world)
{
    const struct store_run *const store = store_of(world);
    const struct client_side *const side = run_of(world)->clients;

    if (store->calls.count == 0 || work_due(world) == OCTO_NEVER)
        return false;
    if (!side->planned)
        return store->close_is_due || store->calls.count >= side->callers.count;
    return store->calls.slots[op_lines_slot(&side->lines, world, 0)].purpose != STORE_IDLE ||
           op_lines_peek(&side->lines, world, 0).function == FUNCTION_REOPEN;
}

static octo_time_ns next_due(const struct octo_world *world)
{
    const struct store_run *const store = store_of(world);

    if (!store->runs || store->closes || node_of(world, NODE)->state != NODE_RUNNING ||
        node_of(world, NODE)->computer != COMPUTER_ON)
        return OCTO_NEVER;
    if (store_rereads_are_due(&store->rereads))
        return store->calls.count > 0 ? OCTO_NEVER : store->ready;
    if (store->stage == STORE_WORK)
        return work_waits(world) ? OCTO_NEVER : octo_max_u64(work_due(world), store->ready);
    return store->stage == STORE_DONE || store->calls.count > 0 ? OCTO_NEVER : store->ready;
}

/* As in workload/driver.c, an operation begins at a time that is known a nanosecond or more before.
 */
static void store_wake(struct octo_world *world)
{
    struct store_run *const store = store_of(world);
    const octo_time_ns wake = octo_max_u64(next_due(world), world->now + 1);

    if (wake == store->wake)
        return;
    store->wake = wake;
    if (wake != OCTO_NEVER)
        world_at(world, wake, ITEM_CLIENT, FIRST_CLIENT, 0);
}

static void operation_begin(struct octo_world *world, struct generated_op op,
                            enum store_purpose purpose)
{
    struct store_run *const store = store_of(world);

    store->began = world->now;
    store->garbled[0] = '\0';
    store_rereads_note(&store->rereads, &op);
    store_warnings_begin(&store->warnings, &op);
    store_calls_begin(world, &store->calls, op, purpose);
}

/* A run lasts for its operations, and not for `time`. But it waits for its steps, and a replay
 * would shorten a stall that outlasted the faults. */
static void faults_shorten(struct octo_world *world)
{
    struct octo_swarm *const swarm = &world->swarm;
    bool waits = world->quiet || plan_calm(world) ||
                 world->now < linux_stalled_until(run_of(world)->model, NODE);
    octo_time_ns end = world->now + 1;

    for (uint32_t i = 0; i < world->options.tuning.step_count; i++) {
        const struct octo_sim_step *const step = &world->options.tuning.steps[i];
        waits |= run_of(world)->cluster->steps[i].state == STEP_DUE ||
                 world->now < octo_max_u64(step->at, step->until);
    }
    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        end = service_fault_missed(world, kind) ? world->now + OVERTIME_NS : end;
    if (waits || end >= swarm->faults_to_ns || end <= swarm->faults_from_ns)
        return;
    swarm->faults_to_ns = swarm->faults_end_ns = end;
    world_faults_update(world);
}

static void store_close(struct octo_world *world)
{
    output_trace(world, NODE, "close", "gets the end of its input");
    store_of(world)->closes = true;
    store_of(world)->began = world->now;
    linux_input_end(run_of(world)->model, NODE);
}

static struct generated_op work_draw(struct octo_world *world)
{
    struct store_run *const store = store_of(world);
    const bool troubled = is_troubled(world), is_fill = fills(world);
    const uint32_t refusals = (uint32_t)octo_max_u64(store->refusals[0], store->refusals[1]);
    octo_time_ns gap = 0;

    if (store->close_is_due)
        return generated_op_of(FUNCTION_REOPEN, 0, 0);
    struct generated_op op =
        is_fill ? store_load_fill(&store->load, world)
                : store_load_next(&store->load, world, troubled ? refusals : 0,
                                  !troubled || !run_of(world)->programs->store_continues, &gap);
    store->due = world->now + gap;
    if (op.function == FUNCTION_REOPEN)
        return op;
    op.slot = store_calls_free_slot(&store->calls);
    callers_stamp(&run_of(world)->clients->callers, world, &op);
    op.timeout_ms = is_fill ? 0 : op.timeout_ms;
    return op;
}

static void work_begin(struct octo_world *world)
{
    struct store_run *const store = store_of(world);
    struct client_side *const side = run_of(world)->clients;
    struct generated_op op =
        side->planned ? op_lines_peek(&side->lines, world, 0) : work_draw(world);

    store->close_is_due = op.function == FUNCTION_REOPEN && store->calls.count > 0;
    if (store->close_is_due)
        return;
    op.node = NODE;
    op_lines_record(world, 0, &op);
    if (side->planned)
        op_lines_take(&side->lines, world, 0);
    if (op.function != FUNCTION_REOPEN) {
        operation_begin(world, op, STORE_WORKS);
        return;
    }
    store_close(world);
    if (side->planned)
        op_lines_ended(&side->lines, world, 0, op.slot);
}

/* This is no fault of the plan, but it may take writes like one. */
static void store_kill(struct octo_world *world, const char *how)
{
    losses_fault(world, OCTO_FAULT_KILL, NODE);
    node_stopped(world, NODE, 0, how);
}

/* The second crash shows whether the store keeps what it has written after the first. */
static void final_begin(struct octo_world *world)
{
    struct store_run *const store = store_of(world);
    struct generated_op put =
        generated_op_of(FUNCTION_PUT, 1, FINAL_VALUE + (int64_t)world->clients->begun);

    if (store->stage != STORE_CRASH) {
        put.parts[0].size = 40;
        operation_begin(world,
                        store->stage == STORE_PUT ? put : generated_op_of(FUNCTION_SYNC, 0, 0),
                        STORE_FINISHES);
        return;
    }
    store->stage = ++store->crashes == 1 ? STORE_PUT : STORE_DONE;
    if (store->crashes == 1 && host_may_crash(world, NODE) &&
        (programs_enable(&world->options, OCTO_FAULT_POWER_LOSS) ||
         programs_enable(&world->options, OCTO_FAULT_CRASH_AT_IO)))
        node_unplug(world, NODE);
    else if (programs_enable(&world->options, OCTO_FAULT_KILL))
        store_kill(world, "it is killed, for the last reads");
    else
        store_close(world);
}

static void trial_begin(struct octo_world *world)
{
    struct generated_op op = trial_next(world, 0);

    op.slot = store_calls_free_slot(&store_of(world)->calls);
    operation_begin(world, op, STORE_WORKS);
}

static void next_begin(struct octo_world *world)
{
    const struct store_run *const store = store_of(world);

    if (store_rereads_are_due(&store->rereads))
        operation_begin(world, store_rereads_next(&store->rereads), STORE_REREADS);
    else if (store->stage == STORE_WORK && run_of(world)->programs->is_trial)
        trial_begin(world);
    else if (store->stage == STORE_WORK)
        work_begin(world);
    else
        final_begin(world);
}

static void store_item(struct octo_world *world, const struct octo_item *item)
{
    struct store_run *const store = store_of(world);

    (void)item;
    if (store->wake != world->now)
        return;
    store->wake = OCTO_NEVER;
    if (next_due(world) <= world->now)
        next_begin(world);
    store_wake(world);
}

/* ---- Ending operations ---- */

/* Concurrent operations that fail together count once. */
static void refusal_follow(struct octo_world *world, const struct store_call *call,
                           const struct answer *answer, uint32_t *refusals)
{
    struct store_run *const store = store_of(world);
    const bool troubled = is_troubled(world);
    char why[OCTO_WHY_BYTES];

    adapter_failed(world, call->op.function, answer->error, false, false);
    if (call->began < store->refused_at)
        return;
    store->refused_at = world->now;
    uint32_t setbacks = (*refusals)++;
    if (may_refuse(world))
        return;
    store->ready = world->now + adapter_backoff(&setbacks, PAUSE_MAX_NS);
    if (troubled ? world->now < healed_at(world) + recovery_time(world) : *refusals < REFUSALS_MAX)
        return;
    (void)snprintf(why, sizeof why,
                   "the store %s; its %s has not succeeded %u times in a row%s%.200s",
                   troubled ? "does not go on after an error" : "refuses work on a sound disk",
                   generated_function_name(call->op.function), *refusals,
                   answer->error[0] != '\0' ? ": " : "", answer->error);
    liveness_break(world, why);
}

/* The pause before the next operation counts only while a caller is free. */
static void operation_end(struct octo_world *world, uint32_t slot, struct answer *answer)
{
    struct store_run *const store = store_of(world);
    struct client_side *const side = run_of(world)->clients;
    const bool works = store->calls.slots[slot].purpose == STORE_WORKS;

    if (works && store->calls.count >= side->callers.count)
        store->due += world->now - store->began;
    store_calls_end(world, &store->calls, slot, answer);
    if (works && side->planned) {
        /* A fix may refuse what the failure has acknowledged in spite of an error. */
        op_lines_answered(&side->lines, world, 0, slot, true,
                          answer->type == ANSWER_OK || may_refuse(world) ||
                              callers_is_hurried(world, &store->calls.slots[slot].op));
        op_lines_ended(&side->lines, world, 0, slot);
    }
}

/* Many stores refuse to compact if there is nothing to do. */
static bool is_excused(const struct octo_world *world, const struct generated_op *op)
{
    return op->function == FUNCTION_COMPACT || callers_is_hurried(world, op) || is_stopping(world);
}

static void answer_take(struct octo_world *world, struct answer *answer)
{
    struct store_run *const store = store_of(world);
    const struct store_call call = store->calls.slots[answer->op->slot];
    const enum store_purpose purpose = call.purpose;
    const bool refuses = answer->type != ANSWER_OK && !is_excused(world, &call.op);
    uint32_t *const refusals =
        &store->refusals[call.op.function != FUNCTION_GET && call.op.function != FUNCTION_SCAN];

    store->has_answered = true;
    if (refuses && !(call.is_contested && answer->type == ANSWER_FAIL)) /* That is a conflict. */
        store_warnings_error(world, &call.op, answer);
    store_warnings_answer(world, &store->warnings, &call.op, answer, call.is_contested);
    operation_end(world, call.op.slot, answer);
    if (answer->type == ANSWER_OK) {
        *refusals = 0;
        callers_succeeded(&run_of(world)->clients->callers, world->now - call.began);
        service_succeeded(world, FIRST_CLIENT, NODE);
    } else if (refuses) {
        refusal_follow(world, &call, answer, refusals);
    }
    if (purpose == STORE_WORKS && run_of(world)->programs->is_trial)
        trial_ended(world, &call.op, answer);
    if (purpose == STORE_WORKS && !run_of(world)->clients->planned &&
        store->load.sequence >= store->load.length)
        faults_shorten(world);
    if (purpose == STORE_WORKS || (answer->type != ANSWER_OK && !may_refuse(world)))
        return;
    if (purpose == STORE_FINISHES) {
        store->stage = store->stage == STORE_PUT && has_function(world, FUNCTION_SYNC)
                           ? STORE_SYNC
                           : STORE_CRASH;
        return;
    }
    store_rereads_advance(&store->rereads);
    if (!store_rereads_are_due(&store->rereads) && operations_show_anomaly(world))
        (void)operations_judge(world);
}

static bool store_line(struct octo_world *world, uint32_t computer, const char *text, size_t size)
{
    struct store_run *const store = store_of(world);
    const enum answer_result result = store_calls_read(world, &store->calls, text, size);

    octo_assert(computer == NODE);
    if (result == ANSWER_NOT_JSON)
        (void)snprintf(store->garbled, sizeof store->garbled, ": %.40s",
                       run_of(world)->clients->answer.error);
    if (result != ANSWER_READ)
        return result == ANSWER_MALFORMED;
    answer_take(world, &run_of(world)->clients->answer);
    store_wake(world);
    return true;
}

/* ---- Starts and ends ---- */

static void store_started(struct octo_world *world)
{
    struct store_run *const store = store_of(world);

    (void)operations_take(world, FIRST_CLIENT, 0, "0 :invoke :open nil");
    (void)operations_take(world, FIRST_CLIENT, 0, "0 :ok :open nil");
    world->clients->begun--; /* The adapter has not shown anything yet. */
    world->clients->acked--;
    store->runs = true;
    store_warnings_start(world, &store->warnings);
    store_rereads_begin(&store->rereads, world, store->stage == STORE_DONE);
    store_wake(world);
}

static void store_ended(struct octo_world *world)
{
    struct store_run *const store = store_of(world);
    struct answer answer = {.type = ANSWER_INFO, .error = "the store has ended"};

    while (store->calls.count > 0)
        operation_end(world, store_calls_oldest(&store->calls)->op.slot, &answer);
    store_warnings_end(world, &store->warnings);
    store->runs = store->has_answered = store->is_troubled = false;
    store->close_is_due = store->closes = store->load.compacts_later = false;
    store->refusals[0] = store->refusals[1] = 0;
    store->ready = 0;
}

/* A loss says more than a hang, so the run goes on once. */
static void hang_note(struct octo_world *world)
{
    struct store_run *const store = store_of(world);
    char deadlock[OCTO_WHY_BYTES], line[OCTO_WHY_BYTES];

    if (store->hang[0] != '\0') {
        liveness_break(world, store->hang);
        return;
    }
    (void)snprintf(
        store->hang, sizeof store->hang,
        "the store hangs%s; it has %s%s within %" PRIu64 " ms on a sound disk%s%.42s%.200s%.120s",
        store->is_troubled     ? " after an error"
        : !store->has_answered ? " when it is opened"
                               : "",
        store->closes ? "not ended after the end of its input" : "given no answer to its ",
        store->closes ? ""
                      : generated_function_name(store_calls_oldest(&store->calls)->op.function),
        recovery_time(world) / (uint64_t)OCTO_MS,
        store->garbled[0] != '\0' ? ", but a line that is not JSON" : "", store->garbled,
        deadlock_clause(world, NODE, deadlock), last_line_clause(world, NODE, line));
    store_kill(world, "it is killed, because it hangs");
}

static void store_look(struct octo_world *world)
{
    struct store_run *const store = store_of(world);
    const bool planned = run_of(world)->clients->planned;

    if ((is_troubled(world) && owes_answer(store) && world->now > owed_since(store) + HUNG_NS) ||
        (planned ? work_due(world) == OCTO_NEVER : store->load.sequence >= store->load.length))
        faults_shorten(world);
    if (!world->quiet || is_stopping(world))
        return;
    if (node_of(world, NODE)->state == NODE_FINISHED) { /* It has given up on a rotten disk. */
        clients_stop(world);
    } else if (owes_answer(store)) {
        if (world->now > octo_max_u64(owed_since(store), healed_at(world)) + recovery_time(world))
            hang_note(world);
    } else if (store->stage == STORE_WORK && work_due(world) == OCTO_NEVER &&
               !cluster_busy(world)) {
        if (!planned && !run_of(world)->programs->is_trial && store->load.sequence <= 1)
            observations_add(&run_of(world)->reached, OBSERVED_MISSING_EVIDENCE,
                             "an answer of the store within 'time'", 1);
        phase_begin(world, PHASE_FINAL);
        text_request(world, 0, "final", "the last writes, restarts and reads begin");
        store->crashes = run_of(world)->programs->is_trial; /* That has only the last restart. */
        store->stage = STORE_PUT;
        store_wake(world);
    } else if (store->stage == STORE_DONE && store->runs &&
               !store_rereads_are_due(&store->rereads)) {
        check_judged(world, PROGRAMS_CHECKED_PROGRESS, liveness_is_on(world));
        if (store->hang[0] != '\0' && liveness_is_on(world))
            liveness_break(world, store->hang);
        else
            clients_stop(world);
    }
}

const struct kind_hooks store_hooks = {.bytes = sizeof(struct store_run),
                                       .draw = store_draw,
                                       .create = store_create,
                                       .look = store_look,
                                       .item = store_item,
                                       .node_started = store_started,
                                       .node_ended = store_ended,
                                       .status = store_status,
                                       .wake = store_wake,
                                       .moved = adapter_moved,
                                       .answer = store_line};
