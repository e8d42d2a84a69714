/* This lets a fork of the simulator go on with a copy of a world of programs. */
#include "sim/base/clock.h"
#include "sim/programs/phases/phases.h"
#include "sim/programs/tracer/copies.h"

#include <limits.h>

#define INPUTS_CHECK_NS (2 * OCTO_SECOND) /* of real time, between two looks at the inputs */

/* A copy must not go on with programs that a run from the start would no longer find. */
static struct {
    size_t size; /* of the list of inputs */
    uint64_t digest, checked_ns;
} seen;

static uint64_t contents_digest(const struct programs *programs)
{
    char path[PATH_MAX];
    uint64_t sum = 0, digest;

    for (size_t at = 0; at < seen.size; at += strcspn(programs->cache->inputs + at, "\n") + 1) {
        (void)snprintf(path, sizeof path, "%.*s", (int)strcspn(programs->cache->inputs + at, "\n"),
                       programs->cache->inputs + at);
        if (path[0] == '/' && programs_support()->digest(programs, path, &digest))
            sum = octo_mix(sum ^ digest);
    }
    seen.checked_ns = sim_clock_ns();
    return sum;
}

static const char *freeze(struct octo_world *world, uint64_t *bytes)
{
    const struct programs_run *const run = run_of(world);
    const uint64_t files = linux_stored_bytes(run->model), most = *bytes;
    const size_t size =
        run->programs->cache->inputs != NULL ? strlen(run->programs->cache->inputs) : 0;
    const char *why = linux_copy_obstacle(run->model);

    *bytes = 0;
    if (why != NULL)
        return why;
    why = tracer_freeze(linux_tracer(run->model), most - octo_min_u64(most, files), bytes);
    *bytes += files;
    if (why == NULL && size != seen.size) {
        seen.size = size;
        seen.digest = contents_digest(run->programs);
    }
    return why;
}

static const char *split(struct octo_world *world, int owner)
{
    const struct programs_run *const run = run_of(world);

    if (sim_clock_ns() - seen.checked_ns >= INPUTS_CHECK_NS &&
        contents_digest(run->programs) != seen.digest)
        return "a program or a file of the scenario has changed";
    return tracer_split(linux_tracer(run->model), owner);
}

/* For a memory hash, every run uses the same core. */
static const char *adopt(struct octo_world *world, int core, void (*abandon)(const char *why))
{
    return tracer_adopt(linux_tracer(run_of(world)->model),
                        world->hooks.diagnostics.memory ? -1 : core, abandon);
}

static void plan_changed(struct octo_world *world, const struct octo_world_plan *former)
{
    struct programs_run *const run = run_of(world);

    if (!run->clients->planned)
        return;
    op_lines_move(&run->clients->lines, world, former);
    adapter_moved(world);
}

const struct world_copier programs_copier = {freeze, split, adopt, plan_changed};
