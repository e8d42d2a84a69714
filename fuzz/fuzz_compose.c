/* A compose file: any JSON gives one line that says what is wrong, or a scenario whose translated
 * text, as a bundle holds it, reads as the same. */
#include "fuzz/replay.h"
#include "fuzz/scenarios.h"
#include "sim/programs/compose/compose.h"
#include "sim/scenario/apply.h"

static json_t *project;

static bool translate(const struct entries *entries, const char *folder, struct entries *out,
                      char **ignored)
{
    struct translation translation = {.entries = entries,
                                      .key = entry_find(entries, "programs", "compose"),
                                      .folder = folder,
                                      .project = project};

    return project_translate(&translation, out, ignored);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char text[] = "name: x\nsummary: y\nhost: programs\n"
                               "programs: {compose: a/c.json, compose-ignore: [cpus], check: c}\n"
                               "roles:\n  kv: {node: k, environment: {A: b}, aliases: z}\n";

    compose_translator_use(translate);
    project = json_loadb((const char *)data, size, 0, NULL);
    if (project != NULL)
        scenario_check(text, strlen(text), "/srv");
    return 0;
}

void fuzz_seeds(const char *directory)
{
    SEED_TEXT(directory, "group",
              "{\"name\":\"p\",\"services\":{\"kv-1\":{\"image\":\"k:1\",\"ports\":[1],\"cpus\":1},"
              "\"kv-2\":{\"image\":\"k:2\",\"links\":[\"kv-1:x\"],\"depends_on\":[\"kv-1\"]}}}");
}
