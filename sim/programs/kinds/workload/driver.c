/* This starts the command `invoke` for each client, gives it operations, and turns its answers,
 * exits and silences into the history.
 *
 * An operation begins only in an item of its client, at a time that is known a nanosecond or more
 * before. So a plan's line, which has that time, begins it at the same place in the order of items.
 */
#include "sim/programs/kinds/workload/driver.h"

#include <inttypes.h>
#include <stdlib.h>

#define PAUSE_MAX_NS (2 * OCTO_SECOND)
#define RELEASES_MAX 3u /* that fail, before a process with a token is replaced */
#define SHOWN_BYTES  100

static_assert(PROGRAMS_CLIENTS_MAX <= GENERATOR_CLIENTS_MAX, "every client is generated for");

void driver_create(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const struct generator_settings settings = {
        .kind = run->programs->workload,
        .functions = run->programs->functions,
        .clients = (uint32_t)programs_value(world, PROGRAMS_CLIENTS),
        .nodes = programs_serving(&world->options),
        .gap_ns = run->programs->load_gap_ns,
        .time_ns = run->time_ns - run->policies->long_ns + after_healing_ns(world),
        .impatient = programs_value(world, PROGRAMS_AVAILABILITY) != 0};

    generator_init(&driver_of(world)->generator, world, &settings);
    adapter_create(world);
    if (world->start.shared) /* Otherwise no seed of the group might keep to one patient caller. */
        callers_restrain(&run->clients->callers);
    load_pace(world);
    census_begin(world, &driver_of(world)->generator);
    driver_of(world)->recovery.reads.kind = settings.kind;
    for (uint32_t i = 0; i < run->client_count; i++) {
        driver_of(world)->clients[i].wake = OCTO_NEVER;
        driver_of(world)->clients[i].probed = client_is_reserve(world, i);
        run->computers[FIRST_CLIENT + i].operates = !client_is_reserve(world, i);
    }
}

/* ---- Operations ------------------------------------------------------------------------------ */

const struct driver_slot *driver_oldest(const struct driver_client *client)
{
    const struct driver_slot *oldest = NULL;

    for (uint32_t i = 0; i < GENERATED_SLOTS_MAX; i++) {
        if (slot_is_busy(client, i) && (oldest == NULL || client->slots[i].began < oldest->began))
            oldest = &client->slots[i];
    }
    return oldest;
}

/* A holder that is gone may have released the lock at any time, which is how the checker reads a
 * release without an outcome. */
static void process_end(struct octo_world *world, uint32_t number)
{
    struct driver_client *const client = &driver_of(world)->clients[number];

    linux_kill(run_of(world)->model, FIRST_CLIENT + number);
    linux_stalls_allow(run_of(world)->model, FIRST_CLIENT + number, 0);
    if (client->holds != 0)
        operations_holder_ended(world, FIRST_CLIENT + number);
    client->node = 0;
    client->holds = 0;
    for (uint32_t i = 0; i < slot_count(world); i++)
        client->slots[i].refusals = 0;
    client->abandons = false;
    client->exit[0] = '\0';
    client->test.has_answered = false;
    if (driver_of(world)->test_stage == TEST_AWAITED)
        client->test.passed = 0;
}

static void process_start(struct octo_world *world, uint32_t number, octo_node_id node)
{
    struct driver_client *const client = &driver_of(world)->clients[number];

    observations_add(&run_of(world)->reached, OBSERVED_CLIENT_START,
                     client->node != 0         ? "real: the client moves to another node"
                     : client->first_node != 0 ? "real: the one before it has ended"
                                               : "real: the first on its computer",
                     1);
    process_end(world, number);
    client->first_node = node;
    command_start(world, FIRST_CLIENT + number, PROGRAMS_INVOKE);
}

static void operation_begin(struct octo_world *world, uint32_t number, uint32_t slot,
                            struct generated_op op, enum driver_purpose purpose)
{
    struct driver_client *const client = &driver_of(world)->clients[number];
    struct driver_slot *const own = &client->slots[slot];
    const bool releases = op.function == FUNCTION_RELEASE;
    char text[GENERATED_TEXT_BYTES];

    op.node = releases || client_stays(world, number) ? client->node : op.node;
    octo_assert(op.node >= 1 && op.node <= world->options.node_count);
    remove_guard(world, &op);
    op.slot = slot;
    if (purpose == PURPOSE_WORK)
        op_lines_record(world, number, &op);
    callers_complete(&run_of(world)->clients->callers, world, &op);
    if (releases)
        op.holder = own->op.function == FUNCTION_ACQUIRE ? own->op.id : own->op.holder;
    if (client->node == 0 || (client->node != op.node && !run_of(world)->programs->clients_move))
        process_start(world, number, op.node);
    else if (client->node != op.node) /* It waits for nothing from the previous node. */
        run_of(world)->computers[FIRST_CLIENT + number].heard = 0;
    if (world->over)
        return;
    client->node = op.node;
    if (client->busy == 0)
        client->garbled[0] = '\0';
    client->busy |= 1u << slot;
    own->op = op;
    own->purpose = purpose;
    own->began = world->now;
    own->began_event = world->events;
    own->expires = client_is_tested(world, number)
                       ? OCTO_NEVER
                       : world->now + programs_value(world, PROGRAMS_TIMEOUT);
    if (own->expires != OCTO_NEVER)
        world_at(world, own->expires, ITEM_CLIENT, FIRST_CLIENT + number, 0);
    final_reads_invoked(&driver_of(world)->recovery.reads, &op);
    adapter_history_add(world, number, &op, NULL, NULL);
    linux_input(run_of(world)->model, FIRST_CLIENT + number, text,
                generated_op_json(&op, linux_name(run_of(world)->model, op.node), text));
}

/* A plan that has been edited or minimized may have lost one half of a lock's use. */
static void line_begin(struct octo_world *world, uint32_t number, uint32_t slot)
{
    struct op_lines *const lines = &run_of(world)->clients->lines;
    const bool holds = slot_holds(&driver_of(world)->clients[number], slot);
    const struct generated_op op = op_lines_peek(lines, world, number);

    if (holds && op.function != FUNCTION_RELEASE) {
        operation_begin(world, number, slot, generated_op_of(FUNCTION_RELEASE, 0, 0),
                        PURPOSE_RELEASE);
        return;
    }
    op_lines_take(lines, world, number);
    if (holds || op.function != FUNCTION_RELEASE)
        operation_begin(world, number, slot, op, PURPOSE_WORK);
    else
        op_lines_ended(lines, world, number, slot);
}

static void line_end(struct octo_world *world, uint32_t number, uint32_t slot, bool ok)
{
    struct driver *const driver = driver_of(world);
    const bool delivered =
        run_of(world)->judgement->deliveries.computers[FIRST_CLIENT + number].delivered_at >
        driver->clients[number].slots[slot].began;

    op_lines_answered(&run_of(world)->clients->lines, world, number, slot, delivered, ok);
    op_lines_ended(&run_of(world)->clients->lines, world, number, slot);
}

static void next_begin(struct octo_world *world, uint32_t number, uint32_t slot)
{
    struct driver *const driver = driver_of(world);
    struct driver_client *const client = &driver->clients[number];
    const enum phase phase = run_of(world)->phase;

    if (must_release(world, client, slot)) {
        operation_begin(world, number, slot, generated_op_of(FUNCTION_RELEASE, 0, 0),
                        PURPOSE_RELEASE);
    } else if (phase == PHASE_FINAL) {
        operation_begin(world, number, slot, recovery_next(world, client_final_node(world, number)),
                        PURPOSE_FINAL);
    } else if (driver->test_stage == TEST_RUNS) {
        operation_begin(world, number, slot, recovery_test_next(world, number), PURPOSE_TEST);
    } else if (phase == PHASE_STARTING || !client->probed) {
        client->probed = phase != PHASE_STARTING;
        operation_begin(world, number, slot,
                        generator_probe(&driver->generator, world, number, client->probes++),
                        PURPOSE_PROBE);
    } else if (run_of(world)->clients->planned) {
        line_begin(world, number, slot);
    } else {
        /* A visit to a standby must not add to a wait that `availability` measures. */
        if (driver->generator.settings.impatient &&
            (run_of(world)->census->closed || availability_waits(world, number)))
            driver->generator.unvisited = driver->generator.silent = 0;
        driver->generated++;
        operation_begin(world, number, slot, load_next(world, number, slot), PURPOSE_WORK);
    }
}

/* A cluster that takes long to start is asked less and less often. */
static void client_pause(struct octo_world *world, struct driver_client *client)
{
    const struct programs_run *const run = run_of(world);
    const octo_time_ns most =
        run->phase == PHASE_STARTING ? OCTO_SECOND / 2 + (world->now - run->phase_since) / 4
        : driver_of(world)->generator.settings.impatient && !world->quiet ? PAUSE_IMPATIENT_NS
                                                                          : PAUSE_MAX_NS;

    client->ready = world->now + adapter_backoff(&client->setbacks, most);
}

/* Adds the completion to the history, and returns whether it is a node's last word. */
static bool final_end(struct octo_world *world, uint32_t number, const struct driver_slot *own,
                      struct answer *answer)
{
    char *value = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&value, &size);

    octo_assert(out != NULL);
    answer_edn(&own->op, answer, out);
    const bool binds = recovery_take(world, &own->op, own->began, answer);
    fputs(binds ? " :final" : "", out);
    const bool written = fclose(out) == 0;
    octo_assert(written);
    adapter_history_add(world, number, &own->op, answer, value);
    /* --try shows no other stage. */
    if (driver_of(world)->recovery.stage == STAGE_READ || own->op.function == FUNCTION_LOCAL)
        trial_answered(world, FIRST_CLIENT + number, &own->op, answer);
    free(value);
    recovery_taken(world);
    return binds;
}

static void lock_follow(struct driver_client *client, uint32_t slot, const struct answer *answer)
{
    struct driver_slot *const own = &client->slots[slot];
    const bool acquires = own->op.function == FUNCTION_ACQUIRE;
    const bool keeps = own->op.function == FUNCTION_RELEASE && answer->type == ANSWER_FAIL;
    const bool holds = keeps || (acquires && answer->type == ANSWER_OK);

    client->holds = (client->holds & ~(1u << slot)) | (uint32_t)holds << slot;
    own->fenced = acquires ? answer->count > 0 : own->fenced;
    own->refusals = keeps ? own->refusals + 1 : 0;
}

/* A process under test has no timeout, not even for the operations that it already has. A stall
 * would count as a wait for `availability`, or let a lease end before its holder knows of it. */
static void test_begin(struct octo_world *world, uint32_t number)
{
    const struct programs_run *const run = run_of(world);
    struct driver *const driver = driver_of(world);

    for (uint32_t i = 0; i < slot_count(world); i++)
        driver->clients[number].slots[i].expires = OCTO_NEVER;
    if (run->programs->workload != GENERATED_LOCK && !driver->generator.settings.impatient)
        linux_stalls_allow(run->model, FIRST_CLIENT + number, run->clients->callers.stall_ppm);
}

/* The process is `lost` if it has exited or is about to be killed. No other operation of the client
 * begins in this nanosecond, because a plan's line could not know that its slot is free by then. */
static void operation_end(struct octo_world *world, uint32_t number, uint32_t slot,
                          struct answer *answer, bool lost)
{
    struct driver *const driver = driver_of(world);
    struct driver_client *const client = &driver->clients[number];
    const struct driver_slot *const own = &client->slots[slot];
    const struct generated_op *const op = &own->op;
    const bool exits = client->exit[0] != '\0' && !client->abandons;
    bool is_final = false;

    remove_answered(world, op, own->began, answer);
    const bool ok = answer->type == ANSWER_OK;
    client->busy &= ~(1u << slot);
    run_of(world)->computers[FIRST_CLIENT + number].is_lost = lost;
    client->ended = world->now;
    if (run_of(world)->start_stops == 0 && !lost)
        run_of(world)->start_stops = linux_stops(run_of(world)->model, FIRST_CLIENT + number);
    client->wake = OCTO_NEVER;
    if (own->purpose == PURPOSE_FINAL) {
        is_final = final_end(world, number, own, answer);
    } else {
        adapter_history_add(world, number, op, answer, NULL);
        if (own->purpose == PURPOSE_WORK)
            trial_answered(world, FIRST_CLIENT + number, op, answer);
        final_reads_note(&driver_of(world)->recovery.reads, op, answer);
    }
    const bool gave_up = !ok && !exits && callers_is_hurried(world, op);
    if (!gave_up)
        census_answered(world, op, own->began, answer);
    recovery_test_note(world, number, own, answer, lost);
    if (client_is_tested(world, number))
        test_begin(world, number);
    if (ok)
        callers_succeeded(&run_of(world)->clients->callers, world->now - own->began);
    else if (!gave_up)
        adapter_failed(world, op->function, answer->error, exits, own->purpose == PURPOSE_WORK);
    /* A client may use another node than it was told, or none, as with a shared file. */
    const octo_node_id heard = service_heard(world, FIRST_CLIENT + number, own->began_event);
    if (ok && (heard == 0 || op->function == FUNCTION_LOCAL)) /* The history credits the others. */
        service_succeeded(world, FIRST_CLIENT + number, heard != 0 ? heard : op->node);
    if (!lost &&
        (answer->type != ANSWER_INFO || !run_of(world)->clues->awaits_reply[FIRST_CLIENT + number]))
        driver->recovery.replied |= 1u << heard;
    if (ok)
        survivals_take(world, op, answer, heard, is_final);
    if (ok && op->function == FUNCTION_LOCAL)
        comparison_hear(&driver->recovery.comparison, op->node, heard);
    lock_follow(client, slot, answer);
    client->probed |= ok;
    client->answered_elsewhere |= ok && op->node != client->first_node;
    /* A broker may wait for an acknowledgement as long as its consumer lives. */
    if (op->function == FUNCTION_ABANDON && !lost &&
        (answer->count > 0 || answer->type == ANSWER_INFO)) {
        (void)snprintf(client->exit, sizeof client->exit, "it has abandoned an element");
        client->abandons = true;
        world_at(world, world->now, ITEM_CLIENT, FIRST_CLIENT + number, 0);
    }
    if (ok)
        client->setbacks = 0;
    else if (!lost && own->purpose != PURPOSE_WORK && own->purpose != PURPOSE_FINAL)
        client_pause(world, client);
    if (own->purpose == PURPOSE_WORK && run_of(world)->clients->planned)
        line_end(world, number, slot, ok);
    else if (own->purpose == PURPOSE_WORK)
        load_ended(world, number, slot, answer);
    if (ok && run_of(world)->phase == PHASE_STARTING)
        serving_begin(world);
}

/* ---- What a process does --------------------------------------------------------------------- */

bool driver_line(struct octo_world *world, uint32_t computer, const char *text, size_t size)
{
    struct driver_client *const client = &driver_of(world)->clients[computer - FIRST_CLIENT];
    const struct generated_op *ops[GENERATED_SLOTS_MAX];
    uint32_t count = 0;

    if (run_of(world)->phase > PHASE_FINAL)
        return false;
    for (uint32_t i = 0; i < slot_count(world); i++) {
        if (slot_is_busy(client, i))
            ops[count++] = &client->slots[i].op;
    }
    const enum answer_result result = adapter_read(world, computer, ops, count, text, size);
    if (result == ANSWER_NOT_JSON)
        (void)snprintf(client->garbled, sizeof client->garbled, "%.63s",
                       run_of(world)->clients->answer.error);
    if (result == ANSWER_READ) {
        struct answer *const answer = &run_of(world)->clients->answer;
        operation_end(world, computer - FIRST_CLIENT, answer->op->slot, answer, false);
        driver_wake(world);
    }
    return result == ANSWER_READ || result == ANSWER_MALFORMED;
}

bool driver_exited(struct octo_world *world, const struct linux_exit *exit)
{
    if (world->over || run_of(world)->computers[exit->computer].command != PROGRAMS_INVOKE)
        return false;
    struct driver_client *const client = &driver_of(world)->clients[exit->computer - FIRST_CLIENT];
    recovery_test_exited(world, exit);
    if (exit->first) {
        exit_describe(world, exit, "the command 'invoke'", client->exit, sizeof client->exit);
        world_at(world, world->now, ITEM_CLIENT, exit->computer, 0);
    }
    return true;
}

/* Ends the operations of a process without an outcome, the oldest first. `others` is the error of
 * all but that one. */
static void operations_lose(struct octo_world *world, uint32_t number, const char *why,
                            const char *others)
{
    const struct driver_client *const client = &driver_of(world)->clients[number];

    for (const char *error = why; client->busy != 0; error = others) {
        struct answer answer = {.type = ANSWER_INFO};
        answer_error_set(&answer, error);
        operation_end(world, number, driver_oldest(client)->op.slot, &answer, true);
    }
}

/* The process has exited, or the time of an operation is up. */
static void process_lose(struct octo_world *world, uint32_t number)
{
    struct driver_client *const client = &driver_of(world)->clients[number];
    const char *const line = run_of(world)->computers[FIRST_CLIENT + number].last_line;
    const bool exits = client->exit[0] != '\0';
    const bool is_garbled = client->garbled[0] != '\0';
    char why[ANSWER_TEXT_BYTES];

    (void)snprintf(why, sizeof why, "no answer within %" PRIu64 " ms%s%.*s",
                   programs_value(world, PROGRAMS_TIMEOUT) / (uint64_t)OCTO_MS,
                   is_garbled ? ", but a line that is not JSON: " : "",
                   is_garbled ? SHOWN_BYTES : 0,
                   strlen(line) > SHOWN_BYTES ? client->garbled : line);
    if (client->test.has_answered && client->busy != 0 && !client->abandons &&
        run_of(world)->programs->client_recovery == CLIENTS_ARE_REPLACED)
        observations_add(&run_of(world)->reached, OBSERVED_REPLACED_CLIENT,
                         exits ? "after an exit" : "after a timeout", 1);
    operations_lose(world, number, exits ? client->exit : why,
                    exits ? client->exit : "its process is killed for another operation's timeout");
    process_end(world, number);
    client_pause(world, client);
}

void driver_replace(struct octo_world *world, uint32_t number, const char *why)
{
    operations_lose(world, number, why, why);
    process_end(world, number);
    driver_of(world)->clients[number].ready = 0;
    driver_wake(world);
}

/* A holder that is paused still holds the lock, because it gets no release. */
void driver_pause(struct octo_world *world, uint32_t number, octo_time_ns from, octo_time_ns until)
{
    struct driver_client *const client = &driver_of(world)->clients[number];

    client->ready = octo_max_u64(client->ready, until);
    for (uint32_t i = 0; i < slot_count(world) && until > from; i++) {
        struct driver_slot *const own = &client->slots[i];
        if (!slot_is_busy(client, i) || own->expires == OCTO_NEVER)
            continue;
        own->expires += until - from;
        world_at(world, own->expires, ITEM_CLIENT, FIRST_CLIENT + number, 0);
    }
    if (client->busy == 0) {
        client->wake = OCTO_NEVER;
        driver_wake(world);
    }
}

/* With tokens, nothing depends on when a lock was released. */
static bool holder_is_given_up(const struct driver_client *client)
{
    for (uint32_t i = 0; i < GENERATED_SLOTS_MAX && client->busy == 0; i++) {
        if (client->slots[i].fenced && client->slots[i].refusals >= RELEASES_MAX)
            return true;
    }
    return false;
}

void driver_item(struct octo_world *world, const struct octo_item *item)
{
    const uint32_t number = item->subject - FIRST_CLIENT;
    struct driver_client *const client = &driver_of(world)->clients[number];
    const struct driver_slot *const oldest = driver_oldest(client);
    const bool is_lost =
        client->exit[0] != '\0' || (oldest != NULL && oldest->expires == world->now);
    uint32_t slot;

    if (run_of(world)->phase > PHASE_FINAL || (!is_lost && client->wake != world->now))
        return;
    client->wake = OCTO_NEVER;
    if (is_lost) {
        process_lose(world, number);
    } else {
        if (holder_is_given_up(client))
            process_end(world, number);
        if (octo_max_u64(client_due(world, number, &slot), client->ready) <= world->now)
            next_begin(world, number, slot);
    }
    driver_wake(world);
}
