/* This writes the events, effects and state of kernels as trace text (docs/traces.md). */
#include "sim/machine/guard.h"
#include "sim/octo/replicas.h"
#include "sim/world/trace_ends.h"

#include <inttypes.h>

#define DUMP_ENTRIES 16u

static char role_letter(enum octo_role role)
{
    switch (role) {
    case OCTO_ROLE_STARTING:
        return 'S';
    case OCTO_ROLE_FOLLOWER:
        return 'F';
    case OCTO_ROLE_PRE_CANDIDATE:
        return 'P';
    case OCTO_ROLE_CANDIDATE:
        return 'C';
    case OCTO_ROLE_LEADER:
        return 'L';
    case OCTO_ROLE_HALTED:
        return 'H';
    }
    return '?';
}

static void add_message(const struct octo_world *world, struct text_line *line,
                        const uint8_t *bytes, uint32_t size)
{
    struct octo_message message;
    const enum octo_err err =
        octo_message_decode(bytes, size, replicas_of(world)->config.cluster_id, &message);
    if (err != OCTO_ERR_OK) {
        text_add(line, "damaged size=%u: %s", size, octo_err_text(err));
        return;
    }
    line->size +=
        octo_message_text(&message, line->text + line->size, TEXT_LINE_BYTES - line->size);
    octo_assert(line->size < TEXT_LINE_BYTES);
    text_add(line, " term=%" PRIu64, message.term);
}

static void add_trace(const struct octo_world *world, struct text_line *line,
                      const struct octo_trace *trace)
{
    const enum octo_trace_kind kind = (enum octo_trace_kind)trace->kind;
    text_add(line, "%s", octo_trace_text(kind));
    for (uint32_t i = 0; i < 4; i++) {
        const char *const name = octo_trace_word_text(kind, i);
        if (name[0] == '\0')
            continue;
        if (kind == OCTO_TRACE_ROLE && i < 2)
            text_add(line, " %s=%s", name, octo_role_text((enum octo_role)trace->words[i]));
        else
            text_add(line, " %s=%" PRIu64, name, trace->words[i]);
    }
    if (kind != OCTO_TRACE_APPLY)
        return;
    const char *const applied = guard_applied(world, trace->words[0]);
    text_add(line, "%s", applied);
    line->event.kind = "apply";
    line->event.client = trace->words[2];
    line->event.sequence = trace->words[3];
    line->event.returned = applied[0] != '\0';
}

/* The ID of a read holds the client in its upper half. */
static void add_read(struct text_line *line, uint64_t id)
{
    line->event.client = id >> 32;
    text_add(line, "client=%" PRIu64 " read=%u", line->event.client, (uint32_t)id);
}

/* In the words of a machine of one's own. */
static void add_command(const struct octo_world *world, struct text_line *line,
                        const struct octo_buffer *command, const struct octo_buffer *result)
{
    char text[GUARD_TEXT_BYTES];

    guard_says(world, command, result, text);
    text_add(line, "%s", text);
}

void text_answer(const struct octo_world *world, octo_node_id id, uint64_t read,
                 const struct octo_buffer *command, const struct octo_buffer *answer)
{
    struct text_line line;

    if (!text_watched(world) || world->guard == NULL)
        return;
    text_begin(world, id, "  answer", &line);
    add_read(&line, read);
    add_command(world, &line, command, answer);
    text_end(world, &line);
}

static void line_event(const struct octo_world *world, octo_node_id id,
                       const struct octo_event *event)
{
    struct octo_buffer command;
    struct text_line line;
    switch (event->kind) {
    case OCTO_EVENT_BOOT:
        text_begin(world, id, "boot", &line);
        text_add(&line, "incarnation=%u format=%d", world->hosts[id].incarnation,
                 event->boot.format);
        break;
    case OCTO_EVENT_TIMER:
        text_begin(world, id, "timer", &line);
        text_add(&line, "clock=%" PRIu64, event->now);
        if (event->wall != 0)
            text_add(&line, " wall=%" PRIu64, event->wall);
        break;
    case OCTO_EVENT_MESSAGE: {
        text_begin(world, id, "message", &line);
        struct octo_message_name name = {0};
        if (octo_message_peek(event->message.bytes, event->message.size, &name))
            text_add(&line, "n%u ", octo_oracles_node(replicas_of(world)->oracles, name.from));
        add_message(world, &line, event->message.bytes, event->message.size);
        trace_arrival_add(world, &line);
        break;
    }
    case OCTO_EVENT_DISK:
        trace_disk_shown(world);
        text_begin(world, id, "disk", &line);
        text_add(&line, "#%-5" PRIu64 " %s", event->disk.id, octo_err_text(event->disk.result));
        if (event->disk.length != 0)
            text_add(&line, " length=%u", event->disk.length);
        break;
    case OCTO_EVENT_REQUEST:
        text_begin(world, id, "request", &line);
        text_add(&line, "client=%" PRIu64 " sequence=%" PRIu64 " size=%u%s", event->request.client,
                 event->request.sequence, event->request.size,
                 event->request.opened ? " opened" : "");
        command = (struct octo_buffer){.bytes = (uint8_t *)(uintptr_t)event->request.command,
                                       .size = event->request.size};
        add_command(world, &line, &command, NULL);
        break;
    case OCTO_EVENT_SESSION:
        text_begin(world, id, "session", &line);
        if (event->session.close != 0)
            text_add(&line, "close=%" PRIu64, event->session.close);
        else
            text_add(&line, "token=%" PRIu64, event->session.token);
        break;
    case OCTO_EVENT_READ:
        text_begin(world, id, "read", &line);
        add_read(&line, event->read.id);
        if (replicas_of(world)->read_command == NULL)
            break;
        command = replicas_of(world)->read_command(world, event->read.id);
        add_command(world, &line, &command, NULL);
        break;
    case OCTO_EVENT_SNAPSHOT:
        text_begin(world, id, "snapshot", &line);
        break;
    case OCTO_EVENT_TRANSFER:
        text_begin(world, id, "transfer", &line);
        text_add(&line, "to=%u", octo_oracles_node(replicas_of(world)->oracles, event->lead.to));
        break;
    case OCTO_EVENT_CAMPAIGN:
        text_begin(world, id, "campaign", &line);
        break;
    case OCTO_EVENT_DIVERGED:
        text_begin(world, id, "diverged", &line);
        break;
    case OCTO_EVENT_UPGRADE:
        text_begin(world, id, "upgrade", &line);
        break;
    case OCTO_EVENT_RECEIVING:
        text_begin(world, id, "receiving", &line);
        text_add(&line, "n%u",
                 octo_oracles_node(replicas_of(world)->oracles, event->receiving.from));
        break;
    case OCTO_EVENT_MEMBERS:
        text_begin(world, id, "members", &line);
        text_add(&line, "token=%" PRIu64 " change=%u id=%u voters=%u learners=%u",
                 event->members.token, event->members.change->kind, event->members.change->id,
                 event->members.change->voters, event->members.change->learners);
        break;
    }
    text_end(world, &line);
}

static void line_effect(const struct octo_world *world, octo_node_id id,
                        const struct octo_effect *effect)
{
    struct text_line line;
    switch (effect->kind) {
    case OCTO_EFFECT_SEND:
        text_begin(world, id, "  send", &line);
        text_add(&line, "n%u ", effect->send.to);
        add_message(world, &line, effect->send.bytes, effect->send.size);
        break;
    case OCTO_EFFECT_DISK:
        text_begin(world, id, "  disk", &line);
        text_add_disk(&line, &effect->disk);
        break;
    case OCTO_EFFECT_REPLY:
        text_begin(world, id, "  reply", &line);
        text_add(&line, "client=%" PRIu64 " sequence=%" PRIu64 " %s", effect->reply.client,
                 effect->reply.sequence, octo_err_text(effect->reply.status));
        if (effect->reply.status == OCTO_ERR_NOT_LEADER)
            text_add(&line, " leader=%u", effect->reply.leader);
        else
            text_add(&line, " size=%u", effect->reply.size);
        break;
    case OCTO_EFFECT_TRACE:
        text_begin(world, id, "  trace", &line);
        add_trace(world, &line, &effect->trace);
        break;
    case OCTO_EFFECT_HALT:
        text_begin(world, id, "  halt", &line);
        text_add(&line, "%s", octo_err_text(effect->halt.reason));
        break;
    case OCTO_EFFECT_READ:
        text_begin(world, id, "  read", &line);
        add_read(&line, effect->read.id);
        text_add(&line, " %s", octo_err_text(effect->read.status));
        if (effect->read.status == OCTO_ERR_NOT_LEADER)
            text_add(&line, " leader=%u", effect->read.leader);
        else
            text_add(&line, " index=%" PRIu64, effect->read.index);
        break;
    case OCTO_EFFECT_ABANDONED:
        text_begin(world, id, "  leaves", &line);
        text_add(&line, "term=%" PRIu64, effect->abandoned.term);
        break;
    case OCTO_EFFECT_SESSION:
        text_begin(world, id, "  session", &line);
        line.event.token = effect->session.token;
        line.event.client = effect->session.client;
        text_add(&line, "token=%" PRIu64 " client=%" PRIu64 " %s", effect->session.token,
                 effect->session.client, octo_err_text(effect->session.status));
        break;
    case OCTO_EFFECT_LEAD:
        text_begin(world, id, "  lead", &line);
        text_add(&line, "%s leader=%u", octo_err_text(effect->lead.status), effect->lead.leader);
        break;
    case OCTO_EFFECT_MEMBERS:
        text_begin(world, id, "  members", &line);
        text_add(&line, "token=%" PRIu64 " %s", effect->members.token,
                 octo_err_text(effect->members.status));
        break;
    }
    text_end(world, &line);
}

void text_event(struct octo_world *world, octo_node_id id, const struct octo_event *event,
                const struct octo_effects *effects)
{
    uint32_t sends = 0;

    line_event(world, id, event);
    for (uint32_t i = 0; i < effects->count; i++) {
        line_effect(world, id, &effects->items[i]);
        sends += effects->items[i].kind == OCTO_EFFECT_SEND && effects->items[i].send.to != 0;
    }
    trace_sends_listed(world, sends);
}

/* ---- The state of a node --------------------------------------------------------------------- */

struct dump {
    const struct octo_world *world;
    const struct octo_watch *watch;
    struct text_line line;
};

static void dump_line(struct dump *dump)
{
    text_dump(dump->world, dump->watch, &dump->line);
}

static void dump_entries(struct dump *dump, const struct replica *replica, octo_index last)
{
    const octo_index first = last > DUMP_ENTRIES ? last - DUMP_ENTRIES + 1 : 1;
    for (octo_index index = first; index <= last; index++) {
        struct octo_entry entry;
        if (!octo_node_entry(replica->node, index, &entry))
            continue;
        text_add(&dump->line, "  entry %" PRIu64 " term=%" PRIu64 " chain=%016" PRIx64, index,
                 entry.term, entry.chain);
        if (entry.kind != OCTO_ENTRY_NOOP && entry.kind != OCTO_ENTRY_COMMAND)
            text_add(&dump->line, " kind=%s time=%" PRIu64, octo_entry_kind_text(entry.kind),
                     entry.time);
        if (entry.client != 0)
            text_add(&dump->line, " client=%" PRIu64 " sequence=%" PRIu64 " size=%u", entry.client,
                     entry.sequence, entry.size);
        dump_line(dump);
    }
}

static void dump_disk(struct dump *dump, const struct octo_simdisk *disk)
{
    const struct octo_simdisk_stats *const stats = octo_simdisk_stats(disk);
    text_add(&dump->line,
             "  disk reads=%" PRIu64 " writes=%" PRIu64 " syncs=%" PRIu64 " lost=%" PRIu64
             " kept=%" PRIu64 " torn=%" PRIu64,
             stats->reads, stats->writes, stats->syncs, stats->sectors_lost, stats->sectors_kept,
             stats->sectors_torn);
    dump_line(dump);
    for (uint32_t kind = OCTO_FILE_IDENTITY; kind <= OCTO_FILE_SNAPSHOT; kind++) {
        const struct octo_file file = {.kind = (uint8_t)kind};
        uint64_t size = 0;
        if (!octo_simdisk_durable_size(disk, file, &size))
            continue;
        text_add(&dump->line, "  durable %s size=%" PRIu64,
                 octo_file_kind_text((enum octo_file_kind)kind), size);
        dump_line(dump);
    }
}

static const struct octo_machine *unguarded_machine(const struct octo_world *world, octo_node_id id)
{
    const bool previous = replica_machine(world, id) == &replicas_of(world)->rollout.previous;

    return previous && world->guard != NULL ? guard_tests(world)->previous : world->machine;
}

static void dump_node(const struct octo_world *world, octo_node_id id,
                      const struct octo_watch *watch)
{
    const struct octo_replicas *replicas = replicas_of(world);
    const struct replica *replica = &replicas->nodes[id];
    struct dump dump = {.world = world, .watch = watch};
    struct octo_node_view view;

    if (replica_look(world, id, &view)) {
        text_add(
            &dump.line,
            "  %s term=%" PRIu64 " vote=%u leader=%u last=%" PRIu64 " durable=%" PRIu64
            " commit=%" PRIu64 " applied=%" PRIu64 " digest=%016" PRIx64,
            octo_role_text(view.role), view.term, octo_oracles_node(replicas->oracles, view.vote),
            octo_oracles_node(replicas->oracles, view.leader), view.last, view.durable, view.commit,
            view.applied, octo_node_digest(replica->node, unguarded_machine(world, id)));
        dump_line(&dump);
        dump_entries(&dump, replica, view.last);
    }
    dump_disk(&dump, world->hosts[id].disk);
}

static bool label(const struct octo_world *world, octo_node_id id, struct text_line *line)
{
    struct octo_node_view view;

    if (!replica_look(world, id, &view))
        return false;
    text_add(line, "%c %4" PRIu64, role_letter(view.role), view.term);
    return true;
}

static void interrupted(struct octo_world *world, octo_node_id id)
{
    const struct octo_effects *effects = replicas_of(world)->stepping;

    for (uint32_t i = 0; effects != NULL && i < effects->count; i++)
        line_effect(world, id, &effects->items[i]);
}

const struct octo_engine_text replicas_text = {
    .label = label, .interrupted = interrupted, .dump = dump_node};
