/* The account of --cost: where the CPU time of runs of programs has gone. Private to sim/.
 *
 * Runs take place in forks, any of which may be killed, so the account is in shared memory and has
 * no lock. It holds real times, so no run may read it. */
#ifndef OCTO_SIM_RESULTS_COST_H
#define OCTO_SIM_RESULTS_COST_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define COST_ROWS 8192u /* of a table; a last row stands for all that do not fit */

enum cost_table { COST_COMMANDS, COST_THREADS, COST_SITES, COST_TABLES };

struct cost_names {
    char name[64];   /* of a command's key in the scenario, or else of a program */
    char detail[64]; /* a command's role or action, a thread's name, or a site's kind of stop */
    char place[160]; /* of a site */
};

struct cost_row {
    _Atomic uint64_t key; /* 0: the row is free. */
    struct cost_names names;
    _Atomic uint64_t ns, stops;        /* The time includes the simulator's for these stops. */
    _Atomic uint64_t starts, start_ns; /* of a command; the time is a part of `ns` */
};

struct cost_account {
    uint64_t opened_ns;             /* cost_total_ns at that moment */
    _Atomic uint64_t programs_ns;   /* the part of the commands' time in their own processes */
    _Atomic uint64_t confirmed_ns;  /* of the processes that have repeated failures */
    _Atomic uint64_t confirmations; /* their number */
    struct cost_row rows[COST_TABLES][COST_ROWS + 1];
};

/* cost_open returns an account that later forks share, or NULL if there is no memory. */
struct cost_account *cost_open(void);
void cost_close(struct cost_account *account);

/* cost_row returns the row of a key, which is a hash. The caller names a
 * row whose name is empty. */
struct cost_row *cost_row(struct cost_account *account, enum cost_table table, uint64_t key);

/* cost_own_ns returns the CPU time of this thread. cost_total_ns returns that of this process and
 * of the descendants that have been waited for. */
uint64_t cost_own_ns(void);
uint64_t cost_total_ns(void);
/* Runs from checkpoints use processes that others wait for, so cost_total_ns lacks them. This tally
 * has their CPU time, and a fork inherits it. cost_wait is waitpid for a traced process, and adds
 * to the tally if that has ended as the child of another. */
uint64_t *cost_unwaited_ns(void);
pid_t cost_wait(pid_t process, int *status);

/* If there is an account, this books a run that has repeated a failure since that total. */
void cost_confirmation_add(struct cost_account *account, uint64_t before_ns);

#endif
