/* A server gives itself an ID at its first start. The bug: a kill can leave that file empty. */
#include "bench/wrong-fixes/common.h"

enum version {
    BUGGY,
    CORRECT,      /* writes a temporary file, and renames it */
    RENAME_EARLY, /* renames that file before it writes the ID */
    LEFTOVER,     /* refuses to start if it finds that file */
};

static void choose_id(void)
{
    int flags = O_WRONLY | O_CREAT | (VERSION == LEFTOVER ? O_EXCL : O_TRUNC), id = 7;
    int fd = open(VERSION == BUGGY ? "id" : "id.new", flags, 0644);
    require(fd >= 0, "fatal: cannot create the ID");
    sleep_ms(200);
    if (VERSION == RENAME_EARLY)
        require(rename("id.new", "id") == 0, "fatal: cannot rename");
    require(write(fd, &id, sizeof id) == sizeof id, "fatal: cannot write");
    if (VERSION == CORRECT || VERSION == LEFTOVER)
        require(rename("id.new", "id") == 0, "fatal: cannot rename");
}

int main(void)
{
    if (access("id", F_OK) != 0)
        choose_id();
    require(read_number("id") > 0, "fatal: the ID is empty");
    pause();
}
