/* The file `commit-0000000001` (docs/internals/formats.md) has the number of this directory, and
 * those of the voters' directories. Private to server/. */
#ifndef OCTO_SERVER_PROCESS_DIRECTORIES_FILE_H
#define OCTO_SERVER_PROCESS_DIRECTORIES_FILE_H

#include "server/server.h"

constexpr uint32_t OCTO_DIRECTORIES_ITEM_BYTES = 12;
/* A directory that a release up to 0.8.0 has formatted has this number. */
constexpr uint64_t OCTO_DIRECTORY_UNNUMBERED = 1;

struct octo_directory_item {
    octo_node_id node;
    uint64_t number;
};

struct octo_directories {
    uint64_t own;
    struct octo_directory_item voters[OCTO_NODES_MAX]; /* by slot - 1; the node is 0 if unknown */
};

static inline void octo_directory_item_put(uint8_t *at, struct octo_directory_item item)
{
    octo_put_u32(at, item.node);
    octo_put_u64(at + 4, item.number);
}

static inline struct octo_directory_item octo_directory_item_get(const uint8_t *at)
{
    return (struct octo_directory_item){octo_get_u32(at), octo_get_u64(at + 4)};
}

/* octo_directories_encode writes one copy of the file's record. */
void octo_directories_encode(const struct octo_config *config, const struct octo_directories *known,
                             uint8_t bytes[OCTO_DIRECTORIES_RECORD_BYTES]);

struct directories_file {
    bool unsaved;              /* The list has changed since the last save began. */
    octo_time_ns save_at;      /* A save that has failed is not repeated earlier. */
    enum octo_disk_kind doing; /* This operation is in flight, */
    uint32_t copy;             /* for this copy. */
    uint8_t bytes[OCTO_DIRECTORIES_RECORD_BYTES];
};

/* directories_file_load takes the list from the file's bytes, which may be NULL or damaged. */
void directories_file_load(struct octo_server *server, const uint8_t *bytes);

/* directories_file_iteration begins a save if one is due. It counts in kernel.disk_pending. */
void directories_file_iteration(struct octo_server *server);
octo_time_ns directories_file_deadline(const struct octo_server *server);

/* directories_file_completed returns false if the completion is for another file. */
bool directories_file_completed(struct octo_server *server, const struct octo_event *completion);

#endif
