#include "sim/scenario/environment.h"

#include "sim/scenario/programs.h"

#include <string.h>

#define DIGITS       "0123456789"
#define NAME_LETTERS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz_" DIGITS

size_t environment_name_size(const char *text)
{
    return strspn(text, DIGITS) > 0 ? 0 : strspn(text, NAME_LETTERS);
}

static bool names_match(const char *a, const char *b)
{
    const size_t size = environment_name_size(a);

    return size == environment_name_size(b) && memcmp(a, b, size) == 0;
}

bool environment_is_reserved(const char *text)
{
    return strncmp(text, "OCTO_", 5) == 0 || names_match(text, PROGRAMS_SDK_FILE_VARIABLE) ||
           names_match(text, PROGRAMS_SDK_FOLDER_VARIABLE);
}

static bool setting_is_valid(const char *setting)
{
    const size_t name_size = environment_name_size(setting);

    for (const char *at = setting; *at != '\0'; at++) {
        if ((unsigned char)*at < ' ' || *at == 0x7f)
            return false;
    }
    return name_size > 0 && setting[name_size] == '=' && !environment_is_reserved(setting) &&
           strlen(setting) < VARY_SETTING_BYTES;
}

/* Returns the count if the variable is not set. */
static uint32_t variable_find(const struct environment *environment, const char *setting)
{
    uint32_t at = 0;

    while (at < environment->count && !names_match(environment->settings[at], setting))
        at++;
    return at;
}

bool environment_set(struct environment *environment, const char *setting)
{
    const uint32_t at = variable_find(environment, setting);

    if (at == ENVIRONMENT_MAX || !setting_is_valid(setting))
        return false;
    memcpy(environment->settings[at], setting, strlen(setting) + 1);
    environment->count += at == environment->count;
    return true;
}

bool environment_inherit(struct environment *environment, const char *setting)
{
    if (variable_find(environment, setting) < environment->given)
        return setting_is_valid(setting);
    return environment_set(environment, setting);
}
