/* Parses steps written as sentences: "at 3s stop n2, cut the leader from n3 until 9s". */
#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "sim/plan/values.h"
#include "sim/scenario/values.h"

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
    const struct octo_sim_options *options;
    struct programs *programs; /* NULL: the scenario has none */
    struct programs_step step; /* the rest of the step that is being read */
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
    {"erase", "disk", OCTO_SIM_ERASE_LOG}, {"terminate", NULL, OCTO_SIM_TERMINATE},
    {"roll", "back", OCTO_SIM_ROLL_BACK},  {"rollback", NULL, OCTO_SIM_ROLL_BACK},
    {"run", NULL, OCTO_SIM_RUN},           {"corrupt", NULL, OCTO_SIM_DAMAGE},
    {"truncate", NULL, OCTO_SIM_DAMAGE},
};

#define VERBS (sizeof verbs / sizeof verbs[0])

/* These are faults of the network. Their words are free as names of roles. */
static const struct {
    const char *first, *second;
    enum programs_fault fault;
} network_verbs[] = {
    {"lose", "connections", PROGRAMS_CONNECTION_LOST},
    {"cut", "connections", PROGRAMS_CONNECTION_CUT},
    {"reset", "connections", PROGRAMS_CONNECTION_RESET},
    {"slow", "link", PROGRAMS_LINK_SLOW},
    {"change", "address", PROGRAMS_ADDRESS_CHANGE},
};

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

/* The second words of verbs are free, such as "log", because they follow the first. */
bool is_step_word(const char *word)
{
    static const char *const others[] = {"at", "for",  "until", "from", "to",
                                         "by", "same", "turn",  "any",  "localhost"};
    bool used = says_nothing(word);

    for (size_t i = 0; i < VERBS; i++)
        used |= strcasecmp(word, verbs[i].first) == 0;
    for (size_t i = 0; i < NAMES; i++)
        used |= strcmp(word, names[i].word) == 0;
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++)
        used |= strcmp(word, others[i]) == 0;
    return used;
}

/* The name of an action or a file may be any word. */
static bool precedes_name(const char *verb)
{
    return strcasecmp(verb, "run") == 0 || strcasecmp(verb, "corrupt") == 0 ||
           strcasecmp(verb, "truncate") == 0;
}

static void split(struct sentence *sentence, size_t from)
{
    uint32_t count = 0;
    char *rest = sentence->text;

    for (char *word = strtok_r(sentence->text + from, " ,", &rest);
         word != NULL && count < WORDS_MAX; word = strtok_r(NULL, " ,", &rest)) {
        if (!says_nothing(word) || (count > 0 && precedes_name(sentence->words[count - 1])))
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

/* Returns the targets that a role, a host name or a client stands for, or 0. Starting a role leaves
 * its spares off, unless it has no other nodes. */
static uint32_t who_of_programs(const struct sentence *sentence, bool starts, uint64_t *clients)
{
    struct programs_computers named = {.nodes = 0};
    uint32_t whom = 0;

    if (sentence->programs == NULL || next(sentence) == NULL ||
        !computers_named(sentence->options, next(sentence), &named))
        return 0;
    if (starts && (named.nodes & ~programs_spares(sentence->options)) != 0)
        named.nodes &= ~programs_spares(sentence->options);
    for (octo_node_id id = 1; id <= sentence->nodes; id++)
        whom |= (named.nodes >> id & 1) != 0 ? OCTO_SIM_NODE(id) : 0;
    *clients |= named.clients;
    return whom | (named.clients != 0 ? STEP_OF_ENGINE : 0);
}

/* Reads a list of targets into step->whom, or step->from if they may be the others. Returns false
 * if it is empty, or names one that is not allowed. */
static bool take_whom(struct sentence *sentence, uint32_t allowed, const char *wants,
                      struct octo_sim_step *step)
{
    const bool from = (allowed & OCTO_SIM_OTHERS) != 0;
    uint32_t *const whom = from ? &step->from : &step->whom;
    uint64_t *const clients = from ? &sentence->step.from_clients : &sentence->step.clients;

    allowed |= STEP_OF_ENGINE | STEP_IT;
    for (octo_node_id id = 1; id <= sentence->nodes; id++)
        allowed |= OCTO_SIM_NODE(id);
    for (*whom = 0; next(sentence) != NULL; sentence->at++) {
        const bool it =
            sentence->step.trigger.kind != EVENT_NONE && strcasecmp(next(sentence), "it") == 0;
        uint32_t one = it ? STEP_IT : who(next(sentence));
        if ((one & allowed) == 0 && sentence->programs != NULL) {
            const uint32_t own = who_of_programs(sentence, step->action == OCTO_SIM_START, clients);
            one = own != 0 ? own : one;
        }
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

static bool take_network_verb(struct sentence *sentence, const char *first, const char *second)
{
    struct programs_computers role = {.nodes = 0};

    if (sentence->programs == NULL || second == NULL ||
        (strcasecmp(first, "cut") == 0 && computers_named(sentence->options, second, &role)))
        return false;
    for (size_t i = 0; i < sizeof network_verbs / sizeof network_verbs[0]; i++) {
        if (strcasecmp(network_verbs[i].first, first) != 0 ||
            strcasecmp(network_verbs[i].second, second) != 0)
            continue;
        sentence->step.action = network_verbs[i].fault;
        sentence->at += 2;
        (void)take(sentence, "from");
        return true;
    }
    return false;
}

static bool take_verb(struct sentence *sentence, uint8_t *action)
{
    const char *first = next(sentence);
    const char *second = first != NULL ? sentence->words[sentence->at + 1] : NULL;

    *action = OCTO_SIM_NETWORK;
    if (take_network_verb(sentence, first, second))
        return true;
    for (size_t i = 0; first != NULL && i < VERBS; i++) {
        const bool both =
            verbs[i].second == NULL || (second != NULL && strcasecmp(verbs[i].second, second) == 0);
        if (strcasecmp(verbs[i].first, first) != 0 || !both)
            continue;
        if (sentence->programs == NULL && verbs[i].action >= OCTO_SIM_TERMINATE)
            return entries_refuse(sentence->entries, sentence->line,
                                  "the step '%s' needs 'host: programs'", first);
        *action = verbs[i].action;
        sentence->at += verbs[i].second == NULL ? 1 : 2;
        return true;
    }
    if (sentence->programs != NULL)
        return refuse(
            sentence,
            "a step needs stop, terminate, power off, start, restart, upgrade, "
            "roll back, run, pause, cut, heal, fill disk, fail disk, slow disk, "
            "corrupt, truncate, erase log, step clock, lose connections, cut connections, "
            "reset connections, slow link or change address");
    return refuse(sentence,
                  "a step needs stop, power off, start, restart, upgrade, pause, cut, heal, fill "
                  "disk, hang disk, fail disk, slow disk, erase log or step clock");
}

static bool take_from(struct sentence *sentence, struct octo_sim_step *step)
{
    static const char wants[] =
        "'cut' needs the other side: 'cut n1 from n3', 'from the others', 'from clients'";

    if (take(sentence, "to"))
        step->action = OCTO_SIM_MUTE;
    else if (!take(sentence, "from"))
        return refuse(sentence, wants);
    return take_whom(sentence,
                     OCTO_SIM_LEADER | OCTO_SIM_FOLLOWER | OCTO_SIM_OTHERS | OCTO_SIM_CLIENTS,
                     wants, step);
}

/* The other end of a link is one computer, or else any. */
static bool take_peer(struct sentence *sentence)
{
    struct programs_computers named = {.nodes = 0};

    if (sentence->step.action == PROGRAMS_ADDRESS_CHANGE || !take(sentence, "to"))
        return true;
    if (next(sentence) == NULL || !computers_named(sentence->options, next(sentence), &named) ||
        host_count(named.nodes) + (uint32_t)__builtin_popcountll(named.clients) != 1)
        return refuse(sentence, "'to' needs the name of one node or client");
    sentence->step.peer =
        (uint8_t)(named.nodes != 0 ? __builtin_ctz(named.nodes)
                                   : (int)OCTO_ACTOR_CLIENT + 1 + __builtin_ctzll(named.clients));
    sentence->at++;
    return true;
}

static bool take_clock(struct sentence *sentence, struct octo_sim_step *step)
{
    octo_time_ns by = 0;
    const char *const wants = sentence->programs != NULL
                                  ? "'step clock' needs an amount, up to 720h: 'by 5s', 'by -48h'"
                                  : "'step clock' needs an amount, up to a day: 'by 5s', 'by -5s'";

    if (!take(sentence, "by") || next(sentence) == NULL)
        return refuse(sentence, wants);
    const bool back = next(sentence)[0] == '-';
    sentence->words[sentence->at] += back || next(sentence)[0] == '+';
    if (!take_time(sentence, sentence->programs != NULL ? PLAN_STEP_MAX : CLOCK_MOST, &by))
        return refuse(sentence, wants);
    step->clock_ns = back ? -(int64_t)by : (int64_t)by;
    return true;
}

static bool take_end(struct sentence *sentence, struct octo_sim_step *step)
{
    const bool length = take(sentence, "for");
    const bool once = step->action == OCTO_SIM_START || step->action == OCTO_SIM_RESTART ||
                      step->action == OCTO_SIM_HEAL || step->action == OCTO_SIM_CLOCK ||
                      step->action == OCTO_SIM_UPGRADE || step->action == OCTO_SIM_ERASE_LOG ||
                      step->action == OCTO_SIM_ROLL_BACK || step->action == OCTO_SIM_RUN;

    const bool network = step->action == OCTO_SIM_NETWORK;

    if (!length && !take(sentence, "until"))
        return (step->action != OCTO_SIM_PAUSE ||
                refuse(sentence, "'pause' needs an end: 'for 2s' or 'until 9s'")) &&
               (!network || sentence->step.action != PROGRAMS_LINK_SLOW ||
                refuse(sentence, "'slow link' needs an end: 'for 2s' or 'until 9s'"));
    if (network && sentence->step.action < PROGRAMS_LINK_SLOW)
        return entries_refuse(sentence->entries, sentence->line,
                              "connections are lost or cut for good, and take no 'for' or 'until'");
    if (step->action == OCTO_SIM_ROLL_BACK || step->action == OCTO_SIM_RUN)
        return entries_refuse(sentence->entries, sentence->line,
                              "roll back and run take no 'for' or 'until'");
    if (step->action == OCTO_SIM_DAMAGE)
        return entries_refuse(sentence->entries, sentence->line,
                              "corrupt and truncate take no 'for' or 'until'");
    if (once)
        return entries_refuse(sentence->entries, sentence->line,
                              "start, restart, upgrade, erase log, heal and step clock have no "
                              "duration, so they take no 'for' or 'until'");
    if (!length && sentence->step.trigger.kind != EVENT_NONE)
        return entries_refuse(sentence->entries, sentence->line,
                              "a step with a trigger ends with 'for', not 'until'");
    if (!take_time(sentence, OCTO_SIM_STEP_MAX_NS, &step->until))
        return refuse(sentence, "'for' and 'until' need a time up to 10m, as '2s' or '500ms'");
    step->until += length ? step->at : 0;
    if (step->until > step->at && step->until <= OCTO_SIM_STEP_MAX_NS)
        return true;
    return entries_refuse(sentence->entries, sentence->line,
                          "a step ends after it begins, and within 10m");
}

static bool take_action(struct sentence *sentence)
{
    const struct programs_cluster *const cluster = &sentence->programs->cluster;

    for (uint32_t i = 0; i < cluster->action_count; i++) {
        sentence->step.action = i;
        if (take(sentence, cluster->actions[i].name))
            return true;
    }
    return refuse(sentence, "'run' needs a name from the section 'actions'");
}

/* This follows the verb at once. */
static bool take_files(struct sentence *sentence)
{
    const char *const pattern = next(sentence);

    sentence->step.truncates = strcasecmp(sentence->words[sentence->at - 1], "truncate") == 0;
    sentence->step.size = UINT64_MAX;
    if (pattern == NULL || sentence->words[sentence->at + 1] == NULL)
        return entries_refuse(sentence->entries, sentence->line,
                              "corrupt and truncate need files and a node: 'corrupt *.log of n2'");
    const char *const flaw = damage_pattern_flaw(pattern, strlen(pattern));
    if (flaw != NULL)
        return refuse(sentence, flaw);
    memcpy(sentence->step.files, pattern, strlen(pattern) + 1);
    sentence->at++;
    return true;
}

static bool take_size(struct sentence *sentence)
{
    uint64_t *const size = &sentence->step.size;

    if (!take(sentence, "to"))
        return true;
    const char *const word = next(sentence);
    if (word == NULL ||
        !(command_measure(word, COMMAND_COUNT, size) ||
          command_measure(word, COMMAND_BYTES, size)) ||
        *size == UINT64_MAX)
        return refuse(sentence, "'to' needs the size that is left, as 0, 100 or 4KiB");
    sentence->at++;
    return true;
}

/* Returns the nodes that all steps so far erase, as far as the file names them. */
static uint32_t erased_by(const struct sentence *sentence, const struct octo_sim_step *last)
{
    const struct octo_sim_tuning *const tuning = &sentence->options->tuning;
    uint32_t whom = last->whom, nodes = 0;

    for (uint32_t i = 0; i < tuning->step_count; i++)
        whom |= tuning->steps[i].action == OCTO_SIM_ERASE_LOG ? tuning->steps[i].whom : 0;
    for (octo_node_id id = 1; id <= sentence->nodes; id++)
        nodes |= (uint32_t)((whom & (OCTO_SIM_NODE(id) | OCTO_SIM_ALL)) != 0) << id;
    return nodes;
}

/* Returns what is wrong with a step of programs, or NULL. */
static const char *programs_flaw(const struct sentence *sentence, const struct octo_sim_step *step)
{
    const uint32_t for_clients = 1u << OCTO_SIM_STOP | 1u << OCTO_SIM_START |
                                 1u << OCTO_SIM_RESTART | 1u << OCTO_SIM_PAUSE |
                                 1u << OCTO_SIM_CUT | 1u << OCTO_SIM_MUTE | 1u << OCTO_SIM_HEAL;
    const uint32_t erased = step->action == OCTO_SIM_ERASE_LOG ? erased_by(sentence, step) : 0;

    if (sentence->step.clients != 0 && (for_clients >> step->action & 1) == 0 &&
        (step->action != OCTO_SIM_NETWORK || sentence->step.action == PROGRAMS_ADDRESS_CHANGE))
        return "only stop, kill, start, restart, pause, cut, heal and the faults of links apply to "
               "a client";
    if (sentence->step.clients != 0 &&
        (sentence->step.from_clients != 0 || (step->from & OCTO_SIM_CLIENTS) != 0))
        return "'cut' separates a client from nodes, not from other clients";
    for (octo_node_id id = 1; id <= sentence->nodes; id++) {
        if (host_count(erased & programs_peers(sentence->options, id)) >
            programs_counts(sentence->options, id).erase_budget)
            return "the steps erase more nodes of a role than its 'erase-budget', which is a "
                   "minority unless the scenario states it";
    }
    return NULL;
}

static bool take_step(struct sentence *sentence, struct octo_sim_step *step)
{
    if (!take_verb(sentence, &step->action))
        return false;
    if (step->action == OCTO_SIM_RUN && !take_action(sentence))
        return false;
    if (step->action == OCTO_SIM_DAMAGE && !take_files(sentence))
        return false;
    const bool ends = step->action == OCTO_SIM_START || step->action == OCTO_SIM_HEAL;
    const char *word = next(sentence);
    const bool bare =
        word == NULL || (who(word) == 0 && (sentence->programs == NULL || is_step_word(word)));
    if (bare && (ends || step->action == OCTO_SIM_RUN))
        step->whom = ends ? OCTO_SIM_ALL : STEP_OF_ENGINE;
    else if (!take_whom(
                 sentence, OCTO_SIM_LEADER | OCTO_SIM_FOLLOWER | OCTO_SIM_ALL,
                 sentence->programs != NULL
                     ? "a step needs a node of the scenario (n1, n2 ...), a role, a client "
                       "(c1 ...), leader, follower or all"
                     : "a step needs a node of the scenario (n1, n2 ...), leader, follower or all",
                 step))
        return false;
    if (step->action == OCTO_SIM_CUT && !take_from(sentence, step))
        return false;
    if (step->action == OCTO_SIM_NETWORK && !take_peer(sentence))
        return false;
    if (step->action == OCTO_SIM_CLOCK && !take_clock(sentence, step))
        return false;
    return (!sentence->step.truncates || take_size(sentence)) && take_end(sentence, step);
}

/* Reads the time or the trigger of a sentence, and splits the rest into words. */
static bool beginning_take(struct sentence *sentence, octo_time_ns *at)
{
    const char *const first = sentence->text + strspn(sentence->text, " "), *rest = first;
    struct programs_step *const step = &sentence->step;

    if (!trigger_begins(first)) {
        split(sentence, 0);
        (void)take(sentence, "at");
        return take_time(sentence, OCTO_SIM_STEP_MAX_NS, at) ||
               refuse(sentence, "a step begins with its time, up to 10m: 'at 3s stop n2'");
    }
    if (sentence->programs == NULL)
        return entries_refuse(sentence->entries, sentence->line,
                              "a step begins with its time; a trigger needs 'host: programs'");
    const char *const wants = trigger_parse(sentence->options, &rest, &step->trigger);
    int size = (int)octo_min_u64((size_t)(rest - first), sizeof step->name - sizeof "step 64 ()");
    while (size > 0 && (strchr(" ,", first[size - 1]) != NULL || (first[size] & 0xc0) == 0x80))
        size--;
    (void)snprintf(step->name, sizeof step->name, "step %u (%.*s)",
                   sentence->options->tuning.step_count + 1, size, first);
    sentence->programs->cluster.awaited |= 1u << step->trigger.kind;
    split(sentence, (size_t)(rest - sentence->text));
    return wants == NULL || refuse(sentence, wants);
}

bool steps_read(const struct entries *entries, const struct entry *entry,
                struct octo_sim_options *options)
{
    struct sentence sentence = {.entries = entries,
                                .line = entry->line,
                                .nodes = options->node_count,
                                .options = options,
                                .programs = programs_draft(options)};
    struct octo_sim_tuning *tuning = &options->tuning;
    octo_time_ns at = 0;

    (void)snprintf(sentence.text, sizeof sentence.text, "%s %s", entry->key, entry->value);
    if (!beginning_take(&sentence, &at))
        return false;
    const struct programs_step beginning = sentence.step;
    do {
        struct octo_sim_step step = {.at = at};
        sentence.step = beginning;
        if (!take_step(&sentence, &step))
            return false;
        const char *const flaw = sentence.programs != NULL ? programs_flaw(&sentence, &step) : NULL;
        if (flaw != NULL)
            return entries_refuse(entries, entry->line, "%s", flaw);
        if (step.action == OCTO_SIM_UPGRADE && !tuning_has(tuning, OCTO_TUNE_RELEASE) &&
            options->host != OCTO_SIM_HOST_PROGRAMS)
            return entries_refuse(entries, entry->line,
                                  "'upgrade' is a step for programs; a kernel can 'restart'");
        if (tuning->step_count == OCTO_SIM_STEPS_MAX)
            return entries_refuse(entries, entry->line, "a scenario has at most %u steps",
                                  OCTO_SIM_STEPS_MAX);
        if (sentence.programs != NULL)
            sentence.programs->cluster.steps[tuning->step_count] = sentence.step;
        tuning->steps[tuning->step_count++] = step;
        if (programs_steps_have(options, OCTO_SIM_DAMAGE) && !programs_damage_fits(options, 0, 0))
            return entries_refuse(
                entries, entry->line,
                "the steps damage or erase more than a minority of a role's nodes; "
                "'erase-budget' can allow more");
    } while (next(&sentence) != NULL);
    return true;
}
