#include "shim/system/device.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

static uint32_t queue_read(dev_t device, const char *parent)
{
    char text[96];

    (void)snprintf(text, sizeof text, "/sys/dev/block/%u:%u/%squeue/physical_block_size",
                   major(device), minor(device), parent);
    FILE *file = fopen(text, "re");
    if (file == NULL)
        return 0;
    const uint32_t bytes =
        fgets(text, sizeof text, file) != NULL ? (uint32_t)strtoul(text, NULL, 10) : 0;
    (void)fclose(file);
    return bytes;
}

uint32_t octo_device_sector_bytes(const char *directory)
{
    struct stat about;

    if (stat(directory, &about) != 0)
        return 0;
    const uint32_t bytes = queue_read(about.st_dev, "");
    return bytes != 0 ? bytes : queue_read(about.st_dev, "../"); /* A partition has no queue. */
}
