/* This dispatches packets, and has those that set points and resume. */
#include "common/text/text.h"
#include "sim/programs/gdb/state.h"

#include <inttypes.h>

/* gdb numbers two of the signals of crashes differently. */
#define GDB_SIGBUS 10
#define GDB_SIGSYS 12

/* ---- Stops ----------------------------------------------------------------------------------- */

static int signal_of_stop(void)
{
    if (journey->arrival == ARRIVED_INTERRUPTED)
        return SIGINT;
    if (journey->arrival != ARRIVED_AT_END || journey->signal == 0)
        return SIGTRAP;
    if (journey->signal == SIGBUS)
        return GDB_SIGBUS;
    return journey->signal == SIGSYS ? GDB_SIGSYS : journey->signal;
}

static void point_reason_add(struct packet *reply)
{
    const uint64_t address = tracer_address(travel_thread(journey->thread).tracee);
    bool breaks = false;

    for (uint32_t i = 0; i < journey->point_count; i++) {
        const struct travel_point *const point = &journey->points[i];
        if (travel_value(point) != gdb->details[i].value) {
            packet_add(reply, "watch:%" PRIx64 ";", point->address);
            return;
        }
        breaks |= point->kind == AT_ADDRESS && point->address == address;
    }
    if (breaks)
        packet_add(reply, "swbreak:;");
}

static void stop_answer(const char *text, struct packet *reply)
{
    (void)text;
    packet_add(reply, "T%02xthread:p%x.%x;", (unsigned)signal_of_stop(), (unsigned)journey->process,
               (unsigned)journey->thread);
    if (journey->arrival == ARRIVED_AT_POINT)
        point_reason_add(reply);
    else if (journey->arrival == ARRIVED_AT_BEGINNING)
        packet_add(reply, "replaylog:begin;");
    else if (signal_of_stop() == SIGTRAP)
        packet_add(reply, "replaylog:end;");
    gdb->read_thread = 0;
}

/* ---- Points ---------------------------------------------------------------------------------- */

static bool memory_read(uint64_t address, void *bytes, size_t size)
{
    return tracer_read(followed.thread.tracee, address, bytes, size);
}

bool server_holds(uint32_t point)
{
    struct condition_subject subject = {.read = memory_read};

    registers_general(followed.thread.tracee, subject.registers);
    return conditions_may_hold(gdb->details[point].conditions, &subject);
}

/* Gives the number of the point, or point_count if it is new. False: it is not supported. */
static bool point_read(const char **text, struct travel_point *point, uint32_t *number)
{
    enum { TYPE, ADDRESS, SIZE, FIELDS };
    enum { BREAKPOINT = 0, WRITE_WATCHPOINT = 2 };
    uint64_t fields[FIELDS];

    if (!field_numbers(text, fields, FIELDS) ||
        (fields[TYPE] != BREAKPOINT && fields[TYPE] != WRITE_WATCHPOINT))
        return false;
    *point = (struct travel_point){.kind = fields[TYPE] == BREAKPOINT ? AT_ADDRESS : AT_CHANGE,
                                   .address = fields[ADDRESS],
                                   .size = fields[SIZE]};
    *number = 0;
    while (*number < journey->point_count &&
           memcmp(&journey->points[*number], point, sizeof *point) != 0)
        ++*number;
    return true;
}

static void insert_answer(const char *text, struct packet *reply)
{
    struct travel_point point;
    uint32_t number;

    if (!point_read(&text, &point, &number))
        return;
    if (number == POINTS_MAX || point.size > POINT_BYTES_MAX) {
        packet_add(reply, "E01");
        return;
    }
    journey->point_count += number == journey->point_count;
    journey->points[number] = point;
    (void)snprintf(gdb->details[number].conditions, CONDITION_BYTES, "%s",
                   strlen(text) < CONDITION_BYTES ? text : "");
    packet_add(reply, "OK");
}

static void remove_answer(const char *text, struct packet *reply)
{
    struct travel_point point;
    uint32_t number;

    if (!point_read(&text, &point, &number))
        return;
    if (number < journey->point_count) {
        journey->points[number] = journey->points[--journey->point_count];
        gdb->details[number] = gdb->details[journey->point_count];
    }
    packet_add(reply, "OK");
}

/* ---- Resuming -------------------------------------------------------------------------------- */

static void resume(void)
{
    for (uint32_t i = 0; i < journey->point_count; i++)
        gdb->details[i].value = travel_value(&journey->points[i]);
    gdb->resumed = true;
}

/* The run decides which threads go on, and which signals they get. */
static void forward_answer(const char *text, struct packet *reply)
{
    bool continues = false;

    journey->stepping = 0;
    while (field_word(&text, ";")) {
        const bool steps = *text == 's' || *text == 'S';
        int thread = 0;
        text += strcspn(text, ":;");
        if (field_word(&text, ":") && !field_thread(&text, &thread)) {
            packet_add(reply, "E01");
            return;
        }
        continues |= !steps;
        if (steps)
            journey->stepping = thread != 0 ? thread : journey->thread;
    }
    journey->steps_alone = journey->stepping != 0 && !continues;
    resume();
}

static void backward_answer(const char *text, struct packet *reply)
{
    (void)reply;
    if (strcmp(text, "c") != 0 && strcmp(text, "s") != 0)
        return;
    gdb->wants = *text == 'c' ? WANTS_BACK : WANTS_STEP_BACK;
    resume();
    timeline_done();
}

/* ---- The rest -------------------------------------------------------------------------------- */

static void alive_answer(const char *text, struct packet *reply)
{
    int thread;

    packet_add(reply,
               field_thread(&text, &thread) && travel_thread(thread).self != NULL ? "OK" : "E01");
}

static void select_answer(const char *text, struct packet *reply)
{
    const bool reads = field_word(&text, "g");

    if (reads || field_word(&text, "c"))
        packet_add(reply, field_thread(&text, reads ? &gdb->read_thread : &gdb->resumed_thread)
                              ? "OK"
                              : "E01");
}

static void features_answer(const char *text, struct packet *reply)
{
    (void)text;
    packet_add(reply,
               "PacketSize=%x;QStartNoAckMode+;multiprocess+;swbreak+;vContSupported+;"
               "ConditionalBreakpoints+;ReverseContinue+;ReverseStep+;qXfer:features:read+;"
               "qXfer:threads:read+;qXfer:exec-file:read+;qXfer:auxv:read+",
               PACKET_BYTES);
}

static void no_acknowledgements_answer(const char *text, struct packet *reply)
{
    (void)text;
    gdb->without_acknowledgements = true;
    packet_add(reply, "OK");
}

static void write_refuse(const char *text, struct packet *reply)
{
    (void)text;
    octo_complain_as(timeline_inspection()->name,
                     "a write to memory or a register is refused, because it would change the run");
    packet_add(reply, "E01");
}

/* Any other packet gets an empty reply, which means that it is not supported. */
static void answer(const char *text, struct packet *reply)
{
    static const struct {
        const char *name;
        void (*answer)(const char *text, struct packet *reply);
        const char *fixed;
    } packets[] = {
        {"?", stop_answer, NULL},
        {"b", backward_answer, NULL},
        {"D", NULL, "OK"},
        {"g", registers_answer, NULL},
        {"G", write_refuse, NULL},
        {"H", select_answer, NULL},
        {"m", memory_answer, NULL},
        {"M", write_refuse, NULL},
        {"qAttached", NULL, "1"},
        {"qRcmd,", monitor_answer, NULL},
        {"qSupported", features_answer, NULL},
        {"qXfer:", object_answer, NULL},
        {"QStartNoAckMode", no_acknowledgements_answer, NULL},
        {"T", alive_answer, NULL},
        {"vCont?", NULL, "vCont;c;C;s;S"},
        {"vCont", forward_answer, NULL},
        {"vFile:", file_answer, NULL},
        {"vKill", NULL, "OK"},
        {"z", remove_answer, NULL},
        {"Z", insert_answer, NULL},
    };

    for (size_t i = 0; i < sizeof packets / sizeof packets[0]; i++) {
        if (!field_word(&text, packets[i].name))
            continue;
        if (packets[i].answer != NULL)
            packets[i].answer(text, reply);
        else
            packet_add(reply, "%s", packets[i].fixed);
        return;
    }
}

void server_arrived(void)
{
    static struct packet reply;
    const char *text = gdb->resumed ? "?" : connection_receive();

    if (gdb->resumed && journey->arrival == ARRIVED_AT_END) {
        reply.size = 0;
        packet_add(&reply, "O");
        packet_add_hex(&reply, journey->ending, strlen(journey->ending));
        connection_send(&reply);
    }
    for (gdb->resumed = false; text != NULL; text = connection_receive()) {
        reply.size = 0;
        answer(text, &reply);
        if (gdb->resumed)
            return;
        connection_send(&reply);
    }
    gdb->wants = WANTS_END;
    timeline_done();
}
