/* Parses steps written as sentences: "at 3s stop n2, cut the leader from n3 until 9s". */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "sim/plan/values.h"
#include "sim/scenario/apply.h"
#include "sim/world/world.h"

#define WORDS_MAX  64u
#define CLOCK_MOST (24 * 3600 * OCTO_SECOND)

/* The words of a sentence, without filler words. */
struct sentence {
    const struct entries *entries;
    uint32_t line;
    char text[ENTRY_KEY_BYTES + ENTRY_VALUE_BYTES];
    const char *words[WORDS_MAX + 2]; /* NULL after the last */
    uint32_t at;                      /* index of the next word */
    uint32_t nodes;                   /* number of nodes in the scenario */
};

static const struct {
    const char *first, *second; /* the verb's words; `second` is NULL if it has only one */
    uint8_t action;             /* enum octo_sim_action */
} verbs[] = {
    {"stop", NULL, OCTO_SIM_STOP},         {"kill", NULL, OCTO_SIM_STOP},
    {"power", "off", OCTO_SIM_POWER_LOSS}, {"start", NULL, OCTO_SIM_START},
    {"restart", NULL, OCTO_SIM_RESTART},   {"pause", NULL, OCTO_SIM_PAUSE},
    {"cut", NULL, OCTO_SIM_CUT},           {"heal", NULL, OCTO_SIM_HEAL},
    {"fill", "disk", OCTO_SIM_FILL},       {"disk", "full", OCTO_SIM_FILL},
    {"hang", "disk", OCTO_SIM_HANG},       {"disk", "hang", OCTO_SIM_HANG},
    {"fail", "disk", OCTO_SIM_FAIL},       {"disk", "fail", OCTO_SIM_FAIL},
    {"slow", "disk", OCTO_SIM_SLOW},       {"disk", "slow", OCTO_SIM_SLOW},
    {"step", "clock", OCTO_SIM_CLOCK},     {"clock", "step", OCTO_SIM_CLOCK},
    {"upgrade", NULL, OCTO_SIM_UPGRADE},   {"erase", "log", OCTO_SIM_ERASE_LOG},
};

#define VERBS (sizeof verbs / sizeof verbs[0])

static const struct {
    const char *word;
    uint32_t who;
} names[] = {
    {"leader", OCTO_SIM_LEADER}, {"follower", OCTO_SIM_FOLLOWER}, {"all", OCTO_SIM_ALL},
    {"others", OCTO_SIM_OTHERS}, {"clients", OCTO_SIM_CLIENTS},
};

#define NAMES (sizeof names / sizeof names[0])

static bool says_nothing(const char *word)
{
    static const char *const fillers[] = {"the", "a", "of", "on", "and", "then"};

    for (size_t i = 0; i < sizeof fillers / sizeof fillers[0]; i++) {
        if (strcasecmp(word, fillers[i]) == 0)
            return true;
    }
    return false;
}

static void split(struct sentence *sentence)
{
    uint32_t count = 0;
    char *rest = sentence->text;

    for (char *word = strtok_r(sentence->text, " ,", &rest); word != NULL && count < WORDS_MAX;
         word = strtok_r(NULL, " ,", &rest)) {
        if (!says_nothing(word))
            sentence->words[count++] = word;
    }
    sentence->words[count] = NULL;
    sentence->words[count + 1] = NULL;
}

static const char *next(const struct sentence *sentence)
{
    return sentence->words[sentence->at];
}

static bool take(struct sentence *sentence, const char *word)
{
    const bool there = next(sentence) != NULL && strcasecmp(next(sentence), word) == 0;

    sentence->at += there;
    return there;
}

static bool refuse(const struct sentence *sentence, const char *wants)
{
    const char *word = next(sentence);

    return entries_refuse(sentence->entries, sentence->line, "%s%s%.40s%s", wants,
                          word != NULL ? ", not '" : "", word != NULL ? word : "",
                          word != NULL ? "'" : "");
}

static bool take_time(struct sentence *sentence, octo_time_ns most, octo_time_ns *time)
{
    if (next(sentence) == NULL || !command_measure(next(sentence), COMMAND_TIME, time) ||
        *time > most)
        return false;
    sentence->at++;
    return true;
}

/* ---- Whom --------------------------------------------------------------------------------------
 */

static uint32_t who(const char *word)
{
    for (size_t i = 0; i < NAMES; i++) {
        if (strcasecmp(word, names[i].word) == 0)
            return names[i].who;
    }
    octo_node_id id;
    const char *rest = plan_node_parse(word, &id);
    return rest != NULL && *rest == '\0' ? OCTO_SIM_NODE(id) : 0;
}

/* Reads a list of targets. Returns false if it is empty, or names one that is not allowed. */
static bool take_whom(struct sentence *sentence, uint32_t allowed, const char *wants,
                      uint32_t *whom)
{
    for (octo_node_id id = 1; id <= sentence->nodes; id++)
        allowed |= OCTO_SIM_NODE(id);
    for (*whom = 0; next(sentence) != NULL; sentence->at++) {
        const uint32_t one = who(next(sentence));
        if (one == 0)
            break;
        if ((one & allowed) == 0)
            return refuse(sentence, wants);
        *whom |= one;
    }
    return *whom != 0 || refuse(sentence, wants);
}

/* ---- What, and for how long --------------------------------------------------------------------
 */

static bool take_verb(struct sentence *sentence, uint8_t *action)
{
    const char *first = next(sentence);
    const char *second = first != NULL ? sentence->words[sentence->at + 1] : NULL;

    for (size_t i = 0; first != NULL && i < VERBS; i++) {
        const bool both =
            verbs[i].second == NULL || (second != NULL && strcasecmp(verbs[i].second, second) == 0);
        if (strcasecmp(verbs[i].first, first) != 0 || !both)
            continue;
        *action = verbs[i].action;
        sentence->at += verbs[i].second == NULL ? 1 : 2;
        return true;
    }
    return refuse(sentence,
                  "a step wants stop, power off, start, restart, upgrade, pause, cut, heal, fill "
                  "disk, hang disk, fail disk, slow disk, erase log or step clock");
}

static bool take_from(struct sentence *sentence, struct octo_sim_step *step)
{
    static const char wants[] = "'cut' wants whom from: 'cut n1 from n3', 'from the others', 'from "
                                "clients'";

    if (take(sentence, "to"))
        step->action = OCTO_SIM_MUTE;
    else if (!take(sentence, "from"))
        return refuse(sentence, wants);
    return take_whom(sentence,
                     OCTO_SIM_LEADER | OCTO_SIM_FOLLOWER | OCTO_SIM_OTHERS | OCTO_SIM_CLIENTS,
                     wants, &step->from);
}

static bool take_clock(struct sentence *sentence, struct octo_sim_step *step)
{
    octo_time_ns by = 0;
    static const char wants[] = "'step clock' wants by how much, up to a day: 'by 5s', 'by -5s'";

    if (!take(sentence, "by") || next(sentence) == NULL)
        return refuse(sentence, wants);
    const bool back = next(sentence)[0] == '-';
    sentence->words[sentence->at] += back || next(sentence)[0] == '+';
    if (!take_time(sentence, CLOCK_MOST, &by))
        return refuse(sentence, wants);
    step->clock_ns = back ? -(int64_t)by : (int64_t)by;
    return true;
}

static bool take_end(struct sentence *sentence, struct octo_sim_step *step)
{
    const bool length = take(sentence, "for");
    const bool once = step->action == OCTO_SIM_START || step->action == OCTO_SIM_RESTART ||
                      step->action == OCTO_SIM_HEAL || step->action == OCTO_SIM_CLOCK ||
                      step->action == OCTO_SIM_UPGRADE || step->action == OCTO_SIM_ERASE_LOG;

    if (!length && !take(sentence, "until"))
        return step->action != OCTO_SIM_PAUSE ||
               refuse(sentence, "'pause' wants an end: 'for 2s' or 'until 9s'");
    if (once)
        return entries_refuse(
            sentence->entries, sentence->line,
            "start, restart, upgrade, erase log, heal and step clock are over at once: they go "
            "without 'for' and 'until'");
    if (!take_time(sentence, OCTO_SIM_STEP_MAX_NS, &step->until))
        return refuse(sentence, "'for' and 'until' want a time up to 10m, as '2s' or '500ms'");
    step->until += length ? step->at : 0;
    if (step->until > step->at && step->until <= OCTO_SIM_STEP_MAX_NS)
        return true;
    return entries_refuse(sentence->entries, sentence->line,
                          "a step ends after it begins, and within 10m");
}

static bool take_step(struct sentence *sentence, struct octo_sim_step *step)
{
    if (!take_verb(sentence, &step->action))
        return false;
    const bool ends = step->action == OCTO_SIM_START || step->action == OCTO_SIM_HEAL;
    const char *word = next(sentence);
    if (ends && (word == NULL || who(word) == 0))
        step->whom = OCTO_SIM_ALL;
    else if (!take_whom(sentence, OCTO_SIM_LEADER | OCTO_SIM_FOLLOWER | OCTO_SIM_ALL,
                        "a step wants a node of the scenario (n1, n2 ...), leader, follower or all",
                        &step->whom))
        return false;
    if (step->action == OCTO_SIM_CUT && !take_from(sentence, step))
        return false;
    if (step->action == OCTO_SIM_CLOCK && !take_clock(sentence, step))
        return false;
    return take_end(sentence, step);
}

bool steps_read(const struct entries *entries, const struct entry *entry,
                struct octo_sim_options *options)
{
    struct sentence sentence = {
        .entries = entries, .line = entry->line, .nodes = options->node_count};
    struct octo_sim_tuning *tuning = &options->tuning;
    octo_time_ns at = 0;

    (void)snprintf(sentence.text, sizeof sentence.text, "%s %s", entry->key, entry->value);
    split(&sentence);
    (void)take(&sentence, "at");
    if (!take_time(&sentence, OCTO_SIM_STEP_MAX_NS, &at))
        return refuse(&sentence, "a step begins with its time, up to 10m: 'at 3s stop n2'");
    do {
        struct octo_sim_step step = {.at = at};
        if (!take_step(&sentence, &step))
            return false;
        if (step.action == OCTO_SIM_UPGRADE && !tuning_has(tuning, OCTO_TUNE_RELEASE) &&
            options->host != OCTO_SIM_HOST_PROGRAMS)
            return entries_refuse(entries, entry->line,
                                  "'upgrade' wants older nodes: 'release: 1' under 'consensus'");
        if (tuning->step_count == OCTO_SIM_STEPS_MAX)
            return entries_refuse(entries, entry->line, "a scenario has at most %u steps",
                                  OCTO_SIM_STEPS_MAX);
        tuning->steps[tuning->step_count++] = step;
    } while (next(&sentence) != NULL);
    return true;
}
