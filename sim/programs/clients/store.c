#include "sim/programs/state.h"
#include "sim/workload/clients.h"
#include "sim/workload/generated/store_text.h"
#include "sim/world/disk.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#define NODE                 1u
#define SILENT_NS            (100 * OCTO_MS)
#define HUNG_NS              (2 * OCTO_SECOND) /* of silence after an error; that ends the faults */
#define OVERTIME_NS          (500 * OCTO_MS)   /* for the kinds that a scenario turns on */
#define PAUSE_MAX_NS         (8 * OCTO_SECOND)
#define REFUSALS_MAX         8u /* in a row, on a sound disk; that takes some seconds */
#define OPERATIONS_PER_FAULT 100u
#define FINAL_VALUE          (GENERATED_VALUE_LIMIT - 1000000) /* The last writes count from here. */

static struct store_run *store_of(const struct octo_world *world)
{
    return &run_of(world)->clients.store;
}

static struct driver *driver_of(const struct octo_world *world)
{
    return &run_of(world)->clients.driver;
}

static bool has_function(const struct octo_world *world, enum generated_function function)
{
    return (run_of(world)->programs->functions >> function & 1) != 0;
}

void store_create(struct octo_world *world)
{
    store_load_draw(&store_of(world)->load, world, run_of(world)->programs->functions);
    driver_of(world)->planned = op_lines_begin(&driver_of(world)->lines, world);
}

/* ---- The state of the adapter ---- */

bool store_opens(const struct octo_world *world)
{
    return store_of(world)->runs && !store_of(world)->has_answered;
}

static bool owes_answer(const struct store_run *store)
{
    return store->runs && (store->purpose != STORE_IDLE || store->closes);
}

bool store_is_silent(const struct octo_world *world)
{
    return owes_answer(store_of(world)) && world->now > store_of(world)->began + SILENT_NS;
}

bool store_has_to_go_on(const struct octo_world *world)
{
    return run_of(world)->programs->store_continues && store_of(world)->has_answered &&
           !store_of(world)->closes;
}

bool store_is_spared(const struct octo_world *world)
{
    return drives_store(world) && world->clients->acked == 0 && world->options.seed % 4 != 1;
}

bool store_has_had_enough(const struct octo_world *world, uint64_t faults)
{
    const struct store_load *const load = &store_of(world)->load;

    return store_is_spared(world) ||
           (drives_store(world) &&
            faults > 2 * load->sequence / load->length + load->sequence / OPERATIONS_PER_FAULT);
}

const char *store_name(const struct octo_world *world)
{
    if (store_of(world)->closes)
        return "the store does not close: its adapter";
    return store_opens(world) ? "the store does not open: its adapter" : "the adapter";
}

static bool is_troubled(const struct octo_world *world)
{
    return store_of(world)->is_troubled |= linux_disk_failed(run_of(world)->model, NODE) ||
                                           host_disk_is_full(world, NODE) || is_rotten(world, NODE);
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

static bool rereads(const struct store_run *store)
{
    return store->scan_is_due || store->unread > 0;
}

/* The seed's operations go on while the faults wait for something. */
static octo_time_ns work_due(const struct octo_world *world)
{
    const struct store_run *const store = store_of(world);
    const bool has_more = store->load.sequence < store->load.length ||
                          (!plan_calm(world) && world->now < world->swarm.faults_to_ns &&
                           store->load.sequence < PLAN_OPERATIONS_MAX);

    if (run_of(world)->programs->is_trial)
        return trial_due(world);
    if (driver_of(world)->planned)
        return op_lines_due(&driver_of(world)->lines, world, 0);
    return has_more && !world->quiet ? store->due : OCTO_NEVER;
}

static octo_time_ns next_due(const struct octo_world *world)
{
    const struct store_run *const store = store_of(world);

    if (!store->runs || owes_answer(store) || node_of(world, NODE)->state != NODE_RUNNING ||
        node_of(world, NODE)->computer != COMPUTER_ON)
        return OCTO_NEVER;
    if (rereads(store))
        return store->ready;
    if (store->stage == STORE_WORK)
        return octo_max_u64(work_due(world), store->ready);
    return store->stage == STORE_DONE ? OCTO_NEVER : store->ready;
}

/* As in driver.c, an operation begins at a time that is known a nanosecond or more before. */
void store_wake(struct octo_world *world)
{
    struct store_run *const store = store_of(world);
    const octo_time_ns wake = octo_max_u64(next_due(world), world->now + 1);

    if (wake == store->wake)
        return;
    store->wake = wake;
    if (wake != OCTO_NEVER)
        world_at(world, wake, ITEM_CLIENT, FIRST_CLIENT, 0);
}

static void keys_add(struct store_run *store, const struct generated_op *op)
{
    for (uint32_t i = 0; i < op->count && generated_op_writes(op); i++) {
        uint32_t at = 0;
        while (at < store->key_count && store->keys[at] != op->parts[i].key)
            at++;
        if (at == store->key_count && at < STORE_KEYS_MAX)
            store->keys[store->key_count++] = op->parts[i].key;
    }
}

static void operation_begin(struct octo_world *world, struct generated_op op, uint32_t purpose)
{
    struct store_run *const store = store_of(world);
    char *text = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&text, &size);

    octo_assert(out != NULL);
    store_op_json(&op, out);
    const bool written = fclose(out) == 0;
    octo_assert(written);
    store->op = op;
    store->purpose = purpose;
    store->began = world->now;
    store->garbled = false;
    keys_add(store, &op);
    driver_history_add(world, 0, &op, NULL, NULL);
    linux_input(run_of(world)->model, NODE, text, size);
    free(text);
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
        waits |= run_of(world)->steps[i].state == STEP_DUE ||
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

static void work_begin(struct octo_world *world)
{
    struct store_run *const store = store_of(world);
    struct driver *const driver = driver_of(world);
    const bool troubled = is_troubled(world);
    octo_time_ns gap = 0;
    struct generated_op op =
        driver->planned
            ? op_lines_peek(&driver->lines, world, 0)
            : store_load_next(
                  &store->load, world,
                  troubled ? (uint32_t)octo_max_u64(store->refusals[0], store->refusals[1]) : 0,
                  !troubled || !run_of(world)->programs->store_continues, &gap);

    op.node = NODE;
    store->due = world->now + gap;
    op_lines_record(world, 0, &op);
    if (driver->planned)
        op_lines_take(&driver->lines, world, 0);
    if (op.function != FUNCTION_REOPEN) {
        op.node = 0;
        operation_begin(world, op, STORE_WORKS);
        return;
    }
    store_close(world);
    if (driver->planned)
        op_lines_ended(&driver->lines, world, 0);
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
        node_stopped(world, NODE, 0, "it is killed, for the last reads");
    else
        store_close(world);
}

static void next_begin(struct octo_world *world)
{
    const struct store_run *const store = store_of(world);

    if (store->scan_is_due)
        operation_begin(world, generated_op_of(FUNCTION_SCAN, 0, 0), STORE_REREADS);
    else if (store->unread > 0)
        operation_begin(world, generated_op_of(FUNCTION_GET, store->keys[store->unread - 1], 0),
                        STORE_REREADS);
    else if (store->stage == STORE_WORK && run_of(world)->programs->is_trial)
        operation_begin(world, trial_next(world), STORE_WORKS);
    else if (store->stage == STORE_WORK)
        work_begin(world);
    else
        final_begin(world);
}

void store_item(struct octo_world *world)
{
    struct store_run *const store = store_of(world);

    if (store->wake != world->now)
        return;
    store->wake = OCTO_NEVER;
    if (next_due(world) <= world->now)
        next_begin(world);
    store_wake(world);
}

/* ---- Ending operations ---- */

static void refusal_follow(struct octo_world *world, const struct answer *answer,
                           uint32_t *refusals)
{
    struct store_run *const store = store_of(world);
    const bool troubled = is_troubled(world);
    uint32_t setbacks = (*refusals)++;
    char why[OCTO_WHY_BYTES];

    if (answer->error[0] != '\0')
        memcpy(driver_of(world)->functions[store->op.function].error, answer->error,
               ANSWER_TEXT_BYTES);
    if (may_refuse(world))
        return;
    store->ready = world->now + driver_backoff(&setbacks, PAUSE_MAX_NS);
    if (troubled ? world->now < healed_at(world) + recovery_time(world) : *refusals < REFUSALS_MAX)
        return;
    (void)snprintf(why, sizeof why,
                   "the store %s; its %s has not succeeded %u times in a row%s%.200s",
                   troubled ? "does not go on after an error" : "refuses work on a sound disk",
                   generated_function_name(store->op.function), *refusals,
                   answer->error[0] != '\0' ? ": " : "", answer->error);
    liveness_break(world, why);
}

static void operation_end(struct octo_world *world, struct answer *answer)
{
    struct store_run *const store = store_of(world);
    struct driver *const driver = driver_of(world);

    if (answer->type == ANSWER_OK && answer->foreign[0] != '\0')
        answer_error_set(answer, answer->foreign);
    driver_history_add(world, 0, &store->op, answer, NULL);
    if (store->purpose == STORE_WORKS && driver->planned) {
        /* A fix may refuse what the failure has acknowledged in spite of an error. */
        op_lines_answered(&driver->lines, world, 0, true,
                          answer->type == ANSWER_OK || may_refuse(world));
        op_lines_ended(&driver->lines, world, 0);
    }
    store->due += store->purpose == STORE_WORKS ? world->now - store->began : 0;
    store->purpose = STORE_IDLE;
}

static void answer_take(struct octo_world *world, struct answer *answer)
{
    struct store_run *const store = store_of(world);
    const uint32_t purpose = store->purpose;
    const enum generated_function function = store->op.function;
    uint32_t *const refusals =
        &store->refusals[function != FUNCTION_GET && function != FUNCTION_SCAN];

    store->has_answered = true;
    operation_end(world, answer);
    if (answer->type == ANSWER_OK) {
        *refusals = 0;
        service_succeeded(world, FIRST_CLIENT, NODE);
    } else if (function !=
               FUNCTION_COMPACT) { /* Many stores refuse that if there is nothing to do. */
        refusal_follow(world, answer, refusals);
    }
    if (purpose == STORE_WORKS && run_of(world)->programs->is_trial)
        trial_ended(world, &store->op, answer);
    if (purpose == STORE_WORKS && !driver_of(world)->planned &&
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
    store->unread -= !store->scan_is_due;
    store->scan_is_due = false;
    if (!rereads(store) && operations_show_anomaly(world))
        (void)operations_judge(world);
}

bool store_line(struct octo_world *world, uint32_t computer, const char *text, size_t size)
{
    struct store_run *const store = store_of(world);
    const struct generated_op *const op = store->purpose != STORE_IDLE ? &store->op : NULL;
    const enum answer_result result = answer_read(op, text, size, &driver_of(world)->answer);

    store->garbled |= result == ANSWER_NOT_JSON;
    if (result == ANSWER_MALFORMED)
        driver_answer_refuse(world, computer, op, text, size);
    if (result != ANSWER_READ)
        return result == ANSWER_MALFORMED;
    answer_take(world, &driver_of(world)->answer);
    store_wake(world);
    return true;
}

/* ---- Starts and ends ---- */

/* A store with `scan` is read by its keys too at the end, since the two may disagree. */
void store_started(struct octo_world *world)
{
    struct store_run *const store = store_of(world);
    const bool scans = has_function(world, FUNCTION_SCAN);

    (void)operations_take(world, FIRST_CLIENT, 0, "0 :invoke :open nil");
    (void)operations_take(world, FIRST_CLIENT, 0, "0 :ok :open nil");
    world->clients->begun--; /* The adapter has not shown anything yet. */
    world->clients->acked--;
    store->runs = true;
    store->scan_is_due = scans && store->key_count > 0;
    store->unread = has_function(world, FUNCTION_GET) && (!scans || store->stage == STORE_DONE)
                        ? store->key_count
                        : 0;
    store_wake(world);
}

void store_ended(struct octo_world *world)
{
    struct store_run *const store = store_of(world);
    struct answer answer = {.type = ANSWER_INFO, .error = "the store has ended"};

    if (store->purpose != STORE_IDLE)
        operation_end(world, &answer);
    store->runs = store->has_answered = store->closes = store->is_troubled = false;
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
        "the store hangs%s; it has %s%s within %" PRIu64 " ms on a sound disk%s%.200s%.120s",
        store->is_troubled   ? " after an error"
        : store_opens(world) ? " when it is opened"
                             : "",
        store->closes ? "not ended after the end of its input" : "given no answer to its ",
        store->closes ? "" : generated_function_name(store->op.function),
        recovery_time(world) / (uint64_t)OCTO_MS,
        store->garbled ? ", but a line that is not JSON" : "",
        deadlock_clause(world, NODE, deadlock), last_line_clause(world, NODE, line));
    node_stopped(world, NODE, 0, "it is killed, because it hangs");
}

void store_look(struct octo_world *world)
{
    struct store_run *const store = store_of(world);
    const bool planned = driver_of(world)->planned;

    if ((is_troubled(world) && owes_answer(store) && world->now > store->began + HUNG_NS) ||
        (planned ? work_due(world) == OCTO_NEVER : store->load.sequence >= store->load.length))
        faults_shorten(world);
    if (!world->quiet)
        return;
    if (node_of(world, NODE)->state == NODE_FINISHED) { /* It has given up on a rotten disk. */
        clients_stop(world);
    } else if (owes_answer(store)) {
        if (world->now > octo_max_u64(store->began, healed_at(world)) + recovery_time(world))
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
    } else if (store->stage == STORE_DONE && store->runs && !rereads(store)) {
        check_judged(world, PROGRAMS_CHECKED_PROGRESS, liveness_is_on(world));
        if (store->hang[0] != '\0' && liveness_is_on(world))
            liveness_break(world, store->hang);
        else
            clients_stop(world);
    }
}
