#include "sim/run/known/known.h"

#include "common/text_file/text_file.h"
#include "common/text/text.h"
#include "sim/base/host_memory.h"
#include "sim/results/avoided.h"

#include <errno.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#define BLANKS     " \t\r"
#define AVOID      "avoid"
#define WORD_BYTES 128u

/* Ends each line with '\0', and removes the blanks around it. */
static void lines_split(struct sim_known *known, const char *line)
{
    for (bool last = false; !last;) {
        line += strspn(line, " \t");
        const size_t whole = strcspn(line, "\r\n");
        size_t size = whole;
        last = line[whole] == '\0';
        while (size > 0 && strchr(BLANKS, line[size - 1]) != NULL)
            size--;
        memmove(known->text + known->size, line, size);
        known->text[known->size + size] = '\0';
        known->size += (uint32_t)size + 1;
        line += whole + 1 + (line[whole] == '\r' && line[whole + 1] == '\n');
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

/* ---- Plans to avoid -------------------------------------------------------------------------- */

/* Returns the size of an entry's text up to its limits, without blanks at its end. */
static int head_size(const char *text)
{
    int size = (int)strcspn(text, ";");

    while (size > 0 && strchr(BLANKS, text[size - 1]) != NULL)
        size--;
    return size;
}

static const char *plan_name(const struct sim_known_entry *entry)
{
    return entry->text + strlen(AVOID) + strspn(entry->text + strlen(AVOID), BLANKS);
}

static bool plan_path(const char *file, const struct sim_known_entry *entry, char whole[PATH_MAX])
{
    const char *const name = plan_name(entry);
    const char *const slash = name[0] != '/' ? strrchr(file, '/') : NULL;
    const int size = head_size(name), folder = slash != NULL ? (int)(slash - file) + 1 : 0;

    return size > 0 &&
           (size_t)snprintf(whole, PATH_MAX, "%.*s%.*s", folder, file, size, name) < PATH_MAX;
}

static bool plan_add(struct sim_known *known, const char *path, const struct sim_known_entry *entry,
                     char error[SIM_KNOWN_ERROR_BYTES])
{
    const char *const name = plan_name(entry);
    const int size = head_size(name);
    char whole[PATH_MAX], why[OCTO_PLAN_ERROR_BYTES] = "expected the path of a minimized plan";
    struct stat status;

    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode)) {
        (void)snprintf(why, sizeof why, "replay commands need this line in a regular file");
    } else if (known->plan_count == AVOIDANCES_MAX) {
        (void)snprintf(why, sizeof why, "a file has at most %u such lines", AVOIDANCES_MAX);
    } else if (plan_path(path, entry, whole) &&
               sim_known_plan_read(&known->plans[known->plan_count], whole, why)) {
        known->plans[known->plan_count++].line = entry->line;
        return true;
    }
    (void)snprintf(error, SIM_KNOWN_ERROR_BYTES, "%.120s:%u: cannot avoid '%.*s': %s", path,
                   entry->line, size < 100 ? size : 100, name, why);
    return false;
}

static const struct sim_known_plan *plan_of(const struct sim_known *known,
                                            const struct sim_known_entry *entry)
{
    for (uint32_t i = 0; i < known->plan_count; i++) {
        if (known->plans[i].line == entry->line)
            return &known->plans[i];
    }
    return NULL;
}

/* A run's faults are not known in advance, so only the limits `scenario` count. */
static bool plan_applies(const struct sim_known_plan *plan, const char *at, const char *scenario)
{
    char word[WORD_BYTES];
    bool limited = false, holds = true;

    while (holds && (at = strchr(at, ';')) != NULL) {
        at++;
        if (!word_next(&at, word) || strcmp(word, "scenario") != 0)
            continue;
        limited = true;
        for (holds = false; word_next(&at, word);)
            holds |= fnmatch(word, scenario, 0) == 0;
    }
    return limited ? holds : strcmp(plan->scenario, scenario) == 0;
}

/* A run without a fault like the one that the plan needs has met another defect, or another way to
 * it. This returns the limit that says so. Runs do not count actions and the like as faults. */
static const char *limit_implied(const struct avoidance *rule)
{
#define CLASS_LIMIT(id, words, limit) \
    [FAULT_CLASS_##id] = sizeof(limit) > 1 ? "; faults " limit : "",
    static const char *const limits[] = {FAULT_CLASSES(CLASS_LIMIT)};
    const bool loses_power = rule->rule == AVOID_LOSS || rule->rule == AVOID_OPERATION;

    return limits[loses_power ? FAULT_CLASS_POWER_LOSS : rule->fault];
}

static bool limits_faults(const char *at)
{
    char word[WORD_BYTES];

    while ((at = strchr(at, ';')) != NULL) {
        at++;
        if (word_next(&at, word) && strcmp(word, "faults") == 0)
            return true;
    }
    return false;
}

static void rules_give(const struct sim_known *known, const char *path,
                       struct octo_scenario *scenario, bool applied[AVOIDANCES_MAX])
{
    struct avoidances *avoided = NULL;

    for (struct sim_known_entry entry = {.line = 0}; entry_next(known, &entry);) {
        const struct sim_known_plan *const plan = plan_of(known, &entry);
        if (plan == NULL || !plan_applies(plan, entry.text, scenario->name))
            continue;
        if (avoided == NULL) {
            avoided = calloc(1, sizeof *avoided);
            host_memory_require(avoided != NULL);
            octo_assert(avoided != NULL);
            avoided->path = path;
            programs_derive(&scenario->options)->avoided = avoided;
        }
        avoided->items[avoided->count++] = plan->rule;
        applied[plan - known->plans] = true;
    }
}

bool sim_known_plan_path(const struct sim_known *known, uint32_t index, const char *file,
                         const char *scenario, char path[PATH_MAX])
{
    for (struct sim_known_entry entry = {.line = 0}; entry_next(known, &entry);) {
        if (entry.line == known->plans[index].line)
            return plan_applies(&known->plans[index], entry.text, scenario) &&
                   plan_path(file, &entry, path);
    }
    return false;
}

void sim_known_avoid(const struct sim_known *known, const char *path,
                     struct octo_scenario *scenarios, uint32_t count, const char *teller)
{
    bool applied[AVOIDANCES_MAX] = {false};
    char text[AVOIDANCE_TEXT_BYTES];

    for (uint32_t i = 0; i < count; i++) {
        if (programs_of(&scenarios[i].options) != NULL)
            rules_give(known, path, &scenarios[i], applied);
    }
    for (uint32_t i = 0; teller != NULL && i < known->plan_count; i++) {
        const struct avoidance *const rule = &known->plans[i].rule;
        if (applied[i])
            octo_complain_as(teller, "note: most seeds avoid %s: %s", rule->name,
                             avoidance_text(rule, text));
        else
            octo_complain_as(teller,
                             "note: no seed avoids %s, which is for another scenario; "
                             "'; scenario NAMES' at the end of its line names others",
                             rule->name);
    }
}

/* ---- Entries --------------------------------------------------------------------------------- */

/* A test runner ends with the same words whichever test has failed. */
static bool is_closing_words(const char *entry)
{
    static const char *const starts[] = {
        "always: the test on *: ", "always: the command 'check' on *: ", "\\*"};
    static const char *const words[] = {
        "Ran all test suites*",
        "at *(node:internal/*",
        "Duration *(transform *",
        "Errors while running CTest*",
        "Use ?--rerun-failed*",
        "?(\\\\)\\[ERROR*\\[Help *",
        "BUILD FAIL@(ED|URE)*",
        "# actionable task*",
        "*(=)*( )# @(failed|error|errors)?(, *) in #*",
        "test result: FAILED*",
        "FAILED (*=#*",
    };
    char head[SIM_PLAIN_BYTES], pattern[2 * WORD_BYTES];
    bool is = false;

    (void)snprintf(head, sizeof head, "%.*s", head_size(entry), entry);
    for (size_t i = 0; i < sizeof starts / sizeof starts[0]; i++) {
        for (size_t k = 0; k < sizeof words / sizeof words[0]; k++) {
            (void)snprintf(pattern, sizeof pattern, "%s*( )%s", starts[i], words[k]);
            is |= fnmatch(pattern, head, FNM_EXTMATCH) == 0;
        }
    }
    return is || fnmatch("always: the test on * status #: *( )@(FAIL|})", head, FNM_EXTMATCH) == 0;
}

bool sim_known_read(struct sim_known *known, const char *path, char error[SIM_KNOWN_ERROR_BYTES])
{
    size_t size;
    char *const text = octo_text_read(path, sizeof known->text - 1, &size);
    const bool is_text = text != NULL && strlen(text) == size;

    memset(known, 0, sizeof *known);
    if (is_text)
        lines_split(known, text);
    else if (text == NULL && errno != EFBIG)
        (void)snprintf(error, SIM_KNOWN_ERROR_BYTES, "cannot read the known failures '%.300s': %s",
                       path, octo_text_error(errno));
    else
        (void)snprintf(error, SIM_KNOWN_ERROR_BYTES,
                       "--known needs a text file of less than 64 KiB, not '%.300s'", path);
    free(text);
    if (!is_text)
        return false;
    for (struct sim_known_entry entry = {.line = 0}; entry_next(known, &entry);) {
        char word[WORD_BYTES];
        if (strcspn(entry.text, BLANKS ";") == strlen(AVOID) &&
            strncmp(entry.text, AVOID, strlen(AVOID)) == 0 && !plan_add(known, path, &entry, error))
            return false;
        if (is_closing_words(entry.text)) {
            (void)snprintf(error, SIM_KNOWN_ERROR_BYTES,
                           "%.300s:%u: these are a test runner's closing words, and would hide the "
                           "failure of every test; list each failed test as 'test: NAME'",
                           path, entry.line);
            return false;
        }
        if (!mistake_find(entry.text, word))
            continue;
        (void)snprintf(
            error, SIM_KNOWN_ERROR_BYTES,
            "%.300s:%u: faults needs kinds of fault as reports name them, or none, not '%.60s'",
            path, entry.line, word);
        return false;
    }
    return true;
}

static bool pattern_matches(const char *pattern, const char *signature)
{
    char bare[OCTO_SIGNATURE_BYTES];

    sim_signature_bare(signature, bare);
    return fnmatch(pattern, signature, 0) == 0 || fnmatch(pattern, bare, 0) == 0 ||
           sim_signature_covers(pattern, signature);
}

static bool text_matches(const char *entry, const char *signature, const struct sim_known_run *run)
{
    const char *const limits = strchr(entry, ';');
    char text[SIM_PLAIN_BYTES];

    if (limits == NULL)
        return pattern_matches(entry, signature);
    return (size_t)snprintf(text, sizeof text, "%.*s", head_size(entry), entry) < sizeof text &&
           pattern_matches(text, signature) && limits_hold(limits, run);
}

static bool matches(const struct sim_known *known, const struct sim_known_entry *entry,
                    const char *signature, const struct sim_known_run *run)
{
    const struct sim_known_plan *const plan = plan_of(known, entry);

    if (plan == NULL)
        return text_matches(entry->text, signature, run);
    return run != NULL && sim_signature_covers(plan->rule.signature, signature) &&
           plan_applies(plan, entry->text, run->scenario) &&
           limits_hold(entry->text + strcspn(entry->text, ";"), run) &&
           (limits_faults(entry->text) || limits_hold(limit_implied(&plan->rule), run));
}

bool sim_known_lists(const struct sim_known *known, const char *signature,
                     const struct sim_known_run *run)
{
    for (struct sim_known_entry entry = {.line = 0}; entry_next(known, &entry);) {
        if (matches(known, &entry, signature, run))
            return true;
    }
    return false;
}

static void entry_use(struct sim_known *known, const struct sim_known_entry *entry)
{
    const size_t at = (size_t)(entry->text - known->text);

    known->used[at / 8] |= (uint8_t)(1u << at % 8);
}

bool sim_known_use(struct sim_known *known, const char *signature, const struct sim_known_run *run)
{
    bool listed = false;

    for (struct sim_known_entry entry = {.line = 0}; entry_next(known, &entry);) {
        if (!matches(known, &entry, signature, run))
            continue;
        entry_use(known, &entry);
        listed = true;
    }
    return listed;
}

void sim_known_use_avoided(struct sim_known *known, const struct observations *all)
{
    uint32_t count;
    const struct observation *const items = observations_of(all, OBSERVED_AVOIDED, &count);

    for (struct sim_known_entry entry = {.line = 0}; entry_next(known, &entry);) {
        const struct sim_known_plan *const plan = plan_of(known, &entry);
        const size_t size = plan != NULL ? strlen(plan->rule.name) : 0;
        for (uint32_t i = 0; plan != NULL && i < count; i++) {
            if (items[i].count > 0 && strncmp(items[i].name, plan->rule.name, size) == 0 &&
                (strcmp(items[i].name + size, ": " OBSERVED_FAULTS_PREVENTED) == 0 ||
                 strcmp(items[i].name + size, ": " OBSERVED_LOSSES_PREVENTED) == 0))
                entry_use(known, &entry);
        }
    }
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
