/* The operations of generated workloads, and the answers to them. */
#include "sim/history/read.h"
#include "sim/decision.h"
#include "sim/workload/generated/answer.h"
#include "sim/workload/generated/local_state.h"
#include "sim/workload/generated/store_text.h"

#include <criterion/criterion.h>
#include <stdlib.h>

#define MUTATIONS 3000u /* of each line */

static const struct sample {
    enum generated_kind kind;
    const char *op, *request, *answer, *edn;
} samples[] = {
    {GENERATED_REGISTER, "read 3", "\"read\",\"value\":null,\"key\":3",
     "{\"type\":\"ok\",\"value\":-7}", "[3 -7]"},
    {GENERATED_REGISTER, "write 3 7", "\"write\",\"value\":7,\"key\":3",
     "\xef\xbb\xbf{\"type\":\"ok\"}", "[3 7]"},
    {GENERATED_REGISTER, "cas 3 7 8", "\"cas\",\"value\":[7,8],\"key\":3",
     "{\"error\":\"1 :ok :read \\\"a\\\"\\n\\u00e4\",\"type\":\"fail\"}", "[3 [7 8]]"},
    {GENERATED_SET, "add 7", "\"add\",\"value\":7",
     "{\"x\":{\"type\":\"ok\"},\"type\":\"info\",\"error\":[1.5e+3,true]}", "7"},
    {GENERATED_SET, "read", "\"read\",\"value\":null",
     " { \"value\" : [ 2 , 1 ] , \"type\" : \"ok\" } ", "[2 1]"},
    {GENERATED_LIST_APPEND, "txn r 1, append 2 7, r 2",
     "\"txn\",\"value\":[[\"r\",1,null],[\"append\",2,7],[\"r\",2,null]]",
     "{\"type\":\"ok\",\"value\":[[\"r\",1,null],[\"append\",2,7],[\"r\",2,[3,7]]]}",
     "[[:r 1 []] [:append 2 7] [:r 2 [3 7]]]"},
    {GENERATED_LOG, "send 7", "\"send\",\"value\":7",
     "{\"type\":\"ok\",\"value\":8999999999999999999}", "8999999999999999999"},
    {GENERATED_LOG, "poll 0", "\"poll\",\"value\":0", "{\"type\":\"ok\",\"value\":[[0,7],[2,8]]}",
     "[[0 7] [2 8]]"},
    {GENERATED_LOG, "poll 2", "\"poll\",\"value\":2", "{\"type\":\"fail\",\"first\":5}",
     "{:first 5}"},
    {GENERATED_QUEUE, "dequeue", "\"dequeue\",\"value\":null", "{\"type\":\"ok\",\"value\":null}",
     "nil"},
    {GENERATED_LOCK, "acquire", "\"acquire\",\"value\":null", "{\"type\":\"ok\",\"value\":33}",
     "33"},
    {GENERATED_QUEUE, "abandon", "\"abandon\",\"value\":null", "{\"type\":\"ok\",\"value\":7}",
     "7"},
    {GENERATED_BANK, "transfer 7 0 25",
     "\"transfer\",\"value\":{\"from\":7,\"to\":0,\"amount\":25}", "{\"type\":\"ok\"}",
     "{:from 7, :to 0, :amount 25}"},
    {GENERATED_BANK, "read", "\"read\",\"value\":null",
     "{\"type\":\"ok\",\"value\":{\"1\": -5, \"0\":null}}", "{1 -5, 0 nil}"},
    {GENERATED_BANK, "read", "\"read\",\"value\":null", "{\"type\":\"ok\",\"value\":[95,105]}",
     "{0 95, 1 105}"},
};
#define SAMPLES (sizeof samples / sizeof samples[0])

static struct generated_op op_of(enum generated_kind kind, const char *text)
{
    struct generated_op op;

    if (!generated_op_parse(kind, text, strlen(text), &op))
        cr_assert_fail("%s", text);
    op.node = 2;
    return op;
}

Test(generated, escapes_in_an_answer_are_decoded)
{
    static const struct {
        const char *line;
        enum answer_result result;
        int64_t key, value;
    } rows[] = {
        {"{\"type\":\"ok\",\"value\":[[\"k7\",\"v12\\u002d0\\u002D\"]]}", ANSWER_READ, 7, 12},
        {"{\"\\u0074ype\":\"o\\u006b\",\"value\":[[\"k\\u0037\",\"v12-0-\"]]}", ANSWER_READ, 7, 12},
        {"{\"type\":\"ok\",\"value\":[[\"k\\u0137\",\"v12\\\\u002d0-\"]]}", ANSWER_READ, -1, -1},
        {"{\"type\":\"ok\",\"value\":[[\"k7\\u0022\",\"v12-0-\\u0000\"]]}", ANSWER_READ, -1, -1},
        {"{\"type\":\"ok\",\"value\":[[\"k7\",\"v12-0-\xff\\udc80\"]]}", ANSWER_READ, 7, -1},
        {"{\"type\":\"ok\",\"value\":[[\"k7\",1.5]]}", ANSWER_MALFORMED, 0, 0},
        {"{\"type\":\"ok\",\"value\":\\u006eull}", ANSWER_NOT_JSON, 0, 0},
        {"{\"type\":\"ok\",\"value\":\"\\u002", ANSWER_NOT_JSON, 0, 0},
    };
    const struct generated_op op = op_of(GENERATED_STORE, "scan");
    struct answer answer = {.count = 0};

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        cr_assert_eq(answer_read(&op, rows[i].line, strlen(rows[i].line), &answer), rows[i].result,
                     "%s", rows[i].line);
        if (rows[i].result == ANSWER_READ)
            cr_assert(answer.numbers[0] == rows[i].key && answer.numbers[1] == rows[i].value, "%s",
                      rows[i].line);
    }
    answer_free(&answer);
}

Test(generated, a_wrong_answer_is_quoted_where_it_is_wrong)
{
    static const struct {
        enum generated_kind kind;
        const char *op, *value, *quote;
    } rows[] = {
        {GENERATED_STORE, "scan", "[[\"k7\",\"v\"],[null,null]]", "; item 2 is [null,null]"},
        {GENERATED_STORE, "scan", "[[\"k7\",1.5e3]]", "; item 1 is [\"k7\",1.5e3]"},
        {GENERATED_SET, "read", "[1,2,\"3\"]", "; item 3 is \"3\""},
        {GENERATED_SET, "read", "{\"a\":1}", "; it is {\"a\":1}"},
        {GENERATED_SET, "read", "[1,2,NaN]", "near 'NaN'"},
        {GENERATED_SET, "read", "[],\"a\":1,\"a\":2", "near '\"a\"'"},
        {GENERATED_BANK, "read", "{\"0\":95,\"1\":true}", "; a member is {\"1\":true}"},
    };
    struct answer answer = {.count = 0};
    char line[128];

    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct generated_op op = op_of(rows[i].kind, rows[i].op);
        (void)snprintf(line, sizeof line, "{\"type\":\"ok\",\"value\":%s}", rows[i].value);
        cr_assert_neq(answer_read(&op, line, strlen(line), &answer), ANSWER_READ, "%s", line);
        cr_expect_not_null(strstr(answer.error, rows[i].quote), "%s", answer.error);
    }
    answer_free(&answer);
}

Test(generated, operations_and_answers_have_their_forms)
{
    struct answer answer = {.count = 0};
    char text[GENERATED_TEXT_BYTES], expected[GENERATED_TEXT_BYTES];

    for (const struct sample *sample = samples; sample < samples + SAMPLES; sample++) {
        const struct generated_op op = op_of(sample->kind, sample->op);
        (void)generated_op_text(&op, text);
        cr_assert_str_eq(text, sample->op);
        (void)generated_op_json(&op, "n2", text);
        (void)snprintf(expected, sizeof expected, "{\"f\":%s,\"node\":\"n2\"}\n", sample->request);
        cr_assert_str_eq(text, expected);
        cr_assert_eq(answer_read(&op, sample->answer, strlen(sample->answer), &answer),
                     ANSWER_READ);
        FILE *const out = fmemopen(text, sizeof text, "w");
        answer_edn(&op, &answer, out);
        fclose(out);
        cr_assert_str_eq(text, sample->edn);
    }
    answer_free(&answer);
}

Test(generated, nothing_is_guessed)
{
    static const struct {
        const char *line;
        enum answer_result result;
    } lines[] = {
        {"connected", ANSWER_OTHER_LINE},
        {"[{\"type\":\"ok\"}]", ANSWER_OTHER_LINE},
        {"{\"type\":\"OK\",\"value\":[]}", ANSWER_OTHER_LINE},
        {"{\"log\":{\"type\":\"info\"}}", ANSWER_OTHER_LINE},
        {"{\"type\":\"ok\",\"value\":[1 2]}", ANSWER_NOT_JSON},
        {"{\"type\":\"ok\",\"value\":[1,]}", ANSWER_NOT_JSON},
        {"{\"type\":\"ok\",\"value\":[01]}", ANSWER_NOT_JSON},
        {"{\"type\":\"ok\",\"value\":[]} done", ANSWER_NOT_JSON},
        {"{\"type\":\"ok\",\"value\":[1.]}", ANSWER_NOT_JSON},
        {"{\"type\":\"ok\",\"value\":[99999999999999999999-1]}", ANSWER_NOT_JSON},
        {"{\"type\":\"ok\",\"value\":[],1.5:2}", ANSWER_NOT_JSON},
        {"{\"type\":\"ok\",\"value\":[],\"ns\":99999999999999999999}", ANSWER_READ},
        {"{\"type\":\"log\",\"a\":1,\"a\":2}", ANSWER_OTHER_LINE},
        {"{\"type\":\"ok\"}", ANSWER_MALFORMED},
        {"{\"type\":\"ok\",\"type\":\"fail\"}", ANSWER_MALFORMED},
        {"{\"type\":\"ok\",\"value\":[\"1\"]}", ANSWER_MALFORMED},
        {"{\"type\":\"ok\",\"value\":[1e3]}", ANSWER_MALFORMED},
        {"{\"type\":\"ok\",\"value\":[null]}", ANSWER_MALFORMED},
        {"{\"type\":\"ok\",\"value\":[9000000000000000000]}", ANSWER_MALFORMED},
    };
    const struct generated_op op = op_of(GENERATED_SET, "read");
    struct answer answer = {.count = 0};
    static char deep[100000] = "{\"type\":\"ok\",\"value\":";

    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++)
        cr_assert_eq(answer_read(&op, lines[i].line, strlen(lines[i].line), &answer),
                     lines[i].result, "%s", lines[i].line);
    memset(deep + strlen(deep), '[', sizeof deep - strlen(deep));
    cr_assert_eq(answer_read(&op, deep, sizeof deep, &answer), ANSWER_NOT_JSON);
    answer_free(&answer);
}

/* The copy has no end mark, so that a sanitizer sees a read past it. */
static char *mutated(const char *line, uint64_t bits, size_t *size)
{
    static const char letters[] = "{}[],:\"\\ -.e0189nul;\t\xc3";
    char text[256];

    *size = strlen(line);
    memcpy(text, line, *size);
    for (uint64_t left = 1 + bits % 3; left > 0 && *size > 0; left--) {
        bits = octo_mix(bits + OCTO_SPLITMIX_STEP);
        const size_t at = (bits >> 8) % *size;
        if (bits % 8 == 0)
            *size = at;
        else if (bits % 8 < 3)
            memmove(text + at, text + at + 1, --*size - at);
        else if (bits % 8 < 6)
            memmove(text + at + 1, text + at, (*size)++ - at);
        if (bits % 8 >= 4)
            text[at] = letters[(bits >> 32) % sizeof letters];
    }
    return memcpy(malloc(*size + (*size == 0)), text, *size);
}

static bool history_accepts(enum generated_kind kind, const struct generated_op *op,
                            const struct answer *answer)
{
    static const char *const types[] = {"", "ok", "fail", "info"};
    static const enum history_model models[] = {0,
                                                HISTORY_MODEL_CAS_REGISTER,
                                                HISTORY_MODEL_SET,
                                                HISTORY_MODEL_LIST_APPEND,
                                                HISTORY_MODEL_LOG,
                                                HISTORY_MODEL_QUEUE,
                                                HISTORY_MODEL_LOCK,
                                                HISTORY_MODEL_BANK};
    struct history history = {.count = 0};
    char *text;
    size_t size;
    FILE *const out = open_memstream(&text, &size);

    fprintf(out, "0 :invoke :%s ", generated_function_name(op->function));
    generated_op_edn(op, out);
    fprintf(out, "\n0 :%s :%s ", types[answer->type], generated_function_name(op->function));
    answer_edn(op, answer, out);
    fprintf(out, " %s\n", answer->error);
    fclose(out);
    const bool accepted =
        history_take(&history, text, size) &&
        history_parse(&history, &(struct history_options){.format = HISTORY_FORMAT_LOG,
                                                          .model = models[kind]});
    history_free(&history);
    return accepted;
}

Test(generated, a_mutated_line_is_refused_or_gives_a_readable_history)
{
    struct answer answer = {.count = 0};
    uint32_t answers = 0, ops = 0;
    char text[GENERATED_TEXT_BYTES];

    for (uint64_t seed = 0; seed < MUTATIONS * SAMPLES; seed++) {
        const struct sample *const sample = &samples[seed % SAMPLES];
        struct generated_op op = op_of(sample->kind, sample->op), again;
        size_t size;
        char *line = mutated(sample->answer, octo_mix(seed), &size);
        if (answer_read(&op, line, size, &answer) == ANSWER_READ && ++answers > 0 &&
            !history_accepts(sample->kind, &op, &answer))
            cr_assert_fail("seed %llu: %.*s", (unsigned long long)seed, (int)size, line);
        free(line);
        line = mutated(sample->op, octo_mix(seed), &size);
        if (generated_op_parse(sample->kind, line, size, &op) && ++ops > 0 &&
            !generated_op_parse(sample->kind, text, generated_op_text(&op, text), &again))
            cr_assert_fail("seed %llu: %.*s", (unsigned long long)seed, (int)size, line);
        free(line);
    }
    cr_assert(answers > 100 && ops > 100);
    answer_free(&answer);
}

/* ---- Answers to `local` ---------------------------------------------------------------------- */

#define SIXTY "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ01234567"
static const struct {
    const char *odd, *usual, *difference; /* NULL: they are equal */
} states[] = {
    {"[3, 1,2,1]", "[1,2,3]", NULL},
    {"{\"b\":[[2,1],null],\"a\":true}", "{\"a\":true,\"b\":[[],[1,2]]}", NULL},
    {"[-0,1.50,12e2,0.001,1e40]", "[0,15E-1,1200,1e-3,10e+39]", NULL},
    {"\"\\u00e4\\/\\n\\ud83d\\ude00\"", "\"\xc3\xa4/\\u000a\xf0\x9f\x98\x80\"", NULL},
    {"9007199254740993", "9007199254740992",
     "n3 has 9007199254740993, but n1 and n2 have 9007199254740992"},
    {"18446744073709551615", "18446744073709551614",
     "n3 has 18446744073709551615, but n1 and n2 have 18446744073709551614"},
    {"[1e999,0.10000000000000000001]", "[10e998,0.1]",
     "n3 lacks 0.1, which n1 and n2 have, and has 0.10000000000000000001, which n1 and n2 lack"},
    {"\"\\u00001.5\"", "1.5", "n3 has \"\\\\u00001.5\", but n1 and n2 have 1.5"},
    {"{\"\\u0000\":\"\\udcff\xff\"}", "{\"\\u0000\":\"\\udcff\xfe\"}",
     "under \"\\\\u0000\", n3 has \"\\\\udcff\xc3\xbf\", but n1 and n2 have \"\\\\udcff\xc3\xbe\""},
    {"\"1\"", "1", "n3 has \"1\", but n1 and n2 have 1"},
    {"{}", "[]", "n3 has {}, but n1 and n2 have []"},
    {"null", "[10,9,8,7,6]", "n3 lacks 6, 7, 8 and 2 more, which n1 and n2 have"},
    {"{\"a\":{\"b\":[1,2]}}", "{\"a\":{\"b\":[1]}}",
     "under \"a\".\"b\", n3 has 2, which n1 and n2 lack"},
    {"{\"a\":1}", "{\"a\":1,\"b\":2}", "n3 lacks \"b\":2, which n1 and n2 have"},
    {"\"" SIXTY "-one\"", "\"" SIXTY "-two\"",
     "n3 has ...PQRSTUVWXYZ01234567-one\", but n1 and n2 have ...PQRSTUVWXYZ01234567-two\""},
    {"[[1,\"" SIXTY "-a\"]]", "[[1,\"" SIXTY "-b\"]]",
     "n3 lacks ...PQRSTUVWXYZ01234567-b\"], which n1 and n2 have, and has "
     "...PQRSTUVWXYZ01234567-a\"], which n1 and n2 lack"},
};
#define STATES (sizeof states / sizeof states[0])

/* Returns false if an answer with this value is refused. */
static bool state_of(const char *value, size_t size, struct local_state *state)
{
    const struct generated_op op = generated_op_of(FUNCTION_LOCAL, 0, 0);
    struct answer answer = {.count = 0};
    char line[1000];

    (void)snprintf(line, sizeof line, "{\"type\":\"ok\",\"value\":%.*s}", (int)size, value);
    const bool read = answer_read(&op, line, strlen(line), &answer) == ANSWER_READ;
    if (read)
        *state = local_state_read(answer.state);
    answer_free(&answer);
    return read;
}

static const char *difference_of(const struct local_state *odd, const struct local_state *usual)
{
    static char text[LOCAL_TEXT_BYTES];

    return local_states_equal(odd, usual)
               ? NULL
               : local_difference((struct local_group){odd, "n3", false},
                                  (struct local_group){usual, "n1 and n2", true}, text);
}

Test(generated, a_damaged_value_is_quoted_from_its_first_wrong_byte)
{
    struct generated_op put = generated_op_of(FUNCTION_PUT, 1, 7);
    const struct generated_op get = generated_op_of(FUNCTION_GET, 1, 0);
    struct answer answer = {.count = 0};
    char request[600] = "", line[600];
    FILE *const out = fmemopen(request, sizeof request, "w");

    put.parts[0].size = 400;
    store_op_json(&put, out);
    cr_assert_eq(fclose(out), 0);
    char *const value = strstr(request, "v7-400-");
    cr_assert_not_null(value);
    memset(value + 200, '0', 100);
    (void)snprintf(line, sizeof line, "{\"type\":\"ok\",\"value\":\"%.407s\"}", value);
    cr_assert_eq(answer_read(&get, line, strlen(line), &answer), ANSWER_READ);
    cr_assert_str_eq(answer.foreign,
                     "...000000000000000000000... (407 bytes, wrong from offset 200)");
    answer_free(&answer);
}

Test(generated, states_of_replicas_compare_by_meaning)
{
    for (size_t i = 0; i < STATES; i++) {
        struct local_state odd, usual;
        cr_assert(state_of(states[i].odd, strlen(states[i].odd), &odd));
        cr_assert(state_of(states[i].usual, strlen(states[i].usual), &usual));
        const char *const difference = difference_of(&odd, &usual);
        cr_assert_str_eq(difference != NULL ? difference : "",
                         states[i].difference != NULL ? states[i].difference : "", "%s: %s",
                         states[i].odd, difference);
        local_state_free(&odd);
        local_state_free(&usual);
    }
}

Test(generated, a_mutated_state_is_refused_or_equals_its_own_text)
{
    uint32_t accepted = 0;
    char text[LOCAL_TEXT_BYTES];

    for (uint64_t seed = 0; seed < MUTATIONS * STATES; seed++) {
        const char *const original = states[seed % STATES].odd;
        struct local_state state, other;
        size_t size;
        char *const value = mutated(original, octo_mix(seed), &size);
        if (state_of(value, size, &state)) {
            accepted++;
            (void)local_state_text(&state, text);
            if (!state_of(text, strlen(text), &other) || difference_of(&state, &other) != NULL)
                cr_assert_fail("seed %llu: %.*s", (unsigned long long)seed, (int)size, value);
            local_state_free(&other);
            (void)state_of(original, strlen(original), &other);
            (void)difference_of(&state, &other);
            local_state_free(&other);
            local_state_free(&state);
        }
        free(value);
    }
    cr_assert(accepted > 1000);
}
