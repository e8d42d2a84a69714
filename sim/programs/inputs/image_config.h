/* What a container image says about how it is run. */
#ifndef OCTO_SIM_PROGRAMS_INPUTS_IMAGE_CONFIG_H
#define OCTO_SIM_PROGRAMS_INPUTS_IMAGE_CONFIG_H

#include <stdint.h>

#define IMAGE_VOLUMES_MAX 32u

struct programs;

/* A list ends with NULL, and may be empty. A text that is not given is NULL, and a number is 0. */
struct image_config {
    const char **entry_point, **command;
    const char **environment; /* NAME=VALUE */
    const char **volumes;
    const char *user, *folder;
    const char *stop_signal;  /* such as "SIGINT" or "2" */
    const char **health_test; /* It begins with "CMD", "CMD-SHELL" or "NONE". */
    uint64_t health_interval_ns, health_timeout_ns, health_start_period_ns, health_retries;
};

/* inputs_image_config returns the configuration of a node's image, before or after its upgrade. It
 * lasts until the process ends. NULL: the node has no image, or that cannot be read, which
 * `containers_check` of struct programs_support excludes before a run. */
const struct image_config *inputs_image_config(const struct programs *programs, uint32_t node,
                                               bool upgraded);

#endif
