/* The commands of octoctl. Each takes its part of the command line, with its name in argv[0], and
 * returns the exit status. */
#ifndef OCTO_TOOLS_OCTOCTL_COMMANDS_H
#define OCTO_TOOLS_OCTOCTL_COMMANDS_H

#include "common/command/command.h"

enum { EXIT_DONE = 0, EXIT_FAILED = 1, EXIT_USAGE = 2 };

#define DIRECTORIES_MAX 64u /* per command */

/* directories_parse parses the arguments of a command that takes one or more node directories. If
 * it returns false, the caller should exit with `status`. */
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
