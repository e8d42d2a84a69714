/* A farm for the key-value state machine with a trap at commands that only some seeds issue. The
 * environment variable FARM_TRAP selects it: "crash" (SIGABRT), "kill" (SIGKILL), "exit", "hang"
 * (sleeps), "spin", "memory" or "assert".
 *
 * `octo-farm-trapped quota GROUPS ROOT` prints the CPU quota of a mock cgroup hierarchy, and
 * `octo-farm-trapped --replay PLAN` replays a plan. */
#include "sim/sim.h"
#include "sim/farm/farm.h"
#include "sim/run/search/cpus.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define ONE_OF 4000u /* commands of which one springs the trap */

static bool springs(const uint8_t *command, uint32_t size)
{
    uint32_t sum = 2166136261u;
    for (uint32_t i = 0; i < size; i++)
        sum = (sum ^ command[i]) * 16777619u;
    return (sum ^ sum >> 15) % ONE_OF == 0;
}

static void fill_memory(void)
{
    for (;;) {
        uint8_t *more = malloc(1 << 20);
        if (more != NULL)
            memset(more, 1, 1 << 20);
        __asm__ volatile(""
                         :
                         : "r"(more)
                         : "memory"); /* the compiler must believe that it is read */
        (void)usleep(1000);
    }
}

static void spin(void)
{
    for (volatile bool on = true; on;) {
    }
}

static void trapped_apply(struct octo_machine_context *context, const uint8_t *command,
                          uint32_t size, struct octo_buffer *result)
{
    const char *trap = getenv("FARM_TRAP");
    if (trap != NULL && springs(command, size)) {
        octo_assert(strcmp(trap, "assert") != 0);
        if (strcmp(trap, "crash") == 0)
            (void)raise(SIGABRT);
        else if (strcmp(trap, "kill") == 0)
            (void)raise(SIGKILL);
        else if (strcmp(trap, "spin") == 0)
            spin();
        else if (strcmp(trap, "exit") == 0)
            _exit(0);
        else if (strcmp(trap, "memory") == 0)
            fill_memory();
        else
            (void)pause();
    }
    octo_machine_kv.apply(context, command, size, result);
}

int main(int argc, char **argv)
{
    struct octo_machine machine = octo_machine_kv;
    if (argc == 4 && strcmp(argv[1], "quota") == 0)
        return printf("%u\n", cpus_quota(argv[2], argv[3])) < 0;
    machine.apply = trapped_apply;
    if (argc > 1 && strcmp(argv[1], "--replay") == 0)
        return octo_sim_main(argc, argv, &machine);
    return octo_farm_main(argc, argv, &machine);
}
