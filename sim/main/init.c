#include "sim/main/init.h"

#include "sim/base/host_memory.h"
#include "sim/scenario/builtin.h"
#include "sim/scenario/manual.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/schema.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#define TEMPLATES "/first/" /* precedes the kind in the path of a template */
#define SCENARIO  "octo.yaml"
#define SCHEMA    "octo.schema.json"
#define FILES_MAX 5u

/* A text in memory. `stream` is NULL once it is complete. */
struct draft {
    const char *name;
    FILE *stream;
    char *bytes;
    size_t size;
};

/* For programs, the first file is the scenario. */
struct first_test {
    bool linked;
    struct draft files[FILES_MAX];
    uint32_t count;
    struct draft commands; /* that the user has to run before the test */
};

static FILE *draft_begin(struct draft *draft, const char *name)
{
    draft->name = name;
    draft->stream = open_memstream(&draft->bytes, &draft->size);
    host_memory_require(draft->stream != NULL);
    return draft->stream;
}

static void draft_end(struct draft *draft)
{
    host_memory_require(fclose(draft->stream) == 0);
    draft->stream = NULL;
}

static FILE *file_add(struct first_test *test, const char *name)
{
    octo_assert(test->count < FILES_MAX);
    return draft_begin(&test->files[test->count++], name);
}

/* ---- The kinds ------------------------------------------------------------------------------- */

/* Returns false if there is no such kind. */
static bool templates_add(struct first_test *test, const char *kind)
{
    bool found = false;

    for (uint32_t i = 0; i < scenario_template_count; i++) {
        const struct scenario_builtin *const file = &scenario_templates[i];
        const char *const folder = strstr(file->file, TEMPLATES) + strlen(TEMPLATES);
        const size_t size = strcspn(folder, "/");
        const char *const name = folder + size + 1;
        if (strncmp(kind, folder, size) != 0 || kind[size] != '\0')
            continue;
        (void)fwrite(file->text, 1, file->size,
                     strcmp(name, SCENARIO) == 0 ? test->files[0].stream : file_add(test, name));
        found = true;
    }
    return found;
}

static bool test_draft(const struct sim_program *program, struct first_test *test)
{
    const char *const kind = program->arguments.init;
    char text[OCTO_SCENARIO_ERROR_BYTES];
    FILE *const commands = draft_begin(&test->commands, NULL);

    if (test->linked)
        return templates_add(test, kind);
    FILE *const scenario = file_add(test, SCENARIO);
    fputs("# yaml-language-server: $schema=" SCHEMA "\n", scenario);
    if (strcmp(kind, "compose") == 0) {
        if (programs_support()->compose_init(scenario, commands, text))
            return true;
        sim_complain(program, "%s", text);
        return false;
    }
    if (templates_add(test, kind))
        return true;
    (void)command_quote(kind, text, 72);
    sim_complain(program, "--init needs " SIM_INIT_KINDS ", not '%s'", text);
    return false;
}

/* ---- Writing --------------------------------------------------------------------------------- */

/* Returns 0, or an errno, and then leaves no file of its own. The mode "x" also refuses a link that
 * leads nowhere. */
static int file_create(const struct draft *draft)
{
    FILE *const file = fopen(draft->name, "wxe");

    if (file == NULL)
        return errno;
    int error = fwrite(draft->bytes, 1, draft->size, file) == draft->size ? 0 : errno;
    if (fclose(file) != 0 && error == 0)
        error = errno;
    if (error != 0)
        (void)unlink(draft->name);
    return error;
}

static bool files_create(const struct sim_program *program, const struct first_test *test)
{
    for (uint32_t i = 0; i < test->count; i++) {
        const int error = file_create(&test->files[i]);
        if (error == 0)
            continue;
        if (error == EEXIST)
            sim_complain(program, "'%s' exists, and --init overwrites nothing: use another folder",
                         test->files[i].name);
        else
            sim_complain(program, "cannot write '%s': %s", test->files[i].name, strerror(error));
        while (i-- > 0)
            (void)unlink(test->files[i].name);
        return false;
    }
    return true;
}

static void linked_next_print(FILE *out, const char *kind)
{
    fprintf(out,
            "\nThe test passes as it is. Change the parts marked EDIT, build and run it, and "
            "search for defects:\n"
            "  make\n"
            "  ./%s --seed 1\n"
            "  ./%s --findings findings --for 10m\n"
            "The next steps are in %s\n",
            kind, kind,
            manual_path(strcmp(kind, "engine") == 0 ? "docs/linked/tutorial.md"
                                                    : "docs/kernel/tutorial.md"));
}

static void next_print(const struct sim_program *program, const struct first_test *test)
{
    fputs("wrote", program->out);
    for (uint32_t i = 0; i < test->count; i++)
        fprintf(program->out, "%s %s", i > 0 ? "," : "", test->files[i].name);
    if (test->linked) {
        linked_next_print(program->out, program->arguments.init);
        return;
    }
    fputs(test->commands.size > 0 ? "\nSave the images, try the test, and search for defects:\n"
                                  : "\nThe test runs as it is. Change the lines marked EDIT, try "
                                    "it, and search for defects:\n",
          program->out);
    for (const char *line = test->commands.bytes; *line != '\0';) {
        const size_t size = strcspn(line, "\n");
        fprintf(program->out, "  %.*s\n", (int)size, line);
        line += size + (line[size] != '\0');
    }
    fprintf(program->out, "  %s " SCENARIO " --try\n", program->path);
    fprintf(program->out, "  %s " SCENARIO " --findings findings --for 10m\n", program->path);
    fprintf(program->out, "Every step from here to a bug report is in %s\n",
            manual_path("docs/programs/guide.md"));
}

/* Any other flag would have no effect. */
static bool stands_alone(const struct sim_program *program)
{
    char *const *const words = program->argv + 1;

    return words[1] == NULL || (strcmp(words[0], "--init") == 0 && words[2] == NULL);
}

enum sim_exit sim_init(const struct sim_program *program)
{
    const char *const kind = program->arguments.init;
    struct first_test test = {.linked =
                                  strcmp(kind, "machine") == 0 || strcmp(kind, "engine") == 0};

    if (!test.linked && (programs_support() == NULL || programs_support()->compose_init == NULL)) {
        sim_complain(program, "--init needs machine or engine here; a test of programs needs "
                              "octo-sim itself, on Linux and x86-64");
        return SIM_EXIT_USAGE;
    }
    if (!stands_alone(program)) {
        sim_complain(program, "--init only writes files, and takes no other flag or argument");
        return SIM_EXIT_USAGE;
    }
    bool done = test_draft(program, &test);
    if (!test.linked)
        scenario_schema_write(file_add(&test, SCHEMA));
    draft_end(&test.commands);
    for (uint32_t i = 0; i < test.count; i++)
        draft_end(&test.files[i]);
    done = done && files_create(program, &test);
    if (done)
        next_print(program, &test);
    free(test.commands.bytes);
    for (uint32_t i = 0; i < test.count; i++)
        free(test.files[i].bytes);
    return done ? SIM_EXIT_OK : SIM_EXIT_USAGE;
}
