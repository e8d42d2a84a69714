/* The events and effects of servers in the trace hash and in the trace text (docs/traces.md). The
 * kernel's own lines show disk operations, so they are not repeated. Log lines are not hashed. */
#include "sim/octo/server/state.h"

#define RECORD_SERVER (1ull << 55)
#define SHOWN_BYTES   96u

static const char *const port_words[OCTO_PORT_COUNT] = {"", "client", "peer", "admin"};

static void connection_add(struct text_line *line, octo_connection connection)
{
    text_add(line, "%s.%u", port_words[octo_connection_port(connection)],
             connection / OCTO_PORT_COUNT);
}

/* The bytes between peers are not text, and the kernel's lines show their messages. */
static void bytes_add(struct text_line *line, octo_connection connection, const uint8_t *bytes,
                      uint32_t size)
{
    text_add(line, " size=%u", size);
    if (size == 0 || octo_connection_port(connection) == OCTO_PORT_PEER)
        return;
    text_add(line, " \"");
    for (uint32_t i = 0; i < size && i < SHOWN_BYTES; i++) {
        if (bytes[i] == '\r' && i + 1 < size && bytes[i + 1] == '\n')
            continue;
        if (bytes[i] == '\n')
            text_add(line, "\\n");
        else
            text_add(line, bytes[i] >= ' ' && bytes[i] <= '~' ? "%c" : "\\x%02x", bytes[i]);
    }
    text_add(line, size > SHOWN_BYTES ? "\"..." : "\"");
}

static void datagram_write(const struct machine *machine, const char *word,
                           const struct octo_datagram *datagram)
{
    char remote[OCTO_END_BYTES];
    struct text_line line;

    text_begin(machine->world, machine->id, word, &line);
    text_add(&line, "%s size=%u", octo_udp_address_text(&datagram->remote, remote), datagram->size);
    text_end(machine->world, &line);
}

/* ---- Events ---------------------------------------------------------------------------------- */

static const char *const event_words[] = {
    [OCTO_SERVER_START] = "start",       [OCTO_SERVER_STOP] = "sigterm",
    [OCTO_SERVER_OPENED] = "opened",     [OCTO_SERVER_LISTENING] = "listens",
    [OCTO_SERVER_ACCEPTED] = "accepted", [OCTO_SERVER_LOOKED_UP] = "resolved",
    [OCTO_SERVER_CONNECTED] = "dialed",  [OCTO_SERVER_RECEIVED] = "received",
    [OCTO_SERVER_CLOSED] = "closed",     [OCTO_SERVER_CALL] = "call",
};

__attribute__((cold)) static void event_write(const struct machine *machine,
                                              const struct octo_server_event *event)
{
    struct text_line line;

    if (event->kind == OCTO_SERVER_DATAGRAM)
        datagram_write(machine, "datagram", event->datagram);
    if (event->kind > OCTO_SERVER_CALL || event_words[event->kind] == NULL)
        return;
    text_begin(machine->world, machine->id, event_words[event->kind], &line);
    if (event->connection != 0)
        connection_add(&line, event->connection);
    if (event->kind == OCTO_SERVER_START || event->kind == OCTO_SERVER_STOP)
        text_add(&line, "id=%u", machine->process.settings.options.node_id);
    else if (event->kind == OCTO_SERVER_OPENED)
        text_add(&line, "%s", octo_err_text(event->opened.status));
    else if (event->kind == OCTO_SERVER_LISTENING)
        text_add(&line, "transport=%s",
                 machine->process.settings.options.transport == OCTO_SHIM_QUIC
                     ? "quic"
                     : servers_of(machine->world)->transport->name);
    else if (event->kind == OCTO_SERVER_ACCEPTED)
        text_add(&line, "%s from=%s", port_words[event->accepted.port], event->accepted.remote);
    else if (event->kind == OCTO_SERVER_LOOKED_UP)
        text_add(&line, " addresses=%u", event->looked_up.count);
    else if (event->kind == OCTO_SERVER_RECEIVED)
        bytes_add(&line, event->connection, event->received.bytes, event->received.size);
    else if (event->kind == OCTO_SERVER_CALL) {
        text_add(&line, event->call.kind >= OCTO_CALL_READ ? "read" : "write");
        bytes_add(&line, 0, event->call.command, event->call.size);
    }
    text_end(machine->world, &line);
}

/* The bytes from a peer were hashed when they were written. */
static uint64_t event_word(const struct octo_server_event *event)
{
    if (event->kind == OCTO_SERVER_DATAGRAM)
        return event->datagram->size;
    if (event->kind == OCTO_SERVER_WRITTEN)
        return event->written.size;
    if (event->kind == OCTO_SERVER_CALL)
        return octo_hash(event->call.command, event->call.size, event->call.kind);
    if (event->kind != OCTO_SERVER_RECEIVED)
        return 0;
    if (octo_connection_port(event->connection) == OCTO_PORT_PEER)
        return event->received.size;
    return octo_hash(event->received.bytes, event->received.size, 0);
}

void trace_server_event(const struct machine *machine, const struct octo_server_event *event)
{
    struct octo_world *const world = machine->world;
    const uint64_t first = RECORD_EVENT | RECORD_SERVER | (uint64_t)event->connection << 16 |
                           machine->id << 8 | event->kind;

    world->hash = record_chain(world->hash, first, event->now + event_word(event));
    if (text_watched(world))
        event_write(machine, event);
}

/* ---- Effects --------------------------------------------------------------------------------- */

static const char *const level_words[] = {"", "error", "warning", "info", "debug"};

static const char *const effect_words[] = {
    [OCTO_SERVER_OPEN] = "  open",       [OCTO_SERVER_UNLISTEN] = "  unbind",
    [OCTO_SERVER_ADOPT] = "  adopt",     [OCTO_SERVER_LOOK_UP] = "  lookup",
    [OCTO_SERVER_CONNECT] = "  dial",    [OCTO_SERVER_WRITE] = "  write",
    [OCTO_SERVER_READ_PAUSE] = "  hold", [OCTO_SERVER_READ_RESUME] = "  resume",
    [OCTO_SERVER_CLOSE] = "  close",     [OCTO_SERVER_ANSWER] = "  return",
    [OCTO_SERVER_LOG] = "  log",         [OCTO_SERVER_EXIT] = "  exit",
};

__attribute__((cold)) static void effect_write(const struct machine *machine,
                                               const struct octo_server_effect *effect)
{
    struct text_line line;

    if (effect->kind == OCTO_SERVER_SEND)
        datagram_write(machine, "  udp", effect->datagram);
    if (effect->kind > OCTO_SERVER_EXIT || effect_words[effect->kind] == NULL)
        return;
    text_begin(machine->world, machine->id, effect_words[effect->kind], &line);
    if (effect->connection != 0)
        connection_add(&line, effect->connection);
    if (effect->kind == OCTO_SERVER_OPEN)
        text_add(&line, "directory");
    else if (effect->kind == OCTO_SERVER_UNLISTEN)
        text_add(&line, "%s", port_words[effect->port]);
    else if (effect->kind == OCTO_SERVER_LOOK_UP || effect->kind == OCTO_SERVER_CONNECT)
        text_add(&line, " id=%u at=%s", effect->dial.node, effect->dial.address->host);
    else if (effect->kind == OCTO_SERVER_WRITE)
        bytes_add(&line, effect->connection, effect->write.bytes, effect->write.size);
    else if (effect->kind == OCTO_SERVER_LOG)
        text_add(&line, "%s %s %s", level_words[effect->log.level], effect->log.event,
                 effect->log.fields);
    else if (effect->kind == OCTO_SERVER_EXIT)
        text_add(&line, "status=%d: %s", effect->exit.status, octo_err_text(effect->exit.reason));
    else if (effect->kind == OCTO_SERVER_ANSWER) {
        text_add(&line, "outcome=%d", effect->answer.fate);
        bytes_add(&line, 0, effect->answer.result, effect->answer.size);
    }
    text_end(machine->world, &line);
}

static uint64_t effect_word(const struct octo_server_effect *effect)
{
    if (effect->kind == OCTO_SERVER_SEND) /* Its bytes differ from run to run. */
        return effect->datagram->size;
    if (effect->kind == OCTO_SERVER_WRITE)
        return octo_hash(effect->write.bytes, effect->write.size, 0);
    if (effect->kind == OCTO_SERVER_ANSWER && effect->answer.size > 0)
        return octo_hash(effect->answer.result, effect->answer.size, effect->answer.fate);
    if (effect->kind == OCTO_SERVER_ANSWER)
        return effect->answer.fate;
    if (effect->kind == OCTO_SERVER_LEADER)
        return effect->leader.term << 32 | effect->leader.node;
    return effect->kind == OCTO_SERVER_EXIT ? effect->exit.status : 0;
}

void trace_server_effect(const struct machine *machine, const struct octo_server_effect *effect)
{
    struct octo_world *const world = machine->world;
    const uint64_t first =
        RECORD_EFFECT | RECORD_SERVER | (uint64_t)effect->connection << 16 | effect->kind;

    if (effect->kind != OCTO_SERVER_LOG)
        world->hash = record_chain(world->hash, first, effect_word(effect));
    if (text_watched(world))
        effect_write(machine, effect);
}
