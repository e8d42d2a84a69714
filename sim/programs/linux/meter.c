/* Reading a CPU clock is a system call, so the clocks are read for each turn, not for each stop. */
#include "sim/programs/linux/meter.h"
#include "sim/programs/linux/threads/threads.h"
#include "sim/programs/tracer/spin.h"
#include "sim/results/cost.h"

#include <ctype.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#define OWNERS (LINUX_HEALTH + OCTO_SIM_NODES_MAX + 1)

static struct metered_command {
    struct cost_row *row; /* NULL: it is no command of the scenario. */
    enum start_end end;   /* 0: its start is over. */
    uint64_t start_ns;    /* so far */
} commands[OWNERS];

static struct {
    struct metered_command *command; /* NULL: no turn is being measured. */
    struct cost_account *account;
    struct cost_row *thread;
    const struct process *process; /* NULL: it has ended. */
    uint64_t own_ns, process_ns;   /* the latest readings */
} turn;

static struct cost_row *row_named(struct cost_account *account, enum cost_table table,
                                  const char *name, const char *detail)
{
    struct cost_row *const row = cost_row(
        account, table, octo_hash(name, strlen(name), octo_hash(detail, strlen(detail), 0)));

    if (row->names.name[0] == '\0') {
        (void)snprintf(row->names.name, sizeof row->names.name, "%s", name);
        (void)snprintf(row->names.detail, sizeof row->names.detail, "%s", detail);
    }
    return row;
}

void meter_command(struct cost_account *account, uint32_t owner, const char *name,
                   const char *detail, enum start_end end)
{
    octo_assert(owner < OWNERS);
    if (account == NULL)
        return;
    commands[owner] =
        (struct metered_command){row_named(account, COST_COMMANDS, name, detail), end, 0};
    commands[owner].row->starts++;
}

/* ---- Time ------------------------------------------------------------------------------------ */

/* The threads of a pool differ only in their numbers, and share a row. */
static struct cost_row *thread_row(const struct thread *thread)
{
    char name[NAME_BYTES] = "";
    size_t size = 0;

    if (strcmp(thread->name, thread->process->name) == 0)
        return row_named(turn.account, COST_THREADS, thread->name, "");
    for (const char *at = thread->name; *at != '\0'; at++) {
        if (!isdigit((unsigned char)*at))
            name[size++] = *at;
        else if (!isdigit((unsigned char)at[1]))
            name[size++] = '#';
    }
    return row_named(turn.account, COST_THREADS, thread->process->name, name);
}

void meter_turn_begin(const struct thread *thread)
{
    turn.account = model_of(thread)->world->hooks.cost;
    if (turn.account == NULL || commands[thread->process->owner].row == NULL)
        return;
    const uint64_t own_ns = cost_own_ns();
    /* The clock of a fork begins anew. What came before a checkpoint must not count in each copy.
     */
    for (uint32_t i = 0; own_ns < turn.own_ns && i < OWNERS; i++)
        commands[i].start_ns = 0;
    turn.own_ns = own_ns;
    turn.command = &commands[thread->process->owner];
    turn.thread = thread_row(thread);
    turn.process = thread->process;
    turn.process_ns = tracer_cpu_ns(thread->tracee);
}

static uint64_t reading_advance(uint64_t *reading, uint64_t now)
{
    const uint64_t passed = now - octo_min_u64(now, *reading);

    *reading = now;
    return passed;
}

static void turn_book(void)
{
    const uint64_t program_ns =
        turn.process != NULL
            ? reading_advance(&turn.process_ns, tracer_cpu_ns(turn.process->threads->tracee))
            : 0;
    const uint64_t ns = program_ns + reading_advance(&turn.own_ns, cost_own_ns());

    turn.account->programs_ns += program_ns;
    turn.thread->ns += ns;
    turn.command->row->ns += ns;
    turn.command->start_ns += ns;
}

void meter_turn_end(void)
{
    if (turn.command != NULL)
        turn_book();
    turn.command = NULL;
}

void meter_exit(const struct process *process)
{
    if (turn.command == NULL || turn.process != process)
        return;
    turn_book();
    turn.process = NULL;
}

/* ---- Stops ----------------------------------------------------------------------------------- */

static bool call_ends_start(const struct thread *thread, enum start_end end)
{
    const struct stop *const call = &thread->call;
    sa_family_t family;

    switch (end) {
    case START_UNTIL_LISTEN:
        return call->number == SYS_listen;
    case START_UNTIL_INPUT:
        return (call->number == SYS_read || call->number == SYS_readv) && call->arguments[0] == 0;
    case START_UNTIL_CONNECT: /* The C library tries local sockets by itself. */
        return call->number == SYS_connect &&
               tracer_read(thread->tracee, call->arguments[1], &family, sizeof family) &&
               family != AF_UNIX;
    }
    return false;
}

static bool is_breakpoint(const struct stop *stop)
{
    return stop->kind == STOP_FAULT && stop->signal.si_signo == SIGTRAP;
}

static const char *stop_name(const struct stop *stop)
{
    if (stop->kind == STOP_CALL)
        return tracer_call_name(stop->number);
    if (stop->kind == STOP_FAULT)
        return is_breakpoint(stop) ? "breakpoint" : "fault";
    return stop->kind == STOP_COUNTER ? "rdtsc" : "loop";
}

/* A file has other addresses in each process. The many breakpoints of a program share a row. */
static struct cost_row *site_row(const struct thread *thread)
{
    const struct stop *const stop = &thread->call;
    const struct process *const process = thread->process;
    const struct map *const map = maps_find(process->space, stop->address);
    const uint64_t offset = map != NULL ? map->offset + (stop->address - map->start) : 0;
    const char *const what = stop_name(stop);
    const uint64_t key = octo_hash(what, strlen(what), is_breakpoint(stop) ? 0 : octo_mix(offset));
    struct cost_row *const row =
        cost_row(turn.account, COST_SITES, octo_hash(process->name, strlen(process->name), key));

    static_assert(sizeof row->names.place == PLACE_BYTES, "place_name writes there");
    if (row->stops == 0 && row->names.name[0] == '\0') {
        (void)snprintf(row->names.name, sizeof row->names.name, "%s", process->name);
        (void)snprintf(row->names.detail, sizeof row->names.detail, "%s", what);
        if (!is_breakpoint(stop))
            (void)place_name(process, stop->address, row->names.place);
    }
    return row;
}

void meter_stop(const struct thread *thread)
{
    struct metered_command *const command = turn.command;

    if (command == NULL)
        return;
    if (strcmp(turn.thread->names.name, thread->process->name) != 0) /* after execve */
        turn.thread = thread_row(thread);
    site_row(thread)->stops++;
    turn.thread->stops++;
    command->row->stops++;
    if (thread->call.kind == STOP_CALL && call_ends_start(thread, command->end)) {
        turn_book();
        command->row->start_ns += command->start_ns;
        command->end = 0;
    }
}
