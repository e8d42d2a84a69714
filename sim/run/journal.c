#include "sim/run/journal.h"

#include "sim/base/host_memory.h"
#include "sim/plan/file_words.h"
#include "sim/run/failed_tests.h"
#include "sim/scenario/table.h"
#include "sim/world/survey.h"
#include "sim/world/world.h"

#include <stdlib.h>
#include <sys/mman.h>

constexpr size_t LOG_BYTES = 128 << 20;
constexpr size_t ENTRY_TEXTS = 3;

/* One call of a survey. Its texts follow it, with their terminators. */
struct entry {
    enum {
        CALL_TRACED,
        CALL_EVENT,
        CALL_CITED,
        CALL_LOST,
        CALL_SITE,
        CALL_FAULT,
        CALL_FAILED
    } call;
    uint32_t value;            /* the leader, client, node, faults, fault or detail */
    size_t sizes[ENTRY_TEXTS]; /* 0: the text is NULL */
    octo_time_ns at;
    uint64_t number;
    union { /* The pointers of these are not used. */
        struct trace_event traced;
        struct node_event event;
        struct octo_key key;
    };
};

/* The log has the entries, the programs' inputs, and the lines and the data of the recording. */
struct journal {
    bool is_whole;
    size_t entries_end, lines_from, size;
    struct run_result result;
    struct octo_plan recording; /* Its pointers are not used. */
    uint8_t log[LOG_BYTES];
};

static struct journal *journal_map(int sharing)
{
    void *const memory = mmap(nullptr, sizeof(struct journal), PROT_READ | PROT_WRITE,
                              sharing | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    return memory != MAP_FAILED ? memory : nullptr;
}

struct journal *journal_create(void)
{
    return journal_map(MAP_SHARED);
}

void journal_destroy(struct journal *journal)
{
    if (journal != nullptr)
        (void)munmap(journal, sizeof *journal);
}

void journal_copy(struct journal *to, const struct journal *from)
{
    memcpy(to, from, offsetof(struct journal, log) + (from->is_whole ? from->size : 0));
}

void journal_clear(struct journal *journal)
{
    journal->is_whole = false;
}

/* ---- Writing --------------------------------------------------------------------------------- */

/* This is private memory, of which each checkpoint has its own copy. */
static struct {
    struct journal *journal;
    struct run_survey survey;
    bool has_lost_power;
} own;

static void bytes_add(const void *bytes, size_t size)
{
    struct journal *const journal = own.journal;

    journal->is_whole &= size <= LOG_BYTES - journal->size;
    if (!journal->is_whole || size == 0)
        return;
    memcpy(journal->log + journal->size, bytes, size);
    journal->size += size;
}

static void entry_add(struct entry entry, const char *first, const char *second, const char *third)
{
    const char *const texts[ENTRY_TEXTS] = {first, second, third};

    for (size_t i = 0; i < ENTRY_TEXTS; i++)
        entry.sizes[i] = texts[i] != nullptr ? strlen(texts[i]) + 1 : 0;
    bytes_add(&entry, sizeof entry);
    for (size_t i = 0; i < ENTRY_TEXTS; i++)
        bytes_add(texts[i], entry.sizes[i]);
}

static void traced_add(void *, const struct trace_event *event)
{
    entry_add((struct entry){CALL_TRACED, .traced = *event}, event->kind, event->text,
              event->operation);
}

static void event_add(void *, octo_time_ns now, const struct node_event *event, octo_node_id leader,
                      uint64_t number)
{
    entry_add((struct entry){CALL_EVENT, leader, .at = now, .number = number, .event = *event},
              event->text, event->target, event->masked);
}

static void cited_add(void *, uint32_t client, octo_time_ns began)
{
    entry_add((struct entry){CALL_CITED, client, .at = began}, nullptr, nullptr, nullptr);
}

static void lost_add(void *, octo_time_ns now, octo_node_id node, const char *word,
                     const char *path)
{
    entry_add((struct entry){CALL_LOST, node, .at = now}, word, path, nullptr);
}

static void site_add(void *, octo_time_ns now, const struct octo_key *key, uint32_t faults)
{
    entry_add((struct entry){CALL_SITE, faults, .at = now, .key = *key}, nullptr, nullptr, nullptr);
}

static void fault_add(void *, uint32_t fault)
{
    entry_add((struct entry){CALL_FAULT, .value = fault}, nullptr, nullptr, nullptr);
}

static void failed_add(void *, uint32_t detail, const char *path)
{
    entry_add((struct entry){CALL_FAILED, .value = detail}, path, nullptr, nullptr);
}

static void power_loss_note(void *, const struct fs_volume *)
{
    own.has_lost_power = true;
}

static char **inputs_of(const struct octo_plan *plan)
{
    return &programs_of(&plan->options)->cache->inputs;
}

static void hooks_add(struct run_request *request)
{
    request->recording = &own.journal->recording;
    request->survey = &own.survey;
}

bool journal_open(struct run *run, const struct run_request *request, struct journal_extras extras)
{
    struct run_request hooked = *request;
    char **const inputs = inputs_of(request->plan);

    octo_assert(request->recording == nullptr && request->survey == nullptr);
    if (own.journal == nullptr && (own.journal = journal_map(MAP_PRIVATE)) == nullptr)
        return false;
    own.journal->recording = (struct octo_plan){.form = OCTO_PLAN_READABLE};
    own.journal->size = 0;
    own.journal->is_whole = true;
    own.has_lost_power = false;
    own.survey = (struct run_survey){.traced = extras.trace ? traced_add : nullptr,
                                     .event = event_add,
                                     .cited = cited_add,
                                     .lost = lost_add,
                                     .loses_power = power_loss_note,
                                     .may_fail = site_add,
                                     .injects = fault_add,
                                     .failed = failed_add};
    simfs_record_losses = extras.losses;
    free(*inputs); /* Those of other runs are no part of this journal. */
    *inputs = nullptr;
    hooks_add(&hooked);
    if (!run_open(run, &hooked))
        return false;
    run->world->hooks.survey = &own.survey;
    return true;
}

struct journal_extras journal_possible(void)
{
    return (struct journal_extras){.trace = own.survey.traced != nullptr,
                                   .losses = !own.has_lost_power};
}

void journal_extras_set(struct octo_world *world, struct journal_extras extras)
{
    simfs_record_losses = extras.losses;
    if (extras.trace)
        return;
    own.survey.traced = nullptr;
    octo_world_watch(world, nullptr);
}

void journal_finish(struct run *run, struct run_result *result, struct journal *journal)
{
    struct octo_plan *const recording = &own.journal->recording;

    hooks_add(&run->request);
    run_finish(run, result);
    const char *const inputs = *inputs_of(run->request.plan);
    own.journal->result = *result;
    own.journal->entries_end = own.journal->size;
    bytes_add(inputs, inputs != nullptr ? strlen(inputs) : 0);
    own.journal->lines_from = own.journal->size;
    bytes_add(recording->lines, recording->count * sizeof *recording->lines);
    bytes_add(recording->data, recording->data_size);
    journal_copy(journal, own.journal);
    octo_plan_free(recording);
}

/* ---- Reading --------------------------------------------------------------------------------- */

static bool survey_suits(const struct run_survey *survey)
{
    return !survey->sees_start && survey->changed == nullptr && survey->loses_power == nullptr &&
           survey->asked == nullptr && survey->place == nullptr && survey->followed == nullptr &&
           survey->begins == nullptr && survey->ends == nullptr;
}

bool journal_suits(const struct run_request *request, struct journal_extras *extras)
{
    const struct octo_plan *const recording = request->recording;
    const struct run_survey *const survey = request->survey;
    const struct run_request bare = {.plan = request->plan};

    *extras = (struct journal_extras){.trace = survey != nullptr && survey->traced != nullptr,
                                      .losses = recording != nullptr && simfs_record_losses};
    if (request->plan == nullptr || programs_of(&request->plan->options) == nullptr ||
        failed_tests_sought(request) != failed_tests_sought(&bare) || request->known != nullptr ||
        request->until != nullptr || request->watch != nullptr || request->pairs != nullptr ||
        request->compares || request->records_only_lines)
        return false;
    if (recording != nullptr && (recording->form != OCTO_PLAN_READABLE || recording->count > 0))
        return false;
    return survey != nullptr ? survey_suits(survey) : recording != nullptr;
}

static void entry_tell(struct entry *entry, const char *const texts[ENTRY_TEXTS],
                       const struct run_survey *survey)
{
    void *const context = survey->context;

    if (entry->call == CALL_TRACED && survey->traced != nullptr) {
        entry->traced.kind = texts[0];
        entry->traced.text = texts[1];
        entry->traced.operation = texts[2];
        survey->traced(context, &entry->traced);
    } else if (entry->call == CALL_EVENT && survey->event != nullptr) {
        entry->event.text = texts[0];
        entry->event.target = texts[1];
        entry->event.masked = texts[2];
        survey->event(context, entry->at, &entry->event, entry->value, entry->number);
    } else if (entry->call == CALL_CITED && survey->cited != nullptr) {
        survey->cited(context, entry->value, entry->at);
    } else if (entry->call == CALL_LOST && survey->lost != nullptr) {
        survey->lost(context, entry->at, entry->value, texts[0], texts[1]);
    } else if (entry->call == CALL_SITE && survey->may_fail != nullptr) {
        survey->may_fail(context, entry->at, &entry->key, entry->value);
    } else if (entry->call == CALL_FAULT && survey->injects != nullptr) {
        survey->injects(context, entry->value);
    } else if (entry->call == CALL_FAILED && survey->failed != nullptr) {
        survey->failed(context, entry->value, texts[0]);
    }
}

static void entries_tell(const struct journal *journal, const struct run_survey *survey)
{
    for (size_t at = 0; at < journal->entries_end;) {
        const char *texts[ENTRY_TEXTS];
        struct entry entry;
        memcpy(&entry, journal->log + at, sizeof entry);
        at += sizeof entry;
        for (size_t i = 0; i < ENTRY_TEXTS; at += entry.sizes[i++])
            texts[i] = entry.sizes[i] > 0 ? (const char *)journal->log + at : nullptr;
        entry_tell(&entry, texts, survey);
    }
}

/* A plan that this process writes lists the files that its runs have depended on. */
static void inputs_tell(const struct journal *journal, char **inputs)
{
    char *const lines = strndup((const char *)journal->log + journal->entries_end,
                                journal->lines_from - journal->entries_end);

    host_memory_require(lines != nullptr);
    for (char *rest = lines; rest != nullptr && *rest != '\0';)
        programs_add_line(inputs, strsep(&rest, "\n"));
    free(lines);
}

static void *bytes_copy(const uint8_t *bytes, size_t size)
{
    if (size == 0)
        return nullptr;
    void *const copy = malloc(size);
    host_memory_require(copy != nullptr);
    return memcpy(copy, bytes, size);
}

static void recording_tell(const struct journal *journal, const struct run_request *request)
{
    struct octo_plan *const recording = request->recording;
    const size_t lines_size = journal->recording.count * sizeof *recording->lines;

    octo_plan_free(recording);
    *recording = journal->recording;
    recording->lines = bytes_copy(journal->log + journal->lines_from, lines_size);
    recording->capacity = recording->count;
    recording->data =
        bytes_copy(journal->log + journal->lines_from + lines_size, recording->data_size);
    recording->data_capacity = recording->data_size;
    /* A checkpoint may be that of a plan with another rate. */
    recording->options.tuning.engine_values[PLAN_RATE_NUMBER] =
        request->plan->options.tuning.engine_values[PLAN_RATE_NUMBER];
}

bool journal_tell(const struct journal *journal, const struct run_request *request,
                  struct run_result *result)
{
    if (!journal->is_whole)
        return false;
    if (request->survey != nullptr)
        entries_tell(journal, request->survey);
    if (request->recording != nullptr)
        recording_tell(journal, request);
    inputs_tell(journal, inputs_of(request->plan));
    *result = journal->result;
    return true;
}
