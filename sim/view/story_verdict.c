/* The subject of a story: the nodes, entries, events and topics of the trace's `subject` line. */
#include "sim/view/story.h"

#include <string.h>

/* The line lists only the topics that do not follow from the property. */
static const struct {
    const char *names;
    uint32_t topics;
} properties[] =
    {
        {"election-safety vote-once steady-lead", TOPIC_ELECTION},
        {"durable-ack recovery-idempotent vote-once", TOPIC_DISK},
        {"no-lost-write exactly-once replies linearizable snapshot-equals-prefix", TOPIC_STATE},
        {"outcome backup machine", TOPIC_STATE},
        {"machine", TOPIC_MACHINE},
        {"log-time lock", TOPIC_TIME},
        {"config-safety administration", TOPIC_MEMBERS},
        {"outcome replies linearizable exactly-once liveness availability assert", TOPIC_CLIENTS},
        {"administration backup config-safety", TOPIC_ADMIN},
        {"liveness availability", TOPIC_STALL},
},
  abouts[] = {
      {"election", TOPIC_ELECTION}, {"disk", TOPIC_DISK},         {"state", TOPIC_STATE},
      {"read", TOPIC_READ},         {"snapshot", TOPIC_SNAPSHOT}, {"restore", TOPIC_RESTORE},
};

bool text_among(struct text word, const char *list)
{
    struct text rest = {list, strlen(list)};
    for (struct text item = text_word(&rest); item.size > 0; item = text_word(&rest)) {
        if (item.size == word.size && memcmp(item.at, word.at, word.size) == 0)
            return true;
    }
    return false;
}

void named_add(struct named *named, uint64_t value)
{
    for (uint32_t i = 0; i < named->count; i++) {
        if (named->items[i] == value)
            return;
    }
    if (value != 0 && value < VIEW_NONE && named->count < NAMED_MAX)
        named->items[named->count++] = value;
}

/* Returns the text before `mark`, and leaves what follows that in *text. */
static struct text cut(struct text *text, char mark)
{
    const char *const at = memchr(text->at, mark, text->size);
    const struct text before = {text->at, at != NULL ? (size_t)(at - text->at) : text->size};
    const size_t skipped = before.size + (at != NULL);

    *text = (struct text){text->at + skipped, text->size - skipped};
    return before;
}

static void about_take(struct subject *subject, struct text value)
{
    for (uint32_t i = 0; i < sizeof abouts / sizeof abouts[0]; i++)
        subject->topics |= text_is(value, abouts[i].names) ? abouts[i].topics : 0;
    subject->eventless |= text_is(value, "stall");
    subject->call = text_is(value, "apply")    ? STEP_APPLY
                    : text_is(value, "query")  ? STEP_READ_REPLY
                    : text_is(value, "answer") ? STEP_ANSWER
                                               : subject->call;
}

static void value_take(struct subject *subject, struct text name, struct text value)
{
    struct text digits = value;
    const uint64_t number = text_digits(&digits);

    if (text_is(name, "nodes") && text_node(value) != 0) {
        subject->nodes |= 1u << text_node(value);
        subject->node = subject->node != 0 ? subject->node : text_node(value);
    } else if (text_among(name, "entries events")) {
        named_add(text_is(name, "entries") ? &subject->entries : &subject->events, number);
    } else if (text_is(name, "operations")) {
        named_add(&subject->operations, number + 1);
    } else if (text_is(name, "client")) {
        subject->client = number;
    } else if (text_is(name, "sequence")) {
        subject->command = number;
    } else if (text_is(name, "request")) {
        subject->request = number;
    } else if (text_is(name, "about")) {
        about_take(subject, value);
    }
}

static void fields_take(struct subject *subject, struct text rest)
{
    for (struct text field = text_word(&rest); field.size > 0; field = text_word(&rest)) {
        const struct text name = cut(&field, '=');
        while (field.size > 0)
            value_take(subject, name, cut(&field, '+'));
    }
}

const char *story_verdict_summary(const char *why)
{
    const char *at = strstr(why, "; n");
    while (at != NULL &&
           (at[3] < '1' || at[3] > '9' || at[3 + strspn(at + 3, "0123456789")] != ' '))
        at = strstr(at + 1, "; n");
    return at;
}

/* The line is "broken PROPERTY event=N: why". */
bool story_verdict_read(struct story *story)
{
    const struct view *const view = story->view;
    struct subject *const subject = &story->subject;
    struct text rest = {view->verdict, strlen(view->verdict)};
    const char *const colon = strstr(view->verdict, ": ");

    if (view->verdict_line == VIEW_NONE || view->is_history || colon == NULL ||
        !text_is(text_word(&rest), "broken"))
        return false;
    story->end = view->verdict_line;
    rest = text_word(&rest);
    subject->property = cut(&rest, ':');
    subject->why = colon + 2;
    for (uint32_t i = 0; i < sizeof properties / sizeof properties[0]; i++)
        subject->topics |=
            text_among(subject->property, properties[i].names) ? properties[i].topics : 0;
    if (view->subject[0] != '\0')
        fields_take(subject, (struct text){view->subject, strlen(view->subject)});
    else
        story_old_verdict_read(subject);

    /* Some checks run between events, and then the last event is not at fault. */
    if (view->broke_line < story->end && !subject->eventless) {
        const uint32_t node = 1u << story_node(story, view->broke_line);
        subject->at_event = story_time(story, view->broke_line) == story_time(story, story->end) &&
                            ((subject->nodes & node) != 0 ||
                             (subject->nodes == 0 && !story_about(story, TOPIC_STALL)));
        subject->nodes |= subject->at_event ? node : 0;
    }
    if (subject->at_event)
        subject->topics &= ~(uint32_t)TOPIC_STALL;
    else if (!story_about(story, TOPIC_STALL)) /* The last bytes of the run explain nothing. */
        subject->topics &= ~(uint32_t)TOPIC_CLIENTS;
    return true;
}
