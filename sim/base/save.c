#include "sim/base/save.h"

#include "common/output/output.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

/* The owner of a descriptor would keep the old file, which may have no name either. */
#define DESCRIPTORS "@(/dev/stderr|/dev/fd/+([0-9])|/proc/*/fd/+([0-9]))"

bool save_is_whole(const char *path)
{
    struct stat status;

    return path != NULL && !command_output_is_standard(path) &&
           fnmatch(DESCRIPTORS, path, FNM_EXTMATCH) != 0 &&
           (stat(path, &status) == 0 ? S_ISREG(status.st_mode)
                                     : errno == ENOENT && lstat(path, &status) != 0);
}

/* A process in another container may have the same ID, so the name must be new. */
static FILE *beside_open(struct save *save)
{
    struct stat status;
    const bool exists = stat(save->path, &status) == 0;
    unsigned number = (unsigned)getpid();
    FILE *file;

    (void)snprintf(save->place, sizeof save->place, "%s", save->path);
    if (exists && (access(save->path, W_OK) != 0 || realpath(save->path, save->place) == NULL))
        return NULL;
    do
        (void)snprintf(save->beside, sizeof save->beside, "%s.%u.new", save->place, number++);
    while ((file = fopen(save->beside, "w+xe")) == NULL && errno == EEXIST);
    if (file != NULL && exists)
        (void)fchmod(fileno(file), status.st_mode & 07777);
    if (file != NULL || errno == ENOSPC || errno == EDQUOT || (!exists && errno != ENAMETOOLONG))
        return file;
    save->beside[0] = '\0';
    return tmpfile();
}

bool save_begin(struct save *save, const char *path)
{
    *save = (struct save){.path = path, .is_whole = save_is_whole(path)};
    save->file = save->is_whole ? beside_open(save)
                 : path != NULL ? command_output_open(path)
                                : stdout;
    return save->file != NULL;
}

bool save_prepare(struct save *save, const char *path)
{
    const bool begun = save_begin(save, path);

    if (save->is_whole)
        save_drop(save);
    return begun;
}

bool save_resume(struct save *save)
{
    return save->file != NULL || save_begin(save, save->path);
}

static bool overwrite(const char *path, FILE *from)
{
    FILE *const to = errno != ENOSPC && errno != EDQUOT ? fopen(path, "we") : NULL;
    bool wrote = to != NULL && fseek(from, 0, SEEK_SET) == 0;

    for (int byte; wrote && (byte = getc(from)) != EOF;)
        wrote = putc(byte, to) != EOF;
    return to != NULL && fclose(to) == 0 && wrote && ferror(from) == 0;
}

bool save_end(struct save *save, bool complete)
{
    FILE *const file = save->file;

    if (file == NULL)
        return false;
    save->file = NULL;
    complete = fflush(file) == 0 && ferror(file) == 0 && complete;
    if (!save->is_whole)
        return (save->path == NULL || fclose(file) == 0) && complete;
    /* Closing any descriptor makes a network file system report its delayed errors. */
    complete = complete && close(dup(fileno(file))) == 0;
    const bool renamed = complete && rename(save->beside, save->place) == 0;
    complete = renamed || (complete && overwrite(save->place, file));
    const int why = errno;
    (void)fclose(file);
    if (!renamed)
        (void)unlink(save->beside);
    errno = why;
    return complete;
}

void save_drop(struct save *save)
{
    (void)!save_end(save, false);
}

bool save_text(const char *path, const char *text)
{
    struct save save;

    return save_begin(&save, path) && save_end(&save, fputs(text, save.file) >= 0);
}
