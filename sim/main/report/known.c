#include "sim/main/report/known.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>

#define BLANKS          " \t\r"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/* Ends each line with '\0', and removes the blanks around it. */
static void lines_split(struct sim_known *known)
{
    const char *line = known->text + (strncmp(known->text, BYTE_ORDER_MARK, 3) == 0 ? 3 : 0);

    for (bool last = false; !last;) {
        line += strspn(line, BLANKS);
        const size_t whole = strcspn(line, "\n");
        size_t size = whole;
        last = line[whole] == '\0';
        while (size > 0 && strchr(BLANKS, line[size - 1]) != NULL)
            size--;
        memmove(known->text + known->size, line, size);
        known->text[known->size + size] = '\0';
        known->size += (uint32_t)size + 1;
        line += whole + 1;
    }
}

bool sim_known_read(struct sim_known *known, const char *path, char error[SIM_KNOWN_ERROR_BYTES])
{
    memset(known, 0, sizeof *known);
    FILE *const file = fopen(path, "r");
    const size_t size = file != NULL ? fread(known->text, 1, sizeof known->text, file) : 0;
    const int problem = file == NULL || ferror(file) != 0 ? errno : 0;
    if (file != NULL)
        (void)fclose(file);
    if (problem != 0) {
        (void)snprintf(error, SIM_KNOWN_ERROR_BYTES, "cannot read the known failures '%.300s': %s",
                       path, strerror(problem));
        return false;
    }
    if (size == sizeof known->text || memchr(known->text, '\0', size) != NULL) {
        (void)snprintf(error, SIM_KNOWN_ERROR_BYTES,
                       "--known wants a text file of less than 64 KiB, not '%.300s'", path);
        return false;
    }
    lines_split(known);
    return true;
}

static bool entry_next(const struct sim_known *known, struct sim_known_entry *entry)
{
    while (entry->next < known->size) {
        entry->text = known->text + entry->next;
        entry->next += (uint32_t)strlen(entry->text) + 1;
        entry->line++;
        if (entry->text[0] != '\0' && entry->text[0] != '#')
            return true;
    }
    return false;
}

/* "at <pay+0x4c from apply+0x10>" becomes "at <pay from apply>". */
void sim_signature_plain(const char *text, char out[SIM_PLAIN_BYTES])
{
    const char *const site = strstr(text, " at <");
    size_t used = 0;

    while (*text != '\0' && used + 1 < SIM_PLAIN_BYTES) {
        if (site != NULL && text > site && strncmp(text, "+0x", 3) == 0)
            text += 3 + strspn(text + 3, "0123456789abcdef");
        else
            out[used++] = *text++;
    }
    out[used] = '\0';
}

bool sim_signatures_equal(const char *a, const char *b)
{
    char plain_a[SIM_PLAIN_BYTES], plain_b[SIM_PLAIN_BYTES];

    sim_signature_plain(a, plain_a);
    sim_signature_plain(b, plain_b);
    return strcmp(plain_a, plain_b) == 0;
}

static bool matches(const char *pattern, const char *signature)
{
    return fnmatch(pattern, signature, 0) == 0 || sim_signatures_equal(pattern, signature);
}

bool sim_known_lists(const struct sim_known *known, const char *signature)
{
    for (struct sim_known_entry entry = {.line = 0}; entry_next(known, &entry);) {
        if (matches(entry.text, signature))
            return true;
    }
    return false;
}

bool sim_known_use(struct sim_known *known, const char *signature)
{
    bool listed = false;

    for (struct sim_known_entry entry = {.line = 0}; entry_next(known, &entry);) {
        const size_t at = (size_t)(entry.text - known->text);
        if (!matches(entry.text, signature))
            continue;
        known->used[at / 8] |= (uint8_t)(1u << at % 8);
        listed = true;
    }
    return listed;
}

bool sim_known_next_unused(const struct sim_known *known, struct sim_known_entry *entry)
{
    while (entry_next(known, entry)) {
        const size_t at = (size_t)(entry->text - known->text);
        if ((known->used[at / 8] >> at % 8 & 1) == 0)
            return true;
    }
    return false;
}
