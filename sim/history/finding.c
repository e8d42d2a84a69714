/* Runs the checker of a history's model on each key. */
#include "sim/history/finding.h"
#include "sim/history/ops.h"

#include <stdlib.h>
#include <sys/mman.h>

#define SCRATCH_BYTES_MIN (64u << 10)

const char *const history_model_names[] = {"",     "register",    "cas-register", "kv",
                                           "set",  "list-append", "log",          "queue",
                                           "lock", "bank",        "store",        NULL};
const char *const history_isolation_names[] = {
    "", "read-committed", "snapshot-isolation", "serializable", "strict-serializable", NULL};

const char *history_excuse_text(enum history_model model)
{
    if (model == HISTORY_MODEL_QUEUE)
        return "elements that an indeterminate dequeue may have taken";
    if (model == HISTORY_MODEL_SET)
        return "elements that a remove may or may not have taken";
    if (model == HISTORY_MODEL_BANK)
        return "final reads that indeterminate transfers may explain";
    return model == HISTORY_MODEL_LOG ? "compacted records"
                                      : "holds of the lock with an unknown end";
}

/* Replaces each number from OCTO_OP_NAMED on with the text of the value that it stands for. */
static void names_substitute(const struct history *history, char text[OCTO_CITATION_BYTES])
{
    char copy[OCTO_CITATION_BYTES], shown[HISTORY_SHOWN_BYTES];
    size_t size = 0;

    memcpy(copy, text, sizeof copy);
    for (const char *at = copy; *at != '\0';) {
        const size_t digits = strspn(at, "0123456789");
        const uint64_t name = digits == 19 ? strtoull(at, NULL, 10) - OCTO_OP_NAMED : UINT64_MAX;
        const char *part = at;
        size_t part_size = digits + (digits == 0);
        at += part_size;
        if (name < history->store->name_count) {
            part = history_shown(history, history->store->names[name], shown);
            part_size = strlen(part);
        }
        if (size + part_size >= OCTO_CITATION_BYTES)
            break;
        memcpy(text + size, part, part_size);
        size += part_size;
    }
    text[size] = '\0';
}

/* Replaces `kept` with the finding for the operations from `begin` on, which is in scratch memory.
 */
static void finding_keep(const struct history *history, const struct octo_ops_finding *found,
                         uint32_t begin, struct octo_ops_finding *kept)
{
    struct octo_citation *const citations = calloc(found->citation_count + 1, sizeof *citations);

    history_finding_free(kept);
    *kept = *found;
    kept->citations = citations;
    kept->citation_count = citations == NULL ? 0 : found->citation_count;
    names_substitute(history, kept->why);
    for (uint32_t i = 0; i < kept->citation_count; i++) {
        citations[i] = found->citations[i];
        citations[i].op += begin;
        names_substitute(history, citations[i].text);
    }
}

/* The first violation is the finding, or else the first key that is undecided. */
static void keys_check(const struct history *history, const struct octo_ops_options *options,
                       struct octo_arena scratch, struct octo_ops_finding *finding)
{
    static octo_ops_checker *const checkers[] = {
        [HISTORY_MODEL_SET] = octo_check_set,
        [HISTORY_MODEL_LIST_APPEND] = octo_check_list_append,
        [HISTORY_MODEL_LOG] = octo_check_log,
        [HISTORY_MODEL_QUEUE] = octo_check_queue,
        [HISTORY_MODEL_LOCK] = octo_check_lock,
        [HISTORY_MODEL_BANK] = octo_check_bank,
        [HISTORY_MODEL_STORE] = octo_check_store,
    };
    const uint32_t *const keys = history->store->keys;
    uint32_t checked = 0, stale_reads = 0, redelivered = 0, excused = 0;

    for (uint32_t begin = 0, end = 0;
         begin < history->count && finding->verdict != OCTO_OPS_VIOLATED; begin = end) {
        struct octo_ops_finding found;
        while (end < history->count && keys[end] == keys[begin])
            end++;
        checkers[history->model](&(struct octo_ops){history->ops + begin, end - begin}, options,
                                 scratch, &found);
        checked += found.checked;
        stale_reads += found.stale_reads;
        redelivered += found.redelivered;
        excused += found.excused;
        if (found.verdict != OCTO_OPS_VALID && found.verdict != finding->verdict)
            finding_keep(history, &found, begin, finding);
    }
    finding->checked = checked;
    finding->stale_reads = stale_reads;
    finding->redelivered = redelivered;
    finding->excused = excused;
}

bool history_scratch_map(struct octo_arena *scratch, size_t bytes)
{
    for (size_t size = bytes; size >= SCRATCH_BYTES_MIN; size -= size / 8) {
        void *const memory = mmap(NULL, size, PROT_READ | PROT_WRITE,
                                  MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
        if (memory != MAP_FAILED) {
            octo_arena_init(scratch, memory, size);
            return true;
        }
    }
    return false;
}

void history_scratch_unmap(const struct octo_arena *scratch)
{
    (void)munmap(scratch->base, scratch->size);
}

void history_find(const struct history *history, const struct octo_ops_options *options,
                  size_t memory_bytes, struct octo_ops_finding *finding)
{
    struct octo_ops_options settled = *options;
    struct octo_arena scratch;

    octo_assert(history_has_ops(history));
    settled.opening = history->store->opening;
    if (settled.isolation == 0)
        settled.isolation = OCTO_STRICT_SERIALIZABLE;
    if (!history_scratch_map(&scratch, memory_bytes)) {
        *finding = (struct octo_ops_finding){.verdict = OCTO_OPS_UNDECIDED,
                                             .why = "the checker ran out of memory"};
        return;
    }
    *finding = (struct octo_ops_finding){.verdict = OCTO_OPS_VALID};
    keys_check(history, &settled, scratch, finding);
    history_scratch_unmap(&scratch);
}

/* A checker cites the wrong result last. Only the release that comes too late follows it. */
uint32_t history_finding_wrong(const struct history *history,
                               const struct octo_ops_finding *finding)
{
    uint32_t count = finding->cycle ? 0 : finding->citation_count;

    if (count > 1 && history->ops[finding->citations[count - 1].op].function == OCTO_OP_RELEASE)
        count--;
    return count > 0 ? count - 1 : UINT32_MAX;
}

void history_finding_free(struct octo_ops_finding *finding)
{
    free((void *)finding->citations);
    finding->citations = NULL;
    finding->citation_count = 0;
}
