/* Plans of programs: their values as text, and the rules by which seeds avoid them. */
#include <criterion/criterion.h>
#include <stdlib.h>

#include "sim/base/fault_sets.h"
#include "sim/plan/avoidance.h"
#include "sim/plan/folder.h"
#include "sim/plan/tries.h"
#include "sim/plan/waits.h"

#define HEAD                                                                               \
    "octo-plan 2\nscenario none.yaml\n| name: test\n| summary: a test\n| host: programs\n" \
    "| programs:\n|   node: sleep 9\n|   check: ls\n"
#define FAILS HEAD "expect crash: #\n"
#define KILL  "crash by=n1 time=2s fault=kill down=1s\n"

static const char *unsupported(void)
{
    return NULL;
}

static uint64_t processor(void)
{
    return 1;
}

static struct octo_plan plan_of(const char *text)
{
    static const struct programs_support support = {.unsupported = unsupported,
                                                    .processor = processor};
    char error[OCTO_PLAN_ERROR_BYTES] = "";
    FILE *const file = fmemopen((void *)(uintptr_t)text, strlen(text), "r");
    struct octo_plan plan;

    programs_support_use(&support);
    cr_assert(octo_plan_read(&plan, file, error), "%s: %s", text, error);
    (void)fclose(file);
    return plan;
}

static void text_check(const struct octo_plan *plan, uint32_t line, enum plan_value name,
                       const char *wanted)
{
    char text[PLAN_PATTERN_BYTES];

    cr_assert_str_eq(plan_line_text(plan->data, &plan->lines[line], name, text), wanted);
}

Test(plan_programs, waits_and_preemptions_survive_text)
{
    struct octo_plan first = plan_of(
        HEAD "wait by=n2 time=1.5s from=250ms leader=n3 "
             "trigger=\"5ms after the leader prints 'a \\\"b\\\" #1' for the 3rd time\"\n"
             "crash by=n2 time=2s fault=power-loss down=1s loses=\"torn:2f *.log, rename a/b\"\n"
             "preemption what=function how=stall delay=10ms steps=7 in=\"ns::lock<a, b>\" "
             "caller=\"pay\"\n");
    struct trigger trigger;
    char *text;
    size_t size;
    FILE *const file = open_memstream(&text, &size);

    cr_assert(octo_plan_write(&first, file, "the test") && fclose(file) == 0);
    struct octo_plan plan = plan_of(text);
    cr_assert_eq(plan.count, 3);
    for (uint32_t i = 0; i < plan.count; i++)
        cr_assert_eq(octo_key_hash(0, &plan.lines[i].key), octo_key_hash(0, &first.lines[i].key));
    const struct octo_plan_line *const wait = &plan.lines[0], *const preemption = &plan.lines[2];
    cr_assert(wait->key.actor == 2 && wait->timed && wait->at_ns == 1500 * OCTO_MS);
    cr_assert(plan_line_from(wait) == 250 * OCTO_MS && plan_line_value(wait, VALUE_LEADER) == 3);
    cr_assert_null(plan_line_trigger(&plan.options, plan.data, wait, &trigger));
    cr_assert(trigger.rank == OCTO_SIM_LEADER && trigger.count == 3 &&
              trigger.delay_ns == 5 * OCTO_MS);
    cr_assert_str_eq(trigger.text, "a \"b\" #1");
    text_check(&plan, 1, VALUE_LOSES, "torn:2f *.log, rename a/b");
    text_check(&plan, 2, VALUE_IN, "ns::lock<a, b>");
    text_check(&plan, 2, VALUE_CALLER, "pay");
    cr_assert_eq(plan_line_value(preemption, VALUE_DELAY), 10 * OCTO_MS);
    cr_assert_eq(plan_line_value(preemption, VALUE_STEPS), 7);
    cr_assert_eq(plan_line_value(preemption, VALUE_HOW),
                 plan_line_value(&first.lines[2], VALUE_HOW));
    octo_plan_free(&first);
    octo_plan_free(&plan);
    free(text);
}

Test(plan_programs, the_narrowest_rule_is_chosen)
{
    static const char *const cases[][2] = {
        {FAILS "wait time=1s trigger=\"when n1 starts\"\n"
               "crash by=n1 time=1s fault=power-loss down=1ms loses=\"write a\"\n" KILL,
         "no loss of \"write a\""},
        {FAILS "file-lost by=n1 life=1 what=open path=a7 nth=1\n", "no loss of \"create a[0-9]\""},
        {FAILS "file-kept by=n1 life=1 what=write path=_stats.ibd nth=1 how=zeros\n",
         "no loss of \"torn *_stats.ibd\""},
        {FAILS "wait time=1.9s trigger=\"when any node leads\"\n"
               "wait by=n1 time=1.99s trigger=\"when any node prints 'copy'\"\n"
               "wait time=2s trigger=\"when n1 writes db\"\n" KILL,
         "when any node prints 'copy', no crash on that node for a little over 20ms"},
        {FAILS "wait time=2s trigger=\"before n2 renames a for the 2nd time\"\n"
               "crash by=n1 time=2s fault=power-loss down=1s\n",
         "before any node renames 'a', no power loss on another node for a moment"},
        {FAILS KILL "crash-at-io by=n1 life=2 what=write path=db nth=1 how=after down=1s\n",
         "no power loss at \"write db\""},
        {FAILS "pause by=n1 time=1ms for=1ms\npartition time=1s cut=n1/n2 for=2s\n" KILL
               "pause by=n1 time=9s for=1ms\n",
         "no crash during a partition after a pause"},
        {FAILS "start faulty\n" KILL, "no crash before the cluster serves"},
        {FAILS "start faulty\nwait time=1.9s trigger=\"when the cluster serves\"\n" KILL,
         "no crash"},
        {FAILS "action time=1s name=\"compact\"\n", "no action 'compact'"},
    };

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct octo_plan plan = plan_of(cases[i][0]);
        char text[AVOIDANCE_TEXT_BYTES];
        struct avoidance rule;
        cr_assert_null(avoidance_derive(&plan, &rule), "%s", cases[i][0]);
        cr_expect_str_eq(avoidance_text(&rule, text), cases[i][1]);
        octo_plan_free(&plan);
    }
}

#define FOUR(text) text text text text

Test(plan_programs, other_plans_give_no_rule)
{
    static const char *const cases[][2] = {{"octo-plan 2\n" KILL, "no plan of programs"},
                                           {HEAD KILL, "'expect'"},
                                           {FAILS "base seeded\n" KILL, "from its seed"},
                                           {FAILS FOUR(FOUR(KILL)) KILL, "more than 16"},
                                           {FAILS, "needs no crash"}};

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct octo_plan plan = plan_of(cases[i][0]);
        struct avoidance rule;
        const char *const why = avoidance_derive(&plan, &rule);
        cr_assert(why != NULL && strstr(why, cases[i][1]) != NULL, "%s", cases[i][0]);
        octo_plan_free(&plan);
    }
}

Test(plan_programs, two_seeds_of_each_group_avoid_nothing_and_each_strategy_has_its_turn)
{
    static struct avoidances all;
    struct octo_plan plan = plan_of(HEAD);
    uint32_t places = 0;

    programs_derive(&plan.options)->avoided = &all;
    for (uint64_t group = 0; group < 64; group++) {
        uint32_t plain = 0;
        for (uint32_t i = 0; i < PROGRAMS_GROUP_SEEDS; i++)
            plain |= (uint32_t)(avoidances_of(&plan.options,
                                              group * PROGRAMS_GROUP_SEEDS + 1 + i) == NULL)
                     << i;
        cr_assert_eq(__builtin_popcount(plain), 2);
        places |= plain;
    }
    cr_assert_eq(places, 0xffff);
}

/* ---- Plans own their data -------------------------------------------------------------------- */

static char *text_of(const struct octo_plan *plan)
{
    char *text;
    size_t size;
    FILE *const file = open_memstream(&text, &size);

    cr_assert(octo_plan_write(plan, file, "the test") && fclose(file) == 0);
    return text;
}

static void text_expect(const struct octo_plan *plan, const char *wanted)
{
    char *const text = text_of(plan);

    cr_assert_str_eq(text, wanted);
    free(text);
}

/* Both scenarios have the same path, as those of two projects or of two commits do. */
Test(plan_programs, two_plans_of_different_scenarios_round_trip_in_one_process)
{
    static const struct {
        const char *text, *name, *command, *setting;
        uint32_t failed;
    } rows[2] = {
        {HEAD "env A=1\nexpect crash: #\n" KILL, "test", "sleep 9", "env A=1\n", 19},
        {"octo-plan 2\nscenario none.yaml\n| name: other\n| summary: another\n| host: programs\n"
         "| programs:\n|   node: cat\n|   check: pwd\nenv B=2\nexpect always: x\n" KILL,
         "other", "cat", "env B=2\n", 3},
    };
    struct octo_plan plans[2], again[2];
    char *texts[2];

    for (size_t i = 0; i < 2; i++) {
        plans[i] = plan_of(rows[i].text);
        cr_assert(
            plan_rate_set(&plans[i], &(struct plan_rate){.failed = rows[i].failed, .tries = 20}));
    }
    for (size_t i = 0; i < 2; i++)
        texts[i] = text_of(&plans[i]);
    for (size_t i = 0; i < 2; i++)
        again[i] = plan_of(texts[i]);
    for (size_t i = 0; i < 2; i++) {
        cr_assert_not_null(strstr(texts[i], rows[i].command), "%s", texts[i]);
        cr_assert_not_null(strstr(texts[i], rows[i].setting), "%s", texts[i]);
        cr_assert_null(strstr(texts[i], rows[1 - i].setting), "%s", texts[i]);
        for (size_t read = 0; read < 2; read++) {
            struct octo_plan *const plan = read == 0 ? &plans[i] : &again[i];
            cr_assert_str_eq(plan_scenario_name(plan), rows[i].name);
            cr_assert_str_eq(programs_of(&plan->options)->texts[PROGRAMS_NODE], rows[i].command);
            cr_assert_eq(plan_rate_of(plan)->failed, rows[i].failed);
            text_expect(plan, texts[i]);
            octo_plan_free(plan);
        }
        free(texts[i]);
    }
}

Test(plan_programs, a_copy_inherits_the_rate_and_can_get_its_own)
{
    struct octo_plan plan = plan_of(FAILS KILL), copy;

    cr_assert(plan_rate_set(&plan, &(struct plan_rate){.failed = 19, .tries = 20}));
    cr_assert(octo_plan_copy(&copy, &plan));
    cr_assert_eq(plan_rate_of(&copy)->failed, 19);
    copy.lines[0].at_ns += OCTO_SECOND;
    cr_assert(plan_rate_is_outdated(&copy));
    cr_assert(plan_rate_set(&copy, &(struct plan_rate){.failed = 3, .tries = 20}));
    cr_assert_eq(plan_rate_of(&copy)->failed, 3);
    cr_assert_eq(plan_rate_of(&plan)->failed, 19);
    octo_plan_free(&plan);
    octo_plan_free(&copy);
}

Test(plan_programs, a_scenario_that_is_read_later_changes_no_plan_of_kernels)
{
    static const char other[] = "name: other\nsummary: another\n";
    struct octo_plan plan = plan_of("octo-plan 2\nscenario none.yaml\n| name: a\n| summary: b\n");
    char *const before = text_of(&plan), error[OCTO_SCENARIO_ERROR_BYTES];
    struct octo_scenario scenario;

    for (int i = 0; i < 3; i++)
        cr_assert(octo_scenario_read("none.yaml", other, strlen(other), &scenario, error));
    cr_assert_eq(scenario_table_size(), 2, "an equal scenario takes no more memory");
    char *const source = octo_scenario_source("none.yaml");
    cr_assert_str_eq(source, other);
    cr_assert_not_null(strstr(before, "| name: a\n"));
    text_expect(&plan, before);
    free(source);
    free(before);
    octo_plan_free(&plan);
}

Test(fault_sets, words_texts_and_the_classes_of_the_end)
{
    const fault_set all = ((fault_set)1 << FAULT_CLASS_COUNT) - 2;
    const fault_set two = FAULT_SET(KILL) | FAULT_SET(CLOCK_STEP);
    char text[FAULT_SET_BYTES];
    fault_set set = 0;

    cr_assert_str_eq(fault_set_words(0, text), "no fault");
    cr_assert_str_eq(fault_set_words(FAULT_SET(PAUSE), text), "a pause");
    cr_assert_str_eq(fault_set_words(two, text), "a kill, and a step of a clock");
    cr_assert(strlen(fault_set_words(all, text)) < FAULT_SET_BYTES - 1);
    cr_assert_str_eq(fault_set_text(two, text), "kill,clock-step");
    cr_assert(fault_set_parse(fault_set_text(all, text), &set) && set == all);
    cr_assert(!fault_set_parse("kill,kil", &set) && !fault_set_parse("kill,,pause", &set));
    cr_assert(set == all && fault_set_parse("", &set) && set == 0);
    cr_assert_eq(fault_set_whole(FAULT_SET(POWER_LOSS) | FAULT_SET(RESET)),
                 FAULT_SET(POWER_LOSS) | FAULT_SET(LAST_POWER_LOSS) | FAULT_SET(FINAL_POWER_LOSS) |
                     FAULT_SET(RESET));
}

Test(fault_sets, each_kind_of_the_world_has_its_name_in_the_table)
{
    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++) {
        cr_assert_str_eq(fault_row_of(kind)->name, octo_fault_text(kind));
        cr_assert(fault_row_of(kind)->counter == kind && !fault_row_of(kind)->is_own);
    }
}
