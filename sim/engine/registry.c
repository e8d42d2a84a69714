/* This validates and keeps the user's engine. The rest of the simulator gets commands and their
 * text from a state machine and its tests, so the engine's model is presented as those. */
#include "sim/engine/node.h"

#include <stdio.h>

#define NAME_BYTES_MAX    40u
#define NAME_LETTERS      "abcdefghijklmnopqrstuvwxyz0123456789-"
#define STATE_BYTES_MAX   (64u << 10)
#define MESSAGE_BYTES_MAX (16u << 20)
#define HEAP_BYTES_MAX    (1u << 30)

static_assert(OCTO_ENGINE_SOMETIMES_MAX == OCTO_OWN_MARKS_MAX, "they are counted as own marks");
static_assert(OCTO_MODEL_BYTES_MAX == PLAN_COMMAND_BYTES, "a plan holds any command");

static struct octo_engine engine; /* Its size is 0 if there is none. */
static struct octo_model model;
static struct octo_machine machine;
static struct user_claim claim, next_claim; /* The next registration takes over the second. */

const struct octo_engine *user_engine(void)
{
    return engine.size != 0 ? &engine : NULL;
}

const struct octo_model *user_model(void)
{
    return &model;
}

const struct user_claim *user_claim(void)
{
    return &claim;
}

/* ---- Commands as text ------------------------------------------------------------------------ */

static void put(struct octo_buffer *out, const char *text)
{
    for (; *text != '\0' && out->size < out->capacity; text++)
        out->bytes[out->size++] = (uint8_t)*text;
}

static void put_escaped(struct octo_buffer *out, const uint8_t *bytes, uint32_t size)
{
    for (uint32_t i = 0; i < size; i++) {
        char text[8] = {(char)bytes[i]};
        if (bytes[i] < ' ' || bytes[i] > '~' || bytes[i] == '%')
            (void)snprintf(text, sizeof text, "%%%02x", bytes[i]);
        put(out, text);
    }
}

static void plain_text(const uint8_t *command, uint32_t command_size, const uint8_t *result,
                       uint32_t result_size, struct octo_buffer *out)
{
    put_escaped(out, command, command_size);
    if (result == NULL)
        return;
    put(out, " -> ");
    put_escaped(out, result, result_size);
}

static bool plain_parse(const char *text, struct octo_buffer *command)
{
    static const char digits[] = "0123456789abcdef";

    for (; *text != '\0' && command->size < command->capacity; text++) {
        uint8_t byte = (uint8_t)*text;
        if (byte == '%') {
            if (strspn(text + 1, digits) < 2)
                return false;
            byte = (uint8_t)((strchr(digits, text[1]) - digits) << 4 |
                             (strchr(digits, text[2]) - digits));
            text += 2;
        }
        command->bytes[command->size++] = byte;
    }
    return *text == '\0';
}

static void sample(const struct octo_workload *workload, uint64_t random, uint64_t choice,
                   struct octo_buffer *command)
{
    (void)workload;
    (void)choice;
    if (model.generate != NULL)
        model.generate(random, command);
    if (command->size > command->capacity)
        octo_assert_failed("`generate` of the model writes more than OCTO_MODEL_BYTES_MAX",
                           "sim/engine_checks.h", 0);
}

/* ---- Registration ---------------------------------------------------------------------------- */

static bool name_ok(const char *name)
{
    const size_t size = name != NULL ? strlen(name) : 0;

    return size > 0 && size <= NAME_BYTES_MAX && strspn(name, NAME_LETTERS) == size;
}

static bool names_ok(const char *const *names, uint32_t most)
{
    for (uint32_t i = 0; i < most && names[i] != NULL; i++) {
        if (!name_ok(names[i]))
            return false;
    }
    return true;
}

static const char *lists_error(const struct octo_engine *e)
{
    for (uint32_t i = 0; i < OCTO_ENGINE_TUNABLES_MAX && e->tunables[i].name != NULL; i++) {
        if (!name_ok(e->tunables[i].name) || e->tunables[i].least > e->tunables[i].most ||
            e->tunables[i].most > INT64_MAX)
            return "a tunable needs a valid name, and least <= most < 2^63";
    }
    if (!name_ok(e->name) || !names_ok(e->messages, OCTO_ENGINE_MESSAGES_MAX) ||
        !names_ok(e->actions, OCTO_ENGINE_ACTIONS_MAX) ||
        !names_ok(e->sometimes, OCTO_ENGINE_SOMETIMES_MAX))
        return "`name`, `messages`, `actions` and `sometimes` need names of 1 to 40 lowercase "
               "letters, digits and '-'";
    if ((e->act != NULL) != (e->actions[0] != NULL))
        return "`act` and `actions` need each other";
    if ((e->describe != NULL) != (e->messages[0] != NULL))
        return "`describe` and `messages` need each other";
    return NULL;
}

static const char *engine_error(const struct octo_engine *e, const struct octo_model *m)
{
    if (e->start == NULL)
        return "`start` is missing";
    if ((e->request != NULL) != (m->generate != NULL))
        return "`request` and a `model` with `generate` need each other";
    if (m->apply != NULL && (m->state_bytes == 0 || m->state_bytes > STATE_BYTES_MAX))
        return "a model with `apply` needs `state_bytes` from 1 to 65536";
    if ((e->survives & OCTO_SURVIVES_RESTARTS) != 0 && e->stop == NULL)
        return "OCTO_SURVIVES_RESTARTS needs `stop`";
    if ((e->survives & OCTO_SURVIVES_LATE_ERRORS) != 0 &&
        (e->survives & OCTO_SURVIVES_DISK_ERRORS) == 0)
        return "OCTO_SURVIVES_LATE_ERRORS needs OCTO_SURVIVES_DISK_ERRORS";
    if (e->survives >= 2 * OCTO_SURVIVES_LATE_ERRORS)
        return "`survives` has an unknown bit";
    if (e->nodes < e->nodes_min || e->nodes > e->nodes_max || e->nodes_max > OCTO_SIM_NODES_MAX)
        return "the numbers of nodes must be nodes_min <= nodes <= nodes_max <= 15";
    if (e->timeout_ns < OCTO_MS || e->timeout_ns > 10 * OCTO_SECOND)
        return "`timeout_ns` must be from 1 ms to 10 s, in nanoseconds";
    if (e->operations > PLAN_OPERATIONS_MAX || e->message_bytes_max > MESSAGE_BYTES_MAX ||
        e->heap_bytes_max > HEAP_BYTES_MAX)
        return "`operations`, `message_bytes_max` or `heap_bytes_max` exceeds its limit";
    if ((uint32_t)e->file_system >= OCTO_FS_PROFILE_COUNT)
        return "`file_system` is not an enum octo_fs_profile";
    return lists_error(e);
}

void octo_engine_availability(octo_time_ns within_ns, uint32_t faults)
{
    next_claim = (struct user_claim){true, within_ns, faults};
}

static const char *claim_error(const struct octo_engine *e, const struct user_claim *c)
{
    if (c->within_ns < CLAIM_LEAST_NS || c->within_ns > CLAIM_MOST_NS)
        return "octo_engine_availability needs a time from 100 ms to 10 minutes, in nanoseconds";
    if (c->faults >= 2 * OCTO_PERMANENT_CLOCK_RUNS_AWAY)
        return "octo_engine_availability needs a set of enum octo_permanent";
    if (e->request == NULL)
        return "octo_engine_availability needs `request`";
    if (e->nodes_max < CLAIM_NODES_MIN)
        return "octo_engine_availability needs `nodes_max` of at least 3, so that a majority "
               "remains when a node fails";
    return NULL;
}

static uint32_t or_else(uint32_t value, uint32_t fallback)
{
    return value != 0 ? value : fallback;
}

static void defaults_fill(struct octo_engine *e)
{
    e->nodes_min = or_else(e->nodes_min, 1);
    e->nodes_max = or_else(e->nodes_max, OCTO_SIM_NODES_MAX);
    e->nodes =
        or_else(e->nodes, (uint32_t)octo_min_u64(octo_max_u64(3, e->nodes_min), e->nodes_max));
    e->operations = or_else(e->operations, 100);
    e->message_bytes_max = or_else(e->message_bytes_max, 16u << 10);
    e->heap_bytes_max = or_else(e->heap_bytes_max, 32u << 20);
    if (e->timeout_ns == 0)
        e->timeout_ns = 200 * OCTO_MS;
}

/* A struct of an older header is shorter, and its missing members are zero. */
static bool struct_copy(void *to, size_t capacity, const void *from, size_t size)
{
    if (size < 2 * sizeof(size_t) || size > capacity)
        return false;
    memcpy(to, from, size);
    return true;
}

const struct octo_machine *octo_engine_use(const struct octo_engine *given, const char **error)
{
    struct octo_engine e = {.size = 0};
    struct octo_model m = {.size = 0};
    const struct user_claim c = next_claim;

    next_claim = (struct user_claim){.made = false};
    *error = "`size` of the engine or of its model is not the size of the struct";
    if (given == NULL || !struct_copy(&e, sizeof e, given, given->size) ||
        (e.model != NULL && !struct_copy(&m, sizeof m, e.model, e.model->size)))
        return NULL;
    defaults_fill(&e);
    *error = engine_error(&e, &m);
    if (*error == NULL && c.made)
        *error = claim_error(&e, &c);
    if (*error != NULL)
        return NULL;
    if (!user_globals_capture()) {
        *error = "there is no memory for a copy of its globals";
        return NULL;
    }
    engine = e;
    model = m;
    claim = c;
    machine = (struct octo_machine){.name = e.name, .version = 1, .sample = sample};
    struct octo_machine_tests tests = {.size = sizeof tests,
                                       .text = m.text != NULL ? m.text : plain_text,
                                       .parse = m.text != NULL ? m.parse : plain_parse};
    memcpy(tests.marks, e.sometimes, sizeof tests.marks);
    octo_machine_tests_use(&tests);
    return &machine;
}

int octo_engine_main(int argc, char **argv, const struct octo_engine *given)
{
    const char *error = NULL;
    const struct octo_machine *const used = octo_engine_use(given, &error);

    if (used != NULL)
        return octo_sim_main(argc, argv, used);
    fprintf(stderr, "%s: invalid struct octo_engine: %s\n", argc > 0 ? argv[0] : "engine", error);
    return 2;
}

const char *user_setting(uint32_t setting)
{
    if (setting < SETTING_ACTIONS)
        return engine.tunables[setting].name;
    if (setting < SETTING_REORDERING)
        return engine.actions[setting - SETTING_ACTIONS];
    if (setting == SETTING_AVAILABILITY)
        return claim.made ? "availability" : NULL;
    return setting == SETTING_REORDERING && (engine.survives & OCTO_SURVIVES_REORDERING) != 0
               ? "reordering"
               : NULL;
}
