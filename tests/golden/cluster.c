#include "tests/golden/cluster.h"

#include "bench/memory_cluster.h"

#include <stdarg.h>
#include <stdlib.h>

#define ARENA_BYTES (32u << 20)

/* This is what a node has here besides its part in the cluster. */
struct member {
    struct octo_simdisk *disk;
    octo_time_ns now;
    octo_time_ns wall; /* of its wall clock when its own shows 0; 0: it has none */
    uint32_t incarnation;
    bool formatted;
};

static struct {
    FILE *out;
    uint32_t count;
    struct member members[MEMORY_NODES_MAX + 1];
    struct memory_cluster memory;
    struct octo_arena arena;
    uint64_t client_sequence;
    bool saying; /* the last line written was a comment */
} cluster;

void octo_assert_failed(const char *expression, const char *file, int line)
{
    fprintf(stderr, "%s:%d: %s\n", file, line, expression);
    exit(3);
}

static uint64_t honest(void *context, const struct octo_disk_question *question)
{
    (void)context;
    return question->kind == OCTO_CHANCE_LATENCY ? 1 : 0;
}

static const struct octo_disk_host honest_host = {.ask = honest};

static char role_letter(enum octo_role role)
{
    return " sfpcLh"[role];
}

/* One line: node, role and term, then what happened. */
__attribute__((format(printf, 2, 3))) static void line(octo_node_id id, const char *format, ...)
{
    cluster.saying = false;
    struct octo_node_view view;
    octo_node_look(cluster.memory.nodes[id].node, &view);
    fprintf(cluster.out, "n%u %c%-2llu ", id, role_letter(view.role),
            (unsigned long long)view.term);
    va_list list;
    va_start(list, format);
    vfprintf(cluster.out, format, list);
    va_end(list);
    fputc('\n', cluster.out);
}

static void tell_trace(octo_node_id id, const struct octo_trace *trace)
{
    char text[160];
    int used = 0;
    text[0] = '\0';
    for (uint32_t word = 0; word < 4; word++) {
        const char *name = octo_trace_word_text(trace->kind, word);
        if (name[0] != '\0' && used < (int)sizeof text - 40) {
            used += snprintf(text + used, sizeof text - (size_t)used, " %s=%llu", name,
                             (unsigned long long)trace->words[word]);
        }
    }
    line(id, "%s%s", octo_trace_text(trace->kind), text);
}

static void tell_message(octo_node_id id, const char *verb, const uint8_t *bytes, uint32_t size)
{
    struct octo_message message;
    if (octo_message_decode(bytes, size, cluster.memory.nodes[id].config.cluster_id, &message) !=
        OCTO_ERR_OK) {
        line(id, "%s an undecodable message", verb);
        return;
    }
    char text[256];
    (void)octo_message_text(&message, text, sizeof text);
    line(id, "%s n%u -> n%u term=%llu %s", verb, message.from, message.to,
         (unsigned long long)message.term, text);
}

static void tell_read(octo_node_id id, const struct octo_effect *effect)
{
    const unsigned long long read = effect->read.id;

    if (effect->read.status == OCTO_ERR_OK)
        line(id, "read    id=%llu index=%llu", read, (unsigned long long)effect->read.index);
    else
        line(id, "read    id=%llu %s, leader=%u", read, octo_err_text(effect->read.status),
             effect->read.leader);
}

static void tell_effects(octo_node_id id)
{
    struct member *member = &cluster.members[id];
    const struct octo_effects *effects = &cluster.memory.nodes[id].effects;
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *effect = &effects->items[i];
        switch (effect->kind) {
        case OCTO_EFFECT_SEND:
            tell_message(id, "send   ", effect->send.bytes, effect->send.size);
            break;
        case OCTO_EFFECT_DISK:
            break;
        case OCTO_EFFECT_REPLY:
            line(id, "reply   client=%llu sequence=%llu %s",
                 (unsigned long long)effect->reply.client,
                 (unsigned long long)effect->reply.sequence, octo_err_text(effect->reply.status));
            break;
        case OCTO_EFFECT_TRACE:
            member->formatted = member->formatted || effect->trace.kind == OCTO_TRACE_READY;
            tell_trace(id, &effect->trace);
            break;
        case OCTO_EFFECT_HALT:
            line(id, "halt: %s", octo_err_text(effect->halt.reason));
            break;
        case OCTO_EFFECT_READ:
            tell_read(id, effect);
            break;
        case OCTO_EFFECT_ABANDONED:
            line(id, "abandoned: what it took in term %llu is repeated elsewhere",
                 (unsigned long long)effect->abandoned.term);
            break;
        case OCTO_EFFECT_SESSION:
            line(id, "session token=%llu client=%llu %s", (unsigned long long)effect->session.token,
                 (unsigned long long)effect->session.client, octo_err_text(effect->session.status));
            break;
        case OCTO_EFFECT_LEAD:
            line(id, "answer  id=%llu %s leader=n%u", (unsigned long long)effect->lead.id,
                 octo_err_text(effect->lead.status), effect->lead.leader);
            break;
        case OCTO_EFFECT_MEMBERS:
            line(id, "members: %s", octo_err_text(effect->members.status));
            break;
        }
    }
}

static void step_once(octo_node_id id, struct octo_event *event)
{
    const struct member *member = &cluster.members[id];
    event->now = member->now;
    event->wall = member->wall == 0 ? 0 : member->wall + member->now;
    memory_step(&cluster.memory, id, event);
    tell_effects(id);
}

static void step(octo_node_id id, struct octo_event *event)
{
    struct octo_simdisk *disk = cluster.members[id].disk;
    step_once(id, event);
    while (cluster.memory.nodes[id].op_count > 0) {
        static uint8_t scratch[1u << 20];
        const struct octo_disk_op op = memory_node_take_op(&cluster.memory.nodes[id]);
        struct octo_event done;
        uint32_t slot;
        memset(&done, 0, sizeof done);
        octo_assert(octo_simdisk_submit(disk, &op, &honest_host, &slot) != 0);
        octo_simdisk_complete(disk, slot, &honest_host, scratch, sizeof scratch, &done);
        step_once(id, &done);
    }
}

static void boot(octo_node_id id)
{
    struct member *member = &cluster.members[id];
    member->incarnation++;
    memory_node_init(&cluster.memory.nodes[id], &octo_machine_kv);
    struct octo_event event = {.kind = OCTO_EVENT_BOOT};
    event.boot.seed = id * 1000u + member->incarnation;
    event.boot.format = !member->formatted;
    step(id, &event);
}

static void nodes_open(uint32_t node_count, uint32_t entries_max, bool changing, FILE *out)
{
    memset(&cluster, 0, sizeof cluster);
    cluster.out = out;
    cluster.count = node_count;
    octo_arena_init(&cluster.arena, memory_must(aligned_alloc(4096, ARENA_BYTES)), ARENA_BYTES);
    for (octo_node_id id = 1; id <= node_count; id++) {
        struct member *member = &cluster.members[id];
        struct octo_config *config = &cluster.memory.nodes[id].config;
        octo_config_small(config, 1, id, node_count, 100);
        config->append_entries_max = entries_max;
        if (changing) {
            config->members_max = node_count;
            config->node_count = id < node_count ? node_count - 1 : 0;
        }
        member->disk = memory_must(octo_simdisk_create(&cluster.arena, 1));
        member->now = OCTO_SECOND;
    }
    for (octo_node_id id = 1; id <= node_count; id++) {
        boot(id);
    }
}

void cluster_open(uint32_t node_count, uint32_t entries_max, FILE *out)
{
    nodes_open(node_count, entries_max, false, out);
}

void cluster_open_changing(uint32_t node_count, FILE *out)
{
    nodes_open(node_count, 64, true, out);
}

void cluster_close(void)
{
    memory_cluster_free(&cluster.memory);
    free(cluster.arena.base);
}

void say(const char *text)
{
    fprintf(cluster.out, "%s# %s\n", cluster.saying ? "" : "\n", text);
    cluster.saying = true;
}

void timeout(octo_node_id node)
{
    struct member *member = &cluster.members[node];
    const octo_time_ns deadline = cluster.memory.nodes[node].effects.deadline;
    octo_assert(cluster.memory.nodes[node].up && deadline != OCTO_NEVER);
    member->now = octo_max_u64(member->now, deadline);
    line(node, "timer");
    struct octo_event event = {.kind = OCTO_EVENT_TIMER};
    step(node, &event);
}

void clock_set(octo_node_id node, uint64_t seconds)
{
    struct member *member = &cluster.members[node];
    fprintf(cluster.out, "n%u's wall clock shows %llu s\n", node, (unsigned long long)seconds);
    cluster.saying = false;
    member->wall = seconds * OCTO_SECOND - member->now;
}

void times(octo_node_id node)
{
    struct octo_entry entry;
    for (octo_index index = 1; octo_node_entry(cluster.memory.nodes[node].node, index, &entry);
         index++)
        line(node, "entry %llu term=%llu %s %llu.%03llu s", (unsigned long long)index,
             (unsigned long long)entry.term, octo_entry_kind_text(entry.kind),
             (unsigned long long)(entry.time / OCTO_SECOND),
             (unsigned long long)(entry.time % OCTO_SECOND / OCTO_MS));
}

void elapse(void)
{
    for (octo_node_id id = 1; id <= cluster.count; id++) {
        cluster.members[id].now += OCTO_SECOND;
    }
}

static void hand_over(uint32_t at)
{
    struct octo_event event;
    const uint32_t to = memory_take(&cluster.memory, at, &event);
    if (to != 0) {
        tell_message(to, "receive", event.message.bytes, event.message.size);
        step(to, &event);
    }
}

static bool goes(uint32_t at, octo_node_id from, octo_node_id to)
{
    const struct memory_packet *packet = memory_packet_at(&cluster.memory, at);
    return packet->from == from && packet->to == to;
}

void deliver(octo_node_id from, octo_node_id to)
{
    for (uint32_t i = 0; i < cluster.memory.count; i++) {
        if (goes(i, from, to)) {
            hand_over(i);
            return;
        }
    }
    fprintf(cluster.out, "!! nothing in flight from n%u to n%u\n", from, to);
}

void deliver_all(void)
{
    while (cluster.memory.count > 0) {
        hand_over(0);
    }
}

void drop(octo_node_id from, octo_node_id to)
{
    for (uint32_t i = 0; i < cluster.memory.count;) {
        struct octo_event lost;
        if (goes(i, from, to))
            (void)memory_take(&cluster.memory, i, &lost);
        else
            i++;
    }
}

void drop_all(void)
{
    cluster.memory.count = 0;
}

void cut(octo_node_id node)
{
    fprintf(cluster.out, "n%u is cut off\n", node);
    cluster.memory.nodes[node].away = true;
}

void join(octo_node_id node)
{
    fprintf(cluster.out, "n%u is joined again\n", node);
    cluster.memory.nodes[node].away = false;
}

void set(octo_node_id node, const char *key, const char *value)
{
    uint8_t bytes[256];
    struct octo_buffer command = {.bytes = bytes, .capacity = sizeof bytes};
    const struct octo_kv_command kv = {
        .op = OCTO_KV_SET,
        .key = (const uint8_t *)key,
        .key_size = (uint32_t)strlen(key),
        .value = (const uint8_t *)value,
        .value_size = (uint32_t)strlen(value),
    };
    octo_assert(octo_kv_encode(&kv, &command) == OCTO_ERR_OK);
    struct octo_event event = {.kind = OCTO_EVENT_REQUEST};
    event.request.client = 1;
    event.request.sequence = ++cluster.client_sequence;
    event.request.command = bytes;
    event.request.size = command.size;
    line(node, "request client=1 sequence=%llu SET %s=%s",
         (unsigned long long)cluster.client_sequence, key, value);
    step(node, &event);
}

void ask(octo_node_id node, uint64_t id)
{
    struct octo_event event = {.kind = OCTO_EVENT_READ, .read = {.id = id}};

    line(node, "client reads, id=%llu", (unsigned long long)id);
    step(node, &event);
}

void ask_anywhere(octo_node_id node, uint64_t id)
{
    struct octo_event event = {.kind = OCTO_EVENT_READ, .read = {.id = id, .anywhere = true}};

    line(node, "client reads, id=%llu", (unsigned long long)id);
    step(node, &event);
}

void change(octo_node_id node, enum octo_members_change_kind kind, uint64_t id)
{
    static const char *const verbs[] = {NULL, "add", "promote", "demote", "remove"};
    const struct octo_members_change wanted = {.kind = kind, .id = id};
    struct octo_event event = {.kind = OCTO_EVENT_MEMBERS,
                               .members = {.token = 1, .change = &wanted}};

    line(node, "is to %s n%llu", verbs[kind], (unsigned long long)id);
    step(node, &event);
}

void transfer(octo_node_id node, uint64_t id, octo_node_id to)
{
    struct octo_event event = {.kind = OCTO_EVENT_TRANSFER, .lead = {.id = id, .to = to}};

    line(node, "is to hand over to n%u, id=%llu", to, (unsigned long long)id);
    step(node, &event);
}

void crash(octo_node_id node)
{
    struct member *member = &cluster.members[node];
    line(node, "power loss");
    cluster.memory.nodes[node].up = false;
    octo_simdisk_power_loss(member->disk, &honest_host);
}

void restart(octo_node_id node)
{
    fprintf(cluster.out, "n%u restarts\n", node);
    boot(node);
}

void show(void)
{
    cluster.saying = false;
    for (octo_node_id id = 1; id <= cluster.count; id++) {
        struct octo_node_view view;
        octo_node_look(cluster.memory.nodes[id].node, &view);
        fprintf(cluster.out, "n%u %-13s term %llu vote %u commit %llu log", id,
                cluster.memory.nodes[id].up ? octo_role_text(view.role) : "down",
                (unsigned long long)view.term, view.vote, (unsigned long long)view.commit);
        struct octo_entry entry;
        for (octo_index i = 1; octo_node_entry(cluster.memory.nodes[id].node, i, &entry); i++) {
            fprintf(cluster.out, " %llu@%llu", (unsigned long long)i,
                    (unsigned long long)entry.term);
        }
        fputc('\n', cluster.out);
    }
}
