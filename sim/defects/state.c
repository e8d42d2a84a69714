/* The text of a list of defects, as the file state.txt has it (docs/internals/formats.md).
 *
 * After the head, each line has a key, a space and a value. The keys `defect` and `waiting` begin a
 * record, and the lines before the first one describe the list.
 *
 * The file is committed, so all that each search changes in a defect is on its line `latest`. */
#include "sim/defects/state.h"

#include "common/command/command.h"
#include "oracle/verdict/verdict.h"
#include "sim/base/texts.h"
#include "sim/defects/marks.h"

#include <inttypes.h>
#include <stdlib.h>

#define STATE_VERSION "2"
#define DEFECTS_MAX   1000000u

enum field_type {
    FIELD_NUMBER = 1, /* of 32 or 64 bits */
    FIELD_FLAG,
    FIELD_WORD,
    FIELD_TEXT,
    FIELD_CLASSES,
    FIELD_PLACES,
    FIELD_KEYS,
    FIELD_EVIDENCE, /* a line for each item: KIND DUE DONE WEIGHT NAME */
};

struct field {
    const char *key;
    enum field_type type;
    size_t offset, size;
    const char *const *words; /* of a FIELD_WORD, up to NULL */
    /* Neighbours with one such key share a line, as words KEY=VALUE. Those that are 0 or empty are
     * left out. A field whose `line` is "" has its own, unless it is 0 or empty. */
    const char *line;
};

const char *const defect_stages[] = {"waiting", "examined", "minimized", NULL};
static const char *const answers[] = {"none", "fails", "cannot-tell", "fixed", NULL};

#define AT(record, member) offsetof(struct record, member), sizeof((struct record *)NULL)->member

static const struct field list_fields[] = {
    {"scenario", FIELD_TEXT, AT(defect_list, scenario), NULL, NULL},
    {"first-seed", FIELD_NUMBER, AT(defect_list, first_seed), NULL, NULL},
    {"next-seed", FIELD_NUMBER, AT(defect_list, next_seed), NULL, NULL},
    {"mixed", FIELD_NUMBER, AT(defect_list, mixed), NULL, NULL},
    {"runs", FIELD_NUMBER, AT(defect_list, runs), NULL, NULL},
    {"undecided", FIELD_NUMBER, AT(defect_list, undecided), NULL, NULL},
    {"seed-end", FIELD_NUMBER, AT(defect_list, seed_end), NULL, ""},
    {"dismissed", FIELD_KEYS, AT(defect_list, dismissed), NULL, ""},
    {"merged", FIELD_KEYS, AT(defect_list, merged), NULL, ""},
    {"number", FIELD_NUMBER, AT(defect_list, shard.number), NULL, "shard"},
    {"count", FIELD_NUMBER, AT(defect_list, shard.count), NULL, "shard"},
    {"block", FIELD_NUMBER, AT(defect_list, shard.block), NULL, "shard"},
    {"first", FIELD_NUMBER, AT(defect_list, shard.first), NULL, "shard"},
    {"exists", FIELD_FLAG, AT(defect_list, fork.exists), NULL, "fork"},
    {"baseline", FIELD_NUMBER, AT(defect_list, fork.baseline), NULL, "fork"},
    {"runs", FIELD_NUMBER, AT(defect_list, fork.runs), NULL, "fork"},
    {"undecided", FIELD_NUMBER, AT(defect_list, fork.undecided), NULL, "fork"},
    {"failed", FIELD_FLAG, AT(defect_list, fork.has_failed), NULL, "fork"},
    {"unmet", FIELD_FLAG, AT(defect_list, fork.is_unmet), NULL, "fork"},
    {"inherited", FIELD_KEYS, AT(defect_list, fork.inherited), NULL, ""},
    {"tested-programs", FIELD_NUMBER, AT(defect_list, evidence.programs), NULL, ""},
    {"tested", FIELD_EVIDENCE, AT(defect_list, evidence), evidence_kinds, ""},
    {.key = NULL},
};

static const struct field defect_fields[] = {
    {"id", FIELD_NUMBER, AT(defect, id), NULL, NULL},
    {"folder", FIELD_TEXT, AT(defect, folder), NULL, NULL},
    {"stage", FIELD_WORD, AT(defect, stage), defect_stages, NULL},
    {"status", FIELD_WORD, AT(defect, state), defect_states, NULL},
    {"signature", FIELD_TEXT, AT(defect, signature), NULL, NULL},
    {"symptom", FIELD_TEXT, AT(defect, cause.symptom), NULL, NULL},
    {"faults", FIELD_CLASSES, AT(defect, cause.classes), NULL, NULL},
    {"fault-count", FIELD_NUMBER, AT(defect, cause.fault_count), NULL, NULL},
    {"place", FIELD_PLACES, AT(defect, cause), NULL, NULL},
    {"seed", FIELD_NUMBER, AT(defect, seed), NULL, NULL},
    {"unkept", FIELD_NUMBER, AT(defect, unkept), NULL, NULL},
    {"failed", FIELD_NUMBER, AT(defect, failed), NULL, NULL},
    {"tries", FIELD_NUMBER, AT(defect, tries), NULL, NULL},
    {"retries", FIELD_NUMBER, AT(defect, retries), NULL, NULL},
    {"has-plan", FIELD_FLAG, AT(defect, has_plan), NULL, NULL},
    {"has-story", FIELD_FLAG, AT(defect, has_story), NULL, NULL},
    {"begun", FIELD_FLAG, AT(defect, is_begun), NULL, ""},
    {"lacks-extras", FIELD_FLAG, AT(defect, lacks_extras), NULL, ""},
    {"has-passed", FIELD_FLAG, AT(defect, has_passed), NULL, NULL},
    {"has-stopped", FIELD_FLAG, AT(defect, has_stopped), NULL, NULL},
    {"former", FIELD_FLAG, AT(defect, is_former), NULL, NULL},
    {"through", FIELD_NUMBER, AT(defect, through), NULL, NULL},
    {"answer", FIELD_WORD, AT(defect, proof.answer), answers, NULL},
    {"resume", FIELD_TEXT, AT(defect, proof.resume), NULL, NULL},
    {"aimed", FIELD_NUMBER, AT(defect, proof.aimed), NULL, NULL},
    {"warnings", FIELD_TEXT, AT(defect, proof.warnings), NULL, NULL},
    {"note", FIELD_TEXT, AT(defect, note), NULL, NULL},
    {"settings", FIELD_TEXT, AT(defect, settings), NULL, NULL},
    {"listed", FIELD_FLAG, AT(defect, is_listed), NULL, ""},
    {"kind", FIELD_WORD, AT(defect, triage.mark), defect_marks, "mark"},
    {"original", FIELD_NUMBER, AT(defect, triage.original), NULL, "mark"},
    {"revision", FIELD_NUMBER, AT(defect, triage.revision), NULL, "mark"},
    {"why", FIELD_TEXT, AT(defect, triage.why), NULL, ""},
    {"id", FIELD_NUMBER, AT(defect, origin.id), NULL, "origin"},
    {"runs", FIELD_NUMBER, AT(defect, origin.runs), NULL, "origin"},
    {"programs", FIELD_NUMBER, AT(defect, origin.programs), NULL, "origin"},
    {"status", FIELD_WORD, AT(defect, origin.state), defect_states, "origin"},
    {"date", FIELD_TEXT, AT(defect, first_seen.date), NULL, "first"},
    {"commit", FIELD_TEXT, AT(defect, first_seen.commit), NULL, "first"},
    {"date", FIELD_TEXT, AT(defect, last_seen.date), NULL, "latest"},
    {"commit", FIELD_TEXT, AT(defect, last_seen.commit), NULL, "latest"},
    {"runs", FIELD_NUMBER, AT(defect, runs), NULL, "latest"},
    {"samples", FIELD_NUMBER, AT(defect, samples), NULL, "latest"},
    {"strays", FIELD_NUMBER, AT(defect, strays), NULL, "latest"},
    {"cut-off-ns", FIELD_NUMBER, AT(defect, cut_off_ns), NULL, "latest"},
    {"programs", FIELD_NUMBER, AT(defect, proof.programs), NULL, "latest"},
    {"tried", FIELD_FLAG, AT(defect, origin.is_tried), NULL, "latest"},
    {"new", FIELD_FLAG, AT(defect, is_new), NULL, "latest"},
    {.key = NULL},
};

static const struct field failure_fields[] = {
    {"plan", FIELD_NUMBER, AT(failure, plan), NULL, NULL},
    {"left-out", FIELD_CLASSES, AT(failure, steering.classes), NULL, NULL},
    {"rules", FIELD_NUMBER, AT(failure, steering.rules), NULL, NULL},
    {"brief", FIELD_FLAG, AT(failure, steering.is_brief), NULL, ""},
    {"step", FIELD_NUMBER, AT(failure, steering.step), NULL, ""},
    {"signature", FIELD_TEXT, AT(failure, signature), NULL, NULL},
    {"why", FIELD_TEXT, AT(failure, why), NULL, NULL},
    {"symptom", FIELD_TEXT, AT(failure, run.symptom), NULL, NULL},
    {"faults", FIELD_CLASSES, AT(failure, run.classes), NULL, NULL},
    {"fault-count", FIELD_NUMBER, AT(failure, run.fault_count), NULL, NULL},
    {"place", FIELD_PLACES, AT(failure, run), NULL, NULL},
    {"inherited", FIELD_FLAG, AT(failure, is_inherited), NULL, ""},
    {.key = NULL},
};

/* ---- Writing --------------------------------------------------------------------------------- */

static void text_write(const char *text, FILE *out)
{
    for (; *text != '\0'; text++)
        fputc(*text == '\n' || *text == '\r' ? ' ' : *text, out);
}

static uint64_t number_of(const struct field *field, const void *value)
{
    return field->size == sizeof(uint32_t) ? *(const uint32_t *)value : *(const uint64_t *)value;
}

static bool is_blank(const struct field *field, const void *value)
{
    return field->type == FIELD_NUMBER     ? field->line != nullptr && number_of(field, value) == 0
           : field->type == FIELD_KEYS     ? ((const struct keys *)value)->count == 0
           : field->type == FIELD_EVIDENCE ? ((const struct evidence *)value)->count == 0
           : field->type == FIELD_CLASSES  ? false
           : field->type == FIELD_PLACES   ? ((const struct cause *)value)->place_count == 0
                                           : *(const char *)value == 0;
}

static void evidence_write(const struct field *field, const struct evidence *evidence, FILE *out)
{
    for (size_t i = 0; i < evidence->count; i++) {
        const struct evidence_item *const item = &evidence->items[i];
        fprintf(out, i > 0 ? "\n%s " : "%.0s", field->key);
        fprintf(out, "%s %" PRIu64 " %" PRIu64 " %" PRIu64 " ", field->words[item->kind], item->due,
                item->done, item->weight);
        text_write(item->name, out);
    }
}

static void value_write(const struct field *field, const void *value, FILE *out)
{
    char text[FAULT_SET_BYTES];

    switch (field->type) {
    case FIELD_NUMBER:
        fprintf(out, "%" PRIu64, number_of(field, value));
        break;
    case FIELD_FLAG:
        fputc(*(const bool *)value ? '1' : '0', out);
        break;
    case FIELD_WORD:
        fputs(field->words[*(const uint8_t *)value], out);
        break;
    case FIELD_TEXT:
        text_write(value, out);
        break;
    case FIELD_CLASSES:
        fputs(fault_set_text(*(const fault_set *)value, text), out);
        break;
    case FIELD_PLACES:
        for (uint32_t i = 0; i < ((const struct cause *)value)->place_count; i++) {
            fprintf(out, i > 0 ? "\n%s " : "%.0s", field->key);
            text_write(place_text(&((const struct cause *)value)->places[i], text), out);
        }
        break;
    case FIELD_KEYS:
        for (size_t i = 0; i < ((const struct keys *)value)->count; i++)
            fprintf(out, "%s%" PRIu64, i > 0 ? " " : "", ((const struct keys *)value)->at[i]);
        break;
    case FIELD_EVIDENCE:
        evidence_write(field, value, out);
        break;
    }
}

/* Each line begins with the end of the one before it. */
static void record_write(const struct field *fields, const void *record, FILE *out)
{
    const char *line = "";

    for (const struct field *field = fields; field->key != NULL; field++) {
        const void *const value = (const char *)record + field->offset;
        const bool is_empty = is_blank(field, value);
        if (is_empty && (field->line != nullptr || field->type == FIELD_PLACES))
            continue;
        if (field->line == nullptr || field->line[0] == '\0')
            fprintf(out, "\n%s%s", field->key, is_empty && field->type == FIELD_TEXT ? "" : " ");
        else if (strcmp(line, field->line) != 0)
            fprintf(out, "\n%s %s=", line = field->line, field->key);
        else
            fprintf(out, " %s=", field->key);
        value_write(field, value, out);
    }
    fputc('\n', out);
}

void state_write(const struct defect_list *list, FILE *out)
{
    fputs(STATE_HEAD STATE_VERSION, out);
    record_write(list_fields, list, out);
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const defect = list->defects[i];
        if (defect->is_foreign)
            continue;
        fprintf(out, "\ndefect %" PRIu64, defect->number);
        record_write(defect_fields, defect, out);
        for (const char *line = defect->story; line != NULL && *line != '\0';
             line = strchr(line, '\n') + 1)
            fprintf(out, "| %.*s\n", (int)strcspn(line, "\n"), line);
    }
    for (size_t i = 0; i < list->waiting_count; i++) {
        fprintf(out, "\nwaiting %" PRIu64, list->waiting[i].seed);
        record_write(failure_fields, &list->waiting[i], out);
    }
    fputs("\nend\n", out);
}

char *state_text(const struct defect_list *list)
{
    char *text = nullptr;
    size_t size = 0;
    FILE *const out = open_memstream(&text, &size);

    octo_assert(out != nullptr);
    state_write(list, out);
    const int closed = fclose(out);
    octo_assert(closed == 0);
    verdict_text_clean(text);
    return text;
}

/* ---- Reading --------------------------------------------------------------------------------- */

static bool word_read(const char *const *words, const char *text, uint8_t *index)
{
    for (*index = 0; words[*index] != NULL && strcmp(words[*index], text) != 0;)
        ++*index;
    return words[*index] != NULL;
}

static bool evidence_read(const struct field *field, char *text, struct evidence *evidence)
{
    struct evidence_item item = {};
    uint64_t *const numbers[] = {&item.due, &item.done, &item.weight};
    uint8_t kind;

    if (!word_read(field->words, strsep(&text, " "), &kind))
        return false;
    item.kind = kind;
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (text == nullptr || !command_number(strsep(&text, " "), 0, UINT32_MAX, numbers[i]))
            return false;
    }
    if (text == nullptr ||
        (size_t)snprintf(item.name, sizeof item.name, "%s", text) >= sizeof item.name)
        return false;
    evidence_note(evidence, &item);
    return true;
}

static bool value_read(const struct field *field, char *text, void *value)
{
    struct place place;
    uint64_t number;

    switch (field->type) {
    case FIELD_FLAG:
        *(bool *)value = strcmp(text, "1") == 0;
        return *(bool *)value || strcmp(text, "0") == 0;
    case FIELD_PLACES:
        if (!place_read(text, &place))
            return false;
        cause_place_add(value, &place);
        return true;
    case FIELD_NUMBER:
        if (field->size == sizeof number)
            return command_number(text, 0, UINT64_MAX, value);
        if (!command_number(text, 0, SHARDS_MAX, &number))
            return false;
        *(uint32_t *)value = (uint32_t)number;
        return true;
    case FIELD_KEYS:
        while (text != nullptr) {
            if (!command_number(strsep(&text, " "), 0, UINT64_MAX, &number))
                return false;
            (void)keys_add(value, number);
        }
        return true;
    case FIELD_WORD:
        return word_read(field->words, text, value);
    case FIELD_TEXT:
        return (size_t)snprintf(value, field->size, "%s", text) < field->size;
    case FIELD_CLASSES:
        return fault_set_parse(text, value);
    case FIELD_EVIDENCE:
        return evidence_read(field, text, value);
    }
    return false;
}

struct reader {
    struct defect_list *list;
    const struct field *fields; /* of the present record; NULL after the end */
    void *record;
    FILE *story; /* of a defect */
    size_t story_size;
};

static void record_begin(struct reader *reader, const struct field *fields, void *record)
{
    if (reader->story != NULL)
        (void)fclose(reader->story);
    *reader = (struct reader){.list = reader->list, .fields = fields, .record = record};
    if (fields != defect_fields)
        return;
    reader->story = open_memstream(&((struct defect *)record)->story, &reader->story_size);
    octo_assert(reader->story != NULL);
}

static const struct field *field_find(const struct field *field, const char *line, const char *key)
{
    for (; field->key != nullptr; field++) {
        if (strcmp(field->key, key) == 0 &&
            strcmp(field->line != nullptr ? field->line : "", line) == 0)
            return field;
    }
    return nullptr;
}

/* Version 1 has a line for each key of `latest`. */
static bool field_read(const struct reader *reader, const char *key, char *value)
{
    const struct field *field = field_find(reader->fields, "", key);
    char *const record = reader->record;

    if (field != nullptr || (field = field_find(reader->fields, "latest", key)) != nullptr)
        return value_read(field, value, record + field->offset);
    while (value != nullptr) {
        char *word = strsep(&value, " ");
        field = field_find(reader->fields, key, strsep(&word, "="));
        if (field == nullptr || word == nullptr || !value_read(field, word, record + field->offset))
            return false;
    }
    return true;
}

/* Version 1 has one line with all places, each before a comma. What follows a comma within the name
 * of a file is no place. */
static void former_places_read(const struct reader *reader, char *places)
{
    while (places != nullptr)
        (void)field_read(reader, "place", strsep(&places, ","));
}

static bool line_read(struct reader *reader, const char *key, char *value)
{
    struct defect_list *const list = reader->list;
    uint64_t number;

    if (reader->fields == NULL)
        return false;
    if (strcmp(key, "|") == 0 && reader->story != NULL) {
        fprintf(reader->story, "%s\n", value);
    } else if (strcmp(key, "defect") == 0) {
        if (!command_number(value, 1, DEFECTS_MAX, &number) || list_find(list, number) != NULL)
            return false;
        record_begin(reader, defect_fields, list_add(list, number));
    } else if (strcmp(key, "waiting") == 0 && command_number(value, 0, UINT64_MAX, &number)) {
        list_wait(list, &(struct failure){.seed = number, .is_old = true});
        record_begin(reader, failure_fields, &list->waiting[list->waiting_count - 1]);
    } else if (strcmp(key, "end") == 0) {
        record_begin(reader, NULL, NULL);
    } else if (strcmp(key, "places") == 0) {
        former_places_read(reader, value);
    } else {
        return field_read(reader, key, value);
    }
    return true;
}

/* Octo writes and removes files in the folder of a defect, so its name must not lead elsewhere. */
static bool folders_check(const struct defect_list *list, char error[STATE_ERROR_BYTES])
{
    struct keys names = {};
    bool is_bad = false;

    for (size_t i = 0; i < list->count && !is_bad; i++) {
        const char *const name = list->defects[i]->folder;
        is_bad = name[0] == '\0' || name[0] == '.' || strchr(name, '/') != nullptr ||
                 !keys_add(&names, octo_hash(name, strlen(name), 0));
        (void)snprintf(error, STATE_ERROR_BYTES, "the folder of defect %" PRIu64 " has a bad name",
                       list->defects[i]->number);
    }
    keys_clear(&names);
    return !is_bad;
}

static bool shard_check(const struct shard *shard, char error[STATE_ERROR_BYTES])
{
    (void)snprintf(error, STATE_ERROR_BYTES, "the line 'shard' is damaged");
    return shard->number <= shard->count &&
           (shard->count == 0 || (shard->number > 0 && shard->block > 0));
}

/* Version 1 has no ids, and an editor may have copied one. */
static void defects_complete(struct defect_list *list)
{
    struct keys ids = {};

    for (size_t i = 0; i < list->count; i++) {
        struct defect *const defect = list->defects[i];
        if (defect->id == 0 || keys_have(&ids, defect->id))
            list_identify(list, defect, octo_mix(defect->seed) + defect->number);
        (void)keys_add(&ids, defect->id);
        defect->origin.runs = octo_min_u64(defect->origin.runs, defect->runs);
    }
    keys_clear(&ids);
    marks_apply(list);
}

/* A merge of two states may have left two entries for the same failures. */
static bool entries_check(const struct defect_list *list, char error[STATE_ERROR_BYTES])
{
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const entry = list->defects[i];
        for (size_t k = 0; k < i && entry->stage == DEFECT_WAITING; k++) {
            const struct defect *const other = list->defects[k];
            if (other->stage != DEFECT_WAITING ||
                strcmp(other->cause.symptom, entry->cause.symptom) != 0)
                continue;
            (void)snprintf(error, STATE_ERROR_BYTES,
                           "the defects %" PRIu64 " and %" PRIu64 " wait with one symptom",
                           other->number, entry->number);
            return false;
        }
    }
    return true;
}

bool state_read(struct defect_list *list, char *text, char error[STATE_ERROR_BYTES])
{
    struct reader reader = {.list = list, .fields = list_fields, .record = list};
    const char *flaw = NULL;
    size_t number = 0;
    bool is_former = false;

    while (text != NULL && flaw == NULL) {
        char *const line = strsep(&text, "\n");
        line[strcspn(line, "\r")] = '\0';
        verdict_text_clean(line);
        char *const blank = strchr(line, ' '), *const end = line + strlen(line);
        if (++number == 1) {
            is_former = strcmp(line, STATE_HEAD "1") == 0;
            flaw = !is_former && strcmp(line, STATE_HEAD STATE_VERSION) != 0
                       ? "is not the head of a list that this release can read"
                       : NULL;
            continue;
        }
        if (blank != NULL)
            *blank = '\0';
        if (line != end && !line_read(&reader, line, blank != NULL ? blank + 1 : end))
            flaw = "is damaged";
    }
    if (flaw == NULL && reader.fields != NULL)
        flaw = "ends the file too early";
    record_begin(&reader, NULL, NULL);
    (void)snprintf(error, STATE_ERROR_BYTES, "line %zu %s", number, flaw != NULL ? flaw : "");
    for (size_t i = 0; i < list->count && is_former; i++) {
        list->defects[i]->is_former = true;
        list->defects[i]->has_passed =
            list->defects[i]->state != DEFECT_OPEN && list->defects[i]->stage != DEFECT_WAITING;
    }
    defects_complete(list);
    return flaw == NULL && shard_check(&list->shard, error) && folders_check(list, error) &&
           entries_check(list, error);
}
