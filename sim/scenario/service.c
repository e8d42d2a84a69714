/* This reads the keys of a role that service.h has. */
#include "sim/scenario/keys.h"
#include "sim/base/texts.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define HOST_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
#define BLANKS       " \t\n"
#define PATH_MOST    255u

const struct service *programs_service(const struct programs *programs, octo_node_id id)
{
    static const struct service none;
    const struct programs_role *const role = programs_role(programs, id);

    if (test_kind_of(programs)->runs_in_place && id == TEST_NODE)
        return &programs->test.service;
    return role != NULL ? &role->service : &none;
}

/* ---- Values ---------------------------------------------------------------------------------- */

static bool item_refuse(const struct apply *apply, const char *wants, const char *item)
{
    return ENTRY_REFUSE(apply, "'%s' of '%s' needs %s, not '%.60s'", apply->entry->key,
                        apply->entry->group, wants, item);
}

bool line_key_read(const struct apply *apply)
{
    char **const to = apply->to;

    *to = text_copy(entry_text(apply->entry));
    return (**to != '\0' && strpbrk(*to, "\n\t") == NULL) ||
           item_refuse(apply, "one line of text", *to);
}

/* Returns an empty list that can hold all parts of a text, in one block with a copy of that. */
static char **list_create(const char *text, char **copy)
{
    const size_t size = strlen(text) + 1, slots = size + 3;
    char **const list = calloc(1, slots * sizeof *list + size);

    octo_assert(list != NULL);
    *copy = memcpy(list + slots, text, size);
    return list;
}

char **value_list(const struct entry *entry, const char *separators)
{
    char *text;
    char **const list = list_create(entry_text(entry), &text);

    for (size_t count = 0; text != NULL && *text != '\0';) {
        char *const item = strsep(&text, entry->is_list ? ENTRY_ITEM_END : separators);
        if (entry->is_list || *item != '\0')
            list[count++] = item;
    }
    return list;
}

static char **list_store(const struct apply *apply, const char *separators)
{
    return *(char ***)apply->to = value_list(apply->entry, separators);
}

bool lines_key_read(const struct apply *apply)
{
    return list_store(apply, "\n") != NULL;
}

bool groups_key_read(const struct apply *apply)
{
    return list_store(apply, "," BLANKS) != NULL;
}

char words_split(const char *at, char ***to)
{
    char *out;
    char quote = '\0';

    *to = list_create(at, &out);
    for (size_t count = 0; *(at += strspn(at, BLANKS)) != '\0'; *out++ = '\0') {
        (*to)[count++] = out;
        for (; *at != '\0' && (quote != '\0' || strchr(BLANKS, *at) == NULL); at++) {
            if (*at == quote)
                quote = '\0';
            else if (quote == '\0' && (*at == '"' || *at == '\''))
                quote = *at;
            else if (quote == '\0' && strchr("$;&|<>`", *at) != NULL)
                return *at;
            else if (*at == '\\' && at[1] != '\0' &&
                     (quote == '\0' || (quote == '"' && strchr("\"\\$`", at[1]) != NULL)))
                *out++ = *++at;
            else
                *out++ = *at;
        }
    }
    return quote;
}

bool arguments_key_read(const struct apply *apply)
{
    char ***const to = apply->to;

    if (apply->entry->is_list) {
        *to = value_list(apply->entry, "");
        return true;
    }
    const char flaw = words_split(entry_text(apply->entry), to);
    if (flaw == '"' || flaw == '\'')
        return item_refuse(apply, "quotes in pairs", entry_text(apply->entry));
    return flaw == '\0' ||
           ENTRY_REFUSE(apply,
                        "'%s' runs without a shell, so '%c' has no effect; quote it, or use 'node'",
                        apply->entry->key, flaw);
}

bool health_key_read(const struct apply *apply)
{
    static char shell[] = "/bin/sh", flag[] = "-c";
    char **const list = list_store(apply, "");

    if (apply->entry->is_list)
        return true;
    if (list[0] == NULL)
        return item_refuse(apply, "a command, or off", "");
    list[2] = list[0];
    list[1] = flag;
    list[0] = strcasecmp(list[2], "off") == 0 ? NULL : shell;
    return true;
}

bool variables_key_read(const struct apply *apply)
{
    for (char **item = list_store(apply, "\n"); *item != NULL; item++) {
        if (strcspn(*item, "=") == 0 || (!apply->entry->is_list && strpbrk(*item, BLANKS) != NULL))
            return item_refuse(apply, "lines of 'NAME: VALUE', or a list of NAME=VALUE", *item);
    }
    return true;
}

static bool host_check(const struct apply *apply, const char *name, size_t size)
{
    return (size > 0 && size < SERVICE_HOST_BYTES && strspn(name, HOST_LETTERS) == size &&
            name[0] != '.' && name[size - 1] != '.' && strstr(name, "..") == NULL) ||
           item_refuse(apply, "a name of up to 63 letters, digits, '-', '_' and '.'", name);
}

bool host_names_key_read(const struct apply *apply)
{
    char **const list = list_store(apply, "," BLANKS);

    for (char **item = list; *item != NULL; item++) {
        if (item == list + SERVICE_ALIASES_MAX)
            return ENTRY_REFUSE(apply, "'%s' has more than %u %s", apply->entry->group,
                                SERVICE_ALIASES_MAX, apply->entry->key);
        if (!host_check(apply, *item, strlen(*item)))
            return false;
    }
    return true;
}

bool extra_hosts_key_read(const struct apply *apply)
{
    for (char **item = list_store(apply, "," BLANKS); *item != NULL; item++) {
        const char *const sign = strchr(*item, '=');
        struct in6_addr address;
        if (sign == NULL || (inet_pton(AF_INET, sign + 1, &address) != 1 &&
                             inet_pton(AF_INET6, sign + 1, &address) != 1))
            return item_refuse(apply, "NAME=ADDRESS, with an IP address", *item);
        if (!host_check(apply, *item, (size_t)(sign - *item)))
            return false;
    }
    return true;
}

int service_signal(const char *text)
{
    /* These are the numbers of Linux on x86-64, from 1. */
    static const char *const names[] = {
        "HUP",  "INT",  "QUIT", "ILL",    "TRAP",   "ABRT",  "BUS",  "FPE",  "KILL", "USR1", "SEGV",
        "USR2", "PIPE", "ALRM", "TERM",   "STKFLT", "CHLD",  "CONT", "STOP", "TSTP", "TTIN", "TTOU",
        "URG",  "XCPU", "XFSZ", "VTALRM", "PROF",   "WINCH", "IO",   "PWR",  "SYS"};
    const int first_queued = 34, last = 64;
    char *end;

    text += strncasecmp(text, "SIG", 3) == 0 ? 3 : 0;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcasecmp(text, names[i]) == 0)
            return (int)i + 1;
    }
    const int base = strncasecmp(text, "RTMIN", 5) == 0 ? first_queued : 0;
    const long number = strtol(text + (base != 0 ? 5 : 0), &end, 10);
    return *end == '\0' && number >= 0 && number <= last - base ? base + (int)number : 0;
}

/* ---- Volumes --------------------------------------------------------------------------------- */

/* Removes "." and needless slashes. False: the path is relative or too long, or has "..". */
static bool path_clean(char *path)
{
    char *out = path;

    if (path[0] != '/' || strlen(path) > PATH_MOST)
        return false;
    for (const char *at = path; *(at += strspn(at, "/")) != '\0';) {
        const size_t size = strcspn(at, "/");
        if (size == 2 && strncmp(at, "..", 2) == 0)
            return false;
        if (size > 1 || *at != '.') {
            *out++ = '/';
            out = (char *)memmove(out, at, size) + size;
        }
        at += size;
    }
    out[out == path] = '\0';
    return true;
}

/* Cuts [SOURCE:]TARGET[:OPTION,...] into its parts. */
static bool volume_parse(char *text, struct service_volume *volume)
{
    volume->target = strsep(&text, ":");
    if (text != NULL && text[0] == '/' && volume->kind != VOLUME_TMPFS) {
        volume->source = volume->target;
        volume->target = strsep(&text, ":");
        volume->kind = strspn(volume->source, "./") > 0 ? VOLUME_BIND : VOLUME_NAMED;
        /* Nodes share a bind mount if its source has the same text. */
        for (size_t size = strlen(volume->source);
             volume->kind == VOLUME_BIND && size > 1 && volume->source[size - 1] == '/'; size--)
            volume->source[size - 1] = '\0';
    }
    for (const char *option; (option = strsep(&text, ",")) != NULL;) {
        if (strcmp(option, "ro") == 0)
            volume->read_only = true;
        else if (strcmp(option, "nocopy") == 0)
            volume->no_copy = true;
        else if (strcmp(option, "rw") != 0)
            return false;
    }
    if (volume->kind == VOLUME_NAMED &&
        (volume->source[0] == '\0' || volume->source[strspn(volume->source, HOST_LETTERS)] != '\0'))
        return false;
    if (volume->kind == VOLUME_BIND && strcmp(volume->source, "/dev/null") == 0)
        *volume = (struct service_volume){.kind = VOLUME_NULL, .target = volume->target};
    return path_clean(volume->target) && volume->target[1] != '\0';
}

/* Skips the slashes and the names "." at the start of a path. */
static const char *name_next(const char *path)
{
    while (path[0] == '/' || (path[0] == '.' && (path[1] == '/' || path[1] == '\0')))
        path++;
    return path;
}

/* Only the texts are compared, because a bundle has to give the same answer on any host. */
const char *volume_within(const struct service_volume *outer, const struct service_volume *inner)
{
    if (outer->kind != inner->kind || outer->source == NULL)
        return NULL;
    if (strcmp(outer->source, inner->source) == 0)
        return "";
    if (outer->kind != VOLUME_BIND || (outer->source[0] == '/') != (inner->source[0] == '/'))
        return NULL;
    const char *rest = name_next(inner->source);
    for (const char *at = name_next(outer->source); *at != '\0';) {
        const size_t size = strcspn(at, "/");
        if (strcspn(rest, "/") != size || strncmp(at, rest, size) != 0)
            return NULL;
        at = name_next(at + size);
        rest = name_next(rest + size);
    }
    for (const char *at = rest; *at != '\0'; at = name_next(at + strcspn(at, "/"))) {
        if (strcspn(at, "/") == 2 && strncmp(at, "..", 2) == 0)
            return NULL;
    }
    return rest;
}

static bool volume_add(const struct apply *apply, struct service *service,
                       struct service_volume volume)
{
    struct service_volume *const end = service->volumes + service->volume_count;
    struct service_volume *place = service->volumes;

    if (service->volume_count == SERVICE_VOLUMES_MAX)
        return ENTRY_REFUSE(apply, "'%s' has more than %u volumes", apply->entry->group,
                            SERVICE_VOLUMES_MAX);
    while (place < end && strcmp(place->target, volume.target) < 0)
        place++;
    if (place < end && strcmp(place->target, volume.target) == 0)
        return ENTRY_REFUSE(apply, "'%s' has two volumes at %s", apply->entry->group,
                            volume.target);
    memmove(place + 1, place, (size_t)(end - place) * sizeof *place);
    *place = volume;
    place->target = text_copy(volume.target);
    place->source = volume.source != NULL ? text_copy(volume.source) : NULL;
    service->volume_count++;
    return true;
}

bool volumes_key_read(const struct apply *apply)
{
    struct service *const service = &((struct programs_role *)apply->group)->service;
    const enum volume_kind kind = (enum volume_kind)apply->key->variant;
    const char *const wants =
        kind == VOLUME_TMPFS
            ? "a list of absolute paths"
            : "a list of /PATH, NAME:/PATH or ./HOST:/PATH, each with :ro if wanted";
    char **const list = value_list(apply->entry, "\n");
    bool good = true;

    for (char **item = list; good && *item != NULL; item++) {
        struct service_volume volume = {.kind = kind};
        char *const parts = text_copy(*item);
        good = strstr(parts, ", ") == NULL && volume_parse(parts, &volume)
                   ? volume_add(apply, service, volume)
                   : item_refuse(apply, wants, *item);
        free(parts);
    }
    free(list);
    return good;
}

static bool is_permission(const char *text)
{
    const size_t digits = strspn(text, "01234567");

    if (digits < 3 || digits > 4 || text[digits] == '\0')
        return digits == 3 || digits == 4;
    const char *const owner = text + digits + 1;
    return text[digits] == ' ' && strcspn(owner, ":") > 0 && strpbrk(owner, BLANKS) == NULL;
}

/* Reads the items PATH=VALUE of `files` or `permissions`. */
bool paths_key_read(const struct apply *apply)
{
    const bool permissions = apply->key->variant != 0;

    for (char **item = list_store(apply, ""); *item != NULL; item++) {
        const size_t size = strcspn(*item, "=");
        char path[PATH_MOST + 2];
        (void)snprintf(path, sizeof path, "%.*s", (int)size, *item);
        if (!apply->entry->is_list || !path_clean(path) ||
            (permissions && ((*item)[size] == '\0' || !is_permission(*item + size + 1))))
            return item_refuse(apply,
                               permissions ? "lines such as '/PATH: 600' or '/PATH: 640 USER:GROUP'"
                                           : "lines of '/PATH: TEXT'",
                               *item);
    }
    return true;
}

/* ---- Other keys ------------------------------------------------------------------------------ */

bool folder_key_read(const struct apply *apply)
{
    return line_key_read(apply) &&
           (path_clean(*(char **)apply->to) ||
            item_refuse(apply, "an absolute path without '..'", entry_text(apply->entry)));
}

bool container_key_read(const struct apply *apply)
{
    const char *const text = entry_text(apply->entry);
    bool on = false;

    return (command_switch(text, &on) && on) || item_refuse(apply, "on, or to be left out", text);
}

bool host_name_key_read(const struct apply *apply)
{
    const char *const text = entry_text(apply->entry);

    return host_check(apply, text, strlen(text)) && line_key_read(apply);
}

bool replica_name_key_read(const struct apply *apply)
{
    const char *const text = entry_text(apply->entry);

    return host_name_key_read(apply) && (strlen(text) + sizeof "-15" <= SERVICE_HOST_BYTES ||
                                         item_refuse(apply, "a name of up to 60 bytes", text));
}

bool stop_signal_key_read(const struct apply *apply)
{
    const char *const text = entry_text(apply->entry);
    const int number = *(int *)apply->to = service_signal(text);

    return number != 0 || item_refuse(apply, "a signal, such as SIGINT", text);
}

/* ---- Dependencies ---------------------------------------------------------------------------- */

static struct programs_role *role_named(struct programs_cluster *cluster, const char *name)
{
    for (uint32_t i = 0; i < cluster->role_count; i++) {
        if (strcmp(cluster->roles[i].name, name) == 0)
            return &cluster->roles[i];
    }
    return NULL;
}

static bool dependency_read(const struct apply *apply, struct programs_cluster *cluster, char *item)
{
    static const struct {
        const char *word;
        enum service_condition condition;
        bool optional;
    } forms[] = {{"started", SERVICE_STARTED, false},
                 {"healthy", SERVICE_HEALTHY, false},
                 {"completed", SERVICE_COMPLETED, false},
                 {"healthy-or-failed", SERVICE_HEALTHY, true},
                 {"completed-or-failed", SERVICE_COMPLETED, true}};
    const char *const name = strsep(&item, "=");
    const struct programs_role *const other = role_named(cluster, name);
    struct service *const own = &role_named(cluster, apply->entry->group)->service;
    size_t form = 0;

    if (other == NULL)
        return item_refuse(apply, "roles of this scenario", name);
    while (item != NULL && strcmp(item, forms[form].word) != 0) {
        if (++form == sizeof forms / sizeof forms[0])
            return item_refuse(
                apply, "started, healthy or completed, the last two also with -or-failed", item);
    }
    const enum service_condition condition = forms[form].condition;
    char *const *const check = other->service.health.command;
    if (condition == SERVICE_HEALTHY &&
        (check != NULL ? *check == NULL : other->service.image == NULL))
        return ENTRY_REFUSE(apply, "'%s' waits until '%s' is healthy, which has no health check",
                            apply->entry->group, name);
    if (condition == SERVICE_COMPLETED && !other->service.job)
        return ENTRY_REFUSE(apply, "'%s' waits until '%s' has completed, which needs 'job: on'",
                            apply->entry->group, name);
    own->awaited[condition] |= other->nodes;
    own->optional |= forms[form].optional ? other->nodes : 0;
    return true;
}

static bool waits_for_itself(const struct programs_cluster *cluster, uint32_t nodes)
{
    uint32_t awaited = 0;

    for (uint32_t step = 0; step < cluster->role_count * cluster->role_count; step++) {
        const struct programs_role *const role = &cluster->roles[step % cluster->role_count];
        for (size_t i = 0; i < SERVICE_CONDITIONS && (role->nodes & (nodes | awaited)) != 0; i++)
            awaited |= role->service.awaited[i];
    }
    return (awaited & nodes) != 0;
}

bool services_link(const struct entries *entries, struct programs_cluster *cluster)
{
    bool good = true;

    for (uint32_t i = 0; good && i < entries->count; i++) {
        const struct entry *const entry = &entries->items[i];
        if (strcmp(entry->section, "roles") != 0 || entry->group[0] == '\0' ||
            strcmp(entry->key, "depends-on") != 0)
            continue;
        char **const list = value_list(entry, "," BLANKS);
        for (char **item = list; good && *item != NULL; item++)
            good = dependency_read(&(struct apply){.entries = entries, .entry = entry}, cluster,
                                   *item);
        free(list);
        if (good && waits_for_itself(cluster, role_named(cluster, entry->group)->nodes))
            return entries_refuse(entries, entry->line, "the dependencies of '%s' form a cycle",
                                  entry->group);
    }
    return good;
}
