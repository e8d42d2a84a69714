/* Which values of variables may be secrets. A mask in the wrong place hides evidence, and makes a
 * signature depend on the computer, so words, numbers and paths never count. */
#include "sim/base/host_memory.h"
#include "sim/base/texts.h"
#include "sim/scenario/masks.h"
#include "sim/scenario/programs.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>

#define LOWER  "abcdefghijklmnopqrstuvwxyz"
#define UPPER  "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define DIGITS "0123456789"

constexpr size_t SECRET_LEAST = 6;   /* A shorter value may be in any text by chance. */
constexpr size_t ORDINARY_MOST = 15; /* bytes of a word or a number */
constexpr size_t RANDOM_LEAST = 12;

struct finder {
    secret_taker *take;
    void *context;
    bool has_found;
};

static bool name_is_of_secret(const char *name)
{
    static const char says[] = "@(*@(TOKEN|SECRET|PASSW|PASSPHRASE|CREDENTIAL)*|"
                               "*@(KEY|PASS)?(S)?([-_]*)|"
                               "?(*[-_])@(PW|PWD|PAT|AUTH|AUTHORIZATION|COOKIE|SALT)?([-_]*))";
    static const char only_about[] =
        "*[-_]@(FILE|PATH|DIR|URL|URI|HOST|ENDPOINT|MODE|METHOD|TYPE|NAME|USER|PREFIX|TTL)";

    return fnmatch(says, name, FNM_EXTMATCH | FNM_CASEFOLD) == 0 &&
           fnmatch(only_about, name, FNM_EXTMATCH | FNM_CASEFOLD) != 0;
}

/* Names and versions, such as TestSha256Sum and manylinux2014, have few digits, in one place. */
static bool looks_random(const char *text)
{
    if (strlen(text) < RANDOM_LEAST)
        return false;
    for (size_t size; *(text += strcspn(text, LOWER UPPER DIGITS)) != '\0'; text += size) {
        size_t digits = 0, numbers = 0;
        size = strspn(text, LOWER UPPER DIGITS);
        for (size_t i = 0; i < size; i++) {
            digits += isdigit((unsigned char)text[i]) != 0;
            numbers += isdigit((unsigned char)text[i]) && !isdigit((unsigned char)text[i + 1]);
        }
        if (digits < size && ((size >= 8 && numbers >= 3) || (size >= 16 && digits >= 4) ||
                              (size >= 20 && numbers >= 2)))
            return true;
    }
    return false;
}

/* A key in Base64 may begin with a slash. */
static bool is_path(const char *text)
{
    const size_t size = strlen(text);
    size_t capitals = 0;

    for (size_t i = 0; i < size; i++)
        capitals += isupper((unsigned char)text[i]) != 0;
    return fnmatch("?(.|..|~)/*", text, FNM_EXTMATCH) == 0 &&
           (size < 20 || 4 * capitals < size || strspn(text, LOWER UPPER DIGITS "/+=") < size);
}

static bool is_ordinary(const char *text)
{
    const size_t size = strlen(text);

    return size < SECRET_LEAST || is_path(text) ||
           (size <= ORDINARY_MOST &&
            (strspn(text, DIGITS ".-") == size || strspn(text, UPPER) == size ||
             (isalpha((unsigned char)text[0]) && 1 + strspn(text + 1, LOWER) == size)));
}

static void secret_add(struct finder *finder, const char *secret)
{
    if (is_ordinary(secret))
        return;
    finder->has_found = true;
    if (finder->take != nullptr)
        finder->take(finder->context, secret, strlen(secret));
}

size_t url_password(const char *at, size_t size, size_t *offset)
{
    size_t colon = 0, end = 0;

    if (size < 3 || memcmp(at, "://", 3) != 0)
        return 0;
    for (size_t i = 3; i < size && strchr("/ \t\r\n\"", at[i]) == nullptr; i++) {
        colon = colon == 0 && at[i] == ':' ? i : colon;
        end = at[i] == '@' ? i : end;
    }
    *offset = colon + 1;
    return colon != 0 && end > colon ? end - *offset : 0;
}

/* A word may be a URL, or NAME=VALUE as in a query or a connection string. */
static void word_examine(struct finder *finder, char *word)
{
    char *const scheme = strstr(word, "://"), *const equals = strchr(word, '=');
    size_t offset = 0;
    const size_t size = scheme != nullptr ? url_password(scheme, strlen(scheme), &offset) : 0;

    if (size > 0) {
        scheme[offset + size] = '\0';
        finder->has_found = true;
        secret_add(finder, scheme + offset);
    } else if (equals != nullptr && equals[strspn(equals, "=")] != '\0') {
        *equals = '\0';
        if (name_is_of_secret(word) || looks_random(equals + 1))
            secret_add(finder, equals + 1);
    } else if (scheme != nullptr) {
        for (char *rest = scheme + 3; rest != nullptr;) {
            const char *const part = strsep(&rest, "/@.:");
            if (looks_random(part))
                secret_add(finder, part);
        }
    } else if (looks_random(word)) {
        secret_add(finder, word);
    }
}

/* Programs are read line by line, so each line of a value is a secret of its own. */
static void value_examine(struct finder *finder, char *value, bool is_secret)
{
    while (value != nullptr) {
        char *line = strsep(&value, "\r\n");
        if (is_secret && !begins_with(line, "-----"))
            secret_add(finder, line);
        for (line = is_path(line) ? nullptr : line; line != nullptr;)
            word_examine(finder, strsep(&line, " \t\"',;&?"));
    }
}

bool setting_secrets(const char *setting, secret_taker *take, void *context)
{
    struct finder finder = {take, context, false};
    char *const copy = text_copy(setting), *value = copy;
    const char *const name = strsep(&value, "=");

    value_examine(&finder, value, name_is_of_secret(name));
    free(copy);
    return finder.has_found;
}

/* No program gets a variable with this prefix. */
#define KEPT_NAME "OCTO_ENV_%.*s"

void secret_keep(const char *setting)
{
    const size_t size = environment_name_size(setting);
    char kept[sizeof KEPT_NAME + VARY_SETTING_BYTES];

    (void)snprintf(kept, sizeof kept, KEPT_NAME, (int)size, setting);
    if (setting_secrets(setting, nullptr, nullptr))
        host_memory_require(setenv(kept, setting + size + 1, 1) == 0);
}

const char *secret_value(const char *name)
{
    char kept[sizeof KEPT_NAME + VARY_SETTING_BYTES];

    (void)snprintf(kept, sizeof kept, KEPT_NAME, (int)VARY_SETTING_BYTES, name);
    const char *const value = getenv(kept);
    return value != nullptr ? value : getenv(name);
}

const char *stated_secrets(const struct programs *programs, secret_taker *take, void *context)
{
    const char *first = nullptr;

    for (uint32_t i = 0; i < programs->environment.count; i++) {
        if (setting_secrets(programs->environment.settings[i], take, context) && first == nullptr)
            first = programs->environment.settings[i];
    }
    for (uint32_t i = 0; i < programs->cluster.role_count; i++) {
        const struct service *const service = &programs->cluster.roles[i].service;
        for (char **item = service->environment; item != nullptr && *item != nullptr; item++) {
            if (setting_secrets(*item, take, context) && first == nullptr)
                first = *item;
        }
        for (char **item = service->files; item != nullptr && *item != nullptr; item++) {
            if (begins_with(*item, "/run/secrets/") && setting_secrets(*item, take, context) &&
                first == nullptr)
                first = *item;
        }
    }
    return first;
}
