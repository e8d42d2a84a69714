#include "common/output/output.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Nobody reads /dev/null, so messages that are sent there too may as well stay there. */
static bool is_null(const struct stat *about)
{
    struct stat null;

    return S_ISCHR(about->st_mode) && stat("/dev/null", &null) == 0 &&
           null.st_rdev == about->st_rdev;
}

bool command_output_is_standard(const char *path)
{
    struct stat named, standard;

    return strcmp(path, "-") == 0 ||
           (stat(path, &named) == 0 && fstat(STDOUT_FILENO, &standard) == 0 &&
            named.st_dev == standard.st_dev && named.st_ino == standard.st_ino && !is_null(&named));
}

FILE *command_output_open(const char *path)
{
    if (!command_output_is_standard(path))
        return fopen(path, "we");
    (void)fflush(stdout);
    const int descriptor = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
    FILE *const file = descriptor >= 0 ? fdopen(descriptor, "w") : NULL;
    if (file == NULL && descriptor >= 0)
        (void)close(descriptor);
    return file;
}

bool command_output_check(const char *path)
{
    struct stat about;

    if (command_output_is_standard(path))
        return true;
    if (stat(path, &about) == 0 && S_ISFIFO(about.st_mode))
        return access(path, W_OK) == 0;
    FILE *const file = fopen(path, "ae");
    return file != NULL && fclose(file) == 0;
}

void command_output_divert_messages(void)
{
    (void)fflush(stdout);
    (void)dup2(STDERR_FILENO, STDOUT_FILENO);
}
