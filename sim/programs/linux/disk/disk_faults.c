/* This gives the file operations of programs the errors, kills and signals of sim/files/aimed.c. */
#include "sim/programs/linux/callers.h"
#include "sim/programs/linux/clues.h"
#include "sim/programs/linux/disk/disk.h"

#include <errno.h>
#include <sys/syscall.h>

#define PATH_SHOWN    100u /* The result of the call has to fit behind it. */
#define CALLERS_SHOWN 3u

/* The file system never sees these calls, so it cannot trace them. */
static void refusal_trace(const struct disk *disk, const char *path, enum io_fault fault)
{
    static const char *const calls[IO_FAULTS][2] = {[IO_READ_FAILED] = {"read", "EIO"},
                                                    [IO_OPEN_FAILED] = {"open", "EMFILE"},
                                                    [IO_MAP_FAILED] = {"map", "ENOMEM"}};

    if (calls[fault][0] == NULL)
        return;
    caller_trace(disk->computer);
    text_request(disk->volume.world, disk->computer->node, "  file", "%s %s error=%s",
                 calls[fault][0], path, calls[fault][1]);
}

/* Plans have other names for these system calls. */
static const char *call_name(uint32_t detail)
{
    if (detail == FS_DETAIL + OCTO_FS_SYNC || detail == FS_DETAIL + OCTO_FS_SYNC_DIRECTORY)
        return "fsync";
    if (detail == FS_DETAIL + OCTO_FS_DATASYNC)
        return "fdatasync";
    return detail == FS_DETAIL_MAP ? "mmap" : simfs_detail_text(detail);
}

static void error_tell(const struct computer *computer, const struct fs_site *site,
                       enum io_fault fault)
{
    static const char *const results[IO_KILL] = {
        [IO_WRITE_FAILED] = "failed with EIO",
        [IO_PARTLY_WRITTEN] = "took a part, and failed with EIO",
        [IO_SHORT_WRITE] = "took only a part",
        [IO_NO_SPACE] = "failed with ENOSPC",
        [IO_PAGES_DROPPED] = "failed with EIO",
        [IO_PAGES_NEVER_DURABLE] = "failed with EIO",
        [IO_READ_FAILED] = "failed with EIO",
        [IO_OPEN_FAILED] = "failed with EMFILE",
        [IO_MAP_FAILED] = "failed with ENOMEM"};
    const char *const call = call_name(site->detail);
    const char *const path =
        site->path != NULL && site->path[0] != '\0' ? site->path : "the working directory";
    const size_t skipped = strlen(path) - octo_min_u64(strlen(path), PATH_SHOWN);
    /* Only the report of a single run has the time to read symbols. */
    const struct thread *const caller =
        computer->model->world->hooks.diagnostics.output != NULL ? caller_find(computer) : NULL;
    char text[CALLERS_TEXT_BYTES];

    (void)snprintf(text, sizeof text, "%s of %s%s %s", call != NULL ? call : "use",
                   skipped > 0 ? "..." : "", path + skipped, results[fault]);
    if (caller != NULL && caller->call.kind == STOP_CALL)
        (void)thread_callers_append(caller, tracer_call_name(caller->call.number), CALLERS_SHOWN,
                                    text);
    clue_tell(computer, CLUE_DISK_FAULT, text);
}

static enum io_fault fault_at(struct disk *disk, const struct fs_site *site)
{
    struct computer *const computer = disk->computer;
    const uint32_t lasting = disk->volume.lasting_count;

    if (computer->spared || computer->powerless)
        return IO_FAULTS;
    const enum io_fault fault = simfs_fault_at(&disk->volume, site);
    if (fault == IO_FAULTS)
        return fault;
    refusal_trace(disk, site->path, fault);
    if (fault < IO_KILL)
        error_tell(computer, site, fault);
    computer->powerless = fault == IO_KILL;
    computer->disk_failed |= fault < IO_KILL;
    if (disk->volume.lasting_count + 1 != lasting)
        computer->model->settings.observer->io_fault(disk->volume.world, computer->node, fault);
    return fault;
}

/* A handler has to run before the operation, as if the signal had come just before the call. That
 * is possible if the call has done nothing yet, and an error leaves nothing of it. */
static bool call_put_back(const struct computer *computer, const struct fs_operation *operation)
{
    static const uint64_t calls[] = {SYS_write,    SYS_pwrite64, SYS_writev,    SYS_pwritev,
                                     SYS_pwritev2, SYS_open,     SYS_openat,    SYS_creat,
                                     SYS_rename,   SYS_renameat, SYS_renameat2, SYS_unlink,
                                     SYS_unlinkat, SYS_ftruncate};
    struct thread *const thread = caller_find(computer);
    const uint8_t op = simfs_disk_op(&operation->request);

    linux_interrupt(computer->model);
    if (thread == NULL || op == OCTO_DISK_SYNC || op == OCTO_DISK_DIR_SYNC ||
        thread->progress != 0 || thread->retry)
        return false;
    for (size_t i = 0; i < sizeof calls / sizeof calls[0]; i++)
        thread->put_back |= thread->call.number == calls[i];
    return thread->put_back;
}

int64_t disk_perform(struct disk *disk, const struct fs_operation *operation, uint64_t horizon)
{
    enum io_fault fault = IO_FAULTS;

    if (simfs_aims_faults(&disk->volume)) {
        const struct fs_site asked = simfs_site_of(&disk->volume, operation);
        fault = fault_at(disk, &asked);
    }
    if (fault == IO_KILL || fault == IO_OPEN_FAILED)
        return fault == IO_KILL ? -ESHUTDOWN : -EMFILE;
    if (fault == IO_TERMINATE && call_put_back(disk->computer, operation))
        return -EINTR;
    disk->volume.forced = fault < IO_KILL ? 1 + fault : 0;
    const int64_t result = simfs_perform(&disk->volume, operation, horizon);
    const struct fs_site site = {.detail = FS_DETAIL + operation->request.op,
                                 .path = simfs_path(operation)};
    if (fault >= IO_KILL && disk->volume.forced != 0) { /* The uniform rate has drawn an error. */
        error_tell(disk->computer, &site, (enum io_fault)(disk->volume.forced - 1));
        disk->computer->disk_failed = true;
    }
    disk->volume.forced = 0;
    if (fault != IO_NO_SPACE && result == -ENOSPC) /* The disk is full for a period. */
        error_tell(disk->computer, &site, IO_NO_SPACE);
    return result;
}

static bool use_fails(const struct inode *inode, uint32_t detail, enum io_fault fault)
{
    return inode != NULL && inode->disk != NULL && inode->node != NULL && !inode->uncopied &&
           inode->input == NULL && inode->disk->computer->model->settings.disks_fail &&
           fault_at(inode->disk, &(struct fs_site){detail, inode->node->path, 0, 1u << fault}) ==
               fault;
}

int disk_read_error(const struct inode *inode)
{
    return use_fails(inode, FS_DETAIL + OCTO_FS_READ, IO_READ_FAILED) ? -EIO : 0;
}

int disk_open_error(const struct inode *inode)
{
    return use_fails(inode, FS_DETAIL + OCTO_FS_OPEN, IO_OPEN_FAILED) ? -EMFILE : 0;
}

int disk_map_error(const struct inode *inode)
{
    return use_fails(inode, FS_DETAIL_MAP, IO_MAP_FAILED) ? -ENOMEM : 0;
}

void disk_faults_end(struct computer *computer)
{
    computer->disk_failed = false;
    FOR_DISKS (disk, computer) {
        disk->volume.lasting_count = 0;
        disk->volume.unfinished.inode = 0;
    }
}

void linux_release(struct linux_model *model, uint32_t node)
{
    model->computers[node]->powerless = false;
}

bool linux_disk_failed(const struct linux_model *model, uint32_t computer)
{
    return model->computers[computer]->disk_failed;
}
