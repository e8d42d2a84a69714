/* A wait that is overdue holds the later lines back, so the run has the events that another trigger
 * would meet in its place. All counts begin when the wait begins to listen. */
#include "sim/run/tries/replacement.h"

#include "sim/base/host_memory.h"
#include "sim/base/texts.h"
#include "sim/decisions/table.h"
#include "sim/faults/timed.h"
#include "sim/files/volume.h"
#include "sim/plan/file_words.h"
#include "sim/plan/tries.h"
#include "sim/plan/waits.h"

#include <stdlib.h>

constexpr uint32_t KEPT_MAX = 3;
constexpr uint32_t AIMS_MAX = 9;
constexpr uint32_t TALLIES = 4096;

struct aim {
    struct trigger trigger;
    bool follows; /* It is the first such event after the rename. */
};

struct replacement {
    struct trigger rename;
    octo_node_id node;
    bool synced, promised; /* These have followed the rename. */
    uint32_t aim_count;
    struct aim aims[AIMS_MAX];
};

struct replacements {
    const struct octo_plan *plan; /* only until the end of the run */
    const struct octo_world *world;
    uint32_t line;
    struct trigger awaited; /* It has no kind if the line is no wait. */
    uint32_t renames, seen; /* that match its files; those of them that replace one */
    struct replacement kept[KEPT_MAX];
    /* This counts one kind of event for one file of one node, and how often it had come before the
     * latest replacement with that file. */
    struct tally {
        uint64_t name;
        uint32_t count, earlier;
    } tallies[TALLIES];
    uint64_t tag, source; /* of the file that a fault names; of that which replaces it, or 0 */
};

/* ---- The run --------------------------------------------------------------------------------- */

static struct tally *tally_of(struct replacements *found, const struct node_event *event)
{
    const char *const file = last_name(event->text);
    const uint64_t name = octo_hash(file, strlen(file), octo_mix(event->kind) + event->node);
    struct tally *const tally = &found->tallies[name % TALLIES];

    if (tally->name != name)
        *tally = (struct tally){.name = name};
    return tally;
}

static void aim_add(const struct replacements *found, struct replacement *one,
                    const struct node_event *event, uint32_t count)
{
    struct aim aim = {.follows = count == 0};
    char words[TRIGGER_TEXT_BYTES], text[PLAN_PATTERN_BYTES];
    const char *rest = text;

    event_describe(event, words);
    (void)snprintf(text, sizeof text, "when %s", words);
    if (trigger_parse(&found->plan->options, &rest, &aim.trigger) != nullptr ||
        count > TRIGGER_COUNT_MAX)
        return;
    aim.trigger.count = aim.follows ? 1 : count;
    octo_assert(one->aim_count < AIMS_MAX);
    one->aims[one->aim_count++] = aim;
}

/* Aims at the last such event on a file since its previous replacement, and at the first write. */
static void aims_add(struct replacements *found, struct replacement *one, struct node_event event)
{
    struct tally *const tally = tally_of(found, &event);

    event.node = plan_name_of(found->world->plan, event.node);
    if (event.kind == EVENT_WRITE && tally->count > tally->earlier + 1)
        aim_add(found, one, &event, tally->earlier + 1);
    if (tally->count > tally->earlier)
        aim_add(found, one, &event, tally->count);
    tally->earlier = tally->count;
}

/* Each save had at least one of the awaited events, so its rename has no higher count. The next one
 * is kept too, because the first save has no old file to lose. */
static void rename_take(struct replacements *found, const struct node_event *event, uint32_t rank)
{
    const uint8_t actor = found->plan->lines[found->line].key.actor;
    struct node_event named = *event;
    struct trigger rename = found->awaited;

    rename.kind = EVENT_RENAME;
    rename.before = false;
    named.node = plan_name_of(found->world->plan, event->node);
    if ((actor != 0 && !timed_name_fits(found->world, actor, event->node)) ||
        !trigger_matches(&rename, &named, rank))
        return;
    rename.count = ++found->renames;
    if (!trigger_path_matches(rename.text, event->target) || found->seen > found->awaited.count ||
        rename.count > TRIGGER_COUNT_MAX)
        return;
    struct replacement *const one = &found->kept[found->seen++ % KEPT_MAX];
    *one = (struct replacement){.rename = rename, .node = event->node};
    aims_add(found, one, (struct node_event){EVENT_CREATE, event->node, .text = event->text});
    aims_add(found, one, (struct node_event){EVENT_WRITE, event->node, .text = event->text});
    aims_add(found, one, (struct node_event){EVENT_SYNC, event->node, .text = event->text});
    aims_add(found, one, (struct node_event){EVENT_DELETE, event->node, .text = event->target});
    rename.delay_ns = 0;
    one->aims[one->aim_count++] = (struct aim){.trigger = rename};
    rename.before = true;
    one->aims[one->aim_count++] = (struct aim){.trigger = rename};
}

/* The sync of the directory has to follow a rename, and has to precede the node's promise. */
static void sequel_take(struct replacements *found, const struct node_event *event)
{
    const bool promises = event->kind == EVENT_LINE || event->kind == EVENT_OPERATION;
    const uint8_t actor = found->plan->lines[found->line].key.actor;
    struct node_event named = *event;

    named.node = actor != 0 ? actor : plan_name_of(found->world->plan, event->node);
    for (uint32_t i = 0; i < KEPT_MAX && i < found->seen; i++) {
        struct replacement *const one = &found->kept[i];
        bool *const had = promises ? &one->promised : &one->synced;
        if (one->node != event->node || *had || (!promises && event->kind != EVENT_SYNC))
            continue;
        *had = true;
        aim_add(found, one, &named, 0);
    }
}

static bool names_file(enum event_kind kind)
{
    return kind == EVENT_CREATE || kind == EVENT_WRITE || kind == EVENT_EXTEND ||
           kind == EVENT_SHRINK || kind == EVENT_SYNC || kind == EVENT_DELETE;
}

static void event_take(void *context, octo_time_ns, const struct node_event *event,
                       octo_node_id leader, uint64_t)
{
    struct replacements *const found = context;
    const struct octo_world_plan *const table = found->world->plan;

    if (event->before || !timed_awaits(found->world, found->awaited.kind) ||
        table->faults[table->faults_done].number != found->line ||
        plan_clock(found->world) < plan_line_from(&found->plan->lines[found->line]))
        return;
    sequel_take(found, event);
    if (event->kind == EVENT_RENAME)
        rename_take(found, event,
                    leader == 0             ? 0
                    : leader == event->node ? OCTO_SIM_LEADER
                                            : OCTO_SIM_FOLLOWER);
    else if (names_file(event->kind) && event->text != nullptr)
        tally_of(found, event)->count++;
}

static void changes_take(void *context, const struct fs_volume *volume, uint64_t first)
{
    struct replacements *const found = context;

    for (const struct fs_change *change = volume->fs.newest;
         change != nullptr && change->sequence >= first; change = change->older) {
        if (found->source == 0 && change->op == OCTO_FS_RENAME &&
            simfs_tag(change->to->path) == found->tag)
            found->source = simfs_tag(change->from->path);
    }
}

static void world_take(void *context, struct octo_world *world)
{
    ((struct replacements *)context)->world = world;
}

/* Returns the tag of the file at whose operation a line injects a fault, or 0. */
static uint64_t tag_of(const struct octo_plan_line *line)
{
    const uint8_t purpose = line->key.purpose;

    return (purpose == OCTO_DECIDE_IO_FAULT || purpose == OCTO_DECIDE_CRASH_AT_IO ||
            purpose == OCTO_DECIDE_DISK || purpose == OCTO_DECIDE_FILE_FAULT) &&
                   (line->key.identity[0] & FS_TAG_BIT) != 0
               ? line->key.identity[0]
               : 0;
}

struct replacements *replacements_create(const struct octo_plan *plan, uint32_t line)
{
    struct trigger awaited = {};

    if (plan_line_is_wait(&plan->lines[line])
            ? plan_line_trigger(&plan->options, plan->data, &plan->lines[line], &awaited) !=
                      nullptr ||
                  !names_file(awaited.kind)
            : tag_of(&plan->lines[line]) == 0)
        return nullptr;
    struct replacements *const found = calloc(1, sizeof *found);
    host_memory_require(found != nullptr);
    octo_assert(found != nullptr);
    found->plan = plan;
    found->line = line;
    found->awaited = awaited;
    found->tag = tag_of(&plan->lines[line]);
    return found;
}

void replacements_free(struct replacements *found)
{
    free(found);
}

struct run_survey replacements_survey(struct replacements *found)
{
    return found->tag != 0 ? (struct run_survey){found, .changed = changes_take}
                           : (struct run_survey){found, .begins = world_take, .event = event_take};
}

uint32_t replacements_count(const struct replacements *found)
{
    return found->tag != 0 ? found->source != 0 : (uint32_t)octo_min_u64(found->seen, KEPT_MAX);
}

/* ---- Plans ----------------------------------------------------------------------------------- */

/* The latest comes first, unless it is beyond the count of the wait. Then it comes second. */
static const struct replacement *replacement_at(const struct replacements *found, uint32_t number)
{
    octo_assert(number < replacements_count(found));
    if (found->seen > found->awaited.count && number < 2)
        number = 1 - number;
    return &found->kept[(found->seen - 1 - number) % KEPT_MAX];
}

static void trigger_set(struct octo_plan *plan, uint32_t line, const struct trigger *trigger)
{
    char text[PLAN_PATTERN_BYTES];

    trigger_write(trigger, text, sizeof text);
    host_memory_require(
        plan_line_set_bytes(plan, &plan->lines[line], VALUE_TRIGGER, text, (uint32_t)strlen(text)));
}

void replacement_follow(const struct replacements *found, uint32_t number,
                        const struct octo_plan *plan, struct octo_plan *out)
{
    host_memory_require(octo_plan_copy(out, plan));
    if (found->tag == 0) {
        trigger_set(out, found->line, &replacement_at(found, number)->rename);
        return;
    }
    for (struct octo_plan_line *line = out->lines; line < out->lines + out->count; line++) {
        if (tag_of(line) == found->tag)
            line->key.identity[0] = found->source;
    }
}

/* The faults of the first instant after a wait come with its event. */
static void faults_advance(struct octo_plan *plan, uint32_t wait)
{
    octo_time_ns instant = OCTO_NEVER;

    for (struct octo_plan_line *line = plan->lines + wait + 1;
         line < plan->lines + plan->count && !plan_line_is_wait(line); line++) {
        if (!line->timed || line->key.purpose == OCTO_PLAN_OP || line->at_ns > instant)
            continue;
        instant = line->at_ns;
        line->at_ns = plan->lines[wait].at_ns;
    }
}

/* Adds a wait at the same time as an earlier one, and returns its index. */
static uint32_t wait_chain(struct octo_plan *plan, uint32_t wait)
{
    struct octo_plan_line line = plan_timed_line(OCTO_DECIDE_WAIT, 0, 0);

    line.at_ns = plan->lines[wait].at_ns;
    host_memory_require(octo_plan_add(plan, &line));
    struct octo_plan_line *const next = &plan->lines[wait + 1];
    memmove(next + 1, next, (plan->count - wait - 2) * sizeof *next);
    *next = line;
    return wait + 1;
}

/* Only `io-fault` has faults that fit several kinds of operation. */
static bool fault_aim(const struct replacements *found, uint32_t operation,
                      const struct octo_plan *plan, struct octo_plan *out)
{
    static const enum octo_fs_op calls[] = {OCTO_FS_OPEN, OCTO_FS_WRITE, OCTO_FS_RENAME,
                                            OCTO_FS_SYNC, OCTO_FS_DATASYNC};

    if (plan->lines[found->line].key.purpose != OCTO_DECIDE_IO_FAULT ||
        operation >= sizeof calls / sizeof calls[0])
        return false;
    host_memory_require(octo_plan_copy(out, plan));
    out->lines[found->line].key.detail = (uint8_t)(FS_DETAIL + calls[operation]);
    return true;
}

bool replacement_aim(const struct replacements *found, uint32_t number, uint32_t operation,
                     const struct octo_plan *plan, struct octo_plan *out)
{
    if (found->tag != 0)
        return fault_aim(found, operation, plan, out);
    const struct replacement *const one = replacement_at(found, number);
    if (operation >= one->aim_count)
        return false;
    const struct aim *const aim = &one->aims[operation];
    struct trigger rename = one->rename;
    rename.delay_ns = 0;
    host_memory_require(octo_plan_copy(out, plan));
    faults_advance(out, found->line);
    trigger_set(out, found->line, &rename);
    trigger_set(out, aim->follows ? wait_chain(out, found->line) : found->line, &aim->trigger);
    return true;
}
