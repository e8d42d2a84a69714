/* The dependencies between committed transactions. Each access causes at most three edges.
 *
 * An append that no read shows comes after the whole version order of its key, and after every
 * read of that order. To keep the number of edges linear, those reads lead to the key's vertex, and
 * that leads to the appends. Such an edge may skip other appends that no read shows. It then stands
 * for a path that continues with ww edges, which is forbidden wherever the edge is. */
#include "oracle/history/append/append.h"

/* The edges are generated twice: to count them while `edges` is NULL, and then to store them. */
static void edge_add(struct graph *graph, uint32_t source, struct edge edge)
{
    if (source == edge.target)
        return;
    if (graph->edges == NULL)
        graph->first[source]++;
    else
        graph->edges[--graph->first[source]] = edge;
}

static void dependency_add(const struct check *check, struct graph *graph, enum edge_kind kind,
                           uint32_t from, uint32_t to)
{
    edge_add(graph, check->accesses[from].op,
             (struct edge){kind, check->accesses[to].op, from, to});
}

static void append_edges(const struct check *check, struct graph *graph, uint32_t number)
{
    const struct access *append = &check->accesses[number];
    const struct key *key = &check->keys[append->key];
    const uint32_t position = append->position == NONE ? key->length : append->position;

    if (position > 0)
        dependency_add(check, graph, EDGE_WW, key->order[position - 1], number);
    if (append->position != NONE)
        return;
    edge_add(graph, check->op_count + append->key,
             (struct edge){EDGE_ONWARD, append->op, NONE, number});
    if (key->successor != NONE)
        dependency_add(check, graph, EDGE_OVERWRITE, key->successor, number);
}

static void read_edges(const struct check *check, struct graph *graph, uint32_t number)
{
    const struct access *read = &check->accesses[number];
    const struct key *key = &check->keys[read->key];

    /* After the transaction's own append, its ww edges say all that the read does. */
    if (read->previous != NONE)
        return;
    if (read->external > 0)
        dependency_add(check, graph, EDGE_WR, key->order[read->external - 1], number);
    if (read->external < key->length)
        dependency_add(check, graph, EDGE_RW, number, key->order[read->external]);
    else if (read->next == NONE)
        edge_add(graph, read->op,
                 (struct edge){EDGE_RW, check->op_count + read->key, number, NONE});
    else /* The key's vertex would lead back to the reader. A second successor is a lost update. */
        dependency_add(check, graph, EDGE_RW, number, check->accesses[key->successor].next);
}

static void edges_generate(const struct check *check, struct graph *graph)
{
    /* Backwards, because each vertex's edges are stored from the last to the first. */
    for (uint32_t i = check->access_count; i-- > 0;) {
        if (!check->committed[check->accesses[i].op])
            continue;
        if (check->accesses[i].micro->appends)
            append_edges(check, graph, i);
        else
            read_edges(check, graph, i);
    }
}

static void successors_find(struct check *check)
{
    for (uint32_t i = 0; i < check->access_count; i++) {
        const struct access *read = &check->accesses[i];
        struct key *key = &check->keys[read->key];
        if (!read->micro->appends && read->previous == NONE && read->next != NONE &&
            read->external == key->length && key->successor == NONE)
            key->successor = i;
    }
}

bool octo_append_graph(struct check *check, struct graph *graph)
{
    const uint32_t count = check->op_count + check->key_count;

    *graph = (struct graph){.vertex_count = count};
    graph->first = check_alloc(check, count + 1, sizeof *graph->first);
    if (graph->first == NULL)
        return false;
    memset(graph->first, 0, (count + 1) * sizeof *graph->first);
    successors_find(check);
    edges_generate(check, graph);
    for (uint32_t vertex = 0; vertex < count; vertex++)
        graph->first[vertex + 1] += graph->first[vertex];
    graph->edges = check_alloc(check, graph->first[count], sizeof *graph->edges);
    if (graph->edges == NULL)
        return false;
    edges_generate(check, graph);
    octo_assert(graph->first[0] == 0);
    return true;
}
