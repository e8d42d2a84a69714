/* This reads the member "config" of an image's configuration. A null is like a missing member. */
#include "kernel/kernel.h"
#include "sim/programs/inputs/images/image.h"

#include <stdlib.h>

static json_t *member_of(const json_t *object, const char *key, json_type type, char *error)
{
    json_t *const value = json_object_get(object, key);

    if (value != NULL && json_typeof(value) == type)
        return value;
    if (value != NULL && !json_is_null(value))
        (void)image_fail(error, "'%s' in its configuration has the wrong type", key);
    return NULL;
}

static const char *text_of(const json_t *object, const char *key, char *error)
{
    const char *const text = json_string_value(member_of(object, key, JSON_STRING, error));

    return text != NULL && text[0] != '\0' ? text : NULL;
}

static uint64_t number_of(const json_t *object, const char *key, char *error)
{
    const json_int_t number = json_integer_value(member_of(object, key, JSON_INTEGER, error));

    return number > 0 ? (uint64_t)number : 0;
}

static const char **list_of(const json_t *object, const char *key, char *error)
{
    const json_t *const array = member_of(object, key, JSON_ARRAY, error);
    const char **const list = calloc(json_array_size(array) + 1, sizeof *list);

    octo_assert(list != NULL);
    for (size_t i = 0; i < json_array_size(array); i++) {
        if ((list[i] = json_string_value(json_array_get(array, i))) == NULL)
            (void)image_fail(error, "'%s' in its configuration is no list of texts", key);
    }
    return list;
}

static const char **keys_of(const json_t *object, const char *key, char *error)
{
    json_t *const set = member_of(object, key, JSON_OBJECT, error);
    const char **const list = calloc(json_object_size(set) + 1, sizeof *list);
    size_t count = 0;

    octo_assert(list != NULL);
    for (void *at = json_object_iter(set); at != NULL; at = json_object_iter_next(set, at))
        list[count++] = json_object_iter_key(at);
    if (count > IMAGE_VOLUMES_MAX)
        (void)image_fail(error, "it has more than %u volumes", IMAGE_VOLUMES_MAX);
    return list;
}

bool config_read(const json_t *json, struct image_config *config, char error[IMAGE_ERROR_BYTES])
{
    const json_t *const own = member_of(json, "config", JSON_OBJECT, error);
    const json_t *const health = member_of(own, "Healthcheck", JSON_OBJECT, error);

    config->entry_point = list_of(own, "Entrypoint", error);
    config->command = list_of(own, "Cmd", error);
    config->environment = list_of(own, "Env", error);
    config->volumes = keys_of(own, "Volumes", error);
    config->user = text_of(own, "User", error);
    config->folder = text_of(own, "WorkingDir", error);
    config->stop_signal = text_of(own, "StopSignal", error);
    config->health_test = list_of(health, "Test", error);
    config->health_interval_ns = number_of(health, "Interval", error);
    config->health_timeout_ns = number_of(health, "Timeout", error);
    config->health_start_period_ns = number_of(health, "StartPeriod", error);
    config->health_retries = number_of(health, "Retries", error);
    return error[0] == '\0';
}

void config_release(struct image_config *config)
{
    free(config->entry_point);
    free(config->command);
    free(config->environment);
    free(config->volumes);
    free(config->health_test);
}
