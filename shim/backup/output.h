/* Where a backup goes. The commands of server/backup/ always make a regular file. If the user has
 * named a stream, that file is a temporary one, and is sent when it is complete. Private to shim/.
 */
#ifndef OCTO_SHIM_BACKUP_OUTPUT_H
#define OCTO_SHIM_BACKUP_OUTPUT_H

#include "shim/system/error_text.h"

#include <limits.h>

struct octo_output {
    struct octo_complaint complaint; /* This has the name that the user gave. */
    char file[PATH_MAX];             /* The command writes the backup here. */
    int stream;                      /* This is -1 if `file` is the destination. */
    int lock;                        /* This is -1 if no lock is held. */
};

/* octo_output_open follows links, and opens a pipe, a device, a descriptor or "-". It waits for the
 * reader of a pipe. After an error, which it describes, nothing needs to be closed:
 * - LOCKED: another command writes the same file.
 * - RANGE: the name is too long, or the stream is a terminal.
 * - NOT_FOUND, NO_SPACE, IO: the system reported an error. */
enum octo_err octo_output_open(struct octo_output *output, const char *name, char *why,
                               size_t why_bytes) OCTO_MUST_USE;

/* octo_output_close takes the command's result, and sends the backup if that is OK. It returns that
 * result, or the error of the stream. */
enum octo_err octo_output_close(struct octo_output *output, enum octo_err err) OCTO_MUST_USE;

#endif
