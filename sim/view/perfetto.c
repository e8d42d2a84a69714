/* Writes Chrome's trace events, for Perfetto and chrome://tracing. Each node is a process, with
 * tracks for its role, its sent messages and its received messages. Messages are flows between
 * those tracks. Intervals that may overlap (faults and client operations) are asynchronous
 * events. */
#include "common/json/json.h"
#include "sim/view/page.h"

#include <stdlib.h>

/* A message has no duration, so it gets one that is wide enough to click. */
#define LONGEST_US 100.0
#define CLIENTS    100u /* process ID of the clients */

enum track { TRACK_ROLE = 1, TRACK_SENT = 2, TRACK_HEARD = 3 };

/* Begins an event. The caller writes the remaining fields and the closing brace. */
static void event(FILE *out, const char *phase, double time, uint32_t process, uint32_t track)
{
    fprintf(out, ",\n{\"ph\":\"%s\",\"ts\":%.3f,\"pid\":%u,\"tid\":%u", phase, time, process,
            track);
}

static void named(FILE *out, const char *what, uint32_t process, uint32_t track, const char *name)
{
    fprintf(out,
            ",\n{\"ph\":\"M\",\"name\":\"%s\",\"pid\":%u,\"tid\":%u,\"args\":{\"name\":\"%s\"}}",
            what, process, track, name);
}

static void names_write(const struct view *view, FILE *out)
{
    char name[WORD_BYTES];
    for (uint32_t id = 1; id <= view->node_count; id++) {
        (void)snprintf(name, sizeof name, "n%u", id);
        roles_rename(view, name, sizeof name);
        named(out, "process_name", id, 0, name);
        named(out, "thread_name", id, TRACK_ROLE, "role");
        named(out, "thread_name", id, TRACK_SENT, "sends");
        named(out, "thread_name", id, TRACK_HEARD, "hears");
    }
    named(out, "process_name", CLIENTS, 0, "clients");
}

/* ---- Nodes ----------------------------------------------------------------------------------- */

static const char *role_text(uint8_t role)
{
    switch (role) {
    case 'S':
        return "starting";
    case 'F':
        return "follower";
    case 'P':
        return "pre-candidate";
    case 'C':
        return "candidate";
    case 'L':
        return "leader";
    case 'H':
        return "halted";
    case 'O':
        return "off";
    default:
        return "down";
    }
}

static void states_write(const struct view *view, FILE *out)
{
    const struct state_row *const states = view->states.rows;
    for (uint32_t i = 0; i < view->states.count; i++) {
        event(out, "X", states[i].from, states[i].node, TRACK_ROLE);
        fprintf(out, ",\"dur\":%.3f,\"name\":\"%s\",\"args\":{\"term\":%.0f}}",
                states[i].to - states[i].from, role_text(states[i].role), states[i].term);
    }
    const struct mark_row *const marks = view->marks.rows;
    for (uint32_t i = 0; i < view->marks.count; i++) {
        event(out, "i", marks[i].time, marks[i].node, TRACK_ROLE);
        fputs(marks[i].node == 0 ? ",\"s\":\"g\",\"name\":" : ",\"s\":\"t\",\"name\":", out);
        octo_json_string(octo_json_to(out), view->mark_words.text[marks[i].kind],
                         view->mark_words.sizes[marks[i].kind]);
        fputc('}', out);
    }
}

/* ---- What may overlap ------------------------------------------------------------------------ */

/* Both ends of an asynchronous event. */
static void span(FILE *out, const char *category, uint32_t id, double from, double to,
                 uint32_t process, const char *name, size_t size)
{
    for (uint32_t end = 0; end < 2; end++) {
        event(out, end == 0 ? "b" : "e", end == 0 ? from : to, process, 0);
        fprintf(out, ",\"cat\":\"%s\",\"id\":%u,\"name\":", category, id);
        octo_json_string(octo_json_to(out), name, size);
        fputc('}', out);
    }
}

static void spans_write(const struct view *view, FILE *out)
{
    const struct band_row *const bands = view->bands.rows;
    for (uint32_t i = 0; i < view->bands.count; i++)
        span(out, "fault", i, bands[i].from, bands[i].to, bands[i].node,
             view->fault_words.text[bands[i].kind], view->fault_words.sizes[bands[i].kind]);
    const struct operation_row *const operations = view->operations.rows;
    const double end = view->lines.count == 0 ? 0 : view_line_at(view, view->lines.count - 1)->time;
    for (uint32_t i = 0; i < view->operations.count; i++) {
        const struct operation_row *const operation = &operations[i];
        char name[64];
        const int size = snprintf(name, sizeof name, "client %.0f %s", operation->client,
                                  operation->read ? "reads" : "asks");
        span(out, "client", i, operation->asked,
             operation->answered_line == VIEW_NONE ? end : operation->answered, CLIENTS, name,
             (size_t)size);
    }
}

/* ---- Messages -------------------------------------------------------------------------------- */

struct end {
    double time;
    uint32_t message;
    uint8_t node;
};

static int by_time(const void *a, const void *b)
{
    const struct end *const one = a, *const other = b;
    if (one->time != other->time)
        return one->time < other->time ? -1 : 1;
    return one->message < other->message ? -1 : one->message > other->message;
}

/* Slices on one track must not partly overlap, so each ends before the next one begins. */
static void ends_write(const struct view *view, struct end *ends, uint32_t count, bool sent,
                       FILE *out)
{
    const struct message_row *const messages = view->messages.rows;
    double next[VIEW_NODES],
        after[VIEW_NODES]; /* for each node, the next two distinct times of its slices */

    for (uint32_t id = 0; id < VIEW_NODES; id++)
        next[id] = after[id] = 1e300;
    qsort(ends, count, sizeof *ends, by_time);
    for (uint32_t i = count; i-- > 0;) {
        const struct end *const end = &ends[i];
        const struct message_row *const message = &messages[end->message];
        if (end->time < next[end->node]) {
            after[end->node] = next[end->node];
            next[end->node] = end->time;
        }
        const double most = (after[end->node] - end->time) * 0.9;
        event(out, "X", end->time, end->node, sent ? TRACK_SENT : TRACK_HEARD);
        fprintf(out, ",\"dur\":%.3f,\"name\":", most < LONGEST_US ? most : LONGEST_US);
        octo_json_string(octo_json_to(out), view->message_words.text[message->kind],
                         view->message_words.sizes[message->kind]);
        fprintf(out, ",\"args\":{\"%s\":\"n%u\",\"term\":%.0f,\"fate\":\"%s\"}}",
                sent ? "to" : "from", sent ? message->to : message->from, message->term,
                view_delivery_text((enum delivery)message->delivery));
        if (message->arrived_line == VIEW_NONE)
            continue;
        event(out, sent ? "s" : "f", end->time, end->node, sent ? TRACK_SENT : TRACK_HEARD);
        fprintf(out, "%s,\"cat\":\"message\",\"id\":%u,\"name\":\"message\"}",
                sent ? "" : ",\"bp\":\"e\"", end->message);
    }
}

static bool messages_write(const struct view *view, FILE *out)
{
    const struct message_row *const messages = view->messages.rows;
    struct end *const ends = malloc(((size_t)view->messages.count + 1) * sizeof *ends);
    uint32_t heard = 0;

    if (ends == NULL)
        return false;
    for (uint32_t i = 0; i < view->messages.count; i++)
        ends[i] = (struct end){messages[i].sent, i, messages[i].from};
    ends_write(view, ends, view->messages.count, true, out);
    for (uint32_t i = 0; i < view->messages.count; i++) {
        if (messages[i].arrived_line != VIEW_NONE)
            ends[heard++] = (struct end){messages[i].arrived, i, messages[i].to};
    }
    ends_write(view, ends, heard, false, out);
    free(ends);
    return true;
}

bool view_perfetto(struct view *view, FILE *out)
{
    if (!view_end(view))
        return false;
    fputs("{\"displayTimeUnit\":\"ms\",\"traceEvents\":[\n{\"ph\":\"M\",\"name\":\"process_name\","
          "\"pid\":0,"
          "\"tid\":0,\"args\":{\"name\":\"network\"}}",
          out);
    names_write(view, out);
    states_write(view, out);
    spans_write(view, out);
    const bool good = messages_write(view, out);
    fputs("\n]}\n", out);
    return good && fflush(out) == 0 && ferror(out) == 0;
}
