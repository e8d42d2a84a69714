#include "sim/programs/faults/avoid.h"

#include "sim/files/volume.h"
#include "sim/plan/avoidance.h"
#include "sim/plan/waits.h"
#include "sim/programs/faults/faults.h"
#include "sim/results/avoided.h"
#include "sim/results/signatures.h"
#include "sim/workload/generated/store_load.h"

/* A plan shows one point of a window. It is taken to last twice as long, and a moment more: this
 * time, and so many syncs and messages. */
#define MOMENT_NS    (5 * OCTO_MS)
#define MOMENT_STEPS 8u

#define RULES_MAX (AVOIDANCES_MAX + OMISSION_RULES_MAX)

/* During a shared start this depends on neither the seed nor its omission. */
struct avoid_run {
    /* The rules of --known come first. Those from `first` on apply, and all of them listen. */
    const struct avoidance *rules[RULES_MAX];
    uint32_t first, known, count;
    uint32_t heard; /* bits of enum event_kind */
    /* The latest window that an event of this node has opened lasts until then. */
    octo_time_ns open_until[RULES_MAX][OCTO_SIM_NODES_MAX + 1];
    uint32_t begun[FAULT_CLASS_COUNT];
    octo_time_ns ends[FAULT_CLASS_COUNT]
                     [AVOIDANCE_FAULTS_MAX]; /* of the latest faults of a family */
    uint64_t prevented[RULES_MAX];
};

static const struct avoid_run *own_of(const struct octo_world *world)
{
    static const struct avoid_run none;

    return run_of(world)->avoid != NULL ? run_of(world)->avoid : &none;
}

static const struct avoidance *rule_at(const struct octo_world *world, uint32_t number)
{
    return run_of(world)->avoid->rules[number];
}

static bool prevent(struct octo_world *world, uint32_t number, octo_node_id id)
{
    char text[AVOIDANCE_TEXT_BYTES];

    run_of(world)->avoid->prevented[number]++;
    text_request(world, id, "avoids", "%s: %s", rule_at(world, number)->name,
                 avoidance_text(rule_at(world, number), text));
    return true;
}

/* ---- Windows --------------------------------------------------------------------------------- */

/* The power may fail within an operation, so its beginning counts too. What a crash before a sync
 * finds has been so since the write. */
static bool opens(const struct avoidance *rule, const struct node_event *event, uint32_t rank)
{
    struct node_event like = *event;

    like.before = rule->event.before;
    if (rule->event.kind == EVENT_SYNC && rule->event.before && event->kind == EVENT_WRITE)
        like.kind = EVENT_SYNC;
    return rule->rule == AVOID_WINDOW && trigger_matches(&rule->event, &like, rank);
}

bool avoid_hears(const struct octo_world *world, enum event_kind kind)
{
    return (own_of(world)->heard >> kind & 1) != 0;
}

void avoid_listen(struct octo_world *world, const struct node_event *event, uint32_t rank)
{
    struct avoid_run *const own = run_of(world)->avoid;
    const struct octo_swarm *const swarm = &world->swarm;
    const octo_time_ns moment =
        MOMENT_NS + MOMENT_STEPS * (swarm->latency_base_ns + swarm->latency_jitter_ns +
                                    swarm->disk_latency_ns + swarm->disk_jitter_ns);

    for (uint32_t i = 0; i < own->count; i++) {
        const struct avoidance *const rule = rule_at(world, i);
        if (opens(rule, event, rank))
            own->open_until[i][event->node] = world->now + 2 * rule->event.delay_ns + moment;
    }
}

static bool window_is_open(const struct octo_world *world, uint32_t number, octo_node_id victim)
{
    const enum avoided_node node = rule_at(world, number)->node;

    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (world->now < run_of(world)->avoid->open_until[number][id] &&
            (node == ON_ANY_NODE || (node == ON_THAT_NODE) == (id == victim)))
            return true;
    }
    return false;
}

/* ---- Faults ---------------------------------------------------------------------------------- */

static enum fault_class class_of(const struct fault *fault)
{
    return fault_rows[fault_kind_of(fault)].in_class;
}

/* A rule does not count the steps of its plan either. */
void avoid_note(struct octo_world *world, const struct fault *fault)
{
    struct avoid_run *const own = run_of(world)->avoid;
    const enum fault_class family = avoided_family(class_of(fault));

    if (own != NULL && family != FAULT_CLASS_NONE && fault->origin != FROM_STEP)
        own->ends[family][own->begun[family]++ % AVOIDANCE_FAULTS_MAX] =
            world->now + fault->length_ns;
}

static bool completes(const struct octo_world *world, const struct avoidance *rule)
{
    const struct avoid_run *const own = run_of(world)->avoid;

    for (enum fault_class family = 0; family < FAULT_CLASS_COUNT; family++) {
        uint32_t lasting = 0;
        for (uint32_t i = 0; i < AVOIDANCE_FAULTS_MAX; i++)
            lasting += world->now < own->ends[family][i];
        if (own->begun[family] < rule->begun[family] || lasting < rule->lasting[family])
            return false;
    }
    return !rule->early || run_of(world)->phase < PHASE_WORK;
}

static bool names(const struct programs *programs, const struct avoidance *rule,
                  const struct fault *fault)
{
    if (rule->fault != class_of(fault) && rule->fault != avoided_family(class_of(fault)))
        return false;
    if (rule->fault == FAULT_CLASS_ACTION)
        return strcmp(programs->cluster.actions[fault->number].name, rule->action) == 0;
    const struct programs_role *const role =
        rule->role[0] != '\0' ? programs_role(programs, fault->node) : NULL;
    return role == NULL || strcmp(role->name, rule->role) == 0;
}

static bool is_required(const struct octo_world *world, enum octo_fault kind)
{
    return kind < OCTO_FAULT_COUNT &&
           world->faults[kind] < world->options.tuning.required_faults[kind];
}

/* Returns the first rule that forbids a fault now, or RULES_MAX. */
static uint32_t rule_against(const struct octo_world *world, const struct fault *fault)
{
    for (uint32_t i = own_of(world)->first; i < own_of(world)->count; i++) {
        const struct avoidance *const rule = rule_at(world, i);
        if (names(run_of(world)->programs, rule, fault) &&
            (rule->rule == AVOID_COMBINATION ? completes(world, rule)
                                             : window_is_open(world, i, fault->node)))
            return i;
    }
    return RULES_MAX;
}

bool avoid_prevents(struct octo_world *world, const struct fault *fault)
{
    if (fault->origin != FROM_POLICY || is_required(world, fault->kind) ||
        (fault->majority && is_required(world, OCTO_FAULT_MAJORITY_CRASH)))
        return false;
    if (world_leaves_out(world, fault_class_of(world, fault)))
        return !world_admits(world, fault_class_of(world, fault), true);
    const uint32_t number = rule_against(world, fault);
    return number != RULES_MAX && prevent(world, number, fault->node);
}

bool avoid_bars_stop(const struct octo_world *world, enum octo_fault kind, uint32_t nodes)
{
    bool bars = false;

    for (uint32_t i = 0; i < own_of(world)->known; i++)
        bars |= rule_at(world, i)->rule != AVOID_CLASSES;
    for (; nodes != 0 && !is_required(world, kind); nodes &= nodes - 1)
        bars |= rule_against(world, &(struct fault){.kind = kind, .node = nodes_nth(nodes, 0)}) !=
                RULES_MAX;
    return bars;
}

/* ---- Disks ----------------------------------------------------------------------------------- */

/* A write is told only when it is done, so one at which the power would fail is told here. */
static bool crash_veto(struct fs_volume *volume, uint32_t detail, const char *path)
{
    struct octo_world *const world = volume->world;
    const octo_node_id id = volume->host->id;

    if (detail == OCTO_DISK_WRITE || detail == simfs_crash_detail(FS_DETAIL + OCTO_FS_TRUNCATE))
        avoid_listen(world, &(struct node_event){.kind = EVENT_WRITE, .node = id, .text = path},
                     host_leader(world) == id ? OCTO_SIM_LEADER : OCTO_SIM_FOLLOWER);
    for (uint32_t i = own_of(world)->first; i < own_of(world)->count; i++) {
        const struct avoidance *const rule = rule_at(world, i);
        if (rule->rule == AVOID_OPERATION && rule->operation == detail &&
            (path == NULL || trigger_path_matches(rule->files, path)))
            return prevent(world, i, id);
    }
    return avoid_prevents(world, &(struct fault){.origin = FROM_POLICY,
                                                 .action = OCTO_SIM_POWER_LOSS,
                                                 .kind = OCTO_FAULT_CRASH_AT_IO,
                                                 .node = id});
}

/* A write is also gone if it is damaged, or if its file is. A plan that needs damage does not say
 * which kind, nor whether losing all writes of the file would do. */
static bool loss_is_named(const char *loses, const char *word, const char *path, bool damaged)
{
    uint64_t seed;

    if (plan_loses(loses, word, path, &seed) || plan_loses(loses, "any", path, &seed))
        return true;
    if (damaged)
        return plan_loses(loses, "torn", path, &seed) || plan_loses(loses, "zeros", path, &seed) ||
               plan_loses(loses, "garbage", path, &seed);
    return strcmp(word, "create") == 0 && plan_loses(loses, "write", path, &seed);
}

static bool loss_veto(struct fs_volume *volume, const char *word, const char *path, bool damaged)
{
    if (run_of(volume->world)->cluster->unplugs &&
        world_leaves_out(volume->world, FAULT_CLASS_FINAL_POWER_LOSS))
        return !world_admits(volume->world, FAULT_CLASS_FINAL_POWER_LOSS, true);
    for (uint32_t i = own_of(volume->world)->first; i < own_of(volume->world)->count; i++) {
        const struct avoidance *const rule = rule_at(volume->world, i);
        if (rule->rule == AVOID_LOSS && loss_is_named(rule->files, word, path, damaged))
            return prevent(volume->world, i, volume->host->id);
    }
    return false;
}

void avoid_disk_watch(struct octo_world *world, octo_node_id id)
{
    static const struct fs_veto veto = {crash_veto, loss_veto};

    if ((own_of(world)->count > 0 || world->left_out != 0) && programs_have_disks(&world->options))
        linux_volume(run_of(world)->model, id)->veto = &veto;
}

/* ---- The run --------------------------------------------------------------------------------- */

static void rules_add(struct octo_world *world, const struct avoidance *rules, uint32_t count)
{
    struct avoid_run *const own = run_of(world)->avoid;

    for (uint32_t i = 0; i < count; i++) {
        const enum event_kind kind = rules[i].event.kind;
        own->heard |= 1u << kind | (kind == EVENT_SYNC ? 1u << EVENT_WRITE : 0);
        own->rules[own->count++] = &rules[i];
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        avoid_disk_watch(world, id);
}

bool avoid_create(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const struct avoidances *const all = run->programs->avoided;

    if (plan_calm(world))
        return true;
    run->avoid = octo_arena_alloc(&world->arena, sizeof *run->avoid);
    if (run->avoid == NULL)
        return false;
    memset(run->avoid, 0, sizeof *run->avoid);
    if (all != NULL)
        rules_add(world, all->items, all->count);
    run->avoid->first = run->avoid->known = run->avoid->count;
    avoid_begin(world);
    return true;
}

void avoid_begin(struct octo_world *world)
{
    static const struct omission none;
    struct avoid_run *const own = run_of(world)->avoid;
    const struct avoidances *const all = avoidances_of(&world->options, world->start.own_seed);

    if (world->start.shared || plan_calm(world))
        return;
    const struct omission *const omission =
        world->hooks.omission != NULL && world->plan == NULL ? world->hooks.omission : &none;
    octo_assert(omission->rule_count <= OMISSION_RULES_MAX);
    world->left_out = omission->classes;
    if (store_load_is_calm(&world->options))
        world->left_out |= ~(FAULT_SET(NONE) | FAULT_SET(THREAD) | FAULT_SET(FINAL_POWER_LOSS));
    for (uint32_t i = 0; i < omission->rule_count; i++)
        world->left_out |= omission->rules[i].classes;
    for (uint32_t i = 0; all != NULL && i < all->count; i++)
        world->left_out |= all->items[i].classes;
    if (own == NULL) /* The world is being configured. */
        return;
    own->first = all != NULL ? 0 : own->known;
    own->count = own->known;
    rules_add(world, omission->rules, omission->rule_count);
}

static void count_add(struct observations *out, const struct avoidance *rule, const char *what,
                      uint64_t count)
{
    char name[OBSERVATION_NAME_BYTES];

    (void)snprintf(name, sizeof name, "%s: %.30s", rule->name, what);
    observations_add(out, OBSERVED_AVOIDED, name, count);
}

void avoid_observe(const struct octo_world *world, struct observations *out)
{
    const struct avoid_run *const own = own_of(world);
    const bool avoids = avoidances_of(&world->options, world->start.own_seed) != NULL;
    char signature[OCTO_SIGNATURE_BYTES];
    bool met = false;

    if (own->known == 0)
        return;
    octo_sim_signature(&run_of(world)->judgement->verdict, signature);
    observations_add(out, OBSERVED_AVOIDED, avoids ? OBSERVED_AVOIDING : "(runs that do not)", 1);
    for (uint32_t i = 0; i < own->known; i++) {
        const struct avoidance *const rule = rule_at(world, i);
        uint64_t prevented = own->prevented[i];
        for (fault_set rest = rule->classes; rest != 0; rest &= rest - 1)
            prevented += world->prevented.of[__builtin_ctzll(rest)];
        if (avoids)
            count_add(out, rule,
                      rule->rule == AVOID_LOSS ? OBSERVED_LOSSES_PREVENTED
                                               : OBSERVED_FAULTS_PREVENTED,
                      prevented);
        if (!sim_signature_covers(rule->signature, signature))
            continue;
        count_add(out, rule, avoids ? "failures though avoided" : "failures when not avoided", 1);
        met = true;
    }
    if (avoids && met)
        observations_add(out, OBSERVED_AVOIDED, OBSERVED_FAILS_AVOIDING, 1);
}
