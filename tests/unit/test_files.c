/* The model of a file system: its calls, and for each profile what a power loss may leave and what
 * it never leaves. */
#include "sim/files/fs.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>

#define ARENA_BYTES (64u << 20)
#define STATE_BYTES 4096u

static alignas(64) uint8_t memory[ARENA_BYTES];
static struct octo_arena arena;
static struct fs_pool pool;
static struct fs fs;

static void begin(enum octo_fs_profile profile)
{
    octo_arena_init(&arena, memory, sizeof memory);
    pool = (struct fs_pool){.arena = &arena, .left = sizeof memory};
    simfs_init(&fs, &pool, profile);
}

#define CALL(name, ...) \
    simfs_execute(&fs, &(struct octo_fs_request){.op = OCTO_FS_##name, __VA_ARGS__}, UINT64_MAX)

static int64_t fill(int fd, uint64_t offset, size_t size, char letter)
{
    static char data[8192];

    memset(data, letter, size);
    return CALL(WRITE, .fd = fd, .data = data, .size = size, .offset = offset);
}

/* ---- Scripts --------------------------------------------------------------------------------- */

/* Performs one step, such as "write a 0 512 A". A write creates its file if necessary. */
static int64_t step(const char *text)
{
    char verb[16], path[32] = "", other[32] = "", letter = 0;
    size_t size = 0;

    cr_assert_geq(sscanf(text, "%15s %31s %31s %zu %c", verb, path, other, &size, &letter), 2);
    if (strcmp(verb, "rename") == 0)
        return CALL(RENAME, .path = path, .target = other);
    if (strcmp(verb, "unlink") == 0)
        return CALL(UNLINK, .path = path);
    if (strcmp(verb, "mkdir") == 0)
        return CALL(MKDIR, .path = path);
    if (strcmp(verb, "rmdir") == 0)
        return CALL(RMDIR, .path = path);
    if (strcmp(verb, "dirsync") == 0)
        return CALL(SYNC_DIRECTORY, .path = path);
    const bool creates = strcmp(verb, "write") == 0 || strcmp(verb, "create") == 0;
    const int fd = (int)CALL(OPEN, .path = path, .flags = creates ? OCTO_FS_O_CREATE : 0);
    int64_t result = fd;
    if (fd < 0)
        return fd;
    if (strcmp(verb, "write") == 0)
        result = fill(fd, strtoull(other, NULL, 10), size, letter);
    else if (strcmp(verb, "truncate") == 0)
        result = CALL(TRUNCATE, .fd = fd, .offset = strtoull(other, NULL, 10));
    else if (strcmp(verb, "sync") == 0)
        result = CALL(SYNC, .fd = fd);
    else if (strcmp(verb, "failed-sync") == 0)
        simfs_forget_writes(&fs, simfs_file(&fs, fd), strcmp(other, "evict") == 0);
    else
        cr_assert(creates, "%s", text);
    cr_assert_eq(CALL(CLOSE, .fd = fd), 0);
    return result;
}

static void script(const char *steps)
{
    for (const char *at = steps; *at != '\0'; at += strspn(at, "; ")) {
        char text[64] = "";
        const size_t length = strcspn(at, ";");
        memcpy(text, at, length);
        cr_assert_geq(step(text), 0, "%s", text);
        at += length;
    }
}

/* Appends runs of equal bytes: "A512" is 512 times A, and "z" stands for zeros. Garbage ends the
 * description with "!". */
static void describe_file(const char *path, char *state)
{
    static char bytes[16384];
    const int fd = (int)CALL(OPEN, .path = path);
    const int64_t size = CALL(READ, .fd = fd, .buffer = bytes, .size = sizeof bytes);

    cr_assert(size >= 0 && size == CALL(SIZE, .fd = fd) && CALL(CLOSE, .fd = fd) == 0);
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

    cr_assert(size >= 0 && size <= (int64_t)sizeof names);
    for (const char *name = names; name < names + size; name += strlen(name) + 1) {
        char path[2 * OCTO_FS_PATH_BYTES];
        const int length = snprintf(path, sizeof path - 1, "%s%s", directory, name);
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
    change->bits = choices->bits++;
    choices->choice =
        choices->choice / count + (choices->choice > UINT32_MAX ? choices->bits << 40 : 0);
    choices->combinations *= count;
}

static void report(void *context, const struct fs_change *change)
{
    (void)context;
    cr_assert(simfs_change_path(change)[0] != '\0');
}

static uint64_t power_loss(uint64_t choice, uint64_t bits, uint32_t allowed)
{
    struct choices choices = {choice, 1, bits, allowed};

    simfs_power_loss(&fs, &(struct fs_judge){&choices, ask, report});
    return choices.combinations;
}

/* Tries every combination of outcomes, with several placements of the damage. */
static bool possible(enum octo_fs_profile profile, const char *steps, const char *pattern)
{
    for (uint64_t bits = 0; bits < 16; bits++) {
        for (uint64_t choice = 0, count = 1; choice < count; choice++) {
            begin(profile);
            script(steps);
            count = power_loss(choice, 100 * bits, UINT32_MAX);
            if (fnmatch(pattern, state_now(), 0) == 0)
                return true;
        }
    }
    return false;
}

#define A100  "write a 0 100 A; sync a; dirsync .; "
#define A1024 "write a 0 1024 A; sync a; dirsync .; "

/* `may` has one letter for each of posix, sqlite, ext4 and prefix: y if the state can occur. */
static const struct {
    const char *may, *steps, *state;
} cases[] = {
    /* An unsynced write is lost or kept, and a synced one is kept. */
    {"yyyy", A100 "write a 0 100 B", "a=A100 "},
    {"yyyy", A100 "write a 0 100 B", "a=B100 "},
    {"----", A100 "write a 0 100 B; sync a", "a=[!B]*"},
    {"----", A100 "write a 0 100 B; sync a; write b 0 10 C", "a=B100[! ]*"},
    /* Tears within a sector, from either end, and between sectors. */
    {"yy--", A100 "write a 0 100 B", "a=B*A*"},
    {"yy--", A100 "write a 0 100 B", "a=A*B*"},
    {"yyyy", A1024 "write a 0 1024 B", "a=B512A512 "},
    {"yyy-", A1024 "write a 0 1024 B", "a=A512B512 "},
    /* Garbage in the written bytes, beside them, and in another sector. */
    {"yy--", A100 "write a 0 100 B", "a=*! "},
    {"y---", A100 "write a 100 100 B", "a=! "},
    {"y---", A100 "write a 50 10 B", "a=! "},
    {"----", A1024 "write a 512 100 B", "a=! "},
    /* Writes are reordered within a sector, within a file, and between files. */
    {"yy--", A100 "write a 0 10 B; write a 10 10 C", "a=A10C10A80 "},
    {"yyy-", A1024 "write a 0 512 B; write a 512 512 C", "a=A512C512 "},
    {"yyy-", "write b 0 9 A; sync b; " A100 "write a 0 100 B; write b 0 9 C", "a=A100 b=C9 "},
    {"yyy-", "write b 0 9 A; sync b; " A100 "write a 0 100 B; write b 0 9 C; sync b", "a=A100 *"},
    /* An append exposes zeros, leaves a hole, or is cut short. */
    {"yy--", A100 "write a 100 100 B", "a=A100z100 "},
    {"yy--", A1024 "write a 1024 512 B; write a 1536 512 C", "a=A1024z512C512 "},
    {"yy--", A1024 "write a 1024 2048 B", "a=*z*"},
    {"yyyy", A1024 "write a 1024 1024 B", "a=A1024B512 "},
    /* A truncation is lost, perhaps under later writes. */
    {"yyyy", A1024 "truncate a 0", "a=A1024 "},
    {"yy--", A1024 "truncate a 0; write a 0 512 B", "a=B512A512 "},
    {"yyyy", A1024 "truncate a 0; write a 0 512 B", "a= "},
    {"----", A1024 "truncate a 10; sync a", "a=A1024 "},
    {"----", A1024 "truncate a 10; truncate a 20; sync a", "a=A20 "},
    /* A synced file loses its name, unless its directory was synced too. */
    {"yy--", "write a 0 100 A; sync a", ""},
    {"----", A100, ""},
    {"yyy-", "write a 0 100 A; create b; dirsync .", "a= b= "},
    {"yy--", "mkdir d; write d/a 0 9 A; sync d/a; dirsync d", ""},
    {"----", "mkdir d; write d/a 0 9 A; sync d/a; dirsync d; dirsync .", "d/ "},
    /* A rename is atomic. It may overtake the data of its file. */
    {"yy--", A100 "write t 0 50 B; rename t a", "a= "},
    {"yyy-", "write t 0 50 B; rename t a", "a= "},
    {"yyyy", A100 "write t 0 50 B; sync t; rename t a", "a=A100 t=B50 "},
    {"----", A100 "write t 0 50 B; sync t; rename t a", "[!a]*"},
    {"----", A100 "write t 0 50 B; sync t; rename t a", ""},
    {"----", A100 "write t 0 50 B; sync t; rename t a; dirsync .", "a=A*"},
    {"----", A100 "rename a b; rename b c", "*=* *=*"},
    {"----", A100 "rename a b; create a", "a= "},
    {"----", "mkdir d; " A100 "rename a d/b; dirsync d", "a=*"},
    /* Changes of different names are reordered. */
    {"yy--", "create old; " A100 "rename a b; unlink old", "a=A100 "},
    {"yyyy", "create old; " A100 "rename a b; unlink old", "b=A100 old= "},
    {"yy--", "create old; " A100 "truncate a 0; unlink old", "a=A100 "},
    {"yyy-", "create old; " A100 "write a 100 9 B; unlink old", "a=A100 "},
    {"yyyy", A100 "unlink a", "a=A100 "},
    {"----", A100 "unlink a; dirsync .", "a*"},
    /* Directories neither take a file with them nor form a cycle. */
    {"----", "mkdir d; create d/a; dirsync d; dirsync .; rename d/a a; rmdir d", ""},
    {"----", "mkdir d; mkdir e; dirsync .; rename d e/d; rename e/d f; rename e f/e", ""},
    /* After a failed sync, a second one does not save the data. */
    {"----", A100 "write a 0 100 B; failed-sync a; sync a", "a=B*"},
};

Test(files, profiles_allow_and_forbid)
{
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        for (enum octo_fs_profile profile = OCTO_FS_POSIX; profile <= OCTO_FS_PREFIX; profile++) {
            const bool may = cases[i].may[profile - OCTO_FS_POSIX] == 'y';
            cr_expect_eq(possible(profile, cases[i].steps, cases[i].state), may,
                         "profile %d: \"%s\" %s after: %s", profile, cases[i].state,
                         may ? "never occurs" : "occurs", cases[i].steps);
        }
    }
}

/* ---- Random histories ------------------------------------------------------------------------ */

static void random_step(uint64_t bits)
{
    static const char *const paths[] = {"a", "b", "d", "d/a", "d/b", "e", "e/a", "."};
    static const char *const verbs[] = {"write",  "write", "write", "truncate", "sync",  "rename",
                                        "unlink", "mkdir", "rmdir", "dirsync",  "create"};
    const char *const verb = verbs[bits % 11];
    const char *const path = paths[bits >> 8 & 7];
    char text[64];

    if (strcmp(verb, "rename") == 0)
        (void)sprintf(text, "rename %s %s", path, paths[bits >> 12 & 7]);
    else
        (void)sprintf(text, "%s %s %u %u %c", verb, path, (unsigned)(bits >> 16 & 2047),
                      (unsigned)(bits >> 32 & 1023), 'A' + (int)(bits >> 48 & 3));
    /* A write would be two changes if it created its file. */
    if (strcmp(verb, "write") != 0 || CALL(STAT, .path = path) >= 0)
        (void)step(text);
}

#define HISTORY_STEPS 60u

Test(files, if_all_changes_survive_nothing_changes)
{
    for (uint64_t seed = 0; seed < 400; seed++) {
        char before[STATE_BYTES];
        begin((enum octo_fs_profile)(OCTO_FS_POSIX + seed % 4));
        for (uint64_t round = 0; round < 3; round++) {
            for (uint64_t i = 0; i < HISTORY_STEPS; i++)
                random_step(octo_mix(seed << 16 | round << 8 | i));
            memcpy(before, state_now(), sizeof before);
            (void)power_loss(0, 0, 1u << FS_WHOLE);
            cr_assert_str_eq(state_now(), before, "seed %u", (unsigned)seed);
        }
    }
}

Test(files, the_prefix_profile_leaves_an_earlier_state)
{
    static char states[HISTORY_STEPS + 1][STATE_BYTES];
    uint32_t earlier = 0;

    for (uint64_t seed = 0; seed < 300; seed++) {
        begin(OCTO_FS_PREFIX);
        for (uint64_t i = 0; i < HISTORY_STEPS; i++) {
            random_step(octo_mix(seed << 16 | i));
            memcpy(states[i + 1], state_now(), STATE_BYTES);
        }
        (void)power_loss(1ull << seed % 8, 0, 1u << FS_LOST | 1u << FS_WHOLE);
        const char *const state = state_now();
        uint32_t at = 0;
        while (at <= HISTORY_STEPS && strcmp(states[at], state) != 0)
            at++;
        cr_assert_leq(at, HISTORY_STEPS, "seed %u: %s", (unsigned)seed, state);
        earlier += strcmp(states[HISTORY_STEPS], state) != 0;
    }
    cr_assert_gt(earlier, 50);
}

Test(files, a_synced_file_survives_whatever_happens_to_others)
{
    for (enum octo_fs_profile profile = OCTO_FS_POSIX; profile <= OCTO_FS_PREFIX; profile++) {
        size_t used = 0;
        begin(profile);
        script("write keep 0 700 D; sync keep; dirsync .");
        for (uint64_t round = 0; round < 600; round++) {
            for (uint64_t i = 0; i < HISTORY_STEPS; i++)
                random_step(octo_mix(round << 16 | i));
            (void)power_loss(octo_mix(round), round, UINT32_MAX);
            cr_assert_not_null(strstr(state_now(), "keep=D700 "));
            used = round == 100 ? arena.used : used;
        }
        cr_assert_lt(arena.used, 2 * used, "memory is not reused");
    }
}

/* ---- Calls ----------------------------------------------------------------------------------- */

Test(files, calls_refuse_what_posix_refuses)
{
    static const struct {
        const char *step;
        int error;
    } refused[] = {
        {"sync nothing", ENOENT},
        {"create x/a", ENOENT},
        {"create a/a", ENOTDIR},
        {"create d", EISDIR},
        {"create d/../a", EINVAL},
        {"mkdir a", EEXIST},
        {"mkdir /", EEXIST},
        {"rmdir d", ENOTEMPTY},
        {"rmdir a", ENOTDIR},
        {"rmdir .", EINVAL},
        {"unlink d", EISDIR},
        {"unlink x", ENOENT},
        {"rename x y", ENOENT},
        {"rename a d", EISDIR},
        {"rename d a", EEXIST},
        {"rename d d/e", EINVAL},
        {"rename . x", EINVAL},
        {"dirsync a", ENOTDIR},
        {"truncate a 99999999999", EFBIG},
        {"write a 18446744073709551615 9 A", EFBIG},
    };
    char path[OCTO_FS_PATH_BYTES + 1] = "";

    begin(OCTO_FS_POSIX);
    script("write a 0 5 A; mkdir d; write /d//./b 3 2 B; rename a a");
    for (size_t i = 0; i < sizeof refused / sizeof refused[0]; i++)
        cr_expect_eq(step(refused[i].step), -refused[i].error, "%s", refused[i].step);
    memset(path, 'x', OCTO_FS_PATH_BYTES);
    cr_assert_eq(CALL(MKDIR, .path = path), -ENAMETOOLONG);
    cr_assert_eq(CALL(MKDIR, .path = NULL), -EINVAL);
    cr_assert_eq(CALL(OPEN, .path = "a", .flags = OCTO_FS_O_CREATE | OCTO_FS_O_EXCLUSIVE), -EEXIST);
    cr_assert_eq(CALL(OPEN, .path = "a", .flags = 64), -EINVAL);
    cr_assert_eq(CALL(SYNC, .fd = 0), -EBADF);
    cr_assert_eq(CALL(SYNC, .fd = 1), -EBADF);
    cr_assert_eq(CALL(WRITE, .fd = 1, .size = 1), -EINVAL);
    cr_assert_eq(CALL(LIST, .path = "."), 4);
    cr_assert_eq(simfs_execute(&fs, &(struct octo_fs_request){0}, 0), -EINVAL);
    cr_assert_str_eq(state_now(), "a=A5 d/ d/b=z3B2 ");
    for (int fd = 1; fd <= (int)OCTO_FS_OPEN_MAX; fd++)
        cr_assert_eq(CALL(OPEN, .path = "a", .flags = OCTO_FS_O_TRUNCATE), fd);
    cr_assert_eq(CALL(OPEN, .path = "a"), -EMFILE);
    cr_assert_eq(CALL(STAT, .path = "a"), 0);
}

Test(files, an_open_file_outlives_its_name)
{
    char bytes[8];

    begin(OCTO_FS_POSIX);
    script(A100);
    const int fd = (int)CALL(OPEN, .path = "a");
    script("unlink a; dirsync .; write a 0 100 B");
    cr_assert_eq(CALL(READ, .fd = fd, .buffer = bytes, .size = 8, .offset = 96), 4);
    cr_assert_arr_eq(bytes, "AAAA", 4);
}

Test(files, a_kill_keeps_the_cache_but_syncs_nothing)
{
    begin(OCTO_FS_POSIX);
    script(A100 "write a 0 100 B");
    const int fd = (int)CALL(OPEN, .path = "a");
    simfs_kill(&fs);
    cr_assert_eq(CALL(SIZE, .fd = fd), -EBADF);
    cr_assert_str_eq(state_now(), "a=B100 ");
    (void)power_loss(0, 0, 1u << FS_LOST);
    cr_assert_str_eq(state_now(), "a=A100 ");
}

Test(files, a_sync_does_not_cover_writes_after_its_submission)
{
    begin(OCTO_FS_EXT4);
    script(A100 "write a 0 100 B");
    const uint64_t horizon = fs.sequence;
    script("write a 0 100 C");
    const struct octo_fs_request sync = {.op = OCTO_FS_SYNC, .fd = (int)CALL(OPEN, .path = "a")};
    cr_assert_eq(simfs_execute(&fs, &sync, horizon), 0);
    (void)power_loss(0, 0, 1u << FS_LOST);
    cr_assert_str_eq(state_now(), "a=B100 ");
}

Test(files, a_failed_sync_may_evict_its_writes)
{
    begin(OCTO_FS_POSIX);
    script(A100 "write a 0 50 B; failed-sync a");
    cr_assert_str_eq(state_now(), "a=B50A50 ");
    script("write a 90 20 C; failed-sync a evict");
    cr_assert_str_eq(state_now(), "a=B50A50z10 ");
}

Test(files, old_changes_are_written_back)
{
    begin(OCTO_FS_POSIX);
    const int fd = (int)CALL(OPEN, .path = "a", .flags = OCTO_FS_O_CREATE);
    for (uint64_t i = 0; i < FS_CHANGES_MAX + 7; i++)
        cr_assert_eq(fill(fd, i, 1, 'A'), 1);
    (void)power_loss(0, 0, 1u << FS_LOST);
    cr_assert_str_eq(state_now(), "a=A7 ");
}

Test(files, a_call_without_memory_changes_nothing)
{
    for (size_t left = 0;; left += 64) {
        begin(OCTO_FS_POSIX);
        script(A100);
        pool.left = left;
        const int64_t written = step("write a 0 5000 B");
        const int64_t made = step("mkdir d");
        char expected[32];
        cr_assert((written == 5000 || written == -ENOMEM) && (made == 0 || made == -ENOMEM));
        (void)sprintf(expected, "a=%s %s", written > 0 ? "B5000" : "A100", made == 0 ? "d/ " : "");
        (void)power_loss(0, 0, 1u << FS_WHOLE);
        cr_assert_str_eq(state_now(), expected);
        if (written > 0 && made == 0)
            break;
    }
}
