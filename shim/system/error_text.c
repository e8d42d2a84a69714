#include "shim/system/error_text.h"

#include <errno.h>
#include <stdio.h>

enum octo_err octo_complain(const struct octo_complaint *complaint, enum octo_err err,
                            const char *text)
{
    (void)snprintf(complaint->why, complaint->why_bytes, "%s: %s", complaint->about, text);
    return err;
}

enum octo_err octo_complain_system(const struct octo_complaint *complaint)
{
    const int error = errno;

    return octo_complain(complaint,
                         error == ENOENT   ? OCTO_ERR_NOT_FOUND
                         : error == ENOSPC ? OCTO_ERR_NO_SPACE
                                           : OCTO_ERR_IO,
                         strerror(error));
}
