/* The parts behind inputs.h. Private to sim/programs/inputs/ and to the engine's table. */
#ifndef OCTO_SIM_PROGRAMS_INPUTS_SOURCES_H
#define OCTO_SIM_PROGRAMS_INPUTS_SOURCES_H

#include "sim/programs/inputs/bundle.h"
#include "sim/programs/inputs/inputs.h"
#include "sim/scenario/programs.h"

/* ---- host.c: the functions of inputs.h for a run without a bundle ---- */

int host_examine(const struct programs *programs, const char *key, struct input_facts *facts);
int host_list(const struct programs *programs, const char *key, input_visitor *visit,
              void *context);
int host_open(const struct programs *programs, const char *key);
void host_shown(const struct programs *programs, char shown[INPUTS_SHOWN_BYTES]);

/* host_path returns where the host has an input, or NULL. The caller frees it. host_split returns
 * the part of a key within its tree, and sets *root to the `root` of that, or to NULL. */
char *host_path(const struct programs *programs, const char *key);
const char *host_split(const struct programs *programs, const char *key, const char **root);
/* path_is_of_system says whether such a part lies in /usr, /bin, /sbin or /lib*. */
bool path_is_of_system(const char *path);

/* ---- containers.c ---- */

/* These return the image, or the source of the bind mount, that a key is in, and set *rest to the
 * key's part within that. NULL: it is in none. */
const char *image_split(const struct programs *programs, const char *key, const char **rest);
const char *bind_split(const struct programs *programs, const char *key, const char **rest);

/* These are the functions of inputs.h for a key in an image. */
int image_examine(const struct programs *programs, const char *key, struct input_facts *facts);
int image_list(const struct programs *programs, const char *key, input_visitor *visit,
               void *context);
int image_file_open(const struct programs *programs, const char *key);

bool containers_check(const struct programs *programs, char error[OCTO_SCENARIO_ERROR_BYTES]);

/* ---- outputs.c ---- */

/* file_is_output says whether Octo has written a file or folder of the host, or is writing it. */
bool file_is_output(const char *path);

/* ---- pack.c ---- */

/* These log an answer, if a bundle is being made. `facts` is NULL if the key does not exist. */
void pack_examined(const char *key, const struct input_facts *facts);
void pack_listed(const char *key, int result);
void pack_named(const char *key, const char *name);
void pack_opened(const char *key, int result);

extern const struct bundle_support bundle_support;

/* ---- private_files.c ---- */

/* secret_find says whether a bundle would give a secret away, and then names it in `error`. */
bool secret_find(const struct programs *programs, const struct bundle *bundle,
                 char error[BUNDLE_ERROR_BYTES]);

/* private_files_print lists what a bundle holds from outside the system's folders. */
void private_files_print(const struct programs *programs, const struct bundle *bundle, FILE *out);

#endif
