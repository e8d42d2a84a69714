/* This shows a run to the policies, and takes what they propose to the injector. */
#include "sim/decisions/table.h"
#include "sim/programs/faults/avoid.h"
#include "sim/programs/faults/faults.h"

static void view_take(const struct octo_world *world, struct run_view *view)
{
    const struct programs_run *const run = run_of(world);

    *view = (struct run_view){
        .world = world,
        .scenario = &run->programs->cluster,
        .cluster = run->cluster,
        .serves = run->phase == PHASE_WORK,
        .serving = programs_serving(&world->options) & roles_in_service(world),
        .timeout_ns =
            kind_of_run(world)->drives_clients ? programs_value(world, PROGRAMS_TIMEOUT) : 0,
        .exposed = clients_exposed(world)};
    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        view->on[kind] =
            world->swarm.on[kind] && !fault_is_used_up(world, kind) &&
            /* This kind stands for two classes, so only the injector can tell. */
            (kind == OCTO_FAULT_CONNECTION_RESET || !world_leaves_kind_out(world, kind));
    view->on[OCTO_FAULT_MAJORITY_CRASH] &=
        view->on[OCTO_FAULT_KILL] || view->on[OCTO_FAULT_POWER_LOSS];
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        view->up |= (uint32_t)world->hosts[id].up << id;
        view->awake |= (uint32_t)(world->hosts[id].up && !host_is_paused(world, id)) << id;
        view->terminable |= (uint32_t)node_can_terminate(world, id) << id;
        view->erasable |= (uint32_t)erase_allowed(world, 1u << id) << id;
        view->changeable |= (uint32_t)release_may_change(world, id) << id;
        view->upgraded |= (uint32_t)node_of(world, id)->upgraded << id;
    }
    for (uint32_t i = 0; i < view->scenario->action_count; i++)
        view->action_targets[i] = action_targets(world, i, 0, true);
    for (uint32_t i = 0; i < run->client_count; i++)
        view->clients |= (uint64_t)client_can_suffer(world, i) << i;
}

/* The item equals that of a timed line, so a replay has the same order within the instant. */
static void wake_queue(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);

    for (uint32_t slot = 0; slot < SLOT_COUNT; slot++) {
        const octo_time_ns at = run->policies->intents[slot].at_ns;
        if (at != 0 && at != run->policies->wakes[slot])
            world_at(world, at, OCTO_ITEM_SCHEDULE, 0, WHAT_AIMED);
        run->policies->wakes[slot] = at;
    }
}

/* A plan is stale if it has a line for the fault of this window, and that has not come. */
static void window_missed(struct octo_world *world, uint32_t family)
{
    static const uint8_t purposes[TARGET_FAMILIES] = {OCTO_DECIDE_CRASH, OCTO_DECIDE_PARTITION,
                                                      OCTO_DECIDE_PAUSE, OCTO_DECIDE_DAMAGE};
    const struct octo_key key = {.purpose = purposes[family], .identity = {world->schedule.window}};
    const struct plan_slot *const line =
        world->plan != NULL ? plan_slot_of(world->plan, &key) : NULL;

    if (line != NULL && line->matched && !line->none)
        plan_stale(world, &(struct plan_entry){.number = line->number}, "the fault had no effect");
}

static void operations_aim(struct octo_world *world)
{
    if (run_of(world)->policies->episode.clients > 0)
        KIND_CALL(aim, world);
    run_of(world)->policies->episode.wanted_count = 0;
}

static void wake(struct octo_world *world, uint32_t slot)
{
    struct proposals proposals;
    struct run_view view;
    bool majority = false, applied = false;

    view_take(world, &view);
    policies_wake(run_of(world)->policies, &view, slot, &proposals);
    for (uint32_t i = 0; i < proposals.count && !world->over; i++) {
        const struct fault *const fault = &proposals.faults[i];
        const char *const obstacle = fault->action == OCTO_SIM_DAMAGE ? damage_draw(world, fault)
                                                                      : fault_inject(world, fault);
        if (obstacle != NULL)
            text_request(world, fault->node, "missed", "%s (%s)",
                         fault->kind < OCTO_FAULT_COUNT ? octo_fault_text(fault->kind) : "a fault",
                         obstacle);
        majority |= fault->majority && obstacle == NULL;
        applied |= obstacle == NULL;
    }
    if (!applied && slot < TARGET_FAMILIES)
        window_missed(world, slot);
    if (slot >= SLOT_EPISODE && !world->over)
        operations_aim(world);
    if (majority)
        crash_majority_count(world);
}

static void window_begin(struct octo_world *world, uint32_t number)
{
    struct run_view view;

    world->schedule.window = number;
    if (!world->quiet)
        world_at(world, world->now + world->swarm.window_ns, OCTO_ITEM_SCHEDULE, number + 1,
                 WHAT_WINDOW);
    if (world_faults_off(world))
        return;
    view_take(world, &view);
    policies_window(run_of(world)->policies, &view);
    for (uint32_t family = 0; family < TARGET_FAMILIES; family++) {
        if (run_of(world)->policies->intents[family].at_ns == 0)
            window_missed(world, family);
    }
    if (view.serves)
        places_await(run_of(world)->policies, world);
}

/* The world has decided this at time 0, for the first directory entries (crash_format_begin). */
static void early_loss_inject(struct octo_world *world, octo_node_id id)
{
    const struct fault fault = {.origin = FROM_DECISION,
                                .action = OCTO_SIM_POWER_LOSS,
                                .kind = OCTO_FAULT_POWER_LOSS,
                                .node = id,
                                .length_ns = world->schedule.format[id]};

    if (world->hosts[id].up && !world_faults_off(world) && !node_status(world, id).is_spared)
        world->had.of[FAULT_CLASS_POWER_LOSS] += fault_inject(world, &fault) == NULL;
}

static void item_handle(struct octo_world *world, const struct octo_item *item)
{
    if (item->kind == OCTO_ITEM_STEP) {
        step_item(world, item);
    } else if (item->kind == OCTO_ITEM_START) {
        if (item->token == world->hosts[item->subject].incarnation)
            node_start_if_due(world, item->subject);
    } else if (item->token == WHAT_WINDOW) {
        window_begin(world, item->subject);
    } else if ((uint8_t)item->token == WHAT_FORMAT) {
        early_loss_inject(world, (uint8_t)(item->token >> 8));
    } else if (item->token == WHAT_HEAL) {
        links_update(world);
    } else {
        schedule_timed_inject(world);
        reference_item(world);
        for (uint32_t slot = 0; slot < SLOT_COUNT; slot++) {
            if (run_of(world)->policies->intents[slot].at_ns == world->now && world->now != 0)
                wake(world, slot);
        }
    }
    wake_queue(world);
}

/* Runs last for a fixed time, and may offer a kind with a rate few opportunities. So one that the
 * scenario turns on is forced in the second half of the faults, until it has occurred often enough.
 */
static bool kind_is_forced(const struct octo_world *world, enum octo_fault kind, uint32_t actor)
{
    const struct intent *const armed = &run_of(world)->policies->armed;

    if (world->is_reference)
        return false;
    if (world->now < armed->at_ns && armed->kind == kind && armed->node == actor)
        return true;
    return world->options.tuning.kinds[kind] == OCTO_SIM_KIND_ON &&
           world->faults[kind] < world_required(world, kind) &&
           2 * world->now >= world->swarm.faults_from_ns + world->swarm.faults_to_ns;
}

/* The world injects small faults by itself, and many of them. Only the first few can get a tie. */
static void fault_counted(struct octo_world *world, enum octo_fault kind, uint32_t actor)
{
    struct policies *const policies = run_of(world)->policies;
    const uint32_t nodes = world->options.node_count;

    clues_fault(world, kind, actor);
    losses_fault(world, kind, actor);
    if (policies->armed.kind == kind)
        policies->armed.at_ns = 0;
    if (policies->tie_ppm == 0 || actor == 0 || actor > nodes || world_faults_off(world))
        return;
    if (kind == OCTO_FAULT_DISK_SECTOR_TORN || kind == OCTO_FAULT_DISK_SECTOR_GARBAGE ||
        kind == OCTO_FAULT_DISK_SIZE_WRONG)
        policies->torn |= 1u << actor;
    else if (family_of(kind) == TARGET_FAMILIES && kind != OCTO_FAULT_CRASH_AT_IO &&
             world->faults[kind] <= nodes + 1)
        search_follow(world, &(struct fault){.origin = FROM_DECISION, .kind = kind, .node = actor});
}

static void lines_moved(struct octo_world *world)
{
    KIND_CALL(moved, world);
}

const struct world_injector programs_injector = {
    item_handle,    line_inject,   injector_heal,         lines_moved,
    kind_is_forced, fault_counted, reference_step_faults, reference_step_cuts_power};

void search_tick(struct octo_world *world, uint64_t tick)
{
    line_terminate(world, tick);
    if (world_faults_off(world) || world->start.shared)
        return;
    reference_tick(world);
    windows_tick(run_of(world)->policies, world, tick);
    if (run_of(world)->phase == PHASE_WORK) {
        places_await(run_of(world)->policies, world);
        conditions_tick(world, tick);
        episodes_tick(run_of(world)->policies, world);
    }
    wake_queue(world);
}

void search_listen(struct octo_world *world, const struct node_event *event)
{
    struct policies *const policies = run_of(world)->policies;

    if (!event->before)
        moments_listen(policies, world, event);
    episode_listen(policies, world, event);
    if (policies->episode.wanted_count > 0)
        operations_aim(world);
    wake_queue(world);
}

void search_sent(struct octo_world *world, octo_node_id id, uint32_t receiver)
{
    struct policies *const policies = run_of(world)->policies;

    aims_sent(policies, id);
    if (policies->episode.count == 0 || receiver > LINUX_CLIENT)
        return;
    episode_notice(policies, world, TRIGGER_MESSAGE,
                   &(struct node_event){.node = receiver, .peer = id});
    wake_queue(world);
}

void search_answered(struct octo_world *world, const struct episode_answer *answer)
{
    episode_answered(run_of(world)->policies, world, answer);
    if (run_of(world)->policies->episode.wanted_count > 0)
        operations_aim(world);
    wake_queue(world);
}

void search_follow(struct octo_world *world, const struct fault *fault)
{
    struct run_view view;

    if (!programs_aim(&world->options) || world->over || world->is_reference)
        return;
    view_take(world, &view);
    policies_follow(run_of(world)->policies, &view, fault);
    wake_queue(world);
}

void search_reset(struct octo_world *world, struct socket_link link)
{
    resets_follow(run_of(world)->policies, world, link);
    wake_queue(world);
}

void search_action_ended(struct octo_world *world, octo_node_id id)
{
    ties_reach(run_of(world)->policies, world, id, TIE_END);
    wake_queue(world);
}

static bool has_had_enough(struct node_status status, uint64_t faults)
{
    return status.is_spared || (status.faults_limit != 0 && faults >= status.faults_limit);
}

uint32_t search_guide(struct fs_volume *volume, uint32_t detail, const char *path, uint32_t ppm)
{
    if (fault_is_used_up(volume->world, OCTO_FAULT_CRASH_AT_IO) ||
        fault_is_ruled_out(volume->world, OCTO_FAULT_CRASH_AT_IO) ||
        has_had_enough(node_status(volume->world, volume->host->id),
                       volume->world->faults[OCTO_FAULT_CRASH_AT_IO]))
        return 0;
    volume->tears = run_of(volume->world)->policies->tears;
    return moment_on_disk(run_of(volume->world)->policies, volume, detail, path, ppm);
}

/* Other programs get kills after their moments. */
uint32_t search_error_guide(struct fs_volume *volume, struct fs_site *site)
{
    struct octo_world *const world = volume->world;
    struct policies *const policies = run_of(world)->policies;

    for (enum io_fault fault = 0; fault < IO_FAULTS; fault++) {
        if (fault_is_used_up(world, io_fault_kind(fault)) ||
            fault_is_ruled_out(world, io_fault_kind(fault)) ||
            (fault >= IO_KILL &&
             (!kind_of_run(world)->tests_storage || !host_may_crash(world, volume->host->id) ||
              avoid_bars_stop(world, io_fault_kind(fault), 1u << volume->host->id))))
            site->faults &= ~(1u << fault);
    }
    const struct node_status status = node_status(world, volume->host->id);
    if (!status.stops_anyhow || !node_can_terminate(world, volume->host->id))
        site->faults &= ~(1u << IO_TERMINATE);
    /* The two signals take turns, so that errors keep their share. */
    if (site->faults >> IO_KILL == 3)
        site->faults &=
            ~(1u << (IO_KILL + (policies->error_selection / 64 + policies->error_count) % 2));
    /* An opening has a limit of its own. */
    const uint64_t errors = status.opens ? 0 : policies->error_count - policies->opening_errors;
    return site->faults != 0 && policies->error_ppm != 0 && !has_had_enough(status, errors)
               ? moment_of_error(policies, volume, site, status.opens)
               : 0;
}

void search_io_fault(struct octo_world *world, octo_node_id id, bool kills)
{
    struct policies *const policies = run_of(world)->policies;

    moment_of_error_struck(policies, node_status(world, id).opens);
    if (kills || !kind_of_run(world)->tests_storage || policies->error_ppm == 0)
        return;
    ties_error(policies, world, id);
    wake_queue(world);
}

static void part_off(struct observations *out, const char *part, const char *why, const char *key)
{
    char name[OBSERVATION_NAME_BYTES];

    (void)snprintf(name, sizeof name, "%s: %s '%s'", part, why, key);
    observations_add(out, OBSERVED_SEARCH_OFF, name, 1);
}

void search_observe(const struct octo_world *world, struct observations *out)
{
    static const char *const outages[] = {"outages by crash", "outages by partition",
                                          "outages by pause"};
    const bool at_io = world->swarm.on[OCTO_FAULT_CRASH_AT_IO];
    uint32_t families = 0;

    if (!world_draws_faults(world))
        return;
    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++) {
        if (!world->swarm.on[kind] ||
            (family_of(kind) == TARGET_FAMILIES && kind != OCTO_FAULT_CRASH_AT_IO))
            continue;
        families |= family_of(kind) < TARGET_DISK ? 1u << family_of(kind) : 0;
        if (fault_is_used_up(world, kind))
            part_off(out, octo_fault_text(kind), "at its limit in", "require");
    }
    if (!programs_aim(&world->options)) {
        if (families != 0 || at_io)
            part_off(out, "outages and moments", "turned off by", "aim");
        return;
    }
    if (at_io && world->options.tuning.rates_ppm[OCTO_FAULT_CRASH_AT_IO] != 0)
        part_off(out, "aimed power losses", "there is a rate for", "crash-at-io");
    if (families != 0 && kind_of_run(world)->drives_clients &&
        programs_value(world, PROGRAMS_AVAILABILITY) != 0)
        part_off(out, "aimed operations", "their waits would count for", "availability");
    if (families != 0 && !run_of(world)->policies->aims && has(world, PROGRAMS_CHECK_NODE))
        part_off(out, "outages and moments", "no client, and", "check-node");
    for (enum target_family family = 0; family < TARGET_DISK; family++) {
        if ((families >> family & 1) != 0 && outage_obstacle(world, family) != NULL)
            part_off(out, outages[family], "their length is set by",
                     outage_obstacle(world, family));
    }
}
