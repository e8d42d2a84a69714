/* The commands of clients, and the requests into which servers pack them. */
#include "oracle/outcome/state.h"

#define HEADER OCTO_KV_CALLS_HEADER_BYTES

/* ---- The table of requests ------------------------------------------------------------------- */

struct outcome_request *outcome_request_find(const struct oracle_outcomes *outcomes,
                                             octo_client_id session, uint64_t sequence)
{
    const uint32_t mask = outcomes->request_capacity - 1;
    uint32_t at = (uint32_t)octo_mix(session ^ octo_mix(sequence)) & mask;

    while (outcomes->requests[at].session != 0 && (outcomes->requests[at].session != session ||
                                                   outcomes->requests[at].sequence != sequence))
        at = (at + 1) & mask;
    return &outcomes->requests[at];
}

static bool requests_resize(struct octo_oracles *oracles, uint32_t capacity)
{
    struct oracle_outcomes *outcomes = oracles->outcomes;
    const struct outcome_request *old = outcomes->requests;
    const uint32_t old_capacity = outcomes->request_capacity;
    struct outcome_request *requests = octo_arena_alloc(oracles->arena, capacity * sizeof *old);

    if (requests == NULL)
        return false;
    memset(requests, 0, capacity * sizeof *old);
    outcomes->requests = requests;
    outcomes->request_capacity = capacity;
    for (uint32_t i = 0; i < old_capacity; i++) {
        if (old[i].session != 0)
            *outcome_request_find(outcomes, old[i].session, old[i].sequence) = old[i];
    }
    return true;
}

static void request_add(struct octo_oracles *oracles, const struct outcome_request *request)
{
    struct oracle_outcomes *outcomes = oracles->outcomes;

    *outcome_request_find(outcomes, request->session, request->sequence) = *request;
    outcomes->request_count++;
    if (outcomes->request_count > outcomes->request_capacity / 4 * 3 &&
        !requests_resize(oracles, 2 * outcomes->request_capacity))
        oracle_memory_full(oracles);
}

bool octo_outcome_enable(struct octo_oracles *oracles, bool redis)
{
    const uint32_t expected = oracles->config.operations_max;
    struct oracle_outcomes *outcomes = octo_arena_alloc(oracles->arena, sizeof *outcomes);

    octo_assert(oracles->operation_count == 0);
    if (outcomes == NULL)
        return false;
    *outcomes = (struct oracle_outcomes){.redis = redis};
    oracles->outcomes = outcomes;
    return oracle_table_init(oracles, &outcomes->commands, sizeof(struct outcome_command),
                             expected) &&
           oracle_table_init(oracles, &outcomes->connections, sizeof(struct outcome_connection),
                             expected) &&
           oracle_table_init(oracles, &outcomes->queries, sizeof(struct outcome_query), expected) &&
           requests_resize(oracles, 1024);
}

/* ---- Clients --------------------------------------------------------------------------------- */

uint32_t octo_outcome_connection(struct octo_oracles *oracles)
{
    struct oracle_outcomes *outcomes = oracles->outcomes;
    const uint32_t number = outcomes->connection_count + 1;

    if (oracles->stopped || !oracle_table_reserve(oracles, &outcomes->connections, number))
        return number;
    outcomes->connection_count = number;
    *outcome_connection_at(oracles, number) =
        (struct outcome_connection){.current = OUTCOME_NONE, .last = OUTCOME_NONE};
    return number;
}

static void connection_append(struct octo_oracles *oracles, struct outcome_connection *connection,
                              uint32_t number)
{
    outcome_command_at(oracles, number)->previous = connection->last;
    if (connection->last == OUTCOME_NONE)
        connection->current = number;
    else
        outcome_command_at(oracles, connection->last)->next = number;
    connection->last = number;
}

uint32_t octo_outcome_sent(struct octo_oracles *oracles, uint64_t event,
                           const struct octo_outcome_command *command)
{
    struct oracle_outcomes *outcomes = oracles->outcomes;
    const uint32_t number = oracles->operation_count;

    /* A write gets its session and sequence number when a server sends it. */
    (void)octo_oracles_invoke(oracles, number, event, command->client, command->operation,
                              command->bytes, command->size);
    if (oracles->stopped || !oracle_table_reserve(oracles, &outcomes->commands, number + 1ull))
        return number;
    struct outcome_command *made = outcome_command_at(oracles, number);
    *made = (struct outcome_command){
        .sent = *command,
        .next = OUTCOME_NONE,
        .queries_before = outcomes->query_count,
        .least_index = oracles->committed_count,
    };
    made->sent.bytes = oracle_keep(oracles, command->bytes, command->size);
    if (outcomes->redis && made->sent.bytes != NULL)
        outcome_watch_sent(outcomes, &made->sent);
    if (command->connection != 0)
        connection_append(oracles, outcome_connection_at(oracles, command->connection), number);
    return number;
}

void octo_outcome_told(struct octo_oracles *oracles, uint64_t event, uint32_t number,
                       enum octo_outcome_kind kind, const uint8_t *result, uint32_t size)
{
    if (oracles->stopped)
        return;
    struct outcome_command *command = outcome_command_at(oracles, number);

    switch (kind) {
    case OCTO_OUTCOME_ANSWERED:
        (void)octo_oracles_returned(oracles, number, event, result, size);
        /* The rest of a request that was executed in part may be read stale, without an attempt. */
        if (command->sent.reads && (command->route != ROUTE_LOG || command->sent.stale))
            outcome_read_explain(oracles, number, result, size);
        break;
    case OCTO_OUTCOME_FORGOTTEN:
        command->forgotten = true;
        oracle_operation_at(oracles, number)->ended_event = event;
        break;
    case OCTO_OUTCOME_REFUSED:
        (void)octo_oracles_failed(oracles, number, event);
        break;
    }
}

/* ---- Servers --------------------------------------------------------------------------------- */

/* Returns the command at the position of a request, or NONE. Requests never go back. */
static uint32_t first_find(const struct octo_oracles *oracles,
                           const struct octo_outcome_attempt *attempt)
{
    if (attempt->connection == 0)
        return attempt->number;
    struct outcome_connection *connection = outcome_connection_at(oracles, attempt->connection);

    for (uint32_t at = connection->current; at != OUTCOME_NONE;
         at = outcome_command_at(oracles, at)->next) {
        if (outcome_command_at(oracles, at)->sent.position == attempt->position) {
            connection->current = at;
            return at;
        }
    }
    return OUTCOME_NONE;
}

/* Returns how many pipelined Redis commands the request holds, or 0 if it holds anything else. */
static uint32_t pipeline_match(const struct octo_oracles *oracles, uint32_t number,
                               const struct octo_outcome_attempt *attempt)
{
    uint32_t count = 0;

    if (attempt->size <= HEADER || attempt->bytes[0] != OCTO_KV_CALLS || attempt->bytes[1] != 0)
        return 0;
    for (uint32_t at = HEADER; at < attempt->size; count++) {
        if (number == OUTCOME_NONE)
            return 0;
        const struct outcome_command *command = outcome_command_at(oracles, number);
        const uint32_t size = command->sent.size - HEADER;
        if (command->sent.position != attempt->position + count ||
            outcome_is_transaction(command->sent.bytes) || size > attempt->size - at ||
            memcmp(attempt->bytes + at, command->sent.bytes + HEADER, size) != 0)
            return 0;
        at += size;
        number = command->next;
    }
    return count == octo_get_u16(attempt->bytes + 2) ? count : 0;
}

/* Returns how many commands the request holds, or 0 if the client has not sent its bytes. */
static uint32_t request_match(const struct octo_oracles *oracles, uint32_t first,
                              const struct octo_outcome_attempt *attempt)
{
    const struct octo_outcome_command *sent = &outcome_command_at(oracles, first)->sent;

    if (sent->connection != 0 && !outcome_is_transaction(sent->bytes))
        return pipeline_match(oracles, first, attempt);
    if (sent->guarded)
        return outcome_watch_matches(sent, attempt->bytes, attempt->size);
    if (sent->connection == 0 && attempt->session == 0)
        return 1; /* The server may put a prefix before a read. Its query is checked instead. */
    return sent->size == attempt->size && memcmp(sent->bytes, attempt->bytes, sent->size) == 0;
}

static void read_attempted(struct octo_oracles *oracles, uint32_t number, uint32_t count)
{
    for (; count > 0; count--) {
        struct outcome_command *command = outcome_command_at(oracles, number);
        if (!command->sent.reads)
            outcome_broken(oracles, OCTO_PROPERTY_OUTCOME, number,
                           ABOUT_READ "is a write, but sent as a read");
        /* The earlier commands of the connection have ended, so the read must see them. The answer
         * may come from any attempt, so later attempts do not raise the index. */
        if (command->route != ROUTE_QUERY)
            command->least_index = oracles->committed_count;
        command->route = ROUTE_QUERY;
        number = command->next;
    }
}

static void write_attempted(struct octo_oracles *oracles, uint32_t first, uint32_t count,
                            const struct octo_outcome_attempt *attempt)
{
    const struct outcome_request *known =
        outcome_request_find(oracles->outcomes, attempt->session, attempt->sequence);
    struct outcome_request request = {
        .session = attempt->session,
        .sequence = attempt->sequence,
        .hash = oracle_hash(attempt->bytes, attempt->size, 0),
        .first = first,
        .frees = true,
    };

    if (known->session != 0 && (known->first != first || known->hash != request.hash))
        outcome_broken(oracles, OCTO_PROPERTY_OUTCOME, first,
                       "is sent as command " SAY_SEQUENCE " of client " SAY_CLIENT
                       ", which was operation " SAY_OPERATION " before",
                       attempt->sequence, attempt->session,
                       outcome_command_at(oracles, known->first)->sent.operation);
    if (known->session != 0)
        return;
    for (uint32_t number = first; count > 0; count--) {
        struct outcome_command *command = outcome_command_at(oracles, number);
        struct oracle_operation *operation = oracle_operation_at(oracles, number);
        operation->client = attempt->session;
        operation->sequence = attempt->sequence;
        command->route = ROUTE_LOG;
        request.frees = request.frees && command->sent.frees;
        number = command->next;
    }
    request_add(oracles, &request);
}

void octo_outcome_attempted(struct octo_oracles *oracles, uint64_t event,
                            const struct octo_outcome_attempt *attempt)
{
    if (oracles->stopped)
        return;
    oracles->event = event;
    const uint32_t first = first_find(oracles, attempt);
    if (first == OUTCOME_NONE) {
        oracle_break(oracles, OCTO_PROPERTY_OUTCOME,
                     "a server sends command %u of connection %u to the leader, which must not be "
                     "executed or is out of order",
                     attempt->position, attempt->connection);
        return;
    }
    const uint32_t count = request_match(oracles, first, attempt);
    if (count == 0)
        outcome_broken(oracles, OCTO_PROPERTY_OUTCOME, first,
                       "begins a request that differs from what the client has sent");
    else if (attempt->session == 0)
        read_attempted(oracles, first, count);
    else
        write_attempted(oracles, first, count, attempt);
}

void octo_outcome_proposed(struct octo_oracles *oracles, uint64_t event, octo_node_id node,
                           const struct octo_event *request)
{
    if (oracles->stopped)
        return;
    const struct outcome_request *known =
        outcome_request_find(oracles->outcomes, request->request.client, request->request.sequence);

    oracles->event = event;
    if (known->session == 0)
        oracle_break(oracles, OCTO_PROPERTY_OUTCOME,
                     SAY_NODE " proposes command " SAY_SEQUENCE " of client " SAY_CLIENT
                              ", which no server has sent",
                     node, request->request.sequence, request->request.client);
    else if (known->hash != oracle_hash(request->request.command, request->request.size, 0))
        outcome_broken(oracles, OCTO_PROPERTY_OUTCOME, known->first,
                       "reaches the kernel of " SAY_NODE " with other bytes", node);
    else if (known->frees != request->request.frees)
        outcome_broken(oracles, OCTO_PROPERTY_OUTCOME, known->first,
                       known->frees ? ABOUT_DISK "only frees space, but " SAY_NODE
                                                 " would refuse it on a full disk"
                                    : ABOUT_DISK "needs space, but " SAY_NODE
                                                 " lets it use the reserve of a full disk",
                       node);
}
