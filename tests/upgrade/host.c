/* Written against the first release: what it names is there in every later one. */
#include "host.h"
#include "directory.h"

#include <stdio.h>
#include <stdlib.h>

#define COMMAND_BYTES 64u

struct host {
    struct octo_config config;
    struct octo_effects effects;
    struct octo_node *node;
    void *block;
    const struct world_calls *world;
    struct octo_disk_op todo[4096]; /* a ring */
    uint32_t first, count;
    bool halted;
};

void octo_assert_failed(const char *expression, const char *file, int line)
{
    (void)fprintf(stderr, "%s:%d: %s does not hold\n", file, line, expression);
    abort();
}

/* ---- The machine: how many commands each client has done ---------------------------------------
 */

struct counts {
    uint64_t of[CLIENTS];
    uint32_t restored; /* how many of them, so far */
};

static enum octo_err counts_init(struct octo_machine_context *context)
{
    context->state = octo_alloc(context->allocator, sizeof(struct counts));
    if (context->state == NULL)
        return OCTO_ERR_FULL;
    memset(context->state, 0, sizeof(struct counts));
    return OCTO_ERR_OK;
}

static void counts_apply(struct octo_machine_context *context, const uint8_t *command,
                         uint32_t size, struct octo_buffer *result)
{
    struct counts *counts = context->state;

    result->size = 0;
    if (size != COMMAND_BYTES || command[0] >= CLIENTS)
        return;
    octo_put_u64(result->bytes, ++counts->of[command[0]]);
    result->size = 8;
}

static bool counts_snapshot(const struct octo_machine_context *context, uint64_t *cursor,
                            struct octo_buffer *out)
{
    const struct counts *counts = context->state;

    for (out->size = 0; *cursor < CLIENTS && out->size + 8 <= out->capacity; out->size += 8)
        octo_put_u64(out->bytes + out->size, counts->of[(*cursor)++]);
    return *cursor == CLIENTS;
}

static enum octo_err counts_restore(struct octo_machine_context *context, const uint8_t *bytes,
                                    uint32_t size, bool last)
{
    struct counts *counts = context->state;

    for (uint32_t at = 0; at < size; at += 8) {
        if (size - at < 8 || counts->restored == CLIENTS)
            return OCTO_ERR_MALFORMED;
        counts->of[counts->restored++] = octo_get_u64(bytes + at);
    }
    return !last || counts->restored == CLIENTS ? OCTO_ERR_OK : OCTO_ERR_MALFORMED;
}

static uint64_t counts_digest(const struct octo_machine_context *context)
{
    const struct counts *counts = context->state;
    uint64_t digest = 0;

    for (uint32_t i = 0; i < CLIENTS; i++)
        digest = octo_mix(digest ^ octo_mix(counts->of[i] + i));
    return digest;
}

static const struct octo_machine machine = {
    .name = "counts",
    .version = 1,
    .init = counts_init,
    .apply = counts_apply,
    .snapshot = counts_snapshot,
    .restore = counts_restore,
    .digest = counts_digest,
};

/* ---- Steps -------------------------------------------------------------------------------------
 */

static void step(struct host *host, const struct octo_event *event)
{
    struct octo_effects *effects = &host->effects;

    octo_node_step(host->node, event, effects);
    for (uint32_t i = 0; i < effects->count; i++) {
        const struct octo_effect *effect = &effects->items[i];
        const uint32_t id = host->config.node_id;
        if (effect->kind == OCTO_EFFECT_SEND) {
            host->world->send(id, effect->send.to, effect->send.bytes, effect->send.size);
        } else if (effect->kind == OCTO_EFFECT_REPLY) {
            const bool ok = effect->reply.status == OCTO_ERR_OK && effect->reply.size == 8;
            host->world->reply(id, effect->reply.client, effect->reply.sequence, ok,
                               ok ? octo_get_u64(effect->reply.result) : 0);
        } else if (effect->kind == OCTO_EFFECT_DISK) {
            octo_assert(host->count < 4096);
            host->todo[(host->first + host->count++) % 4096] = effect->disk;
        } else if (effect->kind == OCTO_EFFECT_HALT) {
            host->halted = true;
            host->world->halt(id, octo_err_text(effect->halt.reason));
        }
    }
}

static void drive(struct host *host, uint64_t now, struct octo_event *event)
{
    if (host->halted)
        return;
    event->now = now;
    step(host, event);
    while (host->count > 0 && !host->halted) {
        const struct octo_disk_op op = host->todo[host->first];
        struct octo_event done = {.kind = OCTO_EVENT_DISK, .now = now, .disk = {.id = op.id}};
        host->first = (host->first + 1) % 4096;
        host->count--;
        directory_execute(&op, &done);
        step(host, &done);
    }
}

static struct host *start(uint32_t id, uint32_t nodes, uint64_t seed, bool format, uint64_t now,
                          const struct world_calls *world)
{
    struct host *host = calloc(1, sizeof *host);
    uint32_t items;
    uint32_t bytes;

    octo_assert(host != NULL);
    host->world = world;
    octo_config_small(&host->config, 7, id, nodes, 2000);
    host->config.snapshot_entries = 100;
    octo_effects_limits(&host->config, &items, &bytes);
    const size_t size = octo_node_bytes(&host->config);
    host->block = aligned_alloc(64, size);
    host->effects = (struct octo_effects){.items = calloc(items, sizeof(struct octo_effect)),
                                          .capacity = items,
                                          .bytes = malloc(bytes),
                                          .bytes_capacity = bytes,
                                          .machine = &machine};
    octo_assert(host->block != NULL && host->effects.items != NULL && host->effects.bytes != NULL);
    const enum octo_err err = octo_node_init(host->block, size, &host->config, &host->node);
    octo_assert(err == OCTO_ERR_OK);
    drive(host, now,
          &(struct octo_event){.kind = OCTO_EVENT_BOOT, .boot = {.seed = seed, .format = format}});
    return host;
}

static void message(struct host *host, uint64_t now, const uint8_t *bytes, uint32_t size)
{
    drive(host, now,
          &(struct octo_event){.kind = OCTO_EVENT_MESSAGE,
                               .message = {.bytes = bytes, .size = size}});
}

static void request(struct host *host, uint64_t now, uint64_t client, uint64_t sequence)
{
    uint8_t command[COMMAND_BYTES] = {(uint8_t)(client - 1)};

    drive(host, now,
          &(struct octo_event){.kind = OCTO_EVENT_REQUEST,
                               .request = {.client = client,
                                           .sequence = sequence,
                                           .command = command,
                                           .size = sizeof command}});
}

static uint64_t timer(struct host *host, uint64_t now)
{
    if (!host->halted && host->effects.deadline <= now)
        drive(host, now, &(struct octo_event){.kind = OCTO_EVENT_TIMER});
    return host->halted ? OCTO_NEVER : host->effects.deadline;
}

static void look(const struct host *host, struct host_state *state)
{
    struct octo_node_view view;

    octo_node_look(host->node, &view);
    *state = (struct host_state){.leads = view.role == OCTO_ROLE_LEADER,
                                 .applied = view.applied,
                                 .base = view.base,
                                 .digest = octo_node_digest(host->node, &machine)};
}

extern const struct host_calls host_calls;
const struct host_calls host_calls = {start, message, request, timer, look};
