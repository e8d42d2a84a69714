/* This makes properties of the assertions that programs print, or write with Antithesis's SDKs. */
#include "sim/programs/logs/sdk_lines.h"
#include "sim/programs/verdict/verdict.h"

#include <ctype.h>
#include <stdlib.h>

#define PIECE_BYTES_MAX ((size_t)LINUX_LINE_MIB << 20)

/* Go's SDK writes this false `always` by itself in a program without cgo, which then cannot load
 * Antithesis's native library. It says nothing about the program. */
#define ABOUT_CGO "Go application under test compiled with CGO enabled"

struct writer {
    struct octo_world *world;
    uint32_t computer;
};

/* ---- Printed lines --------------------------------------------------------------------------- */

/* Returns where a message ends that a logger may have put into quotes, brackets or a tag. */
static size_t message_size(const char *line, const char *words, const char *message)
{
    static const char openers[] = "\"'[(>|", closers[] = "\"'])<|";
    const char *const opener = words > line ? strchr(openers, words[-1]) : NULL;
    bool quoted = false;
    size_t size = 0;

    for (const char *at = line; at < words; at += *at == '\\' ? 2 : 1)
        quoted ^= *at == '"';
    if (!quoted && opener == NULL)
        return strlen(message);
    while (message[size] != '\0' && message[size] != closers[opener != NULL ? opener - openers : 0])
        size += message[size] == '\\' && message[size + 1] != '\0' ? 2 : 1;
    return size;
}

/* Copies what follows `words` in a line, or returns false. Anything may precede them. */
static bool message_find(const char *line, const char *words, char message[OCTO_WHY_BYTES])
{
    for (const char *at = line; (at = strstr(at, words)) != NULL; at++) {
        const char *rest = at + strlen(words);
        if (isalnum((unsigned char)*rest))
            continue;
        rest += strspn(rest, ": ");
        (void)snprintf(message, OCTO_WHY_BYTES, "%.*s", (int)message_size(line, at, rest), rest);
        return true;
    }
    return false;
}

/* A backslash ends a name, because loggers escape the end of a line. */
void assertions_printed(struct octo_world *world, uint32_t computer, const char *text)
{
    char message[OCTO_WHY_BYTES];

    if (message_find(text, "octo: reached", message)) {
        message[strcspn(message, "\\")] = '\0';
        if (message[0] != '\0')
            probe_count(run_of(world), message);
        event_tell(world,
                   &(struct node_event){.kind = EVENT_PROBE, .node = computer, .text = message});
    }
    if (!message_find(text, "octo: violated", message))
        return;
    const size_t length = strcspn(message, " ;\\");
    output_trace(world, computer, "cites", "output");
    world_break(world, OCTO_PROPERTY_ALWAYS, "%s%.*s; %s reports it%s%s",
                length == 0 ? "unnamed" : "", (int)octo_min_u64(length, 100), message,
                linux_name(run_of(world)->model, computer), message[length] != '\0' ? ":" : "",
                message + length);
}

/* ---- The SDKs -------------------------------------------------------------------------------- */

/* Every word of the name keeps its digits in the signature. */
static void violation_report(const struct writer *writer, const struct sdk_record *record)
{
    static const char mark[] = SAY_NAME("");
    struct programs_run *const run = run_of(writer->world);
    char name[SDK_SHORT_NAME_BYTES / 2 * (sizeof mark + 1) + 1], *to = name;

    for (const char *at = record->short_name; *at != '\0'; at++) {
        if (isalnum((unsigned char)*at) && (to == name || !isalnum((unsigned char)at[-1])))
            to = stpcpy(to, mark);
        *to++ = *at;
    }
    *to = '\0';
    if (record->kind == SDK_ALWAYS && run->judgement->verdict.property == OCTO_PROPERTY_NONE)
        run->reached.assertions.first_false = assertion_hash(record->name);
    output_trace(writer->world, writer->computer, "cites", "output");
    world_break(writer->world, OCTO_PROPERTY_ALWAYS, "%s; %s %s%s", name,
                linux_name(run->model, writer->computer),
                record->kind == SDK_ALWAYS ? "finds this assertion false"
                                           : "reaches this unreachable assertion",
                record->context);
}

/* A client that prints no operations has only its assertions to show that it works. */
static void client_credit(const struct writer *writer)
{
    struct programs_run *const run = run_of(writer->world);

    if (run->judgement->history.event_count > 0)
        return;
    run->census->asserted = true;
    run->computers[writer->computer].served = true;
    if (writer->world->quiet && run->census->recovered_at == 0)
        run->census->recovered_at = writer->world->now;
}

static void assertion_take(const struct writer *writer, const struct sdk_record *record)
{
    static const char *const kinds[] = {[SDK_ALWAYS] = "always",
                                        [SDK_SOMETIMES] = "sometimes",
                                        [SDK_REACHABLE] = "reachable",
                                        [SDK_UNREACHABLE] = "unreachable"};
    struct programs_run *const run = run_of(writer->world);
    const bool invariant = record->kind == SDK_ALWAYS || record->kind == SDK_UNREACHABLE;
    const bool holds = record->hit && record->kind != SDK_UNREACHABLE &&
                       (record->condition || record->kind == SDK_REACHABLE);
    const bool broken = invariant && record->hit && !holds;

    /* An `always` that was hit is not listed as untested, even if it failed. */
    assertions_add(&run->reached.assertions, record->name,
                   holds || broken || (invariant && !record->must_hit));
    for (uint32_t i = 0; holds && octo_own_mark_text(i) != NULL; i++)
        run->probes[i] += strcmp(octo_own_mark_text(i), record->name) == 0;
    check_judged(writer->world, PROGRAMS_CHECKED_ASSERTIONS,
                 invariant && (record->hit || record->kind == SDK_UNREACHABLE));
    if (record->hit)
        output_trace(writer->world, writer->computer, "assert", "%s %s | %s%s", kinds[record->kind],
                     holds ? "true" : "false", record->name, record->context);
    if (holds && writer->computer >= FIRST_CLIENT &&
        run->computers[writer->computer].command == PROGRAMS_CLIENT)
        client_credit(writer);
    if (broken)
        violation_report(writer, record);
}

/* serving_look acts on it. */
static void setup_take(const struct writer *writer)
{
    struct octo_world *const world = writer->world;
    struct programs_run *const run = run_of(world);
    bool faults = false;

    if (run->judgement->sdk.set_up)
        return;
    run->judgement->sdk.set_up = true;
    output_trace(world, writer->computer, "assert", "setup");
    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        faults |= world->faults[fault] > 0 && fault != OCTO_FAULT_CLOCK_OFFSET &&
                  fault != OCTO_FAULT_CLOCK_DRIFT;
    if (faults)
        observations_add(&run->reached, OBSERVED_LATE_SIGNAL, PROGRAMS_SDK_SETUP, 1);
}

static void record_take(void *context, const struct sdk_record *record)
{
    const struct writer *const writer = context;

    if (writer->world->over)
        return;
    if (record->kind == SDK_SETUP)
        setup_take(writer);
    else if (strcmp(record->name, ABOUT_CGO) != 0)
        assertion_take(writer, record);
}

static void piece_drop(struct sdk_piece *piece)
{
    free(piece->text);
    *piece = (struct sdk_piece){.text = NULL};
}

static void piece_append(struct sdk_piece *piece, const char *text, size_t size)
{
    piece->text = realloc(piece->text, piece->size + size + 1);
    octo_assert(piece->text != NULL);
    memcpy(piece->text + piece->size, text, size + 1);
    piece->size += size;
}

static void record_count(void *context, const struct sdk_record *record)
{
    (void)record;
    ++*(uint32_t *)context;
}

/* A script may let several processes write one line. So what a process has left unfinished is kept,
 * until a later one writes something that is no record by itself. */
void assertions_line(struct octo_world *world, uint32_t computer, const char *text, size_t size,
                     bool ended)
{
    struct sdk_state *const sdk = &run_of(world)->judgement->sdk;
    struct sdk_piece *const piece = &sdk->pieces[computer];
    struct writer writer = {world, computer};
    const uint32_t incarnation = run_of(world)->computers[computer].incarnation;
    uint32_t records = 0;

    if (piece->incarnation != incarnation)
        piece_drop(piece);
    if (piece->size > 0)
        (void)sdk_line_read(text, size, record_count, &records);
    const bool continues = piece->size > 0 && records == 0 &&
                           piece->size + size <= PIECE_BYTES_MAX && strncmp(text, "{\"", 2) != 0;
    if (continues) {
        piece_append(piece, text, size);
        text = piece->text;
        size = piece->size;
    }
    records = 0;
    if (!ended && (!sdk_line_read(text, size, record_count, &records) || records == 0)) {
        if (!continues) {
            piece_drop(piece);
            piece_append(piece, text, size);
            piece->incarnation = incarnation;
        }
        return;
    }
    if (!sdk_line_read(text, size, record_take, &writer) && sdk->unreadable[0] == '\0')
        (void)snprintf(sdk->unreadable, sizeof sdk->unreadable,
                       "%s has written an assertion that cannot be read, to %s: %.200s",
                       linux_name(run_of(world)->model, computer), LINUX_SDK_FILE, text);
    if (continues)
        piece_drop(piece);
}

bool assertions_judge(struct octo_world *world)
{
    const char *const unreadable = run_of(world)->judgement->sdk.unreadable;

    if (unreadable[0] != '\0')
        world->engine->checks->undecided(world, unreadable);
    return !world->over;
}

void assertions_end(struct octo_world *world)
{
    for (uint32_t i = 0; i < LINUX_COMPUTERS; i++)
        piece_drop(&run_of(world)->judgement->sdk.pieces[i]);
}
