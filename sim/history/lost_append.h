/* The usual reason why a history with appends is not linearizable: one of them is lost. */
#ifndef OCTO_SIM_HISTORY_LOST_APPEND_H
#define OCTO_SIM_HISTORY_LOST_APPEND_H

#include "sim/history/judge.h"

/* These are numbers of history->operations. */
struct lost_append {
    uint32_t append;
    uint32_t witness; /* the last read that has it, or else the append, which was acknowledged */
    uint32_t read;    /* This one began after that, and lacks it. */
};

/* lost_append_find looks at the key of a judgement for the first read that lacks an append,
 * although nothing can have overwritten it. False: there is none, or no memory. */
bool lost_append_find(const struct history *history, const struct history_judgement *judgement,
                      struct lost_append *lost);

#endif
