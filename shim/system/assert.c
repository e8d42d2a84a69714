/* A broken invariant stops the node at once. That is no worse for its disk than a power loss, which
 * the node survives. */
#include "shim/system/log.h"

#include <stdlib.h>

__attribute__((weak)) void octo_assert_failed(const char *expression, const char *file, int line)
{
    octo_log(OCTO_SHIM_ERROR, "internal-error",
             "at=%s:%d broken=\"%s\" do=\"Start the node again: nothing acknowledged is lost. "
             "Please report this line.\"",
             file, line, expression);
    abort();
}
