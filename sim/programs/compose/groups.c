/* This guesses from the names of services which of them replicate the same data. */
#include "sim/programs/compose/compose.h"
#include "sim/scenario/service.h"

#include <ctype.h>

#define DIGITS     "0123456789"
#define SEPARATORS "-_."

/* A rule writes the group that a name suggests, or returns false. */
typedef bool group_rule(const char *name, char group[SERVICE_HOST_BYTES]);

/* Returns where the last number of a name ends, or 0. */
static size_t number_end(const char *name)
{
    size_t end = strlen(name);

    while (end > 0 && !isdigit((unsigned char)name[end - 1]))
        end--;
    return end;
}

/* Finds "shard2" or "shard-2" in a name, and returns where it ends, or NULL. */
static const char *shard_find(const char *name, const char **start)
{
    if ((*start = strcasestr(name, "shard")) == NULL)
        return NULL;
    const char *number = *start + strlen("shard");
    number += strspn(number, SEPARATORS);
    return isdigit((unsigned char)*number) ? number + strspn(number, DIGITS) : NULL;
}

/* "db-shard1-node2" is in "db-shard1", and both "rs1-a" and "rs1-primary" are in "rs1". */
static bool by_prefix(const char *name, char group[SERVICE_HOST_BYTES])
{
    const char *start, *const shard_end = shard_find(name, &start);
    const char *const end = shard_end != NULL ? shard_end : name + number_end(name);
    const char *const member = end + strspn(end, SEPARATORS);

    (void)snprintf(group, SERVICE_HOST_BYTES, "%.*s", (int)(end - name), name);
    return shard_end != NULL ||
           (end > name &&
            (strlen(member) == 1 ||
             is_among(member,
                      " primary secondary arbiter master slave replica leader follower standby ")));
}

/* "primary-shard1" is in "shard1". */
static bool by_shard(const char *name, char group[SERVICE_HOST_BYTES])
{
    const char *start, *const end = shard_find(name, &start);

    if (end != NULL)
        (void)snprintf(group, SERVICE_HOST_BYTES, "%.*s", (int)(end - start), start);
    return end != NULL;
}

/* "kafka-1" is in "kafka", "rs1-2" in "rs1", and "node1-db" in "node-db". */
static bool by_number(const char *name, char group[SERVICE_HOST_BYTES])
{
    const size_t end = number_end(name);
    size_t start = end;

    while (start > 0 && isdigit((unsigned char)name[start - 1]))
        start--;
    while (start > 0 && strchr(SEPARATORS, name[start - 1]) != NULL)
        start--;
    (void)snprintf(group, SERVICE_HOST_BYTES, "%.*s%s", (int)start, name, name + end);
    return start > 0;
}

/* Returns what a service runs. Images that differ only in their tags count as one. */
static json_t *origin_of(const json_t *service)
{
    const char *const image = text_at(service, "image"), *const slash = strrchr(image, '/');
    const char *const last = slash != NULL ? slash : image;

    return image[0] != '\0' ? json_stringn(image, (size_t)(last - image) + strcspn(last, ":@"))
                            : json_string(text_at(json_object_get(service, "build"), "context"));
}

static bool run_the_same(const struct translation *translation, const char *a, const char *b)
{
    const json_t *const services = json_object_get(translation->project, "services");
    json_t *const origins[] = {origin_of(json_object_get(services, a)),
                               origin_of(json_object_get(services, b))};
    const bool same = json_equal(origins[0], origins[1]);

    json_decref(origins[0]);
    json_decref(origins[1]);
    return same;
}

/* Gives a service its group if the rule puts another one there that had none before this rule. */
static void group_join(struct translation *translation, const char *service, group_rule *rule,
                       json_t *joined)
{
    char group[SERVICE_HOST_BYTES], other_group[SERVICE_HOST_BYTES];
    const char *other;
    json_t *role;

    json_object_foreach (translation->roles, other, role) {
        if (strcmp(other, service) != 0 && json_object_get(role, "fault-group") == NULL &&
            rule(service, group) && rule(other, other_group) && strcmp(group, other_group) == 0 &&
            run_the_same(translation, service, other))
            role_set(joined, service, json_string(group));
    }
}

void groups_form(struct translation *translation)
{
    static group_rule *const rules[] = {by_prefix, by_shard, by_number};
    const char *service;
    json_t *value;

    for (size_t i = 0; i < sizeof rules / sizeof rules[0]; i++) {
        json_t *const joined = json_object();
        json_object_foreach (translation->roles, service, value) {
            if (json_object_get(value, "fault-group") == NULL)
                group_join(translation, service, rules[i], joined);
        }
        json_object_foreach (joined, service, value) {
            role_set(json_object_get(translation->roles, service), "fault-group",
                     json_incref(value));
        }
        json_decref(joined);
    }
}
