#include "server/backup/runner.h"
#include "server/process/commit_file.h"
#include "server/process/directories_file.h"
#include "server/process/halt.h"
#include "server/process/options.h"

#define FORMAT_TIMEOUT_NS (30 * OCTO_SECOND) /* per GiB: a restore loads the state */

/* ---- Memory and directory -------------------------------------------------------------------- */

/* The options need not be those that the log was written with. The capacity for results stays as
 * they say. */
static struct octo_server_sizes sizes_for_log(const struct octo_storage *storage,
                                              const struct octo_shim_options *options)
{
    struct octo_shim_options wider = octo_shim_filled(options);
    struct octo_unknown_format unknown;
    const uint32_t longest =
        storage->calls->inspect != NULL
            ? storage->calls->inspect(storage->context, options->directory, &unknown)
            : OCTO_REQUEST_BYTES_MOST;

    if (longest > wider.request_bytes_max)
        wider.request_bytes_max = (uint32_t)octo_min_u64(longest, OCTO_REQUEST_BYTES_MOST);
    struct octo_server_sizes sizes = octo_server_sizes(&wider);
    sizes.kernel.result_bytes_max = octo_server_sizes(options).kernel.result_bytes_max;
    return sizes;
}

void octo_runner_init(struct octo_runner *runner, const struct octo_storage *storage,
                      const struct octo_shim_options *options)
{
    const struct octo_server_sizes sizes =
        storage->sizes != NULL ? *storage->sizes : sizes_for_log(storage, options);

    *runner = (struct octo_runner){.storage = storage,
                                   .directory = options->directory,
                                   .effects = {.machine = octo_shim_machine(options)}};
    octo_server_config(options, &sizes, &runner->config);
    runner->config.defers_upgrade = true; /* Only a running cluster raises the version. */
}

static enum octo_err memory_take(struct octo_runner *runner)
{
    const struct octo_heap *heap = &runner->storage->heap;
    struct octo_effects *effects = &runner->effects;
    const size_t size = octo_node_bytes(&runner->config);

    octo_assert(runner->block == NULL);
    octo_effects_limits(&runner->config, &effects->capacity, &effects->bytes_capacity);
    runner->block = heap->reserve(heap->context, size, true);
    effects->bytes = heap->reserve(heap->context, effects->bytes_capacity, true);
    effects->items = octo_allocate(heap, effects->capacity * sizeof *effects->items);
    if (runner->block != NULL && effects->bytes != NULL && effects->items != NULL)
        return OCTO_ERR_OK;
    return octo_storage_fail(runner->storage, OCTO_ERR_FULL,
                             "the system has no %zu MiB of memory for the node", size >> 20);
}

enum octo_err octo_runner_open(struct octo_runner *runner, bool create)
{
    const struct octo_storage *storage = runner->storage;

    if (octo_config_check(&runner->config) != OCTO_ERR_OK)
        return octo_storage_fail(storage, OCTO_ERR_RANGE,
                                 "the kernel does not accept this configuration");
    enum octo_err err = storage->calls->disk_open(storage->context, runner->directory, create);
    if (err != OCTO_ERR_OK)
        return octo_storage_fail(storage, err, "%s", storage->calls->error(storage->context));
    if (create) /* Otherwise the directory is a copy of one that was inspected. */
        err = octo_directory_known(storage, runner->directory);
    if (err == OCTO_ERR_OK)
        err = memory_take(runner);
    if (err == OCTO_ERR_OK && create)
        err = octo_directory_machine(storage, runner->directory, runner->effects.machine, true);
    if (err != OCTO_ERR_OK)
        octo_runner_close(runner);
    return err;
}

void octo_runner_close(struct octo_runner *runner)
{
    const struct octo_heap *heap = &runner->storage->heap;
    const struct octo_effects *effects = &runner->effects;

    runner->storage->calls->disk_close(runner->storage->context); /* Writes refer to the block. */
    if (runner->node != NULL)
        octo_node_destroy(runner->node, effects->machine);
    octo_release_block(heap, runner->block, octo_node_bytes(&runner->config));
    octo_release_block(heap, effects->bytes, effects->bytes_capacity);
    octo_deallocate(heap, effects->items, effects->capacity * sizeof *effects->items);
    runner->node = NULL;
}

/* ---- Steps ----------------------------------------------------------------------------------- */

void octo_runner_step(struct octo_runner *runner, struct octo_event *event)
{
    const struct octo_storage *storage = runner->storage;

    octo_assert(runner->node != NULL); /* It has booted, and has not been closed. */
    event->now = storage->calls->now(storage->context);
    event->wall = storage->calls->wall(storage->context);
    octo_node_step(runner->node, event, &runner->effects);
    octo_node_look(runner->node, &runner->view);
    if (storage->calls->stepped != NULL)
        storage->calls->stepped(storage->context, runner->node);
    for (uint32_t i = 0; i < runner->effects.count; i++) {
        const struct octo_effect *effect = &runner->effects.items[i];
        if (effect->kind == OCTO_EFFECT_HALT)
            runner->halted = effect->halt.reason;
        if (effect->kind != OCTO_EFFECT_DISK)
            continue;
        if (storage->calls->disk_submit(storage->context, &effect->disk) == OCTO_ERR_OK)
            runner->disk_busy++;
        else
            runner->starved = true;
    }
    if (runner->starved) /* A failed read would look like damage, so the kernel is not told. */
        runner->halted = OCTO_ERR_IO;
}

void octo_runner_boot(struct octo_runner *runner, bool format)
{
    const struct octo_storage *storage = runner->storage;
    uint8_t bytes[OCTO_COMMIT_FILE_BYTES];
    struct octo_commit_record commit = commit_file_decode(
        &runner->config, octo_directory_commit(storage, runner->directory, bytes) ? bytes : NULL);
    struct octo_event event = {.kind = OCTO_EVENT_BOOT,
                               .boot = {.seed = storage->calls->random(storage->context),
                                        .format = format,
                                        .commit = &commit}};

    commit.halt = OCTO_ERR_OK; /* The data of a halted node can still be saved. */
    if (runner->node != NULL)
        octo_node_destroy(runner->node, runner->effects.machine);
    const enum octo_err err = octo_node_init(runner->block, octo_node_bytes(&runner->config),
                                             &runner->config, &runner->node);
    octo_assert(err == OCTO_ERR_OK);
    octo_assert(runner->disk_busy == 0);
    runner->halted = OCTO_ERR_OK;
    octo_runner_step(runner, &event);
}

/* This returns false if `until` has passed. */
static bool disk_deliver(struct octo_runner *runner, octo_time_ns until)
{
    const struct octo_storage *storage = runner->storage;
    const octo_time_ns now = storage->calls->now(storage->context);
    struct octo_event event = {.kind = OCTO_EVENT_DISK};

    if (storage->calls->disk_wait(storage->context, until > now ? until - now : 0, &event)) {
        octo_assert(runner->disk_busy > 0);
        runner->disk_busy--;
        octo_runner_step(runner, &event);
    }
    return now < until;
}

void octo_runner_advance(struct octo_runner *runner, octo_time_ns until)
{
    struct octo_event timer = {.kind = OCTO_EVENT_TIMER};

    octo_assert(runner->halted == OCTO_ERR_OK);
    if (runner->storage->calls->now(runner->storage->context) >= runner->effects.deadline)
        octo_runner_step(runner, &timer);
    else
        (void)disk_deliver(runner, octo_min_u64(runner->effects.deadline, until));
}

enum octo_err octo_runner_explain(const struct octo_runner *runner, enum octo_err reason)
{
    struct octo_halt halt = octo_halt_explain(reason);
    char happened[OCTO_HALT_TEXT_BYTES];

    if (runner->starved)
        return octo_storage_fail(runner->storage, reason,
                                 "%s: the system has no memory to read the node's files",
                                 runner->directory);
    octo_halt_name_versions(&halt, runner->node, runner->effects.machine, happened);
    return octo_storage_fail(runner->storage, reason, "%s: %s. %s", runner->directory,
                             halt.happened, halt.todo);
}

/* ---- Formatting ------------------------------------------------------------------------------ */

/* This runs an incarnation until it is ready or has halted, and its disk is idle. */
static enum octo_err start(struct octo_runner *runner, bool format)
{
    const struct octo_storage *storage = runner->storage;
    const octo_time_ns end = storage->calls->now(storage->context) +
                             FORMAT_TIMEOUT_NS * (1 + runner->config.machine_memory_gib);

    octo_runner_boot(runner, format);
    while (runner->halted == OCTO_ERR_OK && runner->view.role == OCTO_ROLE_STARTING) {
        if (storage->calls->now(storage->context) >= end)
            return OCTO_ERR_IO;
        octo_runner_advance(runner, end);
    }
    while (runner->disk_busy > 0 && disk_deliver(runner, end))
        continue;
    return runner->disk_busy == 0 ? runner->halted : OCTO_ERR_IO;
}

/* The kernel syncs the file's name with those of its own files, before it writes the identity. */
static enum octo_err number_draw(const struct octo_runner *runner)
{
    const struct octo_storage *storage = runner->storage;
    const struct octo_directories known = {.own = storage->calls->random(storage->context)};
    uint8_t bytes[OCTO_DIRECTORIES_RECORD_BYTES];
    struct octo_path path;

    octo_directories_encode(&runner->config, &known, bytes);
    (void)octo_path_in(&path, runner->directory, OCTO_DIRECTORIES_NAME);
    enum octo_err err = storage->calls->remove(storage->context, path.text);
    if (err == OCTO_ERR_OK || err == OCTO_ERR_NOT_FOUND)
        err = storage->calls->write(storage->context, path.text, 0, bytes, sizeof bytes);
    if (err == OCTO_ERR_OK)
        err = storage->calls->sync(storage->context, path.text);
    return octo_storage_check(storage, path.text, err);
}

/* Only a kernel can tell whether the directory belongs to a node, so one is started first. */
enum octo_err octo_runner_format(struct octo_runner *runner)
{
    enum octo_err err = start(runner, false);

    if (err == OCTO_ERR_OK)
        return octo_storage_fail(runner->storage, OCTO_ERR_IDENTITY,
                                 "%s: it already belongs to this node", runner->directory);
    if (err == OCTO_ERR_UNFORMATTED) {
        err = number_draw(runner);
        if (err != OCTO_ERR_OK)
            return err;
        err = start(runner, true);
    }
    return err == OCTO_ERR_OK ? err : octo_runner_explain(runner, err);
}
