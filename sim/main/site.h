/* Names the place in the user's code at which a process crashed. Private to sim/main/. */
#ifndef OCTO_SIM_MAIN_SITE_H
#define OCTO_SIM_MAIN_SITE_H

#include <stdbool.h>
#include <stddef.h>

#define SIM_SITE_BYTES 96u

/* sim_site writes the first of the code addresses that is outside the C, C++ and sanitizer runtimes
 * as "function+0x1f", or as an offset in its file if that has no symbols. The addresses come from
 * this process or a fork of it. The text does not depend on where the program is loaded. It returns
 * false if there is no such address. */
bool sim_site(void *const *frames, size_t count, char site[SIM_SITE_BYTES]);

/* sim_demangled returns the readable form of a C++ symbol or type name, which the caller frees. It
 * returns NULL if the name is not mangled, or the program has no C++ runtime. */
char *sim_demangled(const char *name);

#endif
