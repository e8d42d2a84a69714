/* The commands of octoctl: each takes its part of the line, argv[0] being its name, and returns the
 * exit status. */
#ifndef OCTO_TOOLS_OCTOCTL_COMMANDS_H
#define OCTO_TOOLS_OCTOCTL_COMMANDS_H

#include "common/command/command.h"

enum { EXIT_DONE = 0, EXIT_FAILED = 1, EXIT_USAGE = 2 };

#define DIRECTORIES_MAX 64u /* that one command takes */

/* directories_parse reads the line of a command that takes the directories of nodes, one at least.
 * False: there is nothing to do but to exit with `status`. */
bool directories_parse(const struct command *command, int argc, char **argv, void *values,
                       struct command_given *given, int *status);

int octoctl_can_stop(int argc, char **argv);
int octoctl_snapshot(int argc, char **argv);
int octoctl_transfer(int argc, char **argv);
int octoctl_campaign(int argc, char **argv);
int octoctl_upgrade(int argc, char **argv);
int octoctl_members(int argc, char **argv);
int octoctl_backup(int argc, char **argv);
int octoctl_restore(int argc, char **argv);
int octoctl_recover(int argc, char **argv);

#endif
