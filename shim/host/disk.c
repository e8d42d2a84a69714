/* The data directory of a running server. */
#include "shim/backup/storage.h"
#include "shim/host/apply_record.h"
#include "shim/host/host.h"
#include "shim/system/clock.h"
#include "shim/system/formats.h"
#include "shim/system/log.h"
#include "vfs/watch/watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define PENDING_MAX     1024u
#define THREADS         12u  /* This covers all batches of both log copies, and the other files. */
#define COMPLETIONS_MAX 256u /* After this many in a row, the loop polls its sockets. */
#define DRAIN_NS        OCTO_SECOND
/* One tick requests a check of the directory, and the next has its result. */
#define WATCH_MS        400u

static void displacement_report(struct octo_host *host)
{
    const struct octo_displacement *found = octo_watch_result(host->disk);

    if (found == NULL || host->ended)
        return;
    struct octo_server_event event = {.kind = OCTO_SERVER_DISPLACED,
                                      .displaced = {found->file, found->replaced}};
    (void)octo_host_step(host, &event);
}

static void on_watch(uv_timer_t *timer)
{
    struct octo_host *host = timer->loop->data;

    if (host->disk == NULL)
        return;
    octo_watch_request(host->disk);
    displacement_report(host);
}

bool octo_host_disk_poll(struct octo_host *host)
{
    struct octo_event completion = {.kind = OCTO_EVENT_DISK};
    uint32_t count = 0;

    while (count < COMPLETIONS_MAX && host->disk != NULL && !host->ended &&
           octo_posixdisk_wait(host->disk, 0, &completion)) {
        struct octo_server_event event = {.kind = OCTO_SERVER_DISK_DONE, .disk = &completion};
        host->disk_pending--;
        displacement_report(host);
        (void)octo_host_step(host, &event);
        count++;
    }
    return count > 0;
}

static void on_readable(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    (void)octo_host_disk_poll(poll->loop->data);
}

static void on_closed(uv_handle_t *handle)
{
    free(handle);
}

static void disk_release(struct octo_host *host)
{
    if (host->disk_poll != NULL)
        uv_close((uv_handle_t *)host->disk_poll, on_closed);
    /* The paths of a displaced directory may lead to the files of another process. */
    const bool displaced = host->disk != NULL && octo_watch_result(host->disk) != NULL;
    if (!displaced)
        octo_apply_record_unmap(host->options.directory, host->applying);
    else if (host->applying != NULL)
        (void)munmap(host->applying, sizeof *host->applying);
    host->pid_written = host->pid_written && !displaced;
    host->applying = NULL;
    octo_posixdisk_close(host->disk);
    host->disk_poll = NULL;
    host->disk = NULL;
}

static struct octo_apply_record *apply_record_open(struct octo_host *host)
{
    host->applying = octo_apply_record_map(host->options.directory);
    if (host->applying == NULL)
        octo_log(OCTO_SHIM_WARNING, "not-recording",
                 "file=" OCTO_APPLY_FILE " why=\"it cannot be "
                 "written or mapped, so an entry that crashes this process will not be named\"");
    return host->applying;
}

static void handles_start(struct octo_host *host)
{
    const int error =
        uv_poll_init(&host->loop, host->disk_poll, octo_posixdisk_descriptor(host->disk));

    octo_assert(error == 0);
    (void)uv_poll_start(host->disk_poll, UV_READABLE, on_readable);
    if (host->disk_watch.loop != NULL) /* The timer runs on from an earlier OPEN. */
        return;
    (void)uv_timer_init(&host->loop, &host->disk_watch);
    (void)uv_timer_start(&host->disk_watch, on_watch, WATCH_MS, WATCH_MS);
}

void octo_host_disk_open(struct octo_host *host, struct octo_server_event *opened,
                         char why[OCTO_SHIM_WHY_BYTES])
{
    const struct octo_posixdisk_options options = {
        .direct = true, .threads = THREADS, .pending_max = PENDING_MAX, .log_synced = true};
    const char *directory = host->options.directory;
    struct octo_owner owner = {.nodes = 0};
    struct octo_system_storage system;
    char key[PATH_MAX];

    disk_release(host);
    enum octo_err err =
        octo_posixdisk_open(directory, &options, &host->disk, why, OCTO_SHIM_WHY_BYTES);
    if (err == OCTO_ERR_OK)
        err = octo_claim_check(directory, octo_shim_machine(&host->options), false, why,
                               OCTO_SHIM_WHY_BYTES);
    if (err == OCTO_ERR_OK)
        err = octo_directory_numbers(octo_system_storage(&system, why, OCTO_SHIM_WHY_BYTES),
                                     directory, host->directories);
    if (err == OCTO_ERR_OK && (host->disk_poll = calloc(1, sizeof *host->disk_poll)) == NULL) {
        (void)snprintf(why, OCTO_SHIM_WHY_BYTES, "no memory to open the data directory");
        err = OCTO_ERR_FULL;
    }
    opened->opened.status = err;
    opened->opened.why = why;
    if (err != OCTO_ERR_OK) {
        disk_release(host);
        return;
    }
    opened->opened.identified = octo_owner_of(directory, &owner);
    opened->opened.founders = owner.nodes;
    if (octo_commit_file_of(directory, host->commit_file))
        opened->opened.commit = host->commit_file;
    opened->opened.directories = host->directories;
    opened->opened.has_key = access(octo_host_key_file(host, key), F_OK) == 0;
    const struct octo_formats found = octo_formats_inspect(directory);
    opened->opened.command_bytes = found.command_bytes;
    opened->opened.limit_bytes = found.limit_bytes;
    host->unknown = found.unknown;
    if (host->unknown.field != NULL)
        opened->opened.unknown = &host->unknown;
    else
        opened->opened.applying = apply_record_open(host);
    handles_start(host);
}

void octo_host_disk_close(struct octo_host *host)
{
    const octo_time_ns end = octo_clock() + DRAIN_NS;
    struct octo_event completion;

    for (; host->disk_pending > 0; host->disk_pending--) {
        const octo_time_ns now = octo_clock();
        if (now >= end || !octo_posixdisk_wait(host->disk, end - now, &completion)) {
            /* The disk's threads end with the process. */
            octo_log(OCTO_SHIM_WARNING, "disk-hangs", "operations=%u", host->disk_pending);
            return;
        }
    }
    disk_release(host);
}
