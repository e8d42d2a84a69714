/* This translates the keys of one service. The reader of roles checks the values that result. */
#include "sim/programs/compose/compose.h"
#include "sim/scenario/values.h"

#include <inttypes.h>
#include <stdlib.h>

#define LIMIT_LEAST 16384 /* A lower resource limit is meant to be felt. */

/* A key that is being translated. */
struct key {
    struct translation *translation;
    const char *service;
    json_t *role;
    const char *name, *target; /* in the compose file, and in the role */
    json_t *value;
};

void role_set(json_t *role, const char *key, json_t *value)
{
    /* Only a path of the host can be invalid UTF-8. The reader refuses the empty text. */
    const int error =
        json_object_set_new_nocheck(role, key, value != NULL ? value : json_string(""));

    octo_assert(error == 0);
}

static void list_add(json_t *list, json_t *value)
{
    const int error = json_array_append_new(list, value != NULL ? value : json_string(""));

    octo_assert(error == 0);
}

void role_append(json_t *role, const char *key, json_t *value)
{
    if (json_object_get(role, key) == NULL)
        role_set(role, key, json_array());
    json_t *const list = json_object_get(role, key);
    for (size_t i = 0; i < octo_min_u64(json_array_size(list), SERVICE_VOLUMES_MAX); i++) {
        if (json_equal(json_array_get(list, i), value)) {
            json_decref(value);
            return;
        }
    }
    list_add(list, value);
}

/* ---- Refusals -------------------------------------------------------------------------------- */

/* `words` has a blank before and after each word. */
static bool is_among(const char *word, const char *words)
{
    char wanted[ENTRY_KEY_BYTES];

    return (size_t)snprintf(wanted, sizeof wanted, " %s ", word) < sizeof wanted &&
           strstr(words, wanted) != NULL;
}

static bool is_waived(struct translation *translation, const char *key)
{
    for (char **item = translation->waived; item != NULL && *item != NULL; item++) {
        if (strcmp(*item, key) == 0) {
            role_set(translation->ignored, key, json_null());
            return true;
        }
    }
    return false;
}

void key_unsupported(struct translation *translation, const char *service, const char *key)
{
    if (!is_waived(translation, key) && json_object_get(translation->refused, key) == NULL)
        role_set(translation->refused, key, json_string(service));
}

/* `part` is a key within the value, or NULL. */
static void refuse(const struct key *key, const char *part)
{
    char name[2 * ENTRY_KEY_BYTES];

    (void)snprintf(name, sizeof name, "%.47s%s%.47s", key->name, part != NULL ? "." : "",
                   part != NULL ? part : "");
    key_unsupported(key->translation, key->service, name);
}

static void ignore(const struct key *key)
{
    role_set(key->translation->ignored, key->name, json_null());
}

static bool says_nothing(const char *name, const json_t *value)
{
    return strncmp(name, "x-", 2) == 0 || json_is_null(value) || json_is_false(value) ||
           (json_is_object(value) && json_object_size(value) == 0) ||
           (json_is_array(value) && json_array_size(value) == 0);
}

/* Refuses the keys of an object that are not `known`. */
static void parts_check(const struct key *key, json_t *object, const char *known)
{
    const char *name;
    json_t *value;

    json_object_foreach (object, name, value) {
        if (!is_among(name, known) && !says_nothing(name, value))
            refuse(key, name);
    }
}

/* ---- Plain values ---------------------------------------------------------------------------- */

static json_t *scalar_of(const struct key *key, json_t *value)
{
    if (json_is_string(value))
        return json_incref(value);
    if (json_is_integer(value))
        return json_sprintf("%" JSON_INTEGER_FORMAT, json_integer_value(value));
    if (!json_is_boolean(value))
        refuse(key, NULL);
    return json_string(json_is_true(value) ? "true" : "false");
}

/* Adds the items of `list` from `first` on to `to`, and returns that. */
static json_t *items_copy(const struct key *key, json_t *to, const json_t *list, size_t first)
{
    for (size_t i = first; i < json_array_size(list); i++)
        list_add(to, scalar_of(key, json_array_get(list, i)));
    return to;
}

static void copy(const struct key *key)
{
    role_set(key->role, key->target,
             json_is_array(key->value) ? items_copy(key, json_array(), key->value, 0)
                                       : scalar_of(key, key->value));
}

static void append(const struct key *key)
{
    role_append(key->role, key->target, scalar_of(key, key->value));
}

static void pairs_copy(const struct key *key)
{
    json_t *const list = items_copy(key, json_array(), key->value, 0);
    const char *name;
    json_t *value;

    json_object_foreach (key->value, name, value) {
        json_t *const text = json_is_null(value) ? NULL : scalar_of(key, value);
        list_add(list, text == NULL ? json_string(name)
                                    : json_sprintf("%s=%s", name, json_string_value(text)));
        json_decref(text);
    }
    role_set(key->role, key->target, list);
}

/* Reads a duration of Go, such as "1m30s" or "1.5s". */
static bool duration_parse(const char *text, uint64_t *ns)
{
    static const struct {
        const char *name;
        uint64_t ns;
    } units[] = {{"ns", 1},
                 {"us", 1000},
                 {"\xc2\xb5s", 1000},
                 {"ms", OCTO_MS},
                 {"s", OCTO_SECOND},
                 {"m", 60 * OCTO_SECOND},
                 {"h", 3600 * OCTO_SECOND}};

    for (*ns = 0; *text != '\0';) {
        const size_t whole = strspn(text, "0123456789");
        const char *fraction = text + whole + (text[whole] == '.');
        const char *const end = fraction + strspn(fraction, "0123456789");
        size_t i = 0;
        while (i < sizeof units / sizeof units[0] &&
               strncmp(end, units[i].name, strlen(units[i].name)) != 0)
            i++;
        if (whole == 0 || whole > 6 || i == sizeof units / sizeof units[0] || *ns > INT64_MAX)
            return false;
        *ns += strtoull(text, NULL, 10) * units[i].ns;
        for (uint64_t place = units[i].ns / 10; fraction < end; place /= 10)
            *ns += (uint64_t)(*fraction++ - '0') * place;
        text = end + strlen(units[i].name);
    }
    return true;
}

/* Returns a duration within the value, or 0 if it is not given. */
static uint64_t duration_at(const struct key *key, const char *part)
{
    const json_t *const value = part != NULL ? json_object_get(key->value, part) : key->value;
    uint64_t ns = 0;

    if (value != NULL && (!json_is_string(value) || !duration_parse(json_string_value(value), &ns)))
        refuse(key, part);
    return ns;
}

static void duration_set(const struct key *key, const char *target, uint64_t ns)
{
    if (ns != 0)
        role_set(key->role, target, json_sprintf("%" PRIu64 "ms", octo_max_u64(ns / OCTO_MS, 1)));
}

/* ---- The life of a service ------------------------------------------------------------------- */

static void grace_translate(const struct key *key)
{
    duration_set(key, key->target, octo_max_u64(duration_at(key, NULL), 1));
}

static void restart_set(const struct key *key, const char *policy)
{
    if (is_among(policy, " always unless-stopped any "))
        policy = "always";
    role_set(key->role, "restart", json_string(strcmp(policy, "none") == 0 ? "no" : policy));
}

static void restart_translate(const struct key *key)
{
    if (json_object_get(key->role, "restart") == NULL) /* `deploy` wins. */
        restart_set(key, json_string_value(key->value));
}

static void policy_translate(const struct key *key, json_t *policy)
{
    const char *const condition = text_at(policy, "condition");
    const json_t *const attempts = json_object_get(policy, "max_attempts");

    parts_check(key, policy, " condition max_attempts ");
    restart_set(key, *condition != '\0' ? condition : "any");
    if (json_is_integer(attempts) && strcmp(condition, "on-failure") == 0)
        role_set(key->role, "restart",
                 json_sprintf("on-failure:%" JSON_INTEGER_FORMAT, json_integer_value(attempts)));
    else if (attempts != NULL)
        refuse(key, "max_attempts");
}

static void deploy_translate(const struct key *key)
{
    const char *const mode = text_at(key->value, "mode");
    json_t *const policy = json_object_get(key->value, "restart_policy");
    json_t *const resources = json_object_get(key->value, "resources");

    parts_check(key, key->value,
                " replicas restart_policy resources mode labels placement update_config "
                "rollback_config endpoint_mode ");
    parts_check(key, resources, " reservations ");
    parts_check(key, json_object_get(resources, "reservations"), " cpus memory ");
    if (policy != NULL)
        policy_translate(key, policy);
    if (is_among(mode, " replicated-job global-job "))
        role_set(key->role, "job", json_string("on"));
}

static void health_translate(const struct key *key)
{
    json_t *const test = json_object_get(key->value, "test");
    const char *const first = json_string_value(json_array_get(test, 0));
    const char *const kind = first != NULL ? first : "";
    json_t *const retries = json_object_get(key->value, "retries");
    const uint64_t interval = duration_at(key, "interval");
    const uint64_t usual = test != NULL ? 30 * OCTO_SECOND : 0;

    parts_check(key, key->value,
                " test disable interval timeout retries start_period start_interval ");
    if (retries != NULL)
        role_set(key->role, "health-retries", scalar_of(key, retries));
    duration_set(key, "health-start-period", duration_at(key, "start_period"));
    duration_set(key, "health-start-interval", duration_at(key, "start_interval"));
    duration_set(key, "health-interval", interval != 0 ? interval : usual);
    duration_set(key, "health-timeout", duration_at(key, "timeout"));
    if (json_is_true(json_object_get(key->value, "disable")) || strcmp(kind, "NONE") == 0)
        role_set(key->role, "health", json_array());
    else if (strcmp(kind, "CMD") == 0)
        role_set(key->role, "health", items_copy(key, json_array(), test, 1));
    else if (strcmp(kind, "CMD-SHELL") == 0)
        role_set(key->role, "health", items_copy(key, json_pack("[ss]", "/bin/sh", "-c"), test, 1));
    else if (json_is_string(test))
        role_set(key->role, "health", json_incref(test));
    else if (test != NULL)
        refuse(key, "test");
}

static void dependency_add(const struct key *key, const char *service, json_t *how)
{
    const struct translation *const translation = key->translation;
    json_t *const other = json_object_get(translation->roles, service);
    const char *const condition = text_at(how, "condition");
    const bool completes = strcmp(condition, "service_completed_successfully") == 0;
    const bool healthy = strcmp(condition, "service_healthy") == 0;

    parts_check(key, how, " condition required restart ");
    if (!completes && !healthy && *condition != '\0' && strcmp(condition, "service_started") != 0)
        refuse(key, "condition");
    if (other == NULL &&
        (json_is_false(json_object_get(how, "required")) ||
         json_object_get(json_object_get(translation->project, "services"), service) != NULL))
        return;
    if (other != NULL && completes)
        role_set(other, "job", json_string("on"));
    role_append(key->role, "depends-on",
                json_sprintf("%s=%s",
                             other != NULL ? text_at(translation->names, service) : service,
                             completes ? "completed"
                             : healthy ? "healthy"
                                       : "started"));
}

static void dependencies_translate(const struct key *key)
{
    const char *service;
    json_t *how;

    if (json_is_string(key->value))
        dependency_add(key, json_string_value(key->value), NULL);
    json_object_foreach (key->value, service, how) {
        dependency_add(key, service, how);
    }
}

/* ---- Networks -------------------------------------------------------------------------------- */

static void networks_translate(const struct key *key)
{
    const char *name;
    json_t *network;

    json_object_foreach (key->value, name, network) {
        const json_t *const aliases = json_object_get(network, "aliases");
        json_t *const definition =
            json_object_get(json_object_get(key->translation->project, "networks"), name);
        const char *const driver = text_at(definition, "driver");
        parts_check(key, network, " aliases priority gw_priority ");
        parts_check(key, definition, " name labels driver attachable internal external ");
        if (*driver != '\0' && !is_among(driver, " bridge overlay "))
            refuse(key, "driver");
        for (size_t i = 0; i < json_array_size(aliases); i++)
            role_append(key->role, "aliases", scalar_of(key, json_array_get(aliases, i)));
    }
}

/* Compose has added the dependency of a link. */
static void link_translate(const struct key *key)
{
    const char *const text = json_string_value(key->value), *const colon = strchr(text, ':');
    char service[SERVICE_HOST_BYTES];

    (void)snprintf(service, sizeof service, "%.*s", (int)strcspn(text, ":"), text);
    json_t *const other = json_object_get(key->translation->roles, service);
    if (colon != NULL && other != NULL)
        role_append(other, "aliases", json_string(colon + 1));
}

static void host_translate(const struct key *key)
{
    const char *const text = json_string_value(key->value), *const sign = strpbrk(text, "=:");

    if (sign == NULL || sign[1 + strspn(sign + 1, "0123456789.")] != '\0')
        refuse(key, NULL);
    else
        role_append(key->role, key->target,
                    json_sprintf("%.*s=%s", (int)(sign - text), text, sign + 1));
}

/* ---- Volumes --------------------------------------------------------------------------------- */

static bool is_within(const char *path, const char *folder)
{
    return strncmp(path, folder, strlen(folder)) == 0 && strchr("/", path[strlen(folder)]) != NULL;
}

/* A path in the scenario's folder becomes relative, so that every checkout has the same roles.
 * `rest` is the target with its options. */
static void bind_add(const struct key *key, const char *path, const char *rest)
{
    const char *const file = entry_text(key->translation->key), *const slash = strrchr(file, '/');
    const char *const folder = key->translation->folder, *const suffix = strrchr(path, '.');

    if (is_within(path, "/dev") || is_within(path, "/proc") || is_within(path, "/sys") ||
        (suffix != NULL && strcmp(suffix, ".sock") == 0) || path[0] == '~')
        key_unsupported(key->translation, key->service, path);
    else if (path[0] != '/')
        role_append(key->role, "volumes",
                    json_sprintf("%s%.*s%s:%s", file[0] == '/' ? "" : "./",
                                 slash != NULL ? (int)(slash + 1 - file) : 0, file,
                                 path + (strncmp(path, "./", 2) == 0 ? 2 : 0), rest));
    else if (is_within(path, folder))
        role_append(key->role, "volumes", json_sprintf(".%s:%s", path + strlen(folder), rest));
    else
        role_append(key->role, "volumes", json_sprintf("%s:%s", path, rest));
}

static void named_add(const struct key *key, const char *name, const char *rest)
{
    json_t *const volume =
        json_object_get(json_object_get(key->translation->project, "volumes"), name);

    parts_check(key, volume,
                strcmp(text_at(volume, "driver"), "local") == 0 ? " name labels driver "
                                                                : " name labels ");
    role_append(key->role, "volumes", json_sprintf("%s%s%s", name, *name != '\0' ? ":" : "", rest));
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

static void volume_translate(const struct key *key)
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
    parts_check(key, key->value, " type source target read_only consistency bind volume tmpfs ");
    parts_check(key, options, " nocopy labels create_host_path selinux propagation ");
    if (strcmp(type, "bind") == 0)
        bind_add(key, source, json_string_value(rest));
    else if (strcmp(type, "volume") == 0)
        named_add(key, source, json_string_value(rest));
    else if (strcmp(type, "tmpfs") == 0)
        role_append(key->role, "tmpfs", json_incref(rest));
    else
        refuse(key, "type");
    json_decref(rest);
}

static void tmpfs_translate(const struct key *key)
{
    const char *const text = json_string_value(key->value);

    role_append(key->role, "tmpfs", json_stringn(text, strcspn(text, ":")));
    for (const char *at = strchr(text, ':'); at != NULL; at = strchr(at + 1, ',')) {
        char option[ENTRY_KEY_BYTES];
        (void)snprintf(option, sizeof option, "%.*s", (int)strcspn(at + 1, ","), at + 1);
        if (is_among(option, " rw exec suid nodev mode=1777 "))
            continue;
        option[strcspn(option, "=")] = '\0';
        refuse(key, option);
    }
}

/* A secret or a config is a bind mount, as in Compose, where its owner and mode have no effect. */
static void file_translate(const struct key *key)
{
    const char *const name =
        json_is_string(key->value) ? json_string_value(key->value) : text_at(key->value, "source");
    const char *const target =
        *text_at(key->value, "target") != '\0' ? text_at(key->value, "target") : name;
    json_t *const definition =
        json_object_get(json_object_get(key->translation->project, key->name), name);
    json_t *const rest = json_sprintf("%s%s:ro", target[0] == '/' ? "" : key->target, target);

    octo_assert(rest != NULL);
    parts_check(key, definition, " name file labels ");
    if (definition == NULL)
        refuse(key, name);
    if (*text_at(definition, "file") != '\0')
        bind_add(key, text_at(definition, "file"), json_string_value(rest));
    json_decref(rest);
}

/* ---- Keys that ask only for what is so anyway ------------------------------------------------ */

static void limits_check(const struct key *key)
{
    const char *name;
    json_t *limit;

    ignore(key);
    json_object_foreach (key->value, name, limit) {
        const json_int_t soft =
            json_integer_value(json_is_object(limit) ? json_object_get(limit, "soft") : limit);
        if (strcmp(name, "core") != 0 &&
            (!is_among(name, " nofile nproc memlock ") || (soft >= 0 && soft < LIMIT_LEAST)))
            refuse(key, name);
    }
}

static void word_check(const struct key *key)
{
    if (!is_among(json_string_value(key->value), key->target))
        refuse(key, NULL);
}

/* ---- The table ------------------------------------------------------------------------------- */

#define TEXT   (1u << JSON_STRING)
#define LIST   (1u << JSON_ARRAY)
#define OBJECT (1u << JSON_OBJECT)
#define NUMBER (1u << JSON_INTEGER)
#define SWITCH (1u << JSON_TRUE)
#define EACH   (1u << 16) /* The items of a list are translated one by one. */

static const struct rule {
    const char *name;
    uint32_t types;
    void (*translate)(const struct key *key);
    const char *target;
} rules[] = {
    {"image", TEXT, copy, "image"},
    {"entrypoint", TEXT | LIST, copy, "entrypoint"},
    {"command", TEXT | LIST, copy, "command"},
    {"environment", OBJECT | LIST, pairs_copy, "environment"},
    {"user", TEXT | NUMBER, copy, "user"},
    {"group_add", LIST, copy, "groups"},
    {"working_dir", TEXT, copy, "folder"},
    {"read_only", SWITCH, copy, "read-only"},
    {"init", SWITCH, copy, "init"},
    {"tty", SWITCH, copy, "tty"},
    {"stdin_open", SWITCH, copy, "tty"},
    {"hostname", TEXT, copy, "hostname"},
    {"container_name", TEXT, append, "aliases"},
    {"networks", OBJECT | LIST, networks_translate, NULL},
    {"links", EACH | TEXT, link_translate, NULL},
    {"extra_hosts", EACH | TEXT, host_translate, "extra-hosts"},
    {"restart", TEXT, restart_translate, NULL},
    {"deploy", OBJECT, deploy_translate, NULL},
    {"healthcheck", OBJECT, health_translate, NULL},
    {"depends_on", EACH | TEXT | OBJECT, dependencies_translate, NULL},
    {"stop_signal", TEXT, copy, "stop-signal"},
    {"stop_grace_period", TEXT, grace_translate, "stop-timeout"},
    {"volumes", EACH | TEXT | OBJECT, volume_translate, NULL},
    {"tmpfs", EACH | TEXT, tmpfs_translate, NULL},
    {"secrets", EACH | TEXT | OBJECT, file_translate, "/run/secrets/"},
    {"configs", EACH | TEXT | OBJECT, file_translate, "/"},
    {"ulimits", OBJECT, limits_check, NULL},
    {"platform", TEXT, word_check, " linux linux/amd64 linux/x86_64 "},
    {"security_opt", EACH | TEXT, word_check,
     " seccomp:unconfined seccomp=unconfined apparmor:unconfined apparmor=unconfined label:disable "
     "label=disable "},
};

static void value_translate(struct key key, const struct rule *rule)
{
    json_t *const whole = key.value;
    const bool each = (rule->types & EACH) != 0 && json_is_array(whole);

    key.target = rule->target;
    for (size_t i = 0; i < (each ? json_array_size(whole) : 1); i++) {
        key.value = each ? json_array_get(whole, i) : whole;
        if (key.value != NULL && (rule->types >> json_typeof(key.value) & 1) != 0)
            rule->translate(&key);
        else
            refuse(&key, NULL);
    }
}

void keys_translate(struct translation *translation, const char *service)
{
    const struct rule *const end = rules + sizeof rules / sizeof rules[0];
    json_t *const keys =
        json_object_get(json_object_get(translation->project, "services"), service);
    struct key key = {.translation = translation,
                      .service = service,
                      .role = json_object_get(translation->roles, service)};

    json_object_foreach (keys, key.name, key.value) {
        const bool empties = json_is_array(key.value) && is_among(key.name, " entrypoint command ");
        const struct rule *rule = rules;
        if ((says_nothing(key.name, key.value) && !empties) || is_waived(translation, key.name) ||
            is_among(key.name, " build scale profiles "))
            continue;
        while (rule < end && strcmp(rule->name, key.name) != 0)
            rule++;
        if (rule < end)
            value_translate(key, rule);
        else if (is_among(key.name, " ports expose labels label_file annotations logging attach "
                                    "develop pull_policy"
                                    " shm_size mem_reservation cpu_shares oom_score_adj "))
            ignore(&key);
        else
            refuse(&key, NULL);
    }
}
