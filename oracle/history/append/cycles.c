/* Cycles of dependencies.
 *
 * A shape is an automaton with two states that reads the kinds of the edges, and a node is a vertex
 * in one of those states. A cycle of the shape exists if the nodes have a strongly connected
 * component, which takes linear time to decide. Only G-single has no such test. It does not need
 * one, because the same levels forbid G-nonadjacent, which includes it (Cerone and Gotsman, 2016).
 *
 * Real time needs no edges. If A precedes B and C precedes D, then A precedes D or C precedes B, so
 * a cycle with two edges of real time contains a shorter one with a single such edge. That is a
 * path of dependencies to a transaction that completed before the path's start was invoked. */
#include "oracle/history/append/append.h"

/* A search for a more serious or shorter cycle ends after it has followed this many edges. */
#define SEARCH_STEPS_MAX 2000000u

/* What a breadth-first search knows about a node. */
struct visit {
    uint32_t round;  /* The rest is valid if this is the current search. */
    uint32_t parent; /* a node */
    uint32_t edge;   /* from the parent */
    uint32_t depth;  /* in transactions */
};

/* What Tarjan's algorithm knows about a node. */
struct mark {
    uint32_t number; /* in the order of discovery, from 1; NONE once its component is known */
    uint32_t low;
    uint32_t edge; /* the next one to follow */
    uint32_t parent;
};

struct search {
    const struct check *check;
    const struct graph *graph;
    uint32_t node_count; /* The node 2v + s is the vertex v in the state s. */
    enum shape shape;
    bool realtime;

    struct mark *marks;
    uint32_t *component; /* of each node; NONE if the node is on no cycle */
    uint32_t *finished;  /* Without cycles, each node comes after those that it leads to. */
    uint32_t finished_count;
    uint32_t *earliest; /* the first completion among the transactions that a node leads to */

    struct visit *visits;
    uint32_t *pending; /* the stack of Tarjan's algorithm, or the queue of a search */
    uint32_t pending_count;
    uint32_t round, start;
    uint64_t steps;
    uint32_t *reached_by; /* NONE for each transaction, except within cycle_untangle */
    struct cycle found, best;
};

/* Returns the node that the edge leads to, or NONE if the shape does not allow the edge. */
static uint32_t follow(const struct search *search, uint32_t node, const struct edge *edge)
{
    const enum shape shape = search->shape;
    const uint32_t target = 2 * edge->target, state = node % 2;

    if (edge->kind == EDGE_ONWARD)
        return target + state;
    if (shape == SHAPE_G2)
        return target;
    if (shape <= SHAPE_G1C)
        return edge->kind == EDGE_WW || (edge->kind == EDGE_WR && shape == SHAPE_G1C) ? target
                                                                                      : NONE;
    /* In the state 1, an rw edge is not allowed: there has been one, or the last edge was one. */
    if (edge->kind == EDGE_RW)
        return state == 0 ? target + 1 : NONE;
    return shape == SHAPE_SINGLE ? target + state : target;
}

/* ---- Whether a cycle exists ------------------------------------------------------------------ */

/* Takes the component whose first node is `root` from the stack. Returns whether it has a cycle. */
static bool component_close(struct search *search, uint32_t root)
{
    const bool cyclic = search->pending[search->pending_count - 1] != root;
    uint32_t node;

    do {
        node = search->pending[--search->pending_count];
        search->marks[node].number = NONE;
        search->component[node] = cyclic ? root : NONE;
        search->finished[search->finished_count++] = node;
    } while (node != root);
    return cyclic;
}

static void discover(struct search *search, uint32_t node, uint32_t parent)
{
    const uint32_t number = search->finished_count + search->pending_count + 1;

    search->marks[node] = (struct mark){number, number, search->graph->first[node / 2], parent};
    search->pending[search->pending_count++] = node;
}

/* Tarjan's algorithm, without recursion. Returns whether it found a cycle. */
static bool components_from(struct search *search, uint32_t node)
{
    const struct graph *graph = search->graph;
    bool cyclic = false;

    discover(search, node, NONE);
    while (node != NONE) {
        struct mark *mark = &search->marks[node];
        if (mark->edge == graph->first[node / 2 + 1]) {
            if (mark->low == mark->number)
                cyclic |= component_close(search, node);
            else if (mark->low < search->marks[mark->parent].low)
                search->marks[mark->parent].low = mark->low;
            node = mark->parent;
            continue;
        }
        const uint32_t next = follow(search, node, &graph->edges[mark->edge++]);
        if (next == NONE)
            continue;
        if (search->marks[next].number == 0) {
            discover(search, next, node);
            node = next;
        } else if (search->marks[next].number < mark->low) {
            mark->low = search->marks[next].number;
        }
    }
    return cyclic;
}

static bool has_cycle(struct search *search, enum shape shape)
{
    bool cyclic = false;

    octo_assert(shape != SHAPE_SINGLE);
    search->shape = shape;
    search->finished_count = search->pending_count = 0;
    memset(search->marks, 0, search->node_count * sizeof *search->marks);
    memset(search->component, 0xff, search->node_count * sizeof *search->component);
    for (uint32_t node = 0; node < search->node_count; node += 2)
        if (search->marks[node].number == 0)
            cyclic |= components_from(search, node);
    return cyclic;
}

static uint32_t completion(const struct search *search, uint32_t vertex)
{
    const struct check *check = search->check;

    return vertex < check->op_count && check->ops[vertex].outcome == OCTO_OP_OK
               ? check->ops[vertex].completed
               : OCTO_OP_NEVER;
}

/* Every cycle passes a transaction in the state 0, so only those are starts. */
static bool is_start(const struct search *search, uint32_t op)
{
    return search->realtime ? search->earliest[2 * (size_t)op] < search->check->ops[op].invoked
                            : search->component[2 * (size_t)op] != NONE;
}

static uint32_t first_start(const struct search *search)
{
    for (uint32_t op = 0; op < search->check->op_count; op++)
        if (is_start(search, op))
            return op;
    return NONE;
}

/* has_cycle must have found no SHAPE_G2, so that `finished` is an order of all vertices. */
static bool has_realtime_cycle(struct search *search, enum shape shape)
{
    const struct graph *graph = search->graph;

    octo_assert(search->finished_count == graph->vertex_count);
    search->shape = shape;
    search->realtime = true;
    for (uint32_t i = 0; i < search->node_count; i++) {
        const uint32_t node = search->finished[i / 2] + i % 2, vertex = node / 2;
        uint32_t earliest = completion(search, vertex);
        for (uint32_t edge = graph->first[vertex]; edge < graph->first[vertex + 1]; edge++) {
            const uint32_t next = follow(search, node, &graph->edges[edge]);
            if (next != NONE && search->earliest[next] < earliest)
                earliest = search->earliest[next];
        }
        search->earliest[node] = earliest;
    }
    return first_start(search) != NONE;
}

/* ---- A cycle and its name -------------------------------------------------------------------- */

static uint32_t key_of(const struct check *check, const struct edge *edge)
{
    return edge->kind == EDGE_RT ? NONE : check->accesses[edge->to].key;
}

/* A path of G-nonadjacent may reach a transaction by an rw edge, and leave it by another only after
 * a detour. The first such detour is itself a cycle of that shape, and replaces the whole. */
static void cycle_untangle(struct search *search, struct cycle *cycle)
{
    uint32_t *reached_by = search->reached_by, first = 0, end = 0;

    while (end < cycle->length && reached_by[cycle->edges[end].target] == NONE) {
        reached_by[cycle->edges[end].target] = end;
        end++;
    }
    if (end < cycle->length) {
        first = reached_by[cycle->edges[end].target] + 1;
        cycle->length = end + 1 - first;
    }
    for (uint32_t i = 0; i < end; i++)
        reached_by[cycle->edges[i].target] = NONE;
    memmove(cycle->edges, cycle->edges + first, cycle->length * sizeof *cycle->edges);
}

/* Joins consecutive ww edges of one key, which changes nothing that a name depends on. */
static void cycle_contract(const struct check *check, struct cycle *cycle)
{
    uint32_t kept = 1;

    for (uint32_t i = 1; i < cycle->length; i++) {
        struct edge *last = &cycle->edges[kept - 1];
        const struct edge edge = cycle->edges[i];
        if (last->kind == EDGE_WW && edge.kind == EDGE_WW &&
            key_of(check, last) == key_of(check, &edge) &&
            check->accesses[last->from].op != edge.target &&
            check->accesses[last->from].position < check->accesses[edge.to].position)
            *last = (struct edge){EDGE_WW, edge.target, last->from, edge.to};
        else
            cycle->edges[kept++] = edge;
    }
    cycle->length = kept;
}

static void cycle_classify(const struct check *check, struct cycle *cycle)
{
    uint32_t counts[EDGE_RT + 1] = {0};
    struct edge *overwrite = NULL;
    bool adjacent = false;

    cycle->one_key = true;
    for (uint32_t i = 0; i < cycle->length; i++) {
        struct edge *edge = &cycle->edges[i];
        const struct edge *next = &cycle->edges[(i + 1) % cycle->length];
        counts[edge->kind]++;
        adjacent |= edge->kind == EDGE_RW && next->kind == EDGE_RW;
        cycle->one_key &= key_of(check, edge) == key_of(check, next);
        if (edge->kind == EDGE_OVERWRITE)
            overwrite = edge;
    }
    /* Read committed allows either order of the appends, so this is no G0 or G1c. */
    if (counts[EDGE_RW] == 0 && overwrite != NULL) {
        overwrite->kind = EDGE_RW;
        counts[EDGE_RW] = 1;
    }
    cycle->realtime = counts[EDGE_RT] > 0;
    if (counts[EDGE_RW] == 0)
        cycle->shape = counts[EDGE_WR] == 0 ? SHAPE_G0 : SHAPE_G1C;
    else if (counts[EDGE_RW] == 1)
        cycle->shape = SHAPE_SINGLE;
    else
        cycle->shape = adjacent ? SHAPE_G2 : SHAPE_NONADJACENT;
}

static bool is_better(const struct cycle *cycle, const struct cycle *than)
{
    if (than->length == 0)
        return true;
    if (cycle->shape != than->shape)
        return cycle->shape < than->shape;
    if (cycle->length != than->length)
        return cycle->length < than->length;
    return than->one_key && !cycle->one_key;
}

/* Keeps the cycle that consists of the search's path to `node` and the edge `last`, if it is the
 * best so far. */
static void cycle_offer(struct search *search, uint32_t node, struct edge last)
{
    struct cycle *cycle = &search->found;
    struct edge *edges = cycle->edges;
    uint32_t count = 0;

    for (edges[count++] = last; node != 2 * search->start; node = search->visits[node].parent) {
        const struct edge edge = search->graph->edges[search->visits[node].edge];
        if (edges[count - 1].kind == EDGE_ONWARD) {
            edges[count - 1].kind = EDGE_RW;
            edges[count - 1].from = edge.from;
        } else {
            edges[count++] = edge;
        }
    }
    for (uint32_t i = 0; i < count / 2; i++) {
        const struct edge edge = edges[i];
        edges[i] = edges[count - 1 - i];
        edges[count - 1 - i] = edge;
    }
    cycle->length = count;
    cycle_untangle(search, cycle);
    cycle_contract(search->check, cycle);
    cycle_classify(search->check, cycle);
    octo_assert(cycle->length >= 2);
    octo_assert(cycle->shape <= search->shape);
    if (is_better(cycle, &search->best)) {
        const struct cycle worse = search->best;
        search->best = *cycle;
        *cycle = worse;
    }
}

/* ---- The search for a short cycle ------------------------------------------------------------ */

static bool is_visited(const struct search *search, uint32_t node)
{
    return search->visits[node].round == search->round;
}

static bool may_lead_back(const struct search *search, uint32_t node)
{
    if (search->realtime)
        return search->earliest[node] < search->check->ops[search->start].invoked;
    /* G-single is searched in the components of G-nonadjacent, whose states differ. */
    const uint32_t component = search->component[2 * (size_t)search->start];
    return search->component[node] == component || search->component[node ^ 1] == component;
}

enum progress { SKIPPED, VISITED, CLOSED };

static enum progress edge_take(struct search *search, uint32_t node, uint32_t index)
{
    const struct edge *edge = &search->graph->edges[index];
    const uint32_t next = follow(search, node, edge);

    search->steps++;
    if (next == NONE)
        return SKIPPED;
    if (edge->target == search->start && (next % 2 == 0 || search->shape == SHAPE_SINGLE)) {
        cycle_offer(search, node, *edge);
        return CLOSED;
    }
    /* The state 0 allows all that the state 1 does. */
    if (is_visited(search, next) || is_visited(search, next & ~1u) || !may_lead_back(search, next))
        return SKIPPED;
    const uint32_t depth = search->visits[node].depth + (edge->kind != EDGE_ONWARD);
    search->visits[next] = (struct visit){search->round, node, index, depth};
    if (edge->target < search->check->op_count)
        search->pending[search->pending_count++] = next;
    if (search->realtime &&
        completion(search, edge->target) < search->check->ops[search->start].invoked) {
        cycle_offer(search, next, (struct edge){EDGE_RT, search->start, NONE, NONE});
        return CLOSED;
    }
    return VISITED;
}

/* Follows the edges of a transaction, also through the vertices of keys. Returns whether one of
 * them closes a cycle. */
static bool expand(struct search *search, uint32_t node)
{
    const struct graph *graph = search->graph;

    for (uint32_t i = graph->first[node / 2]; i < graph->first[node / 2 + 1]; i++) {
        const enum progress progress = edge_take(search, node, i);
        const uint32_t target = graph->edges[i].target;
        if (progress == CLOSED)
            return true;
        if (progress == SKIPPED || target < search->check->op_count)
            continue;
        const uint32_t key = follow(search, node, &graph->edges[i]);
        for (uint32_t k = graph->first[target]; k < graph->first[target + 1]; k++)
            if (edge_take(search, key, k) == CLOSED)
                return true;
    }
    return false;
}

/* Offers a shortest cycle through `start`, if one has at most `limit` edges. */
static void search_from(struct search *search, uint32_t start, uint32_t limit)
{
    search->round++;
    search->start = start;
    search->visits[2 * (size_t)start] = (struct visit){search->round, NONE, NONE, 0};
    search->pending[0] = 2 * start;
    search->pending_count = 1;
    for (uint32_t i = 0; i < search->pending_count; i++) {
        const uint32_t node = search->pending[i];
        if (search->visits[node].depth + search->realtime >= limit || expand(search, node))
            return;
    }
}

/* Tries every start with a limit that doubles, so that a short cycle is found wherever it is. */
static void search_bounded(struct search *search, enum shape shape)
{
    const struct cycle *best = &search->best;
    const uint32_t count = search->check->op_count;

    search->shape = shape;
    search->steps = 0;
    for (uint32_t limit = 2; limit < 2 * count; limit *= 2) {
        for (uint32_t op = 0; op < count; op++) {
            const bool named = best->shape <= shape;
            if (search->steps > SEARCH_STEPS_MAX || (named && best->length == 2 && !best->one_key))
                return;
            if (is_start(search, op))
                search_from(search, op, named && best->length < limit ? best->length : limit);
        }
        if (best->shape <= shape && best->length <= limit)
            return;
    }
}

/* A cycle of the search's shape is known to exist, and none of a shape that was tested before. */
static void cycle_choose(struct search *search)
{
    const enum shape shape = search->shape;

    search_from(search, first_start(search), NONE);
    octo_assert(search->best.length > 0);
    if (shape == SHAPE_NONADJACENT && !search->realtime)
        search_bounded(search, SHAPE_SINGLE);
    if (search->best.shape == shape)
        search_bounded(search, shape);
}

/* Leaves the search at the most serious shape that the level forbids and the graph has. A cycle
 * without real time is the more serious, because weaker levels forbid it too. */
static bool shape_find(struct search *search, enum octo_isolation isolation)
{
    const enum shape weakest = isolation == OCTO_READ_COMMITTED       ? SHAPE_G1C
                               : isolation == OCTO_SNAPSHOT_ISOLATION ? SHAPE_NONADJACENT
                                                                      : SHAPE_G2;

    if (has_cycle(search, weakest))
        return has_cycle(search, SHAPE_G0) || has_cycle(search, SHAPE_G1C) ||
               has_cycle(search, SHAPE_NONADJACENT) || has_cycle(search, SHAPE_G2);
    if (isolation != OCTO_STRICT_SERIALIZABLE || !has_realtime_cycle(search, SHAPE_G2))
        return false;
    return has_realtime_cycle(search, SHAPE_G0) || has_realtime_cycle(search, SHAPE_G1C) ||
           has_realtime_cycle(search, SHAPE_SINGLE) ||
           has_realtime_cycle(search, SHAPE_NONADJACENT) || has_realtime_cycle(search, SHAPE_G2);
}

bool octo_append_cycle(struct check *check, const struct graph *graph,
                       enum octo_isolation isolation, struct cycle *cycle)
{
    const uint32_t count = 2 * graph->vertex_count;
    struct search search = {.check = check, .graph = graph, .node_count = count};

    search.marks = check_alloc(check, count, sizeof *search.marks);
    search.component = check_alloc(check, count, sizeof *search.component);
    search.finished = check_alloc(check, count, sizeof *search.finished);
    search.earliest = check_alloc(check, count, sizeof *search.earliest);
    search.visits = check_alloc(check, count, sizeof *search.visits);
    search.pending = check_alloc(check, count, sizeof *search.pending);
    search.reached_by = check_alloc_none(check, check->op_count);
    search.found.edges = check_alloc(check, count, sizeof *search.found.edges);
    search.best.edges = check_alloc(check, count, sizeof *search.best.edges);
    if (check->exhausted)
        return false;
    if (shape_find(&search, isolation)) {
        memset(search.visits, 0, count * sizeof *search.visits);
        cycle_choose(&search);
    }
    *cycle = search.best;
    return true;
}
