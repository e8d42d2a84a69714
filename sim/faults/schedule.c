/* The schedule of crashes (crashes.c), partitions and pauses.
 *
 * Virtual time is divided into windows. At the start of each, one decision per family (crash,
 * partition, pause) determines whether a fault occurs, its target and kind, its time within the
 * window and its duration. A crash and its restart are one decision, and so are a partition and its
 * healing. A kind that is on and has not occurred yet is forced, in every window or every second
 * one, so that no run ends before each kind has occurred (finish.c waits for that).
 *
 * A drawn fault is first described as a timed line of a plan, and then injected from that line. The
 * timed lines of a plan are injected by the same functions, so a recording replays exactly. */
#include "sim/world/trace_ends.h"
#include "sim/decisions/table.h"
#include "sim/faults/schedule.h"
#include "sim/faults/timed.h"

#define FLAPS 6u /* approximate number of state changes of a flapping partition */

static const uint8_t crash_kinds[] = {
    OCTO_FAULT_POWER_LOSS,
    OCTO_FAULT_KILL,
    OCTO_FAULT_CRASH_IN_RECOVERY,
    OCTO_FAULT_MAJORITY_CRASH,
};
static const uint8_t partition_kinds[] = {
    OCTO_FAULT_PARTITION_SYMMETRIC, OCTO_FAULT_PARTITION_ONE_WAY, OCTO_FAULT_PARTITION_LEADER,
    OCTO_FAULT_PARTITION_MINORITY,  OCTO_FAULT_PARTITION_BRIDGE,  OCTO_FAULT_PARTITION_FLAPPING,
    OCTO_FAULT_PARTITION_CLIENTS,
};
static const uint8_t pause_kinds[] = {OCTO_FAULT_PAUSE};
static const uint8_t damage_kinds[] = {
    OCTO_FAULT_DISK_FULL,       OCTO_FAULT_DISK_SLOW, OCTO_FAULT_DISK_ROT,
    OCTO_FAULT_DISK_ROT_DOUBLE, OCTO_FAULT_DISK_WIPE, OCTO_FAULT_DISK_SWAP,
    OCTO_FAULT_DISK_UNREADABLE,
};

struct family {
    enum octo_decision purpose;
    enum schedule_what what;
    const uint8_t *kinds;
    uint32_t kind_count;
    uint32_t force_windows; /* bit n: force missing kinds if the window number modulo 2 is n */
};

static const struct family families[] = {
    {OCTO_DECIDE_CRASH, WHAT_CRASH, crash_kinds, sizeof crash_kinds, 1u << 1},
    {OCTO_DECIDE_PARTITION, WHAT_PARTITION, partition_kinds, sizeof partition_kinds, 1u << 0},
    {OCTO_DECIDE_PAUSE, WHAT_PAUSE, pause_kinds, sizeof pause_kinds, 1u << 1},
    {OCTO_DECIDE_DAMAGE, WHAT_DAMAGE, damage_kinds, sizeof damage_kinds, 1u << 0 | 1u << 1},
    {OCTO_DECIDE_ACTION, WHAT_ACTION, NULL, 0, 0}, /* Only programs have these. */
    {OCTO_DECIDE_RELEASE, WHAT_RELEASE, NULL, 0, 0},
    {OCTO_DECIDE_CLIENT_FAULT, WHAT_CLIENT_FAULT, NULL, 0, 0},
};

#define FAMILIES     (sizeof families / sizeof families[0])
#define OWN_FAMILIES 4u

/* In the healing phase, a kind that had no suitable node does not count as missing. */
static bool kind_missing(const struct octo_world *world, uint8_t kind)
{
    return world->swarm.on[kind] &&
           world->faults[kind] < world_required(world, (enum octo_fault)kind) &&
           !(world->quiet && !damage_possible(world, (enum octo_fault)kind));
}

enum octo_fault schedule_missing(const struct octo_world *world)
{
    for (uint32_t i = 0; i < FAMILIES; i++) {
        for (uint32_t k = 0; k < families[i].kind_count; k++) {
            if (kind_missing(world, families[i].kinds[k]))
                return (enum octo_fault)families[i].kinds[k];
        }
    }
    return OCTO_FAULT_COUNT;
}

octo_node_id schedule_leader(struct octo_world *world)
{
    const octo_node_id leader = host_leader(world);
    if (leader != 0)
        world->schedule.leader = leader;
    return world->schedule.leader;
}

/* ---- Windows -----------------------------------------------------------------------------------
 */

/* Picks one of the family's kinds that are on. If `missing` is set, it picks only among those that
 * have not occurred often enough. Returns COUNT if there is none. */
static uint8_t kind_pick(const struct octo_world *world, const struct family *family, bool missing,
                         uint64_t bits)
{
    uint8_t found[8];
    uint32_t count = 0;

    octo_assert(family->kind_count <= sizeof found);
    for (uint32_t k = 0; k < family->kind_count; k++) {
        const uint8_t kind = family->kinds[k];
        const uint64_t required = world_required(world, (enum octo_fault)kind);
        if (world->swarm.on[kind] && (!missing || world->faults[kind] < required))
            found[count++] = kind;
    }
    return count == 0 ? OCTO_FAULT_COUNT : found[octo_range(schedule_part(bits, PART_KIND), count)];
}

/* Returns true if the faults go on only because `crash_cycles` has not been reached. */
static bool crashes_are_overdue(const struct octo_world *world)
{
    return world->now >= world->swarm.faults_end_ns && !schedule_cycles_over(world);
}

static uint32_t family_ppm(const struct octo_world *world, const struct family *family)
{
    if (family->purpose == OCTO_DECIDE_CRASH)
        return crashes_are_overdue(world) ? 1000000 : world->swarm.crash_ppm;
    if (family->purpose == OCTO_DECIDE_DAMAGE)
        return world->swarm.damage_ppm;
    return family->purpose == OCTO_DECIDE_PARTITION ? world->swarm.partition_ppm
                                                    : world->swarm.pause_ppm;
}

/* Returns true if no further window begins before the faults end. */
static bool window_is_last(const struct octo_world *world)
{
    return world->swarm.faults_to_ns - world->now <= world->swarm.window_ns;
}

/* Makes the decision for one family. Returns true if its fault occurs in this window. */
static bool family_decide(struct octo_world *world, const struct family *family, uint64_t *bits,
                          uint8_t *kind)
{
    const uint32_t window = world->schedule.window;
    const struct octo_key key = {.purpose = (uint8_t)family->purpose, .identity = {window, 0}};

    if (kind_pick(world, family, false, 0) == OCTO_FAULT_COUNT)
        return false;
    const enum plan_answer answer = world_planned(world, &key, bits, kind);
    if (answer == PLAN_NOTHING)
        return false;
    if (answer == PLAN_INJECTS) {
        world_planned_record(world, &key, *bits, *kind);
        return true;
    }
    *kind = OCTO_FAULT_COUNT;
    if (!plan_calm(world) && /* A calm plan forces no fault, not even after a branch. */
        ((family->force_windows & 1u << window % 2) != 0 || window_is_last(world)))
        *kind = kind_pick(world, family, true, *bits);
    if (*kind == OCTO_FAULT_COUNT && octo_strikes(*bits, family_ppm(world, family)))
        *kind = kind_pick(world, family, false, *bits);
    if (*kind == OCTO_FAULT_COUNT)
        return false;
    world_planned_record(world, &key, *bits, *kind);
    return true;
}

static bool has_data(const struct octo_world *world, octo_node_id id)
{
    const struct octo_engine_storage *storage = world->engine->storage;

    return world->hosts[id].up && world->hosts[id].ready_seen &&
           (storage->has_data == NULL || storage->has_data(world, id));
}

octo_time_ns schedule_offset(const struct octo_world *world, uint64_t bits)
{
    const uint64_t part_bits = schedule_part(bits, PART_OFFSET);
    const octo_time_ns left = world->swarm.faults_to_ns - world->now;
    const octo_time_ns offset = octo_range(part_bits, world->swarm.window_ns);

    return offset < left ? offset : octo_range(octo_mix(part_bits), left);
}

static void window_begin(struct octo_world *world)
{
    struct octo_schedule *schedule = &world->schedule;
    uint64_t *const bits[OWN_FAMILIES] = {&schedule->crash, &schedule->partition, &schedule->pause,
                                          &schedule->damage};
    uint8_t pause_kind = 0;
    uint8_t *const kinds[OWN_FAMILIES] = {&schedule->crash_kind, &schedule->partition_kind,
                                          &pause_kind, &schedule->damage_kind};

    schedule->window++;
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        schedule->lived[id] += !world_faults_off(world) && has_data(world, id);
    for (uint32_t i = 0; i < OWN_FAMILIES; i++) {
        if (world_faults_off(world) || !family_decide(world, &families[i], bits[i], kinds[i]))
            continue;
        const octo_time_ns offset = schedule_offset(world, *bits[i]);
        world_at(world, world->now + offset, OCTO_ITEM_SCHEDULE, schedule->window,
                 families[i].what);
    }
    world_at(world, world->now + world->swarm.window_ns, OCTO_ITEM_SCHEDULE, schedule->window + 1,
             WHAT_WINDOW);
}

/* ---- Partitions and pauses ---------------------------------------------------------------------
 */

static void links_apply(struct octo_world *world, bool cut)
{
    struct octo_schedule *schedule = &world->schedule;
    const uint32_t nodes = world->options.node_count;

    for (octo_node_id from = 0; from <= nodes; from++) {
        for (octo_node_id to = 0; to <= nodes; to++) {
            if (schedule->links[from] & 1u << to)
                network_cut(world, from, to, cut);
        }
    }
    steps_cut(world);
    schedule->partition_cut = cut;
}

static void partition_end(struct octo_world *world)
{
    if (world->schedule.partition_active && world->schedule.partition_cut)
        links_apply(world, false);
    world->schedule.partition_active = false;
    trace_partitions_end(world);
}

static void flap_later(struct octo_world *world, uint32_t window)
{
    world->schedule.flap_at = world->now + world->schedule.flap_ns;
    world_at(world, world->schedule.flap_at, OCTO_ITEM_SCHEDULE, window, WHAT_FLAP);
}

/* Only one partition is active at a time: a new one ends the previous one. */
static void partition_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    struct octo_schedule *schedule = &world->schedule;
    const octo_time_ns length = plan_line_value(line, VALUE_FOR);

    plan_injected(world, line);
    partition_end(world);
    plan_line_links(line, schedule->links);
    links_apply(world, true);
    schedule->partition_active = true;
    schedule->partition_shape = line->fault;
    schedule->partition_window = schedule->window;
    schedule->partition_until = world->now + length;
    schedule->flap_ns = length / FLAPS + 1;
    schedule->flap_at = OCTO_NEVER;
    record_period(world, (struct fault_period){(enum octo_fault)line->fault, line->key.actor,
                                               length, .until_ns = schedule->partition_until});
    world_at(world, schedule->partition_until, OCTO_ITEM_SCHEDULE, schedule->window, WHAT_HEAL);
    if (line->fault == OCTO_FAULT_PARTITION_FLAPPING)
        flap_later(world, schedule->window);
}

static void inject_partition(struct octo_world *world)
{
    const struct octo_schedule *schedule = &world->schedule;
    const uint64_t bits = schedule->partition;
    const enum octo_fault shape = (enum octo_fault)schedule->partition_kind;
    const octo_time_ns most = world->swarm.cut_ns;
    const octo_time_ns length = most / 4 + 1 + octo_range(schedule_part(bits, PART_LENGTH), most);
    const octo_node_id leader = schedule_leader(world);
    const enum octo_sim_target target = world->options.tuning.partition_target;
    octo_node_id alone = 0;

    if (target != OCTO_SIM_TARGET_DRAWN) {
        alone = schedule_whom(world, TARGET_PARTITION, target, schedule_part(bits, PART_MEMBER));
        if (alone == 0)
            return;
    }
    struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_PARTITION, shape,
                                                 shape == OCTO_FAULT_PARTITION_LEADER ? leader : 0);
    uint16_t links[OCTO_SIM_NODES_MAX + 1];
    if (!shape_links_by_role(world, shape, schedule_part(bits, PART_TARGET), leader, alone, links))
        return;
    plan_line_set_links(&line, links);
    plan_line_set(&line, VALUE_FOR, length);
    partition_inject(world, &line);
}

/* A plan may start several partitions in one window, so the time identifies the active one, too. */
static void partition_flap(struct octo_world *world, uint32_t window)
{
    struct octo_schedule *schedule = &world->schedule;

    if (!schedule->partition_active || schedule->partition_window != window ||
        schedule->flap_at != world->now)
        return;
    links_apply(world, !schedule->partition_cut);
    if (world->now + schedule->flap_ns < schedule->partition_until)
        flap_later(world, window);
}

static void pause_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    const octo_node_id id = line->key.actor;

    if (!world->hosts[id].up || host_is_paused(world, id))
        return;
    plan_injected(world, line);
    host_pause(world, id, world->now + plan_line_value(line, VALUE_FOR));
}

static void inject_pause(struct octo_world *world)
{
    const uint32_t allowed = roles_allowed(world, TARGET_PAUSE);
    const uint64_t bits = world->schedule.pause;
    const uint64_t target = schedule_part(bits, PART_TARGET);
    const octo_node_id leader = schedule_leader(world);
    const octo_time_ns length =
        1 + octo_range(schedule_part(bits, PART_LENGTH), world->swarm.pause_ns);
    octo_node_id id = nodes_pick(allowed, octo_mix(target));

    if ((allowed >> leader & 1) != 0 && octo_strikes(target, 500000))
        id = leader;
    for (uint32_t i = 0; i < host_count(allowed); i++) {
        if (world->hosts[id].up && !host_is_paused(world, id)) {
            struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_PAUSE, OCTO_FAULT_PAUSE, id);
            plan_line_set(&line, VALUE_FOR, length);
            pause_inject(world, &line);
            return;
        }
        id = nodes_next(allowed, id);
    }
}

/* ---- The timed lines of a plan --------------------------------------------------------------- */

/* The first window begins half a window after the start, unless no window would then begin between
 * `faults_from_ns` and `faults_to_ns`. */
static octo_time_ns first_window(const struct octo_world *world)
{
    const struct octo_swarm *swarm = &world->swarm;
    octo_time_ns first = swarm->window_ns / 2;

    if (swarm->origin_ns != 0) /* The faults were not yet placed when the windows began. */
        return first;
    if (first < swarm->faults_from_ns)
        first += (swarm->faults_from_ns - first + swarm->window_ns - 1) / swarm->window_ns *
                 swarm->window_ns;
    return first < swarm->faults_to_ns ? swarm->window_ns / 2 : swarm->faults_from_ns;
}

/* The item of a timed line equals that of a drawn fault, because the order of items at one instant
 * depends on their contents. Returns false if the purpose is no family. */
bool schedule_item_of(const struct octo_world *world, uint8_t purpose, octo_time_ns at_ns,
                      struct octo_item *item)
{
    const octo_time_ns first = first_window(world);
    const uint64_t window = at_ns < first ? 0 : 1 + (at_ns - first) / world->swarm.window_ns;

    *item =
        (struct octo_item){.time = at_ns, .kind = OCTO_ITEM_SCHEDULE, .subject = (uint32_t)window};
    for (uint32_t i = 0; i < FAMILIES; i++) {
        if (families[i].purpose == purpose)
            item->token = families[i].what;
    }
    if (world->swarm.aimed_lines || purpose == OCTO_DECIDE_WAIT)
        *item = (struct octo_item){.time = at_ns, .kind = OCTO_ITEM_SCHEDULE, .token = WHAT_AIMED};
    return item->token != 0;
}

void schedule_inject(struct octo_world *world, const struct octo_plan_line *line)
{
    if (line->key.purpose == OCTO_DECIDE_CRASH)
        crash_inject(world, line);
    else if (line->key.purpose == OCTO_DECIDE_PARTITION)
        partition_inject(world, line);
    else if (line->key.purpose == OCTO_DECIDE_PAUSE)
        pause_inject(world, line);
    else if (line->key.purpose == OCTO_DECIDE_DAMAGE)
        damage_inject(world, line);
}

/* ---- Items ----------------------------------------------------------------------------------- */

void schedule_windows_begin(struct octo_world *world)
{
    const octo_time_ns first = first_window(world), length = world->swarm.window_ns;

    for (uint32_t i = 0; i < FAMILIES; i++) {
        if (kind_pick(world, &families[i], false, 0) == OCTO_FAULT_COUNT &&
            world->engine->injector == NULL)
            continue;
        const uint64_t passed = world->now > first ? (world->now - first + length - 1) / length : 0;
        world->schedule.window = (uint32_t)passed;
        world_at(world, first + passed * length, OCTO_ITEM_SCHEDULE, (uint32_t)passed + 1,
                 WHAT_WINDOW);
        return;
    }
}

void schedule_begin(struct octo_world *world)
{
    world->schedule = (struct octo_schedule){0};
    world_at(world, 0, OCTO_ITEM_FINISH, 0, 0);
    crash_format_begin(world);
    schedule_timed_queue(world);
    if (!world->start.shared)
        schedule_windows_begin(world);
}

/* Returns the family whose fault this token injects, or NONE for other tokens. */
static enum octo_decision inject_family(enum schedule_what what)
{
    for (uint32_t i = 0; i < FAMILIES; i++) {
        if (families[i].what == what)
            return families[i].purpose;
    }
    return OCTO_DECIDE_NONE;
}

static void drawn_item(struct octo_world *world, uint32_t window, uint64_t token)
{
    const enum schedule_what what = (enum schedule_what)(token & 0xff);
    const bool injects =
        what != WHAT_WINDOW && what != WHAT_FLAP && what != WHAT_HEAL && what != WHAT_AIMED;

    if (world->quiet || (injects && world_faults_off(world)))
        return;
    switch (what) {
    case WHAT_WINDOW:
        window_begin(world);
        break;
    case WHAT_CRASH:
        crash_inject_drawn(world);
        break;
    case WHAT_AGAIN:
        crash_again(world, window, token);
        break;
    case WHAT_PARTITION:
        inject_partition(world);
        break;
    case WHAT_FLAP:
        partition_flap(world, window);
        break;
    case WHAT_HEAL:
        if (world->schedule.partition_window == window &&
            world->schedule.partition_until == world->now)
            partition_end(world);
        break;
    case WHAT_PAUSE:
        inject_pause(world);
        break;
    case WHAT_FORMAT:
        crash_format_inject(world, token);
        break;
    case WHAT_AIMED:
        aimed_inject(world);
        break;
    case WHAT_DAMAGE:
        damage_inject_drawn(world, (enum octo_fault)world->schedule.damage_kind,
                            world->schedule.damage);
        break;
    case WHAT_ACTION:
    case WHAT_RELEASE:
    case WHAT_CLIENT_FAULT:
        break;
    }
}

void schedule_item(struct octo_world *world, uint32_t window, uint64_t token)
{
    const enum octo_decision family = inject_family((enum schedule_what)(token & 0xff));

    world->schedule.injecting = (uint8_t)family;
    world->schedule.injected = false;
    if (family != OCTO_DECIDE_NONE && timed_is_due(world)) {
        schedule_timed_inject(world);
    } else {
        drawn_item(world, window, token);
        /* A fault without an effect is recorded too: the length of a run is limited in items. */
        if (family != OCTO_DECIDE_NONE && !world->schedule.injected)
            plan_injected(world, &(struct octo_plan_line){.key.purpose = (uint8_t)family,
                                                          .none = true,
                                                          .timed = true,
                                                          .readable = true});
    }
    world->schedule.injecting = OCTO_DECIDE_NONE;
}

void schedule_heal(struct octo_world *world, uint32_t nodes)
{
    world->schedule.partition_active = false;
    network_heal(world);
    trace_partitions_end(world);
    steps_heal(world, nodes);
    if (world->engine->injector != NULL) {
        world->engine->injector->heal(world, nodes);
        return;
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if ((nodes & 1u << id) == 0)
            continue;
        if (!world->hosts[id].up)
            host_start(world, id);
        else if (world->hosts[id].paused)
            host_resume(world, id);
    }
}

void schedule_end(struct octo_world *world)
{
    octo_assert(!world->quiet);
    world->quiet = true;
    world_faults_update(world);
    world->quiet_since = world->now;
    finish_faults_end(world);
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        host_clock_away(world, id, 0);
    schedule_heal(world, UINT32_MAX);
    text_faults_end(world);
    world->engine->clients_continue(world);
}
