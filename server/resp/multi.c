/* MULTI, EXEC, DISCARD: what is queued goes to the machine as one command, all or nothing. Commands
 * that are answered here are kept apart, and answered where they stood. */
#include "server/resp/here.h"
#include "server/resp/reply.h"

#define ENTRY_HEADER 8u /* calls before it u32, size u32 */

/* EXEC runs all of its local commands in one step. It refuses those that follow this much work. */
#define EXEC_WORK_MAX (4u << 20)

void resp_multi(struct octo_resp *client, struct resp_words *words)
{
    (void)words;
    if (client->multi.queueing) {
        resp_put_error(client, "ERR MULTI calls can not be nested");
        return;
    }
    octo_assert(!client->multi.broken);
    octo_assert(!client->multi.guarded);
    octo_assert(client->multi.here_count == 0);
    resp_put_ok(client);
    client->multi.queueing = true;
    resp_watch_guard(client);
}

void resp_multi_over(struct octo_resp *client)
{
    struct resp_multi *multi = &client->multi;

    resp_block_empty(&client->server->memory, &multi->here);
    if (multi->queueing || multi->executing)
        resp_watch_clear(client);
    multi->here_count = 0;
    multi->guarded = false;
    multi->queueing = false;
    multi->broken = false;
    multi->executing = false;
}

void resp_multi_abort(struct octo_resp *client, const char *error)
{
    resp_multi_over(client);
    resp_flow_clear(client);
    resp_watch_clear(client); /* As in Redis, a malformed EXEC does so even without MULTI. */
    if (error != NULL)
        resp_put_error(client, error);
    else
        resp_put_null_array(client);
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
        resp_multi_abort(client, "EXECABORT Transaction discarded because of previous errors.");
    } else if (client->watch.failed) {
        /* A client that also watches keys expects a null, and tries again. */
        resp_multi_abort(client, multi->guarded && client->remote.session == 0
                                     ? NULL
                                     : "EXECABORT Transaction discarded because WATCH failed.");
    } else if (client->gathered.calls > 0) {
        octo_assert(multi->guarded == (client->watch.keys > 0));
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

bool resp_multi_forbids(struct octo_resp *client, const char *name)
{
    if (!client->multi.queueing)
        return false;
    resp_put_errorf(client, "ERR %s inside MULTI is not allowed", name);
    resp_multi_refused(client);
    return true;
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
    octo_assert(client->multi.queueing);
    octo_assert(size >= RESP_CALL_HEADER);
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

static bool piece_skip(struct resp_piece *piece, const char *reply)
{
    const size_t size = strlen(reply);

    if (piece->left < size || memcmp(piece->at, reply, size) != 0)
        return false;
    piece->at += size;
    piece->left -= size;
    return true;
}

bool resp_multi_replies(struct octo_resp *client, struct resp_piece *piece, uint32_t done)
{
    struct resp_piece kept = resp_block_piece(&client->multi.here, 0);
    uint32_t passed = client->multi.guarded;
    uint64_t work = 0;

    if (done == 0 && passed > 0 && piece_skip(piece, "_\r\n")) {
        resp_put_null_array(client);
        return true;
    }
    if (done == 0 && client->gathered.calls > 0)
        return resp_put_replies(client, piece, 1); /* an error for all of them */
    if (passed > 0 && !piece_skip(piece, "+OK\r\n"))
        return false;
    octo_assert(done == client->gathered.calls);
    octo_assert(passed <= done);
    octo_assert((kept.left == 0) == (client->multi.here_count == 0));
    resp_put_array(client, (uint64_t)done - passed + client->multi.here_count);
    while (kept.left > 0) {
        octo_assert(kept.left >= ENTRY_HEADER + RESP_CALL_HEADER);
        const uint32_t before = octo_get_u32(kept.at);
        const uint32_t size = octo_get_u32(kept.at + 4);
        const uint8_t *const command = kept.at + ENTRY_HEADER;
        octo_assert(size <= kept.left - ENTRY_HEADER);
        octo_assert(passed <= before);
        octo_assert(before <= done);
        if (!resp_put_replies(client, piece, before - passed))
            return false;
        passed = before;
        struct resp_words words = {command + RESP_CALL_HEADER, octo_get_u32(command + 1)};
        const uint64_t work_before = client->server->work;
        if (work < EXEC_WORK_MAX + (uint64_t)client->limits.command_bytes_max)
            resp_here_at(*command)->run(client, &words);
        else
            resp_put_error(client, "TOOLARGE the transaction asks for too many reports");
        work += client->server->work - work_before;
        kept.at += ENTRY_HEADER + size;
        kept.left -= ENTRY_HEADER + size;
    }
    return resp_put_replies(client, piece, done - passed);
}
