/* The history of a run: the operations that programs print, or that Octo has them perform.
 *
 * The order of the lines is the order of the history, because one thread runs at a time. */
#include "sim/base/arrays.h"
#include "sim/base/save.h"
#include "sim/faults/claim.h"
#include "sim/history/edn.h"
#include "sim/programs/verdict/verdict.h"
#include "sim/workload/clients.h"
#include "sim/workload/generated/store_text.h"
#include "sim/workload/kinds.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#define SHOWN_BYTES 120

enum type { TYPE_INVOKE, TYPE_OK, TYPE_FAIL, TYPE_INFO, TYPES };
static const char *const type_words[TYPES] = {":invoke", ":ok", ":fail", ":info"};

/* PROCESS TYPE FUNCTION VALUE */
struct printed {
    uint64_t process;
    enum type type;
    const char *function; /* with its colon, and all that follows */
    int function_size;
};

static bool printed_parse(const char *text, struct printed *printed)
{
    char *end;

    text += strspn(text, " ");
    if (*text < '0' || *text > '9')
        return false;
    printed->process = strtoull(text, &end, 10);
    text = end + strspn(end, " ");
    const size_t size = strcspn(text, " ");
    for (printed->type = 0; printed->type < TYPES; printed->type++) {
        if (strlen(type_words[printed->type]) == size &&
            memcmp(text, type_words[printed->type], size) == 0)
            break;
    }
    printed->function = text + size + strspn(text + size, " ");
    printed->function_size = (int)strcspn(printed->function, " ");
    return text != end && printed->type < TYPES;
}

/* Makes space for so many more bytes of text. */
static void text_reserve(struct printed_history *history, size_t bytes)
{
    if (history->size + bytes <= history->capacity)
        return;
    history->capacity = 2 * (history->size + bytes) + 64;
    history->text = realloc(history->text, history->capacity);
    octo_assert(history->text != NULL);
}

bool operations_refuse(struct octo_world *world, const char *format, ...)
{
    char why[OCTO_WHY_BYTES];
    va_list list;

    va_start(list, format);
    (void)vsnprintf(why, sizeof why, format, list);
    va_end(list);
    world->engine->checks->undecided(world, why);
    return false;
}

/* ---- Taking lines ---------------------------------------------------------------------------- */

/* Clients need not agree on the numbers of their processes. */
static struct history_process *process_of(struct programs_run *run, uint32_t computer,
                                          uint64_t printed)
{
    struct printed_history *const history = &run->judgement->history;
    const uint32_t incarnation = run->computers[computer].incarnation;

    for (size_t i = history->process_count; i-- > 0;) {
        struct history_process *const process = &history->processes[i];
        if (process->computer == computer && process->incarnation == incarnation &&
            process->printed == printed)
            return process;
    }
    history->processes =
        array_grown(history->processes, history->process_count, sizeof *history->processes);
    history->processes[history->process_count] =
        (struct history_process){computer, incarnation, printed, history->next_number++, 0, false};
    return &history->processes[history->process_count++];
}

static void event_add(struct octo_world *world, const struct history_process *process,
                      octo_node_id node, const struct printed *printed)
{
    struct printed_history *const history = &run_of(world)->judgement->history;
    const size_t most = strlen(printed->function) + 32;

    history->events = array_grown(history->events, history->event_count, sizeof *history->events);
    history->events[history->event_count++] =
        (struct history_event){.time = world->now,
                               .clock = losses_clock(world),
                               .event = world->events,
                               .at = (uint32_t)history->size,
                               .operation = process->pending - 1,
                               .computer = process->computer,
                               .node = node};
    text_reserve(history, most);
    history->size +=
        (size_t)snprintf(history->text + history->size, most, "%u %s %s\n", process->number,
                         type_words[printed->type], printed->function);
}

/* Adds an invocation that no client has made, and that has no completion. */
static void unanswered_add(struct octo_world *world, struct history_process *process,
                           const char *function)
{
    process->pending = (uint32_t)run_of(world)->judgement->history.event_count + 1;
    event_add(world, process, 0, &(struct printed){.type = TYPE_INVOKE, .function = function});
}

/* The diagram has a lane for each client. A node that prints operations gets one too. */
uint32_t operations_lane(uint32_t computer)
{
    return computer > LINUX_CLIENT ? computer - LINUX_CLIENT : 100 + computer;
}

/* What follows the function of an event. Offsets count from there. */
struct tail {
    struct history_slice value; /* size 0: none */
    bool final, undelivered, may_lose;
    const char *error;
};

static bool mark_take(const char **text, const char *mark)
{
    const size_t size = strcspn(*text, " ");

    if (size != strlen(mark) || memcmp(*text, mark, size) != 0)
        return false;
    *text += size + strspn(*text + size, " ");
    return true;
}

static struct tail tail_of(const struct printed *printed)
{
    const char *const rest = printed->function + printed->function_size;
    struct edn edn = {.text = rest, .end = (uint32_t)strlen(rest)};
    struct tail tail = {.error = NULL};
    const enum edn_form form = edn_next(&edn, &tail.value);

    if (form == EDN_BROKEN || form == EDN_END ||
        (rest[tail.value.at] == ':' && printed->type > TYPE_OK))
        tail.value = (struct history_slice){0, 0};
    tail.error = rest + tail.value.at + tail.value.size;
    tail.error += strspn(tail.error, " ");
    tail.final = tail.value.size > 0 && mark_take(&tail.error, ":final");
    tail.undelivered = tail.value.size > 0 && mark_take(&tail.error, ":undelivered");
    tail.may_lose = tail.value.size > 0 && mark_take(&tail.error, ":may-lose");
    return tail;
}

static bool function_is(const struct printed *printed, const char *name)
{
    return strlen(name) == (size_t)printed->function_size &&
           strncmp(printed->function, name, strlen(name)) == 0;
}

static bool is_write(const struct printed_history *history, const struct printed *printed,
                     const struct history_event *invocation)
{
    static const char *const writes[] = {
        ":write", ":cas",  ":put",     ":append",  ":delete",   ":set",   ":compare-and-set",
        ":add",   ":send", ":enqueue", ":acquire", ":transfer", ":batch", ":remove"};
    const char *const line = history->text + invocation->at;

    for (size_t i = 0; i < sizeof writes / sizeof writes[0]; i++) {
        if (function_is(printed, writes[i]))
            return true;
    }
    return function_is(printed, ":txn") && memmem(line, strcspn(line, "\n"), "append", 6) != NULL;
}

/* A dequeue without an outcome has an excuse of its own. */
static enum history_change change_of(const struct printed_history *history,
                                     const struct printed *printed,
                                     const struct history_event *invocation)
{
    const bool writes = is_write(history, printed, invocation);
    const struct history_slice value = tail_of(printed).value;
    const bool takes =
        function_is(printed, ":dequeue") &&
        strncmp(printed->function + printed->function_size + value.at, "nil", 3) != 0;

    if (printed->type == TYPE_OK && (writes || takes))
        return CHANGE_ACKNOWLEDGED;
    return printed->type == TYPE_INFO && writes ? CHANGE_UNKNOWN : CHANGE_NONE;
}

/* The node that has served a printed operation is the last one that its client has heard from. */
static void event_credit(struct octo_world *world, const struct printed *printed,
                         const struct history_event *invocation)
{
    struct programs_run *const run = run_of(world);
    const struct tail tail = tail_of(printed);
    const octo_node_id heard = service_heard(world, invocation->computer, invocation->event);
    const bool dequeues = function_is(printed, ":dequeue") || function_is(printed, ":drain");

    run->judgement->history.has_final |= tail.final;
    if (printed->type == TYPE_INVOKE) {
        run->judgement->deliveries.computers[invocation->computer].pending++;
        if (run->census->write_began == 0 &&
            is_write(&run->judgement->history, printed, invocation))
            census_write_begins(world);
        return;
    }
    run->judgement->deliveries.computers[invocation->computer].pending--;
    run->judgement->history.events[run->judgement->history.event_count - 1].lacks_reply =
        printed->type == TYPE_FAIL && run->computers[invocation->computer].connected &&
        (heard == 0 || run->clues->awaits_reply[invocation->computer]);
    run->judgement->history.events[run->judgement->history.event_count - 1].change =
        change_of(&run->judgement->history, printed, invocation);
    losses_answered(world);
    census_note(world, &(struct census_operation){
                           .node = invocation->node != 0 ? invocation->node : heard,
                           .began = invocation->time,
                           .ok = printed->type == TYPE_OK,
                           .writes = is_write(&run->judgement->history, printed, invocation)});
    if (dequeues && printed->type == TYPE_OK)
        deliveries_dequeued(world);
    if (dequeues && printed->type == TYPE_INFO)
        deliveries_unknown(world);
    if (printed->type == TYPE_OK)
        service_succeeded(world, invocation->computer, heard);
    else
        service_failed(world, invocation->computer, tail.error);
    run->judgement->history.failed_cas |=
        printed->type == TYPE_FAIL && !kind_of_run(world)->generates_operations &&
        (function_is(printed, ":cas") || function_is(printed, ":compare-and-set"));
}

static void event_count(struct octo_world *world, const struct printed *printed,
                        const struct history_event *invocation)
{
    static const enum observation_kind kinds[TYPES] = {OBSERVED_OK, OBSERVED_OK, OBSERVED_FAIL,
                                                       OBSERVED_INFO};
    struct programs_run *const run = run_of(world);
    struct octo_clients *const clients = world->clients;
    char name[KIND_NAME_BYTES];

    clients->begun += printed->type == TYPE_INVOKE;
    clients->acked += printed->type == TYPE_OK;
    clients->failed += printed->type == TYPE_FAIL;
    clients->unknown += printed->type == TYPE_INFO;
    clients->slowest = octo_max_u64(clients->slowest, world->now - invocation->time);
    if (printed->type == TYPE_OK && world->quiet && invocation->time >= world->quiet_since &&
        run->census->recovered_at == 0)
        run->census->recovered_at = world->now;
    if (printed->type == TYPE_INVOKE)
        run->judgement->history.invoked_event = world->events;
    else
        run->judgement->history.prompt += run->judgement->history.invoked_event == world->events &&
                                          !kind_of_run(world)->generates_operations;
    (void)snprintf(name, sizeof name, "%.*s", printed->function_size - 1, printed->function + 1);
    verdict_text_clean(name);
    kinds_note(name, printed->type == TYPE_OK);
    observations_add(&run->reached, kinds[printed->type], name, printed->type != TYPE_INVOKE);
}

/* Values are [KEY VALUE] only if every invocation has that form, with nil as the value of a read.
 * Otherwise the checker takes them for the values of a single register. */
static void keys_see(struct printed_history *history, const struct printed *printed)
{
    const char *value = printed->function + printed->function_size;
    const bool reads =
        strncmp(printed->function, ":read", 5) == 0 || strncmp(printed->function, ":get", 4) == 0;

    value += strspn(value, " ");
    if (reads)
        history->keyless_read |= *value != '[' || strstr(value, "nil]") == NULL;
    else if (strncmp(printed->function, ":c", 2) != 0) /* A compare-and-set always has a pair. */
        history->keyed_write |= *value == '[';
}

/* A compare-and-set that fails without an error message has found another value. */
static bool is_answer(const struct printed *printed)
{
    return printed->type == TYPE_OK ||
           (printed->type == TYPE_FAIL && strncmp(printed->function, ":cas ", 5) == 0 &&
            printed->function[strlen(printed->function) - 1] == ']');
}

/* Before the faults, a workload asks the nodes without a client whether they serve at all. */
static bool is_visiting(const struct octo_world *world, octo_node_id node)
{
    const struct programs_run *const run = run_of(world);

    return node != 0 && !run->census->closed && run->census->operated &&
           run->client_count < host_count(programs_serving(&world->options)) &&
           run->census->served_event[node] == 0;
}

/* For `availability`, a client waits from an invocation until one of its operations is answered. */
static void wait_follow(struct octo_world *world, uint32_t computer, octo_node_id node,
                        bool answered)
{
    const struct programs_run *const run = run_of(world);
    const uint32_t waiter = computer - FIRST_CLIENT;
    bool pending = false;

    if (!claim_made(world) || computer < FIRST_CLIENT || run->phase != PHASE_WORK)
        return;
    if (answered)
        availability_answered(world, waiter);
    for (size_t i = 0; i < run->judgement->history.process_count; i++)
        pending |= run->judgement->history.processes[i].computer == computer &&
                   run->judgement->history.processes[i].incarnation ==
                       run->computers[computer].incarnation &&
                   run->judgement->history.processes[i].pending != 0;
    if (pending && !availability_waits(world, waiter) && !is_visiting(world, node))
        availability_asks(world, waiter, 0);
}

/* A store's keys and values are those of its adapter. */
static void event_trace(const struct octo_world *world, const struct history_process *process,
                        const struct printed *printed, octo_node_id node, uint32_t timeout_ms)
{
    static const char *const outcomes[TYPES] = {"", "ok ", "failed ", "unknown "};
    const char *text = printed->function + 1;
    char target[24] = "", limit[24] = "", words[TEXT_LINE_BYTES];

    if (node != 0)
        (void)snprintf(target, sizeof target, " node=n%u", node);
    if (timeout_ms != 0)
        (void)snprintf(limit, sizeof limit, " timeout-ms=%u",
                       timeout_ms == GENERATED_EXPIRED ? 0 : timeout_ms);
    if (run_of(world)->programs->workload == GENERATED_STORE) {
        store_op_words(text, strlen(text), printed->type == TYPE_OK, words, sizeof words);
        text = words;
    }
    text_request(world, process->computer <= LINUX_CLIENT ? process->computer : 0,
                 printed->type == TYPE_INVOKE ? "request" : "  reply",
                 "client=%u sequence=%u %sprocess=%u%s%s | %s", operations_lane(process->computer),
                 process->pending, outcomes[printed->type], process->number, target, limit, text);
}

bool operations_take(struct octo_world *world, uint32_t computer, octo_node_id node,
                     const char *text)
{
    return operations_take_limited(world, computer, node, 0, text);
}

bool operations_take_limited(struct octo_world *world, uint32_t computer, octo_node_id node,
                             uint32_t timeout_ms, const char *text)
{
    struct programs_run *const run = run_of(world);
    struct printed printed;

    if (computer >= FIRST_ACTION || !printed_parse(text, &printed))
        return false;
    struct history_process *const process = process_of(run, computer, printed.process);
    const bool invokes = printed.type == TYPE_INVOKE;
    if (printed.function[0] != ':' || invokes == (process->pending != 0)) {
        (void)operations_refuse(
            world, "%s prints '%.*s', but %s", linux_name(run->model, computer), SHOWN_BYTES, text,
            printed.function[0] != ':' ? "a function such as :read has to follow the type"
            : invokes ? "the previous operation of that process has no :ok, :fail or :info"
                      : "that process has no operation in flight");
        return true;
    }
    if (invokes) {
        process->pending = (uint32_t)run->judgement->history.event_count + 1;
        keys_see(&run->judgement->history, &printed);
    }
    event_add(world, process, node, &printed);
    event_count(world, &printed, &run->judgement->history.events[process->pending - 1]);
    event_credit(world, &printed, &run->judgement->history.events[process->pending - 1]);
    run->clues->timeouts += timeout_ms != 0 && printed.type > TYPE_OK;
    if (text_watched(world))
        event_trace(world, process, &printed, node, timeout_ms);
    if (!invokes)
        process->pending = 0;
    if (printed.type == TYPE_OK || printed.type == TYPE_INFO)
        process->holds = printed.type == TYPE_OK && strncmp(printed.function, ":acquire", 8) == 0;
    if (printed.type == TYPE_INFO) /* In Jepsen's histories, such a process does not go on. */
        process->number = run->judgement->history.next_number++;
    wait_follow(world, computer, node, is_answer(&printed));
    return true;
}

void operations_holder_ended(struct octo_world *world, uint32_t computer)
{
    struct printed_history *const history = &run_of(world)->judgement->history;

    for (size_t i = 0; i < history->process_count; i++) {
        struct history_process *const process = &history->processes[i];
        if (process->computer != computer || !process->holds || process->pending != 0)
            continue;
        process->holds = false;
        unanswered_add(world, process, ":release nil");
    }
}

void operations_gap_set(struct octo_world *world, enum history_gap gap)
{
    run_of(world)->judgement->gap = gap;
}

void operations_mark(struct octo_world *world, uint32_t event, const char *mark)
{
    struct printed_history *const history = &run_of(world)->judgement->history;
    struct printed printed;
    char words[32];

    text_reserve(history, sizeof words);
    char *const line = history->text + history->events[event].at, *const end = strchr(line, '\n');
    *end = '\0';
    const bool parsed = printed_parse(line, &printed);
    octo_assert(parsed);
    const struct tail tail = tail_of(&printed);
    *end = '\n';
    const size_t at = (size_t)(tail.error - history->text);
    const size_t size =
        (size_t)snprintf(words, sizeof words, "%s%s%s%s", tail.error == end ? " " : "",
                         tail.value.size == 0 ? "nil " : "", mark, tail.error == end ? "" : " ");
    octo_assert(size < sizeof words);
    memmove(history->text + at + size, history->text + at, history->size + 1 - at);
    memcpy(history->text + at, words, size);
    history->size += size;
    for (size_t i = (size_t)event + 1; i < history->event_count; i++)
        history->events[i].at += (uint32_t)size;
    history->has_final |= strcmp(mark, ":final") == 0;
}

void operations_unmark(struct octo_world *world, uint32_t event, const char *words)
{
    struct printed_history *const history = &run_of(world)->judgement->history;
    char *const at = strstr(history->text + history->events[event].at, words);
    const size_t size = strlen(words);

    history->size -= size;
    memmove(at, at + size, history->size + 1 - (size_t)(at - history->text));
    for (size_t i = (size_t)event + 1; i < history->event_count; i++)
        history->events[i].at -= (uint32_t)size;
}

/* In a history without a final operation, the last read counts as one. A workload's last read is no
 * such thing, so it gets one that was never answered. */
void operations_seal(struct octo_world *world)
{
    static const char *const reads[] = {[GENERATED_SET] = ":read nil :final",
                                        [GENERATED_LOG] = ":poll 0 :final",
                                        [GENERATED_QUEUE] = ":dequeue nil :final",
                                        [GENERATED_BANK] = ":read nil :final",
                                        [GENERATED_STORE] = NULL};
    struct programs_run *const run = run_of(world);
    const char *const read = reads[run->programs->workload];

    deliveries_mark(world);
    if (read == NULL || run->judgement->history.has_final ||
        run->judgement->history.event_count == 0)
        return;
    run->judgement->history.has_final = run->judgement->history.unread = true;
    unanswered_add(world, process_of(run, FIRST_CLIENT, GENERATED_SLOTS_MAX), read);
}

/* ---- Jepsen's EDN ---------------------------------------------------------------------------- */

/* What follows the value is an error, and becomes a string. The map stays open. */
static void event_write(const struct printed_history *history, size_t index, FILE *file)
{
    char *const line = history->text + history->events[index].at, *const end = strchr(line, '\n');
    struct printed printed;

    *end = '\0';
    const bool parsed = printed_parse(line, &printed);
    octo_assert(parsed);
    const struct tail tail = tail_of(&printed);
    const struct history_slice value = tail.value;
    const char *const rest = tail.error;
    const bool valued = value.size > 0;
    fprintf(file,
            "{:index %zu, :time %" PRIu64 ", :process %" PRIu64 ", :type %s, :f %.*s, :value %.*s",
            index, history->events[index].time, printed.process, type_words[printed.type],
            printed.function_size, printed.function, valued ? (int)value.size : 3,
            valued ? printed.function + printed.function_size + value.at : "nil");
    fputs(tail.final ? ", :final? true" : "", file);
    fputs(tail.undelivered ? ", :undelivered? true" : "", file);
    fputs(tail.may_lose ? ", :may-lose? true" : "", file);
    fputs(*rest != '\0' ? ", :error \"" : "", file);
    for (const char *at = rest; *at != '\0'; at++)
        fprintf(file, "%s%c", *at == '"' || *at == '\\' ? "\\" : "", *at);
    fputs(*rest != '\0' ? "\"" : "", file);
    *end = '\n';
}

/* Tells octo-check whatever it would not assume (sim/history/settings.h). */
static void settings_write(const struct octo_world *world, FILE *file)
{
    static const char *const gaps[] = {
        [HISTORY_LACKS_FINAL_READS] = "final-reads", [HISTORY_LACKS_WRITES] = "writes"};
    const struct programs_run *const run = run_of(world);
    const struct programs *const programs = run->programs;
    const bool deletes = (programs->functions >> FUNCTION_DELETE_KEY & 1) != 0; /* as `kv` does */
    const char *const settings[][2] = {
        {":model :", kind_of_run(world)->drives_clients && run->census->writes && !deletes
                         ? NULL
                         : operations_model(world)},
        {":isolation :", programs->texts[PROGRAMS_ISOLATION]},
        {":consistency :", programs->linearizable ? "linearizable" : NULL},
        {":duplicates ", programs->duplicates ? "true" : NULL},
        {":durable :", (programs->functions >> FUNCTION_SYNC & 1) != 0 ? "at-sync" : NULL},
        {":deadlines ", kind_of_run(world)->drives_node && programs->deadlines ? "true" : NULL},
        {":initial ", operations_initial(world)},
        {":failed-cas :", run->judgement->history.failed_cas ? "different" : NULL},
        {":lacks :", gaps[run->judgement->gap]},
    };
    bool begun = false;

    for (size_t i = 0; i < sizeof settings / sizeof settings[0]; i++) {
        if (settings[i][1] == NULL)
            continue;
        fprintf(file, ", %s%s%s", begun ? "" : ":octo/check {", settings[i][0], settings[i][1]);
        begun = true;
    }
    fputs(begun ? "}" : "", file);
}

static void history_edn_write(struct octo_world *world, FILE *file)
{
    operations_seal(world);
    for (size_t i = 0; i < run_of(world)->judgement->history.event_count; i++) {
        event_write(&run_of(world)->judgement->history, i, file);
        if (i == 0)
            settings_write(world, file);
        fputs("}\n", file);
    }
}

void operations_offer(struct octo_world *world, uint32_t computer)
{
    char *text = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&text, &size);

    if (out != NULL)
        history_edn_write(world, out);
    if (out == NULL || fclose(out) != 0 ||
        !linux_tmp_add(run_of(world)->model, computer, HISTORY_NAME, text))
        world->engine->checks->undecided(world, "the host has no memory for the history's file");
    free(text);
}

void operations_end(struct octo_world *world)
{
    struct printed_history *const history = &run_of(world)->judgement->history;
    const char *const path = world->hooks.diagnostics.history;
    struct save save;

    if (path != NULL && save_begin(&save, path))
        history_edn_write(world, save.file);
    if (path != NULL && !save_end(&save, true))
        inspection_fail(world, path, errno);
    free(history->text);
    free(history->events);
    free(history->processes);
    free(run_of(world)->judgement->losses.crashes);
    free(run_of(world)->judgement->losses.marked);
    run_of(world)->judgement->losses = (struct losses){.crashes = NULL};
    *history = (struct printed_history){.size = 0};
}
