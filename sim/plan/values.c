/* Plans as data: their lines, the values of a line, and which values each kind of line accepts. */
#include "sim/plan/values.h"
#include "sim/plan/vocabulary.h"
#include "sim/scenario/programs.h"
#include "sim/plan/preemptions.h"
#include "sim/plan/file_words.h"
#include "sim/plan/key_words.h"

#include <stdlib.h>

/* The links of a partition fill VALUE_CUT and the values after it, with 16 bits per endpoint. */
#define LINK_BITS      16u
#define LINKS_PER_WORD 4u
#define LINK_WORDS     (VALUE_CUT_4 - VALUE_CUT + 1)
static_assert(OCTO_SIM_NODES_MAX + 1 == LINK_WORDS * LINKS_PER_WORD, "every endpoint has a place");

/* ---- Plans ----------------------------------------------------------------------------------- */

void octo_plan_free(struct octo_plan *plan)
{
    free(plan->lines);
    free(plan->data);
    plan->lines = NULL;
    plan->data = NULL;
    plan->count = plan->capacity = 0;
    plan->data_size = plan->data_capacity = 0;
}

bool octo_plan_named(struct octo_plan *plan, const char *scenario)
{
    const size_t length = strlen(scenario);

    if (length >= sizeof plan->scenario || strpbrk(scenario, "#\r\n") != NULL ||
        (length > 0 && strchr(" \t", scenario[length - 1]) != NULL))
        return false;
    memcpy(plan->scenario, scenario, length + 1);
    return true;
}

bool octo_plan_add(struct octo_plan *plan, const struct octo_plan_line *line)
{
    if (plan->count == plan->capacity) {
        const uint32_t capacity = plan->capacity == 0 ? 64 : 2 * plan->capacity;
        struct octo_plan_line *lines = realloc(plan->lines, capacity * sizeof *lines);
        if (lines == NULL)
            return false;
        plan->lines = lines;
        plan->capacity = capacity;
    }
    plan->lines[plan->count++] = *line;
    return true;
}

bool octo_plan_copy(struct octo_plan *plan, const struct octo_plan *from)
{
    *plan = *from;
    plan->capacity = from->count + 1;
    plan->data_capacity = from->data_size + 1;
    plan->lines = malloc(plan->capacity * sizeof *plan->lines);
    plan->data = malloc(plan->data_capacity);
    if (plan->lines == NULL || plan->data == NULL) {
        octo_plan_free(plan);
        return false;
    }
    if (from->count > 0)
        memcpy(plan->lines, from->lines, from->count * sizeof *from->lines);
    if (from->data_size > 0)
        memcpy(plan->data, from->data, from->data_size);
    return true;
}

uint32_t plan_operations(const struct octo_plan *plan)
{
    uint32_t count = 0;

    for (uint32_t i = 0; i < plan->count; i++)
        count += plan->lines[i].key.purpose == OCTO_PLAN_OP;
    return count;
}

uint32_t plan_commands(const struct octo_plan *plan)
{
    return options_kind(&plan->options)->generates_operations ? 0 : plan_operations(plan);
}

uint64_t plan_hash(const struct octo_plan *plan)
{
    uint64_t hash = plan->data_size == 0 ? 0 : octo_hash(plan->data, plan->data_size, 0);

    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *line = &plan->lines[i];
        const uint64_t what = (uint64_t)line->none << 8 | line->fault;
        hash = octo_mix(hash ^ octo_key_hash(what, &line->key) ^ octo_mix(line->bits));
        if (line->timed)
            hash = octo_mix(hash ^ ~line->at_ns);
        for (uint32_t k = 0; k < OCTO_PLAN_LINE_VALUES && line->names[k] != VALUE_UNUSED; k++)
            hash = octo_mix(octo_mix(hash + line->names[k]) ^ line->values[k]);
    }
    return hash;
}

/* ---- The values of a line -------------------------------------------------------------------- */

const struct plan_value_info *plan_value_info(enum plan_value value)
{
    static const struct plan_value_info infos[] = {
#define PLAN_VALUE_INFO(symbol, name, type, least, most) \
    [VALUE_##symbol] = {name, PLAN_TYPE_##type, least, most},
        PLAN_VALUES(PLAN_VALUE_INFO)
#undef PLAN_VALUE_INFO
    };

    octo_assert(value > VALUE_UNUSED);
    octo_assert(value < VALUE_COUNT);
    return &infos[value];
}

/* Returns the position of the value, or else the first unused one. Used positions come first. */
static uint32_t position_of(const struct octo_plan_line *line, enum plan_value name)
{
    uint32_t at = 0;

    while (at < OCTO_PLAN_LINE_VALUES && line->names[at] != name && line->names[at] != VALUE_UNUSED)
        at++;
    return at;
}

bool plan_line_has(const struct octo_plan_line *line, enum plan_value name)
{
    const uint32_t at = position_of(line, name);
    return at < OCTO_PLAN_LINE_VALUES && line->names[at] == name;
}

uint64_t plan_line_value(const struct octo_plan_line *line, enum plan_value name)
{
    return plan_line_has(line, name) ? line->values[position_of(line, name)] : VALUE_ABSENT;
}

/* Only a partition with `aim=` has more values than a line holds. Its last links are those of n12
 * to n15. If it has any of them, it does without `leader=`. */
void plan_line_set(struct octo_plan_line *line, enum plan_value name, uint64_t value)
{
    if (position_of(line, name) == OCTO_PLAN_LINE_VALUES)
        plan_line_unset(line, plan_line_value(line, VALUE_CUT_4) == 0 ? VALUE_CUT_4 : VALUE_LEADER);
    const uint32_t at = position_of(line, name);

    octo_assert(at < OCTO_PLAN_LINE_VALUES); /* no form accepts more */
    line->names[at] = (uint8_t)name;
    line->values[at] = value;
}

void plan_line_unset(struct octo_plan_line *line, enum plan_value name)
{
    if (!plan_line_has(line, name))
        return;
    for (uint32_t at = position_of(line, name); at + 1 < OCTO_PLAN_LINE_VALUES; at++) {
        line->names[at] = line->names[at + 1];
        line->values[at] = line->values[at + 1];
    }
    line->names[OCTO_PLAN_LINE_VALUES - 1] = VALUE_UNUSED;
}

void plan_line_links(const struct octo_plan_line *line, uint16_t links[OCTO_SIM_NODES_MAX + 1])
{
    for (uint32_t from = 0; from <= OCTO_SIM_NODES_MAX; from++) {
        const enum plan_value name = (enum plan_value)(VALUE_CUT + from / LINKS_PER_WORD);
        const uint64_t word = plan_line_has(line, name) ? plan_line_value(line, name) : 0;
        links[from] = (uint16_t)(word >> from % LINKS_PER_WORD * LINK_BITS);
    }
}

void plan_line_set_links(struct octo_plan_line *line, const uint16_t links[OCTO_SIM_NODES_MAX + 1])
{
    uint64_t words[LINK_WORDS] = {0};

    for (uint32_t from = 0; from <= OCTO_SIM_NODES_MAX; from++)
        words[from / LINKS_PER_WORD] |= (uint64_t)links[from] << from % LINKS_PER_WORD * LINK_BITS;
    for (uint32_t i = 0; i < LINK_WORDS; i++)
        plan_line_set(line, (enum plan_value)(VALUE_CUT + i), words[i]);
}

struct plan_bytes plan_line_bytes(const uint8_t *data, const struct octo_plan_line *line,
                                  enum plan_value name)
{
    const uint64_t value = plan_line_value(line, name);

    octo_assert(value != VALUE_ABSENT);
    if ((uint32_t)value == 0)
        return (struct plan_bytes){(const uint8_t *)"", 0};
    return (struct plan_bytes){data + (value >> 32), (uint32_t)value};
}

bool plan_line_set_bytes(struct octo_plan *plan, struct octo_plan_line *line, enum plan_value name,
                         const void *bytes, uint32_t size)
{
    const uint64_t needed = (uint64_t)plan->data_size + size;

    if (needed > OCTO_PLAN_DATA_MAX)
        return false;
    if (needed > plan->data_capacity) {
        uint8_t *data = realloc(plan->data, 2 * needed);
        if (data == NULL)
            return false;
        plan->data = data;
        plan->data_capacity = (uint32_t)(2 * needed);
    }
    if (size > 0)
        memcpy(plan->data + plan->data_size, bytes, size);
    plan_line_set(line, name, (uint64_t)plan->data_size << 32 | size);
    plan->data_size += size;
    return true;
}

/* ---- Forms ----------------------------------------------------------------------------------- */

#define V(symbol) (1ull << VALUE_##symbol)

static struct plan_form form(uint64_t accepted, const char *words)
{
    return (struct plan_form){.accepted = accepted, .words = words};
}

static struct plan_form timed_form(const struct octo_plan_line *line)
{
    struct plan_form timed = {.accepted = 0};

    if (line->none)
        return timed;
    if (plan_line_is_wait(line))
        return (struct plan_form){V(TRIGGER) | V(FROM) | V(LEADER), V(TRIGGER), NULL, false};
    if (line->key.purpose == OCTO_DECIDE_CRASH)
        timed = (struct plan_form){.required = V(DOWN), .accepted = V(AGAIN) | V(MAJORITY)};
    else if (line->key.purpose == OCTO_DECIDE_PARTITION)
        timed.required = V(CUT) | V(FOR);
    else if (line->key.purpose == OCTO_DECIDE_ACTION)
        timed = (struct plan_form){.required = V(NAME), .accepted = V(NODE)};
    else if (line->key.purpose == OCTO_DECIDE_RELEASE)
        timed = (struct plan_form){V(DOWN), V(HOW), "rollback upgrade", false};
    else if (line->key.purpose == OCTO_DECIDE_CLIENT_FAULT)
        timed = (struct plan_form){0, V(HOW) | V(FOR), "kill pause partition", false};
    else if (line->key.purpose == OCTO_DECIDE_CLOCK)
        timed.required = V(STEP);
    else if (line->key.purpose == OCTO_DECIDE_NETWORK)
        timed = (struct plan_form){
            V(FOR) | V(DOWN) | V(CONNECTIONS) | V(SIZE) | V(SEED), V(HOW),
            "connection-lost connection-cut link-slow address-change connection-reset", false};
    else if (line->fault == OCTO_FAULT_DISK_WIPE)
        timed.required = V(DOWN);
    else if (line->fault == OCTO_FAULT_DISK_SWAP)
        timed.required = V(DOWN) | V(OTHER_DOWN);
    else if (line->fault == OCTO_FAULT_DISK_ROT || line->fault == OCTO_FAULT_DISK_ROT_DOUBLE)
        timed = (struct plan_form){V(SEED), V(HOW), "flip garbage zero old truncate", false};
    else if (line->fault == OCTO_FAULT_DISK_UNREADABLE)
        timed.accepted |= V(SEED);
    else
        timed.required = V(FOR);
    if (line->fault == OCTO_FAULT_POWER_LOSS)
        timed.accepted |= V(LOSES);
    timed.accepted |= timed.required | V(LEADER) | V(AIM);
    return timed;
}

/* The words of `how=` are in the order of the answers in vfs/vfs.h. */
static struct plan_form disk_form(uint8_t chance)
{
    switch (chance) {
    case OCTO_CHANCE_LATENCY:
        return form(V(TAKES) | V(STALL) | V(DELAY), NULL);
    case OCTO_CHANCE_WRITE_ERROR:
        return form(V(HOW), "nothing-written partly-written short-write");
    case OCTO_CHANCE_SYNC_ERROR:
        return form(V(HOW), "pages-dropped pages-never-durable");
    case OCTO_CHANCE_CRASH_SECTOR:
        return form(V(HOW) | V(SIZE) | V(SEED), "lost kept torn garbage");
    case OCTO_CHANCE_CRASH_ENTRY:
        return form(V(HOW), "lost kept");
    case OCTO_CHANCE_CRASH_SIZE:
        return form(V(HOW), "consistent zero-filled old-size");
    case OCTO_CHANCE_MISDIRECTED_WRITE:
    case OCTO_CHANCE_MISDIRECTED_READ:
        return form(V(SECTORS), NULL);
    default:
        return form(0, NULL);
    }
}

static struct plan_form crash_form(uint8_t detail)
{
    switch (detail) {
    case OCTO_CRASH_AGAIN:
        return form(V(HOW) | V(DOWN), "kill power-loss");
    case OCTO_CRASH_TERMINATED:
        return form(V(AFTER) | V(HOW) | V(DOWN), "once twice");
    case OCTO_CRASH_FORMAT:
    case OCTO_CRASH_ELECTED:
    case OCTO_CRASH_TRUNCATED:
    case OCTO_CRASH_MOMENT:
        return form(V(AFTER) | V(DOWN), NULL);
    default:
        return (struct plan_form){.random = detail != OCTO_CRASH_OUTLASTS};
    }
}

struct plan_form plan_form_of(const struct octo_plan_line *line)
{
    static const uint64_t accepted[OCTO_DECISION_COUNT] = {
        [OCTO_DECIDE_MESSAGE_LATENCY] = V(TAKES),
        [OCTO_DECIDE_MESSAGE_DELAYED] = V(DELAY) | V(FROM),
        [OCTO_DECIDE_MESSAGE_LOST] = V(FROM),
        [OCTO_DECIDE_CLOCK] = V(OFFSET) | V(DRIFT) | V(STEP),
        [OCTO_DECIDE_CLIENT_COMMAND] = V(COMMAND) | V(BYTES) | V(MALFORMED) | V(RESULT),
        [OCTO_DECIDE_CLIENT_TARGET] = V(NODE),
        [OCTO_DECIDE_CLIENT_THINK] = V(DELAY),
        [OCTO_DECIDE_CLIENT_CRASH] = V(AFTER),
        [OCTO_DECIDE_CLIENT_DUPLICATE] = V(DELAY),
        [OCTO_DECIDE_LULL] = V(OPERATIONS),
        [OCTO_DECIDE_SETTING] = V(VALUE),
    };

    if (line->key.purpose == OCTO_PLAN_OP)
        return form(V(NODE) | V(READ) | V(REPEAT) | V(SLOT) | V(ID) | V(TIMEOUT) |
                        accepted[OCTO_DECIDE_CLIENT_COMMAND],
                    NULL);
    if (line->timed)
        return timed_form(line);
    switch (line->key.purpose) {
    case OCTO_DECIDE_DISK:
        return disk_form(line->key.detail);
    case OCTO_DECIDE_CRASH:
        return crash_form(line->key.detail);
    case OCTO_DECIDE_CRASH_AT_IO:
        return form(V(HOW) | V(DOWN), "before after");
    case OCTO_DECIDE_AIMED:
        return form(V(HOW) | V(NODE) | V(AFTER) | V(FOR),
                    "power-loss kill pause isolate cut-link slow-disk full-disk");
    case OCTO_DECIDE_FILE_KEPT:
        return form(V(HOW) | V(SEED), "whole torn zeros garbage");
    case OCTO_DECIDE_FILE_FAULT:
        return form(V(SEED) | V(FROM), NULL);
    case OCTO_DECIDE_IO_FAULT:
        return (struct plan_form){V(HOW) | V(OPERATIONS) | V(FROM), V(HOW), IO_FAULT_WORDS, false};
    case OCTO_DECIDE_PREEMPTION:
        if (plan_key_names_function(&line->key))
            return (struct plan_form){V(HOW) | V(STEPS) | V(DELAY) | V(IN) | V(CALLER) | V(FROM),
                                      V(IN) | V(DELAY), "stall yield late store process", false};
        return form(V(HOW) | V(STEPS) | V(DELAY), "stall yield late store process");
    case OCTO_DECIDE_OPEN:
        return form(V(HOW), "refused unreadable");
    case OCTO_DECIDE_LOOK_UP:
        return form(V(HOW) | V(DELAY), "fails slow obsolete failover");
    case OCTO_DECIDE_STAGE:
        return (struct plan_form){V(OPERATIONS) | V(OUTSIDE) | V(NODES), 0, NULL, true};
    case OCTO_DECIDE_STEP: /* The words are in the order of enum octo_sim_action. */
        return form(
            V(HOW) | V(NODES) | V(FOR) | V(AIM),
            "kill power-loss start restart pause cut cut-one-way heal fill-disk hang-disk "
            "fail-disk slow-disk step-clock upgrade erase-disk terminate rollback run damage "
            "network");
    case OCTO_DECIDE_BRANCH:
    case OCTO_DECIDE_CONNECTION_RESET:
        return (struct plan_form){.accepted = V(FROM), .random = !plan_key_is_call(&line->key)};
    case OCTO_DECIDE_MESSAGE_DUPLICATED: /* These happen or do not, and have no parameters. */
    case OCTO_DECIDE_CLIENT_READ:
    case OCTO_DECIDE_CLIENT_TOLD:
    case OCTO_DECIDE_CLIENT_OPENS:
    case OCTO_DECIDE_CLIENT_CLOSES:
    case OCTO_DECIDE_FILE_LOST:
        return form(0, NULL);
    default:
        octo_assert(line->key.purpose < OCTO_DECISION_COUNT);
        return accepted[line->key.purpose] != 0
                   ? form(accepted[line->key.purpose], NULL)
                   : vocabulary_form(line->key.purpose, line->key.detail);
    }
}
