/* The words after `--`, which stand for a scenario with the key `test`
 * (docs/programs/existing-tests.md). The simulator, the minimizer and the farm share this. */
#ifndef OCTO_SIM_MAIN_TEST_COMMAND_H
#define OCTO_SIM_MAIN_TEST_COMMAND_H

#include "common/command/command.h"
#include "sim/plan.h"
#include "sim/scenario.h"
#include "sim/scenario/date.h"

#include <limits.h>

/* A zeroed one has no command. */
struct test_command {
    char *const *words; /* up to NULL; or NULL */
    char *const *own;   /* Octo's program and flags, up to "--" */
    struct test_time {
        bool given;
        octo_time_ns ns;
    } stall, limit, date;
    bool reads_input; /* A flag of Octo names standard input. */

    /* test_command_save sets these. */
    char scenario[OCTO_PLAN_SCENARIO_BYTES]; /* the path of its file */
    bool under_runner;                       /* `go test -exec` or Cargo has started Octo. */
    bool lists;                              /* It only lists its tests. */
    int lock;                                /* on the folder of a copied program */
    char copy[NAME_MAX + 1];                 /* the name of that program */
    bool owns_copy;                          /* This process has made that folder. */
};

/* The rows need a macro INTO(field), for a struct with a member `struct test_command test`. */
/* clang-format off */
#define SIM_TEST_FLAGS                                                                             \
    COMMAND_HEADING("An existing test, whose command follows --"),                                 \
    {"stall", 0, "TIME", "stall its threads and processes for up to this long, or with 0 never "   \
     "(default 100ms)", COMMAND_CUSTOM, INTO(test.stall), .take = test_stall_take,                 \
     .wants = "0, or a time up to 10s, as in 50ms"},                                               \
    {"limit", 0, "TIME", "fail if it has not ended after this much virtual time (default 1h)",     \
     COMMAND_CUSTOM, INTO(test.limit), .take = test_limit_take,                                    \
     .wants = "a time from 100ms to 24h, as in 10m"},                                            \
    {"date", 0, "YYYY-MM-DD", "start its clock on this day (default: the next midnight in UTC)",   \
     COMMAND_CUSTOM, INTO(test.date), .take = test_date_take, .wants = DATE_WANTS}
/* clang-format on */
bool test_stall_take(void *member, const char *value);
bool test_limit_take(void *member, const char *value);
bool test_date_take(void *member, const char *value);

/* test_command_split sets test->words, and returns how many words come before `--`. No command
 * begins with a dash, or is one word that names a file or folder but no program. */
int test_command_split(struct test_command *test, int argc, char **argv);

/* test_dashes_advise follows the refusal of a command line whose first word without a flag is
 * `word`, which may be NULL. If that is a program, it says that `--` is missing. */
void test_dashes_advise(const struct test_command *test, const char *teller, const char *word);

/* test_command_save writes the scenario into the cache, for the current folder and environment.
 * Without a command, it only refuses the flags. If it returns false, `error` says why. */
bool test_command_save(struct test_command *test,
                       char error[OCTO_SCENARIO_ERROR_BYTES]) OCTO_MUST_USE;

/* test_runner_of says which tool has started a recorded command. `variables` may be NULL. */
enum test_runner { RUNNER_NONE = 0, RUNNER_GO, RUNNER_CARGO };
enum test_runner test_runner_of(char *const *words, char *const *variables);

/* test_command_build compiles the test of a scenario that has `test-build`, and writes the path of
 * the binary. Go's is kept in the cache, for test_command_drop with the zeroed *built. False:
 * `error` says what has failed. */
struct programs;
bool test_command_build(struct test_command *built, const struct programs *programs,
                        char program[PATH_MAX],
                        char error[OCTO_SCENARIO_ERROR_BYTES]) OCTO_MUST_USE;

/* test_command_drop removes what test_command_save has copied, unless a plan or another process may
 * need it. */
void test_command_drop(const struct test_command *test);

/* test_plan_path writes the path in the cache for the plan of a failure, and creates its folder.
 * False: errno says why that is impossible. */
bool test_plan_path(const struct octo_sim_options *options, const char *signature,
                    char path[PATH_MAX]) OCTO_MUST_USE;

#endif
