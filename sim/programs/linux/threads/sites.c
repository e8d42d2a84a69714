/* A *site* is an instruction at which threads meet (tracer_sites). This chooses the sites that have
 * a breakpoint, and counts their hits.
 *
 * The life of a process with threads is divided into *periods*, and hits are numbered from the
 * start of one. A hit costs real time, so a computer has credit for them, which its other stops
 * earn. A plan needs only the sites that its lines name. */
#include "sim/decisions/table.h"
#include "sim/programs/linux/threads/threads.h"

#define PERIOD_NS       (250 * OCTO_MS)
#define PERIODS_MAX     1000000u
#define HIT_COST        64 /* in credit; each stop earns 1 */
#define ARMING_COST     12
#define COMMAND_CREDIT  (500 * HIT_COST)
#define CLIENT_CREDIT   (COMMAND_CREDIT / 4) /* at first, on a computer that is no node */
#define SHARE_OF_CREDIT 6   /* A site is disarmed when it has cost this part of what is left. */
#define SITES_AGAIN     12u /* of those that were reached, in each later period */
#define SITES_NEW       4u  /* and of the others */
/* A program that is tested alone gets this much at first, and COMMAND_CREDIT in further periods. */
#define TEST_CREDIT     (4000 * HIT_COST)
#define TEST_PERIODS    40u

static uint64_t site_draw(const struct thread *thread, uint64_t what)
{
    return model_draw(thread->computer, DRAW_SITES, thread->process->space->threads.period, what);
}

struct octo_key site_key(const struct thread *thread, const struct breakpoint *site)
{
    return (struct octo_key){
        .purpose = OCTO_DECIDE_PREEMPTION,
        .detail = PLAN_PREEMPTION_AT_SITE,
        .actor = thread->computer->actor,
        .incarnation = thread->computer->incarnation,
        .identity = {site != NULL ? site->address : 0, thread->process->space->threads.period},
        .attempt = site != NULL ? site->hits : 0};
}

/* Returns the sites of a map of code, and no sites for any other map. */
static struct tracer_sites sites_of(const struct map *map)
{
    if (map == NULL || map->inode == NULL || map->shared ||
        (map->protection & (PROT_EXEC | PROT_WRITE)) != PROT_EXEC)
        return (struct tracer_sites){.count = 0};
    return tracer_sites(map->inode->handle, map->offset, map->offset + (map->end - map->start));
}

/* ---- The sites of a seed --------------------------------------------------------------------- */

static void site_arm(const struct thread *thread, struct breakpoint *site)
{
    if ((site->owners & FOR_SEED) == 0)
        thread->computer->credit -= ARMING_COST;
    breakpoint_arm(thread, site, FOR_SEED);
}

/* Arms about `most` sites, and all of a file that has few. */
static void sites_arm_new(const struct thread *thread, uint64_t most)
{
    struct address_space *const space = thread->process->space;
    uint64_t total = 0, files = 0;

    FOR_MAPS (map, space, ALL_ADDRESSES) {
        const uint64_t count = sites_of(map).count;
        total += count;
        files += count > 0;
    }
    FOR_MAPS (map, space, ALL_ADDRESSES) {
        const struct tracer_sites sites = sites_of(map);
        if (sites.count == 0 || total == 0 || files == 0)
            continue;
        const uint64_t share = octo_max_u64(most * sites.count / total, most / files);
        const uint64_t stride = sites.count / (share + 1) + 1;
        for (uint64_t from = 0; from < sites.count; from += stride) {
            const uint64_t at = from + octo_range(site_draw(thread, map->start + from), stride);
            if (at < sites.count)
                site_arm(thread,
                         breakpoint_add(space, map->start + sites.offsets[at] - map->offset));
        }
    }
}

/* A site that several threads have reached has four times the chance of one that a single has. */
static void sites_arm_again(const struct thread *thread, uint64_t most)
{
    const struct address_space *const space = thread->process->space;
    uint64_t total = 0;

    for (uint32_t i = 0; i < space->breakpoint_count; i++)
        total += space->breakpoints[i].is_generated ? 0 : space->breakpoints[i].weight;
    for (uint32_t i = 0; i < space->breakpoint_count; i++) {
        struct breakpoint *const site = &space->breakpoints[i];
        if (site->weight != 0 && !site->is_generated &&
            octo_range(site_draw(thread, site->address), total) < most * site->weight)
            site_arm(thread, site);
    }
}

static void sites_draw(const struct thread *thread, uint64_t number)
{
    struct computer *const computer = thread->computer;
    const bool is_test = computer->model->settings.tests_threads &&
                         number - thread->process->space->threads.renewed < TEST_PERIODS;
    const int64_t least = number == 0 ? TEST_CREDIT : COMMAND_CREDIT;

    if (is_test && computer->credit < least)
        computer->credit = least;
    if (computer->credit <= 0)
        return;
    const uint64_t affordable = (uint64_t)computer->credit / ARMING_COST / 2;
    if (number % 4 == 0)
        sites_arm_new(thread, number == 0 ? affordable : SITES_NEW);
    sites_arm_again(thread, is_test ? affordable : SITES_AGAIN);
    if (is_test)
        generated_draw(thread, site_draw(thread, 0));
}

/* ---- The sites of a plan --------------------------------------------------------------------- */

/* The program may have changed since the plan was made. */
static bool is_site(const struct address_space *space, uint64_t address)
{
    const struct map *const map = maps_find(space, address);
    const struct tracer_sites sites = sites_of(map);

    for (size_t i = 0; i < sites.count; i++) {
        if (map->start + sites.offsets[i] - map->offset == address)
            return true;
    }
    return map_is_generated(map);
}

static void sites_arm_planned(const struct thread *thread)
{
    struct octo_world *const world = model_of(thread)->world;
    struct address_space *const space = thread->process->space;
    const struct octo_key period = site_key(thread, NULL);
    uint64_t bits;

    /* From now on the run depends on the lines of this period; see sim/decisions/past.c. */
    (void)world_chance(world, &period, 0, false, &bits);
    for (uint32_t i = 0; i < world->plan->source.count; i++) {
        const struct octo_key *const key = &world->plan->source.lines[i].key;
        if (key->purpose != period.purpose || key->detail != period.detail ||
            key->actor != period.actor || key->incarnation != period.incarnation ||
            key->identity[1] != period.identity[1] || !is_site(space, key->identity[0]))
            continue;
        struct breakpoint *const site = breakpoint_add(space, key->identity[0]);
        site->last_planned = (uint32_t)octo_max_u64(site->last_planned, key->attempt);
        breakpoint_arm(thread, site, FOR_PLAN);
    }
    named_sites_arm(thread, PERIOD_NS);
}

/* ---- Periods --------------------------------------------------------------------------------- */

static bool has_go(const struct process *process)
{
    FOR_MAPS (map, process->space, ALL_ADDRESSES) {
        if (map->inode == process->program && sites_of(map).is_go)
            return true;
    }
    return false;
}

static void period_begin(const struct thread *thread)
{
    const struct linux_model *const model = model_of(thread);
    struct address_space *const space = thread->process->space;
    struct space_threads *const threads = &space->threads;
    const uint64_t first = (uint64_t)thread->process->id * PERIODS_MAX;

    if (threads->period == 0)
        threads->is_go = has_go(thread->process);
    threads->period = threads->period == 0 ? first : threads->period + 1;
    threads->period_ends = model->world->now + PERIOD_NS;
    memset(threads->contexts, 0, sizeof threads->contexts);
    for (uint32_t i = 0; i < space->breakpoint_count; i++) {
        struct breakpoint *const site = &space->breakpoints[i];
        site->hits = site->last_planned = site->named_hits = 0;
        breakpoint_disarm(thread, site, FOR_PLAN | FOR_NAME);
    }
    generated_disarm(thread, FOR_SEED);
    if (model->world->plan != NULL)
        sites_arm_planned(thread);
    if (preemptions_are_drawn(model) && !stalls_spare_sites(model))
        sites_draw(thread, threads->period - first);
}

bool sites_prepare(struct thread *thread)
{
    struct computer *const computer = thread->computer;
    const struct space_threads *const threads = &thread->process->space->threads;

    if (computer->credit_incarnation != computer->incarnation) {
        computer->credit_incarnation = computer->incarnation;
        computer->credit = computer->node != 0 ? COMMAND_CREDIT : CLIENT_CREDIT;
    }
    computer->credit += computer->credit < COMMAND_CREDIT;
    /* A test's new thread is about to meet the others. Go's runtime starts threads at any time. */
    const bool is_new = thread->steps == 0 && computer->model->settings.tests_threads &&
                        !threads->is_go &&
                        threads->period % PERIODS_MAX - threads->renewed < TEST_PERIODS;
    const bool begins = computer->model->world->now >= threads->period_ends || is_new;
    generated_disarm(thread, FOR_SCOUT);
    if (begins)
        period_begin(thread);
    if (threads->scouts_left > 0)
        generated_scout(thread, site_draw(thread, threads->scouts_left));
    return begins;
}

void sites_renew(struct address_space *space)
{
    space->threads.renewed = space->threads.period % PERIODS_MAX;
    space->threads.period_ends = 0;
}

void site_count(const struct thread *thread, struct breakpoint *site, uint64_t visitor)
{
    struct computer *const computer = thread->computer;

    if (site->hits >= site->last_planned)
        breakpoint_disarm(thread, site, FOR_PLAN);
    site->hits++;
    if ((site->owners & FOR_SEED) == 0)
        return;
    if (site->weight != WEIGHT_SHARED)
        site->weight = site->weight == 0 || site->visitor == (uint32_t)visitor ? 1 : WEIGHT_SHARED;
    site->visitor = (uint32_t)visitor;
    const int64_t credit =
        site->is_generated ? COMMAND_CREDIT : computer->credit; /* Few are armed. */
    const bool is_last = (int64_t)site->hits * HIT_COST * SHARE_OF_CREDIT > credit;
    computer->credit -= is_last ? HIT_COST / 2 : HIT_COST;
    if (is_last)
        breakpoint_disarm(thread, site, FOR_SEED);
}

uint64_t sites_afford_steps(struct computer *computer, uint64_t steps)
{
    const uint64_t affordable = computer->credit > 0 ? (uint64_t)computer->credit / HIT_COST : 0;

    steps = steps <= affordable ? steps : steps % 4;
    computer->credit -= (int64_t)steps * STEP_COST;
    return steps;
}

void sites_forget(const struct thread *thread)
{
    struct address_space *const space = thread->process->space;

    for (uint32_t i = 0; i < space->breakpoint_count; i++)
        breakpoint_disarm(thread, &space->breakpoints[i],
                          FOR_LOOP | FOR_SEED | FOR_PLAN | FOR_SCOUT | FOR_NAME);
    space->breakpoint_count = 0;
    thread->computer->credit = 0;
    memset(space->threads.contexts, 0, sizeof space->threads.contexts);
}
