#include "sim/main/report/known.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>

#define BLANKS          " \t\r"
#define WORD_BYTES      128u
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

/* ---- Limits ---------------------------------------------------------------------------------- */

/* Copies the next word of a limit, and advances *at. False: the limit has ended. */
static bool word_next(const char **at, char word[WORD_BYTES])
{
    *at += strspn(*at, BLANKS ",:");
    const size_t size = strcspn(*at, BLANKS ",:;");
    (void)snprintf(word, WORD_BYTES, "%.*s", (int)size, *at);
    *at += size;
    return size > 0;
}

/* Says whether a pattern matches a kind that has occurred or, if `faults` is NULL, any kind. */
static bool names_fault(const char *pattern, const uint64_t *faults)
{
    bool any = false;

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (faults != NULL && faults[fault] == 0)
            continue;
        any = faults != NULL;
        if (fnmatch(pattern, octo_fault_text(fault), 0) == 0)
            return true;
    }
    return !any && strcmp(pattern, SIM_KNOWN_NO_FAULT) == 0;
}

/* Any other text after a semicolon matches no run, so that the entry is reported as unused. */
static bool limits_hold(const char *at, const struct sim_known_run *run)
{
    char kind[WORD_BYTES], word[WORD_BYTES];
    bool holds = true;

    while (holds && *at++ == ';') {
        holds = false;
        (void)word_next(&at, kind);
        while (run != NULL && word_next(&at, word)) {
            if (strcmp(kind, "scenario") == 0)
                holds |= fnmatch(word, run->scenario, 0) == 0;
            else if (strcmp(kind, "faults") == 0)
                holds |= run->faults != NULL && names_fault(word, run->faults);
        }
    }
    return holds;
}

/* Finds a word of an entry that should name a kind of fault, but does not. */
static bool mistake_find(const char *at, char word[WORD_BYTES])
{
    while ((at = strchr(at, ';')) != NULL) {
        at++;
        const bool lists_faults = word_next(&at, word) && strcmp(word, "faults") == 0;
        while (lists_faults && word_next(&at, word)) {
            if (!names_fault(word, NULL))
                return true;
        }
    }
    return false;
}

/* ---- Entries --------------------------------------------------------------------------------- */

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
    for (struct sim_known_entry entry = {.line = 0}; entry_next(known, &entry);) {
        char word[WORD_BYTES];
        if (!mistake_find(entry.text, word))
            continue;
        (void)snprintf(
            error, SIM_KNOWN_ERROR_BYTES,
            "%.300s:%u: faults wants kinds of fault as reports name them, or none, not '%.60s'",
            path, entry.line, word);
        return false;
    }
    return true;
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

void sim_signature_oldest(const char *former, char oldest[OCTO_SIGNATURE_BYTES])
{
    const bool is_exit = fnmatch("crash: * on * @(exits with status|dies of) * after *", former,
                                 FNM_EXTMATCH) == 0 &&
                         strstr(former, " at <") == NULL;
    const char *const end = is_exit ? strstr(former, " after ") : NULL;

    (void)snprintf(oldest, OCTO_SIGNATURE_BYTES, "%.*s",
                   (int)(end != NULL ? (size_t)(end - former) : strlen(former)), former);
}

static bool pattern_matches(const char *pattern, const char *signature)
{
    return fnmatch(pattern, signature, 0) == 0 || sim_signatures_equal(pattern, signature);
}

static bool matches(const char *entry, const char *signature, const struct sim_known_run *run)
{
    const char *const limits = strchr(entry, ';');
    char text[SIM_PLAIN_BYTES];

    if (limits == NULL && run != NULL)
        return pattern_matches(entry, signature);
    if (limits == NULL) {
        sim_signature_oldest(signature, text);
        return pattern_matches(entry, signature) || pattern_matches(entry, text);
    }
    int size = (int)(limits - entry);
    while (size > 0 && strchr(BLANKS, entry[size - 1]) != NULL)
        size--;
    return (size_t)snprintf(text, sizeof text, "%.*s", size, entry) < sizeof text &&
           pattern_matches(text, signature) && limits_hold(limits, run);
}

bool sim_known_lists(const struct sim_known *known, const char *signature,
                     const struct sim_known_run *run)
{
    for (struct sim_known_entry entry = {.line = 0}; entry_next(known, &entry);) {
        if (matches(entry.text, signature, run))
            return true;
    }
    return false;
}

bool sim_known_use(struct sim_known *known, const char *signature, const struct sim_known_run *run)
{
    bool listed = false;

    for (struct sim_known_entry entry = {.line = 0}; entry_next(known, &entry);) {
        const size_t at = (size_t)(entry.text - known->text);
        if (!matches(entry.text, signature, run))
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
