/* The inputs of a run are the read-only files that programs see. Every look-up, listing and opening
 * of one passes through here. The answers come from the host's files, from a folder that `root`
 * names, from an image, or from a bundle, and they can be logged to make a bundle.
 *
 * An input has a key, which does not depend on the host. It is the path at which programs see it,
 * without symbolic links, and "" for the root. In the tree of a role's `root`, it begins with
 * INPUTS_ROOT and the number of the first node that has this root. The keys in an image or a bind
 * mount begin with that of its top, which has the name of a role.
 *
 * A negative result is a negative errno, or INPUTS_UNKNOWN if a bundle lacks the answer. */
#ifndef OCTO_SIM_PROGRAMS_INPUTS_INPUTS_H
#define OCTO_SIM_PROGRAMS_INPUTS_INPUTS_H

#include <stddef.h>
#include <stdint.h>

#define INPUTS_FILES        "/octo/files" /* the scenario's folder */
#define INPUTS_TOOLS        "/octo/bin"   /* the folder of the simulator's own program */
#define INPUTS_ROOT         "/octo/root-n"
#define INPUTS_LOCALES      "/usr/lib/locale"
#define INPUTS_ROOT_BYTES   32u
#define INPUTS_SHOWN_BYTES  2048u
#define INPUTS_UNKNOWN      INT32_MIN
#define INPUTS_DAMAGED      (INT32_MIN + 1) /* The cache of images has lost the file. */
#define INPUTS_TOP_BYTES    128u
/* The host's folders of this name are hidden in those of the user's. Python would find its cache
 * stale or not, depending on what the user has run before. */
#define INPUTS_PYTHON_CACHE "__pycache__"
#define INPUTS_CONFIG       ".json" /* After the top of an image, this is its configuration. */

struct programs;

/* These are 0 outside of images. */
struct input_identity {
    uint32_t owner, group;
    uint32_t other_names, number; /* If it has hard links, they have the same number. */
};

/* Files of the two folders of the user's have the same modes and times on every host. */
struct input_facts {
    uint32_t mode; /* of a regular file, a directory or a symbolic link; in images also a FIFO */
    struct input_identity identity;
    uint64_t size, modified_ns;
    bool archived;     /* The host has it only in its archive of locales. */
    char target[4096]; /* of a link; otherwise "" */
};

typedef void input_visitor(void *context, const char *name);

/* inputs_examine returns 0, -ENOENT or INPUTS_UNKNOWN. inputs_list names the entries of a directory
 * in no particular order, without what Octo itself has written. inputs_open returns a new handle of
 * tracer/storage.h. */
int inputs_examine(const struct programs *programs, const char *key, struct input_facts *facts);
int inputs_list(const struct programs *programs, const char *key, input_visitor *visit,
                void *context);
int inputs_open(const struct programs *programs, const char *key);

/* inputs_root writes the key of the root of a node, or of all other computers if `node` is 0. */
void inputs_root(const struct programs *programs, uint32_t node, char key[INPUTS_ROOT_BYTES]);
/* These write the key of the top of a node's image, or return false if it has none; and that of a
 * bind mount, by its index among the node's volumes. */
bool inputs_image(const struct programs *programs, uint32_t node, bool upgraded,
                  char key[INPUTS_TOP_BYTES]);
void inputs_bind(const struct programs *programs, uint32_t node, uint32_t volume,
                 char key[INPUTS_TOP_BYTES]);
/* inputs_shown writes the names in "/tmp" that programs see, each between slashes. */
void inputs_shown(const struct programs *programs, char shown[INPUTS_SHOWN_BYTES]);
/* inputs_digest hashes a file, or the names in a directory. False: it cannot be read. */
bool inputs_digest(const struct programs *programs, const char *key, uint64_t *digest);

/* inputs_are_of_host says whether a key is in the host's own tree or in a `root`. */
bool inputs_are_of_host(const struct programs *programs, const char *key);
/* input_is_generated says whether each host makes its own copy of a file, from files that count. */
bool input_is_generated(const char *key);

/* ---- strays.c: the files whose answers do not come from the host ---- */

/* stray_examine returns whether a key is a stray, and then gives its facts. Their `mode` is 0 if it
 * does not exist. stray_list names the strays in a directory that is one, which the host's names
 * may repeat. stray_open opens the only one that is a regular file, as inputs_open does. */
bool stray_examine(const struct programs *programs, const char *key, struct input_facts *facts);
void stray_list(const char *key, input_visitor *visit, void *context);
int stray_open(void);

/* ---- facts.c: these fill the log of sim/results/input_log.h, if it is open ---- */

struct input_fact;
struct input_name {
    uint32_t mode;      /* 0: there is no such name */
    const char *target; /* of a link, or NULL */
};

/* A program has looked a name up in the directory with that key, opened a file, or listed one. */
void inputs_note_name(const struct programs *programs, const char *directory, const char *name,
                      const struct input_name *found);
void inputs_note_file(const struct programs *programs, const char *key, int handle);
void inputs_note_listing(const struct programs *programs, const char *key, char *const *names,
                         size_t count);
/* inputs_note_file leaves out the files that only stand for others, such as the loader's cache.
 * inputs_note_contents takes any. */
void inputs_note_contents(const struct programs *programs, const char *key, int handle);
/* inputs_fact_digest returns the digest that a fact would have now. For a listing or names, it also
 * sets both texts of fact->listing, which the caller frees. */
uint64_t inputs_fact_digest(const struct input_fact *fact);

#endif
