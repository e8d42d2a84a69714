/* Files that are shipped, and files that are received: the part of one lies beside its path.
 * Private to shim/.
 *
 *   PATH.part = the bytes that have come | nothing yet, up to the size | footer
 *   footer    = "octpart" | version u8 = 1 | content u64 | size u64 | durable u64 | checksum u64
 *
 * `content` stands for name, size, version and tag of what was offered. So many bytes from the
 * beginning are `durable`: what a later shipment of the same may go on with. The footer is cut off
 * before the file gets its name: a part without one is whole, but its content is not known. */
#ifndef OCTO_SHIM_LIBRARY_SHIP_FILE_H
#define OCTO_SHIM_LIBRARY_SHIP_FILE_H

#include "shim/ship.h"

struct ship_file {
    int descriptor; /* -1: none */
    int error;      /* errno of what failed first; 0: nothing */
    uint64_t size, version;

    /* Of files that are received. */
    char *path, *part;
    uint64_t content, durable;
    bool kept;
};

/* ship_file_open opens what is to be shipped: a path, or else a descriptor, which is duplicated.
 * NOT_FOUND, IO; RANGE: no regular file. */
enum octo_err ship_file_open(struct ship_file *file, const char *path,
                             int descriptor) OCTO_MUST_USE;

/* ship_file_make opens the part of the file at path, or makes it; its first file->durable bytes
 * count. Errors as octo_service_ship_accept; FULL: no memory. */
enum octo_err ship_file_make(struct ship_file *file, const char *path,
                             const struct octo_ship_offer *offer) OCTO_MUST_USE;

/* These may wait for the disk. False: file->error says why. ship_file_read_source: of what is
 * shipped; it fails once that has changed. ship_file_write: in order, or from 0 again.
 * ship_file_keep makes the part durable, and gives it its name. */
bool ship_file_read(struct ship_file *file, uint64_t offset, uint8_t *room, uint32_t size);
bool ship_file_read_source(struct ship_file *file, uint64_t offset, uint8_t *room, uint32_t size);
bool ship_file_write(struct ship_file *file, uint64_t offset, const uint8_t *bytes, uint32_t size);
bool ship_file_keep(struct ship_file *file);

/* ship_file_close closes it; what is left of a part goes, or stays for another time. */
void ship_file_close(struct ship_file *file, bool stays);

#endif
