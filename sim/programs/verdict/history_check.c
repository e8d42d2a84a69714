/* This gives the history of a run to its checker, and turns what that finds into the verdict. */
#include "sim/history/judge.h"
#include "sim/base/arrays.h"
#include "sim/history/conflict.h"
#include "sim/programs/debug/debug.h"
#include "sim/programs/verdict/verdict.h"
#include "sim/workload/generated/op_lines.h"
#include "sim/workload/generated/store_text.h"
#include "sim/world/survey.h"

#include <inttypes.h>
#include <stdlib.h>

#define SEARCH_BYTES ((size_t)1 << 30)
#define SEARCH_STEPS 200000000u
#define KEPT_LAST    3u /* operations before the one that cannot be explained */
#define SHOWN_BYTES  120
#define CITED_MAX    40u

const struct history_event *event_at(const struct printed_history *history, uint32_t offset)
{
    size_t next = 1;

    BINARY_SEARCH(next, history->event_count, history->events[next].at > offset);
    return &history->events[next - 1];
}

/* ---- Citations ------------------------------------------------------------------------------- */

static void client_say(const void *context, const struct history_source *source,
                       char text[HISTORY_LOCATION_BYTES])
{
    const struct programs_run *const run = context;
    const struct history_event *const event = event_at(&run->judgement->history, source->called);

    (void)snprintf(text, HISTORY_LOCATION_BYTES, "%s", linux_name(run->model, event->computer));
}

static void operation_locate(const void *context, const struct history_source *source,
                             char text[HISTORY_LOCATION_BYTES])
{
    const struct programs_run *const run = context;
    const struct history_event *const event = event_at(&run->judgement->history, source->called);
    char node[8 + LINUX_HOST_BYTES] = "";

    if (event->node != 0)
        (void)snprintf(node, sizeof node, " on %.31s", linux_name(run->model, event->node));
    (void)snprintf(text, HISTORY_LOCATION_BYTES, "%s%.35s at %" PRIu64 ".%03" PRIu64 " ms",
                   linux_name(run->model, event->computer), node, event->time / (uint64_t)OCTO_MS,
                   event->time / 1000 % 1000);
}

static uint64_t event_time(const void *context, uint32_t offset)
{
    const struct programs_run *const run = context;

    return event_at(&run->judgement->history, offset)->time;
}

static void store_operation_say(const void *context, const struct history_source *source,
                                char text[HISTORY_OPERATION_BYTES])
{
    const struct programs_run *const run = context;
    const struct printed_history *const history = &run->judgement->history;
    const char *const type = strchr(history->text + event_at(history, source->answered)->at, ':');
    const char *const function = strchr(type + 1, ':') + 1;
    const bool succeeds = strncmp(type, ":ok ", 4) == 0;

    store_op_words(function, strcspn(function, "\n"), succeeds, text, SHOWN_BYTES);
    if (!succeeds)
        (void)snprintf(text + strlen(text), HISTORY_OPERATION_BYTES - SHOWN_BYTES, " (%s)",
                       strncmp(type, ":fail ", 6) == 0 ? "failed" : "indeterminate");
}

static struct history_voice voice_of(const struct programs_run *run)
{
    return (struct history_voice){
        .context = run,
        .client = client_say,
        .locate = operation_locate,
        .time_ns = event_time,
        .operation = run->programs->workload == GENERATED_STORE ? store_operation_say : NULL};
}

/* The minimizer finds an operation, and the faults around it, by the time at which it began. */
static void operation_keep(const struct octo_world *world, const struct history_source *source)
{
    if (source == NULL)
        return;
    const struct history_event *const event =
        event_at(&run_of(world)->judgement->history, source->called);
    SURVEY_TELL(world, cited, operations_lane(event->computer) - 1, event->time);
    op_lines_cite(world, event->computer - FIRST_CLIENT, event->time);
}

/* `fields` begins with a space. */
static void operation_cite(const struct octo_world *world, const struct history_source *source,
                           const char *fields, const char *role)
{
    const struct history_event *const event =
        event_at(&run_of(world)->judgement->history, source->called);

    text_request(world, 0, "cites", "client=%u sequence=%u began-ns=%" PRIu64 "%s | %s",
                 operations_lane(event->computer), event->operation + 1, event->time, fields, role);
}

static const char *role_field(bool is_wrong)
{
    return is_wrong ? " role=wrong" : " role=witness";
}

#define FINDING_BYTES 4096u
static_assert(FINDING_BYTES <= PROGRAMS_EVIDENCE_BYTES, "a finding is evidence");

/* Either `finding` or `conflict` is NULL. */
static void evidence_keep(struct programs_run *run, const struct history *history,
                          const struct octo_ops_finding *finding, const struct conflict *conflict)
{
    static const char cut[] = "    ...\n";
    const struct history_voice voice = voice_of(run);
    char *text = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&text, &size);

    octo_assert(out != NULL);
    if (finding != NULL)
        history_finding_print(out, history, finding, 4, &voice);
    else
        conflict_print(out, history, conflict, 4, &voice);
    const bool written = fclose(out) == 0;
    octo_assert(written);
    size_t kept = octo_min_u64(size, FINDING_BYTES - sizeof cut);
    while (kept > 0 && text[kept - 1] != '\n')
        kept--;
    memcpy(run->judgement->evidence, text, kept);
    (void)snprintf(run->judgement->evidence + kept, sizeof run->judgement->evidence - kept, "%s",
                   kept < size ? cut : "");
    free(text);
}

/* `answered` is the offset of the completion at which --until failure stops. */
static void answer_blame(const struct octo_world *world, uint32_t answered)
{
    const struct printed_history *const history = &run_of(world)->judgement->history;

    until_blame(world, (size_t)(event_at(history, answered) - history->events) + 1);
}

/* ---- Registers ------------------------------------------------------------------------------- */

/* The minimizer starts from the end of the longest order, even where fewer operations explain the
 * conflict. */
static void order_keep(const struct octo_world *world, const struct history *history,
                       const struct history_judgement *judgement, const struct conflict *conflict)
{
    for (uint32_t left = (uint32_t)octo_min_u64(judgement->explained, KEPT_LAST); left > 0; left--)
        operation_keep(world, &history->sources[judgement->order[judgement->explained - left]]);
    operation_keep(world, conflict->origin);
    operation_keep(world, conflict->newer);
    operation_keep(world, &history->sources[judgement->blocked]);
}

/* If an append is lost, the search may be blocked by an innocent operation, which is what earlier
 * releases named in the signature. */
static void violation_report(struct octo_world *world, const struct history *history,
                             const struct history_judgement *judgement)
{
    static const char *const kinds[] = {
        "", "a read", "a write", "a delete", "a compare-and-set", "an append"};
    const char *const blocked = kinds[history->operations[judgement->blocked].kind];
    const struct history_voice voice = voice_of(run_of(world));
    struct conflict conflict;

    octo_assert(history->sources != NULL);
    check_judged(world, PROGRAMS_CHECKED_LINEARIZABLE, history->count);
    conflict_find(history, judgement, &voice, &conflict);
    evidence_keep(run_of(world), history, NULL, &conflict);
    for (uint32_t i = 0; i < conflict.count; i++) {
        operation_cite(world, conflict.cited[i].source, role_field(i + 1 == conflict.count),
                       conflict.cited[i].role);
        if (conflict.is_lost_append)
            operation_keep(world, conflict.cited[i].source);
    }
    if (!conflict.is_lost_append) {
        order_keep(world, history, judgement, &conflict);
        holders_explain_register(world, history, judgement->blocked, conflict.newer);
    }
    answer_blame(world, conflict.cited[conflict.count - 1].source->answered);
    world_break(world, OCTO_PROPERTY_LINEARIZABLE,
                SAY_NOTE("%s; ") "no order of the operations explains %s", conflict.why,
                conflict.is_lost_append ? "a read" : blocked);
}

/* Only an operation that observes a write can contradict another one. */
static bool has_evidence(const struct history *history)
{
    bool writes = false, observes = false;

    for (uint32_t i = 0; i < history->count; i++) {
        const struct octo_history_operation *const operation = &history->operations[i];
        writes |= operation->kind != OCTO_HISTORY_READ;
        observes |= operation->returned != OCTO_NEVER &&
                    (operation->kind == OCTO_HISTORY_READ || operation->kind == OCTO_HISTORY_CAS);
    }
    return writes && observes;
}

static void order_search(const struct history *history, struct history_judgement *judgement)
{
    struct octo_arena scratch;
    const bool mapped = history_scratch_map(&scratch, SEARCH_BYTES);

    octo_assert(mapped);
    history_judge(history, scratch, SEARCH_STEPS, judgement);
    history_scratch_unmap(&scratch);
}

static void history_search(struct octo_world *world, const struct history *history)
{
    struct programs_run *const run = run_of(world);
    struct history_judgement judgement;

    order_search(history, &judgement);
    if (judgement.verdict == OCTO_LINEARIZABLE)
        check_judged(world, PROGRAMS_CHECKED_LINEARIZABLE,
                     has_evidence(history) ? history->count : 0);
    else if (judgement.verdict != OCTO_NOT_LINEARIZABLE || judgement.count == 0)
        (void)operations_refuse(
            world,
            "the search for an order of the %u operations ran out of steps or memory; "
            "use more keys",
            history->count);
    else if (run->judgement->history.keyless_read && run->judgement->history.keyed_write)
        (void)operations_refuse(
            world, "the history is not linearizable, but its writes seem to have keys; a "
                   "client then has to invoke each read with [KEY nil]");
    else if (run->judgement->history.prompt > 0)
        (void)operations_refuse(
            world,
            "the history is not linearizable, but %u operations were printed together with their "
            "completions; a client has to flush each :invoke before it sends the request",
            run->judgement->history.prompt);
    else
        violation_report(world, history, &judgement);
    history_judgement_free(&judgement);
}

/* ---- Sets, transactions, logs, queues, locks and banks --------------------------------------- */

/* Returns 0 for NULL. */
static uint32_t name_number(const char *const *names, const char *name)
{
    uint32_t number = 0;

    while (name != NULL && strcmp(names[number], name) != 0) {
        number++;
        octo_assert(names[number] != NULL); /* The scenario's reader knows the same names. */
    }
    return number;
}

/* The last cited operation that succeeds shows the anomaly. Others may time out much later. */
static void anomaly_blame(const struct octo_world *world, const struct history *history,
                          const struct octo_ops_finding *finding)
{
    const struct printed_history *const printed = &run_of(world)->judgement->history;
    uint32_t last = 0;

    for (uint32_t i = 0; i < finding->citation_count; i++) {
        const uint32_t at =
            event_at(printed, history->sources[finding->citations[i].op].answered)->at;
        if (at > last && strncmp(strchr(printed->text + at, ':'), ":ok ", 4) == 0)
            last = at;
    }
    if (last != 0)
        answer_blame(world, last);
}

static void anomaly_report(struct octo_world *world, const struct history *history,
                           const struct octo_ops_finding *finding)
{
    const uint32_t prompt = run_of(world)->judgement->history.prompt;
    const uint32_t wrong = history_finding_wrong(history, finding);

    for (uint32_t i = 0; i < finding->citation_count && i < CITED_MAX; i++) {
        const struct octo_citation *const citation = &finding->citations[i];
        struct text_line fields = {.size = 0};
        if (history->model == HISTORY_MODEL_LIST_APPEND)
            text_add(&fields, " transaction=%u", i + 1);
        if (citation->edge != NULL)
            text_add(&fields, " to=%u edge=%s", (i + 1) % finding->citation_count + 1,
                     citation->edge);
        text_add(&fields, "%s", role_field(finding->cycle || i == wrong));
        operation_keep(world, &history->sources[citation->op]);
        operation_cite(world, &history->sources[citation->op], fields.text, citation->text);
        const struct history_event *const answer =
            event_at(&run_of(world)->judgement->history, history->sources[citation->op].answered);
        if (answer->lacks_reply && strcmp(finding->anomaly, "failed-but-present") == 0)
            run_of(world)->clues->hasty_client = answer->computer;
    }
    check_judged(world, PROGRAMS_CHECKED_CONSISTENCY, octo_max_u64(finding->checked, 1));
    evidence_keep(run_of(world), history, finding, NULL);
    run_of(world)->judgement->missing = finding->missing;
    holders_explain(world, history, finding);
    anomaly_blame(world, history, finding);
    world_break(
        world, OCTO_PROPERTY_CONSISTENCY, SAY_NAME("%s") "; %s%s", finding->anomaly, finding->why,
        prompt > 0 ? "; note that operations were printed together with their completions, "
                     "although a client has to flush each :invoke before it sends the request"
                   : "");
}

static struct octo_ops_options checks_of(const struct programs *programs)
{
    return (struct octo_ops_options){
        .isolation = (enum octo_isolation)name_number(history_isolation_names,
                                                      programs->texts[PROGRAMS_ISOLATION]),
        .linearizable = programs->linearizable,
        .duplicates = programs->duplicates,
        .needs_sync = (programs->functions >> FUNCTION_SYNC & 1) != 0,
        .deadlines = programs->deadlines};
}

/* The citations are those that history_find has allocated. */
static void store_finding_rename(struct octo_ops_finding *finding)
{
    store_role_words(finding->why, sizeof finding->why);
    for (uint32_t i = 0; i < finding->citation_count; i++)
        store_role_words((char *)finding->citations[i].text, OCTO_CITATION_BYTES);
}

/* Until a run has made its final reads, it is no surprise that they are missing. */
static void anomalies_search(struct octo_world *world, const struct history *history)
{
    struct programs_run *const run = run_of(world);
    const struct octo_ops_options options = checks_of(run->programs);
    struct octo_ops_finding finding;

    history_find(history, &options, SEARCH_BYTES, &finding);
    if (run->programs->workload == GENERATED_STORE)
        store_finding_rename(&finding);
    if (finding.excused > 0 && !run->judgement->history.counted)
        observations_add(&run->reached, OBSERVED_EXCUSE, history_excuse_text(history->model),
                         finding.excused);
    if (finding.stale_reads > 0 && !run->judgement->history.counted)
        observations_add(&run->reached, OBSERVED_PROBE, "stale-reads", finding.stale_reads);
    if (finding.redelivered > 0 && !run->judgement->history.counted)
        observations_add(&run->reached, OBSERVED_PROBE, "redeliveries", finding.redelivered);
    else if ((run->programs->functions >> FUNCTION_ABANDON & 1) != 0 &&
             finding.verdict == OCTO_OPS_VALID && !run->judgement->history.counted)
        observations_add(&run->reached, OBSERVED_MISSING_EVIDENCE, "a redelivery", 1);
    run->judgement->history.counted = true;
    if (finding.verdict == OCTO_OPS_VIOLATED)
        anomaly_report(world, history, &finding);
    else if (finding.verdict == OCTO_OPS_VALID)
        check_judged(world, PROGRAMS_CHECKED_CONSISTENCY,
                     run->judgement->gap == HISTORY_WHOLE ? finding.checked : 0);
    else if (run->phase == PHASE_DONE && !run->judgement->history.unread &&
             run->judgement->gap == HISTORY_WHOLE)
        (void)operations_refuse(world, "the history cannot be checked: %s", finding.why);
    history_finding_free(&finding);
}

/* ---- The history ----------------------------------------------------------------------------- */

const char *operations_model(const struct octo_world *world)
{
    const struct programs *const programs = run_of(world)->programs;

    if (programs->workload == GENERATED_REGISTER)
        return "cas-register";
    return kind_of_run(world)->generates_operations ? generated_kind_names[programs->workload]
                                                    : programs->texts[PROGRAMS_MODEL];
}

const char *operations_initial(const struct octo_world *world)
{
    const struct programs *const programs = run_of(world)->programs;

    return programs->workload == GENERATED_BANK ? GENERATED_OPENING
                                                : programs->texts[PROGRAMS_INITIAL];
}

static bool history_read(struct octo_world *world, struct history *history)
{
    const struct programs_run *const run = run_of(world);
    const struct history_options options = {
        .format = HISTORY_FORMAT_LOG,
        .model = (enum history_model)name_number(history_model_names, operations_model(world)),
        .refusal = kind_of_run(world)->generates_operations ? HISTORY_REFUSAL_NOTHING
                                                            : HISTORY_REFUSAL_SEEN,
        .initial = operations_initial(world)};
    char *const copy = malloc(run->judgement->history.size + 1);

    octo_assert(copy != NULL);
    if (history_take(history,
                     memcpy(copy, run->judgement->history.text, run->judgement->history.size),
                     run->judgement->history.size) &&
        history_parse(history, &options))
        return true;
    const struct history_event *const event =
        &run->judgement->history
             .events[history->error_line - 1 < run->judgement->history.event_count
                         ? history->error_line - 1
                         : 0];
    const char *const line = strchr(run->judgement->history.text + event->at, ':');
    return operations_refuse(world, "the history cannot be checked: %s prints '%.*s': %s",
                             linux_name(run->model, event->computer),
                             (int)octo_min_u64(strcspn(line, "\n"), SHOWN_BYTES), line,
                             history->error);
}

static bool is_checked(const struct octo_world *world)
{
    return run_of(world)->judgement->history.event_count > 0 &&
           (world->options.tuning.unjudged >> OCTO_PROPERTY_LINEARIZABLE & 1) == 0;
}

bool operations_show_anomaly(struct octo_world *world)
{
    const struct programs *const programs = run_of(world)->programs;
    const struct octo_ops_options options = checks_of(programs);
    struct history history = {.count = 0};
    struct octo_ops_finding finding = {.verdict = OCTO_OPS_UNDECIDED};

    if (!is_checked(world) || programs->workload == GENERATED_REGISTER)
        return false;
    operations_seal(world);
    if (history_read(world, &history))
        history_find(&history, &options, SEARCH_BYTES, &finding);
    history_finding_free(&finding);
    history_free(&history);
    return finding.verdict == OCTO_OPS_VIOLATED;
}

bool operations_lack_order(struct octo_world *world)
{
    struct history history = {.count = 0};
    bool lacks = false;

    if (!is_checked(world) || run_of(world)->programs->workload != GENERATED_REGISTER)
        return false;
    if (history_read(world, &history)) {
        struct history_judgement judgement;
        order_search(&history, &judgement);
        lacks = judgement.verdict == OCTO_NOT_LINEARIZABLE;
        history_judgement_free(&judgement);
    }
    history_free(&history);
    return lacks;
}

void check_judged(struct octo_world *world, enum programs_check check, uint64_t cases)
{
#define CHECK_PROPERTY(name, text, how, property) OCTO_PROPERTY_##property,
    static const enum octo_property properties[] = {PROGRAMS_CHECKS(CHECK_PROPERTY)};
#undef CHECK_PROPERTY

    run_of(world)->judgement->checks |= (uint32_t)(cases > 0) << check;
    property_judged(world, properties[check], cases);
}

bool operations_judge(struct octo_world *world)
{
    struct history history = {.count = 0};

    if (!is_checked(world))
        return true;
    operations_seal(world);
    if (history_read(world, &history))
        (history_has_ops(&history) ? anomalies_search : history_search)(world, &history);
    history_free(&history);
    return !world->over;
}
