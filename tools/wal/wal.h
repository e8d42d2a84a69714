/* octo-wal as a part of other programs. */
#ifndef OCTO_TOOLS_WAL_WAL_H
#define OCTO_TOOLS_WAL_WAL_H

/* wal_tool_run runs octo-wal with this command line, ignoring argv[0], and returns its exit status.
 * `name` is the program name to show. Call it only once per process. */
int wal_tool_run(const char *name, int argc, char **argv);

#endif
