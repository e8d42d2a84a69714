/* The headers that record how often a plan fails:
 *
 *     rate 19/20 succeeded=2 search=1 losses=needed plan=5d41402abc4b2a76
 *     cites 1 begun on-time delivered written
 *     window 12ms after n3 prints 'copying the state'
 *
 * A plan of linked code has only the first, with other values:
 *
 *     rate 9/24 succeeded=2 nodes=3 ops=100 forms=12 faults=kill,pause command=get needs=model ...
 *
 * struct octo_plan is public, and a rate is not. So a plan's options have the number of its rate
 * among those of the process. Copies and recordings of the plan inherit that number, and the
 * digest says whether the rate holds for them. It also keeps a plan from proving a fix after a user
 * has deleted the fault that it needs. */
#include "sim/base/arrays.h"
#include "sim/plan/parse.h"
#include "sim/plan/tries.h"
#include "sim/plan/waits.h"
#include "sim/scenario/programs.h"

#define HEADER_BYTES 2048u
#define MISSES       1000u

static const char *const course_words[] = {"begun", "on-time", "delivered", "written"};
#define COURSE_WORDS (sizeof course_words / sizeof course_words[0])
static_assert(OP_REPEATED == (1u << COURSE_WORDS) - 1, "each bit has a word");

/* A line `step` has only a number, and the scenario says what the fault is. The values of struct
 * octo_sim_step are released, and so are stable. */
static uint64_t steps_digest(const struct octo_sim_options *options, uint64_t digest)
{
    char text[PLAN_PATTERN_BYTES];

    for (uint32_t i = 0; programs_of(options) != nullptr && i < options->tuning.step_count; i++) {
        const struct octo_sim_step *const step = &options->tuning.steps[i];
        const struct programs_step *const own = &programs_of(options)->cluster.steps[i];
        const uint64_t values[] = {
            step->at,     step->until,  (uint64_t)step->clock_ns, step->whom,  step->from,
            step->action, own->clients, own->from_clients,        own->action, own->size};
        for (size_t j = 0; j < sizeof values / sizeof values[0]; j++)
            digest = octo_mix(digest ^ values[j]);
        digest = octo_hash(own->files, strlen(own->files), digest);
        if (own->trigger.kind == EVENT_NONE)
            continue;
        trigger_write(&own->trigger, text, sizeof text);
        digest = octo_hash(text, strlen(text), digest);
    }
    return digest;
}

/* Users have stored this, so it covers texts, whose form is stable. A file has the operations after
 * the other lines. */
static uint64_t digest_of(const struct octo_plan *plan)
{
    char text[PLAN_TEXT_LINE_BYTES];
    struct octo_text out = {text, sizeof text, 0};
    uint64_t digests[2] = {0, 0};

    octo_text_add(&out, "%" PRIu64 " %u %s %" PRIu64 " %s", plan->options.seed,
                  plan->options.node_count, plan_base_text(plan->base),
                  plan->base == OCTO_BASE_CALM ? plan->quiet_ns : 0, plan->expect);
    for (uint32_t i = 0; i < vary_of(&plan->options)->count; i++)
        octo_text_add(&out, " %s", vary_setting(&plan->options, i));
    digests[0] = steps_digest(&plan->options, octo_hash(text, out.used, 0));
    for (uint32_t i = 0; i < plan->count; i++) {
        struct octo_plan_line line = plan->lines[i];
        uint64_t *const digest = &digests[line.key.purpose == OCTO_PLAN_OP];
        if (line.key.purpose == OCTO_DECIDE_BRANCH && line.key.detail != PLAN_BRANCH_ALL)
            continue;
        /* A line without values is read as one of format 1, which would add `bits=0`. */
        line.readable |= line.bits == 0 && line.names[0] == VALUE_UNUSED;
        out.used = 0;
        plan_line_put(&out, plan, &line);
        *digest = octo_hash(text, out.used, *digest);
    }
    return octo_mix(digests[0]) ^ digests[1];
}

static struct plan_rate **rates;
static size_t rate_count;

/* Only the reader of the plan changes the result. */
static struct plan_rate *rate_kept(const struct octo_plan *plan)
{
    const uint64_t number = plan->options.tuning.engine_values[PLAN_RATE_NUMBER];

    return number - 1 < rate_count ? rates[number - 1] : nullptr;
}

static bool rate_keep(struct octo_plan *plan, const struct plan_rate *rate)
{
    struct plan_rate *const kept = malloc(sizeof *kept);

    if (kept == nullptr)
        return false;
    *kept = *rate;
    rates = array_grown(rates, rate_count, sizeof(struct plan_rate *));
    rates[rate_count++] = kept;
    plan->options.tuning.engine_values[PLAN_RATE_NUMBER] = rate_count;
    return true;
}

bool plan_rate_is_outdated(const struct octo_plan *plan)
{
    const struct plan_rate *const rate = rate_kept(plan);

    return rate != NULL && rate->digest != digest_of(plan);
}

const struct plan_rate *plan_rate_of(const struct octo_plan *plan)
{
    return plan_rate_is_outdated(plan) ? NULL : rate_kept(plan);
}

bool plan_rate_set(struct octo_plan *plan, const struct plan_rate *rate)
{
    struct plan_rate own = *rate;

    own.digest = digest_of(plan);
    return rate_keep(plan, &own);
}

uint32_t plan_rate_needs(const struct plan_rate *rate)
{
    const uint64_t one = 1ull << 48, halves = 2 * (uint64_t)rate->tries;
    uint32_t count = 0;

    octo_assert(rate->failed > 0);
    octo_assert(rate->failed <= rate->tries);
    octo_assert(rate->tries <= PLAN_RATE_TRIES_MAX);
    for (uint64_t miss = one; miss * MISSES >= one; count++)
        miss = (miss * (halves - rate->failed) + halves - 1) / halves;
    return count;
}

bool plan_rate_has_code(const struct plan_rate *rate, uint64_t digest)
{
    for (uint32_t i = 0; i < rate->code_count; i++) {
        if (rate->code[i] == digest)
            return true;
    }
    return false;
}

void plan_rate_add_code(struct plan_rate *rate, uint64_t digest)
{
    if (rate->code_count < PLAN_CODE_MAX && !plan_rate_has_code(rate, digest))
        rate->code[rate->code_count++] = digest;
}

/* ---- Text ------------------------------------------------------------------------------------ */

/* trigger_write would give the delay in nanoseconds. */
static void window_write(struct trigger window, FILE *file)
{
    char words[PLAN_PATTERN_BYTES], delay[32];

    plan_duration_put(&(struct octo_text){delay, sizeof delay, 0}, window.delay_ns);
    trigger_write(&window, words, sizeof words);
    if (window.delay_ns != 0)
        fprintf(file, "window %s%s\n", delay, strchr(words, ' '));
    else
        fprintf(file, "window %s\n", words);
}

static void linked_write(const struct plan_rate *rate, FILE *file)
{
    const char *before = " faults=";

    fprintf(file, " nodes=%u ops=%u forms=%u", rate->nodes, rate->operations, rate->forms);
    for (enum octo_fault kind = 0; kind < OCTO_FAULT_COUNT; kind++) {
        if (!kind_set_has(rate->kinds, kind))
            continue;
        fprintf(file, "%s%s", before, fault_row_of(kind)->name);
        before = ",";
    }
    if (rate->command[0] != '\0')
        fprintf(file, " command=%s", rate->command);
    if (rate->needs[0] != '\0')
        fprintf(file, " needs=%s", rate->needs);
}

void plan_rate_write(const struct octo_plan *plan, FILE *file)
{
    const struct plan_rate *const rate = plan_rate_of(plan);

    if (rate == NULL)
        return;
    fprintf(file, "rate %u/%u", rate->failed, rate->tries);
    if (rate->succeeded != 0)
        fprintf(file, " succeeded=%u", rate->succeeded);
    if (rate->hangs != 0)
        fprintf(file, " hangs=%u", rate->hangs);
    if (rate->skips != 0)
        fprintf(file, " skips=%u", rate->skips);
    if (rate->assertion != 0)
        fprintf(file, " assertion=%016" PRIx64, rate->assertion);
    if (rate->hung_test != 0)
        fprintf(file, " test=%016" PRIx64, rate->hung_test);
    fprintf(file, "%s%s%s", rate->searches ? " search=1" : "",
            rate->own_starts ? " starts=own" : "", rate->needs_losses ? " losses=needed" : "");
    if (programs_of(&plan->options) == nullptr)
        linked_write(rate, file);
    for (uint32_t i = 0; i < rate->code_count; i++)
        fprintf(file, " code=%016" PRIx64, rate->code[i]);
    fprintf(file, " plan=%016" PRIx64 "\n", rate->digest);
    for (uint32_t i = 0; i < rate->cited_count; i++) {
        fprintf(file, "cites %u", rate->cited[i].operation + 1);
        for (uint32_t bit = 0; bit < COURSE_WORDS; bit++) {
            if ((rate->cited[i].course >> bit & 1) != 0)
                fprintf(file, " %s", course_words[bit]);
        }
        fputc('\n', file);
    }
    if (rate->window.kind != EVENT_NONE)
        window_write(rate->window, file);
    if (rate->loses[0] != '\0')
        fprintf(file, "loses %s\n", rate->loses);
}

/* Reads the next word, up to one of `stops`. */
static bool count_read(char **rest, const char *stops, uint32_t most, uint32_t *count)
{
    uint64_t value = 0;
    const bool read = *rest != NULL && plan_number(strsep(rest, stops), 10, most, &value);

    *count = (uint32_t)value;
    return read;
}

static bool hash_read(char **rest, uint64_t *hash)
{
    return *rest != NULL && plan_number(strsep(rest, " "), 16, UINT64_MAX, hash);
}

static bool word_read(char **rest, const char *word)
{
    return *rest != NULL && strcmp(strsep(rest, " "), word) == 0;
}

static bool kinds_read(char **rest, struct kind_set *kinds)
{
    for (char *names = strsep(rest, " "); names != nullptr;) {
        const char *const name = strsep(&names, ",");
        const struct fault_row *const row = &fault_rows[fault_kind_named(name, strlen(name))];
        if (row->counter == OCTO_FAULT_COUNT)
            return false;
        kind_set_add(kinds, row->counter);
    }
    return true;
}

static bool text_read(char **rest, char *text, size_t size)
{
    return *rest != nullptr && (size_t)snprintf(text, size, "%s", strsep(rest, " ")) < size;
}

static bool linked_read(const char *name, char **rest, struct plan_rate *rate)
{
    if (strcmp(name, "nodes") == 0)
        return count_read(rest, " ", OCTO_SIM_NODES_MAX, &rate->nodes);
    if (strcmp(name, "ops") == 0)
        return count_read(rest, " ", PLAN_OPERATIONS_MAX, &rate->operations);
    if (strcmp(name, "forms") == 0)
        return count_read(rest, " ", (1u << TRY_FORMS) - 1, &rate->forms);
    if (strcmp(name, "faults") == 0)
        return kinds_read(rest, &rate->kinds);
    if (strcmp(name, "needs") == 0)
        return text_read(rest, rate->needs, sizeof rate->needs);
    return strcmp(name, "command") == 0 && text_read(rest, rate->command, sizeof rate->command);
}

static bool rate_read(char *rest, struct octo_plan *plan)
{
    const bool is_linked = programs_of(&plan->options) == nullptr;
    struct plan_rate rate = {.failed = 0};
    bool read = count_read(&rest, "/", PLAN_RATE_TRIES_MAX, &rate.failed) &&
                count_read(&rest, " ", PLAN_RATE_TRIES_MAX, &rate.tries);

    while (read && rest != NULL) {
        const char *const name = strsep(&rest, "=");
        if (strcmp(name, "succeeded") == 0)
            read = count_read(&rest, " ", UINT32_MAX, &rate.succeeded);
        else if (strcmp(name, "hangs") == 0)
            read = count_read(&rest, " ", UINT32_MAX, &rate.hangs);
        else if (strcmp(name, "skips") == 0)
            read = count_read(&rest, " ", UINT32_MAX, &rate.skips);
        else if (strcmp(name, "assertion") == 0)
            read = hash_read(&rest, &rate.assertion);
        else if (strcmp(name, "test") == 0)
            read = hash_read(&rest, &rate.hung_test);
        else if (strcmp(name, "search") == 0)
            read = rate.searches = word_read(&rest, "1");
        else if (strcmp(name, "starts") == 0)
            read = rate.own_starts = word_read(&rest, "own");
        else if (strcmp(name, "losses") == 0)
            read = rate.needs_losses = word_read(&rest, "needed");
        else if (strcmp(name, "code") == 0)
            read =
                rate.code_count < PLAN_CODE_MAX && hash_read(&rest, &rate.code[rate.code_count++]);
        else if (strcmp(name, "plan") == 0)
            read = hash_read(&rest, &rate.digest);
        else
            read = is_linked && linked_read(name, &rest, &rate);
    }
    return read && (!is_linked || (rate.nodes > 0 && rate.operations > 0)) && rate.tries > 0 &&
           rate.failed <= rate.tries && rate_keep(plan, &rate);
}

static bool cited_read(char *rest, struct plan_rate *rate)
{
    uint32_t number, course = 0;

    if (rate == NULL || rate->cited_count == PLAN_CITED_MAX ||
        !count_read(&rest, " ", PLAN_OPERATIONS_MAX, &number) || number == 0)
        return false;
    while (rest != NULL) {
        const char *const word = strsep(&rest, " ");
        uint32_t bit = 0;
        while (bit < COURSE_WORDS && strcmp(word, course_words[bit]) != 0)
            bit++;
        if (bit == COURSE_WORDS)
            return false;
        course |= 1u << bit;
    }
    rate->cited[rate->cited_count++] = (struct plan_cited){number - 1, (uint8_t)course};
    return true;
}

static bool window_read(const char *text, const struct octo_plan *plan,
                        char error[OCTO_PLAN_ERROR_BYTES])
{
    struct plan_rate *const rate = rate_kept(plan);
    const char *rest = text;
    struct trigger window;

    if (trigger_parse(&plan->options, &rest, &window) != NULL || *rest != '\0')
        return plan_refuse(error, text, "window needs a trigger");
    if (rate != NULL) /* Without the digest, it may be that of other lines. */
        rate->window = window;
    return true;
}

static bool loses_read(const char *text, const struct octo_plan *plan,
                       char error[OCTO_PLAN_ERROR_BYTES])
{
    struct plan_rate *const rate = rate_kept(plan);

    if (strlen(text) >= sizeof rate->loses || !plan_losses_are_valid(text))
        return plan_refuse(error, text, "loses needs a list as in loses=");
    if (rate != NULL)
        memcpy(rate->loses, text, strlen(text) + 1);
    return true;
}

int plan_rate_header(const char *text, struct octo_plan *plan, char error[OCTO_PLAN_ERROR_BYTES])
{
    const bool is_rate = strncmp(text, "rate ", 5) == 0;
    char words[HEADER_BYTES];

    if (!is_rate && programs_of(&plan->options) == nullptr)
        return 0;
    if (strncmp(text, "window ", 7) == 0)
        return window_read(text + 7, plan, error) ? 1 : -1;
    if (strncmp(text, "loses ", 6) == 0)
        return loses_read(text + 6, plan, error) ? 1 : -1;
    if (!is_rate && strncmp(text, "cites ", 6) != 0)
        return 0;
    const char *const value = strchr(text, ' ') + 1;
    if ((size_t)snprintf(words, sizeof words, "%s", value) < sizeof words &&
        (is_rate ? rate_read(words, plan) : cited_read(words, rate_kept(plan))))
        return 1;
    (void)plan_refuse(error, value,
                      is_rate ? "rate needs FAILED/TRIES, with 1 to 1000 tries, and then "
                                "the values that octo-min writes"
                              : "cites follows 'rate' at most 32 times, and needs the number of an "
                                "operation and then begun, on-time, delivered or written");
    return -1;
}
