/* The words for the fields of a decision's key: docs/plans.md. */
#include "sim/plan/key_words.h"

#include "sim/plan/file_words.h"
#include "sim/plan/vocabulary.h"
#include "sim/plan/preemptions.h"
#include "vfs/vfs.h"

bool plan_key_is_window(const struct octo_key *key)
{
    return key->actor == 0 && key->detail == 0;
}

bool plan_key_is_message(const struct octo_key *key)
{
    return key->purpose >= OCTO_DECIDE_MESSAGE_LATENCY &&
           key->purpose <= OCTO_DECIDE_MESSAGE_CORRUPTED;
}

bool plan_key_is_call(const struct octo_key *key)
{
    return key->purpose == OCTO_DECIDE_CONNECTION_RESET &&
           key->detail >= plan_call_detail(0, false) &&
           key->detail < plan_call_detail(CONNECTION_CALL_COUNT, false);
}

static bool is_stream(const struct octo_key *key)
{
    return (plan_key_is_message(key) || key->purpose == OCTO_DECIDE_STREAM ||
            key->purpose == OCTO_DECIDE_CONNECTION_RESET) &&
           (key->detail == OCTO_STREAM_DIALED || key->detail == OCTO_STREAM_ACCEPTED);
}

bool plan_key_among_nodes(const struct octo_key *key)
{
    return key->actor < OCTO_ACTOR_CLIENT && key->target < OCTO_ACTOR_CLIENT;
}

static bool is_file(const struct octo_key *key)
{
    return key->purpose == OCTO_DECIDE_FILE_KEPT || key->purpose == OCTO_DECIDE_FILE_LOST ||
           key->purpose == OCTO_DECIDE_FILE_FAULT || key->purpose == OCTO_DECIDE_IO_FAULT;
}

bool plan_key_is_disk(const struct octo_key *key)
{
    return key->purpose == OCTO_DECIDE_DISK || key->purpose == OCTO_DECIDE_CRASH_AT_IO ||
           key->purpose == OCTO_DECIDE_READ_BACK_ROT || is_file(key);
}

const struct plan_key_names plan_key_names[KEY_NAMES] = {
    {"of", "at"},
    {vocabulary_message_first, vocabulary_message_second},
    {"session", "sequence"},
    {"file", "nth"},
    {"window", "at"},
    {"file", "sector"},
    {"connection", "nth"},
    {"thread", "nth"},
    {"site", "period"},
    {"site", "nth"},
};

const struct plan_key_names *plan_key_names_of(const struct octo_key *key)
{
    const bool client =
        key->purpose >= OCTO_DECIDE_CLIENT_COMMAND && key->purpose <= OCTO_DECIDE_CLIENT_CLOSES;

    if (plan_key_names_function(key))
        return &plan_key_names[9];
    if (key->purpose == OCTO_DECIDE_PREEMPTION)
        return &plan_key_names[key->detail == PLAN_PREEMPTION_AT_SITE ? 8 : 7];
    if (is_stream(key) || plan_key_is_call(key))
        return &plan_key_names[6];
    if (plan_key_is_message(key))
        return &plan_key_names[!plan_key_among_nodes(key) ? 2 : vocabulary_is_users() ? 0 : 1];
    if (client || (key->purpose == OCTO_DECIDE_CLIENT_CONNECTION && key->actor != 0))
        return &plan_key_names[2];
    if (plan_key_is_disk(key))
        return &plan_key_names[3];
    return &plan_key_names[key->purpose >= OCTO_DECIDE_PARTITION &&
                                   key->purpose != OCTO_DECIDE_STEP && plan_key_is_window(key)
                               ? 4
                               : 0];
}

static const char *crash_word(uint8_t detail)
{
    static const char *const words[] = {
        [OCTO_CRASH_AGAIN] = "again",       [OCTO_CRASH_FORMAT] = "format",
        [OCTO_CRASH_ELECTED] = "elected",   [OCTO_CRASH_TRUNCATED] = "truncated",
        [OCTO_CRASH_OUTLASTS] = "outlasts", [OCTO_CRASH_TERMINATED] = "terminated",
        [OCTO_CRASH_MOMENT] = "moment"};
    return detail < sizeof words / sizeof words[0] ? words[detail] : NULL;
}

static const char *packet_word(uint8_t detail)
{
    static const char *const words[] = {NULL, "request", "reply", "second-request", "abandoned"};
    return detail < sizeof words / sizeof words[0] ? words[detail] : NULL;
}

static const char *other_word(uint8_t purpose, uint8_t detail)
{
    static const struct {
        uint8_t purpose, detail;
        const char *word;
    } words[] = {
        {OCTO_DECIDE_BRANCH, PLAN_BRANCH_SCHEDULE_SEED, "luck"},
        {OCTO_DECIDE_CLIENT_COMMAND, OCTO_COMMAND_REDIS, "redis"},
        {OCTO_PLAN_OP, OCTO_COMMAND_REDIS, "redis"},
        {OCTO_DECIDE_CLIENT_THINK, CLIENT_PAUSING, "back-off"},
        {OCTO_DECIDE_PREEMPTION, PLAN_PREEMPTION_AT_SITE, "atomic"},
        {OCTO_DECIDE_PREEMPTION, PLAN_PREEMPTION_IN_FUNCTION, "function"},
        {OCTO_DECIDE_PREEMPTION, PLAN_PREEMPTION_AT_CALL, "call"},
        {OCTO_DECIDE_PREEMPTION, PLAN_PREEMPTION_BEFORE_SYSCALL, "syscall"},
        {OCTO_DECIDE_CLOCK, CLOCK_OFFSET, "offset"},
        {OCTO_DECIDE_CLOCK, CLOCK_DRIFT, "drift"},
        {OCTO_DECIDE_CLOCK, CLOCK_STEP, "step"},
        {OCTO_DECIDE_DAMAGE, DAMAGE_BUDGET, "fault-budget"},
        {OCTO_DECIDE_DRAWING, PLAN_KINDS_OFF, "kinds-off"},
        {OCTO_DECIDE_DRAWING, PLAN_KINDS_ON, "kinds-on"},
        {OCTO_DECIDE_DRAWING, PLAN_KINDS_DENSE, "kinds-dense"},
    };

    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (words[i].purpose == purpose && words[i].detail == detail)
            return words[i].word;
    }
    return vocabulary_detail(purpose, detail);
}

const char *plan_key_detail_word(const struct octo_key *key, uint8_t detail)
{
#define CALL_WORDS(name, word, noun) "dialed-before-" word, "accepted-before-" word,
    static const char *const calls[] = {CONNECTION_CALLS(CALL_WORDS)};
#undef CALL_WORDS
    const char *word = NULL;

    if (plan_key_is_call(&(struct octo_key){.purpose = key->purpose, .detail = detail}))
        word = calls[detail - plan_call_detail(0, false)];
    else if (is_stream(&(struct octo_key){.purpose = key->purpose, .detail = detail}))
        word = detail == OCTO_STREAM_DIALED ? "dialed" : "accepted";
    else if (plan_key_is_message(key))
        word = plan_key_among_nodes(key) ? vocabulary_message(detail) : packet_word(detail);
    else if (key->purpose == OCTO_DECIDE_DISK)
        word = octo_disk_chance_text((enum octo_disk_chance_kind)detail);
    else if (is_file(key) || (key->purpose == OCTO_DECIDE_CRASH_AT_IO && detail >= FS_DETAIL &&
                              simfs_crash_detail(detail) == detail))
        word = simfs_detail_text(detail);
    else if (key->purpose == OCTO_DECIDE_CRASH_AT_IO)
        word = octo_disk_kind_text((enum octo_disk_kind)detail);
    else if (key->purpose == OCTO_DECIDE_CRASH)
        word = crash_word(detail);
    else
        word = other_word(key->purpose, detail);
    return detail == 0 || word == NULL || strcmp(word, "unknown") == 0 ? NULL : word;
}
