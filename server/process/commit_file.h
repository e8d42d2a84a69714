/* The file `commit` (docs/internals/formats.md) carries a struct octo_commit_record from one
 * incarnation to the next. Private to server/. */
#ifndef OCTO_SERVER_PROCESS_COMMIT_FILE_H
#define OCTO_SERVER_PROCESS_COMMIT_FILE_H

#include "server/server.h"

struct server_commit_file {
    struct octo_commit_record saved, saving;
    /* The commit index last rose in this term. It is 0 until it has risen in this incarnation. */
    octo_term commit_term;
    octo_time_ns save_at;      /* No save begins earlier, except during a shutdown. */
    enum octo_disk_kind doing; /* This operation is in flight. */
    uint64_t operations;
    bool created;
    bool lifted; /* The file still holds a halt that `saved` no longer has. */
    uint8_t bytes[OCTO_COMMIT_FILE_BYTES];
};

/* commit_file_encode fills OCTO_COMMIT_FILE_BYTES bytes. */
void commit_file_encode(const struct octo_config *config, const struct octo_commit_record *record,
                        uint8_t *bytes);

/* commit_file_decode returns a zeroed record if `bytes` is NULL or damaged. commit_file_load sets
 * `saved` to it, for a new incarnation. */
struct octo_commit_record commit_file_decode(const struct octo_config *config,
                                             const uint8_t *bytes);
void commit_file_load(struct octo_server *server, const uint8_t *bytes);

/* commit_file_iteration begins a save if one is due. commit_file_flush does not wait for the pause
 * between two saves. The operations of a save count in kernel.disk_pending. */
void commit_file_iteration(struct octo_server *server);
void commit_file_flush(struct octo_server *server);
octo_time_ns commit_file_deadline(const struct octo_server *server);

/* commit_file_completed returns false if the completion is for the kernel. */
bool commit_file_completed(struct octo_server *server, const struct octo_event *completion);

/* commit_file_halt_unsaved returns true while a restart would clear a halt that has to last. */
bool commit_file_halt_unsaved(const struct octo_server *server);

#endif
