/* Paths, permissions, times, limits and locks of files. */
#include "tests/programs/calls/calls.h"

#include <dirent.h>
#include <sys/resource.h>
#include <sys/sendfile.h>

static struct stat status_of(const char *path)
{
    struct stat status = {0};

    if (stat(path, &status) != 0)
        SHOW(-1);
    return status;
}

static void slashes(void)
{
    SHOW(mkdir("d", 0777) + close(creat("f", 0600)));
    SHOW(symlink("d", "to-d") + symlink("absent", "dangles") + symlink("absent/", "slash"));
    SHOW(open("f/", O_WRONLY | O_CREAT, 0600));
    SHOW(open("slash", O_WRONLY | O_CREAT, 0600));
    SHOW(mkdir("dangles/", 0777));
    SHOW(link("f", "new/"));
    SHOW(symlink("f", "new/"));
    SHOW(unlink("f/"));
    SHOW(unlink("d/"));
    SHOW(rmdir("to-d/"));
    SHOW(rename("f", "new/"));
    SHOW(rename("to-d/", "new"));
    SHOW(unlinkat(AT_FDCWD, "f", 1));
    SHOW(open(".", O_TMPFILE | O_RDONLY, 0600));
    SHOW(fsync(open("f", O_PATH)));
    SHOW(syncfs(99));
    SHOW(sendfile(open("f", O_WRONLY | O_APPEND), open("f", O_RDONLY), NULL, 1));
    SHOW(sync_file_range(open("f", O_RDWR), 0, 0, 8));
}

static void depths(void)
{
    const int top = open(".", O_RDONLY);
    char name[257] = "", text[8192];
    int errors = 0;

    SHOW(mkdir(memset(name, 'x', 256), 0777));
    name[255] = '\0';
    for (int depth = 0; depth < 20; depth++)
        errors += mkdir(name, 0777) + chdir(name);
    SHOW(errors);
    SHOW(fsync(creat("deep", 0600)));
    SHOW(rename("deep", name));
    SHOW(syscall(SYS_getcwd, text, sizeof text));
    SHOW(unlink(name));
    for (int depth = 0; depth < 20; depth++)
        errors += chdir("..") + rmdir(name);
    SHOW(errors + fchdir(top));
}

/* A reader that removes what it sees gets each name once. */
static void removals(void)
{
    char name[32];
    int count = 0;

    SHOW(mkdir("many", 0777));
    for (int i = 0; i < 200; i++) {
        snprintf(name, sizeof name, "many/%d", i);
        count += mknod(name, 0600, 0);
    }
    const int directory = open("many", O_RDONLY);
    for (struct dirent64 entry; getdents64(directory, &entry, 24) > 0;)
        count += unlinkat(directory, entry.d_name, 0) == 0;
    SHOW(count);
    SHOW(rmdir("many"));
}

void test_paths(void)
{
    slashes();
    depths();
    removals();
}

static int byte_lock(int file, int command, off_t at)
{
    return fcntl(file, command, &(struct flock){.l_type = F_WRLCK, .l_start = at, .l_len = 1});
}

/* Whichever process closes the cycle gets EDEADLK. */
static void deadlock(void)
{
    const int file = open("locked", O_RDWR | O_CREAT, 0600);
    int ready[2];

    SHOW(pipe(ready) + byte_lock(file, F_SETLK, 0));
    const pid_t child = fork();
    if (child == 0) {
        if (byte_lock(file, F_SETLK, 1) != 0 || write(ready[1], "x", 1) != 1)
            _exit(9);
        _exit(byte_lock(file, F_SETLKW, 0) != 0 && errno == EDEADLK);
    }
    READ(ready[0], 1);
    const int deadlocks = byte_lock(file, F_SETLKW, 1) != 0 && errno == EDEADLK;
    close(file);
    SHOW(deadlocks + WEXITSTATUS(ended(child)));
}

static void size_limit(void)
{
    const int file = creat("limited", 0600);

    signal(SIGXFSZ, SIG_IGN);
    SHOW(setrlimit(RLIMIT_FSIZE, &(struct rlimit){4, RLIM_INFINITY}));
    SHOW(write(file, "hello", 5));
    SHOW(write(file, "o", 1));
    SHOW(ftruncate(file, 5));
    SHOW(fallocate(file, 0, 0, 5));
}

void test_permissions(void)
{
    if (geteuid() == 0 && (chmod(".", 0777) != 0 || setuid(65534) != 0))
        exit(1);
    SHOW(mkdir("d", 0777) + close(creat("d/f", 0666)) + chmod("d", 0600));
    SHOW(access("d/f", F_OK));
    SHOW(chdir("d"));
    SHOW(chmod("d", 0500));
    SHOW(unlink("d/f"));
    SHOW(creat("d/g", 0600));
    SHOW(chmod("d", 0700) + chmod("d/f", 0200));
    SHOW(open("d/f", O_RDONLY));
    SHOW(chmod("d/f", 0600));
    SHOW(utimensat(AT_FDCWD, "d/f", (struct timespec[]){{-5, 0}, {7, 0}}, 0));
    SHOW(status_of("d/f").st_atime);
    SHOW(status_of("d/f").st_mtime);
    SHOW(utimensat(AT_FDCWD, "d/f", (struct timespec[]){{0, -1}, {7, 0}}, 0));
    deadlock();
    size_limit();
}
