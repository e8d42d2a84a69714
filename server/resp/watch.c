/* WATCH and UNWATCH. The state machine gives each WATCH a revision, which the connection keeps with
 * the keys. The next transaction begins with a call that verifies them (kernel/kv_calls.h), so the
 * check and the writes are one log entry, whichever node leads by then. */
#include "server/resp/here.h"
#include "server/resp/reply.h"

#define PAIR_EXTRA_BYTES (2u * 4u + OCTO_KV_REVISION_BYTES) /* A pair has these beside its key. */

void resp_watch_clear(struct octo_resp *client)
{
    resp_block_empty(&client->server->memory, &client->watch.pairs);
    client->watch.keys = 0;
    client->watch.failed = false;
}

void resp_watch_failed(struct octo_resp *client)
{
    client->watch.failed = true;
    client->watch.told = client->mute == RESP_MUTE_NONE;
}

/* A client that has sent more without waiting may not know of the error, so its next transaction is
 * aborted. One that has waited knows. But its library sends no UNWATCH unless an earlier WATCH has
 * succeeded, and the next transaction could be its own or that of the pool's next user. Only the
 * end of the connection is right for both. */
void resp_watch_settle(struct octo_resp *client, size_t unread)
{
    struct resp_block *output = &client->output;
    const bool waited = client->watch.told && unread == 0;

    client->watch.told = false;
    if (!waited || client->watch.keys > 0 || client->multi.queueing ||
        client->closing != OCTO_RESP_OPEN)
        return;
    resp_client_close(client, OCTO_RESP_CLOSING_WATCH);
    if (!resp_client_uses(client, "jedis"))
        return;
    octo_assert(output->size > 0);
    /* Jedis's pool drops a connection only if it breaks during a command, so withhold the error. */
    do
        output->size--;
    while (output->size > 0 && output->bytes[output->size - 1] != '\n');
}

void resp_unwatch(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    resp_watch_clear(client);
    resp_put_ok(client);
}

/* Returns false if the pairs would not fit in a transaction. */
static bool pairs_append(struct octo_resp *client, uint64_t revision)
{
    struct resp_watch *watch = &client->watch;
    const uint8_t *call = client->command.bytes + client->sent.from;
    struct resp_words words = {call + RESP_CALL_HEADER, octo_get_u32(call + 1)};
    const size_t more = client->sent.to - client->sent.from - RESP_CALL_HEADER +
                        (size_t)words.left * (PAIR_EXTRA_BYTES - 4);

    octo_assert(client->sent.calls == 1);
    octo_assert(call[0] == OCTO_KV_CALL_WATCH);
    if (OCTO_KV_CALLS_HEADER_BYTES + RESP_CALL_HEADER + watch->pairs.size + more >
            client->limits.command_bytes_max ||
        watch->keys + words.left > OCTO_KV_ARGUMENTS_MAX / 2)
        return false;
    if (!resp_block_reserve(&client->server->memory, &watch->pairs, more)) {
        resp_client_close(client, OCTO_RESP_CLOSING_MEMORY);
        return false;
    }
    for (; words.left > 0; watch->keys++) {
        const struct octo_kv_argument key = resp_words_next(&words);
        uint8_t *pair = watch->pairs.bytes + watch->pairs.size;
        octo_assert(key.size + PAIR_EXTRA_BYTES <= watch->pairs.capacity - watch->pairs.size);
        memcpy(pair, key.bytes - 4, 4 + key.size);
        octo_put_u32(pair + 4 + key.size, OCTO_KV_REVISION_BYTES);
        octo_put_u64(pair + 8 + key.size, revision);
        watch->pairs.size += key.size + PAIR_EXTRA_BYTES;
    }
    return true;
}

bool resp_watch_answered(struct octo_resp *client, struct resp_piece reply)
{
    int64_t revision = 0;

    if (reply.left < 4 || reply.at[0] != ':' ||
        !resp_integer(reply.at + 1, reply.left - 3, &revision))
        return false;
    client->watch.pending = !pairs_append(client, (uint64_t)revision);
    if (client->watch.pending)
        resp_put_error(client, "TOOLARGE the watched keys are longer than a transaction may be");
    else
        resp_put_ok(client);
    return true;
}

void resp_watch_guard(struct octo_resp *client)
{
    const struct resp_watch *watch = &client->watch;
    struct resp_block *command = &client->command;

    octo_assert((watch->keys == 0) == (watch->pairs.size == 0));
    if (watch->keys == 0)
        return;
    command->size = client->gathered.to;
    if (!resp_block_reserve(&client->server->memory, command,
                            RESP_CALL_HEADER + watch->pairs.size)) {
        resp_client_close(client, OCTO_RESP_CLOSING_MEMORY);
        return;
    }
    uint8_t *call = command->bytes + command->size;
    call[0] = OCTO_KV_CALL_WATCH;
    octo_put_u32(call + 1, 2 * watch->keys);
    memcpy(call + RESP_CALL_HEADER, watch->pairs.bytes, watch->pairs.size);
    command->size += RESP_CALL_HEADER + watch->pairs.size;
    resp_flow_add(client, octo_kv_call_of(OCTO_KV_CALL_WATCH));
    client->multi.guarded = true;
}
