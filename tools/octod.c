/* octod: a node of a cluster, serving Redis clients. */
#include "shim/host/host.h"
#include "tools/octod/settings.h"

#include <malloc.h>

static const char about[] =
    "Runs one node of a cluster that Redis clients use as if it were one server: any node takes "
    "any\n"
    "command, what was acknowledged survives the loss of a minority of the nodes, and GET never\n"
    "answers what is out of date. SIGTERM stops it in order. SIGHUP reloads the passwords, the\n"
    "TLS certificate, the peers' public keys and the log settings.\n";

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
    "Relative paths in it start from its own folder. Exit status: 0 stopped as asked; 1 the node\n"
    "cannot go on, and a restart would not help; 2 settings, directory or key are not usable.\n";

struct invocation {
    const struct command *command;
    int argc;
    char **argv;
};

static bool reload(void *context, struct octo_shim_options *options, char *why, size_t why_bytes)
{
    static struct settings settings;
    const struct invocation *invocation = context;
    struct command_given given = {.words = NULL};

    if (settings_read(invocation->command, invocation->argc, invocation->argv, &settings, &given) !=
        COMMAND_RUN) {
        (void)snprintf(why, why_bytes, "the settings have an error: see the line before this one");
        return false;
    }
    *options = settings.options;
    return true;
}

int main(int argc, char **argv)
{
    static struct settings settings;
    const struct command command = {
        .name = "octod",
        .usage = "octod --config FILE [FLAG]...",
        .about = about,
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
    struct invocation invocation = {&command, argc, argv};
    return octo_host_serve(&settings.options, settings.sentinel_listen, reload, &invocation);
}
