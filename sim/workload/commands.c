/* Which command a client sends: one that the state machine's workload generates, or one that a plan
 * gives. If the plan has `op` lines, they are the whole workload, and they also say when each
 * client sends. */
#include "sim/workload/user_commands.h"
#include "sim/base/host_memory.h"
#include "sim/world/guard.h"
#include "sim/decisions/table.h"
#include "sim/workload/kinds.h"
#include "sim/workload/malformed.h"

#define PROBE_DRAWS 200u /* A workload that has both reads and writes yields each in so many. */

/* The progress of the `op` lines. Each client performs its own lines in order. */
struct script {
    struct script_step {
        uint32_t next; /* line of the same client, or PLAN_NO_LINE */
        bool ended;
    } * steps;
    uint32_t recorded;    /* index of the first `op` line in the recording */
    octo_time_ns last_ns; /* the latest time that a line gives */
};

/* ---- Generated commands ---------------------------------------------------------------------- */

static struct octo_buffer command_make(const struct octo_world *world, uint32_t operation,
                                       uint64_t random, uint64_t choice)
{
    struct octo_buffer command = world->clients->command;
    if (asking_kept(world, operation, &command))
        return command;
    struct client_command *const kept = &world->clients->commands[operation % CLIENT_COMMANDS];
    if (kept->size != 0 && kept->random == random && kept->choice == choice) {
        command.size = kept->size;
        memmove(command.bytes, kept->bytes, kept->size); /* gcc 12: memcpy would be `rep movs` */
        return command;
    }
    struct octo_workload workload = world->swarm.workload;
    workload.calls = choice != plan_usual_choice(random); /* a Redis command has the complement */
    command.size = 0;
    if (world->swarm.sample == NULL || !world->swarm.sample(world, random, &command))
        guard_machine(world)->sample(&workload, random, choice, &command);
    octo_assert(command.size <= command.capacity);
    /* A user's workload is called every time, so that a nondeterministic one is noticed. */
    if (world->guard == NULL && command.size <= sizeof kept->bytes) {
        kept->random = random;
        kept->choice = choice;
        kept->size = command.size;
        memmove(kept->bytes, command.bytes, command.size);
    }
    return command;
}

struct octo_buffer clients_command(const struct octo_world *world, uint32_t operation,
                                   uint64_t random, uint64_t choice)
{
    const struct octo_buffer command = command_make(world, operation, random, choice);

    return world->clients->malformed != NULL ? malformed_apply(world, operation, command) : command;
}

/* Decides whether the command is a Redis command. On the calm base it is not. */
static bool calls_decide(struct octo_world *world, uint32_t number)
{
    struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_COMMAND);

    if (world->swarm.calls_ppm == 0)
        return false;
    key.detail = OCTO_COMMAND_REDIS;
    const uint64_t bits = world_decide(world, &key);
    return bits != 0 && octo_strikes(bits, world->swarm.calls_ppm);
}

static bool only_reads(const struct octo_world *world, const struct client *client)
{
    return client->operation >= world->swarm.reads_from &&
           client->operation < world->swarm.reads_to;
}

/* Draws commands until one is a read. */
static void read_find(const struct octo_world *world, struct client *client)
{
    for (;; client->random = octo_mix(client->random + 1)) {
        const struct octo_buffer command = command_make(world, client->operation, client->random,
                                                        plan_usual_choice(client->random));
        if (world->machine->reads(command.bytes, command.size))
            return;
    }
}

static bool command_reads(const struct octo_world *world, const struct octo_buffer *command)
{
    const struct octo_machine *const machine = guard_machine(world);

    return machine->query != NULL && machine->reads != NULL &&
           machine->reads(command->bytes, command->size);
}

/* Decides whether the command is sent as a read, which bypasses the write path. */
static bool read_decide(struct octo_world *world, uint32_t number,
                        const struct octo_buffer *command)
{
    uint64_t bits;

    if (!command_reads(world, command))
        return false;
    if (world->clients->script != NULL)
        return plan_line_has(&world->plan->operations[world->clients->clients[number].step].line,
                             VALUE_READ);
    world->clients->reads_possible++;
    const struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_READ);
    return world_chance(world, &key, world->swarm.read_ppm,
                        only_reads(world, &world->clients->clients[number]), &bits);
}

/* ---- Recording ------------------------------------------------------------------------------- */

static void command_record(struct octo_world *world, uint32_t index, struct plan_bytes command)
{
    struct octo_plan *recorder = plan_recorder();
    const bool stored = plan_line_set_command(recorder, &recorder->lines[index], world, command);

    host_memory_require(stored); /* An incomplete recording would mislead. */
}

/* Adds the line of an operation that has none in the recording yet. The line is added before the
 * command is generated, because generating it may be what fails. */
static uint32_t operation_record(const struct octo_world *world, uint32_t number, bool calls)
{
    const struct client *client = &world->clients->clients[number];
    const enum octo_plan_form form = plan_recorder()->form;
    struct octo_plan_line line = {.key = client_key(world, number, OCTO_DECIDE_CLIENT_COMMAND),
                                  .bits = client->random,
                                  .at_ns = world->now};

    if (form == OCTO_PLAN_BITS && client->given == NULL &&
        line.bits == octo_base_seeded(0, &line.key))
        return PLAN_NO_LINE; /* as on the calm base */
    if (form == OCTO_PLAN_OPERATIONS) {
        line.key.purpose = OCTO_PLAN_OP;
        line.key.detail = calls ? OCTO_COMMAND_REDIS : 0;
        line.key.identity[0] = client->opened != 0 ? client->opened : client->session;
        line.timed = true;
        line.at_ns = client->woke;
    }
    return plan_record_line(&line);
}

/* Completes the recorded line of an operation. */
static void operation_describe(struct octo_world *world, const struct client *client,
                               const struct octo_buffer *command)
{
    struct octo_plan *recorder = plan_recorder();
    struct octo_plan_line *line = &recorder->lines[client->recorded];
    const bool given = client->given != NULL && client->given->command.bytes != NULL;

    if (recorder->form == OCTO_PLAN_OPERATIONS && !line->timed) {
        line->timed = true;
        line->at_ns = client->woke;
    }
    if (line->key.purpose == OCTO_PLAN_OP) {
        plan_line_unset(line, VALUE_READ);
        if (client->reads)
            plan_line_set(line, VALUE_READ, 1);
    }
    if (!plan_line_has_command(line) && (given || recorder->form == OCTO_PLAN_READABLE))
        command_record(world, client->recorded, (struct plan_bytes){command->bytes, command->size});
}

/* A recording keeps the `op` lines in their order, because that order decides when they start. */
static void script_record(struct octo_world *world, struct script *script)
{
    script->recorded = plan_recorder()->count;
    for (uint32_t i = 0; i < world->plan->operation_count; i++) {
        const struct plan_entry *entry = &world->plan->operations[i];
        struct octo_plan_line line = entry->line;
        line.at_ns = line.timed ? line.at_ns : 0;
        plan_line_unset(&line, VALUE_COMMAND);
        plan_line_unset(&line, VALUE_BYTES);
        plan_line_unset(&line, VALUE_RESULT);
        const uint32_t index = plan_record_line(&line);
        if (entry->command.bytes != NULL)
            command_record(world, index, entry->command);
    }
}

void workload_record_end(struct octo_plan *plan, const struct octo_world *world,
                         enum octo_property violated)
{
    /* After a violation elsewhere the results may be wrong, so that a fix would change them. */
    const bool results = violated == OCTO_PROPERTY_NONE || violated == OCTO_PROPERTY_NON_VACUOUS ||
                         violated == OCTO_PROPERTY_MACHINE;

    for (uint32_t i = 0; i < plan->count; i++) {
        struct octo_plan_line *line = &plan->lines[i];
        /* If the workload itself has failed, the replay has to run it. */
        const bool generated =
            world->clients->generating && plan_line_has_command(line) && line->bits != 0;
        if (!results || generated)
            plan_line_unset(line, VALUE_RESULT);
        if (generated) {
            plan_line_unset(line, VALUE_COMMAND);
            plan_line_unset(line, VALUE_BYTES);
            line->readable = false;
        }
    }
}

/* ---- Commands that a plan gives -------------------------------------------------------------- */

/* The bytes are what is sent. If their text has changed, they no longer mean what was recorded. */
static void given_check(struct octo_world *world, const struct client *client)
{
    const struct plan_entry *given = client->given;
    char text[PLAN_TEXT_BYTES];
    char quoted[PLAN_QUOTE_BYTES];

    if (given->command.bytes != NULL && plan_line_has(&given->line, VALUE_READ) && !client->reads)
        plan_stale(world, given, "the command cannot be sent as a read");
    if (!plan_line_has(&given->line, VALUE_COMMAND) || !plan_line_has(&given->line, VALUE_BYTES))
        return;
    octo_assert(world->plan != NULL); /* only a plan gives commands */
    const struct plan_bytes said = plan_line_bytes(world->plan->data, &given->line, VALUE_COMMAND);
    const struct plan_bytes now = {(const uint8_t *)text,
                                   plan_command_text(world, world->machine, given->command, text)};
    if (now.size != said.size || memcmp(now.bytes, said.bytes, now.size) != 0)
        plan_stale(world, given, "bytes= now means %s (remove bytes= to send what command= says)",
                   plan_quote(now, quoted));
}

/* After a branch, an `op` line says only who sends a command, and when. */
static void given_redraw(struct octo_world *world, uint32_t number)
{
    struct client *client = &world->clients->clients[number];
    const struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_COMMAND);

    client->given = NULL;
    client->random = world_decide(world, &key);
    if (client->recorded == PLAN_NO_LINE)
        return;
    struct octo_plan_line *line = &plan_recorder()->lines[client->recorded];
    line->bits = client->random;
    plan_line_unset(line, VALUE_COMMAND);
    plan_line_unset(line, VALUE_BYTES);
    plan_line_unset(line, VALUE_MALFORMED);
}

/* A probe gets a command of the kind that it wants, unless a user's `ask` chooses. */
static struct octo_buffer probe_begin(struct octo_world *world, uint32_t number)
{
    const struct client_probe *const probe = &world->clients->probe;
    struct client *const client = &world->clients->clients[number];
    struct octo_buffer command;

    client->given = NULL;
    client->recorded = PLAN_NO_LINE;
    client->random = probe->bits;
    asking_begins(world, number);
    for (uint32_t draws = 1;; draws++, client->random = octo_mix(client->random + 1)) {
        client->choice = plan_usual_choice(client->random);
        command = command_make(world, client->operation, client->random, client->choice);
        client->reads = command_reads(world, &command);
        if (client->reads == probe->reads || draws == PROBE_DRAWS ||
            asking_kept(world, client->operation, &command))
            break;
    }
    client->reads = client->reads && probe->reads;
    return command;
}

/* A kind of command that the seed leaves out is drawn again, with other bits. asking_begins does
 * that for a user's `ask`. */
static struct octo_buffer command_draw(struct octo_world *world, uint32_t number, bool calls)
{
    struct client *const client = &world->clients->clients[number];

    asking_begins(world, number);
    for (uint32_t draws = 1;; draws++, client->random = octo_mix(client->random + 1)) {
        client->choice =
            calls ? ~plan_usual_choice(client->random) : plan_usual_choice(client->random);
        struct octo_buffer command =
            command_make(world, client->operation, client->random, client->choice);
        if (draws == KIND_REDRAWS || only_reads(world, client) ||
            asking_kept(world, client->operation, &command) || !kind_is_left_out(world, &command))
            return command;
    }
}

static void redraw_record(struct octo_world *world, uint32_t number, bool calls)
{
    struct client *const client = &world->clients->clients[number];

    if (client->recorded == PLAN_NO_LINE)
        client->recorded = operation_record(world, number, calls);
    else
        plan_recorder()->lines[client->recorded].bits = client->random;
}

struct octo_buffer workload_begin(struct octo_world *world, uint32_t number)
{
    struct client *client = &world->clients->clients[number];
    const struct script *script = world->clients->script;
    const bool records = !world->seeded && plan_recorder() != NULL;
    bool calls;

    if (world->strict)
        return probe_begin(world, number);
    if (script != NULL) {
        client->step = client->next_step;
        client->next_step = script->steps[client->step].next;
        client->given = &world->plan->operations[client->step];
        client->random = client->given->line.bits;
        client->recorded = records ? script->recorded + client->step : PLAN_NO_LINE;
        calls = client->given->line.key.detail == OCTO_COMMAND_REDIS;
        if (plan_branched(world))
            given_redraw(world, number);
    } else {
        const struct octo_key key = client_key(world, number, OCTO_DECIDE_CLIENT_COMMAND);
        client->random = world_decide(world, &key);
        client->given = world->seeded ? NULL : plan_current();
        calls = !only_reads(world, client) && calls_decide(world, number);
        if (only_reads(world, client))
            read_find(world, client);
        client->recorded = records ? operation_record(world, number, calls) : PLAN_NO_LINE;
    }
    const uint64_t first_bits = client->random;
    world->clients->generating = records;
    const struct octo_buffer command = command_draw(world, number, calls);
    world->clients->generating = false;
    if (records && client->random != first_bits)
        redraw_record(world, number, calls);
    if (world->guard != NULL)
        kinds_sent(&command);
    const struct octo_buffer sent = malformed_begin(world, client, command);
    const uint64_t change = malformed_change(world, client->operation);
    if (change != 0 && client->recorded != PLAN_NO_LINE) /* first, because `reads` may fail */
        plan_line_set(&plan_recorder()->lines[client->recorded], VALUE_MALFORMED, change);
    client->reads = read_decide(world, number, &sent);
    if (world->plan != NULL && world->guard != NULL)
        client->command_hash = octo_hash(sent.bytes, sent.size, 0);
    if (client->given != NULL)
        given_check(world, client);
    if (client->recorded != PLAN_NO_LINE)
        operation_describe(world, client, &command);
    return sent;
}

void workload_answered(struct octo_world *world, uint32_t number, const uint8_t *result,
                       uint32_t size)
{
    const struct client *client = &world->clients->clients[number];
    struct octo_plan *recorder = plan_recorder();
    char quoted[PLAN_QUOTE_BYTES];

    if (client->given != NULL && plan_line_has(&client->given->line, VALUE_RESULT)) {
        const struct plan_bytes said =
            plan_line_bytes(world->plan->data, &client->given->line, VALUE_RESULT);
        if (size != said.size || (size > 0 && memcmp(result, said.bytes, size) != 0))
            plan_stale(world, client->given, "the result is now %s",
                       plan_quote((struct plan_bytes){result, size}, quoted));
    }
    /* The oracles check every result of the built-in state machine, so its results are left out. */
    if (recorder == NULL || recorder->form != OCTO_PLAN_READABLE ||
        client->recorded == PLAN_NO_LINE || world->guard == NULL || size > PLAN_RESULT_BYTES)
        return;
    const bool stored = plan_line_set_bytes(recorder, &recorder->lines[client->recorded],
                                            VALUE_RESULT, result, size);
    host_memory_require(stored);
}

/* ---- `op` lines ------------------------------------------------------------------------------ */

static uint32_t client_of(const struct plan_entry *entry)
{
    octo_assert(entry->line.key.actor >= OCTO_ACTOR_CLIENT);
    return entry->line.key.actor - OCTO_ACTOR_CLIENT;
}

/* The clients of programs follow their lines by themselves (generated/op_lines.h). */
static uint32_t script_length(const struct octo_world *world)
{
    return world->plan != NULL && world->options.host != OCTO_SIM_HOST_PROGRAMS
               ? world->plan->operation_count
               : 0;
}

uint32_t script_clients(const struct octo_world *world)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < script_length(world); i++)
        count = (uint32_t)octo_max_u64(count, client_of(&world->plan->operations[i]) + 1);
    return count;
}

bool script_create(struct octo_world *world)
{
    struct octo_clients *clients = world->clients;
    const uint32_t count = script_length(world);

    if (count == 0)
        return true;
    struct script *script = octo_arena_alloc(&world->arena, sizeof *script);
    struct script_step *steps = octo_arena_alloc(&world->arena, count * sizeof *steps);
    if (script == NULL || steps == NULL)
        return false;
    *script = (struct script){.steps = steps};
    for (uint32_t number = 0; number < clients->count; number++)
        clients->clients[number].next_step = PLAN_NO_LINE;
    for (uint32_t i = count; i-- > 0;) {
        const struct plan_entry *entry = &world->plan->operations[i];
        struct client *client = &clients->clients[client_of(entry)];
        steps[i] = (struct script_step){.next = client->next_step};
        client->next_step = i;
        if (entry->line.timed)
            script->last_ns = octo_max_u64(script->last_ns, entry->line.at_ns);
    }
    if (plan_recorder() != NULL)
        script_record(world, script);
    clients->script = script;
    return true;
}

octo_time_ns script_start(const struct octo_world *world, uint32_t number)
{
    const uint32_t step = world->clients->clients[number].next_step;

    if (step == PLAN_NO_LINE)
        return OCTO_NEVER;
    const struct octo_plan_line *line = &world->plan->operations[step].line;
    if (line->timed)
        return octo_max_u64(line->at_ns, world->now + 1);
    if (step == 0)
        return octo_max_u64(CLIENT_BEGIN_NS, world->now + 1);
    return world->clients->script->steps[step - 1].ended ? world->now + 1 : OCTO_NEVER;
}

uint32_t script_ended(struct octo_world *world, uint32_t number)
{
    const uint32_t step = world->clients->clients[number].step;

    world->clients->script->steps[step].ended = true;
    if (step + 1 == world->plan->operation_count || world->plan->operations[step + 1].line.timed)
        return number;
    const uint32_t next = client_of(&world->plan->operations[step + 1]);
    const struct client *client = &world->clients->clients[next];
    return client->state == CLIENT_IDLE && client->next_step == step + 1 ? next : number;
}

octo_time_ns script_last_ns(const struct octo_world *world)
{
    return world->clients->script != NULL ? world->clients->script->last_ns : 0;
}
