#include "sim/faults/timed.h"

#include "sim/decisions/table.h"
#include "sim/faults/schedule.h"

/* ---- When the next line is due --------------------------------------------------------------- */

static const struct plan_entry *entry_next(const struct octo_world *world)
{
    const struct octo_world_plan *const plan = world->plan;

    return plan != NULL && plan->faults_done < plan->fault_count ? &plan->faults[plan->faults_done]
                                                                 : NULL;
}

/* A wait is due when it is given up. A run has its own limit for a cluster that does not serve. */
static octo_time_ns next_due(const struct octo_world *world)
{
    const struct plan_entry *const entry = entry_next(world);

    if (entry == NULL)
        return OCTO_NEVER;
    const octo_time_ns branch = world->plan->branches.lines_until;
    octo_time_ns due = plan_shifted(world->plan, entry->line.at_ns);
    if (timed_awaits(world, EVENT_SERVING) && world->swarm.origin_ns == OCTO_NEVER)
        due = OCTO_NEVER;
    else if (plan_line_is_wait(&entry->line) && !timed_awaits(world, EVENT_SERVING))
        due += WAIT_PATIENCE_NS;
    return octo_max_u64(due > branch ? branch + 1 : due, world->now);
}

bool timed_is_due(const struct octo_world *world)
{
    return next_due(world) == world->now;
}

octo_time_ns timed_next_ns(const struct octo_world *world)
{
    const struct plan_entry *const entry = entry_next(world);

    return entry != nullptr ? plan_shifted(world->plan, entry->line.at_ns) : OCTO_NEVER;
}

static bool timed_item(const struct octo_world *world, struct octo_item *item)
{
    const struct plan_entry *const entry = entry_next(world);

    return entry != NULL && next_due(world) != OCTO_NEVER &&
           schedule_item_of(world, entry->line.key.purpose, next_due(world), item);
}

void schedule_timed_queue(struct octo_world *world)
{
    struct octo_item item;

    if (timed_item(world, &item))
        world_at(world, item.time, item.kind, item.subject, item.token);
}

void schedule_timed_drop(struct octo_world *world)
{
    struct octo_item item;

    if (timed_item(world, &item))
        queue_remove(world->queue, &item);
}

/* ---- Names ----------------------------------------------------------------------------------- */

bool timed_name_fits(const struct octo_world *world, uint64_t name, octo_node_id id)
{
    bool fits = name != 0 && name <= world->options.node_count && id != 0;

    for (uint32_t i = 0; fits && i < world->roles.count; i++)
        fits = (world->roles.nodes[i] >> name & 1) == (world->roles.nodes[i] >> id & 1);
    for (uint32_t i = 0; fits && i < TARGET_FAMILIES; i++)
        fits = (world->roles.barred[i] >> name & 1) == (world->roles.barred[i] >> id & 1);
    return fits;
}

static void name_give(struct octo_world *world, uint64_t name, octo_node_id id)
{
    uint8_t *const nodes = world->plan->course.nodes;

    if (!timed_name_fits(world, name, id) || nodes[name] == id)
        return;
    const uint8_t other = plan_name_of(world->plan, id);
    nodes[other] = nodes[name];
    nodes[name] = (uint8_t)id;
    text_request(world, id, "named", "is n%u of the plan, and n%u is its n%u", (unsigned)name,
                 nodes[other], other);
}

/* Names the leader as a line says, and returns the line with the nodes of the run. */
static struct octo_plan_line line_renamed(struct octo_world *world,
                                          const struct octo_plan_line *given)
{
    const struct octo_world_plan *const plan = world->plan;
    struct octo_plan_line line = *given;
    uint16_t named[OCTO_SIM_NODES_MAX + 1], links[OCTO_SIM_NODES_MAX + 1] = {0};

    name_give(world, plan_line_value(given, VALUE_LEADER), host_leader(world));
    line.key.actor = plan_node(plan, line.key.actor);
    line.key.target = plan_node(plan, line.key.target);
    if (plan_line_has(given, VALUE_NODE))
        plan_line_set(&line, VALUE_NODE, plan_node(plan, plan_line_value(given, VALUE_NODE)));
    if (!plan_line_has(given, VALUE_CUT))
        return line;
    plan_line_links(given, named);
    for (uint32_t from = 0; from <= OCTO_SIM_NODES_MAX; from++) {
        for (uint32_t to = 0; to <= OCTO_SIM_NODES_MAX; to++)
            links[plan_node(plan, from)] |=
                (uint16_t)((named[from] >> to & 1) << plan_node(plan, to));
    }
    plan_line_unset(&line, VALUE_LEADER);
    plan_line_set_links(&line, links);
    return line;
}

/* ---- Waits ----------------------------------------------------------------------------------- */

bool timed_awaits(const struct octo_world *world, enum event_kind kind)
{
    return world->plan != NULL && world->plan->trigger.kind == kind &&
           world->plan->next_wait == world->plan->faults_done;
}

/* The recording has the times and the nodes of the run. */
static void wait_record(const struct octo_world *world, const struct octo_plan_line *given,
                        octo_node_id id)
{
    const struct octo_world_plan *const plan = world->plan;
    const octo_time_ns from = octo_max_u64(
        plan->course.listens_ns,
        plan_line_has(given, VALUE_FROM) ? plan_shifted(plan, plan_line_from(given)) : 0);
    struct octo_plan_line line =
        plan_timed_line(OCTO_DECIDE_WAIT, 0, given->key.actor != 0 ? id : 0);
    struct trigger trigger = plan->trigger;
    char text[PLAN_PATTERN_BYTES];

    line.at_ns = world->now + trigger.delay_ns;
    if (from != 0)
        plan_line_set(&line, VALUE_FROM, from);
    if (plan_line_has(given, VALUE_LEADER) && host_leader(world) != 0)
        plan_line_set(&line, VALUE_LEADER, host_leader(world));
    (void)plan_line_text(plan->data, given, VALUE_TRIGGER, text);
    if ((trigger.nodes >> id & 1) == 0) {
        trigger.nodes = 1u << id;
        trigger_write(&trigger, text, sizeof text);
    }
    (void)plan_record_line(&line);
    plan_record_text(VALUE_TRIGGER, text);
}

static void wait_end(struct octo_world *world, octo_time_ns delay)
{
    struct octo_world_plan *const plan = world->plan;

    plan->course.follows = true;
    plan->course.plan_ns = plan->faults[plan->faults_done++].line.at_ns;
    plan->course.run_ns = world->now + delay;
    plan->course.matches = 0;
    plan_wait_find(world);
    world->engine->injector->moved(world);
}

static void wait_fire(struct octo_world *world, const struct octo_plan_line *line,
                      const struct node_event *event)
{
    char text[TRIGGER_TEXT_BYTES];

    event_describe(event, text);
    if (event->kind != EVENT_SERVING)
        text_request(world, event->node, "trigger", "of the plan: %s", text);
    if (plan_recorder() != NULL)
        wait_record(world, line, event->node);
    name_give(world, plan_line_value(line, VALUE_LEADER), host_leader(world));
    name_give(world, line->key.actor, event->node);
    wait_end(world, world->plan->trigger.delay_ns);
}

bool timed_listen(struct octo_world *world, const struct node_event *event, uint32_t rank)
{
    struct octo_world_plan *const plan = world->plan;
    struct node_event named = *event;
    struct octo_item item;

    if (!timed_awaits(world, event->kind) || plan_branched(world))
        return false;
    const struct octo_plan_line *const line = &plan->faults[plan->faults_done].line;
    named.node = plan_name_of(plan, event->node);
    if (plan_clock(world) < plan_line_from(line) ||
        (line->key.actor != 0 && !timed_name_fits(world, line->key.actor, event->node)) ||
        !trigger_fires(&plan->trigger, &named, rank, &plan->course.matches))
        return false;
    schedule_timed_drop(world);
    wait_fire(world, line, event);
    if (world->schedule.timed) /* A line has caused the event, and the next ones follow it. */
        return true;
    if (timed_is_due(world) && timed_item(world, &item))
        world_put_off(world, world->now, &item);
    else
        schedule_timed_queue(world);
    return true;
}

bool timed_wait_missed(const struct octo_world *world, char why[OCTO_PLAN_ERROR_BYTES])
{
    const struct octo_world_plan *const plan = world->plan;
    char text[PLAN_PATTERN_BYTES];

    if (plan == NULL || (plan->course.missed == 0 && plan->next_wait == plan->fault_count))
        return false;
    const uint32_t index = plan->course.missed != 0 ? plan->course.missed - 1 : plan->next_wait;
    (void)snprintf(why, OCTO_PLAN_ERROR_BYTES, "no node reached \"%.230s\"",
                   plan_line_text(plan->data, &plan->faults[index].line, VALUE_TRIGGER, text));
    return true;
}

/* A cluster that served before the line listened still does. */
static void wait_expire(struct octo_world *world, const struct plan_entry *entry)
{
    struct plan_course *const course = &world->plan->course;
    char why[OCTO_PLAN_ERROR_BYTES];

    if (timed_awaits(world, EVENT_SERVING)) {
        wait_fire(world, &entry->line, &(struct node_event){.kind = EVENT_SERVING});
        return;
    }
    if (course->missed == 0 && timed_wait_missed(world, why)) {
        course->missed = world->plan->faults_done + 1;
        plan_stale(world, entry, "%s", why);
        text_request(world, 0, "missed", "a wait (%s)", why);
    }
    course->listens_ns = world->now;
    wait_end(world, 0);
}

/* ---- Faults ---------------------------------------------------------------------------------- */

static bool is_crash_target(const struct octo_world *world, octo_node_id id)
{
    const enum octo_sim_target target = world->options.tuning.crash_target;

    if (target == OCTO_SIM_TARGET_LEADER || target == OCTO_SIM_TARGET_FOLLOWER)
        return (id == host_leader(world)) == (target == OCTO_SIM_TARGET_LEADER);
    for (octo_node_id other = 1; other <= world->options.node_count; other++) {
        if (other != id && (world->plan->course.crashed >> other & 1) != 0 &&
            (target == OCTO_SIM_TARGET_SAME ||
             (target == OCTO_SIM_TARGET_TURN && !world->hosts[other].up)))
            return false;
    }
    return true;
}

/* The kinds `majority-crash` and `crash-at-io` ignore such a target. */
uint8_t timed_limits_exceeded(const struct octo_world *world, const struct octo_plan_line *line,
                              octo_node_id id)
{
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    const bool targeted =
        line->key.purpose == OCTO_DECIDE_CRASH && !plan_line_has(line, VALUE_MAJORITY) &&
        !(line->fault == OCTO_FAULT_POWER_LOSS && world->swarm.on[OCTO_FAULT_CRASH_AT_IO]);
    uint8_t limits = 0;

    if (tuning_has(tuning, OCTO_TUNE_FAULTS_FROM) && world->now < world->swarm.faults_from_ns)
        limits |= LIMIT_FROM;
    if (tuning_has(tuning, OCTO_TUNE_FAULTS_TO) && world->now >= world->swarm.faults_to_ns)
        limits |= LIMIT_TO;
    if (targeted && !is_crash_target(world, id))
        limits |= LIMIT_CRASH_TARGET;
    return limits;
}

/* Returns whether the line had an effect. */
static bool timed_inject(struct octo_world *world, const struct plan_entry *entry)
{
    const bool follows = world->plan->course.follows;
    const struct octo_plan_line renamed = follows ? line_renamed(world, &entry->line) : entry->line;
    const struct octo_plan_line *const line = &renamed;
    const octo_node_id leader = host_leader(world);

    if (line->none) {
        plan_injected(world, line);
        return false;
    }
    if (follows ? world_healed(world) : world_faults_off(world)) {
        plan_stale(world, entry, "no faults are injected at that time");
        return false;
    }
    if (!follows && plan_line_has(line, VALUE_LEADER) &&
        plan_line_value(line, VALUE_LEADER) != leader)
        plan_stale(world, entry, leader == 0 ? "there is no leader" : "the leader is n%u", leader);
    world->plan->course.exceeded |= timed_limits_exceeded(world, line, line->key.actor);
    if (line->key.purpose == OCTO_DECIDE_CRASH && line->key.actor <= OCTO_SIM_NODES_MAX)
        world->plan->course.crashed |= (uint16_t)(1u << line->key.actor);
    world->schedule.injected = false;
    if (line->key.actor > world->options.node_count && line->key.actor < OCTO_ACTOR_CLIENT) {
        plan_stale(world, entry, "the cluster has no such node");
    } else if (world->engine->injector != NULL) {
        const char *const obstacle = world->engine->injector->line(world, line);
        if (obstacle == NULL)
            return true;
        if (strcmp(obstacle, OBSTACLE_EXITED) == 0)
            return false;
        plan_stale(world, entry, "the fault had no effect: %s", obstacle);
    } else if (operator_decides((enum octo_decision)line->key.purpose) ||
               line->fault == OCTO_FAULT_TERMINATE) {
        plan_stale(world, entry, "the fault had no effect: only programs have it");
    } else {
        schedule_inject(world, line);
    }
    if (!world->schedule.injected)
        plan_stale(world, entry, "the fault had no effect: %s",
                   line->key.purpose == OCTO_DECIDE_DAMAGE
                       ? "the fault budget forbids it, or the sector holds no data"
                       : "the node was already down or paused");
    return world->schedule.injected;
}

void schedule_timed_inject(struct octo_world *world)
{
    struct octo_world_plan *const plan = world->plan;
    bool majority = false;

    if (!timed_is_due(world))
        return;
    world->schedule.timed = true;
    while (timed_is_due(world)) {
        const struct plan_entry *const entry = &plan->faults[plan->faults_done];
        if (plan_branched(world)) {
            plan->faults_done = plan->fault_count;
            plan_wait_find(world);
            world->engine->injector->moved(world);
        } else if (plan_line_is_wait(&entry->line)) {
            wait_expire(world, entry);
        } else {
            plan->faults_done++;
            majority |= timed_inject(world, entry) && plan_line_has(&entry->line, VALUE_MAJORITY);
        }
    }
    if (majority)
        crash_majority_count(world);
    world->schedule.timed = false;
    schedule_timed_queue(world);
}
