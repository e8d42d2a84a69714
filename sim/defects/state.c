/* The text of a list of defects, as the file state.txt has it (docs/internals/formats.md).
 *
 * After the head, each line has a key, a space and a value. The keys `defect` and `waiting` begin a
 * record, and the lines before the first one describe the list. */
#include "sim/defects/state.h"

#include "common/command/command.h"
#include "oracle/verdict/verdict.h"
#include "sim/base/texts.h"

#include <inttypes.h>
#include <stdlib.h>

#define STATE_VERSION "2"
#define DEFECTS_MAX   10000u

enum field_type {
    FIELD_NUMBER = 1,
    FIELD_FLAG,
    FIELD_WORD,
    FIELD_TEXT,
    FIELD_CLASSES,
    FIELD_PLACES
};

struct field {
    const char *key;
    enum field_type type;
    size_t offset, size;
    const char *const *words; /* of a FIELD_WORD, up to NULL */
};

const char *const defect_stages[] = {"waiting", "examined", "minimized", NULL};
const char *const defect_marks[] = {"none", "known", "fixed", "open", "duplicate", nullptr};
static const char *const answers[] = {"none", "fails", "cannot-tell", "fixed", NULL};

#define AT(record, member) offsetof(struct record, member), sizeof((struct record *)NULL)->member

static const struct field list_fields[] = {
    {"scenario", FIELD_TEXT, AT(defect_list, scenario), NULL},
    {"first-seed", FIELD_NUMBER, AT(defect_list, first_seed), NULL},
    {"next-seed", FIELD_NUMBER, AT(defect_list, next_seed), NULL},
    {"mixed", FIELD_NUMBER, AT(defect_list, mixed), NULL},
    {"runs", FIELD_NUMBER, AT(defect_list, runs), NULL},
    {"undecided", FIELD_NUMBER, AT(defect_list, undecided), NULL},
    {.key = NULL},
};

static const struct field defect_fields[] = {
    {"folder", FIELD_TEXT, AT(defect, folder), NULL},
    {"stage", FIELD_WORD, AT(defect, stage), defect_stages},
    {"status", FIELD_WORD, AT(defect, state), defect_states},
    {"signature", FIELD_TEXT, AT(defect, signature), NULL},
    {"symptom", FIELD_TEXT, AT(defect, cause.symptom), NULL},
    {"faults", FIELD_CLASSES, AT(defect, cause.classes), NULL},
    {"fault-count", FIELD_NUMBER, AT(defect, cause.fault_count), NULL},
    {"place", FIELD_PLACES, AT(defect, cause), NULL},
    {"seed", FIELD_NUMBER, AT(defect, seed), NULL},
    {"runs", FIELD_NUMBER, AT(defect, runs), NULL},
    {"unkept", FIELD_NUMBER, AT(defect, unkept), NULL},
    {"failed", FIELD_NUMBER, AT(defect, failed), NULL},
    {"tries", FIELD_NUMBER, AT(defect, tries), NULL},
    {"strays", FIELD_NUMBER, AT(defect, strays), NULL},
    {"retries", FIELD_NUMBER, AT(defect, retries), NULL},
    {"samples", FIELD_NUMBER, AT(defect, samples), NULL},
    {"has-plan", FIELD_FLAG, AT(defect, has_plan), NULL},
    {"has-story", FIELD_FLAG, AT(defect, has_story), NULL},
    {"has-passed", FIELD_FLAG, AT(defect, has_passed), NULL},
    {"has-stopped", FIELD_FLAG, AT(defect, has_stopped), NULL},
    {"former", FIELD_FLAG, AT(defect, is_former), NULL},
    {"through", FIELD_NUMBER, AT(defect, through), NULL},
    {"programs", FIELD_NUMBER, AT(defect, proof.programs), NULL},
    {"answer", FIELD_WORD, AT(defect, proof.answer), answers},
    {"resume", FIELD_TEXT, AT(defect, proof.resume), NULL},
    {"aimed", FIELD_NUMBER, AT(defect, proof.aimed), NULL},
    {"warnings", FIELD_TEXT, AT(defect, proof.warnings), NULL},
    {"note", FIELD_TEXT, AT(defect, note), NULL},
    {"settings", FIELD_TEXT, AT(defect, settings), NULL},
    {.key = NULL},
};

static const struct field failure_fields[] = {
    {"plan", FIELD_NUMBER, AT(failure, plan), NULL},
    {"left-out", FIELD_CLASSES, AT(failure, steering.classes), NULL},
    {"rules", FIELD_NUMBER, AT(failure, steering.rules), NULL},
    {"signature", FIELD_TEXT, AT(failure, signature), NULL},
    {"why", FIELD_TEXT, AT(failure, why), NULL},
    {"symptom", FIELD_TEXT, AT(failure, run.symptom), NULL},
    {"faults", FIELD_CLASSES, AT(failure, run.classes), NULL},
    {"fault-count", FIELD_NUMBER, AT(failure, run.fault_count), NULL},
    {"place", FIELD_PLACES, AT(failure, run), NULL},
    {.key = NULL},
};

/* ---- Writing --------------------------------------------------------------------------------- */

static void text_write(const char *key, const char *text, FILE *out)
{
    fprintf(out, "%s%s", key, *text != '\0' ? " " : "");
    for (; *text != '\0'; text++)
        fputc(*text == '\n' || *text == '\r' ? ' ' : *text, out);
    fputc('\n', out);
}

static void field_write(const struct field *field, const void *value, FILE *out)
{
    const struct cause *const cause = field->type == FIELD_PLACES ? value : nullptr;
    char text[FAULT_SET_BYTES];

    switch (field->type) {
    case FIELD_NUMBER:
        fprintf(out, "%s %" PRIu64 "\n", field->key, *(const uint64_t *)value);
        break;
    case FIELD_FLAG:
        text_write(field->key, *(const bool *)value ? "1" : "0", out);
        break;
    case FIELD_WORD:
        text_write(field->key, field->words[*(const uint8_t *)value], out);
        break;
    case FIELD_TEXT:
        text_write(field->key, value, out);
        break;
    case FIELD_CLASSES:
        text_write(field->key, fault_set_text(*(const fault_set *)value, text), out);
        break;
    case FIELD_PLACES:
        for (uint32_t i = 0; i < cause->place_count; i++)
            text_write(field->key, place_text(&cause->places[i], text), out);
        break;
    }
}

static void record_write(const struct field *fields, const void *record, FILE *out)
{
    for (const struct field *field = fields; field->key != NULL; field++)
        field_write(field, (const char *)record + field->offset, out);
}

void state_write(const struct defect_list *list, FILE *out)
{
    fputs(STATE_HEAD STATE_VERSION "\n", out);
    record_write(list_fields, list, out);
    for (size_t i = 0; i < list->count; i++) {
        const struct defect *const defect = list->defects[i];
        if (defect->is_foreign)
            continue;
        fprintf(out, "\ndefect %" PRIu64 "\n", defect->number);
        record_write(defect_fields, defect, out);
        for (const char *line = defect->story; line != NULL && *line != '\0';
             line = strchr(line, '\n') + 1)
            fprintf(out, "| %.*s\n", (int)strcspn(line, "\n"), line);
    }
    for (size_t i = 0; i < list->waiting_count; i++) {
        fprintf(out, "\nwaiting %" PRIu64 "\n", list->waiting[i].seed);
        record_write(failure_fields, &list->waiting[i], out);
    }
    fputs("\nend\n", out);
}

/* ---- Reading --------------------------------------------------------------------------------- */

static bool word_read(const char *const *words, const char *text, uint8_t *index)
{
    for (*index = 0; words[*index] != NULL && strcmp(words[*index], text) != 0;)
        ++*index;
    return words[*index] != NULL;
}

static bool value_read(const struct field *field, char *text, void *value)
{
    struct place place;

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
        return command_number(text, 0, UINT64_MAX, value);
    case FIELD_WORD:
        return word_read(field->words, text, value);
    case FIELD_TEXT:
        return (size_t)snprintf(value, field->size, "%s", text) < field->size;
    case FIELD_CLASSES:
        return fault_set_parse(text, value);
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

static bool field_read(const struct reader *reader, const char *key, char *value)
{
    const struct field *field = reader->fields;

    while (field->key != NULL && strcmp(field->key, key) != 0)
        field++;
    return field->key != NULL && value_read(field, value, (char *)reader->record + field->offset);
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
    for (size_t i = 0; i < list->count; i++) {
        const char *const name = list->defects[i]->folder;
        bool is_bad = name[0] == '\0' || name[0] == '.' || strchr(name, '/') != nullptr;
        for (size_t k = 0; k < i; k++)
            is_bad |= strcmp(name, list->defects[k]->folder) == 0;
        (void)snprintf(error, STATE_ERROR_BYTES, "the folder of defect %" PRIu64 " has a bad name",
                       list->defects[i]->number);
        if (is_bad)
            return false;
    }
    return true;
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
    return flaw == NULL && folders_check(list, error) && entries_check(list, error);
}
