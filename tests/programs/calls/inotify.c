#include "tests/programs/calls/calls.h"

#include <dirent.h>
#include <sys/inotify.h>

static int notifier;

/* Prints the queued events. A cookie shows only whether it pairs two of them. */
static void events_show(void)
{
    _Alignas(struct inotify_event) char bytes[4096];
    const ssize_t size = read(notifier, bytes, sizeof bytes);
    uint32_t cookie = 0;

    for (ssize_t at = 0; at < size;) {
        const struct inotify_event *const event = (const void *)(bytes + at);
        printf("  watch %d, mask %#x, %u bytes '%s'%s\n", event->wd, event->mask, event->len,
               event->len > 0 ? event->name : "",
               event->cookie != 0 && event->cookie == cookie ? ", paired" : "");
        cookie = event->cookie;
        at += (ssize_t)(sizeof *event + event->len);
    }
}

#define STEP(expression) (SHOW(expression), events_show())

static void arguments(void)
{
    char byte;
    int size;

    SHOW(inotify_init1(1));
    SHOW(inotify_add_watch(0, ".", IN_CREATE));
    SHOW(inotify_add_watch(99, ".", IN_CREATE));
    SHOW(inotify_add_watch(notifier, ".", 0));
    SHOW(inotify_add_watch(notifier, "missing", IN_CREATE));
    SHOW(inotify_add_watch(notifier, "/dev/null", IN_CREATE | IN_ONLYDIR));
    SHOW(inotify_rm_watch(notifier, 7));
    SHOW(read(notifier, &byte, 1));
    SHOW(inotify_add_watch(notifier, ".", IN_DELETE));
    SHOW(inotify_add_watch(notifier, ".", IN_CREATE | IN_MASK_CREATE));
    SHOW(inotify_add_watch(notifier, ".", IN_CREATE | IN_MASK_ADD));
    SHOW(events(notifier, POLLIN, 0));
    SHOW(mkdir("a-name-of-16-bytes", 0777) + rmdir("a-name-of-16-bytes"));
    SHOW(events(notifier, POLLIN, 0));
    SHOW(ioctl(notifier, FIONREAD, &size) + size);
    SHOW(read(notifier, &byte, 1));
    STEP(inotify_rm_watch(notifier, 1));
}

static void files(void)
{
    char byte;
    int file;

    SHOW(mkdir("d", 0777));
    SHOW(inotify_add_watch(notifier, "d", IN_ALL_EVENTS));
    STEP((file = open("d/a", O_RDWR | O_CREAT, 0666)) < 0);
    STEP(write(file, "a", 1) + write(file, "b", 1));
    SHOW(inotify_add_watch(notifier, "d/a", IN_ALL_EVENTS));
    STEP(pread(file, &byte, 1, 0));
    STEP(pread(file, &byte, 1, 2));
    STEP(ftruncate(file, 1));
    STEP(fchmod(file, 0600));
    STEP(futimens(file, NULL));
    STEP(futimens(file, (struct timespec[]){{.tv_nsec = UTIME_OMIT}, {1, 0}}));
    STEP(close(file));
    STEP(link("d/a", "d/b"));
    STEP(unlink("d/b"));
    STEP(rename("d/a", "d/c"));
    STEP(symlink("c", "d/e"));
    STEP(rename("d/e", "d/c"));
    STEP(closedir(opendir("d")));
    STEP(unlink("d/c"));
    STEP(rmdir("d"));

    SHOW((file = open("f", O_RDONLY | O_CREAT, 0666)) < 0);
    SHOW(inotify_add_watch(notifier, "f", IN_ALL_EVENTS));
    STEP(unlink("f"));
    STEP(close(file));
}

/* A read waits for another process, and a queue that is full says so once. */
static void waiting_and_overflow(void)
{
    static char half[4096 * 3 * sizeof(struct inotify_event)];
    int count = 0;

    SHOW(inotify_add_watch(notifier, ".", IN_CREATE | IN_ONESHOT));
    const pid_t child = fork();
    if (child == 0) {
        nap(5);
        _exit(mkdir("late", 0777));
    }
    SHOW(events(notifier, POLLIN, -1));
    STEP(ended(child));

    const int file = open("late/f", O_WRONLY | O_CREAT, 0666);
    SHOW(inotify_add_watch(notifier, "late", IN_MODIFY));
    SHOW(inotify_add_watch(notifier, "late/f", IN_MODIFY));
    for (int i = 0; i < 8200; i++)
        count += (int)pwrite(file, "a", 1, 0);
    SHOW(count);
    SHOW(read(notifier, half, sizeof half));
    STEP(read(notifier, half, sizeof half));
}

void test_inotify(void)
{
    notifier = inotify_init1(IN_NONBLOCK);
    arguments();
    files();
    waiting_and_overflow();
}
