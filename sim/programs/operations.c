/* The operations that programs print, and the check of their linearizability.
 *
 * The order of the lines is the order of the history, because one thread runs at a time. */
#include "sim/history/edn.h"
#include "sim/history/judge.h"
#include "sim/history/lost_append.h"
#include "sim/programs/state.h"
#include "sim/workload/clients.h"
#include "sim/workload/kinds.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>

#define SEARCH_BYTES ((size_t)1 << 30)
#define SEARCH_STEPS 200000000u
#define CITED_LAST   3u /* operations before the one that cannot be explained */
#define SHOWN_BYTES  120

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

static void *grown(void *items, size_t *capacity, size_t wanted, size_t item_bytes)
{
    if (wanted <= *capacity)
        return items;
    *capacity = 2 * wanted + 64;
    items = realloc(items, *capacity * item_bytes);
    octo_assert(items != NULL);
    return items;
}

__attribute__((format(printf, 2, 3))) static bool give_up(struct octo_world *world,
                                                          const char *format, ...)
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
    struct printed_history *const history = &run->history;
    const uint32_t incarnation = run->computers[computer].incarnation;

    for (size_t i = history->process_count; i-- > 0;) {
        struct history_process *const process = &history->processes[i];
        if (process->computer == computer && process->incarnation == incarnation &&
            process->printed == printed)
            return process;
    }
    history->processes = grown(history->processes, &history->process_capacity,
                               history->process_count + 1, sizeof *history->processes);
    history->processes[history->process_count] =
        (struct history_process){computer, incarnation, printed, history->next_number++, 0};
    return &history->processes[history->process_count++];
}

static void event_add(struct octo_world *world, const struct history_process *process,
                      const struct printed *printed)
{
    struct printed_history *const history = &run_of(world)->history;
    const size_t most = strlen(printed->function) + 32;

    history->events = grown(history->events, &history->event_capacity, history->event_count + 1,
                            sizeof *history->events);
    history->events[history->event_count++] =
        (struct history_event){world->now, world->events, (uint32_t)history->size,
                               process->pending - 1, process->computer};
    history->text = grown(history->text, &history->capacity, history->size + most, 1);
    history->size +=
        (size_t)snprintf(history->text + history->size, most, "%u %s %s\n", process->number,
                         type_words[printed->type], printed->function);
}

/* The diagram has a lane for each client. A node that prints operations gets one too. */
static uint32_t lane_of(uint32_t computer)
{
    return computer > LINUX_CLIENT ? computer - LINUX_CLIENT : 100 + computer;
}

/* Finds the value of an operation, unless it has none, and returns the error message after it. */
static const char *error_of(const struct printed *printed, struct history_slice *value)
{
    const char *const rest = printed->function + printed->function_size;
    struct edn edn = {.text = rest, .end = (uint32_t)strlen(rest)};
    const enum edn_form form = edn_next(&edn, value);

    if (form == EDN_BROKEN || form == EDN_END ||
        (rest[value->at] == ':' && printed->type > TYPE_OK))
        *value = (struct history_slice){0, 0};
    const char *const error = rest + value->at + value->size;
    return error + strspn(error, " ");
}

/* The node that has served a printed operation is the last one that its client has heard from. */
static void event_credit(struct octo_world *world, const struct printed *printed,
                         const struct history_event *invocation)
{
    struct history_slice value;

    if (printed->type == TYPE_OK)
        service_succeeded(world, invocation->computer,
                          service_heard(world, invocation->computer, invocation->event));
    else if (printed->type != TYPE_INVOKE)
        service_failed(world, invocation->computer, error_of(printed, &value));
}

static void event_count(struct octo_world *world, const struct printed *printed,
                        const struct history_event *invocation)
{
    struct programs_run *const run = run_of(world);
    struct octo_clients *const clients = world->clients;
    char name[KIND_NAME_BYTES];

    clients->begun += printed->type == TYPE_INVOKE;
    clients->acked += printed->type == TYPE_OK;
    clients->failed += printed->type == TYPE_FAIL;
    clients->unknown += printed->type == TYPE_INFO;
    clients->slowest = octo_max_u64(clients->slowest, world->now - invocation->time);
    if (printed->type == TYPE_OK && world->quiet && invocation->time >= world->quiet_since &&
        run->recovered_at == 0)
        run->recovered_at = world->now;
    if (printed->type == TYPE_INVOKE)
        run->history.invoked_event = world->events;
    else
        run->history.prompt += run->history.invoked_event == world->events;
    (void)snprintf(name, sizeof name, "%.*s", printed->function_size - 1, printed->function + 1);
    kinds_note(name, printed->type == TYPE_OK);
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

bool operations_take(struct octo_world *world, uint32_t computer, const char *text)
{
    static const char *const outcomes[TYPES] = {"", "ok ", "failed ", "unknown "};
    struct programs_run *const run = run_of(world);
    struct printed printed;

    if (!printed_parse(text, &printed))
        return false;
    struct history_process *const process = process_of(run, computer, printed.process);
    const bool invokes = printed.type == TYPE_INVOKE;
    if (printed.function[0] != ':' || invokes == (process->pending != 0)) {
        (void)give_up(
            world, "%s prints '%.*s', but %s", linux_name(run->model, computer), SHOWN_BYTES, text,
            printed.function[0] != ':' ? "a function such as :read has to follow the type"
            : invokes ? "the previous operation of that process has no :ok, :fail or :info"
                      : "that process has no operation in flight");
        return true;
    }
    if (invokes) {
        process->pending = (uint32_t)run->history.event_count + 1;
        keys_see(&run->history, &printed);
    }
    event_add(world, process, &printed);
    event_count(world, &printed, &run->history.events[process->pending - 1]);
    event_credit(world, &printed, &run->history.events[process->pending - 1]);
    text_request(world, computer <= LINUX_CLIENT ? computer : 0, invokes ? "request" : "  reply",
                 "client=%u sequence=%u %sprocess=%u | %s", lane_of(computer), process->pending,
                 outcomes[printed.type], process->number, printed.function + 1);
    if (!invokes)
        process->pending = 0;
    if (printed.type == TYPE_INFO) /* In Jepsen's histories, such a process does not go on. */
        process->number = run->history.next_number++;
    programs_client_printed(world, computer, is_answer(&printed));
    return true;
}

/* ---- Judging --------------------------------------------------------------------------------- */

static const struct history_event *event_at(const struct printed_history *history, uint32_t offset)
{
    size_t low = 0, high = history->event_count;

    while (high - low > 1) {
        const size_t middle = low + (high - low) / 2;
        if (history->events[middle].at <= offset)
            low = middle;
        else
            high = middle;
    }
    return &history->events[low];
}

/* Writes "c2 at 4.512 s: read [a 17]" for the completion of an operation. */
static const char *operation_say(const struct programs_run *run,
                                 const struct history_source *source, char text[SHOWN_BYTES + 48])
{
    const struct history_event *const event = event_at(&run->history, source->answered);
    const char *const line = run->history.text + event->at;
    const char *const function = strchr(strchr(line, ':') + 1, ':') + 1;

    (void)snprintf(text, SHOWN_BYTES + 48, "'%.*s' of %s at %" PRIu64 " ms",
                   (int)octo_min_u64(strcspn(function, "\n"), SHOWN_BYTES), function,
                   linux_name(run->model, event->computer), event->time / (uint64_t)OCTO_MS);
    return text;
}

static void operation_cite(const struct octo_world *world, const struct history_source *source)
{
    const struct history_event *const event = event_at(&run_of(world)->history, source->called);

    text_request(world, 0, "cites", "client=%u sequence=%u", lane_of(event->computer),
                 event->operation + 1);
}

/* Returns false if no append is lost. The search may be blocked by an innocent operation, which is
 * what earlier releases named in the signature. */
static bool loss_report(struct octo_world *world, const struct history *history,
                        const struct history_judgement *judgement, const char *blocked)
{
    char texts[3][SHOWN_BYTES + 48];
    struct lost_append lost;

    if (!lost_append_find(history, judgement, &lost))
        return false;
    const uint32_t cited[3] = {lost.append, lost.witness, lost.read};
    for (size_t i = 0; i < 3; i++) {
        operation_cite(world, &history->sources[cited[i]]);
        (void)operation_say(run_of(world), &history->sources[cited[i]], texts[i]);
    }
    const bool seen = lost.witness != lost.append;
    world_break(world, OCTO_PROPERTY_LINEARIZABLE,
                "no order of the operations explains " SAY_CAUSE("a read")
                    SAY_FORMER("%s") "; %s is lost: %s%s, and the later %s lacks it",
                blocked, texts[0], seen ? texts[1] : "it was acknowledged", seen ? " has it" : "",
                texts[2]);
    return true;
}

/* The trace cites the operation that cannot be explained last. */
static void violation_report(struct octo_world *world, const struct history *history,
                             const struct history_judgement *judgement)
{
    static const char *const kinds[] = {
        "", "a read", "a write", "a delete", "a compare-and-set", "an append"};
    const struct octo_history_operation *const blocked = &history->operations[judgement->blocked];
    const struct history_source *newer = NULL, *origin = NULL;
    char first[SHOWN_BYTES + 48], second[SHOWN_BYTES + 48];

    octo_assert(history->sources != NULL);
    if (loss_report(world, history, judgement, kinds[blocked->kind]))
        return;
    for (uint32_t i = 0; i < judgement->explained; i++) {
        const uint32_t number = judgement->order[i];
        const struct octo_history_operation *const operation = &history->operations[number];
        const bool writes = operation->kind != OCTO_HISTORY_READ;
        const bool agrees = blocked->kind == OCTO_HISTORY_READ &&
                            operation->value.hash == blocked->value.hash &&
                            operation->value.size == blocked->value.size;
        if (agrees && writes)
            origin = &history->sources[number];
        if (agrees)
            newer = NULL;
        else if (operation->returned < blocked->invoked && (writes || newer == NULL))
            newer = &history->sources[number];
    }
    for (uint32_t i =
             judgement->explained - (uint32_t)octo_min_u64(judgement->explained, CITED_LAST);
         i < judgement->explained; i++)
        operation_cite(world, &history->sources[judgement->order[i]]);
    if (origin != NULL)
        operation_cite(world, origin);
    if (newer != NULL)
        operation_cite(world, newer);
    operation_cite(world, &history->sources[judgement->blocked]);
    world_break(world, OCTO_PROPERTY_LINEARIZABLE,
                "no order of the operations explains %s; it is %s%s%s", kinds[blocked->kind],
                operation_say(run_of(world), &history->sources[judgement->blocked], first),
                newer != NULL ? ", and it began after " : "",
                newer != NULL ? operation_say(run_of(world), newer, second) : "");
}

static bool history_read(struct octo_world *world, struct history *history)
{
    const struct programs_run *const run = run_of(world);
    const char *const model = run->programs->texts[PROGRAMS_MODEL];
    const struct history_options options = {.format = HISTORY_FORMAT_LOG,
                                            .model = model == NULL              ? HISTORY_MODEL_SEEN
                                                     : strcmp(model, "kv") == 0 ? HISTORY_MODEL_KV
                                                     : strcmp(model, "register") == 0
                                                         ? HISTORY_MODEL_REGISTER
                                                         : HISTORY_MODEL_CAS_REGISTER,
                                            .initial = run->programs->texts[PROGRAMS_INITIAL]};
    char *const copy = malloc(run->history.size + 1);

    octo_assert(copy != NULL);
    if (history_take(history, memcpy(copy, run->history.text, run->history.size),
                     run->history.size) &&
        history_parse(history, &options))
        return true;
    const struct history_event *const event =
        &run->history
             .events[history->error_line - 1 < run->history.event_count ? history->error_line - 1
                                                                        : 0];
    const char *const line = strchr(run->history.text + event->at, ':');
    return give_up(world, "the history cannot be checked: %s prints '%.*s': %s",
                   linux_name(run->model, event->computer),
                   (int)octo_min_u64(strcspn(line, "\n"), SHOWN_BYTES), line, history->error);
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

static void history_search(struct octo_world *world, const struct history *history)
{
    struct programs_run *const run = run_of(world);
    struct history_judgement judgement;
    struct octo_arena scratch;
    void *const memory = aligned_alloc(4096, SEARCH_BYTES);

    octo_assert(memory != NULL);
    octo_arena_init(&scratch, memory, SEARCH_BYTES);
    history_judge(history, scratch, SEARCH_STEPS, &judgement);
    octo_memory_unpoison(memory, SEARCH_BYTES);
    free(memory);
    if (judgement.verdict == OCTO_LINEARIZABLE)
        run->checks |= (uint32_t)has_evidence(history) << PROGRAMS_CHECKED_LINEARIZABLE;
    else if (judgement.verdict != OCTO_NOT_LINEARIZABLE || judgement.count == 0)
        (void)give_up(world,
                      "the search for an order of the %u operations ran out of steps or memory; "
                      "use more keys",
                      history->count);
    else if (run->history.keyless_read && run->history.keyed_write)
        (void)give_up(world, "the history is not linearizable, but its writes seem to have keys; a "
                             "client then has to invoke each read with [KEY nil]");
    else if (run->history.prompt > 0)
        (void)give_up(
            world,
            "the history is not linearizable, but %u operations were printed together with their "
            "completions; a client has to flush each :invoke before it sends the request",
            run->history.prompt);
    else
        violation_report(world, history, &judgement);
    history_judgement_free(&judgement);
}

bool operations_judge(struct octo_world *world)
{
    struct history history = {.count = 0};

    if (run_of(world)->history.event_count == 0 ||
        (world->options.tuning.unjudged >> OCTO_PROPERTY_LINEARIZABLE & 1) != 0)
        return true;
    if (history_read(world, &history))
        history_search(world, &history);
    history_free(&history);
    return !world->over;
}

/* ---- Jepsen's EDN ---------------------------------------------------------------------------- */

/* What follows the value is an error, and becomes a string. */
static void event_write(const struct printed_history *history, size_t index, FILE *file)
{
    char *const line = history->text + history->events[index].at, *const end = strchr(line, '\n');
    struct history_slice value = {0, 0};
    struct printed printed;

    *end = '\0';
    const bool parsed = printed_parse(line, &printed);
    octo_assert(parsed);
    const char *const rest = error_of(&printed, &value);
    const bool valued = value.size > 0;
    fprintf(file,
            "{:index %zu, :time %" PRIu64 ", :process %" PRIu64 ", :type %s, :f %.*s, :value %.*s",
            index, history->events[index].time, printed.process, type_words[printed.type],
            printed.function_size, printed.function, valued ? (int)value.size : 3,
            valued ? printed.function + printed.function_size + value.at : "nil");
    fputs(*rest != '\0' ? ", :error \"" : "", file);
    for (const char *at = rest; *at != '\0'; at++)
        fprintf(file, "%s%c", *at == '"' || *at == '\\' ? "\\" : "", *at);
    fputs(*rest != '\0' ? "\"}\n" : "}\n", file);
}

void operations_end(struct octo_world *world)
{
    struct printed_history *const history = &run_of(world)->history;
    const char *const path = programs_inspection.history;
    FILE *const file = path != NULL ? fopen(path, "we") : NULL;

    for (size_t i = 0; file != NULL && i < history->event_count; i++)
        event_write(history, i, file);
    if (path != NULL && (file == NULL || fclose(file) != 0))
        inspection_fail(path, errno);
    free(history->text);
    free(history->events);
    free(history->processes);
    *history = (struct printed_history){.size = 0};
}
