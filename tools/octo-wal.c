/* octo-wal: inspects a node's directory without changing it. */
#include "tools/wal/tool.h"
#include "tools/wal/wal.h"

#include <stdlib.h>

void octo_assert_failed(const char *expression, const char *file, int line)
{
    complain("this is a bug: %s:%d: %s", file, line, expression);
    exit(TOOL_BROKEN);
}

int main(int argc, char **argv)
{
    return wal_tool_run("octo-wal", argc, argv);
}
