/* The title of a symptom (cause.h), and that of a defect in its list. */
#include "sim/defects/title.h"

#include "common/text/text.h"
#include "sim/base/texts.h"
#include "sim/results/tests.h"

#include <inttypes.h>

#define COUNT(array) (sizeof(array) / sizeof(array)[0])

/* ---- Symptoms -------------------------------------------------------------------------------- */

static void replace_at(char text[CAUSE_TEXT_BYTES], char *at, size_t size, const char *new)
{
    char rest[CAUSE_TEXT_BYTES];

    (void)snprintf(rest, sizeof rest, "%s", at + size);
    *at = '\0';
    (void)octo_append(text, CAUSE_TEXT_BYTES, "%s%s", new, rest);
}

static bool replace(char text[CAUSE_TEXT_BYTES], const char *old, const char *new)
{
    char *const at = strstr(text, old);

    if (at != nullptr)
        replace_at(text, at, strlen(old), new);
    return at != nullptr;
}

static void phrases_replace(char text[CAUSE_TEXT_BYTES], const char *const phrases[][2],
                            size_t count)
{
    for (size_t i = 0; i < count;)
        i += !replace(text, phrases[i][0], phrases[i][1]);
}

/* A signature has '#' for each node and number. In Octo's own sentences the subject is a node, and
 * some phrases say nothing without their numbers. A user's sentence keeps all its words. */
static void numbers_reword(char text[CAUSE_TEXT_BYTES], const char *symptom)
{
    static const char *const of_oracles[][2] = {{"#'s ", "a node's "},
                                                {" (term #)", ""},
                                                {" (event #)", ""},
                                                {" at event #", ""},
                                                {" back from # to #", " back"}};
    static const char *const of_guards[][2] = {
        {"the snapshot of #'s frozen ", "the snapshot of a node's frozen "},
        {" uses the allocator, on #", " uses the allocator"},
        {" or the timer, on #", " or the timer"},
        {" to the # bytes after the first #", ""},
        {": # restores # bytes and has the digest #", ""}};
    static const char *const users[] = {"always: ", "assert: ", "machine: "};
    static const char *const verbs[] = {"# crashes (", "# does not return from "};
    const bool is_users = begins_with_any(symptom, users, COUNT(users));

    if (!is_users && begins_with(text, "# and # "))
        replace_at(text, text, strlen("# and #"), "two nodes");
    else if (is_users ? begins_with_any(text, verbs, COUNT(verbs))
                      : begins_with(text, "# ") && !begins_with(text, "# of "))
        replace_at(text, text, 1, "a node");
    if (is_users)
        phrases_replace(text, of_guards, COUNT(of_guards));
    else if (strstr(symptom, " exits") == nullptr)
        phrases_replace(text, of_oracles, COUNT(of_oracles));
    for (char *at = text; (at = strchr(at, '#')) != nullptr;)
        *at = 'N';
}

/* A title is never cut off, because a crash ends with its function. A symptom is short enough. */
const char *cause_title(const struct cause *cause, char text[CAUSE_TEXT_BYTES])
{
    static const char *const words[][2] = {
        {"consistency: lost", "an acknowledged write is lost"},
        {"consistency: resurrected", "deleted data returns"},
        {"consistency: stale-read", "a read is stale"},
        {"consistency: stale", "a key has an old value"},
        {"consistency: duplicated", "an element is delivered twice"},
        {"consistency: failed-but-present", "a write that failed has taken effect"},
        {"consistency: ", "the history has the anomaly "},
        {"crash: the command 'node' on #", "a node"},
        {": its adapter on # exits", ""},
        {" on # ", " "},
        {" with status # without", " without"},
        {" after healing", " after the faults"},
    };
    const char *const symptom = cause->symptom, *const test = test_of_signature(symptom);
    const size_t property = strcspn(symptom, ": ");
    const char *const rest = begins_with(symptom + property, ": ") ? symptom + property + 2 : "";

    if (test != nullptr) {
        (void)snprintf(text, CAUSE_TEXT_BYTES, "%s fails", test);
        return text;
    }
    (void)snprintf(text, CAUSE_TEXT_BYTES, "%s", symptom);
    for (size_t i = 0; i < COUNT(words); i++)
        (void)replace(text, words[i][0], words[i][1]);
    if (begins_with(symptom, "always: ") && strchr(rest, ' ') == nullptr)
        (void)snprintf(text, CAUSE_TEXT_BYTES, "the check '%s' fails", rest);
    else if (rest[0] != '\0' && strncmp(text, symptom, property + 2) == 0)
        replace_at(text, text, property + 2, "");
    numbers_reword(text, symptom);
    return text;
}

/* ---- Defects --------------------------------------------------------------------------------- */

/* Writes what a title gains from the defect's cause. */
static const char *cause_clause(const struct defect *defect, char text[CAUSE_TEXT_BYTES])
{
    const struct cause *const cause = &defect->cause;
    char words[CAUSE_TEXT_BYTES];

    text[0] = '\0';
    if (defect->stage == DEFECT_WAITING)
        return octo_append(text, CAUSE_TEXT_BYTES, " (cause unknown)");
    if (cause_command(cause) == nullptr)
        return octo_append(text, CAUSE_TEXT_BYTES, " %s %s", cause->classes != 0 ? "after" : "with",
                           cause_text(cause, words));
    /* The faults that lead to a command tell nothing apart. */
    for (uint32_t i = 0; i < cause->place_count; i++)
        (void)octo_append(text, CAUSE_TEXT_BYTES, ", %s", place_text(&cause->places[i], words));
    return text;
}

const char *defect_title(const struct defect_list *list, const struct defect *defect,
                         char text[CAUSE_TEXT_BYTES])
{
    char clause[CAUSE_TEXT_BYTES], other_text[CAUSE_TEXT_BYTES];
    bool needs_clause = false, needs_number = false;

    (void)cause_title(&defect->cause, text);
    (void)cause_clause(defect, clause);
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const other = list->defects[i];
        if (other->is_foreign ||
            (other->stage == DEFECT_WAITING && defect->stage != DEFECT_WAITING) ||
            strcmp(cause_title(&other->cause, other_text), text) != 0)
            continue;
        const bool is_alike = strcmp(cause_clause(other, other_text), clause) == 0;
        needs_clause |= !is_alike;
        needs_number |= is_alike && other->number < defect->number;
    }
    if (needs_clause)
        (void)octo_append(text, CAUSE_TEXT_BYTES, "%.480s", clause);
    if (needs_number)
        (void)octo_append(text, CAUSE_TEXT_BYTES, " (defect %" PRIu64 ")", defect->number);
    return text;
}
