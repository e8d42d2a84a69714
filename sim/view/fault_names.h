/* Plain names for the kinds of fault, for reports and stories. Private to sim/. */
#ifndef OCTO_SIM_VIEW_FAULT_NAMES_H
#define OCTO_SIM_VIEW_FAULT_NAMES_H

#include <stddef.h>

struct fault_name {
    const char *kind;       /* as plans, traces and JSON spell it */
    const char *one, *many; /* These follow a number: "1 power loss", "2 power losses". */
};

/* This has each kind of OCTO_FAULTS and PROGRAMS_FAULTS, the most serious first. The last row has
 * no `kind`. */
extern const struct fault_name fault_names[];

/* fault_name_find returns NULL if the `size` bytes of `kind` name no kind. */
const struct fault_name *fault_name_find(const char *kind, size_t size);

#endif
