/* Describes an event so that it also matches in other runs. */
#include "sim/min/follow.h"

#include <ctype.h>

#define SHOWN_BYTES 60u
#define DIGITS      "0123456789"

static size_t word_size(const char *text)
{
    size_t size = 0;

    while (isalnum((unsigned char)text[size]) || (unsigned char)text[size] >= 0x80)
        size++;
    return size;
}

/* The phrase with the most blanks is the message, and not the name of its logger. */
static void phrase_of(const char *line, char phrase[TRIGGER_TEXT_BYTES])
{
    const char *from = NULL;
    size_t best = 0, blanks = 0;

    phrase[0] = '\0';
    for (const char *at = line; *at != '\0';) {
        const size_t size = word_size(at);
        if (size > 0 ? strcspn(at, DIGITS) < size : strchr("'\"\\[]{}=", *at) != NULL) {
            from = NULL;
        } else if (size > 0) {
            blanks = from == NULL ? 0 : blanks + (at[-1] == ' ');
            from = from == NULL ? at : from;
            const size_t length = (size_t)(at - from) + size;
            if (length <= SHOWN_BYTES && length + 16 * blanks > best) {
                best = length + 16 * blanks;
                (void)snprintf(phrase, TRIGGER_TEXT_BYTES, "%.*s", (int)length, from);
            }
        }
        at += octo_max_u64(size, 1);
    }
}

/* Returns whether a word is left. A name with a number, such as "log12", keeps the name. */
static bool numbers_hide(const char *at, char pattern[TRIGGER_TEXT_BYTES])
{
    size_t used = 0;
    bool named = false;

    while (*at != '\0') {
        size_t size = word_size(at), kept = octo_min_u64(size, strcspn(at, DIGITS));
        if (kept < size &&
            (kept + strspn(at + kept, DIGITS) < size || strspn(at, "abcdefABCDEF") == kept))
            kept = 0;
        named |= kept > 0;
        if (size == 0) {
            size = 1;
            kept = strchr("./-_", *at) != NULL;
        }
        if (used + kept > SHOWN_BYTES) {
            size = strlen(at);
            kept = 0;
        }
        memcpy(pattern + used, at, kept);
        used += kept;
        if (kept < size && (used == 0 || pattern[used - 1] != '*'))
            pattern[used++] = '*';
        at += size;
    }
    pattern[used] = '\0';
    return named;
}

/* A file whose name is only a number is known by its directory. */
void min_files_of(const char *path, char pattern[TRIGGER_TEXT_BYTES])
{
    for (const char *tail = path + strlen(path);; tail--) {
        if ((tail == path || tail[-1] == '/') && (numbers_hide(tail, pattern) || tail == path))
            return;
    }
}

bool min_trigger_of(const struct node_event *event, struct trigger *trigger)
{
    *trigger = (struct trigger){
        .kind = event->kind, .before = event->before, .nodes = UINT32_MAX, .count = 1};
    if (event->kind == EVENT_NONE || event->text == NULL)
        return event->kind != EVENT_NONE;
    if (event->kind == EVENT_LINE)
        phrase_of(event->text, trigger->text);
    else if (event->kind == EVENT_ACTION || event->kind == EVENT_PROBE)
        (void)snprintf(trigger->text, sizeof trigger->text, "%.*s", (int)strcspn(event->text, " '"),
                       event->text);
    else
        min_files_of(event->target != NULL ? event->target : event->text, trigger->text);
    return trigger->text[0] != '\0' && trigger_matches(trigger, event, 0);
}

bool min_numbered_trigger_of(const struct node_event *event, struct trigger *trigger)
{
    if (min_trigger_of(event, trigger))
        return true;
    const char *const number = event->kind == EVENT_LINE ? strpbrk(event->text, DIGITS) : NULL;
    if (number != NULL)
        (void)snprintf(trigger->text, sizeof trigger->text, "%.*s",
                       (int)octo_min_u64(strspn(number, DIGITS), SHOWN_BYTES), number);
    return number != NULL;
}
