/* Describes an event so that it also matches in other runs. */
#include "sim/min/follow.h"

#include "sim/base/patterns.h"

/* The phrase with the most blanks is the message, and not the name of its logger. */
static void phrase_of(const char *line, char phrase[TRIGGER_TEXT_BYTES])
{
    const char *from = NULL;
    size_t best = 0, blanks = 0;

    phrase[0] = '\0';
    for (const char *at = line; *at != '\0';) {
        const size_t size = pattern_word_size(at);
        if (size > 0 ? strcspn(at, PATTERN_DIGITS) < size : strchr("'\"\\[]{}=", *at) != NULL) {
            from = NULL;
        } else if (size > 0) {
            blanks = from == NULL ? 0 : blanks + (at[-1] == ' ');
            from = from == NULL ? at : from;
            const size_t length = (size_t)(at - from) + size;
            if (length <= PATTERN_SHOWN_BYTES && length + 16 * blanks > best) {
                best = length + 16 * blanks;
                (void)snprintf(phrase, TRIGGER_TEXT_BYTES, "%.*s", (int)length, from);
            }
        }
        at += octo_max_u64(size, 1);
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
        pattern_of_files(event->target != NULL ? event->target : event->text, trigger->text);
    return trigger->text[0] != '\0' && trigger_matches(trigger, event, 0);
}

bool min_numbered_trigger_of(const struct node_event *event, struct trigger *trigger)
{
    if (min_trigger_of(event, trigger))
        return true;
    const char *const number =
        event->kind == EVENT_LINE ? strpbrk(event->text, PATTERN_DIGITS) : NULL;
    if (number != NULL)
        (void)snprintf(trigger->text, sizeof trigger->text, "%.*s",
                       (int)octo_min_u64(strspn(number, PATTERN_DIGITS), PATTERN_SHOWN_BYTES),
                       number);
    return number != NULL;
}
