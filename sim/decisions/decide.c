/* Decisions under a plan, and the recorder. */
#include "sim/plan/fault_classes.h"
#include "sim/world/guard.h"
#include "sim/base/host_memory.h"
#include "sim/decisions/table.h"
#include "sim/plan/key_words.h"

/* If a run failed before its healing phase, a replay that does not fail continues for this long. */
#define AFTER_BREAK_NS (2 * OCTO_SECOND)

static _Thread_local struct octo_plan *recorder;
static _Thread_local struct plan_settings *settings;
_Thread_local void (*plan_key_asked)(const struct octo_key *key);

/* The latest decision. world_value returns its values. */
static _Thread_local struct {
    const struct plan_entry *entry; /* NULL: the plan gives no values */
    uint32_t recorded;              /* index in the recording, or PLAN_NO_LINE */
} current;

/* Whether the seed of a branch decides. The swarm configuration and the permanent fault are looked
 * up again during a run, but were decided before it. */
static bool is_branched(const struct octo_world *world, const struct octo_key *key)
{
    return world->plan != NULL && world->now > world->plan->branches.lines_until &&
           key->purpose != OCTO_DECIDE_DRAWING && key->purpose != OCTO_DECIDE_STAGE;
}

/* An error may come between two waits of one instant, so there the order of the lines decides. */
static bool is_listening(const struct octo_world *world, const struct plan_entry *entry)
{
    const struct octo_world_plan *const plan = world->plan;
    const struct plan_entry *const wait = &plan->faults[plan->next_wait];
    const octo_time_ns from = plan_line_from(&entry->line);

    if (entry->line.key.purpose == OCTO_DECIDE_IO_FAULT && plan->next_wait < plan->fault_count &&
        from == wait->line.at_ns && entry->number < wait->number)
        return plan_shifted(plan, from) <= world->now;
    return plan_due(plan, from) <= world->now;
}

/* A line that floats takes the first message of its link from its time on, or the nth operation on
 * its file. It takes a call on a connection only if it names that. */
static struct plan_slot *slot_find(const struct octo_world *world, struct octo_key key)
{
    const struct octo_world_plan *const plan = world->plan;
    struct plan_slot *found = NULL;

    if (plan->course.follows && key.purpose != OCTO_DECIDE_PREEMPTION &&
        key.purpose != OCTO_DECIDE_DRAWING) {
        key.actor = plan_name_of(plan, key.actor);
        key.target = key.purpose != OCTO_DECIDE_DISK ? plan_name_of(plan, key.target) : key.target;
    }
    if (plan_key_asked != NULL)
        plan_key_asked(&key);
    for (uint32_t i = 0; i < plan->floating_count; i++) {
        struct plan_slot *const slot = &plan->floating[i];
        const struct octo_key *const own = &slot->entry->line.key;
        if (slot->matched || own->purpose != key.purpose || own->actor != key.actor ||
            own->target != key.target ||
            (own->detail != key.detail && (own->detail != 0 || plan_key_is_call(&key))) ||
            (own->identity[0] != 0 && own->identity[0] != key.identity[0]) ||
            !is_listening(world, slot->entry))
            continue;
        if (++slot->hits >= own->identity[1] && found == NULL)
            found = slot;
    }
    return found != NULL ? found : plan_slot_of(plan, &key);
}

/* Begins a decision. Returns the plan's line for the key, or NULL if it has none. */
static const struct plan_slot *plan_asked(struct octo_world *world, const struct octo_key *key)
{
    current.entry = NULL;
    current.recorded = PLAN_NO_LINE;
    if (world->plan == NULL || is_branched(world, key))
        return NULL;
    struct plan_slot *slot = slot_find(world, *key);
    if (slot->name == 0)
        return NULL;
    slot->matched = true;
    slot->matched_ns = world->now;
    current.entry = slot->entry;
    return slot;
}

/* ---- The calm base --------------------------------------------------------------------------- */

/* The default bits for decisions that are not faults: the first alternative of a choice, or the
 * shortest delay. Values that must differ between nodes or operations are a constant derived from
 * the key. */
static uint64_t calm_bits(const struct octo_key *key)
{
    switch (key->purpose) {
    case OCTO_DECIDE_CLIENT_COMMAND:
        return key->detail == OCTO_COMMAND_REDIS ? 0 : octo_base_seeded(0, key);
    case OCTO_DECIDE_JITTER:
        return octo_base_seeded(0, key);
    case OCTO_DECIDE_CLOCK:
        return 1ull << 63; /* half of the largest offset; no drift */
    case OCTO_DECIDE_DISK:
        return 1; /* only the usual latency; a power loss loses all unsynced data */
    default:
        return 0;
    }
}

bool octo_key_strikes(const struct octo_key *key)
{
    switch ((int)key->purpose) {
    case OCTO_DECIDE_DRAWING:
    case OCTO_DECIDE_MESSAGE_LATENCY:
    case OCTO_DECIDE_JITTER:
    case OCTO_DECIDE_CLOCK:
    case OCTO_DECIDE_CLIENT_COMMAND:
    case OCTO_DECIDE_CLIENT_TARGET:
    case OCTO_DECIDE_CLIENT_THINK:
        return false;
    case OCTO_DECIDE_DISK:
        return key->detail != OCTO_CHANCE_LATENCY;
    default:
        return true;
    }
}

/* ---- Decisions ------------------------------------------------------------------------------- */

static bool base_is_calm(const struct octo_world *world, const struct octo_key *key)
{
    if (world->plan == NULL || world->plan->base == OCTO_BASE_SEEDED || is_branched(world, key))
        return false;
    return world->plan->base == OCTO_BASE_CALM || !octo_key_strikes(key);
}

/* The bits that the seed gives. The schedule seed does not affect the swarm configuration. */
static uint64_t seeded_bits(const struct octo_world *world, const struct octo_key *key)
{
    const bool other = world->plan != NULL && key->purpose != OCTO_DECIDE_DRAWING;
    const uint64_t seed = world->options.seed ^ (other ? world->plan->schedule_seed : 0);

    return octo_base_seeded(is_branched(world, key) ? plan_branch_seed(world, seed) : seed, key);
}

/* Whether a fault occurs only if the plan has a line for it. */
static bool needs_line(const struct octo_world *world, const struct octo_key *key)
{
    return plan_calm(world) && !is_branched(world, key);
}

/* Whether other lines of the recording describe this decision. commands.c records commands. */
static bool recorded_elsewhere(const struct octo_key *key, uint8_t fault)
{
    const enum octo_plan_form form = recorder->form;

    switch (key->purpose) {
    case OCTO_DECIDE_CLIENT_COMMAND:
        return key->detail == 0 || form != OCTO_PLAN_BITS;
    case OCTO_DECIDE_CLIENT_THINK:
        return form == OCTO_PLAN_OPERATIONS && key->detail == 0;
    case OCTO_DECIDE_CLIENT_READ:
        return form == OCTO_PLAN_OPERATIONS && key->target == 0;
    case OCTO_DECIDE_STAGE:
        return false;
    default: /* The fault of a window becomes timed lines: plan_injected. */
        return form == OCTO_PLAN_READABLE && fault != 0;
    }
}

/* If a wait has moved the clock while the line was counting, only the key says the same. */
static void floating_record(const struct octo_world *world, const struct octo_key *key,
                            struct octo_plan_line *line)
{
    const struct octo_plan_line *const given = &current.entry->line;
    const octo_time_ns from = plan_shifted(world->plan, plan_line_from(given));
    const octo_time_ns waited = octo_min_u64(world->plan->course.run_ns, world->now);

    if (given->key.identity[1] > 1 && from < waited) {
        line->key = *key;
        plan_line_unset(line, VALUE_FROM);
        return;
    }
    plan_line_float(line, octo_max_u64(from, waited));
    line->key.identity[1] = given->key.identity[1];
}

static void record(const struct octo_world *world, const struct octo_key *key, uint64_t bits,
                   uint8_t fault)
{
    struct octo_plan_line line = {.key = *key, .bits = bits, .fault = fault};

    if (recorded_elsewhere(key, fault))
        return;
    if (recorder->form == OCTO_PLAN_READABLE) {
        line.readable = true;
        line.bits = plan_form_of(&line).random ? bits : 0;
    } else if (current.entry != NULL) {
        line = current.entry->line;
    }
    if (current.entry != NULL && plan_line_floats(&current.entry->line))
        floating_record(world, key, &line);
    if (fault == 0)
        line.at_ns = world->now; /* a window's fault comes later: see plan_note_affected */
    current.recorded = plan_record_line(&line);
}

void plan_enter(struct octo_world *world)
{
    world->seeded = world->plan == NULL && recorder == NULL;
}

__attribute__((noinline)) static uint64_t decide_planned(struct octo_world *world,
                                                         const struct octo_key *key)
{
    const struct plan_slot *line = plan_asked(world, key);
    const bool swarm = key->purpose == OCTO_DECIDE_DRAWING;
    uint64_t bits;

    if (line != NULL)
        bits = line->bits;
    else if (!swarm && base_is_calm(world, key))
        bits = calm_bits(key);
    else
        bits = seeded_bits(world, key);
    /* The swarm configuration comes from the seed, so only the lines that override it are
     * recorded. */
    if (recorder != NULL &&
        (swarm ? line != NULL : current.entry != NULL || bits != calm_bits(key)))
        record(world, key, bits, 0);
    return bits;
}

uint64_t world_decide(struct octo_world *world, const struct octo_key *key)
{
    octo_assert(key->purpose > OCTO_DECIDE_NONE);
    octo_assert(key->purpose < OCTO_DECISION_COUNT);
    if (world->seeded)
        return octo_base_seeded(world->options.seed, key);
    const struct octo_key copy = *key; /* as in world_chance */
    return decide_planned(world, &copy);
}

/* The class of an error at a file operation and of the last restart follows from a value, so their
 * callers ask. A power loss at the creation of a node may never come, so it counts only then. */
static bool is_admitted(struct octo_world *world, const struct octo_key *key, bool drawn)
{
    const enum fault_class which =
        plan_decision_class(&world->options, &(struct octo_plan_line){.key = *key});

    if (key->purpose == OCTO_DECIDE_CRASH && key->detail == OCTO_CRASH_FORMAT)
        return !drawn || !world_leaves_out(world, which);
    return fault_set_has(FAULT_SET_LAST, which) ||
           world_admits(world, which, drawn && key->purpose != OCTO_DECIDE_STEP);
}

__attribute__((noinline)) bool world_chance_planned(struct octo_world *world,
                                                    const struct octo_key *key, uint32_t ppm,
                                                    bool forced, uint64_t *bits)
{
    const struct plan_slot *line = plan_asked(world, key);
    bool injects = false;

    if (line != NULL) {
        *bits = line->bits;
        injects = !line->none;
    } else if (!needs_line(world, key)) {
        *bits = seeded_bits(world, key);
        injects =
            (forced && !plan_calm(world)) || (octo_strikes(*bits, ppm) && !world->draws_no_fault);
    }
    if (injects && world->options.host == OCTO_SIM_HOST_PROGRAMS)
        injects = is_admitted(world, key, line == NULL);
    if (injects && recorder != NULL)
        record(world, key, *bits, 0);
    return injects;
}

enum plan_answer world_planned(struct octo_world *world, const struct octo_key *key, uint64_t *bits,
                               uint8_t *fault)
{
    const struct plan_entry *const entry = current.entry;
    const uint32_t recorded = current.recorded;
    const struct plan_slot *line = plan_asked(world, key);

    /* An aim has no values, and may come between another decision and those of that one. */
    if (key->purpose == OCTO_DECIDE_AIMED) {
        current.entry = entry;
        current.recorded = recorded;
    }
    if (line != NULL) {
        *bits = line->bits;
        *fault = line->fault;
        return line->none ? PLAN_NOTHING : PLAN_INJECTS;
    }
    if (needs_line(world, key) || world->draws_no_fault)
        return PLAN_NOTHING;
    *bits = seeded_bits(world, key);
    return PLAN_SILENT;
}

void world_planned_record(const struct octo_world *world, const struct octo_key *key, uint64_t bits,
                          uint8_t fault)
{
    if (recorder != NULL)
        record(world, key, bits, fault);
}

void plan_note_affected(const struct octo_world *world, octo_node_id id)
{
    const uint8_t injecting = world->schedule.injecting;

    if (recorder == NULL || recorder->form == OCTO_PLAN_READABLE || injecting == OCTO_DECIDE_NONE ||
        world->schedule.timed)
        return;
    for (uint32_t i = recorder->count; i-- > 0;) {
        struct octo_plan_line *line = &recorder->lines[i];
        if (line->fault == 0 || line->timed || line->key.purpose != injecting)
            continue;
        line->at_ns = world->now;
        line->struck |= (uint16_t)(1u << id);
        return;
    }
}

/* ---- Named values ---------------------------------------------------------------------------- */

const struct plan_entry *plan_current(void)
{
    return current.entry;
}

void plan_resume(struct octo_world *world, const struct octo_key *key)
{
    if (world->seeded)
        return;
    (void)plan_asked(world, key);
    for (uint32_t i = 0; recorder != NULL && i < recorder->count; i++) {
        if (recorder->lines[i].key.purpose == key->purpose) {
            current.recorded = i;
            return;
        }
    }
}

uint64_t plan_value(enum plan_value name, uint64_t drawn)
{
    const struct octo_plan_line *line = current.entry != NULL ? &current.entry->line : NULL;
    uint64_t value = drawn;

    /* A line with named values has a stall only if it says so. */
    if (line != NULL &&
        (plan_line_has(line, name) || (name == VALUE_STALL && line->names[0] != VALUE_UNUSED)))
        value = plan_line_value(line, name);
    if (current.recorded != PLAN_NO_LINE && recorder->form == OCTO_PLAN_READABLE &&
        (name != VALUE_STALL || value != VALUE_ABSENT))
        plan_line_set(&recorder->lines[current.recorded], name, value);
    return value;
}

uint64_t plan_value_refused(struct octo_world *world, enum plan_value name, uint64_t drawn)
{
    octo_assert(current.entry != NULL);
    plan_stale(world, current.entry, "%s= is outside the limits of this run",
               plan_value_info(name)->name);
    if (current.recorded != PLAN_NO_LINE && recorder->form == OCTO_PLAN_READABLE)
        plan_line_set(&recorder->lines[current.recorded], name, drawn);
    return drawn;
}

/* The loss may follow from the absence of a line, so this blames the latest fault. */
void plan_loss_impossible(struct octo_world *world, const char *path)
{
    const struct octo_world_plan *const plan = world->plan;
    const struct plan_entry *const entry = current.entry != NULL ? current.entry
                                           : plan->faults_done > 0
                                               ? &plan->faults[plan->faults_done - 1]
                                               : &(struct plan_entry){.number = 0};

    plan_stale(world, entry, "this file system cannot lose or damage that change of %.60s", path);
}

void plan_describe(struct octo_world *world, enum plan_value name, uint64_t value)
{
    if (current.entry != NULL && plan_line_has(&current.entry->line, name) &&
        plan_line_value(&current.entry->line, name) != value)
        plan_stale(world, current.entry, "%s= differs from what the scenario's step did",
                   plan_value_info(name)->name);
    if (current.recorded == PLAN_NO_LINE)
        return;
    plan_line_unset(&recorder->lines[current.recorded], name);
    if (value != VALUE_ABSENT)
        plan_line_set(&recorder->lines[current.recorded], name, value);
}

void plan_injected(struct octo_world *world, const struct octo_plan_line *line)
{
    if (world->schedule.injecting == OCTO_DECIDE_NONE)
        return; /* The fault belongs to a decision that has a line of its own. */
    world->schedule.injected = true;
    if (recorder == NULL || (recorder->form != OCTO_PLAN_READABLE && !world->schedule.timed))
        return;
    const octo_node_id leader = host_leader(world);
    struct octo_plan_line timed = *line;
    timed.at_ns = world->now;
    plan_line_unset(&timed, VALUE_LEADER);
    if (leader != 0 && !line->none)
        plan_line_set(&timed, VALUE_LEADER, leader);
    (void)plan_record_line(&timed);
}

/* ---- Settings -------------------------------------------------------------------------------- */

void plan_settings_list(struct plan_settings *list)
{
    settings = list;
}

uint64_t plan_setting(struct octo_world *world, uint8_t detail, uint64_t drawn, uint64_t least,
                      uint64_t most)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_SETTING, .detail = detail};
    uint64_t value = drawn;

    if (plan_asked(world, &key) != NULL) {
        world_planned_record(world, &key, 0, 0);
        value = plan_value(VALUE_VALUE, drawn);
    }
    if (value != drawn && (value < least || value > most))
        value = plan_value_refused(world, VALUE_VALUE, drawn);
    if (settings != NULL && settings->count < PLAN_SETTINGS_MAX)
        settings->items[settings->count++] = (struct plan_setting){detail, value, least};
    return value;
}

/* ---- Recording ------------------------------------------------------------------------------- */

struct octo_plan *plan_recorder(void)
{
    return recorder;
}

uint32_t plan_record_line(const struct octo_plan_line *line)
{
    octo_wrap_suspended = true;
    const bool added = octo_plan_add(recorder, line);
    octo_wrap_suspended = false;
    host_memory_require(added); /* An incomplete recording would mislead. */
    return recorder->count - 1;
}

void plan_record_text(enum plan_value name, const char *text)
{
    host_memory_require(recorder == NULL ||
                        plan_line_set_bytes(recorder, &recorder->lines[recorder->count - 1], name,
                                            text, (uint32_t)strlen(text)));
}

void octo_plan_record(struct octo_plan *plan)
{
    recorder = plan;
}

void octo_plan_record_end(struct octo_plan *plan, const struct octo_world *world)
{
    struct octo_verdict verdict;

    guard_verdict(world, &verdict);
    plan->options = world->options;
    plan->options.seed = world->start.own_seed;
    plan->options.timing = false;
    (void)snprintf(plan->machine, sizeof plan->machine, "%s", world->program_machine->name);
    plan->base = OCTO_BASE_CALM;
    if (world->options.host == OCTO_SIM_HOST_PROGRAMS) { /* No line records their schedule seed. */
        plan->luck = world->plan != NULL ? world->plan->schedule_seed : 0;
        if (world->plan != NULL)
            branches_record(plan, world);
    }
    plan->quiet_ns = world->quiet ? world->quiet_since : world->now + AFTER_BREAK_NS;
    /* A permanent-fault phase that had not begun never does. */
    plan->stage_ns = world->permanent.begun ? world->permanent.began : plan->quiet_ns;
    if (verdict.property == OCTO_PROPERTY_NON_VACUOUS)
        plan->expect[0] = '\0'; /* a vacuous run is not a failure that a plan can expect */
    else
        octo_sim_signature(&verdict, plan->expect);
    workload_record_end(plan, world, verdict.property);
}
