/* A runner steps a kernel that has a disk, but no peers and no clients. Private to server/backup/.
 */
#ifndef OCTO_SERVER_BACKUP_RUNNER_H
#define OCTO_SERVER_BACKUP_RUNNER_H

#include "server/backup/files.h"

struct octo_runner {
    const struct octo_storage *storage;
    const char *directory;
    struct octo_config config; /* The owner may change the identity before octo_runner_open. */

    struct octo_node *node;
    struct octo_node_view view; /* as of the last step */
    enum octo_err halted;       /* the reason, or OK if the kernel runs */
    bool starved;               /* It has halted because the host had no memory for a read. */
    uint32_t disk_busy;         /* This many operations are in flight. */

    void *block;
    struct octo_effects effects;
};

/* octo_runner_init configures a runner as a server with these options would configure its kernel,
 * but with capacity for the longest command in the directory's log. */
void octo_runner_init(struct octo_runner *runner, const struct octo_storage *storage,
                      const struct octo_shim_options *options);

/* octo_runner_open opens the directory and allocates memory. With `create`, it makes a missing
 * directory and claims it for the state machine. After an error, which it describes, nothing needs
 * to be closed. */
enum octo_err octo_runner_open(struct octo_runner *runner, bool create) OCTO_MUST_USE;
void octo_runner_close(struct octo_runner *runner);

/* octo_runner_boot starts a new incarnation of the kernel. */
void octo_runner_boot(struct octo_runner *runner, bool format);

/* octo_runner_step fills in the clocks of the event and delivers it. */
void octo_runner_step(struct octo_runner *runner, struct octo_event *event);

/* octo_runner_advance delivers the next timer or disk completion, unless `until` comes first. */
void octo_runner_advance(struct octo_runner *runner, octo_time_ns until);

/* octo_runner_explain describes why a kernel halted, and returns `reason`. */
enum octo_err octo_runner_explain(const struct octo_runner *runner, enum octo_err reason);

/* octo_runner_format formats the open directory, and returns when that is durable. It returns
 * IDENTITY if the directory was formatted before. */
enum octo_err octo_runner_format(struct octo_runner *runner) OCTO_MUST_USE;

#endif
