/* A write-ahead log alone (shim/journal/journal.h), on a real directory: what it keeps over ends of
 * all kinds, and what it says when the disk does not. */
#include "shim/journal/journal.h"

#include "kernel/wal/record.h"

#include <criterion/criterion.h>
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static char directory[64];
static char why[512];

static void make(void)
{
    snprintf(directory, sizeof directory, "/var/tmp/octo-journal-XXXXXX");
    cr_assert_not_null(mkdtemp(directory));
}

/* Calls `act` with every file whose name begins so. */
static void each(const char *prefix, void (*act)(const char *path))
{
    DIR *stream = opendir(directory);
    cr_assert_not_null(stream);
    for (struct dirent *entry = readdir(stream); entry != NULL; entry = readdir(stream)) {
        char path[512];
        snprintf(path, sizeof path, "%s/%s", directory, entry->d_name);
        if (entry->d_name[0] != '.' && strncmp(entry->d_name, prefix, strlen(prefix)) == 0)
            act(path);
    }
    closedir(stream);
}

static void take_away(const char *path)
{
    cr_assert_eq(unlink(path), 0);
}

static void wipe(const char *path)
{
    static const uint8_t zeros[1 << 16];
    FILE *file = fopen(path, "r+b");
    cr_assert_not_null(file);
    cr_assert_eq(fwrite(zeros, 1, sizeof zeros, file), sizeof zeros);
    cr_assert_eq(fclose(file), 0);
}

static void clear(void)
{
    each("", take_away);
    cr_assert_eq(rmdir(directory), 0);
}

static struct octo_journal *opened(const struct octo_journal_options *options)
{
    struct octo_journal *journal;
    const enum octo_err err = octo_journal_open(directory, options, &journal, why, sizeof why);
    cr_assert_eq(err, OCTO_ERR_OK, "%s", why);
    return journal;
}

static enum octo_err refused(const struct octo_journal_options *options)
{
    struct octo_journal *journal;
    const enum octo_err err = octo_journal_open(directory, options, &journal, why, sizeof why);
    cr_assert_null(journal);
    cr_assert_neq(why[0], '\0');
    return err;
}

/* Record n is n + 1 bytes, all n. */
static void add(struct octo_journal *journal, uint64_t count)
{
    uint8_t bytes[1024];
    for (uint64_t i = 0; i < count; i++) {
        const uint64_t number = octo_journal_last(journal) + 1;
        memset(bytes, (int)(number & 0xff), sizeof bytes);
        cr_assert_eq(octo_journal_append(journal, bytes, (uint32_t)(number % 1000) + 1),
                     OCTO_ERR_OK);
        cr_assert_eq(octo_journal_last(journal), number);
    }
}

static void holds(const struct octo_journal *journal, uint64_t first, uint64_t last)
{
    struct octo_journal_record record;
    cr_assert_eq(octo_journal_first(journal), first);
    cr_assert_eq(octo_journal_last(journal), last);
    for (uint64_t number = first; number <= last; number++) {
        cr_assert(octo_journal_read(journal, number, &record));
        cr_assert_eq(record.size, number % 1000 + 1);
        for (uint32_t i = 0; i < record.size; i++)
            cr_assert_eq(record.bytes[i], number & 0xff);
    }
    cr_assert_not(octo_journal_read(journal, first - 1, &record));
    cr_assert_not(octo_journal_read(journal, last + 1, &record));
}

Test(journal, keeps_what_was_synced)
{
    make();
    struct octo_journal *journal = opened(NULL);
    holds(journal, 1, 0);
    cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
    for (uint32_t i = 0; i < 20; i++) {
        add(journal, i);
        cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
    }
    holds(journal, 1, 190);
    octo_journal_close(journal);
    journal = opened(NULL);
    holds(journal, 1, 190);
    add(journal, 10);
    octo_journal_close(journal); /* not synced: none of them need be there */
    journal = opened(NULL);
    holds(journal, 1, octo_journal_last(journal));
    cr_assert_geq(octo_journal_last(journal), 190);
    octo_journal_close(journal);
    clear();
}

Test(journal, begins_where_it_was_dropped)
{
    make();
    struct octo_journal *journal = opened(NULL);
    add(journal, 100);
    cr_assert_eq(octo_journal_drop(journal, 1), OCTO_ERR_RANGE); /* not synced yet */
    cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
    cr_assert_eq(octo_journal_drop(journal, 101), OCTO_ERR_RANGE);
    for (uint64_t number = 0; number <= 90; number += 10) {
        cr_assert_eq(octo_journal_drop(journal, number), OCTO_ERR_OK);
        holds(journal, number + 1, 100);
    }
    cr_assert_eq(octo_journal_drop(journal, 5), OCTO_ERR_OK); /* long gone */
    octo_journal_close(journal);
    journal = opened(NULL);
    holds(journal, 91, 100);
    cr_assert_eq(octo_journal_drop(journal, 100), OCTO_ERR_OK);
    octo_journal_close(journal);
    journal = opened(NULL);
    holds(journal, 101, 100);
    add(journal, 1);
    cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
    octo_journal_close(journal);
    journal = opened(NULL);
    holds(journal, 101, 101);
    octo_journal_close(journal);
    clear();
}

/* More than its memory goes through it, and the disk's space is used again. */
Test(journal, goes_on_for_ever)
{
    const struct octo_journal_options options = {
        .record_bytes_max = 1024, .memory_bytes = 8192, .records_max = 64};
    make();
    struct octo_journal *journal = opened(&options);
    uint8_t bytes[1025] = {1};
    cr_assert_eq(octo_journal_append(journal, bytes, 0), OCTO_ERR_RANGE);
    cr_assert_eq(octo_journal_append(journal, bytes, 1025), OCTO_ERR_RANGE);
    for (uint32_t round = 0; round < 100; round++) {
        enum octo_err err = OCTO_ERR_OK;
        while (err == OCTO_ERR_OK)
            err = octo_journal_append(journal, bytes, 1024);
        cr_assert_eq(err, OCTO_ERR_FULL);
        cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
        cr_assert_eq(octo_journal_drop(journal, octo_journal_last(journal)), OCTO_ERR_OK);
    }
    cr_assert_gt(octo_journal_last(journal), 600);
    octo_journal_close(journal);
    journal = opened(&options);
    cr_assert_gt(octo_journal_first(journal), 600);
    octo_journal_close(journal);
    clear();
}

Test(journal, mends_one_copy_and_tells_of_the_loss_of_both)
{
    const struct octo_journal_options after_loss = {.after_loss = true};
    make();
    struct octo_journal *journal = opened(NULL);
    add(journal, 20);
    cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
    cr_assert_eq(octo_journal_drop(journal, 10), OCTO_ERR_OK);
    octo_journal_close(journal);

    each("main", wipe);
    each("snapshot-0000000001", take_away);
    journal = opened(NULL);
    holds(journal, 11, 20);
    octo_journal_close(journal);

    each("main", wipe);
    each("recovery", wipe);
    cr_assert_eq(refused(NULL), OCTO_ERR_DAMAGED);
    cr_assert_eq(refused(NULL), OCTO_ERR_DAMAGED); /* looking does not make it well */
    journal = opened(&after_loss);
    holds(journal, 11, 10);
    add(journal, 3);
    cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
    octo_journal_close(journal);
    journal = opened(NULL);
    holds(journal, 11, 13);
    octo_journal_close(journal);
    clear();
}

static void shorten(const char *path)
{
    cr_assert_eq(truncate(path, 4 * 4096), 0);
}

Test(journal, tells_of_files_that_are_cut_short)
{
    const struct octo_journal_options after_loss = {.after_loss = true};
    make();
    struct octo_journal *journal = opened(NULL);
    for (uint32_t i = 0; i < 5; i++) {
        add(journal, 1);
        cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
    }
    octo_journal_close(journal);

    each("main", shorten);
    journal = opened(NULL);
    holds(journal, 1, 5);
    octo_journal_close(journal);

    each("main", shorten);
    each("recovery", shorten);
    cr_assert_eq(refused(NULL), OCTO_ERR_DAMAGED);
    cr_assert_eq(refused(NULL), OCTO_ERR_DAMAGED);
    journal = opened(&after_loss);
    const uint64_t left = octo_journal_last(journal);
    add(journal, 1);
    cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
    octo_journal_close(journal);
    journal = opened(NULL);
    holds(journal, 1, left + 1);
    octo_journal_close(journal);
    clear();
}

Test(journal, tells_of_a_last_segment_that_is_gone)
{
    static uint8_t bytes[1u << 20];
    const struct octo_journal_options after_loss = {.after_loss = true};
    make();
    struct octo_journal *journal = opened(NULL);
    for (uint32_t i = 0; i < 5; i++) {
        cr_assert_eq(octo_journal_append(journal, bytes, sizeof bytes), OCTO_ERR_OK);
        cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
    }
    octo_journal_close(journal);

    each("main-0000000002", take_away);
    each("recovery-0000000002", take_away);
    cr_assert_eq(refused(NULL), OCTO_ERR_DAMAGED);
    journal = opened(&after_loss);
    cr_assert_eq(octo_journal_last(journal), 3);
    add(journal, 1);
    cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
    octo_journal_close(journal);
    journal = opened(NULL);
    cr_assert_eq(octo_journal_last(journal), 4);
    octo_journal_close(journal);
    clear();
}

Test(journal, a_lowered_limit_loses_no_long_record)
{
    static uint8_t bytes[6u << 20];
    const struct octo_journal_options wide = {.record_bytes_max = sizeof bytes};
    const struct octo_journal_options lossy = {.after_loss = true};
    make();
    struct octo_journal *journal = opened(&wide);
    cr_assert_eq(octo_journal_append(journal, bytes, sizeof bytes), OCTO_ERR_OK);
    cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
    octo_journal_close(journal);
    const struct octo_journal_options *const later[] = {NULL, &lossy, &wide};
    for (uint32_t i = 0; i < 3; i++) {
        struct octo_journal_record record;
        journal = opened(later[i]);
        cr_assert_eq(octo_journal_last(journal), 1);
        cr_assert(octo_journal_read(journal, 1, &record));
        cr_assert(record.size == sizeof bytes && memcmp(record.bytes, bytes, sizeof bytes) == 0);
        if (later[i] != &wide)
            cr_assert_eq(octo_journal_append(journal, bytes, sizeof bytes), OCTO_ERR_RANGE);
        octo_journal_close(journal);
    }
    clear();
}

Test(journal, says_why_it_does_not_open)
{
    static const struct octo_journal_options wrong[] = {
        {.record_bytes_max = (64u << 20) + 1},
        {.record_bytes_max = 1000, .memory_bytes = 3999},
        {.memory_bytes = (1u << 30) + 1},
        {.records_max = (1u << 24) + 1},
    };
    const struct octo_journal_options small = {.records_max = 10};
    make();
    for (uint32_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++)
        cr_assert_eq(refused(&wrong[i]), OCTO_ERR_RANGE);
    struct octo_journal *journal = opened(NULL);
    add(journal, 11);
    cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
    cr_assert_eq(refused(NULL), OCTO_ERR_LOCKED);
    octo_journal_close(journal);
    cr_assert_eq(refused(&small), OCTO_ERR_FULL);
    journal = opened(NULL);
    holds(journal, 1, 11);
    octo_journal_close(journal);
    each("machine", take_away); /* now it looks like a node's */
    cr_assert_eq(refused(NULL), OCTO_ERR_IDENTITY);
    clear();
    snprintf(directory, sizeof directory, "/tmp/octo-no/such/place");
    cr_assert_eq(refused(NULL), OCTO_ERR_NOT_FOUND);
}

static uint8_t *file_start(const char *name, uint8_t bytes[4096], bool write)
{
    char path[512];

    snprintf(path, sizeof path, "%s/%s", directory, name);
    FILE *file = fopen(path, "r+b");
    cr_assert_not_null(file);
    cr_assert_geq(write ? fwrite(bytes, 1, 4096, file) : fread(bytes, 1, 4096, file), 64);
    cr_assert_eq(fclose(file), 0);
    return bytes;
}

Test(journal, of_a_later_release)
{
    uint8_t identity[4096], log[4096], vote[4096] = {0}, vote_after[4096] = {0};

    make();
    octo_journal_close(opened(NULL));
    file_start("identity", identity, false);
    file_start("vote", vote, false);
    file_start("main-0000000001", log, false)[4] = 3;
    octo_record_stamp(log,
                      octo_format_seed(octo_get_u64(identity + 16), octo_get_u32(identity + 24),
                                       OCTO_FILE_MAIN, octo_segment_place(1, 0)));
    file_start("main-0000000001", log, true);
    for (int attempt = 0; attempt < 2; attempt++) { /* Two boots would rewrite both pairs. */
        cr_assert_eq(refused(&(struct octo_journal_options){.after_loss = true}), OCTO_ERR_VERSION);
        cr_assert_not_null(strstr(why, "record version 3"), "%s", why);
    }
    cr_assert_arr_eq(file_start("vote", vote_after, false), vote, sizeof vote);
    clear();
}

Test(journal, syncs_nothing_into_removed_files)
{
    make();
    struct octo_journal *journal = opened(NULL);
    add(journal, 1);
    cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_OK);
    each("main", take_away);
    add(journal, 1);
    cr_assert_eq(octo_journal_sync(journal), OCTO_ERR_IO);
    octo_journal_close(journal);
    clear();
}

Test(journal, a_new_one_in_memory_needs_consent)
{
    snprintf(directory, sizeof directory, "/dev/shm/octo-journal-XXXXXX");
    cr_assert_not_null(mkdtemp(directory));
    cr_assert_eq(rmdir(directory), 0);
    cr_assert_eq(refused(NULL), OCTO_ERR_RANGE);
    cr_assert_not_null(strstr(why, "in memory"), "%s", why);
    cr_assert_neq(access(directory, F_OK), 0);
    octo_journal_close(opened(&(struct octo_journal_options){.allow_tmpfs = true}));
    octo_journal_close(opened(NULL));
    clear();
}
