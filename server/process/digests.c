/* The comparison of digests. One kind of frame opens a round and carries a report:
 *
 *      0  kind    u8   SERVER_FRAME_DIGEST     20  index   u64
 *      1  known   u8   1 with a digest, or 0   28  code    u32
 *      2  slots   u16                          32  digest  u64
 *      4  term    u64
 *     12  number  u64
 */
#include "server/process/state.h"

#include <inttypes.h>

#define FRAME_BYTES   40u
#define METRIC_DIGITS ((1ull << 48) - 1) /* A Prometheus sample is a double. */

/* ---- The verdict ----------------------------------------------------------------------------- */

/* Returns the members that have reported `digest` with code of at most the version `code`. */
static uint32_t reporters(const struct digest_round *round, const struct octo_members *members,
                          uint64_t digest, uint32_t code)
{
    uint32_t set = 0;

    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        const struct digest_report *report = &round->reports[i];
        if (report->node != 0 && report->digest == digest && report->code <= code)
            set |= octo_members_find(members, report->node);
    }
    return set;
}

enum digest_verdict digest_judge(const struct digest_round *round, uint32_t own,
                                 const struct octo_members *members)
{
    const struct digest_report *mine = &round->reports[own - 1];
    enum digest_verdict verdict = DIGEST_AGREES;

    octo_assert(mine->node != 0);
    for (uint32_t i = 0; i < OCTO_NODES_MAX; i++) {
        const struct digest_report *other = &round->reports[i];
        if (other->node == 0 || other->digest == mine->digest ||
            octo_members_find(members, other->node) == 0)
            continue;
        const bool newer = other->code < mine->code &&
                           reporters(round, members, mine->digest, mine->code - 1) == 0;
        /* Newer code alone cannot outvote a node, because older code defines the correct state. */
        if (other->code <= mine->code &&
            octo_members_majority(members, reporters(round, members, other->digest, UINT32_MAX)))
            return newer ? DIGEST_NEWER : DIGEST_OUTVOTED;
        if (newer)
            verdict = DIGEST_NEWER;
        else if (verdict == DIGEST_AGREES)
            verdict = DIGEST_DIFFERS;
    }
    return verdict;
}

bool digest_stops(const struct octo_shim_options *options, enum digest_verdict verdict)
{
    if (options->digest_check == OCTO_DIGEST_ALARM || options->digest_check == OCTO_DIGEST_OFF)
        return false;
    return verdict == DIGEST_OUTVOTED || verdict == DIGEST_NEWER;
}

/* ---- Rounds ---------------------------------------------------------------------------------- */

static bool compares(const struct octo_server *server)
{
    return server->options.digest_check != OCTO_DIGEST_OFF && server_kernel_runs(server) &&
           !server->lifecycle.stopping;
}

static uint32_t own_slot(const struct octo_server *server)
{
    return octo_slot(server->options.node_id);
}

void server_digests_stepped(struct octo_server *server)
{
    struct server_digests *digests = &server->digests;
    const struct octo_node *node = server->kernel.node;

    octo_assert(digests->awaited);
    if (server->kernel.view.applied < digests->round.index)
        return;
    digests->awaited = false;
    if (server->kernel.view.applied != digests->round.index || !octo_node_readable(node) ||
        server->now < digests->sample_at)
        return;
    /* A node computes at most one digest in a round. */
    octo_assert(digests->round.reports[own_slot(server) - 1].node == 0);
    digests->sample_at = server->now + server->sizes.digest_interval_ns / 2;
    digests->index = digests->round.index;
    digests->digest = server->setup.kernel_digest != NULL
                          ? server->setup.kernel_digest(server->setup.kernel_context, node)
                          : octo_node_digest(node, server->machine);
    digests->round.reports[own_slot(server) - 1] =
        (struct digest_report){.node = server->options.node_id,
                               .code = server->machine->version,
                               .digest = digests->digest};
    digests->unsent = digests->unjudged = true;
}

static void round_begin(struct octo_server *server, const struct digest_round *round)
{
    struct server_digests *digests = &server->digests;

    digests->round = *round;
    digests->awaited = true;
    digests->unsent = digests->unjudged = digests->counted = false;
    digests->compared = 0;
    digests->settle_at = 0;
    digests->open_at = server->now + server->sizes.digest_interval_ns;
    server_digests_stepped(server);
}

/* A frame that is lost costs one comparison. */
static void broadcast(struct octo_server *server)
{
    const struct digest_round *round = &server->digests.round;
    const struct digest_report *mine = &round->reports[own_slot(server) - 1];
    uint8_t frame[FRAME_BYTES] = {SERVER_FRAME_DIGEST, mine->node != 0};

    octo_assert(!server->digests.unsent || mine->node != 0);
    octo_put_u16(frame + 2, (uint16_t)round->slots);
    octo_put_u64(frame + 4, round->term);
    octo_put_u64(frame + 12, round->number);
    octo_put_u64(frame + 20, round->index);
    octo_put_u32(frame + 28, mine->code);
    octo_put_u64(frame + 32, mine->digest);
    server->digests.unsent = false;
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        const octo_node_id id = octo_server_peer(server, slot);
        if ((round->slots & octo_members_bit(slot)) == 0 || slot == own_slot(server) ||
            !server_peers_up(server, id))
            continue;
        const enum octo_err err =
            octo_server_send(server, server->now, id, OCTO_LANE_REQUEST, frame, sizeof frame);
        (void)err;
    }
}

/* No node has applied beyond the leader's last entry. Followers send each other nothing else, so
 * only the leader knows which of them run a release that has this frame. */
static void round_open(struct octo_server *server)
{
    struct digest_round round = {.term = server->kernel.view.term,
                                 .number = server->digests.round.number + 1,
                                 .index = server->kernel.view.last,
                                 .slots = octo_members_bit(own_slot(server))};

    octo_assert(server->kernel.view.role == OCTO_ROLE_LEADER);
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        if (server_peers_current(server, octo_server_peer(server, slot)))
            round.slots |= octo_members_bit(slot);
    }
    round_begin(server, &round);
    broadcast(server);
}

void server_digests_frame(struct octo_server *server, octo_node_id from, const uint8_t *bytes,
                          uint32_t size)
{
    struct server_digests *digests = &server->digests;
    struct digest_round *present = &digests->round;

    if (size != FRAME_BYTES || !compares(server) || from == 0 ||
        octo_slot(from) == own_slot(server))
        return;
    const struct digest_round round = {.slots = octo_get_u16(bytes + 2),
                                       .term = octo_get_u64(bytes + 4),
                                       .number = octo_get_u64(bytes + 12),
                                       .index = octo_get_u64(bytes + 20)};
    const bool later =
        round.term != present->term ? round.term > present->term : round.number > present->number;
    /* A node that lags by more than an interval would never reach the index of the latest round. */
    if (later && (!digests->awaited || round.index <= present->index))
        round_begin(server, &round);
    if (bytes[1] != 1 || round.term != present->term || round.number != present->number ||
        round.index != present->index)
        return;
    present->reports[octo_slot(from) - 1] = (struct digest_report){
        .node = from, .code = octo_get_u32(bytes + 28), .digest = octo_get_u64(bytes + 32)};
    digests->unjudged = true;
}

/* ---- Alarms and stops ------------------------------------------------------------------------ */

/* An alarm is logged when it begins and when it ends. */
static void report_compare(struct octo_server *server, uint32_t slot)
{
    struct server_digests *digests = &server->digests;
    const struct digest_report *report = &digests->round.reports[slot - 1];
    const bool differs = report->digest != digests->digest;
    const bool differed = digests->differing[slot - 1] == report->node;

    octo_assert(slot != own_slot(server));
    octo_assert(octo_slot(report->node) == slot);
    digests->compared |= octo_members_bit(slot);
    digests->comparisons++;
    digests->mismatches += differs && !digests->counted;
    digests->counted = digests->counted || differs;
    digests->differing[slot - 1] = differs ? report->node : 0;
    if (differs && !differed)
        server_log(server, OCTO_SHIM_ERROR, "digest-mismatch",
                   "index=%" PRIu64 " node=%u digest=%016" PRIx64
                   " version=%u own-digest=%016" PRIx64
                   " own-version=%u do=\"Find the node that differs from the others, and replace "
                   "it.\"",
                   digests->index, report->node, report->digest, report->code, digests->digest,
                   server->machine->version);
    if (differed && !differs)
        server_log(server, OCTO_SHIM_INFO, "digest-agrees", "index=%" PRIu64 " node=%u",
                   digests->index, report->node);
}

static void round_judge(struct octo_server *server)
{
    struct server_digests *digests = &server->digests;
    const uint32_t own = own_slot(server);
    struct octo_members members;

    octo_assert(digests->compared != 0 || !digests->counted);
    octo_assert(digests->counted || digests->settle_at == 0);
    digests->unjudged = false;
    if (digests->round.reports[own - 1].node == 0)
        return;
    octo_assert(!digests->awaited);
    octo_assert(digests->index == digests->round.index);
    octo_assert(digests->digest == digests->round.reports[own - 1].digest);
    digests->compared |= octo_members_bit(own);
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        if (digests->round.reports[slot - 1].node != 0 &&
            (digests->compared & octo_members_bit(slot)) == 0)
            report_compare(server, slot);
    }
    if (!digests->counted)
        return;
    server_kernel_members(server, &members);
    const enum digest_verdict verdict = digest_judge(&digests->round, own, &members);
    digests->settle_at = 0;
    if (!digest_stops(&server->options, verdict))
        return;
    /* Another node with older code may yet agree with this one. */
    if (verdict == DIGEST_NEWER && (digests->round.slots & ~digests->compared) != 0 &&
        server->now < digests->sample_at) {
        digests->settle_at = digests->sample_at;
        return;
    }
    server_log(server, OCTO_SHIM_ERROR, "diverged", "index=%" PRIu64 " why=\"%s\"", digests->index,
               verdict == DIGEST_NEWER ? "nodes with an older state machine have another state"
                                       : "a majority of the voters has another state");
    server_kernel_step(server, &(struct octo_event){.kind = OCTO_EVENT_DIVERGED});
}

/* A leader opens no further round until it has applied the index of its last one. */
static octo_time_ns open_at(const struct octo_server *server)
{
    const struct server_digests *digests = &server->digests;
    const struct octo_node_view *view = &server->kernel.view;

    if (view->role != OCTO_ROLE_LEADER || (digests->awaited && digests->round.term == view->term))
        return OCTO_NEVER;
    return digests->open_at;
}

bool server_digests_iteration(struct octo_server *server)
{
    struct server_digests *digests = &server->digests;

    if (!compares(server))
        return false;
    if (digests->unsent)
        broadcast(server);
    if (digests->unjudged || (digests->settle_at != 0 && server->now >= digests->settle_at))
        round_judge(server);
    if (!compares(server))
        return true;
    if (server->now >= open_at(server))
        round_open(server);
    return false;
}

octo_time_ns server_digests_deadline(const struct octo_server *server)
{
    const struct server_digests *digests = &server->digests;

    if (!compares(server))
        return OCTO_NEVER;
    if (digests->unsent || digests->unjudged)
        return server->now;
    return octo_min_u64(open_at(server), digests->settle_at != 0 ? digests->settle_at : OCTO_NEVER);
}

/* ---- Status and metrics ---------------------------------------------------------------------- */

/* The alarm about a node ends when it is removed. */
static bool differs(const struct octo_server *server, uint32_t slot)
{
    const octo_node_id id = server->digests.differing[slot - 1];

    return id != 0 && id == octo_server_peer(server, slot);
}

void server_digests_status(const struct octo_server *server, struct octo_json *status)
{
    const struct server_digests *digests = &server->digests;

    if (digests->index != 0)
        octo_json_hash(status, "digest", digests->digest);
    else
        octo_json_text(status, "digest", NULL);
    octo_json_number(status, "digest_index", digests->index);
    octo_json_number(status, "digest_comparisons", digests->comparisons);
    octo_json_number(status, "digest_mismatches", digests->mismatches);
    struct octo_json nodes = octo_json_open_list(status, "digest_differs_from");
    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++) {
        if (differs(server, slot))
            octo_json_number(&nodes, NULL, digests->differing[slot - 1]);
    }
    octo_json_close(&nodes);
}

void server_digests_metrics(const struct octo_server *server, struct octo_buffer *out)
{
    const struct server_digests *digests = &server->digests;
    uint32_t differing = 0;

    for (uint32_t slot = 1; slot <= OCTO_NODES_MAX; slot++)
        differing += differs(server, slot);
    octo_put_gauge(out, "octo_digest", digests->digest & METRIC_DIGITS,
                   "The low 48 bits of the state's digest at octo_digest_index.");
    octo_put_gauge(out, "octo_digest_index", digests->index,
                   "The entry at which the node last computed its digest; 0: never.");
    octo_put_gauge(out, "octo_digest_differing_nodes", differing,
                   "Other nodes whose latest digest differed from this node's.");
    octo_put_metric_header(out, "octo_digest_comparisons_total", "counter",
                           "Digests of other nodes that were compared with this node's.");
    octo_put(out, "octo_digest_comparisons_total %" PRIu64 "\n", digests->comparisons);
}
