/* This translates a compose file into the roles of a scenario (docs/programs/containers.md). It
 * reads the form that `docker compose config --format json` prints, so variables, anchors,
 * env_file, includes and profiles have been resolved. The rest of the engine knows only the roles.
 *
 *     load.c      the file, or the output of Compose, as JSON
 *     services.c  the names of the roles, and what services say about each other
 *     groups.c    their fault groups
 *     keys.c      the keys of one service, with mounts.c for its volumes, secrets and configs
 *     merge.c     those roles and the scenario's own, as its entries
 *     init.c      a first scenario for a project
 *
 * Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_COMPOSE_COMPOSE_H
#define OCTO_SIM_PROGRAMS_COMPOSE_COMPOSE_H

#include "sim/scenario.h"
#include "sim/scenario/compose.h"

#include <jansson.h>

struct translation {
    const struct entries *entries;
    const struct entry *key; /* `compose` */
    const char *folder;      /* of the scenario */
    char **waived;           /* the items of `compose-ignore` and then NULL; or NULL */
    json_t *project;         /* the compose file */
    const char *override;    /* This file lies beside it, and was not merged; or NULL. */
    /* These objects have the names of services as keys. A role is an object with the keys of a
     * scenario, whose values are strings or arrays of them. */
    json_t *names, *roles;
    json_t *ignored,
        *refused;  /* Both have keys of the file; `refused` also the first service of each. */
    json_t *unset; /* Secrets or configs need these variables. */
};

compose_translator compose_translate;
/* compose_init is that member of struct programs_support. */
bool compose_init(FILE *scenario, FILE *commands, char error[OCTO_SCENARIO_ERROR_BYTES]);

/* Each of these returns false after entries_refuse. project_load sets `project`. project_translate
 * does all the rest, into `entries`, and releases the project. services_translate fills the
 * objects. */
bool project_load(struct translation *translation);
bool project_translate(struct translation *translation, struct entries *entries, char **ignored);
bool services_translate(struct translation *translation);

/* keys_translate fills the role of a service, once all roles exist and have their names. */
void keys_translate(struct translation *translation, const char *service);
/* groups_form gives the roles their fault groups. */
void groups_form(struct translation *translation);
/* key_unsupported refuses a key, unless `compose-ignore` has it. is_waived says whether it does. */
bool is_waived(struct translation *translation, const char *key);
void key_unsupported(struct translation *translation, const char *service, const char *key);

/* role_set and role_append take over the reference to `value`. role_append leaves out an item that
 * the list has already. */
void role_set(json_t *role, const char *key, json_t *value);
void role_append(json_t *role, const char *key, json_t *value);

/* is_among says whether a word is one of `words`, which has a blank before and after each. */
bool is_among(const char *word, const char *words);

/* text_at returns the string that an object has for a key, or else "". */
static inline const char *text_at(const json_t *object, const char *key)
{
    const char *const text = json_string_value(json_object_get(object, key));

    return text != NULL ? text : "";
}

#endif
