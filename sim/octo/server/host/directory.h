/* What a process finds in its data directory, and two faults of that directory.
 *
 * later-release: a process starts on data that a later release has written. It must exit without a
 * write, and name the format. The operator then starts the right program.
 *
 * directory-displaced: the directory or a file is moved away or replaced under a running process.
 * It must exit, and say so. The operator then puts the original back.
 *
 * Neither loses data, so the cluster and the oracles see only a process that is briefly down.
 */
#ifndef OCTO_SIM_OCTO_SERVER_HOST_DIRECTORY_H
#define OCTO_SIM_OCTO_SERVER_HOST_DIRECTORY_H

#include "sim/octo/server/cluster.h"

#define PATCH_BYTES 48u

struct machine;

/* Reads of the process see these bytes in place of the stored ones. */
struct patch {
    struct octo_file file;
    uint64_t offset;
    uint8_t bytes[PATCH_BYTES];
};

/* All of this is zeroed when a process starts. */
struct directory_state {
    bool opened; /* The process has opened the directory before. */
    struct patch patches[2];
    uint32_t patch_count;
    struct octo_unknown_format unknown; /* The inspection has found this. */

    enum { DIRECTORY_SOUND = 0, DIRECTORY_LATER, DIRECTORY_MOVED, DIRECTORY_REPORTED } condition;
    bool noticed;      /* A sync has found that the directory is moved. */
    uint64_t bits;     /* These select what is moved, and how. */
    char expected[48]; /* The log line of the halt must contain this, */
    bool named;        /* and it has. */
};

/* ---- directory.c ----------------------------------------------------------------------------- */

/* directory_create decides whether the run has these faults. */
void directory_create(struct octo_world *world);
void directory_process_begins(struct machine *machine);
void directory_process_ends(struct machine *machine);

/* directory_inspect does what the shim does for the event OPENED, and adds its findings. */
void directory_inspect(struct machine *machine, struct octo_server_event *event);

/* If the directory is a later release's, directory_kernel_step steps the kernel without the
 * oracles, which cannot read it either. Otherwise it returns false. */
bool directory_kernel_step(struct machine *machine, struct octo_node *node,
                           const struct octo_event *event, struct octo_effects *effects);

/* directory_emitted judges an effect. directory_completing precedes the completion of a disk
 * operation, and returns false if the process or the run has ended. */
void directory_emitted(struct machine *machine, const struct octo_server_effect *effect);
bool directory_completing(struct machine *machine);

/* directory_explains_exit returns true if one of the faults is the cause of the process's exit. */
bool directory_explains_exit(const struct machine *machine);

/* ---- relabel.c ------------------------------------------------------------------------------- */

/* relabel_read reads the durable image through the patches. Its context is the machine. */
uint32_t relabel_read(void *context, struct octo_file file, uint64_t offset, uint8_t *bytes,
                      uint32_t size);

/* relabel gives one stored item an unknown version or kind, in the form of patches, and describes
 * it in `expected`. With `rotten`, its checksum does not confirm that. The function returns false
 * if the directory has no intact item of the sort that `bits` select. It overwrites `scratch`. */
bool relabel(struct machine *machine, uint64_t bits, bool rotten, struct octo_buffer *scratch);

#endif
