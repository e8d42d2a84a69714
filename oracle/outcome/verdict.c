/* The comparison of what clients were told with the replay of the committed log. */
#include "oracle/outcome/state.h"

#include <stdarg.h>
#include <stdio.h>

void outcome_broken(struct octo_oracles *oracles, enum octo_property property, uint32_t number,
                    const char *format, ...)
{
    const struct outcome_command *command = outcome_command_at(oracles, number);
    const struct oracle_operation *operation = oracle_operation_at(oracles, number);
    char request[80] = "";
    char text[OCTO_WHY_BYTES];
    va_list arguments;

    if (command->route == ROUTE_LOG)
        (void)snprintf(request, sizeof request, ", command " SAY_SEQUENCE " of client " SAY_CLIENT,
                       operation->sequence, operation->client);
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    oracle_break(oracles, property,
                 "operation " SAY_OPERATION " (sent to " SAY_NODE " at event " SAY_EVENT "%s) %s",
                 command->sent.operation, command->sent.node, operation->invoked_event, request,
                 text);
}

/* ---- Log entries ----------------------------------------------------------------------------- */

uint32_t outcome_entry_command(const struct octo_oracles *oracles,
                               const struct oracle_committed *entry)
{
    const struct outcome_request *request =
        outcome_request_find(oracles->outcomes, entry->client, entry->sequence);

    if (request->session == 0 || request->hash != oracle_hash(entry->command, entry->size, 0))
        return OUTCOME_NONE;
    return request->first;
}

struct outcome_executed outcome_executed_begin(const struct octo_oracles *oracles, uint32_t first,
                                               const struct octo_buffer *result)
{
    const struct octo_outcome_command *sent = &outcome_command_at(oracles, first)->sent;
    struct outcome_executed executed = {.result = *result, .next = first, .left = 1};
    struct octo_kv_replies replies;

    if (sent->connection == 0)
        return executed;
    if (outcome_is_transaction(sent->bytes)) { /* An older version executes no newer command. */
        executed.left = result->size != 1 || result->bytes[0] != OCTO_KV_MALFORMED;
        return executed;
    }
    /* The state machine stops at the first command whose reply does not fit. */
    const enum octo_err err = octo_kv_replies_read(result->bytes, result->size, &replies);
    executed.left = err == OCTO_ERR_OK ? replies.done : 0;
    executed.splits = true;
    executed.at = result->bytes + OCTO_KV_REPLIES_AT;
    executed.end = result->bytes + result->size;
    return executed;
}

bool outcome_executed_next(const struct octo_oracles *oracles, struct outcome_executed *executed)
{
    uint32_t size = 0;

    if (executed->left == 0 || executed->next == OUTCOME_NONE)
        return false;
    executed->left--;
    executed->number = executed->next;
    executed->next = outcome_command_at(oracles, executed->number)->next;
    if (!executed->splits)
        return true;
    /* A malformed reply counts as an empty one, which no client was told. */
    (void)octo_reply_scan(executed->at, (uint32_t)(executed->end - executed->at), 3, &size);
    executed->result.bytes = executed->at - OCTO_KV_REPLIES_AT;
    executed->result.size = OCTO_KV_REPLIES_AT + size;
    executed->result.bytes[0] = OCTO_KV_OK;
    octo_put_u16(executed->result.bytes + 1, 1);
    /* A client is told only that WATCH has succeeded. Such a request holds no other command. */
    if (outcome_command_at(oracles, executed->number)->sent.bytes[OCTO_KV_CALLS_HEADER_BYTES] ==
            OCTO_KV_CALL_WATCH &&
        size > 0 && executed->at[0] == ':') {
        memcpy(executed->at, "+OK\r\n", 5);
        executed->result.size = OCTO_KV_REPLIES_AT + 5;
    }
    executed->at += size;
    return true;
}

/* ---- The end --------------------------------------------------------------------------------- */

static bool was_executed(const struct octo_oracles *oracles, uint32_t number)
{
    return oracle_operation_at(oracles, number)->outcome == ORACLE_RETURNED ||
           outcome_command_at(oracles, number)->forgotten;
}

static void effects_judge(struct octo_oracles *oracles, const struct outcome_replayed *replayed)
{
    for (uint32_t i = 0; i < oracles->operation_count && !oracles->stopped; i++) {
        const struct oracle_operation *operation = oracle_operation_at(oracles, i);
        if (was_executed(oracles, i) && operation->read == NULL && replayed->effects[i] == 0)
            outcome_broken(oracles, OCTO_PROPERTY_OUTCOME, i,
                           "was reported as executed at event " SAY_EVENT
                           ", but takes effect in none of the %" PRIu64 " committed entries",
                           operation->ended_event, oracles->committed_count);
    }
}

/* A write with an unknown outcome may take effect after a later read, but not after a later write.
 */
static void order_judge(struct octo_oracles *oracles, const struct outcome_replayed *replayed)
{
    for (uint32_t i = 1; i <= oracles->outcomes->connection_count; i++) {
        outcome_connection_at(oracles, i)->passed = 0;
        outcome_connection_at(oracles, i)->passed_in_log = 0;
    }
    for (uint32_t i = 0; i < replayed->count && !oracles->stopped; i++) {
        const uint32_t number = replayed->order[i];
        const uint32_t connection_number = outcome_command_at(oracles, number)->sent.connection;
        if (connection_number == 0)
            continue;
        struct outcome_connection *connection = outcome_connection_at(oracles, connection_number);
        const uint32_t passed =
            was_executed(oracles, number) ? connection->passed : connection->passed_in_log;
        if (number < passed)
            outcome_broken(oracles, OCTO_PROPERTY_OUTCOME, number,
                           "takes effect after operation " SAY_OPERATION
                           ", which follows it on its connection",
                           outcome_command_at(oracles, passed - 1)->sent.operation);
        connection->passed = (uint32_t)octo_max_u64(connection->passed, number + 1);
        if (replayed->effects[number] != 0)
            connection->passed_in_log = number + 1;
    }
}

void outcome_judge(struct octo_oracles *oracles, const struct outcome_replayed *replayed)
{
    effects_judge(oracles, replayed);
    if (replayed->different != OUTCOME_NONE && !oracles->stopped)
        outcome_broken(oracles, OCTO_PROPERTY_OUTCOME, replayed->different,
                       "was told another result at event " SAY_EVENT " than entry " SAY_ENTRY
                       " gives",
                       oracle_operation_at(oracles, replayed->different)->ended_event,
                       replayed->effects[replayed->different]);
    order_judge(oracles, replayed);
}
