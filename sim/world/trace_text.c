/* The trace as text: one line for each event, effect and fault, in fixed columns (docs/traces.md),
 * and the state of one node. */
#include "common/text/text.h"
#include "sim/plan/vocabulary.h"
#include "sim/world/trace_ends.h"
#include "sim/world/survey.h"
#include "sim/scenario/masks.h"
#include "sim/scenario/programs.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

_Thread_local bool octo_wrap_suspended;

/* The watcher is not part of a world. Each thread has one, which watches one world. */
_Thread_local const struct octo_world *text_watched_world;
static _Thread_local struct octo_watch watcher;

void octo_world_watch(struct octo_world *world, const struct octo_watch *watch)
{
    if (watch != NULL) {
        text_watched_world = world;
        watcher = *watch;
    } else if (text_watched(world)) {
        text_watched_world = NULL;
    }
}

/* ---- Pieces ---------------------------------------------------------------------------------- */

void text_add(struct text_line *line, const char *format, ...)
{
    struct octo_text text = {line->text, TEXT_LINE_BYTES, line->size};
    va_list list;
    va_start(list, format);
    octo_text_add_list(&text, format, list);
    va_end(list);
    line->size = (uint32_t)text.used;
}

/* The columns that every line begins with. */
void text_begin(const struct octo_world *world, octo_node_id id, const char *what,
                struct text_line *line)
{
    line->size = 0;
    text_add(line, "%8" PRIu64 " %13" PRIu64 ".%03u ", world->events, world->now / 1000,
             (unsigned)(world->now % 1000));
    if (id != 0)
        text_add(line, "n%u ", id);
    else
        text_add(line, "-- ");
    const uint32_t label = line->size;
    if (id == 0 || world->engine->text->label == NULL ||
        !world->engine->text->label(world, id, line))
        text_add(line, "-     -");
    /* A two-digit node ID takes a blank from its label, so that the later columns stay aligned. */
    if (id >= 10 && line->text[label + 1] == ' ' && line->text[label + 2] == ' ')
        memmove(line->text + label + 1, line->text + label + 2, --line->size - label);
    text_add(line, " %-8s ", what);
    line->event = (struct trace_event){.number = world->events,
                                       .at = world->now,
                                       .node = id,
                                       .incarnation = world->hosts[id].incarnation,
                                       .kind = what + strspn(what, " "),
                                       .text = line->text + line->size};
}

void text_end(const struct octo_world *world, struct text_line *line)
{
    text_mask(programs_of(&world->options), line->text, sizeof line->text);
    verdict_text_clean(line->text);
    octo_wrap_suspended = true;
    if (watcher.line != NULL)
        watcher.line(watcher.context, world->events, line->text);
    SURVEY_TELL(world, traced, &line->event);
    octo_wrap_suspended = false;
}

static void add_file(struct text_line *line, struct octo_file file)
{
    text_add(line, "%s", vocabulary_file(file.kind));
    if (file.number != 0)
        text_add(line, ".%u", file.number);
}

/* Adds the sending event and the message's number, if they are known. */
void text_add_name(struct text_line *line, struct network_name name)
{
    if (name.number != 0)
        text_add(line, " sent=%" PRIu64 ".%u", name.event, name.number);
}

void text_add_disk(struct text_line *line, const struct octo_disk_op *op)
{
    line->event.operation = octo_disk_kind_text((enum octo_disk_kind)op->kind);
    line->event.file = (uint64_t)op->file.kind << 32 | op->file.number;
    text_add(line, "#%-5" PRIu64 " %-7s ", op->id, line->event.operation);
    if (op->kind != OCTO_DISK_DIR_SYNC)
        add_file(line, op->file);
    if (op->kind == OCTO_DISK_READ || op->kind == OCTO_DISK_WRITE || op->kind == OCTO_DISK_ALLOCATE)
        text_add(line, " offset=%" PRIu64 " length=%u", op->offset, op->length);
    if (op->kind == OCTO_DISK_RENAME) {
        text_add(line, " to ");
        add_file(line, op->target);
    }
}

/* ---- Lines ----------------------------------------------------------------------------------- */

/* Adds a set of endpoints. Bit 0 represents the clients. */
static void add_set(struct text_line *line, uint16_t set)
{
    const char *before = "";

    for (uint32_t id = 0; id <= OCTO_SIM_NODES_MAX; id++) {
        if ((set & 1u << id) == 0)
            continue;
        if (id == 0)
            text_add(line, "clients");
        else
            text_add(line, "%sn%u", before, id);
        before = "+";
    }
}

/* Whether the cut links are exactly those from a to b or, with `both`, those in both directions
 * (a|b). */
static bool cuts_between(const uint16_t *links, uint16_t a, uint16_t b, bool both)
{
    for (uint32_t id = 0; id <= OCTO_SIM_NODES_MAX; id++) {
        const bool in_a = (a & 1u << id) != 0;
        const bool in_b = both && (b & 1u << id) != 0;
        if (links[id] != (in_a ? b : in_b ? a : 0))
            return false;
    }
    return (a & b) == 0;
}

/* Adds the links that a partition cuts: a|b, a>b, or a list of a>b with one entry for each
 * sender. */
static void add_cut(struct text_line *line, const uint16_t *links)
{
    uint16_t senders = 0;
    uint16_t heard_not = 0; /* the endpoints that cannot receive from the first sender */
    const char *before = "";

    for (uint32_t id = OCTO_SIM_NODES_MAX + 1; id-- > 0;) {
        if (links[id] == 0)
            continue;
        senders = (uint16_t)(senders | 1u << id);
        heard_not = links[id];
    }
    const uint16_t side = (uint16_t)(senders & ~heard_not);
    const bool both = cuts_between(links, side, heard_not, true);
    text_add(line, " cut=");
    if (both || cuts_between(links, senders, heard_not, false)) {
        add_set(line, both ? side : senders);
        text_add(line, both ? "|" : ">");
        add_set(line, heard_not);
        return;
    }
    for (uint32_t id = 0; id <= OCTO_SIM_NODES_MAX; id++) {
        if (links[id] == 0)
            continue;
        text_add(line, "%s", before);
        add_set(line, (uint16_t)(1u << id));
        text_add(line, ">");
        add_set(line, links[id]);
        before = ",";
    }
}

static void add_permanent_cut(const struct octo_world *world, struct text_line *line,
                              octo_node_id id)
{
    static const uint16_t none[OCTO_SIM_NODES_MAX + 1];
    uint16_t links[OCTO_SIM_NODES_MAX + 1] = {};

    permanent_links_find(world, id, links);
    if (memcmp(links, none, sizeof links) != 0)
        add_cut(line, links);
}

void text_fault(struct octo_world *world, enum octo_fault fault, octo_node_id a, octo_node_id b,
                uint64_t detail)
{
    struct text_line line;
    text_begin(world, a <= world->options.node_count ? a : 0, "fault", &line);
    text_add(&line, "%s", octo_fault_text(fault));
    if (b != 0)
        text_add(&line, " n%u", b);
    text_add(&line, " detail=%" PRIx64, detail);
    if (world->schedule.partition_active && fault == world->schedule.partition_shape)
        add_cut(&line, world->schedule.links);
    else if (fault == OCTO_FAULT_PARTITION_STAYS)
        add_permanent_cut(world, &line, a);
    if (a != 0 && b != 0 && fault <= OCTO_FAULT_MESSAGE_CORRUPTED)
        text_add_name(&line, network_name(world));
    text_end(world, &line);
}

void text_interrupted(struct octo_world *world, octo_node_id id)
{
    if (text_watched(world) && id != 0 && world->engine->text->interrupted != NULL)
        world->engine->text->interrupted(world, id);
}

void text_faults_end(const struct octo_world *world)
{
    text_request(world, 0, "calm", "nothing strikes any more, and every link is open");
}

void text_request(const struct octo_world *world, octo_node_id id, const char *what,
                  const char *format, ...)
{
    struct text_line line;
    va_list list;
    if (!text_watched(world))
        return;
    text_begin(world, id, what, &line);
    va_start(list, format);
    octo_text_add_list(&(struct octo_text){line.text, TEXT_LINE_BYTES, line.size}, format, list);
    va_end(list);
    text_end(world, &line);
}

void text_aside(const struct octo_world *world, octo_time_ns at_ns, const char *what,
                const char *format, ...)
{
    struct text_line line = {};
    va_list list;

    if (watcher.line == NULL)
        return;
    text_add(&line, "%8" PRIu64 " %13" PRIu64 ".%03u -- -     - %-8s ", world->events, at_ns / 1000,
             (unsigned)(at_ns % 1000), what);
    va_start(list, format);
    octo_text_add_list(&(struct octo_text){line.text, TEXT_LINE_BYTES, line.size}, format, list);
    va_end(list);
    octo_wrap_suspended = true;
    watcher.line(watcher.context, world->events, line.text);
    octo_wrap_suspended = false;
}

void text_operation(const struct octo_world *world, octo_node_id id, const char *what,
                    const struct text_line *details)
{
    struct text_line line;
    if (!text_watched(world))
        return;
    text_begin(world, id, what, &line);
    text_add(&line, "%s", details->text);
    line.event.operation = details->event.operation;
    line.event.file = details->event.file;
    text_end(world, &line);
}

static void last_line(const struct octo_sim_result *result, const struct octo_watch *watch,
                      const char *what, const char *text)
{
    char line[3 * TEXT_LINE_BYTES]; /* A story has the whole verdict. */

    (void)snprintf(line, sizeof line, "%8" PRIu64 " %13" PRIu64 ".%03u -- -     - %-8s %s",
                   result->events, result->virtual_ns / 1000, (unsigned)(result->virtual_ns % 1000),
                   what, text);
    watch->line(watch->context, result->events, line);
}

void octo_sim_last_lines(const struct octo_sim_result *result, const char *command,
                         const struct octo_watch *watch)
{
    const struct octo_verdict *const verdict = &result->verdict;
    char line[2 * TEXT_LINE_BYTES] = "ok", counts[TEXT_LINE_BYTES];

    (void)snprintf(counts, sizeof counts, "acknowledged=%u failed=%u unknown=%u elections=%u",
                   result->acked, result->failed, result->unknown, result->elections);
    last_line(result, watch, "counts", counts);
    if (verdict->property != OCTO_PROPERTY_NONE) {
        const struct verdict_finding finding = verdict_finding(verdict);
        char subject[OCTO_WHY_BYTES];
        verdict_subject_text(&finding.subject, subject);
        last_line(result, watch, "subject", subject);
    }
    last_line(result, watch, "run", command);
    if (verdict->property != OCTO_PROPERTY_NONE)
        (void)snprintf(line, sizeof line, "broken %s event=%" PRIu64 ": %s",
                       octo_property_text(verdict->property), verdict->event, verdict->why);
    else if (verdict->undecided)
        (void)snprintf(line, sizeof line, "undecided: %s", verdict->undecided_why);
    last_line(result, watch, "verdict", line);
}

/* ---- The state of a node --------------------------------------------------------------------- */

void text_dump(const struct octo_world *world, const struct octo_watch *watch,
               struct text_line *line)
{
    verdict_text_clean(line->text);
    watch->line(watch->context, world->events, line->text);
    line->size = 0;
}

void octo_world_dump(const struct octo_world *world, octo_node_id node,
                     const struct octo_watch *watch)
{
    octo_assert(node >= 1);
    octo_assert(node <= world->options.node_count);
    const struct octo_host_node *const host = &world->hosts[node];
    struct text_line line = {.size = 0};
    text_add(&line, "n%u at event %" PRIu64 ": %s, incarnation %u%s%s", node, world->events,
             host->up ? "up" : "down", host->incarnation, host->paused ? ", paused" : "",
             host->halted ? ", halted" : "");
    text_dump(world, watch, &line);
    if (world->engine->text->dump != NULL)
        world->engine->text->dump(world, node, watch);
}
