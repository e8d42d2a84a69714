/* Patterns as Redis has them: * ? [a-z] [^a] and \ before a byte that means itself. */
#ifndef OCTO_SERVER_RESP_GLOB_H
#define OCTO_SERVER_RESP_GLOB_H

#include "kernel/kernel.h"

/* resp_glob says whether pattern matches all of text, upper or lower case. At most as many steps
 * as their lengths multiplied. */
bool resp_glob(struct octo_kv_argument pattern, const char *text);

#endif
