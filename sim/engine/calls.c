/* These are the calls with which a node reads clocks, draws values, sends messages and gives hints.
 */
#include "sim/engine/node.h"
#include "sim/world/trace_ends.h"
#include "sim/world/trap.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#define NOTE_BYTES 320u

uint32_t octo_incarnation(const struct octo_at *at)
{
    octo_at_check(at, __func__);
    return at->host->incarnation;
}

octo_time_ns octo_now(struct octo_at *at)
{
    octo_at_check(at, __func__);
    return host_clock(at->world, at->id);
}

octo_time_ns octo_wall(struct octo_at *at)
{
    octo_at_check(at, __func__);
    return host_wall(at->world, at->host, host_clock(at->world, at->id));
}

/* Returns the key of the node's next decision of this kind and name. */
static struct octo_key named_key(struct octo_at *at, enum octo_decision purpose, uint8_t detail,
                                 const char *name)
{
    struct octo_key key = {.purpose = (uint8_t)purpose,
                           .detail = detail,
                           .actor = (uint8_t)at->id,
                           .incarnation = at->host->incarnation,
                           .identity = {(uint32_t)name_hash(name)}};

    key.attempt = world_attempt_often(at->world, &key);
    return key;
}

uint64_t octo_random(struct octo_at *at, const char *purpose)
{
    octo_at_check(at, __func__);
    const struct octo_key key = named_key(at, OCTO_DECIDE_JITTER, 0, purpose);
    return world_decide(at->world, &key);
}

uint64_t octo_tunable(struct octo_at *at, const char *name)
{
    octo_at_check(at, __func__);
    const struct user_engine *const user = user_of(at->world);
    for (uint32_t i = 0; i < OCTO_ENGINE_TUNABLES_MAX && user_setting(i) != NULL; i++) {
        if (strcmp(user_setting(i), name) == 0)
            return user->tunables[i];
    }
    octo_at_break(at, OCTO_PROPERTY_ASSERT, "'%s' is not in `tunables` of the engine", name);
}

/* ---- Messages -------------------------------------------------------------------------------- */

struct description {
    const struct octo_engine *table;
    const void *bytes;
    size_t size;
    struct octo_message_info info;
};

static void describe_body(void *context)
{
    struct description *const call = context;

    call->table->describe(call->bytes, call->size, &call->info);
}

static bool kind_exists(const struct octo_engine *table, uint32_t kind)
{
    return kind < OCTO_ENGINE_MESSAGES_MAX && table->messages[kind] != NULL;
}

/* A message that may be corrupted is not shown to `describe`, which trusts its input. */
static void message_trace(struct octo_at *at, bool arrives, octo_node_id other, const void *bytes,
                          uint32_t size)
{
    const struct octo_engine *const table = user_of(at->world)->table;
    char words[NOTE_BYTES] = "";
    struct description call = {table, bytes, size, {.text = words, .text_bytes = sizeof words}};
    struct text_line line;

    text_begin(at->world, at->id, arrives ? "message" : "  send", &line);
    if (table->describe == NULL ||
        (arrives && at->world->faults[OCTO_FAULT_MESSAGE_CORRUPTED] != 0) ||
        !trap_text_call(at->world, TRAP_DESCRIBE_CALL, describe_body, &call) ||
        !kind_exists(table, call.info.kind)) {
        text_add(&line, "n%u message size=%u", other, size);
    } else {
        words[sizeof words - 1] = '\0';
        text_add(&line, "n%u %s%s%.*s", other, table->messages[call.info.kind],
                 words[0] != '\0' ? " " : "", (int)strcspn(words, "\n"), words);
    }
    if (arrives)
        trace_arrival_add(at->world, &line);
    text_end(at->world, &line);
    user_text_judge(at);
}

static struct octo_key message_key(struct octo_at *at, uint32_t to, const void *bytes, size_t size)
{
    const struct octo_engine *const table = user_of(at->world)->table;
    struct octo_message_info info = {.kind = 0};

    if (table->describe != NULL) {
        table->describe(bytes, size, &info);
        if (!kind_exists(table, info.kind))
            octo_at_break(at, OCTO_PROPERTY_ASSERT,
                          "`describe` gives kind %u, which is not in "
                          "`messages`",
                          info.kind);
    }
    return (struct octo_key){.detail = (uint8_t)(table->describe != NULL ? info.kind + 1 : 0),
                             .actor = (uint8_t)at->id,
                             .target = (uint8_t)to,
                             .incarnation = at->host->incarnation,
                             .identity = {info.key[0], info.key[1]}};
}

/* The channel of a message is the incarnation of its receiver, as a connection would be. */
void octo_send(struct octo_at *at, uint32_t to, const void *bytes, size_t size)
{
    octo_at_check(at, __func__);
    struct octo_world *const world = at->world;
    const struct octo_engine *const table = user_of(world)->table;
    if (to < 1 || to > world->options.node_count)
        octo_at_break(at, OCTO_PROPERTY_ASSERT, SAY_NODE " sends to node %u, which does not exist",
                      at->id, to);
    if (size == 0 || size > table->message_bytes_max)
        octo_at_break(at, OCTO_PROPERTY_ASSERT,
                      SAY_NODE " sends %zu bytes, but a message has 1 to `message_bytes_max`",
                      at->id, size);
    if (table->message == NULL)
        octo_at_break(at, OCTO_PROPERTY_ASSERT, SAY_NODE " sends, but the engine has no `message`",
                      at->id);
    const struct octo_key key = message_key(at, to, bytes, size);
    world->hash = record_chain(world->hash, RECORD_EFFECT | to, octo_hash(bytes, size, 0));
    user_of(world)->sent = world->now;
    network_name_next(world);
    if (text_watched(world))
        message_trace(at, false, to, bytes, (uint32_t)size);
    const struct octo_host_node *const receiver = &world->hosts[to];
    network_carry(world, (uint8_t)(receiver->incarnation + !receiver->up), key, bytes,
                  (uint32_t)size);
}

bool octo_reachable(struct octo_at *at, uint32_t to)
{
    octo_at_check(at, __func__);
    return to >= 1 && to <= at->world->options.node_count && at->world->hosts[to].up &&
           !network_is_cut(at->world, at->id, to);
}

struct arrival {
    octo_node_id from;
    const uint8_t *bytes;
    uint32_t size;
};

static void message_body(struct octo_at *at, void *context)
{
    const struct arrival *const arrival = context;

    user_of(at->world)->table->message(at->node, arrival->from, arrival->bytes, arrival->size);
}

void user_message_receive(struct octo_host_node *host, octo_node_id from, uint8_t channel,
                          const uint8_t *bytes, uint32_t size)
{
    struct octo_at *const at = &user_of(host->world)->nodes[host->id];

    if (at->stopping || (host->world->swarm.ordered && channel != (uint8_t)host->incarnation))
        return;
    octo_at_event(at, OCTO_ITEM_MESSAGE, (uint64_t)from << 32 | size);
    if (text_watched(host->world))
        message_trace(at, true, from, bytes, size);
    octo_at_step(at, "'message'", message_body, &(struct arrival){from, bytes, size});
}

/* ---- Hints ----------------------------------------------------------------------------------- */

void octo_note(struct octo_at *at, const char *format, ...)
{
    char text[NOTE_BYTES];
    va_list list;

    octo_at_check(at, __func__);
    if (!text_watched(at->world))
        return;
    va_start(list, format);
    (void)vsnprintf(text, sizeof text, format, list);
    va_end(list);
    text_request(at->world, at->id, "  note", "%.*s", (int)strcspn(text, "\n"), text);
}

void octo_role(struct octo_at *at, uint64_t epoch, bool leads)
{
    octo_at_check(at, __func__);
    struct octo_world *const world = at->world;
    const bool elected = leads && (!at->leads || at->epoch != epoch);
    const bool resigned = !leads && at->leads;

    if (user_of(world)->phase < AUDIT_STOPPING)
        user_table_choose(world, true);
    user_of(world)->checks |= 1u << CHECK_PROGRESS;
    if (epoch > at->epoch)
        user_of(world)->elections.campaigned = world->now;
    at->epoch = epoch;
    at->leads = leads;
    if (resigned)
        octo_note(at, "stops leading");
    if (!elected)
        return;
    world->elections++;
    user_of(world)->elections.elected = world->now;
    octo_note(at, "becomes the leader of %s %" PRIu64,
              user_of(world)->raft != NULL ? "term" : "epoch", epoch);
    const struct octo_key key = {.purpose = OCTO_DECIDE_CRASH,
                                 .detail = OCTO_CRASH_ELECTED,
                                 .actor = (uint8_t)at->id,
                                 .incarnation = at->host->incarnation,
                                 .identity = {epoch}};
    crash_soon(world, &key, world->swarm.crash_elected_ppm, 4 * world->swarm.latency_base_ns);
}

/* The rate falls with each repetition, so that a frequent moment does not stop all progress. */
void octo_moment(struct octo_at *at, const char *name)
{
    octo_at_check(at, __func__);
    const struct octo_swarm *const swarm = &at->world->swarm;
    const struct octo_key key = named_key(at, OCTO_DECIDE_CRASH, OCTO_CRASH_MOMENT, name);
    crash_soon(at->world, &key, swarm->crash_truncated_ppm / (1 + key.attempt),
               2 * swarm->disk_latency_ns);
}
