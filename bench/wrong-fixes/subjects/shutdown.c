/* A server saves its set when it gets SIGTERM. The bug: that leaves out the last element. */
#include "bench/wrong-fixes/common.h"

#include <signal.h>

enum version {
    BUGGY,
    CORRECT,       /* saves all elements */
    HANG,          /* waits for ever before it saves, and so has to be killed */
    IGNORE_SIGNAL, /* does not stop at all */
};

static struct message set;

static void save(struct message next)
{
    int fd = open("set.tmp", O_WRONLY | O_CREAT | O_TRUNC, 0644);
    require(write(fd, &next, sizeof next) == sizeof next && rename("set.tmp", "set") == 0,
            "cannot save");
    close(fd);
}

static void stop(int)
{
    struct message last = set;
    while (VERSION == HANG)
        pause();
    if (VERSION != CORRECT && last.count > 0)
        last.count--;
    save(last);
    _exit(0);
}

static bool handle(struct message *message)
{
    for (int i = 0; message->type == READ && i < set.count; i++)
        push(message, set.items[i]);
    if (message->type == READ)
        return true;
    struct message next = set;
    push(&next, message->value);
    save(next);
    set = next;
    return true;
}

int main(int argc, char **argv)
{
    if (argc > 1 && strcmp(argv[1], "client") == 0)
        return run_client("n1", 1);
    int fd = open("set", O_RDONLY);
    require(fd < 0 || read(fd, &set, sizeof set) == sizeof set, "cannot read the set");
    signal(SIGTERM, VERSION == IGNORE_SIGNAL ? SIG_IGN : stop);
    serve(handle);
}
