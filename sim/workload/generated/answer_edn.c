/* This writes the value of an answer as a history has it. */
#include "sim/workload/generated/answer.h"

#include <inttypes.h>

static void list_edn(const struct answer *answer, size_t from, size_t to, FILE *out)
{
    fputc('[', out);
    for (size_t i = from; i < to; i++)
        fprintf(out, "%s%" PRId64, i > from ? " " : "", answer->numbers[i]);
    fputc(']', out);
}

static void parts_edn(const struct generated_op *op, const struct answer *answer, FILE *out)
{
    for (uint32_t i = 0; i < op->count; i++) {
        const struct generated_part *const part = &op->parts[i];
        fprintf(out, "%s[:%s %" PRId64 " ", i == 0 ? "[" : " ", part->writes ? "append" : "r",
                part->key);
        if (part->writes)
            fprintf(out, "%" PRId64, part->value);
        else
            list_edn(answer, i == 0 ? 0 : answer->ends[i - 1], answer->ends[i], out);
        fputc(']', out);
    }
    fputc(']', out);
}

static void balances_edn(const struct answer *answer, FILE *out)
{
    fputc('{', out);
    for (size_t i = 0; i < answer->count; i += 2) {
        fprintf(out, "%s%" PRId64 " ", i > 0 ? ", " : "", answer->numbers[i]);
        fprintf(out, answer->numbers[i + 1] != ANSWER_NULL ? "%" PRId64 : "nil",
                answer->numbers[i + 1]);
    }
    fputc('}', out);
}

static void string_edn(const struct answer *answer, int64_t number, bool *quoted, FILE *out)
{
    if (number == GENERATED_EMPTY)
        fputs("\"\"", out);
    else if (number >= 0)
        fprintf(out, "%" PRId64, number);
    else
        fprintf(out, "\"%s\"", *quoted ? "..." : answer->foreign);
    *quoted |= number < 0;
}

static void store_edn(const struct generated_op *op, const struct answer *answer, FILE *out)
{
    bool quoted = false;

    fputc('[', out);
    if (op->function == FUNCTION_GET) {
        fprintf(out, "%" PRId64 " ", op->parts[0].key);
        string_edn(answer, answer->numbers[0], &quoted, out);
    }
    for (size_t i = 0; op->function == FUNCTION_SCAN && i < answer->count; i++) {
        fputs(i == 0 ? "[" : i % 2 == 0 ? " [" : " ", out);
        string_edn(answer, answer->numbers[i], &quoted, out);
        fputs(i % 2 == 0 ? "" : "]", out);
    }
    fputc(']', out);
}

void answer_edn(const struct generated_op *op, const struct answer *answer, FILE *out)
{
    const bool ok = answer->type == ANSWER_OK;
    const int64_t first = answer->count > 0 ? answer->numbers[0] : 0;

    if (!ok && answer->count > 0) {
        fprintf(out, "{:first %" PRId64 "}", first);
    } else if (ok && (op->function == FUNCTION_SCAN ||
                      (op->function == FUNCTION_GET && answer->count > 0))) {
        store_edn(op, answer, out);
    } else if (ok && op->function == FUNCTION_TXN) {
        parts_edn(op, answer, out);
    } else if (ok && op->function == FUNCTION_READ_SET) {
        list_edn(answer, 0, answer->count, out);
    } else if (ok && op->function == FUNCTION_BALANCES) {
        balances_edn(answer, out);
    } else if (ok && op->function == FUNCTION_POLL) {
        fputc('[', out);
        for (size_t i = 0; i < answer->count; i += 2) {
            fputs(i > 0 ? " " : "", out);
            list_edn(answer, i, i + 2, out);
        }
        fputc(']', out);
    } else if (answer->count == 0) {
        generated_op_edn(op, out);
    } else if (op->function == FUNCTION_READ) {
        fprintf(out, "[%" PRId64 " %" PRId64 "]", op->parts[0].key, first);
    } else {
        fprintf(out, "%" PRId64, first);
    }
}
