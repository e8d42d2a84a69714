#include "sim/scenario/schema.h"

#include "common/json/json.h"
#include "sim/scenario/accepted.h"
#include "sim/scenario/values.h"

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

/* The parser checks the values of these keys in code. Any other key without a table takes a text.
 * A form is the name of a definition, or words with commas between them. */
static const struct {
    const char *section, *keys, *form;
} forms[] = {
    {"", " unbounded ", "switch"},
    {"", " edition seeds crash-cycles ", "count"},
    {"", " mix ", "swarm, none, all, disk"},
    {"", " host ", "programs, kernel, server, any"},
    {"disk", " file-system ", OCTO_FS_PROFILE_NAMES},
    {"schedule", " rot-target ", "any, entry, marker, vote, snapshot"},
    {"workload", " overload distant-burst ", "switch"},
    {"consensus", " pre-vote check-quorum ", "switch"},
    {"programs",
     " duplicates preemption aim health-recovery client-copies power-losses disk-errors "
     "check-on-copy check-episodes ",
     "switch"},
    {"programs", " clients min-serving spares erase-budget stop-budget ", "count"},
    {"programs", " time recovery availability timeout settle test-limit ", "time"},
    {"programs", " test-user ", "root, octo"},
    {"programs", " after-error ", "reopens, continues"},
    {"programs", " conditions ", "fixed, varied"},
    {"programs", " hangs ", "warn, fail"},
    {"programs", " client-recovery ", "on, off, supervised"},
    {"roles", " serves faults job read-only init tty container ", "switch"},
    {"roles", " count spares erase-budget stop-budget ", "count"},
    {"actions", " timeout ", "time"},
    {"actions", " after ", "start, stop"},
};

static void reference_put(struct octo_json *value, const char *definition)
{
    octo_json_format(value, "$ref", "\"#/definitions/%s\"", definition);
}

static void form_put(struct octo_json *value, const char *form)
{
    if (strchr(form, ',') == NULL) {
        reference_put(value, form);
        return;
    }
    struct octo_json words = octo_json_open_list(value, "enum");
    for (size_t size; *(form += strspn(form, ", ")) != '\0'; form += size) {
        char word[ENTRY_KEY_BYTES];
        bool on = false;
        (void)snprintf(word, sizeof word, "%.*s", (int)(size = strcspn(form, ", ")), form);
        if (strcmp(word, "or") != 0)
            octo_json_text(&words, NULL, word);
        if (command_switch(word, &on))
            octo_json_bool(&words, NULL, on);
    }
    octo_json_close(&words);
}

static void words_put(struct octo_json *value, const char *const *word)
{
    struct octo_json words = octo_json_open_list(value, "enum");

    for (; *word != NULL; word++)
        octo_json_text(&words, NULL, *word);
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

static bool is_among(const char *key, const char *const *keys)
{
    while (*keys != NULL && strcmp(*keys, key) != 0)
        keys++;
    return *keys != NULL;
}

static const char *form_of(const char *section, const char *key)
{
    const bool has_lists = strcmp(section, "programs") == 0 || strcmp(section, "roles") == 0;
    char word[ENTRY_KEY_BYTES + 2];

    (void)snprintf(word, sizeof word, " %s ", key);
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        if (strcmp(forms[i].section, section) == 0 && strstr(forms[i].keys, word) != NULL)
            return forms[i].form;
    }
    if (strcmp(section, "oracles") == 0)
        return "switch";
    for (enum octo_fault fault = 0; strcmp(section, "faults") == 0; fault++) {
        if (fault == OCTO_FAULT_COUNT || strcmp(key, octo_fault_text(fault)) == 0)
            return fault == OCTO_FAULT_COUNT || swarm_has_rate(fault) ? "rate" : "switch";
    }
    if (has_lists && is_among(key, service_pair_keys))
        return "pairs";
    if (section[0] == '\0' && (strcmp(key, "nodes") == 0 || strcmp(key, "operations") == 0))
        return "texts";
    return is_among(key, scenario_list_keys) || (has_lists && is_among(key, service_list_keys))
               ? "texts"
               : "text";
}

static void key_put(struct octo_json *properties, const char *section, const char *key)
{
    struct octo_json value = octo_json_open(properties, key);
    struct value_range range;
    const char *const *words = NULL;

    for (enum programs_text text = 0; text < PROGRAMS_TEXT_COUNT; text++) {
        if (strcmp(section, "programs") == 0 && strcmp(key, programs_key(text)) == 0)
            words = workload_key_words(text);
    }
    if (words != NULL)
        words_put(&value, words);
    else if (scenario_key_range(section, key, &range))
        range_put(&value, range);
    else
        form_put(&value, form_of(section, key));
    octo_json_close(&value);
}

/* ---- Sections -------------------------------------------------------------------------------- */

/* The user chooses the keys of these sections, or some of them. */
static const struct {
    const char *section, *form;
} open_sections[] = {{"slow-links", "text"}, {"lossy-links", "text"}, {"engine", "text"},
                     {"require", "text"},    {"vary", "texts"},       {"faults", "rate"}};

static const char *key_at(const char *section, size_t number)
{
    if (strcmp(section, "roles") == 0)
        return role_key(number);
    return strcmp(section, "actions") == 0 ? action_keys[number]
                                           : scenario_key(section, NULL, number);
}

/* Programs have a kind of fault whose name linked code has too. */
static bool is_repeated(const char *section, size_t number)
{
    size_t first = 0;

    while (strcmp(key_at(section, first), key_at(section, number)) != 0)
        first++;
    return first < number;
}

static void keys_put(struct octo_json *object, const char *section)
{
    struct octo_json properties = octo_json_open(object, "properties");
    const char *key;

    for (size_t i = 0; (key = key_at(section, i)) != NULL; i++) {
        if (!is_repeated(section, i))
            key_put(&properties, section, key);
    }
    if (strcmp(section, "programs") == 0) /* The translation of a compose file removes this key. */
        key_put(&properties, section, "compose-ignore");
    octo_json_close(&properties);
    for (size_t i = 0; i < sizeof open_sections / sizeof open_sections[0]; i++) {
        if (strcmp(section, open_sections[i].section) != 0)
            continue;
        struct octo_json others = octo_json_open(object, "additionalProperties");
        reference_put(&others, open_sections[i].form);
        octo_json_close(&others);
        return;
    }
    octo_json_bool(object, "additionalProperties", false);
}

static void section_put(struct octo_json *properties, const char *section)
{
    struct octo_json object = octo_json_open(properties, section);
    const bool steps = strcmp(section, "steps") == 0, roles = strcmp(section, "roles") == 0;

    octo_json_text(&object, "type", steps ? "array" : "object");
    if (steps) {
        octo_json_format(&object, "items", "{\"type\":\"string\"}");
    } else if (roles || strcmp(section, "actions") == 0) {
        struct octo_json group = octo_json_open(&object, "additionalProperties");
        octo_json_format(&group, "type", "%s",
                         roles ? "\"object\"" : "[\"object\",\"string\",\"boolean\"]");
        keys_put(&group, section);
        octo_json_close(&group);
    } else {
        keys_put(&object, section);
    }
    octo_json_close(&object);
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
    for (size_t i = 0; (kind = key_at("faults", i)) != NULL; i++) {
        if (!is_repeated("faults", i))
            octo_json_text(&kinds, NULL, kind);
    }
    octo_json_close(&kinds);
    for (size_t i = DEPTH; i-- > 0;)
        octo_json_close(&levels[i]);
}

void scenario_schema_write(FILE *out)
{
    struct octo_json schema = octo_json_to(out);
    const char *key;

    octo_json_text(&schema, "$schema", "http://json-schema.org/draft-07/schema#");
    octo_json_text(&schema, "title", "A scenario of Octo " OCTO_VERSION);
    octo_json_text(&schema, "type", "object");
    struct octo_json properties = octo_json_open(&schema, "properties");
    for (size_t i = 0; (key = key_at("", i)) != NULL; i++) {
        if (is_among(key, scenario_sections))
            section_put(&properties, key);
        else
            key_put(&properties, "", key);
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
