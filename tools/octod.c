/* octod: a node of a cluster, serving Redis clients. */
#include "shim/host/host.h"
#include "tools/octod/settings.h"

#include <malloc.h>

static const char about[] =
    "Runs one node of a replicated key-value store for Redis clients. Any node accepts\n"
    "any command, reads are linearizable, and acknowledged writes survive the loss of a\n"
    "minority of the nodes. SIGTERM shuts it down gracefully. SIGHUP reloads the\n"
    "passwords, the TLS certificate, the peers' public keys and the log settings.\n";

static const char notes[] =
    "A file of settings, for the first of three nodes:\n"
    "\n"
    "  cluster-id: 7411\n"
    "  node-id: 1\n"
    "  directory: /var/lib/octo     # made once: octoctl init --config FILE\n"
    "  client-listen: 127.0.0.1:7001\n"
    "  keys: /etc/octo/keys         # 1.pub, 2.pub, 3.pub: octoctl keygen\n"
    "  nodes:                       # where each listens for the others\n"
    "    1: 10.0.0.1:7101\n"
    "    2: 10.0.0.2:7101\n"
    "    3: 10.0.0.3:7101\n"
    "\n"
    "Relative paths start from the file's folder.\n"
    "\n"
    "Exit status:\n"
    "  0  the node was asked to stop\n"
    "  1  it cannot continue, and a restart would not help\n"
    "  2  its settings, directory or key are not usable\n";

struct invocation {
    const struct command *command;
    int argc;
    char **argv;
    const char *sentinel_listen; /* as last read */
};

static bool reload(void *context, struct octo_shim_options *options, char *why, size_t why_bytes)
{
    static struct settings settings;
    struct invocation *invocation = context;
    struct command_given given = {.words = NULL};

    if (settings_read(invocation->command, invocation->argc, invocation->argv, &settings, &given) !=
        COMMAND_RUN) {
        (void)snprintf(why, why_bytes, "the settings have an error: see the line before this one");
        return false;
    }
    *options = settings.options;
    invocation->sentinel_listen = settings.sentinel_listen;
    return true;
}

int main(int argc, char **argv)
{
    static struct settings settings;
    const struct command command = {
        .name = "octod",
        .usage = "octod --config FILE [FLAG]...",
        .about = about,
        .examples = "  octoctl init --config node1.yaml\n"
                    "  %1$s --config node1.yaml --log-level debug\n",
        .notes = notes,
        .flags = settings_flags,
        .flag_count = settings_flag_count,
    };
    struct command_given given = {.words = NULL};

    switch (settings_read(&command, argc, argv, &settings, &given)) {
    case COMMAND_RUN:
        break;
    case COMMAND_SHOWN:
        return 0;
    case COMMAND_REFUSED:
        return 2;
    }
#ifdef M_ARENA_MAX
    /* The disk threads rarely allocate. glibc would give each its own heap on its first allocation,
     * so memory use would grow long after the start, like a leak. */
    (void)mallopt(M_ARENA_MAX, 1);
#endif
    struct invocation invocation = {&command, argc, argv, settings.sentinel_listen};
    return octo_host_serve(&settings.options, &invocation.sentinel_listen, reload, &invocation);
}
