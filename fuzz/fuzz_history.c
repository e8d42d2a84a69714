/* A recorded history, of whatever format: any bytes give operations that a checker takes, or one
 * line that says what is wrong. */
#include "fuzz/replay.h"
#include "sim/history/history.h"

#include <stdalign.h>
#include <stdlib.h>

#define SCRATCH_BYTES (1u << 20)
#define STEPS_MAX     2000u

static void slice_check(const struct history *history, struct history_slice slice)
{
    octo_assert(slice.at <= history->size);
    octo_assert(slice.size <= history->size - slice.at);
}

static void operations_check(const struct history *history)
{
    for (uint32_t i = 0; i < history->count; i++) {
        const struct octo_history_operation *operation = &history->operations[i];
        const struct history_source *source = &history->sources[i];
        octo_assert(operation->kind >= OCTO_HISTORY_READ);
        octo_assert(operation->kind <= OCTO_HISTORY_APPEND);
        octo_assert(operation->outcomes != 0);
        octo_assert(operation->returned > operation->invoked);
        octo_assert(i == 0 || history->operations[i - 1].invoked <= operation->invoked);
        slice_check(history, source->client);
        slice_check(history, source->key);
        slice_check(history, source->value);
        slice_check(history, source->expected);
        octo_assert(source->called < history->size);
        octo_assert(source->answered < history->size);
    }
}

static void judge(const struct history *history)
{
    static alignas(64) uint8_t bytes[SCRATCH_BYTES];
    struct history_judgement judgement;
    struct octo_arena scratch;

    octo_arena_init(&scratch, bytes, sizeof bytes);
    history_judge(history, scratch, STEPS_MAX, &judgement);
    octo_assert(judgement.verdict != 0);
    octo_assert(judgement.explained <= judgement.count);
    if (judgement.verdict == OCTO_NOT_LINEARIZABLE && judgement.count > 0) {
        struct conflict conflict;
        conflict_find(history, &judgement, NULL, &conflict);
        octo_assert(conflict.why[0] != '\0');
        octo_assert(conflict.count > 0);
    }
    history_judgement_free(&judgement);
}

static void discard(void *sink, const char *bytes, size_t size)
{
    (void)sink;
    (void)bytes;
    (void)size;
}

/* The size of the input selects the options. */
static void find(const struct history *history, size_t size)
{
    const struct octo_ops_options options = {.isolation = (enum octo_isolation)(size % 5),
                                             .linearizable = size % 3 == 0,
                                             .duplicates = size % 3 == 1,
                                             .negative_balances = size % 3 == 2};
    struct octo_json object = {.put = discard};
    struct octo_ops_finding finding;
    FILE *const out = fopen("/dev/null", "w");

    for (uint32_t i = 0; i < history->count; i++) {
        const struct octo_op *op = &history->ops[i];
        octo_assert(op->completed > op->invoked);
        octo_assert((op->outcome == OCTO_OP_INFO) == (op->completed == OCTO_OP_NEVER));
        slice_check(history, history->sources[i].value);
        slice_check(history, history->sources[i].expected);
    }
    history_find(history, &options, SCRATCH_BYTES, &finding);
    octo_assert((finding.verdict == OCTO_OPS_VALID) == (finding.why[0] == '\0'));
    octo_assert((finding.verdict == OCTO_OPS_VIOLATED) == (finding.anomaly != NULL));
    for (uint32_t i = 0; i < finding.citation_count; i++)
        octo_assert(finding.citations[i].op < history->count);
    octo_assert(out != NULL);
    history_finding_print(out, history, &finding, 2, NULL);
    explain_finding_json(&object, history, &finding);
    (void)fclose(out);
    history_finding_free(&finding);
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    const struct history_options options = {.initial = size % 4 == 0 ? "0" : NULL};
    struct history history = {.text = NULL};
    char *text = malloc(size + 1);

    octo_assert(text != NULL);
    if (size > 0)
        memcpy(text, bytes, size);
    if (!history_take(&history, text, size) || !history_parse(&history, &options)) {
        octo_assert(history.error[0] != '\0');
    } else if (history_has_ops(&history)) {
        find(&history, size);
    } else {
        operations_check(&history);
        judge(&history);
    }
    history_free(&history);
    return 0;
}

static void workload_seeds(const char *directory)
{
    SEED_TEXT(directory, "set",
              "0 :invoke :add [1 :a]\n1 :invoke :add [1 2]\n0 :ok :add\n1 :info :add\n"
              "0 :invoke :read [1 nil]\n0 :ok :read [1 #{:a 2}]\n"
              "0 :invoke :read [1 nil] :final\n0 :ok :read [1 [2]]\n");
    SEED_TEXT(directory, "removes",
              "0 :invoke :add 1\n0 :ok :add 1\n1 :invoke :add 2\n1 :info :add 2\n"
              "0 :invoke :read nil\n0 :ok :read [1 2]\n:admin :info :remove :n3\n"
              "0 :invoke :remove 1\n2 :invoke :remove 2\n0 :ok :remove 1\n2 :info :remove 2\n"
              "0 :invoke :read nil\n0 :ok :read []\n0 :invoke :read nil\n0 :ok :read [1] :final\n");
    SEED_TEXT(directory, "transactions",
              "[{\"type\":\"invoke\",\"value\":[[\"r\",1,null],[\"append\",2,1]],\"process\":0},\n"
              "{\"type\":\"invoke\",\"value\":[[\"r\",2,null],[\"append\",1,1]],\"process\":1},\n"
              "{\"type\":\"ok\",\"value\":[[\"r\",1,[]],[\"append\",2,1]],\"process\":0},\n"
              "{\"type\":\"ok\",\"value\":[[\"r\",2,[1]],[\"append\",1,1]],\"process\":1,"
              "\"final?\":true}]");
    SEED_TEXT(directory, "polls",
              "0 :invoke :send 7\n1 :invoke :send 8\n0 :ok :send 1\n1 :ok :send 3\n"
              "0 :invoke :poll 0\n0 :fail :poll {:first 1}\n0 :invoke :poll 1\n"
              "0 :ok :poll [[1 7] [3 8]]\n0 :invoke :poll 4\n0 :ok :poll nil\n");
    SEED_TEXT(directory, "queue",
              "0 :invoke :enqueue 1\n0 :ok :enqueue 1\n0 :invoke :enqueue 2\n0 :ok :enqueue 2\n"
              "1 :invoke :dequeue\n0 :invoke :drain\n0 :ok :drain [2]\n1 :ok :dequeue 1\n");
    SEED_TEXT(directory, "bank",
              "{:process 0 :type :invoke :f :transfer :value {:from 0 :to 1 :amount 3}\n"
              ":octo/check {:initial [5 5]}}{:process 0 :type :ok :f :transfer}\n"
              "{:process 0 :type :invoke :f :read}\n"
              "{:process 0 :type :ok :f :read :value [5 5] :final? true}\n");
    SEED_TEXT(directory, "balances",
              "0 :invoke :read\n"
              "0 :ok :read {\"0\" 100, :a 0}\n"
              "0 :invoke :transfer {:from 0, :to :a, :amount 3}\n"
              "1 :invoke :read\n"
              "1 :ok :read {0 97N}\n");
    SEED_TEXT(directory, "abandon",
              "0 :invoke :enqueue 1\n"
              "0 :info :enqueue 1\n"
              "1 :invoke :abandon\n"
              "1 :ok :abandon 1\n"
              "2 :invoke :dequeue\n"
              "2 :ok :dequeue nil\n");
    SEED_TEXT(directory, "lock",
              "0 :invoke :acquire\n1 :invoke :acquire\n0 :ok :acquire\n0 :invoke :release\n"
              "1 :ok :acquire\n0 :ok :release\n2 :invoke :acquire\n2 :ok :acquire 5\n"
              "1 :invoke :release\n1 :info :release\n");
}

void fuzz_seeds(const char *directory)
{
    workload_seeds(directory);
    SEED_TEXT(directory, "octo",
              "octo-history 1\n# six clients\n1 1 2 set k a%20b = ok\n1 3 4 get k = -\n"
              "2 3 9 append k c = 4\n1 5 6 cas k % x = no\n2 10 - del k = ?\n"
              "1 11 12 set k % = failed\n");
    SEED_TEXT(directory, "vector",
              "; c\n[{:process 0, :type :invoke, :f :cas, :value [0 1]}\n"
              "{:process 0 :type :ok :f :cas :value [0 1]} #_{:a #{1}}]");
    SEED_TEXT(directory, "independent",
              "#jepsen.history.Op{:index 0, :time 5, :type :invoke, :process 1, :f :read, "
              ":value [7 nil]}\n{:index 1, :time 6, :type :ok, :process 1, :f :read, "
              ":value [7 \"\\\"x\"], :error [:a {}]}");
    SEED_TEXT(directory, "kv",
              "{:process 0, :type :invoke, :f :append, :key \"0\", :value \"x\"}\n"
              "{:process 0, :type :ok, :f :append, :key \"0\", :value \"x\"}\n"
              "{:process 0, :type :invoke, :f :get, :key \"0\", :value nil}\n"
              "{:process 0, :type :ok, :f :get, :key \"0\", :value \"x\"}\n");
    SEED_TEXT(directory, "log",
              "INFO  jepsen.util - 0\t:invoke\t:write\t3\nINFO  jepsen.util - :nemesis\t:info\n"
              "INFO  jepsen.util - 0\t:info\t:write\t:timed-out\n1 :invoke :cas [1 2]\n"
              "1 :fail :cas [1 2] :refused\n");
    SEED_TEXT(directory, "values",
              "0 :invoke :write {:a #{1N -0x2f 017 2r10 3/6}, \"\\u00e9\\ud83d\\ude00\\7\" (1.5e3 "
              "0.10M)}\n"
              "1 :invoke :cas [#:x{:a \\newline, :_/b \\u0041} ^:m [#_1 ##NaN #\"a\" #'b \\o101]]\n"
              "2 :invoke :read nil\n"
              "2 :ok :read [#inst \"2024-02-29T23:00:00.50-01:30\" #uuid \"F81D\" #x #y nil]\n");
    SEED_TEXT(directory, "escapes",
              "0 :invoke :append [1 \"\\u0061\\n\"]\n0 :ok :append [1 \"a\\n\"]\n"
              "0 :invoke :get [1N nil]\n0 :ok :get [1 \"a\\12\"]\n");
    SEED_TEXT(
        directory, "results",
        "INFO [x] - jepsen.print 0\t:invoke\t:read\tnil\r:clock :info :bump {\n"
        "INFO [x] jepsen.util: 0\t:ok\t:read\tnil\n[x] jepsen.core: {:results\n {0 :ok,\n  1\n  "
        "{}}}\n"
        "Linearizable prefix was:\n0 :ok :read 1\n# 1 :ok :read 1\nRelative time begins now\n");
    SEED_TEXT(directory, "zero", "octo-history 1\n1 1 2 append k % = 0\n1 3 4 append k a = 0\n");
    SEED_TEXT(directory, "wide",
              "\xff\xfe"
              "0\0 \0:\0i\0n\0v\0o\0k\0e\0 \0:\0r\0e\0a\0d\0\n\0");
    SEED_TEXT(directory, "twice",
              "{:process 0 :type :invoke :f :read}{:process 0 :type :invoke :f :read}");
}
