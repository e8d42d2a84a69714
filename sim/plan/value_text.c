/* The named values of plan lines as text: docs/plans.md. */
#include "common/json/json.h"
#include "sim/plan/parse.h"

#define ENDPOINTS (OCTO_SIM_NODES_MAX + 1) /* 0 is the clients */

/* ---- Writing --------------------------------------------------------------------------------- */

void plan_duration_put(struct octo_text *text, uint64_t ns)
{
    uint64_t fraction = ns % OCTO_MS;
    int digits = 6;

    octo_text_add(text, "%" PRIu64, (uint64_t)(ns / OCTO_MS));
    for (; fraction != 0 && fraction % 10 == 0; fraction /= 10)
        digits--;
    if (fraction != 0)
        octo_text_add(text, ".%0*" PRIu64, digits, fraction);
    octo_text_add(text, "ms");
}

static void endpoints_put(struct octo_text *text, uint32_t set)
{
    const char *separator = "";

    for (uint32_t id = 0; id < ENDPOINTS; id++) {
        if ((set >> id & 1) == 0)
            continue;
        if (id == 0)
            octo_text_add(text, "clients");
        else
            octo_text_add(text, "%sn%u", separator, id);
        separator = "+";
    }
}

/* Each group consists of the endpoints that have lost the same links. */
static void links_put(struct octo_text *text, const struct octo_plan_line *line)
{
    uint16_t links[ENDPOINTS];
    const char *separator = "";

    plan_line_links(line, links);
    for (uint32_t first = 0; first < ENDPOINTS; first++) {
        const uint32_t to = links[first];
        uint32_t from = 0;
        bool both = true;
        if (to == 0)
            continue;
        for (uint32_t id = 0; id < ENDPOINTS; id++)
            from |= (uint32_t)(links[id] == to) << id;
        for (uint32_t id = 0; id < ENDPOINTS; id++)
            both = both && ((to >> id & 1) == 0 || (links[id] & from) == from);
        for (uint32_t id = 0; id < ENDPOINTS; id++) {
            if ((from >> id & 1) != 0)
                links[id] = 0;
            else if (both && (to >> id & 1) != 0)
                links[id] &= (uint16_t)~from;
        }
        octo_text_add(text, "%s", separator);
        endpoints_put(text, from);
        octo_text_add(text, both ? "/" : ">");
        endpoints_put(text, to);
        separator = ",";
    }
}

static void quoted_put(struct octo_text *text, struct plan_bytes bytes)
{
    octo_text_add(text, "\"");
    for (uint32_t i = 0; i < bytes.size;) {
        const uint8_t byte = bytes.bytes[i];
        char letter[5] = "";
        memcpy(letter, bytes.bytes + i, octo_min_u64(sizeof letter - 1, bytes.size - i));
        const uint32_t size = (uint32_t)octo_utf8_size(letter);
        if (byte < ' ' || byte == 0x7f || size == 0)
            octo_text_add(text, "\\x%02x", byte);
        else
            octo_text_add(text, byte == '"' || byte == '\\' ? "\\%.*s" : "%.*s", (int)size, letter);
        i += size == 0 ? 1 : size;
    }
    octo_text_add(text, "\"");
}

static void bytes_put(struct octo_text *text, struct plan_bytes bytes)
{
    uint32_t printable = 0;

    while (printable < bytes.size && bytes.bytes[printable] >= ' ' && bytes.bytes[printable] < 0x7f)
        printable++;
    if (printable == bytes.size) {
        quoted_put(text, bytes);
        return;
    }
    for (uint32_t i = 0; i < bytes.size; i++)
        octo_text_add(text, "%02x", bytes.bytes[i]);
}

const char *plan_quote(struct plan_bytes bytes, char quoted[PLAN_QUOTE_BYTES])
{
    struct octo_text text = {quoted, PLAN_QUOTE_BYTES, 0};

    bytes_put(&text, bytes);
    return quoted;
}

/* Returns word number `index` of a list, and its length. NULL: the list has fewer words. */
static const char *word_at(const char *words, uint64_t index, size_t *length)
{
    for (; words != NULL && index > 0; index--) {
        words = strchr(words, ' ');
        words = words == NULL ? NULL : words + 1;
    }
    *length = words == NULL ? 0 : strcspn(words, " ");
    return words;
}

static const char *const change_words[] = {[PLAN_CHANGE_TRUNCATE] = "truncate:",
                                           [PLAN_CHANGE_SET] = "set:",
                                           [PLAN_CHANGE_EXTEND] = "extend:"};

static void change_put(struct octo_text *text, uint64_t change)
{
    octo_text_add(text, "%s%u", change_words[plan_change_kind(change)], plan_change_number(change));
    if (plan_change_kind(change) == PLAN_CHANGE_SET)
        octo_text_add(text, ":%02x", (unsigned)(change & 0xff));
}

static void value_put(struct octo_text *text, const uint8_t *data,
                      const struct octo_plan_line *line, enum plan_value name)
{
    const uint64_t value = plan_line_value(line, name);
    const char *word;
    size_t length;

    switch (plan_value_info(name)->type) {
    case PLAN_TYPE_DURATION:
    case PLAN_TYPE_SHIFT:
        octo_text_add(text, "%s", (int64_t)value < 0 ? "-" : "");
        plan_duration_put(text, (int64_t)value < 0 ? -value : value);
        break;
    case PLAN_TYPE_NUMBER:
    case PLAN_TYPE_SIGNED:
        octo_text_add(text, "%" PRId64, (int64_t)value);
        break;
    case PLAN_TYPE_HEX:
        octo_text_add(text, "%" PRIx64, value);
        break;
    case PLAN_TYPE_FLAG:
        octo_text_add(text, "yes");
        break;
    case PLAN_TYPE_WORD:
        word = word_at(plan_form_of(line).words, value, &length);
        octo_assert(word != NULL);
        octo_text_add(text, "%.*s", (int)length, word);
        break;
    case PLAN_TYPE_NODE:
        octo_text_add(text, "n%" PRIu64, value);
        break;
    case PLAN_TYPE_NODES:
        endpoints_put(text, (uint32_t)value);
        break;
    case PLAN_TYPE_LINKS:
        links_put(text, line);
        break;
    case PLAN_TYPE_CHANGE:
        change_put(text, value);
        break;
    case PLAN_TYPE_BYTES:
        bytes_put(text, plan_line_bytes(data, line, name));
        break;
    case PLAN_TYPE_TEXT:
        quoted_put(text, plan_line_bytes(data, line, name));
        break;
    }
}

void plan_values_put(struct octo_text *text, const struct octo_plan *plan,
                     const struct octo_plan_line *line)
{
    for (enum plan_value name = VALUE_UNUSED + 1; name < VALUE_COUNT; name++) {
        const struct plan_value_info *info = plan_value_info(name);
        if (!plan_line_has(line, name) || info->name[0] == '\0' ||
            (plan == NULL && info->type >= PLAN_TYPE_BYTES))
            continue;
        octo_text_add(text, " %s=", info->name);
        value_put(text, plan == NULL ? NULL : plan->data, line, name);
    }
}

/* ---- Reading --------------------------------------------------------------------------------- */

bool plan_duration_parse(const char *text, uint64_t most, uint64_t *ns)
{
    static const struct {
        const char *name;
        uint64_t ns;
    } units[] = {{"ns", 1}, {"us", 1000}, {"ms", OCTO_MS}, {"s", OCTO_SECOND}};
    const char *unit = text + strspn(text, "0123456789.");
    uint64_t scale = 0;

    for (size_t i = 0; i < sizeof units / sizeof units[0]; i++)
        scale = strcmp(unit, units[i].name) == 0 ? units[i].ns : scale;
    if (scale == 0 || *text < '0' || *text > '9')
        return false;
    for (*ns = 0; text < unit && *text != '.'; text++) {
        *ns = *ns * 10 + (uint64_t)(*text - '0') * scale;
        if (*ns > most)
            return false;
    }
    for (text += text < unit; text < unit; text++) {
        scale /= 10;
        if (*text == '.' || (scale == 0 && *text != '0'))
            return false; /* finer than a nanosecond */
        *ns += (uint64_t)(*text - '0') * scale;
    }
    return *ns <= most;
}

const char *plan_node_parse(const char *text, octo_node_id *id)
{
    if (tolower((unsigned char)text[0]) != 'n' || text[1] < '1' || text[1] > '9')
        return NULL;
    *id = 0;
    for (text++; *text >= '0' && *text <= '9' && *id <= OCTO_SIM_NODES_MAX; text++)
        *id = 10 * *id + (octo_node_id)(*text - '0');
    return *id <= OCTO_SIM_NODES_MAX ? text : NULL;
}

/* Reads "n1+n3+clients". Returns the rest of the text, or NULL if it does not begin with a set. */
static const char *endpoints_parse(const char *text, uint32_t *set)
{
    for (*set = 0;; text++) {
        octo_node_id id = 0;
        text = strncmp(text, "clients", 7) == 0 ? text + 7 : plan_node_parse(text, &id);
        if (text == NULL)
            return NULL;
        *set |= 1u << id;
        if (*text != '+')
            return text;
    }
}

static bool links_parse(const char *text, struct octo_plan_line *line)
{
    uint16_t links[ENDPOINTS] = {0};

    for (;; text++) {
        uint32_t from, to;
        const char *sign = endpoints_parse(text, &from);
        text =
            sign != NULL && (*sign == '/' || *sign == '>') ? endpoints_parse(sign + 1, &to) : NULL;
        if (text == NULL || (from & to) != 0)
            return false;
        for (uint32_t id = 0; id < ENDPOINTS; id++) {
            links[id] |= (uint16_t)((from >> id & 1) != 0 ? to : 0);
            links[id] |= (uint16_t)(*sign == '/' && (to >> id & 1) != 0 ? from : 0);
        }
        if (*text != ',')
            break;
    }
    plan_line_set_links(line, links);
    return *text == '\0';
}

/* Returns the byte that two hexadecimal digits stand for, or -1. */
static int hex_byte(const char *text)
{
    if (!isxdigit((unsigned char)text[0]) || !isxdigit((unsigned char)text[1]))
        return -1;
    return (int)strtol((char[]){text[0], text[1], '\0'}, NULL, 16);
}

/* Decodes a quoted string, or hexadecimal digits if `hex` allows them, into `out`. */
static bool bytes_parse(const char *text, bool hex, struct octo_buffer *out)
{
    const bool quoted = *text == '"';

    if (!quoted && (!hex || *text == '\0'))
        return false;
    for (text += quoted; *text != (quoted ? '"' : '\0');) {
        int byte = *text == '\0' ? -1 : (uint8_t)*text;
        uint32_t length = 1;
        if (!quoted || strncmp(text, "\\x", 2) == 0) {
            length = quoted ? 4 : 2;
            byte = hex_byte(text + length - 2);
        } else if (*text == '\\') {
            length = 2;
            byte = text[1] == '"' || text[1] == '\\' ? text[1] : -1;
        }
        if (byte < 0 || out->size == out->capacity)
            return false;
        out->bytes[out->size++] = (uint8_t)byte;
        text += length;
    }
    return text[quoted] == '\0';
}

/* Reads "truncate:3", "set:0:ff" or "extend:8". */
static bool change_parse(const char *text, uint64_t most, uint64_t *change)
{
    for (enum plan_change kind = PLAN_CHANGE_TRUNCATE; kind <= PLAN_CHANGE_EXTEND; kind++) {
        const size_t length = strlen(change_words[kind]);
        char *end;
        if (strncmp(text, change_words[kind], length) != 0 || !isdigit((unsigned char)text[length]))
            continue;
        const uint64_t number = strtoull(text + length, &end, 10);
        const bool sets = kind == PLAN_CHANGE_SET;
        const int byte = !sets ? 0 : *end == ':' ? hex_byte(end + 1) : -1;
        *change = plan_change(kind, (uint32_t)number, (uint8_t)byte);
        return byte >= 0 && end[sets ? 3 : 0] == '\0' && number <= most && (sets || number > 0);
    }
    return false;
}

static bool scalar_parse(const char *text, const struct plan_value_info *info, const char *words,
                         uint64_t *value)
{
    const bool negative =
        *text == '-' && (info->type == PLAN_TYPE_SHIFT || info->type == PLAN_TYPE_SIGNED);
    uint32_t set = 0;
    size_t length;
    bool good = false;

    if (info->type == PLAN_TYPE_WORD) {
        const char *word;
        for (*value = 0; (word = word_at(words, *value, &length)) != NULL; ++*value) {
            if (strlen(text) == length && strncmp(text, word, length) == 0)
                return true;
        }
    } else if (info->type == PLAN_TYPE_NODE || info->type == PLAN_TYPE_NODES) {
        const char *rest = endpoints_parse(text, &set);
        good = rest != NULL && *rest == '\0' && (set & 1) == 0 &&
               (info->type == PLAN_TYPE_NODES || strchr(text, '+') == NULL);
        *value = good && info->type == PLAN_TYPE_NODE ? (uint64_t)__builtin_ctz(set) : set;
    } else if (info->type == PLAN_TYPE_CHANGE) {
        good = change_parse(text, info->most, value);
    } else if (info->type == PLAN_TYPE_FLAG) {
        *value = strcmp(text, "yes") == 0 || strcmp(text, "true") == 0;
        good = *value != 0 || strcmp(text, "no") == 0 || strcmp(text, "false") == 0;
    } else {
        good = info->type <= PLAN_TYPE_SHIFT
                   ? plan_duration_parse(text + negative, info->most, value)
                   : plan_number(text + negative, info->type == PLAN_TYPE_HEX ? 16 : 10, info->most,
                                 value);
        good = good && *value >= info->least;
        *value = good && negative ? -*value : *value;
    }
    return good;
}

static bool value_refuse(const char *text, const struct plan_value_info *info, const char *words,
                         char error[OCTO_PLAN_ERROR_BYTES])
{
    static const char *const wanted[] = {
        [PLAN_TYPE_DURATION] = "a duration such as 1.5ms,",
        [PLAN_TYPE_SHIFT] = "a duration such as -1.5ms,",
        [PLAN_TYPE_NUMBER] = "a whole number",
        [PLAN_TYPE_SIGNED] = "a whole number, with or without '-',",
        [PLAN_TYPE_HEX] = "up to 16 lowercase hexadecimal digits",
        [PLAN_TYPE_FLAG] = "yes or no",
        [PLAN_TYPE_WORD] = "one of: ",
        [PLAN_TYPE_NODE] = "a node, n1 to n15",
        [PLAN_TYPE_NODES] = "nodes such as n1+n3",
        [PLAN_TYPE_LINKS] = "links such as n1+n2/n3 or n1>n2,n1>clients",
        [PLAN_TYPE_CHANGE] = "truncate:SIZE, set:OFFSET:ff or extend:SIZE",
        [PLAN_TYPE_BYTES] = "pairs of hexadecimal digits or a string in double quotes",
        [PLAN_TYPE_TEXT] = "a string in double quotes",
    };
    char expected[160];
    struct octo_text out = {expected, sizeof expected, 0};

    octo_text_add(&out, "%s= needs %s", info->name, wanted[info->type]);
    if (info->type == PLAN_TYPE_WORD)
        octo_text_add(&out, "%s", words);
    else if (info->type <= PLAN_TYPE_SHIFT)
        octo_text_add(&out, " from %" PRIu64 "ns to %" PRIu64 "s", info->least,
                      (uint64_t)(info->most / OCTO_SECOND));
    else if (info->type <= PLAN_TYPE_SIGNED)
        octo_text_add(&out, " from %" PRIu64 " to %" PRIu64, info->least, info->most);
    else if (info->type >= PLAN_TYPE_BYTES)
        octo_text_add(&out, ", up to %" PRIu64 " bytes", info->most);
    return plan_refuse(error, text, expected);
}

enum plan_value plan_value_named(const char *name)
{
    for (enum plan_value value = VALUE_UNUSED + 1; value < VALUE_COUNT && *name != '\0'; value++) {
        if (strcmp(name, plan_value_info(value)->name) == 0)
            return value;
    }
    return VALUE_UNUSED;
}

bool plan_value_parse(enum plan_value name, const char *text, struct octo_plan *plan,
                      struct octo_plan_line *line, char error[OCTO_PLAN_ERROR_BYTES])
{
    const struct plan_value_info *info = plan_value_info(name);
    const char *words = plan_form_of(line).words;
    uint8_t bytes[PLAN_TEXT_BYTES];
    uint64_t value = 0;

    if (info->type == PLAN_TYPE_LINKS)
        return links_parse(text, line) || value_refuse(text, info, words, error);
    if (info->type >= PLAN_TYPE_BYTES) {
        struct octo_buffer out = {.bytes = bytes, .capacity = (uint32_t)info->most};
        if (!bytes_parse(text, info->type == PLAN_TYPE_BYTES, &out))
            return value_refuse(text, info, words, error);
        if (plan == NULL)
            return plan_refuse(error, text,
                               "commands and results can only be read in a whole plan");
        return plan_line_set_bytes(plan, line, name, bytes, out.size) ||
               plan_refuse(error, text, "expected less data: memory is exhausted");
    }
    if (!scalar_parse(text, info, words, &value))
        return value_refuse(text, info, words, error);
    if (info->type == PLAN_TYPE_FLAG && value == 0)
        plan_line_unset(line, name);
    else
        plan_line_set(line, name, value);
    return true;
}
