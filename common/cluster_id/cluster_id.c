#include "common/cluster_id/cluster_id.h"

#include "common/command/words.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static bool hexadecimal_read(const char *digits, uint64_t *id)
{
    if (digits[strspn(digits, "0123456789abcdefABCDEF")] != '\0')
        return false;
    errno = 0;
    *id = strtoull(digits, NULL, 16);
    return errno == 0;
}

bool cluster_id_take(void *member, const char *value)
{
    uint64_t *id = member;
    const bool read = strncasecmp(value, "0x", 2) == 0 ? hexadecimal_read(value + 2, id)
                                                       : command_measure(value, COMMAND_COUNT, id);

    return read && *id != 0;
}
