/* Outputs that a user may direct to standard output. */
#ifndef OCTO_COMMON_OUTPUT_OUTPUT_H
#define OCTO_COMMON_OUTPUT_OUTPUT_H

#include <stdio.h>

/* command_output_is_standard returns true for "-", and for any name of the file that standard
 * output is open on, such as /dev/stdout. The program must then keep its messages off standard
 * output. */
bool command_output_is_standard(const char *path);

/* command_output_open opens `path` for writing, and the caller closes it. Standard output keeps its
 * contents, and stays open. After an error, the function returns NULL and sets errno. */
FILE *command_output_open(const char *path);

/* command_output_check returns false and sets errno if `path` cannot be written. It keeps a file's
 * contents, and does not open a pipe, whose reader would take the close for the end. */
bool command_output_check(const char *path);

/* command_output_divert_messages sends what is printed from now on to standard error. Open the
 * outputs first. */
void command_output_divert_messages(void);

#endif
