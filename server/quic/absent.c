/* This takes the place of the other files if Octo is built with -Dquic=disabled. */
#include "server/quic/quic.h"

const struct octo_quic *octo_quic_transport(void)
{
    return NULL;
}

uint32_t octo_quic_library_version(void)
{
    return 0;
}
