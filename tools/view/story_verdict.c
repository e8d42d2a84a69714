/* The subject of a story: the nodes, entries, events and topics that the verdict names. */
#include "tools/view/story.h"

#include <string.h>

/* The topics of a verdict follow from its property, and from words in its text. */
static const struct {
    const char *words;
    uint32_t topics;
} properties[] =
    {
        {"election-safety vote-once steady-lead", TOPIC_ELECTION},
        {"durable-ack recovery-idempotent vote-once", TOPIC_DISK},
        {"no-lost-write exactly-once replies linearizable snapshot-equals-prefix", TOPIC_STATE},
        {"outcome backup", TOPIC_STATE},
        {"log-time lock", TOPIC_TIME},
        {"config-safety administration", TOPIC_MEMBERS},
        {"outcome replies linearizable exactly-once liveness availability assert", TOPIC_CLIENTS},
        {"administration backup config-safety", TOPIC_ADMIN},
        {"liveness availability", TOPIC_STALL},
},
  keywords[] = {
      {"vote votes election elected leaders", TOPIC_ELECTION},
      {"disk halts", TOPIC_DISK},
      {"state applies applied", TOPIC_STATE},
      {"read reads", TOPIC_READ},
      {"snapshot snapshots", TOPIC_SNAPSHOT},
};

static bool is_among(struct text word, const char *list)
{
    struct text rest = {list, strlen(list)};
    for (struct text item = text_word(&rest); item.size > 0; item = text_word(&rest)) {
        if (item.size == word.size && memcmp(item.at, word.at, word.size) == 0)
            return true;
    }
    return false;
}

/* The next word, without the punctuation around it and without "'s". */
static struct text word_next(struct text *text)
{
    struct text word = text_word(text);
    if (word.size > 1 && word.at[0] == '(') {
        word.at++;
        word.size--;
    }
    while (word.size > 1 && strchr(",;:)", word.at[word.size - 1]) != NULL)
        word.size--;
    if (word.size > 2 && memcmp(word.at + word.size - 2, "'s", 2) == 0)
        word.size -= 2;
    return word;
}

static void named_add(struct named *named, uint64_t value)
{
    for (uint32_t i = 0; i < named->count; i++) {
        if (named->items[i] == value)
            return;
    }
    if (value != 0 && value < VIEW_NONE && named->count < NAMED_MAX)
        named->items[named->count++] = (uint32_t)value;
}

/* `noun` is the word that says what the number counts; `unit` is the word after the number. */
static void number_take(struct subject *subject, struct text noun, uint64_t value, struct text unit)
{
    if (is_among(noun, "event events"))
        named_add(&subject->events, value);
    if ((subject->topics & TOPIC_MACHINE) != 0)
        return; /* other numbers may belong to the user's text */
    if (text_is(noun, "client")) {
        subject->client = subject->client != 0 ? subject->client : value;
    } else if (text_is(noun, "command")) {
        subject->command = subject->command != 0 ? subject->command : value;
    } else if (is_among(noun, "operation operations")) {
        named_add(&subject->operations, value + 1);
    } else if (text_is(noun, "request")) {
        subject->request = value;
    } else if (is_among(noun, "index entry entries") ||
               (is_among(noun, "at to from than but after applied committed") &&
                !is_among(unit, "of ms us ns bytes"))) {
        named_add(&subject->entries, value);
    }
}

static void words_take(struct subject *subject, struct text rest)
{
    struct text noun = {"", 0};
    bool after_number = false;

    for (struct text word = word_next(&rest); word.size > 0; word = word_next(&rest)) {
        struct text digits = word, ahead = rest;
        const uint64_t value = text_digits(&digits);
        if (digits.size == 0)
            number_take(subject, noun, value, word_next(&ahead));
        else if (!after_number || !is_among(word, "and to")) /* "events 4 and 7" */
            noun = word;
        after_number = digits.size == 0;
        if (text_node(word) != 0)
            subject->nodes |= 1u << text_node(word);
        for (uint32_t i = 0; i < sizeof keywords / sizeof keywords[0]; i++) {
            if ((subject->topics & TOPIC_MACHINE) == 0 && is_among(word, keywords[i].words))
                subject->topics |= keywords[i].topics;
        }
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

/* The phrases are those of sim/machine/guard.c. */
static enum step_kind call_of(const char *why)
{
    if (strstr(why, "; a read on n") != NULL)
        return STEP_ANSWER;
    if (strstr(why, "in query") != NULL || strstr(why, "query writes") != NULL)
        return STEP_READ_REPLY;
    if (strstr(why, "entry ") != NULL || strstr(why, "in apply") != NULL ||
        strstr(why, "apply writes") != NULL)
        return STEP_APPLY;
    return STEP_NONE;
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
    subject->property = word_next(&rest);
    subject->why = colon + 2;
    subject->call = call_of(subject->why);
    subject->topics = text_is(subject->property, "machine") ? TOPIC_MACHINE | TOPIC_STATE : 0;
    for (uint32_t i = 0; i < sizeof properties / sizeof properties[0]; i++)
        subject->topics |=
            is_among(subject->property, properties[i].words) ? properties[i].topics : 0;

    /* The verdict of a stall ends with the state of every node, which accuses none of them. */
    const char *const summary =
        story_about(story, TOPIC_STALL) ? story_verdict_summary(colon) : NULL;
    const size_t size = summary == NULL ? strlen(subject->why) : (size_t)(summary - subject->why);
    words_take(subject, (struct text){subject->why, size});

    /* Some checks run between events, and then the last event is not at fault. */
    if (view->broke_line < story->end && summary == NULL) {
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
