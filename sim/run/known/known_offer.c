/* The sorts of fault, from the harshest, and an entry of --known that covers the runs of one
 * failure and little else. */
#include "sim/run/known/known.h"

#include <fnmatch.h>
#include <stdio.h>

/* Most runs have many kinds of fault. The entry names those of the first family that occurred in
 * every run, because a graver fault is the more likely cause. */
static const struct {
    const char *name, *kinds;
} families[] = {
    {"disk error", "@(disk-@(*-error|rot*|unreadable|no-space|wipe|swap)|open-failed)"},
    {"power loss", "@(power-loss|crash-at-io)"},
    {"kill or restart", "@(power-loss|kill|terminate|crash-*|majority-crash|operator-restart)"},
    {"partition or pause", "@(partition-*|node-*|pause)"},
    {"other", "*"},
};
#define FAMILIES (sizeof families / sizeof families[0])

static bool belongs(enum octo_fault fault, size_t family)
{
    return fnmatch(families[family].kinds, octo_fault_text(fault), FNM_EXTMATCH) == 0;
}

uint32_t sim_harshest_sort(const uint64_t *faults)
{
    for (size_t family = 0; family < FAMILIES; family++) {
        for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
            if (faults[fault] > 0 && belongs(fault, family))
                return (uint32_t)(FAMILIES - family);
        }
    }
    return 0;
}

const char *sim_sort_text(uint32_t sort)
{
    return sort == 0 ? SIM_KNOWN_NO_FAULT : families[FAMILIES - sort].name;
}

void sim_offer_add(struct sim_offer *offer, const uint64_t *faults)
{
    offer->unknown |= faults == NULL;
    for (size_t family = 0; faults != NULL && family < FAMILIES; family++) {
        bool occurred = false;
        for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
            offer->kinds[fault] |= faults[fault] > 0;
            occurred = occurred || (faults[fault] > 0 && belongs(fault, family));
        }
        offer->lacking |= (uint32_t)!occurred << family;
    }
}

void sim_offer_print(FILE *out, const struct sim_offer *offer, const char *signature,
                     const char *scenarios)
{
    const char *separator = "; faults ";
    size_t family = 0;

    fprintf(out, "%s%s%s", signature, scenarios[0] != '\0' ? "; scenario " : "", scenarios);
    if (offer->unknown)
        return;
    while (family + 1 < FAMILIES && (offer->lacking >> family & 1) != 0)
        family++;
    for (enum octo_fault fault = 0; fault < OCTO_FAULT_COUNT; fault++) {
        if (!offer->kinds[fault] || !belongs(fault, family))
            continue;
        fprintf(out, "%s%s", separator, octo_fault_text(fault));
        separator = ", ";
    }
    if ((offer->lacking >> family & 1) != 0)
        fprintf(out, "%s" SIM_KNOWN_NO_FAULT, separator);
}
