/* Faults at random times. In each window, each family has at most one.
 *
 * Each fault that the scenario requires also has a place near the end of the faults, which follows
 * from the drawing of the run alone. It is used unless the kind has occurred by then. */
#include "sim/programs/faults/policies.h"

#define LEADER_PPM  500000u
#define POWER_PPM   600000u
#define TICK_NS     (100 * OCTO_MS)
#define PLACE_TRIES 4u /* within the length of one place */

/* ---- When, and which kind -------------------------------------------------------------------- */

/* Picks a kind of a family that is on, or with `unseen` one that the run has had too seldom. */
static enum octo_fault kind_pick(const struct run_view *view, enum target_family family,
                                 bool unseen, uint64_t bits)
{
    enum octo_fault found[OCTO_FAULT_COUNT];
    uint32_t count = 0;

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_TERMINATE; kind++) {
        if (view->on[kind] && family_of(kind) == family &&
            (!unseen || view->world->faults[kind] < world_required(view->world, kind)))
            found[count++] = kind;
    }
    return count == 0 ? OCTO_FAULT_COUNT : found[octo_range(schedule_part(bits, PART_KIND), count)];
}

/* Returns false if a window has no fault of the family. Every second window tries a new kind. */
static bool window_draw(const struct policies *policies, const struct run_view *view,
                        enum target_family family, uint32_t window, struct intent *intent)
{
    static const uint8_t purposes[] = {OCTO_DECIDE_CRASH, OCTO_DECIDE_PARTITION, OCTO_DECIDE_PAUSE,
                                       OCTO_DECIDE_DAMAGE};
    const struct octo_swarm *const swarm = &view->world->swarm;
    const uint32_t rates[] = {swarm->crash_ppm, swarm->partition_ppm, swarm->pause_ppm,
                              swarm->damage_ppm};
    const struct octo_key key = {.purpose = purposes[family], .identity = {window}};
    uint8_t planned = OCTO_FAULT_COUNT;

    if (kind_pick(view, family, false, 0) == OCTO_FAULT_COUNT)
        return false;
    const enum plan_answer answer = world_planned(policies->decider, &key, &intent->bits, &planned);
    intent->kind = (enum octo_fault)planned;
    if (answer != PLAN_SILENT)
        return answer == PLAN_INJECTS && family_of(intent->kind) == family;
    if (!plan_calm(view->world) &&
        (family == TARGET_DISK || (window % 2 == 0) == (family == TARGET_PARTITION)))
        intent->kind = kind_pick(view, family, true, intent->bits);
    if (intent->kind == OCTO_FAULT_COUNT && octo_strikes(intent->bits, rates[family]))
        intent->kind = kind_pick(view, family, false, intent->bits);
    return intent->kind != OCTO_FAULT_COUNT;
}

/* A rate that the scenario states also holds during an outage. Disks have faults then too,
 * except in seeds that need the other nodes to work. */
void windows_begin(struct policies *policies, const struct run_view *view, bool outage)
{
    const struct octo_world *const world = view->world;
    const struct octo_sim_tuning *const tuning = &world->options.tuning;
    const bool goes_on[] = {tuning_has(tuning, OCTO_TUNE_CRASH_RATE),
                            tuning_has(tuning, OCTO_TUNE_PARTITION_RATE),
                            tuning->rates_ppm[OCTO_FAULT_PAUSE] != 0,
                            !policies->disks_rest || tuning_has(tuning, OCTO_TUNE_DAMAGE_RATE)};

    for (enum target_family family = 0; family < TARGET_FAMILIES; family++) {
        struct intent *const intent = &policies->intents[family];
        if ((!outage || goes_on[family]) &&
            window_draw(policies, view, family, world->schedule.window, intent))
            intent->at_ns = world->now + octo_max_u64(schedule_offset(world, intent->bits), 1);
    }
}

void windows_tick(struct policies *policies, const struct octo_world *world, uint64_t tick)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_CRASH, .detail = OCTO_CRASH_TERMINATED, .identity = {tick}};
    uint64_t bits;

    if (world->swarm.terminate_ppm != 0 && !long_outage_lasts(policies, world->now) &&
        policies_decide(policies, key, &bits) && octo_strikes(bits, world->swarm.terminate_ppm))
        policies->intents[SLOT_TERMINATE] = (struct intent){
            .at_ns = world->now + 1 + octo_range(schedule_part(bits, PART_OFFSET), TICK_NS - 1),
            .bits = bits,
            .kind = OCTO_FAULT_TERMINATE};
}

/* ---- Where, and for how long ----------------------------------------------------------------- */

/* Nodes that are down count for the majority, but at least one more crashes. */
static void majority_propose(const struct run_view *view, uint64_t bits, struct proposals *out)
{
    const uint32_t scope = roles_scope(view->world, TARGET_CRASH, 2, bits);
    const uint32_t spared = (host_count(scope) - (scope != 0)) / 2;
    const uint64_t survivors = octo_range(~schedule_part(bits, PART_COUNT), spared + 1);
    const bool power_loss =
        !view->on[OCTO_FAULT_KILL] || (view->on[OCTO_FAULT_POWER_LOSS] &&
                                       octo_strikes(schedule_part(bits, PART_POWER), POWER_PPM));

    for (uint32_t up = scope & view->up;
         up != 0 && (out->count == 0 || host_count(up) > survivors);) {
        const octo_node_id id = nodes_pick(up, schedule_part(bits, PART_MEMBER + out->count));
        propose(out, power_loss ? OCTO_FAULT_POWER_LOSS : OCTO_FAULT_KILL, id,
                crash_down(view->world, schedule_part(bits, PART_MEMBER_DOWN + id)))
            ->majority = true;
        up &= ~(1u << id);
    }
}

/* Partitions that pile up would leave no link. So one ends about when the next is drawn. */
static octo_time_ns cut_length(const struct policies *policies, const struct run_view *view,
                               uint64_t bits)
{
    const struct octo_world *const world = view->world;
    const octo_time_ns length =
        time_usual(world, TARGET_PARTITION, schedule_part(bits, PART_LENGTH));
    const octo_time_ns window = world->swarm.window_ns;
    const octo_time_ns passed = octo_range(schedule_part(bits, PART_OFFSET), window);
    struct intent next;

    for (uint32_t ahead = 1; ahead * window - passed < length; ahead++) {
        if (window_draw(policies, view, TARGET_PARTITION, world->schedule.window + ahead, &next))
            return octo_min_u64(length,
                                ahead * window - passed +
                                    octo_range(schedule_part(next.bits, PART_OFFSET), window));
    }
    return length;
}

/* A target that names clients gives them their share of the family's faults. */
static bool client_takes(const struct run_view *view, enum octo_fault kind, uint64_t bits,
                         struct proposals *out)
{
    const enum target_family family = family_of(kind);
    const uint32_t clients = view->world->roles.clients[family];
    const uint64_t own = schedule_part(bits, PART_CLIENT);

    if (kind == OCTO_FAULT_TERMINATE ||
        octo_range(own, clients + host_count(roles_allowed(view->world, family))) >= clients)
        return false;
    struct fault *const fault = propose_for_client(out, view, family, octo_mix(own));
    if (fault != NULL)
        fault->kind = kind;
    return fault != NULL;
}

void windows_wake(struct policies *policies, const struct run_view *view,
                  const struct intent *intent, struct proposals *out)
{
    const struct octo_world *const world = view->world;
    const enum octo_fault kind = intent->kind;
    const enum target_family family = family_of(kind);
    const bool crashes = kind == OCTO_FAULT_KILL || kind == OCTO_FAULT_POWER_LOSS;
    uint64_t bits = intent->bits;
    uint32_t hit = 0;

    if (kind == OCTO_FAULT_MAJORITY_CRASH) {
        if (view->on[kind])
            majority_propose(view, bits, out);
        return;
    }
    for (uint32_t i = 0; i < (crashes ? world->swarm.crash_count : 1); i++, bits = octo_mix(bits)) {
        const uint64_t target = schedule_part(bits, PART_TARGET);
        const octo_node_id id =
            node_pick(victims_of(policies, view, kind, bits) & ~hit,
                      family != TARGET_DISK ? host_leader(world) : 0, LEADER_PPM, target);
        if (client_takes(view, kind, bits, out) || id == 0)
            continue;
        hit |= 1u << id;
        if (family != TARGET_PARTITION) {
            propose(out, kind, id,
                    time_usual(world, kind == OCTO_FAULT_DISK_WIPE ? TARGET_CRASH : family,
                               schedule_part(bits, PART_LENGTH)))
                ->bits = bits;
            continue;
        }
        struct fault *const cut = propose_cut(
            out, world, kind, target_of(world, family) != OCTO_SIM_TARGET_DRAWN ? id : 0, target);
        if (cut != NULL)
            cut->length_ns = cut_length(policies, view, bits);
    }
}

/* ---- The places of required kinds ------------------------------------------------------------ */

static uint64_t places_of(const struct octo_world *world, enum octo_fault kind)
{
    const struct octo_sim_tuning *const tuning = &world->options.tuning;

    if (!world->swarm.on[kind] || family_of(kind) == TARGET_FAMILIES || plan_calm(world) ||
        world_leaves_kind_out(world, kind))
        return 0;
    return octo_max_u64(tuning->required_faults[kind], tuning->kinds[kind] == OCTO_SIM_KIND_ON);
}

/* Sets at[kind] to its first place that is still needed after the `coming` faults, or OCTO_NEVER.
 * Returns the length of a place. They fill at most the last quarter of the faults. */
static octo_time_ns places_list(const struct octo_world *world, const struct proposals *coming,
                                octo_time_ns at[OCTO_FAULT_COUNT])
{
    const struct octo_swarm *const swarm = &world->swarm;
    uint64_t left = 0;

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        left += places_of(world, kind);
    const octo_time_ns length =
        octo_min_u64((swarm->faults_to_ns - swarm->faults_from_ns) / 4 / octo_max_u64(left, 1),
                     2 * swarm->window_ns);
    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++) {
        uint64_t had = world->faults[kind];
        for (uint32_t i = 0; coming != NULL && i < coming->count; i++)
            had += coming->faults[i].kind == kind ||
                   (i == 0 && coming->faults[i].majority && kind == OCTO_FAULT_MAJORITY_CRASH);
        at[kind] =
            had < places_of(world, kind) ? swarm->faults_to_ns - (left - had) * length : OCTO_NEVER;
        left -= places_of(world, kind);
    }
    return octo_max_u64(length, OCTO_MS);
}

void places_await(struct policies *policies, const struct octo_world *world)
{
    octo_time_ns at[OCTO_FAULT_COUNT], first = OCTO_NEVER;

    if (policies->intents[SLOT_PLACE].at_ns != 0)
        return;
    const octo_time_ns length = places_list(world, NULL, at);
    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        first = octo_min_u64(first, at[kind]);
    if (first <= world->now)
        first = world->now + length / PLACE_TRIES;
    if (first < world->swarm.faults_to_ns)
        policies->intents[SLOT_PLACE].at_ns = first;
}

/* The kinds that are due take turns, so one that keeps missing holds up no other. */
void places_wake(struct policies *policies, const struct run_view *view, struct proposals *out)
{
    const struct octo_key key = {
        .purpose = OCTO_DECIDE_AIMED, .detail = AIMED_PLACE, .identity = {view->world->now}};
    struct intent *const intent = &policies->intents[SLOT_PLACE];
    octo_time_ns at[OCTO_FAULT_COUNT];

    (void)places_list(view->world, NULL, at);
    for (uint32_t i = 0; i < OCTO_FAULT_COUNT && out->count == 0; i++) {
        intent->kind = (enum octo_fault)((intent->kind + 1) % OCTO_FAULT_COUNT);
        if (at[intent->kind] <= view->world->now && policies_decide(policies, key, &intent->bits))
            windows_wake(policies, view, intent, out);
    }
    places_await(policies, view->world);
}

static bool takes_node_away(enum octo_fault kind)
{
    return family_of(kind) == TARGET_CRASH || kind == OCTO_FAULT_PAUSE ||
           kind == OCTO_FAULT_DISK_WIPE;
}

void places_keep_free(const struct run_view *view, struct proposals *out)
{
    const struct octo_world *const world = view->world;
    octo_time_ns at[OCTO_FAULT_COUNT], first = OCTO_NEVER;
    const octo_time_ns margin = places_list(world, out, at) / (2 * (uint64_t)PLACE_TRIES);

    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++)
        first = takes_node_away(kind) ? octo_min_u64(first, at[kind]) : first;
    const octo_time_ns most = octo_max_u64(first, world->now + 2 * margin) - world->now - margin;
    for (struct fault *fault = out->faults; fault < out->faults + out->count; fault++) {
        if (takes_node_away(fault->kind) || (fault->node != 0 && fault->kind == OCTO_FAULT_COUNT))
            fault->length_ns = octo_min_u64(fault->length_ns, most);
    }
}
