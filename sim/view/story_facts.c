/* Facts that follow from several lines of a trace. Both the search and the sentences use them. */
#include "sim/view/story.h"

#define HOPS_MAX    16u     /* most hops from a follower's copy of an entry back to its leader */
#define SLOW_FACTOR 4.0     /* a message that takes this many times the usual time is late */
#define SLOW_US     20000.0 /* but only if it takes at least this long */

uint32_t story_later(uint32_t one, uint32_t other)
{
    return one == VIEW_NONE || (other != VIEW_NONE && other > one) ? other : one;
}

uint32_t story_trigger(const struct story *story, uint32_t line)
{
    const struct line_row *const row = view_line_at(story->view, line);
    return row->what >= WHAT_SEND && row->what <= WHAT_OTHER_DONE ? row->cause : VIEW_NONE;
}

uint32_t story_origin(const struct story *story, uint8_t node, uint64_t index, uint32_t line)
{
    for (uint32_t hop = 0; hop < HOPS_MAX && node != 0 && index != 0; hop++) {
        line = story_before(story, line, (struct query){STEP_APPEND, node, .index = index});
        if (line == VIEW_NONE || story->steps[line].leads)
            return line;
        node = story->steps[line].peer;
        /* The sender may have replaced its entry while the message was in flight. */
        const uint32_t arrival = story_trigger(story, line);
        if (arrival != VIEW_NONE && view_line_at(story->view, arrival)->cause != VIEW_NONE)
            line = view_line_at(story->view, arrival)->cause;
    }
    return VIEW_NONE;
}

uint32_t story_log_end(const struct story *story, uint8_t node, uint32_t line)
{
    static const enum step_kind kinds[] = {STEP_APPEND, STEP_TRUNCATE, STEP_READY,
                                           STEP_SNAPSHOT_INSTALLED};
    uint32_t last = VIEW_NONE;

    for (uint32_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++)
        last = story_later(last, story_before(story, line, (struct query){kinds[i], .node = node}));
    return last;
}

/* The last step of this kind before `line` that has to do with a snapshot file. `number` is the
 * file's, or 0 for any. */
static uint32_t snapshot_step(const struct story *story, enum step_kind kind, uint32_t line,
                              uint32_t number)
{
    const struct query query = {kind, .node = story_node(story, line)};
    const bool disk = kind == STEP_DISK_READ || kind == STEP_DISK_NAME;

    while ((line = story_before(story, line, query)) != VIEW_NONE) {
        const struct step *const step = &story->steps[line];
        if ((!disk || step->first == FILE_SNAPSHOT) &&
            (number == 0 || (disk ? step->last : step->link) == number))
            break;
    }
    return line;
}

uint32_t story_restored(const struct story *story, uint32_t line)
{
    const uint8_t node = story_node(story, line);
    const struct query reads = {STEP_DISK_READ, .node = node};
    const uint32_t boot = story_before(story, line + 1, (struct query){STEP_BOOT, .node = node});
    uint32_t read = story_after(story, boot, boot == line ? story->end : line, reads);
    uint32_t last = VIEW_NONE;

    for (; read != VIEW_NONE;
         read = story_after(story, read, boot == line ? story->end : line, reads))
        last = story->steps[read].first == FILE_SNAPSHOT ? read : last;
    /* Each boot gives the snapshot that it has read a new number. */
    while (last != VIEW_NONE && story->steps[last].last != 0) {
        const uint32_t number = (uint32_t)story->steps[last].last;
        const uint32_t renamed = snapshot_step(story, STEP_DISK_NAME, last, number);
        const uint32_t made =
            story_later(snapshot_step(story, STEP_SNAPSHOT_SAVED, last, number),
                        snapshot_step(story, STEP_SNAPSHOT_INSTALLED, last, number));
        if (story_later(made, renamed) == made)
            return made;
        last = snapshot_step(story, STEP_DISK_READ, renamed, 0);
    }
    return VIEW_NONE;
}

uint32_t story_applied_before(const struct story *story, uint32_t line)
{
    const struct step *const step = &story->steps[line];
    const struct operation_row *const operations = story->view->operations.rows;
    const struct query applies = {.kind = STEP_APPLY};

    if (step->link == VIEW_NONE)
        return VIEW_NONE;
    for (uint32_t at = story_after(story, operations[step->link].asked_line, line, applies);
         at != VIEW_NONE; at = story_after(story, at, line, applies)) {
        if (story->steps[at].link == step->link)
            return story->steps[at].first < step->first ? at : VIEW_NONE;
    }
    return VIEW_NONE;
}

uint32_t story_read_asked(const struct story *story, uint32_t line)
{
    const struct step *const step = &story->steps[line];
    const struct query reads = {STEP_READ, story_node(story, line), .index = step->first};
    uint32_t read = story_before(story, line, reads);

    while (read != VIEW_NONE && step->link != VIEW_NONE && story->steps[read].link != step->link)
        read = story_before(story, read, reads);
    return read;
}

bool story_unusual(const struct story *story, uint32_t line)
{
    const uint32_t sent = view_line_at(story->view, line)->cause;
    const double took = sent == VIEW_NONE ? 0 : story_time(story, line) - story_time(story, sent);

    return story->steps[line].outcome != DELIVERY_ARRIVED ||
           (took > SLOW_US && took > SLOW_FACTOR * story->view->usual);
}

bool story_falls_silent(const struct story *story, uint32_t line)
{
    const struct step *const step = &story->steps[line];
    const struct query same = {(enum step_kind)step->kind, story_node(story, line),
                               .peer = step->peer};
    const struct query chunks = {STEP_CHUNK, story_node(story, line), .peer = step->peer};

    return (step->kind == STEP_ENTRIES || step->outcome >= DELIVERY_LOST) &&
           story_about(story, TOPIC_STALL) &&
           story_time(story, story->end) - story_time(story, line) > STALL_US &&
           story_after(story, line, story->end, same) == VIEW_NONE &&
           (step->kind != STEP_ENTRIES ||
            story_after(story, line, story->end, chunks) == VIEW_NONE);
}

/* A sync covers the writes that had completed when it was submitted. After a failed sync the
 * data counts as lost, even if a later sync succeeds. */
enum durability story_durability(const struct story *story, uint32_t line, uint32_t *until)
{
    const struct step *const steps = story->steps, *const step = &steps[line];
    const uint8_t node = story_node(story, line);
    const bool data = step->kind == STEP_DISK_WRITE;
    const struct query syncs = {data ? STEP_DISK_SYNC : STEP_DISK_DIRSYNC, .node = node};

    *until = story_after(story, line, story->end, (struct query){STEP_CRASH, .node = node});
    *until = *until == VIEW_NONE ? story->end : *until;
    if (step->link >= *until)
        return WRITE_IN_FLIGHT;
    if (steps[step->link].kind == STEP_DISK_FAILED)
        return WRITE_FAILED;
    uint32_t sync = story_after(story, step->link, *until, syncs);
    while (data && sync != VIEW_NONE &&
           (steps[sync].first != step->first || steps[sync].last != step->last))
        sync = story_after(story, sync, *until, syncs);
    if (sync == VIEW_NONE)
        return WRITE_NOT_SYNCED;
    if (steps[sync].link >= *until)
        return WRITE_SYNC_IN_FLIGHT;
    return steps[steps[sync].link].kind == STEP_DISK_FAILED ? WRITE_SYNC_FAILED : WRITE_DURABLE;
}

uint32_t story_unsynced_name(const struct story *story, uint32_t line)
{
    const struct step *const steps = story->steps;
    const struct query names = {STEP_DISK_NAME, .node = story_node(story, line)};
    uint32_t name = story_before(story, line, names), until;

    /* Only log segments are written under their final name. */
    if (steps[line].first != FILE_MAIN && steps[line].first != FILE_RECOVERY)
        return VIEW_NONE;
    while (name != VIEW_NONE &&
           (steps[name].first != steps[line].first || steps[name].last != steps[line].last))
        name = story_before(story, name, names);
    if (name == VIEW_NONE || story_durability(story, name, &until) == WRITE_DURABLE || until < line)
        return VIEW_NONE;
    return name;
}
