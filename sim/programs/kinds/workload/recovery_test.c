/* With `client-recovery`, the process of a client is under test once it has answered. It then has
 * no timeout, and must not exit. After the faults it has `recovery` to answer what it was asked,
 * and again to pass a trial of each function on each of its nodes.
 *
 * A node may rightly refuse a function, as a standby does. So a trial that fails counts only if a
 * new process passes it at once. And the verdict waits for the final reads, because a cluster that
 * has not recovered is the better explanation. */
#include "sim/programs/kinds/workload/driver.h"
#include "sim/world/socket.h"

#include <inttypes.h>
#include <sys/wait.h>

enum trial_function { TRIAL_READ, TRIAL_WRITE, TRIAL_CAS, TRIAL_FUNCTIONS };

#define TRIAL_NODES (OCTO_SIM_NODES_MAX + 1)
#define TRIALS      (TRIAL_FUNCTIONS * TRIAL_NODES)
static_assert(TRIALS <= 64, "a set of trials is one word");

static bool is_on(const struct octo_world *world)
{
    return run_of(world)->programs->client_recovery != CLIENTS_ARE_REPLACED;
}

bool client_is_tested(const struct octo_world *world, uint32_t client)
{
    const struct client_test *const test = &driver_of(world)->clients[client].test;

    return is_on(world) && test->has_answered && !test->is_control &&
           driver_of(world)->test_stage != TEST_OVER;
}

/* ---- Trials ---- */

static enum trial_function function_of(const struct generated_op *op)
{
    return op->function == FUNCTION_CAS                                  ? TRIAL_CAS
           : generated_op_writes(op) && op->function != FUNCTION_ACQUIRE ? TRIAL_WRITE
                                                                         : TRIAL_READ;
}

/* Returns the trials that a client has neither passed nor spent. */
static uint64_t trials_open(const struct octo_world *world, uint32_t number)
{
    const struct programs *const programs = run_of(world)->programs;
    const struct driver_client *const client = &driver_of(world)->clients[number];
    const bool swaps = (programs->functions >> FUNCTION_CAS & 1) != 0;
    const bool writes = programs->workload != GENERATED_LOCK &&
                        generator_writes(&driver_of(world)->generator) &&
                        (!swaps || (programs->functions >> FUNCTION_WRITE & 1) != 0);
    const uint64_t nodes = programs_serving(&world->options) & roles_in_service(world) &
                           (programs->clients_move ? ~0u : 1u << client->first_node);

    return (nodes | (writes ? nodes << TRIAL_NODES : 0) | (swaps ? nodes << 2 * TRIAL_NODES : 0)) &
           ~client->test.passed & ~client->test.spent;
}

bool recovery_test_wants(const struct octo_world *world, uint32_t client)
{
    return (client_is_tested(world, client) || driver_of(world)->clients[client].test.is_control) &&
           driver_of(world)->test_failure[0] == '\0' && trials_open(world, client) != 0;
}

struct generated_op recovery_test_next(struct octo_world *world, uint32_t client)
{
    struct client_test *const test = &driver_of(world)->clients[client].test;
    const uint64_t open = trials_open(world, client);

    do
        test->trial = (test->trial + 1) % TRIALS;
    while ((open >> test->trial & 1) == 0);
    struct generated_op op = test->trial < TRIAL_NODES
                                 ? final_reads_next(&driver_of(world)->recovery.reads, 0)
                                 : generator_write(&driver_of(world)->generator);
    if (test->trial / TRIAL_NODES == TRIAL_CAS)
        op.function = FUNCTION_CAS;
    op.node = test->trial % TRIAL_NODES;
    return op;
}

static octo_time_ns trials_end(const struct octo_world *world)
{
    return octo_max_u64(driver_of(world)->test_since, healed_at(world)) + recovery_time(world);
}

static void failure_note(struct octo_world *world, uint32_t number, const struct driver_slot *slot)
{
    struct driver *const driver = driver_of(world);
    const struct driver_client *const client = &driver->clients[number];

    if (driver->test_failure[0] != '\0')
        return;
    stacks_recall(world, FIRST_CLIENT + number);
    (void)snprintf(driver->test_failure, sizeof driver->test_failure,
                   "a client does not recover, although a new process succeeds; c%u has failed to "
                   "%s on %.32s for %" PRIu64 " ms after the faults%s%.160s",
                   number + 1, generated_function_name(slot->op.function),
                   linux_name(run_of(world)->model, slot->op.node),
                   (slot->began - world->quiet_since) / (uint64_t)OCTO_MS,
                   client->test.error[0] != '\0' ? "; its last error: " : "", client->test.error);
}

/* A compare-and-set that fails without an error has found another value, and a poll may learn that
 * its records were compacted. */
static bool succeeds(const struct generated_op *op, const struct answer *answer)
{
    if (answer->type != ANSWER_FAIL)
        return answer->type == ANSWER_OK;
    return op->function == FUNCTION_CAS ? answer->error[0] == '\0'
                                        : op->function == FUNCTION_POLL && answer->count > 0;
}

void recovery_test_note(struct octo_world *world, uint32_t client, const struct driver_slot *slot,
                        const struct answer *answer, bool lost)
{
    struct client_test *const test = &driver_of(world)->clients[client].test;
    const bool tried = slot->purpose == PURPOSE_TEST;
    const uint64_t trial =
        1ull << (tried ? test->trial : function_of(&slot->op) * TRIAL_NODES + slot->op.node);
    const bool passes = succeeds(&slot->op, answer);

    test->has_answered |= !lost && (passes || run_of(world)->phase == PHASE_WORK);
    if (!world->quiet || slot->began < world->quiet_since || slot->op.function == FUNCTION_RELEASE)
        return;
    if (test->is_control && tried && passes)
        failure_note(world, client, slot);
    if (test->is_control ? tried : tried && !passes && slot->began >= trials_end(world))
        test->spent |= trial;
    else if (passes)
        test->passed |= trial;
    if (test->is_control || passes)
        return;
    if (run_of(world)->programs->clients_move && answer->error[0] != '\0')
        (void)snprintf(test->error, sizeof test->error, "%.80s (on %.32s)", answer->error,
                       linux_name(run_of(world)->model, slot->op.node));
    else
        (void)snprintf(test->error, sizeof test->error, "%s", answer->error);
}

/* ---- Exits and hangs ---- */

void recovery_test_exited(struct octo_world *world, const struct linux_exit *exit)
{
    const uint32_t number = exit->computer - FIRST_CLIENT;

    if (!is_on(world) || run_of(world)->phase > PHASE_FINAL ||
        driver_of(world)->clients[number].exit[0] != '\0')
        return;
    if (exit->crash != NULL)
        exit_break(world, exit, OCTO_PROPERTY_CRASH, exit->name);
    else if (exit->first && client_is_tested(world, number) &&
             (WIFSIGNALED(exit->status) ||
              run_of(world)->programs->client_recovery == CLIENTS_RECOVER))
        exit_break(world, exit, OCTO_PROPERTY_CRASH, "the command 'invoke'");
}

/* A client that waits for a server on a sound connection may also be rescued by a timer there. */
static bool timer_is_awaited(struct octo_world *world, uint32_t number)
{
    const uint32_t computer = FIRST_CLIENT + number;

    return timers_await(world, sockets_await_answer(world, network_actor(computer)) ? 0 : computer);
}

static bool awaits_holder(const struct octo_world *world, const struct driver_slot *slot)
{
    bool held = false;

    for (uint32_t i = 0; i < run_of(world)->client_count; i++)
        held |= driver_of(world)->clients[i].holds != 0;
    return held && slot->op.function == FUNCTION_ACQUIRE;
}

static void hang_look(struct octo_world *world, uint32_t number)
{
    struct driver *const driver = driver_of(world);
    const struct driver_slot *const slot = driver_oldest(&driver->clients[number]);

    if (slot == NULL)
        return;
    const octo_time_ns waited =
        world->now - octo_min_u64(world->now, octo_max_u64(healed_at(world), slot->began));
    char deadlock[OCTO_WHY_BYTES], line[OCTO_WHY_BYTES];

    /* If the client does not recover, one of its last attempts shows where it waits in vain. */
    if (client_is_tested(world, number) && slot->purpose == PURPOSE_TEST &&
        world->now >= trials_end(world))
        stacks_keep(world, FIRST_CLIENT + number);
    if (!client_is_tested(world, number) || waited < recovery_time(world) ||
        (liveness_is_on(world) && timer_is_awaited(world, number)))
        return;
    if (driver->test_failure[0] == '\0' && !awaits_holder(world, slot))
        (void)snprintf(
            driver->test_failure, sizeof driver->test_failure,
            "a client hangs; c%u has given no answer within %" PRIu64
            " ms after the faults, to its %s on %.32s at %" PRIu64 " ms%.160s%.120s",
            number + 1, waited / (uint64_t)OCTO_MS, generated_function_name(slot->op.function),
            linux_name(run_of(world)->model, slot->op.node), slot->began / (uint64_t)OCTO_MS,
            deadlock_clause(world, FIRST_CLIENT + number, deadlock),
            last_line_clause(world, FIRST_CLIENT + number, line));
    driver_replace(world, number, "no answer after the faults");
}

/* Returns true if a client that has failed some trials goes on. */
static bool control_begin(struct octo_world *world, uint32_t number)
{
    struct client_test *const test = &driver_of(world)->clients[number].test;

    if (!client_is_tested(world, number) || test->spent == 0 ||
        driver_of(world)->test_failure[0] != '\0')
        return false;
    test->spent = 0;
    if (!timers_await(world, FIRST_CLIENT + number)) {
        output_trace(world, FIRST_CLIENT + number, "control",
                     "has not recovered; a new process tries the same");
        stacks_keep(world, FIRST_CLIENT + number);
        test->is_control = true;
        driver_replace(world, number, "");
    }
    return true;
}

bool recovery_test_look(struct octo_world *world)
{
    const bool are_back = nodes_are_back(world);
    struct driver *const driver = driver_of(world);
    bool goes_on = false;

    if (!is_on(world) || driver->test_stage == TEST_OVER)
        return true;
    if (driver->test_since == 0 && run_of(world)->programs->workload == GENERATED_LOCK) {
        driver->test_since = world->now; /* From now on, a holder releases at once. */
        driver_wake(world);
    }
    for (uint32_t i = 0; i < run_of(world)->client_count && are_back && !world->over; i++)
        hang_look(world, i);
    if (!are_back || !driver_finished(world))
        return false;
    if (driver->test_stage == TEST_AWAITED && liveness_is_on(world)) {
        driver->test_stage = TEST_RUNS;
        driver->test_since = world->now;
        goes_on = true;
    }
    for (uint32_t i = 0; i < run_of(world)->client_count; i++)
        goes_on |= control_begin(world, i);
    if (goes_on)
        driver_wake(world);
    else
        driver->test_stage = TEST_OVER;
    return !goes_on;
}

bool recovery_test_judge(struct octo_world *world)
{
    const char *const failure = driver_of(world)->test_failure;

    if (failure[0] == '\0' || !liveness_is_on(world) || census_excuses_stall(world, true)) {
        stacks_drop(world);
        return true;
    }
    if (operations_judge(world))
        world_break(world, OCTO_PROPERTY_LIVENESS, "%s", failure);
    return false;
}
