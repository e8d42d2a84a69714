/* The model of a file system: its calls, its limits, and what holds for every history.
 * tests/files/litmus.txt has what each profile allows and forbids. */
#include "tests/files/script.h"

#include <criterion/criterion.h>

#define A100     "write a 0 100 A; sync a; dirsync .; "
#define PROFILES (OCTO_FS_ANY - OCTO_FS_POSIX)

/* ---- Random histories ------------------------------------------------------------------------ */

static void random_step(uint64_t bits)
{
    static const char *const paths[] = {"a", "b", "d", "d/a", "d/b", "e", "e/a", "."};
    static const char *const verbs[] = {"write", "write",    "write",  "write",       "truncate",
                                        "sync",  "rename",   "rename", "unlink",      "mkdir",
                                        "rmdir", "dirsync",  "create", "dsync-write", "datasync",
                                        "punch", "allocate", "link"};
    const char *const verb = verbs[bits % (sizeof verbs / sizeof verbs[0])];
    const char *const path = paths[bits >> 8 & 7];
    const unsigned mask = (bits >> 56 & 1) != 0 ? 8191 : 1023;
    char text[64];

    if (strcmp(verb, "rename") == 0 || strcmp(verb, "link") == 0)
        (void)sprintf(text, "%s %s %s", verb, path, paths[bits >> 12 & 7]);
    else
        (void)sprintf(text, "%s %s %u %u %c", verb, path, (unsigned)(bits >> 16) & mask,
                      (unsigned)(bits >> 32) & mask, 'A' + (int)(bits >> 48 & 3));
    /* A write would be two changes if it created its file, and a punch is up to three. */
    if (strcmp(verb, "punch") == 0 && fs.rules.in_order)
        return;
    if (strstr(verb, "write") == NULL || CALL(STAT, .path = path) >= 0)
        (void)step(text);
}

#define HISTORY_STEPS 60u

Test(files, if_all_changes_survive_nothing_changes)
{
    for (uint64_t seed = 0; seed < 700; seed++) {
        char before[STATE_BYTES];
        begin((enum octo_fs_profile)(OCTO_FS_POSIX + seed % PROFILES));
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
    for (enum octo_fs_profile profile = OCTO_FS_POSIX; profile < OCTO_FS_ANY; profile++) {
        size_t used = 0;
        begin(profile);
        script("write keep 0 700 D; sync keep; dirsync .");
        for (uint64_t round = 0; round < 400; round++) {
            for (uint64_t i = 0; i < HISTORY_STEPS; i++)
                random_step(octo_mix(round << 16 | i));
            (void)power_loss(octo_mix(round), round, UINT32_MAX);
            cr_assert_not_null(strstr(state_now(), "keep=D700 "));
            used = round == 100 ? arena.used : used;
        }
        cr_assert_lt(arena.used, 2 * used, "memory is not reused");
    }
}

/* Writes what "a" holds, or "" if it is no file. */
static void content_of_a(char state[STATE_BYTES])
{
    state[0] = '\0';
    if (CALL(STAT, .path = "a") >= 0)
        describe_file("a", state);
}

/* This needs the syncs of parts, which leave earlier changes behind, to fit together. */
Test(files, a_sync_makes_the_whole_content_durable_after_any_history)
{
    static char before[STATE_BYTES], after[STATE_BYTES];

    for (uint64_t seed = 0; seed < 1400; seed++) {
        begin((enum octo_fs_profile)(OCTO_FS_POSIX + seed % PROFILES));
        for (uint64_t i = 0; i < HISTORY_STEPS; i++)
            random_step(octo_mix(seed << 16 | i) & ~(uint64_t)0x600);
        (void)step("sync a");
        script("dirsync .");
        content_of_a(before);
        (void)power_loss(octo_mix(seed), seed, UINT32_MAX);
        content_of_a(after);
        cr_assert_str_eq(after, before, "seed %u", (unsigned)seed);
    }
}

static void lose_one(void *context, struct fs_change *change, uint32_t outcomes)
{
    const bool chosen = change->sequence == *(const uint64_t *)context;

    (void)outcomes;
    change->outcome = chosen ? FS_LOST : FS_WHOLE;
    change->cause = chosen ? FS_CHOSEN : FS_BY_DEFAULT;
}

Test(files, a_chosen_loss_takes_along_what_depends_on_it)
{
    static const char *const states[] = {
        [OCTO_FS_POSIX] = "a=B100 c= ", [OCTO_FS_EXT4] = "a=B100 ", [OCTO_FS_PREFIX] = "a=A100 "};

    for (enum octo_fs_profile profile = OCTO_FS_POSIX; profile <= OCTO_FS_PREFIX; profile++) {
        if (states[profile] == NULL)
            continue;
        begin(profile);
        script(A100);
        uint64_t creation = fs.sequence;
        script("create b; create c; write a 0 100 B");
        simfs_power_loss(&fs, &(struct fs_judge){&creation, lose_one, report});
        cr_expect_str_eq(state_now(), states[profile]);
    }
}

Test(files, ext4_commits_the_data_of_a_replacement_with_its_name)
{
    for (uint64_t seconds = 9; seconds <= 10; seconds++) {
        uint64_t whole = 0, combinations = 1;
        for (uint64_t choice = 0; choice < combinations; choice++) {
            begin(OCTO_FS_EXT4);
            script(A100 "write b 0 200 B; rename b a; dirsync .");
            char cached[STATE_BYTES];
            memcpy(cached, state_now(), sizeof cached);
            simfs_advance(&fs, seconds * OCTO_SECOND);
            combinations = power_loss(choice, 0, UINT32_MAX);
            whole += strcmp(state_now(), cached) == 0;
        }
        cr_expect_eq(whole == combinations, seconds == 10);
    }
}

/* Whether every power loss leaves the rewritten file whole. The rewrite is at time 0. */
static bool rewrite_survives(enum octo_fs_profile profile, bool closes, uint64_t seconds)
{
    bool whole = true;

    for (uint64_t choice = 0, combinations = 1; choice < combinations; choice++) {
        begin(profile);
        script(A100);
        const int fd = (int)CALL(OPEN, .path = "a", .flags = OCTO_FS_O_TRUNCATE);
        cr_assert_eq(CALL(WRITE, .fd = fd, .data = "BBB", .size = 3), 3);
        if (closes)
            cr_assert_eq(CALL(CLOSE, .fd = fd), 0);
        simfs_advance(&fs, seconds * OCTO_SECOND);
        combinations = power_loss(choice, 0, UINT32_MAX);
        whole &= strcmp(state_now(), "a=B3 ") == 0;
    }
    return whole;
}

Test(files, a_file_that_is_emptied_and_closed_is_durable_with_the_next_commit)
{
    for (enum octo_fs_profile profile = OCTO_FS_POSIX; profile < OCTO_FS_ANY; profile++) {
        const uint64_t seconds = simfs_rules(profile).commit_seconds;
        if (seconds == 0) {
            cr_expect_not(rewrite_survives(profile, true, 1000));
            continue;
        }
        cr_expect(rewrite_survives(profile, true, seconds));
        cr_expect_not(rewrite_survives(profile, true, seconds - 1));
        cr_expect_not(rewrite_survives(profile, false, seconds));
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
        {"truncate a 9999999999999", EFBIG},
        {"allocate a 9999999999999 1", EFBIG},
        {"punch a 0 0", EINVAL},
        {"link d x", EPERM},
        {"link a d/b", EEXIST},
        {"symlink x a", EEXIST},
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

Test(files, symbolic_links_are_followed_except_at_the_end_of_a_name)
{
    char text[8] = "";

    begin(OCTO_FS_POSIX);
    script("mkdir d; mkdir e; write d/a 0 5 A; symlink ../d e/up; symlink /e/up/a l; symlink loop "
           "loop");
    cr_assert_eq(CALL(STAT, .path = "l"), 5);
    cr_assert_eq(CALL(STAT, .path = "e/up/a"), 5);
    cr_assert_eq(CALL(STAT, .path = "e/up/../a"), -EINVAL);
    cr_assert_eq(CALL(STAT, .path = "l/x"), -ENOTDIR);
    cr_assert_eq(CALL(STAT, .path = "loop"), -ELOOP);
    cr_assert_eq(CALL(READLINK, .path = "l", .buffer = text, .size = 4), 4);
    cr_assert_str_eq(text, "/e/u");
    cr_assert_eq(CALL(READLINK, .path = "d/a", .buffer = text, .size = 4), -EINVAL);
    cr_assert_eq(step("rmdir e/up"), -ENOTDIR);
    script("unlink loop; unlink d/a");
    cr_assert_eq(CALL(OPEN, .path = "l", .flags = OCTO_FS_O_CREATE | OCTO_FS_O_EXCLUSIVE), -EEXIST);
    script("write l 0 2 B; rename l m");
    cr_assert_str_eq(state_now(), "d/ d/a=B2 e/ e/up->../d m->/e/up/a ");
}

Test(files, append_mode_ignores_the_offset)
{
    begin(OCTO_FS_POSIX);
    script(A100);
    const int fd = (int)CALL(OPEN, .path = "a", .flags = OCTO_FS_O_APPEND | OCTO_FS_O_SYNC);
    cr_assert_eq(fill(fd, 0, 1000, 'B'), 1000);
    cr_assert_eq(fill(fd, 7, 5, 'C'), 5);
    (void)power_loss(0, 0, 1u << FS_LOST);
    cr_assert_str_eq(state_now(), "a=A100B1000C5 ");
}

Test(files, a_sparse_file_costs_what_was_written)
{
    char bytes[4];

    begin(OCTO_FS_EXT4);
    script("write a 900000000000 3 A; allocate a 0 800000000000; sync a; truncate a 1099511627776");
    (void)power_loss(0, 0, 1u << FS_WHOLE);
    const int fd = (int)CALL(OPEN, .path = "a");
    cr_assert_eq(CALL(SIZE, .fd = fd), 1ll << 40);
    cr_assert_eq(CALL(READ, .fd = fd, .buffer = bytes, .size = 4, .offset = 899999999999), 4);
    cr_assert_arr_eq(bytes, "\0AAA", 4);
    for (uint64_t i = 0; i < 1000; i++) {
        cr_assert_eq(fill(fd, i << 30, 1, 'B'), 1);
        cr_assert_eq(CALL(PUNCH, .fd = fd, .offset = i << 30, .size = 4096), 0);
        cr_assert_eq(CALL(SYNC, .fd = fd), 0);
    }
    cr_assert_lt(arena.used, 100000);
}

/* Returns how many bytes of a write fit on a full disk. */
static uint64_t fitting(uint64_t offset, size_t size)
{
    const int fd = (int)CALL(OPEN, .path = "a");
    const struct octo_fs_request write = {
        .op = OCTO_FS_WRITE, .fd = fd, .offset = offset, .size = size};
    const struct fs_operation operation = simfs_operation(&fs, &write);
    uint64_t fits;

    return simfs_needs_space(&fs, &operation, &fits) ? fits : size;
}

Test(files, holes_need_space_unless_it_is_reserved)
{
    begin(OCTO_FS_POSIX);
    script(A100);
    cr_assert_eq(fitting(50, 9000), 50);
    begin(OCTO_FS_BTRFS);
    script(A100 "allocate a 0 8192");
    cr_assert_eq(fitting(0, 1), 0);
    cr_assert_eq(fitting(4096, 9000), 4096);
    begin(OCTO_FS_EXT4);
    script(A100 "truncate a 100000");
    cr_assert_eq(fitting(50, 9000), 4046);
    script("allocate a 4096 20000; sync a; punch a 12288 4096");
    cr_assert_eq(fitting(0, 30000), 12288);
    script("allocate a 0 30000");
    (void)power_loss(0, 0, 1u << FS_LOST);
    cr_assert_eq(fitting(0, 30000), 24576);
}

Test(files, an_unreadable_sector_is_mended_by_a_write_of_all_of_it)
{
    char bytes[2048];

    begin(OCTO_FS_EXT4);
    script("write a 0 2048 A; sync a");
    int fd = (int)CALL(OPEN, .path = "a");
    memset(simfs_page(&simfs_file(&fs, fd)->content, 0)->unreadable, 1 << 1, 2);
    cr_assert_eq(CALL(READ, .fd = fd, .buffer = bytes, .size = 2048), 512);
    cr_assert_eq(CALL(READ, .fd = fd, .buffer = bytes, .size = 9, .offset = 600), -EIO);
    cr_assert_eq(fill(fd, 512, 100, 'B'), -EIO);
    cr_assert_eq(fill(fd, 512, 512, 'B'), 512);
    cr_assert_str_eq(state_now(), "a=A512B512A1024 ");
    (void)power_loss(0, 0, 1u << FS_LOST);
    fd = (int)CALL(OPEN, .path = "a");
    cr_assert_eq(CALL(READ, .fd = fd, .buffer = bytes, .size = 2048), 512);
}

/* ---- Failed syncs ---------------------------------------------------------------------------- */

Test(files, the_pages_of_a_failed_sync_stay_readable_until_they_are_evicted)
{
    begin(OCTO_FS_POSIX);
    script(A100 "write a 0 50 B; write a 90 20 C; failed-sync a; sync a");
    cr_assert_str_eq(state_now(), "a=B50A40C20 ");
    script("evict a");
    cr_assert_str_eq(state_now(), "a=A100z10 ");
    script("truncate a 0; write a 0 50 B; failed-sync a; evict a");
    cr_assert_str_eq(state_now(), "a=z50 ");
}

Test(files, a_failed_sync_may_write_any_pages_but_not_all)
{
    uint32_t seen = 0;

    for (unsigned seed = 0; seed < 100; seed++) {
        char text[32], byte;
        uint32_t written = 0;
        begin(OCTO_FS_EXT4);
        (void)sprintf(text, "partial-sync a %u", seed);
        script("write a 0 12288 A; sync a; write a 0 12288 B");
        script(text);
        script("sync a");
        (void)power_loss(0, 0, 1u << FS_WHOLE);
        const int fd = (int)CALL(OPEN, .path = "a");
        for (uint64_t i = 0; i < 3; i++) {
            cr_assert_eq(CALL(READ, .fd = fd, .buffer = &byte, .size = 1, .offset = 4096 * i), 1);
            written |= (uint32_t)(byte == 'B') << i;
        }
        seen |= 1u << written;
    }
    cr_assert_eq(seen, 0x7f);
}

Test(files, a_write_makes_all_of_a_failed_page_dirty_again)
{
    begin(OCTO_FS_EXT4);
    script(A100 "write a 0 50 B; failed-sync a; write a 90 10 C; sync a");
    (void)power_loss(0, 0, 1u << FS_LOST);
    cr_assert_str_eq(state_now(), "a=B50A40C10 ");
}

Test(files, each_descriptor_reports_a_failed_sync_once)
{
    begin(OCTO_FS_EXT4);
    script(A100 "write a 0 50 B");
    const int early = (int)CALL(OPEN, .path = "a");
    cr_assert(simfs_sync_fails(&fs, simfs_file(&fs, early), true, 0));
    const int late = (int)CALL(OPEN, .path = "a");
    cr_assert_eq(CALL(SYNC, .fd = late), -EIO);
    cr_assert_eq(CALL(SYNC, .fd = late), 0);
    cr_assert_eq(step("sync a"), 0);
    cr_assert_eq(CALL(DATASYNC, .fd = early), -EIO);
    cr_assert_eq(CALL(SYNC, .fd = early), 0);
}

/* ---- Limits ---------------------------------------------------------------------------------- */

Test(files, many_changes_stay_unsynced)
{
    begin(OCTO_FS_POSIX);
    const int fd = (int)CALL(OPEN, .path = "a", .flags = OCTO_FS_O_CREATE);
    for (uint64_t i = 0; i < 20000; i++)
        cr_assert_eq(fill(fd, i, 1, 'A'), 1);
    cr_assert_eq(fs.written_back, 0);
    cr_assert_eq(fs.all.count, 20001);
}

Test(files, the_limit_is_counted_and_spares_names_and_small_files)
{
    begin(OCTO_FS_POSIX);
    script(A100 "write a 0 100 B");
    fs.unsynced_bytes_max = 100000;
    for (uint32_t i = 0; i < 100; i++)
        script("write t 0 9000 C; unlink t; dirsync .");
    cr_assert_eq(fs.written_back, 0, "a deleted file cannot matter");
    for (uint32_t i = 0; i < 100; i++)
        script("write large 0 9000 C");
    cr_assert_gt(fs.written_back, 0);
    (void)power_loss(0, 0, 1u << FS_LOST);
    cr_assert_str_eq(state_now(), "a=A100 ");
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
