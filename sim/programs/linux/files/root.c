/* What programs see in place of those files of the host that describe it, or that change. */
#include "sim/programs/linux/files/files.h"
#include "sim/programs/linux/processes/launch.h"
#include "sim/programs/tracer/storage.h"
#include "sim/scenario/programs.h"
#include "sim/programs/linux/disk/disk_calls.h"

static_assert(DNS_HOST == (10 << 24 | 2 << 8 | 53), "resolv.conf has this address");

static_assert(TRACER_USER == 1000, "the texts have this number");

static const char *const texts[][2] = {
    {"etc/passwd", "root:x:0:0:root:/root:/bin/sh\nocto:x:1000:1000:octo:/octo/work:/bin/sh\n"
                   "nobody:x:65534:65534:nobody:/nonexistent:/usr/sbin/nologin\n"},
    {"etc/group", "root:x:0:\nocto:x:1000:\nnogroup:x:65534:\n"},
    {"etc/nsswitch.conf", "passwd: files\ngroup: files\nhosts: files dns\n"},
    {"etc/resolv.conf", "nameserver 10.0.2.53\n"},
    {"etc/host.conf", "multi on\n"},
    {"etc/machine-id", "0c700c700c700c700c700c700c700c70\n"},
    {"etc/timezone", "Etc/UTC\n"},
};

static const char *const links[][2] = {
    {"dev/fd", "/proc/self/fd"},       {"dev/stdin", "/proc/self/fd/0"},
    {"dev/stdout", "/proc/self/fd/1"}, {"dev/stderr", "/proc/self/fd/2"},
    {"etc/mtab", "/proc/mounts"},      {"etc/localtime", "/usr/share/zoneinfo/Etc/UTC"},
};

static const char *const mount_paths[MOUNTS] = {
    "octo/work", &LINUX_SDK_FOLDER[1], "tmp",       "var/tmp",
    "dev/shm",   "etc/hostname",       "etc/hosts", &LINUX_OUTPUT[1]};

/* Adds an inode. The directories above it are inputs if there are such, and otherwise new. */
static struct inode *add(struct linux_model *model, const char *path, uint32_t mode)
{
    struct inode *const inode = inode_create(model, mode);
    struct inode *directory = model->root;
    char name[32];

    for (size_t size; path[size = strcspn(path, "/")] != '\0'; path += size + 1) {
        (void)snprintf(name, sizeof name, "%.*s", (int)size, path);
        const struct inode *const found = directory_find(model, directory, name);
        if (found != NULL && !S_ISDIR(found->mode))
            directory_remove(model, directory, name);
        if (found == NULL || !S_ISDIR(found->mode))
            directory_add(model, directory, name, inode_create(model, S_IFDIR | 0755));
        directory = directory_find(model, directory, name);
    }
    directory_add(model, directory, path, inode);
    return inode;
}

static bool text_fill(struct inode *inode, const char *text)
{
    const int handle = storage_create();

    inode->size = strlen(text);
    inode->opened = 1;
    inode->handle = handle < 0 ? NO_HANDLE : handle;
    return handle >= 0 && storage_write(handle, 0, text, inode->size) == (int64_t)inode->size;
}

static void folder_add(struct linux_model *model, const char *key)
{
    struct inode *const folder = add(model, key + 1, S_IFDIR | 0755);

    folder->input = model_string(model, key);
    folder->users = true;
}

static void specials_add(struct computer *computer)
{
    struct linux_model *const model = computer->model;
    static const char *const replaced[] = {"dev", "run", "octo"};

    for (size_t i = 0; i < sizeof replaced / sizeof replaced[0]; i++)
        (void)add(model, replaced[i], S_IFDIR | 0755);
    proc_create(model);
    add(model, "dev/null", S_IFCHR | 0666)->device = &null_kind;
    add(model, "dev/zero", S_IFCHR | 0666)->device = &zero_kind;
    add(model, "dev/full", S_IFCHR | 0666)->device = &full_kind;
    add(model, "dev/random", S_IFCHR | 0666)->device = &random_kind;
    add(model, "dev/urandom", S_IFCHR | 0666)->device = &random_kind;
    add(model, "dev/tty", S_IFCHR | 0666)->device = &terminal_kind;
    add(model, "dev/ptmx", S_IFCHR | 0666)->device = &pty_master_kind;
    (void)add(model, "dev/pts", S_IFDIR | 0755);
    for (size_t i = 0; i < sizeof links / sizeof links[0]; i++)
        add(model, links[i][0], S_IFLNK | 0777)->target = model_string(model, links[i][1]);
    for (enum mount mount = 0; mount < (model->settings.keeps_output ? MOUNTS : MOUNT_OUTPUT);
         mount++) {
        struct inode *const point =
            add(model, mount_paths[mount], mount >= MOUNT_HOST_NAME ? S_IFREG : S_IFDIR);
        point->mount_point = true;
        point->mount = (uint8_t)mount;
        computer->mount_points[mount] = point;
    }
    if (model->root->input != NULL && model->root->input[0] == '\0')
        computer->mount_points[MOUNT_TMP]->input = model_string(model, "/tmp");
    folder_add(model, INPUTS_FILES);
    folder_add(model, INPUTS_TOOLS);
}

static struct inode *top_create(struct computer *computer, enum mount mount)
{
    struct linux_model *const model = computer->model;
    struct inode *const top = inode_create(model, S_IFDIR | (mount == MOUNT_WORK ? 0700 : 01777));
    top->number = ++model->own_inodes;
    top->owner = top->group = mount == MOUNT_WORK ? TRACER_USER : 0;
    top->writable = true;
    top->mount = (uint8_t)mount;
    top->top = top;
    top->covers = computer->mount_points[mount];
    return top;
}

void root_mount(struct computer *computer)
{
    struct linux_model *const model = computer->model;

    for (enum mount mount = 0; mount < MOUNT_HOST_NAME; mount++)
        computer->mounts[mount] = top_create(computer, mount);
    if (computer->number > LINUX_CLIENT + 1)
        computer->mounts[MOUNT_WORK] = model->computers[LINUX_CLIENT + 1]->mounts[MOUNT_WORK];
    disk_create(computer);
    for (enum mount mount = 0; mount <= MOUNT_SHM; mount++)
        directory_keep(model, computer->mounts[mount]);
}

static void status_copy(struct inode *to, const struct inode *from)
{
    to->mode = from->mode;
    to->owner = from->owner;
    to->group = from->group;
    to->accessed = from->accessed;
    to->modified = from->modified;
    to->changed = from->changed;
}

/* An image has neither times nor owners. Both trees have the same names. */
static void statuses_copy(struct inode *to, const struct inode *from)
{
    const struct fs_entry *copy = NULL, *original = NULL;

    status_copy(to, from);
    while ((copy = simfs_walk(to->node, copy)) != NULL &&
           (original = simfs_walk(from->node, original)) != NULL)
        status_copy(inode_of(copy->inodes[FS_CACHED]), inode_of(original->inodes[FS_CACHED]));
}

bool linux_scratch_begin(struct linux_model *model, uint32_t node, bool copies)
{
    struct computer *const computer = model->computers[node];
    const int image = copies ? storage_create() : NO_HANDLE;
    bool made = !copies || (image >= 0 && linux_image_save(model, node, image, 0));

    octo_assert(computer->processes == NULL && computer->hidden_work == NULL);
    computer->hidden_work = computer->mounts[MOUNT_WORK];
    computer->mounts[MOUNT_WORK] = top_create(computer, MOUNT_WORK);
    directory_keep(model, computer->mounts[MOUNT_WORK]);
    made = made && (!copies || linux_image_load(model, node, image, 0));
    if (made && copies)
        statuses_copy(computer->mounts[MOUNT_WORK], computer->hidden_work);
    if (image >= 0)
        storage_close(image);
    return made;
}

void linux_scratch_end(struct linux_model *model, uint32_t node)
{
    struct computer *const computer = model->computers[node];

    if (computer->hidden_work == NULL)
        return;
    directory_empty(model, computer->mounts[MOUNT_WORK]);
    computer->mounts[MOUNT_WORK] = computer->hidden_work;
    computer->hidden_work = NULL;
}

static bool text_mount(struct computer *computer, enum mount mount, const char *text)
{
    computer->mounts[mount] = inode_create(computer->model, S_IFREG | 0644);
    computer->mounts[mount]->number = ++computer->model->own_inodes;
    return text_fill(computer->mounts[mount], text);
}

/* The DNS server has the names of the other computers. */
static bool hosts_mount(struct computer *computer)
{
    const bool has_role = strcmp(computer->name, computer->label) != 0 &&
                          programs_named(computer->model->settings.inputs, computer->label) == 0;
    struct linux_model *const model = computer->model;
    struct byte_string text = {.size = 0};

    string_add(model, &text, "127.0.0.1 localhost\n10.0.%u.%u %s%s%s\n",
               computer->address >> 8 & 0xff, computer->address & 0xff, computer->name,
               has_role ? " " : "", has_role ? computer->label : "");
    for (char **host = computer_service(computer)->extra_hosts; host != NULL && *host != NULL;
         host++)
        string_add(model, &text, "%s %.*s\n", strchr(*host, '=') + 1, (int)strcspn(*host, "="),
                   *host);
    const bool made = text_mount(computer, MOUNT_HOSTS, text.bytes);
    model_free(model, text.bytes);
    return made;
}

uint32_t linux_address(const struct linux_model *model, uint32_t computer)
{
    return model->computers[computer]->address;
}

/* The networks up to 10.0.3.0 are taken. */
bool linux_move(struct linux_model *model, uint32_t node)
{
    struct computer *const computer = model->computers[node];
    const uint32_t network = computer->address >> 8 & 0xff;

    computer->address =
        (computer->address & 0xffff00ffu) | (network < 4 || network == 254 ? 4 : network + 1) << 8;
    return hosts_mount(computer);
}

void linux_output_add(struct linux_model *model, uint32_t computer, const char *text, size_t size)
{
    struct inode *const output = model->computers[computer]->mounts[MOUNT_OUTPUT];

    if (storage_write(output->handle, output->size, text, size) != (int64_t)size ||
        storage_write(output->handle, output->size + size, "\n", 1) != 1)
        model->world->engine->checks->undecided(model->world, "the host has no memory for output");
    output->size += size + 1;
}

bool linux_tmp_add(struct linux_model *model, uint32_t computer, const char *name, const char *text)
{
    struct inode *const tmp = model->computers[computer]->mounts[MOUNT_TMP];
    struct inode *const file = inode_own(model->computers[computer], tmp, S_IFREG | 0644);

    if (directory_find(model, tmp, name) != NULL)
        directory_remove(model, tmp, name);
    directory_add(model, tmp, name, file);
    return text_fill(file, text);
}

/* A computer shares the tree of an earlier one with the same root. A container has one without
 * inputs, from which it mounts what it needs. */
static bool root_give(struct computer *computer)
{
    struct linux_model *const model = computer->model;
    const bool contained = programs_service(model->settings.inputs, computer->node)->container;
    char key[INPUTS_ROOT_BYTES];
    bool made = true;

    inputs_root(model->settings.inputs, computer->node, key);
    for (uint32_t i = 0; !contained && i < computer->number; i++) {
        const struct computer *const other = model->computers[i];
        if (other != NULL && other->container == NULL && strcmp(other->root->input, key) == 0) {
            computer->root = other->root;
            memcpy(computer->mount_points, other->mount_points, sizeof other->mount_points);
            return true;
        }
    }
    computer->root = model->root = inode_create(model, S_IFDIR | 0755);
    model->root->above = model->root;
    model->root->input = contained ? NULL : model_string(model, key);
    model->root->number = ++model->own_inodes;
    directory_keep(model, model->root);
    specials_add(computer);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++)
        made = made && text_fill(add(model, texts[i][0], S_IFREG | 0644), texts[i][1]);
    model->root = NULL;
    if (contained)
        container_create(computer);
    return made;
}

bool root_create(struct linux_model *model)
{
    bool made = true;

    for (uint32_t i = 0; made && i < LINUX_COMPUTERS; i++) {
        struct computer *const computer = model->computers[i];
        char line[sizeof computer->name + 1];
        if (computer == NULL)
            continue;
        if (!root_give(computer))
            return false;
        root_mount(computer);
        (void)snprintf(line, sizeof line, "%s\n", computer->name);
        made = text_mount(computer, MOUNT_HOST_NAME, line) && hosts_mount(computer) &&
               (!model->settings.keeps_output || text_mount(computer, MOUNT_OUTPUT, ""));
    }
    return made;
}
