/* Commands as text in a plan. A user's state machine supplies `text` and `parse` in its tests. The
 * built-in key-value state machine has this syntax:
 *
 *     get KEY | del KEY | set KEY VALUE | append KEY VALUE | cas KEY EXPECTED VALUE
 *     redis CALL ARGUMENT... [; CALL ARGUMENT...]...
 *     multi CALL ARGUMENT... [; CALL ARGUMENT...]...
 *
 * Words are separated by spaces, and '' is the empty word. A command that this cannot express is
 * stored as bytes. */
#include "sim/world/trap.h"
#include "sim/world/world.h"

#include <stdlib.h>

#define WORDS_MAX    256u       /* of a key-value command */
#define SEARCH_TRIES (1u << 20) /* commands that the workload generates in a search */

static const char *const kv_names[] = {
    [OCTO_KV_SET] = "set", [OCTO_KV_GET] = "get",       [OCTO_KV_DEL] = "del",
    [OCTO_KV_CAS] = "cas", [OCTO_KV_APPEND] = "append",
};
#define KV_NAMES (sizeof kv_names / sizeof kv_names[0])

/* ---- The key-value state machine ------------------------------------------------------------- */

/* A word that does not fit is cut off. The text then does not parse back to the command. */
static void word_put(struct octo_buffer *out, const void *bytes, size_t size)
{
    if (size == 0) {
        bytes = "''";
        size = 2;
    }
    if (out->size > 0 && out->size < out->capacity)
        out->bytes[out->size++] = ' ';
    size = octo_min_u64(size, out->capacity - out->size);
    memcpy(out->bytes + out->size, bytes, size);
    out->size += (uint32_t)size;
}

static void kv_text(struct plan_bytes command, struct octo_buffer *out)
{
    struct octo_kv_command plain;
    struct octo_kv_calls calls;

    if (octo_kv_calls_open(command.bytes, command.size, &calls) == OCTO_ERR_OK) {
        word_put(out, (calls.flags & OCTO_KV_CALLS_ALL) != 0 ? "multi" : "redis", 5);
        for (const struct octo_kv_call_info *call; (call = octo_kv_calls_next(&calls)) != NULL;) {
            word_put(out, call->name, strlen(call->name));
            while (calls.arguments > 0) {
                const struct octo_kv_argument argument = octo_kv_argument_next(&calls);
                word_put(out, argument.bytes, argument.size);
            }
            if (calls.calls > 0)
                word_put(out, ";", 1);
        }
    } else if (octo_kv_decode(command.bytes, command.size, &plain) == OCTO_ERR_OK) {
        word_put(out, kv_names[plain.op], strlen(kv_names[plain.op]));
        word_put(out, plain.key, plain.key_size);
        if (plain.op == OCTO_KV_CAS)
            word_put(out, plain.expected, plain.expected_size);
        if (plain.op != OCTO_KV_GET && plain.op != OCTO_KV_DEL)
            word_put(out, plain.value, plain.value_size);
    }
}

static bool word_is(const struct octo_kv_argument *word, const char *text)
{
    return word->size == strlen(text) && memcmp(word->bytes, text, word->size) == 0;
}

/* Returns the number of words, or 0 if there are too many. */
static uint32_t words_split(struct plan_bytes text, struct octo_kv_argument words[WORDS_MAX])
{
    uint32_t count = 0;

    for (uint32_t at = 0; at < text.size; at++) {
        const uint32_t start = at;
        while (at < text.size && text.bytes[at] != ' ')
            at++;
        if (at == start)
            continue;
        if (count == WORDS_MAX)
            return 0;
        words[count] = (struct octo_kv_argument){text.bytes + start, at - start};
        if (word_is(&words[count], "''"))
            words[count].size = 0;
        count++;
    }
    return count;
}

static bool calls_parse(const struct octo_kv_argument *words, uint32_t count, uint32_t flags,
                        struct octo_buffer *command)
{
    if (count == 0 || octo_kv_calls_begin(command, flags) != OCTO_ERR_OK)
        return false;
    for (uint32_t at = 0; at < count;) {
        const struct octo_kv_call_info *call = octo_kv_call_named(words[at].bytes, words[at].size);
        uint32_t end = at + 1;
        while (end < count && !word_is(&words[end], ";"))
            end++;
        if (call == NULL || octo_kv_calls_add(command, (enum octo_kv_call)call->call,
                                              words + at + 1, end - at - 1) != OCTO_ERR_OK)
            return false;
        at = end + 1;
    }
    return true;
}

static bool kv_parse(struct plan_bytes text, struct octo_buffer *command)
{
    struct octo_kv_argument words[WORDS_MAX];
    const uint32_t count = words_split(text, words);
    uint32_t op = OCTO_KV_SET;

    if (count == 0)
        return false;
    if (word_is(&words[0], "redis") || word_is(&words[0], "multi"))
        return calls_parse(words + 1, count - 1,
                           word_is(&words[0], "multi") ? OCTO_KV_CALLS_ALL : 0, command);
    while (op < KV_NAMES && !word_is(&words[0], kv_names[op]))
        op++;
    const uint32_t wanted = op == OCTO_KV_CAS ? 4 : op == OCTO_KV_GET || op == OCTO_KV_DEL ? 2 : 3;
    if (op == KV_NAMES || count != wanted)
        return false;
    const struct octo_kv_command plain = {
        .op = (enum octo_kv_op)op,
        .key = words[1].bytes,
        .key_size = words[1].size,
        .value = words[count - 1].bytes,
        .value_size = count > 2 ? words[count - 1].size : 0,
        .expected = words[count - 2].bytes,
        .expected_size = count > 3 ? words[2].size : 0,
    };
    return octo_kv_encode(&plain, command) == OCTO_ERR_OK;
}

/* ---- Any state machine ----------------------------------------------------------------------- */

uint32_t plan_command_text(struct octo_world *world, const struct octo_machine *machine,
                           struct plan_bytes command, char text[PLAN_TEXT_BYTES])
{
    const struct octo_machine_tests *tests = octo_machine_tests();
    struct octo_buffer out = {.bytes = (uint8_t *)text, .capacity = PLAN_TEXT_BYTES - 1};
    const struct octo_buffer asked = {.bytes = (uint8_t *)(uintptr_t)command.bytes,
                                      .size = command.size};

    if (machine == &octo_machine_kv)
        kv_text(command, &out);
    else if (tests == NULL || tests->text == NULL)
        return 0;
    else if (world == NULL)
        tests->text(command.bytes, command.size, NULL, 0, &out);
    else if (!trap_text(world, tests, &asked, &(struct octo_buffer){.bytes = NULL}, &out))
        return 0;
    return (uint32_t)octo_min_u64(out.size, out.capacity);
}

static bool has_parser(const struct octo_machine *machine)
{
    return machine == &octo_machine_kv ||
           (octo_machine_tests() != NULL && octo_machine_tests()->parse != NULL);
}

bool plan_command_parse(const struct octo_machine *machine, struct plan_bytes text,
                        struct octo_buffer *command)
{
    char terminated[PLAN_TEXT_BYTES];

    command->size = 0;
    if (machine == &octo_machine_kv)
        return kv_parse(text, command);
    if (!has_parser(machine) || text.size >= sizeof terminated)
        return false;
    memcpy(terminated, text.bytes, text.size);
    terminated[text.size] = '\0';
    return octo_machine_tests()->parse(terminated, command) && command->size <= command->capacity;
}

/* Generates the first command of a new client. `state` has client_bytes bytes. */
static void command_generate(const struct octo_machine *machine, uint32_t number, void *state,
                             struct octo_buffer *command)
{
    static const struct octo_workload workload = {.mixed = false};
    const struct octo_machine_tests *tests = octo_machine_tests();
    const uint64_t random = octo_mix(number + OCTO_SPLITMIX_STEP);

    command->size = 0;
    if (tests->ask == NULL) {
        machine->sample(&workload, random, plan_usual_choice(random), command);
        return;
    }
    const struct octo_client client = {
        .state = state, .number = number % 8, .count = 8, .workload = &workload};
    memset(state, 0, tests->client_bytes);
    tests->ask(&client, random, command);
}

bool plan_command_find(const struct octo_machine *machine, struct plan_bytes text,
                       struct octo_buffer *command)
{
    const struct octo_machine_tests *tests = octo_machine_tests();
    char other[PLAN_TEXT_BYTES];
    bool found = false;

    if (has_parser(machine))
        return plan_command_parse(machine, text, command);
    if (tests == NULL || tests->text == NULL)
        return false;
    void *state = malloc((size_t)tests->client_bytes + 1);
    for (uint32_t i = 0; state != NULL && i < SEARCH_TRIES && !found; i++) {
        command_generate(machine, i, state, command);
        const struct plan_bytes generated = {command->bytes, command->size};
        found = command->size <= command->capacity &&
                plan_command_text(NULL, machine, generated, other) == text.size &&
                memcmp(other, text.bytes, text.size) == 0;
    }
    free(state);
    return found;
}

bool plan_line_set_command(struct octo_plan *plan, struct octo_plan_line *line,
                           struct octo_world *world, struct plan_bytes command)
{
    const struct octo_machine *machine = world->machine;
    char text[PLAN_TEXT_BYTES];
    uint8_t bytes[PLAN_COMMAND_BYTES];
    struct octo_buffer parsed = {.bytes = bytes, .capacity = sizeof bytes};
    const uint32_t size = plan_command_text(world, machine, command, text);
    const bool enough =
        size > 0 &&
        plan_command_parse(machine, (struct plan_bytes){(uint8_t *)text, size}, &parsed) &&
        parsed.size == command.size && memcmp(bytes, command.bytes, command.size) == 0;

    line->readable = true;
    plan_line_unset(line, VALUE_COMMAND);
    plan_line_unset(line, VALUE_BYTES);
    return (size == 0 || plan_line_set_bytes(plan, line, VALUE_COMMAND, text, size)) &&
           (enough || plan_line_set_bytes(plan, line, VALUE_BYTES, command.bytes, command.size));
}

bool octo_plan_fits(const struct octo_plan *plan, const struct octo_machine *machine,
                    char error[OCTO_PLAN_ERROR_BYTES])
{
    uint8_t bytes[PLAN_COMMAND_BYTES];
    struct octo_buffer command = {.bytes = bytes, .capacity = sizeof bytes};

    if (plan->machine[0] != '\0' && strcmp(plan->machine, machine->name) != 0) {
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES,
                       "the plan is of the machine '%.47s', and this program has '%.47s': the "
                       "program that made it replays it",
                       plan->machine, machine->name);
        return false;
    }
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *line = &plan->lines[i];
        if (!plan_line_has(line, VALUE_COMMAND) || plan_line_has(line, VALUE_BYTES))
            continue;
        const struct plan_bytes text = plan_line_bytes(plan->data, line, VALUE_COMMAND);
        if (plan_command_find(machine, text, &command))
            continue;
        char quoted[PLAN_QUOTE_BYTES];
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "%s is not a command of '%.47s'%s",
                       plan_quote(text, quoted), machine->name,
                       has_parser(machine) ? ""
                                           : " that its workload generates: add bytes=, or `parse` "
                                             "to its tests");
        return false;
    }
    return true;
}
