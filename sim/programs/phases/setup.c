/* `setup-once` runs in a world of its own, which depends on neither the seed nor the faults. A run
 * is therefore the same whether it has made the images or found them.
 *
 * The images are in a sparse file in memory, which the workers of a farm and the trials of a
 * minimizer inherit. Each combination of a number of nodes and values of `vary` has a region of it,
 * with a header and then the image of each node. */
#include "sim/base/child.h"
#include "sim/base/panic.h"
#include "sim/plan.h"
#include "sim/programs/phases/phases.h"
#include "sim/programs/tracer/storage.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#define REGIONS (1ull << 22) /* With their images, all of them fit into 62 bits. */

struct header {
    uint64_t owner; /* the combination that has claimed the region; 0: none */
    bool written;
    struct octo_verdict verdict;
    struct assertion_sets assertions;
    uint64_t inputs_size; /* The lines of programs->cache->inputs follow. */
};

/* The clues follow the inputs, and in a trial the last lines of each program follow those. */
static uint64_t clues_offset(const struct octo_world *world, const struct header *header)
{
    return image_offset(world, 0) + sizeof *header + header->inputs_size;
}

/* Hashes the number of nodes and the values of `vary`. It never returns 0. */
static uint64_t setup_combination(const struct octo_world *world)
{
    uint64_t hash = octo_mix(world->options.node_count);

    for (uint32_t i = 0; i < vary_of(&world->options)->count; i++)
        hash = octo_mix(hash + vary_choice(&world->options, i));
    return hash | 1ull << 63;
}

bool setup_prepare(struct programs_cache *cache)
{
    return (cache->images = storage_create()) >= 0;
}

/* ---- Making the images ----------------------------------------------------------------------- */

static void texts_for_images(char *texts[PROGRAMS_TEXT_COUNT])
{
    texts[PROGRAMS_SETUP] = texts[PROGRAMS_SETUP_ONCE];
    texts[PROGRAMS_SETUP_ONCE] = texts[PROGRAMS_CHECK_NODE] = NULL;
}

/* This runs in a child process, so it may change the scenario. */
static void images_make(const struct octo_world *asker)
{
    static char nothing[] = ":";
    struct programs *const programs = scenario_entry_of(&asker->options)->programs;
    struct octo_sim_options options = octo_sim_options_default();
    uint64_t *const values = options.tuning.engine_values;

    options.host = OCTO_SIM_HOST_PROGRAMS;
    options.node_count = asker->options.node_count;
    options.faults = OCTO_SIM_FAULTS_NONE;
    values[SCENARIO_NUMBER] = asker->options.tuning.engine_values[SCENARIO_NUMBER];
    values[PROGRAMS_CLIENTS] = 1;
    values[PROGRAMS_TIME] = values[PROGRAMS_RECOVERY] = 3600 * OCTO_SECOND;
    for (uint32_t i = 0; i < programs->vary.count; i++)
        vary_pin(&options, i, vary_choice(&asker->options, i));
    programs->makes_images = true;
    texts_for_images(programs->texts);
    for (uint32_t i = 0; i < programs->cluster.role_count; i++)
        texts_for_images(programs->cluster.roles[i].texts);
    if (programs->texts[PROGRAMS_SETUP] == NULL) /* for the roles without one */
        programs->texts[PROGRAMS_SETUP] = nothing;
    programs->texts[PROGRAMS_CHECK] = nothing;
    programs->texts[PROGRAMS_CLIENT] = programs->cache->inputs = NULL;
    memset(programs->cluster.faults, 0, sizeof programs->cluster.faults);
    programs->cluster.action_count = 0;
    programs->texts[PROGRAMS_INVOKE] = programs->texts[PROGRAMS_READY] = NULL;
    programs->workload = GENERATED_NONE;
    programs_outputs()[0] = NULL;
    octo_plan_record(NULL);

    const size_t size = octo_world_bytes(&options);
    void *const block = mmap(NULL, size, PROT_READ | PROT_WRITE,
                             MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    struct octo_world *const world =
        block != MAP_FAILED
            ? world_create(block, size, engine_of(&options), &options, NULL, asker->machine,
                           &(struct world_hooks){.cost = asker->hooks.cost})
            : NULL;
    if (world == NULL)
        return;
    octo_world_run(world, UINT64_MAX);
    (void)assertions_judge(world);
    octo_world_destroy(world);
    const struct header header = {setup_combination(asker), true, run_of(world)->judgement->verdict,
                                  run_of(world)->reached.assertions,
                                  programs->cache->inputs != NULL ? strlen(programs->cache->inputs)
                                                                  : 0};
    const uint64_t at = image_offset(world, 0);
    const uint64_t clues_at = clues_offset(world, &header);
    (void)storage_write(programs->cache->images, clues_at, run_of(world)->clues,
                        sizeof(struct clues));
    if (programs->is_trial)
        (void)storage_write(programs->cache->images, clues_at + sizeof(struct clues),
                            run_of(world)->clients->trial.tails, trial_bytes(&options));
    if (storage_write(programs->cache->images, at + sizeof header, programs->cache->inputs,
                      header.inputs_size) == (int64_t)header.inputs_size)
        (void)storage_write(programs->cache->images, at, &header, sizeof header);
}

static bool header_read(const struct octo_world *world, struct header *header)
{
    return storage_read(run_of(world)->programs->cache->images, image_offset(world, 0), header,
                        sizeof *header) == (int64_t)sizeof *header &&
           header->written;
}

static void region_lock(const struct octo_world *world)
{
    const struct flock lock = {
        .l_type = F_WRLCK, .l_start = (off_t)image_offset(world, 0), .l_len = 1};

    while (fcntl(run_of(world)->programs->cache->images, F_SETLKW, &lock) != 0 && errno == EINTR) {
    }
}

/* The child holds the lock, so that nobody else writes before it has ended. */
static void maker_run(const struct octo_world *world)
{
    const pid_t child = sim_child_fork();

    if (child == 0) {
        panic_arm(NULL); /* or a failed assertion would go on with the parent's run */
        region_lock(world);
        if (!header_read(world, &(struct header){.written = false}))
            images_make(world);
        _exit(0);
    }
    const int status = child > 0 ? sim_child_wait(child) : 0;
    const bool setup_kept_its_assertions =
        !WIFEXITED(status) || WEXITSTATUS(status) != PANIC_EXIT_STATUS;
    octo_assert(setup_kept_its_assertions);
}

/* ---- Using them ------------------------------------------------------------------------------ */

static bool inputs_take(const struct octo_world *world, const struct header *header)
{
    const struct programs *const programs = run_of(world)->programs;
    char *const lines = calloc(1, header->inputs_size + 1), *rest = lines;
    const bool read = lines != NULL &&
                      storage_read(programs->cache->images, image_offset(world, 0) + sizeof *header,
                                   lines, header->inputs_size) == (int64_t)header->inputs_size;

    for (const char *line; read && (line = strsep(&rest, "\n"))[0] != '\0';)
        programs_add_line(&programs->cache->inputs, line);
    free(lines);
    return read;
}

static void explanation_take(struct octo_world *world, const struct header *header)
{
    struct programs_run *const run = run_of(world);
    const uint64_t at = clues_offset(world, header);

    (void)storage_read(run->programs->cache->images, at, run->clues, sizeof *run->clues);
    if (run->programs->is_trial)
        (void)storage_read(run->programs->cache->images, at + sizeof *run->clues,
                           run->clients->trial.tails, trial_bytes(&world->options));
}

void setup_begin(struct octo_world *world)
{
    uint64_t *const region = &run_of(world)->programs->cache->region;
    const uint64_t combination = setup_combination(world);
    struct header header;

    /* If another combination has got the region first, the next one is tried. */
    for (*region = combination % REGIONS;; *region = (*region + 1) % REGIONS) {
        if (!header_read(world, &header))
            maker_run(world);
        if (!header_read(world, &header) || header.owner == combination)
            break;
    }
    if (!header_read(world, &header) || !inputs_take(world, &header)) {
        image_refuse(world);
        return;
    }
    run_of(world)->reached.assertions = header.assertions;
    if (header.verdict.property != OCTO_PROPERTY_NONE || header.verdict.undecided) {
        explanation_take(world, &header);
        verdict_adopt(world, &header.verdict);
    }
}
