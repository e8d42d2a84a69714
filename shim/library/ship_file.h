/* Files that are sent or received in shipments. A file is received into a partial file next to its
 * final path. Private to shim/.
 *
 *   PATH.part = received bytes | unwritten space, up to the size | footer
 *   footer    = "octpart" | version u8 = 1 | content u64 | size u64 | durable u64 | checksum u64
 *
 * `content` is a hash of the offer's name, size, version and tag. The first `durable` bytes are
 * durable, and a later shipment of the same content may resume after them. The footer is removed
 * before the file is renamed, so a partial file without one is complete, but its content is
 * unidentified. */
#ifndef OCTO_SHIM_LIBRARY_SHIP_FILE_H
#define OCTO_SHIM_LIBRARY_SHIP_FILE_H

#include "shim/ship.h"

struct ship_file {
    int descriptor; /* -1: none */
    int error;      /* errno of the first failure; 0: none */
    uint64_t size, version;

    /* Only for received files. */
    char *path, *part;
    uint64_t content, durable;
    bool kept;
};

/* ship_file_open opens a file to send, by its path or else by duplicating `descriptor`. The errors
 * are NOT_FOUND, IO, and RANGE if it is not a regular file. */
enum octo_err ship_file_open(struct ship_file *file, const char *path,
                             int descriptor) OCTO_MUST_USE;

/* ship_file_make opens or creates the partial file for `path`. Its first file->durable bytes are
 * valid. The errors are those of octo_service_ship_accept, and FULL if there is no memory. */
enum octo_err ship_file_make(struct ship_file *file, const char *path,
                             const struct octo_ship_offer *offer) OCTO_MUST_USE;

/* These functions may block on the disk. On failure they return false and set file->error.
 * - ship_file_read_source reads a file that is being sent, and fails once that file has changed.
 * - ship_file_write must write in order, or start again from 0.
 * - ship_file_keep makes the partial file durable, and renames it to its final path. */
bool ship_file_read(struct ship_file *file, uint64_t offset, uint8_t *space, uint32_t size);
bool ship_file_read_source(struct ship_file *file, uint64_t offset, uint8_t *space, uint32_t size);
bool ship_file_write(struct ship_file *file, uint64_t offset, const uint8_t *bytes, uint32_t size);
bool ship_file_keep(struct ship_file *file);

/* ship_file_close closes the file. It removes an unfinished partial file unless `stays` is true. */
void ship_file_close(struct ship_file *file, bool stays);

#endif
