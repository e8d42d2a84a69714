/* This turns the translated roles into entries of the scenario. A role of the scenario that has the
 * name of a service, of its role or of its fault group *amends* that, and any other is added. */
#include "common/text/text.h"
#include "sim/programs/compose/compose.h"
#include "sim/scenario/values.h"

#include <stdlib.h>

struct merge {
    const struct translation *translation;
    const struct entry *first, *end; /* the scenario's own entries within `roles` */
    struct entries *out;
    size_t used;      /* of out->texts */
    const char *flaw; /* NULL: none */
};

/* ---- Writing entries ------------------------------------------------------------------------- */

static void byte_put(struct merge *merge, char byte)
{
    if (merge->used < ENTRIES_TEXT_BYTES - 2 * ENTRY_VALUE_BYTES)
        merge->out->texts[merge->used++] = byte;
    else
        merge->flaw = "more than 127 KiB of text";
}

static const char *text_put(struct merge *merge, const char *text)
{
    const char *const start = merge->out->texts + merge->used;

    for (size_t i = 0, size = strlen(text); i <= size; i++)
        byte_put(merge, text[i]);
    return start;
}

/* Compose writes a dollar sign twice. */
static void string_put(struct merge *merge, const json_t *string)
{
    if (json_string_length(string) >= ENTRY_TEXT_BYTES)
        merge->flaw = "a value of 16 KiB or more";
    for (const char *at = json_string_value(string); *at != '\0'; at++) {
        if ((unsigned char)*at < ' ' && *at != '\n' && *at != '\t')
            merge->flaw = "a value with a control character";
        at += at[0] == '$' && at[1] == '$';
        byte_put(merge, *at);
    }
}

static void entry_put(struct merge *merge, struct entry entry)
{
    if (merge->out->count == ENTRIES_MAX)
        merge->flaw = "more than 512 settings";
    if (merge->flaw != NULL)
        return;
    if (entry.text != NULL)
        (void)snprintf(entry.value, sizeof entry.value, "%.*s", (int)ENTRY_VALUE_BYTES - 1,
                       entry.text);
    merge->out->items[merge->out->count++] = entry;
}

static void entry_copy(struct merge *merge, struct entry entry)
{
    entry.text = entry.text != NULL ? text_put(merge, entry.text) : NULL;
    entry.name = entry.name != NULL ? text_put(merge, entry.name) : NULL;
    entry_put(merge, entry);
}

/* ---- Roles ----------------------------------------------------------------------------------- */

/* Returns 2 if a name is that of the service or its role, 1 if of its fault group, and else 0. */
static int closeness(const struct merge *merge, const char *name, const char *service)
{
    const struct translation *const translation = merge->translation;

    if (strcmp(name, service) == 0 || strcmp(name, text_at(translation->names, service)) == 0)
        return 2;
    return name[0] != '\0' && json_object_get(translation->roles, name) == NULL &&
           strcmp(name, text_at(json_object_get(translation->roles, service), "fault-group")) == 0;
}

static const struct entry *amendment_find(const struct merge *merge, const char *service,
                                          const char *key)
{
    const struct entry *found = NULL;

    for (const struct entry *entry = merge->first; entry < merge->end; entry++) {
        if (strcmp(entry->key, key) == 0 &&
            closeness(merge, entry->group, service) > (found != NULL))
            found = entry;
    }
    return found;
}

static bool is_replaced(const struct merge *merge, const char *service, const char *key)
{
    static const char *const pairs[][2] = {
        {"command", "node"}, {"entrypoint", "node"}, {"image", "root"}, {"hostname", "count"}};
    bool replaced = amendment_find(merge, service, key) != NULL;

    for (size_t i = 0; i < sizeof pairs / sizeof pairs[0]; i++)
        replaced |=
            strcmp(key, pairs[i][0]) == 0 && amendment_find(merge, service, pairs[i][1]) != NULL;
    return replaced;
}

static void items_put(struct merge *merge, const json_t *list)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        string_put(merge, json_array_get(list, i));
        byte_put(merge, ENTRY_ITEM_END[0]);
    }
}

/* Variables, aliases, files and permissions are added to those of the service. */
static void amendment_put(struct merge *merge, struct entry entry, const json_t *role)
{
    const bool aliases = strcmp(entry.key, "aliases") == 0;

    if (!aliases && strcmp(entry.key, "environment") != 0 &&
        !(entry.is_list && is_among(entry.key, " files permissions "))) {
        entry_copy(merge, entry);
        return;
    }
    char **const list = value_list(&entry, aliases ? ", \t\n" : " \t\n");
    entry.text = merge->out->texts + merge->used;
    entry.is_list = true;
    items_put(merge, json_object_get(role, entry.key));
    for (char **item = list; *item != NULL; item++) {
        (void)text_put(merge, *item);
        merge->out->texts[merge->used - 1] = ENTRY_ITEM_END[0];
    }
    byte_put(merge, '\0');
    entry_put(merge, entry);
    free(list);
}

static void role_put(struct merge *merge, const char *service, json_t *role)
{
    struct entry entry = {
        .section = "roles", .line = merge->translation->key->line, .is_section = true};
    const char *key;
    json_t *value;

    (void)snprintf(entry.key, sizeof entry.key, "%s", text_at(merge->translation->names, service));
    entry_put(merge, entry);
    memcpy(entry.group, entry.key, sizeof entry.group);
    entry.is_section = false;
    json_object_foreach (role, key, value) {
        if (is_replaced(merge, service, key))
            continue;
        (void)snprintf(entry.key, sizeof entry.key, "%s", key);
        entry.text = merge->out->texts + merge->used;
        entry.is_list = json_is_array(value);
        if (entry.is_list)
            items_put(merge, value);
        else
            string_put(merge, value);
        byte_put(merge, '\0');
        entry_put(merge, entry);
    }
    for (const struct entry *own = merge->first; own < merge->end; own++) {
        struct entry renamed = *own;
        memcpy(renamed.group, entry.group, sizeof entry.group);
        if (amendment_find(merge, service, own->key) == own)
            amendment_put(merge, renamed, role);
    }
}

static bool amends(const struct merge *merge, const struct entry *entry)
{
    const char *const name = entry->is_section ? entry->key : entry->group, *service;
    json_t *role;

    json_object_foreach (merge->translation->roles, service, role) {
        if (closeness(merge, name, service) > 0)
            return true;
    }
    return false;
}

static bool has_command(const struct merge *merge, const struct entry *role)
{
    bool has = false;

    for (const struct entry *entry = role + 1; entry < merge->end && entry->group[0] != '\0';
         entry++)
        has |= strcmp(entry->key, "node") == 0 || strcmp(entry->key, "command") == 0 ||
               strcmp(entry->key, "entrypoint") == 0 || strcmp(entry->key, "image") == 0;
    return has;
}

static const char *group_of(const struct merge *merge, const char *service, const json_t *role)
{
    const struct entry *const stated = amendment_find(merge, service, "fault-group");

    if (stated != NULL)
        return entry_text(stated);
    return *text_at(role, "fault-group") != '\0' ? text_at(role, "fault-group") : service;
}

/* If the scenario does not say who serves, it is the only service or group that publishes ports. */
static void serving_choose(const struct merge *merge)
{
    const json_t *const services = json_object_get(merge->translation->project, "services");
    const char *chosen = "", *service;
    json_t *role;

    for (const struct entry *entry = merge->first; entry < merge->end; entry++) {
        if (strcmp(entry->key, "serves") == 0)
            return;
    }
    json_object_foreach (merge->translation->roles, service, role) {
        if (json_array_size(json_object_get(json_object_get(services, service), "ports")) == 0 ||
            json_object_get(role, "job") != NULL || amendment_find(merge, service, "job") != NULL)
            continue;
        if (*chosen != '\0' && strcmp(chosen, group_of(merge, service, role)) != 0)
            return;
        chosen = group_of(merge, service, role);
    }
    json_object_foreach (merge->translation->roles, service, role) {
        if (strcmp(chosen, group_of(merge, service, role)) == 0)
            role_set(role, "serves", json_string("on"));
    }
}

/* Without clients, nothing else shows that the services recover. */
static void health_demand(struct merge *merge)
{
    const struct entries *const entries = merge->translation->entries;

    if (entry_find(entries, "programs", "health-recovery") == NULL &&
        entry_find(entries, "programs", "invoke") == NULL &&
        entry_find(entries, "programs", "client") == NULL)
        entry_copy(merge, (struct entry){.section = "programs",
                                         .key = "health-recovery",
                                         .text = "on",
                                         .line = merge->translation->key->line});
}

static bool entries_merge(const struct translation *translation, struct entries *out)
{
    const struct entries *const entries = translation->entries;
    const struct entry *const end = entries->items + entries->count;
    const struct entry *const section = entry_find(entries, "", "roles");
    const struct entry *const waiver = entry_find(entries, "programs", "compose-ignore");
    struct merge merge = {.translation = translation, .out = out};
    const char *service;
    json_t *role;

    merge.first = merge.end = section != NULL ? section + 1 : end;
    while (merge.end < end && strcmp(merge.end->section, "roles") == 0 && !merge.end->is_item)
        merge.end++;
    if (section != NULL && merge.first == merge.end)
        return entries_refuse(entries, section->line,
                              "'roles' needs the name of a service, and below it keys");
    out->count = 0;
    for (const struct entry *entry = entries->items; entry < end; entry++) {
        if (entry == translation->key)
            health_demand(&merge);
        else if (entry != section && entry != waiver && (entry < merge.first || entry >= merge.end))
            entry_copy(&merge, *entry);
    }
    entry_put(&merge,
              (struct entry){.key = "roles", .line = translation->key->line, .is_section = true});
    serving_choose(&merge);
    json_object_foreach (translation->roles, service, role) {
        role_put(&merge, service, role);
    }
    for (const struct entry *entry = merge.first; entry < merge.end; entry++) {
        if (amends(&merge, entry))
            continue;
        if (entry->is_section && !has_command(&merge, entry))
            return entries_refuse(
                entries, entry->line,
                "the compose file has no service '%s', and a new role needs a command or an image",
                entry->key);
        entry_copy(&merge, *entry);
    }
    return merge.flaw == NULL ||
           entries_refuse(entries, translation->key->line,
                          "with its compose file, the scenario has %s", merge.flaw);
}

/* ---- The translation ------------------------------------------------------------------------- */

static char *keys_join(json_t *object)
{
    char text[4 * ENTRIES_ERROR_BYTES] = "";
    const char *key;
    json_t *value;

    json_object_foreach (object, key, value) {
        octo_append(text, sizeof text, "%s%s", text[0] != '\0' ? ", " : "", key);
    }
    return text[0] != '\0' ? strdup(text) : NULL;
}

bool project_translate(struct translation *translation, struct entries *entries, char **ignored)
{
    const struct entry *const waiver =
        entry_find(translation->entries, "programs", "compose-ignore");
    json_t **const objects[] = {&translation->names, &translation->roles, &translation->ignored,
                                &translation->refused, &translation->unset};

    translation->waived = waiver != NULL ? value_list(waiver, ", \t\n") : NULL;
    for (size_t i = 0; i < sizeof objects / sizeof objects[0]; i++)
        *objects[i] = json_object();
    if (translation->override != NULL) {
        char note[ENTRIES_ERROR_BYTES];
        (void)snprintf(note, sizeof note, "%s (it is merged if 'compose' names the folder)",
                       translation->override);
        role_set(translation->ignored, note, json_null());
    }
    const bool good = services_translate(translation) && entries_merge(translation, entries);
    *ignored = keys_join(translation->ignored);
    for (size_t i = 0; i < sizeof objects / sizeof objects[0]; i++)
        json_decref(*objects[i]);
    json_decref(translation->project);
    free(translation->waived);
    return good;
}

bool compose_translate(const struct entries *entries, const char *folder, struct entries *out,
                       char **ignored)
{
    struct translation translation = {
        .entries = entries, .key = entry_find(entries, "programs", "compose"), .folder = folder};

    return project_load(&translation) && project_translate(&translation, out, ignored);
}
