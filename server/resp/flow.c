/* The way of a connection's commands: gathered, sent, answered in order.
 *
 * Calls for the machine are gathered until the bytes end, and then go as one request. A command
 * that is answered here waits until all before it have been.
 */
#include "server/resp/here.h"
#include "server/resp/reply.h"

#define HEADER OCTO_KV_CALLS_HEADER_BYTES

/* A SCAN can take a millisecond for a short reply, and a request is executed in one step. */
#define SCANS_MAX    64u
#define SCAN_WORK    (32u * 1024u)
/* ONCE ... EXEC adds nothing to a transaction, so it has space of its own after the longest one. */
#define ONCE_BYTES   128u
#define COMMAND_WORK 256u /* A command that needs no cluster costs this beside its bytes. */

/* Counts work that needs no cluster, or returns false and defers it. */
static bool work_take(struct octo_resp *client, uint64_t work)
{
    client->deferred = client->server->work >= client->limits.work_max;
    if (!client->deferred)
        client->server->work += COMMAND_WORK + work;
    return !client->deferred;
}

/* ---- Sending --------------------------------------------------------------------------------- */

static size_t call_end(const struct octo_resp *client, size_t from)
{
    const uint8_t *const bytes = client->command.bytes;
    size_t at = from + RESP_CALL_HEADER;

    for (uint32_t left = octo_get_u32(bytes + from + 1); left > 0; left--)
        at += 4 + octo_get_u32(bytes + at);
    return at;
}

static bool is_early(const struct octo_resp *client, const struct octo_kv_call_info *info)
{
    return octo_kv_call_version(info->call) >
           octo_max_u64(client->server->facts.machine_version, 1);
}

/* Only the cluster can tell whether an early call is allowed: this node may be behind, and a new
 * cluster answers reads before it has a version. Such a call therefore goes through the log, where
 * every release refuses it in the same way until the version has risen. */
static void batch_add(const struct octo_resp *client, struct resp_batch *batch,
                      const struct octo_kv_call_info *info, size_t end)
{
    octo_assert(end >= batch->to + RESP_CALL_HEADER);
    octo_assert(batch->calls < OCTO_KV_CALLS_MAX);
    batch->to = end;
    batch->calls++;
    batch->scans += info->call == OCTO_KV_CALL_SCAN;
    octo_assert(batch->scans <= SCANS_MAX);
    batch->early = batch->early || is_early(client, info);
    batch->reads = batch->reads && (info->flags & OCTO_KV_READ) != 0 && !batch->early;
    batch->spares = batch->spares && info->flags != 0;
}

void resp_flow_add(struct octo_resp *client, const struct octo_kv_call_info *info)
{
    batch_add(client, &client->gathered, info, client->command.size);
}

static struct resp_batch batch_none(size_t at)
{
    return (struct resp_batch){.from = at, .to = at, .reads = true, .spares = true};
}

/* What goes next of what is gathered: all of it or, when the disk is full, calls of one kind. */
static struct resp_batch batch_next(const struct octo_resp *client)
{
    const struct resp_batch *all = &client->gathered;
    struct resp_batch next = batch_none(all->from);

    while (next.calls < all->calls &&
           (client->calls_most == 0 || next.calls < client->calls_most)) {
        const struct octo_kv_call_info *info = octo_kv_call_of(client->command.bytes[next.to]);
        octo_assert(info != NULL);
        if (client->cut && next.calls > 0 && next.spares != (info->flags != 0))
            break;
        batch_add(client, &next, info, call_end(client, next.to));
    }
    octo_assert((next.calls == all->calls) == (next.to == all->to));
    return next;
}

/* The header of a command stands before its first call: over calls that have been answered. */
static void batch_send(struct octo_resp *client, struct resp_batch batch)
{
    uint8_t *header = client->command.bytes + batch.from - HEADER;

    octo_assert(client->flight == RESP_FLIGHT_NONE);
    octo_assert(batch.calls > 0);
    octo_assert(batch.from >= HEADER);
    octo_assert(batch.to <= client->command.size);
    header[0] = OCTO_KV_CALLS;
    header[1] = client->multi.executing ? OCTO_KV_CALLS_ALL : 0;
    octo_put_u16(header + 2, (uint16_t)batch.calls);
    client->sent = batch;
    client->flight = RESP_FLIGHT_READY;
}

bool octo_resp_take(struct octo_resp *client, struct octo_resp_request *request)
{
    const struct resp_batch *sent = &client->sent;

    if (client->flight != RESP_FLIGHT_READY || client->closing != OCTO_RESP_OPEN ||
        resp_client_held(client))
        return false;
    if (sent->reads && client->stale &&
        !work_take(client, sent->to - sent->from + (uint64_t)sent->scans * SCAN_WORK))
        return false;
    octo_assert(sent->from == client->gathered.from);
    octo_assert(!client->multi.queueing);
    octo_assert(!client->multi.executing || sent->calls == client->gathered.calls);
    client->flight = RESP_FLIGHT_TAKEN;
    client->requested = true;
    *request = (struct octo_resp_request){
        .command = client->command.bytes + sent->from - HEADER,
        .size = (uint32_t)(sent->to - sent->from + HEADER),
        .position = client->commands - (client->multi.executing ? 1 : client->gathered.calls),
        .reads = sent->reads,
        .frees = sent->spares && !sent->reads,
        .stale = sent->reads && client->stale,
    };
    if (client->remote.kind != RESP_REMOTE_NONE)
        resp_remote_request(client, request);
    return true;
}

/* ---- Gathering ------------------------------------------------------------------------------- */

/* Something is gathered that has to be answered first. */
static bool is_behind(const struct octo_resp *client)
{
    return client->gathered.calls > 0 && !client->multi.queueing;
}

/* A call for the machine; false if the request is full. */
static bool call_gather(struct octo_resp *client, const struct octo_kv_call_info *info)
{
    struct resp_batch *gathered = &client->gathered;
    const bool queueing = client->multi.queueing;
    const bool watches = info->call == OCTO_KV_CALL_WATCH;

    if (watches && queueing) {
        resp_put_error(client, "ERR WATCH inside MULTI is not allowed");
        return true;
    }
    /* The reply of WATCH is not passed on, and a refused call takes its whole request with it. */
    if (!queueing && (watches || is_early(client, info))) {
        if (is_behind(client))
            return false;
        client->alone = true;
        client->watch.pending = watches;
    }
    if (gathered->calls == (queueing ? OCTO_KV_CALLS_MAX : client->limits.calls_max) ||
        (info->call == OCTO_KV_CALL_SCAN && gathered->scans == SCANS_MAX)) {
        if (queueing) {
            resp_put_error(client, "TOOLARGE too many commands in one transaction");
            resp_multi_refused(client);
        }
        return queueing;
    }
    octo_assert(client->command.size <= client->limits.command_bytes_max);
    uint8_t *header = client->command.bytes + gathered->to;
    client->last = info->name;
    header[0] = info->call;
    octo_put_u32(header + 1, client->parser.arguments);
    resp_flow_add(client, info);
    if (queueing)
        resp_put_status(client, "QUEUED");
    return true;
}

/* Says why a call is not gathered. */
static void call_refuse(struct octo_resp *client, const struct octo_kv_call_info *info)
{
    if (!octo_kv_call_arity_ok(info, client->parser.arguments))
        resp_put_errorf(client, "ERR wrong number of arguments for '%s' command", info->name);
    else if (!client->known)
        resp_put_error(client, RESP_NOAUTH);
    else
        resp_put_errorf(client, "TOOLARGE %s is longer than the cluster takes: at most %u bytes",
                        client->multi.queueing ? "the transaction" : "the command",
                        client->limits.command_bytes_max);
    resp_multi_refused(client);
    if (info->call == OCTO_KV_CALL_WATCH && client->known && client->parser.too_large)
        resp_watch_failed(client);
}

bool resp_flow_command(struct octo_resp *client)
{
    const struct resp_parser *parser = &client->parser;
    const struct octo_kv_call_info *info =
        parser->name_size > RESP_NAME_MAX || client->server->own.machine || parser->http
            ? NULL
            : octo_kv_call_named(parser->name, parser->name_size);

    octo_assert(parser->too_large ||
                client->command.size >= client->gathered.to + RESP_CALL_HEADER);
    /* Each of these lasts only until its request is answered, and no command is read until then. */
    octo_assert(!client->multi.executing);
    octo_assert(!client->watch.pending);
    octo_assert(!client->alone);
    octo_assert(!client->cut);
    if (client->mute == RESP_MUTE_NEXT)
        client->mute = RESP_MUTE_THIS;
    if (info != NULL && client->known && !parser->too_large &&
        octo_kv_call_arity_ok(info, parser->arguments))
        return call_gather(client, info);
    if (is_behind(client))
        return false;
    if (client->remote.kind == RESP_REMOTE_NONE &&
        !work_take(client, client->command.size - client->gathered.to))
        return false;
    if (info != NULL)
        call_refuse(client, info);
    else
        resp_here(client);
    return true;
}

/* Behind a command: what it was is dropped, unless it was gathered. */
static void command_over(struct octo_resp *client)
{
    client->server->commands_total++;
    client->commands++;
    if (client->command.size > 0) /* The end of a transaction may have released the block. */
        client->command.size = client->gathered.to;
    resp_parser_next(&client->parser);
    if (client->mute == RESP_MUTE_THIS && !is_behind(client))
        client->mute = RESP_MUTE_NONE;
}

/* Room for the header of a request. */
static bool command_begin(struct octo_resp *client)
{
    if (client->command.size > 0)
        return true;
    if (!resp_block_reserve(&client->server->memory, &client->command, HEADER))
        return false;
    client->command.size = HEADER;
    client->gathered = batch_none(HEADER);
    return true;
}

static enum resp_parse command_parse(struct octo_resp *client, struct resp_piece *piece)
{
    struct resp_parser *parser = &client->parser;

    octo_assert(parser->stranger == !client->known);
    if (!command_begin(client))
        return RESP_PARSE_MEMORY;
    struct resp_target target = {
        .memory = &client->server->memory,
        .block = &client->command,
        .begin = client->gathered.to,
        .bytes_max =
            (size_t)client->limits.command_bytes_max + (client->multi.queueing ? ONCE_BYTES : 0),
        .alone = !is_behind(client),
    };
    const enum resp_parse parse = resp_parse(parser, &target, piece);

    if (parse == RESP_PARSE_COMMAND && client->command.size > client->limits.command_bytes_max &&
        !resp_word_is((struct octo_kv_argument){parser->name, parser->name_size}, "once"))
        resp_parser_drop(parser, &target);
    return parse;
}

static void protocol_error(struct octo_resp *client)
{
    resp_put_errorf(client, "ERR %s", client->parser.complaint);
    resp_client_close(client, OCTO_RESP_CLOSING_PROTOCOL);
}

void resp_flow_read(struct octo_resp *client, struct resp_piece *piece)
{
    bool more = true;

    octo_assert(client->flight == RESP_FLIGHT_NONE);
    resp_watch_settle(client, piece->left);
    while (more && client->flight == RESP_FLIGHT_NONE && client->closing == OCTO_RESP_OPEN) {
        switch (command_parse(client, piece)) {
        case RESP_PARSE_COMMAND:
            more = resp_flow_command(client);
            if (more)
                command_over(client);
            resp_watch_settle(client, piece->left);
            /* A transaction goes alone, and so does what is muted. */
            more = more && client->mute != RESP_MUTE_THIS && !client->multi.executing;
            more = more && client->remote.kind == RESP_REMOTE_NONE;
            more = more && !client->alone;
            break;
        case RESP_PARSE_ERROR:
            more = false;
            if (!is_behind(client))
                protocol_error(client);
            break;
        case RESP_PARSE_MEMORY:
            resp_client_close(client, OCTO_RESP_CLOSING_MEMORY);
            break;
        case RESP_PARSE_MORE:
        case RESP_PARSE_WAIT:
            more = false;
            break;
        }
    }
    if (client->flight == RESP_FLIGHT_NONE && is_behind(client))
        batch_send(client, client->gathered);
}

/* ---- Answers --------------------------------------------------------------------------------- */

const char *resp_outcome_text(enum octo_resp_outcome fate)
{
    switch (fate) {
#define FATE_CASE(name, value, text) \
    case OCTO_RESP_##name:           \
        return text;
        OCTO_RESP_OUTCOMES(FATE_CASE)
#undef FATE_CASE
    }
    return "ERR internal error";
}

/* One error for all calls that were sent. Returns how many that answers. */
static uint32_t refuse(struct octo_resp *client, const char *why)
{
    const uint32_t errors = client->multi.executing ? 1 : client->sent.calls;

    for (uint32_t i = 0; i < errors; i++)
        resp_put_error(client, why);
    return client->sent.calls;
}

/* The lost result also said how many calls were executed. The machine stops where the replies no
 * longer fit, so only the first call of a pipeline is certain. */
static uint32_t forgotten(struct octo_resp *client)
{
    resp_put_error(client, resp_outcome_text(OCTO_RESP_FORGOTTEN));
    for (uint32_t i = 1; i < client->sent.calls; i++)
        resp_put_error(client, resp_outcome_text(OCTO_RESP_UNKNOWN));
    return client->sent.calls;
}

static uint32_t no_sense(struct octo_resp *client)
{
    resp_put_error(client, "ERR the state machine's result is invalid");
    resp_client_close(client, OCTO_RESP_CLOSING_MACHINE);
    return client->sent.calls;
}

/* Passes on what the machine answered. Returns how many calls that answers. */
static uint32_t pass_on(struct octo_resp *client, const uint8_t *result, uint32_t size)
{
    struct octo_kv_replies replies;

    if (octo_kv_replies_read(result, size, &replies) != OCTO_ERR_OK)
        return no_sense(client);
    if (replies.status == OCTO_KV_MALFORMED && client->sent.early)
        return refuse(client, "ERR not executed: the cluster takes this command once every member "
                              "has been upgraded and the upgrade is in force");
    if (replies.status != OCTO_KV_OK)
        return refuse(client, "ERR the cluster does not execute this command");
    struct resp_piece piece = {replies.bytes, replies.size};
    if (client->watch.pending && replies.done == 1 && resp_watch_answered(client, piece))
        return 1;
    const bool all = client->multi.executing;
    const bool counted = all ? replies.done == 0 || replies.done == client->sent.calls
                             : replies.done > 0 && replies.done <= client->sent.calls;
    const bool good = counted && (all ? resp_multi_replies(client, &piece, replies.done)
                                      : resp_put_replies(client, &piece, replies.done));
    if (!good || piece.left > 0)
        return no_sense(client);
    return all ? client->sent.calls : replies.done;
}

/* The disk is full, and some of the calls would free space: from here on calls of one kind go
 * together, and the first are refused if they are not of that kind. Returns how many were. */
static uint32_t cut(struct octo_resp *client)
{
    client->cut = true;
    client->sent = batch_next(client);
    return client->sent.spares ? 0 : refuse(client, resp_outcome_text(OCTO_RESP_DISK_FULL));
}

static void gathered_skip(struct octo_resp *client, uint32_t calls)
{
    struct resp_batch *gathered = &client->gathered;

    octo_assert(calls <= gathered->calls);
    gathered->calls -= calls;
    if (gathered->calls == 0)
        gathered->from = gathered->to;
    for (; gathered->calls > 0 && calls > 0; calls--)
        gathered->from = call_end(client, gathered->from);
}

void resp_flow_clear(struct octo_resp *client)
{
    struct resp_block *command = &client->command;
    const size_t begun = command->size - client->gathered.to;

    octo_assert(client->flight == RESP_FLIGHT_NONE);
    octo_assert(command->size >= client->gathered.to);
    if (begun > 0) {
        memmove(command->bytes + HEADER, command->bytes + client->gathered.to, begun);
        command->size = HEADER + begun;
    } else {
        resp_block_empty(&client->server->memory, command);
    }
    client->gathered = batch_none(HEADER);
    client->cut = false;
    client->calls_most = 0;
    client->alone = false;
}

static void rest_read(struct octo_resp *client)
{
    struct resp_piece piece = resp_block_piece(&client->rest, client->rest_used);

    resp_flow_read(client, &piece);
    client->rest_used = client->rest.size - piece.left;
    if (piece.left == 0) {
        resp_block_empty(&client->server->memory, &client->rest);
        client->rest_used = 0;
    }
}

bool octo_resp_deferred(const struct octo_resp *client)
{
    return client->deferred && client->closing == OCTO_RESP_OPEN;
}

void octo_resp_resume(struct octo_resp *client)
{
    client->deferred = false;
    if (client->flight == RESP_FLIGHT_NONE)
        rest_read(client);
}

/* All that was gathered has been answered: on with what came meanwhile. */
static void go_on(struct octo_resp *client)
{
    if (client->watch.pending) /* It has ended without a revision. */
        resp_watch_failed(client);
    client->watch.pending = false;
    resp_flow_clear(client);
    resp_multi_over(client);
    if (client->mute == RESP_MUTE_THIS)
        client->mute = RESP_MUTE_NONE;
    rest_read(client);
}

void octo_resp_answer(struct octo_resp *client, enum octo_resp_outcome fate, const uint8_t *result,
                      uint32_t size)
{
    uint32_t answered = 0;

    octo_assert(client->flight == RESP_FLIGHT_TAKEN);
    client->flight = RESP_FLIGHT_NONE;
    if (client->closing != OCTO_RESP_OPEN)
        return;
    if (client->remote.kind != RESP_REMOTE_NONE && resp_remote_reply(client, fate, result, size))
        answered = client->sent.calls;
    else if (fate == OCTO_RESP_DONE)
        answered = pass_on(client, result, size);
    else if (fate == OCTO_RESP_DISK_FULL && !client->cut && !client->multi.executing)
        answered = cut(client);
    else if (fate == OCTO_RESP_FORGOTTEN && !client->multi.executing)
        answered = forgotten(client);
    else if (octo_resp_halves(fate) && !client->multi.executing && client->sent.calls > 1)
        client->calls_most = client->sent.calls / 2;
    else
        answered = refuse(client, resp_outcome_text(fate));
    client->remote = (struct resp_remote){.kind = RESP_REMOTE_NONE};
    gathered_skip(client, answered);
    if (client->gathered.calls > 0)
        batch_send(client, batch_next(client));
    else
        go_on(client);
}
