/* inotify. An instance sees what the programs of its own computer do. */
#include "sim/programs/linux/calls.h"

#include <limits.h>
#include <unistd.h>

#define EVENTS_MAX    16384u /* in a queue, as /proc/sys/fs/inotify/max_queued_events */
#define WATCH_OPTIONS (IN_ONESHOT | IN_EXCL_UNLINK)
#define KNOWN_BITS                                                                                \
    (IN_ALL_EVENTS | WATCH_OPTIONS | IN_ONLYDIR | IN_DONT_FOLLOW | IN_MASK_ADD | IN_MASK_CREATE | \
     IN_UNMOUNT | IN_Q_OVERFLOW | IN_IGNORED | IN_ISDIR)

struct path_watch {
    struct path_watch *next;
    const struct inode *inode;
    int id;
    uint32_t mask;
};

struct notifier {
    struct file file;
    struct notifier *next; /* of its computer */
    struct path_watch *watches;
    int last_id;
    struct byte_queue events; /* Each chunk is a struct inotify_event with its name. */
};

struct notice {
    uint32_t mask, cookie;
    const char *name; /* NULL: it is about the watched inode itself */
};

/* ---- Queues ---------------------------------------------------------------------------------- */

static bool overflow_is_queued(const struct notifier *notifier)
{
    uint32_t mask;

    memcpy(&mask, notifier->events.last->bytes + offsetof(struct inotify_event, mask), sizeof mask);
    return mask == IN_Q_OVERFLOW;
}

/* An event that equals the newest one in the queue is dropped. */
static void event_add(struct notifier *notifier, int id, struct notice notice)
{
    struct byte_queue *const events = &notifier->events;
    uint8_t bytes[sizeof(struct inotify_event) + NAME_MAX + 1] = {0};
    struct inotify_event event = {.wd = id, .mask = notice.mask, .cookie = notice.cookie};

    if (events->count >= EVENTS_MAX) {
        if (overflow_is_queued(notifier))
            return;
        event = (struct inotify_event){.wd = -1, .mask = IN_Q_OVERFLOW};
    } else if (notice.name != NULL) {
        octo_assert(strlen(notice.name) <= NAME_MAX);
        event.len = (uint32_t)octo_align_up(strlen(notice.name) + 1, sizeof event);
        memcpy(bytes + sizeof event, notice.name, strlen(notice.name));
    }
    memcpy(bytes, &event, sizeof event);
    const size_t size = sizeof event + event.len;
    if (events->count > 0 && events->last->size == size &&
        memcmp(events->last->bytes, bytes, size) == 0)
        return;
    byte_queue_add(events, chunk_create(notifier->file.computer->model, bytes, size));
    file_changed(&notifier->file, POLLIN);
}

static int64_t notifier_read(struct file *file, struct transfer *transfer)
{
    struct byte_queue *const events = &((struct notifier *)file)->events;
    size_t done = 0;

    if (events->count == 0)
        return -EAGAIN;
    while (events->count > 0 && events->first->size <= transfer->size - done) {
        struct chunk *const event = byte_queue_pop(events);
        memcpy(transfer->bytes + done, event->bytes, event->size);
        done += event->size;
        chunk_free(file->computer->model, event);
    }
    return done > 0 ? (int64_t)done : -EINVAL;
}

static size_t notifier_unread(const struct file *file)
{
    return ((const struct notifier *)file)->events.size;
}

static uint32_t notifier_ready(struct file *file, const struct thread *thread)
{
    (void)thread;
    return notifier_unread(file) > 0 ? POLLIN : 0u;
}

static void notifier_release(struct file *file)
{
    struct notifier *const notifier = (struct notifier *)file;
    struct notifier **link = &file->computer->notifiers;

    while (*link != notifier)
        link = &(*link)->next;
    *link = notifier->next;
    for (struct path_watch *watch = notifier->watches, *next; watch != NULL; watch = next) {
        next = watch->next;
        model_free(file->computer->model, watch);
    }
    byte_queue_clear(file->computer->model, &notifier->events);
}

static const struct file_kind notifier_kind = {.name = "inotify",
                                               .read = notifier_read,
                                               .ready = notifier_ready,
                                               .unread = notifier_unread,
                                               .release = notifier_release};

/* ---- Watches --------------------------------------------------------------------------------- */

/* Returns the link to the watch of an inode, which holds NULL if there is none. */
static struct path_watch **watch_find(struct notifier *notifier, const struct inode *inode)
{
    struct path_watch **link = &notifier->watches;

    while (*link != NULL && (*link)->inode != inode)
        link = &(*link)->next;
    return link;
}

static void watch_remove(struct notifier *notifier, struct path_watch **link)
{
    struct path_watch *const watch = *link;

    *link = watch->next;
    event_add(notifier, watch->id, (struct notice){.mask = IN_IGNORED});
    model_free(notifier->file.computer->model, watch);
}

static int notifier_find(const struct thread *thread, int descriptor, struct notifier **notifier)
{
    struct file *const file = descriptor_usable(thread->process, descriptor);

    if (file == NULL)
        return -EBADF;
    *notifier = (struct notifier *)file;
    return file->kind == &notifier_kind ? 0 : -EINVAL;
}

int64_t call_inotify_init1(struct thread *thread, int flags)
{
    if ((flags & ~(IN_CLOEXEC | IN_NONBLOCK)) != 0)
        return -EINVAL;
    struct notifier *const notifier = file_create(
        thread->computer, &notifier_kind, sizeof *notifier, O_RDONLY | (flags & O_NONBLOCK));
    notifier->next = thread->computer->notifiers;
    thread->computer->notifiers = notifier;
    return descriptor_add(thread->process, &notifier->file, flags);
}

int64_t call_inotify_init(struct thread *thread)
{
    return call_inotify_init1(thread, 0);
}

int64_t call_inotify_add_watch(struct thread *thread, int descriptor, guest_ptr path, uint32_t mask)
{
    struct notifier *notifier;
    struct place place;

    if (mask == 0 || (mask & ~KNOWN_BITS) != 0 ||
        ((mask & IN_MASK_ADD) != 0 && (mask & IN_MASK_CREATE) != 0))
        return -EINVAL;
    int error = notifier_find(thread, descriptor, &notifier);
    if (error == 0)
        error = path_existing(thread, AT_FDCWD, path,
                              (mask & IN_DONT_FOLLOW) != 0 ? 0 : RESOLVE_FOLLOW, &place);
    if (error != 0)
        return error;
    if (place.inode == NULL)
        return model_refuse(thread, EACCES, "inotify for a pipe or a socket");
    if ((mask & IN_ONLYDIR) != 0 && !S_ISDIR(place.inode->mode))
        return -ENOTDIR;
    if (!inode_permits(&thread->user, place.inode, R_OK))
        return -EACCES;
    struct path_watch **const link = watch_find(notifier, place.inode);
    if (*link == NULL) {
        *link = model_alloc(model_of(thread), sizeof **link);
        **link = (struct path_watch){.inode = place.inode, .id = ++notifier->last_id};
    } else if ((mask & IN_MASK_CREATE) != 0) {
        return -EEXIST;
    }
    (*link)->mask =
        ((mask & IN_MASK_ADD) != 0 ? (*link)->mask : 0) | (mask & (IN_ALL_EVENTS | WATCH_OPTIONS));
    return (*link)->id;
}

int64_t call_inotify_rm_watch(struct thread *thread, int descriptor, int id)
{
    struct notifier *notifier;
    const int error = notifier_find(thread, descriptor, &notifier);

    if (error != 0)
        return error;
    struct path_watch **link = &notifier->watches;
    while (*link != NULL && (*link)->id != id)
        link = &(*link)->next;
    if (*link == NULL)
        return -EINVAL;
    watch_remove(notifier, link);
    return 0;
}

/* ---- Events ---------------------------------------------------------------------------------- */

static void computer_tell(const struct computer *computer, const struct inode *inode,
                          struct notice notice)
{
    for (struct notifier *notifier = computer->notifiers; notifier != NULL;
         notifier = notifier->next) {
        struct path_watch **const link = watch_find(notifier, inode);
        if (*link == NULL)
            continue;
        const bool wanted = ((*link)->mask & notice.mask) != 0;
        if (wanted)
            event_add(notifier, (*link)->id, notice);
        if (notice.mask == IN_DELETE_SELF || (wanted && ((*link)->mask & IN_ONESHOT) != 0))
            watch_remove(notifier, link);
    }
}

/* Containers may share a volume. */
static void watchers_tell(const struct computer *computer, const struct inode *inode,
                          struct notice notice)
{
    computer_tell(computer, inode, notice);
    for (octo_node_id id = 1; computer->container != NULL && id <= LINUX_CLIENT; id++) {
        const struct computer *const other = computer->model->computers[id];
        if (other != NULL && other != computer)
            computer_tell(other, inode, notice);
    }
}

static uint32_t type_bit(const struct inode *inode)
{
    return S_ISDIR(inode->mode) ? IN_ISDIR : 0u;
}

void notify_use(struct computer *computer, const struct inode *inode, uint32_t event)
{
    struct notice notice = {.mask = event | type_bit(inode)};

    if (computer->notifiers == NULL && computer->model->shared_volumes == NULL)
        return;
    if (inode->node != NULL && inode->node->entry != NULL)
        watchers_tell(computer, inode_parent(inode),
                      (struct notice){.mask = notice.mask, .name = inode->node->entry->name});
    watchers_tell(computer, inode, notice);
}

void notify_release(struct computer *computer, const struct inode *inode)
{
    if (inode->writable && inode != inode->top && inode_links(inode) == 0 && inode->opened == 0)
        watchers_tell(computer, inode, (struct notice){.mask = IN_DELETE_SELF});
}

static void entry_tell(struct computer *computer, const struct place *place, uint32_t mask,
                       uint32_t cookie)
{
    watchers_tell(computer, place->directory, (struct notice){mask, cookie, place->name});
}

void notify_names(struct computer *computer, const struct inode *inode, const struct place *from,
                  const struct place *to)
{
    octo_assert(from != NULL || to != NULL);
    if (from != NULL && to != NULL) {
        const uint32_t cookie = ++computer->renames;
        entry_tell(computer, from, IN_MOVED_FROM | type_bit(inode), cookie);
        entry_tell(computer, to, IN_MOVED_TO | type_bit(inode), cookie);
        if (to->inode != NULL)
            watchers_tell(computer, to->inode,
                          (struct notice){.mask = IN_ATTRIB | type_bit(inode)});
        watchers_tell(computer, inode, (struct notice){.mask = IN_MOVE_SELF});
        if (to->inode != NULL)
            notify_release(computer, to->inode);
        return;
    }
    if (!S_ISDIR(inode->mode)) /* Its number of links has changed. */
        watchers_tell(computer, inode, (struct notice){.mask = IN_ATTRIB});
    notify_release(computer, inode);
    entry_tell(computer, to != NULL ? to : from,
               (to != NULL ? IN_CREATE : IN_DELETE) | type_bit(inode), 0);
}
