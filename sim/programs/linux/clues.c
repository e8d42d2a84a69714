#include "sim/programs/linux/clues.h"

#include <stdio.h>

#define WORK_FOLDER "/octo/work/"

static void tell(const struct computer *computer, struct linux_clue clue)
{
    clue.computer = computer->number;
    computer->model->settings.observer->clue(computer->model->world, &clue);
}

void clue_tell(const struct computer *computer, enum linux_clue_kind kind, const char *text)
{
    tell(computer, (struct linux_clue){.kind = kind, .text = text});
}

void clue_address(struct computer *computer, enum linux_clue_kind kind, struct inet address)
{
    const struct computer *const owner = computer_at(computer, address.host);
    const uint32_t host = (uint32_t)address.host;
    char text[sizeof "255.255.255.255:65535"];

    if (dns_is_at(computer, address) || address.host == HOST_OTHER6)
        return;
    if (host_is_ipv4(address.host))
        (void)snprintf(text, sizeof text, "%u.%u.%u.%u:%u", host >> 24, host >> 16 & 0xff,
                       host >> 8 & 0xff, host & 0xff, address.port);
    else
        (void)snprintf(text, sizeof text, "[::%s]:%u", host_is_any(address.host) ? "" : "1",
                       address.port);
    tell(computer, (struct linux_clue){.kind = kind,
                                       .text = text,
                                       .owner = owner != NULL ? owner->number : 0,
                                       .port = address.port,
                                       .is_any = host_is_any(address.host),
                                       .is_loopback = host_is_loopback(address.host)});
}

/* A shell looks for a command in INPUTS_TOOLS last. Python tries to cache every module that it
 * imports, and many programs look for hidden files in their home. */
void clue_path(const struct computer *computer, const char *path, int64_t result)
{
    if (result == -EROFS && strstr(path, "__pycache__") == NULL)
        clue_tell(computer, CLUE_READ_ONLY, path);
    if (result == -ENOENT && strncmp(path, INPUTS_TOOLS "/", sizeof INPUTS_TOOLS) == 0)
        clue_tell(computer, CLUE_NO_PROGRAM, path + sizeof INPUTS_TOOLS);
    if (strncmp(path, WORK_FOLDER, strlen(WORK_FOLDER)) == 0)
        path += strlen(WORK_FOLDER);
    else if (strncmp(path, INPUTS_FILES "/../", strlen(INPUTS_FILES "/../")) == 0)
        path += sizeof INPUTS_FILES;
    while (strncmp(path, "./", 2) == 0)
        path += 2;
    if (path[0] == '/' || path[0] == '\0' || (path[0] == '.' && strncmp(path, "../", 3) != 0))
        return;
    if (result == -ENOENT || result >= 0)
        clue_tell(computer, result >= 0 ? CLUE_FINDS : CLUE_MISSES, path);
}

void clue_name(const struct computer *computer, const uint8_t *labels)
{
    char name[256];
    size_t size = 0;

    for (; *labels != 0; labels += 1u + *labels) {
        memcpy(name + size, labels + 1, *labels);
        size += *labels;
        name[size++] = '.';
    }
    name[size - (size > 0)] = '\0';
    if (size < strlen(".arpa.") || strcmp(name + size - strlen(".arpa."), ".arpa") != 0)
        clue_tell(computer, CLUE_NO_NAME, name);
}

void clue_sync(const struct computer *computer, const struct inode *inode)
{
    char path[PATH_BYTES];

    if (computer->node == 0 || !S_ISREG(inode->mode) || !inode->writable ||
        inode->mount < MOUNT_TMP || inode->mount > MOUNT_SHM || !inode_path(inode, path))
        return;
    *strrchr(path, '/') = '\0';
    clue_tell(computer, CLUE_SYNCS_MEMORY, path);
}
