/* The run is the same up to the operation that moves, so a time hits its event without a wait. */
#include "sim/run/tries/moved_operation.h"

#include "sim/base/host_memory.h"
#include "sim/plan/tries.h"
#include "sim/run/tries/moments.h"

#include <stdlib.h>

#define OPERATIONS_MAX 4u  /* Only the last cited ones move. */
#define MOMENTS_MAX    64u /* of each */
#define SAME_NS        (OCTO_MS / 2)

/* This is the latest event of its kind. */
struct moment {
    uint64_t kind;
    octo_time_ns at; /* on the plan's clock */
    uint32_t count;  /* of such events */
    bool changes_role, tried;
};

struct mover {
    const struct octo_plan_line *line;
    octo_time_ns from, to; /* the times of the faults around it */
    uint32_t count;
    struct moment moments[MOMENTS_MAX];
};

struct moved_operation {
    const struct octo_plan *plan;
    const struct octo_world *world;
    uint32_t count, turn;
    struct mover movers[OPERATIONS_MAX];
};

/* The survey's context belongs to the watcher of the run. */
static struct moved_operation *scouting;

static void world_take(void *context, struct octo_world *world)
{
    (void)context;
    scouting->world = world;
}

static void moment_add(struct mover *mover, struct moment added)
{
    struct moment *one = mover->moments;

    while (one < mover->moments + mover->count && one->kind != added.kind)
        one++;
    if (one == mover->moments + MOMENTS_MAX || (one->count > 0 && added.at >= mover->line->at_ns))
        return;
    mover->count += one->count == 0;
    added.count = one->count + 1;
    *one = added;
}

static void event_take(void *context, octo_time_ns now, const struct node_event *event,
                       octo_node_id leader, uint64_t number)
{
    const struct moment moment = {
        .kind = moment_text_kind(octo_mix(octo_mix(event->kind) + event->node), event->text),
        .at = moment_time(scouting->world->plan, now) + 1,
        .changes_role = event->kind == EVENT_START || event->kind == EVENT_LEADER};

    (void)context;
    (void)leader;
    (void)number;
    for (uint32_t i = 0; i < scouting->count && !event->before; i++) {
        if (moment.at > scouting->movers[i].from && moment.at < scouting->movers[i].to)
            moment_add(&scouting->movers[i], moment);
    }
}

static void mover_add(struct moved_operation *moved, const struct octo_plan_line *operation)
{
    const struct octo_plan *const plan = moved->plan;
    struct mover mover = {operation, .to = octo_max_u64(plan->quiet_ns, operation->at_ns)};

    for (const struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count;
         line++) {
        if (!line->timed || line->key.purpose == OCTO_PLAN_OP)
            continue;
        if (line->at_ns <= operation->at_ns)
            mover.from = octo_max_u64(mover.from, line->at_ns);
        else
            mover.to = octo_min_u64(mover.to, line->at_ns);
    }
    if (operation->timed && moved->count < OPERATIONS_MAX)
        moved->movers[moved->count++] = mover;
}

static const struct octo_plan_line *operation_at(const struct octo_plan *plan, uint32_t number)
{
    for (uint32_t i = 0; i < plan->count; i++) {
        if (plan->lines[i].key.purpose == OCTO_PLAN_OP && number-- == 0)
            return &plan->lines[i];
    }
    return NULL;
}

struct moved_operation *moved_operation_create(const struct octo_plan *plan,
                                               struct run_survey *survey)
{
    const struct plan_rate *const rate = plan_rate_of(plan);

    octo_assert(scouting == NULL);
    scouting = calloc(1, sizeof *scouting);
    host_memory_require(scouting != NULL);
    octo_assert(scouting != NULL);
    scouting->plan = plan;
    for (uint32_t i = rate != NULL ? rate->cited_count : 0; i-- > 0;) {
        const struct octo_plan_line *const line = operation_at(plan, rate->cited[i].operation);
        if (line != NULL)
            mover_add(scouting, line);
    }
    survey->begins = world_take;
    survey->event = scouting->count > 0 ? event_take : NULL;
    return scouting;
}

void moved_operation_free(struct moved_operation *moved)
{
    free(moved);
    scouting = NULL;
}

static octo_time_ns distance(octo_time_ns one, octo_time_ns other)
{
    return one > other ? one - other : other - one;
}

/* The harmful time has begun at an event shortly before the operation, unless it has moved. */
static bool is_likelier(const struct moment *one, const struct moment *other, octo_time_ns at)
{
    if (one->changes_role != other->changes_role)
        return one->changes_role;
    if ((one->at < at) != (other->at < at))
        return one->at < at;
    if (one->count != other->count)
        return one->count < other->count;
    return distance(one->at, at) < distance(other->at, at);
}

static const struct moment *moment_take(struct mover *mover)
{
    struct moment *const end = mover->moments + mover->count;
    const struct moment *best = NULL;

    for (const struct moment *one = mover->moments; one < end; one++) {
        if (!one->tried && distance(one->at, mover->line->at_ns) > SAME_NS &&
            (best == NULL || is_likelier(one, best, mover->line->at_ns)))
            best = one;
    }
    for (struct moment *one = mover->moments; best != NULL && one < end; one++)
        one->tried |= distance(one->at, best->at) <= SAME_NS;
    return best;
}

/* The later operations before the next fault keep their distances from this one. */
static void operations_move(struct octo_plan *plan, const struct mover *mover, octo_time_ns to)
{
    const octo_time_ns from = mover->line->at_ns;

    for (struct octo_plan_line *line = plan->lines; line < plan->lines + plan->count; line++) {
        if (line->key.purpose == OCTO_PLAN_OP && line->timed && line->at_ns >= from &&
            line->at_ns <= mover->to)
            line->at_ns = octo_min_u64(line->at_ns - from + to, mover->to);
    }
}

bool moved_operation_next(struct moved_operation *moved, struct octo_plan *plan)
{
    for (uint32_t i = 0; i < moved->count; i++) {
        struct mover *const mover = &moved->movers[moved->turn++ % moved->count];
        const struct moment *const moment = moment_take(mover);
        if (moment == NULL)
            continue;
        host_memory_require(plan_try_copy(plan, moved->plan));
        operations_move(plan, mover, moment->at);
        return true;
    }
    return false;
}
