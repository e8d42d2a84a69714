/* A scenario, also one of programs with roles and actions: any bytes give one line that says what
 * is wrong, or a scenario whose text, as a plan holds it, reads as the same. */
#include "fuzz/replay.h"
#include "sim/scenario/programs.h"

#include <stdlib.h>

static const char *unsupported(void)
{
    return NULL;
}

static void texts_free(char **texts, size_t count)
{
    for (size_t i = 0; i < count; i++)
        free(texts[i]);
}

/* A real process keeps the few sections that it reads. */
static void section_free(struct programs *programs)
{
    if (programs == NULL)
        return;
    texts_free(programs->texts, PROGRAMS_TEXT_COUNT);
    for (uint32_t i = 0; i < programs->cluster.role_count; i++)
        texts_free(programs->cluster.roles[i].texts, PROGRAMS_TEXT_COUNT);
    for (uint32_t i = 0; i < programs->cluster.action_count; i++)
        free(programs->cluster.actions[i].command);
    for (uint32_t i = 0; i < VARY_VARIABLES_MAX; i++)
        texts_free(programs->vary.variables[i].settings, VARY_VALUES_MAX);
    free(programs->folder);
    free(programs);
}

static bool scenario_read(const char *text, size_t size, uint64_t *digest)
{
    static struct octo_scenario scenario;
    char error[OCTO_SCENARIO_ERROR_BYTES];

    memset(&scenario, 0, sizeof scenario);
    const bool good = octo_scenario_read("no/file", text, size, &scenario, error);
    octo_assert(good || (strncmp(error, "no/file:", 8) == 0 && strchr(error, '\n') == NULL));
    if (scenario.options.tuning.engine_values[PROGRAMS_NUMBER] != 0)
        scenario.options.host = OCTO_SIM_HOST_PROGRAMS;
    section_free(programs_of(&scenario.options));
    *digest = scenario.digest;
    return good;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const struct programs_support support = {.unsupported = unsupported};
    uint64_t digest, again;

    programs_support_use(&support);
    if (size == 0 || !scenario_read((const char *)data, size, &digest))
        return 0;
    char *const text = octo_scenario_source("no/file");
    octo_assert(text != NULL);
    const bool good = scenario_read(text, strlen(text), &again);
    octo_assert(good && again == digest);
    free(text);
    return 0;
}

void fuzz_seeds(const char *directory)
{
#define HEAD "name: x\nsummary: y\nhost: programs\n"
    SEED_TEXT(directory, "roles",
              HEAD "programs:\n  workload: set\n  invoke: i\n  leader: l\n  survives: upgrade\n"
                   "roles:\n  etcd: {count: 1, node: e, faults: off}\n"
                   "  db:\n    count: 4\n    spares: 1\n    erase-budget: 2\n    serves: on\n"
                   "    setup-once: s\n    node: |\n      a\n      b\n"
                   "schedule:\n  crash-target: db1, n3 c1\n  fault-target: db\n"
                   "steps:\n  - at 1s upgrade db, pause c1 for 2s, cut c2 from etcd until 5s\n"
                   "  - at 2s erase log of db2, roll back leader, terminate n2, start db4\n");
    SEED_TEXT(directory, "actions",
              HEAD "programs:\n  node: n\n  client: c\n  spares: 1\n  settle: 2s\n"
                   "actions:\n  compact: c\n  add: {run: a, after: start, timeout: 5s}\n"
                   "  there:\n    on: n1 n2\n    run: t\n"
                   "faults:\n  add: 10%\n  client-pause: on\n  disk-wipe: off\n"
                   "steps:\n  - at 1s run compact on n2, run add\nvary:\n  TTL: [8, 30]\n");
    SEED_TEXT(directory, "tabs", HEAD "roles:\n\tdb:\n\t\tcount: 1\n\t\tnode: >\n\t\t\tx\n");
}
