#include "shim/control/loops.h"

#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#define CLAIM_POLLS   200u
#define CLAIM_POLL_NS 5000000

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct octo_loop *loops;

void octo_loop_add(struct octo_loop *loop, const char *directory)
{
    struct stat about = {.st_ino = 0};

    (void)stat(directory, &about); /* Without a directory, the node does not start. */
    pthread_mutex_lock(&lock);
    *loop = (struct octo_loop){.next = loops,
                               .process = getpid(),
                               .device = about.st_dev,
                               .inode = about.st_ino,
                               .thread = pthread_self()};
    loops = loop;
    pthread_mutex_unlock(&lock);
}

void octo_loop_remove(struct octo_loop *loop)
{
    pthread_mutex_lock(&lock);
    struct octo_loop **link = &loops;
    while (*link != NULL && *link != loop)
        link = &(*link)->next;
    if (*link != NULL)
        *link = loop->next;
    pthread_mutex_unlock(&lock);
}

void octo_loop_claim(struct octo_loop *loop, pthread_t thread)
{
    pthread_mutex_lock(&lock);
    loop->thread = thread;
    loop->claimed = true;
    pthread_mutex_unlock(&lock);
}

enum owner { OWNER_OTHER, OWNER_CALLER, OWNER_UNKNOWN };

/* This looks for `wanted`, or for the loops of `directory` if that is not NULL. */
static enum owner owner_find(const struct octo_loop *wanted, const struct stat *directory)
{
    enum owner owner = OWNER_OTHER;

    pthread_mutex_lock(&lock);
    for (const struct octo_loop *loop = loops; loop != NULL; loop = loop->next) {
        const bool meant = directory != NULL ? loop->device == directory->st_dev &&
                                                   loop->inode == directory->st_ino
                                             : loop == wanted;
        if (meant && pthread_equal(loop->thread, pthread_self()) && loop->process == getpid())
            owner = loop->claimed ? OWNER_CALLER : OWNER_UNKNOWN;
    }
    pthread_mutex_unlock(&lock);
    return owner;
}

static bool is_own(const struct octo_loop *wanted, const struct stat *directory)
{
    enum owner owner = owner_find(wanted, directory);

    for (unsigned i = 0; i < CLAIM_POLLS && owner == OWNER_UNKNOWN; i++) {
        (void)nanosleep(&(struct timespec){.tv_nsec = CLAIM_POLL_NS}, NULL);
        owner = owner_find(wanted, directory);
    }
    return owner != OWNER_OTHER;
}

bool octo_loop_is_own(const struct octo_loop *loop)
{
    return is_own(loop, NULL);
}

bool octo_loop_is_own_in(const char *directory)
{
    struct stat about;

    return stat(directory, &about) == 0 && is_own(NULL, &about);
}
