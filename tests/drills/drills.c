/* Runs a drill with many seeds. Whatever ends the process meanwhile, it names the seed first. */
#include "tests/drills/drills.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DRILL_BYTES (4u << 20)
#define DIRTY_BYTE  0xa5
#define EXIT_FAILED 70 /* as in tests/unit/assert_hook.c */

/* A sanitizer's report ends with SIGABRT, and Meson's time limit with SIGTERM. */
static const int FATAL[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGTERM};

static struct sigaction previous[LENGTH(FATAL)];
static struct drill running;
static char replay[PATH_MAX + 256]; /* The lines that name the running seed, or an empty text. */

void *drill_alloc(struct drill *drill, size_t size)
{
    void *const block = octo_arena_alloc(&drill->arena, size);

    octo_assert(block != NULL);
    return block;
}

struct octo_buffer drill_buffer(struct drill *drill, uint32_t capacity)
{
    return (struct octo_buffer){.bytes = drill_alloc(drill, capacity), .capacity = capacity};
}

void octo_assert_failed(const char *expression, const char *file, int line)
{
    (void)fprintf(stderr, "%s:%d: %s", file, line, expression);
    if (running.what != NULL)
        (void)fprintf(stderr, ", with %s (case %u)", running.what, running.row);
    (void)fprintf(stderr, "\n%s", replay);
    (void)fflush(NULL);
    _exit(EXIT_FAILED);
}

static void signals_restore(void)
{
    for (uint32_t i = 0; i < LENGTH(FATAL); i++)
        (void)sigaction(FATAL[i], &previous[i], NULL);
}

/* The previous handler, which may be a sanitizer's, gets the signal next. A faulting instruction
 * raises it again by itself, with its address. */
static void on_fatal(int number, siginfo_t *info, void *context)
{
    const ssize_t written = write(STDERR_FILENO, replay, strlen(replay));

    (void)written;
    (void)context;
    signals_restore();
    if (info->si_code <= 0)
        (void)raise(number);
}

static void signals_catch(void)
{
    const struct sigaction action = {.sa_sigaction = on_fatal, .sa_flags = SA_SIGINFO | SA_ONSTACK};

    for (uint32_t i = 0; i < LENGTH(FATAL); i++)
        (void)sigaction(FATAL[i], &action, &previous[i]);
}

/* seed_parse reads a decimal number, and advances `text`. It returns false if there is none. */
static bool seed_parse(const char **text, uint64_t *seed)
{
    const bool is_digit = **text >= '0' && **text <= '9';
    char *end;

    errno = 0;
    *seed = strtoull(*text, &end, 10);
    *text = end;
    return is_digit && errno == 0;
}

/* seeds_parse reads "N" or "FIRST..LAST", and returns false for any other text. */
static bool seeds_parse(const char *text, uint64_t *first, uint64_t *last)
{
    if (!seed_parse(&text, first))
        return false;
    *last = *first;
    if (strncmp(text, "..", 2) != 0)
        return *text == '\0';
    text += 2;
    return seed_parse(&text, last) && *text == '\0' && *first <= *last;
}

void drill_run(const char *name, void (*run)(struct drill *drill), uint64_t seed_count)
{
    const char *const given = getenv("OCTO_DRILL_SEEDS");
    uint64_t seed = 1, last = (seed_count + DRILL_SEEDS_DIVISOR - 1) / DRILL_SEEDS_DIVISOR;
    char program[PATH_MAX] = "";

    if (given != NULL && !seeds_parse(given, &seed, &last)) {
        (void)fprintf(stderr, "OCTO_DRILL_SEEDS needs a seed or FIRST..LAST, not '%s'\n", given);
        _exit(2);
    }
    if (readlink("/proc/self/exe", program, sizeof program - 1) < 0)
        (void)snprintf(program, sizeof program, "PROGRAM");
    void *const memory = aligned_alloc(64, DRILL_BYTES);
    octo_assert(memory != NULL);
    /* Each seed finds the same bytes here, so that it replays alone. */
    memset(memory, DIRTY_BYTE, DRILL_BYTES);
    signals_catch();
    do {
        (void)snprintf(replay, sizeof replay,
                       "the drill '%s' fails with seed %" PRIu64 "; this replays it:\n"
                       "OCTO_DRILL_SEEDS=%" PRIu64 " '%s' --filter drills/%s\n",
                       name, seed, seed, program, name);
        running = (struct drill){.bits = octo_mix(seed)};
        octo_arena_init(&running.arena, memory, DRILL_BYTES);
        run(&running);
        octo_memory_unpoison(memory, running.arena.used);
        memset(memory, DIRTY_BYTE, running.arena.used);
    } while (seed++ < last);
    signals_restore();
    replay[0] = '\0';
    free(memory);
}
