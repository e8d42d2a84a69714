#include "sim/main/run/pack.h"

#include "common/text/text.h"
#include "sim/plan/bundle.h"

#include <errno.h>

static bool cannot_write(const char *name, const char *path, const char *why)
{
    octo_complain_as(name, "cannot write the bundle '%s': %s", path, why);
    return false;
}

bool sim_pack_begin(const char *name, const struct octo_sim_options *options, const char *path,
                    struct save *output)
{
    if (options->host != OCTO_SIM_HOST_PROGRAMS) {
        octo_complain_as(name, "--pack is for scenarios with 'host: programs'; other plans need no "
                               "files, and can be sent as they are");
        return false;
    }
    if (strcmp(path, "-") == 0)
        return cannot_write(name, path, "--pack needs the name of a file");
    if (!plan_watch(true) || !save_prepare(output, path))
        return cannot_write(name, path, strerror(errno));
    programs_output_add(output->beside);
    return true;
}

bool sim_pack_end(const char *name, const struct octo_plan *plan, uint64_t hash, bool with_secrets,
                  struct save *output, FILE *listing)
{
    char error[BUNDLE_ERROR_BYTES];

    if (!save_resume(output))
        return cannot_write(name, output->path, strerror(errno));
    const bool packed = plan_pack(plan, hash, with_secrets, output->file, listing, error);
    return save_end(output, packed) ||
           cannot_write(name, output->path, packed ? strerror(errno) : error);
}
