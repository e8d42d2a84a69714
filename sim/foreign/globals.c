/* Each node has its own copy of the globals in the section octo_globals. The copy is in the arena
 * between callbacks, so that saving a world saves it. */
#include "sim/engine/node.h"
#include "sim/foreign/foreign.h"

#include <stdlib.h>

static struct {
    void *section;
    size_t size;
    uint8_t *initial; /* Each start of a node begins with these values. */
    uint8_t *outside; /* The values of the program wait here during a callback. */
} globals;

void octo_wrap_globals(void *start, size_t size)
{
    globals.section = start;
    globals.size = size;
}

bool user_globals_capture(void)
{
    if (globals.size == 0)
        return true;
    if (globals.initial == NULL)
        globals.initial = malloc(2 * globals.size);
    if (globals.initial == NULL)
        return false;
    globals.outside = globals.initial + globals.size;
    memcpy(globals.initial, globals.section, globals.size);
    return true;
}

static size_t bytes(const struct octo_sim_options *options)
{
    return options->node_count * octo_align_up(globals.size, 64);
}

static void reset(struct octo_at *at, bool power_loss)
{
    (void)power_loss;
    if (globals.size > 0)
        memcpy(at->parts[PART_GLOBALS], globals.initial, globals.size);
}

static bool create(struct octo_at *at)
{
    if (globals.size == 0)
        return true;
    at->parts[PART_GLOBALS] = octo_arena_alloc(&at->world->arena, globals.size);
    if (at->parts[PART_GLOBALS] == NULL)
        return false;
    reset(at, false);
    return true;
}

static void exchange(void *save_to, const void *load_from)
{
    if (globals.size == 0)
        return;
    memcpy(save_to, globals.section, globals.size);
    memcpy(globals.section, load_from, globals.size);
}

static void enter(struct octo_at *at)
{
    exchange(globals.outside, at->parts[PART_GLOBALS]);
}

static void leave(struct octo_at *at)
{
    exchange(at->parts[PART_GLOBALS], globals.outside);
}

const struct node_part user_globals_part = {
    .bytes = bytes, .create = create, .stop = reset, .enter = enter, .leave = leave};
