#include "sim/programs/logs/sdk_lines.h"

#include "common/json/json.h"
#include "kernel/kernel.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#define ASSERT_KEY   "antithesis_assert"
#define SETUP_KEY    "antithesis_setup"
#define OBJECT_BYTES 65536u /* of an object without its details */
#define RETRIES      8u     /* after broken objects in one line */
#define HASH_BYTES   sizeof " [01234567]"
#define BLANKS       " \t\r"

struct span {
    const char *at;
    size_t size;
};

/* ---- Preparing an object for the parser ------------------------------------------------------ */

/* Returns the end of the string, object or list at `at`, or of a bare word. NULL: it has none. */
static const char *value_end(const char *at, const char *end)
{
    size_t depth = 0;
    bool quoted = false;

    if (*at != '"' && *at != '{' && *at != '[')
        return at + strcspn(at, ",}]");
    for (; at < end; at++) {
        if (quoted && *at == '\\' && at + 1 < end)
            at++;
        else if (*at == '"')
            quoted = !quoted;
        else if (!quoted && (*at == '{' || *at == '['))
            depth++;
        else if (!quoted && (*at == '}' || *at == ']'))
            depth--;
        if (!quoted && depth == 0)
            return at + 1;
    }
    return NULL;
}

/* Says whether `at` has the escape of a UTF-16 surrogate whose second digit is among `digits`. */
static bool is_surrogate(const char *at, const char *digits)
{
    return at[0] == '\\' && at[1] == 'u' && (at[2] == 'd' || at[2] == 'D') && at[3] != '\0' &&
           strchr(digits, at[3]) != NULL && strspn(at + 4, "0123456789abcdefABCDEF") >= 2;
}

/* Copies a string. Bytes that are no UTF-8, and lone surrogates, become '?'. */
static char *string_copy(char *out, const char *at, const char *end)
{
    while (at < end) {
        size_t size = *at == '\\' && (at[1] == '\\' || at[1] == '"') ? 2 : octo_utf8_size(at);
        bool valid = size > 0 && (unsigned char)*at >= ' ';
        if (is_surrogate(at, "89abAB") && is_surrogate(at + 6, "cdefCDEF")) {
            size = 12;
        } else if (is_surrogate(at, "89abcdefABCDEF")) {
            size = 6;
            valid = false;
        }
        out = mempcpy(out, valid ? at : "?", valid ? size : 1);
        at += size > 0 ? size : 1;
    }
    return out;
}

/* Copies an object without the value of `details`, and returns the size, or 0 if it is too large or
 * broken. That value comes from the program, and often is no valid JSON: it may have NaN, huge
 * numbers or any depth. This must not hide a false assertion. */
static size_t object_copy(char out[OBJECT_BYTES], const char *at, const char *end,
                          struct span *details)
{
    char *to = out;

    while (at < end) {
        const char *next = *at == '"' ? value_end(at, end) : at + 1;
        if (next == NULL || (size_t)(next - at) + 2 > OBJECT_BYTES - (size_t)(to - out))
            return 0;
        const bool is_details =
            strncmp(at, "\"details\"", 9) == 0 && next[strspn(next, BLANKS)] == ':';
        to = *at == '"' ? string_copy(to, at, next) : mempcpy(to, at, 1);
        if (is_details) {
            details->at = next + strspn(next, BLANKS ":");
            if ((next = value_end(details->at, end)) == NULL)
                return 0;
            details->size = (size_t)(next - details->at);
            to = mempcpy(to, ":0", 2);
        }
        at = next;
    }
    return (size_t)(to - out);
}

/* ---- Texts ----------------------------------------------------------------------------------- */

/* Appends whole characters to a string of at most `bytes`. Control characters and those of `banned`
 * become spaces. It returns false if it has changed or left out anything. */
static bool text_append(char *out, size_t bytes, struct span text, const char *banned)
{
    size_t used = strlen(out);
    bool exact = true;

    for (size_t i = 0, size; i < text.size; i += size) {
        const char *const at = text.at + i;
        const bool plain = (size = octo_utf8_size(at)) > 0 && (unsigned char)*at >= ' ' &&
                           *at != 0x7f && !(*at == '\xc2' && (unsigned char)at[1] < 0xa0) &&
                           strchr(banned, *at) == NULL;
        size = plain ? size : 1;
        if (used + size >= bytes)
            return false;
        memcpy(out + used, plain ? at : " ", size);
        out[used += size] = '\0';
        exact &= plain;
    }
    return exact;
}

static void name_make(char *out, size_t bytes, struct span id, const char *banned)
{
    if (text_append(out, bytes - HASH_BYTES, id, banned) && id.size > 0 &&
        id.at[id.size - 1] != ' ')
        return;
    (void)snprintf(out + strlen(out), HASH_BYTES, " [%08x]",
                   (uint32_t)octo_hash(id.at, id.size, 0));
}

static struct span text_of(const json_t *object, const char *key)
{
    const json_t *const value = json_object_get(object, key);

    return json_is_string(value)
               ? (struct span){json_string_value(value), json_string_length(value)}
               : (struct span){"", 0};
}

static void context_add(struct sdk_record *record, const char *before, struct span text)
{
    if (text.size == 0)
        return;
    (void)text_append(record->context, sizeof record->context,
                      (struct span){before, strlen(before)}, "");
    (void)text_append(record->context, sizeof record->context, text, "");
}

static void context_make(struct sdk_record *record, const json_t *body, struct span details)
{
    const json_t *const location = json_object_get(body, "location");
    const json_int_t line = json_integer_value(json_object_get(location, "begin_line"));
    const struct span file = text_of(location, "file"), message = text_of(body, "message");
    const struct span id = text_of(body, "id");
    char number[24];

    context_add(record, " at ", file);
    if (file.size > 0 && line > 0)
        context_add(record, ":",
                    (struct span){number, (size_t)snprintf(number, sizeof number, "%lld", line)});
    if (id.size > 0 && strcmp(id.at, message.at) != 0)
        context_add(record, ": ", message);
    if (strncmp(details.at, "null", 4) != 0 && strncmp(details.at, "{}", 2) != 0)
        context_add(record, ": ", details);
}

/* ---- Objects --------------------------------------------------------------------------------- */

/* Leaves *flag alone if the key is missing, and returns false if it is not a boolean. */
static bool flag_read(const json_t *body, const char *key, bool *flag)
{
    const json_t *const value = json_object_get(body, key);

    if (value != NULL)
        *flag = json_is_true(value);
    return value == NULL || json_is_boolean(value);
}

static bool assertion_read(const json_t *body, struct span details, struct sdk_record *record)
{
    const char *const type = text_of(body, "assert_type").at;
    const char *const key =
        text_of(body, "id").size > 0 || !json_is_string(json_object_get(body, "message"))
            ? "id"
            : "message";

    record->hit = record->must_hit = true;
    if (!json_is_string(json_object_get(body, key)) || !flag_read(body, "hit", &record->hit) ||
        !flag_read(body, "must_hit", &record->must_hit) ||
        !flag_read(body, "condition", &record->condition))
        return false;
    if (strcmp(type, "reachability") == 0)
        record->kind = record->must_hit ? SDK_REACHABLE : SDK_UNREACHABLE;
    else if (record->hit && json_object_get(body, "condition") == NULL)
        return false;
    else if (strcmp(type, "always") == 0)
        record->kind = SDK_ALWAYS;
    else if (strcmp(type, "sometimes") == 0)
        record->kind = SDK_SOMETIMES;
    name_make(record->name, sizeof record->name, text_of(body, key), "");
    name_make(record->short_name, sizeof record->short_name, text_of(body, key), ";\"\\");
    context_make(record, body, details);
    return record->kind != 0;
}

/* Returns false if the object is broken. Otherwise record->kind is 0 if it is of another kind. */
static bool object_read(const char *at, const char *end, struct sdk_record *record)
{
    static char copy[OBJECT_BYTES];
    struct span details = {"", 0};
    const size_t size = object_copy(copy, at, end, &details);
    json_t *const object = json_loadb(copy, size, JSON_ALLOW_NUL, NULL);
    const json_t *const body = json_object_get(object, ASSERT_KEY);
    const bool read = object != NULL && (body == NULL || assertion_read(body, details, record));

    if (body == NULL && json_object_get(object, SETUP_KEY) != NULL)
        record->kind = SDK_SETUP;
    json_decref(object);
    return read;
}

/* Returns the first key of a setup or an assertion, or NULL. */
static const char *key_find(const char *at, const char *end)
{
    static const char prefix[] = "\"antithesis_";

    for (; (at = memmem(at, (size_t)(end - at), prefix, sizeof prefix - 1)) != NULL; at++) {
        if (strncmp(at + 1, ASSERT_KEY "\"", sizeof ASSERT_KEY) == 0 ||
            strncmp(at + 1, SETUP_KEY "\"", sizeof SETUP_KEY) == 0)
            return at;
    }
    return NULL;
}

bool sdk_line_read(const char *text, size_t size,
                   void (*take)(void *context, const struct sdk_record *record), void *context)
{
    const char *const end = text + size;
    bool read = true;
    uint32_t broken = 0;

    for (const char *key; broken <= RETRIES && (key = key_find(text, end)) != NULL;) {
        /* After a broken object, the next one begins with its key. */
        const char *const start = (broken == 0 ? memchr : memrchr)(text, '{', (size_t)(key - text));
        const char *const stop = start != NULL ? value_end(start, end) : NULL;
        struct sdk_record record = {.kind = 0};
        read = stop != NULL && object_read(start, stop, &record);
        if (read && record.kind != 0)
            take(context, &record);
        if (read)
            text = stop;
        else if (broken++ > 0)
            text = key + 1;
    }
    return read && broken <= RETRIES;
}
