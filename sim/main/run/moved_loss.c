/* A *stretch* lasts while a named change is unsynced. Moments are alike if they have the same kind
 * of event, and follow the same kinds in their stretch. The rare ones are tried first, because the
 * plan's own tries are likely to have met a common one. */
#include "sim/main/run/moved_loss.h"

#include "sim/base/host_memory.h"
#include "sim/decisions/table.h"
#include "sim/files/volume.h"
#include "sim/main/run/named_losses.h"
#include "sim/plan/tries.h"

#include <stdlib.h>

#define ITEMS_MAX    8u
#define MOMENTS_MAX  256u
#define TALLIES      1024u
#define CHANGES_SEEN 256u              /* Older unsynced changes are taken to be as they were. */
#define LONGER_NS    (2 * OCTO_SECOND) /* The scouting run lasts this much longer than the plan. */

/* This is the last of its kind in the first stretch that has one. */
struct moment {
    uint64_t name;
    uint32_t items; /* So many of `loses=` have an unsynced change. 0: it has been tried. */
    uint32_t stretches, latest_stretch;
    bool ends; /* A sync or the node's exit follows, so the stretch has gone as far as it can. */
    octo_time_ns at; /* on the plan's clock */
    char trigger[PLAN_PATTERN_BYTES];
};

struct moved_loss {
    struct octo_plan given, made;
    uint32_t first, loss; /* indexes in `given`: of the waits that lead to the loss, and of that */
    struct plan_loss items[ITEMS_MAX];
    uint32_t item_count, moment_count, tried;

    const struct fs_volume *volume; /* It has the stretch. This is only compared. */
    struct octo_world *world;
    uint32_t unsynced, stretch; /* `unsynced` has a bit for each item. */
    uint64_t kinds;             /* Each kind of event in the stretch sets a bit. */
    struct moment moments[MOMENTS_MAX];
    struct tally {
        uint64_t name; /* of a trigger and an instant */
        uint32_t count;
    } tallies[TALLIES];
};

/* ---- Moments --------------------------------------------------------------------------------- */

static bool is_victim(const struct moved_loss *moved, octo_node_id id)
{
    return plan_node(moved->world->plan, moved->given.lines[moved->loss].key.actor) == id;
}

static void changes_take(void *context, const struct fs_volume *volume, uint64_t first)
{
    struct moved_loss *const moved = context;
    const struct fs_change *change = volume->fs.newest;
    uint32_t unsynced = 0;

    (void)first;
    if (!is_victim(moved, volume->host->id))
        return;
    for (uint32_t seen = 0; change != NULL && seen < CHANGES_SEEN; change = change->older, seen++) {
        for (uint32_t i = 0; i < moved->item_count; i++) {
            if ((unsynced >> i & 1) == 0 && named_loss_matches(&moved->items[i], change))
                unsynced |= 1u << i;
        }
    }
    if (unsynced == 0 && volume != moved->volume)
        return;
    if (moved->unsynced == 0) {
        moved->stretch++;
        moved->kinds = 0;
    }
    moved->volume = volume;
    moved->unsynced = change != NULL ? moved->unsynced | unsynced : unsynced;
}

/* All lines are of one kind, and so are files whose names differ only in digits. */
static uint64_t kind_of(const struct node_event *event)
{
    uint64_t kind = octo_mix(event->kind);

    for (const char *at = event->text; event->kind != EVENT_LINE && at != NULL && *at != '\0'; at++)
        kind = *at >= '0' && *at <= '9' ? kind : octo_mix(kind + (uint8_t)*at);
    return kind;
}

/* Writes the trigger for an event, of a wait that begins to listen in its instant. */
static bool trigger_of(struct moved_loss *moved, octo_time_ns now, struct node_event event,
                       char text[PLAN_PATTERN_BYTES])
{
    char words[TRIGGER_TEXT_BYTES];
    const char *rest = text;
    struct trigger trigger;

    event.node = plan_name_of(moved->world->plan, event.node);
    event_describe(&event, words);
    (void)snprintf(text, PLAN_PATTERN_BYTES, "%s%s", event.before ? "" : "when ", words);
    if (trigger_parse(&moved->given.options, &rest, &trigger) != NULL)
        return false;
    const uint64_t name = octo_hash(words, strlen(words), now);
    struct tally *const tally = &moved->tallies[name % TALLIES];
    *tally = (struct tally){name, tally->name == name ? tally->count + 1 : 1};
    trigger.count = tally->count;
    trigger_write(&trigger, text, PLAN_PATTERN_BYTES);
    return trigger.count <= TRIGGER_COUNT_MAX;
}

/* The loss stays behind the plan's earlier faults, and within what the scenario allows. */
static bool may_lose_power(const struct moved_loss *moved, octo_node_id id)
{
    struct octo_world *const world = moved->world;

    return world->plan->faults_done == world->plan->fault_count && host_may_crash(world, id) &&
           (world->now >= world->swarm.faults_from_ns ||
            plan_clock(world) >= moved->given.lines[moved->loss].at_ns);
}

static void moment_add(struct moved_loss *moved, const struct moment *added)
{
    struct moment *one = moved->moments;

    while (one < moved->moments + moved->moment_count && one->name != added->name)
        one++;
    if (one == moved->moments + MOMENTS_MAX)
        return;
    moved->moment_count += one->stretches == 0;
    one->stretches += one->latest_stretch != added->latest_stretch;
    one->latest_stretch = added->latest_stretch;
    if (one->stretches == 1)
        *one = *added;
}

static void event_take(void *context, octo_time_ns now, const struct node_event *event,
                       octo_node_id leader, uint64_t number)
{
    struct moved_loss *const moved = context;
    const enum event_kind kind = event->kind;
    struct moment moment = {.items = (uint32_t)__builtin_popcount(moved->unsynced),
                            .stretches = 1,
                            .latest_stretch = moved->stretch,
                            .ends = kind == EVENT_SYNC || kind == EVENT_EXIT};

    (void)leader;
    (void)number;
    if (!is_victim(moved, event->node) || event->before != (kind == EVENT_SYNC))
        return;
    moved->kinds |=
        1ull << (kind_of(event) % (64 - EVENT_KIND_COUNT) + EVENT_KIND_COUNT) | 1ull << kind;
    if ((!moment.ends && kind != EVENT_LINE && kind != EVENT_OPERATION && kind != EVENT_RENAME &&
         kind != EVENT_DELETE) ||
        !trigger_of(moved, now, *event, moment.trigger) || moment.items == 0 ||
        !may_lose_power(moved, event->node))
        return;
    moment.name = octo_mix(kind_of(event) + moved->unsynced) ^ moved->kinds;
    moment.at = plan_clock(moved->world);
    moment_add(moved, &moment);
}

static bool is_likelier(const struct moment *one, const struct moment *other)
{
    if (one->items != other->items)
        return one->items > other->items;
    if (one->stretches != other->stretches)
        return one->stretches < other->stretches;
    return one->ends && !other->ends;
}

/* ---- Plans ----------------------------------------------------------------------------------- */

static bool is_in_course(const struct octo_plan_line *line)
{
    return line->timed && line->key.purpose != OCTO_PLAN_OP;
}

/* The waits for the cluster and for an election give the nodes their names, so they stay. */
static uint32_t first_wait_of(const struct octo_plan *plan, uint32_t loss)
{
    struct trigger trigger;
    uint32_t first = loss;

    for (; first > 0; first--) {
        const struct octo_plan_line *const line = &plan->lines[first - 1];
        if (is_in_course(line) &&
            (!plan_line_is_wait(line) ||
             plan_line_trigger(&plan->options, plan->data, line, &trigger) != NULL ||
             trigger.kind == EVENT_SERVING || trigger.kind == EVENT_LEADER))
            break;
    }
    return first;
}

struct moved_loss *moved_loss_create(const struct octo_plan *plan)
{
    struct moved_loss *const moved = calloc(1, sizeof *moved);
    char list[PLAN_PATTERN_BYTES];

    host_memory_require(moved != NULL);
    octo_assert(moved != NULL);
    host_memory_require(plan_try_make(&moved->given, plan, 1));
    for (moved->loss = moved->given.count; moved->loss-- > 0;) {
        const char *rest =
            plan_line_text(moved->given.data, &moved->given.lines[moved->loss], VALUE_LOSES, list);
        while (moved->item_count < ITEMS_MAX &&
               plan_loss_take(&rest, &moved->items[moved->item_count]))
            moved->item_count++;
        if (moved->item_count > 0) {
            moved->first = first_wait_of(&moved->given, moved->loss);
            return moved;
        }
    }
    moved_loss_free(moved);
    return NULL;
}

void moved_loss_free(struct moved_loss *moved)
{
    octo_plan_free(&moved->given);
    octo_plan_free(&moved->made);
    free(moved);
}

/* Returns the plan without the loss, its waits and the later faults. */
static struct octo_plan *beginning_make(struct moved_loss *moved)
{
    struct octo_plan *const plan = &moved->made;

    octo_plan_free(plan);
    host_memory_require(octo_plan_copy(plan, &moved->given));
    plan->count = moved->first;
    for (uint32_t i = moved->first; i < moved->given.count; i++) {
        if (!is_in_course(&plan->lines[i]))
            plan->lines[plan->count++] = plan->lines[i];
    }
    return plan;
}

static void world_take(void *context, struct octo_world *world)
{
    ((struct moved_loss *)context)->world = world;
}

const struct octo_plan *moved_loss_scout(struct moved_loss *moved, struct run_survey *survey)
{
    struct octo_plan *const plan = beginning_make(moved);

    if (plan->quiet_ns < PLAN_TIME_MAX - LONGER_NS)
        plan->quiet_ns += LONGER_NS;
    *survey = (struct run_survey){
        .context = moved, .begins = world_take, .event = event_take, .changed = changes_take};
    return plan;
}

static octo_time_ns time_move(octo_time_ns at, octo_time_ns from, octo_time_ns to)
{
    return at > PLAN_TIME_MAX ? at
                              : octo_min_u64(octo_max_u64(at, from) - from + to, PLAN_TIME_MAX);
}

static const struct octo_plan *plan_make(struct moved_loss *moved, const struct moment *moment)
{
    struct octo_plan *const plan = beginning_make(moved);
    const struct octo_plan_line *const loss = &moved->given.lines[moved->loss];
    struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_WAIT, 0, loss->key.actor);

    line.at_ns = moment->at;
    plan_line_set(&line, VALUE_FROM, moment->at);
    host_memory_require(plan_line_set_bytes(plan, &line, VALUE_TRIGGER, moment->trigger,
                                            (uint32_t)strlen(moment->trigger)) &&
                        octo_plan_add(plan, &line));
    for (uint32_t i = moved->loss; i < moved->given.count; i++) {
        line = moved->given.lines[i];
        if (!is_in_course(&line))
            continue;
        line.at_ns = time_move(line.at_ns, loss->at_ns, moment->at);
        if (plan_line_is_wait(&line) && plan_line_has(&line, VALUE_FROM))
            plan_line_set(&line, VALUE_FROM,
                          time_move(plan_line_from(&line), loss->at_ns, moment->at));
        if (i == moved->loss)
            plan_line_unset(&line, VALUE_LEADER);
        host_memory_require(octo_plan_add(plan, &line));
    }
    plan->quiet_ns =
        octo_max_u64(plan->quiet_ns, time_move(plan->quiet_ns, loss->at_ns, moment->at));
    return plan;
}

const struct octo_plan *moved_loss_next(struct moved_loss *moved)
{
    struct moment *best = moved->moments;

    for (uint32_t i = 1; i < moved->moment_count; i++)
        best = is_likelier(&moved->moments[i], best) ? &moved->moments[i] : best;
    if (best->items == 0 || moved->tried == MOVED_LOSS_TRIES)
        return NULL;
    best->items = 0;
    moved->tried++;
    return plan_make(moved, best);
}
