#include "sim/scenario/schema.h"

#include "common/json/json.h"
#include "sim/scenario/accepted.h"
#include "sim/scenario/keys.h"

#include <octo_version.h>
#include <string.h>

#define NUMBER  "^[0-9]+([.][0-9]+)?"
#define TIME    NUMBER " ?(ns|us|ms|s|m|h)$"
#define SIZE    NUMBER " ?(B|KiB|MiB|GiB)$"
#define PERCENT NUMBER "%$"

/* ---- Forms of values ------------------------------------------------------------------------- */

/* YAML 1.1 reads `on` and `no` as booleans, and YAML 1.2 as texts, so both have to pass. */
static const struct {
    const char *name, *schema;
} definitions[] = {
    {"text", "{\"type\":[\"string\",\"number\",\"boolean\"]}"},
    {"texts", "{\"type\":[\"string\",\"number\",\"boolean\",\"array\"],"
              "\"items\":{\"$ref\":\"#/definitions/text\"}}"},
    {"pairs", "{\"anyOf\":[{\"$ref\":\"#/definitions/texts\"},{\"type\":\"object\"}]}"},
    {"count", "{\"type\":\"integer\",\"minimum\":0}"},
    {"time", "{\"type\":\"string\",\"pattern\":\"" TIME "\"}"},
    {"switch", "{\"enum\":[\"on\",\"off\",\"yes\",\"no\",true,false]}"},
    {"rate", "{\"anyOf\":[{\"$ref\":\"#/definitions/switch\"},"
             "{\"type\":\"string\",\"pattern\":\"" PERCENT "\"}]}"},
};

static void reference_put(struct octo_json *value, const char *definition)
{
    octo_json_format(value, "$ref", "\"#/definitions/%s\"", definition);
}

static void form_put(struct octo_json *value, const char *form)
{
    if (strchr(form, ' ') == NULL) {
        reference_put(value, form);
        return;
    }
    struct octo_json words = octo_json_open_list(value, "enum");
    for (char word[ENTRY_KEY_BYTES]; word_list_next(&form, word);) {
        bool on = false;
        octo_json_text(&words, NULL, word);
        if (command_switch(word, &on))
            octo_json_bool(&words, NULL, on);
    }
    octo_json_close(&words);
}

static void range_put(struct octo_json *value, struct value_range range)
{
    char wants[VALUE_WANTS_BYTES];

    octo_json_text(value, "description", value_wants(range, wants));
    octo_json_text(value, "type", range.unit == UNIT_COUNT ? "integer" : "string");
    if (range.unit == UNIT_COUNT) {
        octo_json_number(value, "minimum", range.least);
        octo_json_number(value, "maximum", range.most);
        return;
    }
    octo_json_text(value, "pattern",
                   range.unit == UNIT_NS      ? TIME
                   : range.unit == UNIT_BYTES ? SIZE
                                              : PERCENT);
}

static const char *form_of(const struct key *key)
{
    if (key->form != NULL)
        return key->form;
    if (key->list != LIST_NONE)
        return key->list == LIST_PAIRS ? "pairs" : "texts";
    if (key->type == KEY_NUMBER)
        return key->range.unit == UNIT_COUNT ? "count"
               : key->range.unit == UNIT_NS  ? "time"
                                             : "text";
    return key->type == KEY_WORD ? key->words : key->type == KEY_SWITCH ? "switch" : "text";
}

static void value_put(struct octo_json *value, const struct key *key)
{
    if (key->read == tune_key_read)
        range_put(value, key->range);
    else
        form_put(value, form_of(key));
}

/* ---- Sections -------------------------------------------------------------------------------- */

/* Programs have a kind of fault whose name linked code has too. */
static bool is_repeated(key_lister *names, size_t number)
{
    size_t first = 0;

    while (strcmp(names(NULL, first), names(NULL, number)) != 0)
        first++;
    return first < number;
}

static void keys_put(struct octo_json *object, const struct key *section)
{
    struct octo_json properties = octo_json_open(object, "properties");
    const struct key *key;
    const char *name;

    for (size_t i = 0, rows = 0; (name = key_name_at(section->name, NULL, i, &key)) != NULL; i++) {
        rows += key != NULL;
        if (key == NULL && is_repeated(section->names, i - rows))
            continue;
        struct octo_json value = octo_json_open(&properties, name);
        if (section->names == faults_key_name && i < OCTO_FAULT_COUNT &&
            !swarm_has_rate((enum octo_fault)i))
            reference_put(&value, "switch");
        else
            value_put(&value, key != NULL ? key : section);
        octo_json_close(&value);
    }
    octo_json_close(&properties);
    if (!section->is_open) {
        octo_json_bool(object, "additionalProperties", false);
        return;
    }
    struct octo_json others = octo_json_open(object, "additionalProperties");
    value_put(&others, section);
    octo_json_close(&others);
}

static void section_put(struct octo_json *object, const struct key *section)
{
    octo_json_text(object, "type", section->type == KEY_STEPS ? "array" : "object");
    if (section->type == KEY_STEPS) {
        octo_json_format(object, "items", "{\"type\":\"string\"}");
    } else if (section->type == KEY_GROUPS) {
        struct octo_json group = octo_json_open(object, "additionalProperties");
        octo_json_format(&group, "type", "%s", section->form);
        keys_put(&group, section);
        octo_json_close(&group);
    } else {
        keys_put(object, section);
    }
}

/* Without actions, the keys of `faults` are only the kinds. */
static void kinds_put(struct octo_json *schema)
{
    static const char *const path[] = {"else", "properties", "faults", "propertyNames"};
    enum { DEPTH = sizeof path / sizeof path[0] };
    struct octo_json levels[DEPTH];
    const char *kind;

    octo_json_format(schema, "if", "{\"required\":[\"actions\"]}");
    for (size_t i = 0; i < DEPTH; i++)
        levels[i] = octo_json_open(i == 0 ? schema : &levels[i - 1], path[i]);
    struct octo_json kinds = octo_json_open_list(&levels[DEPTH - 1], "enum");
    for (size_t i = 0; (kind = faults_key_name(NULL, i)) != NULL; i++) {
        if (!is_repeated(faults_key_name, i))
            octo_json_text(&kinds, NULL, kind);
    }
    octo_json_close(&kinds);
    for (size_t i = DEPTH; i-- > 0;)
        octo_json_close(&levels[i]);
}

void scenario_schema_write(FILE *out)
{
    struct octo_json schema = octo_json_to(out);
    const struct key *key;

    octo_json_text(&schema, "$schema", "http://json-schema.org/draft-07/schema#");
    octo_json_text(&schema, "title", "A scenario of Octo " OCTO_VERSION);
    octo_json_text(&schema, "type", "object");
    struct octo_json properties = octo_json_open(&schema, "properties");
    for (size_t i = 0; key_name_at("", NULL, i, &key) != NULL; i++) {
        struct octo_json value = octo_json_open(&properties, key->name);
        (key->type >= KEY_SECTION ? section_put : value_put)(&value, key);
        octo_json_close(&value);
    }
    octo_json_close(&properties);
    octo_json_format(&schema, "patternProperties", "{\"^x-\":true}");
    octo_json_bool(&schema, "additionalProperties", false);
    kinds_put(&schema);
    struct octo_json defined = octo_json_open(&schema, "definitions");
    for (size_t i = 0; i < sizeof definitions / sizeof definitions[0]; i++)
        octo_json_format(&defined, definitions[i].name, "%s", definitions[i].schema);
    octo_json_close(&defined);
    octo_json_line(&schema);
}
