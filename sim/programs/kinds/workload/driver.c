/* This starts the command `invoke` for each client, gives it one operation at a time, and turns its
 * answers, exits and silences into the history.
 *
 * An operation begins only in an item of its client, at a time that is known a nanosecond or more
 * before. So a plan's line, which has that time, begins it at the same place in the order of items.
 */
#include "sim/programs/kinds/workload/driver.h"

#include <inttypes.h>
#include <stdlib.h>

#define PAUSE_MAX_NS       (2 * OCTO_SECOND)
#define PAUSE_IMPATIENT_NS (200 * OCTO_MS)
#define AFTER_HEALING_NS   (2 * OCTO_SECOND) /* Generated operations go on for this long. */
#define RELEASES_MAX       3u /* that fail, before a process with a token is replaced */
#define SHOWN_BYTES        100

_Static_assert(PROGRAMS_CLIENTS_MAX <= GENERATOR_CLIENTS_MAX, "every client is generated for");
_Static_assert(GENERATOR_RETRY_NS <= PAUSE_IMPATIENT_NS, "driver_rests relies on one bound");

static octo_time_ns after_healing_ns(const struct octo_world *world)
{
    return octo_min_u64(AFTER_HEALING_NS, programs_value(world, PROGRAMS_TIME) / 2);
}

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
    census_begin(world, &driver_of(world)->generator);
    driver_of(world)->recovery.reads.kind = settings.kind;
    for (uint32_t i = 0; i < run->client_count; i++) {
        driver_of(world)->clients[i].wake = OCTO_NEVER;
        driver_of(world)->clients[i].probed = client_is_reserve(world, i);
        run->computers[FIRST_CLIENT + i].operates = !client_is_reserve(world, i);
    }
}

/* ---- When a client is due -------------------------------------------------------------------- */

static octo_time_ns generation_end(const struct octo_world *world)
{
    return world->quiet ? world->quiet_since + after_healing_ns(world) : OCTO_NEVER;
}

/* A move starts a process or makes a connection, so a client leaves the nodes of others to them. */
static octo_node_id final_node(const struct octo_world *world, uint32_t number)
{
    const struct driver *const driver = driver_of(world);
    uint32_t taken = 0;

    for (uint32_t i = 0; !client_is_reserve(world, i); i++)
        taken |= (uint32_t)!driver->clients[i].holds << driver->clients[i].node;
    return recovery_target(world, driver->clients[number].node, taken);
}

/* Clients under test may wait for the lock without a timeout, so after the faults none keeps it. */
static bool must_release(const struct octo_world *world, const struct driver_client *client)
{
    return client->holds &&
           (client->purpose != PURPOSE_WORK || run_of(world)->phase != PHASE_WORK ||
            driver_of(world)->test_since != 0);
}

/* A holder whose release fails is asked again while the trials or the final reads need the lock. It
 * is not killed, because that would excuse a second holder. */
static bool release_is_repeated(const struct octo_world *world)
{
    const struct driver *const driver = driver_of(world);

    if (run_of(world)->phase == PHASE_FINAL)
        return recovery_goes_on(world);
    return driver->test_stage != TEST_RUNS ||
           world->now < driver->test_since + recovery_time(world);
}

static octo_time_ns client_due(const struct octo_world *world, uint32_t number)
{
    const struct driver *const driver = driver_of(world);
    const struct driver_client *const client = &driver->clients[number];
    const enum phase phase = run_of(world)->phase;

    if ((phase != PHASE_STARTING && phase != PHASE_WORK && phase != PHASE_FINAL) ||
        run_of(world)->cluster->clients[number].down ||
        (phase != PHASE_WORK && client_is_reserve(world, number)))
        return OCTO_NEVER;
    if (must_release(world, client))
        return client->refusals == 0 || release_is_repeated(world) ? 0 : OCTO_NEVER;
    if (phase == PHASE_FINAL) {
        const octo_node_id id = final_node(world, number);
        return id != 0 ? driver_of(world)->recovery.nodes[id].due : OCTO_NEVER;
    }
    if (driver->test_stage == TEST_RUNS)
        return recovery_test_wants(world, number) ? 0 : OCTO_NEVER;
    if (phase == PHASE_STARTING || !client->probed)
        return 0;
    if (run_of(world)->clients->planned)
        return op_lines_due(&run_of(world)->clients->lines, world, number);
    return world->now < generation_end(world) && driver->generated < PLAN_OPERATIONS_MAX
               ? load_due(world, number)
               : OCTO_NEVER;
}

void driver_wake(struct octo_world *world)
{
    for (uint32_t i = 0; i < run_of(world)->client_count; i++) {
        struct driver_client *const client = &driver_of(world)->clients[i];
        if (client->busy)
            continue;
        const octo_time_ns due = octo_max_u64(client_due(world, i), client->ready);
        const octo_time_ns wake = octo_max_u64(due, world->now + 1);
        if (wake == client->wake || (due <= world->now && client->wake == world->now))
            continue;
        client->wake = wake;
        if (wake != OCTO_NEVER)
            world_at(world, wake, ITEM_CLIENT, FIRST_CLIENT + i, 0);
    }
}

bool driver_finished(const struct octo_world *world)
{
    const struct driver *const driver = driver_of(world);
    const bool final = run_of(world)->phase == PHASE_FINAL;
    bool finished = world->now >= generation_end(world);

    for (uint32_t i = 0; i < run_of(world)->client_count; i++) {
        const struct driver_client *const client = &driver->clients[i];
        finished &= !client->busy;
        if (final || driver->test_stage == TEST_RUNS)
            finished &= client_due(world, i) == OCTO_NEVER;
        else if (run_of(world)->clients->planned &&
                 (client->refusals == 0 || client->purpose != PURPOSE_RELEASE))
            finished &= op_lines_due(&run_of(world)->clients->lines, world, i) == OCTO_NEVER;
    }
    return finished;
}

bool driver_rests(const struct octo_world *world, uint32_t client)
{
    return !driver_of(world)->clients[client].busy &&
           world->now > driver_of(world)->clients[client].ended + PAUSE_IMPATIENT_NS;
}

/* ---- Operations ------------------------------------------------------------------------------ */

/* A holder that is gone may have released the lock at any time, which is how the checker reads a
 * release without an outcome. */
static void process_end(struct octo_world *world, uint32_t number)
{
    struct driver_client *const client = &driver_of(world)->clients[number];

    linux_kill(run_of(world)->model, FIRST_CLIENT + number);
    if (client->holds)
        operations_holder_ended(world, FIRST_CLIENT + number);
    client->node = 0;
    client->holds = false;
    client->refusals = 0;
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

static void operation_begin(struct octo_world *world, uint32_t number, struct generated_op op,
                            enum driver_purpose purpose)
{
    struct driver_client *const client = &driver_of(world)->clients[number];
    char text[GENERATED_TEXT_BYTES];

    /* A move would replace a process that is under test. But before the first fault, clients have
     * to find the nodes that serve, and the one that takes writes. */
    const bool stays = client_is_tested(world, number) && run_of(world)->census->closed &&
                       !run_of(world)->programs->clients_move;

    op.node = op.function == FUNCTION_RELEASE || stays ? client->node : op.node;
    octo_assert(op.node >= 1 && op.node <= world->options.node_count);
    remove_guard(world, &op);
    if (purpose == PURPOSE_WORK)
        op_lines_record(world, number, &op);
    if (client->node == 0 || (client->node != op.node && !run_of(world)->programs->clients_move))
        process_start(world, number, op.node);
    else if (client->node != op.node) /* It waits for nothing from the previous node. */
        run_of(world)->computers[FIRST_CLIENT + number].heard = 0;
    if (world->over)
        return;
    client->node = op.node;
    client->busy = true;
    client->garbled = false;
    client->op = op;
    client->purpose = purpose;
    client->began = world->now;
    client->began_event = world->events;
    client->wake = client_is_tested(world, number)
                       ? OCTO_NEVER
                       : world->now + programs_value(world, PROGRAMS_TIMEOUT);
    if (client->wake != OCTO_NEVER)
        world_at(world, client->wake, ITEM_CLIENT, FIRST_CLIENT + number, 0);
    final_reads_invoked(&driver_of(world)->recovery.reads, &op);
    adapter_history_add(world, number, &op, NULL, NULL);
    linux_input(run_of(world)->model, FIRST_CLIENT + number, text,
                generated_op_json(&op, linux_name(run_of(world)->model, op.node), text));
}

/* A plan that has been edited or minimized may have lost one half of a lock's use. */
static void line_begin(struct octo_world *world, uint32_t number)
{
    struct op_lines *const lines = &run_of(world)->clients->lines;
    const bool holds = driver_of(world)->clients[number].holds;
    const struct generated_op op = op_lines_peek(lines, world, number);

    if (holds && op.function != FUNCTION_RELEASE) {
        operation_begin(world, number, generated_op_of(FUNCTION_RELEASE, 0, 0), PURPOSE_RELEASE);
        return;
    }
    op_lines_take(lines, world, number);
    if (holds || op.function != FUNCTION_RELEASE)
        operation_begin(world, number, op, PURPOSE_WORK);
    else
        op_lines_ended(lines, world, number, op.slot);
}

static void line_end(struct octo_world *world, uint32_t number, bool ok)
{
    struct driver *const driver = driver_of(world);
    const bool delivered =
        run_of(world)->judgement->deliveries.computers[FIRST_CLIENT + number].delivered_at >
        driver->clients[number].began;

    op_lines_answered(&run_of(world)->clients->lines, world, number,
                      driver->clients[number].op.slot, delivered, ok);
    op_lines_ended(&run_of(world)->clients->lines, world, number, driver->clients[number].op.slot);
}

static void next_begin(struct octo_world *world, uint32_t number)
{
    struct driver *const driver = driver_of(world);
    struct driver_client *const client = &driver->clients[number];
    const enum phase phase = run_of(world)->phase;

    if (must_release(world, client)) {
        operation_begin(world, number, generated_op_of(FUNCTION_RELEASE, 0, 0), PURPOSE_RELEASE);
    } else if (phase == PHASE_FINAL) {
        operation_begin(world, number, recovery_next(world, final_node(world, number)),
                        PURPOSE_FINAL);
    } else if (driver->test_stage == TEST_RUNS) {
        operation_begin(world, number, recovery_test_next(world, number), PURPOSE_TEST);
    } else if (phase == PHASE_STARTING || !client->probed) {
        client->probed = phase != PHASE_STARTING;
        operation_begin(world, number,
                        generator_probe(&driver->generator, world, number, client->probes++),
                        PURPOSE_PROBE);
    } else if (run_of(world)->clients->planned) {
        line_begin(world, number);
    } else {
        /* A visit to a standby must not add to a wait that `availability` measures. */
        if (driver->generator.settings.impatient &&
            (run_of(world)->census->closed || availability_waits(world, number)))
            driver->generator.unvisited = driver->generator.silent = 0;
        driver->generated++;
        operation_begin(world, number, load_next(world, number), PURPOSE_WORK);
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

/* Adds the completion to the history, which has to know whether it is a node's last word. */
static void final_end(struct octo_world *world, uint32_t number, struct answer *answer)
{
    const struct driver_client *const client = &driver_of(world)->clients[number];
    char *value = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&value, &size);

    octo_assert(out != NULL);
    answer_edn(&client->op, answer, out);
    fputs(recovery_take(world, &client->op, client->began, answer) ? " :final" : "", out);
    const bool written = fclose(out) == 0;
    octo_assert(written);
    adapter_history_add(world, number, &client->op, answer, value);
    /* --try shows no other stage. */
    if (driver_of(world)->recovery.stage == STAGE_READ || client->op.function == FUNCTION_LOCAL)
        trial_answered(world, FIRST_CLIENT + number, &client->op, answer);
    free(value);
    recovery_taken(world);
}

/* The process is `lost` if it has exited or is about to be killed. */
static void operation_end(struct octo_world *world, uint32_t number, struct answer *answer,
                          bool lost)
{
    struct driver *const driver = driver_of(world);
    struct driver_client *const client = &driver->clients[number];
    const struct generated_op *const op = &client->op;

    remove_answered(world, op, client->began, answer);
    const bool ok = answer->type == ANSWER_OK;
    client->busy = false;
    run_of(world)->computers[FIRST_CLIENT + number].is_lost = lost;
    client->ended = world->now;
    if (run_of(world)->start_stops == 0 && !lost)
        run_of(world)->start_stops = linux_stops(run_of(world)->model, FIRST_CLIENT + number);
    client->wake = OCTO_NEVER;
    if (client->purpose == PURPOSE_FINAL) {
        final_end(world, number, answer);
    } else {
        adapter_history_add(world, number, op, answer, NULL);
        if (client->purpose == PURPOSE_WORK)
            trial_answered(world, FIRST_CLIENT + number, op, answer);
        final_reads_note(&driver_of(world)->recovery.reads, op, answer);
    }
    census_answered(world, op, client->began, answer);
    recovery_test_note(world, number, answer, lost);
    if (!ok)
        adapter_failed(world, op->function, answer->error, client->exit[0] != '\0',
                       client->purpose == PURPOSE_WORK);
    /* A client may use another node than it was told, or none, as with a shared file. */
    if (ok && service_heard(world, FIRST_CLIENT + number, client->began_event) == 0)
        service_succeeded(world, FIRST_CLIENT + number, op->node);
    client->holds = op->function == FUNCTION_ACQUIRE
                        ? ok
                        : op->function == FUNCTION_RELEASE && answer->type == ANSWER_FAIL;
    client->fenced = op->function == FUNCTION_ACQUIRE ? answer->count > 0 : client->fenced;
    client->refusals = client->holds && !ok ? client->refusals + 1 : 0;
    client->probed |= ok;
    client->answered_elsewhere |= ok && op->node != client->first_node;
    /* A broker may wait for an acknowledgement as long as its consumer lives. */
    if (op->function == FUNCTION_ABANDON && !lost &&
        (answer->count > 0 || answer->type == ANSWER_INFO)) {
        (void)snprintf(client->exit, sizeof client->exit, "it has abandoned an element");
        world_at(world, world->now, ITEM_CLIENT, FIRST_CLIENT + number, 0);
    }
    if (ok)
        client->setbacks = 0;
    else if (!lost && client->purpose != PURPOSE_WORK && client->purpose != PURPOSE_FINAL)
        client_pause(world, client);
    if (client->purpose == PURPOSE_WORK && run_of(world)->clients->planned)
        line_end(world, number, ok);
    else if (client->purpose == PURPOSE_WORK)
        load_ended(world, number, answer);
    if (ok && run_of(world)->phase == PHASE_STARTING)
        serving_begin(world);
}

/* ---- What a process does --------------------------------------------------------------------- */

bool driver_line(struct octo_world *world, uint32_t computer, const char *text, size_t size)
{
    struct driver_client *const client = &driver_of(world)->clients[computer - FIRST_CLIENT];

    if (run_of(world)->phase > PHASE_FINAL)
        return false;
    const struct generated_op *const op = &client->op;
    const enum answer_result result = adapter_read(world, computer, &op, client->busy, text, size);
    client->garbled |= result == ANSWER_NOT_JSON;
    if (result == ANSWER_READ) {
        operation_end(world, computer - FIRST_CLIENT, &run_of(world)->clients->answer, false);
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

/* The process has exited, or its time is up. */
static void process_lose(struct octo_world *world, uint32_t number)
{
    struct driver_client *const client = &driver_of(world)->clients[number];
    const char *const line = run_of(world)->computers[FIRST_CLIENT + number].last_line;
    struct answer answer = {.type = ANSWER_INFO};
    char why[ANSWER_TEXT_BYTES];

    (void)snprintf(why, sizeof why, "no answer within %" PRIu64 " ms%s%.*s",
                   programs_value(world, PROGRAMS_TIMEOUT) / (uint64_t)OCTO_MS,
                   client->garbled ? ", but a line that is not JSON: " : "",
                   client->garbled ? SHOWN_BYTES : 0, line);
    answer_error_set(&answer, client->exit[0] != '\0' ? client->exit : why);
    if (client->test.has_answered && client->busy &&
        run_of(world)->programs->client_recovery == CLIENTS_ARE_REPLACED)
        observations_add(&run_of(world)->reached, OBSERVED_REPLACED_CLIENT,
                         client->exit[0] != '\0' ? "after an exit" : "after a timeout", 1);
    if (client->busy)
        operation_end(world, number, &answer, true);
    process_end(world, number);
    client_pause(world, client);
}

void driver_replace(struct octo_world *world, uint32_t number, const char *why)
{
    struct driver_client *const client = &driver_of(world)->clients[number];
    struct answer answer = {.type = ANSWER_INFO};

    answer_error_set(&answer, why);
    if (client->busy)
        operation_end(world, number, &answer, true);
    process_end(world, number);
    client->ready = 0;
    driver_wake(world);
}

/* A holder that is paused still holds the lock, because it gets no release. */
void driver_pause(struct octo_world *world, uint32_t number, octo_time_ns from, octo_time_ns until)
{
    struct driver_client *const client = &driver_of(world)->clients[number];

    client->ready = octo_max_u64(client->ready, until);
    if (client->busy && until > from && client->wake != OCTO_NEVER) {
        client->wake += until - from;
        world_at(world, client->wake, ITEM_CLIENT, FIRST_CLIENT + number, 0);
    } else if (!client->busy) {
        client->wake = OCTO_NEVER;
        driver_wake(world);
    }
}

void driver_item(struct octo_world *world, const struct octo_item *item)
{
    const uint32_t number = item->subject - FIRST_CLIENT;
    struct driver_client *const client = &driver_of(world)->clients[number];
    const enum phase phase = run_of(world)->phase;

    if (phase > PHASE_FINAL || (client->exit[0] == '\0' && client->wake != world->now))
        return;
    client->wake = OCTO_NEVER;
    if (client->exit[0] != '\0' || client->busy) {
        process_lose(world, number);
    } else {
        /* With tokens, nothing depends on when a lock was released. */
        if (client->fenced && client->refusals >= RELEASES_MAX)
            process_end(world, number);
        if (client_due(world, number) <= world->now)
            next_begin(world, number);
    }
    driver_wake(world);
}
