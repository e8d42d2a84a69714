#include "sim/programs/kinds/store/warnings.h"
#include "sim/programs/faults/faults.h"

#include <inttypes.h>

#define NODE 1u

/* A run quotes only its first case of each kind, so that a search has few different ones. */
static void warn(struct octo_world *world, enum observation_kind kind, const char *evidence)
{
    struct observations *const all = &run_of(world)->reached;
    uint32_t count;

    (void)observations_of(all, kind, &count);
    if (count == 0 && !harmed(world, 1u << NODE, HARM_DISK_FAULTY | HARM_MEMORY, 0))
        observations_add(all, kind, evidence, 1);
}

void store_warnings_start(const struct octo_world *world, struct store_warnings *warnings)
{
    if (warnings->closed_at <= run_of(world)->computers[NODE].power_lost_at)
        warnings->write_count = 0;
    warnings->started_at = world->now;
    warnings->closed_at = 0;
    warnings->is_untouched = true;
    warnings->has_late_write = false;
}

void store_warnings_end(const struct octo_world *world, struct store_warnings *warnings)
{
    const struct node *const node = node_of(world, NODE);

    if (node->excuse == EXIT_IN_CLOSE && node->exited_at > warnings->started_at)
        warnings->closed_at = node->exited_at;
}

static void write_follow(struct store_warnings *warnings, const struct generated_part *part,
                         bool acknowledged)
{
    uint32_t at = 0;

    while (at < warnings->write_count && warnings->writes[at].key != part->key)
        at++;
    if (at < warnings->write_count)
        warnings->writes[at] = warnings->writes[--warnings->write_count];
    if (acknowledged && warnings->write_count < STORE_WATCHED_KEYS) {
        warnings->writes[warnings->write_count].key = part->key;
        warnings->writes[warnings->write_count++].value = part->value;
    }
}

/* Returns the value that a get or a scan shows for a key, or 0 if it shows none. */
static int64_t value_shown(const struct generated_op *op, const struct answer *answer, int64_t key)
{
    if (op->function == FUNCTION_GET)
        return answer->count > 0 ? answer->numbers[0] : 0;
    for (size_t i = 0; i + 1 < answer->count; i += 2) {
        if (answer->numbers[i] == key)
            return answer->numbers[i + 1];
    }
    return 0;
}

static void read_compare(struct octo_world *world, const struct store_warnings *warnings,
                         const struct generated_op *op, const struct answer *answer)
{
    char evidence[OBSERVATION_NAME_BYTES];

    for (uint32_t i = 0; i < warnings->write_count; i++) {
        const int64_t key = warnings->writes[i].key, written = warnings->writes[i].value;
        if (op->function == FUNCTION_GET && op->parts[0].key != key)
            continue;
        const int64_t shown = value_shown(op, answer, key);
        if (shown == written)
            continue;
        (void)snprintf(evidence, sizeof evidence, "k%" PRId64 " %s", key,
                       written == 0 ? "is back after its delete"
                       : shown == 0 ? "is missing"
                                    : "has an old value");
        warn(world, OBSERVED_LOST_AT_CLOSE, evidence);
        return;
    }
}

void store_warnings_begin(struct store_warnings *warnings, const struct generated_op *op)
{
    warnings->is_untouched &= !generated_op_writes(op);
}

void store_warnings_error(struct octo_world *world, const struct generated_op *op,
                          const struct answer *answer)
{
    char evidence[OBSERVATION_NAME_BYTES + ANSWER_TEXT_BYTES];

    (void)snprintf(evidence, sizeof evidence, "%s: %s", generated_function_name(op->function),
                   answer->error[0] != '\0' ? answer->error : "an answer without 'error'");
    warn(world, OBSERVED_STORE_ERROR, evidence);
}

void store_warnings_answer(struct octo_world *world, struct store_warnings *warnings,
                           const struct generated_op *op, const struct answer *answer,
                           bool is_contested)
{
    const bool ok = answer->type == ANSWER_OK;

    for (uint32_t i = 0; i < op->count && generated_op_writes(op); i++) {
        write_follow(warnings, &op->parts[i], ok && !is_contested && !warnings->has_late_write);
        warnings->has_late_write |= answer->type == ANSWER_INFO && op->timeout_ms != 0;
    }
    if (ok && warnings->is_untouched &&
        (op->function == FUNCTION_GET || op->function == FUNCTION_SCAN))
        read_compare(world, warnings, op, answer);
}
