/* The loop and the pool of sim/run/search/, with tasks that make no worlds. */
#include "sim/run/search/search.h"

#include <criterion/criterion.h>
#include <errno.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#define RUNS_MAX 400u

enum deed { ANSWERS, EXITS, SLEEPS, IS_KILLED_ONCE };

struct task {
    uint32_t value;
    enum deed deed;
};

struct answer {
    uint32_t value;
    pid_t process;
};

struct log {
    struct search *search;
    uint32_t count, stop_after, *kills;
    struct entry {
        struct search_run run;
        uint32_t value;
        pid_t process;
    } entries[RUNS_MAX];
};

static const struct sim_block no_block;

static bool work(void *context, const struct search_worker *worker, const void *given, void *made)
{
    const struct log *const log = context;
    const struct task *const task = given;

    if (task->deed == EXITS && !worker->here)
        _exit(7);
    if (task->deed == IS_KILLED_ONCE && (*log->kills)++ == 0)
        (void)raise(SIGKILL);
    while (task->deed == SLEEPS)
        (void)pause();
    *(struct answer *)made = (struct answer){task->value, getpid()};
    return true;
}

static enum search_answer take(void *context, const struct search_run *run)
{
    struct log *const log = context;
    const struct answer *const answer = run->result;
    const uint32_t value = ((const struct task *)run->task)->value;

    cr_assert(log->count < RUNS_MAX);
    cr_assert(run->ending != SEARCH_DONE || answer->value == value);
    log->entries[log->count++] =
        (struct entry){*run, value, run->ending == SEARCH_DONE ? answer->process : 0};
    return log->count == log->stop_after ? SEARCH_STOP : SEARCH_GO_ON;
}

/* The task 10 * N is followed by N % 3 others. */
static void follow(void *context, const struct search_run *run)
{
    const struct log *const log = context;
    const uint32_t value = ((const struct answer *)run->result)->value;

    for (uint32_t i = 1; i <= value / 10 % 3; i++)
        search_add(log->search, &(struct task){value + i, ANSWERS}, (struct search_order){0});
}

static struct search *open_with(struct log *log, struct search_settings settings)
{
    settings.context = log;
    settings.task_bytes = sizeof(struct task);
    settings.result_bytes = sizeof(struct answer);
    settings.work = work;
    settings.take = take;
    settings.follow = follow;
    settings.block = &no_block;
    settings.machine = &octo_machine_kv;
    log->count = 0;
    log->search = search_open(&settings);
    cr_assert_not_null(log->search);
    return log->search;
}

static void close_and_check(struct search *search)
{
    search_close(search);
    cr_assert(waitpid(-1, NULL, WNOHANG) < 0 && errno == ECHILD, "a worker is left");
}

Test(search, an_ordered_search_is_the_same_for_any_jobs_and_despite_deaths)
{
    static struct log log;

    for (uint32_t jobs = 0; jobs <= 4; jobs++) {
        struct search *const search =
            open_with(&log, (struct search_settings){
                                .jobs = jobs, .queue = jobs, .ordered = true, .falls_back = true});
        for (uint32_t i = 0; i < 100 && search_wants(search); i++)
            search_add(search, &(struct task){10 * i, i % 23 == 5 ? EXITS : ANSWERS},
                       (struct search_order){.group = 1 + i / 16, .leads = true});
        cr_assert(search_finish(search));
        close_and_check(search);
        uint32_t at = 0;
        for (uint32_t i = 0; i < 100; i++) {
            for (uint32_t j = 0; j <= i % 3; j++, at++) {
                const struct entry *const entry = &log.entries[at];
                cr_assert_eq(entry->value, 10 * i + j);
                cr_assert_eq(entry->run.number, at);
                cr_assert_eq(entry->process == getpid(), jobs == 0 || (j == 0 && i % 23 == 5));
            }
        }
        cr_assert_eq(log.count, at);
    }
}

Test(search, a_worker_that_dies_or_hangs_costs_only_its_own_task)
{
    static const enum deed deeds[] = {ANSWERS, EXITS, ANSWERS, SLEEPS, IS_KILLED_ONCE, ANSWERS};
    static const enum search_ending endings[] = {[ANSWERS] = SEARCH_DONE,
                                                 [EXITS] = SEARCH_DIED,
                                                 [SLEEPS] = SEARCH_TOO_LONG,
                                                 [IS_KILLED_ONCE] = SEARCH_DONE};
    static struct log log;
    uint32_t seen = 0;

    log.kills = sim_shared_map(sizeof *log.kills);
    struct search *const search = open_with(&log, (struct search_settings){.jobs = 1, .queue = 4});
    for (uint32_t i = 0; i < 6 && search_wants(search); i++)
        search_add(search, &(struct task){i, deeds[i]},
                   (struct search_order){.budget_ns = deeds[i] == SLEEPS ? 50 * OCTO_MS : 0});
    cr_assert(search_finish(search));
    close_and_check(search);
    for (const struct entry *entry = log.entries; entry < log.entries + log.count; entry++) {
        seen += 1u << entry->value;
        cr_assert_eq(entry->run.ending, endings[deeds[entry->value]]);
        cr_assert(entry->run.ending != SEARCH_DIED || WEXITSTATUS(entry->run.status) == 7);
    }
    cr_assert_eq(seen, 63);
    cr_assert_eq(*log.kills, 2);
}

Test(search, pinned_groups_keep_their_workers)
{
    static struct log log;
    struct search *const search =
        open_with(&log, (struct search_settings){.jobs = 3, .ordered = true, .pinned = true});

    for (uint32_t i = 0; i < 40 && search_wants(search); i++)
        search_add(search, &(struct task){i, ANSWERS}, (struct search_order){.group = 1 + i / 4});
    cr_assert(search_finish(search));
    close_and_check(search);
    cr_assert_eq(log.count, 40);
    for (uint32_t i = 0; i < 40; i++)
        cr_assert_eq(log.entries[i].process, log.entries[i - i % 4].process);
}

Test(search, a_stop_does_not_wait_for_tasks_that_run)
{
    static struct log log = {.stop_after = 1};
    struct search *const search = open_with(&log, (struct search_settings){.jobs = 2});

    for (uint32_t i = 0; search_wants(search); i++)
        search_add(search, &(struct task){i, i == 1 ? ANSWERS : SLEEPS}, (struct search_order){0});
    cr_assert_not(search_finish(search));
    close_and_check(search);
    cr_assert_eq(log.count, 1);
    cr_assert_eq(log.entries[0].value, 1);
}
