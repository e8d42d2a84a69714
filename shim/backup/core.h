/* The kernel's host: a node's memory, its disk, its clocks. Private to shim/.
 *
 * It steps the node and executes disk effects; all others go to whoever opened it. */
#ifndef OCTO_SHIM_BACKUP_CORE_H
#define OCTO_SHIM_BACKUP_CORE_H

#include "server/process/meter.h"
#include "shim/shim.h"
#include "vfs/vfs.h"

struct octo_core {
    /* The owner's: set before octo_core_open. Effects come in order, before the next step; `effect`
     * does not step the node. */
    struct octo_config config;
    const char *directory;
    const struct octo_machine *machine;
    void *context;
    void (*effect)(void *context, octo_time_ns now, const struct octo_effect *effect);

    /* To be read. */
    struct octo_node *node;
    struct octo_node_view view; /* after the last step */
    enum octo_err halted;       /* why, else OK */
    octo_time_ns deadline;      /* of the next TIMER event */
    uint32_t disk_busy;         /* operations on their way */
    uint64_t steps;
    struct octo_meter meter; /* of all incarnations */

    /* Its own. */
    void *block;
    size_t block_bytes;
    struct octo_effects effects;
    struct octo_posixdisk *disk;
};

/* octo_core_open takes the directory and the memory. `why` says what went wrong, and then nothing
 * is held: RANGE: the configuration; FULL: no memory; else as octo_posixdisk_open and
 * octo_claim_make or _check. */
enum octo_err octo_core_open(struct octo_core *core, bool create, char *why,
                             size_t why_bytes) OCTO_MUST_USE;

/* octo_core_boot begins an incarnation. format: the directory is to become this node's. */
void octo_core_boot(struct octo_core *core, bool format);

/* octo_core_step brings event to the node; its clocks are filled in. */
void octo_core_step(struct octo_core *core, struct octo_event *event);

/* octo_core_disk steps the node with completions of its disk, at most `most`, waiting up to
 * timeout_ns for the first. False: there was none. */
bool octo_core_disk(struct octo_core *core, uint32_t most, octo_time_ns timeout_ns);

/* octo_core_drain waits up to timeout_ns for all operations that are on their way, without telling
 * the node, which is at its end. False: some hang. */
bool octo_core_drain(struct octo_core *core, octo_time_ns timeout_ns) OCTO_MUST_USE;

/* octo_core_descriptor is readable while completions wait. */
int octo_core_descriptor(const struct octo_core *core);

/* octo_core_close gives all back. It waits for operations that have begun: see disk_busy. */
void octo_core_close(struct octo_core *core);

#endif
