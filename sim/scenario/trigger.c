/* This reads, matches and writes the patterns of events. */
#include "sim/scenario/trigger.h"

#include "sim/base/texts.h"
#include "sim/scenario/values.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

#define BLANKS      " ,"
#define SHOWN_BYTES 80u

enum object { OBJECT_NOTHING, OBJECT_PHRASE, OBJECT_PATH, OBJECT_NAME };

static const struct {
    const char *verb;
    enum object object;
} KINDS[EVENT_KIND_COUNT] = {
#define KIND_ROW(name, verb, object) [EVENT_##name] = {(verb), OBJECT_##object},
    EVENT_KINDS(KIND_ROW)
#undef KIND_ROW
};

/* ---- Reading --------------------------------------------------------------------------------- */

/* Copies the next word, or a text in quotes, and returns what follows. The word is empty if it is
 * too long or lacks its second quote. */
static const char *word_peek(const char *text, char word[TRIGGER_TEXT_BYTES])
{
    text += strspn(text, BLANKS);
    const char quote[] = {*text, '\0'};
    const size_t quoted = *text == '"' || *text == '\'';
    const size_t size = strcspn(text + quoted, quoted ? quote : BLANKS);

    word[0] = '\0';
    if (size >= TRIGGER_TEXT_BYTES || (quoted && text[1 + size] == '\0'))
        return text;
    memcpy(word, text + quoted, size);
    word[size] = '\0';
    text += size + 2 * quoted;
    return text + strspn(text, BLANKS);
}

static bool take(const char **text, const char *wanted)
{
    char word[TRIGGER_TEXT_BYTES];
    const char *const rest = word_peek(*text, word);

    if (strcasecmp(word, wanted) != 0)
        return false;
    *text = rest;
    return true;
}

static bool timing_take(const char **text, struct trigger *trigger)
{
    char word[TRIGGER_TEXT_BYTES];
    const char *rest = word_peek(*text, word);

    trigger->before = take(text, "before");
    if (trigger->before || take(text, "when") || take(text, "after"))
        return true;
    if (!command_measure(word, COMMAND_TIME, &trigger->delay_ns) || !take(&rest, "after"))
        return false;
    *text = rest;
    return true;
}

static bool subject_take(const struct octo_sim_options *options, const char **text,
                         struct trigger *trigger)
{
    const bool general = take(text, "any") || take(text, "a") || take(text, "the");
    struct programs_computers named = {.nodes = 0};
    char word[TRIGGER_TEXT_BYTES];

    trigger->nodes = UINT32_MAX;
    if (take(text, "leader"))
        trigger->rank = OCTO_SIM_LEADER;
    else if (take(text, "follower"))
        trigger->rank = OCTO_SIM_FOLLOWER;
    if (trigger->rank != 0 || (general && take(text, "node")))
        return true;
    const char *const rest = word_peek(*text, word);
    if (!computers_named(options, word, &named) || named.nodes == 0)
        return false;
    trigger->nodes = named.nodes;
    *text = rest;
    return true;
}

static bool count_take(const char **text, struct trigger *trigger)
{
    char word[TRIGGER_TEXT_BYTES], *suffix;

    (void)take(text, "the");
    const char *rest = word_peek(*text, word);
    const unsigned long count = strtoul(word, &suffix, 10);
    const char *end = suffix;
    if (count < 1 || count > TRIGGER_COUNT_MAX || !take(&rest, "time") ||
        !(take(&end, "st") || take(&end, "nd") || take(&end, "rd") || take(&end, "th")))
        return false;
    trigger->count = (uint32_t)count;
    *text = rest;
    return true;
}

bool trigger_begins(const char *text)
{
    return timing_take(&text, &(struct trigger){.kind = EVENT_NONE});
}

const char *trigger_parse(const struct octo_sim_options *options, const char **text,
                          struct trigger *trigger)
{
    *trigger = (struct trigger){.kind = EVENT_LINE, .count = 1};
    if (!timing_take(text, trigger) || trigger->delay_ns > OCTO_SIM_STEP_MAX_NS)
        return "a trigger begins with 'when', 'before', or a time up to 10m and 'after'";
    const char *end = *text;
    if (!trigger->before && take(&end, "the") && take(&end, "cluster") && take(&end, "serves")) {
        trigger->kind = EVENT_SERVING;
        trigger->nodes = UINT32_MAX;
        *text = end;
        return NULL;
    }
    if (!subject_take(options, text, trigger))
        return "a trigger needs a node of the scenario, a role, 'any node', 'the leader' or 'a "
               "follower'";
    if (trigger->before)
        trigger->kind = EVENT_CREATE;
    const enum event_kind last = trigger->before ? EVENT_SYNC : EVENT_SHRINK;
    while (!take(text, KINDS[trigger->kind].verb)) {
        if (trigger->kind++ == last)
            return trigger->before
                       ? "'before' needs creates, renames, deletes or syncs"
                       : "a trigger needs prints, creates, renames, deletes, syncs, writes, "
                         "extends, shrinks, accepts, starts, exits, answers, gets, leads, reaches "
                         "or rots";
    }
    if (KINDS[trigger->kind].object != OBJECT_NOTHING) {
        const char *const rest = word_peek(*text, trigger->text);
        if (trigger->text[0] == '\0')
            return "this verb needs a word, or a text in quotes, of 1 to 127 bytes";
        *text = rest;
    }
    if (take(text, "for") && !count_take(text, trigger))
        return "a trigger counts with 'for the 3rd time', up to a million";
    return NULL;
}

/* ---- Matching -------------------------------------------------------------------------------- */

bool trigger_path_matches(const char *pattern, const char *path)
{
    for (const char *tail = path; tail != NULL && *tail != '\0'; tail++) {
        if ((tail == path || tail[-1] == '/') && fnmatch(pattern, tail, 0) == 0)
            return true;
    }
    return false;
}

bool trigger_matches(const struct trigger *trigger, const struct node_event *event, uint32_t rank)
{
    if (trigger->kind != event->kind || trigger->before != event->before ||
        (trigger->nodes >> event->node & 1) == 0 || (trigger->rank != 0 && trigger->rank != rank))
        return false;
    switch (KINDS[event->kind].object) {
    case OBJECT_PHRASE:
        return strstr(event->text, trigger->text) != NULL ||
               (event->masked != nullptr && strstr(event->masked, trigger->text) != nullptr);
    case OBJECT_PATH:
        return trigger_path_matches(trigger->text, event->text) ||
               trigger_path_matches(trigger->text, event->target);
    case OBJECT_NAME:
        return strcspn(event->text, " ") == strlen(trigger->text) &&
               strncmp(event->text, trigger->text, strlen(trigger->text)) == 0;
    case OBJECT_NOTHING:
        break;
    }
    return true;
}

bool trigger_fires(const struct trigger *trigger, const struct node_event *event, uint32_t rank,
                   uint32_t *matches)
{
    return trigger_matches(trigger, event, rank) && ++*matches >= trigger->count;
}

/* ---- Writing --------------------------------------------------------------------------------- */

/* Digits belong to times, addresses and counters. A line that has nothing else stays whole. */
static void phrase_write(const char *line, char out[SHOWN_BYTES])
{
    const char *best = line;
    size_t most = 0;

    for (const char *at = line; *(at += strspn(at, "0123456789'\" .,:]")) != '\0';) {
        const size_t size = strcspn(at, "0123456789'\"");
        if (size > most) {
            best = at;
            most = size;
        }
        at += size;
    }
    while (most > 1 && best[most - 1] == ' ')
        most--;
    (void)snprintf(out, SHOWN_BYTES, "%.*s", (int)(most > 0 ? most : strcspn(line, "'")), best);
}

static void file_write(const char *path, char out[SHOWN_BYTES])
{
    if (snprintf(out, SHOWN_BYTES, "%s", last_name(path)) >= (int)SHOWN_BYTES)
        out[SHOWN_BYTES - 2] = '*';
    for (char *at = out; (at = strpbrk(at, "'[\\")) != NULL;)
        *at = '?';
}

void event_describe(const struct node_event *event, char text[TRIGGER_TEXT_BYTES])
{
    const enum object object = KINDS[event->kind].object;
    char shown[SHOWN_BYTES] = "";

    if (event->kind == EVENT_SERVING) {
        (void)snprintf(text, TRIGGER_TEXT_BYTES, "the cluster serves");
        return;
    }
    if (object == OBJECT_PHRASE)
        phrase_write(event->masked != nullptr ? event->masked : event->text, shown);
    else if (object == OBJECT_PATH)
        file_write(event->text, shown);
    else if (object == OBJECT_NAME)
        (void)snprintf(shown, sizeof shown, "%.*s", (int)strcspn(event->text, " '"), event->text);
    (void)snprintf(text, TRIGGER_TEXT_BYTES,
                   object != OBJECT_NOTHING ? "%sn%u %s '%s'" : "%sn%u %s%s",
                   event->before ? "before " : "", event->node, KINDS[event->kind].verb, shown);
}

void trigger_write(const struct trigger *trigger, char *text, size_t size)
{
    static const char *const suffixes[] = {"th", "st", "nd", "rd"};
    const uint32_t digit = trigger->count / 10 % 10 == 1 ? 0 : trigger->count % 10;
    const char *const quote = trigger->text[0] == '\0'              ? ""
                              : strchr(trigger->text, '\'') == NULL ? "'"
                              : strchr(trigger->text, '"') == NULL  ? "\""
                                                                    : "";
    char timing[32] = "when", node[16] = "any node", count[32] = "";
    const char *const subject = trigger->kind == EVENT_SERVING     ? "the cluster"
                                : trigger->rank == OCTO_SIM_LEADER ? "the leader"
                                : trigger->rank != 0               ? "a follower"
                                                                   : node;

    if (trigger->delay_ns != 0)
        (void)snprintf(timing, sizeof timing, "%" PRIu64 "ns after", trigger->delay_ns);
    if (__builtin_popcount(trigger->nodes) == 1)
        (void)snprintf(node, sizeof node, "n%d", __builtin_ctz(trigger->nodes));
    if (trigger->count > 1)
        (void)snprintf(count, sizeof count, " for the %u%s time", trigger->count,
                       suffixes[digit < 4 ? digit : 0]);
    (void)snprintf(text, size, "%s %s %s%s%s%s%s%s", trigger->before ? "before" : timing, subject,
                   KINDS[trigger->kind].verb, trigger->text[0] != '\0' ? " " : "", quote,
                   trigger->text, quote, count);
}
