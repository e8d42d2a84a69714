/* What each Redis command does to the model, and what it replies.
 *
 * The first error of a call sticks and disables its writes, so a command is a list of its checks in
 * Redis's order, followed by its effect. */
#include "oracle/kv/state.h"
#include "oracle/outcome/outcome.h"

#define SYNTAX "ERR syntax error"
#define ARITY  "ERR wrong number of arguments for '%' command"

const char oracle_kv_no_memory[] = "OOM command not allowed when used memory > 'maxmemory'.";
const char oracle_kv_no_space[] = "ERR the reply is longer than the setting reply-bytes-max allows";

/* ---- Arguments ------------------------------------------------------------------------------- */

/* The options are bits, in the order of the words in option_of. */
enum {
    NX = 1 << 0,
    XX = 1 << 1,
    PX = 1 << 2,
    IFEQ = 1 << 3,
    GET = 1 << 4,
    GT = 1 << 5,
    LT = 1 << 6,
    KEEPTTL = 1 << 7,
    COUNT = 1 << 8,
    PERSIST = 1 << 9,
    IFNE = 1 << 10,
    EX = 1 << 11,
    EXAT = 1 << 12,
    PXAT = 1 << 13,
    SYNC = 1 << 14,
    ASYNC = 1 << 15,
    MATCH = 1 << 16,
    TYPE = 1 << 17,
    STRING = 1 << 18,
    UNITS = EX | PX | EXAT | PXAT,
};

struct options {
    uint32_t given;
    struct octo_kv_argument time, compared;
};

static struct octo_kv_argument next(struct model_run *run)
{
    return octo_kv_argument_next(&run->calls);
}

static uint32_t option_of(struct octo_kv_argument word)
{
    static const char words[][8] = {"nx",      "xx",    "px",      "ifeq", "get",   "gt",   "lt",
                                    "keepttl", "count", "persist", "ifne", "ex",    "exat", "pxat",
                                    "sync",    "async", "match",   "type", "string"};
    uint8_t lower[sizeof words[0]] = {0};

    for (uint32_t i = 0; i < word.size && i < sizeof lower; i++)
        lower[i] = word.bytes[i] | 0x20;
    for (uint32_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        if (memcmp(lower, words[i], sizeof lower) == 0)
            return 1u << i;
    }
    return 0;
}

static bool several(uint32_t options)
{
    return (options & (options - 1)) != 0;
}

/* Reads all remaining arguments. `error` is the reply to an option that is not allowed. */
static struct options options_read(struct model_run *run, uint32_t allowed, const char *error)
{
    struct options options = {.given = 0};

    while (run->calls.arguments > 0) {
        const struct octo_kv_argument word = next(run);
        const uint32_t option = option_of(word) & allowed;
        const bool valued = (option & (UNITS | IFEQ | IFNE)) != 0;
        if (option == 0 || (valued && run->calls.arguments == 0)) {
            oracle_kv_fail(run, true, error);
            run->detail = word;
            break;
        }
        options.given |= option;
        if (valued)
            *((option & UNITS) != 0 ? &options.time : &options.compared) = next(run);
    }
    oracle_kv_fail(run, several(options.given & (UNITS | KEEPTTL | PERSIST)), SYNTAX);
    return options;
}

/* A text is an integer exactly if printing that integer gives the text. */
static int64_t integer_of(struct model_run *run, struct octo_kv_argument text)
{
    const bool negative = text.size > 0 && text.bytes[0] == '-';
    uint8_t space[MODEL_NUMBER_BYTES];
    uint64_t digits = 0;

    for (uint32_t i = negative; i < text.size && i < sizeof space; i++)
        digits = digits * 10 + (text.bytes[i] & 15u);
    const int64_t number = (int64_t)(negative ? 0 - digits : digits);
    const struct octo_kv_argument printed = oracle_kv_decimal(space, number);
    oracle_kv_fail(run,
                   text.size == 0 || printed.size != text.size ||
                       memcmp(printed.bytes, text.bytes, text.size) != 0,
                   "ERR value is not an integer or out of range");
    return number;
}

/* Returns an expiry time in milliseconds. A key lives at least as long as was asked. */
static int64_t expiry_of(struct model_run *run, struct options options, int64_t least)
{
    const int64_t amount = integer_of(run, options.time);
    const uint64_t from = (run->time + (amount > 0 ? OCTO_MS - 1 : 0)) / OCTO_MS;
    int64_t ms = 0;
    const bool overflows =
        __builtin_mul_overflow(amount, (options.given & (EX | EXAT)) != 0 ? 1000 : 1, &ms) ||
        __builtin_add_overflow(ms, (options.given & (EX | PX)) != 0 ? (int64_t)from : 0, &ms);

    oracle_kv_fail(run, overflows || amount < least, "ERR invalid expire time in '%' command");
    oracle_kv_fail(run, run->time == 0, "ERR keys cannot expire here: the server has no clock");
    return ms;
}

/* ---- Effects --------------------------------------------------------------------------------- */

static void sizes_check(struct model_run *run, uint32_t key_size, uint64_t value_size)
{
    oracle_kv_fail(run, key_size > OCTO_KV_CALL_KEY_MAX, "ERR key is longer than 4096 bytes");
    oracle_kv_fail(run, value_size > OCTO_KV_CALL_VALUE_MAX,
                   "ERR string exceeds maximum allowed size (proto-max-bulk-len)");
}

static void put(struct model_run *run, struct octo_kv_argument key, struct model_write write)
{
    sizes_check(run, key.size, write.text.size);
    oracle_kv_fail(run, run->error == NULL && !oracle_kv_put(run->model, key, write),
                   oracle_kv_no_memory);
}

static bool erase(struct model_run *run, struct octo_kv_argument key)
{
    return run->error == NULL && oracle_kv_delete(run->model, key);
}

static void put_until(struct model_run *run, struct octo_kv_argument key, struct model_write write,
                      int64_t expiry_ms)
{
    write.expiry_ms = (uint64_t)expiry_ms;
    if (expiry_ms > (int64_t)run->model->now_ms)
        put(run, key, write);
    else
        (void)erase(run, key);
}

static const struct model_write SAME_VALUE = {.appends = true};

/* ---- Commands -------------------------------------------------------------------------------- */

/* The commands with one key get it in this form. `unit` is one of UNITS, if the name implies it. */
struct subject {
    struct octo_kv_argument key;
    const struct model_value *value;
    uint32_t unit;
};

static void get(struct model_run *run, const struct subject *it)
{
    oracle_kv_say_value(run, it->value);
    if (run->info->call == OCTO_KV_CALL_GETDEL)
        (void)erase(run, it->key);
    if (run->info->call == OCTO_KV_CALL_GETSET)
        put(run, it->key, (struct model_write){.text = next(run)});
}

static void set(struct model_run *run, const struct subject *it)
{
    struct model_write write = {.text = next(run)};
    const struct options options =
        options_read(run, NX | XX | IFEQ | GET | KEEPTTL | UNITS, SYNTAX);
    const bool expires = (options.given & UNITS) != 0;
    const bool writes =
        (options.given & (it->value->exists ? NX : XX)) == 0 &&
        ((options.given & IFEQ) == 0 || oracle_kv_equals(it->value, options.compared));

    oracle_kv_fail(run, several(options.given & (NX | XX | IFEQ)), SYNTAX);
    const int64_t expiry_ms = expires ? expiry_of(run, options, 1) : 0;
    if ((options.given & GET) != 0)
        oracle_kv_say_value(run, it->value);
    else
        oracle_kv_say(run, writes ? "+OK\r\n" : "_\r\n");
    write.expiry_ms = (options.given & KEEPTTL) != 0 ? it->value->expiry_ms : 0;
    if (writes && expires)
        put_until(run, it->key, write, expiry_ms);
    else if (writes)
        put(run, it->key, write);
}

static void setex(struct model_run *run, const struct subject *it)
{
    const int64_t expiry_ms = expiry_of(run, (struct options){it->unit, .time = next(run)}, 1);

    put_until(run, it->key, (struct model_write){.text = next(run)}, expiry_ms);
    oracle_kv_say(run, "+OK\r\n");
}

static void setnx(struct model_run *run, const struct subject *it)
{
    oracle_kv_say_number(run, ":", !it->value->exists);
    if (!it->value->exists)
        put(run, it->key, (struct model_write){.text = next(run)});
}

static void append(struct model_run *run, const struct subject *it)
{
    const struct model_write write = {next(run), true, it->value->expiry_ms};
    const uint64_t size = (uint64_t)it->value->text.size + write.text.size;

    sizes_check(run, it->key.size, size);
    put(run, it->key, write);
    oracle_kv_say_number(run, ":", (int64_t)size);
}

static void add(struct model_run *run, const struct subject *it)
{
    const struct octo_kv_argument old = {it->value->text.bytes, it->value->text.size};
    int64_t step = run->calls.arguments > 0 ? integer_of(run, next(run)) : 1;
    uint8_t space[MODEL_NUMBER_BYTES];

    if (run->info->call == OCTO_KV_CALL_DECR || run->info->call == OCTO_KV_CALL_DECRBY)
        oracle_kv_fail(run, __builtin_sub_overflow(0, step, &step), "ERR decrement would overflow");
    int64_t sum = it->value->exists ? integer_of(run, old) : 0;
    oracle_kv_fail(run, __builtin_add_overflow(sum, step, &sum),
                   "ERR increment or decrement would overflow");
    put(run, it->key,
        (struct model_write){oracle_kv_decimal(space, sum), false, it->value->expiry_ms});
    oracle_kv_say_number(run, ":", sum);
}

static void describe(struct model_run *run, const struct subject *it)
{
    if (run->info->call == OCTO_KV_CALL_STRLEN)
        oracle_kv_say_number(run, ":", it->value->text.size);
    else
        oracle_kv_say(run, it->value->exists ? "+string\r\n" : "+none\r\n");
}

static void delifeq(struct model_run *run, const struct subject *it)
{
    oracle_kv_say_number(run, ":", oracle_kv_equals(it->value, next(run)) && erase(run, it->key));
}

static void delex(struct model_run *run, const struct subject *it)
{
    oracle_kv_fail(run, run->calls.arguments != 0 && run->calls.arguments != 2, ARITY);
    if (run->error != NULL)
        return;
    const struct options options =
        options_read(run, IFEQ | IFNE, "ERR Invalid condition. Use IFEQ or IFNE");
    const uint32_t unmet = oracle_kv_equals(it->value, options.compared) ? IFNE : IFEQ;
    oracle_kv_say_number(run, ":", options.given != unmet && erase(run, it->key));
}

static void expire(struct model_run *run, const struct subject *it)
{
    const struct options time = {it->unit, .time = next(run)};
    const uint32_t given = options_read(run, NX | XX | GT | LT, "ERR Unsupported option %").given;

    oracle_kv_fail(run, (given & NX) != 0 && several(given),
                   "ERR NX and XX, GT or LT options at the same time are not compatible");
    oracle_kv_fail(run, several(given & (GT | LT)),
                   "ERR GT and LT options at the same time are not compatible");
    const int64_t wanted = expiry_of(run, time, INT64_MIN);
    const int64_t old = (int64_t)it->value->expiry_ms;
    const uint32_t met =
        old == 0 ? NX | LT : XX | (wanted > old ? GT : 0) | (wanted < old ? LT : 0);
    const bool changes = it->value->exists && (given & ~met) == 0;
    if (changes)
        put_until(run, it->key, SAME_VALUE, wanted);
    oracle_kv_say_number(run, ":", changes);
}

static void persist(struct model_run *run, const struct subject *it)
{
    oracle_kv_say_number(run, ":", it->value->expiry_ms != 0);
    if (it->value->expiry_ms != 0)
        put(run, it->key, SAME_VALUE);
}

static void getex(struct model_run *run, const struct subject *it)
{
    const struct options options = options_read(run, UNITS | PERSIST, SYNTAX);

    oracle_kv_say_value(run, it->value);
    if (options.given == PERSIST && it->value->expiry_ms != 0)
        put(run, it->key, SAME_VALUE);
    else if ((options.given & UNITS) != 0 && it->value->exists)
        put_until(run, it->key, SAME_VALUE, expiry_of(run, options, 1));
}

static void ttl(struct model_run *run, const struct subject *it)
{
    const uint64_t now_ms = octo_max_u64((run->time + OCTO_MS - 1) / OCTO_MS, run->model->now_ms);
    uint64_t time = it->value->expiry_ms;

    if (time == 0) {
        oracle_kv_say_number(run, ":", it->value->exists ? -1 : -2);
        return;
    }
    if ((it->unit & (EX | PX)) != 0)
        time -= octo_min_u64(time, now_ms);
    if ((it->unit & (EX | EXAT)) != 0)
        time = time / 1000 + (time % 1000 >= 500);
    oracle_kv_say_number(run, ":", (int64_t)time);
}

static void mget(struct model_run *run)
{
    oracle_kv_say_number(run, "*", run->calls.arguments);
    while (run->calls.arguments > 0)
        oracle_kv_say_value(run, oracle_kv_get(run->model, next(run)));
}

static void mset(struct model_run *run)
{
    const struct octo_kv_calls pairs = run->calls;
    const bool conditional = run->info->call == OCTO_KV_CALL_MSETNX;
    const bool nested = run->model->journaling;
    bool writes = true;

    oracle_kv_fail(run, pairs.arguments % 2 != 0, ARITY);
    while (run->calls.arguments >= 2) {
        const struct octo_kv_argument key = next(run);
        sizes_check(run, key.size, next(run).size);
        writes = writes && !(conditional && oracle_kv_get(run->model, key)->exists);
    }
    run->model->journaling = true;
    for (run->calls = pairs; writes && run->calls.arguments >= 2;) {
        const struct octo_kv_argument key = next(run);
        put(run, key, (struct model_write){.text = next(run)});
    }
    if (!nested)
        oracle_kv_journal_end(run->model, run->error != NULL);
    oracle_kv_say(run, !conditional ? "+OK\r\n" : writes ? ":1\r\n" : ":0\r\n");
}

static void exists(struct model_run *run)
{
    int64_t count = 0;

    while (run->calls.arguments > 0)
        count += oracle_kv_get(run->model, next(run))->exists;
    oracle_kv_say_number(run, ":", count);
}

static void del(struct model_run *run)
{
    int64_t count = 0;

    while (run->calls.arguments > 0)
        count += erase(run, next(run));
    oracle_kv_say_number(run, ":", count);
}

static void dbsize(struct model_run *run)
{
    oracle_kv_say_number(run, ":", (int64_t)run->model->count);
}

static void flushdb(struct model_run *run)
{
    oracle_kv_fail(run, run->calls.arguments > 1, SYNTAX);
    (void)options_read(run, SYNC | ASYNC, SYNTAX);
    for (const struct model_key *key = run->model->keys; key != NULL; key = key->next)
        (void)erase(run, (struct octo_kv_argument){key->name, key->name_size});
    oracle_kv_say(run, "+OK\r\n");
}

static void watch(struct model_run *run)
{
    if (run->model->journaling)
        oracle_kv_say(run, "+OK\r\n");
    else
        (void)oracle_kv_say_actual(run);
}

/* Takes the next element from a reply, and returns its bytes if it is a string. */
static struct octo_kv_argument element_take(struct model_run *run, struct octo_kv_argument *reply,
                                            uint8_t type)
{
    struct octo_reply_element element = {.type = 0};
    struct octo_kv_argument text = {reply->bytes, 0};

    oracle_kv_fail(run,
                   octo_reply_element(reply->bytes, reply->size, 3, &element) !=
                           OCTO_REPLY_COMPLETE ||
                       element.type != type,
                   "(a cursor and a list of keys)");
    if (run->error != NULL)
        return text;
    reply->bytes += element.size;
    reply->size -= element.size;
    if (type == '$') {
        text.bytes = (const uint8_t *)memchr(text.bytes, '\n', element.size) + 1;
        text.size = (uint32_t)(reply->bytes - text.bytes) - 2;
    }
    return text;
}

static bool is_zero(struct octo_kv_argument cursor)
{
    return cursor.size == 1 && cursor.bytes[0] == '0';
}

struct filter {
    bool from_start, other_type;
    struct octo_kv_argument pattern;
};

static struct filter filter_read(struct model_run *run)
{
    const struct octo_kv_argument cursor = next(run);
    struct filter filter = {.pattern = {(const uint8_t *)"*", 1}};
    uint64_t number = 0;

    for (uint32_t i = 0; i < cursor.size; i++)
        oracle_kv_fail(run,
                       cursor.bytes[i] < '0' || cursor.bytes[i] > '9' ||
                           __builtin_mul_overflow(number, 10, &number) ||
                           __builtin_add_overflow(number, cursor.bytes[i] - '0', &number),
                       "ERR invalid cursor");
    filter.from_start = number == 0;
    while (run->calls.arguments >= 2) {
        const uint32_t option = option_of(next(run));
        const struct octo_kv_argument value = next(run);
        if (option == MATCH)
            filter.pattern = value;
        else if (option == TYPE)
            filter.other_type = option_of(value) != STRING;
        else
            oracle_kv_fail(run, option != COUNT || integer_of(run, value) < 1, SYNTAX);
    }
    oracle_kv_fail(run, run->calls.arguments != 0, SYNTAX);
    oracle_kv_fail(run, filter.pattern.size > MODEL_PATTERN_BYTES,
                   "ERR pattern is longer than 1024 bytes");
    return filter;
}

static bool filter_passes(const struct filter *filter, const struct model_key *key)
{
    return key != NULL && key->value.exists && !filter->other_type &&
           oracle_kv_matches(filter->pattern, (struct octo_kv_argument){key->name, key->name_size});
}

/* An error in parentheses matches no reply. It tells the reader what was expected. */
static void scan(struct model_run *run)
{
    const struct filter filter = filter_read(run);

    if (run->error != NULL)
        return;
    struct octo_kv_argument reply = oracle_kv_say_actual(run);
    const uint64_t number = ++run->model->scans;
    oracle_kv_fail(run, reply.size == 0 ? !run->model->journaling : reply.bytes[0] == '-',
                   oracle_kv_no_space);
    if (reply.size == 0 || reply.bytes[0] == '-')
        return;
    (void)element_take(run, &reply, '*');
    const bool whole = is_zero(element_take(run, &reply, '$')) && filter.from_start;
    (void)element_take(run, &reply, '*');
    while (reply.size > 0 && run->error == NULL) {
        struct model_key *key = oracle_kv_find(run->model, element_take(run, &reply, '$'));
        oracle_kv_fail(run, !filter_passes(&filter, key) || key->scan == number,
                       "(distinct keys that exist and match)");
        if (key != NULL)
            key->scan = number;
    }
    for (const struct model_key *key = run->model->keys; whole && key != NULL; key = key->next)
        oracle_kv_fail(run, key->scan != number && filter_passes(&filter, key), "(all keys)");
}

static const struct {
    void (*one_key)(struct model_run *run, const struct subject *it);
    void (*other)(struct model_run *run);
    uint32_t unit;
} COMMANDS[] = {
    [OCTO_KV_CALL_GET] = {.one_key = get},
    [OCTO_KV_CALL_GETDEL] = {.one_key = get},
    [OCTO_KV_CALL_GETSET] = {.one_key = get},
    [OCTO_KV_CALL_SET] = {.one_key = set},
    [OCTO_KV_CALL_SETEX] = {.one_key = setex, .unit = EX},
    [OCTO_KV_CALL_PSETEX] = {.one_key = setex, .unit = PX},
    [OCTO_KV_CALL_SETNX] = {.one_key = setnx},
    [OCTO_KV_CALL_APPEND] = {.one_key = append},
    [OCTO_KV_CALL_INCR] = {.one_key = add},
    [OCTO_KV_CALL_DECR] = {.one_key = add},
    [OCTO_KV_CALL_INCRBY] = {.one_key = add},
    [OCTO_KV_CALL_DECRBY] = {.one_key = add},
    [OCTO_KV_CALL_STRLEN] = {.one_key = describe},
    [OCTO_KV_CALL_TYPE] = {.one_key = describe},
    [OCTO_KV_CALL_DELIFEQ] = {.one_key = delifeq},
    [OCTO_KV_CALL_DELEX] = {.one_key = delex},
    [OCTO_KV_CALL_EXPIRE] = {.one_key = expire, .unit = EX},
    [OCTO_KV_CALL_PEXPIRE] = {.one_key = expire, .unit = PX},
    [OCTO_KV_CALL_EXPIREAT] = {.one_key = expire, .unit = EXAT},
    [OCTO_KV_CALL_PEXPIREAT] = {.one_key = expire, .unit = PXAT},
    [OCTO_KV_CALL_PERSIST] = {.one_key = persist},
    [OCTO_KV_CALL_GETEX] = {.one_key = getex},
    [OCTO_KV_CALL_TTL] = {.one_key = ttl, .unit = EX},
    [OCTO_KV_CALL_PTTL] = {.one_key = ttl, .unit = PX},
    [OCTO_KV_CALL_EXPIRETIME] = {.one_key = ttl, .unit = EXAT},
    [OCTO_KV_CALL_PEXPIRETIME] = {.one_key = ttl, .unit = PXAT},
    [OCTO_KV_CALL_MGET] = {.other = mget},
    [OCTO_KV_CALL_MSET] = {.other = mset},
    [OCTO_KV_CALL_MSETNX] = {.other = mset},
    [OCTO_KV_CALL_EXISTS] = {.other = exists},
    [OCTO_KV_CALL_DEL] = {.other = del},
    [OCTO_KV_CALL_UNLINK] = {.other = del},
    [OCTO_KV_CALL_DBSIZE] = {.other = dbsize},
    [OCTO_KV_CALL_FLUSHDB] = {.other = flushdb},
    [OCTO_KV_CALL_WATCH] = {.other = watch},
    [OCTO_KV_CALL_SCAN] = {.other = scan},
};

void oracle_kv_call(struct model_run *run)
{
    const struct octo_kv_call_info *info = run->info;
    const int64_t words = 1 + (int64_t)run->calls.arguments;

    octo_assert(info->call < sizeof COMMANDS / sizeof COMMANDS[0]); /* A new call needs a row. */
    run->error = NULL;
    run->detail = (struct octo_kv_argument){NULL, 0};
    oracle_kv_fail(run, run->model->expected.size + MODEL_REPLY_BYTES > run->actual->capacity,
                   oracle_kv_no_space);
    oracle_kv_fail(run, info->arity > 0 ? words != info->arity : words < -info->arity, ARITY);
    if (run->error != NULL)
        return;
    if (COMMANDS[info->call].other != NULL) {
        COMMANDS[info->call].other(run);
        return;
    }
    const struct octo_kv_argument key = next(run);
    const struct subject it = {key, oracle_kv_get(run->model, key), COMMANDS[info->call].unit};
    COMMANDS[info->call].one_key(run, &it);
}
