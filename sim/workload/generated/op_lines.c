#include "sim/workload/generated/op_lines.h"

#include "sim/base/arrays.h"
#include "sim/decisions/table.h"
#include "sim/plan/tries.h"
#include "sim/scenario/programs.h"

#include <inttypes.h>
#include <stdlib.h>

#define LATE_NS (100 * OCTO_MS)

/* Lines name a client as its computer is called, from c1. One without `by=` has c0. */
uint32_t op_line_client(const struct octo_plan_line *line)
{
    octo_assert(line->key.purpose == OCTO_PLAN_OP);
    return line->key.actor > OCTO_ACTOR_CLIENT ? line->key.actor - OCTO_ACTOR_CLIENT - 1 : 0;
}

static uint64_t value_or(const struct octo_plan_line *line, enum plan_value name, uint64_t usual)
{
    return plan_line_has(line, name) ? plan_line_value(line, name) : usual;
}

static uint32_t slot_of(const struct octo_plan_line *line)
{
    return (uint32_t)value_or(line, VALUE_SLOT, 1) - 1;
}

static void value_change(struct octo_plan_line *line, enum plan_value name, uint64_t value)
{
    if (value != 0)
        plan_line_set(line, name, value);
    else
        plan_line_unset(line, name);
}

bool op_line_read(enum generated_kind kind, const uint8_t *data, const struct octo_plan_line *line,
                  struct generated_op *op)
{
    if (!plan_line_has(line, VALUE_COMMAND))
        return false;
    const struct plan_bytes text = plan_line_bytes(data, line, VALUE_COMMAND);
    if (!generated_op_parse(kind, (const char *)text.bytes, text.size, op))
        return false;
    op->node = (octo_node_id)value_or(line, VALUE_NODE, 1);
    op->slot = slot_of(line);
    op->id = (uint32_t)value_or(line, VALUE_ID, 0);
    op->timeout_ms = (uint32_t)((value_or(line, VALUE_TIMEOUT, 0) + OCTO_MS - 1) / OCTO_MS);
    if (op->timeout_ms == 0 && plan_line_has(line, VALUE_TIMEOUT))
        op->timeout_ms = GENERATED_EXPIRED;
    return true;
}

bool op_line_write(struct octo_plan *plan, struct octo_plan_line *line,
                   const struct generated_op *op)
{
    char text[GENERATED_TEXT_BYTES];

    plan_line_set(line, VALUE_NODE, op->node);
    value_change(line, VALUE_SLOT, op->slot != 0 ? op->slot + 1 : 0);
    value_change(line, VALUE_ID, op->id);
    if (op->timeout_ms == GENERATED_EXPIRED)
        plan_line_set(line, VALUE_TIMEOUT, 0);
    else
        value_change(line, VALUE_TIMEOUT, op->timeout_ms * OCTO_MS);
    return plan_line_set_bytes(plan, line, VALUE_COMMAND, text, generated_op_text(op, text));
}

void op_lines_record(const struct octo_world *world, uint32_t client, const struct generated_op *op)
{
    struct octo_plan *const recorder = plan_recorder();
    const struct octo_plan_line line = {
        .key = {.purpose = OCTO_PLAN_OP, .actor = (uint8_t)(OCTO_ACTOR_CLIENT + client + 1)},
        .at_ns = world->now,
        .timed = true,
        .readable = true};

    if (recorder == NULL)
        return;
    const uint32_t index = plan_record_line(&line);
    const bool stored = op_line_write(recorder, &recorder->lines[index], op);
    octo_assert(stored); /* out of memory: an incomplete recording would mislead */
}

/* ---- Checking a plan ------------------------------------------------------------------------- */

/* Returns what is wrong with a line, or NULL. */
static const char *line_flaw(const struct octo_plan *plan, const struct octo_plan_line *line,
                             struct generated_op *op, char text[OCTO_PLAN_ERROR_BYTES])
{
    const struct programs *const programs = programs_of(&plan->options);
    const enum generated_kind kind = programs->workload;

    if (plan_line_has(line, VALUE_BYTES) || plan_line_has(line, VALUE_READ) ||
        plan_line_has(line, VALUE_RESULT) || plan_line_has(line, VALUE_MALFORMED))
        return "it may have only by=, time=, node=, slot=, id=, timeout=, command= and repeat=";
    if (programs->concurrency == 0 && (plan_line_has(line, VALUE_ID) || slot_of(line) != 0))
        return "slot= and id= need the key 'concurrency'";
    if (slot_of(line) >= octo_max_u64(programs->concurrency, 1))
        return "its slot is above the scenario's 'concurrency'";
    if (plan_line_has(line, VALUE_TIMEOUT) && !programs->deadlines)
        return "timeout= needs 'deadlines: on'";
    if (!op_line_read(kind, plan->data, line, op)) {
        (void)snprintf(text, OCTO_PLAN_ERROR_BYTES, "expected %s, and numbers below %" PRId64,
                       generated_op_examples(kind), GENERATED_VALUE_LIMIT);
        return text;
    }
    if (op_line_client(line) >= programs_client_count(&plan->options))
        return "the plan has no such client";
    return op->node > plan->options.node_count ? "the cluster has no such node" : NULL;
}

/* This sorts the numbers. Returns one that occurs twice, or NULL. */
static const int64_t *repeated_find(int64_t *numbers, size_t count)
{
    qsort(numbers, count, sizeof *numbers, int64_compare);
    for (size_t i = 1; i < count; i++) {
        if (numbers[i] == numbers[i - 1])
            return &numbers[i];
    }
    return NULL;
}

static bool ids_fit(const struct octo_plan *plan, int64_t *ids, char error[OCTO_PLAN_ERROR_BYTES])
{
    size_t count = 0;

    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan_line_has(&plan->lines[i], VALUE_ID))
            ids[count++] = (int64_t)plan_line_value(&plan->lines[i], VALUE_ID);
    }
    const int64_t *const twice = repeated_find(ids, count);
    if (twice != NULL)
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES,
                       "two operations of the plan have id=%" PRId64 "; leave it out of one",
                       *twice);
    return twice == NULL;
}

/* `values` has space for every part of every line. */
static bool lines_fit(const struct octo_plan *plan, int64_t *values,
                      char error[OCTO_PLAN_ERROR_BYTES])
{
    char shown[OCTO_PLAN_LINE_BYTES], text[OCTO_PLAN_ERROR_BYTES];
    size_t count = 0;

    for (uint32_t i = 0; i < plan->count; i++) {
        struct generated_op op = {.count = 0};
        const char *const flaw = plan->lines[i].key.purpose == OCTO_PLAN_OP
                                     ? line_flaw(plan, &plan->lines[i], &op, text)
                                     : NULL;
        if (flaw != NULL) {
            plan_line_describe(plan, &plan->lines[i], shown);
            (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "the line '%.100s' is wrong: %.130s",
                           shown, flaw);
            return false;
        }
        for (uint32_t k = 0; k < op.count; k++) {
            if (op.parts[k].writes && op.function != FUNCTION_TRANSFER &&
                !generated_op_removes(&op) && op.parts[k].value != GENERATED_EMPTY &&
                (op.parts[k].value != 0 || programs_workload(&plan->options) != GENERATED_STORE))
                values[count++] = op.parts[k].value;
        }
    }
    const int64_t *const twice = repeated_find(values, count);
    if (twice != NULL)
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES,
                       "the plan writes %" PRId64 " twice, but values have to be unique", *twice);
    return twice == NULL;
}

bool op_lines_fit(const struct octo_plan *plan, char error[OCTO_PLAN_ERROR_BYTES])
{
    int64_t *const values =
        malloc(((size_t)plan_operations(plan) * GENERATED_PARTS_MAX + 1) * sizeof *values);

    (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "out of memory");
    const bool fits =
        values != NULL && lines_fit(plan, values, error) && ids_fit(plan, values, error);
    free(values);
    return fits;
}

/* ---- Following a plan ------------------------------------------------------------------------ */

static uint32_t line_after(const struct octo_world_plan *plan, uint32_t client, uint32_t from)
{
    while (from < plan->operation_count && op_line_client(&plan->operations[from].line) != client)
        from++;
    return from;
}

bool op_lines_begin(struct op_lines *lines, const struct octo_world *world)
{
    if (world->plan == NULL || world->plan->operation_count == 0)
        return false;
    for (uint32_t client = 0; client < GENERATOR_CLIENTS_MAX; client++) {
        lines->next[client] = line_after(world->plan, client, 0);
        for (uint32_t slot = 0; slot < GENERATED_SLOTS_MAX; slot++)
            lines->running[client][slot] = world->plan->operation_count;
    }
    return true;
}

void op_lines_move(struct op_lines *lines, const struct octo_world *world,
                   const struct octo_world_plan *former)
{
    const struct octo_world_plan *const plan = world->plan;

    for (uint32_t client = 0; client < GENERATOR_CLIENTS_MAX; client++) {
        uint32_t next = line_after(plan, client, 0), was[GENERATED_SLOTS_MAX];
        memcpy(was, lines->running[client], sizeof was);
        for (uint32_t slot = 0; slot < GENERATED_SLOTS_MAX; slot++)
            lines->running[client][slot] = plan->operation_count;
        for (uint32_t old = line_after(former, client, 0); old < lines->next[client];
             old = line_after(former, client, old + 1)) {
            octo_assert(next < plan->operation_count);
            const uint32_t slot = slot_of(&former->operations[old].line);
            if (was[slot] == old)
                lines->running[client][slot] = next;
            next = line_after(plan, client, next + 1);
        }
        lines->next[client] = next;
    }
}

octo_time_ns op_lines_due(const struct op_lines *lines, const struct octo_world *world,
                          uint32_t client)
{
    const struct octo_world_plan *const plan = world->plan;
    const uint32_t next = lines->next[client];

    if (next == plan->operation_count)
        return OCTO_NEVER;
    if (plan->operations[next].line.timed)
        return plan_due(plan, plan->operations[next].line.at_ns);
    if (next == 0)
        return 0;
    const struct octo_plan_line *const before = &plan->operations[next - 1].line;
    const uint32_t other = op_line_client(before);
    return lines->next[other] > next - 1 && lines->running[other][slot_of(before)] != next - 1
               ? 0
               : OCTO_NEVER;
}

uint32_t op_lines_slot(const struct op_lines *lines, const struct octo_world *world,
                       uint32_t client)
{
    const uint32_t next = lines->next[client];

    return next < world->plan->operation_count ? slot_of(&world->plan->operations[next].line) : 0;
}

struct generated_op op_lines_peek(const struct op_lines *lines, const struct octo_world *world,
                                  uint32_t client)
{
    struct generated_op op;

    octo_assert(lines->next[client] < world->plan->operation_count);
    const bool read = op_line_read(programs_of(&world->options)->workload, world->plan->data,
                                   &world->plan->operations[lines->next[client]].line, &op);
    octo_assert(read); /* op_lines_fit has accepted the plan. */
    op.node = plan_node(world->plan, op.node);
    return op;
}

void op_lines_take(struct op_lines *lines, const struct octo_world *world, uint32_t client)
{
    struct plan_entry *const entry = &world->plan->operations[lines->next[client]];
    const octo_time_ns due = op_lines_due(lines, world, client);

    entry->began_ns = world->now;
    entry->course = due != 0 && world->now - due > LATE_NS ? OP_BEGUN : OP_BEGUN | OP_ON_TIME;
    lines->running[client][slot_of(&entry->line)] = lines->next[client];
    lines->next[client] = line_after(world->plan, client, lines->next[client] + 1);
}

void op_lines_ended(struct op_lines *lines, const struct octo_world *world, uint32_t client,
                    uint32_t slot)
{
    lines->running[client][slot] = world->plan->operation_count;
}

void op_lines_answered(const struct op_lines *lines, const struct octo_world *world,
                       uint32_t client, uint32_t slot, bool delivered, bool ok)
{
    struct plan_entry *const entry = &world->plan->operations[lines->running[client][slot]];
    struct generated_op op;

    octo_assert(lines->running[client][slot] < world->plan->operation_count);
    if (delivered || ok)
        entry->course |= ok ? OP_DELIVERED | OP_SUCCEEDED : OP_DELIVERED;
    if (ok &&
        op_line_read(programs_workload(&world->options), world->plan->data, &entry->line, &op) &&
        generated_op_writes(&op))
        entry->course |= OP_WRITTEN;
}

void op_lines_cite(const struct octo_world *world, uint32_t client, octo_time_ns began_ns)
{
    for (uint32_t i = 0; world->plan != NULL && i < world->plan->operation_count; i++) {
        struct plan_entry *const entry = &world->plan->operations[i];
        if (entry->began_ns == began_ns && op_line_client(&entry->line) == client)
            entry->course |= OP_CITED;
    }
}
