#include "sim/programs/linux/disk/shared_disks.h"
#include "sim/programs/verdict/verdict.h"
#include "sim/workload/clients.h"

void census_begin(struct octo_world *world, const struct generator *generator)
{
    run_of(world)->census->generator = generator;
}

void census_close(struct octo_world *world)
{
    run_of(world)->census->closed = true;
}

/* An action may move the primary, as a fault may. */
static bool is_before_faults(const struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    bool closed = run->census->closed || world->quiet || has_had_faults(world);

    for (uint32_t i = 0; i < run->programs->cluster.action_count && !closed; i++)
        closed = run->computers[FIRST_ACTION + i].incarnation > 0;
    run->census->closed = closed;
    return !closed;
}

/* A primary may also move without a fault, and must not count twice. So once a node has refused, or
 * one that served has, it counts only if another one has served both before and after it. */
static void served_note(struct octo_world *world, octo_node_id id)
{
    struct census *const census = run_of(world)->census;
    uint32_t together = 1u << id;

    for (octo_node_id other = 1;
         other <= world->options.node_count && (census->steady >> id & 1) != 0; other++)
        together |= (uint32_t)(census->served_event[other] > census->served_event[id]) << other;
    census->served_event[id] = world->events;
    census->steady |= 1u << id;
    if ((census->prompt & census->refused) == 0)
        census->prompt |= (1u << id) & ~census->refused;
    if (host_count(census->prompt) > host_count(together))
        together = census->prompt;
    if (host_count(together) > host_count(census->before))
        census->before = together;
}

void census_note(struct octo_world *world, const struct census_operation *operation)
{
    struct programs_run *const run = run_of(world);
    struct census *const census = run->census;
    const bool healed = world->quiet && operation->began >= world->quiet_since;
    const bool probes =
        census->generator == NULL || operation->writes == generator_probes_write(census->generator);
    const uint32_t node = 1u << operation->node;

    census->operated |= operation->ok;
    census->writes |= operation->writes;
    census->was_refused |= operation->writes && !operation->ok && !census->wrote;
    if (operation->ok && (operation->writes || !census->writes))
        census->worked_from = operation->began;
    if (operation->ok && operation->writes && !census->wrote)
        census->had_before = world->had;
    if (operation->ok && operation->writes) {
        census->wrote = true;
        census->wrote_after |= healed;
        census->writer = operation->node;
    }
    if (operation->node == 0)
        return;
    if (operation->ok && healed)
        census->after |= node;
    if (operation->ok && probes)
        last_error_forget(&run->clues->errors[operation->node], operation->began);
    if (operation->ok && probes) /* Reads may go on while an exception stops all writes. */
        uncaught_served(&run->computers[operation->node].uncaught, operation->began,
                        healed && (census->wrote_after || !census->writes));
    if (!is_before_faults(world))
        return;
    if (operation->ok && probes) {
        served_note(world, operation->node);
    } else if (!operation->ok && run->phase == PHASE_WORK && operation->began >= run->phase_since) {
        if (probes || census->writer == operation->node)
            census->refused |= node;
        if (run->programs->workload != GENERATED_LOCK) /* A lock that is held refuses, too. */
            census->steady &= ~node;
    }
}

void census_write_begins(struct octo_world *world)
{
    run_of(world)->census->write_began = world->now;
}

void census_await(struct octo_world *world, octo_time_ns ns)
{
    run_of(world)->census->awaited_ns += ns;
}

static fault_set harsh_faults(const struct octo_world *world)
{
    return fault_counts_set(&world->had) & ~(FAULT_SET_TIMING | FAULT_SET_LAST | FAULT_SET(ACTION));
}

fault_set census_idle_faults(const struct octo_world *world)
{
    const struct census *const census = run_of(world)->census;
    fault_set idle = census->writes ? harsh_faults(world) : 0;

    for (enum fault_class which = 0; which < FAULT_CLASS_COUNT && census->wrote; which++) {
        if (world->had.of[which] > census->had_before.of[which])
            idle &= ~fault_set_of(which);
    }
    return idle;
}

void census_answered(struct octo_world *world, const struct generated_op *op, octo_time_ns began,
                     const struct answer *answer)
{
    struct census *const census = run_of(world)->census;
    const uint32_t in_service = roles_in_service(world);

    if (!census->closed || run_of(world)->phase != PHASE_WORK)
        return;
    const uint32_t together = streaks_note(world, op, began, answer) & in_service;
    if (host_count(together) > host_count(census->before & in_service))
        census->before = together;
}

void census_sent(struct octo_world *world, octo_node_id id)
{
    struct census *const census = run_of(world)->census;

    if (world->quiet ||
        programs_service(run_of(world)->programs, id)->job) /* A job is not missed. */
        census->sent_after |= 1u << id;
    else if ((census->sent_before >> id & 1) == 0 && is_before_faults(world))
        census->sent_before |= 1u << id;
}

/* ---- Excuses --------------------------------------------------------------------------------- */

/* Returns the nodes in service that have ever had one of `harms`. With `errors`, it adds those
 * whose disk has returned EIO since their start: they may rightly refuse work until somebody
 * restarts them. A lack of space, descriptors or memory passes, so it excuses nothing. */
static uint32_t nodes_harmed(const struct octo_world *world, uint32_t harms, bool errors)
{
    uint32_t nodes = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (harmed(world, 1u << id, harms, 0) ||
            (errors &&
             harmed(world, 1u << id, HARM_DISK_ERROR, run_of(world)->computers[id].started)))
            nodes |= 1u << id;
    }
    return nodes & roles_in_service(world);
}

uint32_t census_in_doubt(const struct octo_world *world)
{
    uint32_t nodes = 0;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        const struct computer_state *const node = &run_of(world)->computers[id];
        nodes |= (uint32_t)(node->leaves_until != 0 || node->is_joining) << id;
    }
    return nodes & roles_in_service(world);
}

static uint32_t nodes_excused(const struct octo_world *world)
{
    return ~roles_in_service(world) | census_in_doubt(world) |
           nodes_harmed(world, HARM_DAMAGE | HARM_DISK_LOST, true);
}

uint32_t census_damaged(const struct octo_world *world)
{
    return nodes_harmed(world, HARM_DAMAGE | HARM_DISK_LOST, false);
}

uint32_t census_failing(const struct octo_world *world)
{
    return nodes_harmed(world, 0, true);
}

bool census_is_stated(const struct octo_world *world)
{
    return run_of(world)->programs->min_serving != 0;
}

static uint32_t nodes_expected(const struct octo_world *world)
{
    return census_is_stated(world) ? programs_serving(&world->options)
                                   : run_of(world)->census->before;
}

/* Any excused node may have been one of the stated number. The places of spares are not. */
static uint64_t stated_count(const struct octo_world *world, uint32_t serving)
{
    const uint32_t all = programs_serving(&world->options);
    const uint32_t spares = host_count(all & programs_spares(&world->options));
    const uint32_t excused = host_count(all & nodes_excused(world) & ~serving);
    const uint64_t stated = run_of(world)->programs->min_serving;
    const uint64_t lost = octo_max_u64(excused, spares) - spares;

    return octo_min_u64(stated - octo_min_u64(stated, lost), host_count(all) - excused);
}

uint32_t census_required(const struct octo_world *world, uint32_t serving)
{
    const struct programs_run *const run = run_of(world);
    const uint64_t allowed =
        run->programs->min_serving != 0 ? run->programs->min_serving : OCTO_SIM_NODES_MAX;
    const uint32_t count = host_count(run->census->before & (serving | ~nodes_excused(world)));

    return (uint32_t)octo_max_u64(
        octo_min_u64(count, allowed),
        octo_max_u64(census_is_stated(world) ? stated_count(world, serving) : 0, 1));
}

bool census_suffices(struct octo_world *world, uint32_t serving, char lack[OCTO_WHY_BYTES])
{
    struct programs_run *const run = run_of(world);
    const bool is_short =
        census_is_stated(world) && host_count(serving) < run->programs->min_serving;
    const uint32_t excused = nodes_excused(world);
    const uint32_t gone =
        (run->census->before | (is_short ? nodes_expected(world) & excused : 0)) & ~serving;
    const uint32_t required = census_required(world, serving);
    const bool suffices = host_count(serving) >= required;
    size_t size = (size_t)snprintf(
        lack, OCTO_WHY_BYTES,
        "fewer nodes serve after healing than before the faults; %u of %u, without",
        host_count(serving), required);

    for (uint32_t rest = nodes_expected(world) & ~serving & ~excused;
         rest != 0 && size < OCTO_WHY_BYTES; rest &= rest - 1)
        size += (size_t)snprintf(lack + size, OCTO_WHY_BYTES - size, " %s",
                                 linux_name(run->model, nodes_nth(rest, 0)));
    if (!suffices || (!is_short && host_count(serving) >= host_count(run->census->before)))
        return suffices;
    for (uint32_t rest = gone & roles_in_service(world) & ~run->census->excused; rest != 0;
         rest &= rest - 1) {
        if ((census_in_doubt(world) >> nodes_nth(rest, 0) & 1) != 0)
            observations_add(&run->reached, OBSERVED_EXCUSE,
                             "joining or leaving nodes that do not serve", 1);
        else if ((excused >> nodes_nth(rest, 0) & 1) != 0)
            observations_add(&run->reached, OBSERVED_EXCUSE, "damaged nodes that do not serve", 1);
        else if (run->programs->min_serving != 0)
            observations_add(&run->reached, OBSERVED_EXCUSE,
                             "nodes beyond min-serving that do not serve", 1);
    }
    run->census->excused |= gone;
    return true;
}

/* Nobody repairs a disk, so a role needs a majority of sound ones to make progress. */
static uint32_t roles_lacking_majority(const struct octo_world *world, bool errors)
{
    const uint32_t damaged = nodes_harmed(world, HARM_DAMAGE, errors);
    uint32_t nodes = 0;

    for (uint32_t rest = damaged; rest != 0; rest &= rest - 1) {
        const uint32_t role = roles_peers(world, nodes_nth(rest, 0));
        if (2 * host_count(role & damaged) >= host_count(role))
            nodes |= role;
    }
    return nodes;
}

bool census_excuses_stall(struct octo_world *world, bool reads)
{
    if (roles_lacking_majority(world, reads) == 0)
        return false;
    observations_add(&run_of(world)->reached, OBSERVED_EXCUSE,
                     "recoveries without a majority of sound disks", 1);
    return true;
}

uint32_t census_needs_restart(const struct octo_world *world)
{
    if (roles_lacking_majority(world, false) != 0)
        return 0;
    return roles_lacking_majority(world, true) & census_failing(world);
}

/* ---- The end of a run ------------------------------------------------------------------------ */

/* This cannot wait for census_observe, which has no model. */
static void hidden_losses_note(struct programs_run *run)
{
    char name[OBSERVATION_NAME_BYTES];

    for (uint32_t rest = shared_disks_hidden_losses(run->model); rest != 0; rest &= rest - 1) {
        (void)snprintf(name, sizeof name, "a power loss of the shared volume of %.26s",
                       linux_name(run->model, nodes_nth(rest, 0)));
        observations_add(&run->reached, OBSERVED_MISSING_EVIDENCE, name, 1);
    }
}

bool census_judge(struct octo_world *world)
{
    const struct programs_run *const run = run_of(world);
    struct octo_clients *const clients = world->clients;
    char complaint[COMPLAINT_BYTES];
    const bool only_services = !programs_check_data(run->programs);
    const uint32_t theirs = 1u << PROGRAMS_CHECKED_HEALTH | 1u << PROGRAMS_CHECKED_ASSERTIONS;

    hidden_losses_note(run_of(world));
    /* Assertions and health checks count as one operation. */
    if (clients->begun == 0 &&
        (run->census->asserted || (only_services && (run->judgement->checks & theirs) != 0)))
        clients->begun = clients->acked = 1;
    (void)service_complaint(world, complaint);
    if (clients->acked == 0 && only_services)
        (void)operations_refuse(
            world, "nothing was checked: no health check has passed after the faults, and no "
                   "assertion was reached; add a health check, a 'workload' or a 'check'");
    else if (clients->acked == 0)
        world_break(world, OCTO_PROPERTY_NON_VACUOUS,
                    "no operation succeeded; the clients printed %u :invoke and no :ok%s",
                    clients->begun, complaint);
    else if (run->judgement->gap == HISTORY_LACKS_WRITES)
        world_break(world, OCTO_PROPERTY_NON_VACUOUS, "no write succeeded; only %u reads did%s",
                    clients->acked, complaint);
    else if (run->judgement->gap == HISTORY_LACKS_FINAL_READS)
        (void)operations_refuse(
            world, "no node completed the final reads, so a loss would go unnoticed%s", complaint);
    else if (run->judgement->withheld[0] != '\0')
        (void)operations_refuse(world, "%s", run->judgement->withheld);
    return !world->over;
}

/* A client that chooses its own nodes hides one that has not come back, but its silence shows. */
void census_observe(const struct octo_world *world, struct observations *out)
{
    const struct programs_run *const run = run_of(world);
    const struct census *const census = run->census;
    uint32_t absent = census->sent_before & ~census->sent_after;
    char name[SERVICE_HOST_BYTES];

    if (census->writes && !census->wrote_after)
        observations_add(out, OBSERVED_MISSING_EVIDENCE,
                         census->wrote ? "a write after the faults" : "an acknowledged write", 1);
    /* A seed that disturbs the start is meant to meet no data. */
    if (census->wrote && census->was_refused && world_draws_faults(world) &&
        programs_value(world, PROGRAMS_START) != PROGRAMS_START_FAULTY &&
        harsh_faults(world) != 0 && census_idle_faults(world) == harsh_faults(world))
        observations_add(out, OBSERVED_MISSING_EVIDENCE, "a write before the faults", 1);
    if (run->census->recovered_at == 0) {
        if (!census->writes && run->kind->has_clients)
            observations_add(out, OBSERVED_MISSING_EVIDENCE, "progress after the faults", 1);
        return;
    }
    if (host_count(census->after) < host_count(census->before))
        absent |= census->before & ~census->after;
    for (uint32_t rest = absent & roles_in_service(world); rest != 0; rest &= rest - 1)
        observations_add(out, OBSERVED_ABSENT_NODE,
                         programs_host(run->programs, nodes_nth(rest, 0), name), 1);
}
