/* Why a node stopped itself, for the person who has to act on it. Private to server/. */
#ifndef OCTO_SERVER_PROCESS_HALT_H
#define OCTO_SERVER_PROCESS_HALT_H

#include "kernel/kernel.h"

struct octo_halt {
    const char *happened; /* in words that need no knowledge of Octo's inside */
    const char *todo;
    bool again; /* a restart can help */
};

/* octo_halt_explain says what a HALT effect with this reason means; static. */
struct octo_halt octo_halt_explain(enum octo_err reason);

#endif
