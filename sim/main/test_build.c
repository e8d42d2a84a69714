#include "sim/main/test_build.h"

#include "sim/base/host_memory.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <unistd.h>

#define WORDS_MAX     256u
#define ANCESTORS_MAX 4u /* A script may stand between the runner and Octo. */

#define CARGO_KINDS "--@(test|bin|example|bench)" /* Each selects targets by their name. */

struct tool {
    const char *name;
    /* These are patterns of flags. The first two are repeated; the last change a build too. */
    const char *switches, *valued, *others;
};

static const struct tool tools[] = {
    {"go", "?(-)-@(race|msan|asan|cover|trimpath)", "?(-)-@(tags|covermode|coverpkg|mod)",
     "?(-)-@(?(gc|ld|asm|gccgo)flags|overlay|modfile|toolexec|compiler|buildmode|pgo)"},
    {"cargo",
     "@(-r|--@(release|all-features|no-default-features|workspace|all|lib|all-targets)|" CARGO_KINDS
     "?(e)s)",
     "@(-F|--features|--profile|-p|--package|--exclude|" CARGO_KINDS ")",
     "@(--config|--target|-Z*|-F?*)"},
};
#define GO    (&tools[0])
#define CARGO (&tools[1])

static bool flag_matches(const char *pattern, const char *word)
{
    char name[64];

    (void)snprintf(name, sizeof name, "%.*s", (int)strcspn(word, "="), word);
    return fnmatch(pattern, name, FNM_EXTMATCH) == 0;
}

/* ---- Describing ------------------------------------------------------------------------------ */

/* Reads a file up to a delimiter. The caller frees the result, which may be NULL. */
static char *file_read(const char *path, int delimiter, size_t *size)
{
    FILE *const file = fopen(path, "re");
    char *text = NULL;
    size_t capacity = 0;
    const ssize_t got = file != NULL ? getdelim(&text, &capacity, delimiter, file) : 0;

    if (file != NULL)
        (void)fclose(file);
    *size = got > 0 ? (size_t)got : 0;
    if (got > 0)
        return text;
    free(text);
    return NULL;
}

/* Returns the arguments of the nearest ancestor that is this tool, each with its NUL; or NULL. */
static char *runner_arguments(const struct tool *tool, size_t *size)
{
    long process = getppid();
    char path[64];

    for (uint32_t i = 0; i < ANCESTORS_MAX && process > 0; i++) {
        (void)snprintf(path, sizeof path, "/proc/%ld/cmdline", process);
        char *text = file_read(path, 0xff, size); /* UTF-8 has no such byte. */
        const char *const slash = text != NULL ? strrchr(text, '/') : NULL;
        if (text != NULL && strcmp(slash != NULL ? slash + 1 : text, tool->name) == 0)
            return text;
        free(text);
        (void)snprintf(path, sizeof path, "/proc/%ld/stat", process);
        text = file_read(path, '\0', size);
        const char *const name_end = text != NULL ? strrchr(text, ')') : NULL;
        process = name_end != NULL && strlen(name_end) > 4 ? strtol(name_end + 4, NULL, 10) : 0;
        free(text);
    }
    return NULL;
}

/* Both tools accept commas in a list that has spaces. */
static void value_write(const char *value, FILE *out)
{
    for (; *value != '\0'; value++)
        fputc(*value == ' ' ? ',' : *value, out);
}

/* The runner's arguments, and the binary that it has made of the source `target`. */
struct invocation {
    const struct tool *tool;
    const char *arguments, *end, *program, *target;
};

/* The plan needs only its own target, and the others may be in other packages. Cargo names a binary
 * after its target, with underscores for dashes, and adds a hash. */
static bool selects_another(const struct invocation *call, const char *flag, const char *value)
{
    char pattern[NAME_MAX + 8];

    if (strcmp(flag, "--lib") == 0)
        return fnmatch("?(*/)@(main.rs|@(bin|tests|examples|benches)/*)", call->target,
                       FNM_EXTMATCH) == 0;
    if (value == NULL || !flag_matches(CARGO_KINDS, flag))
        return false;
    (void)snprintf(pattern, sizeof pattern, "*/%.*s-*", NAME_MAX, value);
    for (char *at = pattern; at[2] != '\0'; at++)
        *at = (char)(*at == '-' ? '?' : *at);
    return fnmatch(pattern, call->program, 0) != 0;
}

static bool flags_write(const struct invocation *call, FILE *out)
{
    const struct tool *const tool = call->tool;

    for (const char *word = call->arguments, *next;
         word < call->end && strcmp(word, "--") != 0 && strcmp(word, "-args") != 0; word = next) {
        next = word + strlen(word) + 1;
        if (flag_matches(tool->others, word))
            return false;
        const bool valued = flag_matches(tool->valued, word);
        const char *value = strchr(word, '=') != NULL ? strchr(word, '=') + 1 : NULL;
        const bool value_follows = valued && value == NULL && next < call->end;
        if (value_follows) {
            value = next;
            next += strlen(next) + 1;
        }
        if ((!valued && !flag_matches(tool->switches, word)) || selects_another(call, word, value))
            continue;
        fputc(' ', out);
        value_write(word, out);
        if (value_follows) {
            fputc('=', out);
            value_write(value, out);
        }
    }
    return true;
}

/* The compiler lists the sources beside each binary, in a rule for make. This writes the first, or
 * "". A library and a program may have the same name, but not the same source. */
static void cargo_target_find(const char *program, char target[PATH_MAX])
{
    char path[PATH_MAX + sizeof ".d"];
    size_t size;

    (void)snprintf(path, sizeof path, "%.*s.d", PATH_MAX - 1, program);
    char *const rule = file_read(path, '\n', &size);
    const char *const colon = rule != NULL ? strstr(rule, ": ") : NULL;
    const char *const first = colon != NULL ? colon + 2 : "";
    (void)snprintf(target, PATH_MAX, "%.*s", (int)strcspn(first, " \n"), first);
    free(rule);
}

void test_build_describe(const char *program, char build[TEST_BUILD_BYTES])
{
    const struct tool *const tool = strstr(program, "/go-build") != NULL ? GO : CARGO;
    char target[PATH_MAX] = ".", *text = NULL;
    size_t size = 0, arguments_size = 0;
    char *const arguments = runner_arguments(tool, &arguments_size);
    FILE *const out = open_memstream(&text, &size);

    host_memory_require(out != NULL);
    if (tool == CARGO)
        cargo_target_find(program, target);
    fputs(tool->name, out);
    const bool repeats =
        arguments != NULL && target[0] != '\0' &&
        flags_write(
            &(struct invocation){tool, arguments, arguments + arguments_size, program, target},
            out);
    fprintf(out, " %s", target);
    host_memory_require(fclose(out) == 0);
    (void)snprintf(build, TEST_BUILD_BYTES, "%s", repeats && size < TEST_BUILD_BYTES ? text : "");
    free(text);
    free(arguments);
}

const char *test_build_target(const char *build)
{
    return strrchr(build, ' ') != NULL ? strrchr(build, ' ') + 1 : "";
}

/* ---- Building -------------------------------------------------------------------------------- */

/* Splits the key's value into the tool's command. Returns NULL if the value is invalid. */
static const struct tool *command_make(char *build, const char *program,
                                       const char *words[WORDS_MAX])
{
    const char *const name = strsep(&build, " ");
    const struct tool *const tool = strcmp(name, GO->name) == 0 ? GO : CARGO;
    size_t count = 0;

    if (strcmp(name, tool->name) != 0 || build == NULL)
        return NULL;
    words[count++] = name;
    words[count++] = "test";
    words[count++] = tool == GO ? "-c" : "--no-run";
    words[count++] = tool == GO ? "-o" : "--message-format";
    words[count++] = tool == GO ? program : "json-render-diagnostics";
    if (tool == CARGO)
        words[count++] = "--color=never";
    for (const char *word; word = strsep(&build, " "), build != NULL;) {
        if (count + 1 == WORDS_MAX ||
            !(flag_matches(tool->switches, word) ||
              (flag_matches(tool->valued, word) && strchr(word, '=') != NULL)))
            return NULL;
        words[count++] = word;
    }
    words[count] = NULL;
    return tool;
}

/* Returns the status, as waitpid gives it, or -1. */
static int command_run(const char *const *words, const char *folder, FILE *output)
{
    const pid_t child = fork();
    int status = -1;

    if (child == 0) {
        if (dup2(fileno(output), STDOUT_FILENO) >= 0 && dup2(fileno(output), STDERR_FILENO) >= 0 &&
            chdir(folder) == 0 && setenv("PWD", folder, 1) == 0)
            (void)execvp(words[0], (char *const *)(uintptr_t)words);
        dprintf(STDERR_FILENO, "%s\n", strerror(errno));
        _exit(127);
    }
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR) {
    }
    return status;
}

/* Takes Cargo's message about a binary, if that is the test of the target. */
static void artifact_take(const char *line, const char *target, char program[PATH_MAX])
{
    static const char key[] = "\"executable\":\"";
    const char *const found = strstr(line, key);
    char path[PATH_MAX], own[PATH_MAX];

    if (found == NULL || strstr(line, "\"test\":true},\"features\"") == NULL)
        return;
    (void)snprintf(path, sizeof path, "%.*s", (int)strcspn(found + strlen(key), "\""),
                   found + strlen(key));
    cargo_target_find(path, own);
    if (strcmp(own, target) == 0)
        memcpy(program, path, strlen(path) + 1);
}

/* The first error of a build, with its place or cause. */
struct complaint {
    char text[200];
    enum { LACKS_ERROR = 0, LACKS_DETAIL, COMPLETE } state;
};

/* Go's errors have no mark. Until one of Cargo comes, the latest line stands in for it. */
static void complaint_take(struct complaint *complaint, const struct tool *tool, const char *line)
{
    const size_t indent = strspn(line, " \t"), used = strlen(complaint->text);
    const int size = (int)strcspn(line + indent, "\n");

    if (complaint->state == COMPLETE || size == 0 || line[0] == '{' ||
        strcmp(line, "Caused by:\n") == 0)
        return;
    if (complaint->state == LACKS_DETAIL) {
        if (indent > 0 && line[indent] != '|')
            (void)snprintf(complaint->text + used, sizeof complaint->text - used, " %.*s", size,
                           line + indent);
        complaint->state = COMPLETE;
    } else if (indent == 0) {
        (void)snprintf(complaint->text, sizeof complaint->text, "%.*s", size, line);
        if (fnmatch(tool == GO ? "!(#*|go: downloading *|*: @(warning|note|In function)*)"
                               : "error[:[]*",
                    complaint->text, FNM_EXTMATCH) == 0)
            complaint->state = LACKS_DETAIL;
    }
}

bool test_build_run(const char *build, const char *folder, char program[PATH_MAX],
                    char error[OCTO_SCENARIO_ERROR_BYTES])
{
    const char *words[WORDS_MAX];
    char copy[TEST_BUILD_BYTES], *line = NULL;
    struct complaint complaint = {.state = LACKS_ERROR};
    size_t capacity = 0;

    (void)snprintf(copy, sizeof copy, "%s", build);
    const struct tool *const tool = command_make(copy, program, words);
    FILE *const output = tool != NULL ? tmpfile() : NULL;
    if (output == NULL) {
        (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES, "cannot build the test as '%.100s': %s",
                       build, tool != NULL ? strerror(errno) : "Octo repeats no such build");
        return false;
    }
    const bool built = command_run(words, folder, output) == 0;
    if (tool == CARGO)
        program[0] = '\0';
    for (rewind(output); getline(&line, &capacity, output) > 0;) {
        if (tool == CARGO)
            artifact_take(line, test_build_target(build), program);
        complaint_take(&complaint, tool, line);
    }
    free(line);
    (void)fclose(output);
    if (built)
        (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES, "'%s test' finds no tests in '%.160s'",
                       tool->name, tool == GO ? folder : test_build_target(build));
    else
        (void)snprintf(error, OCTO_SCENARIO_ERROR_BYTES, "'%s test' cannot build the test: %s",
                       tool->name, complaint.text);
    return built && access(program, X_OK) == 0;
}
