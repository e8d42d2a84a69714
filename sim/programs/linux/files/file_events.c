/* This tells the observer of file operations, with their paths. */
#include "sim/programs/linux/files/files.h"

#define NAMED_BYTES (PATH_BYTES + sizeof((struct place *)NULL)->name)

/* Returns NULL for a file without a name. */
static const char *path_of(const struct inode *inode, const struct place *place,
                           char path[NAMED_BYTES])
{
    if (place != NULL)
        inode = place->directory;
    if (inode == NULL || !inode_path(inode, path))
        return NULL;
    const size_t size = strlen(path);
    if (place != NULL)
        (void)snprintf(path + size, NAMED_BYTES - size, "/%s", place->name);
    return path;
}

static void tell(const struct thread *thread, const struct file_event *event, bool before)
{
    const struct linux_model *const model = model_of(thread);
    const struct inode *const subject =
        event->place != NULL ? event->place->directory : event->inode;
    char path[NAMED_BYTES], target[NAMED_BYTES];

    if (thread->computer->node == 0 || (subject != NULL && inode_is_in_cache(subject)) ||
        !model->settings.observer->heard(model->world, event->kind, before) ||
        path_of(event->inode, event->place, path) == NULL)
        return;
    model->settings.observer->event(
        model->world, &(struct node_event){.kind = event->kind,
                                           .node = thread->computer->node,
                                           .before = before,
                                           .text = path,
                                           .target = path_of(NULL, event->target, target)});
}

bool file_event_begin(struct thread *thread, const struct file_event *event)
{
    if (!thread->announced)
        tell(thread, event, true);
    thread->announced = thread->put_back = model_of(thread)->interrupted;
    return !thread->put_back;
}

void file_event_end(const struct thread *thread, const struct file_event *event)
{
    tell(thread, event, false);
}

void file_use_note(const struct thread *thread, const struct inode *inode)
{
    if (inode == NULL || !inode->writable || inode->input != NULL || inode->mount == MOUNT_SDK ||
        inode_is_in_cache(inode))
        return;
    thread->process->used_mount = inode->top;
    thread->process->used_by = thread->id;
}

/* Another process of the same program may be about to. */
static bool works_beside(const struct process *other, const struct process *own)
{
    return other != own && other->threads != NULL &&
           (other->used_mount == own->used_mount ||
            (other->parent == own->parent && other->computer == own->computer &&
             other->program == own->program));
}

bool file_use_is_shared(const struct thread *thread)
{
    struct process *const own = thread->process;
    struct computer *const *const computers = model_of(thread)->computers;

    if (own->used_by != thread->id)
        return false;
    own->used_by = 0;
    for (uint32_t i = 1; i < LINUX_COMPUTERS && !thread->computer->spared; i++) {
        for (const struct process *other = computers[i] != NULL ? computers[i]->processes : NULL;
             other != NULL; other = other->next) {
            if (works_beside(other, own))
                return true;
        }
    }
    return false;
}
