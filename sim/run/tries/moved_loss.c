/* A *stretch* lasts while a named change is unsynced. Moments are alike if they have the same kind
 * of event, and follow the same kinds in their stretch. Most tries take a rare one, because the
 * plan's own tries are likely to have met a common one.
 *
 * Moments that look alike may differ, and stores to a map are not seen before their sync. So each
 * sync and the end of each stretch is also a *spare* moment, for the tries that are left over.
 *
 * A crash that loses nothing, such as a kill, harms between two changes. So each event is a stretch
 * of its own for it, and moments are alike if their last two events are. */
#include "sim/run/tries/moved_loss.h"

#include "sim/base/host_memory.h"
#include "sim/decisions/table.h"
#include "sim/faults/timed.h"
#include "sim/files/volume.h"
#include "sim/run/tries/moments.h"
#include "sim/run/tries/named_losses.h"
#include "sim/plan/tries.h"
#include "sim/programs/faults/injector.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/settings.h"

#include <stdlib.h>

#define ITEMS_MAX    8u
#define MOMENTS_MAX  384u
#define SPARES_MAX   128u
#define TALLIES      1024u
#define CHANGES_SEEN 256u              /* Older unsynced changes are taken to be as they were. */
#define LONGER_NS    (2 * OCTO_SECOND) /* The scouting run lasts this much longer than the plan. */

/* This is the last of its kind in the first stretch that has one. */
struct moment {
    uint64_t name;
    uint32_t items; /* So many of `loses=` have an unsynced change; for a kill, 1 after a change. */
    uint32_t stretches, latest_stretch;
    bool ends; /* A sync or the node's exit follows, so the stretch has gone as far as it can. */
    bool spare, tried;
    bool departs;    /* It is on another node than the plan's loss, or precedes an earlier fault. */
    uint32_t first;  /* The faults and waits from this line up to the loss are dropped. */
    uint8_t victim;  /* its name in the moved plan */
    octo_time_ns at; /* on the plan's clock */
    char trigger[PLAN_PATTERN_BYTES];
};

/* The tries take these sorts of moment in turn, so that none crowds out the others. */
enum preference { PREFER_RARE = 1, PREFER_COMMON, PREFER_DEPARTING };
static const enum preference turns[] = {PREFER_RARE, PREFER_COMMON, PREFER_DEPARTING, PREFER_RARE};

struct stretch {
    const struct fs_volume *volume; /* This is only compared. */
    uint32_t unsynced;              /* It has a bit for each item. */
    uint32_t number, syncs;
    uint64_t kinds; /* Each kind of event in the stretch sets a bit. */
    uint64_t latest_kind;
};

struct moved_loss {
    struct octo_plan given, made;
    /* These index `given`: the waits that lead to the loss, the first fault of its instant, and the
     * loss. */
    uint32_t first, instant, loss;
    uint32_t victims;    /* Bit n says that the plan's node n loses power in that instant. */
    uint32_t others;     /* The loss may hit one of these nodes instead. */
    uint32_t step, rank; /* It is this step, from 1, for OCTO_SIM_LEADER or _FOLLOWER; or 0. */
    bool untimed;        /* The plan does not say when it came. */
    uint8_t waived;
    struct plan_loss items[ITEMS_MAX];
    uint32_t item_count; /* 0: the crash loses nothing */
    uint32_t moment_count, stretch_count, tried;

    struct octo_world *world;
    struct stretch stretches[OCTO_SIM_NODES_MAX + 1]; /* the latest of each node */
    struct moment moments[MOMENTS_MAX];
    struct tally {
        uint64_t name; /* of a trigger and an instant */
        uint32_t count;
    } tallies[TALLIES];
};

/* ---- Moments --------------------------------------------------------------------------------- */

/* Returns the name under which a node could lose power, or 0. */
static uint8_t victim_name(const struct moved_loss *moved, octo_node_id id)
{
    const uint8_t last = moved->given.lines[moved->loss].key.actor;

    if (id > moved->given.options.node_count)
        return 0;
    const uint8_t name = plan_name_of(moved->world->plan, id);
    if ((moved->victims >> name & 1) != 0)
        return name;
    return (moved->others >> id & 1) != 0 && timed_name_fits(moved->world, last, id) ? last : 0;
}

static void changes_take(void *context, const struct fs_volume *volume, uint64_t first)
{
    struct moved_loss *const moved = context;
    const struct fs_change *change = volume->fs.newest;
    uint32_t unsynced = 0;

    (void)first;
    if (victim_name(moved, volume->host->id) == 0)
        return;
    struct stretch *const stretch = &moved->stretches[volume->host->id];
    for (uint32_t seen = 0; change != NULL && seen < CHANGES_SEEN; change = change->older, seen++) {
        for (uint32_t i = 0; i < moved->item_count; i++) {
            if ((unsynced >> i & 1) == 0 && named_loss_matches(&moved->items[i], change))
                unsynced |= 1u << i;
        }
    }
    if (unsynced == 0 && volume != stretch->volume)
        return;
    if (stretch->unsynced == 0)
        *stretch = (struct stretch){.number = ++moved->stretch_count};
    stretch->volume = volume;
    stretch->unsynced = change != NULL ? stretch->unsynced | unsynced : unsynced;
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

/* The loss stays within what the scenario allows, or what the plan has done anyway. */
static bool may_lose_power(const struct moved_loss *moved, octo_node_id id, octo_node_id leader)
{
    const struct octo_world *const world = moved->world;
    const struct octo_plan_line *const loss = &moved->given.lines[moved->loss];
    const octo_time_ns from = world->swarm.faults_from_ns;

    if (timed_awaits(world, EVENT_SERVING) || !host_may_crash(world, id) ||
        moved->rank == (id == leader ? OCTO_SIM_FOLLOWER : OCTO_SIM_LEADER) ||
        (moved->step == 0 && (timed_limits_exceeded(world, loss, id) & ~moved->waived) != 0))
        return false;
    const bool started = from < world->swarm.faults_to_ns; /* They are equal during the start. */
    if (moved->untimed)
        return world->now >= from || (started && moved->step != 0);
    return world->now >= from || plan_clock(world) >= loss->at_ns ||
           (started && plan_shifted(world->plan, loss->at_ns) < from);
}

static void moment_add(struct moved_loss *moved, const struct moment *added)
{
    struct moment *one = moved->moments;

    while (one < moved->moments + moved->moment_count && one->name != added->name)
        one++;
    if (one == moved->moments + moved->moment_count &&
        moved->moment_count >= (added->spare ? SPARES_MAX : MOMENTS_MAX))
        return;
    moved->moment_count += one->stretches == 0;
    one->stretches += one->stretches == 0 || one->latest_stretch != added->latest_stretch;
    one->latest_stretch = added->latest_stretch;
    if (one->stretches == 1)
        *one = *added;
}

static bool changes_file(enum event_kind kind)
{
    return kind == EVENT_WRITE || kind == EVENT_CREATE || kind == EVENT_RENAME ||
           kind == EVENT_DELETE;
}

/* Adds an event to its stretch, and returns whether it is a moment. */
static bool stretch_extend(struct moved_loss *moved, struct stretch *stretch,
                           const struct node_event *event)
{
    const enum event_kind kind = event->kind;

    if (moved->item_count == 0) {
        *stretch = (struct stretch){.unsynced = changes_file(kind),
                                    .number = ++moved->stretch_count,
                                    .kinds = stretch->latest_kind,
                                    .latest_kind = moment_kind(event)};
        return changes_file(kind) || kind == EVENT_LINE || kind == EVENT_OPERATION;
    }
    stretch->kinds |=
        1ull << (moment_kind(event) % (64 - EVENT_KIND_COUNT) + EVENT_KIND_COUNT) | 1ull << kind;
    return kind == EVENT_SYNC || kind == EVENT_EXIT || kind == EVENT_LINE ||
           kind == EVENT_OPERATION || kind == EVENT_RENAME || kind == EVENT_DELETE;
}

static void event_take(void *context, octo_time_ns now, const struct node_event *event,
                       octo_node_id leader, uint64_t number)
{
    struct moved_loss *const moved = context;
    const enum event_kind kind = event->kind;
    const uint8_t victim = victim_name(moved, event->node);

    (void)number;
    if (victim == 0 || event->before != (kind == EVENT_SYNC))
        return;
    struct stretch *const stretch = &moved->stretches[event->node];
    if (!stretch_extend(moved, stretch, event))
        return;
    const struct octo_world_plan *const table = moved->world->plan;
    const bool early = table->faults_done < table->fault_count;
    struct moment moment = {.items = (uint32_t)__builtin_popcount(stretch->unsynced),
                            .stretches = 1,
                            .latest_stretch = stretch->number,
                            .ends = kind == EVENT_SYNC || kind == EVENT_EXIT,
                            .departs = early || plan_node(table, victim) != event->node,
                            .first =
                                early ? table->faults[table->faults_done].number : moved->first,
                            .victim = victim,
                            .at = moment_time(table, now)};
    const bool exposed = moment.items > 0 || moved->item_count == 0;
    if (!trigger_of(moved, now, *event, moment.trigger) || (!exposed && kind != EVENT_SYNC) ||
        !may_lose_power(moved, event->node, leader))
        return;
    moment.name = octo_mix(octo_mix(moment_kind(event) + stretch->unsynced) + moment.departs) ^
                  stretch->kinds;
    if (exposed)
        moment_add(moved, &moment);
    moment.spare = true;
    moment.name = octo_mix(octo_mix(octo_mix(event->node) + stretch->number) + stretch->syncs);
    stretch->syncs += kind == EVENT_SYNC;
    moment_add(moved, &moment);
}

static bool is_likelier(const struct moment *one, const struct moment *other,
                        enum preference prefer)
{
    if (one->spare != other->spare)
        return other->spare;
    if (one->items != other->items)
        return one->items > other->items;
    if (one->departs != other->departs)
        return one->departs == (prefer == PREFER_DEPARTING);
    if (one->stretches != other->stretches)
        return (one->stretches > other->stretches) == (prefer == PREFER_COMMON);
    return one->ends && !other->ends;
}

/* ---- Plans ----------------------------------------------------------------------------------- */

static bool is_in_course(const struct octo_plan_line *line)
{
    return line->timed && line->key.purpose != OCTO_PLAN_OP;
}

/* The waits for the cluster and for an election give the nodes their names, so they stay. So do
 * those of an error. */
static uint32_t first_wait_of(const struct octo_plan *plan, uint32_t loss)
{
    struct trigger trigger;
    uint32_t first = loss;

    for (; first > 0; first--) {
        const struct octo_plan_line *const line = &plan->lines[first - 1];
        if (line->key.purpose == OCTO_DECIDE_IO_FAULT && plan_line_floats(line))
            break;
        if (is_in_course(line) &&
            (!plan_line_is_wait(line) ||
             plan_line_trigger(&plan->options, plan->data, line, &trigger) != NULL ||
             trigger.kind == EVENT_SERVING || trigger.kind == EVENT_LEADER))
            break;
    }
    return first;
}

/* Returns the kind of crash that a line stands for, or OCTO_FAULT_COUNT. */
static enum octo_fault crash_of(const struct octo_plan *plan, const struct octo_plan_line *line)
{
    const struct octo_key *const key = &line->key;

    if (line->none || key->actor > plan->options.node_count)
        return OCTO_FAULT_COUNT;
    if (key->purpose == OCTO_DECIDE_CRASH && line->timed)
        return (enum octo_fault)line->fault;
    if (key->purpose == OCTO_DECIDE_CRASH_AT_IO)
        return OCTO_FAULT_POWER_LOSS;
    if (key->purpose != OCTO_DECIDE_STEP || key->identity[0] - 1 >= plan->options.tuning.step_count)
        return OCTO_FAULT_COUNT;
    const uint8_t action = plan->options.tuning.steps[key->identity[0] - 1].action;
    return action == OCTO_SIM_POWER_LOSS                           ? OCTO_FAULT_POWER_LOSS
           : action == OCTO_SIM_TERMINATE                          ? OCTO_FAULT_TERMINATE
           : action == OCTO_SIM_STOP || action == OCTO_SIM_RESTART ? OCTO_FAULT_KILL
                                                                   : OCTO_FAULT_COUNT;
}

/* Returns the last power loss that names a change, or else the last one, or else the last crash, or
 * else plan->count. */
static uint32_t loss_of(const struct octo_plan *plan)
{
    char list[PLAN_PATTERN_BYTES];
    uint32_t last = plan->count, best = 0;

    for (uint32_t i = plan->count; i-- > 0;) {
        const enum octo_fault kind = crash_of(plan, &plan->lines[i]);
        const bool names =
            plan_line_text(plan->data, &plan->lines[i], VALUE_LOSES, list)[0] != '\0';
        const uint32_t weight = kind != OCTO_FAULT_POWER_LOSS ? 1 : names ? 3 : 2;
        if (kind != OCTO_FAULT_COUNT && weight > best) {
            best = weight;
            last = i;
        }
    }
    return last;
}

/* Returns the nodes that the step crashes, and sets their downtime. Where the run chooses a node,
 * one stands for all that it could choose. */
static uint32_t step_take(struct moved_loss *moved, const struct octo_plan *recorded,
                          struct octo_plan_line *crash)
{
    const struct octo_sim_options *const options = &moved->given.options;
    const struct octo_sim_step *const step = &options->tuning.steps[moved->step - 1];
    const struct trigger *const trigger =
        &programs_of(options)->cluster.steps[moved->step - 1].trigger;
    const bool it = (step->whom & STEP_IT) != 0;
    uint32_t nodes = 0;

    for (octo_node_id id = 1; id <= options->node_count; id++)
        nodes |= (step->whom & (OCTO_SIM_NODE(id) | OCTO_SIM_ALL)) != 0 ? 1u << id : 0;
    if (step->until != 0)
        plan_line_set(crash, VALUE_DOWN, octo_min_u64(step->until - step->at, PLAN_DURATION_MAX));
    moved->rank = it ? trigger->rank : step->whom & (OCTO_SIM_LEADER | OCTO_SIM_FOLLOWER);
    moved->others = moved->rank != 0 ? UINT32_MAX : it ? trigger->nodes : 0;
    uint32_t chosen = moved->others & ((2u << options->node_count) - 2) & ~nodes;
    for (uint32_t i = 0; i < recorded->count; i++) {
        const struct octo_plan_line *const line = &recorded->lines[i];
        if (line->key.purpose == OCTO_DECIDE_STEP && line->key.identity[0] == moved->step &&
            plan_line_has(line, VALUE_NODES))
            chosen &= (uint32_t)plan_line_value(line, VALUE_NODES);
    }
    return chosen != 0 ? nodes | 1u << __builtin_ctz(chosen) : nodes;
}

/* Replaces a line `crash-at-io` or `step` by a timed line for each of its nodes. */
static void loss_time(struct moved_loss *moved, const struct octo_plan *recorded)
{
    struct octo_plan *const plan = &moved->given;
    const struct octo_plan_line given = plan->lines[moved->loss];
    struct octo_plan_line crash = plan_timed_line(OCTO_DECIDE_CRASH, crash_of(plan, &given), 0);
    uint32_t nodes = 1u << given.key.actor;

    for (uint32_t i = 0; i < moved->loss; i++) {
        if (is_in_course(&plan->lines[i]))
            crash.at_ns = octo_max_u64(crash.at_ns, plan->lines[i].at_ns + 1);
    }
    plan_line_set(&crash, VALUE_DOWN,
                  plan_line_has(&given, VALUE_DOWN) ? plan_line_value(&given, VALUE_DOWN)
                                                    : FAULT_RESTART_NS);
    plan_outage_limit(plan, &crash, plan_line_has(&given, VALUE_DOWN) ? &given : NULL);
    moved->others = UINT32_MAX;
    if (given.key.purpose == OCTO_DECIDE_STEP) {
        moved->step = (uint32_t)given.key.identity[0];
        nodes = step_take(moved, recorded, &crash);
    }
    plan->lines[moved->loss] = crash;
    for (; nodes != 0; nodes &= nodes - 1) {
        if (crash.key.actor != 0) {
            host_memory_require(octo_plan_add(plan, &crash));
            struct octo_plan_line *const next = &plan->lines[++moved->loss];
            memmove(next + 1, next, (plan->count - 1 - moved->loss) * sizeof *next);
        }
        crash.key.actor = (uint8_t)__builtin_ctz(nodes);
        plan->lines[moved->loss] = crash;
    }
}

static void victim_add(struct moved_loss *moved, const struct octo_plan_line *line)
{
    char list[PLAN_PATTERN_BYTES];
    const char *rest = plan_line_text(moved->given.data, line, VALUE_LOSES, list);

    moved->victims |= 1u << line->key.actor;
    while (moved->item_count < ITEMS_MAX && plan_loss_take(&rest, &moved->items[moved->item_count]))
        moved->item_count++;
}

/* Finds the lines that move with the loss, and those that are dropped. */
static void lines_find(struct moved_loss *moved)
{
    const struct octo_plan_line *const lines = moved->given.lines;

    for (uint32_t i = moved->loss + 1; i-- > 0;) {
        if (!is_in_course(&lines[i]))
            continue;
        if (plan_line_is_wait(&lines[i]) || lines[i].at_ns != lines[moved->loss].at_ns)
            break;
        moved->instant = i;
        if (crash_of(&moved->given, &lines[i]) == lines[moved->loss].fault)
            victim_add(moved, &lines[i]);
    }
    if (moved->item_count == 0 && lines[moved->loss].fault == OCTO_FAULT_POWER_LOSS &&
        !plan_line_has(&lines[moved->loss], VALUE_LOSES))
        moved->items[moved->item_count++] = (struct plan_loss){.word = "any", .files = "*"};
    moved->first = first_wait_of(&moved->given, moved->instant);
    for (uint32_t i = moved->first; i <= moved->loss && moved->step == 0; i++) {
        if (plan_line_has(&lines[i], VALUE_LEADER) ||
            (plan_line_is_wait(&lines[i]) && lines[i].key.actor != 0))
            moved->others = UINT32_MAX;
    }
}

struct moved_loss *moved_loss_create(const struct octo_plan *plan, uint8_t waived)
{
    struct moved_loss *const moved = calloc(1, sizeof *moved);

    host_memory_require(moved != NULL);
    octo_assert(moved != NULL);
    host_memory_require(plan_try_copy(&moved->given, plan));
    moved->loss = loss_of(&moved->given);
    if (moved->loss == moved->given.count) {
        moved_loss_free(moved);
        return NULL;
    }
    moved->waived = waived;
    moved->untimed = !moved->given.lines[moved->loss].timed;
    if (moved->untimed)
        loss_time(moved, plan);
    lines_find(moved);
    return moved;
}

uint32_t moved_loss_step(const struct moved_loss *moved)
{
    return moved->step;
}

void moved_loss_free(struct moved_loss *moved)
{
    octo_plan_free(&moved->given);
    octo_plan_free(&moved->made);
    free(moved);
}

/* Returns the plan without its faults and waits from a line on. */
static struct octo_plan *beginning_make(struct moved_loss *moved, uint32_t first)
{
    struct octo_plan *const plan = &moved->made;

    octo_plan_free(plan);
    host_memory_require(octo_plan_copy(plan, &moved->given));
    plan->count = first;
    for (uint32_t i = first; i < moved->given.count; i++) {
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
    struct octo_plan *const plan = beginning_make(moved, moved->first);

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
    struct octo_plan *const plan = beginning_make(moved, moment->first);
    const struct octo_plan_line *const loss = &moved->given.lines[moved->loss];
    struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_WAIT, 0, moment->victim);

    line.at_ns = moment->at;
    plan_line_set(&line, VALUE_FROM, moment->at);
    host_memory_require(plan_line_set_bytes(plan, &line, VALUE_TRIGGER, moment->trigger,
                                            (uint32_t)strlen(moment->trigger)) &&
                        octo_plan_add(plan, &line));
    for (uint32_t i = moved->instant; i < moved->given.count; i++) {
        line = moved->given.lines[i];
        if (!is_in_course(&line))
            continue;
        line.at_ns = time_move(line.at_ns, loss->at_ns, moment->at);
        if (plan_line_is_wait(&line) && plan_line_has(&line, VALUE_FROM))
            plan_line_set(&line, VALUE_FROM,
                          time_move(plan_line_from(&line), loss->at_ns, moment->at));
        if (i <= moved->loss)
            plan_line_unset(&line, VALUE_LEADER);
        host_memory_require(octo_plan_add(plan, &line));
    }
    plan->quiet_ns =
        octo_max_u64(plan->quiet_ns, time_move(plan->quiet_ns, loss->at_ns, moment->at));
    return plan;
}

const struct octo_plan *moved_loss_next(struct moved_loss *moved)
{
    struct moment *const end = moved->moments + moved->moment_count;
    const enum preference prefer = turns[moved->tried % (sizeof turns / sizeof turns[0])];
    const struct moment *best = NULL;

    for (const struct moment *one = moved->moments; one < end; one++) {
        if (!one->tried && (best == NULL || is_likelier(one, best, prefer)))
            best = one;
    }
    if (best == NULL)
        return NULL;
    for (struct moment *one = moved->moments; one < end; one++)
        one->tried |= one->at == best->at && strcmp(one->trigger, best->trigger) == 0;
    moved->tried++;
    return plan_make(moved, best);
}
