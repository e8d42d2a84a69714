/* Saves a state through a temporary file. The bug: it does not sync the directory. */
#include "bench/wrong-fixes/common.h"

enum version {
    BUGGY,
    CORRECT,       /* syncs the directory after each rename */
    BEFORE_RENAME, /* syncs the directory along with the temporary file */
    ONLY_WHEN_NEW, /* syncs the directory only if the name did not exist before */
};

static void save(int number)
{
    int fd = write_number("state.tmp", number);
    fsync(fd);
    close(fd);
    if (VERSION == BEFORE_RENAME)
        sync_directory();
    bool is_new = VERSION == ONLY_WHEN_NEW && access("state", F_OK) != 0;
    require(rename("state.tmp", "state") == 0, "cannot rename");
    if (VERSION == CORRECT || is_new)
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
