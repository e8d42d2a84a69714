/* Page faults that the model has a say in. */
#include "sim/programs/linux/maps.h"

#define GROWTH_BYTES (1u << 20) /* A fault this far below a stack would make it grow. */

/* MAP_GROWSDOWN is accepted, because most programs that give it never grow the map. */
static bool would_grow(const struct address_space *space, uint64_t address)
{
    const struct map *const above =
        maps_next(space, (struct span){address, address + GROWTH_BYTES}, NULL);

    return above != NULL && above->start > address && above->grows_down;
}

bool pages_fault(const struct thread *thread, const siginfo_t *info)
{
    const uint64_t address = (uintptr_t)info->si_addr;

    if (info->si_signo != SIGSEGV || info->si_code == SI_KERNEL)
        return true;
    if (would_grow(thread->process->space, address)) {
        (void)model_undecided(thread, "grows a map with MAP_GROWSDOWN, which is not simulated");
        return false;
    }
    return true;
}
