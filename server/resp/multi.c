/* MULTI, EXEC, DISCARD: what is queued goes to the machine as one command, all or nothing. Commands
 * that are answered here are kept apart, and answered where they stood. */
#include "server/resp/here.h"
#include "server/resp/reply.h"

#define ENTRY_HEADER 8u /* calls before it u32, size u32 */

void resp_multi(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    if (client->multi.queueing) {
        resp_put_error(client, "ERR MULTI calls can not be nested");
        return;
    }
    resp_put_ok(client);
    client->multi.queueing = true;
}

void resp_multi_over(struct octo_resp *client)
{
    struct resp_multi *multi = &client->multi;

    resp_block_empty(&client->server->memory, &multi->here);
    multi->here_count = 0;
    multi->queueing = false;
    multi->broken = false;
    multi->executing = false;
}

void resp_discard(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    if (!client->multi.queueing) {
        resp_put_error(client, "ERR DISCARD without MULTI");
        return;
    }
    resp_multi_over(client);
    resp_flow_clear(client);
    resp_put_ok(client);
}

void resp_exec(struct octo_resp *client, struct resp_words *words)
{
    struct resp_multi *multi = &client->multi;
    struct resp_piece none = {NULL, 0};

    (void)words;
    if (!multi->queueing) {
        resp_put_error(client, "ERR EXEC without MULTI");
    } else if (multi->broken) {
        resp_multi_over(client);
        resp_flow_clear(client);
        resp_put_error(client, "EXECABORT Transaction discarded because of previous errors.");
    } else if (client->gathered.calls > 0) {
        multi->queueing = false;
        multi->executing = true;
    } else {
        multi->queueing = false;
        const bool written = resp_multi_replies(client, &none, 0);
        octo_assert(written);
        resp_multi_over(client);
    }
}

void resp_multi_refused(struct octo_resp *client)
{
    client->multi.broken = client->multi.broken || client->multi.queueing;
}

void resp_multi_queue(struct octo_resp *client, uint32_t here)
{
    struct resp_block *kept = &client->multi.here;
    const size_t begin = client->gathered.to;
    const uint32_t size = (uint32_t)(client->command.size - begin);

    if (client->command.size + kept->size + ENTRY_HEADER > client->limits.command_bytes_max) {
        resp_put_error(client, "TOOLARGE the transaction is longer than the cluster takes");
        resp_multi_refused(client);
        return;
    }
    if (!resp_block_reserve(&client->server->memory, kept, ENTRY_HEADER + size)) {
        resp_client_close(client, OCTO_RESP_CLOSING_MEMORY);
        return;
    }
    uint8_t *entry = kept->bytes + kept->size;
    octo_put_u32(entry, client->gathered.calls);
    octo_put_u32(entry + 4, size);
    memcpy(entry + ENTRY_HEADER, client->command.bytes + begin, size);
    entry[ENTRY_HEADER] = (uint8_t)here;
    octo_put_u32(entry + ENTRY_HEADER + 1, client->parser.arguments);
    kept->size += ENTRY_HEADER + size;
    client->multi.here_count++;
    resp_put_status(client, "QUEUED");
}

bool resp_multi_replies(struct octo_resp *client, struct resp_piece *piece, uint32_t done)
{
    struct resp_piece kept = resp_block_piece(&client->multi.here, 0);
    uint32_t passed = 0;

    if (done == 0 && client->gathered.calls > 0)
        return resp_put_replies(client, piece, 1); /* an error for all of them */
    resp_put_array(client, (uint64_t)done + client->multi.here_count);
    while (kept.left > 0) {
        const uint32_t before = octo_get_u32(kept.at);
        const uint32_t size = octo_get_u32(kept.at + 4);
        const uint8_t *const command = kept.at + ENTRY_HEADER;
        if (!resp_put_replies(client, piece, before - passed))
            return false;
        passed = before;
        struct resp_words words = {command + RESP_CALL_HEADER, octo_get_u32(command + 1)};
        resp_here_at(*command)->run(client, &words);
        kept.at += ENTRY_HEADER + size;
        kept.left -= ENTRY_HEADER + size;
    }
    return resp_put_replies(client, piece, done - passed);
}
