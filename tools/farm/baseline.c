#include "tools/farm/baseline.h"

#define COPY_FAILURES(database)                                                              \
    "DELETE FROM temp.baseline; INSERT INTO temp.baseline SELECT signature, scenario, seed," \
    " replay FROM " database ".run WHERE signature IS NOT NULL"

bool farm_baseline_check(const char *path, const char *machine)
{
    struct farm_store other;
    char found[64];

    if (path == NULL)
        return true;
    if (!farm_store_read(&other, path))
        return false;
    farm_store_says(&other, "machine", found, sizeof found);
    if (!farm_store_close(&other))
        return false;
    if (strncmp(found, machine, sizeof found - 1) == 0)
        return true;
    farm_complain("the baseline %s is of the state machine '%s', not of '%s'", path, found,
                  machine);
    return false;
}

bool farm_baseline_load(struct farm_store *store, const char *path)
{
    if (path == NULL)
        return true;
    store->has_baseline = true;
    return farm_store_attach(store, path) &&
           farm_store_execute(store, COPY_FAILURES("other") "; DETACH other");
}

bool farm_baseline_retire(struct farm_store *store, const char *machine)
{
    char build[256];

    farm_store_says(store, "build", build, sizeof build);
    if (build[0] == '\0' || strcmp(build, farm_build_text()) == 0)
        return true;
    store->has_baseline = true;
    return farm_store_agree(store, "machine", machine) &&
           farm_store_execute(store, COPY_FAILURES("main")) &&
           farm_store_execute(store, "DELETE FROM run; DELETE FROM scenario;"
                                     "DELETE FROM run_features; DELETE FROM pair;"
                                     "DELETE FROM meta WHERE key NOT IN ('format', 'machine')");
}
