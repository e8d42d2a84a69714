/* This finds the user of a container in its own /etc/passwd and /etc/group. */
#include "sim/programs/linux/containers/container.h"
#include "sim/programs/tracer/storage.h"

#include <stdlib.h>

#define TABLE_BYTES_MAX (1u << 20)
#define FIELDS          7u
/* These are Docker's: CHOWN, DAC_OVERRIDE, FOWNER, FSETID, KILL, SETGID, SETUID, SETPCAP,
 * NET_BIND_SERVICE, NET_RAW, SYS_CHROOT, MKNOD, AUDIT_WRITE and SETFCAP. */
#define CAPABILITIES    0xa80425fbu

enum field { FIELD_NAME = 0, FIELD_ID = 2, FIELD_GROUP = 3, FIELD_MEMBERS = 3, FIELD_HOME = 5 };

struct row {
    struct row *next;
    const char *fields[FIELDS];
};

/* This memory stays readable during the present item. */
static void *temporary(struct linux_model *model, size_t size)
{
    void *const memory = model_alloc(model, size);

    model_free(model, memory);
    return memory;
}

static uint32_t id_of(const char *text)
{
    const size_t digits = strspn(text, "0123456789");

    if (digits == 0 || text[digits] != '\0')
        return NO_ID;
    return (uint32_t)octo_min_u64(strtoull(text, NULL, 10), NO_ID);
}

/* Returns NULL if there is no such file. */
static char *text_read(struct computer *computer, const char *path)
{
    const struct inode *const inode = overlay_resolve(computer, path, 0);

    if (inode == NULL || !S_ISREG(inode->mode))
        return NULL;
    const size_t size = octo_min_u64(inode->size, TABLE_BYTES_MAX);
    char *const text = temporary(computer->model, size + 1);
    const int handle =
        inode->uncopied ? input_open(computer->model, inode->input) : storage_share(inode->handle);
    if (handle >= 0) {
        (void)storage_read(handle, 0, text, size);
        storage_close(handle);
    }
    return text;
}

static const struct row *table_read(struct computer *computer, const char *path)
{
    char *rest = text_read(computer, path);
    struct row *first = NULL, **link = &first;

    for (char *line; (line = strsep(&rest, "\n")) != NULL;) {
        struct row row = {.next = NULL};
        for (uint32_t i = 0; i < FIELDS; i++)
            row.fields[i] = line != NULL ? strsep(&line, ":") : "";
        if (row.fields[FIELD_NAME][0] == '#' || id_of(row.fields[FIELD_ID]) == NO_ID)
            continue;
        *link = memcpy(temporary(computer->model, sizeof row), &row, sizeof row);
        link = &(*link)->next;
    }
    return first;
}

static const struct row *row_find(const struct row *row, const char *name_or_id)
{
    const uint32_t id = id_of(name_or_id);

    while (row != NULL && (id != NO_ID ? id_of(row->fields[FIELD_ID]) != id
                                       : strcmp(row->fields[FIELD_NAME], name_or_id) != 0))
        row = row->next;
    return row;
}

/* A number needs no row. */
static uint32_t id_find(const struct row *table, const char *name_or_id)
{
    const struct row *const row = row_find(table, name_or_id);

    return id_of(row != NULL ? row->fields[FIELD_ID] : name_or_id);
}

static bool is_member(const char *members, const char *name)
{
    for (size_t size; *(members += strspn(members, ",")) != '\0'; members += size) {
        size = strcspn(members, ",");
        if (size == strlen(name) && strncmp(members, name, size) == 0)
            return true;
    }
    return false;
}

static bool group_add(const struct computer *computer, struct byte_string *ids,
                      const struct row *groups, const char *name)
{
    const uint32_t id = id_find(groups, name);

    string_append(computer->model, ids, &id, sizeof id);
    return id != NO_ID || container_fails(computer, "its /etc/group has no group '%.64s'", name);
}

bool owner_set(struct computer *computer, struct inode *inode, const char *text)
{
    char *group = memcpy(temporary(computer->model, strlen(text) + 1), text, strlen(text) + 1);
    const char *const user = strsep(&group, ":");

    inode->owner = id_find(table_read(computer, "/etc/passwd"), user);
    if (inode->owner == NO_ID)
        return container_fails(computer, "its /etc/passwd has no user '%.64s'", user);
    if (group != NULL)
        inode->group = id_find(table_read(computer, "/etc/group"), group);
    return inode->group != NO_ID ||
           container_fails(computer, "its /etc/group has no group '%.64s'", group);
}

bool account_find(struct computer *computer, const char *text)
{
    struct container *const container = computer->container;
    const struct row *const users = table_read(computer, "/etc/passwd");
    const struct row *const groups = table_read(computer, "/etc/group");
    char *stated = memcpy(temporary(computer->model, strlen(text) + 1), text, strlen(text) + 1);
    const char *const name = strsep(&stated, ":");
    const struct row *const own = row_find(users, name);
    const bool has_group = stated != NULL && stated[0] != '\0';
    const char *const usual = own != NULL ? own->fields[FIELD_GROUP] : "0";
    const char *const group = has_group ? stated : usual;
    struct byte_string ids = {.size = 0};

    if (id_find(users, name) == NO_ID)
        return container_fails(computer, "its /etc/passwd has no user '%.64s'", name);
    bool found = group_add(computer, &ids, groups, group);
    for (const struct row *row = groups; own != NULL && !has_group && row != NULL;
         row = row->next) {
        if (is_member(row->fields[FIELD_MEMBERS], own->fields[FIELD_NAME]) &&
            id_of(row->fields[FIELD_ID]) != id_of(group))
            found &= group_add(computer, &ids, NULL, row->fields[FIELD_ID]);
    }
    for (char *const *more = container->service->groups; more != NULL && *more != NULL; more++)
        found &= group_add(computer, &ids, groups, *more);
    container->user = credentials_of(id_find(users, name), id_find(groups, group), CAPABILITIES);
    credentials_groups_set(&container->user, (void *)ids.bytes,
                           (uint32_t)(ids.size / sizeof(uint32_t)));
    model_free(computer->model, container->home);
    container->home = own != NULL && own->fields[FIELD_HOME][0] != '\0'
                          ? model_string(computer->model, own->fields[FIELD_HOME])
                          : NULL;
    return found;
}
