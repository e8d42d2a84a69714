#include "sim/findings/copies.h"

#include <ctype.h>
#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

/* Outside a repository, or without Git, there is no answer. */
static void commit_ask(char *commit, size_t bytes)
{
    char *const words[] = {(char[]){"git"}, (char[]){"rev-parse"}, (char[]){"--verify"},
                           (char[]){"HEAD"}, nullptr};
    posix_spawn_file_actions_t actions;
    int ends[2];
    pid_t git;

    if (pipe2(ends, O_CLOEXEC) != 0)
        return;
    (void)posix_spawn_file_actions_init(&actions);
    (void)posix_spawn_file_actions_adddup2(&actions, ends[1], STDOUT_FILENO);
    (void)posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    const bool runs = posix_spawnp(&git, words[0], &actions, nullptr, words, environ) == 0;
    (void)posix_spawn_file_actions_destroy(&actions);
    (void)close(ends[1]);
    if (read(ends[0], commit, bytes - 1) < 0)
        commit[0] = '\0';
    (void)close(ends[0]);
    if (runs)
        (void)waitpid(git, nullptr, 0);
}

struct sighting sighting_today(void)
{
    const char *const given = getenv("OCTO_COMMIT");
    const time_t now = time(nullptr);
    struct sighting today = {};
    struct tm utc;
    size_t size = 0;

    if (gmtime_r(&now, &utc) == nullptr || strftime(today.date, sizeof today.date, "%F", &utc) == 0)
        today.date[0] = '\0';
    if (given != nullptr)
        (void)snprintf(today.commit, sizeof today.commit, "%s", given);
    else
        commit_ask(today.commit, sizeof today.commit);
    while (isascii(today.commit[size]) && isgraph(today.commit[size]))
        size++;
    today.commit[size] = '\0';
    return today;
}
