#include "sim/programs/clients/clients.h"

#include <stdlib.h>

#define PAUSE_NS    (50 * OCTO_MS) /* It doubles with each setback. */
#define SHOWN_BYTES 100

void adapter_create(struct octo_world *world)
{
    run_of(world)->clients->planned = op_lines_begin(&run_of(world)->clients->lines, world);
    callers_draw(&run_of(world)->clients->callers, world);
}

void adapter_moved(struct octo_world *world)
{
    if (run_of(world)->clients->planned && run_of(world)->phase == PHASE_WORK)
        KIND_CALL(wake, world);
}

octo_time_ns adapter_backoff(uint32_t *setbacks, octo_time_ns most)
{
    return octo_min_u64(PAUSE_NS << octo_min_u64((*setbacks)++, 16), most);
}

void adapter_history_add(struct octo_world *world, uint32_t number, const struct generated_op *op,
                         const struct answer *answer, const char *value)
{
    static const char *const types[] = {"invoke", "ok", "fail", "info"};
    char *line = NULL;
    size_t size = 0;

    if (op->function == FUNCTION_LOCAL)
        return;
    FILE *const out = open_memstream(&line, &size);
    octo_assert(out != NULL);
    fprintf(out, "%u :%s :%s ", op->slot, types[answer != NULL ? answer->type : 0],
            generated_function_name(op->function));
    if (value != NULL)
        fputs(value, out);
    else if (answer != NULL)
        answer_edn(op, answer, out);
    else
        generated_op_edn(op, out);
    if (answer != NULL && answer->error[0] != '\0')
        fprintf(out, " %s", answer->error);
    const bool written = fclose(out) == 0;
    octo_assert(written);
    (void)operations_take_limited(world, FIRST_CLIENT + number, op->node,
                                  callers_is_hurried(world, op) ? op->timeout_ms : 0, line);
    free(line);
}

enum answer_result adapter_read(struct octo_world *world, uint32_t computer,
                                const struct generated_op *const *ops, uint32_t count,
                                const char *text, size_t size)
{
    const struct programs_run *const run = run_of(world);
    enum answer_result result = answer_find(ops, count, text, size, &run->clients->answer);
    const struct generated_op *op = run->clients->answer.op;

    /* The comparison can do without a node, so a timeout would hide this. */
    if (result == ANSWER_NOT_JSON && count > 0 && ops[0] != NULL &&
        ops[0]->function == FUNCTION_LOCAL) {
        op = ops[0];
        char why[2 * ANSWER_TEXT_BYTES];
        (void)snprintf(why, sizeof why, "that is not JSON, or it nests too deeply: %s",
                       run->clients->answer.error);
        answer_error_set(&run->clients->answer, why);
        result = ANSWER_MALFORMED;
    }
    if (result != ANSWER_MALFORMED)
        return result;
    char request[GENERATED_TEXT_BYTES] = "";
    const uint32_t length =
        op == NULL ? 0
        : computer <= LINUX_CLIENT
            ? generated_op_text(op, request)
            : generated_op_json(op, linux_name(run->model, op->node), request) - 1;
    (void)operations_refuse(world, "%s answers %.*s%s%s%.*s, but %s",
                            linux_name(run->model, computer), (int)octo_min_u64(size, SHOWN_BYTES),
                            text, size > SHOWN_BYTES ? "..." : "", op != NULL ? " to " : "",
                            (int)octo_min_u64(length, 2 * SHOWN_BYTES - 40), request,
                            run->clients->answer.error);
    return result;
}

/* A report has little space, so it gets the exception without the words about the exit. */
void adapter_failed(struct octo_world *world, enum generated_function called, const char *error,
                    bool exits, bool is_work)
{
    struct adapter_function *const function = &run_of(world)->clients->functions[called];
    const char *const cause = exits ? strstr(error, ": ") : NULL;

    function->exits += exits;
    function->exits_without_fault |= exits && is_work && !run_of(world)->census->closed;
    if (error[0] != '\0' && (exits || function->exits == 0))
        (void)snprintf(function->error, sizeof function->error, "%s",
                       cause != NULL ? cause + 2 : error);
}
