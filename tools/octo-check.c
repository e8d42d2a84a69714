/* octo-check: checks what the clients of a store saw against a model. */
#include "common/output/output.h"
#include "common/command/command.h"
#include "sim/history/history.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

enum { EXIT_VALID = 0, EXIT_BROKEN = 1, EXIT_INPUT = 2, EXIT_HARNESS = 3, EXIT_UNDECIDED = 4 };

/* Address space that the search leaves for the stack and for small allocations. */
#define SPARE_BYTES (1u << 20)

/* Scratch memory that stays mapped between files, so that small histories reuse its pages. */
#define KEPT_BYTES (256u << 10)

struct options {
    struct history_options history;
    struct octo_ops_options checks;
    const char *format, *model, *refusal, *nil_read, *isolation, *consistency, *html;
    FILE *page; /* This is open from the start if `html` is standard output. */
    uint64_t steps, memory_bytes;
    bool json, quiet;
};

static const struct command_flag flags[] = {
    COMMAND_HEADING("Input"),
    {"format", 'f', "FORMAT", "octo, edn, json or log; by default detected from the content",
     COMMAND_TEXT, COMMAND_INTO(struct options, format)},
    {"initial", 0, "VALUE",
     "initial value of every key, in the file's syntax; for a bank, its total (default 100) or a "
     "list of its balances",
     COMMAND_TEXT, COMMAND_INTO(struct options, history.initial)},
    {"failed-cas", 0, "MEANING",
     "different (the key held a different value) or nothing (it may have failed for any reason); "
     "the default depends on the format",
     COMMAND_TEXT, COMMAND_INTO(struct options, refusal)},
    {"nil-read", 0, "MEANING",
     "absent (the key held nil; default for logs), unwritten (it held nil or had not been "
     "written; default for EDN) or nothing (the value is unknown, as in Knossos)",
     COMMAND_TEXT, COMMAND_INTO(struct options, nil_read)},

    COMMAND_HEADING("What to check"),
    {"model", 'm', "MODEL",
     "register, cas-register, kv, set, list-append, log, queue, lock, bank or store; by default "
     "detected from the operations",
     COMMAND_TEXT, COMMAND_INTO(struct options, model)},
    {"isolation", 0, "LEVEL",
     "for list-append: read-committed, snapshot-isolation, serializable or strict-serializable "
     "(default)",
     COMMAND_TEXT, COMMAND_INTO(struct options, isolation)},
    {"consistency", 0, "LEVEL",
     "for a set: eventual (default; counts stale reads) or linearizable (forbids them)",
     COMMAND_TEXT, COMMAND_INTO(struct options, consistency)},
    {"negative-balances", 0, "", "for a bank: allow overdrawn accounts", COMMAND_SWITCH,
     COMMAND_INTO(struct options, checks.negative_balances)},
    {"duplicates", 0, "", "for a log or a queue: allow at-least-once delivery", COMMAND_SWITCH,
     COMMAND_INTO(struct options, checks.duplicates)},

    COMMAND_HEADING("Limits"),
    {"steps", 0, "N", "stop a search after N steps (default 1000000000)", COMMAND_NUMBER,
     COMMAND_INTO(struct options, steps), 1, UINT64_MAX},
    {"memory", 0, "SIZE", "memory limit of the search, not counting the history (default 2GiB)",
     COMMAND_SIZE, COMMAND_INTO(struct options, memory_bytes), 1u << 20, 1ull << 44},

    COMMAND_HEADING("Output"),
    {"html", 0, "FILE", "write an HTML page that shows the operations and the violation",
     COMMAND_TEXT, COMMAND_INTO(struct options, html)},
    {"json", 0, "", "print one JSON object per file", COMMAND_SWITCH,
     COMMAND_INTO(struct options, json)},
    {"quiet", 'q', "", "print nothing for valid histories", COMMAND_SWITCH,
     COMMAND_INTO(struct options, quiet)},
};

static const struct command command = {
    .name = "octo-check",
    .usage = "octo-check [FLAG]... FILE...",
    .about =
        "Checks recorded client histories: registers for linearizability, transactions for\n"
        "isolation, and sets, logs, queues, locks, banks and stores for their guarantees.\n"
        "Reads histories from octo-sim, octo-load, Jepsen and Porcupine. '-' is standard input.\n",
    .examples = "  %1$s history.edn\n"
                "  %1$s --isolation snapshot-isolation --html cycle.html history.edn\n",
    .notes = "Exit status:\n"
             "  0  every history is valid\n"
             "  1  a history is not valid\n"
             "  2  bad usage or input\n"
             "  3  the checker failed\n"
             "  4  undecided: too little evidence, or a limit was reached\n",
    .flags = flags,
    .flag_count = sizeof flags / sizeof flags[0],
    .words_max = 1u << 20,
};

/* ---- Words ----------------------------------------------------------------------------------- */

static const char *const formats[] = {"", "octo", "edn", "log", "json", NULL};
static const char *const consistencies[] = {"", "eventual", "linearizable", NULL};
static const char *const refusals[] = {"", "nothing", "different", NULL};
static const char *const nil_reads[] = {"", "absent", "unwritten", "nothing", NULL};

/* Stores the index of `word` in a list that begins at 1, or 0 if it is not given. Returns false if
 * it is not in the list. */
static bool choose(const char *flag, const char *word, const char *const *names, uint32_t *number)
{
    char quoted[64];

    *number = 0;
    if (word == NULL)
        return true;
    for (uint32_t i = 1; names[i] != NULL; i++) {
        if (strcmp(names[i], word) == 0) {
            *number = i;
            return true;
        }
    }
    command_complain(&command, "--%s does not know '%s'; see --help", flag,
                     command_quote(word, quoted, sizeof quoted));
    return false;
}

static bool options_settle(struct options *options)
{
    uint32_t format, model, refusal, nil_read, isolation, consistency;
    const char *name = options->model;

    if (name != NULL && strcmp(name, "rw-register") == 0) {
        command_complain(&command, "the model %s cannot be checked; see --help", name);
        return false;
    }
    if (name != NULL && strcmp(name, "mutex") == 0) /* Jepsen's name */
        name = history_model_names[HISTORY_MODEL_LOCK];
    if (!choose("format", options->format, formats, &format) ||
        !choose("model", name, history_model_names, &model) ||
        !choose("isolation", options->isolation, history_isolation_names, &isolation) ||
        !choose("consistency", options->consistency, consistencies, &consistency) ||
        !choose("failed-cas", options->refusal, refusals, &refusal) ||
        !choose("nil-read", options->nil_read, nil_reads, &nil_read))
        return false;
    options->history.format = (enum history_format)format;
    options->history.model = (enum history_model)model;
    options->history.refusal = (enum history_refusal)refusal;
    options->history.nil_read = (enum history_nil_read)nil_read;
    options->checks.isolation =
        isolation == 0 ? OCTO_STRICT_SERIALIZABLE : (enum octo_isolation)isolation;
    options->checks.linearizable = strcmp(consistencies[consistency], "linearizable") == 0;
    return true;
}

/* ---- What is printed ------------------------------------------------------------------------- */

/* Reports a file that could not be read. */
static int refuse(const struct options *options, const char *path, const struct history *history)
{
    if (options->json) {
        struct octo_json object = octo_json_to(stdout);
        octo_json_text(&object, "file", path);
        octo_json_text(&object, "verdict", history->out_of_memory ? "undecided" : "refused");
        octo_json_number(&object, "line", history->error_line);
        octo_json_text(&object, "error", history->error);
        octo_json_line(&object);
    } else if (history->out_of_memory) {
        (void)printf("%s: undecided (%s)\n", path, history->error);
    } else if (history->error_line == 0) {
        (void)fprintf(stderr, "octo-check: %s: %s\n", path, history->error);
    } else {
        (void)fprintf(stderr, "octo-check: %s:%u: %s\n", path, history->error_line, history->error);
    }
    return history->out_of_memory ? EXIT_UNDECIDED : EXIT_INPUT;
}

static struct octo_json json_begin(const char *path, const struct history *history, int status)
{
    static const char *const verdicts[] = {
        [EXIT_VALID] = "ok", [EXIT_BROKEN] = "broken", [EXIT_UNDECIDED] = "undecided"};
    struct octo_json object = octo_json_to(stdout);

    octo_json_text(&object, "file", path);
    octo_json_text(&object, "verdict", verdicts[status]);
    octo_json_text(&object, "format", formats[history->format]);
    octo_json_text(&object, "model", history_model_names[history->model]);
    octo_json_number(&object, "operations", history->count);
    return object;
}

/* Returns why a history without a violation is undecided, or NULL. */
static const char *gap_text(const struct history *history)
{
    static const char *const texts[] = {[HISTORY_LACKS_FINAL_READS] =
                                            "no node completed the final reads",
                                        [HISTORY_LACKS_WRITES] = "no write succeeded"};

    return texts[history->settings.gap];
}

static void print_json(const char *path, const struct history *history,
                       const struct history_judgement *judgement, int status)
{
    struct octo_json object = json_begin(path, history, status);

    octo_json_number(&object, "steps", judgement->steps);
    if (status == EXIT_UNDECIDED && gap_text(history) != NULL)
        octo_json_text(&object, "why", gap_text(history));
    if (judgement->count > 0)
        explain_json(&object, history, judgement);
    octo_json_line(&object);
}

/* limited: the system gave the search less memory than --memory allows. */
static void print_text(const char *path, const struct history *history,
                       const struct history_judgement *judgement, bool limited)
{
    static const char *const verdicts[] = {"", "linearizable", "not linearizable", "undecided"};

    (void)printf("%s: %s (%s, %u operations)\n", path, verdicts[judgement->verdict],
                 history_model_names[history->model], history->count);
    if (judgement->verdict == OCTO_LINEARIZABLE_UNDECIDED && gap_text(history) != NULL)
        (void)printf("  %s\n", gap_text(history));
    else if (judgement->verdict == OCTO_LINEARIZABLE_UNDECIDED)
        (void)printf("  The search ran out of steps or memory: raise --steps or %s.\n",
                     limited ? "the memory limit of the process" : "--memory");
    if (judgement->count > 0)
        explain_text(stdout, history, judgement);
}

/* The level at which a history is checked, or NULL if its model has only one. */
static const char *level_of(const struct history *history, const struct octo_ops_options *checks)
{
    if (history->model == HISTORY_MODEL_LIST_APPEND)
        return history_isolation_names[checks->isolation];
    if (history->model == HISTORY_MODEL_SET)
        return checks->linearizable ? "linearizable" : "eventual";
    if (history->model >= HISTORY_MODEL_LOCK)
        return NULL;
    return checks->duplicates ? "at-least-once" : "exactly-once";
}

static void print_finding_json(const char *path, const struct history *history, const char *level,
                               const struct octo_ops_finding *finding, int status)
{
    struct octo_json object = json_begin(path, history, status);

    octo_json_text(&object, "level", level);
    octo_json_number(&object, "checked", finding->checked);
    if (history->model == HISTORY_MODEL_SET)
        octo_json_number(&object, "stale_reads", finding->stale_reads);
    if (finding->excused > 0)
        octo_json_number(&object, "excused", finding->excused);
    if (finding->verdict != OCTO_OPS_VALID)
        explain_finding_json(&object, history, finding);
    octo_json_line(&object);
}

static void print_finding(const char *path, const struct history *history, const char *level,
                          const struct octo_ops_finding *finding)
{
    static const char *const verdicts[] = {"", "valid", "not valid: ", "undecided"};

    (void)printf("%s: %s%s (%s%s%s, %u operations", path, verdicts[finding->verdict],
                 finding->verdict == OCTO_OPS_VIOLATED ? finding->anomaly : "",
                 history_model_names[history->model], level != NULL ? ", " : "",
                 level != NULL ? level : "", history->count);
    if (finding->stale_reads > 0 && finding->verdict == OCTO_OPS_VALID)
        (void)printf(", %u stale read%s", finding->stale_reads,
                     finding->stale_reads > 1 ? "s" : "");
    (void)puts(")");
    if (finding->excused > 0 && finding->verdict == OCTO_OPS_VALID)
        (void)printf("  excused %s: %u\n", history_excuse_text(history->model), finding->excused);
    if (finding->verdict == OCTO_OPS_VALID)
        return;
    (void)printf("  %s\n", finding->why);
    history_finding_print(stdout, history, finding, 4, NULL);
}

/* Either `judgement` or `finding` is NULL. */
static bool write_page(const char *path, const struct options *options,
                       const struct history *history, const struct history_judgement *judgement,
                       const struct octo_ops_finding *finding)
{
    const char *const slash = strrchr(path, '/');
    const struct view_about about = {.title = slash == NULL ? path : slash + 1, .whole = true};
    struct view *const view = view_create();

    errno = ENOMEM;
    bool wrote = view != NULL && (finding != NULL ? explain_finding_picture(view, history, finding)
                                                  : explain_picture(view, history, judgement));
    if (wrote && options->page != NULL)
        wrote = view_page(view, &about, options->page) && fflush(options->page) == 0;
    else if (wrote)
        wrote = view_save(view, &about, view_page, options->html);
    if (!wrote)
        command_complain(&command, "cannot write '%s': %s", options->html,
                         strerror(errno != 0 ? errno : ENOMEM));
    view_destroy(view);
    return wrote;
}

/* ---- All of them ----------------------------------------------------------------------------- */

/* Judges a history with up to --memory bytes, or with what the system has left beside the history,
 * and returns that size. *memory is a mapping of KEPT_BYTES, which grows for the search and may
 * move. It is only address space: a page becomes resident when the search first uses it. */
static size_t judge(const struct history *history, const struct options *options, void **memory,
                    struct history_judgement *judgement)
{
    const size_t spare = history_judge_heap_bytes(history) + SPARE_BYTES;
    size_t size = options->memory_bytes;
    struct octo_arena scratch;

    for (; size > KEPT_BYTES; size = octo_max_u64(size - size / 32, KEPT_BYTES)) {
        void *larger = mremap(*memory, KEPT_BYTES, size + spare, MREMAP_MAYMOVE);
        if (larger == MAP_FAILED)
            continue;
        *memory = larger;
        (void)mremap(*memory, size + spare, size, 0);
        break;
    }
    octo_arena_init(&scratch, *memory, size);
    history_judge(history, scratch, options->steps, judgement);
    (void)mremap(*memory, size, KEPT_BYTES, 0);
    return size;
}

static int check_registers(const char *path, const struct options *options,
                           const struct history *history, void **memory)
{
    static const int exits[] = {EXIT_HARNESS, EXIT_VALID, EXIT_BROKEN, EXIT_UNDECIDED};
    struct history_judgement judgement;
    const bool limited = judge(history, options, memory, &judgement) < options->memory_bytes;

    if (judgement.verdict == OCTO_LINEARIZABLE && gap_text(history) != NULL)
        judgement.verdict = OCTO_LINEARIZABLE_UNDECIDED;
    int status = exits[judgement.verdict];
    if (options->json)
        print_json(path, history, &judgement, status);
    else if (!options->quiet || status != EXIT_VALID)
        print_text(path, history, &judgement, limited);
    if (options->html != NULL && !write_page(path, options, history, &judgement, NULL))
        status = EXIT_HARNESS;
    history_judgement_free(&judgement);
    return status;
}

/* A flag overrides what the history says. */
static struct octo_ops_options checks_of(const struct options *options,
                                         const struct history *history)
{
    struct octo_ops_options checks = history->settings.checks;

    if (options->isolation != NULL || checks.isolation == 0)
        checks.isolation = options->checks.isolation;
    if (options->consistency != NULL)
        checks.linearizable = options->checks.linearizable;
    checks.duplicates |= options->checks.duplicates;
    checks.negative_balances = options->checks.negative_balances;
    return checks;
}

static int check_ops(const char *path, const struct options *options, const struct history *history)
{
    static const int exits[] = {EXIT_HARNESS, EXIT_VALID, EXIT_BROKEN, EXIT_UNDECIDED};
    const struct octo_ops_options checks = checks_of(options, history);
    const char *const level = level_of(history, &checks), *const gap = gap_text(history);
    struct octo_ops_finding finding;

    history_find(history, &checks, options->memory_bytes, &finding);
    if (finding.verdict == OCTO_OPS_VALID && (finding.checked == 0 || gap != NULL)) {
        finding.verdict = OCTO_OPS_UNDECIDED;
        (void)snprintf(finding.why, sizeof finding.why, "%s",
                       gap != NULL ? gap : "too few operations succeeded to show an anomaly");
    }
    int status = exits[finding.verdict];
    if (options->json)
        print_finding_json(path, history, level, &finding, status);
    else if (!options->quiet || status != EXIT_VALID)
        print_finding(path, history, level, &finding);
    if (options->html != NULL && !write_page(path, options, history, NULL, &finding))
        status = EXIT_HARNESS;
    history_finding_free(&finding);
    return status;
}

/* A level that the model does not have is refused, so that nobody believes that it was checked. */
static bool flags_fit(const struct options *options, struct history *history)
{
    const enum history_model model = history->model;
    const char *flag = NULL;

    if (options->isolation != NULL && model != HISTORY_MODEL_LIST_APPEND)
        flag = "isolation";
    else if (options->consistency != NULL && model != HISTORY_MODEL_SET &&
             (history_has_ops(history) || !options->checks.linearizable))
        flag = "consistency";
    else if (options->checks.duplicates && model != HISTORY_MODEL_LOG &&
             model != HISTORY_MODEL_QUEUE)
        flag = "duplicates";
    else if (options->checks.negative_balances && model != HISTORY_MODEL_BANK)
        flag = "negative-balances";
    if (flag != NULL)
        (void)snprintf(history->error, sizeof history->error, "--%s does not apply to the model %s",
                       flag, history_model_names[model]);
    return flag == NULL;
}

static int check(const char *path, const struct options *options, void **memory)
{
    struct history history = {.text = NULL};
    int status;

    if (!history_load(&history, path) || !history_parse(&history, &options->history) ||
        !flags_fit(options, &history))
        status = refuse(options, path, &history);
    else if (history_has_ops(&history))
        status = check_ops(path, options, &history);
    else
        status = check_registers(path, options, &history, memory);
    history_free(&history);
    return status;
}

/* Returns the more severe exit status: a violation, then input that was not checked, then
 * undecided. */
static int worse(int a, int b)
{
    static const int ranks[] = {0, 4, 3, 5, 1}; /* by exit status */

    return ranks[a] > ranks[b] ? a : b;
}

static int check_all(struct options *options, const struct command_given *given)
{
    void *memory = mmap(NULL, KEPT_BYTES, PROT_READ | PROT_WRITE,
                        MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    int status = EXIT_VALID;

    if (memory == MAP_FAILED) {
        command_complain(&command, "there is not enough memory to start");
        return EXIT_UNDECIDED;
    }
    if (options->html != NULL && command_output_is_standard(options->html)) {
        options->page = command_output_open(options->html);
        command_output_divert_messages();
    }
    for (uint32_t i = 0; i < given->word_count; i++)
        status = worse(status, check(given->words[i], options, &memory));
    (void)munmap(memory, KEPT_BYTES);
    if (fflush(stdout) == 0)
        return status;
    command_complain(&command, "the verdict could not be written");
    return EXIT_HARNESS;
}

int main(int argc, char **argv)
{
    struct options options = {.steps = 1000000000, .memory_bytes = 2ull << 30};
    struct command_given given = {.words = calloc((size_t)argc, sizeof *given.words)};
    int status = EXIT_INPUT;

    if (given.words == NULL)
        return EXIT_HARNESS;
    const enum command_verdict verdict = command_parse(&command, argc, argv, &options, &given);
    if (verdict == COMMAND_SHOWN)
        status = EXIT_VALID;
    else if (verdict == COMMAND_RUN && given.word_count == 0)
        command_complain(&command, "needs the file of a history, or '-'; see --help");
    else if (verdict == COMMAND_RUN && options.html != NULL && given.word_count > 1)
        command_complain(&command, "--html is for one history: name one file");
    else if (verdict == COMMAND_RUN && options.html != NULL &&
             command_same_file(options.html, given.words[0]))
        command_complain(&command, "--html would write over the history: name another file");
    else if (verdict == COMMAND_RUN && options_settle(&options))
        status = check_all(&options, &given);
    free((void *)given.words);
    return status;
}
