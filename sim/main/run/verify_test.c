/* Gives the plan of an existing test the code that is there now: today's project, the variables of
 * this computer, and a new binary if Go or Cargo has built the old one. */
#include "sim/main/run/verify_stages.h"

#include "sim/base/project.h"
#include "sim/base/texts.h"
#include "sim/main/test_build.h"
#include "sim/main/test_environment.h"
#include "sim/main/test_words.h"
#include "sim/plan/folder.h"
#include "sim/plan/portable.h"
#include "sim/scenario/source.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <unistd.h>

#define ITEM_START "      - " /* as source_text writes a list */

static const char *folder_of(const struct programs *programs)
{
    return programs->test.service.folder;
}

/* Returns "" for the top of the project, and otherwise a path that begins with a slash. */
static const char *subfolder_of(const struct programs *programs)
{
    const char *const project = programs_project(programs);

    return folder_of(programs) + (project != NULL ? strlen(project) : 0);
}

static const char *target_of(const struct programs *programs)
{
    const char *const build = programs->texts[PROGRAMS_TEST_BUILD];

    return build != NULL ? test_build_target(build) : NULL;
}

static bool scenario_replace(struct verifier *verifier, const char *file)
{
    struct octo_plan given = verifier->plan;
    char error[OCTO_PLAN_ERROR_BYTES];
    const bool read = plan_reread(&verifier->plan, &given, file, PLAN_WHOLE, error);

    octo_plan_free(&given);
    return read || verifier_answer(verifier->result, VERIFY_INVALID, "%s", error);
}

/* ---- With a command -------------------------------------------------------------------------- */

/* A target of Cargo counts from its workspace, which is the package's folder or one above it. */
static bool package_exists(const struct programs *planned, const struct programs *given)
{
    const char *const project = programs_project(given), *const target = target_of(planned);
    char folder[2 * PATH_MAX];

    (void)snprintf(folder, sizeof folder, "%s%s", project != NULL ? project : "",
                   subfolder_of(planned));
    if (access(folder, F_OK) != 0)
        return false;
    while (target != NULL && folder[0] != '\0' && !folder_has(folder, target))
        folder_leave(folder);
    return folder[0] != '\0';
}

/* A runner starts Octo for each package. Returns false, with an answer, for all but the plan's. */
static bool package_is_own(struct verifier *verifier, bool has_place)
{
    const struct programs *const planned = programs_of(&verifier->plan.options);
    char error[OCTO_SCENARIO_ERROR_BYTES];
    struct octo_scenario scenario;

    if (!octo_scenario_load(verifier->request->command->scenario, &scenario, error))
        return verifier_answer(verifier->result, VERIFY_INVALID, "%s", error);
    const struct programs *const given = programs_of(&scenario.options);
    const char *const name = plan_scenario_name(&verifier->plan);
    const bool has_targets = target_of(planned) != NULL && target_of(given) != NULL;
    if ((!has_place || strcmp(subfolder_of(planned), subfolder_of(given)) == 0) &&
        (has_targets ? strcmp(target_of(planned), target_of(given))
                     : strcmp(name, scenario.name)) == 0)
        return true;
    if (has_place && !package_exists(planned, given))
        return verifier_answer(verifier->result, VERIFY_CANNOT_TELL,
                               "the plan is for '%s' in .%.200s, which this project does not have",
                               name, subfolder_of(planned));
    return verifier_answer(verifier->result, VERIFY_SKIPPED, "the plan is for '%s' in .%.200s",
                           name, subfolder_of(planned));
}

/* ---- Without one ----------------------------------------------------------------------------- */

static bool runner_advise(struct verifier *verifier, bool is_go)
{
    char path[PATH_MAX];
    const char *const plan = realpath(verifier->request->path, path) != NULL ? path : "PLAN";

    return verifier_answer(
        verifier->result, VERIFY_CANNOT_TELL,
        "the plan does not say how to build its test again; add your flags to: %s'octo-sim "
        "--verify %.300s --' %s",
        is_go ? "go test -exec " : CARGO_RUNNER_NAME "=", plan, is_go ? "./..." : "cargo test");
}

/* Returns a variable that has changed the plan's build and is not set now, or NULL. */
static const char *build_variable_lost(const struct programs *programs)
{
    for (char **item = programs->test.environment; item != NULL && *item != NULL; item++) {
        if ((strcmp(*item, "GOFLAGS") == 0 || strcmp(*item, "RUSTFLAGS") == 0) &&
            getenv(*item) == NULL)
            return *item;
    }
    return NULL;
}

static void item_write(const char *item, FILE *out)
{
    fputs(ITEM_START, out);
    source_scalar_write(item, out);
    fputc('\n', out);
}

static void variables_write(const struct programs_test *test, FILE *out)
{
    char **const variables = test_environment_renew(test->environment);
    fputs(variables[0] != NULL ? "  test-environment:\n" : "", out);
    for (char **variable = variables; *variable != NULL; variable++) {
        item_write(*variable, out);
        free(*variable);
    }
    free(variables);
}

/* If CTest shows the output of the programs that fail, a failure may have the name of a test within
 * one. Only -V then shows that pass. Otherwise -V would rename the failures. */
static bool needs_verbose_ctest(const struct programs_test *test)
{
    bool shows_failures = false;

    for (char *const *word = test->service.command; *word != NULL; word++)
        shows_failures |= strcmp(*word, "--output-on-failure") == 0;
    for (char **item = test->environment; item != NULL && *item != NULL; item++)
        shows_failures |= begins_with(*item, "CTEST_OUTPUT_ON_FAILURE");
    return shows_failures && fnmatch("?(*/)ctest", test->service.command[0], FNM_EXTMATCH) == 0;
}

/* The fix of a named test shows only if the runner names the tests that pass. A plan of an earlier
 * release may have a flag that prevents that. */
static void command_write(const struct octo_plan *plan, const char *program, FILE *out)
{
    const struct programs_test *const test = &programs_of(&plan->options)->test;
    char *const *const words = test->service.command;
    const bool is_named = test_of_signature(plan->expect) != NULL;

    item_write(program, out);
    if (is_named && needs_verbose_ctest(test))
        item_write("-V", out);
    for (size_t i = 1; words[i] != NULL; i++) {
        if (!is_named || !test_word_silences(words, i))
            item_write(words[i], out);
    }
}

/* Copies the scenario of a command, with another program and this computer's variables. */
static void scenario_renew(const struct octo_plan *plan, const char *program, FILE *out)
{
    const struct programs_test *const test = &programs_of(&plan->options)->test;
    const char *key = "";

    for (const char *line = scenario_entry_of(&plan->options)->text; *line != '\0';
         line = strchr(line, '\n') + 1) {
        const bool is_item = strncmp(line, ITEM_START, strlen(ITEM_START)) == 0;
        const bool lists_variables = strncmp(is_item ? key : line, "  test-environment:", 19) == 0;
        key = is_item ? key : line;
        const bool is_word = is_item && strncmp(key, "  test:", 7) == 0;
        if (is_word && key + strlen("  test:\n") == line)
            command_write(plan, program, out);
        else if (!is_word && !lists_variables)
            fprintf(out, "%.*s\n", (int)strcspn(line, "\n"), line);
        if (strncmp(line, "programs:", strlen("programs:")) == 0)
            variables_write(test, out);
    }
}

static bool command_renew(struct verifier *verifier)
{
    const struct programs *const programs = programs_of(&verifier->plan.options);
    char *const *const words = programs->test.service.command;
    const char *const build = programs->texts[PROGRAMS_TEST_BUILD];
    const enum test_runner runner = test_runner_of(words, programs->test.environment);
    char program[PATH_MAX], error[OCTO_SCENARIO_ERROR_BYTES], name[32];

    (void)snprintf(program, sizeof program, "%s", words[0]);
    if (access(folder_of(programs), F_OK) != 0)
        return verifier_answer(verifier->result, VERIFY_CANNOT_TELL,
                               "the test's folder %.300s does not exist", folder_of(programs));
    if (build == NULL && runner != RUNNER_NONE)
        return runner_advise(verifier, runner == RUNNER_GO);
    if (build != NULL && build_variable_lost(programs) != NULL)
        return verifier_answer(verifier->result, VERIFY_CANNOT_TELL,
                               "the test was built with %s, which is not set now",
                               build_variable_lost(programs));
    if (build != NULL && !test_command_build(&verifier->built, programs, program, error))
        return verifier_answer(verifier->result, VERIFY_CANNOT_TELL, "%s", error);
    if (!plan_is_of_command(&verifier->plan) && build == NULL)
        return true;
    FILE *const file = tmpfile();
    if (file == NULL)
        return verifier_answer(verifier->result, VERIFY_NO_VERDICT,
                               "cannot write a temporary file: %s", strerror(errno));
    scenario_renew(&verifier->plan, program, file);
    (void)snprintf(name, sizeof name, "/proc/self/fd/%d", fileno(file));
    (void)fflush(file);
    const bool replaced = scenario_replace(verifier, name);
    (void)fclose(file);
    return replaced;
}

bool verifier_test_prepare(struct verifier *verifier)
{
    const struct test_command *const command = verifier->request->command;
    struct verification *const result = verifier->result;
    char error[OCTO_PLAN_ERROR_BYTES], here[PATH_MAX];

    if (!test_kind_of(programs_of(&verifier->plan.options))->reports_tests)
        return command == NULL ||
               verifier_answer(result, VERIFY_INVALID,
                               "a command after -- needs a plan that was made with one");
    /* A plan of an earlier release may not tell where in its project the package is. */
    const struct programs *const read = programs_of(&verifier->plan.options);
    const bool has_place = read->place.portable || access(folder_of(read), F_OK) == 0;
    if (!plan_relocate(&verifier->plan, error))
        return verifier_answer(result, VERIFY_INVALID, "%s", error);
    if (command != NULL)
        return (!command->under_runner || package_is_own(verifier, has_place)) &&
               scenario_replace(verifier, command->scenario);
    const struct programs *const programs = programs_of(&verifier->plan.options);
    const char *const project = programs_project(programs);
    if (project != NULL && getcwd(here, sizeof here) != NULL && !folder_contains(project, here))
        (void)snprintf(result->note, sizeof result->note, "the test runs in %.900s",
                       folder_of(programs));
    return command_renew(verifier);
}
