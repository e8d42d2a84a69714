/* This tells the observer of file operations, with their paths. */
#include "sim/programs/linux/files.h"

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
    char path[NAMED_BYTES], target[NAMED_BYTES];

    if (thread->computer->node == 0 ||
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
