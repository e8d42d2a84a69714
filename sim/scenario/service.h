/* The keys of a role that describe a service (docs/programs/containers.md). Private to sim/.
 *
 * A list ends with NULL, and is NULL itself if its key is not given. All texts last as long as the
 * process does. A path of the host is absolute, or relative to the scenario's folder. */
#ifndef OCTO_SIM_SCENARIO_SERVICE_H
#define OCTO_SIM_SCENARIO_SERVICE_H

#include "sim/sim.h"

#define SERVICE_VOLUMES_MAX 32u /* of a role */
#define SERVICE_ALIASES_MAX 16u /* of a role */
#define SERVICE_HOST_BYTES  64u

enum volume_kind {
    VOLUME_OWN,   /* Each node has one of its own. */
    VOLUME_NAMED, /* All nodes that name it share it. */
    VOLUME_BIND,  /* It begins as a file or folder of the host. */
    VOLUME_TMPFS,
    VOLUME_NULL, /* This is a bind mount of /dev/null. */
};

struct service_volume {
    enum volume_kind kind;
    char *source; /* NAMED: its name; BIND: a path of the host; otherwise NULL */
    char *target; /* absolute and not "/", without ".", "..", "//" or a slash at its end */
    bool read_only;
    bool no_copy; /* It does not begin with the image's files. */
};

/* A number is 0 if it is not given. */
struct service_health {
    char **command; /* Empty: there is no check, even if the image has one. */
    octo_time_ns interval_ns, timeout_ns, start_period_ns, start_interval_ns;
    uint32_t retries;
};

/* What a role waits for before its first start. */
enum service_condition { SERVICE_STARTED, SERVICE_HEALTHY, SERVICE_COMPLETED, SERVICE_CONDITIONS };

struct service {
    bool stated;    /* The role has one of these keys. */
    bool container; /* It has a writable root, users, and its command as process 1. */

    char *image, *upgrade_image; /* a path of the host, or a name in `images`; or NULL */
    char *user;                  /* USER or USER:GROUP, by name or number; or NULL */
    char **groups;               /* more groups of that user */
    char *folder;                /* the absolute working directory, or NULL */
    bool read_only;              /* Only its volumes are writable. */
    uint32_t volume_count;
    struct service_volume volumes[SERVICE_VOLUMES_MAX]; /* sorted by target; no two have the same */
    char **files;                                       /* PATH=TEXT, or PATH for an empty one */
    char **permissions; /* PATH=MODE or PATH=MODE USER[:GROUP], with the mode in octal */

    char **entrypoint, **command;
    char **environment; /* NAME=VALUE, or NAME to remove a variable */
    bool init, tty;

    char *hostname;     /* of its only node, or NULL */
    char **aliases;     /* Each resolves to all of its nodes. */
    char *replica_name; /* With "web", its nodes are also called web-1, web-2 and so on; or NULL. */
    char **networks;    /* Each of its names also resolves with one of these after a dot. */
    char **extra_hosts; /* NAME=ADDRESS, for its /etc/hosts */
    char *fault_group;  /* Roles with the same one count as one role for faults. NULL: none. */

    struct service_health health;
    uint32_t awaited[SERVICE_CONDITIONS]; /* sets of nodes */
    uint32_t optional;                    /* The failure of these ends the wait, too. */
    bool job;
    int stop_signal;      /* 0: not given */
    octo_time_ns stop_ns; /* 0: not given */
};

/* volume_within returns "" if two volumes have the same source. If that of `inner` is a path below
 * that of `outer`, it returns the rest of that path. Otherwise it returns NULL. */
const char *volume_within(const struct service_volume *outer, const struct service_volume *inner);

/* service_signal returns the number of a signal such as "SIGINT", "INT" or "2", or else 0. */
int service_signal(const char *text);

#endif
