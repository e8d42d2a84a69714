/* What is replaced in the texts of a run before they are reported or saved: the values of variables
 * that may be secrets, and the folders that differ between computers (docs/failures.md). No run
 * sees a masked text. Private to sim/. */
#ifndef OCTO_SIM_SCENARIO_MASKS_H
#define OCTO_SIM_SCENARIO_MASKS_H

#include <stddef.h>

struct programs;
struct masks;

enum mask_kinds { MASK_SECRETS = 1, MASK_SECRETS_AND_FOLDERS };

/* text_masked returns a copy of *size bytes, with a terminator, and updates *size. The caller frees
 * it. It returns NULL if there is nothing to replace, or `programs` is NULL. The scenario must be
 * sealed. */
[[nodiscard]] char *text_masked(const struct programs *programs, enum mask_kinds kinds,
                                const char *text, size_t *size);

/* These do the same in place, and cut off what does not fit. text_mask replaces both kinds. */
void text_mask(const struct programs *programs, char *text, size_t capacity);
void text_mask_secrets(const struct programs *programs, char *text, size_t capacity);

void masks_free(struct masks *masks);

/* ---- secrets.c ---- */

/* setting_secrets calls `take`, unless it is NULL, for each part of NAME=VALUE that may be a
 * secret, and returns whether there is one. It is pure. */
typedef void secret_taker(void *context, const char *secret, size_t size);
bool setting_secrets(const char *setting, secret_taker *take, void *context);

/* url_password returns the size of the password in a URL, of which `at` is the "://", or 0. It sets
 * *offset to its start. */
size_t url_password(const char *at, size_t size, size_t *offset);

/* secret_keep notes a setting of --env, if it has a secret, for this process and its children. A
 * plan has only the name. secret_value returns that value, or else the variable's, or NULL. */
void secret_keep(const char *setting);
const char *secret_value(const char *name);

/* stated_secrets is setting_secrets for --env, and for the variables and secrets of a scenario's
 * services. It returns the first setting that has one, or NULL. */
const char *stated_secrets(const struct programs *programs, secret_taker *take, void *context);

#endif
