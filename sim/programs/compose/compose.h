/* This translates a compose file into the roles of a scenario (docs/programs/compose.md). It reads
 * the form that `docker compose config --format json` prints, so variables, anchors, env_file,
 * includes and profiles have been resolved. The rest of the engine knows only the roles.
 *
 *     load.c      the file, or the output of Compose, as JSON
 *     services.c  the names of the roles, and what services say about each other
 *     keys.c      the keys of one service
 *     merge.c     those roles and the scenario's own, as its entries
 *
 * Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_COMPOSE_COMPOSE_H
#define OCTO_SIM_PROGRAMS_COMPOSE_COMPOSE_H

#include "sim/scenario/compose.h"

#include <jansson.h>

struct translation {
    const struct entries *entries;
    const struct entry *key; /* `compose` */
    const char *folder;      /* of the scenario */
    char **waived;           /* the items of `compose-ignore` and then NULL; or NULL */
    json_t *project;         /* the compose file */
    /* These objects have the names of services as keys. A role is an object with the keys of a
     * scenario, whose values are strings or arrays of them. */
    json_t *names, *roles;
    json_t *ignored,
        *refused; /* Both have keys of the file; `refused` also the first service of each. */
};

compose_translator compose_translate;

/* Each of these returns false after entries_refuse. project_load sets `project`. project_translate
 * does all the rest, into `entries`, and releases the project. services_translate fills the four
 * objects. */
bool project_load(struct translation *translation);
bool project_translate(struct translation *translation, struct entries *entries, char **ignored);
bool services_translate(struct translation *translation);

/* keys_translate fills the role of a service, once all roles exist and have their names. */
void keys_translate(struct translation *translation, const char *service);
/* key_unsupported refuses a key, unless `compose-ignore` has it. */
void key_unsupported(struct translation *translation, const char *service, const char *key);

/* role_set and role_append take over the reference to `value`. role_append leaves out an item that
 * the list has already. */
void role_set(json_t *role, const char *key, json_t *value);
void role_append(json_t *role, const char *key, json_t *value);

/* text_at returns the string that an object has for a key, or else "". */
static inline const char *text_at(const json_t *object, const char *key)
{
    const char *const text = json_string_value(json_object_get(object, key));

    return text != NULL ? text : "";
}

#endif
