/* Explains to the operator why a node has halted. Private to server/. */
#ifndef OCTO_SERVER_PROCESS_HALT_H
#define OCTO_SERVER_PROCESS_HALT_H

#include "kernel/inspect/inspect.h"

struct octo_halt {
    const char *happened; /* in words that need no knowledge of Octo's internals */
    const char *todo;
    bool again; /* a restart can help */
};

/* octo_halt_explain returns the static explanation of a HALT effect with this reason. */
struct octo_halt octo_halt_explain(enum octo_err reason);

#define OCTO_HALT_TEXT_BYTES 160u

/* If `node`, which may be NULL, has halted with OLD_MACHINE, octo_halt_name_versions writes a
 * description with both versions to `text`, and points halt->happened to it. */
void octo_halt_name_versions(struct octo_halt *halt, const struct octo_node *node,
                             const struct octo_machine *machine, char text[OCTO_HALT_TEXT_BYTES]);

/* octo_halt_of_format explains a halt on data of a later release. Its description is in `text`. */
struct octo_halt octo_halt_of_format(const struct octo_unknown_format *unknown,
                                     char text[OCTO_HALT_TEXT_BYTES]);

/* octo_halt_of_command does so for a log with a command that is too long for the settings. */
struct octo_halt octo_halt_of_command(uint32_t bytes, char text[OCTO_HALT_TEXT_BYTES]);

/* octo_halt_of_displacement explains the event DISPLACED of server/server.h in the same way. */
struct octo_halt octo_halt_of_displacement(const char *file, bool replaced,
                                           char text[OCTO_HALT_TEXT_BYTES]);

#endif
