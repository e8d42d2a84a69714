/* The sorts of fault, from the harshest, and an entry of --known that covers the runs of one
 * failure and little else. */
#include "sim/run/known/known.h"

#include <stdio.h>

/* A power loss is also a restart, and the mildest sort stands for any fault. */
static bool belongs(enum octo_fault fault, enum fault_harshness sort)
{
    const enum fault_harshness own = fault_row_of(fault)->harshness;

    return own == sort || sort == HARSH_OTHER || (sort == HARSH_STOP && own == HARSH_POWER);
}

uint32_t sim_harshest_sort(const uint64_t *faults)
{
    uint64_t sort = HARSH_NONE;

    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++)
        sort = octo_max_u64(sort, faults[fault] > 0 ? fault_row_of(fault)->harshness : HARSH_NONE);
    return (uint32_t)sort;
}

const char *sim_sort_text(uint32_t sort)
{
    static const char *const texts[] = {SIM_KNOWN_NO_FAULT, "other",      "partition or pause",
                                        "kill or restart",  "power loss", "disk error"};

    return texts[sort];
}

void sim_offer_add(struct sim_offer *offer, const uint64_t *faults)
{
    offer->unknown |= faults == NULL;
    for (enum fault_harshness sort = HARSH_OTHER; faults != NULL && sort <= HARSH_DISK; sort++) {
        bool occurred = false;
        for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
            offer->kinds[fault] |= faults[fault] > 0;
            occurred = occurred || (faults[fault] > 0 && belongs(fault, sort));
        }
        offer->lacking |= (uint32_t)!occurred << sort;
    }
}

/* Most runs have many kinds of fault. The entry names those of the harshest sort that occurred in
 * every run. */
void sim_offer_print(FILE *out, const struct sim_offer *offer, const char *signature,
                     const char *scenarios)
{
    const char *separator = "; faults ";
    enum fault_harshness sort = HARSH_DISK;

    fprintf(out, "%s%s%s", signature, scenarios[0] != '\0' ? "; scenario " : "", scenarios);
    if (offer->unknown)
        return;
    while (sort > HARSH_OTHER && (offer->lacking >> sort & 1) != 0)
        sort--;
    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (!offer->kinds[fault] || !belongs(fault, sort))
            continue;
        fprintf(out, "%s%s", separator, octo_fault_text(fault));
        separator = ", ";
    }
    if ((offer->lacking >> sort & 1) != 0)
        fprintf(out, "%s" SIM_KNOWN_NO_FAULT, separator);
}
