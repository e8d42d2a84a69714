/* A server keeps a set in a file. The bug: it acknowledges an addition that it could not save. */
#include "bench/wrong-fixes/common.h"

enum version {
    BUGGY,
    CORRECT,     /* does not acknowledge that addition */
    RETRY_LIMIT, /* tries three times, and then acknowledges it anyway */
    REFUSE_ALL,  /* acknowledges no addition at all */
};

static struct message set;

static bool save(const struct message *next)
{
    int fd = open("set.tmp", O_WRONLY | O_CREAT | O_TRUNC, 0644);
    if (fd < 0)
        return false;
    bool written = write(fd, next, sizeof *next) == sizeof *next && fsync(fd) == 0;
    close(fd);
    return written && rename("set.tmp", "set") == 0 && sync_directory();
}

static bool handle(struct message *message)
{
    if (message->type == READ) {
        for (int i = 0; i < set.count; i++)
            push(message, set.items[i]);
        return true;
    }
    if (VERSION == REFUSE_ALL)
        return false;
    struct message next = set;
    push(&next, message->value);
    bool saved = save(&next);
    for (int retry = 0; VERSION == RETRY_LIMIT && !saved && retry < 2; retry++) {
        sleep_ms(10);
        saved = save(&next);
    }
    if (!saved && VERSION == CORRECT)
        return false;
    set = next;
    return true;
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "client") == 0)
        return run_client("n1", 1);
    int fd = open("set", O_RDONLY);
    require(fd < 0 || read(fd, &set, sizeof set) == sizeof set, "cannot read the set");
    serve(handle);
}
