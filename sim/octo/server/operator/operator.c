/* When the operator acts, and when it is at rest.
 *
 * In each window of the fault schedule the operator may begin a procedure, ask for a status or a
 * snapshot, and make a mistake. Once the faults stop it begins nothing new. It completes its
 * procedure, stops the machines that are no members, and inspects the status of the others.
 */
#include "sim/octo/server/operator/operator.h"
#include "sim/octo/server/operator/moves.h"

#include <stdio.h>

#define PROCEDURE_PPM 400000u /* These two are rates for each window. */
#define QUERY_PPM     400000u
#define FAULTLESS_PPM 600000u /* This share of the runs without faults has an operator. */

#define KIND_FIRST OCTO_FAULT_OPERATOR_GROW
#define KIND_LAST  OCTO_FAULT_OPERATOR_ROLLBACK

enum { CHOICE_KIND = 300, CHOICE_MACHINE, CHOICE_DELAY };
enum { TIMER_WINDOW = 0x6f700001, TIMER_WORK };

/* The order is that of the words of `how=` in a plan. A restore ends the history that the oracles
 * have recorded, and is rare for that reason. */
static const struct {
    enum octo_fault kind;
    uint32_t weight;
} procedures[] = {
    {OCTO_FAULT_OPERATOR_GROW, 12},    {OCTO_FAULT_OPERATOR_SHRINK, 6},
    {OCTO_FAULT_OPERATOR_REPLACE, 16}, {OCTO_FAULT_OPERATOR_TRANSFER, 8},
    {OCTO_FAULT_OPERATOR_RESTART, 4},  {OCTO_FAULT_OPERATOR_BACKUP, 4},
    {OCTO_FAULT_OPERATOR_RESTORE, 1},  {OCTO_FAULT_OPERATOR_RECOVER, 1},
    {OCTO_FAULT_OPERATOR_ROLLBACK, 5},
};

#define PROCEDURE_COUNT (sizeof procedures / sizeof *procedures)

/* ---- Which kinds are on ---------------------------------------------------------------------- */

static bool is_operator(uint32_t kind)
{
    return kind >= KIND_FIRST && kind <= KIND_LAST;
}

static bool faults_on(const struct octo_world *world)
{
    for (uint32_t kind = 0; kind < OCTO_FAULT_COUNT; kind++) {
        if (world->swarm.on[kind] && !is_operator(kind))
            return true;
    }
    return false;
}

/* A scenario describes a cluster that nobody administers, unless it turns these kinds on. */
void operator_configure(struct octo_world *world)
{
    const struct octo_key key = {.purpose = OCTO_DECIDE_OPERATOR, .detail = DECIDE_FAULTLESS};
    const bool usual = churn_usual(&world->options);
    bool *on = world->swarm.on;
    uint64_t bits;
    const bool faultless =
        usual && !faults_on(world) && world_chance(world, &key, FAULTLESS_PPM, false, &bits);

    for (uint32_t kind = KIND_FIRST; kind <= KIND_LAST; kind++) {
        const uint8_t wanted = world->options.tuning.kinds[kind];
        if (wanted != OCTO_SIM_KIND_DRAWN)
            on[kind] = wanted == OCTO_SIM_KIND_ON;
        else if (faultless)
            on[kind] = operator_bits(bits, kind) % 4 != 0;
        else if (!usual)
            on[kind] = on[kind] && world->options.faults == OCTO_SIM_FAULTS_ALL &&
                       world->options.tuning.set == 0 && !world->options.unbounded;
    }
    if (!replicas_recover(world))
        on[OCTO_FAULT_OPERATOR_RESTORE] = on[OCTO_FAULT_OPERATOR_RECOVER] = false;
    rollout_configure(world);
    /* Spare machines are there to be used. */
    if (usual && churn_on(world) && !on[OCTO_FAULT_OPERATOR_GROW] &&
        (faultless || faults_on(world)))
        on[OCTO_FAULT_OPERATOR_REPLACE] = true;
}

bool operator_on_duty(const struct octo_world *world)
{
    return !world_rests(world) && world->now >= world->swarm.faults_from_ns &&
           world->now < world->swarm.faults_to_ns;
}

/* A permanent fault needs the healthy nodes, and is bound to one history of the cluster. */
static bool allowed(const struct octo_world *world, enum octo_fault kind)
{
    if (kind == OCTO_FAULT_OPERATOR_RESTART)
        return !world->permanent.begun;
    if (kind == OCTO_FAULT_OPERATOR_ROLLBACK)
        return !world->permanent.drawn;
    return (kind != OCTO_FAULT_OPERATOR_RESTORE && kind != OCTO_FAULT_OPERATOR_RECOVER) ||
           (!world->permanent.drawn && replicas_recover(world));
}

/* ---- Exemptions ------------------------------------------------------------------------------ */

/* The operator's own stops belong to procedures, which wait for the nodes to return. */
static uint32_t harms_disturbing(const struct octo_world *world)
{
    return world->crashes + world->faults[OCTO_FAULT_TERMINATE] > 0
               ? HARM_ANY
               : HARM_ANY & ~(uint32_t)HARM_STOP;
}

/* A fault may disturb the cluster for as long as that may take to serve clients again. */
static octo_time_ns disturbed_from(const struct octo_world *world, octo_time_ns time)
{
    return time - octo_min_u64(time, availability_bound(world));
}

/* A scenario may make a cluster without faults too slow for its timeouts. */
static bool timeouts_suffice(const struct octo_world *world)
{
    const struct octo_sim_tuning *tuning = &world->options.tuning;

    return finish_too_slow(world) == NULL && !tuning_has(tuning, OCTO_TUNE_BANDWIDTH) &&
           !tuning_has(tuning, OCTO_TUNE_APPLY_TIME);
}

bool operator_exempt(struct octo_world *world, octo_node_id machine, octo_time_ns since)
{
    if (timeouts_suffice(world))
        return exempt(world, CHECK_ADMIN_TIME, machines_members(world) | 1u << machine,
                      harms_disturbing(world), disturbed_from(world, since));
    case_not_judged(world, CHECK_ADMIN_TIME);
    return true;
}

/* ---- Windows --------------------------------------------------------------------------------- */

/* A transfer needs two voters, so they stay until the scenario has the transfers it requires. */
static bool shrink_waits(const struct octo_world *world)
{
    const enum octo_fault transfer = OCTO_FAULT_OPERATOR_TRANSFER;

    return world->options.tuning.kinds[transfer] == OCTO_SIM_KIND_ON &&
           world->faults[transfer] < world_required(world, transfer) &&
           host_count(machines_voters(world)) <= 2;
}

/* A scenario's procedures take turns, so that each of them occurs. */
static uint32_t weight_of(const struct octo_world *world, uint32_t number)
{
    const enum octo_fault kind = procedures[number].kind;

    if (!world->swarm.on[kind] || !allowed(world, kind))
        return 0;
    if (kind == OCTO_FAULT_OPERATOR_SHRINK && shrink_waits(world))
        return 0;
    if (world->options.tuning.kinds[kind] == OCTO_SIM_KIND_ON && world->faults[kind] == 0)
        return 100;
    return procedures[number].weight;
}

/* A procedure that a scenario requires several times is forced once the clients' time is over, as
 * other faults are. Returns PROCEDURE_COUNT if there is none. */
static uint32_t procedure_overdue(const struct octo_world *world)
{
    for (uint32_t i = 0; world->now >= world->swarm.faults_end_ns && i < PROCEDURE_COUNT; i++) {
        const enum octo_fault kind = procedures[i].kind;
        const uint64_t required = world_required(world, kind);
        if (weight_of(world, i) > 0 && required > 1 && world->faults[kind] < required)
            return i;
    }
    return PROCEDURE_COUNT;
}

static void procedure_decide(struct octo_world *world, uint64_t window)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_OPERATOR, .detail = DECIDE_PROCEDURE, .identity = {window}};
    uint32_t total = 0;
    uint64_t bits;

    for (uint32_t i = 0; i < PROCEDURE_COUNT; i++)
        total += weight_of(world, i);
    /* With few kinds on, the rare ones stay rare. */
    const uint64_t ppm = (uint64_t)PROCEDURE_PPM * octo_min_u64(total, 16) / 16;
    const uint32_t overdue = procedure_overdue(world);
    if (total == 0 || !world_chance(world, &key, (uint32_t)ppm, overdue < PROCEDURE_COUNT, &bits))
        return;
    uint32_t drawn = 0;
    for (uint64_t left = octo_range(operator_bits(bits, CHOICE_KIND), total);
         left >= weight_of(world, drawn); drawn++)
        left -= weight_of(world, drawn);
    const uint64_t chosen =
        world_value(world, VALUE_HOW, overdue < PROCEDURE_COUNT ? overdue : drawn);
    if (allowed(world, procedures[chosen].kind))
        procedure_begin(world, procedures[chosen].kind, window, bits);
}

static void query_decide(struct octo_world *world, uint64_t window)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_OPERATOR, .detail = DECIDE_QUERY, .identity = {window}};
    const bool statuses = world->swarm.on[OCTO_FAULT_OPERATOR_STATUS];
    const bool snapshots = world->swarm.on[OCTO_FAULT_OPERATOR_SNAPSHOT];
    uint64_t bits;

    if ((!statuses && !snapshots) || !world_chance(world, &key, QUERY_PPM, false, &bits))
        return;
    const bool drawn = snapshots && (!statuses || operator_bits(bits, CHOICE_KIND) % 2 == 0);
    const bool snapshot = world_value(world, VALUE_HOW, drawn) != 0;
    const struct command command = {
        .verb = snapshot ? VERB_SNAPSHOT : VERB_STATUS,
        .machine = machines_pick(machines_members(world), operator_bits(bits, CHOICE_MACHINE))};
    if (request_send(world, &command))
        record_fault(world, snapshot ? OCTO_FAULT_OPERATOR_SNAPSHOT : OCTO_FAULT_OPERATOR_STATUS,
                     command.machine, 0, window);
}

/* The operator acts at a time in the window that differs from window to window. Otherwise it would
 * keep step with the clients' bursts and with the faults. */
static void window_schedule(struct octo_world *world, uint64_t window)
{
    const octo_time_ns length = world->swarm.window_ns;

    timer_set(world, &operator_of(world)->window_timer,
              window * length + octo_range(operator_bits(window, CHOICE_DELAY), length));
}

static void on_window(struct octo_world *world, void *context)
{
    struct operator_state *state = context;
    const uint64_t window = world->now / world->swarm.window_ns;

    if (operator_on_duty(world)) {
        state->inspected = 0;
        state->tidy = false;
        if (!procedure_runs(&state->procedure) && rollout_due(world))
            procedure_begin(world, OCTO_FAULT_OPERATOR_RESTART, window,
                            replicas_of(world)->rollout.bits);
        reloads_decide(world, window);
        if (!procedure_runs(&state->procedure))
            procedure_decide(world, window);
        if (!procedure_runs(&state->procedure))
            move_first_decide(world, window);
        if (!procedure_runs(&state->procedure))
            founders_decide(world, window);
        query_decide(world, window);
        mistake_decide(world, window, 0, NULL);
    }
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        readiness_judge(world, machine);
    if (peers_poll(world))
        operator_wake(world, world->now + OPERATOR_POLL_NS);
    if (!world->quiet)
        window_schedule(world, window + 1);
}

/* ---- Work ------------------------------------------------------------------------------------ */

void operator_wake(struct octo_world *world, octo_time_ns time)
{
    struct timer *timer = &operator_of(world)->work_timer;

    if (time < timer->due)
        timer_set(world, timer, time);
}

/* Returns the members whose status has yet to be inspected. */
static uint32_t uninspected(const struct octo_world *world)
{
    uint32_t machines = machines_members(world) & ~operator_of(world)->inspected;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++)
        machines &= ~((uint32_t)host_excused(world, machine) << machine);
    return operator_members(world)->index != 0 || world->swarm.on[OCTO_FAULT_OPERATOR_STATUS]
               ? machines
               : 0;
}

static void inspections_send(struct octo_world *world)
{
    const uint32_t machines = uninspected(world);

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        const struct command command = {.verb = VERB_STATUS, .machine = machine, .inspects = true};
        if ((machines >> machine & 1) != 0 &&
            operator_of(world)->processes[machine].requests == NULL)
            (void)request_send(world, &command);
    }
}

static void on_work(struct octo_world *world, void *context)
{
    struct operator_state *state = context;
    const bool suspects = peers_poll(world);
    const bool waits = deadlines_judge(world) || suspects;
    char why[OCTO_WHY_BYTES];

    procedure_continue(world);
    if (state->active && world_rests(world) && !world->over) {
        state->tidy = machines_tidy(world);
        if (state->tidy && !procedure_runs(&state->procedure) && replicas_leader(world) != 0 &&
            replicas_at_rest(world, why, sizeof why))
            inspections_send(world);
    }
    if (waits || procedure_runs(&state->procedure) || (state->active && world_rests(world)))
        operator_wake(world, world->now + OPERATOR_POLL_NS);
}

bool operator_at_rest(const struct octo_world *world, char *why, size_t size)
{
    const struct operator_state *state = operator_of(world);
    const struct procedure *procedure = &state->procedure;

    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        const struct request *request = state->processes[machine].requests;
        if (request == NULL || request->command.inspects || request->command.of_step)
            continue;
        (void)snprintf(why, size, SAY_NODE " has not answered \"%.*s\"", machine,
                       (int)strcspn(request->line, " "), request->line);
        return false;
    }
    if (procedure_runs(procedure))
        (void)snprintf(why, size, "%s is stuck at the step \"%s\" for " SAY_NODE " (%s)",
                       octo_fault_text(procedure->kind), procedure_step_text(procedure),
                       procedure->steps[procedure->step].machine,
                       procedure->waits ? "no answer" : octo_err_text(procedure->answer.code));
    else if (state->active && !state->tidy)
        (void)snprintf(why, size, "the operator is still starting or stopping nodes");
    else if (!rollout_at_rest(world))
        (void)snprintf(why, size, "all members run the new code, but the version does not rise");
    else if (state->active && uninspected(world) != 0)
        (void)snprintf(why, size, "%s", state->inspection);
    else
        return true;
    return false;
}

void operator_healing_began(struct octo_world *world)
{
    if (operator_of(world)->active)
        operator_wake(world, world->now);
}

const char *operator_unmet(const struct octo_world *world)
{
    for (uint32_t kind = KIND_FIRST; kind <= KIND_LAST; kind++) {
        if (world->options.tuning.kinds[kind] == OCTO_SIM_KIND_ON && world->faults[kind] == 0)
            return "the scenario turns on a kind of the operator that has never occurred";
    }
    return NULL;
}

bool operator_create(struct octo_world *world)
{
    struct octo_replicas *replicas = replicas_of(world);
    struct operator_state *state = octo_arena_alloc(&world->arena, sizeof *state);

    if (state == NULL)
        return false;
    memset(state, 0, sizeof *state);
    replicas->operator_state = state;
    state->members_as_of = OCTO_NEVER;
    state->faults_on = faults_on(world);
    (void)snprintf(state->inspection, sizeof state->inspection, "a member gives no status");
    for (octo_node_id machine = 1; machine <= world->options.node_count; machine++) {
        state->processes[machine].stopping_since = OCTO_NEVER;
        state->processes[machine].stop_promised = OCTO_NEVER;
        replicas->ids[machine] = machine <= cluster_founders(world) ? machine : 0;
        octo_oracles_id(replicas->oracles, machine, replicas->ids[machine]);
    }
    for (uint32_t kind = KIND_FIRST; kind <= KIND_LAST; kind++)
        state->active = state->active || world->swarm.on[kind];
    if (cluster_founders(world) == 1) /* The settings of a single node have no public key. */
        memset(cluster_settings(world, 1)->nodes[0].public_key, 0, OCTO_SHIM_KEY_BYTES);
    replicas->successors = state->active; /* The ID of an absent member is no machine's number. */
    rollout_create(world);
    timer_init(&state->window_timer, on_window, state, TIMER_WINDOW);
    timer_init(&state->work_timer, on_work, state, TIMER_WORK);
    cluster_observe(world, &requests_observer);
    silence_create(world);
    links_create(world);
    reloads_create(world);
    if (state->active)
        window_schedule(world, 1);
    if (feature_on(world, FEATURE_STRICT)) /* That phase sends commands. */
        check_relied_on(world, CHECK_ADMIN_TIME);
    if (feature_on(world, FEATURE_STRICT) && world->machine == &octo_machine_kv)
        check_relied_on(world, CHECK_BACKUP);
    if (world->swarm.on[OCTO_FAULT_TERMINATE])
        check_relied_on(world, CHECK_EXIT);
    return true;
}
