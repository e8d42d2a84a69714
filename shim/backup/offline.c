/* A node's log may hold what was acknowledged and is not in its snapshot: how far it is committed
 * is known to a leader only, and there is none. So a copy of the node is started, and told by a
 * leader of the next term, which nobody else will ever hear of, that all of it is committed. */
#include "shim/backup/offline.h"
#include "shim/system/machine_file.h"
#include "shim/system/clock.h"
#include "shim/system/error_text.h"
#include "shim/backup/format.h"
#include "server/process/halt.h"
#include "shim/system/node_files.h"
#include "server/process/options.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOCK         "lock"
#define MARK         "copy"              /* this is no node's directory, and may be removed */
#define TIMEOUT      (600 * OCTO_SECOND) /* a log of a million entries is applied in seconds */
#define ATTEMPTS     4u                  /* to have enough room: sessions, results, memory */
#define HEARTBEAT    (50 * OCTO_MS)
#define MESSAGE_ROOM 256u

struct offline {
    const char *directory, *scratch;
    int from, to; /* both of them */
    struct octo_owner owner;
    octo_node_id *voters; /* as of the last entry */
    char *why;
    size_t why_bytes;
};

static enum octo_err complain(const struct offline *offline, enum octo_err err, const char *text)
{
    const struct octo_complaint complaint = {offline->directory, offline->why, offline->why_bytes};

    return octo_complain(&complaint, err, text);
}

static enum octo_err complain_system(const struct offline *offline, const char *path)
{
    const struct octo_complaint complaint = {path, offline->why, offline->why_bytes};

    return octo_complain_system(&complaint);
}

/* ---- The copy -------------------------------------------------------------------------------- */

static bool file_copy(const struct offline *offline, const char *name)
{
    const int from = openat(offline->from, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    const int to =
        openat(offline->to, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    const bool copied = from >= 0 && to >= 0 && octo_file_copy(from, to);

    if (from >= 0)
        close(from);
    if (to >= 0)
        close(to);
    return copied;
}

static enum octo_err files_copy(const struct offline *offline)
{
    const int copy = openat(offline->from, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    DIR *list = copy < 0 ? NULL : fdopendir(copy);
    enum octo_err err = OCTO_ERR_OK;

    if (list == NULL)
        return complain_system(offline, offline->directory);
    for (const struct dirent *entry; err == OCTO_ERR_OK && (entry = readdir(list)) != NULL;)
        if (octo_is_node_file(entry->d_name) && !file_copy(offline, entry->d_name))
            err = complain_system(offline, offline->scratch);
    closedir(list);
    return err;
}

void octo_offline_remove(const char *scratch)
{
    const int directory = open(scratch, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (directory < 0)
        return;
    if (faccessat(directory, MARK, F_OK, 0) == 0) {
        (void)octo_node_files(directory, true);
        (void)unlinkat(directory, LOCK, 0);
        (void)unlinkat(directory, MARK, 0);
        (void)rmdir(scratch);
    }
    close(directory);
}

static bool scratch_make(struct offline *offline)
{
    if (mkdir(offline->scratch, 0700) != 0)
        return false;
    offline->to = open(offline->scratch, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const int mark =
        offline->to < 0 ? -1 : openat(offline->to, MARK, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (mark >= 0)
        close(mark);
    return mark >= 0;
}

/* ---- The node -------------------------------------------------------------------------------- */

/* The last entry, as a leader would name it. */
static octo_term last_term(const struct octo_core *core)
{
    struct octo_entry entry;

    return octo_node_entry(core->node, core->view.last, &entry) ? entry.term : core->view.base_term;
}

/* Another voter; 0: this node is the only one, and elects itself. */
static octo_node_id other_voter(const struct octo_core *core)
{
    struct octo_members members;

    octo_node_members(core->node, &members);
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        if (slot != octo_slot(core->config.node_id) &&
            (octo_members_voting(&members) & octo_members_bit(slot)) != 0)
            return members.items[slot - 1].id;
    }
    return 0;
}

/* What a leader says to a follower that has all of its log: it is committed. */
static void commit(struct octo_core *core, octo_node_id leader)
{
    const struct octo_config *config = &core->config;
    const struct octo_message message = {
        .type = OCTO_MESSAGE_APPEND_REQUEST,
        .from = leader,
        .to = config->node_id,
        .term = core->view.role == OCTO_ROLE_FOLLOWER && core->view.leader != 0
                    ? core->view.term
                    : core->view.term + 1,
        .append_request = {.prev_index = core->view.last,
                           .prev_term = last_term(core),
                           .commit = core->view.last,
                           .round = 1},
    };
    uint8_t bytes[MESSAGE_ROOM];
    const uint32_t size = octo_message_encode(&message, config->cluster_id, bytes, sizeof bytes);
    struct octo_event event = {.kind = OCTO_EVENT_MESSAGE,
                               .message = {.bytes = bytes, .size = size}};

    octo_assert(size > 0);
    octo_core_step(core, &event);
}

/* Steps the node until its snapshot is of its whole log. */
static enum octo_err run(const struct offline *offline, struct octo_core *core, octo_index *index)
{
    const struct octo_node_view *view = &core->view;
    const octo_time_ns end = octo_clock() + TIMEOUT;
    octo_time_ns told = 0;
    struct octo_event snapshot = {.kind = OCTO_EVENT_SNAPSHOT};

    octo_core_boot(core, false);
    while (core->halted == OCTO_ERR_OK) {
        const octo_time_ns now = octo_clock();
        const bool runs = view->role != OCTO_ROLE_STARTING;
        if (now >= end)
            return complain(offline, OCTO_ERR_IO, "it takes too long: does the disk answer?");
        if (runs && view->floor_index != 0)
            return complain(
                offline, OCTO_ERR_DAMAGED,
                "the node has lost acknowledged entries, which others may have: back up "
                "another node of the cluster");
        if (runs && view->applied == view->last && view->snapshot == view->last) {
            *index = view->last;
            return view->last > 0 ? OCTO_ERR_OK
                                  : complain(offline, OCTO_ERR_NOT_FOUND,
                                             "the node was never part of a cluster that ran: there "
                                             "is nothing to back up");
        }
        if (runs && now >= told + HEARTBEAT) {
            told = now;
            const octo_node_id leader = other_voter(core);
            if (leader != 0 && view->commit < view->last)
                commit(core, leader);
            else if (view->applied == view->last)
                octo_core_step(core, &snapshot);
        }
        if (octo_clock() >= core->deadline) {
            struct octo_event timer = {.kind = OCTO_EVENT_TIMER};
            octo_core_step(core, &timer);
        } else {
            (void)octo_core_disk(core, 1, octo_min_u64(core->deadline - octo_clock(), OCTO_MS));
        }
    }
    const struct octo_halt halt = octo_halt_explain(core->halted);
    (void)snprintf(offline->why, offline->why_bytes, "%s: %s. %s", offline->directory,
                   halt.happened, halt.todo);
    return core->halted;
}

/* Runs the copy with room for data of these limits. It may find that they were raised since: they
 * are then what it needs. */
static enum octo_err attempt(struct offline *offline, struct octo_limits *limits, octo_index *index)
{
    const struct octo_shim_options options = octo_shim_room(limits);
    struct octo_core *core = octo_format_core(&options, offline->why, offline->why_bytes);
    struct octo_members members;

    if (core == NULL)
        return OCTO_ERR_FULL;
    core->directory = offline->scratch;
    core->config.cluster_id = offline->owner.cluster;
    core->config.node_id = offline->owner.node;
    enum octo_err err = octo_core_open(core, false, offline->why, offline->why_bytes);
    if (err == OCTO_ERR_OK) {
        err = run(offline, core, index);
        octo_node_limits(core->node, limits);
        octo_node_members(core->node, &members);
        const uint32_t voters = members.outgoing != 0 ? 0 : members.voters;
        for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++)
            offline->voters[slot - 1] =
                (voters & octo_members_bit(slot)) != 0 ? members.items[slot - 1].id : 0;
        octo_core_close(core);
    }
    free(core);
    return err;
}

static bool wants_room(enum octo_err err)
{
    return err == OCTO_ERR_ROOM_SESSIONS || err == OCTO_ERR_ROOM_RESULTS ||
           err == OCTO_ERR_ROOM_MEMORY;
}

static enum octo_err state_make(struct offline *offline, octo_index *index)
{
    enum octo_err err = files_copy(offline);

    if (err != OCTO_ERR_OK)
        return err;
    if (!octo_node_owner(offline->to, &offline->owner))
        return complain(offline, OCTO_ERR_UNFORMATTED,
                        "the directory holds no data of a node, or its identity is damaged: "
                        "octoctl wal explain says more");
    struct octo_limits limits = offline->owner.limits;
    err = attempt(offline, &limits, index);
    for (uint32_t i = 1; i < ATTEMPTS && wants_room(err); i++)
        err = attempt(offline, &limits, index);
    return err;
}

enum octo_err octo_offline_state(const char *directory, const char *scratch, octo_index *index,
                                 octo_node_id voters[OCTO_NODES_MAX], char *why, size_t why_bytes)
{
    struct offline offline = {.directory = directory,
                              .scratch = scratch,
                              .from = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC),
                              .to = -1,
                              .voters = voters,
                              .why = why,
                              .why_bytes = why_bytes};
    enum octo_err err = OCTO_ERR_OK;

    if (offline.from < 0)
        return complain_system(&offline, directory);
    const int lock = openat(offline.from, LOCK, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (lock >= 0 && flock(lock, LOCK_EX | LOCK_NB) != 0)
        err = complain(&offline, OCTO_ERR_LOCKED, "a process uses it, and does not answer");
    else if (octo_claim_check(directory, &octo_machine_kv, why, why_bytes) != OCTO_ERR_OK)
        err =
            complain(&offline, OCTO_ERR_IDENTITY,
                     "it holds data of a machine that only its own program knows: start that, and "
                     "back the node up while it runs");
    else if (!scratch_make(&offline))
        err = complain_system(&offline, scratch);
    if (err == OCTO_ERR_OK) {
        err = state_make(&offline, index);
        if (err != OCTO_ERR_OK)
            octo_offline_remove(scratch);
    }
    if (offline.to >= 0)
        close(offline.to);
    if (lock >= 0)
        close(lock);
    close(offline.from);
    return err;
}
