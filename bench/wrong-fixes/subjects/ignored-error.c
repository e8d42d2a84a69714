/* Saves a state through a temporary file. The bug: it ignores the result of that file's fsync. */
#include "bench/wrong-fixes/common.h"

enum version {
    BUGGY,
    CORRECT,     /* abandons the temporary file after any error */
    RETRY_FSYNC, /* repeats a failed fsync, which then succeeds without the data */
    REPORT_LATE, /* reports the error, but only after it has replaced the good file */
};

static bool save(int number)
{
    unlink("state.tmp");
    int fd = open("state.tmp", O_WRONLY | O_CREAT | O_EXCL, 0644);
    if (fd < 0)
        return false;
    bool written = write(fd, &number, sizeof number) == sizeof number;
    bool synced = fsync(fd) == 0 || VERSION == BUGGY;
    for (int retry = 0; VERSION == RETRY_FSYNC && !synced && retry < 3; retry++)
        synced = fsync(fd) == 0;
    close(fd);
    if (!written || (!synced && VERSION != REPORT_LATE))
        return false;
    return rename("state.tmp", "state") == 0 && sync_directory() && synced;
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "check") == 0)
        return check_state();
    for (int last = read_number("state"), number = last + 1; number <= last + 8; number++) {
        if (save(number))
            promise(number);
        sleep_ms(5);
    }
}
