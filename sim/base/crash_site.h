/* Names the place in the user's code at which a process crashed. Private to sim/. */
#ifndef OCTO_SIM_BASE_CRASH_SITE_H
#define OCTO_SIM_BASE_CRASH_SITE_H

#include <stddef.h>

#define SIM_SITE_BYTES 200u

enum sim_site_kind {
    SIM_SITE_CRASH,
    SIM_SITE_HEAP, /* Wrappers of free and realloc are named together with their callers. */
};

/* sim_site finds the first of the code addresses that is outside the runtimes of C, C++, Rust and
 * the sanitizers. It writes " at <function+0x1f>", with an offset in the file if that has no
 * symbols, or "" if there is no such address. The addresses come from this process or a fork of it.
 * The text does not depend on where the program is loaded. */
void sim_site(void *const *frames, size_t count, enum sim_site_kind kind,
              char site[SIM_SITE_BYTES]);

/* sim_demangled returns the readable form of a C++ symbol or type name, which the caller frees. It
 * returns NULL if the name is not mangled, or the program has no C++ runtime. */
char *sim_demangled(const char *name);

#endif
