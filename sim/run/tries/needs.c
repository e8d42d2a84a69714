#include "sim/run/tries/needs.h"

#include "common/text/text.h"
#include "sim/base/texts.h"
#include "sim/engine.h"
#include "sim/engine/registry.h"
#include "sim/machine/guard.h"

constexpr uint32_t NEEDS_MAX = 32;
constexpr size_t WORD_BYTES = 16 + KIND_NAME_BYTES;

#define CHECK_ROW(name, text, how, property) {text, how, OCTO_PROPERTY_##property},
static const struct engine_row {
    const char *word, *how;
    enum octo_property property;
} engine_rows[] = {ENGINE_CHECKS(CHECK_ROW)};
#undef CHECK_ROW

/* ---- The run that has failed ----------------------------------------------------------------- */

static void need_add(struct plan_rate *rate, bool is_needed, const char *prefix, const char *name)
{
    if (is_needed && (uint32_t)__builtin_popcount(needs_all(rate)) < NEEDS_MAX &&
        strlen(rate->needs) + WORD_BYTES < sizeof rate->needs)
        octo_append(rate->needs, sizeof rate->needs, "%s%s%s", rate->needs[0] != '\0' ? "," : "",
                    prefix, name);
}

static void machine_find(struct plan_rate *rate, const struct octo_world *world,
                         const char *signature)
{
    const struct octo_machine_tests *const tests = octo_machine_tests();
    const struct guard_use use = guard_use(world);
    const bool checks_malformed = tests != nullptr && tests->malformed == OCTO_MALFORMED_CHECKED;
    const bool is_of_model = strstr(signature, " answers otherwise ") != nullptr;

    need_add(rate, use.invariant_broke, "", "invariant");
    need_add(rate, is_of_model && tests != nullptr, "",
             tests != nullptr && tests->model != nullptr ? "model" : "part");
    need_add(rate, use.has_restored || strstr(signature, "snapshot") != nullptr, "", "snapshots");
    need_add(rate, strstr(signature, "far more memory") != nullptr, "", "memory_slack_bytes");
    need_add(rate, use.has_previous, "", "previous");
    need_add(rate, use.has_malformed, "", checks_malformed ? "malformed-checked" : "malformed");
}

/* octo_fail is called only when something is wrong, so no run can show that it is still there. */
static void engine_find(struct plan_rate *rate, const struct octo_world *world,
                        const struct run_result *result)
{
    const struct octo_verdict *const verdict = &result->sim.verdict;
    const bool is_stall = verdict->property == OCTO_PROPERTY_LIVENESS;
    const bool is_of_raft = verdict->property == OCTO_PROPERTY_LEADER_COMPLETENESS ||
                            verdict->property == OCTO_PROPERTY_STATE_MACHINE_SAFETY;

    rate->assertion = user_false_assertion(world);
    need_add(rate, rate->assertion != 0, "", "assertion");
    need_add(rate, is_stall && user_engine()->pending != nullptr, "", "pending");
    need_add(rate, is_stall && strstr(verdict->why, "the digests of ") != nullptr, "",
             engine_rows[CHECK_CONVERGENCE].word);
    for (enum engine_check check = CHECK_AGREEMENT; check < CHECK_COUNT; check++) {
        const bool has_failed = engine_rows[check].property == verdict->property ||
                                (is_of_raft && check == CHECK_RAFT_LOGS);
        need_add(rate, has_failed && (result->sim.engine_checks >> check & 1) != 0, "",
                 engine_rows[check].word);
    }
}

/* A fix may refuse the command that has failed, but not all of its kind. */
static void command_add(struct plan_rate *rate, const struct command_kind *kind)
{
    need_add(rate, true, "sends:", kind->name);
    need_add(rate, kind->changed || strcmp(kind->name, rate->command) == 0,
             kind->changed ? "changes:" : "succeeds:", kind->name);
}

void needs_find(struct plan_rate *rate, const struct octo_world *world,
                const struct run_result *result, const struct command_kinds *commands)
{
    char signature[OCTO_SIGNATURE_BYTES];

    octo_sim_signature(&result->sim.verdict, signature);
    rate->needs[0] = '\0';
    if (user_engine() != nullptr)
        engine_find(rate, world, result);
    else if (world->guard != nullptr)
        machine_find(rate, world, signature);
    for (uint32_t pass = 0; pass < 2 && !commands->abandoned; pass++) {
        for (uint32_t i = 0; i < commands->count; i++) {
            if ((strcmp(commands->kinds[i].name, result->command) == 0) == (pass == 0))
                command_add(rate, &commands->kinds[i]);
        }
    }
}

/* ---- Today's runs ---------------------------------------------------------------------------- */

static bool word_at(const struct plan_rate *rate, uint32_t index, char word[WORD_BYTES])
{
    const char *at = rate->needs;

    for (uint32_t i = 0; i < index && *at != '\0'; i++) {
        at += strcspn(at, ",");
        at += *at == ',';
    }
    (void)snprintf(word, WORD_BYTES, "%.*s", (int)strcspn(at, ","), at);
    return index < NEEDS_MAX && *at != '\0';
}

uint32_t needs_all(const struct plan_rate *rate)
{
    char word[WORD_BYTES];
    uint32_t all = 0;

    for (uint32_t i = 0; word_at(rate, i, word); i++)
        all |= 1u << i;
    return all;
}

/* With so many kinds that they are abandoned, the first word of a command is data. */
static bool command_is_met(const char *word, const struct command_kinds *commands, bool generates)
{
    for (uint32_t i = 0; i < commands->count && !commands->abandoned; i++) {
        const struct command_kind *const kind = &commands->kinds[i];
        if (strcmp(kind->name, strchr(word, ':') + 1) == 0)
            return begins_with(word, "sends:")     ? generates
                   : begins_with(word, "changes:") ? kind->changed
                                                   : kind->succeeded;
    }
    return commands->abandoned;
}

static bool check_is_met(const char *word, const struct octo_machine *machine,
                         const struct try_report *report)
{
    static const struct octo_machine_tests none;
    const struct octo_machine_tests *const tests =
        octo_machine_tests() != nullptr ? octo_machine_tests() : &none;
    const struct {
        const char *word;
        bool is_on;
    } parts[] = {
        {"invariant", tests->invariant != nullptr},
        {"model", tests->model != nullptr && tests->model != machine},
        {"part", tests->part != nullptr},
        {"snapshots", machine->snapshot != nullptr && machine->restore != nullptr},
        {"memory_slack_bytes", tests->memory_slack_bytes != UINT32_MAX},
        {"previous", tests->previous != nullptr},
        {"malformed", tests->malformed != OCTO_MALFORMED_NEVER},
        {"malformed-checked", tests->malformed == OCTO_MALFORMED_CHECKED},
        {"assertion", report->assertion_held},
        {"pending", user_engine() != nullptr && user_engine()->pending != nullptr},
    };

    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        if (strcmp(word, parts[i].word) == 0)
            return parts[i].is_on;
    }
    for (enum engine_check check = 0; check < CHECK_COUNT; check++) {
        if (strcmp(word, engine_rows[check].word) == 0)
            return (report->engine_checks >> check & 1) != 0;
    }
    return false;
}

uint32_t needs_met(const struct plan_rate *rate, const struct octo_machine *machine,
                   const struct try_report *report, bool generates)
{
    char word[WORD_BYTES];
    uint32_t met = 0;

    for (uint32_t i = 0; word_at(rate, i, word); i++) {
        if (strchr(word, ':') != nullptr ? command_is_met(word, &report->commands, generates)
                                         : check_is_met(word, machine, report))
            met |= 1u << i;
    }
    return met;
}

static void lack_describe(const char *word, struct octo_text *out)
{
    const char *const colon = strchr(word, ':');

    for (enum engine_check check = 0; check < CHECK_COUNT; check++) {
        if (strcmp(word, engine_rows[check].word) == 0) {
            octo_text_add(out, "the check '%s' no longer runs, as it needs %s", word,
                          engine_rows[check].how);
            return;
        }
    }
    if (strcmp(word, "assertion") == 0)
        octo_text_add(out, "no try has reached the octo_always that was false");
    else if (colon == nullptr)
        octo_text_add(out, "the failure needed '%s', which is now missing or off", word);
    else if (begins_with(word, "sends:"))
        octo_text_add(out, "the failure needed a command '%s', which the workload no longer sends",
                      colon + 1);
    else
        octo_text_add(out, "the failure needed a command '%s', and now none %s", colon + 1,
                      user_engine() != nullptr        ? "is acknowledged"
                      : begins_with(word, "changes:") ? "changes the digest"
                                                      : "changes the digest or has another result");
}

void needs_describe(const struct plan_rate *rate, uint32_t unmet, char text[TRY_WHY_BYTES])
{
    struct octo_text out = {text, TRY_WHY_BYTES, 0};
    char word[WORD_BYTES];

    text[0] = '\0';
    if (unmet == 0 || !word_at(rate, (uint32_t)__builtin_ctz(unmet), word))
        return;
    lack_describe(word, &out);
    octo_text_add(&out, "; undo that change, or if you mean it, delete the plan or use --mark "
                        "N=fixed in a list");
}
