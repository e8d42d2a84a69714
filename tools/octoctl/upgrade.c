/* octoctl upgrade. */
#include "tools/octoctl/commands.h"
#include "tools/octod/settings.h"

int octoctl_upgrade(int argc, char **argv)
{
    const struct command command = {
        .name = "octoctl upgrade",
        .usage = "octoctl upgrade DIR",
        .about =
            "Raises the state machine's version in force, once every member runs the newer code.\n"
            "Any node can be asked. Afterwards, no node can be rolled back. Without the setting\n"
            "defer-upgrade, the cluster does this by itself.\n",
        .words_max = 1,
    };
    const char *directory;
    struct command_given given = {.words = &directory};
    char why[OCTO_SHIM_WHY_BYTES];
    uint32_t version;
    int result = EXIT_DONE;

    if (!directories_parse(&command, argc, argv, NULL, &given, &result))
        return result;
    if (octo_shim_upgrade(directory, &version, why, sizeof why) != OCTO_ERR_OK) {
        command_complain(&command, "%s", why);
        return EXIT_FAILED;
    }
    printf("%s: version %u is in force\n", directory, version);
    return EXIT_DONE;
}
