/* Reduces the number of commands. If a state machine fails by itself, only its commands matter, not
 * the faults or the nodes. The random bits from which the clients generated the applied commands
 * are given, in the same order, to a run with fewer operations. Commands are then removed as long
 * as the run fails in the same way. */
#include "sim/min/min.h"

#include <stdlib.h>

#define CLIENTS 1000u /* spacing of one client's session IDs; see sim/workload/clients.h */

struct command {
    struct octo_key key; /* of the decision */
    uint64_t bits;
    bool read; /* answered without a log entry */
};

/* Commands in the order in which they were answered. */
struct commands {
    const struct octo_plan *plan;
    struct command *items;
    uint32_t count, capacity;
    bool full;
    struct {
        uint64_t session, opened; /* the session's ID at the client, and in the cluster */
        uint64_t sequence;
    } clients[CLIENTS];
};

/* A list of candidates. Each omits `size` of the plan's commands, and assigns the rest to the
 * operations of `slots`. */
struct fewer {
    const struct octo_plan *best;
    const struct commands *commands;
    struct commands slots; /* the operations of a run of the reduced length */
    uint32_t from, size;
};

static uint64_t bits_of(const struct octo_plan *plan, const struct octo_key *key)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        if (octo_key_hash(0, &plan->lines[i].key) == octo_key_hash(0, key))
            return plan->lines[i].bits;
    }
    return octo_base_seeded(0, key); /* as in the calm base: sim/decisions/decide.c */
}

static void command_add(struct commands *commands, uint32_t client, uint64_t sequence, bool read)
{
    if (commands->count == commands->capacity) {
        commands->full = true;
        return;
    }
    struct command *command = &commands->items[commands->count++];
    memset(command, 0, sizeof *command);
    command->key.purpose = OCTO_DECIDE_CLIENT_COMMAND;
    command->key.actor = (uint8_t)(OCTO_ACTOR_CLIENT + client);
    command->key.identity[0] = commands->clients[client].session;
    command->key.identity[1] = commands->clients[client].sequence = sequence;
    command->bits = bits_of(commands->plan, &command->key);
    command->read = read;
}

/* The number of the client that nodes know by this id. */
static uint32_t client_of(struct commands *commands, uint64_t id)
{
    uint32_t client = 0;

    if (id < OCTO_CLIENT_OPENED) {
        client = (uint32_t)((id - 1) % CLIENTS);
        commands->clients[client].session = id;
        return client;
    }
    while (client < CLIENTS - 1 && commands->clients[client].opened != id)
        client++;
    return client;
}

/* A read has no sequence of its own: it is the client's next one. */
static void command_take(void *context, const struct trace_event *event)
{
    struct commands *commands = context;

    if (event->token != 0) {
        commands->clients[(event->token - 1) % CLIENTS].session = event->token;
        commands->clients[(event->token - 1) % CLIENTS].opened = event->client;
    } else if (trace_is(event, "apply") && event->client != 0) {
        command_add(commands, client_of(commands, event->client), event->sequence, false);
    } else if (trace_is(event, "answer")) {
        const uint32_t client = client_of(commands, event->client);
        command_add(commands, client, commands->clients[client].sequence + 1, true);
    }
}

/* Lists the commands that are answered in a replay. Returns false if memory or the list's capacity
 * is exhausted. */
static bool commands_make(struct commands *commands, const struct min_search *search,
                          const struct octo_plan *plan)
{
    const struct run_survey survey = {.context = commands, .traced = command_take};
    struct octo_sim_result result;

    *commands = (struct commands){.plan = plan, .capacity = plan->options.operations};
    commands->items = malloc(commands->capacity * sizeof *commands->items);
    return commands->items != NULL &&
           min_run(plan, search->machine, UINT64_MAX, &survey, &result) && !commands->full;
}

/* Builds the candidate that omits `size` commands, starting at `from + number * size`. */
static bool without_some(void *context, uint32_t number, struct octo_plan *plan)
{
    const struct fewer *fewer = context;
    const struct commands *commands = fewer->commands;
    const uint64_t from = fewer->from + (uint64_t)number * fewer->size;
    uint32_t slot = 0;

    if (from + fewer->size > commands->count || (fewer->size == 0 && number > 0))
        return false;
    *plan = *fewer->best;
    plan->options.operations = commands->count - fewer->size;
    plan->lines = NULL;
    plan->count = plan->capacity = 0;
    for (uint32_t i = 0; i < commands->count && slot < fewer->slots.count; i++) {
        struct octo_plan_line line = {.bits = commands->items[i].bits};
        if (i >= from && i < from + fewer->size)
            continue;
        line.key = fewer->slots.items[slot++].key;
        bool added = octo_plan_add(plan, &line);
        line.key.purpose = OCTO_DECIDE_CLIENT_READ;
        line.bits = 0;
        added = added && (!commands->items[i].read || octo_plan_add(plan, &line));
        if (!added)
            return false;
    }
    return true;
}

/* Tries to omit `size` consecutive commands. If a candidate fails in the same way, it becomes the
 * best plan, and the function returns true. */
static bool take_fewer(struct min_search *search, struct commands *commands, uint32_t size,
                       uint32_t *from)
{
    const struct min_cost bound = {.events = 2 * search->cost.events + 2000,
                                   .deliveries = UINT64_MAX};
    struct fewer fewer = {.best = &search->best, .commands = commands, .from = *from, .size = size};
    struct octo_plan plan = search->best;
    struct min_replay replay;
    uint32_t number = UINT32_MAX;

    plan.options.operations = commands->count - size;
    plan.lines = NULL;
    plan.count = plan.capacity = 0;
    if (commands_make(&fewer.slots, search, &plan))
        number = min_pool_first(search->pool, search->signature, bound, without_some, &fewer, &plan,
                                &replay);
    free(fewer.slots.items);
    if (number == UINT32_MAX)
        return false;
    octo_plan_free(&search->best);
    search->best = plan;
    search->cost = replay.cost;
    *from += number * size;
    commands->count -= size;
    memmove(&commands->items[*from], &commands->items[*from + size],
            (commands->count - *from) * sizeof *commands->items);
    return true;
}

void min_fewer_commands(struct min_search *search)
{
    struct commands commands;
    struct min_replay replay;
    uint32_t from = 0;

    if (search->best.options.node_count != 1 || !min_machine_fails(search))
        return;
    if (commands_make(&commands, search, &search->best) && commands.count > 0 &&
        take_fewer(search, &commands, 0, &from)) {
        for (uint32_t size = commands.count / 2; size > 0 && !min_stop; size /= 2) {
            from = 0;
            while (from < commands.count && commands.count > size && !min_stop &&
                   take_fewer(search, &commands, size, &from)) {
            }
        }
        (void)min_normalize(&search->best, search->machine, UINT64_MAX, &replay);
    }
    free(commands.items);
}
