/* A file of settings, as octod and scenarios read it: any bytes give settings, or one line that
 * says what is wrong. */
#include "fuzz/replay.h"
#include "tools/octod/settings.h"

#include <stdlib.h>

static void entry_check(const struct entry *entry)
{
    octo_assert(memchr(entry->section, 0, sizeof entry->section) != NULL);
    octo_assert(memchr(entry->key, 0, sizeof entry->key) != NULL);
    octo_assert(memchr(entry->value, 0, sizeof entry->value) != NULL);
    for (const char *at = entry->value; *at != '\0'; at++)
        octo_assert((unsigned char)*at >= 32);
    octo_assert(entry->line > 0);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    static struct settings settings;
    static char error[ENTRIES_ERROR_BYTES];
    struct entries *entries = &settings.entries;
    const struct command command = {.name = "fuzz",
                                    .usage = "",
                                    .about = "",
                                    .flags = settings_flags,
                                    .flag_count = settings_flag_count};
    char *text = malloc(size + 1); /* of its own, so that a read beyond its end is seen */

    octo_assert(text != NULL);
    if (size > 0)
        memcpy(text, bytes, size);
    memset(&settings, 0, sizeof settings);
    memset(error, 0, sizeof error);
    entries->file = "file";
    entries->what = "configuration";
    entries->error = error;
    const bool good = entries_read(entries, text, size);
    free(text);
    octo_assert(good || strncmp(error, "file:", 5) == 0);
    octo_assert(memchr(error, 0, sizeof error) != NULL);
    octo_assert(entries->count <= ENTRIES_MAX);
    for (uint32_t i = 0; i < entries->count; i++)
        entry_check(&entries->items[i]);
    if (!good || !command_settle(&command, entries, &settings))
        return 0;
    octo_assert(settings.node_id <= OCTO_NODE_ID_MAX);
    octo_assert(settings.memory_bytes <= OCTO_ALLOCATOR_BYTES_MAX);
    return 0;
}

void fuzz_seeds(const char *directory)
{
    SEED_TEXT(directory, "node",
              "cluster-id: 7411\nnode-id: 1\ndirectory: /var/lib/octo\n"
              "memory-bytes: 64MiB\nrequest-timeout: 10s\nlog-level: info\n"
              "nodes:\n  1: 10.0.0.1:7101\n  2: \"[::1]:7101\"\n");
    SEED_TEXT(directory, "out-of-range", "node-id: 16\n");
    SEED_TEXT(directory, "marked", "\xef\xbb\xbfnode-id: 2\r\n");
    SEED_TEXT(directory, "wide", "\xff\xfen\0:\0 \0001\0\n\0");
    SEED_TEXT(directory, "anchor", "a: &b c\n");
    SEED_TEXT(directory, "merge", "x-a: &a {1: &b c}\nnodes: {<<: [*a, {2: *b}], 1: d}\n");
    SEED_TEXT(directory, "twice", "a:\n  b: 1\n  b: 2\n");
    SEED_TEXT(directory, "control", "x: \"\\x01\"\n");
}
