/* The model of a Redis connection: the checks that every command passes, transactions and WATCH. */
#include "oracle/outcome/connection.h"

/* The manual does not say how much of a transaction's space a local command takes. The model does
 * not judge one unless the space would suffice if each took this much more than its words. */
#define LOCAL_EXTRA_BYTES (16u + 4u * OCTO_REDIS_WORDS_MAX)
/* ONCE ... EXEC may take this much beyond the limit of the transaction that it ends. */
#define ONCE_EXTRA_BYTES  128u

/* ---- Transactions ---------------------------------------------------------------------------- */

static void watches_end(struct octo_redis_model *model)
{
    model->watched_count = 0;
    model->watch_muted = false;
}

static void transaction_end(struct octo_redis_model *model)
{
    model->queueing = model->spoiled = false;
    watches_end(model);
}

static void unwatch(struct step *step)
{
    watches_end(step->model);
    step_reply(step, "+OK");
}

static void reset(struct step *step)
{
    transaction_end(step->model);
    step_reset(step);
}

static void request_begin(struct step *step, uint32_t flags)
{
    const enum octo_err err = octo_kv_calls_begin(&step->setup->request, flags);

    octo_assert(err == OCTO_ERR_OK);
    step->model->request_bytes = step->setup->request.size;
    step->model->calls = step->model->queue_bytes = 0;
}

static void request_add(struct step *step, uint8_t call, const struct octo_kv_argument *arguments,
                        uint32_t count)
{
    struct octo_buffer *request = &step->setup->request;
    const enum octo_err err = octo_kv_calls_add(request, call, arguments, count);

    octo_assert(err == OCTO_ERR_OK);
    step->model->request_bytes = request->size;
    step->model->calls++;
}

static void multi(struct step *step)
{
    struct octo_redis_model *model = step->model;
    struct octo_kv_argument pairs[2 * OCTO_REDIS_WATCHED_MAX];
    uint8_t positions[OCTO_REDIS_WATCHED_MAX][OCTO_KV_REVISION_BYTES];

    step_reply(step, model->queueing ? "-ERR MULTI calls can not be nested" : "+OK");
    if (model->queueing)
        return;
    model->queueing = true;
    request_begin(step, OCTO_KV_CALLS_ALL);
    for (size_t i = 0; i < model->watched_count; i++) {
        octo_put_u64(positions[i], model->watched[i].position);
        pairs[2 * i] = (struct octo_kv_argument){model->watched[i].key, model->watched[i].size};
        pairs[2 * i + 1] = (struct octo_kv_argument){positions[i], sizeof positions[i]};
    }
    if (model->watched_count > 0)
        request_add(step, OCTO_KV_CALL_WATCH, pairs, 2 * model->watched_count);
}

static void discard(struct step *step)
{
    step_reply(step, step->model->queueing ? "+OK" : "-ERR DISCARD without MULTI");
    if (step->model->queueing)
        transaction_end(step->model);
}

/* The queue has one byte for each command, which is 0 for a call. For another command it is the
 * number of words, which follow with a zero byte behind each. */
static void enqueue(struct step *step, uint8_t count)
{
    struct octo_buffer *queue = &step->setup->queue;

    buffer_append(queue, &count, 1);
    for (uint32_t i = 0; i < count; i++) {
        buffer_append(queue, step->words[i].bytes, step->words[i].size);
        buffer_append(queue, "", 1);
    }
    step->model->queue_bytes = queue->size;
    step_reply(step, "+QUEUED");
}

static void queued_run(struct step *step);

static void queue_run(const struct step *exec)
{
    const uint8_t *at = exec->setup->queue.bytes;

    while (at < exec->setup->queue.bytes + exec->model->queue_bytes) {
        struct octo_kv_argument words[OCTO_REDIS_WORDS_MAX];
        struct step step = {exec->model, exec->setup, exec->due, words, *at++, true, ""};
        for (uint32_t i = 0; i < step.count; at += words[i++].size + 1)
            words[i] = word_of((const char *)at);
        if (step.count == 0)
            step_reply_with(&step, OCTO_REDIS_RESULT, NULL, NULL);
        else
            queued_run(&step);
    }
}

static void watch_note(struct step *step)
{
    step->due->watch = step->model->watched_count > 0 ? step->model->watched[0].position + 1 : 0;
    step->due->watch_muted = step->model->watch_muted;
}

static void exec(struct step *step)
{
    struct octo_redis_model *model = step->model;
    struct octo_buffer *patterns = &step->setup->patterns;
    const struct octo_redis_model before = *model;

    if (!model->queueing) {
        step_reply(step, "-ERR EXEC without MULTI");
        return;
    }
    if (model->spoiled) {
        step_reply(step, "-EXECABORT Transaction discarded because of previous errors.");
    } else if (model->calls == 0) { /* The patterns become the elements of a single one. */
        buffer_append(patterns, "(", 1);
        queue_run(step);
        for (uint32_t i = 0; i < patterns->size; i++)
            patterns->bytes[i] = patterns->bytes[i] == '\0' ? ' ' : patterns->bytes[i];
        patterns->size -= step->due->count > 0;
        step->due->count = 0;
        step_reply(step, ")");
    } else { /* If the cluster does not execute it, its local commands have no effect either. */
        step->due->route = OCTO_REDIS_EXEC;
        watch_note(step);
        queue_run(step);
        model->stale_unsure = before.stale_unsure || before.stale != model->stale;
        model->stale = model->stale || before.stale;
        for (uint32_t i = 0; i < OCTO_REDIS_LABELS; i++)
            model->label_unsure[i] =
                before.label_unsure[i] || strcmp(before.labels[i], model->labels[i]) != 0;
    }
    transaction_end(model);
}

/* Like EXEC alone, ONCE ... EXEC ends the transaction even if it fails. */
static void once(struct step *step)
{
    if (step->model->queueing && !step_is(step, "once & & exec*")) {
        step_refuse(step, "-ERR * inside MULTI*", step->words[0]);
        return;
    }
    if (step->model->queueing)
        transaction_end(step->model);
    if (step->setup->keys && step_is(step, "once & & exec *"))
        step_reply(step, NULL);
    step_report(step);
}

static void watch_add(struct step *step, uint32_t position)
{
    struct octo_redis_model *model = step->model;

    for (uint32_t i = 1; i < step->count; i++) {
        if (model->watched_count == OCTO_REDIS_WATCHED_MAX ||
            step->words[i].size > sizeof model->watched[0].key) {
            step_reply(step, NULL);
            return;
        }
        struct octo_redis_watched *watched = &model->watched[model->watched_count++];
        *watched = (struct octo_redis_watched){position, (uint8_t)step->words[i].size, {0}};
        memcpy(watched->key, step->words[i].bytes, watched->size);
    }
    model->watch_muted = model->watch_muted || step->due->muted;
    watch_note(step);
}

static void call_take(struct step *step, uint8_t call, uint32_t position)
{
    if (step->model->queueing && call == OCTO_KV_CALL_WATCH) {
        step_reply(step, "-ERR WATCH inside MULTI is not allowed");
        return;
    }
    if (step->model->queueing) {
        enqueue(step, 0);
    } else {
        step->due->route = OCTO_REDIS_CALL;
        request_begin(step, 0);
    }
    request_add(step, call, step->words + 1, step->count - 1);
    if (call == OCTO_KV_CALL_WATCH)
        watch_add(step, position);
}

/* ---- Commands -------------------------------------------------------------------------------- */

static const struct rule RULES[] = {
    {"discard", 1, AT_ONCE | KEYS, discard}, {"exec", 1, AT_ONCE | KEYS, exec},
    {"multi", 1, AT_ONCE | KEYS, multi},     {"once", -4, AT_ONCE, once},
    {"reset", 1, OPEN | AT_ONCE, reset},     {"unwatch", 1, KEYS, unwatch},
};

static struct rule rule_find(const struct step *step)
{
    const struct rule rule = step_rule_in(step, RULES, LENGTH(RULES));

    return rule.name != NULL ? rule : step_rule(step);
}

static void queued_run(struct step *step)
{
    step_line_make(step);
    rule_find(step).run(step);
}

static void unknown(struct step *step)
{
    const bool short_line = strlen(step->line) < LINE_BYTES - 1;

    step->model->spoiled = step->model->queueing;
    step_reply_with(step,
                    step_is(step, "eval*") ? "-ERR unknown command '$': Octo runs no scripts*"
                    : step->count == 3 && short_line
                        ? "-ERR unknown command '$', with args beginning with: '$' '$' "
                        : "-ERR unknown command '$', with args beginning with: *",
                    step->words, NULL);
}

static void local_take(struct step *step, const struct rule *rule, uint64_t bytes)
{
    const struct octo_redis_model *model = step->model;
    const uint64_t most = bytes + (uint64_t)LOCAL_EXTRA_BYTES * (1 + model->queue_bytes / 4);
    const bool needs_space = model->queueing && (step->count > 1 || (rule->flags & AT_ONCE) == 0);

    if (bytes >= LINE_BYTES || step->count > OCTO_REDIS_WORDS_MAX ||
        (needs_space &&
         most + model->request_bytes + model->queue_bytes > step->setup->command_bytes_max))
        step_reply(step, NULL);
    else if (rule->run == NULL)
        step_refuse(step, "-ERR unknown subcommand '$'. Try & HELP.", step->words[1]);
    else if (model->queueing && (rule->flags & NO_MULTI) != 0)
        step_refuse(step, "-ERR * inside MULTI*", step->words[0]);
    else if (model->queueing && (rule->flags & AT_ONCE) == 0)
        enqueue(step, (uint8_t)step->count);
    else
        rule->run(step);
}

static void command_take(struct step *step, uint32_t position)
{
    struct octo_redis_model *model = step->model;
    const struct octo_kv_call_info *call =
        step->setup->keys ? octo_kv_call_named(step->words[0].bytes, step->words[0].size) : NULL;
    const struct rule rule =
        call != NULL ? (struct rule){call->name, call->arity, 0, NULL} : rule_find(step);
    uint64_t bytes = 0;

    for (uint32_t i = 1; i < step->count; i++)
        bytes += step->words[i].size;
    const uint64_t before = model->queueing ? model->request_bytes : OCTO_KV_CALLS_HEADER_BYTES;
    const uint64_t extra = model->queueing && rule.run == once ? ONCE_EXTRA_BYTES : 0;
    const bool too_large = before + octo_kv_call_bytes(step->count - 1, bytes) >
                           step->setup->command_bytes_max + extra;
    const bool wrong_arity =
        rule.arity >= 0 ? step->count != (uint32_t)rule.arity : step->count < (uint32_t)-rule.arity;

    if (rule.name == NULL) {
        unknown(step);
    } else if (wrong_arity && rule.run == exec) {
        transaction_end(model);
        step_reply(step, "-EXECABORT * wrong number of arguments*");
    } else if (wrong_arity && !model->authenticated && strchr(rule.name, '|') != NULL) {
        step_reply(step, "-*"); /* Two errors apply. */
    } else if (wrong_arity) {
        step_refuse(step, "-ERR wrong number of arguments for '$' command", word_of(rule.name));
    } else if (!model->authenticated && (rule.flags & OPEN) == 0) {
        step_reply(step, "-NOAUTH *");
    } else if (too_large && (call != NULL || step->count > 1)) {
        step_refuse(step, "-TOOLARGE *", step->words[0]);
    } else if (call != NULL) {
        call_take(step, call->call, position);
    } else {
        local_take(step, &rule, bytes + step->words[0].size + step->count);
    }
}

struct octo_redis_due octo_redis_model_step(struct octo_redis_model *model,
                                            struct octo_redis_setup *setup, uint32_t position,
                                            const struct octo_kv_argument *words, uint32_t count)
{
    struct octo_redis_due due = {.route = OCTO_REDIS_LOCAL,
                                 .muted = model->closed || model->replies != OCTO_REPLIES_ON};
    struct step step = {model, setup, &due, words, count, false, ""};

    octo_assert(count > 0);
    if (model->queueing) { /* This undoes what a copy has added. */
        setup->request.size = model->request_bytes;
        setup->queue.size = model->queue_bytes;
        octo_put_u16(setup->request.bytes + 2, (uint16_t)model->calls);
    } else {
        setup->queue.size = 0;
    }
    setup->patterns.size = 0;
    if (model->replies == OCTO_REPLIES_SKIP)
        model->replies = OCTO_REPLIES_ON;
    model->authenticated = model->authenticated || setup->password == NULL;
    step_line_make(&step);
    if (!model->closed)
        command_take(&step, position);
    due.patterns = (const char *)setup->patterns.bytes;
    due.size = setup->patterns.size;
    due.request = setup->request;
    return due;
}
