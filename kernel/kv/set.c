/* SET with its options, SETEX, PSETEX and GETEX. */
#include "kernel/kv/run.h"

/* The condition under which SET writes. */
enum condition {
    ALWAYS = 0,
    IF_ABSENT = 1,  /* NX */
    IF_PRESENT = 2, /* XX */
    IF_EQUAL = 3,   /* IFEQ */
};

struct options {
    enum condition condition;
    struct octo_kv_argument expected; /* IF_EQUAL */
    bool get;
    bool keep_expiry;
    bool expires;
    struct kv_lifetime lifetime;
    const char *unit; /* the option that set the lifetime */
};

static const struct {
    const char *word;
    bool seconds;
    bool absolute;
} UNITS[] = {
    {"ex", true, false}, {"px", false, false}, {"exat", true, true}, {"pxat", false, true}};

/* Parses an expiry option. Returns false if it is not one, conflicts with an earlier option, or
 * lacks its number. An option may be repeated, and the last one counts. */
static bool option_lifetime(struct kv_run *run, struct octo_kv_argument option,
                            struct octo_kv_argument *number, struct options *options)
{
    for (uint32_t i = 0; i < sizeof UNITS / sizeof UNITS[0]; i++) {
        if (!octo_kv_word_is(option, UNITS[i].word))
            continue;
        if (options->keep_expiry || run->calls.arguments == 0 ||
            (options->expires && options->unit != UNITS[i].word))
            return false;
        *number = octo_kv_argument_next(&run->calls);
        options->expires = true;
        options->unit = UNITS[i].word;
        options->lifetime.seconds = UNITS[i].seconds;
        options->lifetime.absolute = UNITS[i].absolute;
        return true;
    }
    return false;
}

/* The first `skipped` arguments are no options, and neither is the one after IFEQ. */
static bool has_absolute_option(struct octo_kv_calls *calls, uint32_t skipped)
{
    while (calls->arguments > skipped) {
        const struct octo_kv_argument word = octo_kv_argument_next(calls);
        if (skipped > 0)
            skipped--;
        else if (octo_kv_word_is(word, "exat") || octo_kv_word_is(word, "pxat"))
            return true;
        else if (octo_kv_word_is(word, "ifeq"))
            skipped = 1;
    }
    return false;
}

bool octo_kv_calls_absolute(const uint8_t *bytes, uint32_t size)
{
    struct octo_kv_calls calls;

    if (octo_kv_calls_open(bytes, size, &calls) != OCTO_ERR_OK)
        return false;
    for (const struct octo_kv_call_info *info = octo_kv_calls_next(&calls); info != NULL;
         info = octo_kv_calls_next(&calls)) {
        if (info->call == OCTO_KV_CALL_EXPIREAT || info->call == OCTO_KV_CALL_PEXPIREAT ||
            (info->call == OCTO_KV_CALL_SET && has_absolute_option(&calls, 2)) ||
            (info->call == OCTO_KV_CALL_GETEX && has_absolute_option(&calls, 1)))
            return true;
    }
    return false;
}

static bool option_condition(struct options *options, enum condition condition)
{
    if (options->condition != ALWAYS && options->condition != condition)
        return false;
    options->condition = condition;
    return true;
}

static bool option_take(struct kv_run *run, struct octo_kv_argument *number,
                        struct options *options)
{
    const struct octo_kv_argument option = octo_kv_argument_next(&run->calls);

    if (octo_kv_word_is(option, "nx"))
        return option_condition(options, IF_ABSENT);
    if (octo_kv_word_is(option, "xx"))
        return option_condition(options, IF_PRESENT);
    if (octo_kv_word_is(option, "ifeq")) {
        if (run->calls.arguments == 0 || !option_condition(options, IF_EQUAL))
            return false;
        options->expected = octo_kv_argument_next(&run->calls);
        return true;
    }
    if (octo_kv_word_is(option, "get")) {
        options->get = true;
        return true;
    }
    if (octo_kv_word_is(option, "keepttl")) {
        options->keep_expiry = true;
        return !options->expires;
    }
    return option_lifetime(run, option, number, options);
}

static bool condition_holds(const struct kv_run *run, const struct options *options, kv_at at)
{
    const struct kv_bytes expected = {options->expected.bytes, options->expected.size};
    switch (options->condition) {
    case ALWAYS:
        return true;
    case IF_ABSENT:
        return at == 0;
    case IF_PRESENT:
        return at != 0;
    case IF_EQUAL:
        return at != 0 && octo_kv_value_equals(run->allocator, at, expected);
    }
    return false;
}

/* Writes the value, or removes the key if the value would have expired already. */
static enum kv_outcome set_until(struct kv_run *run, const struct kv_key *key, kv_at at,
                                 struct octo_kv_argument value, uint64_t when)
{
    if (when == 0 || when > run->store->now)
        return octo_kv_run_write(run, key, 0, value, when);
    if (at != 0)
        octo_kv_store_remove(run->allocator, run->store, key);
    return KV_DONE;
}

enum kv_outcome octo_kv_set(struct kv_run *run)
{
    const struct kv_key key = octo_kv_run_key(run);
    const struct octo_kv_argument value = octo_kv_argument_next(&run->calls);
    struct octo_kv_argument number = {NULL, 0};
    struct options options = {.condition = ALWAYS};
    enum kv_outcome outcome = KV_DONE;
    uint64_t when = 0;

    while (run->calls.arguments > 0) {
        if (!option_take(run, &number, &options))
            return octo_kv_refuse(run, "ERR syntax error");
    }
    if (options.expires) {
        if (!octo_kv_number_read(number.bytes, number.size, &options.lifetime.number))
            return octo_kv_refuse(run, KV_NOT_A_NUMBER);
        outcome = octo_kv_lifetime_end(run, &options.lifetime, true, &when);
    }
    /* The old value usually does not matter, so only the write walks the tree. */
    const bool matters = options.get || options.condition != ALWAYS || options.keep_expiry ||
                         (when != 0 && when <= run->store->now);
    const kv_at at = matters ? octo_kv_run_find(run, &key) : 0;
    if (outcome == KV_DONE && options.get)
        outcome = octo_kv_answer_value(run, at);
    if (outcome != KV_DONE)
        return outcome;
    if (!condition_holds(run, &options, at)) {
        if (!options.get)
            octo_kv_reply_null(run->out);
        return KV_DONE;
    }
    if (options.keep_expiry && at != 0)
        when = octo_kv_when(run->allocator, octo_kv_entry_at(run->allocator, at));
    outcome = set_until(run, &key, at, value, when);
    return outcome != KV_DONE || options.get ? outcome : octo_kv_answer_ok(run);
}

enum kv_outcome octo_kv_setex(struct kv_run *run)
{
    struct kv_lifetime lifetime = {.seconds = run->info->call == OCTO_KV_CALL_SETEX};
    const struct kv_key key = octo_kv_run_key(run);
    uint64_t when;

    if (!octo_kv_run_number(run, &lifetime.number))
        return octo_kv_refuse(run, KV_NOT_A_NUMBER);
    enum kv_outcome outcome = octo_kv_lifetime_end(run, &lifetime, true, &when);
    if (outcome == KV_DONE)
        outcome = octo_kv_run_write(run, &key, 0, octo_kv_argument_next(&run->calls), when);
    return outcome == KV_DONE ? octo_kv_answer_ok(run) : outcome;
}

enum kv_outcome octo_kv_getex(struct kv_run *run)
{
    const struct kv_key key = octo_kv_run_key(run);
    struct octo_kv_argument number = {NULL, 0};
    struct options options = {.condition = ALWAYS};
    bool persist = false;
    uint64_t when = 0;

    while (run->calls.arguments > 0) {
        const struct octo_kv_argument option = octo_kv_argument_next(&run->calls);
        if (octo_kv_word_is(option, "persist") && !options.expires)
            persist = true;
        else if (persist || !option_lifetime(run, option, &number, &options))
            return octo_kv_refuse(run, "ERR syntax error");
    }
    const kv_at at = octo_kv_run_find(run, &key);
    enum kv_outcome outcome = octo_kv_answer_value(run, at);
    if (outcome != KV_DONE || at == 0)
        return outcome;
    if (persist && octo_kv_entry_at(run->allocator, at)->node.expires)
        return octo_kv_run_write(run, &key, octo_kv_value_size(run->allocator, at),
                                 (struct octo_kv_argument){NULL, 0}, 0);
    if (!options.expires)
        return KV_DONE;
    if (!octo_kv_number_read(number.bytes, number.size, &options.lifetime.number))
        return octo_kv_refuse(run, KV_NOT_A_NUMBER);
    outcome = octo_kv_lifetime_end(run, &options.lifetime, true, &when);
    return outcome == KV_DONE ? octo_kv_expiry_set(run, &key, at, when) : outcome;
}
