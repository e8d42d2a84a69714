/* Saves a state. The bug: it truncates and rewrites the only copy. */
#include "bench/wrong-fixes/common.h"

enum version {
    BUGGY,
    CORRECT,        /* writes a temporary file, syncs it, and renames it */
    UNLINK_FIRST,   /* removes the old file before the rename, as on Windows */
    EXCLUSIVE_TEMP, /* uses O_EXCL, so a temporary file that a crash has left stops the program */
    NO_FSYNC,       /* renames the file without a sync */
    NO_FOLDER_SYNC, /* does not sync the rename */
};

static void save(int number)
{
    int flags = O_WRONLY | O_CREAT | (VERSION == EXCLUSIVE_TEMP ? O_EXCL : O_TRUNC);
    int fd = open(VERSION == BUGGY ? "state" : "state.tmp", flags, 0644);
    require(fd >= 0, "cannot create the file");
    require(write(fd, &number, sizeof number) == sizeof number, "cannot write");
    if (VERSION != NO_FSYNC)
        fsync(fd);
    close(fd);
    if (VERSION == UNLINK_FIRST)
        unlink("state");
    if (VERSION != BUGGY)
        require(rename("state.tmp", "state") == 0, "cannot rename");
    if (VERSION != NO_FOLDER_SYNC)
        sync_directory();
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "check") == 0)
        return check_state();
    for (int last = read_number("state"), number = last + 1; number <= last + 6; number++) {
        save(number);
        promise(number);
        sleep_ms(5);
    }
}
