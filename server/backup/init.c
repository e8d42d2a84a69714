/* The initialization of an empty directory. */
#include "server/backup/founders.h"
#include "server/backup/runner.h"

enum octo_err octo_backup_init(const struct octo_storage *storage,
                               const struct octo_shim_options *options)
{
    struct octo_runner runner;

    if (options->joins && options->node_count == 1)
        return octo_storage_fail(storage, OCTO_ERR_RANGE,
                                 "nodes: a node that joins has to know a member");
    enum octo_err err = options->joins ? OCTO_ERR_OK : octo_founders_listed(storage, options);
    if (err == OCTO_ERR_OK)
        err = octo_directory_complete(storage, options->directory);
    if (err == OCTO_ERR_OK)
        err = octo_directory_lasts(storage, options->directory, options->allow_tmpfs);
    if (err != OCTO_ERR_OK)
        return err;
    octo_runner_init(&runner, storage, options);
    runner.config.cluster_id =
        octo_directory_cluster(storage, options->directory, options->cluster_id);
    err = octo_runner_open(&runner, true);
    if (err != OCTO_ERR_OK)
        return err;
    err = octo_runner_format(&runner);
    octo_runner_close(&runner);
    return err;
}
