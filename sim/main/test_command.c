/* The cache has a folder for each command, named by a digest of its scenario. That holds the
 * scenario, the plans of failures, and a copy of the program if its runner deletes it. */
#include "sim/main/test_command.h"

#include "common/text/text.h"
#include "sim/base/cache.h"
#include "sim/base/save.h"
#include "sim/base/texts.h"
#include "sim/main/test_build.h"
#include "sim/main/test_environment.h"
#include "sim/main/test_inputs.h"
#include "sim/main/test_words.h"
#include "sim/main/run/outcome.h"
#include "sim/scenario/programs.h"
#include "sim/scenario/source.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#define SCENARIO_FILE    "test.yaml"
#define CACHE_REFUSAL    "cannot write to the cache: %s; OCTO_CACHE names another"
#define COMPILER_REFUSAL "that would simulate the compiler; run: "

__attribute__((format(printf, 2, 3))) static bool refuse(char *error, const char *format, ...)
{
    va_list list;

    va_start(list, format);
    (void)vsnprintf(error, OCTO_SCENARIO_ERROR_BYTES, format, list);
    va_end(list);
    return false;
}

/* ---- Flags ----------------------------------------------------------------------------------- */

bool test_stall_take(void *member, const char *value)
{
    struct test_time *const time = member;

    *time = (struct test_time){.given = true};
    return strcmp(value, "0") == 0 ||
           (command_measure(value, COMMAND_TIME, &time->ns) && time->ns <= TEST_STALL_MOST_NS);
}

bool test_limit_take(void *member, const char *value)
{
    struct test_time *const time = member;

    time->given = true;
    return command_measure(value, COMMAND_TIME, &time->ns) && time->ns >= TEST_LIMIT_LEAST_NS &&
           time->ns <= TEST_LIMIT_MOST_NS;
}

static bool is_program(const char *path)
{
    struct stat status;

    return stat(path, &status) == 0 && S_ISREG(status.st_mode) && (status.st_mode & 0111) != 0;
}

/* Finds a program as execvp does. */
static bool program_find(const char *name, char path[PATH_MAX])
{
    const char *folder = strchr(name, '/') != NULL ? "" : getenv("PATH");

    for (folder = folder != NULL ? folder : "/usr/local/bin:/usr/bin:/bin";; folder++) {
        const int size = (int)strcspn(folder, ":");
        if (snprintf(path, PATH_MAX, "%.*s%s%s", size, folder, size > 0 ? "/" : "", name) <
                PATH_MAX &&
            is_program(path))
            return true;
        if (*(folder += size) == '\0')
            return false;
    }
}

int test_command_split(struct test_command *test, int argc, char **argv)
{
    char path[PATH_MAX];
    int at = 1;

    for (; at < argc && strcmp(argv[at], "--") != 0; at++)
        test->reads_input |= strstr(argv[at], "/dev/stdin") != NULL;
    if (at + 1 >= argc || argv[at + 1][0] == '-' ||
        (at + 2 == argc && !program_find(argv[at + 1], path) && access(argv[at + 1], F_OK) == 0))
        return argc;
    test->words = argv + at + 1;
    test->own = argv;
    return at;
}

/* Some file systems make every file executable, even a scenario. */
void test_dashes_advise(const struct test_command *test, const char *teller, const char *word)
{
    char path[PATH_MAX], start[5] = "", quoted[64];
    FILE *const file =
        test->words == NULL && word != NULL && program_find(word, path) ? fopen(path, "re") : NULL;

    if (file == NULL)
        return;
    if (fread(start, 1, 4, file) == 4 &&
        (strcmp(start, "\177ELF") == 0 || strncmp(start, "#!", 2) == 0))
        octo_complain_as(teller, "to run '%s' as a test, put -- before it",
                         command_quote(word, quoted, sizeof quoted));
    (void)fclose(file);
}

/* ---- What kind of command it is -------------------------------------------------------------- */

struct program_file {
    char path[PATH_MAX];
    void *bytes; /* mapped; NULL: it is empty, or cannot be read */
    size_t size;
};

static void program_map(struct program_file *program)
{
    const int file = open(program->path, O_RDONLY | O_CLOEXEC);
    struct stat status;

    if (file >= 0 && fstat(file, &status) == 0) {
        program->size = (size_t)status.st_size;
        program->bytes = mmap(NULL, program->size, PROT_READ, MAP_PRIVATE, file, 0);
        program->bytes = program->bytes != MAP_FAILED ? program->bytes : NULL;
    }
    if (file >= 0)
        (void)close(file);
}

static void word_write(const char *word, FILE *out)
{
    char quoted[PATH_MAX];

    sim_shell_word(word, quoted, sizeof quoted);
    fprintf(out, " %s", quoted);
}

/* Writes Octo's own words as one for the shell. The runner starts them in each package's folder, so
 * the paths that exist become absolute. */
static void runner_write(const struct test_command *test, FILE *out)
{
    char path[PATH_MAX], words[PATH_MAX] = "", quoted[PATH_MAX];

    for (char *const *word = test->own; word < test->words; word++) {
        const bool is_path = word == test->own ? strchr(*word, '/') != NULL
                                               : strcmp(word[-1], "--verify") == 0 ||
                                                     strcmp(word[-1], "--known") == 0;
        const char *const text = is_path && realpath(*word, path) != NULL ? path : *word;
        const char *const quote = strchr(text, ' ') != NULL ? "\"" : "";
        octo_append(words, sizeof words, "%s%s%.1000s%s", word > test->own ? " " : "", quote, text,
                    quote);
    }
    sim_shell_word(words, quoted, sizeof quoted);
    fputs(quoted, out);
}

/* The advice is the user's own command, turned inside out. */
static bool compiler_refuse(const struct test_command *test, char *error)
{
    char *const *const words = test->words;
    const char *const verb = words[1] != NULL && words[1][0] == '+' ? words[2] : words[1];
    const bool is_go =
        verb != NULL && test_tool_find(words, "go") == 0 && strcmp(verb, "test") == 0;
    char *advice = NULL;
    size_t size = 0;

    if (!is_go &&
        (verb == NULL || test_tool_find(words, "cargo") != 0 ||
         (strcmp(verb, "test") != 0 && strcmp(verb, "t") != 0 && strcmp(verb, "nextest") != 0)))
        return true;
    FILE *const out = open_memstream(&advice, &size);
    octo_assert(out != NULL);
    fputs(is_go ? "go test -exec " : CARGO_RUNNER_NAME "=", out);
    runner_write(test, out);
    for (char *const *word = is_go ? words + 2 : words; *word != NULL; word++)
        word_write(*word, out);
    const bool written = fclose(out) == 0;
    octo_assert(written);
    const bool fits = size < OCTO_SCENARIO_ERROR_BYTES - sizeof COMPILER_REFUSAL;
    if (!fits) /* A part of a command would be useless. */
        fprintf(stderr, "%s\n", advice);
    (void)refuse(error, COMPILER_REFUSAL "%s", fits ? advice : "the line above");
    free(advice);
    return false;
}

static bool is_temporary(const char *program)
{
    return strstr(program, "/go-build") != NULL || strstr(program, "/rustdoctest") != NULL;
}

static bool is_of_cargo(const char *program)
{
    return fnmatch(CARGO_BINARY, program, FNM_EXTMATCH) == 0;
}

enum test_runner test_runner_of(char *const *words, char *const *variables)
{
    if (test_flag_find(words, "-" GO_MARK) != 0)
        return RUNNER_GO;
    for (; variables != NULL && *variables != NULL; variables++) {
        if (strncmp(*variables, "CARGO_MANIFEST_DIR=", strlen("CARGO_MANIFEST_DIR=")) == 0 &&
            (is_of_cargo(words[0]) || strcmp(last_name(words[0]), "rust_out") == 0))
            return RUNNER_CARGO;
    }
    return RUNNER_NONE;
}

static void kind_find(struct test_command *test)
{
    static const char *const listing[] = {"--list", "-test.list", "--collect-only", "--co",
                                          "--gtest_list_tests"};
    char *const *const words = test->words;

    for (size_t i = 0; i < sizeof listing / sizeof listing[0]; i++)
        test->lists |= test_flag_find(words, listing[i]) != 0;
    test->under_runner = is_temporary(words[0]) || test_runner_of(words, environ) != RUNNER_NONE;
}

/* ---- The scenario ---------------------------------------------------------------------------- */

/* "TestJoin/two nodes" gives "testjoin-two-nodes". */
static void slug_make(const char *text, char *slug, size_t size)
{
    size_t used = 0;

    for (; *text != '\0' && used + 1 < size; text++) {
        if ((unsigned char)*text < 0x80 && isalnum((unsigned char)*text))
            slug[used++] = (char)tolower((unsigned char)*text);
        else if (used > 0 && slug[used - 1] != '-')
            slug[used++] = '-';
    }
    slug[used - (used > 0 && slug[used - 1] == '-')] = '\0';
}

static void item_write(FILE *out, const char *item)
{
    fputs("    - ", out);
    source_scalar_write(item, out);
    fputc('\n', out);
}

static void time_write(FILE *out, const char *key, struct test_time time, octo_time_ns usual)
{
    char text[32];

    command_measure_text(COMMAND_TIME, time.given ? time.ns : usual, text, sizeof text);
    fprintf(out, "  %s: %s\n", key, time.given && time.ns == 0 ? "0" : text);
}

struct draft {
    const struct test_command *test;
    const char *folder, *flag;
    size_t flag_after;
    char build[TEST_BUILD_BYTES];
};

/* The name must not depend on the build, because entries of --known have it. Cargo ends that of a
 * program with a hash. */
static char *scenario_text(const struct draft *draft, const char *program)
{
    char *const *const words = draft->test->words;
    char name[OCTO_SCENARIO_NAME_BYTES], *text = NULL;
    size_t size = 0;
    FILE *const out = open_memstream(&text, &size);

    octo_assert(out != NULL);
    slug_make(last_name(words[0]), name, sizeof name);
    char *const dash = strrchr(name, '-');
    if (dash != NULL && is_of_cargo(words[0]))
        *dash = '\0';
    fprintf(out, "name: '%s'\nsummary: an existing test\nprograms:\n  test:\n",
            name[0] != '\0' ? name : "test");
    for (size_t i = 0; words[i] != NULL; i++) {
        if (draft->test->lists || !test_word_silences(words, i))
            item_write(out, i == 0 ? program : words[i]);
        if (draft->flag != NULL && i == draft->flag_after)
            item_write(out, draft->flag);
    }
    fputs("  test-folder: ", out);
    source_scalar_write(draft->folder, out);
    if (draft->build[0] != '\0') {
        fputs("\n  test-build: ", out);
        source_scalar_write(draft->build, out);
    }
    fprintf(out, "\n  test-user: %s\n", geteuid() == 0 ? "root" : TEST_USER);
    time_write(out, "test-limit", draft->test->limit, TEST_LIMIT_DEFAULT_NS);
    time_write(out, "stall",
               draft->test->lists ? (struct test_time){.given = true} : draft->test->stall,
               TEST_STALL_DEFAULT_NS);
    char date[DATE_BYTES], **const variables = test_environment_list();
    date_text(draft->test->date.ns, date);
    if (strcmp(date, DATE_DEFAULT) != 0) /* Earlier releases wrote the same scenario. */
        fprintf(out, "  date: %s\n", date);
    fputs(variables[0] != NULL ? "  test-environment:\n" : "", out);
    for (char **variable = variables; *variable != NULL; variable++) {
        item_write(out, *variable);
        free(*variable);
    }
    free(variables);
    const bool written = fclose(out) == 0;
    octo_assert(written);
    return text;
}

/* ---- The cache ------------------------------------------------------------------------------- */

/* Another process may be reading the same file. */
static bool file_put(const char *path, const void *bytes, size_t size, mode_t mode)
{
    struct save save;

    return access(path, F_OK) == 0 ||
           (save_begin(&save, path) && save_end(&save, fwrite(bytes, 1, size, save.file) == size &&
                                                           fchmod(fileno(save.file), mode) == 0));
}

/* Writes a path that ends with a slash. */
static bool folder_name(uint64_t digest, char folder[PATH_MAX])
{
    char name[32];

    (void)snprintf(name, sizeof name, "tests/%016" PRIx64 "/", digest);
    return cache_path(name, folder, PATH_MAX);
}

/* Whoever removes the folder holds the lock alone. */
static bool folder_enter(struct test_command *test, char *folder)
{
    for (struct stat status;; (void)close(test->lock)) {
        test->owns_copy = access(folder, F_OK) != 0;
        if (!cache_folders_make(folder) ||
            (test->lock = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0)
            return false;
        if (flock(test->lock, LOCK_SH) != 0 || fstat(test->lock, &status) != 0 ||
            status.st_nlink > 0)
            return true;
    }
}

static bool files_save(struct test_command *test, const struct draft *draft,
                       const struct program_file *program, char *error)
{
    const bool copies = program->bytes != NULL && is_temporary(test->words[0]);
    const char *const name = last_name(test->words[0]);
    char folder[PATH_MAX], copy[PATH_MAX + NAME_MAX + 1];
    char *text = scenario_text(draft, copies ? name : test->words[0]);
    const uint64_t digest =
        octo_hash(text, strlen(text), copies ? octo_hash(program->bytes, program->size, 0) : 0);

    free(text);
    if (!folder_name(digest, folder) ||
        (size_t)snprintf(test->scenario, sizeof test->scenario, "%.*s" SCENARIO_FILE,
                         (int)sizeof test->scenario, folder) >= sizeof test->scenario ||
        strchr(folder, '#') != NULL)
        return refuse(error, "a test needs a cache for its plans: set OCTO_CACHE to a folder whose "
                             "path has fewer than 90 bytes, and no '#'");
    (void)snprintf(test->copy, sizeof test->copy, "%s", name);
    (void)snprintf(copy, sizeof copy, "%s%s", folder, test->copy);
    text = scenario_text(draft, copies ? copy : test->words[0]);
    const bool saved =
        (copies ? folder_enter(test, folder) && file_put(copy, program->bytes, program->size, 0755)
                : cache_folders_make(folder)) &&
        file_put(test->scenario, text, strlen(text), 0644);
    free(text);
    return saved ||
           refuse(error, "cannot write to the cache '%.120s': %s; OCTO_CACHE names another", folder,
                  strerror(errno));
}

bool test_command_save(struct test_command *test, char error[OCTO_SCENARIO_ERROR_BYTES])
{
    struct program_file program = {.bytes = NULL};
    char folder[PATH_MAX], quoted[64];
    struct draft draft = {.test = test, .folder = folder};

    if (test->words == NULL)
        return (!test->stall.given && !test->limit.given && !test->date.given) ||
               refuse(error, "--stall, --limit and --date are for a command after --; a scenario "
                             "has the keys 'stall', 'test-limit' and 'date'");
    if (!test_inputs_take(test, error))
        return false;
    if (!compiler_refuse(test, error))
        return false;
    if (!program_find(test->words[0], program.path))
        return refuse(error, "cannot start the test: '%s' is no program%s",
                      command_quote(test->words[0], quoted, sizeof quoted),
                      strchr(test->words[0], '/') == NULL ? " in PATH" : "");
    if (getcwd(folder, sizeof folder) == NULL)
        return refuse(error, "cannot find the current folder: %s", strerror(errno));
    kind_find(test);
    if (test->under_runner)
        test_build_describe(test->words[0], draft.build);
    program_map(&program);
    if (!test->lists)
        draft.flag = test_naming_flag(test->words, program.bytes, program.size, &draft.flag_after);
    const bool saved = files_save(test, &draft, &program, error);
    if (program.bytes != NULL)
        (void)munmap(program.bytes, program.size);
    return saved;
}

/* The folder is named by the binary, so that the plan of a failure finds the same one again. */
static bool binary_keep(struct test_command *built, struct program_file *program,
                        char path[PATH_MAX])
{
    char folder[PATH_MAX];

    program_map(program);
    if (program->bytes == NULL)
        return false;
    const bool kept = folder_name(octo_hash(program->bytes, program->size, 0), folder) &&
                      (size_t)snprintf(built->scenario, sizeof built->scenario, "%s" SCENARIO_FILE,
                                       folder) < sizeof built->scenario &&
                      (size_t)snprintf(path, PATH_MAX, "%s%s", folder, built->copy) < PATH_MAX &&
                      folder_enter(built, folder) &&
                      file_put(path, program->bytes, program->size, 0755);
    const int problem = errno;
    (void)munmap(program->bytes, program->size);
    errno = problem;
    return kept;
}

bool test_command_build(struct test_command *built, const struct programs *programs,
                        char program[PATH_MAX], char error[OCTO_SCENARIO_ERROR_BYTES])
{
    const struct service *const service = &programs->test.service;
    const char *const build = programs->texts[PROGRAMS_TEST_BUILD];
    struct program_file output = {.bytes = NULL};
    char name[64];

    if (strncmp(build, "go ", 3) != 0)
        return test_build_run(build, service->folder, program, error);
    (void)snprintf(built->copy, sizeof built->copy, "%s", last_name(service->command[0]));
    (void)snprintf(name, sizeof name, "tests/new-%ld", (long)getpid());
    if (!cache_path(name, output.path, sizeof output.path) || !cache_folders_make(output.path))
        return refuse(error, CACHE_REFUSAL, strerror(errno));
    const bool kept =
        test_build_run(build, service->folder, output.path, error) &&
        (binary_keep(built, &output, program) || refuse(error, CACHE_REFUSAL, strerror(errno)));
    (void)unlink(output.path);
    return kept;
}

void test_command_drop(const struct test_command *test)
{
    char folder[sizeof test->scenario];
    uint32_t count = 0;

    if (!test->owns_copy || flock(test->lock, LOCK_EX | LOCK_NB) != 0)
        return;
    (void)snprintf(folder, sizeof folder, "%.*s", (int)(last_name(test->scenario) - test->scenario),
                   test->scenario);
    DIR *const listing = opendir(folder);
    while (listing != NULL && readdir(listing) != NULL)
        count++;
    if (listing != NULL)
        (void)closedir(listing);
    if (count != 3u + (access(test->scenario, F_OK) == 0)) /* with the copy, "." and ".." */
        return;
    (void)unlinkat(test->lock, test->copy, 0);
    (void)unlinkat(test->lock, SCENARIO_FILE, 0);
    (void)rmdir(folder);
}

bool test_plan_path(const struct octo_sim_options *options, const char *signature,
                    char path[PATH_MAX])
{
    const struct scenario_entry *const entry = scenario_entry_of(options);
    const char *const test = test_of_signature(signature);
    const struct environment *const given = &programs_of(options)->environment;
    uint64_t digest = octo_hash(signature, strlen(signature), 0);
    char name[40];

    if (!cache_path("tests/", path, PATH_MAX - 128))
        return false;
    if (strncmp(entry->file, path, strlen(path)) == 0)
        (void)snprintf(path, PATH_MAX, "%.*s", (int)(last_name(entry->file) - entry->file),
                       entry->file);
    else if (!folder_name(octo_hash(entry->text, strlen(entry->text), 0), path))
        return false;
    for (uint32_t i = 0; i < given->count; i++)
        digest = octo_hash(given->settings[i], strlen(given->settings[i]), digest);
    const char *const last = test != NULL ? strrchr(test, ':') : NULL;
    slug_make(last != NULL ? last : test != NULL ? test : "seed", name, sizeof name);
    const size_t used = strlen(path);
    (void)snprintf(path + used, PATH_MAX - used, "%s-%" PRIu64 "-%04x.plan", name, options->seed,
                   (unsigned)(digest & 0xffff));
    return cache_folders_make(path);
}
