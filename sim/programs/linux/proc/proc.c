/* The names in /proc and /sys, and how their files are read. The names of a process get their
 * inodes when a program first looks at them, and exist for whoever has a process with that ID. */
#include "sim/programs/linux/proc/proc.h"
#include "sim/programs/linux/processes/launch.h"

#include <stdlib.h>

#define STORED_BYTES 64u /* Of a write, only so much counts. */

static const struct proc_entry plain_directory = {.kind = PROC_DIRECTORY};

/* ---- What a name describes ------------------------------------------------------------------- */

/* Init does nothing, so the model has no process for it. This one lasts for the present call. */
static struct process *init_make(struct computer *computer)
{
    struct process *const init = model_alloc(computer->model, sizeof *init);
    struct thread *const thread = model_alloc(computer->model, sizeof *thread);

    *thread = (struct thread){.process = init,
                              .computer = computer,
                              .id = INIT_ID,
                              .name = "init",
                              .options.cores = ALL_CORES,
                              .wait = WAIT_COMPUTER};
    init->computer = computer;
    init->threads = thread;
    init->id = init->group = init->session = INIT_ID;
    limits_init(init);
    model_free(computer->model, thread);
    model_free(computer->model, init);
    return init;
}

/* The ID of any thread names its process too. */
static struct process *process_named(struct computer *computer, int id)
{
    if (id == INIT_ID && !computer_has_init(computer))
        return init_make(computer);
    for (struct process *process = computer->processes; process != NULL; process = process->next) {
        if (process->id == id)
            return process;
    }
    const struct thread *const thread = thread_find(computer, id);
    return thread != NULL ? thread->process : NULL;
}

/* False: the computer has no such process, thread or descriptor. */
static bool view_find(struct computer *computer, const struct proc_name *name,
                      struct proc_view *view)
{
    const int id = name->thread != 0 ? name->thread : name->process;

    *view = (struct proc_view){
        .entry = name->entry, .computer = computer, .descriptor = name->descriptor};
    if (name->process == 0)
        return true;
    if ((view->process = process_named(computer, name->process)) == NULL)
        return false;
    view->of_thread = name->thread != 0 || id != view->process->id;
    view->thread = view->process->threads;
    while (view->thread != NULL && view->thread->id != id)
        view->thread = view->thread->next;
    if (view->thread == NULL && id != view->process->id)
        return false;
    if (view->thread == NULL) /* The first thread has ended. */
        view->thread = view->process->threads;
    return name->descriptor < 0 ||
           descriptor_file(view->process, (uint32_t)name->descriptor) != NULL;
}

/* ---- Files ----------------------------------------------------------------------------------- */

static int contents_write(struct file *file)
{
    const struct proc_entry *const entry = file->inode->proc.entry;
    struct proc_view view;

    if (!view_find(file->computer, &file->inode->proc, &view))
        return -ESRCH;
    string_append(file->computer->model, &view.text, "", 0);
    if (entry->describe != NULL)
        entry->describe(&view);
    else if (entry->text != NULL)
        PRINT(&view, "%s", entry->text);
    else
        PRINT(&view, "%" PRIu64 "\n", entry->number);
    model_free(file->computer->model, file->contents.bytes);
    file->contents = view.text;
    return 0;
}

static int64_t proc_read(struct file *file, struct transfer *transfer)
{
    const bool placed = transfer->position != POSITION_CURRENT;
    const uint64_t at = placed ? transfer->position : file->position;
    const int error = at == 0 || file->contents.bytes == NULL ? contents_write(file) : 0;

    if (error != 0 || at >= file->contents.size)
        return error;
    const size_t size = octo_min_u64(transfer->size, file->contents.size - at);
    memcpy(transfer->bytes, file->contents.bytes + at, size);
    file->position += placed ? 0 : size;
    return (int64_t)size;
}

static int64_t proc_write(struct file *file, struct transfer *transfer)
{
    char text[STORED_BYTES + 1] = "";
    struct proc_view view;

    octo_assert(file->inode->proc.entry->store != NULL);
    if (!view_find(file->computer, &file->inode->proc, &view) || view.thread == NULL)
        return -ESRCH;
    memcpy(text, transfer->bytes, octo_min_u64(transfer->size, STORED_BYTES));
    const int error = file->inode->proc.entry->store(&view, text);
    return error != 0 ? error : (int64_t)transfer->size;
}

static void proc_release(struct file *file)
{
    model_free(file->computer->model, file->contents.bytes);
}

const struct file_kind proc_kind = {.name = "file",
                                    .type = S_IFREG,
                                    .read = proc_read,
                                    .write = proc_write,
                                    .release = proc_release};

/* ---- Inodes ---------------------------------------------------------------------------------- */

static uint32_t mode_of(const struct proc_entry *entry)
{
    const uint32_t readers = entry->private ? 0700 : 0777;

    if (entry->kind == PROC_FILE)
        return S_IFREG | ((entry->store != NULL ? 0644 : 0444) & readers);
    if (entry->kind == PROC_LINK || entry->kind >= PROC_SELF)
        return S_IFLNK | 0777;
    return S_IFDIR | (0555 & readers);
}

static struct inode *inode_add(struct linux_model *model, struct inode *directory, const char *name,
                               struct proc_name proc)
{
    struct inode *const inode = inode_create(model, mode_of(proc.entry));

    inode->proc = proc;
    inode->device = S_ISREG(inode->mode) ? &proc_kind : NULL;
    if (proc.entry->kind == PROC_LINK)
        inode->target = model_string(model, proc.entry->text);
    directory_add(model, directory, name, inode);
    return inode;
}

/* This also adds the directories above the entry. */
static struct inode *path_add(struct linux_model *model, const char *path,
                              const struct proc_entry *entry)
{
    struct inode *directory = model->root;
    char name[32];

    for (size_t size; path[size = strcspn(path, "/")] != '\0'; path += size + 1) {
        struct proc_name above = directory->proc;
        above.entry = &plain_directory;
        (void)snprintf(name, sizeof name, "%.*s", (int)size, path);
        struct inode *const found = directory_find(model, directory, name);
        directory = found != NULL ? found : inode_add(model, directory, name, above);
    }
    return inode_add(model, directory, path,
                     (struct proc_name){entry, directory->proc.device, .descriptor = -1});
}

void proc_fixed_add(struct linux_model *model, const char *path, const char *text)
{
    struct proc_entry *const entry = model_alloc(model, sizeof *entry);

    entry->text = model_string(model, text);
    (void)path_add(model, path, entry);
}

void proc_create(struct linux_model *model)
{
    static const struct proc_entry top = {.kind = PROC_PROCESSES, .numbered = &proc_process_entry};
    const struct proc_entry *const tables[] = {proc_system_entries, proc_net_entries};

    path_add(model, "proc", &top)->proc.device = DEVICE_PROC;
    path_add(model, "sys", &plain_directory)->proc.device = DEVICE_SYS;
    path_add(model, "sys/fs/cgroup", &plain_directory)->proc.device = DEVICE_CGROUP;
    for (size_t i = 0; i < sizeof tables / sizeof tables[0]; i++) {
        for (const struct proc_entry *entry = tables[i]; entry->name != NULL; entry++)
            (void)path_add(model, entry->name, entry);
    }
    processor_files_add(model);
}

/* ---- Looking up ------------------------------------------------------------------------------ */

int proc_number(const char *name)
{
    const size_t size = strspn(name, "0123456789");

    if (size == 0 || size > 9 || name[size] != '\0' || (name[0] == '0' && size > 1))
        return -1;
    return (int)strtol(name, NULL, 10);
}

/* Returns what a name in a directory would describe. It has no entry unless it is a number or a
 * name in the directory of a process. */
static struct proc_name name_below(const struct inode *directory, const char *name)
{
    const struct proc_entry *const above = directory->proc.entry;
    const int number = proc_number(name);
    struct proc_name below = directory->proc;

    below.entry = NULL;
    if (number >= (above->kind == PROC_DESCRIPTORS ? 0 : 1) && above->numbered != NULL) {
        below.entry = above->numbered;
        *(above->kind == PROC_PROCESSES ? &below.process
          : above->kind == PROC_THREADS ? &below.thread
                                        : &below.descriptor) = number;
    }
    for (const struct proc_entry *entry = above->entries; entry != NULL && entry->name != NULL;
         entry++) {
        if (strcmp(entry->name, name) == 0 && (entry->kind != PROC_THREADS || below.thread == 0))
            below.entry = entry;
    }
    return below;
}

static struct inode *name_find(struct computer *computer, struct inode *directory, const char *name,
                               struct proc_view *view)
{
    const struct proc_name below = name_below(directory, name);
    struct inode *inode = directory_find(computer->model, directory, name);

    if (!view_find(computer, &below, view))
        return NULL;
    if (inode == NULL && below.entry != NULL) {
        inode = inode_add(computer->model, directory, name, below);
        inode->hidden = proc_number(name) >= 0;
    }
    if (inode != NULL && inode->proc.process != 0) {
        octo_assert(view->process != NULL);
        inode->owner = view->process->user.uid.effective;
        inode->group = view->process->user.gid.effective;
    }
    return inode;
}

static struct inode *id_find(struct computer *computer, struct inode *directory, int id)
{
    struct proc_view view;
    char name[16];

    (void)snprintf(name, sizeof name, "%d", id);
    return name_find(computer, directory, name, &view);
}

/* Returns the inode that a link of a process leads to, or NULL. */
static struct inode *link_end(enum proc_kind kind, const struct proc_view *view)
{
    if (view->thread == NULL)
        return NULL;
    if (kind == PROC_DESCRIPTOR)
        return descriptor_file(view->process, (uint32_t)view->descriptor)->inode;
    return kind == PROC_PROGRAM ? view->process->program : view->process->directory;
}

void proc_look(const struct thread *thread, struct place *place, bool follow)
{
    struct computer *const computer = thread->computer;
    struct proc_view view;

    place->inode = name_find(computer, place->directory, place->name, &view);
    computer->model->path_is_lacked |= place->inode == NULL && proc_number(place->name) < 0 &&
                                       view_find(computer, &place->directory->proc, &view);
    const enum proc_kind kind = place->inode != NULL ? place->inode->proc.entry->kind : PROC_FILE;
    if (kind == PROC_DESCRIPTOR) {
        struct file *const file = descriptor_file(view.process, (uint32_t)view.descriptor);
        place->inode->mode = S_IFLNK | (file_allows(file, false) ? 0500u : 0) |
                             (file_allows(file, true) ? 0300u : 0);
        place->file = follow ? file : NULL;
    }
    if (!follow || kind < PROC_SELF)
        return;
    if (kind >= PROC_PROGRAM) {
        place->inode = link_end(kind, &view);
        return;
    }
    place->inode = id_find(computer, place->directory, thread->process->id);
    if (kind == PROC_THREAD_SELF)
        place->inode =
            id_find(computer, name_find(computer, place->inode, "task", &view), thread->id);
}

/* ---- Links ----------------------------------------------------------------------------------- */

/* The model forgets the name that a file has lost. Linux has this form for those of O_TMPFILE. */
void proc_path_print(struct proc_view *view, const struct inode *inode)
{
    char path[PATH_BYTES];

    if (inode_path(inode, path))
        PRINT(view, "%s", path);
    else
        PRINT(view, "%s/#%" PRIu64 " (deleted)",
              inode->above != NULL && inode_path(inode->above, path) ? path : "", inode->number);
}

static void nameless_print(struct proc_view *view, const struct file *file)
{
    const char *const name = file->kind->name;

    if (file->kind->type == S_IFCHR)
        PRINT(view, "/dev/%s", file->kind == &terminal_kind ? "tty" : name);
    else if (file->kind->type != 0)
        PRINT(view, "%s:[%" PRIu64 "]", name, file->number);
    else if (strcmp(name, "inotify") == 0)
        PRINT(view, "anon_inode:inotify");
    else
        PRINT(view, "anon_inode:[%s]", strcmp(name, "epoll") == 0 ? "eventpoll" : name);
}

int proc_link_read(const struct thread *thread, const struct inode *link, char text[PATH_BYTES])
{
    const enum proc_kind kind = link->proc.entry->kind;
    struct proc_view view;

    octo_assert(kind >= PROC_SELF);
    if (kind == PROC_SELF)
        return snprintf(text, PATH_BYTES, "%d", thread->process->id);
    if (kind == PROC_THREAD_SELF)
        return snprintf(text, PATH_BYTES, "%d/task/%d", thread->process->id, thread->id);
    if (link->proc.process == INIT_ID && !computer_has_init(thread->computer))
        return -EACCES;
    if (!view_find(thread->computer, &link->proc, &view))
        return -ENOENT;
    if (link_end(kind, &view) != NULL)
        proc_path_print(&view, link_end(kind, &view));
    else if (kind == PROC_DESCRIPTOR)
        nameless_print(&view, descriptor_file(view.process, (uint32_t)view.descriptor));
    else
        return -ENOENT;
    const int size = snprintf(text, PATH_BYTES, "%s", view.text.bytes);
    model_free(model_of(thread), view.text.bytes);
    return size < (int)PATH_BYTES ? size : -ENAMETOOLONG;
}

/* ---- Listing --------------------------------------------------------------------------------- */

static void number_add(struct proc_view *view, int number)
{
    string_append(view->computer->model, &view->text, &number, sizeof number);
}

static void threads_add(struct proc_view *view)
{
    number_add(view, view->process->id);
    for (const struct thread *thread = view->process->threads; thread != NULL;
         thread = thread->next) {
        if (thread->id != view->process->id)
            number_add(view, thread->id);
    }
}

uint32_t proc_list(struct computer *computer, struct inode *directory, int **numbers)
{
    const struct proc_entry *const own = directory->proc.entry;
    struct proc_view view, unused;

    *numbers = NULL;
    if (!view_find(computer, &directory->proc, &view))
        return 0;
    octo_assert(view.process != NULL ||
                (own->kind != PROC_THREADS && own->kind != PROC_DESCRIPTORS));
    for (const struct proc_entry *entry = own->entries; entry != NULL && entry->name != NULL;
         entry++)
        (void)name_find(computer, directory, entry->name, &unused);
    if (own->kind == PROC_PROCESSES) {
        if (!computer_has_init(computer))
            number_add(&view, INIT_ID);
        for (const struct process *process = computer->processes; process != NULL;
             process = process->next)
            number_add(&view, process->id);
    } else if (own->kind == PROC_THREADS) {
        threads_add(&view);
    }
    for (uint32_t i = 0; own->kind == PROC_DESCRIPTORS && i < view.process->descriptor_count; i++) {
        if (descriptor_file(view.process, i) != NULL)
            number_add(&view, (int)i);
    }
    *numbers = (void *)view.text.bytes;
    return (uint32_t)(view.text.size / sizeof **numbers);
}

uint32_t proc_numbered_mode(const struct inode *directory)
{
    return mode_of(directory->proc.entry->numbered);
}
