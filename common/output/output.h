/* Outputs that a user may direct to standard output. */
#ifndef OCTO_COMMON_OUTPUT_OUTPUT_H
#define OCTO_COMMON_OUTPUT_OUTPUT_H

#include <stdbool.h>
#include <stdio.h>

/* command_output_is_standard returns true for "-", and for any name of the file that standard
 * output is open on, such as /dev/stdout. The program must then keep its messages off standard
 * output. */
bool command_output_is_standard(const char *path);

/* command_output_open opens `path` for writing, and the caller closes it. Standard output keeps its
 * contents, and stays open. After an error, the function returns NULL and sets errno. */
FILE *command_output_open(const char *path);

#endif
