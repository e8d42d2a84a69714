/* A volume is the file system of one host in a world: vfs/files/files.h with decisions, faults and
 * trace lines. It knows nothing of what runs on the host. This is private to sim/. */
#ifndef OCTO_SIM_FILES_VOLUME_H
#define OCTO_SIM_FILES_VOLUME_H

#include "sim/plan/file_words.h"
#include "sim/world/world.h"
#include "vfs/files/files.h"

/* This says where rot falls, and what it does. A zeroed one allows all files, and the first three
 * kinds. */
struct rot_aim {
    /* These are shell patterns, separated by commas or blanks. One has to match a file's path, or
     * the part after one of its slashes. */
    const char *files;
    uint32_t kinds; /* bits of enum rot_how */
};

/* A file operation at which an IO_FAULT decision is made. */
struct fs_site {
    uint32_t detail;
    const char *path;
    uint64_t size;   /* of a write */
    uint32_t faults; /* that are possible there, as bits of enum io_fault */
};

struct fs_volume {
    struct octo_world *world;
    struct octo_host_node *host;
    struct fs fs;
    bool late_errors; /* A failed sync may return 0, and leave its error to the next one. */
    bool rots;        /* The fault budget allows its sectors to rot. */
    struct rot_aim rot_aim;
    const char *loses; /* The power loss in progress loses only this, as in `loses=`; or NULL. */
    bool aims;         /* Power losses favour the moments at which bugs are likeliest. */
    uint32_t aimed;    /* Power losses are more likely at this many further operations. */
    uint32_t streak;   /* This many have occurred at operations since the last acknowledgement. */
    /* If this is set, it turns the drawn chance of a power loss at an operation into its own.
     * Power losses then also favour the outcomes that need the fewest tries. */
    uint32_t (*guide)(struct fs_volume *volume, uint32_t detail, const char *path, uint32_t ppm);
    bool tears;       /* With a guide, power losses damage every unsynced write that they can. */
    bool keeps_names; /* Power losses keep every change of a name. */
    const struct fs_veto *veto; /* may be NULL */
    /* If this is set, it hears of each file that a power loss or rot has harmed. */
    void (*harmed)(struct fs_volume *volume, enum octo_fault fault, const char *path);
    /* These are for aimed.c. `error_guide` returns the chance of a fault at an operation, and may
     * rule some of its faults out. */
    uint32_t (*error_guide)(struct fs_volume *volume, struct fs_site *site);
    enum io_fault lasting; /* This fault goes on for `lasting_count` further operations. */
    uint32_t lasting_count;
    uint32_t forced; /* 1 + the enum io_fault of the operation that is being performed, or 0 */
    /* The IO_FAULT decision of that operation, if it has injected nothing; or no `faults`. */
    struct {
        struct octo_key key;
        uint32_t faults;
    } passed;
    /* A full disk mostly creates a file, and a write ends early only where a page does. */
    bool fails_as_linux;
    /* A buffered write to the inode with this number, or 0, has met an error at this offset. */
    struct {
        uint64_t inode, offset;
    } unfinished;
};

/* Each is asked about a fault that the seed has drawn, and returns true to prevent it. `detail` is
 * that of a CRASH_AT_IO decision, whose path may be NULL. `word` is a kind of change, as in
 * `loses=`, which would be lost, or else `damaged`. */
struct fs_veto {
    bool (*crash)(struct fs_volume *volume, uint32_t detail, const char *path);
    bool (*loss)(struct fs_volume *volume, const char *word, const char *path, bool damaged);
};

/* ---- Operations (volume.c) ------------------------------------------------------------------- */

/* simfs_profile_draw returns the run's profile for OCTO_FS_ANY, and any other one unchanged.
 * simfs_volume_init takes such a result. The volume must not move. */
enum octo_fs_profile simfs_profile_draw(struct octo_world *world, enum octo_fs_profile profile);
void simfs_volume_init(struct fs_volume *volume, struct octo_host_node *host,
                       struct block_pool *pool, enum octo_fs_profile profile);

/* simfs_perform is simfs_apply with injected errors, the trace and its hash. */
int64_t simfs_perform(struct fs_volume *volume, const struct fs_operation *asked, uint64_t horizon);

/* simfs_changes_tell serves `changed` of a survey. simfs_perform calls it itself. */
void simfs_changes_tell(const struct fs_volume *volume, uint64_t first);

/* simfs_latency decides how long an operation takes. `op` is an enum octo_disk_kind, which
 * simfs_disk_op returns for a request; that is OCTO_DISK_NONE if it needs no disk. */
octo_time_ns simfs_latency(struct fs_volume *volume, uint8_t op, const char *path);
uint8_t simfs_disk_op(const struct octo_fs_request *request);

/* simfs_path returns the path of an operation's file, or "". simfs_describe writes one as the
 * trace has it, and simfs_error_text returns the name of a negative result. */
const char *simfs_path(const struct fs_operation *operation);
void simfs_describe(const struct fs_operation *operation, struct text_line *line);
const char *simfs_error_text(int64_t result);

/* simfs_key returns the next key of this kind in this incarnation. */
struct octo_key simfs_key(struct fs_volume *volume, enum octo_decision purpose, uint32_t detail,
                          const char *path);

/* simfs_fault counts a fault, and writes it to the trace with a description. */
void simfs_fault(struct fs_volume *volume, enum octo_fault fault, const char *text);

/* ---- Errors (errors.c) ----------------------------------------------------------------------- */

/* A write with this in its flags only copies to the page cache. If it meets an error after a part,
 * it returns the count as on Linux, and the write that continues it gets the error. */
#define FS_WRITE_BUFFERED (1u << 30)

/* simfs_inject returns true if a fault has ended the request with *result, perhaps after a part of
 * it. Otherwise it may have shortened the request. */
bool simfs_inject(struct fs_volume *volume, struct fs_operation *operation, int64_t *result);

/* ---- Aimed errors and kills (aimed.c) -------------------------------------------------------- */

/* simfs_part_of returns the bytes that a write takes if it ends early, or 0 if it cannot. Linux
 * copies page by page, so on a file system with blocks the part ends where a page does. */
uint64_t simfs_part_of(const struct fs_volume *volume, const struct fs_operation *operation);

/* simfs_site_of describes an operation that changes or syncs something. */
struct fs_site simfs_site_of(struct fs_volume *volume, const struct fs_operation *operation);

static inline bool simfs_aims_faults(const struct fs_volume *volume)
{
    return volume->error_guide != nullptr || volume->world->is_reference;
}

/* simfs_fault_at decides the fault at a site, and counts it if it is an error. It returns
 * IO_FAULTS if there is none, as always without simfs_aims_faults. */
enum io_fault simfs_fault_at(struct fs_volume *volume, const struct fs_site *site);

/* simfs_rate_ask asks the host's disk whether a change or a sync fails at the uniform rate. If a
 * line `io-fault` can say the same, a recording gets that line, and `forced` is set. */
uint64_t simfs_rate_ask(struct fs_volume *volume, const struct octo_disk_question *question);

/* ---- Power losses (power_loss.c) ------------------------------------------------------------- */

struct fs_crash {
    bool after;
    octo_time_ns down;
    int64_t result; /* of an operation that simfs_crashes_at has performed */
};

/* simfs_crashes decides whether the power fails at an operation. If so, the caller performs the
 * operation if crash->after is true, and then crashes the host for crash->down. `detail` is that of
 * a CRASH_AT_IO decision. simfs_crashes_at does the same for a request, but performs it itself. */
bool simfs_crashes(struct fs_volume *volume, uint32_t detail, const char *path,
                   struct fs_crash *crash);
bool simfs_crashes_at(struct fs_volume *volume, const struct fs_operation *operation,
                      struct fs_crash *crash);

/* simfs_acknowledge notes that the host has told someone that its work is done. It returns true if
 * the power is to fail as soon as possible. `unsynced` says that the host has unsynced data
 * elsewhere. */
enum fs_acknowledgement { FS_PROMISE = 1, FS_REPLY };
bool simfs_acknowledge(struct fs_volume *volume, enum fs_acknowledgement kind, bool unsynced,
                       struct fs_crash *crash);

/* simfs_loss_word returns the word of `loses=` for the detail of a FILE_KEPT decision, or NULL. */
const char *simfs_loss_word(uint32_t detail);

/* simfs_files_lose decides what a power loss leaves. simfs_volumes_lose does so for several volumes
 * of one host, with the `loses` of the first. */
void simfs_files_lose(struct fs_volume *volume);
void simfs_volumes_lose(struct fs_volume *const *volumes, uint32_t count);

/* ---- Rot (rot.c) ----------------------------------------------------------------------------- */

typedef struct fs_volume *fs_volume_of(const struct octo_world *world, uint64_t node);

/* These serve as `has_data` and `rot` of an engine's storage. simfs_rot draws a durable sector on a
 * node within the fault budget, and passes its line to the engine's `rot_inject`. */
bool simfs_has_data(const struct octo_world *world, octo_node_id id, fs_volume_of *volume_of);
void simfs_rot(struct octo_world *world, enum octo_fault fault, uint64_t bits,
               fs_volume_of *volume_of);

/* simfs_rot_draw completes a line for one file. It returns false if the aim excludes the file, or
 * nothing in it can be damaged now. */
bool simfs_rot_draw(const struct fs_inode *inode, struct rot_aim aim, uint64_t bits,
                    struct octo_plan_line *line);

/* simfs_rot_victim returns the file whose sector a line would damage, or NULL if there is none.
 * simfs_rot_apply damages that file. simfs_rot_inject does both, and tells the plan. */
struct fs_inode *simfs_rot_victim(struct fs_volume *volume, const struct octo_plan_line *line);
void simfs_rot_apply(struct fs_volume *volume, struct fs_inode *inode,
                     const struct octo_plan_line *line);
void simfs_rot_inject(struct fs_volume *volume, const struct octo_plan_line *line);

#endif
