/* Redirects calls between the loaded objects of this process, by rewriting their global offset
 * tables. Private to sim/.
 *
 * Unlike the linker's --wrap (wrap.c), this needs no flag, and reaches shared libraries and an
 * interpreter that has loaded the simulator. A process that never asks for it, such as a real node,
 * is unchanged. It cannot reach a call that the linker has bound within one object.
 */
#ifndef OCTO_SIM_FOREIGN_IMPORTS_H
#define OCTO_SIM_FOREIGN_IMPORTS_H

#include <stddef.h>

struct import {
    const char *name;
    void (*replacement)(void);
    void *original; /* a null pointer to a function, which gets the one that is replaced */
};

/* imports_redirect sends all calls of these functions to their replacements, for good. A function
 * that no object defines is left out. Call it again, with the same table, for the objects that have
 * been loaded since; that is cheap if there are none. It returns false if a table of an object
 * cannot be made writable. */
[[nodiscard]] bool imports_redirect(const struct import *imports, size_t count);

/* imports_reach says whether the program's own calls of a function of the C library can be
 * redirected. They cannot if it contains the function, as after -static. */
bool imports_reach(const char *name);

#endif
