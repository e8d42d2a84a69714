/* This translates the keys of one service. The reader of roles checks the values that result. */
#include "sim/programs/compose/keys.h"
#include "sim/scenario/values.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdlib.h>

#define GATEWAY "10.0.1.1" /* The client c1 stands for the host of the containers. */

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

bool is_among(const char *word, const char *words)
{
    char wanted[ENTRY_KEY_BYTES];

    return (size_t)snprintf(wanted, sizeof wanted, " %s ", word) < sizeof wanted &&
           strstr(words, wanted) != NULL;
}

bool is_waived(struct translation *translation, const char *key)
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

static const char *part_name(const struct key *key, const char *part,
                             char name[2 * ENTRY_KEY_BYTES])
{
    (void)snprintf(name, 2 * ENTRY_KEY_BYTES, "%.47s%s%.47s", key->name, part != NULL ? "." : "",
                   part != NULL ? part : "");
    return name;
}

void part_refuse(const struct key *key, const char *part)
{
    char name[2 * ENTRY_KEY_BYTES];

    key_unsupported(key->translation, key->service, part_name(key, part, name));
}

bool part_is_waived(const struct key *key, const char *part)
{
    char name[2 * ENTRY_KEY_BYTES];

    return is_waived(key->translation, part_name(key, part, name));
}

void part_ignore(const struct key *key, const char *part)
{
    char name[2 * ENTRY_KEY_BYTES];

    role_set(key->translation->ignored, part_name(key, part, name), json_null());
}

static bool says_nothing(const char *name, const json_t *value)
{
    return strncmp(name, "x-", 2) == 0 || json_is_null(value) || json_is_false(value) ||
           (json_is_object(value) && json_object_size(value) == 0) ||
           (json_is_array(value) && json_array_size(value) == 0);
}

void parts_check(const struct key *key, json_t *object, const char *known, const char *ignored)
{
    const char *name;
    json_t *value;

    json_object_foreach (object, name, value) {
        if (!is_among(name, known) && !says_nothing(name, value))
            (is_among(name, ignored) ? part_ignore : part_refuse)(key, name);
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
        part_refuse(key, NULL);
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
        part_refuse(key, part);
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

    parts_check(key, policy, " condition max_attempts ", " delay window ");
    restart_set(key, *condition != '\0' ? condition : "any");
    if (json_is_integer(attempts) && strcmp(condition, "on-failure") == 0)
        role_set(key->role, "restart",
                 json_sprintf("on-failure:%" JSON_INTEGER_FORMAT, json_integer_value(attempts)));
    else if (attempts != NULL)
        part_refuse(key, "max_attempts");
}

static void deploy_translate(const struct key *key)
{
    const char *const mode = text_at(key->value, "mode");
    json_t *const policy = json_object_get(key->value, "restart_policy");
    json_t *const resources = json_object_get(key->value, "resources");

    parts_check(key, key->value,
                " replicas restart_policy resources mode labels placement update_config "
                "rollback_config endpoint_mode ",
                "");
    parts_check(key, resources, " reservations ", " limits ");
    parts_check(key, json_object_get(resources, "reservations"), " cpus memory ", "");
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
                " test disable interval timeout retries start_period start_interval ", "");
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
        part_refuse(key, "test");
}

static void dependency_add(const struct key *key, const char *service, json_t *how)
{
    const struct translation *const translation = key->translation;
    json_t *const other = json_object_get(translation->roles, service);
    const char *const condition = text_at(how, "condition");
    const bool completes = strcmp(condition, "service_completed_successfully") == 0;
    const bool healthy = strcmp(condition, "service_healthy") == 0;
    const bool optional = json_is_false(json_object_get(how, "required"));

    parts_check(key, how, " condition required restart ", "");
    if (!completes && !healthy && *condition != '\0' && strcmp(condition, "service_started") != 0)
        part_refuse(key, "condition");
    if (other == NULL &&
        (optional ||
         json_object_get(json_object_get(translation->project, "services"), service) != NULL))
        return;
    if (other != NULL && completes)
        role_set(other, "job", json_string("on"));
    role_append(key->role, "depends-on",
                json_sprintf("%s=%s%s",
                             other != NULL ? text_at(translation->names, service) : service,
                             completes ? "completed"
                             : healthy ? "healthy"
                                       : "started",
                             optional && (completes || healthy) ? "-or-failed" : ""));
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
        parts_check(key, network, " aliases priority gw_priority ", "");
        parts_check(key, definition, " name labels driver attachable internal external ",
                    " ipam driver_opts ");
        if (*driver != '\0' && !is_among(driver, " bridge overlay "))
            part_refuse(key, "driver");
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

/* The name of a node has to be its own. */
static void hostname_translate(const struct key *key)
{
    if (json_object_get(key->role, key->target) != NULL) {
        copy(key);
    } else {
        role_append(key->role, "aliases", json_incref(key->value));
        part_ignore(key, "replicas");
    }
}

static void host_add(const struct key *key, const char *name, size_t size, const char *given)
{
    char address[INET6_ADDRSTRLEN];
    struct in6_addr parsed;

    given = given == NULL                        ? ""
            : strcmp(given, "host-gateway") == 0 ? GATEWAY
                                                 : given + (given[0] == '[');
    (void)snprintf(address, sizeof address, "%.*s", (int)strcspn(given, "]"), given);
    if (inet_pton(strchr(address, ':') != NULL ? AF_INET6 : AF_INET, address, &parsed) == 1)
        role_append(key->role, key->target, json_sprintf("%.*s=%s", (int)size, name, address));
    else
        part_refuse(key, NULL);
}

static void hosts_translate(const struct key *key)
{
    const char *name = json_string_value(key->value);
    json_t *value;

    if (name != NULL) {
        const size_t size = strcspn(name, "=:");
        host_add(key, name, size, name + size + (name[size] != '\0'));
    }
    json_object_foreach (key->value, name, value) {
        if (!json_is_array(value))
            host_add(key, name, strlen(name), json_string_value(value));
        for (size_t i = 0; i < json_array_size(value); i++)
            host_add(key, name, strlen(name), json_string_value(json_array_get(value, i)));
    }
}

/* ---- Keys that ask only for what is so anyway ------------------------------------------------ */

static void word_check(const struct key *key)
{
    if (!is_among(json_string_value(key->value), key->target))
        part_refuse(key, NULL);
}

static void word_ignore(const struct key *key)
{
    (is_among(json_string_value(key->value), key->target) ? part_ignore : part_refuse)(key, NULL);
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
    {"hostname", TEXT, hostname_translate, "hostname"},
    {"container_name", TEXT, append, "aliases"},
    {"networks", OBJECT | LIST, networks_translate, NULL},
    {"network_mode", TEXT, word_ignore, " bridge default none "},
    {"links", EACH | TEXT, link_translate, NULL},
    {"extra_hosts", EACH | TEXT | OBJECT, hosts_translate, "extra-hosts"},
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
    {"platform", TEXT, word_check, " linux linux/amd64 linux/x86_64 "},
};

static const char without_effect[] =
    " ports expose labels label_file annotations logging attach develop pull_policy"
    /* Nothing outside of the simulation has a name. */
    " dns dns_opt dns_search"
    /* limits */
    " blkio_config cgroup_parent cpu_count cpu_percent cpu_period cpu_quota cpu_rt_period"
    " cpu_rt_runtime cpu_shares cpus cpuset mem_limit mem_reservation mem_swappiness memswap_limit"
    " oom_kill_disable oom_score_adj pids_limit shm_size storage_opt sysctls ulimits"
    /* privileges */
    " cap_add cap_drop cgroup device_cgroup_rules privileged security_opt userns_mode ";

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
            part_refuse(&key, NULL);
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
        else if (is_among(key.name, without_effect))
            part_ignore(&key, NULL);
        else
            part_refuse(&key, NULL);
    }
}
