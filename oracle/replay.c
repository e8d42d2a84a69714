/* no-lost-write and exactly-once: applying the committed sequence to a fresh state machine, with
 * the documented session rule, must explain all replies to clients. The commit order is also a
 * witness of linearizability for any state machine, if every result equals the replay's and the
 * order respects real time. In a world of whole servers, an entry may hold several operations
 * (outcome/outcome.h). */
#include "oracle/kv/model.h"
#include "oracle/outcome/state.h"

#define NOBODY OUTCOME_NONE

struct replay {
    struct octo_oracles *oracles;
    enum oracle_rule rule;

    struct octo_machine_context context;
    struct octo_buffer result;
    size_t outer_used; /* oracles->replay_used before this replay began */

    struct kv_model *model; /* NULL unless this is the first replay of the built-in machine */
    octo_index modelled;    /* The model agreed with the machine before this entry. */
    struct oracle_sessions sessions;
    struct outcome_watches watches;
    uint32_t *operations; /* open addressing by (client, sequence): number + 1 */
    uint32_t operations_capacity;
    octo_index *effects;  /* by operation: the index at which it first took effect, or 0 */
    uint32_t *reads;      /* by reads_slot: the first read answered there, + 1 */
    uint32_t *reads_next; /* by operation: the next read at the same index, + 1 */
    uint32_t *order;      /* the operations in the order of their effects, without stale reads */
    uint32_t order_count;
    uint32_t misread; /* a read whose answer differs from the replay's, or NOBODY */
    const struct oracle_operation *early; /* a read that saw an uncommitted expiry, or NULL */

    uint32_t different;        /* an operation whose result differs from the replay's, or NOBODY */
    uint32_t suspect;          /* an operation whose result is to be explained, or NOBODY */
    bool explained;            /* the replay gives that result */
    octo_index repeated;       /* an index that repeats a command, 0 if none */
    octo_index crowded;        /* likewise, if the same leader appended both entries */
    struct oracle_wrong wrong; /* a wrong reply to any client */
};

/* ---- Memory ---------------------------------------------------------------------------------- */

static uint32_t capacity_for(uint32_t count)
{
    uint32_t capacity = 16;

    while (capacity < 2 * (uint64_t)count)
        capacity *= 2;
    return capacity;
}

static uint64_t operation_hash(octo_client_id client, uint64_t sequence)
{
    return octo_mix(client ^ octo_mix(sequence));
}

/* Returns the slot of (client, sequence), which holds an operation's number + 1, or 0. */
static uint32_t *operation_slot(const struct replay *replay, octo_client_id client,
                                uint64_t sequence)
{
    const uint32_t mask = replay->operations_capacity - 1;
    uint32_t at = (uint32_t)operation_hash(client, sequence) & mask;

    while (replay->operations[at] != 0) {
        const struct oracle_operation *operation =
            oracle_operation_at(replay->oracles, replay->operations[at] - 1);
        if (operation->client == client && operation->sequence == sequence)
            break;
        at = (at + 1) & mask;
    }
    return &replay->operations[at];
}

/* Returns the first operation that an entry holds, or NOBODY if no client has sent it. */
static uint32_t entry_operation(const struct replay *replay, const struct oracle_committed *command)
{
    if (replay->oracles->outcomes != NULL)
        return outcome_entry_command(replay->oracles, command);
    const uint32_t slot = *operation_slot(replay, command->client, command->sequence);

    if (slot == 0 || oracle_operation_at(replay->oracles, slot - 1)->command_hash !=
                         oracle_hash(command->command, command->size, 0))
        return NOBODY;
    return slot - 1;
}

static bool machine_make(struct replay *replay, struct octo_arena *scratch)
{
    const struct octo_oracles_config *config = &replay->oracles->config;
    void *region = octo_arena_alloc(scratch, config->machine_memory_bytes);

    replay->result.capacity = replay->oracles->limits.result_bytes_max;
    replay->result.bytes = octo_arena_alloc(scratch, config->result_bytes_max);
    if (region == NULL || replay->result.bytes == NULL)
        return false;
    replay->context.allocator =
        octo_allocator_init(region, replay->oracles->limits.machine_memory_bytes);
    replay->context.version = oracle_version_at(replay->oracles, 0);
    replay->context.machine = config->machine;
    if (config->machine->init(&replay->context) != OCTO_ERR_OK)
        return false;
    replay->outer_used = replay->oracles->replay_used;
    replay->oracles->replay_used = scratch->used;
    return true;
}

/* Destroys the replay's state machine. If `digest` is not NULL, it first stores the digest
 * there. */
static void machine_end(struct replay *replay, uint64_t *digest)
{
    const struct octo_machine *machine = replay->oracles->config.machine;

    if (digest != NULL)
        *digest = machine->digest(&replay->context);
    if (machine->destroy != NULL)
        machine->destroy(&replay->context);
    replay->oracles->replay_used = replay->outer_used;
}

static uint64_t reads_slot(const struct octo_oracles *oracles, octo_index index)
{
    return index - octo_min_u64(index, oracles->committed.first);
}

/* Groups the reads by the index at which they were answered. */
static bool reads_make(struct replay *replay, struct octo_arena *scratch)
{
    const struct octo_oracles *oracles = replay->oracles;
    const size_t bytes =
        (size_t)(reads_slot(oracles, oracles->committed_count) + 1) * sizeof *replay->reads;

    replay->reads = octo_arena_alloc(scratch, bytes);
    replay->reads_next =
        octo_arena_alloc(scratch, oracles->operation_count * sizeof *replay->reads_next);
    if (replay->reads == NULL || replay->reads_next == NULL)
        return false;
    memset(replay->reads, 0, bytes);
    for (uint32_t i = oracles->operation_count; i-- > 0;) {
        const struct oracle_operation *operation = oracle_operation_at(oracles, i);
        if (operation->read == NULL || operation->outcome != ORACLE_RETURNED)
            continue;
        octo_assert(operation->read_state.index <= oracles->committed_count);
        replay->reads_next[i] = replay->reads[reads_slot(oracles, operation->read_state.index)];
        replay->reads[reads_slot(oracles, operation->read_state.index)] = i + 1;
    }
    return true;
}

static uint32_t opened_count(const struct octo_oracles *oracles)
{
    uint32_t count = 0;

    for (octo_index i = oracles->committed.first + 1; i <= oracles->committed_count; i++)
        count += oracle_committed_at(oracles, i)->kind == OCTO_ENTRY_OPEN;
    return count;
}

static bool replay_make(struct replay *replay, struct octo_oracles *oracles, enum oracle_rule rule,
                        struct octo_arena *scratch)
{
    const uint32_t count = oracles->operation_count;

    *replay = (struct replay){.oracles = oracles,
                              .rule = rule,
                              .different = NOBODY,
                              .suspect = NOBODY,
                              .misread = NOBODY};
    replay->operations_capacity = capacity_for(count);
    const size_t operations_bytes = replay->operations_capacity * sizeof *replay->operations;
    const size_t effects_bytes = (size_t)count * sizeof *replay->effects;
    replay->operations = octo_arena_alloc(scratch, operations_bytes);
    replay->effects = octo_arena_alloc(scratch, effects_bytes);
    replay->order = octo_arena_alloc(scratch, 2 * (size_t)count * sizeof *replay->order);
    if (replay->operations == NULL || replay->effects == NULL || replay->order == NULL ||
        !oracle_sessions_make(&replay->sessions, oracles->clients.count + opened_count(oracles),
                              &oracles->limits, scratch))
        return false;
    memset(replay->operations, 0, operations_bytes);
    memset(replay->effects, 0, effects_bytes);
    for (uint32_t i = 0; i < count && oracles->outcomes == NULL; i++) {
        const struct oracle_operation *operation = oracle_operation_at(oracles, i);
        if (operation->read == NULL) /* a read has no log entry */
            *operation_slot(replay, operation->client, operation->sequence) = i + 1;
    }
    return reads_make(replay, scratch) && machine_make(replay, scratch);
}

/* ---- One command ----------------------------------------------------------------------------- */

static bool result_fits(const struct octo_buffer *result, const struct oracle_operation *operation)
{
    return result->size == operation->result_size &&
           oracle_hash(result->bytes, result->size, 0) == operation->result_hash;
}

/* Records that an operation takes effect at `index`, with the result that the state machine has
 * just returned. */
static void effect_note(struct replay *replay, uint32_t number, octo_index index,
                        const struct octo_buffer *result)
{
    struct octo_oracles *oracles = replay->oracles;
    const struct oracle_operation *operation = oracle_operation_at(oracles, number);

    if (number == replay->suspect && result_fits(result, operation))
        replay->explained = true;
    if (replay->effects[number] != 0)
        return; /* a repeat */
    replay->effects[number] = index;
    replay->order[replay->order_count++] = number;
    if (operation->outcome == ORACLE_FAILED)
        oracle_break(oracles, OCTO_PROPERTY_NO_LOST_WRITE,
                     "command " SAY_SEQUENCE " of client " SAY_CLIENT
                     " was refused for good at event " SAY_EVENT
                     ", yet takes effect at index " SAY_ENTRY,
                     operation->sequence, operation->client, operation->ended_event, index);
    else if (operation->outcome == ORACLE_RETURNED && replay->different == NOBODY &&
             !result_fits(result, operation))
        replay->different = number;
}

/* A server's request takes effect. The session rule cannot stop a command that the server has sent
 * again under another session or sequence number. */
static void request_note(struct replay *replay, uint32_t first, octo_index index)
{
    struct octo_oracles *oracles = replay->oracles;
    struct outcome_executed executed = outcome_executed_begin(oracles, first, &replay->result);

    while (outcome_executed_next(oracles, &executed)) {
        const uint32_t number = executed.number;
        const struct oracle_operation *operation = oracle_operation_at(oracles, number);
        if (replay->effects[number] != 0 && replay->rule == ORACLE_ONCE)
            outcome_broken(oracles, OCTO_PROPERTY_OUTCOME, number,
                           "takes effect twice, in entries " SAY_ENTRY " and " SAY_ENTRY,
                           replay->effects[number], index);
        else if (operation->outcome == ORACLE_FAILED)
            outcome_broken(oracles, OCTO_PROPERTY_OUTCOME, number,
                           "was reported as not executed at event " SAY_EVENT
                           ", but takes effect in entry " SAY_ENTRY,
                           operation->ended_event, index);
        if (replay->rule == ORACLE_ONCE && !oracles->stopped)
            outcome_watches_executed(oracles, &replay->watches, &executed, replay->effects, index);
        effect_note(replay, number, index, &executed.result);
    }
}

static void machine_apply(struct replay *replay, const uint8_t *command, uint32_t size)
{
    replay->result.size = 0;
    replay->oracles->config.machine->apply(&replay->context, command, size, &replay->result);
    if (replay->model != NULL)
        oracle_kv_applied(replay->model, (struct octo_kv_argument){command, size}, &replay->result);
}

/* Passes log time to the state machine, as a replica does, and fires its timer if that is due. */
static void time_apply(struct replay *replay, const struct oracle_committed *entry)
{
    struct octo_machine_context *context = &replay->context;

    if (!octo_entry_dated((enum octo_entry_kind)entry->kind))
        return;
    context->time = octo_max_u64(context->time, entry->time);
    replay->sessions.time = context->time;
    if (context->due != 0 && context->due <= context->time)
        machine_apply(replay, NULL, 0);
    else if (replay->model != NULL)
        oracle_kv_idle(replay->model);
}

/* This returns false if the session rule keeps the command from taking effect. */
static bool command_execute(struct replay *replay, const struct oracle_committed *command)
{
    if (!oracle_sessions_command(&replay->sessions, replay->rule, command))
        return false;
    machine_apply(replay, command->command, command->size);
    oracle_sessions_result(&replay->sessions, command, replay->result.bytes, replay->result.size);
    return true;
}

static void command_apply(struct replay *replay, octo_index index,
                          const struct oracle_committed *command)
{
    struct octo_oracles *oracles = replay->oracles;
    const uint32_t number = entry_operation(replay, command);

    if (number == NOBODY) {
        oracle_break(oracles, OCTO_PROPERTY_NO_LOST_WRITE,
                     "entry " SAY_ENTRY " (term %" PRIu64 ") holds a command " SAY_SEQUENCE
                     " of client " SAY_CLIENT " that the client never asked for",
                     index, command->term, command->sequence, command->client);
        return;
    }
    const octo_index before = replay->effects[number];
    if (before != 0 && replay->repeated == 0)
        replay->repeated = index;
    if (before != 0 && oracle_committed_at(oracles, before)->term == command->term &&
        replay->crowded == 0)
        replay->crowded = index;
    if (!command_execute(replay, command))
        return;
    if (oracles->outcomes != NULL)
        request_note(replay, number, index);
    else
        effect_note(replay, number, index, &replay->result);
}

/* At the end of a pipeline, a SCAN may have had less space than a query of its own can be given. */
static bool scan_was_cramped(const struct oracle_operation *operation)
{
    struct octo_kv_calls calls;

    return operation->read_capacity == OCTO_KV_RESULT_MIN &&
           octo_kv_calls_open(operation->read, operation->read_size, &calls) == OCTO_ERR_OK &&
           octo_kv_calls_next(&calls)->call == OCTO_KV_CALL_SCAN;
}

/* Checks that clients received the answers that the state at `index` gives. */
static void reads_judge(struct replay *replay, octo_index index)
{
    for (uint32_t next = replay->reads[reads_slot(replay->oracles, index)]; next != 0;
         next = replay->reads_next[next - 1]) {
        const struct oracle_operation *operation = oracle_operation_at(replay->oracles, next - 1);
        const struct octo_kv_argument read = {operation->read, operation->read_size};
        const octo_time_ns time = operation->read_state.time;
        struct octo_buffer answer = replay->result;
        answer.capacity =
            oracle_read_answer(replay->oracles, &replay->context, operation, time, &answer);
        if (replay->model != NULL)
            oracle_kv_queried(replay->model, read, time, &answer);
        if (!result_fits(&answer, operation) && !scan_was_cramped(operation) &&
            replay->misread == NOBODY)
            replay->misread = next - 1;
        if (replay->early == NULL && oracle_read_early(&replay->context, time))
            replay->early = operation;
        if (!operation->stale)
            replay->order[replay->order_count++] = next - 1;
    }
}

static void answers_judge(struct replay *replay, octo_index index)
{
    reads_judge(replay, index);
    if (replay->rule == ORACLE_ONCE && replay->wrong.why == NULL)
        oracle_replies_judge(replay->oracles, &replay->context, &replay->sessions, index,
                             &replay->result, &replay->wrong);
}

/* Raises the state machine's capacity to the limits in force. */
static void machine_grow(struct replay *replay)
{
    const struct octo_limits *limits = &replay->sessions.limits;

    octo_assert(limits->result_bytes_max <= replay->oracles->config.result_bytes_max);
    octo_assert(limits->machine_memory_bytes <= replay->oracles->config.machine_memory_bytes);
    replay->result.capacity = limits->result_bytes_max;
    octo_allocator_grow(replay->context.allocator, limits->machine_memory_bytes);
}

/* Applies the committed sequence. If `scratch` is given, it also compares the nodes' snapshots. */
static void commands_apply(struct replay *replay, const struct octo_arena *scratch)
{
    struct octo_oracles *oracles = replay->oracles;
    uint32_t snapshot = 0;

    replay->sessions.stream = replay->sessions.kept_from = oracles->past.result_bytes;
    answers_judge(replay, 0);
    for (octo_index i = oracles->committed.first + 1;
         i <= oracles->committed_count && !oracles->stopped; i++) {
        const struct oracle_committed *command = oracle_committed_at(oracles, i);
        if (replay->model != NULL && replay->model->why[0] == '\0')
            replay->modelled = i;
        replay->context.index = i;
        replay->context.keys = 0;
        time_apply(replay, command);
        outcome_watches_observe(oracles, &replay->watches, &replay->context, 2 * i);
        if (!oracle_entry_commands(command->kind))
            oracle_sessions_entry(&replay->sessions, i, command);
        else if (i > oracles->inherited)
            command_apply(replay, i, command);
        else /* The oracles before the restore have checked its reply. */
            (void)command_execute(replay, command);
        if (command->restored)
            oracle_sessions_clear(&replay->sessions);
        if (command->kind == OCTO_ENTRY_LIMITS)
            machine_grow(replay);
        replay->context.version = command->version;
        outcome_watches_observe(oracles, &replay->watches, &replay->context, 2 * i + 1);
        answers_judge(replay, i);
        if (scratch != NULL && !oracles->stopped)
            oracle_snapshot_replayed(oracles, &replay->context, i, &snapshot, *scratch);
    }
}

/* ---- Judgement ------------------------------------------------------------------------------- */

/* A result differs from the replay's. Checks whether applying repeated commands again explains
 * it. */
static void different_judge(struct octo_oracles *oracles, const struct replay *once,
                            struct octo_arena scratch)
{
    const struct oracle_operation *operation = oracle_operation_at(oracles, once->different);

    for (int rule = ORACLE_AGAIN_NEWEST; rule < ORACLE_RULES && once->repeated != 0; rule++) {
        struct octo_arena space = scratch;
        struct replay again;
        if (!replay_make(&again, oracles, (enum oracle_rule)rule, &space))
            return;
        again.suspect = once->different;
        commands_apply(&again, NULL);
        machine_end(&again, NULL);
        if (!again.explained)
            continue;
        oracle_break(oracles, OCTO_PROPERTY_EXACTLY_ONCE,
                     "command " SAY_SEQUENCE " of client " SAY_CLIENT " (entry " SAY_ENTRY
                     ") was told a result that follows only if repeated commands take effect "
                     "again; e.g. at index " SAY_ENTRY,
                     operation->sequence, operation->client, once->effects[once->different],
                     once->repeated);
        return;
    }
}

/* Returns the first operation that was acknowledged but did not take effect, or NOBODY. */
static uint32_t missing_find(const struct octo_oracles *oracles, const struct replay *replay)
{
    for (uint32_t i = 0; i < oracles->operation_count; i++) {
        const struct oracle_operation *operation = oracle_operation_at(oracles, i);
        if (operation->outcome == ORACLE_RETURNED && operation->read == NULL &&
            replay->effects[i] == 0)
            return i;
    }
    return NOBODY;
}

/* An operation that returned before another was invoked must take effect before it. Returns one
 * that does not, or NOBODY, and stores the other in *earlier. The reads at an index follow its
 * command, in the order of their invocations. */
static uint32_t late_find(const struct octo_oracles *oracles, const struct replay *replay,
                          uint32_t *earlier)
{
    uint64_t latest = 0; /* the latest invocation among the operations so far */

    for (uint32_t i = 0; i < replay->order_count; i++) {
        const struct oracle_operation *operation = oracle_operation_at(oracles, replay->order[i]);
        if (operation->outcome == ORACLE_RETURNED && operation->history.returned < latest)
            return replay->order[i];
        if (operation->history.invoked > latest) {
            latest = operation->history.invoked;
            *earlier = replay->order[i];
        }
    }
    return NOBODY;
}

static void missing_broken(struct octo_oracles *oracles, uint32_t number)
{
    const struct oracle_operation *operation = oracle_operation_at(oracles, number);

    oracle_break(oracles, OCTO_PROPERTY_NO_LOST_WRITE,
                 "command " SAY_SEQUENCE " of client " SAY_CLIENT " (operation " SAY_OPERATION
                 ") was acknowledged at event " SAY_EVENT
                 " and takes effect nowhere in the %" PRIu64 " committed entries",
                 operation->sequence, operation->client, number, operation->ended_event,
                 oracles->committed_count);
}

static void different_broken(struct octo_oracles *oracles, const struct replay *replay)
{
    const struct oracle_operation *operation = oracle_operation_at(oracles, replay->different);

    oracle_break(oracles, OCTO_PROPERTY_NO_LOST_WRITE,
                 "command " SAY_SEQUENCE " of client " SAY_CLIENT " (operation " SAY_OPERATION
                 ", entry " SAY_ENTRY ") was told another result at event " SAY_EVENT
                 " than the replay gives",
                 operation->sequence, operation->client, replay->different,
                 replay->effects[replay->different], operation->ended_event);
}

/* A retry needs no new entry if the command is pending in the leader's log or was applied.
 * Otherwise retries would fill the log. */
static void crowded_broken(struct octo_oracles *oracles, const struct replay *replay)
{
    const struct oracle_committed *command = oracle_committed_at(oracles, replay->crowded);
    const uint32_t number = entry_operation(replay, command);

    oracle_break(oracles, OCTO_PROPERTY_BOUNDED,
                 "the leader of term %" PRIu64 " puts command " SAY_SEQUENCE
                 " of client " SAY_CLIENT " into its log twice: entries " SAY_ENTRY
                 " and " SAY_ENTRY,
                 command->term, command->sequence, command->client, replay->effects[number],
                 replay->crowded);
}

static void misread_broken(struct octo_oracles *oracles, uint32_t number)
{
    const struct oracle_operation *operation = oracle_operation_at(oracles, number);

    oracle_break(oracles, OCTO_PROPERTY_LINEARIZABLE,
                 ABOUT_READ "operation " SAY_OPERATION ", a read of client " SAY_CLIENT
                            ", was told something else at event " SAY_EVENT
                            " than the replay answers at index " SAY_ENTRY,
                 number, operation->client, operation->ended_event, operation->read_state.index);
}

static octo_index effect_index(const struct octo_oracles *oracles, const struct replay *replay,
                               uint32_t number)
{
    const struct oracle_operation *operation = oracle_operation_at(oracles, number);

    return operation->read != NULL ? operation->read_state.index : replay->effects[number];
}

static void late_broken(struct octo_oracles *oracles, const struct replay *replay, uint32_t number,
                        uint32_t earlier)
{
    oracle_break(oracles, OCTO_PROPERTY_LINEARIZABLE,
                 "operation " SAY_OPERATION " returned at event " SAY_EVENT
                 " before operation " SAY_OPERATION " was invoked at event " SAY_EVENT
                 ", but takes effect after it (entries " SAY_ENTRY " and " SAY_ENTRY ")",
                 number, oracle_operation_at(oracles, number)->ended_event, earlier,
                 oracle_operation_at(oracles, earlier)->invoked_event,
                 effect_index(oracles, replay, number), effect_index(oracles, replay, earlier));
}

/* A check that finds a violation may reuse the replay's memory for a second replay, so nothing is
 * read from it after that. */
static void replay_judge(struct octo_oracles *oracles, const struct replay *replay,
                         struct octo_arena scratch)
{
    uint32_t earlier = NOBODY;
    const uint32_t missing = missing_find(oracles, replay);
    const uint32_t late = late_find(oracles, replay, &earlier);
    const bool witness = replay->different == NOBODY && replay->misread == NOBODY &&
                         missing == NOBODY && late == NOBODY;

    /* If a kernel has given a wrong reply, its server is not to blame. */
    if (oracles->outcomes != NULL && replay->wrong.why == NULL)
        outcome_judge(oracles, &(struct outcome_replayed){replay->effects, replay->order,
                                                          replay->order_count, replay->different});
    if (!oracles->stopped)
        oracle_history_check(oracles, scratch, witness);
    if (missing != NOBODY && !oracles->stopped)
        missing_broken(oracles, missing);
    if (replay->different != NOBODY && !oracles->stopped)
        different_broken(oracles, replay);
    if (replay->misread != NOBODY && !oracles->stopped)
        misread_broken(oracles, replay->misread);
    if (late != NOBODY && !oracles->stopped)
        late_broken(oracles, replay, late, earlier);
    if (replay->crowded != 0 && !oracles->stopped)
        crowded_broken(oracles, replay);
    if (replay->wrong.why != NULL && !oracles->stopped)
        oracle_reply_broken(oracles, &replay->wrong);
    if (replay->model != NULL && replay->model->why[0] != '\0')
        oracle_break(oracles, OCTO_PROPERTY_REPLIES,
                     "the key-value machine differs from its model at entry " SAY_ENTRY
                     ": " SAY_DATA("%s"),
                     replay->modelled, replay->model->why);
    if (replay->early != NULL && !oracles->stopped)
        oracle_early_broken(oracles, replay->early);
    if (replay->model != NULL && replay->model->exhausted)
        oracle_undecided(oracles, "no memory for the model of the key-value machine");
}

bool oracle_replay(struct octo_oracles *oracles, struct octo_arena scratch, uint64_t *digest)
{
    struct replay replay;

    if (!replay_make(&replay, oracles, ORACLE_ONCE, &scratch)) {
        oracle_undecided(oracles, "no memory for the replay of %" PRIu64 " entries",
                         oracles->committed_count);
        return false;
    }
    struct octo_arena rest = scratch; /* The model's keys are not needed after the last entry. */
    struct kv_model model;
    if (oracles->config.machine == &octo_machine_kv) {
        oracle_kv_init(&model, &replay.context, &rest);
        replay.model = &model;
    }
    commands_apply(&replay, &rest);
    if (replay.model != NULL && !oracles->stopped)
        oracle_kv_compare(&model);
    machine_end(&replay, oracles->stopped ? NULL : digest);
    if (oracles->stopped)
        return false;
    if (replay.different != NOBODY)
        different_judge(oracles, &replay, scratch);
    if (!oracles->stopped)
        replay_judge(oracles, &replay, scratch);
    return true;
}

octo_index oracle_replay_again(struct octo_oracles *oracles, struct octo_arena scratch,
                               uint64_t digest)
{
    for (int rule = ORACLE_AGAIN_NEWEST; rule < ORACLE_RULES; rule++) {
        struct octo_arena space = scratch;
        struct replay again;
        if (!replay_make(&again, oracles, (enum oracle_rule)rule, &space))
            return 0;
        commands_apply(&again, NULL);
        uint64_t found;
        machine_end(&again, &found);
        if (again.repeated != 0 && found == digest)
            return again.repeated;
    }
    return 0;
}

bool oracle_machine_steady(struct octo_oracles *oracles)
{
    uint64_t seen[2] = {0};

    for (uint32_t i = 0; i < 2; i++) {
        struct octo_arena scratch = *oracles->arena;
        struct replay replay;
        /* The failure may have come from a replay whose state is yet to be destroyed. */
        scratch.used = octo_max_u64(scratch.used, oracles->replay_used);
        /* The second state machine is at another address, which exposes code that depends on
         * addresses. */
        if ((i == 1 && octo_arena_alloc(&scratch, 4096) == NULL) ||
            !replay_make(&replay, oracles, ORACLE_ONCE, &scratch))
            return true;
        commands_apply(&replay, NULL);
        machine_end(&replay, &seen[i]);
        seen[i] = octo_mix(replay.sessions.results ^ seen[i]);
    }
    return seen[0] == seen[1];
}
