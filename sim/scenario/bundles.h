/* What the rest of the simulator knows of bundles (docs/failures.md), which the engine for
 * programs makes and reads. Private to sim/. */
#ifndef OCTO_SIM_SCENARIO_BUNDLES_H
#define OCTO_SIM_SCENARIO_BUNDLES_H

#include <stdint.h>
#include <stdio.h>

#define BUNDLE_MAGIC       "\x89octo-bundle" /* No text begins with its first byte. */
#define BUNDLE_ERROR_BYTES 224u

struct bundle;
struct programs;

struct packed_run {
    char *plan;
    char *release;  /* of the Octo that made it */
    char *features; /* of its processor, separated by spaces */
    char *shown;    /* the names in /tmp that programs saw, each between slashes */
    uint64_t hash;  /* of its trace */
    bool traps_cpuid;
};

struct bundle_support {
    /* While this is on, the inputs of all runs are logged, also in processes that are forked from
     * now on. False: the host lacks resources. */
    bool (*watch)(bool on);
    /* This writes those inputs with the plan, release and hash of `run`, and lists the private ones
     * on `listing`. False: `error` says why it has failed. */
    bool (*pack)(const struct programs *programs, const struct packed_run *run, bool with_secrets,
                 FILE *file, FILE *listing, char error[BUNDLE_ERROR_BYTES]);
    /* This returns NULL, and says why, unless the file is an undamaged bundle. */
    struct bundle *(*unpack)(FILE *file, char error[BUNDLE_ERROR_BYTES]);
    const struct packed_run *(*run_of)(const struct bundle *bundle);
    void (*release)(struct bundle *bundle);
    /* These two describe this host, as in struct packed_run. */
    const char *(*features)(void);
    bool (*traps_cpuid)(void);
};

#endif
