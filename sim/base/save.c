#include "sim/base/save.h"

#include "common/output/output.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

bool save_is_whole(const char *path)
{
    struct stat status;

    return path != NULL && !command_output_is_standard(path) &&
           (stat(path, &status) == 0 ? S_ISREG(status.st_mode) : lstat(path, &status) != 0);
}

static FILE *beside_open(struct save *save)
{
    struct stat status;
    const bool exists = stat(save->path, &status) == 0;

    if (exists && (access(save->path, W_OK) != 0 || realpath(save->path, save->place) == NULL))
        return NULL;
    errno = ENAMETOOLONG;
    if (!exists && snprintf(save->place, PATH_MAX, "%s", save->path) >= PATH_MAX)
        return NULL;
    (void)snprintf(save->beside, sizeof save->beside, "%s.%d.new", save->place, (int)getpid());
    FILE *const file = fopen(save->beside, "w+e");
    if (file != NULL && exists)
        (void)fchmod(fileno(file), status.st_mode & 07777);
    return file == NULL && exists && errno != ENOSPC && errno != EDQUOT ? tmpfile() : file;
}

bool save_begin(struct save *save, const char *path)
{
    *save = (struct save){.path = path, .is_whole = save_is_whole(path)};
    save->file = save->is_whole ? beside_open(save)
                 : path != NULL ? command_output_open(path)
                                : stdout;
    return save->file != NULL;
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
    complete = complete && close(dup(fileno(file))) == 0 &&
               (rename(save->beside, save->place) == 0 || overwrite(save->place, file));
    const int why = errno;
    (void)fclose(file);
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
