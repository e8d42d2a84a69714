/* What keys.c and mounts.c share. Private to sim/programs/compose/. */
#ifndef OCTO_SIM_PROGRAMS_COMPOSE_KEYS_H
#define OCTO_SIM_PROGRAMS_COMPOSE_KEYS_H

#include "sim/programs/compose/compose.h"

/* A key that is being translated. */
struct key {
    struct translation *translation;
    const char *service;
    json_t *role;
    const char *name, *target; /* in the compose file, and in the role */
    json_t *value;
};

/* ---- keys.c. `part` is a key within the value, or NULL for all of it. ---- */

/* part_refuse refuses a part, unless `compose-ignore` has it, and part_is_waived says whether it
 * does. part_ignore lists a part among those that have no effect. */
void part_refuse(const struct key *key, const char *part);
bool part_is_waived(const struct key *key, const char *part);
void part_ignore(const struct key *key, const char *part);
/* parts_check refuses the keys of an object, but for the `known` and the `ignored` ones. */
void parts_check(const struct key *key, json_t *object, const char *known, const char *ignored);

/* ---- mounts.c: each takes one item of its key ---- */

void volume_translate(const struct key *key);
void tmpfs_translate(const struct key *key);
void file_translate(const struct key *key); /* a secret or a config */

#endif
