/* Error texts for the callers of shim.h's functions, in the form "FILE: what". Private to shim/. */
#ifndef OCTO_SHIM_SYSTEM_ERROR_TEXT_H
#define OCTO_SHIM_SYSTEM_ERROR_TEXT_H

#include "kernel/kernel.h"

struct octo_complaint {
    const char *about; /* a path */
    char *why;
    size_t why_bytes;
};

/* octo_complain writes the text and returns `err`. octo_complain_system describes errno, and
 * returns NOT_FOUND, NO_SPACE or IO. */
enum octo_err octo_complain(const struct octo_complaint *complaint, enum octo_err err,
                            const char *text);
enum octo_err octo_complain_system(const struct octo_complaint *complaint);

#endif
