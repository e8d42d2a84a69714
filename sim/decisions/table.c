/* A world's copy of its plan, and what the run reveals about the plan: which lines never matched,
 * and which did not do what they say. */
#include "sim/decisions/table.h"
#include "sim/faults/timed.h"
#include "sim/workload/generated/op_lines.h"
#include "sim/scenario/programs.h"

#include <stdarg.h>
#include <stdlib.h>

static uint32_t slots_for(uint32_t lines)
{
    uint32_t slots = 16;
    while (slots / 2 < lines)
        slots *= 2;
    return slots;
}

/* Commands are not counted: octo_world_bytes has space for those of every operation. */
size_t octo_plan_room(uint32_t lines)
{
    return octo_align_up(sizeof(struct octo_world_plan) + 2048 +
                             (size_t)slots_for(lines) * sizeof(struct plan_slot) +
                             (size_t)lines * (sizeof(struct plan_entry) + sizeof(struct plan_slot) +
                                              2 * sizeof(struct octo_plan_line)),
                         4096);
}

static bool needs_entry(const struct octo_plan_line *line)
{
    return line->readable || line->timed || line->names[0] != VALUE_UNUSED ||
           line->key.purpose == OCTO_PLAN_OP;
}

static bool entry_command(struct octo_world *world, const uint8_t *data, struct plan_entry *entry)
{
    uint8_t bytes[PLAN_COMMAND_BYTES];
    struct octo_buffer command = {.bytes = bytes, .capacity = sizeof bytes};

    if (plan_line_has(&entry->line, VALUE_BYTES)) {
        entry->command = plan_line_bytes(data, &entry->line, VALUE_BYTES);
        return true;
    }
    if (!plan_line_has(&entry->line, VALUE_COMMAND) ||
        options_kind(&world->options)->generates_operations)
        return true;
    if (!plan_command_find(world->machine, plan_line_bytes(data, &entry->line, VALUE_COMMAND),
                           &command))
        return false;
    uint8_t *kept = octo_arena_alloc(&world->arena, command.size + 1);
    if (kept != NULL)
        memcpy(kept, bytes, command.size);
    entry->command = (struct plan_bytes){kept, command.size};
    return kept != NULL;
}

static int by_time(const void *left, const void *right)
{
    const struct plan_entry *a = left;
    const struct plan_entry *b = right;

    if (a->line.at_ns != b->line.at_ns)
        return a->line.at_ns < b->line.at_ns ? -1 : 1;
    return (a->number > b->number) - (a->number < b->number);
}

/* `others` is the space for the entries that are neither operations nor timed faults. */
static bool lines_install(struct octo_world *world, const struct octo_plan *plan,
                          struct plan_entry *others)
{
    struct octo_world_plan *table = world->plan;
    octo_time_ns until = table->branches.lines_until;

    /* After a wait, only the run shows which lines come before a branch. */
    for (uint32_t i = 0; i < plan->count; i++)
        until = plan_line_is_wait(&plan->lines[i]) ? OCTO_NEVER : until;
    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *line = &plan->lines[i];
        const bool operation = line->key.purpose == OCTO_PLAN_OP;
        struct plan_entry *entry = NULL;
        if (line->key.purpose == OCTO_DECIDE_BRANCH ||
            (!operation && line->timed && line->at_ns > until))
            continue;
        if (needs_entry(line)) {
            entry = operation     ? &table->operations[table->operation_count++]
                    : line->timed ? &table->faults[table->fault_count++]
                                  : others++;
            *entry = (struct plan_entry){.line = *line, .number = i};
            if (!entry_command(world, table->data, entry))
                return false;
            table->has_commands |= entry->command.bytes != NULL;
        }
        if (operation || line->timed)
            continue;
        struct plan_slot *const slot = plan_line_floats(line)
                                           ? &table->floating[table->floating_count++]
                                           : plan_slot_of(table, &line->key);
        *slot = (struct plan_slot){.name = octo_key_hash(0, &line->key) | 1,
                                   .bits = line->bits,
                                   .entry = entry,
                                   .number = i,
                                   .fault = line->fault,
                                   .none = line->none};
    }
    qsort(table->faults, table->fault_count, sizeof *table->faults, by_time);
    plan_wait_find(world);
    return true;
}

static bool source_keep(struct octo_world *world, const struct octo_plan *plan)
{
    struct octo_plan *const source = &world->plan->source;

    if (programs_of(&plan->options) == NULL)
        return true;
    *source = *plan;
    source->data = world->plan->data;
    source->lines = octo_arena_alloc(&world->arena, (plan->count + 1) * sizeof *plan->lines);
    if (source->lines != NULL && plan->count > 0)
        memcpy(source->lines, plan->lines, plan->count * sizeof *plan->lines);
    return source->lines != NULL;
}

bool plan_install(struct octo_world *world, const struct octo_plan *plan)
{
    const uint32_t slots = slots_for(plan->count);
    uint32_t entries = 0, operations = 0, faults = 0, floating = 0;

    for (uint32_t i = 0; i < plan->count; i++) {
        const struct octo_plan_line *line = &plan->lines[i];
        floating += plan_line_floats(line);
        entries += needs_entry(line);
        operations += line->key.purpose == OCTO_PLAN_OP;
        faults += line->key.purpose != OCTO_PLAN_OP && line->timed;
    }
    struct octo_world_plan *table = octo_arena_alloc(&world->arena, sizeof *table);
    struct plan_entry *all = octo_arena_alloc(&world->arena, (entries + 1) * sizeof *all);
    char error[OCTO_PLAN_ERROR_BYTES];
    const bool fits = options_kind(&plan->options)->generates_operations
                          ? op_lines_fit(plan, error)
                          : operations == 0 || operations == plan->options.operations;
    if (table == NULL || all == NULL || !fits)
        return false;
    *table = (struct octo_world_plan){
        .base = plan->base,
        .schedule_seed = plan->luck,
        .quiet_ns = plan->quiet_ns,
        .stage_ns = plan->stage_ns,
        .mask = slots - 1,
        .operations = all,
        .faults = all + operations,
        .stale_line = PLAN_NO_LINE,
    };
    table->slots = octo_arena_alloc(&world->arena, (slots + floating) * sizeof *table->slots);
    table->data = octo_arena_alloc(&world->arena, (size_t)plan->data_size + 1);
    if (table->slots == NULL || table->data == NULL)
        return false;
    table->floating = table->slots + slots;
    for (uint8_t id = 0; id <= OCTO_SIM_NODES_MAX; id++)
        table->course.nodes[id] = id;
    memset(table->slots, 0, slots * sizeof *table->slots);
    if (plan->data_size > 0)
        memcpy(table->data, plan->data, plan->data_size);
    memcpy(table->probes, plan->marks, sizeof table->probes);
    memcpy(table->expect, plan->expect, sizeof table->expect);
    world->plan = table;
    return source_keep(world, plan) && branches_install(world, plan) &&
           lines_install(world, plan, all + operations + faults);
}

bool plan_calm(const struct octo_world *world)
{
    return world->plan != NULL && world->plan->base == OCTO_BASE_CALM;
}

bool plan_wants(const struct octo_world *world, enum octo_mark probe)
{
    return world->plan != NULL && world->plan->probes[probe];
}

octo_time_ns plan_quiet_ns(const struct octo_world *world)
{
    return plan_due(world->plan, world->plan->quiet_ns);
}

octo_time_ns plan_permanent_ns(const struct octo_world *world)
{
    return plan_due(world->plan, world->plan->stage_ns);
}

/* ---- The plan's clock and names -------------------------------------------------------------- */

void plan_wait_find(struct octo_world *world)
{
    struct octo_world_plan *const plan = world->plan;

    plan->next_wait = plan->faults_done;
    while (plan->next_wait < plan->fault_count &&
           !plan_line_is_wait(&plan->faults[plan->next_wait].line))
        plan->next_wait++;
    if (plan->next_wait == plan->fault_count ||
        plan_line_trigger(&world->options, plan->data, &plan->faults[plan->next_wait].line,
                          &plan->trigger) != NULL)
        plan->trigger.kind = EVENT_NONE;
}

static octo_time_ns clock_stop(const struct octo_world_plan *plan)
{
    return plan->next_wait < plan->fault_count ? plan->faults[plan->next_wait].line.at_ns
                                               : OCTO_NEVER;
}

static octo_time_ns time_moved(octo_time_ns time, octo_time_ns from, octo_time_ns to)
{
    return time >= from ? to + octo_min_u64(time - from, OCTO_NEVER - to)
                        : to - octo_min_u64(from - time, to);
}

octo_time_ns plan_clock(const struct octo_world *world)
{
    const struct plan_course *const course = &world->plan->course;

    return octo_min_u64(time_moved(world->now, course->run_ns, course->plan_ns),
                        clock_stop(world->plan));
}

octo_time_ns plan_shifted(const struct octo_world_plan *plan, octo_time_ns time)
{
    return time_moved(time, plan->course.plan_ns, plan->course.run_ns);
}

octo_time_ns plan_due(const struct octo_world_plan *plan, octo_time_ns time)
{
    return time < clock_stop(plan) ? plan_shifted(plan, time) : OCTO_NEVER;
}

uint8_t plan_node(const struct octo_world_plan *plan, uint64_t name)
{
    return name <= OCTO_SIM_NODES_MAX ? plan->course.nodes[name] : (uint8_t)name;
}

uint8_t plan_name_of(const struct octo_world_plan *plan, uint64_t node)
{
    uint8_t name = (uint8_t)node;

    while (plan_node(plan, name) != node)
        name = plan_node(plan, name);
    return name;
}

/* ---- Staleness ------------------------------------------------------------------------------- */

/* Operations are not counted: a run performs all of them unless it fails first. A plan with a
 * branch leaves lines unused on purpose. */
uint32_t octo_world_unmatched(const struct octo_world *world, uint32_t *first)
{
    const struct octo_world_plan *plan = world->plan;
    uint32_t unmatched = 0;

    *first = UINT32_MAX;
    if (plan == NULL || plan->branches.lines_until != OCTO_NEVER)
        return 0;
    for (uint32_t i = 0; i <= plan->mask + plan->floating_count; i++) {
        const struct plan_slot *slot = &plan->slots[i];
        if (slot->name == 0 || slot->matched)
            continue;
        unmatched++;
        *first = (uint32_t)octo_min_u64(*first, slot->number);
    }
    for (uint32_t i = plan->faults_done; i < plan->fault_count; i++) {
        unmatched++;
        *first = (uint32_t)octo_min_u64(*first, plan->faults[i].number);
    }
    return unmatched;
}

void plan_stale(struct octo_world *world, const struct plan_entry *entry, const char *format, ...)
{
    struct octo_world_plan *plan = world->plan;
    va_list values;

    if (plan->stale_line != PLAN_NO_LINE)
        return;
    plan->stale_line = entry->number;
    va_start(values, format);
    (void)vsnprintf(plan->stale_why, sizeof plan->stale_why, format, values);
    va_end(values);
}

bool octo_world_stale(const struct octo_world *world, uint32_t *line,
                      char why[OCTO_PLAN_ERROR_BYTES])
{
    if (world->plan != NULL && world->plan->stale_line != PLAN_NO_LINE) {
        *line = world->plan->stale_line;
        memcpy(why, world->plan->stale_why, OCTO_PLAN_ERROR_BYTES);
        return true;
    }
    if (!world->over || octo_world_unmatched(world, line) == 0)
        return false;
    if (timed_wait_missed(world, why) && world->plan->course.missed == 0)
        *line = world->plan->faults[world->plan->next_wait].number;
    else
        (void)snprintf(why, OCTO_PLAN_ERROR_BYTES, "the line never matched");
    return true;
}
