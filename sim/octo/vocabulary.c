/* These are the words and decisions of Octo's engines in a plan (docs/plans.md). */
#include "sim/plan/vocabulary.h"

#include "sim/engine/registry.h"

const char vocabulary_message_first[] = "term";
const char vocabulary_message_second[] = "index";
const char vocabulary_founders[] = "voters";

bool vocabulary_is_users(void)
{
    return user_engine() != NULL;
}

/* Without these early checks, a run of an engine goes on to the damage that users would see. */
uint32_t vocabulary_optional(void)
{
    const uint32_t early = 1u << OCTO_PROPERTY_VOTE_ONCE | 1u << OCTO_PROPERTY_DURABLE_ACK |
                           1u << OCTO_PROPERTY_LEADER_COMPLETENESS;

    return OCTO_PROPERTIES_OPTIONAL | (user_engine() != NULL ? early : 0);
}

static const char *user_detail(uint8_t detail)
{
    static const char *const names[ENGINE_ACTION] = {[ENGINE_REORDERING] = "reordering",
                                                     [ENGINE_QUEUE_KEPT] = "writes-kept",
                                                     [ENGINE_RESTART] = "restart",
                                                     [ENGINE_LAST_RESTART] = "last-restart"};

    if (detail < ENGINE_ACTION)
        return names[detail];
    return user_engine() != NULL && detail < ENGINE_ACTION + OCTO_ENGINE_ACTIONS_MAX
               ? user_engine()->actions[detail - ENGINE_ACTION]
               : NULL;
}

#define DETAIL_DATAGRAM 98u

const char *vocabulary_message(uint8_t type)
{
    if (user_engine() != NULL)
        return type >= 1 && type <= OCTO_ENGINE_MESSAGES_MAX &&
                       user_engine()->messages[type - 1] != NULL
                   ? user_engine()->messages[type - 1]
                   : "unknown";
    if (type == DETAIL_DATAGRAM)
        return "datagram";
    return octo_message_type_text((enum octo_message_type)type);
}

const char *vocabulary_file(uint32_t kind)
{
    return octo_file_kind_text((enum octo_file_kind)kind);
}

#define DETAILS_NAMED     32u
#define DETAIL_INTRUDER   64u
#define DETAIL_LOG_ERASED 65u
#define DETAIL_DIRECTORY  104u /* The next two follow it. */
#define DETAIL_CLONES     72u  /* The next one follows it. */
#define DETAIL_TCP_ONLY   80u
#define DETAIL_SMALL_MTU  81u
#define DETAIL_SETTINGS   120u
#define DETAIL_DIGESTS    112u /* The next six follow it. */

/* The names are in the order of enum feature, from 1. */
static const char *feature_detail(uint8_t detail)
{
    static const char *const names[] = {NULL,
                                        "aimed-faults",
                                        "all-commands",
                                        "read-only",
                                        "nearly-full",
                                        "shipments",
                                        "node-requests",
                                        "dialogs",
                                        "early-timers",
                                        "low-latency",
                                        "slow-installs",
                                        "intact-disks",
                                        "overload",
                                        "strict-phase",
                                        "distant-burst",
                                        "varied-settings",
                                        "old-cluster",
                                        "drills",
                                        "bad-restores",
                                        "install-waits",
                                        "held-answers",
                                        [24] = "second-machine",
                                        "own-recovery",
                                        "fitted-window",
                                        "whole-context"};

    return detail < sizeof names / sizeof *names ? names[detail] : NULL;
}

/* The names are in the order of enum unusual, enum operator_decision and enum connection_detail in
 * sim/octo/server/, from 1. */
static const char *server_detail(uint8_t purpose, uint8_t detail)
{
    static const char *const settings[DETAILS_NAMED] = {NULL,
                                                        "encrypted",
                                                        "batching",
                                                        "host-names",
                                                        "password",
                                                        "follower-reads",
                                                        "priorities",
                                                        "idle-timeout",
                                                        "few-clients",
                                                        "few-forwards",
                                                        "few-sessions",
                                                        "little-memory",
                                                        "short-queues",
                                                        "short-pipelines",
                                                        "obsolete-addresses",
                                                        "lanes",
                                                        "short-sessions",
                                                        "full-together",
                                                        "slow-links",
                                                        "slow-apply",
                                                        "growing-log",
                                                        "small-reserve",
                                                        "small-pieces",
                                                        "slow-snapshots",
                                                        "small-spare",
                                                        "due-by-size",
                                                        "full-store",
                                                        [27] = "listens",
                                                        "never-leads",
                                                        [30] = "raises-version",
                                                        [31] = "upgrade"};
    static const char *const directory[] = {"directory-faults", "later-release", "displaced"};
    static const char *const states[] = {"digests",     "state-corrupted", "apply-crash",
                                         "apply-fails", "apply-failed",    "save-fails",
                                         "save-failed"};
    static const char *const actions[DETAILS_NAMED] = {
        NULL,         "query",       "mistake",       "without-faults",     "init",
        "backup",     "can-stop",    "stays-down",    [12] = "trusts-old",  "trust-old",
        "moves",      "moves-again", "old-computer",  "wrong-address",      "restores-move",
        "first-move", "moves-often", "moves-on",      "unrecorded-address", "reloads",
        "reload",     "rotates-key", [30] = "bridge", [31] = "lost-files"};
    static const char *const client[DETAILS_NAMED] = {NULL,
                                                      "habits",
                                                      "greeting",
                                                      "extra-commands",
                                                      "leaves",
                                                      "stale-read",
                                                      "stays",
                                                      "long-result",
                                                      [14] = "strangers",
                                                      [15] = "stranger",
                                                      [16] = "request-id",
                                                      [17] = "repeats",
                                                      [18] = "awaits",
                                                      [20] = "watches",
                                                      [21] = "dialog",
                                                      [22] = "crowds",
                                                      [23] = "crowd",
                                                      [24] = "subscriber",
                                                      [25] = "watches-last",
                                                      [26] = "slow-reads",
                                                      [27] = "slow-spell",
                                                      [28] = "half-sent"};

    if (purpose == OCTO_DECIDE_SERVER && detail == DETAIL_INTRUDER)
        return "intruder";
    if (purpose == OCTO_DECIDE_SERVER && detail == DETAIL_LOG_ERASED)
        return "log-erased";
    if (purpose == OCTO_DECIDE_SERVER && detail >= DETAIL_DIRECTORY &&
        detail < DETAIL_DIRECTORY + 3)
        return directory[detail - DETAIL_DIRECTORY];
    if (purpose == OCTO_DECIDE_SERVER && (detail == DETAIL_CLONES || detail == DETAIL_CLONES + 1))
        return detail == DETAIL_CLONES ? "clones" : "clone";
    if (purpose == OCTO_DECIDE_SERVER && detail == DETAIL_TCP_ONLY)
        return "tcp-only";
    if (purpose == OCTO_DECIDE_SERVER && detail == DETAIL_SMALL_MTU)
        return "small-mtu";
    if (purpose == OCTO_DECIDE_SERVER && detail == DETAIL_SETTINGS)
        return "edited-settings";
    if (purpose == OCTO_DECIDE_SERVER && detail >= DETAIL_DIGESTS && detail < DETAIL_DIGESTS + 7)
        return states[detail - DETAIL_DIGESTS];
    if (detail >= DETAILS_NAMED)
        return NULL;
    if (purpose == OCTO_DECIDE_SERVER)
        return settings[detail];
    if (purpose == OCTO_DECIDE_OPERATOR)
        return actions[detail];
    return purpose == OCTO_DECIDE_CLIENT_CONNECTION ? client[detail] : NULL;
}

static const char *setting_detail(uint8_t detail)
{
    if (user_engine() == NULL)
        return vocabulary_size((uint32_t)detail - PLAN_SETTING_BUILT_IN);
    const uint32_t tunable = (uint32_t)detail - PLAN_SETTING_TUNABLE;
    return tunable < OCTO_ENGINE_TUNABLES_MAX ? user_setting(tunable) : NULL;
}

const char *vocabulary_detail(uint8_t purpose, uint8_t detail)
{
    if (purpose == OCTO_DECIDE_SETTING)
        return setting_detail(detail);
    if (purpose == OCTO_DECIDE_ENGINE)
        return user_detail(detail);
    if (purpose == OCTO_DECIDE_FEATURE)
        return feature_detail(detail);
    if (purpose == OCTO_DECIDE_MEMBERS) /* See sim/octo/kernel/membership.c. */
        return detail == 1 ? "pace" : detail == 2 ? "change" : NULL;
    if (purpose == OCTO_DECIDE_AIMED)
        return detail != 0 && detail <= OCTO_MARK_COUNT
                   ? octo_mark_text((enum octo_mark)(detail - 1))
                   : NULL;
    return server_detail(purpose, detail);
}

#define V(symbol) (1ull << VALUE_##symbol)

/* The words are in the order of their tables in sim/octo/server/operator/. */
static struct plan_form operator_form(uint8_t detail)
{
    static const char *const words[] = {
        "grow shrink replace transfer restart backup restore recover rollback", "status snapshot",
        "hang-up add duplicate member transfer malformed flood"};

    if (detail >= sizeof words / sizeof *words)
        return (struct plan_form){.random = true};
    return (struct plan_form){V(HOW), 0, words[detail], true};
}

struct plan_form vocabulary_form(uint8_t purpose, uint8_t detail)
{
    static const uint64_t accepted[OCTO_DECISION_COUNT] = {
        [OCTO_DECIDE_ROOM] = V(SESSIONS) | V(SIZE) | V(FOR),
        [OCTO_DECIDE_TURN] = V(DELAY),
        [OCTO_DECIDE_SMALL_LOG] = V(SECTORS),
        [OCTO_DECIDE_CHUNK] = V(SIZE),
        [OCTO_DECIDE_TRANSFERS] = V(EVERY) | V(CAMPAIGN),
        [OCTO_DECIDE_CHURN] = V(FOUNDERS),
        [OCTO_DECIDE_SUCCESSOR] = V(NODE),
    };

    switch (purpose) {
    case OCTO_DECIDE_OPERATOR:
        return operator_form(detail);
    case OCTO_DECIDE_ENGINE:
        if (detail == ENGINE_LAST_RESTART)
            return (struct plan_form){.accepted = V(HOW), .words = "terminate kill power-loss"};
        return (struct plan_form){.random = detail != ENGINE_REORDERING};
    /* These happen or do not, and have no parameters. */
    case OCTO_DECIDE_SECTOR:
    case OCTO_DECIDE_SNAPSHOT:
    case OCTO_DECIDE_NO_PRE_VOTE:
    case OCTO_DECIDE_NO_CHECK_QUORUM:
    case OCTO_DECIDE_LEASES:
    case OCTO_DECIDE_NEAR_READS:
        return (struct plan_form){.accepted = 0};
    default:
        return (struct plan_form){.accepted = accepted[purpose], .random = accepted[purpose] == 0};
    }
}
