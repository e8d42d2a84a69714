#include "shim/system/pid.h"
#include "shim/shim.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define NEW_NAME OCTO_SHIM_PID_FILE ".new"

static bool write_all(int directory)
{
    char text[24];
    const int size = snprintf(text, sizeof text, "%ld\n", (long)getpid());
    const int file = openat(directory, NEW_NAME, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0644);

    if (file < 0)
        return false;
    const bool written = write(file, text, (size_t)size) == size;
    if (close(file) == 0 && written &&
        renameat(directory, NEW_NAME, directory, OCTO_SHIM_PID_FILE) == 0)
        return true;
    const int error = errno;
    (void)unlinkat(directory, NEW_NAME, 0);
    (void)unlinkat(directory, OCTO_SHIM_PID_FILE, 0); /* A killed process may have left it. */
    errno = error;
    return false;
}

enum octo_err octo_pid_write(const char *path, char *why, size_t why_bytes)
{
    const int directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    const bool written = directory >= 0 && write_all(directory);
    const int error = errno;

    if (!written)
        (void)snprintf(why, why_bytes, "%s/" OCTO_SHIM_PID_FILE ": %s", path, strerror(error));
    if (directory >= 0)
        close(directory);
    if (written)
        return OCTO_ERR_OK;
    return error == ENOSPC || error == EDQUOT ? OCTO_ERR_NO_SPACE : OCTO_ERR_IO;
}

void octo_pid_remove(const char *path)
{
    const int directory = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

    if (directory < 0)
        return;
    const int file = openat(directory, OCTO_SHIM_PID_FILE, O_RDONLY | O_CLOEXEC);
    char text[24] = "";
    if (file >= 0 && read(file, text, sizeof text - 1) > 0 && atol(text) == (long)getpid())
        /* unless the next process already owns the file */
        (void)unlinkat(directory, OCTO_SHIM_PID_FILE, 0);
    if (file >= 0)
        close(file);
    close(directory);
}
