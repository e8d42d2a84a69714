/* A checker reports one final read that lacks a write. This looks at the final reads of the other
 * nodes, and so tells a replica that only lags from a write that every node has lost. */
#include "sim/base/arrays.h"
#include "sim/programs/verdict/ages.h"
#include "sim/programs/verdict/verdict.h"

#include <inttypes.h>

#define SUBJECT_BYTES 80u

/* The latest final read of each node that would have to show the write. */
struct holders {
    uint32_t have, lack;
    const struct octo_op *reads[OCTO_SIM_NODES_MAX + 1];
};

/* Returns the node of an operation among the latest final reads, or else 0. */
static octo_node_id final_node(const struct octo_world *world, const struct history *history,
                               uint32_t number)
{
    const struct judgement *const judgement = run_of(world)->judgement;
    const struct history_event *const event =
        event_at(&judgement->history, history->sources[number].called);

    return judgement->final_since != 0 && event->time >= judgement->final_since ? event->node : 0;
}

static void holders_say(struct octo_world *world, uint32_t have, uint32_t lack, const char *subject)
{
    const uint32_t unread =
        programs_serving(&world->options) & roles_in_service(world) & ~(have | lack);
    const bool one = host_count(lack) == 1;
    char names[2][NODE_NAMES_BYTES];

    if (lack == 0 || (one && (have | unread) == 0))
        return;
    evidence_add(world, "  replicas  %s %s %s", nodes_name(world, lack, names[0]),
                 one ? "lacks" : "lack", subject);
    if (have != 0)
        evidence_add(world, ", but %s still %s it: %s only %s, or the replicas have diverged\n",
                     nodes_name(world, have, names[1]), host_count(have) == 1 ? "has" : "have",
                     names[0], one ? "lags" : "lag");
    else if (unread == 0)
        evidence_add(world, ": every node has lost it\n");
    else
        evidence_add(world, ", and %s could not be read: no node has returned it\n",
                     nodes_name(world, unread, names[1]));
}

/* ---- Sets, logs and transactions ------------------------------------------------------------- */

static bool list_has(const int64_t *list, uint32_t count, uint32_t stride, int64_t value)
{
    for (uint32_t i = 0; i < count; i++) {
        if (list[stride * i + stride - 1] == value)
            return true;
    }
    return false;
}

/* Returns whether an operation reads the place of a write, and in *has whether it finds that. */
static bool op_reads(const struct octo_op *op, const struct octo_micro_op *write, bool *has)
{
    if (op->function == OCTO_OP_READ || op->function == OCTO_OP_POLL) {
        *has = list_has(op->list, op->count, op->function == OCTO_OP_POLL ? 2 : 1, write->value);
        return *has || op->final || op->function == OCTO_OP_READ;
    }
    for (uint32_t i = 0; op->micro_ops != NULL && i < op->count; i++) {
        const struct octo_micro_op *const part = &op->micro_ops[i];
        if (!part->appends && part->key == write->key) {
            *has = list_has(part->list, part->count, 1, write->value);
            return true;
        }
    }
    return false;
}

/* A finding cites the write first, and the read that lacks it last. */
static bool write_find(const struct history *history, const struct octo_ops_finding *finding,
                       struct octo_micro_op *write)
{
    const struct octo_op *const writer = &history->ops[finding->citations[0].op];
    const struct octo_op *const reader =
        &history->ops[finding->citations[finding->citation_count - 1].op];
    bool has = true;

    *write = (struct octo_micro_op){.value = (int64_t)(finding->missing - 1)};
    if (history->model != HISTORY_MODEL_LIST_APPEND)
        return finding->missing != 0 && history->model != HISTORY_MODEL_QUEUE;
    for (uint32_t i = 0; i < writer->count; i++) {
        *write = writer->micro_ops[i];
        if (write->appends && op_reads(reader, write, &has) && !has)
            return true;
    }
    return false;
}

/* A lagging node must not hide that another element is gone for good. */
static void set_losses_say(struct octo_world *world, const struct history *history,
                           const struct holders *holders)
{
    int64_t *kept = NULL, first = 0; /* what a node has, or a client has tried to remove */
    size_t count = 0, lost = 0;
    uint32_t read_from = OCTO_OP_NEVER;

    for (uint32_t rest = holders->have | holders->lack; rest != 0; rest &= rest - 1) {
        const struct octo_op *const read = holders->reads[nodes_nth(rest, 0)];
        read_from = (uint32_t)octo_min_u64(read_from, read->invoked);
        for (uint32_t i = 0; i < read->count; i++) {
            kept = array_grown(kept, count, sizeof *kept);
            kept[count++] = read->list[i];
        }
    }
    for (const struct octo_op *op = history->ops; op < history->ops + history->count; op++) {
        if (op->function == OCTO_OP_ADD || op->function == OCTO_OP_READ)
            continue;
        kept = array_grown(kept, count, sizeof *kept);
        kept[count++] = op->value;
    }
    octo_assert(kept != NULL);
    qsort(kept, count, sizeof *kept, int64_compare);
    for (const struct octo_op *op = history->ops; op < history->ops + history->count; op++) {
        if (op->function == OCTO_OP_ADD && op->outcome == OCTO_OP_OK && op->completed < read_from &&
            bsearch(&op->value, kept, count, sizeof *kept, int64_compare) == NULL && lost++ == 0)
            first = op->value;
    }
    free(kept);
    if (lost == 0)
        return;
    evidence_add(world, "            but every node that was read has lost %" PRId64, first);
    if (lost > 1)
        evidence_add(world, " and %zu more", lost - 1);
    evidence_add(world, "\n");
}

static void nodes_explain(struct octo_world *world, const struct history *history,
                          const struct octo_ops_finding *finding)
{
    struct holders holders = {.have = 0};
    struct octo_micro_op write;
    char subject[SUBJECT_BYTES];

    if (run_of(world)->judgement->final_since == 0 || strcmp(finding->anomaly, "lost") != 0 ||
        finding->citation_count < 2 || !write_find(history, finding, &write))
        return;
    const struct octo_op *const writer = &history->ops[finding->citations[0].op];
    for (uint32_t i = 0; i < history->count; i++) {
        const struct octo_op *const op = &history->ops[i];
        const octo_node_id id = final_node(world, history, i);
        bool has = false;
        if (id == 0 || op->outcome != OCTO_OP_OK || !op_reads(op, &write, &has) ||
            (!has && writer->outcome == OCTO_OP_OK && op->invoked < writer->completed))
            continue;
        /* A log is read in pieces. */
        has |= op->function == OCTO_OP_POLL && (holders.have >> id & 1) != 0;
        holders.have = (holders.have & ~(1u << id)) | (uint32_t)has << id;
        holders.lack = (holders.lack & ~(1u << id)) | (uint32_t)!has << id;
        holders.reads[id] = op;
    }
    if (history->model == HISTORY_MODEL_LIST_APPEND)
        (void)snprintf(subject, sizeof subject, "%" PRId64 " in key %" PRId64, write.value,
                       write.key);
    else
        (void)snprintf(subject, sizeof subject, "%" PRId64, write.value);
    holders_say(world, holders.have, holders.lack, subject);
    if (history->model == HISTORY_MODEL_SET && holders.have != 0)
        set_losses_say(world, history, &holders);
}

/* Returns the operation that has written what a finding misses, or OCTO_OP_NEVER. A log that loses
 * its end uses those offsets again, which shows as another anomaly. */
static uint32_t writer_find(const struct history *history, const struct octo_ops_finding *finding,
                            struct octo_micro_op *write)
{
    const struct octo_op *const first = &history->ops[finding->citations[0].op];
    const bool reuses = strcmp(finding->anomaly, "two-values-at-one-offset") == 0 ||
                        strcmp(finding->anomaly, "reordered") == 0;

    *write =
        (struct octo_micro_op){.value = reuses ? first->value : (int64_t)(finding->missing - 1)};
    if (reuses)
        return first->function == OCTO_OP_SEND ? finding->citations[0].op : OCTO_OP_NEVER;
    if (strcmp(finding->anomaly, "lost") != 0)
        return OCTO_OP_NEVER;
    if (history->model == HISTORY_MODEL_LIST_APPEND)
        return write_find(history, finding, write) ? finding->citations[0].op : OCTO_OP_NEVER;
    for (uint32_t i = 0; i < history->count && finding->missing != 0; i++) {
        const struct octo_op *const op = &history->ops[i];
        if ((op->function == OCTO_OP_ADD || op->function == OCTO_OP_SEND ||
             op->function == OCTO_OP_ENQUEUE) &&
            op->value == write->value && op->outcome != OCTO_OP_FAIL)
            return i;
    }
    return OCTO_OP_NEVER;
}

/* A crash after which some node still had the write has not taken it. */
static void age_explain(struct octo_world *world, const struct history *history,
                        const struct octo_ops_finding *finding)
{
    struct octo_micro_op write;
    const uint32_t writer = writer_find(history, finding, &write);
    const uint32_t reader = finding->citations[finding->citation_count - 1].op;
    uint32_t seen = writer;

    if (writer == OCTO_OP_NEVER)
        return;
    for (uint32_t i = writer; i < history->count; i++) {
        bool has = false;
        if (history->ops[i].outcome == OCTO_OP_OK && op_reads(&history->ops[i], &write, &has) &&
            has)
            seen = i;
    }
    losses_explain(world, &history->sources[writer], history->sources[seen].called,
                   history->sources[reader].answered);
}

void holders_explain(struct octo_world *world, const struct history *history,
                     const struct octo_ops_finding *finding)
{
    nodes_explain(world, history, finding);
    if (finding->citation_count < 2)
        return;
    if (history->model == HISTORY_MODEL_STORE)
        ages_explain_store(world, history, finding);
    else if (strcmp(finding->anomaly, "wrong-balance") == 0)
        ages_explain_bank(world, history, finding->citations[finding->citation_count - 1].op);
    else
        age_explain(world, history, finding);
}

/* ---- Registers ------------------------------------------------------------------------------- */

static bool values_equal(const struct octo_history_operation *one,
                         const struct octo_history_operation *other)
{
    return one->value.hash == other->value.hash && one->value.size == other->value.size;
}

/* Fills in the final reads of the same key that no write separates from this one. */
static void register_reads_find(const struct octo_world *world, const struct history *history,
                                uint32_t blocked, uint32_t reads[OCTO_SIM_NODES_MAX + 1])
{
    for (uint32_t i = 0; i < history->count; i++) {
        const struct octo_history_operation *const operation = &history->operations[i];
        const bool is_read = operation->kind == OCTO_HISTORY_READ;
        if (operation->key != history->operations[blocked].key ||
            (is_read && operation->returned == OCTO_NEVER))
            continue;
        if (is_read)
            reads[final_node(world, history, i)] = i + 1;
        else if (i < blocked)
            memset(reads, 0, (OCTO_SIM_NODES_MAX + 1) * sizeof *reads);
        else
            break;
    }
    reads[final_node(world, history, blocked)] = blocked + 1;
}

void holders_explain_register(struct octo_world *world, const struct history *history,
                              uint32_t blocked, const struct history_source *newer)
{
    const struct history_slice key = history->sources[blocked].key;
    uint32_t reads[OCTO_SIM_NODES_MAX + 1] = {0}, have = 0, lack = 0;
    char subject[SUBJECT_BYTES];

    if (newer == NULL || history->operations[blocked].kind != OCTO_HISTORY_READ ||
        final_node(world, history, blocked) == 0)
        return;
    register_reads_find(world, history, blocked, reads);
    for (octo_node_id id = 1; id <= world->options.node_count; id++) {
        if (reads[id] == 0)
            continue;
        const struct octo_history_operation *const read = &history->operations[reads[id] - 1];
        if (values_equal(read, &history->operations[newer - history->sources]))
            have |= 1u << id;
        else if (values_equal(read, &history->operations[blocked]))
            lack |= 1u << id;
        else
            return; /* A third value may be the right one, from a write without an outcome. */
    }
    (void)snprintf(subject, sizeof subject, "the latest write to key %.*s", (int)key.size,
                   history->text + key.at);
    holders_say(world, have, lack, subject);
    if (have == 0 && history->operations[newer - history->sources].kind != OCTO_HISTORY_READ)
        losses_explain(world, newer, newer->called, history->sources[blocked].answered);
}
