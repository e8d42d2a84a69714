/* This checks, records, counts and applies each fault of programs (injector.h). */
#include "sim/faults/schedule.h"
#include "sim/programs/faults/avoid.h"
#include "sim/programs/faults/faults.h"
#include "sim/world/trace_ends.h"

#define LONG_NS (60 * OCTO_SECOND) /* With `long-outage`, such a fault adds to `recovery`. */
#define FLAPS   6u                 /* A flapping partition has this many periods. */

enum fault_kind fault_kind_of(const struct fault *fault)
{
    if (fault->action == OCTO_SIM_NETWORK)
        return programs_fault_kind(fault->network.kind);
    if (fault->client != 0)
        return programs_fault_kind(client_fault_kind(fault));
    if (fault->kind != OCTO_FAULT_COUNT)
        return fault_kind_counted(fault->kind);
    return fault->action == OCTO_SIM_CLOCK       ? FAULT_KIND_CLOCK_STEP
           : fault->action == OCTO_SIM_UPGRADE   ? FAULT_KIND_UPGRADE
           : fault->action == OCTO_SIM_ROLL_BACK ? FAULT_KIND_ROLLBACK
           : fault->action == OCTO_SIM_RUN       ? FAULT_KIND_ACTION
                                                 : FAULT_KIND_NONE;
}

enum fault_class fault_class_of(const struct octo_world *world, const struct fault *fault)
{
    const bool checks =
        fault->action == OCTO_SIM_RUN &&
        run_of(world)->programs->cluster.actions[fault->number].effect == ACTION_CHECKS;

    return checks ? FAULT_CLASS_NONE : fault_rows[fault_kind_of(fault)].in_class;
}

/* ---- Obstacles ------------------------------------------------------------------------------- */

bool fault_is_used_up(const struct octo_world *world, enum octo_fault kind)
{
    const uint64_t beyond = kind < OCTO_FAULT_COUNT ? world->options.tuning.most_faults[kind] : 0;

    return beyond != 0 && world->faults[kind] + steps_ahead(world, kind) + 1 >= beyond;
}

bool fault_is_ruled_out(const struct octo_world *world, enum octo_fault kind)
{
    const struct octo_sim_options *const options = &world->options;

    if (kind == OCTO_FAULT_COUNT)
        return false;
    if ((kind == OCTO_FAULT_POWER_LOSS || kind == OCTO_FAULT_CRASH_AT_IO) &&
        run_of(world)->programs->texts[PROGRAMS_POWER_LOSSES] != NULL)
        return !programs_enable(options, kind);
    return options->tuning.kinds[kind] == OCTO_SIM_KIND_OFF;
}

/* This is for the faults that only programs have. The action for `check-episodes` is no fault. */
static bool request_is_off(const struct octo_world *world, const struct fault *fault)
{
    const struct programs_cluster *const cluster = &run_of(world)->programs->cluster;

    for (enum programs_fault own = 0; own < PROGRAMS_FAULT_COUNT; own++) {
        if (programs_fault_kind(own) == fault_kind_of(fault))
            return cluster->faults[own].kind == OCTO_SIM_KIND_OFF;
    }
    return fault->action == OCTO_SIM_RUN &&
           cluster->actions[fault->number].effect != ACTION_CHECKS &&
           cluster->actions[fault->number].request.kind == OCTO_SIM_KIND_OFF;
}

/* A fault in a file operation has begun by now, so search.c has checked it there. A scenario that
 * turns `majority-crash` on asks for its kills too. */
static bool is_forbidden(const struct octo_world *world, const struct fault *fault)
{
    if (fault->origin == FROM_STEP || fault->origin == FROM_PLAN ||
        (fault->origin == FROM_DECISION &&
         node_of(world, fault->node)->computer == COMPUTER_FAILING))
        return false;
    if (request_is_off(world, fault) ||
        (fault->majority && fault_is_ruled_out(world, OCTO_FAULT_MAJORITY_CRASH)))
        return true;
    return fault_is_ruled_out(world, fault->kind) &&
           !(fault->majority && fault->kind == OCTO_FAULT_KILL &&
             world->options.tuning.kinds[OCTO_FAULT_MAJORITY_CRASH] == OCTO_SIM_KIND_ON);
}

static const char *stop_obstacle(const struct octo_world *world, const struct fault *fault)
{
    const struct node *const node = node_of(world, fault->node);

    if (fault->origin <= FROM_PLAN && !host_may_crash(world, fault->node))
        return "the scenario spares the node";
    if (node->state != NODE_DOWN || fault->held ||
        (fault->action == OCTO_SIM_POWER_LOSS && node->computer == COMPUTER_ON))
        return NULL;
    if (world->hosts[fault->node].held)
        return "the node is a spare";
    const bool covered = world->now + fault->length_ns <= node->down_until;
    if (covered && node->excuse == EXIT_DISK_ERROR &&
        node->exited_at >= run_of(world)->computers[fault->node].started)
        return OBSTACLE_EXITED;
    return covered ||
                   (fault->origin == FROM_STEP && steps_affect(world, fault->node, OCTO_SIM_STOP))
               ? "the node was already down"
               : NULL;
}

static const char *pause_obstacle(const struct octo_world *world, const struct fault *fault)
{
    const bool extends = world->now + fault->length_ns > world->hosts[fault->node].paused_until;

    if (node_of(world, fault->node)->state == NODE_DOWN)
        return "the node was already down";
    return host_is_paused(world, fault->node) && !extends ? "the node was already paused" : NULL;
}

static bool cuts_a_link(const struct octo_world *world, const struct fault *fault)
{
    uint32_t receivers = 0;

    for (octo_node_id id = 0; id <= world->options.node_count; id++)
        receivers |= fault->links[id];
    return (receivers & ((2u << world->options.node_count) - 1)) != 0;
}

const char *fault_obstacle(const struct octo_world *world, const struct fault *fault)
{
    const uint32_t of_disks =
        1u << OCTO_SIM_POWER_LOSS | 1u << OCTO_SIM_FILL | 1u << OCTO_SIM_DAMAGE;
    const uint32_t of_operator = 1u << OCTO_SIM_UPGRADE | 1u << OCTO_SIM_ROLL_BACK |
                                 1u << OCTO_SIM_RUN | 1u << OCTO_SIM_ERASE_LOG;
    const bool step = fault->origin == FROM_STEP;
    const octo_node_id id = fault->node;

    octo_assert(id <= world->options.node_count);
    if (is_forbidden(world, fault))
        return "the scenario turns it off";
    if (fault->origin == FROM_POLICY && fault_is_used_up(world, fault->kind))
        return "'require' allows no more";
    if (fault->origin == FROM_POLICY && node_status(world, id).obstacle != NULL)
        return node_status(world, id).obstacle;
    if (fault->action == OCTO_SIM_NETWORK)
        return network_obstacle(world, fault);
    if (fault->client != 0)
        return step || client_can_suffer(world, fault->client - 1)
                   ? NULL
                   : "the scenario lacks the client, or that was not ready";
    if ((of_disks >> fault->action & 1) != 0 && !programs_have_disks(&world->options))
        return "the nodes have no simulated disks; add the line 'file-system any'";
    if ((of_operator >> fault->action & 1) != 0 && !step && run_of(world)->phase != PHASE_WORK)
        return "the cluster did not serve yet";
    switch (fault->action) {
    case OCTO_SIM_STOP:
    case OCTO_SIM_RESTART:
    case OCTO_SIM_POWER_LOSS:
    case OCTO_SIM_TERMINATE:
        return stop_obstacle(world, fault);
    case OCTO_SIM_PAUSE:
        return pause_obstacle(world, fault);
    case OCTO_SIM_CUT:
        return step || cuts_a_link(world, fault) ? NULL : "the cluster has no such link";
    case OCTO_SIM_UPGRADE:
    case OCTO_SIM_ROLL_BACK:
        return step || (release_may_change(world, id) &&
                        node_of(world, id)->upgraded != (fault->action == OCTO_SIM_UPGRADE))
                   ? NULL
                   : "the node was not ready, or 'stop-budget' forbids it";
    case OCTO_SIM_ERASE_LOG:
        if (world->hosts[id].held)
            return "the node is a spare";
        return erase_allowed(world, 1u << id) ? NULL : "the fault budget forbids it";
    case OCTO_SIM_RUN:
        return (action_targets(world, fault->number, 1u << id, !step) >> id & 1) != 0
                   ? NULL
                   : "the action or its node was not ready";
    case OCTO_SIM_DAMAGE:
        return step || programs_survive(&world->options, fault->kind)
                   ? NULL
                   : "the scenario does not ask for such damage";
    case OCTO_SIM_CLOCK:
        return clock_obstacle(world, fault);
    case OCTO_SIM_HANG:
    case OCTO_SIM_ACTION_COUNT:
        return "programs do not support it";
    case OCTO_SIM_START:
    case OCTO_SIM_HEAL:
    case OCTO_SIM_MUTE:
    case OCTO_SIM_FILL:
    case OCTO_SIM_FAIL:
    case OCTO_SIM_SLOW:
    case OCTO_SIM_NETWORK:
        break;
    }
    return NULL;
}

/* ---- Links ----------------------------------------------------------------------------------- */

static bool link_is_cut(const struct link_faults *link, octo_time_ns now)
{
    return now < link->until ||
           (now < link->flaps_until && (now - link->flaps_from) / link->period_ns % 2 == 0);
}

/* The world's schedule holds the union, so that the end of a step leaves those links cut. */
void links_update(struct octo_world *world)
{
    struct octo_schedule *const schedule = &world->schedule;

    schedule->partition_active = false;
    for (octo_node_id from = 0; from <= world->options.node_count; from++) {
        const uint32_t before = schedule->links[from];
        schedule->links[from] = 0;
        for (octo_node_id to = 0; to <= world->options.node_count; to++) {
            const bool cut = link_is_cut(&run_of(world)->cluster->links[from][to], world->now);
            schedule->links[from] |= (uint16_t)((uint32_t)cut << to);
            if (cut || (before >> to & 1) != 0)
                network_cut(world, from, to, cut || (world->steps.cuts[from] >> to & 1) != 0);
        }
        schedule->partition_active |= schedule->links[from] != 0;
    }
    schedule->partition_cut = schedule->partition_active;
}

static void links_restore(struct octo_world *world)
{
    memset(run_of(world)->cluster->links, 0, sizeof run_of(world)->cluster->links);
    links_update(world);
}

static void partition_apply(struct octo_world *world, const struct fault *fault)
{
    struct octo_schedule *const schedule = &world->schedule;
    const bool flaps = fault->kind == OCTO_FAULT_PARTITION_FLAPPING;
    const octo_time_ns until = world->now + fault->length_ns;
    const octo_time_ns period = flaps ? fault->length_ns / FLAPS + 1 : fault->length_ns;

    for (octo_node_id from = 0; from <= world->options.node_count; from++) {
        for (uint32_t rest = fault->links[from]; rest != 0; rest &= rest - 1) {
            struct link_faults *const link =
                &run_of(world)->cluster->links[from][__builtin_ctz(rest)];
            if (flaps)
                *link = (struct link_faults){octo_max_u64(link->until, link->flaps_until),
                                             world->now, until, period};
            else
                link->until = octo_max_u64(link->until, until);
        }
    }
    links_update(world);
    /* The trace takes the links of this one fault from the schedule. */
    memcpy(schedule->links, fault->links, sizeof schedule->links);
    schedule->partition_shape = (uint8_t)fault->kind;
    record_period(world, (struct fault_period){fault->kind, fault->node, fault->length_ns,
                                               .until_ns = until});
    links_update(world);
    for (octo_time_ns at = world->now + period; at < until; at += period)
        world_at(world, at, OCTO_ITEM_SCHEDULE, 0, WHAT_HEAL);
    world_at(world, until, OCTO_ITEM_SCHEDULE, 0, WHAT_HEAL);
}

/* ---- Nodes and disks ------------------------------------------------------------------------- */

static void stop_apply(struct octo_world *world, const struct fault *fault)
{
    const octo_node_id id = fault->node;
    const struct node *const node = node_of(world, id);
    const bool power_loss = fault->action == OCTO_SIM_POWER_LOSS;

    if (node->state != NODE_DOWN && fault->action == OCTO_SIM_TERMINATE) {
        record_fault(world, fault->kind, id, 0, world->hosts[id].incarnation);
        node_terminate(world, id, fault->held ? 1 : fault->length_ns);
        return;
    }
    if (fault->loses != NULL && node->computer != COMPUTER_OFF)
        linux_volume(run_of(world)->model, id)->loses = fault->loses;
    if (node->state != NODE_DOWN) {
        host_crash(world, id, power_loss, fault->kind);
    } else if (power_loss && node->computer == COMPUTER_ON) {
        record_fault(world, fault->kind, id, 0, world->hosts[id].incarnation);
        world->hosts[id].powerless = true;
        node_stop(world, id, true);
    } else if (world->hosts[id].incarnation > 0) {
        harms_add(world, id, HARM_STOP, world->now);
        output_trace(world, id, "down", "is down already, and is kept down");
    }
    if (!fault->held)
        node_keep_down(world, id, fault->length_ns);
}

/* The world reads the links and disks that steps hold from world->steps. */
static void period_apply(struct octo_world *world, const struct fault *fault)
{
    const octo_time_ns until = fault->length_ns != 0 ? world->now + fault->length_ns : 0;

    if (fault->held) {
        world->schedule.partition_shape = OCTO_FAULT_COUNT;
        record_period(world, (struct fault_period){fault->kind, fault->node, until,
                                                   .step = fault->number + 1});
    } else if (fault->action == OCTO_SIM_CUT) {
        partition_apply(world, fault);
    } else {
        octo_time_ns *const end = fault->action == OCTO_SIM_FILL
                                      ? &world->budget.full_until[fault->node]
                                      : &world->budget.slow_until[fault->node];
        record_period(world, (struct fault_period){fault->kind, fault->node, fault->length_ns,
                                                   .until_ns = until});
        *end = octo_max_u64(*end, until);
    }
}

static void fault_apply(struct octo_world *world, const struct fault *fault)
{
    const struct octo_sim_step *const step = &world->options.tuning.steps[fault->number];
    const octo_node_id id = fault->node;

    switch (fault->action) {
    case OCTO_SIM_STOP:
    case OCTO_SIM_RESTART:
    case OCTO_SIM_POWER_LOSS:
    case OCTO_SIM_TERMINATE:
        stop_apply(world, fault);
        return;
    case OCTO_SIM_START:
        if ((step->whom & OCTO_SIM_NODE(id)) != 0)
            spare_start(world, id);
        host_start(world, id);
        return;
    case OCTO_SIM_PAUSE:
        world->hosts[id].paused = false; /* This pause outlasts any other. */
        host_pause(world, id, world->now + fault->length_ns);
        return;
    case OCTO_SIM_CUT:
    case OCTO_SIM_MUTE:
    case OCTO_SIM_FILL:
    case OCTO_SIM_FAIL:
    case OCTO_SIM_SLOW:
        period_apply(world, fault);
        return;
    case OCTO_SIM_CLOCK:
        clock_apply(world, fault);
        return;
    case OCTO_SIM_UPGRADE:
    case OCTO_SIM_ROLL_BACK:
        release_change(world, id, fault->action == OCTO_SIM_UPGRADE, fault->length_ns);
        return;
    case OCTO_SIM_ERASE_LOG:
        record_fault(world, fault->kind, id, 0, world->hosts[id].incarnation);
        node_erase(world, id, fault->length_ns);
        return;
    case OCTO_SIM_RUN:
        action_begin(world, fault->number, id);
        return;
    case OCTO_SIM_DAMAGE:
        event_tell(world, &(struct node_event){.kind = EVENT_ROT, .node = id});
        return;
    case OCTO_SIM_NETWORK:
        network_apply(world, fault);
        return;
    case OCTO_SIM_HEAL:
    case OCTO_SIM_HANG:
    case OCTO_SIM_ACTION_COUNT:
        return;
    }
}

const char *fault_inject(struct octo_world *world, const struct fault *fault)
{
    const char *const obstacle = fault_obstacle(world, fault);

    if (obstacle != NULL)
        return obstacle;
    if (avoid_prevents(world, fault))
        return "it would lead to a known defect";
    /* Only the attempt shows whether a mapped file has unsynced stores. */
    if (fault->action == OCTO_SIM_DAMAGE && !damage_apply(world, fault))
        return "the sector holds no data that is synced";
    avoid_note(world, fault);
    clues_length(world, fault->action, fault->client == 0 ? fault->node : 0, fault->length_ns);
    if (fault->origin <= FROM_PLAN) { /* The others count as decisions. */
        (void)world_admits(world, fault_class_of(world, fault), false);
        line_record(world, fault);
    }
    if (fault->aim[0] != '\0')
        output_trace(world, fault->node, "aim", "%s", fault->aim);
    if (run_of(world)->programs->has_long_outages && fault->length_ns >= LONG_NS)
        run_of(world)->cluster->outage_ns =
            octo_max_u64(run_of(world)->cluster->outage_ns, fault->length_ns);
    if (fault->client != 0 && fault->action != OCTO_SIM_NETWORK)
        client_fault_apply(world, fault);
    else
        fault_apply(world, fault);
    nodes_check(world);
    search_follow(world, fault);
    return NULL;
}

void injector_heal(struct octo_world *world, uint32_t nodes)
{
    links_restore(world);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if ((nodes >> id & 1) == 0)
            continue;
        node_of(world, id)->down_until = 0;
        node_start_if_due(world, id);
    }
    client_faults_heal(world);
}
