/* What tells defects apart, and the decisions of the list of --findings. */
#include <criterion/criterion.h>

#include "sim/defects/steering.h"
#include "sim/defects/tasks.h"
#include "sim/defects/title.h"

#include <string.h>

#define COUNT(rows) (sizeof(rows) / sizeof(rows)[0])
#define LOST        "consistency: lost"
#define EXITS       "crash: the command 'node' on # exits with status # after "

static bool share_symptom(const char *a, const char *b)
{
    char one[OCTO_SIGNATURE_BYTES], other[OCTO_SIGNATURE_BYTES];

    cause_symptom(a, one);
    cause_symptom(b, other);
    return strcmp(one, other) == 0;
}

Test(causes, wrapped_errors_share_a_symptom)
{
    static const struct {
        const char *a, *b;
        bool share;
    } rows[] = {
        {EXITS "cannot start: flag file is empty", EXITS "open: bad store: flag file is empty",
         true},
        {EXITS "panic: flag file is empty in a.B", EXITS "load: flag file is empty", true},
        {EXITS "cannot start {flag file is empty}", EXITS "flag file is empty", true},
        {EXITS "cannot start: flag file is empty", EXITS "cannot start: the log has a gap", false},
        {EXITS "open the index: EOF", EXITS "open the log: EOF", false},
        {EXITS "Expecting value: line # column #", EXITS "Extra data: line # column #", false},
        {EXITS "a: no such file or directory", EXITS "b: no such file or directory", false},
        {EXITS "bad log: make a backup first", EXITS "bad index: make a backup first", false},
        {EXITS "panic: runtime error: index out of range in a.B",
         EXITS "panic: runtime error: index out of range in a.C", false},
        {"crash: x on # dies of SIGSEGV at <f+0x10>", "crash: x on # dies of SIGSEGV at <f+0x24>",
         true},
        {"liveness: no write succeeds after healing", "liveness: no node completes the final reads",
         true},
        {"liveness: no write succeeds after healing {a}",
         "liveness: no write succeeds after healing {b}", false},
        {"liveness: no write succeeds after healing", "liveness: the cluster does not serve",
         false},
        {"test: a exits with status #: x y z", "test: a exits with status #: b: x y z", false},
    };

    for (size_t i = 0; i < COUNT(rows); i++)
        cr_assert_eq(share_symptom(rows[i].a, rows[i].b), rows[i].share, "row %zu", i);
}

Test(causes, titles_are_plain)
{
    static const char *const rows[][2] = {
        {LOST, "an acknowledged write is lost"},
        {EXITS "cannot start: flag file is empty", "a node exits: flag file is empty"},
        {"liveness: no write succeeds after healing", "the system does not recover"},
        {"test: TestForget", "TestForget fails"},
        {"always: backup", "the check 'backup' fails"},
        {"commit-monotone: #'s commit index goes back from # to #",
         "a node's commit index goes back"},
        {"election-safety: # and # are both leaders of term #",
         "two nodes are both leaders of term N"},
        {"durable-ack: # starts without entry # (term #) that it promised at event #",
         "a node starts without entry N that it promised"},
        {"machine: # seats are sold twice", "N seats are sold twice"},
        {"always: # and # hold one seat", "N and N hold one seat"},
        {"always: account #'s balance goes back from # to #, on #",
         "account N's balance goes back from N to N, on N"},
        {"machine: compact changes the digest or the timer, on #",
         "compact changes the digest or the timer"},
        {"machine: # crashes (abort) in 'apply'", "a node crashes (abort) in 'apply'"},
        {"machine: the machine does not come back from its own snapshot as it was: # restores # "
         "bytes and has the digest #",
         "the machine does not come back from its own snapshot as it was"},
        {EXITS "panic: runtime error: invalid memory address or nil pointer dereference in "
               "storage.(*Compactor).mergeLevels",
         "a node exits: runtime error: invalid memory address or nil pointer dereference in "
         "storage.(*Compactor).mergeLevels"},
    };

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct cause cause = {.classes = 0};
        char title[CAUSE_TEXT_BYTES];
        cause_symptom(rows[i][0], cause.symptom);
        cr_assert_str_eq(cause_title(&cause, title), rows[i][1]);
    }
}

Test(causes, each_defect_has_a_title_of_its_own)
{
    static const struct {
        struct cause cause;
        enum defect_stage stage;
        const char *title;
    } rows[] = {
        {{LOST, .classes = FAULT_SET(KILL)},
         DEFECT_MINIMIZED,
         "an acknowledged write is lost after a kill"},
        {{LOST, FAULT_SET(POWER_LOSS), 1, 1, {{PLACE_LOST, "write", "log"}}},
         DEFECT_MINIMIZED,
         "an acknowledged write is lost after a power loss (lost write of log)"},
        {{LOST, .classes = FAULT_SET(KILL)},
         DEFECT_EXAMINED,
         "an acknowledged write is lost after a kill (defect 3)"},
        {{LOST, .classes = 0}, DEFECT_MINIMIZED, "an acknowledged write is lost with no fault"},
        {{"machine: it is wrong", FAULT_SET(KILL), 1, 1, {{PLACE_AT_COMMAND, "", "buy"}}},
         DEFECT_MINIMIZED,
         "it is wrong, at the command buy"},
        {{"machine: it is wrong", 0, 0, 1, {{PLACE_AT_COMMAND, "", "sell"}}},
         DEFECT_MINIMIZED,
         "it is wrong, at the command sell"},
        {{"consistency: stale", .classes = FAULT_SET(KILL)},
         DEFECT_MINIMIZED,
         "a key has an old value"},
        {{"consistency: stale", .classes = 0},
         DEFECT_WAITING,
         "a key has an old value (cause unknown)"},
        {{"consistency: resurrected", .classes = 0}, DEFECT_WAITING, "deleted data returns"},
    };
    struct defect_list list = {};
    char title[CAUSE_TEXT_BYTES];

    for (size_t i = 0; i < COUNT(rows); i++) {
        struct defect *const defect = list_add(&list, 0);
        defect->cause = rows[i].cause;
        defect->stage = rows[i].stage;
    }
    for (size_t i = 0; i < COUNT(rows); i++)
        cr_expect_str_eq(defect_title(&list, list.defects[i], title), rows[i].title);
    list_free(&list);
}

Test(causes, a_run_is_explained_only_with_all_needs)
{
    static const struct {
        struct cause cause, run;
        bool explains;
    } rows[] = {
        {{LOST, .classes = FAULT_SET(KILL)},
         {LOST, .classes = FAULT_SET(LAST_POWER_LOSS) | FAULT_SET(PAUSE)},
         true},
        {{LOST, .classes = FAULT_SET(KILL)}, {"other", .classes = FAULT_SET(KILL)}, false},
        {{LOST, .classes = FAULT_SET(KILL)}, {LOST, .classes = FAULT_SET(SIGTERM)}, false},
        {{LOST, .classes = FAULT_SET(SIGTERM)}, {LOST, .classes = FAULT_SET(KILL)}, false},
        {{LOST, .classes = FAULT_SET(SIGTERM)}, {LOST, .classes = FAULT_SET(LAST_SIGTERM)}, true},
        {{LOST, .classes = FAULT_SET(KILL) | FAULT_SET(CLOCK_STEP)},
         {LOST, .classes = FAULT_SET(KILL)},
         false},
        {{LOST, .classes = FAULT_SET(KILL) | FAULT_SET(CLOCK_STEP)},
         {LOST, .classes = FAULT_SET(SIGTERM) | FAULT_SET(CLOCK_STEP)},
         true},
        {{LOST, .classes = FAULT_SET(POWER_LOSS), .place_count = 1,
          .places = {{PLACE_LOST, "write", "log"}}},
         {LOST, .classes = FAULT_SET(POWER_LOSS), .place_count = 2,
          .places = {{PLACE_LOST, "write", "log.*"}, {PLACE_LOST, "rename", "log"}}},
         false},
        {{LOST, .classes = FAULT_SET(POWER_LOSS), .place_count = 1,
          .places = {{PLACE_LOST, "write", "log"}}},
         {LOST, .classes = FAULT_SET(POWER_LOSS), .place_count = 2,
          .places = {{PLACE_LOST, "rename", "a"}, {PLACE_LOST, "write", "log"}}},
         true},
        {{LOST, .classes = FAULT_SET(FAILED_WRITE), .place_count = 1,
          .places = {{PLACE_FAILED, "write", "log"}}},
         {LOST, .classes = FAULT_SET(FULL_DISK)},
         true},
    };

    for (size_t i = 0; i < COUNT(rows); i++)
        cr_assert_eq(cause_explains(&rows[i].cause, &rows[i].run, false), rows[i].explains,
                     "row %zu", i);
}

Test(causes, only_crashes_with_a_message_are_one_despite_other_faults)
{
    struct cause few = {LOST, .classes = FAULT_SET(RESET)};
    struct cause more = {LOST, .classes = FAULT_SET(PARTITION) | FAULT_SET(KILL)};
    struct cause other = {LOST, .classes = FAULT_SET(CLOCK_STEP)};

    cr_assert_not(cause_is_same(&few, &more));
    cause_symptom(EXITS "a client has gone away", few.symptom);
    memcpy(more.symptom, few.symptom, sizeof few.symptom);
    memcpy(other.symptom, few.symptom, sizeof few.symptom);
    cr_assert(cause_is_same(&few, &more) && cause_is_same(&more, &few));
    cr_assert_not(cause_is_same(&few, &other));
}

Test(causes, a_step_of_a_clock_tells_two_losses_of_one_write_apart)
{
    struct cause plain = {LOST, .classes = FAULT_SET(POWER_LOSS), .place_count = 1,
                          .places = {{PLACE_LOST, "write", "log"}}};
    struct cause cut = plain, stepped = plain;

    cut.classes |= FAULT_SET(PARTITION);
    stepped.classes |= FAULT_SET(CLOCK_STEP);
    stepped.fault_count = 9;
    cr_assert(cause_is_same(&plain, &cut));
    cr_assert_not(cause_is_same(&plain, &stepped) || cause_is_same(&stepped, &plain));
    cause_symptom(EXITS "the log has no header", plain.symptom);
    memcpy(stepped.symptom, plain.symptom, sizeof plain.symptom);
    cr_assert(cause_is_same(&plain, &stepped));
}

Test(causes, a_lost_file_is_a_lost_write_only_for_a_crash_with_a_message)
{
    struct cause write = {LOST, .classes = FAULT_SET(POWER_LOSS), .place_count = 1,
                          .places = {{PLACE_LOST, "write", "log"}}};
    struct cause file = {LOST, .classes = FAULT_SET(POWER_LOSS), .place_count = 1,
                         .places = {{PLACE_LOST, "create", "log"}}};

    cr_assert_not(cause_is_same(&write, &file));
    cause_symptom(EXITS "the log has no header", write.symptom);
    memcpy(file.symptom, write.symptom, sizeof write.symptom);
    cr_assert(cause_explains(&write, &file, false) && !cause_explains(&file, &write, false));
    cr_assert(cause_shares_file(&write, &file));
    cr_assert(cause_loses_names(&file) && !cause_loses_names(&write));
    (void)snprintf(file.places[0].files, sizeof file.places[0].files, "log.*");
    cr_assert_not(cause_is_same(&write, &file) || cause_shares_file(&write, &file));
}

static struct defect *defect_add(struct defect_list *list, fault_set classes)
{
    struct defect *const defect = list_open(list, LOST);

    defect->stage = DEFECT_MINIMIZED;
    defect->cause.classes = classes;
    defect->runs = 100;
    defect->samples = 7;
    return defect;
}

Test(causes, failures_wait_until_a_defect_explains_them)
{
    struct defect_list list = {.count = 0};
    const struct failure harsh = {
        1, .run = {LOST, .classes = FAULT_SET(POWER_LOSS) | FAULT_SET(PAUSE), 2}};
    const struct failure mild = {2, .run = {LOST, .classes = FAULT_SET(PAUSE), 9}};

    list_take(&list, &harsh);
    list_take(&list, &mild);
    cr_assert_eq(list.count, 1);
    cr_assert_eq(schedule_minimizing(&list, &(struct schedule){})->runs, 2);
    cr_assert_eq(list_mildest(&list, list.defects[0], false)->seed, 2);
    cr_assert_eq(list_shared(&list, list.defects[0]), FAULT_SET(PAUSE));
    struct defect *const defect = defect_add(&list, FAULT_SET(KILL));
    list_settle(&list);
    cr_assert_eq(defect->runs, 101);
    cr_assert_eq(list.waiting_count, 1);
    defect->state = DEFECT_FIXED;
    list_take(&list, &harsh);
    cr_assert_eq(list.waiting_count, 2);
    list_free(&list);
}

Test(causes, a_kill_explains_no_power_loss_that_has_lost_something)
{
    struct defect_list list = {};
    struct defect *const defect = defect_add(&list, FAULT_SET(KILL));
    struct failure run = {1, .run = {LOST, .classes = FAULT_SET(POWER_LOSS), 9}};

    list_take(&list, &run);
    cr_assert_eq(list.waiting_count, 0);
    cause_place_add(&run.run, &(struct place){PLACE_LOST, "write", "log"});
    list_take(&list, &run);
    cr_assert_eq(list.waiting_count, 1);
    cr_assert_eq(list_suspect(&list, &run), defect);
    cr_assert_not(cause_is_same(&defect->cause, &run.run));
    run.run = (struct cause){LOST, .classes = FAULT_SET(SIGTERM), 9};
    cr_assert_not(cause_is_same(&defect->cause, &run.run));
    list_free(&list);
}

Test(causes, a_sample_of_the_explained_runs_is_examined)
{
    struct defect_list list = {};
    struct defect *const defect = defect_add(&list, FAULT_SET(KILL));
    const struct schedule schedule = {.left_ns = UINT64_MAX};
    static struct task task;

    defect->runs = defect->samples = 0;
    defect->work.is_replayed = true;
    for (uint64_t seed = 1; seed <= 100; seed++) {
        list_take(&list, &(struct failure){seed, .run = {LOST, .classes = FAULT_SET(KILL), 1}});
        if (schedule_next(&list, nullptr, &schedule, &task) == SCHEDULE_TASK)
            cr_assert(task.kind == TASK_SAMPLE && task.seed == UINT64_C(1) << defect->samples);
        defect->work.is_busy = false;
    }
    cr_assert_eq(defect->samples, 6);
    list_free(&list);
}

Test(causes, a_verification_leaves_out_nothing_that_its_defect_needs)
{
    struct defect_list list = {};
    struct defect *const subject = defect_add(&list, FAULT_SET(POWER_LOSS));

    subject->state = DEFECT_PASSED;
    (void)defect_add(&list, FAULT_SET(KILL));
    (void)defect_add(&list, FAULT_SET(PAUSE));
    cr_assert_eq(list_steer_around(&list, subject).classes, FAULT_SET(PAUSE));
    const fault_set aimed = list_steer_at(&list, subject).classes;
    cr_assert_eq(aimed & cause_needs(&subject->cause), 0);
    cr_assert(fault_set_has(aimed, FAULT_CLASS_PARTITION));
    list_free(&list);
}

Test(causes, most_seeds_leave_out_the_rarest_need_and_some_nothing)
{
    struct defect_list list = {.count = 0};
    uint32_t without_steps = 0, without_kills = 0, plain = 0;

    (void)defect_add(&list, FAULT_SET(KILL) | FAULT_SET(CLOCK_STEP) | FAULT_SET(PAUSE));
    (void)defect_add(&list, FAULT_SET(KILL));
    list.runs_with[FAULT_CLASS_PAUSE] = 9;
    list.runs_with[FAULT_CLASS_CLOCK_STEP] = 5;
    for (uint64_t seed = 1; seed <= 1000; seed++) {
        const fault_set classes = list_steer(&list, seed).classes;
        cr_assert_eq(classes & FAULT_SET(PAUSE), 0);
        without_steps += (classes & FAULT_SET(CLOCK_STEP)) != 0;
        without_kills += (classes & FAULT_SET(KILL)) != 0;
        plain += classes == 0;
    }
    cr_assert(without_steps > 750 && without_kills > 600 && without_kills < 800 && plain > 50);
    list_free(&list);
}

Test(causes, a_need_of_many_defects_is_left_out_no_more_often)
{
    struct defect_list list = {.count = 0};
    uint32_t with_steps = 0;

    for (int i = 0; i < 4; i++)
        (void)defect_add(&list, FAULT_SET(CLOCK_STEP));
    for (uint64_t seed = 1; seed <= 1000; seed++)
        with_steps += list_steer(&list, seed).classes == 0;
    cr_assert(with_steps > 140 && with_steps < 220, "%u", with_steps);
    list_free(&list);
}

Test(causes, a_seed_without_restarts_keeps_the_last_one)
{
    struct defect_list list = {.count = 0};
    const fault_set stops = FAULT_SET(KILL) | FAULT_SET(POWER_LOSS) | FAULT_SET(SIGTERM);
    uint32_t without_stops = 0;

    (void)defect_add(&list, FAULT_SET(KILL));
    (void)defect_add(&list, FAULT_SET(SIGTERM));
    for (uint64_t seed = 1; seed <= 1000; seed++) {
        const fault_set classes = list_steer(&list, seed).classes;
        const fault_set last = FAULT_SET_LAST & ~classes;
        without_stops += (classes & stops) == stops;
        if ((classes & stops) == stops)
            cr_assert_eq(last, FAULT_SET(LAST_KILL));
        else if ((classes & FAULT_SET(KILL)) != 0)
            cr_assert_eq(last, FAULT_SET(LAST_SIGTERM));
    }
    cr_assert(without_stops > 500, "%u", without_stops);
    list_free(&list);
}

Test(causes, the_list_says_which_losses_are_left_out)
{
    struct defect_list list = {.count = 0};
    struct defect *const defect = defect_add(&list, FAULT_SET(POWER_LOSS));
    char text[CAUSE_TEXT_BYTES];

    defect->rule = (struct avoidance){.rule = AVOID_LOSS, .files = "write log"};
    cr_assert_str_eq(list_left_out(&list, defect, text), "many runs now leave out that loss");
    defect->rule = (struct avoidance){.rule = AVOID_LOSS, .files = "any log"};
    cr_assert_str_eq(list_left_out(&list, defect, text),
                     "many runs now leave out every loss at its files");
    list_free(&list);
}

Test(causes, plans_are_shrunk_in_turn)
{
    struct defect_list list = {.count = 0};
    struct defect *const first = defect_add(&list, FAULT_SET(CLOCK_STEP));
    struct defect *const second = defect_add(&list, FAULT_SET(PAUSE));

    first->stage = second->stage = DEFECT_EXAMINED;
    cr_assert_eq(schedule_minimizing(&list, &(struct schedule){}), first);
    first->work.turns++;
    cr_assert_eq(schedule_minimizing(&list, &(struct schedule){}), second);
    list_free(&list);
}

Test(causes, a_low_rate_wants_another_run_twice)
{
    struct defect_list list = {.count = 0};
    struct defect *const defect = defect_add(&list, FAULT_SET(KILL));

    defect->failed = 4;
    defect->tries = 20;
    cr_assert_null(schedule_minimizing(&list, &(struct schedule){}));
    list_take(&list,
              &(struct failure){1, .run = {LOST, .classes = FAULT_SET(KILL) | FAULT_SET(RESET) |
                                                            FAULT_SET(PAUSE)}});
    list_take(&list,
              &(struct failure){2, .run = {LOST, .classes = FAULT_SET(KILL) | FAULT_SET(RESET)}});
    cr_assert_eq(schedule_minimizing(&list, &(struct schedule){}), defect);
    cr_assert_eq(defect->work.shared, FAULT_SET(KILL) | FAULT_SET(RESET));
    defect->retries = 2;
    cr_assert_null(schedule_minimizing(&list, &(struct schedule){}));
    list_free(&list);
}
