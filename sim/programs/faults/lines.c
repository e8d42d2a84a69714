/* This turns the timed lines of a plan into faults, and faults into such lines. */
#include "sim/engine/registry.h"
#include "sim/decisions/table.h"
#include "sim/programs/faults/faults.h"

#define NO_KIND OCTO_FAULT_COUNT

/* A line and a fault of one row are the same. */
static const struct form {
    enum octo_decision purpose;
    enum octo_sim_action action;
    enum octo_fault first, last; /* the range of `fault=` */
    enum plan_value length;
    uint64_t how;
} FORMS[] = {
    {OCTO_DECIDE_CRASH, OCTO_SIM_STOP, OCTO_FAULT_KILL, OCTO_FAULT_KILL, VALUE_DOWN, 0},
    {OCTO_DECIDE_CRASH, OCTO_SIM_POWER_LOSS, OCTO_FAULT_POWER_LOSS, OCTO_FAULT_POWER_LOSS,
     VALUE_DOWN, 0},
    {OCTO_DECIDE_CRASH, OCTO_SIM_TERMINATE, OCTO_FAULT_TERMINATE, OCTO_FAULT_TERMINATE, VALUE_DOWN,
     0},
    {OCTO_DECIDE_PAUSE, OCTO_SIM_PAUSE, OCTO_FAULT_PAUSE, OCTO_FAULT_PAUSE, VALUE_FOR, 0},
    {OCTO_DECIDE_PARTITION, OCTO_SIM_CUT, OCTO_FAULT_PARTITION_SYMMETRIC,
     OCTO_FAULT_PARTITION_CLIENTS, VALUE_FOR, 0},
    {OCTO_DECIDE_DAMAGE, OCTO_SIM_FILL, OCTO_FAULT_DISK_FULL, OCTO_FAULT_DISK_FULL, VALUE_FOR, 0},
    {OCTO_DECIDE_DAMAGE, OCTO_SIM_SLOW, OCTO_FAULT_DISK_SLOW, OCTO_FAULT_DISK_SLOW, VALUE_FOR, 0},
    {OCTO_DECIDE_DAMAGE, OCTO_SIM_ERASE_LOG, OCTO_FAULT_DISK_WIPE, OCTO_FAULT_DISK_WIPE, VALUE_DOWN,
     0},
    {OCTO_DECIDE_DAMAGE, OCTO_SIM_DAMAGE, OCTO_FAULT_DISK_ROT, OCTO_FAULT_DISK_UNREADABLE,
     VALUE_UNUSED, 0},
    {OCTO_DECIDE_ACTION, OCTO_SIM_RUN, NO_KIND, NO_KIND, VALUE_UNUSED, VALUE_ABSENT},
    {OCTO_DECIDE_RELEASE, OCTO_SIM_ROLL_BACK, NO_KIND, NO_KIND, VALUE_DOWN, 0},
    {OCTO_DECIDE_RELEASE, OCTO_SIM_UPGRADE, NO_KIND, NO_KIND, VALUE_DOWN, 1},
    {OCTO_DECIDE_CLIENT_FAULT, OCTO_SIM_STOP, NO_KIND, NO_KIND, VALUE_FOR, 0},
    {OCTO_DECIDE_CLIENT_FAULT, OCTO_SIM_PAUSE, NO_KIND, NO_KIND, VALUE_FOR, 1},
    {OCTO_DECIDE_CLIENT_FAULT, OCTO_SIM_CUT, NO_KIND, NO_KIND, VALUE_FOR, 2},
    {OCTO_DECIDE_NETWORK, OCTO_SIM_NETWORK, NO_KIND, NO_KIND, VALUE_UNUSED, 0},
    {OCTO_DECIDE_NETWORK, OCTO_SIM_NETWORK, NO_KIND, NO_KIND, VALUE_UNUSED, 1},
    {OCTO_DECIDE_NETWORK, OCTO_SIM_NETWORK, NO_KIND, NO_KIND, VALUE_FOR, 2},
    {OCTO_DECIDE_NETWORK, OCTO_SIM_NETWORK, NO_KIND, NO_KIND, VALUE_DOWN, 3},
    {OCTO_DECIDE_NETWORK, OCTO_SIM_NETWORK, NO_KIND, NO_KIND, VALUE_FOR, PLAN_HOW_RESET},
    {OCTO_DECIDE_CLOCK, OCTO_SIM_CLOCK, NO_KIND, NO_KIND, VALUE_UNUSED, VALUE_ABSENT},
};
#define FORMS_END (FORMS + sizeof FORMS / sizeof FORMS[0])

/* ---- Reading --------------------------------------------------------------------------------- */

static const struct form *form_of_line(const struct octo_plan_line *line)
{
    for (const struct form *form = FORMS; form < FORMS_END; form++) {
        if (form->purpose == line->key.purpose &&
            (form->first == NO_KIND ? form->how == plan_line_value(line, VALUE_HOW)
                                    : line->fault >= form->first && line->fault <= form->last))
            return form;
    }
    return NULL;
}

static bool action_read(const struct octo_world *world, const struct octo_plan_line *line,
                        struct fault *fault)
{
    const struct programs_cluster *const cluster = &run_of(world)->programs->cluster;
    const uint32_t named =
        plan_line_has(line, VALUE_NODE) ? 1u << plan_line_value(line, VALUE_NODE) : 0;
    char name[PLAN_PATTERN_BYTES];

    (void)plan_line_text(world->plan->data, line, VALUE_NAME, name);
    for (; fault->number < cluster->action_count; fault->number++) {
        if (strcmp(cluster->actions[fault->number].name, name) != 0)
            continue;
        fault->node = operator_target(world, action_targets(world, fault->number, named, true), 0);
        return true;
    }
    return false;
}

static uint64_t value_or_zero(const struct octo_plan_line *line, enum plan_value name)
{
    return plan_line_has(line, name) ? plan_line_value(line, name) : 0;
}

static enum programs_fault network_kind_of(uint64_t how)
{
    return how == PLAN_HOW_RESET ? PROGRAMS_CONNECTION_RESET
                                 : (enum programs_fault)(PROGRAMS_FIRST_NETWORK_FAULT + how);
}

static void network_read(const struct octo_plan_line *line, struct fault *fault)
{
    fault->network =
        (struct network_fault){.kind = network_kind_of(plan_line_value(line, VALUE_HOW)),
                               .peer = line->key.target,
                               .connections = (uint32_t)value_or_zero(line, VALUE_CONNECTIONS),
                               .size = (uint32_t)value_or_zero(line, VALUE_SIZE)};
    fault->bits = value_or_zero(line, VALUE_SEED);
    if (fault->network.kind < PROGRAMS_LINK_SLOW)
        fault->length_ns = 0;
    if (fault->network.kind == PROGRAMS_CONNECTION_RESET) {
        fault->kind = OCTO_FAULT_CONNECTION_RESET;
        fault->length_ns = value_or_zero(line, VALUE_FOR);
    }
}

const char *line_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    const struct form *const form = form_of_line(line);
    char text[PLAN_PATTERN_BYTES];

    if (form == NULL)
        return "programs do not support it";
    struct fault fault = {.origin = FROM_PLAN,
                          .action = form->action,
                          .kind = form->first != NO_KIND ? (enum octo_fault)line->fault : NO_KIND,
                          .length_ns = FAULT_RESTART_NS,
                          .majority = plan_line_has(line, VALUE_MAJORITY),
                          .sector = line};
    if (line->key.actor > OCTO_ACTOR_CLIENT)
        fault.client = line->key.actor - OCTO_ACTOR_CLIENT;
    else
        fault.node = line->key.actor;
    if (form->length != VALUE_UNUSED && plan_line_has(line, form->length))
        fault.length_ns = plan_line_value(line, form->length);
    (void)snprintf(fault.aim, sizeof fault.aim, "%.127s",
                   plan_line_text(world->plan->data, line, VALUE_AIM, text));
    if (plan_line_has(line, VALUE_LOSES))
        fault.loses = plan_line_text(world->plan->data, line, VALUE_LOSES, text);
    if (form->purpose == OCTO_DECIDE_PARTITION)
        plan_line_links(line, fault.links);
    if (form->purpose == OCTO_DECIDE_NETWORK)
        network_read(line, &fault);
    if (form->purpose == OCTO_DECIDE_CLOCK) {
        fault.step_ns = (int64_t)plan_line_value(line, VALUE_STEP);
        fault.length_ns = 0;
    }
    if (form->purpose == OCTO_DECIDE_ACTION && !action_read(world, line, &fault))
        return "the scenario lacks its action";
    return fault_inject(world, &fault);
}

/* The node and the downtime follow from the line's random bits. */
void line_terminate(struct octo_world *world, uint64_t tick)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_ENGINE, .detail = ENGINE_RESTART, .identity = {tick}};
    uint64_t bits;

    if (world_faults_off(world) || !world_chance(world, &key, 0, false, &bits))
        return;
    const struct fault fault = {.origin = FROM_DECISION,
                                .action = OCTO_SIM_TERMINATE,
                                .kind = OCTO_FAULT_TERMINATE,
                                .node = node_pick(roles_allowed(world, TARGET_CRASH),
                                                  host_leader(world), 500000, octo_mix(bits + 1)),
                                .length_ns = crash_down(world, octo_mix(bits + 2))};
    if (node_can_terminate(world, fault.node))
        (void)fault_inject(world, &fault);
}

/* ---- Recording ------------------------------------------------------------------------------- */

void line_aim_record(const char *aim)
{
    if (*aim != '\0')
        plan_record_text(VALUE_AIM, aim);
}

static bool form_fits(const struct form *form, const struct fault *fault)
{
    if (form->action != fault->action)
        return false;
    return form->purpose == OCTO_DECIDE_NETWORK
               ? network_kind_of(form->how) == fault->network.kind
               : (form->purpose == OCTO_DECIDE_CLIENT_FAULT) == (fault->client != 0);
}

static void network_write(const struct fault *fault, struct octo_plan_line *line)
{
    line->key.target = fault->network.peer;
    if (fault->length_ns == 0) /* A reset need not repeat. */
        plan_line_unset(line, VALUE_FOR);
    if (fault->network.connections != 0)
        plan_line_set(line, VALUE_CONNECTIONS, fault->network.connections);
    if (fault->network.size != 0)
        plan_line_set(line, VALUE_SIZE, fault->network.size);
    else if (fault->network.kind == PROGRAMS_CONNECTION_CUT)
        plan_line_set(line, VALUE_SEED, fault->bits);
}

void line_record(const struct octo_world *world, const struct fault *fault)
{
    const struct form *form = FORMS;

    if (plan_recorder() == NULL)
        return;
    while (!form_fits(form, fault)) {
        form++;
        octo_assert(form < FORMS_END);
    }
    struct octo_plan_line line =
        plan_timed_line(form->purpose, form->first != NO_KIND ? fault->kind : 0,
                        fault->client != 0 ? OCTO_ACTOR_CLIENT + fault->client : fault->node);
    if (fault->action == OCTO_SIM_DAMAGE) {
        line = *fault->sector;
        plan_line_unset(&line, VALUE_LEADER);
        plan_line_unset(&line, VALUE_AIM);
    } else if (fault->action == OCTO_SIM_RUN) {
        line.key.actor = 0;
        plan_line_set(&line, VALUE_NODE, fault->node);
    } else if (fault->action == OCTO_SIM_CLOCK) {
        plan_line_set(&line, VALUE_STEP, (uint64_t)fault->step_ns);
    } else {
        if (form->length != VALUE_UNUSED)
            plan_line_set(&line, form->length, octo_min_u64(fault->length_ns, PLAN_DURATION_MAX));
        if (form->first == NO_KIND)
            plan_line_set(&line, VALUE_HOW, form->how);
    }
    if (form->purpose == OCTO_DECIDE_PARTITION)
        plan_line_set_links(&line, fault->links);
    if (form->purpose == OCTO_DECIDE_NETWORK)
        network_write(fault, &line);
    if (fault->majority)
        plan_line_set(&line, VALUE_MAJORITY, 1);
    if (host_leader(world) != 0)
        plan_line_set(&line, VALUE_LEADER, host_leader(world));
    line.at_ns = world->now;
    (void)plan_record_line(&line);
    if (fault->action == OCTO_SIM_RUN)
        plan_record_text(VALUE_NAME, run_of(world)->programs->cluster.actions[fault->number].name);
    if (fault->loses != NULL)
        plan_record_text(VALUE_LOSES, fault->loses);
    line_aim_record(fault->aim);
}
