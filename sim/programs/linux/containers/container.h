/* The files of a container (docs/programs/containers.md). Private to sim/programs/linux/.
 *
 * Its root, its volumes and its bind mounts are *overlays*: writable trees that begin as inputs. A
 * name is grafted from the inputs when a program first looks at it, as if it had always been on the
 * disk. A file's contents are copied there before their first change. A directory gets all of its
 * inputs before it loses one, and then no more, so nothing has to record a removal.
 *
 * On a disk, the top of each tree is a hidden entry of the disk's root, with the path of its mount
 * as its name. No look-up can reach that, and traces show the paths that programs use. A volume of
 * several nodes has a disk of its own. A bind mount whose source lies within that of another is an
 * *inner* mount: it has no tree of its own, but shows a part of the other's. */
#ifndef OCTO_SIM_PROGRAMS_LINUX_CONTAINER_H
#define OCTO_SIM_PROGRAMS_LINUX_CONTAINER_H

#include "sim/programs/inputs/image_config.h"
#include "sim/programs/linux/files/files.h"
#include "sim/scenario/service.h"

#define CONTAINER_MOUNTS_MAX (SERVICE_VOLUMES_MAX + IMAGE_VOLUMES_MAX + 20)

struct container_mount {
    struct inode *point, *top;
    bool read_only;
    bool inner;   /* `top` lies within the top of its tree. */
    bool aliased; /* It also lies within another mount, and has the path in that. */
};

struct container {
    const struct service *service;
    struct inode *system;    /* the tree of root.c, which has its /dev, /proc, /sys and /octo */
    struct inode *transient; /* a directory of the tops that last until its next start */
    bool upgraded;           /* Its next start has the second image. */
    bool root_is_upgraded;
    struct credentials user; /* of its commands */
    char *home;
    struct inode *folder;
    uint32_t mount_count;
    struct container_mount mounts[CONTAINER_MOUNTS_MAX];
};

/* This is a start of a container. */
struct container_start {
    struct computer *computer;
    struct container *container;
    struct linux_model *model;
    const struct programs *programs;
    const struct image_config *config; /* NULL: it has no image */
    bool on_host;                      /* Its root begins as the host's. */
    bool fresh;                        /* Its root is new. */
};

/* container_fails makes the run undecided, and returns false. */
__attribute__((format(printf, 2, 3))) bool container_fails(const struct computer *computer,
                                                           const char *format, ...);

/* base_create returns a directory for tops, and top_add a new top in one, or NULL. mount_add
 * returns false if the point or the top is NULL. */
struct inode *base_create(struct linux_model *model, enum mount like);
struct inode *top_add(const struct container_start *start, struct inode *base, const char *name,
                      uint32_t mode);
bool mount_add(const struct container_start *start, struct container_mount mount);
/* inode_is_below says whether an inode lies within another of the same tree. path_passes says
 * whether its path, across mounts, leads through `top`. */
bool inode_is_below(const struct inode *inode, const struct inode *other);
bool path_passes(const struct inode *inode, const struct inode *top);

/* ---- container_volumes.c ---- */

/* volumes_mount mounts those of the role and of its image. files_provide then applies the role's
 * `files` and `permissions`. False: the run is undecided. */
bool volumes_mount(const struct container_start *start);
bool files_provide(const struct container_start *start);

/* ---- inputs.c ---- */

/* These are as in inputs/inputs.h, but a lack of the answer makes the run undecided. input_examine
 * returns whether the key exists. The model owns the names of input_list, which may be sorted. */
bool input_examine(struct linux_model *model, const char *key, struct input_facts *facts);
int input_list(struct linux_model *model, const char *key, char ***names, size_t *count);
int input_open(struct linux_model *model, const char *key);
/* input_look_note tells the log of inputs and the observer that a program has looked a name up. */
void input_look_note(struct linux_model *model, const char *directory, const char *name,
                     const struct input_name *found);
/* input_changed returns the key of a file that has changed since the run opened it, or NULL. */
const char *input_changed(const struct linux_model *model);

/* ---- tree.c ---- */

/* input_number returns the inode number for a name. */
uint64_t input_number(const struct inode *directory, const void *name, size_t size);

/* ---- overlay.c ---- */

/* overlay_graft gives an inode a durable name in a writable directory. overlay_add does so for a
 * new and empty one of root's. They return NULL if the run is undecided. */
struct inode *overlay_graft(struct linux_model *model, struct inode *directory, const char *name,
                            struct inode *inode);
struct inode *overlay_add(struct computer *computer, struct inode *directory, const char *name,
                          uint32_t mode);
/* overlay_begin lets an empty inode begin as the input with this key. */
void overlay_begin(struct linux_model *model, struct inode *inode, const char *key,
                   const struct input_facts *facts);
/* overlay_input grafts an input, whose key ends with its name. It returns as overlay_graft does. */
struct inode *overlay_input(struct linux_model *model, struct inode *directory, const char *key,
                            const struct input_facts *facts);
/* overlay_resolve finds a path in a container, whatever the modes are. Unless `mode` is 0, it
 * makes what is missing: directories, and the last name with that mode. NULL: that is impossible.
 */
struct inode *overlay_resolve(struct computer *computer, const char *path, uint32_t mode);
/* overlay_write gives a file that no program has written its contents, durably. False: the host has
 * no memory for them. */
bool overlay_write(struct linux_model *model, struct inode *inode, const char *text);

/* ---- accounts.c ---- */

/* account_find sets `user` and `home` of a container from USER or USER:GROUP. False: the run is
 * undecided. */
bool account_find(struct computer *computer, const char *text);
/* owner_set gives a file the owner that such a text names, and the group if it names one. */
bool owner_set(struct computer *computer, struct inode *inode, const char *text);

#endif
