/* This reads the keys of a role that service.h has. */
#include "sim/scenario/values.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define HOST_LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."
#define BLANKS       " \t\n"
#define PATH_MOST    255u

/* The table lists (name, key). Those up to CONTAINER make the role a container. */
/* clang-format off */
#define SERVICE_KEYS(K) \
    K(IMAGE, "image") K(UPGRADE_IMAGE, "upgrade-image") K(USER, "user") K(GROUPS, "groups") \
    K(FOLDER, "folder") K(READ_ONLY, "read-only") K(VOLUMES, "volumes") K(TMPFS, "tmpfs") \
    K(FILES, "files") K(PERMISSIONS, "permissions") K(NETWORKS, "networks") \
    K(INIT, "init") K(TTY, "tty") K(CONTAINER, "container") K(ENTRYPOINT, "entrypoint") \
    K(COMMAND, "command") K(ENVIRONMENT, "environment") K(HOSTNAME, "hostname") \
    K(ALIASES, "aliases") K(EXTRA_HOSTS, "extra-hosts") K(FAULT_GROUP, "fault-group") \
    K(REPLICA_NAME, "replica-name") \
    K(HEALTH, "health") K(HEALTH_INTERVAL, "health-interval") K(HEALTH_TIMEOUT, "health-timeout") \
    K(HEALTH_RETRIES, "health-retries") K(HEALTH_START_PERIOD, "health-start-period") \
    K(HEALTH_START_INTERVAL, "health-start-interval") \
    K(DEPENDS_ON, "depends-on") K(JOB, "job") K(STOP_SIGNAL, "stop-signal") \
    K(STOP_TIMEOUT, "stop-timeout")
/* clang-format on */

#define KEY_ENUM(name, key) KEY_##name,
enum service_key { SERVICE_KEYS(KEY_ENUM) };
#define KEY_TEXT(name, key) key,
const char *const service_keys[] = {SERVICE_KEYS(KEY_TEXT) NULL};

const char *const service_list_keys[] = {
    "compose-ignore", "images",     "groups",           "volumes", "tmpfs",
    "entrypoint",     "command",    "environment",      "aliases", "extra-hosts",
    "health",         "depends-on", "compose",          "files",   "permissions",
    "networks",       "test",       "test-environment", NULL};
const char *const service_pair_keys[] = {"environment", "extra-hosts",      "depends-on", "files",
                                         "permissions", "test-environment", NULL};

const struct service *programs_service(const struct programs *programs, octo_node_id id)
{
    static const struct service none;
    const struct programs_role *const role = programs_role(programs, id);

    if (programs_have_test(programs) && id == TEST_NODE)
        return &programs->test.service;
    return role != NULL ? &role->service : &none;
}

/* ---- Values ---------------------------------------------------------------------------------- */

static bool item_refuse(const struct apply *apply, const char *wants, const char *item)
{
    return entries_refuse(apply->entries, apply->entry->line, "'%s' of '%s' needs %s, not '%.60s'",
                          apply->entry->key, apply->entry->group, wants, item);
}

static char *text_copy(const char *text)
{
    char *const copy = strdup(text);

    octo_assert(copy != NULL);
    return copy;
}

static bool text_read(const struct apply *apply, char **to)
{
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

static bool command_read(const struct apply *apply, char ***to)
{
    if (apply->entry->is_list) {
        *to = value_list(apply->entry, "");
        return true;
    }
    const char flaw = words_split(entry_text(apply->entry), to);
    if (flaw == '"' || flaw == '\'')
        return item_refuse(apply, "quotes in pairs", entry_text(apply->entry));
    return flaw == '\0' ||
           entries_refuse(
               apply->entries, apply->entry->line,
               "'%s' runs without a shell, so '%c' has no effect; quote it, or use 'node'",
               apply->entry->key, flaw);
}

static bool health_read(const struct apply *apply, char ***to)
{
    static char shell[] = "/bin/sh", flag[] = "-c";
    char **const list = *to = value_list(apply->entry, "");

    if (apply->entry->is_list)
        return true;
    if (list[0] == NULL)
        return item_refuse(apply, "a command, or off", "");
    list[2] = list[0];
    list[1] = flag;
    list[0] = strcasecmp(list[2], "off") == 0 ? NULL : shell;
    return true;
}

static bool environment_read(const struct apply *apply, char ***to)
{
    for (char **item = *to = value_list(apply->entry, "\n"); *item != NULL; item++) {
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

static bool names_read(const struct apply *apply, char ***to)
{
    for (char **item = *to = value_list(apply->entry, "," BLANKS); *item != NULL; item++) {
        if (item == *to + SERVICE_ALIASES_MAX)
            return entries_refuse(apply->entries, apply->entry->line, "'%s' has more than %u %s",
                                  apply->entry->group, SERVICE_ALIASES_MAX, apply->entry->key);
        if (!host_check(apply, *item, strlen(*item)))
            return false;
    }
    return true;
}

static bool extra_hosts_read(const struct apply *apply, char ***to)
{
    for (char **item = *to = value_list(apply->entry, "," BLANKS); *item != NULL; item++) {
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
        return entries_refuse(apply->entries, apply->entry->line, "'%s' has more than %u volumes",
                              apply->entry->group, SERVICE_VOLUMES_MAX);
    while (place < end && strcmp(place->target, volume.target) < 0)
        place++;
    if (place < end && strcmp(place->target, volume.target) == 0)
        return entries_refuse(apply->entries, apply->entry->line, "'%s' has two volumes at %s",
                              apply->entry->group, volume.target);
    memmove(place + 1, place, (size_t)(end - place) * sizeof *place);
    *place = volume;
    place->target = text_copy(volume.target);
    place->source = volume.source != NULL ? text_copy(volume.source) : NULL;
    service->volume_count++;
    return true;
}

static bool volumes_read(const struct apply *apply, struct service *service, enum volume_kind kind)
{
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
static bool paths_read(const struct apply *apply, bool permissions, char ***to)
{
    for (char **item = *to = value_list(apply->entry, ""); *item != NULL; item++) {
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

/* ---- Keys ------------------------------------------------------------------------------------ */

static bool time_read(const struct apply *apply, octo_time_ns *time)
{
    return value_number(apply, UNIT_NS, OCTO_MS, 3600 * OCTO_SECOND, time);
}

bool service_key_read(const struct apply *apply, size_t number, struct service *service)
{
    const char *const text = entry_text(apply->entry);
    bool on = false;

    service->stated = true;
    service->container |= number <= KEY_CONTAINER;
    switch ((enum service_key)number) {
    case KEY_IMAGE:
        return text_read(apply, &service->image);
    case KEY_UPGRADE_IMAGE:
        return text_read(apply, &service->upgrade_image);
    case KEY_USER:
        return text_read(apply, &service->user);
    case KEY_GROUPS:
        service->groups = value_list(apply->entry, "," BLANKS);
        return true;
    case KEY_FOLDER:
        return text_read(apply, &service->folder) &&
               (path_clean(service->folder) ||
                item_refuse(apply, "an absolute path without '..'", text));
    case KEY_READ_ONLY:
        return value_switch(apply, &service->read_only);
    case KEY_VOLUMES:
        return volumes_read(apply, service, VOLUME_OWN);
    case KEY_TMPFS:
        return volumes_read(apply, service, VOLUME_TMPFS);
    case KEY_FILES:
        return paths_read(apply, false, &service->files);
    case KEY_PERMISSIONS:
        return paths_read(apply, true, &service->permissions);
    case KEY_NETWORKS:
        return names_read(apply, &service->networks);
    case KEY_INIT:
        return value_switch(apply, &service->init);
    case KEY_TTY:
        return value_switch(apply, &service->tty);
    case KEY_CONTAINER:
        return (command_switch(text, &on) && on) ||
               item_refuse(apply, "on, or to be left out", text);
    case KEY_ENTRYPOINT:
        return command_read(apply, &service->entrypoint);
    case KEY_COMMAND:
        return command_read(apply, &service->command);
    case KEY_ENVIRONMENT:
        return environment_read(apply, &service->environment);
    case KEY_HOSTNAME:
        return host_check(apply, text, strlen(text)) && text_read(apply, &service->hostname);
    case KEY_ALIASES:
        return names_read(apply, &service->aliases);
    case KEY_REPLICA_NAME:
        return host_check(apply, text, strlen(text)) && text_read(apply, &service->replica_name) &&
               (strlen(text) + sizeof "-15" <= SERVICE_HOST_BYTES ||
                item_refuse(apply, "a name of up to 60 bytes", text));
    case KEY_EXTRA_HOSTS:
        return extra_hosts_read(apply, &service->extra_hosts);
    case KEY_FAULT_GROUP:
        return host_check(apply, text, strlen(text)) && text_read(apply, &service->fault_group);
    case KEY_HEALTH:
        return health_read(apply, &service->health.command);
    case KEY_HEALTH_INTERVAL:
        return time_read(apply, &service->health.interval_ns);
    case KEY_HEALTH_TIMEOUT:
        return time_read(apply, &service->health.timeout_ns);
    case KEY_HEALTH_RETRIES:
        return value_small_number(apply, UNIT_COUNT, 0, INT32_MAX, &service->health.retries);
    case KEY_HEALTH_START_PERIOD:
        return time_read(apply, &service->health.start_period_ns);
    case KEY_HEALTH_START_INTERVAL:
        return time_read(apply, &service->health.start_interval_ns);
    case KEY_DEPENDS_ON: /* services_link reads it, when all roles are known. */
        return true;
    case KEY_JOB:
        return value_switch(apply, &service->job);
    case KEY_STOP_SIGNAL:
        service->stop_signal = service_signal(text);
        return service->stop_signal != 0 || item_refuse(apply, "a signal, such as SIGINT", text);
    case KEY_STOP_TIMEOUT:
        return time_read(apply, &service->stop_ns);
    }
    return false;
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
    static const char *const words[SERVICE_CONDITIONS] = {"started", "healthy", "completed"};
    const char *const name = strsep(&item, "=");
    const struct programs_role *const other = role_named(cluster, name);
    enum service_condition condition = SERVICE_STARTED;

    if (other == NULL)
        return item_refuse(apply, "roles of this scenario", name);
    while (item != NULL && strcmp(item, words[condition]) != 0) {
        if (++condition == SERVICE_CONDITIONS)
            return item_refuse(apply, "started, healthy or completed", item);
    }
    char *const *const check = other->service.health.command;
    if (condition == SERVICE_HEALTHY &&
        (check != NULL ? *check == NULL : other->service.image == NULL))
        return entries_refuse(apply->entries, apply->entry->line,
                              "'%s' waits until '%s' is healthy, which has no health check",
                              apply->entry->group, name);
    if (condition == SERVICE_COMPLETED && !other->service.job)
        return entries_refuse(apply->entries, apply->entry->line,
                              "'%s' waits until '%s' has completed, which needs 'job: on'",
                              apply->entry->group, name);
    role_named(cluster, apply->entry->group)->service.awaited[condition] |= other->nodes;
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
            strcmp(entry->key, service_keys[KEY_DEPENDS_ON]) != 0)
            continue;
        char **const list = value_list(entry, "," BLANKS);
        for (char **item = list; good && *item != NULL; item++)
            good = dependency_read(&(struct apply){entries, entry, NULL}, cluster, *item);
        free(list);
        if (good && waits_for_itself(cluster, role_named(cluster, entry->group)->nodes))
            return entries_refuse(entries, entry->line, "the dependencies of '%s' form a cycle",
                                  entry->group);
    }
    return good;
}
