/* What the block device under a directory says about itself. Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_DEVICE_H
#define OCTO_SHIM_SYSTEM_DEVICE_H

#include <stdint.h>

/* octo_device_sector_bytes returns the physical sector size, or 0 if no device reports one. */
uint32_t octo_device_sector_bytes(const char *directory);

#endif
