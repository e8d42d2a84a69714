/* This is the state of the simulated commands, and what their files know of each other.
 *
 *     files.c      the file system
 *     calls.c      the table of host functions
 *     commands.c   runs a command with faults; init
 *     take.c       backup
 *     recover.c    recover
 *     lost_files.c deletes or damages the files of a stopped node, as a command sees them
 *     copy.c       copies a whole directory, and puts it back
 *     restore.c    chooses the new cluster, restores it, and begins a new history
 *     mistakes.c   wrong arguments and failing calls, in a scratch directory
 *     stale.c      restores with whatever the settings of each machine list
 *
 * Machine n has the directory "/nN", which is a mount point. The files of a kernel lie on simulated
 * disks. All other files, such as marks and backups, are kept in memory here.
 */
#ifndef OCTO_SIM_OCTO_SERVER_BACKUPS_STATE_H
#define OCTO_SIM_OCTO_SERVER_BACKUPS_STATE_H

#include "oracle/backup/backup.h"
#include "server/backup/backup.h"
#include "sim/octo/server/backups/backups.h"
#include "sim/octo/server/state.h"

#define BACKUPS_DIRECTORY  "/backups"
#define BACKUPS_FILE       BACKUPS_DIRECTORY "/latest"
#define HEADER_BYTES       96u /* These are from docs/internals/formats.md, "Backup". */
#define HEADER_AT_TIME     40u
#define HEADER_AT_TAKEN    48u
#define HEADER_AT_NAME     56u
#define HEADER_AT_NODE     80u
#define HEADER_AT_FOUNDERS 84u
#define PATH_BYTES         64u
#define PLAIN_FILES_MAX    (4u * OCTO_SIM_NODES_MAX + 16u)
#define DISK_QUEUE_MAX     128u
#define LISTED_MAX         512u
#define LATENCY_NS         20000u /* A disk operation takes this long on the clock of a command. */

struct plain_file {
    char path[PATH_BYTES];
    bool directory;
    bool shared; /* Other users can read it. */
    bool exists;
    bool existed; /* A power loss may return to this while the name is not synced. */
    bool name_synced, bytes_synced;
    uint8_t *bytes;
    uint64_t size, capacity;
};

/* This is where a path leads. `disk` is NULL outside of the directories of nodes. */
struct place {
    struct octo_simdisk *disk;
    struct octo_disk_host host;
    octo_node_id machine;  /* This is 0 in the scratch copy. */
    bool top;              /* The path is the directory itself. */
    struct octo_file file; /* The kind is NONE unless this is a kernel's file. */
};

enum command_fault { COMMAND_SOUND = 0, COMMAND_ERROR, COMMAND_POWER_LOSS };

/* The commands see this damage in a machine's directory. Its disk stays as it is. */
struct lost_files {
    bool logs_gone;      /* All segments are deleted. */
    bool snapshots_gone; /* All snapshots are deleted, with the spare file. */
    uint32_t snapshot;   /* The header of this snapshot is damaged, unless the number is 0. */
    uint32_t segment;    /* One sector of this segment has zeros in both copies, unless it is 0. */
    uint64_t segment_sector;
    bool ends_there;     /* So do its later sectors, and the later segments are deleted. */
    octo_index recalled; /* With that, the file `commit` names this entry. */
    uint64_t log_bytes;  /* All segments are cut to this size, unless it is 0. */
};

struct backups {
    struct octo_world *world;
    bool consented; /* The last file was made with consent to a stale backup. */
    struct heap heap;
    struct block_pool pool;
    struct plain_file files[PLAIN_FILES_MAX];
    struct octo_simdisk *scratch;      /* This holds the copy of a stopped node. */
    bool copied;                       /* It is in use for backups_copy_take. */
    uint64_t cluster_id;               /* The configuration files say this. */
    uint32_t down_takes;               /* This counts the backups of backups_while_down. */
    uint32_t damage_draws;             /* This counts the decisions of lost_files_draw. */
    uint64_t draws;                    /* This counts the random numbers of all commands. */
    struct octo_backup_claim latest;   /* This describes BACKUPS_FILE, unless its index is 0. */
    const struct octo_oracles *origin; /* These oracles have judged it. */
    enum { TRIALS_AHEAD = 0, TRIALS_RUNNING, TRIALS_OVER } trials; /* See mistakes.c. */
    bool in_memory; /* The directory of a trial is on tmpfs. */

    /* These describe the command that runs. */
    struct octo_storage storage;
    char why[OCTO_SHIM_WHY_BYTES];
    uint64_t bits;
    enum command_fault fault;
    uint32_t countdown; /* The fault occurs after this many further calls. */
    bool faulted;
    jmp_buf *power_lost;
    octo_time_ns now;
    octo_index snapshot; /* The running node has answered this. It is 0 if nodes are stopped. */
    uint32_t held;       /* This counts the maps, locks and open disks. */
    octo_node_id locked;
    char open[PATH_BYTES]; /* This directory is open as a disk. */
    uint32_t queue[DISK_QUEUE_MAX], queued, completed;
    /* The command has read corrupted sectors of these machines, from this set of kinds of file. */
    uint32_t damage_read[OCTO_SIM_NODES_MAX + 1];
    struct lost_files lost_files[OCTO_SIM_NODES_MAX + 1];
    /* The kernel of a command has shown these. */
    uint32_t recovering; /* These machines have lost acknowledged entries. */
    struct octo_history_prefix logs[OCTO_SIM_NODES_MAX + 1];
    struct octo_members members;
    struct octo_limits limits;
    octo_time_ns time; /* This is the log time of a restored state. */
};

static inline uint64_t backups_bits(uint64_t bits, uint32_t choice)
{
    return octo_mix(bits + octo_mix(choice + 1));
}

/* ---- files.c --------------------------------------------------------------------------------- */

/* files_name writes the name that a kernel's file has on a real disk. */
void files_name(char name[PATH_BYTES], struct octo_file file);
struct place files_place(struct backups *backups, const char *path);

/* files_in_use returns true if a process runs on the disk. An operation would disturb that process,
 * so the functions below read the durable image instead. */
bool files_in_use(const struct backups *backups, const struct place *place);

/* These work on the kernel's file at a place. files_execute sets op->length to the result.
 * files_read may read less than *size, and reads nothing only at the end of the file. files_list
 * lists the files of that kind. */
enum octo_err files_execute(struct backups *backups, const struct place *place,
                            struct octo_disk_op *op, uint8_t *into);
enum octo_err files_execute_kind(struct backups *backups, const struct place *place, uint8_t kind);
enum octo_err files_read(struct backups *backups, const struct place *place, uint64_t offset,
                         uint8_t *bytes, uint32_t *size);
uint32_t files_list(struct backups *backups, const struct place *place,
                    uint32_t numbers[LISTED_MAX]);

/* These work on files in memory. files_create returns an existing file unchanged, but as not
 * synced. files_name_in returns the name of a file that is directly in the directory, or NULL. */
struct plain_file *files_create(struct backups *backups, const char *path);
void files_resize(struct backups *backups, struct plain_file *file, uint64_t size);
const char *files_name_in(const struct plain_file *file, const char *directory);
void files_names_sync(struct backups *backups, const char *directory);

/* files_find returns the file in memory that exists under a path, or NULL. */
struct plain_file *files_find(struct backups *backups, const char *path);

/* files_directory writes the path of a machine's directory, and returns it. */
const char *files_directory(char path[PATH_BYTES], octo_node_id machine);

/* files_prepare writes that path too. It also names the state machine in the directory, as init
 * would have done first: the simulator formats most disks without that command. */
void files_prepare(struct backups *backups, octo_node_id machine, char directory[PATH_BYTES]);

/* These end a command's use of a machine's disk. files_power_loss also loses some of what was not
 * synced, and files_wipe empties the directory. */
void files_release(struct backups *backups, octo_node_id machine);
void files_power_loss(struct backups *backups, octo_node_id machine);
void files_wipe(struct backups *backups, octo_node_id machine);

/* files_count counts the files of a kernel in a machine's directory. */
uint32_t files_count(struct backups *backups, octo_node_id machine);

/* ---- calls.c --------------------------------------------------------------------------------- */

extern const struct octo_storage_calls files_calls;
struct octo_heap files_heap(struct backups *backups);

/* ---- commands.c ------------------------------------------------------------------------------ */

struct backups *backups_of(struct octo_world *world);

/* command_run runs a command, and checks that it releases what it takes. A fault may interrupt it,
 * in which case `faulted` is set. After a power loss the result is IO. */
typedef enum octo_err command_function(const struct octo_storage *storage, void *arguments);
enum octo_err command_run(struct backups *backups, enum command_fault fault, uint64_t bits,
                          command_function *function, void *arguments);

/* command_fault_of selects a fault, or none. */
enum command_fault command_fault_of(const struct octo_world *world, uint64_t bits);

/* backups_break records a violation, ends the run and returns false. */
__attribute__((format(printf, 2, 3))) bool backups_break(struct backups *backups,
                                                         const char *format, ...);

/* backups_adopt reads a machine's directory into its settings, as a starting process would. */
bool backups_adopt(struct backups *backups, octo_node_id machine);

/* ---- take.c ---------------------------------------------------------------------------------- */

/* take_judged makes and judges a backup of a machine, and returns false if there is none. */
bool take_judged(struct backups *backups, octo_node_id machine, const char *file, uint64_t bits,
                 struct octo_backup_claim *claim);

/* take_file_make runs a command that writes the backup `path`, and repeats it after a fault. An
 * interrupted command must leave either the previous file or a whole new one. */
enum octo_err take_file_make(struct backups *backups, const char *path, uint64_t bits,
                             command_function *function, void *arguments);

/* take_file_judge judges the file at `path`, which a command has made of a machine. */
bool take_file_judge(struct backups *backups, const char *path, octo_node_id machine,
                     const struct octo_shim_backup *told, struct octo_backup_claim *claim);

/* take_file_hash returns 0 if there is no such file. */
uint64_t take_file_hash(struct backups *backups, const char *path);

/* take_disk_exempt counts a case, and returns true if the last command may have failed because of
 * faults of the machine's disk. */
bool take_disk_exempt(const struct backups *backups, octo_node_id machine, enum octo_err err);

/* take_finds_nothing returns true if the last command has failed because the machine has nothing
 * to back up. */
bool take_finds_nothing(const struct backups *backups, octo_node_id machine, enum octo_err err);

/* take_verdict_holds ends the run and returns false if an oracle has found a violation. */
bool take_verdict_holds(struct backups *backups);

/* ---- recover.c, lost_files.c ----------------------------------------------------------------- */

/* recover_alone may damage the directory of a stopped machine, and then runs recover on it alone.
 * It returns true if that has made `file`, which *claim then describes. */
bool recover_alone(struct backups *backups, octo_node_id machine, const char *file, uint64_t bits,
                   struct octo_backup_claim *claim);

/* lost_files_draw decides whether commands see damage in the directory of a stopped machine, and
 * which. The caller clears lost_files afterwards. */
bool lost_files_draw(struct backups *backups, octo_node_id machine);

/* lost_files_hide returns true if the file at a place is deleted. lost_files_apply changes the
 * bytes that were read from it, and returns how many are left. */
bool lost_files_hide(const struct backups *backups, const struct place *place);
uint32_t lost_files_apply(const struct backups *backups, const struct place *place, uint64_t offset,
                          uint8_t *bytes, uint32_t size);

/* lost_files_snapshot_left returns the highest index of the intact snapshots that commands see in a
 * machine's directory, or 0. */
octo_index lost_files_snapshot_left(struct backups *backups, octo_node_id machine);

/* ---- restore.c, stale.c ---------------------------------------------------------------------- */

/* These are the arguments and the result of restore_command. */
struct restoring {
    struct octo_shim_options options;
    struct octo_restore_request request;
    struct octo_shim_backup told;
    char directory[PATH_BYTES];
};

/* restoring_init prepares a restore of BACKUPS_FILE with a machine's settings. */
void restoring_init(struct backups *backups, octo_node_id machine, struct restoring *restoring);
enum octo_err restore_command(const struct octo_storage *storage, void *arguments);

/* stale_check restores a set of machines without --founders, and returns false after a violation.
 * `saved` are the members in the backup, or NULL if it does not record them. */
bool stale_check(struct backups *backups, uint32_t machines, const struct octo_members *saved,
                 uint64_t bits);

/* ---- mistakes.c ------------------------------------------------------------------------------ */

/* mistakes_try tries BACKUPS_FILE, which has just been taken of a machine. */
void mistakes_try(struct backups *backups, octo_node_id machine);

#endif
