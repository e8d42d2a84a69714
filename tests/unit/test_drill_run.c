/* What drill_run prints when a drill fails, and how it selects seeds. */
#include "tests/drills/drills.h"

#include <criterion/criterion.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

static char said[8192];

static void fails_with_seed_7(struct drill *drill)
{
    drill->what = "a flaw";
    drill->row = 3;
    drill_require(drill->bits != octo_mix(7), "it is wrong");
}

static void aborts_with_seed_7(struct drill *drill)
{
    if (drill->bits == octo_mix(7))
        abort();
}

/* status_of runs a drill of 100 seeds in a child, and leaves its standard error in `said`. */
static int status_of(void (*run)(struct drill *drill), const char *seeds)
{
    FILE *const output = tmpfile();
    int status;

    cr_assert_not_null(output);
    const pid_t child = fork();
    cr_assert_geq(child, 0);
    if (child == 0) {
        setrlimit(RLIMIT_CORE, &(struct rlimit){0});
        dup2(fileno(output), STDERR_FILENO);
        unsetenv("OCTO_DRILL_SEEDS");
        if (seeds != NULL)
            setenv("OCTO_DRILL_SEEDS", seeds, 1);
        drill_run("sample", run, 100);
        _exit(0);
    }
    cr_assert_eq(waitpid(child, &status, 0), child);
    rewind(output);
    said[fread(said, 1, sizeof said - 1, output)] = '\0';
    fclose(output);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static void assert_names_seed_7(void)
{
    cr_assert_not_null(strstr(said, "the drill 'sample' fails with seed 7;"), "%s", said);
    cr_assert_not_null(strstr(said, "\nOCTO_DRILL_SEEDS=7 '/"), "%s", said);
    cr_assert_not_null(strstr(said, "/test_drill_run' --filter drills/sample\n"), "%s", said);
}

Test(drill_run, a_failure_names_its_case_and_its_seed)
{
    cr_assert_eq(status_of(fails_with_seed_7, NULL), 70);
    cr_assert_not_null(strstr(said, ": it is wrong, with a flaw (case 3)\n"), "%s", said);
    assert_names_seed_7();
}

Test(drill_run, a_crash_names_its_seed)
{
    cr_assert_eq(status_of(aborts_with_seed_7, NULL), -SIGABRT);
    assert_names_seed_7();
}

Test(drill_run, the_environment_selects_seeds)
{
    static const struct {
        const char *seeds;
        int status;
    } cases[] = {{"7", 70},
                 {"5..7", 70},
                 {"7..9", 70},
                 {"6", 0},
                 {"1..6", 0},
                 {"8..9", 0},
                 {"18446744073709551615", 0},
                 {"", 2},
                 {"7x", 2},
                 {"-1", 2},
                 {"7..", 2},
                 {"9..7", 2},
                 {"18446744073709551616", 2}};

    for (uint32_t i = 0; i < LENGTH(cases); i++)
        cr_assert_eq(status_of(fails_with_seed_7, cases[i].seeds), cases[i].status, "'%s': %s",
                     cases[i].seeds, said);
}
