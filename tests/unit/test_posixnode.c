/* One whole node on a real directory: what a disk does there that no other test's disk does. The
 * node is its own majority. */
#include <criterion/criterion.h>
#include <errno.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "kernel/kernel.h"
#include "vfs/vfs.h"

#define SECTOR 4096u

/* ---- The disk's calls ------------------------------------------------------------------------ */

/* Sectors that cannot be read: of files whose name contains `file`, [from, to). */
static struct {
    const char *file;
    uint64_t from, to;
} bad[4];

static int64_t read_at(int file, uint8_t *bytes, uint64_t size, uint64_t offset)
{
    char link[64], path[512];

    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    const ssize_t length = readlink(link, path, sizeof path - 1);
    path[length > 0 ? length : 0] = '\0';
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        if (bad[i].file == NULL || strstr(path, bad[i].file) == NULL || offset >= bad[i].to ||
            offset + size <= bad[i].from)
            continue;
        if (offset >= bad[i].from)
            return -EIO;
        size = bad[i].from - offset;
    }
    return octo_posix_calls.read_at(file, bytes, size, offset);
}

/* Nobody turns the power off here. */
static int sync_nothing(int file)
{
    (void)file;
    return 0;
}

/* ---- The host -------------------------------------------------------------------------------- */

struct host {
    struct octo_config config;
    struct octo_posix_calls calls;
    struct octo_posixdisk *disk;
    struct octo_node *node;
    struct octo_effects effects;
    void *block;
    char directory[64];
    bool lists_from_start; /* LIST ignores its offset */
    uint64_t replies;
    octo_time_ns now;
    enum octo_err halted;
};

static void host_step(struct host *host, struct octo_event *event)
{
    event->now = host->now;
    octo_node_step(host->node, event, &host->effects);
    for (uint32_t i = 0; i < host->effects.count; i++) {
        struct octo_effect *effect = &host->effects.items[i];
        if (effect->kind == OCTO_EFFECT_DISK) {
            if (effect->disk.kind == OCTO_DISK_LIST && host->lists_from_start)
                effect->disk.offset = 0;
            cr_assert_eq(octo_posixdisk_submit(host->disk, &effect->disk), OCTO_ERR_OK);
        } else if (effect->kind == OCTO_EFFECT_REPLY) {
            cr_assert_eq(effect->reply.status, OCTO_ERR_OK, "%s",
                         octo_err_text(effect->reply.status));
            host->replies++;
        } else if (effect->kind == OCTO_EFFECT_HALT) {
            host->halted = effect->halt.reason;
        }
    }
}

/* Time passes only while the disk is idle, so the speed of the host does not matter. */
static void host_turn(struct host *host)
{
    struct octo_event event = {.kind = OCTO_EVENT_TIMER};

    if (!octo_posixdisk_wait(host->disk, OCTO_NEVER, &event)) {
        cr_assert_neq(host->effects.deadline, OCTO_NEVER);
        host->now = octo_max_u64(host->now, host->effects.deadline);
    }
    host_step(host, &event);
}

static struct octo_node_view look(const struct host *host)
{
    struct octo_node_view view;
    octo_node_look(host->node, &view);
    return view;
}

/* To a leader, or to one that waits for others because it has lost something, or to a halt. */
static void host_boot(struct host *host, bool format)
{
    char why[256];
    /* With one thread, operations complete in order. */
    const struct octo_posixdisk_options options = {
        .create = true, .threads = 1, .calls = &host->calls};
    const size_t bytes = octo_node_bytes(&host->config);
    uint32_t items = 0, buffer = 0;

    host->halted = OCTO_ERR_OK;
    cr_assert_eq(octo_posixdisk_open(host->directory, &options, &host->disk, why, sizeof why),
                 OCTO_ERR_OK, "%s", why);
    host->block = aligned_alloc(64, octo_align_up(bytes, 64));
    cr_assert_eq(octo_node_init(host->block, bytes, &host->config, &host->node), OCTO_ERR_OK);
    octo_effects_limits(&host->config, &items, &buffer);
    host->effects = (struct octo_effects){.items = calloc(items, sizeof(struct octo_effect)),
                                          .capacity = items,
                                          .bytes = aligned_alloc(64, octo_align_up(buffer, 64)),
                                          .bytes_capacity = buffer,
                                          .machine = &octo_machine_kv};
    struct octo_event boot = {.kind = OCTO_EVENT_BOOT, .boot = {.seed = 5, .format = format}};
    host_step(host, &boot);
    while (host->halted == OCTO_ERR_OK && look(host).role != OCTO_ROLE_LEADER &&
           look(host).floor_index == 0)
        host_turn(host);
}

static void host_close(struct host *host)
{
    octo_posixdisk_close(host->disk);
    free(host->block);
    free(host->effects.items);
    free(host->effects.bytes);
}

static void host_set(struct host *host, uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        uint8_t bytes[64];
        struct octo_buffer command = {.bytes = bytes, .capacity = sizeof bytes};
        const struct octo_kv_command set = {.op = OCTO_KV_SET,
                                            .key = (const uint8_t *)&i,
                                            .key_size = sizeof i,
                                            .value = (const uint8_t *)"value",
                                            .value_size = 5};
        cr_assert_eq(octo_kv_encode(&set, &command), OCTO_ERR_OK);
        struct octo_event event = {.kind = OCTO_EVENT_REQUEST,
                                   .request = {.client = 1,
                                               .sequence = host->replies + 1,
                                               .command = bytes,
                                               .size = command.size}};
        const uint64_t before = host->replies;
        host_step(host, &event);
        while (host->replies == before)
            host_turn(host);
    }
}

static void host_make(struct host *host)
{
    *host = (struct host){.calls = octo_posix_calls, .directory = "/tmp/octo-posixnode-XXXXXX"};
    host->calls.read_at = read_at;
    host->calls.sync_data = sync_nothing;
    host->calls.sync_directory = sync_nothing;
    memset(bad, 0, sizeof bad);
    cr_assert(mkdtemp(host->directory) != NULL);
    octo_config_small(&host->config, 7, 1, 1, 2000);
    host->config.election_timeout_ns = 20 * OCTO_MS;
    host->config.heartbeat_ns = 5 * OCTO_MS;
    host->config.disk_retry_ns = OCTO_MS / 10;
    host->config.sector_bytes = SECTOR;
    host->config.segment_bytes = 1u << 20;
    host->config.snapshot_entries = 0;
}

static bool host_has(const struct host *host, const char *pattern)
{
    char path[128];
    glob_t found;

    snprintf(path, sizeof path, "%s/%s", host->directory, pattern);
    const bool has = glob(path, 0, NULL, &found) == 0;
    globfree(&found);
    return has;
}

static void host_remove(const struct host *host)
{
    char command[128];
    snprintf(command, sizeof command, "rm -r '%s'", host->directory);
    cr_assert_eq(system(command), 0);
}

/* ---- Tests ----------------------------------------------------------------------------------- */

/* A list of segments that is longer than a window of the boot. */
Test(posixnode, a_restart_finds_every_segment)
{
    struct host host;

    host_make(&host);
    host.config.command_bytes_max = 64;
    host.config.sector_bytes = 512;
    host.config.flush_bytes_max = 1536;
    host.config.read_bytes = 1536;
    host.config.segment_bytes = 2048;
    host.config.segments_max = 2048;
    host.config.log_keep_entries = 10;
    host_boot(&host, true);
    host_set(&host, 900);
    const struct octo_node_view before = look(&host);
    host_close(&host);

    host_boot(&host, false);
    cr_assert_eq(look(&host).role, OCTO_ROLE_LEADER);
    cr_assert_eq(look(&host).last, before.last + 1, "and a leader's first entry");
    cr_assert_eq(look(&host).floor_index, 0);
    host_close(&host);

    host.lists_from_start = true;
    host_boot(&host, false);
    cr_assert_eq(host.halted, OCTO_ERR_LIST_CUT);
    host_close(&host);
    host_remove(&host);
}

Test(posixnode, a_sector_that_fails_for_ever_is_repaired_from_its_other_copy)
{
    struct host host;

    host_make(&host);
    host_boot(&host, true);
    host_set(&host, 50);
    const struct octo_node_view before = look(&host);
    host_close(&host);

    bad[0].file = "/main-";
    bad[0].from = 11 * SECTOR;
    bad[0].to = 12 * SECTOR;
    bad[1].file = "/recovery-";
    bad[1].from = 20 * SECTOR;
    bad[1].to = 23 * SECTOR;
    bad[2].file = "/vote";
    bad[2].to = SECTOR;
    host_boot(&host, false);
    cr_assert_eq(look(&host).role, OCTO_ROLE_LEADER);
    cr_assert_eq(look(&host).last, before.last + 1);
    host_set(&host, 1); /* so that all of it is acknowledged */
    host_close(&host);

    /* What was written over them can be read; now the twins fail. */
    bad[0].file = "/recovery-";
    bad[1].file = "/main-";
    bad[2].file = NULL;
    host_boot(&host, false);
    cr_assert_eq(look(&host).role, OCTO_ROLE_LEADER);
    cr_assert_eq(look(&host).last, before.last + 3);
    host_close(&host);
    host_remove(&host);
}

/* Sectors that neither log copy gives: what they held is lost, and the node knows it. */
Test(posixnode, what_both_copies_do_not_give_is_lost_and_not_torn)
{
    static const struct {
        uint64_t from, to; /* sectors, from the start of the segment */
        bool loses;        /* an entry; in sector 10 is the marker of one, by itself */
    } rows[] = {{11, 12, true}, {30, 200, true}, {10, 11, false}, {200, 256, false}};
    struct host host;

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        host_make(&host);
        host_boot(&host, true);
        host_set(&host, 50);
        host_close(&host);
        bad[0].file = "/main-0000000001";
        bad[1].file = "/recovery-0000000001";
        bad[0].from = bad[1].from = rows[i].from * SECTOR;
        bad[0].to = bad[1].to = rows[i].to * SECTOR;
        host_boot(&host, false);
        cr_assert_eq(host.halted, OCTO_ERR_OK);
        cr_assert_eq(look(&host).floor_index != 0, rows[i].loses, "row %zu: floor %llu, last %llu",
                     i, (unsigned long long)look(&host).floor_index,
                     (unsigned long long)look(&host).last);
        host_close(&host);
        host_remove(&host);
    }
}

Test(posixnode, a_snapshot_that_cannot_be_read_is_as_good_as_damaged)
{
    struct host host;

    host_make(&host);
    host.config.snapshot_entries = 20;
    host.config.segment_bytes = 65536;
    host.config.log_keep_entries = 5;
    host_boot(&host, true);
    cr_assert(host_has(&host, "main-0000000001*"));
    host_set(&host, 100);
    /* Snapshots are made beside the writes. A log that has its beginning needs none. */
    while (host_has(&host, "main-0000000001*") || host_has(&host, "recovery-0000000001*")) {
        cr_assert_lt(host.replies, 1500, "the first segment stays");
        host_set(&host, 1);
    }
    const struct octo_node_view before = look(&host);
    host_close(&host);
    bad[0].file = "/snapshot-";
    bad[0].to = SECTOR;
    host_boot(&host, false);
    cr_assert_eq(host.halted, OCTO_ERR_OK);
    cr_assert_eq(look(&host).floor_index, before.last, "%llu of %llu: it waits for a peer",
                 (unsigned long long)look(&host).floor_index, (unsigned long long)before.last);
    host_close(&host);
    host_remove(&host);
}

/* What was written with sectors of 512 bytes goes on with larger ones, and not back. */
Test(posixnode, the_sectors_of_a_directory_grow)
{
    struct host host;

    host_make(&host);
    host.config.sector_bytes = 512;
    host_boot(&host, true);
    host_set(&host, 60);
    uint64_t last = look(&host).last;
    host_close(&host);
    host.config.sector_bytes = SECTOR;
    for (uint32_t i = 0; i < 3; i++) {
        host_boot(&host, false);
        cr_assert_eq(look(&host).role, OCTO_ROLE_LEADER);
        cr_assert_eq(look(&host).last, last + 1, "boot %u", i);
        host_set(&host, 10);
        last = look(&host).last;
        host_close(&host);
    }
    host.config.sector_bytes = 512;
    host_boot(&host, false);
    cr_assert_neq(host.halted, OCTO_ERR_OK);
    host_close(&host);
    host_remove(&host);
}
