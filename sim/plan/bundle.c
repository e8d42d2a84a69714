#include "sim/plan/bundle.h"
#include "sim/plan/parse.h"

#include <octo_version.h>
#include <errno.h>
#include <limits.h>
#include <stdlib.h>

#define NOTE_BYTES 640u

static_assert(BUNDLE_ERROR_BYTES <= OCTO_PLAN_ERROR_BYTES, "errors are passed on");

static const struct bundle_support *support(void)
{
    return programs_support() != NULL ? programs_support()->bundles : NULL;
}

/* ---- Reading --------------------------------------------------------------------------------- */

bool plan_unpack(struct scenario_origin *origin, FILE *file, const char *path,
                 char error[OCTO_PLAN_ERROR_BYTES])
{
    octo_assert(origin->bundle == NULL);
    if (support() == NULL) {
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES,
                       "a bundle needs octo-sim or octo-min, on Linux on x86-64");
        return false;
    }
    if ((origin->bundle = support()->unpack(file, error)) == NULL)
        return false;
    origin->bundle_path = path != NULL ? realpath(path, NULL) : NULL;
    return true;
}

bool plan_bundle_open(struct scenario_origin *origin, const char *name, const char *folder,
                      char error[OCTO_PLAN_ERROR_BYTES])
{
    const char *const slash = strrchr(name, '/');
    char path[PATH_MAX], why[OCTO_PLAN_ERROR_BYTES];

    (void)snprintf(path, sizeof path, "%s%s", name[0] == '/' ? "" : folder, name);
    FILE *file = fopen(path, "re");
    if (file == NULL && slash != NULL) {
        (void)snprintf(path, sizeof path, "%s%s", folder, slash + 1);
        file = fopen(path, "re");
    }
    if (file == NULL) {
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES,
                       "cannot read the bundle '%.80s', nor one beside the plan: %s", name,
                       strerror(errno));
        return false;
    }
    const bool read = plan_unpack(origin, file, path, why);
    (void)fclose(file);
    if (!read)
        (void)snprintf(error, OCTO_PLAN_ERROR_BYTES, "%.80s: %.160s", path, why);
    return read;
}

void plan_origin_release(const struct scenario_origin *origin)
{
    if (origin->taken || origin->bundle == NULL)
        return;
    support()->release(origin->bundle);
    free(origin->bundle_path);
}

/* ---- What differs ---------------------------------------------------------------------------- */

const struct packed_run *plan_packed_run(const struct octo_sim_options *options)
{
    const struct programs *const programs = programs_of(options);

    return programs != NULL && programs->packed ? support()->run_of(programs->bundle) : NULL;
}

static bool has_word(const char *words, const char *word, size_t size)
{
    for (size_t own; *words != '\0'; words += own + (words[own] != '\0')) {
        own = strcspn(words, " ");
        if (own == size && strncmp(words, word, size) == 0)
            return true;
    }
    return false;
}

/* Notes the features of `these` that `those` lacks. */
static void features_compare(struct programs *programs, const char *what, const char *these,
                             const char *those)
{
    char note[NOTE_BYTES];
    size_t used = (size_t)snprintf(note, sizeof note, "the processor has %s", what);
    const size_t before = used;

    for (size_t size; *these != '\0' && used < sizeof note; these += size + (these[size] != '\0')) {
        size = strcspn(these, " ");
        if (size > 0 && !has_word(those, these, size))
            used += (size_t)snprintf(note + used, sizeof note - used, " %.*s", (int)size, these);
    }
    if (used > before)
        programs_add_line(&programs->changes, note);
}

void plan_bundle_compare(const struct octo_sim_options *options)
{
    const struct packed_run *const run = plan_packed_run(options);
    struct programs *const programs = programs_draft(options);
    char note[NOTE_BYTES];

    if (run == NULL)
        return;
    (void)snprintf(note, sizeof note, "Octo has changed from release %.40s to " OCTO_VERSION,
                   run->release);
    if (strcmp(run->release, OCTO_VERSION) != 0)
        programs_add_line(&programs->changes, note);
    features_compare(programs, "lost", run->features, support()->features());
    features_compare(programs, "gained", support()->features(), run->features);
}

const char *plan_bundle_doubt(const struct packed_run *run)
{
    if (!support()->traps_cpuid())
        return "the processor may differ: this host does not trap cpuid";
    return run->traps_cpuid ? NULL
                            : "the processor may differ: the bundle's host did not trap cpuid";
}

/* ---- Writing --------------------------------------------------------------------------------- */

void plan_bundle_header(const struct octo_sim_options *options, FILE *file)
{
    const struct programs *const programs = programs_of(options);

    if (programs != NULL && programs->bundle_path != NULL &&
        strpbrk(programs->bundle_path, "#\n\r") == NULL)
        fprintf(file, "bundle %s\n", programs->bundle_path);
}

bool plan_watch(bool on)
{
    return support() != NULL && support()->watch(on);
}

bool plan_pack(const struct octo_plan *plan, uint64_t hash, bool with_secrets, FILE *file,
               FILE *listing, char error[BUNDLE_ERROR_BYTES])
{
    const struct programs *const programs = programs_of(&plan->options);
    char release[] = OCTO_VERSION;
    struct packed_run run = {.release = release, .hash = hash};
    size_t size;
    FILE *const text = open_memstream(&run.plan, &size);

    (void)snprintf(error, BUNDLE_ERROR_BYTES, "no memory for the plan");
    if (text == NULL)
        return false;
    bool packed = plan_write_unbound(plan, text, "Octo " OCTO_VERSION);
    packed = fclose(text) == 0 && packed &&
             support()->pack(programs, &run, with_secrets, file, listing, error);
    free(run.plan);
    return packed;
}
