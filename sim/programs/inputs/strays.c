/* A stray is a file that common runtimes look for unasked, and that hosts with the same programs
 * may have or lack. Programs get the same answer about it on every host. */
#include "sim/programs/inputs/sources.h"
#include "sim/base/texts.h"
#include "sim/programs/tracer/storage.h"

#include <errno.h>
#include <sys/stat.h>

#define ZEROS_5   "\0\0\0\0\0"
#define ZEROS_30  ZEROS_5 ZEROS_5 ZEROS_5 ZEROS_5 ZEROS_5 ZEROS_5
/* RFC 8536: a header for one type and four characters, the type with the offset 0, and its name. */
#define UTC_BLOCK "TZif2" ZEROS_30 "\0\0\0\0\1\0\0\0\4" ZEROS_5 "\0UTC\0"

static const char utc_zone[] = UTC_BLOCK UTC_BLOCK "\nUTC0\n";

static const struct stray {
    const char *key;
    uint32_t mode; /* 0: it does not exist */
    const char *target;
} strays[] = {
    /* glibc */
    {.key = "/etc/gai.conf"},
    {.key = "/etc/ld.so.nohwcap"},
    {.key = "/etc/ld.so.preload"},
    {.key = INPUTS_LOCALES "/locale-archive"}, /* See locales.c. */
    {.key = "/usr/share/locale/locale.alias"},
    /* translations of messages into the default locale */
    {.key = "/usr/share/locale", .mode = S_IFDIR | 0755},
    {.key = "/usr/share/locale/C"},
    {.key = "/usr/share/locale/C.UTF-8"},
    {.key = "/usr/share/locale/C.utf8"},
    /* libselinux, which coreutils loads */
    {.key = "/etc/selinux"},
    {.key = "/selinux"},
    /* the resolvers of Node.js and Go */
    {.key = "/etc/mdns.allow"},
    {.key = "/etc/netsvc.conf"},
    {.key = "/etc/svc.conf"},
    /* the default time zone; the host's other zones are in the same directories */
    {.key = "/usr/share/zoneinfo", .mode = S_IFDIR | 0755},
    {.key = "/usr/share/zoneinfo/Etc", .mode = S_IFDIR | 0755},
    {.key = "/usr/share/zoneinfo/Etc/UTC", .mode = S_IFREG | 0644},
    {.key = "/usr/share/zoneinfo/UTC", .mode = S_IFLNK | 0777, .target = "Etc/UTC"},
};
#define STRAYS (sizeof strays / sizeof strays[0])

bool stray_examine(const struct programs *programs, const char *key, struct input_facts *facts)
{
    const struct stray *stray = strays;

    while (stray < strays + STRAYS && strcmp(stray->key, key) != 0)
        stray++;
    if (stray == strays + STRAYS || programs_root(programs, 0) != NULL)
        return false;
    *facts = (struct input_facts){.mode = stray->mode};
    (void)snprintf(facts->target, sizeof facts->target, "%s",
                   stray->target != NULL ? stray->target : "");
    facts->size = S_ISREG(stray->mode) ? sizeof utc_zone - 1 : strlen(facts->target);
    return true;
}

void stray_list(const char *key, input_visitor *visit, void *context)
{
    for (const struct stray *stray = strays; stray < strays + STRAYS; stray++) {
        if (stray->mode != 0 && begins_with(stray->key, key) &&
            last_name(stray->key) == stray->key + strlen(key) + 1)
            visit(context, last_name(stray->key));
    }
}

int stray_open(void)
{
    const int handle = storage_create_sealable();

    if (handle < 0 ||
        (storage_write(handle, 0, utc_zone, sizeof utc_zone - 1) == (int64_t)sizeof utc_zone - 1 &&
         storage_seal(handle) == 0))
        return handle;
    storage_close(handle);
    return -ENOMEM;
}
