#include "sim/programs/clients/clients.h"
#include "sim/workload/generated/store_text.h"

#define TAIL_LINES    10u
#define TAIL_BYTES    200u
#define WORK_NS       (2 * OCTO_SECOND) /* for programs that have no workload */
#define PAUSE_MAX_NS  (4 * OCTO_SECOND)
#define ATTEMPTS      8u /* of a function, and two more for each node; an election takes less */
#define FILLING_BYTES 4
#define KEYED         (1u << GENERATED_REGISTER | 1u << GENERATED_LIST_APPEND | 1u << GENERATED_STORE)

/* The last lines of a computer's latest command that has printed any, as a ring. */
struct trial_tail {
    uint32_t count, incarnation;
    char lines[TAIL_LINES][TAIL_BYTES];
};

/* Each read follows a write, and something is left for the reads after the restart. The first
 * REMOVING places count only for a workload with `remove` or `delete`. */
#define REMOVING 6u
static const enum generated_function ORDER[] = {
    FUNCTION_WRITE,    FUNCTION_DELETE_KEY, FUNCTION_READ,    FUNCTION_ADD,     FUNCTION_READ_SET,
    FUNCTION_REMOVE,   FUNCTION_WRITE,      FUNCTION_CAS,     FUNCTION_READ,    FUNCTION_ADD,
    FUNCTION_READ_SET, FUNCTION_TXN,        FUNCTION_SEND,    FUNCTION_POLL,    FUNCTION_ENQUEUE,
    FUNCTION_DEQUEUE,  FUNCTION_ENQUEUE,    FUNCTION_ABANDON, FUNCTION_ACQUIRE, FUNCTION_RELEASE,
    FUNCTION_TRANSFER, FUNCTION_BALANCES,   FUNCTION_PUT,     FUNCTION_GET,     FUNCTION_BATCH,
    FUNCTION_DELETE,   FUNCTION_SCAN,       FUNCTION_COMPACT, FUNCTION_SYNC};
#define ORDER_COUNT (sizeof ORDER / sizeof ORDER[0])

static struct trial *trial_of(const struct octo_world *world)
{
    return &run_of(world)->clients->trial;
}

/* The world of `setup-once` has no stages, and only keeps the last lines. */
static bool is_on(const struct octo_world *world)
{
    return run_of(world)->programs->is_trial && !run_of(world)->programs->makes_images;
}

size_t trial_bytes(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);

    return programs != NULL && programs->is_trial ? LINUX_COMPUTERS * sizeof(struct trial_tail) : 0;
}

bool trial_create(struct octo_world *world)
{
    const size_t size = trial_bytes(&world->options);

    if (size > 0 && (trial_of(world)->tails = octo_arena_alloc(&world->arena, size)) != NULL)
        memset(trial_of(world)->tails, 0, size);
    return size == 0 || trial_of(world)->tails != NULL;
}

/* ---- What it shows --------------------------------------------------------------------------- */

static const char *last_line(const struct trial_tail *tail)
{
    return tail->lines[(tail->count + TAIL_LINES - 1) % TAIL_LINES];
}

void trial_line(struct octo_world *world, uint32_t computer, const char *text)
{
    const uint32_t incarnation = run_of(world)->computers[computer].incarnation;
    char line[TAIL_BYTES];

    if (trial_of(world)->tails == NULL || text[0] == '\0')
        return;
    struct trial_tail *const tail = &trial_of(world)->tails[computer];
    if (tail->incarnation != incarnation)
        *tail = (struct trial_tail){.incarnation = incarnation};
    if (snprintf(line, sizeof line, "%s", text) >= (int)sizeof line)
        memcpy(line + sizeof line - sizeof "...", "...", sizeof "...");
    if (strcmp(line, last_line(tail)) != 0)
        memcpy(tail->lines[tail->count++ % TAIL_LINES], line, sizeof line);
}

void trial_tails_write(const struct octo_world *world, FILE *out)
{
    const struct programs_run *const run = run_of(world);
    char name[SERVICE_HOST_BYTES];

    for (uint32_t computer = 1; is_on(world) && computer < LINUX_COMPUTERS; computer++) {
        const struct trial_tail *const tail = &run->clients->trial.tails[computer];
        const bool acts = computer >= FIRST_ACTION;
        if ((run->computers[computer].incarnation == 0 && tail->count == 0) ||
            (acts && (run->clients->trial.acted >> (computer - FIRST_ACTION) & 1) != 0))
            continue;
        fprintf(out, "  output    of %s%s\n",
                acts ? run->programs->cluster.actions[computer - FIRST_ACTION].name
                     : computer_name(run, computer, name),
                tail->count == 0           ? ": none"
                : tail->count > TAIL_LINES ? ", its last lines"
                                           : "");
        for (uint32_t i = tail->count - (uint32_t)octo_min_u64(tail->count, TAIL_LINES);
             i < tail->count; i++)
            fprintf(out, "    %s\n", tail->lines[i % TAIL_LINES]);
    }
}

/* A repeated attempt with the same outcome is not shown again in its stage. */
static bool is_news(struct octo_world *world, const void *outcome, size_t size)
{
    struct trial *const trial = trial_of(world);
    const uint64_t hash = octo_hash(outcome, size, trial->stage);

    for (uint32_t i = 0; i < trial->shown_count; i++) {
        if (trial->shown[i] == hash)
            return false;
    }
    if ((trial->stage != TRIAL_WORKS && trial->stage != TRIAL_OVER) ||
        trial->shown_count == TRIAL_SHOWN_MAX)
        return false;
    trial->shown[trial->shown_count++] = hash;
    return true;
}

/* The line has the form PROCESS :TYPE :FUNCTION VALUE. */
void trial_printed(struct octo_world *world, uint32_t computer, const char *text)
{
    const char *const type = strchr(text, ':');
    const char *const function = type != NULL ? strchr(type + 1, ':') : NULL;

    if (is_on(world) && function != NULL && strncmp(type, ":invoke", 7) != 0 &&
        is_news(world, type, (size_t)(function - type) + strcspn(function, " ")))
        output_trace(world, computer, "try", "prints %s", text);
}

static void request_show(struct octo_world *world, uint32_t computer, const struct generated_op *op)
{
    char text[GENERATED_TEXT_BYTES] = "";

    if (computer <= LINUX_CLIENT) { /* Its requests name no node. */
        FILE *const out = fmemopen(text, sizeof text - 1, "w");
        octo_assert(out != NULL);
        store_op_json(op, out);
        (void)fclose(out);
    } else {
        (void)generated_op_json(op, linux_name(run_of(world)->model, op->node), text);
    }
    output_trace(world, computer, "try", "gets    %.*s", (int)strcspn(text, "\n"), text);
}

void trial_answered(struct octo_world *world, uint32_t computer, const struct generated_op *op,
                    const struct answer *answer)
{
    const struct programs_run *const run = run_of(world);
    const int64_t outcome[] = {
        op->function, op->node, op->parts[0].key, answer->type, run->clients->trial.done, op->slot};

    if (!is_on(world) || !is_news(world, outcome, sizeof outcome))
        return;
    request_show(world, computer, op);
    if (answer == &run->clients->answer) /* It has been read from the latest line. */
        output_trace(world, computer, "try", "answers %s",
                     last_line(&run->clients->trial.tails[computer]));
    else
        output_trace(world, computer, "try", "gives no answer: %s", answer->error);
}

void trial_listens(struct octo_world *world, uint32_t computer, const char *address)
{
    if (!is_on(world) || computer > LINUX_CLIENT)
        return;
    trial_of(world)->listened |= 1u << computer;
    trial_of(world)->listening |= 1u << computer;
    output_trace(world, computer, "try", "listens on %s", address);
}

/* ---- Each function once ---------------------------------------------------------------------- */

/* Returns the first place in ORDER from this one whose function is used, or ORDER_COUNT. */
static uint32_t place_from(const struct octo_world *world, uint32_t place)
{
    while (place < ORDER_COUNT && (run_of(world)->programs->functions >> ORDER[place] & 1) == 0)
        place++;
    return place;
}

static uint32_t place_next(const struct octo_world *world)
{
    const uint32_t functions = run_of(world)->programs->functions;
    const bool removes = (functions & (1u << FUNCTION_REMOVE | 1u << FUNCTION_DELETE_KEY)) != 0;

    return place_from(world, (uint32_t)octo_max_u64(trial_of(world)->done, removes ? 0 : REMOVING));
}

/* The second acquire of a lock would wait for a release. */
static void pair_plan(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);

    if (run->programs->concurrency > 1 && run->programs->workload != GENERATED_LOCK)
        run->clients->callers.count = trial_of(world)->unpaired = trial_of(world)->owed = 2;
}

octo_time_ns trial_due(const struct octo_world *world)
{
    return place_next(world) < ORDER_COUNT || trial_of(world)->unpaired > 0 ? trial_of(world)->due
                                                                            : OCTO_NEVER;
}

static struct generated_op op_of(struct trial *trial, enum generated_function function, int64_t key)
{
    struct generated_op op = generated_op_of(function, key, 0);
    const struct generated_part write = {true, key, ++trial->values, FILLING_BYTES};

    if (function == FUNCTION_TXN) {
        op.parts[op.count++] = op.parts[0];
        op.parts[0] = write;
    } else if (function == FUNCTION_BATCH) {
        op.parts[0] = (struct generated_part){true, 2, trial->values, FILLING_BYTES};
        op.parts[op.count++] = (struct generated_part){true, 3, ++trial->values, FILLING_BYTES};
    } else if (function == FUNCTION_DELETE) {
        op.parts[0].key = 2;
    } else if (function == FUNCTION_REMOVE) {
        op.parts[0].value = trial->written;
    } else if (generated_op_writes(&op) && function != FUNCTION_DELETE_KEY) {
        op.parts[0] = write;
    }
    op.expected = trial->written;
    op.to = 1;
    return op;
}

struct generated_op trial_next(struct octo_world *world, octo_node_id present)
{
    struct trial *const trial = trial_of(world);
    const uint32_t place = trial->unpaired > 0 ? place_from(world, REMOVING) : place_next(world);
    const bool has_keys = (KEYED >> run_of(world)->programs->workload & 1) != 0;
    const int64_t key = place < REMOVING || trial->unpaired == 1 ? 2 : 1;
    struct generated_op op = op_of(trial, ORDER[place], has_keys ? key : 0);

    if (trial->unpaired == 1 && trial->owed == 2)
        output_trace(world, run_of(world)->kind->drives_node ? 1 : FIRST_CLIENT, "try",
                     "has two operations at once:");
    trial->unpaired -= trial->unpaired > 0;
    if (trial->asked == 0)
        trial->asked = present;
    op.node = trial->asked = nodes_next(programs_serving(&world->options) & roles_in_service(world),
                                        trial->asked - (trial->asked != 0));
    return op;
}

static void function_fail(struct octo_world *world, const char *how, const char *error)
{
    world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                "the function '%s' %s without any fault%s%s; repair it, or leave it out of "
                "'functions'",
                generated_function_name(ORDER[place_next(world)]), how,
                error[0] != '\0' ? "; its last error: " : "", error);
}

static void pair_fail(struct octo_world *world, const char *error)
{
    world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                "the adapter gives no answer to one of two operations that overlap, without any "
                "fault%s%s; repair it, or remove 'concurrency'",
                error[0] != '\0' ? "; " : "", error);
}

/* A compare-and-set may find another value, and a store may have nothing to compact. A client that
 * has lost its lock has nothing to release. */
static bool is_settled(const struct generated_op *op, const struct answer *answer)
{
    if (op->function == FUNCTION_RELEASE)
        return answer->type != ANSWER_FAIL;
    return answer->type == ANSWER_OK || op->function == FUNCTION_COMPACT ||
           (op->function == FUNCTION_CAS && answer->type == ANSWER_FAIL &&
            answer->error[0] == '\0');
}

/* A remove becomes a read until its node has returned the element. */
static void lookup_end(struct octo_world *world, const struct answer *answer)
{
    struct trial *const trial = trial_of(world);
    const char *const error = run_of(world)->clients->functions[FUNCTION_REMOVE].error;

    for (size_t i = 0; i < answer->count; i++) {
        if (answer->numbers[i] == trial->written)
            return;
    }
    trial->due = world->now + adapter_backoff(&trial->setbacks, PAUSE_MAX_NS);
    if (trial->setbacks >= 2 * ATTEMPTS)
        function_fail(world, "finds no read that returns its element", error);
}

/* Only a primary may take a write, so the nodes are asked in turn. The pair may meet a conflict, so
 * any answer of the adapter settles it. */
void trial_ended(struct octo_world *world, const struct generated_op *op,
                 const struct answer *answer)
{
    struct trial *const trial = trial_of(world);
    const uint32_t nodes = programs_serving(&world->options) & roles_in_service(world);

    trial->since = world->now;
    if (trial->owed > 0) {
        trial->owed--;
        if (answer != &run_of(world)->clients->answer)
            pair_fail(world, answer->error);
        return;
    }
    if (answer->type == ANSWER_OK && op->function == FUNCTION_READ_SET &&
        ORDER[place_next(world)] == FUNCTION_REMOVE) {
        lookup_end(world, answer);
        return;
    }
    if (is_settled(op, answer) ||
        programs_may_fail(run_of(world)->programs, generated_function_name(op->function))) {
        if (op->function == FUNCTION_WRITE || op->function == FUNCTION_ADD)
            trial->written = op->parts[0].value;
        trial->done = place_next(world) + 1;
        trial->setbacks = 0;
        if (place_next(world) == ORDER_COUNT)
            pair_plan(world);
        return;
    }
    trial->asked = nodes_next(nodes, trial->asked);
    trial->due = world->now + adapter_backoff(&trial->setbacks, PAUSE_MAX_NS);
    if (trial->setbacks >= ATTEMPTS + 2 * host_count(nodes))
        function_fail(world, "keeps failing", answer->error);
}

/* ---- The stages ------------------------------------------------------------------------------ */

static void trial_end(struct octo_world *world)
{
    trial_of(world)->stage = TRIAL_OVER;
    if (world->quiet)
        return;
    world->swarm.faults_to_ns = world->swarm.faults_end_ns = world->now + 1;
    world_faults_update(world);
}

/* A store reports its own hang. The usual end reports a `client` that gets nowhere. */
static void work_look(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    struct trial *const trial = &run->clients->trial;
    const octo_time_ns waited = world->now - octo_max_u64(trial->since, run->phase_since);
    const bool is_late = waited > octo_max_u64(recovery_time(world), PAUSE_MAX_NS) +
                                      programs_value(world, PROGRAMS_TIMEOUT);

    if (place_next(world) < ORDER_COUNT) {
        if (is_late && !run->kind->drives_node)
            function_fail(world, "gives no answer", "");
    } else if (trial->owed > 0) {
        if (is_late && !run->kind->drives_node)
            pair_fail(world, "");
    } else if (run->kind->drives_node) {
        trial_end(world);
    } else if (has(world, PROGRAMS_CLIENT) && !test_has_started(world)) {
        if (is_late || !clients_run(run))
            trial_end(world);
    } else if (kind_of_run(world)->generates_operations || waited >= WORK_NS) {
        trial->stage = TRIAL_ACTS;
    }
}

static bool is_restarted(const struct octo_world *world, octo_node_id id)
{
    return (roles_in_service(world) >> id & 1) != 0 && !service_of(world, id)->job &&
           host_may_crash(world, id) &&
           world->options.tuning.kinds[OCTO_FAULT_TERMINATE] != OCTO_SIM_KIND_OFF;
}

/* The next node waits until this one listens again, and has had `settle`. */
static bool restart_is_awaited(struct octo_world *world)
{
    struct trial *const trial = trial_of(world);
    const octo_node_id id = trial->restarted;
    const struct computer_state *const state = &run_of(world)->computers[id];

    if (id == 0)
        return false;
    if (world->hosts[id].incarnation == trial->incarnation ||
        (world->now < state->started + recovery_time(world) &&
         (!node_works(world, id) || ((trial->listened & ~trial->listening) >> id & 1) != 0)))
        trial->since = world->now;
    return world->now <= trial->since + programs_value(world, PROGRAMS_SETTLE);
}

static void restarts_look(struct octo_world *world)
{
    struct trial *const trial = trial_of(world);
    octo_node_id id = trial->restarted + 1;

    if (restart_is_awaited(world))
        return;
    while (id <= world->options.node_count && !is_restarted(world, id))
        id++;
    if (id > world->options.node_count) {
        trial_end(world);
        return;
    }
    trial->restarted = id;
    trial->incarnation = world->hosts[id].incarnation;
    trial->listening &= ~(1u << id);
    output_trace(world, id, "try", "is asked to stop");
    (void)fault_inject(world, &(struct fault){.origin = FROM_DECISION,
                                              .action = OCTO_SIM_TERMINATE,
                                              .kind = OCTO_FAULT_TERMINATE,
                                              .node = id,
                                              .length_ns = FAULT_RESTART_NS});
}

void trial_look(struct octo_world *world)
{
    if (!is_on(world) || world->over || run_of(world)->phase != PHASE_WORK)
        return;
    if (trial_of(world)->stage == TRIAL_WORKS)
        work_look(world);
    if (trial_of(world)->stage == TRIAL_ACTS && trial_actions_look(world, trial_of(world)))
        trial_of(world)->stage = TRIAL_RESTARTS;
    if (trial_of(world)->stage == TRIAL_RESTARTS)
        restarts_look(world);
}
