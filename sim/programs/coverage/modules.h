/* This decides which code is covered, and finds its points. Private to sim/programs/. */
#ifndef OCTO_SIM_PROGRAMS_COVERAGE_MODULES_H
#define OCTO_SIM_PROGRAMS_COVERAGE_MODULES_H

#include "sim/coverage/coverage.h"

/* ---- points.c ---- */

/* coverage_module_of returns the module of a file of tracer/storage.h, and adds it to the open
 * table if it is new. NULL: the file is not covered. */
struct coverage_module *coverage_module_of(int handle, const char *path);

/* ---- scope.c: the system and the standard libraries would hide the user's code in a report ----
 */

/* scope_interpreter returns what a report says of an interpreter, or NULL for another file. */
const char *scope_interpreter(const char *path);
bool scope_has_module(const char *path);
/* `go_runtime` is the source file of runtime.main, or NULL. */
bool scope_has_source(const char *path, const char *go_runtime);
bool scope_has_symbol(const char *symbol, bool has_source);

/* ---- debug_info.c ---- */

/* Offsets are in the program's file. Strings are valid during the call. */
struct debug_visitor {
    void *context;
    void (*source)(void *context, const char *path); /* of the lines that follow */
    void (*line)(void *context, uint64_t offset, uint32_t line);
    void (*symbol)(void *context, uint64_t offset, const char *name);
};

/* debug_info_visit visits the statements of a file. If the host has them in a separate file, which
 * the build ID names, it also visits the functions of that. */
void debug_info_visit(int handle, const struct debug_visitor *visitor);

#endif
