/* The one way to save a plan or a report. Private to sim/.
 *
 * A file is written as PATH.PID.new, and renamed when it is complete. A reader therefore finds the
 * old contents or the new ones, also if the writer is killed or the disk is full. Nothing is
 * synced. A file that is replaced keeps its mode, and a symbolic link to it stays a link.
 *
 * There are two exceptions. Standard output ("-"), a descriptor (/dev/fd/3), a pipe, a device and a
 * link to a missing file are written directly. A writable file whose name cannot be replaced, such
 * as a mount point or a file in a read-only folder, is overwritten when the new contents are
 * complete. */
#ifndef OCTO_SIM_BASE_SAVE_H
#define OCTO_SIM_BASE_SAVE_H

#include "kernel/kernel.h"

#include <limits.h>
#include <stdio.h>

struct save {
    const char *path; /* NULL: standard output, which stays open */
    FILE *file;       /* The caller writes to this. It is NULL when no save is in progress. */
    bool is_whole;    /* as save_is_whole says */
    char place[PATH_MAX], beside[PATH_MAX + 32]; /* the file behind any links; the new file */
};

/* save_is_whole returns false if `path` would be written directly, and so should be saved once. */
bool save_is_whole(const char *path);

/* save_begin opens save->file. `path` must stay valid until the save ends. After an error, the
 * function returns false and sets errno. If programs run before the save ends, hide the new file
 * from them with programs_output_add(save->beside). */
bool save_begin(struct save *save, const char *path);

/* These split save_begin around long work, and have its errors. save_prepare finds a bad path at
 * once, but leaves no new file that an interruption would strand. save_resume opens save->file. */
bool save_prepare(struct save *save, const char *path) OCTO_MUST_USE;
bool save_resume(struct save *save) OCTO_MUST_USE;

/* save_end closes the file, and puts it in place if `complete` is true and every write succeeded.
 * Otherwise it discards the new file, and returns false with errno set by what failed. It also
 * returns false for a save that is not in progress. save_drop discards in any case. */
bool save_end(struct save *save, bool complete) OCTO_MUST_USE;
void save_drop(struct save *save);

/* save_text saves a string as a file. After an error, it returns false and sets errno. */
bool save_text(const char *path, const char *text) OCTO_MUST_USE;

#endif
