/* This translates the volumes, secrets and configs of a service. */
#include "sim/programs/compose/keys.h"

#include <stdlib.h>
#include <string.h>

#define TMPFS_MODE  01777u
#define INLINE_MODE 0444u

static bool is_within(const char *path, const char *folder)
{
    return strncmp(path, folder, strlen(folder)) == 0 && strchr("/", path[strlen(folder)]) != NULL;
}

static bool binds_above_scenario(const struct translation *translation)
{
    const char *name;
    json_t *service;

    json_object_foreach (json_object_get(translation->project, "services"), name, service) {
        const json_t *const volumes = json_object_get(service, "volumes");
        for (size_t i = 0; i < json_array_size(volumes); i++) {
            const char *const source = text_at(json_array_get(volumes, i), "source");
            if (source[0] == '/' && is_within(translation->folder, source) &&
                strcmp(translation->folder, source) != 0)
                return true;
        }
    }
    return false;
}

/* A path in the scenario's folder becomes relative, so that every checkout has the same roles. If
 * another mount contains that folder, only the absolute path shows that they are nested.
 * `rest` is the target with its options. */
static void bind_add(const struct key *key, const char *path, const char *rest)
{
    const char *const file = entry_text(key->translation->key), *const slash = strrchr(file, '/');
    const char *const folder = key->translation->folder, *const suffix = strrchr(path, '.');

    if (is_waived(key->translation, path))
        return;
    if ((is_within(path, "/dev") && strcmp(path, "/dev/null") != 0) || is_within(path, "/proc") ||
        is_within(path, "/sys") || (suffix != NULL && strcmp(suffix, ".sock") == 0) ||
        path[0] == '~')
        key_unsupported(key->translation, key->service, path);
    else if (path[0] != '/')
        role_append(key->role, "volumes",
                    json_sprintf("%s%.*s%s:%s", file[0] == '/' ? "" : "./",
                                 slash != NULL ? (int)(slash + 1 - file) : 0, file,
                                 path + (strncmp(path, "./", 2) == 0 ? 2 : 0), rest));
    else if (is_within(path, folder) && !binds_above_scenario(key->translation))
        role_append(key->role, "volumes", json_sprintf(".%s:%s", path + strlen(folder), rest));
    else
        role_append(key->role, "volumes", json_sprintf("%s:%s", path, rest));
}

/* Volumes with the same `name` are one, and get the key of the first. */
static void named_add(const struct key *key, const char *name, const char *rest)
{
    json_t *const volumes = json_object_get(key->translation->project, "volumes");
    json_t *const volume = json_object_get(volumes, name), *other;
    const char *other_name;

    parts_check(key, volume,
                strcmp(text_at(volume, "driver"), "local") == 0 ? " name labels driver "
                                                                : " name labels ",
                "");
    json_object_foreach (volumes, other_name, other) {
        if (json_equal(json_object_get(volume, "name"), json_object_get(other, "name"))) {
            name = other_name;
            break;
        }
    }
    role_append(key->role, "volumes", json_sprintf("%s%s%s", name, *name != '\0' ? ":" : "", rest));
}

/* Compose prints a mode as a number or as an octal text. */
static unsigned mode_at(const struct key *key, const json_t *object, unsigned usual)
{
    const json_t *const mode = json_object_get(object, "mode");
    const char *const text = json_string_value(mode);

    if (mode == NULL || part_is_waived(key, "mode"))
        return usual;
    return (unsigned)(text != NULL ? strtoll(text + strspn(text, "0o"), NULL, 8)
                                   : json_integer_value(mode)) &
           07777;
}

/* `object` may have a mode, a uid and a gid. */
static void permission_add(const struct key *key, const char *path, const json_t *object,
                           unsigned usual)
{
    const char *const user = part_is_waived(key, "uid") ? "" : text_at(object, "uid");
    const char *const group = part_is_waived(key, "gid") ? "" : text_at(object, "gid");

    role_append(key->role, "permissions",
                json_sprintf("%s=%04o %s:%s", path, mode_at(key, object, usual),
                             *user != '\0' ? user : "0", *group != '\0' ? group : "0"));
}

static void short_volume_translate(const struct key *key)
{
    const char *const text = json_string_value(key->value), *const colon = strstr(text, ":/");
    char *const source = strndup(text, colon != NULL ? (size_t)(colon - text) : 0);
    const char *const rest = colon != NULL ? colon + 1 : text;

    octo_assert(source != NULL);
    if (strspn(source, "./~") > 0)
        bind_add(key, source, rest);
    else
        named_add(key, source, rest);
    free(source);
}

void volume_translate(const struct key *key)
{
    if (json_is_string(key->value)) {
        short_volume_translate(key);
        return;
    }
    const char *const type = text_at(key->value, "type"), *const source =
                                                              text_at(key->value, "source");
    json_t *const options = json_object_get(key->value, type);
    json_t *const rest =
        json_sprintf("%s:%s%s", text_at(key->value, "target"),
                     json_is_true(json_object_get(key->value, "read_only")) ? "ro" : "rw",
                     json_is_true(json_object_get(options, "nocopy")) ? ",nocopy" : "");

    octo_assert(rest != NULL);
    parts_check(key, key->value, " type source target read_only consistency bind volume tmpfs ",
                "");
    parts_check(key, options, " nocopy labels create_host_path selinux propagation mode ",
                " size ");
    if (strcmp(type, "bind") == 0)
        bind_add(key, source, json_string_value(rest));
    else if (strcmp(type, "volume") == 0)
        named_add(key, source, json_string_value(rest));
    else if (strcmp(type, "tmpfs") == 0)
        role_append(key->role, "tmpfs", json_incref(rest));
    else
        part_refuse(key, "type");
    if (strcmp(type, "tmpfs") == 0 && json_object_get(options, "mode") != NULL)
        permission_add(key, text_at(key->value, "target"), options, TMPFS_MODE);
    json_decref(rest);
}

void tmpfs_translate(const struct key *key)
{
    char *const text = strdup(json_string_value(key->value)), *rest = text;
    json_t *const access = json_object();

    octo_assert(text != NULL);
    role_append(key->role, "tmpfs", json_string(strsep(&rest, ":")));
    for (char *value; (value = strsep(&rest, ",")) != NULL;) {
        const char *const option = strsep(&value, "=");
        if (value != NULL && is_among(option, " mode uid gid "))
            role_set(access, option, json_string(value));
        else if (is_among(option, " size nr_inodes noexec nosuid "))
            part_ignore(key, option);
        else if (!is_among(option, " rw exec suid nodev "))
            part_refuse(key, option);
    }
    if (json_object_size(access) > 0)
        permission_add(key, text, access, TMPFS_MODE);
    json_decref(access);
    free(text);
}

/* As in Compose, one from a file is a bind mount, on which its owner and mode have no effect. Any
 * other is copied into the container. */
void file_translate(const struct key *key)
{
    const char *const name =
        json_is_string(key->value) ? json_string_value(key->value) : text_at(key->value, "source");
    const char *const target =
        *text_at(key->value, "target") != '\0' ? text_at(key->value, "target") : name;
    json_t *const definition =
        json_object_get(json_object_get(key->translation->project, key->name), name);
    const char *const content = json_string_value(json_object_get(definition, "content"));
    const char *const source =
        json_object_get(definition, "environment") != NULL ? "environment" : "content";
    json_t *const path = json_sprintf("%s%s", target[0] == '/' ? "" : key->target, target);
    json_t *const rest = json_sprintf("%s:ro", json_string_value(path));

    octo_assert(path != NULL && rest != NULL);
    parts_check(key, definition, " name file labels content environment ", "");
    if (definition == NULL || (content != NULL && strchr(target, '=') != NULL)) {
        part_refuse(key, name);
    } else if (*text_at(definition, "file") != '\0') {
        bind_add(key, text_at(definition, "file"), json_string_value(rest));
    } else if (content != NULL && !part_is_waived(key, source)) {
        role_append(key->role, "files", json_sprintf("%s=%s", json_string_value(path), content));
        permission_add(key, json_string_value(path), key->value, INLINE_MODE);
    } else if (*text_at(definition, "environment") != '\0' && !part_is_waived(key, source)) {
        role_set(key->translation->unset, text_at(definition, "environment"), json_null());
    }
    json_decref(path);
    json_decref(rest);
}
