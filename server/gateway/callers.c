/* The client half of the gateway, which sends one request per connection to the current leader.
 *
 * Each attempt has the same session and sequence number, so the cluster executes a command once,
 * however many attempts arrive. An unanswered attempt leaves the outcome indeterminate (`doubt`). A
 * later refusal does not resolve that. Only an answer does, which may also come from the session's
 * record. */
#include "server/gateway/state.h"

#define PAUSE_MIN_NS (5 * OCTO_MS)
#define PAUSE_MAX_NS (100 * OCTO_MS)
#define HOPS_MAX     2u /* hints followed without a pause; two nodes may name each other */

#define LATE_REFUSALS 2u /* A tick that is late reports only this many refusals early. */

static uint64_t id_of(const struct octo_gateway *gateway, const struct caller *caller)
{
    return (uint64_t)caller->generation << 32 | (uint64_t)(caller - gateway->callers);
}

/* Returns a free caller, or 0. One that was used before keeps its generation. The first generation
 * is random, because the leader may still answer the requests of this node's previous process. */
static uint32_t caller_take(struct octo_gateway *gateway, enum caller_list list)
{
    const uint32_t touched = gateway->callers_in.touched;
    const uint32_t number = lists_take(&gateway->callers_in, list);

    if (number > touched)
        gateway->callers[number] = (struct caller){
            .phase = PHASE_NONE, .generation = (uint32_t)octo_mix(gateway->options.seed)};
    return number;
}

/* The client holds the session of this request, so the gateway neither replaces nor closes it. */
static bool is_foreign(const struct caller *caller)
{
    return caller->request.opens || caller->request.session != 0;
}

static struct ask ask_of(const struct octo_gateway *gateway, const struct caller *caller,
                         octo_time_ns now)
{
    const octo_time_ns left = caller->deadline > now ? caller->deadline - now : 0;
    struct ask ask = {.attempt = caller->attempt,
                      .id = id_of(gateway, caller),
                      .patience_ms = (uint32_t)(left / OCTO_MS) + 1};

    switch (caller->phase) {
    case PHASE_NONE:
        octo_assert(false);
        break;
    case PHASE_OPENING:
        ask.kind = ASK_OPEN;
        ask.session = caller->token;
        break;
    case PHASE_ASKING:
        ask.kind = caller->request.reads ? ASK_READ : ASK_COMMAND;
        ask.frees = caller->request.frees && !caller->request.reads;
        ask.session = caller->request.reads ? 0 : caller->session;
        ask.sequence = caller->request.reads ? 0 : caller->sequence;
        ask.command = caller->request.command;
        ask.size = caller->request.size;
        break;
    case PHASE_CLOSING:
        ask.kind = ASK_CLOSE;
        ask.session = caller->session;
        break;
    }
    if (caller->request.session != 0) {
        ask.session = caller->request.session;
        ask.sequence = caller->request.sequence;
    }
    return ask;
}

/* ---- Attempts -------------------------------------------------------------------------------- */

static void pause(struct caller *caller, octo_time_ns now)
{
    octo_assert(caller->pause >= PAUSE_MIN_NS);
    caller->asked = false;
    caller->hops = 0;
    caller->again = now + caller->pause;
    caller->pause = octo_min_u64(2 * caller->pause, PAUSE_MAX_NS);
}

static bool ask_send(struct octo_gateway *gateway, octo_node_id to, const struct ask *ask)
{
    octo_assert(ask->size <= gateway->frame_bytes - ASK_HEADER_BYTES);
    ask_encode(ask, gateway->frame);
    if (ask->size > 0)
        memcpy(gateway->frame + ASK_HEADER_BYTES, ask->command, ask->size);
    return gateway->host.send(gateway->host.context, to, gateway->frame,
                              ASK_HEADER_BYTES + ask->size);
}

static void attempt(struct octo_gateway *gateway, octo_time_ns now, struct caller *caller,
                    octo_node_id to)
{
    octo_assert(lists_in(&gateway->callers_in, (uint32_t)(caller - gateway->callers)) ==
                CALLERS_BUSY);
    octo_assert(!caller->asked);
    octo_assert(caller->hops <= HOPS_MAX);
    /* The bytes of a command belong to its connection. */
    octo_assert(caller->phase != PHASE_ASKING || caller->connection != NULL);
    caller->attempt++;
    if (to == 0) {
        pause(caller, now);
        return;
    }
    const struct ask ask = ask_of(gateway, caller, now);

    octo_assert((ask.session == 0) == (ask.kind == ASK_READ));
    octo_assert(ask.kind != ASK_COMMAND || ask.sequence != 0);
    octo_assert(ask.kind != ASK_COMMAND || caller->admitted);
    if (gateway->host.attempted != NULL && caller->connection != NULL)
        gateway->host.attempted(gateway->host.context, caller->connection,
                                &(struct octo_gateway_attempt){ask.command, ask.size, ask.session,
                                                               ask.sequence,
                                                               caller->request.frees});
    gateway->counts.attempts++;
    caller->asked = true;
    caller->node = to;
    caller->again = now + gateway->options.attempt_ns;
    if (to == gateway->options.node_id)
        inbound_request(gateway, now, to, &ask); /* may refuse the request at once */
    else if (!ask_send(gateway, to, &ask))
        pause(caller, now);
}

/* An attempt ends without an answer. */
static void give_up(struct caller *caller)
{
    caller->doubt = caller->doubt || caller->asked;
    caller->asked = false;
}

/* A token is neither 0 nor the ID of a session, which has the highest bit set. */
static uint64_t token_make(struct octo_gateway *gateway, bool frees)
{
    const uint64_t random = octo_mix(gateway->options.seed + ++gateway->tokens) >> 3;

    return random << 2 | 2 | (frees ? 0 : TOKEN_NEEDS_SPACE);
}

static void phase_begin(struct octo_gateway *gateway, octo_time_ns now, struct caller *caller,
                        enum caller_phase phase)
{
    caller->phase = phase;
    caller->generation++;
    caller->attempt = 0;
    caller->hops = 0;
    caller->asked = false;
    caller->doubt = false;
    caller->pause = PAUSE_MIN_NS;
    if (phase == PHASE_OPENING)
        caller->token = token_make(gateway, caller->request.frees);
    if (phase == PHASE_ASKING && !caller->request.reads)
        caller->sequence++;
    if (phase != PHASE_CLOSING && !admission_enter(gateway, now, caller))
        return;
    const bool here = phase == PHASE_ASKING && caller->request.reads && gateway->options.reads_here;
    attempt(gateway, now, caller, here ? gateway->options.node_id : gateway->leader);
}

/* Sends the waiting requests, as far as the windows allow. A session may have expired while its
 * caller was being refused. It is replaced first, or the command would be sent twice. */
static void waiting_send(struct octo_gateway *gateway, octo_time_ns now)
{
    struct caller *caller;

    while ((caller = admission_next(gateway, now)) != NULL) {
        if (caller->session == 0 || caller->request.reads || is_foreign(caller) ||
            now - caller->session_at <= gateway->options.session_timeout_ns ||
            gateway->options.session_timeout_ns == 0) {
            attempt(gateway, now, caller, gateway->leader);
            continue;
        }
        caller->session = 0;
        phase_begin(gateway, now, caller, PHASE_OPENING);
    }
}

/* ---- Ends ------------------------------------------------------------------------------------ */

/* Drops the current phase's request from the local server side, because the command's bytes are
 * about to be freed. */
static void inbound_clear(struct octo_gateway *gateway, const struct caller *caller)
{
    const struct ask ask = ask_of(gateway, caller, 0);

    inbound_forget(gateway, &ask);
}

static void caller_free(struct octo_gateway *gateway, struct caller *caller)
{
    octo_assert(caller->connection == NULL);
    octo_assert(!caller->admitted);
    caller->phase = PHASE_NONE;
    caller->session = 0;
    lists_move(&gateway->callers_in, (uint32_t)(caller - gateway->callers), LIST_FREE);
}

static void finish(struct octo_gateway *gateway, struct caller *caller, enum octo_fate fate,
                   const struct answer *answer)
{
    void *connection = caller->connection;

    admission_leave(gateway, 0, caller, ENDING_OTHER, 0);
    inbound_clear(gateway, caller);
    if (connection == NULL) { /* detached: the request was only to close a session */
        caller_free(gateway, caller);
        return;
    }
    caller->phase = PHASE_NONE;
    caller->request.command = NULL;
    lists_move(&gateway->callers_in, (uint32_t)(caller - gateway->callers), CALLERS_QUIET);
    octo_assert(gateway->counts.busy > 0);
    gateway->counts.busy--;
    gateway->counts.fates_unknown += fate == OCTO_FATE_UNKNOWN;
    const bool told = fate == OCTO_FATE_DONE && answer != NULL;
    gateway->host.done(gateway->host.context, connection, fate, told ? answer->result : NULL,
                       told ? answer->size : 0);
}

/* Ends a request that has timed out, or that no retry can help. */
static void fail(struct octo_gateway *gateway, struct caller *caller, enum octo_fate fate)
{
    const bool writes = caller->phase != PHASE_OPENING && !caller->request.reads;

    give_up(caller);
    finish(gateway, caller, writes && caller->doubt ? OCTO_FATE_UNKNOWN : fate, NULL);
}

/* ---- Answers --------------------------------------------------------------------------------- */

static void answered(struct octo_gateway *gateway, octo_time_ns now, struct caller *caller,
                     const struct answer *answer)
{
    if (!caller->request.reads && !is_foreign(caller))
        caller->session_at = now;
    if (caller->phase != PHASE_OPENING) {
        admission_leave(gateway, now, caller, ENDING_ANSWERED, answer->size);
        gateway->counts.sessions_closed += caller->phase == PHASE_CLOSING;
        finish(gateway, caller, OCTO_FATE_DONE, answer);
        return;
    }
    gateway->counts.sessions_opened++;
    if (caller->request.opens) {
        uint8_t id[8];
        octo_put_u64(id, answer->session);
        finish(gateway, caller, OCTO_FATE_DONE, &(struct answer){.result = id, .size = sizeof id});
        return;
    }
    octo_assert(caller->session == 0);
    caller->session = answer->session;
    caller->sequence = 0;
    phase_begin(gateway, now, caller, caller->connection == NULL ? PHASE_CLOSING : PHASE_ASKING);
}

/* The session was closed or has expired. This attempt was not applied, so the command can be
 * retried in a new session, unless an earlier attempt may have been applied. */
static void session_gone(struct octo_gateway *gateway, octo_time_ns now, struct caller *caller)
{
    if (caller->phase == PHASE_CLOSING) {
        finish(gateway, caller, OCTO_FATE_DONE, NULL);
        return;
    }
    if (is_foreign(caller)) {
        fail(gateway, caller, OCTO_GATEWAY_SESSION_GONE);
        return;
    }
    inbound_clear(gateway, caller);
    caller->session = 0;
    if (caller->doubt)
        finish(gateway, caller, OCTO_FATE_UNKNOWN, NULL);
    else
        phase_begin(gateway, now, caller, PHASE_OPENING);
}

/* Retries at once at the hinted node, or otherwise after a pause. */
static void again(struct octo_gateway *gateway, octo_time_ns now, struct caller *caller,
                  octo_node_id hint)
{
    if (hint == 0 || hint == caller->node || caller->hops == HOPS_MAX) {
        pause(caller, now);
        return;
    }
    caller->hops++;
    attempt(gateway, now, caller, hint);
}

static void refused(struct octo_gateway *gateway, octo_time_ns now, struct caller *caller,
                    const struct answer *answer)
{
    caller->asked = false;
    caller->doubt = caller->doubt || answer->doubt;
    if (answer->status == OCTO_ERR_SESSION_GONE) {
        session_gone(gateway, now, caller);
    } else if (answer->status == OCTO_ERR_STALE) {
        finish(gateway, caller, OCTO_FATE_FORGOTTEN, NULL);
    } else if (answer->status == OCTO_ERR_SESSIONS_FULL) {
        fail(gateway, caller, OCTO_FATE_SESSIONS_FULL);
    } else if (answer->status == OCTO_ERR_RANGE) {
        fail(gateway, caller, OCTO_FATE_TOO_LARGE);
    } else if (answer->status == OCTO_ERR_NO_SPACE && !caller->doubt) {
        fail(gateway, caller, OCTO_FATE_NO_SPACE);
    } else { /* NOT_LEADER, NOT_READY, FULL: retry later, or at another node */
        caller->refusal = answer->status == OCTO_ERR_FULL ? OCTO_FATE_BUSY : OCTO_FATE_NO_LEADER;
        again(gateway, now, caller, answer->leader);
    }
}

/* Closes a session that a late attempt has opened, after its caller got another one or gave up. It
 * cannot be kept for the next connection, because its history is unknown here. */
static void unused_close(struct octo_gateway *gateway, octo_time_ns now, octo_client_id session)
{
    const uint32_t number = caller_take(gateway, CALLERS_BUSY);
    struct caller *caller = &gateway->callers[number];

    if (number == 0)
        return; /* it will expire */
    octo_assert(caller->phase == PHASE_NONE);
    octo_assert(!is_foreign(caller));
    caller->connection = NULL;
    caller->session = session;
    caller->deadline = now + gateway->options.timeout_ns;
    phase_begin(gateway, now, caller, PHASE_CLOSING);
}

void callers_answer(struct octo_gateway *gateway, octo_time_ns now, const struct answer *answer)
{
    const uint32_t number = (uint32_t)answer->id;
    const uint32_t list = lists_in(&gateway->callers_in, number);
    struct caller *caller = &gateway->callers[list == LIST_FREE ? 0 : number];

    if (list != CALLERS_BUSY || caller->generation != answer->id >> 32) { /* late */
        if (answer->session != 0 && answer->session != caller->session)
            unused_close(gateway, now, answer->session);
        return;
    }
    if (answer->status == OCTO_ERR_OK && caller->phase == PHASE_OPENING && answer->session == 0)
        gateway->counts.frames_refused++; /* no correct server side sends this */
    else if (answer->status == OCTO_ERR_OK && !answer->doubt)
        answered(gateway, now, caller, answer); /* an answer to any attempt counts */
    else if (caller->asked && caller->attempt == answer->attempt)
        refused(gateway, now, caller, answer);
    waiting_send(gateway, now);
}

/* ---- What happens ---------------------------------------------------------------------------- */

octo_caller octo_gateway_attach(struct octo_gateway *gateway, void *connection)
{
    uint32_t number = gateway->callers_in.heads[CALLERS_SPARE].last;

    octo_assert(connection != NULL);
    if (gateway->counts.callers == gateway->options.callers_max)
        return 0;
    if (number != 0) {
        lists_move(&gateway->callers_in, number, CALLERS_QUIET);
        gateway->counts.sessions_reused++;
    } else {
        number = caller_take(gateway, CALLERS_QUIET);
    }
    if (number == 0)
        return 0; /* too many sessions wait to be closed */
    octo_assert(gateway->callers[number].connection == NULL);
    octo_assert(gateway->counts.callers < gateway->options.callers_max);
    gateway->callers[number].connection = connection;
    gateway->callers[number].served_at = OCTO_NEVER;
    gateway->counts.callers++;
    return number;
}

void octo_gateway_detach(struct octo_gateway *gateway, octo_caller number, octo_time_ns now)
{
    struct caller *caller = &gateway->callers[number];
    const uint32_t list = lists_in(&gateway->callers_in, number);

    octo_assert(list != LIST_FREE);
    octo_assert(caller->connection != NULL);
    octo_assert((list == CALLERS_QUIET) == (caller->phase == PHASE_NONE));
    octo_assert(gateway->counts.callers > 0);
    admission_leave(gateway, now, caller, ENDING_ABANDONED, 0);
    caller->connection = NULL;
    gateway->counts.callers--;
    gateway->counts.busy -= list != CALLERS_QUIET;
    octo_assert(gateway->counts.busy <= gateway->counts.callers);
    if (is_foreign(caller)) {
        if (caller->phase != PHASE_NONE)
            inbound_clear(gateway, caller);
        caller->phase = PHASE_NONE;
        caller->request = (struct octo_gateway_request){.command = NULL};
    }
    if (caller->phase == PHASE_OPENING && list == CALLERS_BUSY)
        return; /* the session is closed as soon as it is open */
    if (caller->phase == PHASE_ASKING)
        inbound_clear(gateway, caller);
    caller->phase = PHASE_NONE;
    caller->request.command = NULL;
    if (caller->session == 0) {
        caller_free(gateway, caller);
        return;
    }
    caller->again = now + gateway->options.session_idle_ns;
    lists_move(&gateway->callers_in, number, CALLERS_SPARE);
}

void octo_gateway_begin(struct octo_gateway *gateway, octo_caller number, octo_time_ns now,
                        const struct octo_gateway_request *request)
{
    struct caller *caller = &gateway->callers[number];

    octo_assert(lists_in(&gateway->callers_in, number) == CALLERS_QUIET);
    octo_assert(caller->phase == PHASE_NONE);
    octo_assert(!caller->admitted);
    octo_assert(gateway->counts.busy < gateway->counts.callers);
    lists_move(&gateway->callers_in, number, CALLERS_BUSY);
    gateway->counts.busy++;
    gateway->counts.requests++;
    caller->request = *request;
    caller->deadline = now + gateway->options.timeout_ns;
    caller->refusal = OCTO_FATE_NO_LEADER;
    if (request->size > gateway->options.command_bytes_max) {
        caller->phase = PHASE_ASKING;
        finish(gateway, caller, OCTO_FATE_TOO_LARGE, NULL);
        return;
    }
    if (is_foreign(caller)) {
        octo_assert(!request->reads);
        phase_begin(gateway, now, caller,
                    request->opens           ? PHASE_OPENING
                    : request->sequence != 0 ? PHASE_ASKING
                                             : PHASE_CLOSING);
        return;
    }
    phase_begin(gateway, now, caller,
                request->reads || caller->session != 0 ? PHASE_ASKING : PHASE_OPENING);
}

void callers_leader(struct octo_gateway *gateway, octo_time_ns now)
{
    uint32_t left = gateway->callers_in.heads[CALLERS_BUSY].count;

    while (left-- > 0 && gateway->callers_in.heads[CALLERS_BUSY].first != 0) {
        const uint32_t number = gateway->callers_in.heads[CALLERS_BUSY].first;
        struct caller *caller = &gateway->callers[number];
        lists_move(&gateway->callers_in, number, CALLERS_BUSY); /* move it to the end, as visited */
        if (caller->asked && caller->node == gateway->leader)
            continue;
        give_up(caller);
        caller->hops = 0;
        caller->pause = PAUSE_MIN_NS;
        attempt(gateway, now, caller, gateway->leader);
    }
}

void callers_lost(struct octo_gateway *gateway, octo_time_ns now, octo_node_id node)
{
    for (uint32_t at = gateway->callers_in.heads[CALLERS_BUSY].first; at != 0;
         at = gateway->callers_in.links[at].next) {
        struct caller *caller = &gateway->callers[at];
        if (!caller->asked || caller->node != node)
            continue;
        give_up(caller);
        caller->pause = PAUSE_MIN_NS;
        pause(caller, now);
    }
}

static void spares_close(struct octo_gateway *gateway, octo_time_ns now)
{
    for (;;) { /* the list is ordered by expiry */
        const uint32_t number = gateway->callers_in.heads[CALLERS_SPARE].first;
        struct caller *caller = &gateway->callers[number];
        if (number == 0 || caller->again > now)
            break;
        octo_assert(caller->connection == NULL);
        octo_assert(caller->session != 0);
        octo_assert(!is_foreign(caller));
        lists_move(&gateway->callers_in, number, CALLERS_BUSY);
        caller->deadline = now + gateway->options.timeout_ns;
        phase_begin(gateway, now, caller, PHASE_CLOSING);
    }
}

/* A caller that learns of its refusal may retry and be refused again, and that refusal waits for
 * the next tick. If this tick is late, the processor is the bottleneck, and refusals and retries
 * would use it up. Most refusals are then reported later, at the latest by their deadlines. */
static void refusals_tell(struct octo_gateway *gateway, octo_time_ns now)
{
    const bool late = now - gateway->ticked_at > OCTO_GATEWAY_TICK_NS / 2 * 3;
    uint32_t allowed = late ? LATE_REFUSALS : UINT32_MAX;

    gateway->ticked_at = now;
    admission_tick(gateway, now);
    uint32_t left = gateway->callers_in.heads[CALLERS_REFUSED].count;
    while (left-- > 0 && gateway->callers_in.heads[CALLERS_REFUSED].first != 0) {
        const uint32_t number = gateway->callers_in.heads[CALLERS_REFUSED].first;
        struct caller *caller = &gateway->callers[number];
        if (caller->deadline <= now) {
            finish(gateway, caller, gateway->leader == 0 ? OCTO_FATE_NO_LEADER : OCTO_FATE_BUSY,
                   NULL);
        } else if (allowed > 0) {
            allowed--;
            finish(gateway, caller, OCTO_FATE_BUSY, NULL);
        } else {
            lists_move(&gateway->callers_in, number, CALLERS_REFUSED);
        }
    }
}

void callers_tick(struct octo_gateway *gateway, octo_time_ns now)
{
    uint32_t left = gateway->callers_in.heads[CALLERS_BUSY].count;

    while (left-- > 0 && gateway->callers_in.heads[CALLERS_BUSY].first != 0) {
        const uint32_t number = gateway->callers_in.heads[CALLERS_BUSY].first;
        struct caller *caller = &gateway->callers[number];
        lists_move(&gateway->callers_in, number, CALLERS_BUSY);
        if (caller->deadline <= now) {
            admission_leave(gateway, now, caller, ENDING_TIMED_OUT, 0);
            fail(gateway, caller, caller->refusal);
        } else if (caller->again <= now && !admission_queued(gateway, now, caller)) {
            give_up(caller);
            attempt(gateway, now, caller, gateway->leader);
        }
    }
    waiting_send(gateway, now);
    refusals_tell(gateway, now);
    spares_close(gateway, now);
}
