/* The traces of earlier releases have no `subject` line. This recovers their subject from the
 * sentence of the verdict, whose wording in those releases is fixed. */
#include "sim/view/story.h"

#include <string.h>

static const struct {
    const char *words;
    uint32_t topics;
} keywords[] = {
    {"vote votes election elected leaders", TOPIC_ELECTION},
    {"disk halts", TOPIC_DISK},
    {"state applies applied", TOPIC_STATE},
    {"read reads", TOPIC_READ},
    {"snapshot snapshots", TOPIC_SNAPSHOT},
};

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

/* `noun` is the word that says what the number counts; `unit` is the word after the number. */
static void number_take(struct subject *subject, struct text noun, uint64_t value, struct text unit)
{
    if (text_among(noun, "event events"))
        named_add(&subject->events, value);
    if ((subject->topics & TOPIC_MACHINE) != 0)
        return; /* other numbers may belong to the user's text */
    if (text_is(noun, "client")) {
        subject->client = subject->client != 0 ? subject->client : value;
    } else if (text_is(noun, "command")) {
        subject->command = subject->command != 0 ? subject->command : value;
    } else if (text_among(noun, "operation operations")) {
        named_add(&subject->operations, value + 1);
    } else if (text_is(noun, "request")) {
        subject->request = value;
    } else if (text_among(noun, "index entry entries") ||
               (text_among(noun, "at to from than but after applied committed") &&
                !text_among(unit, "of ms us ns bytes"))) {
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
        else if (!after_number || !text_among(word, "and to")) /* "events 4 and 7" */
            noun = word;
        after_number = digits.size == 0;
        if (text_node(word) != 0)
            subject->nodes |= 1u << text_node(word);
        for (uint32_t i = 0; i < sizeof keywords / sizeof keywords[0]; i++) {
            if ((subject->topics & TOPIC_MACHINE) == 0 && text_among(word, keywords[i].words))
                subject->topics |= keywords[i].topics;
        }
    }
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

void story_old_verdict_read(struct subject *subject)
{
    /* The verdict of a stall ends with the state of every node. That list does not blame any of
     * them. */
    const char *const summary =
        (subject->topics & TOPIC_STALL) != 0 ? story_verdict_summary(subject->why) : NULL;
    const size_t size = summary == NULL ? strlen(subject->why) : (size_t)(summary - subject->why);

    subject->call = call_of(subject->why);
    subject->eventless = summary != NULL;
    words_take(subject, (struct text){subject->why, size});
}
