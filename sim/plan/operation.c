#include "sim/plan/operation.h"
#include "common/text/text.h"

#include <inttypes.h>

const char *const generated_kind_names[] = {"",      "register", "set",  "list-append", "log",
                                            "queue", "lock",     "bank", "store",       NULL};

static const struct {
    const char *name;
    enum generated_kind kind;
    bool writes;
    const char *arguments;
} functions[FUNCTION_COUNT] = {
#define FUNCTION_ROW(name, text, kind, writes, arguments) \
    {text, GENERATED_##kind, writes, arguments},
    GENERATED_FUNCTIONS(FUNCTION_ROW)
#undef FUNCTION_ROW
};

const char *generated_function_name(enum generated_function function)
{
    octo_assert(function < FUNCTION_COUNT);
    return functions[function].name;
}

enum generated_function generated_function_find(enum generated_kind kind, const char *name,
                                                size_t size)
{
    enum generated_function function = 0;

    while (function < FUNCTION_COUNT &&
           (functions[function].kind != kind || strlen(functions[function].name) != size ||
            memcmp(functions[function].name, name, size) != 0))
        function++;
    return function;
}

uint32_t generated_functions_of(enum generated_kind kind)
{
    uint32_t bits = 0;

    if (kind == GENERATED_STORE)
        return 1u << FUNCTION_PUT | 1u << FUNCTION_GET;
    for (enum generated_function function = 0; function < FUNCTION_COUNT; function++)
        bits |= (uint32_t)(functions[function].kind == kind) << function;
    return bits & ~(1u << FUNCTION_REMOVE | 1u << FUNCTION_DELETE_KEY | 1u << FUNCTION_ABANDON);
}

struct generated_op generated_op_of(enum generated_function function, int64_t key, int64_t value)
{
    return (struct generated_op){
        .function = function, .count = 1, .parts = {{functions[function].writes, key, value, 0}}};
}

bool generated_op_writes(const struct generated_op *op)
{
    bool writes = false;

    for (uint32_t i = 0; i < op->count; i++)
        writes |= op->parts[i].writes;
    return writes;
}

bool generated_op_removes(const struct generated_op *op)
{
    return op->function == FUNCTION_REMOVE || op->function == FUNCTION_DELETE_KEY ||
           op->function == FUNCTION_DELETE;
}

/* ---- Writing --------------------------------------------------------------------------------- */

static uint32_t size_of(const struct octo_text *out)
{
    octo_assert(out->used + 1 < out->size);
    return (uint32_t)out->used;
}

/* Writes the value of a store's put, and its size. */
static void stored_put(const struct generated_part *part, struct octo_text *out)
{
    if (part->value == GENERATED_EMPTY)
        octo_text_add(out, " empty");
    else
        octo_text_add(out, " %" PRId64 " %" PRId64, part->value, part->size);
}

uint32_t generated_op_text(const struct generated_op *op, char text[GENERATED_TEXT_BYTES])
{
    struct octo_text out = {text, GENERATED_TEXT_BYTES, 0};

    octo_text_add(&out, "%s", functions[op->function].name);
    for (const char *argument = functions[op->function].arguments; *argument != '\0'; argument++)
        octo_text_add(&out, " %" PRId64,
                      *argument == 'k'   ? op->parts[0].key
                      : *argument == 'e' ? op->expected
                      : *argument == 'f' ? op->from
                      : *argument == 't' ? op->to
                                         : op->parts[0].value);
    if (op->function == FUNCTION_PUT)
        stored_put(&op->parts[0], &out);
    for (uint32_t i = 0; op->function == FUNCTION_TXN && i < op->count; i++) {
        const struct generated_part *const part = &op->parts[i];
        octo_text_add(&out, "%s %s %" PRId64, i > 0 ? "," : "", part->writes ? "append" : "r",
                      part->key);
        if (part->writes)
            octo_text_add(&out, " %" PRId64, part->value);
    }
    for (uint32_t i = 0; op->function == FUNCTION_BATCH && i < op->count; i++) {
        const struct generated_part *const part = &op->parts[i];
        octo_text_add(&out, "%s %s %" PRId64, i > 0 ? "," : "", part->value != 0 ? "put" : "delete",
                      part->key);
        if (part->value != 0)
            stored_put(part, &out);
    }
    return size_of(&out);
}

static bool has_value(const struct generated_op *op)
{
    return (op->parts[0].writes && op->function != FUNCTION_DELETE_KEY) ||
           op->function == FUNCTION_POLL;
}

static void json_end_put(const struct generated_op *op, struct octo_text *out)
{
    if (op->id != 0)
        octo_text_add(out, ",\"id\":%u", op->id);
    if (op->holder != 0)
        octo_text_add(out, ",\"holder\":%u", op->holder);
    /* Released adapters take 0 for no limit, or read an unsigned integer. */
    if (op->timeout_ms == GENERATED_EXPIRED)
        octo_text_add(out, ",\"timeout_ms\":1,\"expired\":true");
    else if (op->timeout_ms != 0)
        octo_text_add(out, ",\"timeout_ms\":%u", op->timeout_ms);
    octo_text_add(out, "}\n");
}

uint32_t generated_op_json_end(const struct generated_op *op, char text[GENERATED_TEXT_BYTES])
{
    struct octo_text out = {text, GENERATED_TEXT_BYTES, 0};

    json_end_put(op, &out);
    return size_of(&out);
}

uint32_t generated_op_json(const struct generated_op *op, const char *host,
                           char text[GENERATED_TEXT_BYTES])
{
    const struct generated_part *const first = &op->parts[0];
    struct octo_text out = {text, GENERATED_TEXT_BYTES, 0};

    octo_text_add(&out, "{\"f\":\"%s\",\"value\":", functions[op->function].name);
    if (op->function == FUNCTION_TXN) {
        for (const struct generated_part *part = first; part < first + op->count; part++) {
            octo_text_add(&out, "%s[\"%s\",%" PRId64 ",", part == first ? "[" : ",",
                          part->writes ? "append" : "r", part->key);
            octo_text_add(&out, part->writes ? "%" PRId64 "]" : "null]", part->value);
        }
        octo_text_add(&out, "]");
    } else if (op->function == FUNCTION_CAS) {
        octo_text_add(&out, "[%" PRId64 ",%" PRId64 "]", op->expected, first->value);
    } else if (op->function == FUNCTION_TRANSFER) {
        octo_text_add(&out, "{\"from\":%" PRId64 ",\"to\":%" PRId64 ",\"amount\":%" PRId64 "}",
                      op->from, op->to, first->value);
    } else {
        octo_text_add(&out, has_value(op) ? "%" PRId64 : "null", first->value);
    }
    if (functions[op->function].kind == GENERATED_REGISTER)
        octo_text_add(&out, ",\"key\":%" PRId64, first->key);
    octo_text_add(&out, ",\"node\":\"%s\"", host);
    json_end_put(op, &out);
    return size_of(&out);
}

static void pair_edn(const struct generated_part *part, FILE *out)
{
    if (part->value == 0 || part->value == GENERATED_EMPTY)
        fprintf(out, "[%" PRId64 " %s]", part->key, part->value == 0 ? "nil" : "\"\"");
    else
        fprintf(out, "[%" PRId64 " %" PRId64 "]", part->key, part->value);
}

static void store_edn(const struct generated_op *op, FILE *out)
{
    if (op->function == FUNCTION_BATCH) {
        for (uint32_t i = 0; i < op->count; i++) {
            fputc(i == 0 ? '[' : ' ', out);
            pair_edn(&op->parts[i], out);
        }
        fputc(']', out);
    } else if (functions[op->function].arguments[0] == 'k') {
        pair_edn(&op->parts[0], out);
    } else {
        fputs("nil", out);
    }
}

void generated_op_edn(const struct generated_op *op, FILE *out)
{
    const struct generated_part *const first = &op->parts[0];

    if (functions[op->function].kind == GENERATED_STORE) {
        store_edn(op, out);
    } else if (op->function == FUNCTION_TXN) {
        for (const struct generated_part *part = first; part < first + op->count; part++) {
            fputs(part == first ? "[" : " ", out);
            fprintf(out,
                    part->writes ? "[:append %" PRId64 " %" PRId64 "]" : "[:r %" PRId64 " nil]",
                    part->key, part->value);
        }
        fputc(']', out);
    } else if (op->function == FUNCTION_CAS) {
        fprintf(out, "[%" PRId64 " [%" PRId64 " %" PRId64 "]]", first->key, op->expected,
                first->value);
    } else if (functions[op->function].kind == GENERATED_REGISTER) {
        fprintf(out, has_value(op) ? "[%" PRId64 " %" PRId64 "]" : "[%" PRId64 " nil]", first->key,
                first->value);
    } else if (op->function == FUNCTION_TRANSFER) {
        fprintf(out, "{:from %" PRId64 ", :to %" PRId64 ", :amount %" PRId64 "}", op->from, op->to,
                first->value);
    } else {
        fprintf(out, has_value(op) ? "%" PRId64 : "nil", first->value);
    }
}

/* ---- Reading a plan's form ------------------------------------------------------------------- */

struct words {
    const char *at, *end;
};

static void blanks_skip(struct words *words)
{
    while (words->at < words->end && *words->at == ' ')
        words->at++;
}

/* Returns the size of the next word, and moves past it. */
static size_t word_take(struct words *words, const char **word)
{
    blanks_skip(words);
    for (*word = words->at; words->at < words->end && *words->at != ' ' && *words->at != ',';)
        words->at++;
    return (size_t)(words->at - *word);
}

static bool number_take(struct words *words, int64_t most, int64_t *number)
{
    const char *word;
    const size_t size = word_take(words, &word);

    *number = 0;
    for (size_t i = 0; i < size; i++) {
        if (word[i] < '0' || word[i] > '9' || *number > (most - (word[i] - '0')) / 10)
            return false;
        *number = 10 * *number + (word[i] - '0');
    }
    return size > 0;
}

static bool word_is(const char *word, size_t size, const char *wanted)
{
    return size == strlen(wanted) && memcmp(word, wanted, size) == 0;
}

static bool stored_take(struct words *words, struct generated_part *part)
{
    struct words rest = *words;
    const char *word;
    const size_t size = word_take(&rest, &word);

    if (!word_is(word, size, "empty"))
        return number_take(words, GENERATED_VALUE_LIMIT - 1, &part->value) && part->value != 0 &&
               number_take(words, GENERATED_SIZE_MAX, &part->size);
    *words = rest;
    part->value = GENERATED_EMPTY;
    return true;
}

static bool part_take(struct words *words, bool batch, struct generated_part *part)
{
    const char *word;
    const size_t size = word_take(words, &word);
    const bool valued = word_is(word, size, batch ? "put" : "append");

    *part = (struct generated_part){.writes = batch || valued};
    if ((!valued && !word_is(word, size, batch ? "delete" : "r")) ||
        !number_take(words, (batch ? GENERATED_KEY_LIMIT : GENERATED_VALUE_LIMIT) - 1, &part->key))
        return false;
    return !valued || (batch ? stored_take(words, part)
                             : number_take(words, GENERATED_VALUE_LIMIT - 1, &part->value));
}

static bool parts_take(struct words *words, struct generated_op *op)
{
    for (op->count = 0; op->count < GENERATED_PARTS_MAX; words->at++) {
        if (!part_take(words, op->function == FUNCTION_BATCH, &op->parts[op->count++]))
            return false;
        blanks_skip(words);
        if (words->at == words->end || *words->at != ',')
            return true;
    }
    return false;
}

bool generated_op_parse(enum generated_kind kind, const char *text, size_t size,
                        struct generated_op *op)
{
    struct words words = {text, text + size};
    const char *name;
    const size_t name_size = word_take(&words, &name);
    const enum generated_function function = generated_function_find(kind, name, name_size);

    if (function == FUNCTION_COUNT)
        return false;
    *op = generated_op_of(function, 0, 0);
    for (const char *argument = functions[function].arguments; *argument != '\0'; argument++) {
        if (!number_take(&words,
                         *argument == 'o'          ? GENERATED_NUMBER_MAX
                         : kind == GENERATED_STORE ? GENERATED_KEY_LIMIT - 1
                                                   : GENERATED_VALUE_LIMIT - 1,
                         *argument == 'k'   ? &op->parts[0].key
                         : *argument == 'e' ? &op->expected
                         : *argument == 'f' ? &op->from
                         : *argument == 't' ? &op->to
                                            : &op->parts[0].value))
            return false;
    }
    if (((function == FUNCTION_TXN || function == FUNCTION_BATCH) && !parts_take(&words, op)) ||
        (function == FUNCTION_PUT && !stored_take(&words, &op->parts[0])))
        return false;
    if (function == FUNCTION_TRANSFER &&
        (op->from == op->to || op->from >= GENERATED_ACCOUNTS || op->to >= GENERATED_ACCOUNTS))
        return false;
    blanks_skip(&words);
    return words.at == words.end;
}

const char *generated_op_examples(enum generated_kind kind)
{
    static const char *const examples[] = {
        [GENERATED_REGISTER] =
            "'read KEY', 'write KEY VALUE', 'cas KEY EXPECTED VALUE' or 'delete KEY'",
        [GENERATED_SET] = "'add VALUE', 'remove VALUE' or 'read'",
        [GENERATED_LIST_APPEND] = "'txn r KEY, append KEY VALUE' with up to 16 parts",
        [GENERATED_LOG] = "'send VALUE' or 'poll OFFSET'",
        [GENERATED_QUEUE] = "'enqueue VALUE', 'dequeue' or 'abandon'",
        [GENERATED_LOCK] = "'acquire' or 'release'",
        [GENERATED_BANK] = "'read' or 'transfer FROM TO AMOUNT' between two of the accounts 0 to 7",
        [GENERATED_STORE] = "put KEY VALUE SIZE, get KEY, delete KEY, batch, scan, compact or sync",
    };

    octo_assert(kind != GENERATED_NONE);
    return examples[kind];
}
