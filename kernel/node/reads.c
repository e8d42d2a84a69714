/* Linearizable reads (thesis 6.4), and the loss of leadership.
 *
 * A READ event waits for a confirm round that begins after it arrived, and for the state to reach
 * its read index. A READ effect then tells the host to run the query.
 *
 * A read writes no entry, and all waiting reads share a round. A leader with a lease needs no
 * round. A follower instead waits for the read index from its leader. */
#include "kernel/node/state.h"

struct octo_read {
    uint64_t id;
    uint64_t round; /* the confirm round, or read index request, that it waits for */
    /* Read index: at least the commit index when it arrived. 0: the leader has not answered yet. */
    octo_index index;
};

static uint32_t reads_max(const struct octo_config *config)
{
    return config->reads_max != 0 ? config->reads_max : OCTO_READS_USUAL;
}

size_t octo_node_reads_bytes(const struct octo_config *config)
{
    return octo_align_up(reads_max(config) * sizeof(struct octo_read), 64);
}

void octo_node_reads_limits(const struct octo_config *config, uint64_t *items)
{
    *items += reads_max(config) + 2; /* all waiting reads, one refusal, ABANDONED */
}

void octo_node_reads_init(struct octo_node *node, struct octo_arena *arena)
{
    node->reads = octo_arena_alloc(arena, octo_node_reads_bytes(&node->config));
    octo_assert(node->reads != NULL);
}

static struct octo_read *read_at(const struct octo_node *node, uint32_t number)
{
    return &node->reads[(node->reads_first + number) % reads_max(&node->config)];
}

static struct octo_read read_take(struct octo_node *node)
{
    const struct octo_read read = *read_at(node, 0);

    octo_assert(node->reads_count > 0);
    node->reads_first = (node->reads_first + 1) % reads_max(&node->config);
    node->reads_count--;
    return read;
}

/* ---- The event ------------------------------------------------------------------------------- */

/* Returns why this node cannot accept a read, or OK if it can. */
static enum octo_err read_refusal(const struct octo_node *node, const struct octo_step *step,
                                  const struct octo_event *event)
{
    const struct octo_raft *raft = &node->raft;
    const bool follows = event->read.anywhere && !raft->withholds && octo_raft_read_can(raft, step);

    if (event->read.id == 0)
        return OCTO_ERR_RANGE;
    if (raft->role == OCTO_ROLE_STARTING)
        return OCTO_ERR_NOT_READY;
    if (raft->role != OCTO_ROLE_LEADER && !follows)
        return OCTO_ERR_NOT_LEADER;
    if (octo_limits_none(octo_sessions_limits(node->sessions), &node->config))
        return OCTO_ERR_NOT_READY; /* the result size limit is not known yet */
    if (raft->withholds)
        return OCTO_ERR_NOT_READY;
    if (node->reads_count == reads_max(&node->config))
        return OCTO_ERR_FULL;
    /* A leader whose log had no space for its term's first entry has no read index. */
    return !follows && raft->term_first > octo_wal_last(node->wal) ? OCTO_ERR_FULL : OCTO_ERR_OK;
}

void octo_node_read(struct octo_node *node, struct octo_step *step, const struct octo_event *event)
{
    const uint64_t id = event->read.id;
    const enum octo_err err = read_refusal(node, step, event);

    if (err != OCTO_ERR_OK) {
        octo_step_probe(step, OCTO_MARK_READ_REFUSED);
        octo_step_read_refuse(step, id, err, err == OCTO_ERR_NOT_LEADER ? node->raft.leader : 0);
        return;
    }
    if (node->reads_count > 0)
        octo_step_probe(step, OCTO_MARK_READS_SHARED);
    struct octo_read *read = read_at(node, node->reads_count);
    node->reads_count++;
    node->reads_follow = node->raft.role != OCTO_ROLE_LEADER;
    if (node->reads_follow) {
        *read = (struct octo_read){.id = id, .round = octo_raft_read_ask(&node->raft)};
        return;
    }
    if (node->raft.commit < node->raft.term_first)
        octo_step_probe(step, OCTO_MARK_READ_WAITED_TERM);
    *read = (struct octo_read){
        .id = id,
        .round = octo_raft_read_round(&node->raft, step->now),
        .index = octo_raft_read_index(&node->raft),
    };
}

/* ---- What follows every event ---------------------------------------------------------------- */

static void reads_abandon(struct octo_node *node, struct octo_step *step)
{
    while (node->reads_count > 0) {
        const struct octo_read read = read_take(node);
        octo_step_probe(step, OCTO_MARK_READ_REFUSED);
        octo_step_read_refuse(step, read.id, OCTO_ERR_NOT_LEADER, node->raft.leader);
    }
}

/* Whether the read index of the read at this queue position is confirmed. If so, so are those of
 * all earlier reads. */
static bool read_confirmed(struct octo_node *node, const struct octo_step *step, uint32_t number)
{
    struct octo_read *read = read_at(node, number);
    const struct octo_asking *asking = &node->raft.asking;

    if (!node->reads_follow)
        return octo_raft_read_confirmed(&node->raft, read->round, step->now);
    if (read->round <= asking->answered && read->index == 0)
        read->index = asking->index;
    return read->index != 0;
}

static void reads_serve(struct octo_node *node, struct octo_step *step)
{
    while (node->reads_count > 0 && read_confirmed(node, step, 0) &&
           read_at(node, 0)->index <= node->applied) {
        const struct octo_read read = read_take(node);
        octo_step_probe(step, OCTO_MARK_READ_SERVED);
        if (node->reads_follow)
            octo_step_probe(step, OCTO_MARK_READ_FOLLOWED);
        else if (read.round > node->raft.confirmed)
            octo_step_probe(step, OCTO_MARK_READ_LEASED);
        octo_step_read(step, read.id, node->applied, octo_node_time_ask(node).time);
    }
    /* Give later reads their read index too, before the leader's next answer replaces it. */
    for (uint32_t i = 0; node->reads_follow && i < node->reads_count; i++) {
        if (!read_confirmed(node, step, i))
            break;
    }
}

__attribute__((noinline)) static void reads_follow(struct octo_node *node, struct octo_step *step,
                                                   octo_term leads)
{
    if (node->led != 0 && node->led != leads) {
        reads_abandon(node, step);
        octo_step_abandoned(step, node->led);
    }
    node->led = leads;
    if (node->reads_count > 0 && node->reads_follow &&
        (node->raft.withholds || octo_raft_read_lost(&node->raft, step)))
        reads_abandon(node, step);
    if (node->reads_count == 0 || !octo_node_readable(node))
        return;
    reads_serve(node, step);
    if (node->reads_count == 0)
        return;
    if (read_confirmed(node, step, 0))
        octo_step_probe(step, OCTO_MARK_READ_WAITED_APPLY);
    else if (octo_raft_confirm_waits(&node->raft))
        octo_step_deadline(step, step->now); /* the lease has ended, so a round is needed */
}

void octo_node_reads_follow(struct octo_node *node, struct octo_step *step)
{
    const octo_term leads = node->raft.role == OCTO_ROLE_LEADER ? octo_wal_term(node->wal) : 0;

    if (node->reads_count > 0 || node->led != leads)
        reads_follow(node, step, leads);
}

/* ---- The answer ------------------------------------------------------------------------------ */

bool octo_node_readable(const struct octo_node *node)
{
    return node->raft.role != OCTO_ROLE_STARTING && node->raft.role != OCTO_ROLE_HALTED &&
           !octo_snapshots_restoring(node->snapshots);
}

void octo_node_query(const struct octo_node *node, const struct octo_machine *machine,
                     const uint8_t *command, uint32_t size, struct octo_buffer *result)
{
    octo_assert(machine->query != NULL);
    octo_assert(octo_node_readable(node));
    const struct octo_machine_context context = octo_node_time_ask(node);
    result->size = 0;
    machine->query(&context, command, size, result);
    octo_assert(result->size <= result->capacity);
}

void octo_node_reads_check(const struct octo_node *node)
{
    octo_assert(node->reads_count <= reads_max(&node->config));
    octo_assert(node->reads_count == 0 || node->reads_follow ||
                node->raft.role == OCTO_ROLE_LEADER);
    for (uint32_t i = 0; i < node->reads_count; i++) {
        const struct octo_read *read = read_at(node, i);
        octo_assert(read->id != 0);
        octo_assert(i == 0 || read->round >= read_at(node, i - 1)->round);
        if (node->reads_follow)
            continue;
        octo_assert(read->round <= node->raft.confirm_round + 1);
        octo_assert(read->index >= node->raft.term_first);
        octo_assert(i == 0 || read->index >= read_at(node, i - 1)->index);
    }
}
