/* The files of scenarios/, examples/first/ and examples/programs/first/, which are embedded in the
 * program. Private to sim/. */
#ifndef OCTO_SIM_SCENARIO_BUILTIN_H
#define OCTO_SIM_SCENARIO_BUILTIN_H

#include <stddef.h>
#include <stdint.h>

struct scenario_builtin {
    const char *name; /* of the file, without its suffix */
    const char *file; /* its path in the source tree, such as "scenarios/NAME.yaml" */
    const uint8_t *text;
    size_t size;
};

extern const struct scenario_builtin scenario_builtins[]; /* sorted by name */
extern const uint32_t scenario_builtin_count;

extern const struct scenario_builtin scenario_templates[]; /* those of --init */
extern const uint32_t scenario_template_count;

#endif
