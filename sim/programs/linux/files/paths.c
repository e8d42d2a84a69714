/* This resolves paths, as path_resolution(7) describes. */
#include "sim/programs/linux/containers/container.h"
#include "sim/programs/linux/files/files.h"

#include <unistd.h>

/* A computer's own /tmp hides the host's, but for some names. A listing does not have those. */
static struct inode *shown_find(const struct computer *computer, const char *name)
{
    struct linux_model *const model = computer->model;
    char enclosed[260];

    (void)snprintf(enclosed, sizeof enclosed, "/%s/", name);
    return strstr(model->settings.shown, enclosed) != NULL
               ? directory_find(model, computer->mount_points[MOUNT_TMP], name)
               : NULL;
}

/* The model has names of its own among the inputs. Those of overlays are noted as they come. */
static void input_note(const struct thread *thread, const struct place *place)
{
    const struct inode *const inode = place->inode;

    if (place->directory->input == NULL || place->directory->writable ||
        (inode != NULL && (inode->input == NULL || inode->mount_point)))
        return;
    input_look_note(model_of(thread), place->directory->input, place->name,
                    &(struct input_name){inode != NULL ? inode->mode : 0,
                                         inode != NULL ? inode->target : NULL});
}

/* This is one path that is being resolved, with the symbolic links that it has led through. */
struct walk {
    const struct thread *thread;
    struct place *place;
    uint32_t links;
    /* A container may see a directory at several paths. The last such one was entered from here. */
    struct inode *entered, *entered_from;
};

/* Looks up place->name in place->directory. */
static void place_look(struct walk *state, bool follow)
{
    const struct thread *const thread = state->thread;
    struct place *const place = state->place;
    struct inode *const directory = place->directory;

    place->file = NULL;
    if (directory == state->entered && strcmp(place->name, "..") == 0) {
        place->inode = state->entered_from;
    } else if (name_is_dots(place->name)) {
        place->inode = place->name[1] == '.' ? inode_parent(directory) : directory;
    } else if (directory->proc.entry != NULL) {
        proc_look(thread, place, follow);
    } else {
        place->inode = directory_find(model_of(thread), directory, place->name);
        input_note(thread, place);
        if (place->inode == NULL && directory == thread->computer->mounts[MOUNT_TMP])
            place->inode = shown_find(thread->computer, place->name);
    }
    place->inode = mount_cross(thread->computer, place->inode);
    if (place->inode != NULL && place->inode->inner && !name_is_dots(place->name) &&
        directory->proc.entry == NULL) {
        state->entered = place->inode;
        state->entered_from = directory;
    }
}

/* Moves a place on to the next name of a path, but does not look that up. */
static int place_enter(const struct thread *thread, struct place *place, const char *name,
                       size_t size)
{
    if (place->inode == NULL && place->file == NULL)
        return -ENOENT;
    if (place->inode == NULL || !S_ISDIR(place->inode->mode))
        return -ENOTDIR;
    if (!inode_permits(&thread->user, place->inode, X_OK))
        return -EACCES;
    if (size >= sizeof place->name)
        return -ENAMETOOLONG;
    place->directory = place->inode;
    memcpy(place->name, name, size);
    place->name[size] = '\0';
    return 0;
}

static int walk(struct walk *state, struct inode *start, const char *path, int how)
{
    struct place *const place = state->place;

    place->inode = place->directory = path[0] == '/' ? state->thread->computer->root : start;
    memcpy(place->name, ".", sizeof ".");
    for (path += strspn(path, "/"); *path != '\0';) {
        const size_t size = strcspn(path, "/");
        const bool slash = path[size] == '/';
        int error = place_enter(state->thread, place, path, size);
        if (error != 0)
            return error;
        path += size + strspn(path + size, "/");
        const int own = *path == '\0' ? how : RESOLVE_FOLLOW;
        if (slash && (own & RESOLVE_CREATE) != 0 && !name_is_dots(place->name))
            return -EISDIR;
        const bool follow = (own & RESOLVE_FOLLOW) != 0 || (slash && (own & RESOLVE_NAME) == 0);
        place_look(state, follow);
        if (follow && place->inode != NULL && place->inode->target != NULL && place->file == NULL) {
            if (++state->links > LINKS_MAX)
                return -ELOOP;
            inode_accessed(state->thread->computer, place->inode);
            error = walk(state, place->directory, place->inode->target, own | RESOLVE_FOLLOW);
            if (error != 0)
                return error;
        }
        place->slash = slash;
    }
    const bool other = place->inode != NULL ? !S_ISDIR(place->inode->mode) : place->file != NULL;
    return place->slash && other && (how & RESOLVE_NAME) == 0 ? -ENOTDIR : 0;
}

int path_resolve(const struct thread *thread, uint64_t base, const char *path, int how,
                 struct place *place)
{
    const bool relative = path[0] != '/' && (int)base != AT_FDCWD;
    struct file *const file = relative ? descriptor_file(thread->process, base) : NULL;
    struct inode *const start = file != NULL ? file->inode : thread->process->directory;

    octo_assert((how & RESOLVE_NAME) == 0 || how == RESOLVE_NAME);
    *place = (struct place){.inode = start, .file = path[0] == '\0' ? file : NULL};
    if (path[0] == '\0' && (how & RESOLVE_EMPTY) == 0)
        return -ENOENT;
    if (relative && file == NULL)
        return -EBADF;
    if (path[0] == '\0')
        return 0;
    if (start == NULL)
        return -ENOTDIR;
    return walk(&(struct walk){.thread = thread, .place = place}, start, path, how);
}

int path_read(const struct thread *thread, int base, guest_ptr address, int how,
              struct place *place)
{
    char *const path = model_of(thread)->path;

    *path = '\0';
    if (address != 0 || (how & RESOLVE_EMPTY) == 0) {
        const int error = guest_string(thread, address, path, PATH_BYTES);
        if (error != 0) {
            *path = '\0';
            return error;
        }
    }
    const int error = path_resolve(thread, (uint64_t)base, path, how, place);
    if (error == 0)
        file_use_note(thread, place->inode != NULL  ? place->inode
                              : place->file == NULL ? place->directory
                                                    : NULL);
    return error;
}

int path_existing(const struct thread *thread, int base, guest_ptr address, int how,
                  struct place *place)
{
    const int error = path_read(thread, base, address, how, place);

    return error == 0 && place->inode == NULL && place->file == NULL ? -ENOENT : error;
}
