/* A directory becomes a node's: a node that runs only until that is durable. */
#include "shim/backup/format.h"
#include "shim/system/clock.h"
#include "server/process/halt.h"
#include "server/process/options.h"
#include "shim/backup/restore.h"

#include <stdio.h>
#include <stdlib.h>

#define FORMAT_TIMEOUT (30 * OCTO_SECOND)

/* Nothing is sent and nobody answered: it never gets to be a follower for a whole event. */
static void ignore(void *context, octo_time_ns now, const struct octo_effect *effect)
{
    (void)context;
    (void)now;
    (void)effect;
}

/* Runs an incarnation until it is ready or has halted. False: its disk hangs. */
static bool incarnation(struct octo_core *core, bool format)
{
    const octo_time_ns end = octo_clock() + FORMAT_TIMEOUT;

    core->halted = OCTO_ERR_OK;
    octo_core_boot(core, format);
    while (core->halted == OCTO_ERR_OK && core->view.role == OCTO_ROLE_STARTING) {
        const octo_time_ns now = octo_clock();
        if (now >= end)
            return false;
        if (now >= core->deadline) {
            struct octo_event event = {.kind = OCTO_EVENT_TIMER};
            octo_core_step(core, &event);
            continue;
        }
        (void)octo_core_disk(core, 1, octo_min_u64(core->deadline, end) - now);
    }
    while (core->disk_busy > 0 && octo_clock() < end)
        (void)octo_core_disk(core, 1, end - octo_clock());
    return core->disk_busy == 0;
}

/* Whether the directory is a node's is found out by starting one. */
enum octo_err octo_format(struct octo_core *core, char *why, size_t why_bytes)
{
    bool done = incarnation(core, false);

    if (done && core->halted == OCTO_ERR_OK) {
        (void)snprintf(why, why_bytes, "%s: it is this node's already", core->directory);
        return OCTO_ERR_IDENTITY;
    }
    if (done && core->halted == OCTO_ERR_UNFORMATTED)
        done = incarnation(core, true);
    const enum octo_err err = done ? core->halted : OCTO_ERR_IO;
    if (err != OCTO_ERR_OK) {
        const struct octo_halt halt = octo_halt_explain(err);
        (void)snprintf(why, why_bytes, "%s: %s. %s", core->directory, halt.happened, halt.todo);
    }
    return err;
}

/* ---- All of it ------------------------------------------------------------------------------ */

struct octo_core *octo_format_core(const struct octo_shim_options *options, char *why,
                                   size_t why_bytes)
{
    struct octo_core *core = calloc(1, sizeof *core);

    if (core == NULL) {
        (void)snprintf(why, why_bytes, "no memory");
        return NULL;
    }
    octo_shim_config(options, &core->config);
    core->directory = options->directory;
    core->machine = octo_shim_machine(options);
    core->effect = ignore;
    return core;
}

enum octo_err octo_shim_format(const struct octo_shim_options *options, char *why, size_t why_bytes)
{
    enum octo_err err = octo_shim_check_new(options, false, why, why_bytes);

    if (err != OCTO_ERR_OK)
        return err;
    struct octo_core *core = octo_format_core(options, why, why_bytes);
    if (core == NULL)
        return OCTO_ERR_FULL;
    core->config.cluster_id = octo_cluster_of(options->directory, options->cluster_id);
    err = octo_core_open(core, true, why, why_bytes);
    if (err == OCTO_ERR_OK) {
        err = octo_format(core, why, why_bytes);
        octo_core_close(core);
    }
    free(core);
    return err;
}
