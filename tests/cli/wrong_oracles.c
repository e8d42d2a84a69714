/* The simulator with oracles that disagree with each other, for test_wrong_oracles.py. The two
 * files below take the place of the library's. WRONG says which comparison fails: `log`, of the two
 * readings of a log with at least three entries, or `history`, of the search for an order. */
#include "oracle/oracle_state.h"
#include "oracle/history/linearizable.h"
#include "sim/farm/farm.h"
#include "sim/sim.h"

#include <stdlib.h>

static bool is_wrong(const char *name)
{
    const char *const wrong = getenv("WRONG");

    return wrong != NULL && strcmp(wrong, name) == 0;
}

#define oracle_copies_agree(a, b) \
    (oracle_copies_agree(a, b) && ((a)->log.last < 3 || !is_wrong("log")))
#define octo_linearizable(history, count, initial, scratch, steps, report)             \
    (is_wrong("history")                                                               \
         ? ((report)->operation = 0, (enum octo_linearizability)OCTO_NOT_LINEARIZABLE) \
         : octo_linearizable(history, count, initial, scratch, steps, report))

/* NOLINTBEGIN(bugprone-suspicious-include) */
#include "oracle/history/clients.c"
#include "oracle/image/compare.c"
/* NOLINTEND(bugprone-suspicious-include) */

int main(int argc, char **argv)
{
    octo_farm_use();
    return octo_sim_main(argc, argv, &octo_machine_kv);
}
