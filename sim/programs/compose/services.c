/* Each service becomes a role. This gives those their order, their names and their networks. */
#include "sim/programs/compose/compose.h"
#include "sim/scenario/values.h"

#include <ctype.h>
#include <stdlib.h>

#define DIGITS       "0123456789"
#define NAME_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_." DIGITS

static json_t *service_at(const struct translation *translation, const char *name)
{
    return json_object_get(json_object_get(translation->project, "services"), name);
}

/* Returns the number of containers, or -1 if that is no number. */
static json_int_t replica_count(const json_t *service)
{
    const json_t *count = json_object_get(service, "scale");

    if (count == NULL)
        count = json_object_get(json_object_get(service, "deploy"), "replicas");
    return count == NULL ? 1 : json_is_integer(count) ? json_integer_value(count) : -1;
}

/* ---- Names ----------------------------------------------------------------------------------- */

static bool is_node_number(const char *name)
{
    return name[0] == 'n' && name[1] > '0' && name[1 + strspn(name + 1, DIGITS)] == '\0';
}

/* Services that are called n1, n2 and so on come first, so that they are those nodes. */
static int names_compare(const void *left, const void *right)
{
    const char *const a = *(const char *const *)left, *const b = *(const char *const *)right;

    return is_node_number(a) != is_node_number(b) ? is_node_number(b) - is_node_number(a)
                                                  : strverscmp(a, b);
}

static bool name_is_taken(const struct translation *translation, const char *service,
                          const char *name)
{
    const char *other;
    json_t *given;

    json_object_foreach (translation->names, other, given) {
        if (strcmp(json_string_value(given), name) == 0)
            return true;
    }
    return strcmp(service, name) != 0 && service_at(translation, name) != NULL;
}

/* "My_DB" becomes "my-db", and "leader" becomes "a-leader". */
static void role_name(struct translation *translation, const char *service)
{
    char stem[ROLE_NAME_MAX + 1] = "", name[ROLE_NAME_MAX + 1];

    for (size_t i = 0; i < ROLE_NAME_MAX && service[i] != '\0'; i++)
        stem[i] =
            (char)(isalnum((unsigned char)service[i]) ? tolower((unsigned char)service[i]) : '-');
    memcpy(name, stem, sizeof name);
    for (char prefix = 'a';
         prefix < 'z' && (!name_fits(name, ROLE_NAME_MAX) || role_name_is_reserved(name) ||
                          name_is_taken(translation, service, name));
         prefix++)
        (void)snprintf(name, sizeof name, "%c-%.*s", prefix, (int)ROLE_NAME_MAX - 2, stem);
    role_set(translation->names, service, json_string(name));
}

/* The keys `hostname` and `image` replace what this sets. */
static void role_create(struct translation *translation, const char *service)
{
    const json_t *const keys = service_at(translation, service);
    const json_int_t count = replica_count(keys);
    const char *const project = text_at(translation->project, "name");
    json_t *const role = json_object();

    role_name(translation, service);
    role_set(translation->roles, service, role);
    role_set(role, "container", json_string("on"));
    role_set(role, "count", json_sprintf("%d", (int)count));
    role_append(role, "aliases", json_string(service));
    if (count == 1)
        role_set(role, "hostname", json_string(service));
    if (count == 1 && project[0] != '\0' && json_object_get(keys, "container_name") == NULL &&
        strlen(project) + strlen(service) + sizeof "--1" <= SERVICE_HOST_BYTES)
        role_append(role, "aliases", json_sprintf("%s-%s-1", project, service));
    if (count > 1 && project[0] != '\0' &&
        strlen(project) + strlen(service) + sizeof "--15" <= SERVICE_HOST_BYTES)
        role_set(role, "replica-name", json_sprintf("%s-%s", project, service));
    role_append(role, "files", json_string("/.dockerenv="));
    if (json_object_get(keys, "build") != NULL)
        role_set(role, "image", json_sprintf("%s-%s", project, service));
}

/* ---- Networks -------------------------------------------------------------------------------- */

/* Returns a new object that has the networks of a service as its keys. */
static json_t *networks_of(const struct translation *translation, const char *service)
{
    json_t *const given = json_object_get(service_at(translation, service), "networks");
    json_t *const networks = json_is_object(given) ? json_copy(given) : json_object();

    for (size_t i = 0; i < json_array_size(given); i++) {
        const char *const name = json_string_value(json_array_get(given, i));
        role_set(networks, name != NULL ? name : "", json_null());
    }
    if (json_object_size(networks) == 0)
        role_set(networks, "default", json_null());
    return networks;
}

/* Docker knows a network by its `name`, which is PROJECT_KEY unless the file gives one. */
static void networks_name(struct translation *translation, const char *service)
{
    json_t *const role = json_object_get(translation->roles, service);
    json_t *const own = networks_of(translation, service), *value;
    const char *key;

    role_set(role, "networks", json_array());
    json_object_foreach (own, key, value) {
        const json_t *const definition =
            json_object_get(json_object_get(translation->project, "networks"), key);
        char name[2 * SERVICE_HOST_BYTES];
        if (*text_at(definition, "name") != '\0')
            (void)snprintf(name, sizeof name, "%s", text_at(definition, "name"));
        else
            (void)snprintf(name, sizeof name, "%s_%s", text_at(translation->project, "name"), key);
        if (strlen(name) < SERVICE_HOST_BYTES && name[strspn(name, NAME_LETTERS)] == '\0')
            role_append(role, "networks", json_string(name));
    }
    json_decref(own);
}

/* The simulation has one network, so it can hide neither a service nor an alias from another. */
static void separation_check(struct translation *translation, const char *service,
                             const char *other)
{
    json_t *const own = networks_of(translation, service);
    json_t *const others = networks_of(translation, other);
    bool reachable = false, hides_alias = false;
    const char *name;
    json_t *network;

    json_object_foreach (own, name, network) {
        if (json_object_get(others, name) != NULL)
            reachable = true;
        else
            hides_alias |= json_array_size(json_object_get(network, "aliases")) > 0;
    }
    if (!reachable || hides_alias)
        role_set(translation->ignored, "networks.separation", json_null());
    json_decref(own);
    json_decref(others);
}

/* ---- The project ----------------------------------------------------------------------------- */

static void top_keys_check(struct translation *translation)
{
    static const char *const known[] = {"name",    "version", "services", "networks",
                                        "volumes", "secrets", "configs"};
    const char *key;
    json_t *value;

    json_object_foreach (translation->project, key, value) {
        bool is_known = strncmp(key, "x-", 2) == 0;
        for (size_t i = 0; i < sizeof known / sizeof known[0]; i++)
            is_known |= strcmp(key, known[i]) == 0;
        if (!is_known)
            key_unsupported(translation, "the file", key);
    }
}

static bool refusals_report(const struct translation *translation)
{
    char list[ENTRIES_ERROR_BYTES / 2] = "";
    const char *key;
    json_t *service;

    json_object_foreach (translation->refused, key, service) {
        const size_t used = strlen(list);
        if ((size_t)snprintf(list + used, sizeof list - used, "%s'%.60s' of %.40s",
                             used > 0 ? ", " : "", key,
                             json_string_value(service)) >= sizeof list - used)
            list[used] = '\0';
    }
    return list[0] == '\0' ||
           entries_refuse(
               translation->entries, translation->key->line,
               "Octo does not support %s; list what may be left out under 'compose-ignore'", list);
}

bool services_translate(struct translation *translation)
{
    const struct entries *const entries = translation->entries;
    const uint32_t line = translation->key->line;
    const char *services[OCTO_SIM_NODES_MAX], *name;
    size_t count = 0;
    json_int_t nodes = 0;
    json_t *service;

    json_object_foreach (json_object_get(translation->project, "services"), name, service) {
        const json_int_t replicas = replica_count(service);
        if (name[0] == '\0' || strlen(name) >= SERVICE_HOST_BYTES ||
            name[strspn(name, NAME_LETTERS)] != '\0')
            return entries_refuse(
                entries, line, "the name of the service '%.70s' is no host name of up to 63 bytes",
                name);
        if (!json_is_object(service) || replicas < 0)
            return entries_refuse(
                entries, line, "the service '%s' needs keys, and a whole number of replicas", name);
        if (replicas > OCTO_SIM_NODES_MAX - nodes)
            return entries_refuse(
                entries, line,
                "the compose file has more than %u containers; select some with 'docker "
                "compose config --format json SERVICE...'",
                OCTO_SIM_NODES_MAX);
        nodes += replicas;
        if (replicas > 0)
            services[count++] = name;
    }
    if (count == 0)
        return entries_refuse(entries, line, "the compose file has no 'services'");
    qsort(services, count, sizeof services[0], names_compare);
    top_keys_check(translation);
    for (size_t i = 0; i < count; i++)
        role_create(translation, services[i]);
    for (size_t i = 0; i < count; i++) {
        keys_translate(translation, services[i]);
        networks_name(translation, services[i]);
        for (size_t other = 0; other < count; other++)
            separation_check(translation, services[i], services[other]);
    }
    groups_form(translation);
    if (json_object_size(translation->unset) > 0)
        return entries_refuse(
            entries, line,
            "a secret or a config of the compose file needs the variable %.60s, which is not set",
            json_object_iter_key(json_object_iter(translation->unset)));
    return refusals_report(translation);
}
