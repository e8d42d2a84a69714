/* This starts and stops the nodes of a user's engine, and makes every call of their code. */
#include "sim/engine/node.h"

#include "sim/engine/raft.h"
#include "sim/machine/guard.h"
#include "sim/world/trap.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define BOOT_LATENCIES 8u /* A node counts as recovering for this many disk latencies. */

static const struct node_part *const parts[PART_COUNT_OF_NODE] = {
    [PART_DISK] = &user_disk_part,
    [PART_GLOBALS] = &user_globals_part,
    [PART_RAFT_STORE] = &user_raft_store,
};

_Thread_local struct user_running user_running;

struct octo_at *octo_here(void)
{
    return user_running.at;
}

/* ---- Leaving a callback ---------------------------------------------------------------------- */

void octo_at_forget(void)
{
    struct octo_at *const at = user_running.at;

    user_running.at = NULL;
    for (uint32_t i = 0; at != NULL && i < PART_COUNT_OF_NODE; i++) {
        if (parts[i]->leave != NULL)
            parts[i]->leave(at);
    }
}

void octo_at_abandon(void)
{
    octo_assert(user_running.escape != NULL);
    longjmp(*user_running.escape, 1);
}

void octo_at_break(struct octo_at *at, enum octo_property property, const char *format, ...)
{
    char why[VERDICT_REPORT_BYTES];
    va_list list;

    va_start(list, format);
    (void)vsnprintf(why, sizeof why, format, list);
    va_end(list);
    world_break(at->world, property, "%s", why);
    octo_at_abandon();
}

void octo_at_exhausted(struct octo_at *at)
{
    at->world->engine->checks->undecided(at->world, "the run needs more memory than a world has");
    octo_at_abandon();
}

void *octo_at_memory(struct octo_at *at, size_t size)
{
    void *const memory = octo_arena_alloc(&at->world->arena, size);

    if (memory == NULL)
        octo_at_exhausted(at);
    return memset(memory, 0, size);
}

void octo_at_misused(const char *function)
{
    if (user_running.at == NULL)
        octo_assert_failed("a function of the engine interface is called outside a callback",
                           function, 0);
    octo_at_break(user_running.at, OCTO_PROPERTY_ASSERT,
                  SAY_NODE
                  " calls %s with a handle that is not its own; is that in a global variable?",
                  user_running.at->id, function);
}

bool octo_at_may_crash(const struct octo_world *world, octo_node_id id)
{
    const uint32_t most = user_of(world)->table->down_max;
    uint32_t others = 0;

    for (octo_node_id other = 1; most != 0 && other <= world->options.node_count; other++)
        others += other != id && !(world->hosts[other].up && world->hosts[other].ready_seen);
    return most == 0 || others < most;
}

static void start_later(const struct octo_at *at, octo_time_ns down)
{
    world_at(at->world, at->world->now + down, OCTO_ITEM_START, at->id, at->host->incarnation);
}

void octo_at_crash(struct octo_at *at, enum octo_fault fault, octo_time_ns down)
{
    octo_at_forget();
    host_crash(at->world, at->id, true, fault);
    start_later(at, down);
    octo_at_abandon();
}

void octo_exit(struct octo_at *at, const char *why)
{
    octo_at_check(at, __func__);
    (void)snprintf(at->exit_why, sizeof at->exit_why, "%s", why != NULL ? why : "");
    octo_at_forget();
    at->exited[1] = at->exited[0];
    at->exited[0] = at->world->now;
    text_request(at->world, at->id, "  halt", "%s", at->exit_why);
    host_end(at->world, at->id, false);
    start_later(at, user_of(at->world)->table->timeout_ns);
    octo_at_abandon();
}

/* ---- Calls ----------------------------------------------------------------------------------- */

static void trap_report(struct octo_world *world, octo_node_id id, const struct trap *trap)
{
    if (id != 0)
        world_break(world, OCTO_PROPERTY_CRASH, SAY_NODE " %s", id, trap->why);
    else
        world_break(world, OCTO_PROPERTY_CRASH, "the model %s", trap->why);
}

void user_text_judge(struct octo_at *at)
{
    const bool running = user_running.at != NULL;

    if (!trap_text_reached(at->world))
        return;
    trap_report(at->world, at->id, &trap_get()->text);
    if (running)
        octo_at_abandon();
}

bool user_buffer_judge(struct octo_world *world, const char *function,
                       const struct octo_buffer *buffer)
{
    if (buffer->size > buffer->capacity)
        world_break(world, OCTO_PROPERTY_ASSERT,
                    "`%s` of the model writes more than OCTO_MODEL_BYTES_MAX; its size is %u",
                    function, buffer->size);
    return buffer->size <= buffer->capacity;
}

bool user_call_begin(struct octo_world *world, const char *name)
{
    if (trap_call_begin(world, name))
        return true;
    trap_report(world, 0, &trap_get()->call);
    return false;
}

bool octo_at_call(struct octo_at *at, const char *name, node_body *body, void *context)
{
    jmp_buf jump;

    octo_assert(user_running.at == NULL);
    if (at->world->over)
        return false;
    if (!trap_call_begin(at->world, name)) {
        trap_report(at->world, at->id, &trap_get()->call);
        return false;
    }
    guard_node(at->id);
    user_running.at = at;
    user_running.escape = &jump;
    if (setjmp(jump) == 0) {
        for (uint32_t i = 0; i < PART_COUNT_OF_NODE; i++) {
            if (parts[i]->enter != NULL)
                parts[i]->enter(at);
        }
        body(at, context);
    }
    octo_at_forget();
    user_running.escape = NULL;
    guard_node(0);
    trap_call_end();
    return at->host->up && !at->world->over;
}

static void ready_body(struct octo_at *at, void *ready)
{
    *(bool *)ready = user_of(at->world)->table->ready(at->node);
}

static void stop_body(struct octo_at *at, void *stopped)
{
    *(bool *)stopped = user_of(at->world)->table->stop(at->node);
}

static void node_poll(struct octo_at *at)
{
    bool done = true;

    if (at->stopping) {
        if (!octo_at_call(at, "'stop'", stop_body, &done) || !done || !user_heap_check_leaks(at))
            return;
        text_request(at->world, at->id, "  halt", "it has stopped in good order");
        host_end(at->world, at->id, false);
        start_later(at, at->down_ns);
    } else if (at->booted && !at->host->ready_seen) {
        if (user_of(at->world)->table->ready != NULL &&
            !octo_at_call(at, "'ready'", ready_body, &done))
            return;
        at->host->ready_seen = done;
        at->host->formatted = true;
    }
}

void octo_at_step(struct octo_at *at, const char *name, node_body *body, void *context)
{
    if (octo_at_call(at, name, body, context))
        node_poll(at);
}

void octo_at_event(struct octo_at *at, uint32_t kind, uint64_t word)
{
    struct octo_world *const world = at->world;

    world->events++;
    world->hash = record_chain(world->hash, RECORD_EVENT | kind << 8 | at->id, world->now);
    world->hash = record_chain(world->hash, word, at->allocations);
}

void octo_at_stop(struct octo_at *at, octo_time_ns down)
{
    octo_at_event(at, OCTO_ITEM_CRASH, 0);
    text_request(at->world, at->id, "stop", "in good order");
    at->stopping = true;
    at->down_ns = down;
    at->host->ready_seen = false;
    node_poll(at);
}

/* ---- Timers and completions ------------------------------------------------------------------ */

struct wake {
    uint64_t token;
    int64_t result;
};

static void wake_body(struct octo_at *at, void *context)
{
    const struct wake *const wake = context;

    if (user_of(at->world)->table->wake == NULL)
        octo_at_break(at, OCTO_PROPERTY_ASSERT,
                      SAY_NODE " is to be woken, but the engine has no `wake`", at->id);
    user_of(at->world)->table->wake(at->node, wake->token, wake->result);
}

/* A token may be an address, so it reaches neither the hash nor the trace. */
void octo_at_wake(struct octo_at *at, uint64_t token, int64_t result, const char *what)
{
    octo_at_event(at, ITEM_PART, (uint64_t)result);
    text_request(at->world, at->id, "done", "%s", what);
    octo_at_step(at, "'wake'", wake_body, &(struct wake){token, result});
}

/* Items that are put off keep their order, and are not ordered by their contents. */
static void node_queue(struct octo_at *at, uint32_t kind, octo_time_ns time, uint64_t token)
{
    const struct octo_item item = {
        .kind = (uint16_t)kind, .subject = at->host->incarnation << 4 | at->id, .token = token};

    world_put_off(at->world, time, &item);
}

void octo_at_part_at(struct octo_at *at, enum node_part_number part, octo_time_ns time,
                     uint64_t token)
{
    node_queue(at, ITEM_PART + (uint32_t)part, time, token);
}

/* A clock that runs away changes its rate while timers are queued. In such a run, the token of
 * ITEM_WAKE is the address of one of these, so that no timer expires early. */
struct alarm {
    octo_time_ns deadline; /* on the node's clock */
    uint64_t token;
    struct alarm *next_free;
};

static bool has_alarms(const struct octo_world *world)
{
    return world->permanent.drawn && world->permanent.fault == OCTO_FAULT_CLOCK_RUNS_AWAY;
}

static uint64_t alarm_make(struct octo_at *at, octo_time_ns deadline, uint64_t token)
{
    struct user_engine *const user = user_of(at->world);
    struct alarm *const alarm =
        user->free_alarms != NULL ? user->free_alarms : octo_at_memory(at, sizeof *alarm);

    user->free_alarms = alarm->next_free;
    *alarm = (struct alarm){.deadline = deadline, .token = token};
    return (uintptr_t)alarm;
}

/* Replaces *token by that of the user. Returns false if it has queued the alarm again. */
static bool alarm_rings(struct octo_at *at, uint64_t *token)
{
    struct alarm *const alarm = (struct alarm *)(uintptr_t)*token;
    const octo_time_ns clock = host_clock(at->world, at->id);

    if (clock < alarm->deadline) {
        node_queue(at, ITEM_WAKE, host_virtual_time(at->host, clock, alarm->deadline), *token);
        return false;
    }
    *token = alarm->token;
    alarm->next_free = user_of(at->world)->free_alarms;
    user_of(at->world)->free_alarms = alarm;
    return true;
}

void octo_after(struct octo_at *at, octo_time_ns delay, uint64_t token)
{
    octo_at_check(at, __func__);
    const octo_time_ns clock = host_clock(at->world, at->id);
    if (delay > PLAN_DURATION_MAX * 4) /* No run lasts that long. */
        return;
    node_queue(at, ITEM_WAKE, host_virtual_time(at->host, clock, clock + delay),
               has_alarms(at->world) ? alarm_make(at, clock + delay, token) : token);
}

void user_nodes_item(struct octo_world *world, const struct octo_item *item)
{
    struct octo_at *const at = &user_of(world)->nodes[item->subject & OCTO_SIM_NODES_MAX];

    if (!at->host->up || at->host->incarnation != item->subject >> 4 ||
        host_defers(world, at->id, item))
        return;
    if (item->kind == ITEM_WAKE) {
        uint64_t token = item->token;
        if (has_alarms(world) && !alarm_rings(at, &token))
            return;
        octo_at_event(at, ITEM_WAKE, 0);
        if (text_watched(world))
            text_request(world, at->id, "timer", "clock=%" PRIu64, host_clock(world, at->id));
        octo_at_step(at, "'wake'", wake_body, &(struct wake){token, 0});
    } else if (item->kind == ITEM_BOOTED) {
        at->booted = true;
        if (!at->stopping)
            node_poll(at);
    } else {
        parts[item->kind - ITEM_PART]->due(at, item->token);
    }
}

/* ---- Starts and stops ------------------------------------------------------------------------ */

size_t user_nodes_bytes(const struct octo_sim_options *options)
{
    size_t bytes = 0;

    for (uint32_t i = 0; i < PART_COUNT_OF_NODE; i++)
        bytes += parts[i]->bytes != NULL ? parts[i]->bytes(options) : 0;
    return bytes;
}

bool user_nodes_create(struct octo_world *world)
{
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        struct octo_at *const at = &user_of(world)->nodes[id];
        *at = (struct octo_at){.world = world, .host = &world->hosts[id], .id = id};
        /* The crashes of nodes that are formatting their disks know no limit. */
        at->host->formatted = user_of(world)->table->down_max != 0;
        for (uint32_t i = 0; i < PART_COUNT_OF_NODE; i++) {
            if (parts[i]->create != NULL && !parts[i]->create(at))
                return false;
        }
    }
    return true;
}

static void start_body(struct octo_at *at, void *context)
{
    (void)context;
    for (uint32_t i = 0; i < PART_COUNT_OF_NODE; i++) {
        if (parts[i]->start != NULL)
            parts[i]->start(at);
    }
    at->node = user_of(at->world)->table->start(at, at->id, at->world->options.node_count);
}

/* The world counts a fault of each clock at each start, even if that clock is right. */
static void clock_note(struct octo_at *at)
{
    struct user_engine *const user = user_of(at->world);

    if (at->host->clock_drift_ppm != 0)
        user->causes |= OCTO_SURVIVES_CLOCK_DRIFT;
    if (user->announced && at->host->clock_offset_ns != user->clock_offset_ns &&
        !world_rests(at->world))
        user->causes |= OCTO_SURVIVES_CLOCK_JUMPS;
    user->clock_offset_ns = at->host->clock_offset_ns;
}

void user_nodes_start(struct octo_world *world, octo_node_id id)
{
    struct octo_at *const at = &user_of(world)->nodes[id];

    if (world->over)
        return;
    clock_note(at);
    user_settings_trace(world);
    octo_at_event(at, OCTO_ITEM_START, at->host->incarnation);
    text_request(world, id, "boot", "incarnation=%u", at->host->incarnation);
    node_queue(at, ITEM_BOOTED, world->now + BOOT_LATENCIES * world->swarm.disk_latency_ns, 0);
    octo_at_step(at, "'start'", start_body, NULL);
}

void user_nodes_stop(struct octo_world *world, octo_node_id id, bool power_loss)
{
    struct octo_at *const at = &user_of(world)->nodes[id];

    for (uint32_t i = 0; i < PART_COUNT_OF_NODE; i++) {
        if (parts[i]->stop != NULL)
            parts[i]->stop(at, power_loss);
    }
    user_heap_discard(at);
    at->node = NULL;
    at->booted = at->stopping = at->leads = false;
}
