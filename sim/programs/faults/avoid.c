#include "sim/programs/faults/avoid.h"

#include "sim/files/volume.h"
#include "sim/plan/avoidance.h"
#include "sim/plan/waits.h"
#include "sim/programs/faults/faults.h"
#include "sim/results/avoided.h"
#include "sim/results/signatures.h"

/* A plan shows one point of a window. It is taken to last twice as long, and a moment more: this
 * time, and so many syncs and messages. */
#define MOMENT_NS    (5 * OCTO_MS)
#define MOMENT_STEPS 8u

/* This does not depend on whether the seed avoids, so the seeds of a group still share a start. */
struct avoid_run {
    const struct avoidances *all;
    uint32_t heard; /* bits of enum event_kind */
    /* The latest window that an event of this node has opened lasts until then. */
    octo_time_ns open_until[AVOIDANCES_MAX][OCTO_SIM_NODES_MAX + 1];
    uint32_t begun[FAULT_CLASS_COUNT];
    octo_time_ns ends[FAULT_CLASS_COUNT]
                     [AVOIDANCE_FAULTS_MAX]; /* of the latest faults of a family */
    uint64_t prevented[AVOIDANCES_MAX];
};

/* Returns how many of the rules apply now, which is all or none. */
static uint32_t rule_count(const struct octo_world *world)
{
    const struct avoidances *const all = avoidances_of(&world->options, world->start.own_seed);

    return all == NULL || run_of(world)->avoid == NULL || world->start.shared ? 0 : all->count;
}

static const struct avoidance *rule_at(const struct octo_world *world, uint32_t number)
{
    return &run_of(world)->avoid->all->items[number];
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
    return run_of(world)->avoid != NULL && (run_of(world)->avoid->heard >> kind & 1) != 0;
}

void avoid_listen(struct octo_world *world, const struct node_event *event, uint32_t rank)
{
    struct avoid_run *const own = run_of(world)->avoid;
    const struct octo_swarm *const swarm = &world->swarm;
    const octo_time_ns moment =
        MOMENT_NS + MOMENT_STEPS * (swarm->latency_base_ns + swarm->latency_jitter_ns +
                                    swarm->disk_latency_ns + swarm->disk_jitter_ns);

    for (uint32_t i = 0; i < own->all->count; i++) {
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

bool avoid_prevents(struct octo_world *world, const struct fault *fault)
{
    if (fault->origin != FROM_POLICY || is_required(world, fault->kind) ||
        (fault->majority && is_required(world, OCTO_FAULT_MAJORITY_CRASH)))
        return false;
    for (uint32_t i = 0; i < rule_count(world); i++) {
        const struct avoidance *const rule = rule_at(world, i);
        if (names(run_of(world)->programs, rule, fault) &&
            (rule->rule == AVOID_COMBINATION ? completes(world, rule)
                                             : window_is_open(world, i, fault->node)))
            return prevent(world, i, fault->node);
    }
    return false;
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
    for (uint32_t i = 0; i < rule_count(world); i++) {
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
    for (uint32_t i = 0; i < rule_count(volume->world); i++) {
        const struct avoidance *const rule = rule_at(volume->world, i);
        if (rule->rule == AVOID_LOSS && loss_is_named(rule->files, word, path, damaged))
            return prevent(volume->world, i, volume->host->id);
    }
    return false;
}

void avoid_disk_watch(struct octo_world *world, octo_node_id id)
{
    static const struct fs_veto veto = {crash_veto, loss_veto};

    if (run_of(world)->avoid != NULL && programs_have_disks(&world->options))
        linux_volume(run_of(world)->model, id)->veto = &veto;
}

/* ---- The run --------------------------------------------------------------------------------- */

bool avoid_create(struct octo_world *world)
{
    struct programs_run *const run = run_of(world);
    const struct avoidances *const all = run->programs->avoided;

    if (all == NULL || plan_calm(world))
        return true;
    run->avoid = octo_arena_alloc(&world->arena, sizeof *run->avoid);
    if (run->avoid == NULL)
        return false;
    *run->avoid = (struct avoid_run){.all = all};
    for (uint32_t i = 0; i < all->count; i++) {
        const enum event_kind kind = all->items[i].event.kind;
        run->avoid->heard |= 1u << kind | (kind == EVENT_SYNC ? 1u << EVENT_WRITE : 0);
    }
    for (octo_node_id id = 1; id <= world->options.node_count; id++)
        avoid_disk_watch(world, id);
    return true;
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
    const struct avoid_run *const own = run_of(world)->avoid;
    const bool avoids = avoidances_of(&world->options, world->start.own_seed) != NULL;
    char signature[OCTO_SIGNATURE_BYTES];
    bool met = false;

    if (own == NULL)
        return;
    octo_sim_signature(&run_of(world)->judgement->verdict, signature);
    observations_add(out, OBSERVED_AVOIDED, avoids ? OBSERVED_AVOIDING : "(runs that do not)", 1);
    for (uint32_t i = 0; i < own->all->count; i++) {
        const struct avoidance *const rule = rule_at(world, i);
        if (avoids)
            count_add(out, rule, rule->rule == AVOID_LOSS ? "losses prevented" : "faults prevented",
                      own->prevented[i]);
        if (!sim_signature_covers(rule->signature, signature))
            continue;
        count_add(out, rule, avoids ? "failures though avoided" : "failures when not avoided", 1);
        met = true;
    }
    if (avoids && met)
        observations_add(out, OBSERVED_AVOIDED, OBSERVED_FAILS_AVOIDING, 1);
}
