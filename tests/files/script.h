/* This runs scripts such as those of litmus.txt on the model of a file system, and describes the
 * state that they leave. */
#ifndef OCTO_TESTS_FILES_SCRIPT_H
#define OCTO_TESTS_FILES_SCRIPT_H

#include "vfs/files/files.h"
#include "sim/plan/file_words.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#define ARENA_BYTES (64u << 20)
#define STATE_BYTES 16384u

static alignas(64) uint8_t memory[ARENA_BYTES];
static struct octo_arena arena;
static struct block_pool pool;
static struct fs fs;

static void begin(enum octo_fs_profile profile)
{
    octo_arena_init(&arena, memory, sizeof memory);
    pool = (struct block_pool){.arena = &arena, .left = sizeof memory};
    simfs_init(&fs, &pool, profile);
}

#define CALL(name, ...) \
    simfs_execute(&fs, &(struct octo_fs_request){.op = OCTO_FS_##name, __VA_ARGS__}, UINT64_MAX)

static int64_t fill(int fd, uint64_t offset, size_t size, char letter)
{
    static char data[16384];
    const struct octo_fs_request write = {.op = OCTO_FS_WRITE,
                                          .fd = fd,
                                          .data = memset(data, letter, size),
                                          .size = size,
                                          .offset = offset};
    struct octo_fs_request sync;
    const int64_t done = simfs_execute(&fs, &write, UINT64_MAX);

    return simfs_sync_after(&fs, &write, done, &sync) && simfs_execute(&fs, &sync, UINT64_MAX) != 0
               ? -EIO
               : done;
}

/* ---- Scripts --------------------------------------------------------------------------------- */

static int64_t step_on_file(int fd, const char *verb, uint64_t number, size_t size, char letter)
{
    if (strstr(verb, "write") != NULL)
        return fill(fd, number, size, letter);
    for (enum octo_fs_op op = OCTO_FS_TRUNCATE; op <= OCTO_FS_PUNCH; op++) {
        if (strcmp(verb, simfs_detail_text(FS_DETAIL + op)) == 0)
            return simfs_execute(
                &fs, &(struct octo_fs_request){.op = op, .fd = fd, .offset = number, .size = size},
                UINT64_MAX);
    }
    if (strcmp(verb, "failed-sync") == 0 || strcmp(verb, "partial-sync") == 0)
        (void)simfs_sync_fails(&fs, simfs_file(&fs, fd), verb[0] == 'f', number);
    else if (strcmp(verb, "evict") == 0)
        simfs_evict(&fs, simfs_file(&fs, fd));
    else
        octo_assert(strcmp(verb, "create") == 0);
    (void)simfs_error_take(&fs.open[fd - 1]);
    return 0;
}

/* Performs one step, such as "write a 0 512 A". A write creates its file if necessary. */
static int64_t step(const char *text)
{
    char verb[16] = "", path[32] = "", other[32] = "", letter = 0;
    size_t size = 0;
    const int words = sscanf(text, "%15s %31s %31s %zu %c", verb, path, other, &size, &letter);

    octo_assert(words >= 2);
    if (strcmp(verb, "symlink") == 0)
        return CALL(SYMLINK, .path = other, .target = path);
    for (enum octo_fs_op op = OCTO_FS_SYNC_DIRECTORY; op <= OCTO_FS_LINK; op++) {
        if (!simfs_has_descriptor(op) && strcmp(verb, simfs_detail_text(FS_DETAIL + op)) == 0)
            return simfs_execute(&fs,
                                 &(struct octo_fs_request){.op = op, .path = path, .target = other},
                                 UINT64_MAX);
    }
    const bool creates = strstr(verb, "write") != NULL || strcmp(verb, "create") == 0;
    const int fd = (int)CALL(OPEN, .path = path,
                             .flags = (creates ? OCTO_FS_O_CREATE : 0) |
                                      (strcmp(verb, "dsync-write") == 0 ? OCTO_FS_O_DSYNC : 0));
    if (fd < 0)
        return fd;
    const int64_t result = step_on_file(fd, verb, strtoull(other, NULL, 10), size, letter);
    return CALL(CLOSE, .fd = fd) == 0 ? result : -EBADF;
}

static void script(const char *steps)
{
    for (const char *at = steps; *at != '\0'; at += strspn(at, "; ")) {
        char text[64] = "";
        const size_t length = strcspn(at, ";");
        memcpy(text, at, length);
        if (step(text) < 0)
            octo_assert_failed("a step fails", text, 0);
        at += length;
    }
}

/* Appends runs of equal bytes: "A512" is 512 times A, and "z" stands for zeros. Garbage ends the
 * description with "!". */
static void describe_file(const char *path, char *state)
{
    static char bytes[32768];
    const int fd = (int)CALL(OPEN, .path = path);
    const int64_t size = CALL(READ, .fd = fd, .buffer = bytes, .size = sizeof bytes);
    const bool whole = size >= 0 && size == CALL(SIZE, .fd = fd) && CALL(CLOSE, .fd = fd) == 0;

    octo_assert(whole);
    for (int64_t at = 0, end = 0; at < size; at = end) {
        while (end < size && bytes[end] == bytes[at])
            end++;
        if (bytes[at] != 0 && (bytes[at] < 'A' || bytes[at] > 'D')) {
            (void)sprintf(state + strlen(state), "!");
            return;
        }
        (void)sprintf(state + strlen(state), "%c%d", bytes[at] != 0 ? bytes[at] : 'z',
                      (int)(end - at));
    }
}

/* Describes the whole tree, as in "a=A512 d/ d/b=B10z5 ". */
static void describe(const char *directory, char *state)
{
    char names[256];
    const int64_t size = CALL(LIST, .path = directory, .buffer = names, .size = sizeof names);

    octo_assert(size >= 0 && size <= (int64_t)sizeof names);
    for (const char *name = names; name < names + size; name += strlen(name) + 1) {
        char path[2 * OCTO_FS_PATH_BYTES];
        const int length = snprintf(path, sizeof path - 1, "%s%s", directory, name);
        char text[OCTO_FS_PATH_BYTES] = "";
        if (CALL(READLINK, .path = path, .buffer = text, .size = sizeof text) > 0) {
            (void)sprintf(state + strlen(state), "%s->%s ", path, text);
            continue;
        }
        if (CALL(STAT, .path = path) == -EISDIR) {
            memcpy(path + length, "/", 2);
            (void)sprintf(state + strlen(state), "%s ", path);
            describe(path, state);
            continue;
        }
        (void)sprintf(state + strlen(state), "%s=", path);
        describe_file(path, state);
        (void)sprintf(state + strlen(state), " ");
    }
}

static const char *state_now(void)
{
    static char state[STATE_BYTES];

    state[0] = '\0';
    describe("", state);
    return state;
}

/* ---- Power losses ---------------------------------------------------------------------------- */

/* The digits of `choice` select the outcomes. `combinations` becomes their number. */
struct choices {
    uint64_t choice, combinations, bits;
    uint32_t allowed;
};

static void ask(void *context, struct fs_change *change, uint32_t outcomes)
{
    struct choices *choices = context;

    outcomes &= choices->allowed;
    const uint32_t count = (uint32_t)__builtin_popcount(outcomes);
    for (uint64_t skip = choices->choice % count; skip > 0; skip--)
        outcomes &= outcomes - 1;
    change->outcome = (enum fs_outcome)__builtin_ctz(outcomes);
    change->cause = change->outcome == FS_LOST ? FS_BY_DEFAULT : FS_CHOSEN;
    change->bits = choices->bits++;
    choices->choice =
        choices->choice / count + (choices->choice > UINT32_MAX ? choices->bits << 40 : 0);
    choices->combinations *= count;
}

static void report(void *context, const struct fs_change *change)
{
    (void)context;
    octo_assert(simfs_change_path(change)[0] != '\0');
}

static uint64_t power_loss(uint64_t choice, uint64_t bits, uint32_t allowed)
{
    struct choices choices = {choice, 1, bits, allowed};

    simfs_power_loss(&fs, &(struct fs_judge){&choices, ask, report});
    return choices.combinations;
}

#endif
