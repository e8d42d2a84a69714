/* The list-append checker on written histories. test_list_append_random.c has generated ones. */
#include "append_rig.h"

#include <criterion/criterion.h>
#include <stdio.h>

#define RC     OCTO_READ_COMMITTED
#define SI     OCTO_SNAPSHOT_ISOLATION
#define SER    OCTO_SERIALIZABLE
#define STRICT OCTO_STRICT_SERIALIZABLE
#define LEGAL  (STRICT + 1)

/* Reads a history in a short notation. `x+1` appends 1 to the key x, and `x=12` reads [1 2]. The
 * keys x, y and z are 1, 2 and 3, and a is 4. Transactions are separated by `;` if they are
 * concurrent, and by `|` if all before it complete before any after it is invoked. The marks F, I
 * and $ make a transaction fail, indeterminate, or a final read. The history is valid until the
 * next call. */
static const struct octo_ops *history_of(const char *text)
{
    static struct octo_op ops[16];
    static struct octo_micro_op micro_ops[64];
    static int64_t elements[128];
    static struct octo_ops history = {.ops = ops};
    struct octo_micro_op *micro = micro_ops;
    int64_t *element = elements;
    uint32_t phase = 0;

    for (history.count = 0; *text != '\0'; text += *text != '\0') {
        struct octo_op *op = &ops[history.count++];
        *op = (struct octo_op){.function = OCTO_OP_TXN, .outcome = OCTO_OP_OK, .micro_ops = micro};
        while (strchr(";|", *text) == NULL) {
            const char letter = *text++;
            op->final |= letter == '$';
            if (letter == 'F' || letter == 'I')
                op->outcome = letter == 'F' ? OCTO_OP_FAIL : OCTO_OP_INFO;
            if (letter < 'a')
                continue;
            *micro = (struct octo_micro_op){
                .key = (letter - 'a' + 3) % 26 + 1, .appends = *text++ == '+', .list = element};
            for (; *text >= '0' && *text <= '9'; micro->count += !micro->appends)
                micro->value = *element++ = *text++ - '0';
            micro++;
            op->count++;
        }
        op->invoked = 100 * phase + history.count;
        op->completed = op->outcome == OCTO_OP_INFO ? OCTO_OP_NEVER : op->invoked + 50;
        phase += *text == '|';
    }
    return &history;
}

static const struct {
    const char *history;
    enum octo_isolation forbidden_from;
    const char *anomaly;
} cases[] = {
    {"", LEGAL, NULL},
    {"x+1 x=1 | x=1 x+2 x+3 x=123 | $ x=123 y=", LEGAL, NULL},
    {"x+1; x=; x=1", LEGAL, NULL},
    {"x+1 y+1; x+2 y+2", LEGAL, NULL},
    {"x= x+1; x+2", LEGAL, NULL},
    {"x= x= x+1 x+2", LEGAL, NULL},
    {"F x+1 | $ x=", LEGAL, NULL},
    {"x+1; $ x=", LEGAL, NULL},

    /* An indeterminate transaction takes effect late or never, but as a whole. */
    {"I x+1 | x= | x=1", LEGAL, NULL},
    {"I x+1 | $ x=", LEGAL, NULL},
    {"I x+1 y= | y+1 x= | y=1", LEGAL, NULL},
    {"I x+1 y+1; x=1 y=", SI, "G-single"},
    {"I x+1 x+2; x=1", RC, "G1b"},
    {"x=1 | I x+1", STRICT, "G1c-realtime"},
    {"I x+1 | x=1 | x=", STRICT, "G-single-realtime"},

    {"x=7", RC, "garbage-read"},
    {"y+1; x=1", RC, "garbage-read"},
    {"x+1; x+2; x=12; x=7", RC, "garbage-read"},
    {"x+1; x=11", RC, "duplicate-elements"},
    {"x+1; x+2; x+3; x=123; x=22", RC, "duplicate-elements"},
    {"F x+1; x=1", RC, "G1a"},
    {"F x+1; x+2; x+3; x=23; x=1", RC, "G1a"},
    {"x+1 x+2; x=1; x=12", RC, "G1b"},
    {"x+1 x+2; x+3 x=13", RC, "G1b"},
    {"x+1; x+2; x=12; x=21", RC, "incompatible-order"},
    {"x+1; x+2; x=1; $ x=2", RC, "incompatible-order"},
    {"x+1 x+2; x=21", RC, "incompatible-order"},
    {"x+1 x+2; x=2", RC, "incompatible-order"},
    {"x+1 x=", RC, "internal"},
    {"x+1 x+2 x=2", RC, "internal"},
    {"x+1 x=12; x+2", RC, "internal"},
    {"x=1 x+1", RC, "future-read"},
    {"x+1 x=1 x+2 x=12 y=1 y+1", RC, "future-read"},
    {"x+1 | $ x=", RC, "lost"},
    {"x+1 | x=1 | x+2 | $ x=2", RC, "lost"},
    {"x+1 | $ x=1; $ x=", RC, "lost"},

    {"x+1 y+1; x+2 y+2; x=12 y=21", RC, "G0"},
    {"x+1 y+1; x+2 y+2; x=1; y=2", RC, "G0"},
    {"x+1 x+3; x+2; x=123", RC, "G0"},
    {"x+1 y=1; y+1 x=1", RC, "G1c"},
    {"x+1 y=1; x+2 y+1; x=12", RC, "G1c"},

    {"x= x+1; x= x+2", SI, "lost-update"},
    {"x= x+1; x= x+2; x=21", SI, "lost-update"},
    {"x+1; x=1 x+2; x=1 x+3; x=12", SI, "lost-update"},
    {"x+1; x= x=1", SI, "non-repeatable-read"},
    {"x+1; x=1 x=", SI, "non-repeatable-read"},
    {"x+1; x= x+2 x=12", SI, "non-repeatable-read"},
    {"x+1 y+1; x= y=1; x=1", SI, "G-single"},
    {"x+1 y+1; x= y=1", SI, "G-single"},
    {"x+1; x= x+2; x=12", SI, "G-single"},
    {"x= x+1 y+1; x+2 y=", SI, "G-single"},
    {"x= x+1 y+1; y= y+2 x+2", SI, "G-single"},
    {"x+1; y+1; x=1 y=; x= y=1", SI, "G-nonadjacent"},
    {"x= y+1; y= x+1", SER, "G2-item"},
    {"x= y+1; y= x+1; x=1 y=1", SER, "G2-item"},
    {"x= y= x+1; y= y+1; x= y=1", SER, "G2-item"},

    {"x+1 | x+2 | x=21", STRICT, "G0-realtime"},
    {"x+1 | x+2 | x=2", STRICT, "G0-realtime"},
    {"x=1 | x+1", STRICT, "G1c-realtime"},
    {"x+1 | x=", STRICT, "G-single-realtime"},
    {"x+1 | x= x+2", STRICT, "G-single-realtime"},

    /* The most serious anomaly is reported. */
    {"x= y+1; y= x+1; a+1 b=1; b+1 c=1; c+1 a=1", RC, "G1c"},
    {"x= x+1; x= x+2; a+1 b+1; a= b=1", SI, "G-single"},
    {"x+1; y+1; x=1 y=; x= y=1; a+1 b+1; b=1 c+1; c=1 d+1; d=1 e+1; e=1 a=", SI, "G-single"},
};

Test(list_append, each_anomaly_is_found_from_its_level_on)
{
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        for (enum octo_isolation level = RC; level <= STRICT; level++) {
            const struct octo_ops_finding finding = judge(history_of(cases[i].history), level);
            const char *expected = level >= cases[i].forbidden_from ? cases[i].anomaly : "nothing";
            const char *found = finding.verdict == OCTO_OPS_VALID ? "nothing" : finding.anomaly;
            cr_expect_str_eq(found, expected, "%s at level %d: %s instead of %s", cases[i].history,
                             level, found, expected);
        }
    }
}

/* Returns a finding with a line for each citation. */
static const char *report_of(const struct octo_ops *history, enum octo_isolation isolation)
{
    static char text[4096];
    const struct octo_ops_finding finding = judge(history, isolation);
    int used = sprintf(text, "%s: %s\n", finding.anomaly != NULL ? finding.anomaly : "no anomaly",
                       finding.why);

    for (uint32_t i = 0; i < finding.citation_count; i++) {
        const struct octo_citation *citation = &finding.citations[i];
        used += sprintf(text + used, "%u %s %s\n", citation->op,
                        citation->edge != NULL ? citation->edge : "-", citation->text);
    }
    return text;
}

/* The transactions between the first and the last overlap all others. */
static const struct octo_ops *with_long_middle(const char *text)
{
    const struct octo_ops *history = history_of(text);

    for (uint32_t i = 1; i + 1 < history->count; i++)
        ((struct octo_op *)history->ops)[i].completed += 1000;
    return history;
}

Test(list_append, real_time_closes_paths_with_several_anti_dependencies)
{
    cr_assert_null(judge(with_long_middle("y+1; y= x+1 | x="), SER).anomaly);
    cr_assert_str_eq(
        report_of(with_long_middle("y+1; y= x+1 | x="), STRICT),
        "G2-item-realtime: each of 3 transactions must precede the next, in a cycle with "
        "consecutive anti-dependencies (rw), which real time (rt) closes\n"
        "0 rt T1 completed before T2 was invoked\n"
        "2 rw T2 read key 1 as [], without the 1 that T3 appended\n"
        "1 rw T3 read key 2 as [], without the 1 that T1 appended\n");
    cr_assert_null(judge(with_long_middle("y+1; x+1; x=1 y= | x="), SER).anomaly);
    cr_assert_str_eq(judge(with_long_middle("y+1; x+1; x=1 y= | x="), STRICT).anomaly,
                     "G-nonadjacent-realtime");
}

Test(list_append, a_cycle_gives_the_reason_for_each_edge_and_skips_a_run_of_appends)
{
    cr_assert_str_eq(report_of(history_of("x=1 y=1; x+1; x+2; x+3; x+4; x+5 y+1; x=12345"), SI),
                     "G-single: each of 3 transactions must precede the next, in a cycle with one "
                     "anti-dependency (rw)\n"
                     "0 rw T1 read key 1 as [1], without the 2 that T2 appended\n"
                     "2 ww T2 appended 2 to key 1, and T3 appended 5 after it\n"
                     "5 wr T3 appended 1 to key 2, and T1 read that key as [1]\n");
}

Test(list_append, the_shortest_cycle_is_shown)
{
    const struct octo_ops_finding finding =
        judge(history_of("a= b+1; b= c+1; c= d+1; d= a+1; x= y+1; y= x+1"), SER);

    cr_assert_eq(finding.citation_count, 2);
    cr_assert_eq(finding.citations[0].op, 4);
}

/* The only way from the first transaction back to it passes the second one twice. */
Test(list_append, a_cycle_has_no_transaction_twice)
{
    const struct octo_ops_finding finding =
        judge(history_of("a= f=1; a+1 b+1 c= e=1; b=1 g=; g+1 h+1; h=1 i=; i+1 e+1; c+1 f+1"), SI);

    cr_assert_str_eq(finding.anomaly, "G-nonadjacent");
    cr_assert_eq(finding.citation_count, 5);
}

Test(list_append, a_loss_cites_the_reads_on_either_side_of_it)
{
    cr_assert_str_eq(report_of(history_of("x+1 | x= | x=1 | x=1 | x= | x= | $ x="), RC),
                     "lost: the append of 1 to key 1 was acknowledged, but a final read lacks it\n"
                     "0 - appended 1 to key 1, and was acknowledged\n"
                     "3 - is the last read of key 1 that had 1\n"
                     "4 - is the first later read of key 1 without 1\n"
                     "6 - is a final read of key 1 without 1\n");
}

Test(list_append, long_lists_are_shown_where_they_differ)
{
    cr_assert_str_eq(
        report_of(history_of("x+1 x+2 x+3 x+4; x+5; x+6; x+7 x+8 x+9; x=123456789; x=12346"), RC),
        "incompatible-order: two reads of key 1 disagree on its order: element 5 is 6 in one, and "
        "5 in the other\n"
        "4 - read key 1 as [... 3 4 5 6 7 ...]\n"
        "5 - read key 1 as [1 2 3 4 6]\n");
}

Test(list_append, values_that_are_not_unique_leave_the_verdict_undecided)
{
    cr_assert_eq(judge(history_of("x+1; x+1; x=11"), RC).verdict, OCTO_OPS_UNDECIDED);
    cr_assert_str_eq(report_of(history_of("F x+1; y+1; x+1; x=1"), RC),
                     "no anomaly: 1 is appended to key 1 twice, and the checker needs values that "
                     "are unique for each key\n"
                     "0 - appended 1 to key 1\n"
                     "2 - appended 1 to key 1\n");
}

Test(list_append, only_reads_together_with_committed_appends_are_evidence)
{
    cr_assert_eq(judge(history_of("x+1; x+2"), STRICT).checked, 0);
    cr_assert_eq(judge(history_of("F x+1; I x+2; x="), STRICT).checked, 0);
    cr_assert_eq(judge(history_of("F x+1; I x+2; I x+3; x=2"), STRICT).checked, 2);
}

Test(list_append, too_little_memory_leaves_the_verdict_undecided)
{
    const struct octo_ops *history = history_of("x= x+1; x= x+2; a+1 b+1; a= b=1");
    struct octo_ops_finding finding;
    size_t bytes = 0;

    while ((finding = judge_within(history, SI, bytes)).verdict == OCTO_OPS_UNDECIDED) {
        cr_assert_str_eq(finding.why, "the checker ran out of memory");
        bytes += 64;
    }
    cr_assert_gt(bytes, 0);
    cr_assert_str_eq(finding.anomaly, "G-single");
}

/* Each transaction reads the append of the one before it, and the first that of the last. */
Test(list_append, a_cycle_through_30000_transactions_needs_no_recursion)
{
    enum { COUNT = 30000 };
    static struct octo_op ops[COUNT];
    static struct octo_micro_op micro_ops[COUNT][2];
    static const int64_t one = 1;

    for (uint32_t i = 0; i < COUNT; i++) {
        micro_ops[i][0] = (struct octo_micro_op){.key = i, .list = &one, .count = 1};
        micro_ops[i][1] =
            (struct octo_micro_op){.appends = true, .key = (i + 1) % COUNT, .value = 1};
        ops[i] = (struct octo_op){.function = OCTO_OP_TXN,
                                  .outcome = OCTO_OP_OK,
                                  .invoked = i,
                                  .completed = COUNT + i,
                                  .micro_ops = micro_ops[i],
                                  .count = 2};
    }
    const struct octo_ops_finding finding = judge(&(struct octo_ops){ops, COUNT}, STRICT);
    cr_assert_str_eq(finding.anomaly, "G1c");
    cr_assert_eq(finding.citation_count, COUNT);
}
